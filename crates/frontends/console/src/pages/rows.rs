//! Resources as rows of a table whose columns are the nodes.

use std::collections::BTreeMap;

use change::services::Services;
use cib::value::Role;
use serde::Serialize;
pub use view::overview::Tone;
use view::status::{
    BundleStatus, CloneStatus, Common, GroupStatus, PrimitiveStatus, ResourceStatus, Status, words,
};

/// What a resource does on a node. Of several instances the last in this order is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mark {
    /// It failed here before and does not run here now.
    FailedBefore,
    Started,
    Unpromoted,
    Promoted,
    /// An operation is under way.
    Pending,
    Failed,
}

/// One resource, or a part of the one above it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Row {
    /// The id in the configuration.
    pub id: String,
    /// The name of its service, if it is the first row of a service and has another id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    pub kind: &'static str,
    /// 0 for what stands by itself.
    pub depth: usize,
    pub tone: Tone,
    /// `started`, `3 of 3`, `stopped`.
    pub state: String,
    /// Why it is not as wished.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Whether it could fail over now, and why not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failover: Option<(&'static str, String)>,
    /// The floating addresses at which clients reach it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<String>,
    /// By the node's place in the list of nodes.
    pub marks: BTreeMap<usize, Mark>,
}

impl Row {
    /// A service is as well, and as ready to fail over, as the worst of its parts.
    fn take_over(&mut self, part: &Row) {
        let rank = |it: &Row| {
            ["ready", "unknown", "blocked"]
                .iter()
                .position(|name| it.failover.as_ref().is_some_and(|it| it.0 == *name))
        };
        if self.failover.is_some() && rank(part) > rank(self) {
            self.failover.clone_from(&part.failover);
        }
        self.tone = self.tone.max(part.tone);
    }
}

/// All resources that people configured, parts below what they belong to.
pub fn rows(status: &Status) -> Vec<Row> {
    let table = Table {
        columns: status.nodes.iter().enumerate().map(|(at, node)| (node.name.as_str(), at)).collect(),
        failures: failures(status),
    };
    let mut rows = Vec::new();
    for resource in status.resources.iter().filter(|it| is_shown(it.common())) {
        table.add(resource, 0, &mut rows);
    }
    rows
}

/// Names the services, and moves the address of a database and the ping of a gateway below their service. The first row
/// of a service speaks for all its parts, which the overview shows only on request.
pub fn by_service(rows: Vec<Row>, services: &Services) -> Vec<Row> {
    let mut families: Vec<Vec<Row>> = Vec::new();
    for row in rows {
        match families.last_mut().filter(|_| row.depth > 0) {
            Some(family) => family.push(row),
            None => families.push(vec![row]),
        }
    }
    let top = |family: &[Row]| services.find(&family[0].id).map_or(&family[0].id, |it| &it.top).clone();
    let (mut own, joining): (Vec<_>, Vec<_>) = families.into_iter().partition(|it| it[0].id == top(it));
    for family in joining {
        let id = top(&family);
        let Some(service) = own.iter_mut().find(|it| it[0].id == id) else {
            own.push(family);
            continue;
        };
        if !services.is_gateway(&family[0].id) {
            service[0].take_over(&family[0]);
        }
        service.extend(family.into_iter().map(|it| Row { depth: it.depth + 1, ..it }));
    }
    for (first, parts) in own.iter_mut().filter_map(|it| it.split_first_mut()) {
        let troubled = parts.iter().find(|it| it.tone == first.tone && it.tone != Tone::Good);
        let note = troubled.map(|it| format!("{}: {}", it.id, it.note.as_ref().unwrap_or(&it.state)));
        first.note = first.note.take().or(note);
        first.name = Some(services.name(&first.id).to_owned()).filter(|it| *it != first.id);
    }
    own.concat()
}

fn is_shown(common: &Common) -> bool {
    !common.internal && (!common.removed || common.active)
}

