//! `pcs status query resource`: answers for scripts (rule 5d.9.4).

use std::process::ExitCode;

use change::Configuration;
use cib::value::Role;
use commands::outlook::Outlook;
use view::status::{PrimitiveStatus, ResourceStatus, Status};
use xml::NodeId;

use super::print_lines;
use super::words::{Failure, Result};

/// What can be asked with `is-state`.
const STATES: [&str; 21] = [
    "active",
    "blocked",
    "demoting",
    "disabled",
    "enabled",
    "failed",
    "failure_ignored",
    "locked_to",
    "maintenance",
    "managed",
    "migrating",
    "monitoring",
    "orphaned",
    "pending",
    "promoted",
    "promoting",
    "started",
    "starting",
    "stopped",
    "stopping",
    "unmanaged",
];

/// Answers `ID QUESTION …`; yes is exit code 0, no is 2.
pub fn resource(configuration: &Configuration, quiet: bool, words: &[&str]) -> Result<ExitCode> {
    let [subject, question, rest @ ..] = words else { return Err(Failure::words()) };
    let id = cib::base_name(subject);
    let found = configuration.resource(id);
    if (*question, rest) == ("exists", &[]) {
        return Ok(truth(found.is_some(), None, quiet));
    }
    let resource = found.ok_or_else(|| format!("Resource '{subject}' does not exist"))?;
    let query = Query { configuration, resource, subject };
    match (*question, rest) {
        ("is-stonith", []) => Ok(truth(configuration.is_fence_device(resource), None, quiet)),
        ("get-type", []) => print_lines(&[query.kind()?.join(" ")]),
        ("is-type", wanted) if !wanted.is_empty() => {
            let kind = query.kind()?;
            Ok(truth(kind[0] == wanted[0] && wanted.iter().all(|word| kind.contains(word)), None, quiet))
        }
        ("is-in-group" | "is-in-clone" | "is-in-bundle", [] | [_]) => {
            let around = query.around(&question["is-in-".len()..]);
            let is_in = around.is_some_and(|around| rest.first().is_none_or(|wanted| *wanted == around));
            Ok(truth(is_in, around, quiet))
        }
        ("get-members", []) => print_lines(&query.members()?),
        ("get-index-in-group", []) => print_lines(&[query.index()?]),
        ("get-nodes", []) => print_lines(&query.nodes()?),
        ("is-state", [state, rest @ ..]) => Ok(truth(query.is_state(state, rest)?, None, quiet)),
        _ => Err(Failure::words()),
    }
}

fn truth(answer: bool, more: Option<&str>, quiet: bool) -> ExitCode {
    if !quiet {
        println!("{}", if answer { "True" } else { "False" });
        more.iter().for_each(|line| println!("{line}"));
    }
    ExitCode::from(if answer { 0 } else { 2 })
}

struct Query<'q> {
    configuration: &'q Configuration,
    resource: NodeId,
    /// As typed: perhaps with the number of an instance.
    subject: &'q str,
}

impl<'q> Query<'q> {
    fn status(&self) -> Result<Status> {
        Ok(Outlook::current(&self.configuration.document)?.status)
    }

    /// `primitive`, `group`, `clone` or `bundle`, then what is special about it.
    fn kind(&self) -> Result<Vec<&'static str>> {
        let status = self.status()?;
        let (unique, promotable) =
            match status.resources.iter().find(|it| it.common().id == cib::base_name(self.subject)) {
                Some(ResourceStatus::Clone(it)) => (it.unique, it.promotable),
                Some(ResourceStatus::Bundle(it)) => (it.unique, false),
                _ => (false, false),
            };
        let name = match self.configuration.name(self.resource) {
            "primitive" => "primitive",
            "group" => "group",
            "bundle" => "bundle",
            _ => "clone",
        };
        let special = [("unique", unique), ("promotable", promotable)].into_iter();
        Ok(std::iter::once(name).chain(special.filter(|(_, is)| *is).map(|(word, _)| word)).collect())
    }

    /// The nearest group, clone or bundle that it is in.
    fn around(&self, kind: &str) -> Option<&'q str> {
        let next = |it: &NodeId| self.configuration.container(*it);
        let is_wanted = |it: &NodeId| match self.configuration.name(*it) {
            "master" => kind == "clone",
            name => kind == name,
        };
        let found = std::iter::successors(next(&self.resource), next).find(is_wanted);
        found.map(|it| self.configuration.id(it))
    }

    fn members_of(&self, resource: NodeId) -> Vec<String> {
        let is_resource =
            |it: &NodeId| change::configuration::RESOURCE_TAGS.contains(&self.configuration.name(*it));
        let children = self.configuration.children(resource).into_iter().filter(is_resource);
        children.map(|child| self.configuration.id(child).to_owned()).collect()
    }

    fn members(&self) -> Result<Vec<String>> {
        if self.configuration.name(self.resource) == "primitive" {
            return Err(format!("'{}' is a single resource and has no members", self.subject).into());
        }
        Ok(self.members_of(self.resource))
    }

    fn index(&self) -> Result<String> {
        let group = self.configuration.container(self.resource);
        let group = group.filter(|it| self.configuration.name(*it) == "group");
        let members = group.map(|group| self.members_of(group)).unwrap_or_default();
        let index = members.iter().position(|member| member == cib::base_name(self.subject));
        let index = index.ok_or_else(|| format!("Resource '{}' is not in a group", self.subject))?;
        Ok(index.to_string())
    }

    fn nodes(&self) -> Result<Vec<String>> {
        let status = self.status()?;
        let parts = self.parts(&status).into_iter().flatten();
        let mut nodes: Vec<String> = parts.flat_map(|it| &it.nodes).map(|node| node.name.clone()).collect();
        nodes.sort();
        nodes.dedup();
        Ok(nodes)
    }

    /// What the id stands for: instances, each with its members.
    fn parts<'s>(&self, status: &'s Status) -> Vec<Vec<&'s PrimitiveStatus>> {
        status.resources.iter().flat_map(|resource| parts(resource, self.subject, false)).collect()
    }

    fn is_state(&self, state: &str, rest: &[&str]) -> Result<bool> {
        if !STATES.contains(&state) {
            let known = STATES.map(|state| format!("'{state}'")).join(", ");
            return Err(format!("'{state}' is not a valid state value, use {known}").into());
        }
        let (value, rest) = match rest {
            [value, rest @ ..] if rest.len() % 2 == 0 => (Some(*value), rest),
            _ => (None, rest),
        };
        let asked = Asked::new(state, value, rest)?;
        let status = self.status()?;
        Ok(asked.holds(&self.parts(&status)))
    }
}