/// Nodes on which a resource has a failure on record, by the resource.
fn failures(status: &Status) -> BTreeMap<&str, Vec<&str>> {
    let mut found: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for failure in status.failures.iter().filter(|failure| !failure.masked_probe) {
        if let Some(resource) = &failure.resource {
            found.entry(resource).or_default().push(&failure.node);
        }
    }
    found
}

struct Table<'s> {
    columns: BTreeMap<&'s str, usize>,
    failures: BTreeMap<&'s str, Vec<&'s str>>,
}

impl Table<'_> {
    fn add(&self, resource: &ResourceStatus, depth: usize, rows: &mut Vec<Row>) {
        match resource {
            ResourceStatus::Primitive(it) => rows.push(self.primitive(it, depth)),
            ResourceStatus::Group(it) => self.add_group(it, depth, rows),
            ResourceStatus::Clone(it) => rows.push(self.clone(it, depth)),
            ResourceStatus::Bundle(it) => rows.push(self.bundle(it, depth)),
        }
    }

    fn primitive(&self, it: &PrimitiveStatus, depth: usize) -> Row {
        let (tone, state) = state(it);
        Row { tone, state, marks: self.marks(it), ..row(&it.common, kind(it), depth) }
    }

    fn add_group(&self, it: &GroupStatus, depth: usize, rows: &mut Vec<Row>) {
        let members: Vec<Row> = it.members.iter().map(|member| self.primitive(member, depth + 1)).collect();
        let running =
            it.members.iter().filter(|member| member.role > Role::Stopped && !is_lost(member)).count();
        let all = members.len();
        rows.push(Row {
            tone: members.iter().map(|member| member.tone).max().unwrap_or(Tone::Good),
            state: if running == all { "started".to_owned() } else { format!("{running} of {all} started") },
            marks: joined(members.iter()),
            ..row(&it.common, "group", depth)
        });
        rows.extend(members);
    }

    /// One row for all instances: what is different on a node is its mark.
    fn clone(&self, it: &CloneStatus, depth: usize) -> Row {
        let mut parts = Vec::new();
        it.instances.iter().for_each(|instance| self.add(&instance.resource, depth + 1, &mut parts));
        let active = it.instances.iter().filter(|instance| instance.role > Role::Stopped).count();
        let promoted = it.instances.iter().filter(|instance| instance.role == Role::Promoted).count();
        let tone = match it.common.target_role {
            _ if it.common.failed || it.instances.iter().any(|instance| instance.location_lost) => Tone::Bad,
            Some(_) => Tone::Notable,
            None if it.common.maintenance || !it.common.managed => Tone::Notable,
            None if active == 0 || it.promotable && promoted == 0 => Tone::Bad,
            None if it.common.note.is_some() => Tone::Notable,
            None => Tone::Good,
        };
        let state = match (active, it.promotable) {
            (0, _) => "stopped".to_owned(),
            (_, true) => format!("{promoted} promoted, {} unpromoted", active - promoted),
            (_, false) => format!("{active} started"),
        };
        let kind = if it.promotable { "promotable clone" } else { "clone" };
        Row { tone, state, marks: joined(parts.iter()), ..row(&it.common, kind, depth) }
    }

    fn bundle(&self, it: &BundleStatus, depth: usize) -> Row {
        let containers: Vec<Row> =
            it.replicas.iter().map(|it| self.replica(&it.container, it.child.as_ref(), depth + 1)).collect();
        // a running container is of no use without the resource inside it
        let services = || {
            it.replicas.iter().map(|it| it.child.as_ref().unwrap_or(&it.container)).filter(|it| !is_lost(it))
        };
        let running = services().filter(|it| it.role > Role::Stopped).count();
        let promoted = services().filter(|it| it.role == Role::Promoted).count();
        let is_promotable = services().any(|it| it.role > Role::Started);
        let roles = if is_promotable { format!(", {promoted} promoted") } else { String::new() };
        let of_role = match it.common.target_role {
            _ if !is_promotable || promoted > 0 => Tone::Good,
            Some(_) => Tone::Notable,
            None => Tone::Bad,
        };
        Row {
            tone: containers.iter().map(|container| container.tone).fold(of_role, Tone::max),
            state: format!("{running} of {} started{roles}", it.size),
            marks: joined(containers.iter()),
            ..row(&it.common, "bundle", depth)
        }
    }

    /// The container, marked with the state of the resource inside it.
    fn replica(&self, container: &PrimitiveStatus, inside: Option<&PrimitiveStatus>, depth: usize) -> Row {
        let mut row = self.primitive(container, depth);
        if let Some(inside) = inside.map(|it| self.primitive(it, depth)) {
            row.tone = row.tone.max(inside.tone);
            for mark in row.marks.values_mut().filter(|mark| **mark == Mark::Started) {
                *mark = inside.marks.values().copied().fold(*mark, Mark::max);
            }
        }
        row
    }

    fn marks(&self, it: &PrimitiveStatus) -> BTreeMap<usize, Mark> {
        let column = |name: &str| self.columns.get(name).copied();
        // instances that are alike share their failures
        let names = [it.common.id.as_str(), it.common.name.as_str()];
        let failed = names.iter().filter_map(|name| self.failures.get(name)).flatten();
        let mut marks: BTreeMap<usize, Mark> =
            failed.filter_map(|node| Some((column(node)?, Mark::FailedBefore))).collect();
        let now = match it.role {
            _ if it.common.failed || is_lost(it) => Mark::Failed,
            Role::Promoted => Mark::Promoted,
            Role::Unpromoted => Mark::Unpromoted,
            _ => Mark::Started,
        };
        marks.extend(it.nodes.iter().filter_map(|node| Some((column(&node.name)?, now))));
        if let Some(at) = it.pending_node.as_deref().filter(|_| it.pending_task.is_some()).and_then(column) {
            marks.insert(at, Mark::Pending);
        }
        marks
    }
}

fn row(common: &Common, kind: &'static str, depth: usize) -> Row {
    Row {
        id: common.name.clone(),
        name: None,
        kind,
        depth,
        tone: Tone::Good,
        state: String::new(),
        note: common.note.clone(),
        failover: None,
        addresses: Vec::new(),
        marks: BTreeMap::new(),
    }
}

fn kind(it: &PrimitiveStatus) -> &'static str {
    if it.agent.starts_with("stonith:") { "fence device" } else { "primitive" }
}

fn joined<'r>(rows: impl Iterator<Item = &'r Row>) -> BTreeMap<usize, Mark> {
    let mut all = BTreeMap::new();
    for (at, mark) in rows.flat_map(|row| &row.marks) {
        let shown = all.entry(*at).or_insert(*mark);
        *shown = (*shown).max(*mark);
    }
    all
}

/// The status has it as active until its node is fenced.
fn is_lost(it: &PrimitiveStatus) -> bool {
    it.nodes.iter().any(|node| !node.online)
}

fn state(it: &PrimitiveStatus) -> (Tone, String) {
    let role = it.role.name().to_lowercase();
    match it.pending_task.as_deref().and_then(words::pending) {
        _ if it.nodes.len() > 1 && it.pending_task.is_none() => {
            (Tone::Bad, "active on several nodes".to_owned())
        }
        _ if is_lost(it) => (Tone::Bad, "on a lost node".to_owned()),
        Some(word) => (Tone::Notable, word.to_lowercase()),
        None if it.blocked => (Tone::Bad, format!("{role}, blocked")),
        None if it.common.failed => (Tone::Bad, format!("{role}, failed")),
        None if it.common.maintenance => (Tone::Notable, format!("{role}, maintenance")),
        None if !it.common.managed => (Tone::Notable, format!("{role}, unmanaged")),
        None if it.role > Role::Stopped => (Tone::Good, role),
        None if it.common.target_role.is_some() => (Tone::Notable, format!("{role}, disabled")),
        None => (Tone::Bad, role),
    }
}