fn parts<'s>(resource: &'s ResourceStatus, id: &str, inside: bool) -> Vec<Vec<&'s PrimitiveStatus>> {
    let is_meant = |full: &str| inside || full == id || cib::base_name(full) == id;
    let all = is_meant(&resource.common().id);
    match resource {
        ResourceStatus::Primitive(it) => {
            if all {
                vec![vec![it]]
            } else {
                Vec::new()
            }
        }
        ResourceStatus::Group(it) if all => vec![it.members.iter().collect()],
        ResourceStatus::Group(it) => it
            .members
            .iter()
            .filter(|member| is_meant(&member.common.id))
            .map(|member| vec![member])
            .collect(),
        ResourceStatus::Clone(it) => {
            it.instances.iter().flat_map(|instance| parts(&instance.resource, id, all)).collect()
        }
        ResourceStatus::Bundle(it) => {
            let inner =
                it.replicas.iter().map(|replica| replica.child.as_ref().unwrap_or(&replica.container));
            inner.filter(|it| all || is_meant(&it.common.id)).map(|it| vec![it]).collect()
        }
    }
}

/// A state, and how many must be in it.
struct Asked<'a> {
    state: &'a str,
    value: Option<&'a str>,
    node: Option<&'a str>,
    members: &'a str,
    instances: &'a str,
}

impl<'a> Asked<'a> {
    fn new(state: &'a str, value: Option<&'a str>, words: &[&'a str]) -> Result<Asked<'a>> {
        if value.is_some() && !["locked_to", "pending"].contains(&state) {
            return Err(Failure::words());
        }
        let mut asked = Asked { state, value, node: None, members: "all", instances: "any" };
        for pair in words.chunks(2) {
            match pair {
                ["on-node", node] => asked.node = Some(node),
                ["members", how @ ("all" | "any" | "none")] => asked.members = how,
                ["instances", how @ ("all" | "any" | "none")] => asked.instances = how,
                [keyword @ ("members" | "instances"), how] => {
                    let text = format!("'{how}' is not a valid {keyword} value, use 'all', 'any', 'none'");
                    return Err(text.into());
                }
                _ => return Err(Failure::words()),
            }
        }
        Ok(asked)
    }

    fn holds(&self, instances: &[Vec<&PrimitiveStatus>]) -> bool {
        let of_members = |members: &Vec<&PrimitiveStatus>| {
            enough(self.members, members.iter().map(|member| self.is_in_state(member)))
        };
        enough(self.instances, instances.iter().map(of_members))
    }

    fn is_in_state(&self, it: &PrimitiveStatus) -> bool {
        let is_there = self.node.is_none_or(|node| it.nodes.iter().any(|on| on.name == node));
        is_there && self.matches(it)
    }

    fn matches(&self, it: &PrimitiveStatus) -> bool {
        let task = it.pending_task.as_deref();
        let is_disabled = it.common.target_role == Some(view::status::TargetRole::Stopped);
        match self.state {
            "active" => !it.nodes.is_empty(),
            "blocked" => it.blocked,
            "disabled" => is_disabled,
            "enabled" => !is_disabled,
            "failed" => it.common.failed,
            "failure_ignored" => it.common.failure_ignored,
            "locked_to" => {
                it.locked_to.is_some() && self.value.is_none_or(|node| it.locked_to.as_deref() == Some(node))
            }
            "maintenance" => it.common.maintenance,
            "managed" => it.common.managed,
            "unmanaged" => !it.common.managed,
            "orphaned" => it.common.removed,
            "pending" => task.is_some() && self.value.is_none_or(|wanted| task == Some(wanted)),
            "started" => matches!(it.role, Role::Started | Role::Promoted | Role::Unpromoted),
            "stopped" => it.role == Role::Stopped,
            "promoted" => it.role == Role::Promoted,
            "unpromoted" => it.role == Role::Unpromoted,
            "starting" => task == Some("start"),
            "stopping" => task == Some("stop"),
            "promoting" => task == Some("promote"),
            "demoting" => task == Some("demote"),
            "monitoring" => task == Some("monitor"),
            _ => task.is_some_and(|task| task.starts_with("migrate")),
        }
    }
}

fn enough(how: &str, mut answers: impl ExactSizeIterator<Item = bool>) -> bool {
    match how {
        "all" => answers.len() > 0 && answers.all(|it| it),
        "any" => answers.any(|it| it),
        _ => !answers.any(|it| it),
    }
}
