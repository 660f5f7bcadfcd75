//! `crm_resource`: everything about one resource or all (rule 5a.5).

mod agents;
mod cluster;
mod cts;
mod digests;
mod moves;
mod parameters;
mod queries;
mod settings;
mod why;

use std::process::ExitCode;

use cib::refusal::RefusalCode;
use commands::codes::exit_text;
use commands::exit::{self, NO_SUCH};
use commands::options::{Given, NO_SHORT, Opt, Table, flag, maybe, old_flag, old_value, value};
use commands::outlook::Outlook;
use commands::output::Output;
use commands::{Cause, Problem, Session, tool, usage};
use view::status::monitor::primitives_of;
use view::status::{PrimitiveStatus, ResourceStatus, Status};
use xml::Document;

const OPTIONS: &[Opt] = &[
    flag('L', "list", "List all resources and their state (the default)"),
    flag('l', "list-raw", "List the ids of all instantiated primitives"),
    flag('O', "list-operations", "List the operations of active resources"),
    flag('o', "list-all-operations", "List all recorded operations"),
    flag(NO_SHORT, "list-standards", "List the agent standards"),
    flag(NO_SHORT, "list-ocf-providers", "List the providers of OCF agents"),
    value(NO_SHORT, "list-ocf-alternatives", "AGENT", "List the providers of an OCF agent"),
    value(NO_SHORT, "list-agents", "STD[:PROV]", "List the agents of a standard"),
    value(NO_SHORT, "list-options", "TYPE", "List options: primitive or fencing"),
    flag(NO_SHORT, "all", "With --list-options: advanced and deprecated ones too"),
    value(NO_SHORT, "show-metadata", "STD:PROV:TYPE", "Show an agent's metadata"),
    flag('q', "query-xml", "Show a resource's XML, templates expanded"),
    flag('w', "query-xml-raw", "Show a resource's XML as it is configured"),
    flag('W', "locate", "Show where a resource runs"),
    flag('a', "constraints", "Show the constraints of a resource"),
    flag('A', "stack", "Show the constraints of a resource and of what it depends on"),
    flag('Y', "why", "Show why resources run or not"),
    flag(NO_SHORT, "digests", "Show the digests of a resource's parameters (with -r and -N)"),
    value('g', "get-parameter", "NAME", "Show a parameter's value"),
    value('p', "set-parameter", "NAME", "Set a parameter (with -v)"),
    value('d', "delete-parameter", "NAME", "Delete a parameter"),
    value('v', "parameter-value", "VALUE", "Value to set"),
    flag('m', "meta", "Use a meta-attribute instead of a parameter"),
    flag('z', "utilization", "Use a utilization attribute instead of a parameter"),
    flag(NO_SHORT, "element", "Use an attribute of the XML element itself"),
    value('s', "set-name", "SET", "Id of the set of attributes"),
    value('i', "nvpair", "ID", "Id of the attribute"),
    flag(NO_SHORT, "recursive", "Also for resources that are colocated with this one"),
    flag('M', "move", "Move a resource (to --node, or away from where it is)"),
    flag('B', "ban", "Ban a resource from a node"),
    flag('U', "clear", "Remove the constraints created by --move and --ban"),
    value('u', "lifetime", "DURATION", "Lifetime of the --move or --ban constraint"),
    flag(NO_SHORT, "promoted", "Only the promoted role"),
    flag('e', "expired", "With --clear: only expired constraints"),
    flag('C', "cleanup", "Clear failures and reprobe"),
    flag('R', "refresh", "Clear the operation history and reprobe"),
    value('n', "operation", "OP", "With --cleanup: only failures of this operation"),
    value('I', "interval", "TIME", "With --cleanup: only failures with this interval"),
    flag('F', "fail", "Mark a resource as failed (with -r and -N)"),
    flag('D', "delete", "Delete a resource from the configuration (with -r and -t)"),
    value('t', "resource-type", "TYPE", "With --delete: primitive, group, clone, bundle or template"),
    flag(NO_SHORT, "restart", "Stop and start a resource"),
    flag(NO_SHORT, "wait", "Wait until the cluster is idle"),
    value('T', "timeout", "TIME", "How long to wait"),
    flag(NO_SHORT, "force-start", "Start the resource here, bypassing the cluster"),
    flag(NO_SHORT, "force-stop", "Stop the resource here, bypassing the cluster"),
    flag(NO_SHORT, "force-promote", "Promote the resource here, bypassing the cluster"),
    flag(NO_SHORT, "force-demote", "Demote the resource here, bypassing the cluster"),
    maybe(NO_SHORT, "force-check", "LEVEL", "Check the resource here, bypassing the cluster"),
    maybe(NO_SHORT, "validate", "LEVEL", "Validate the parameters with the agent"),
    value(NO_SHORT, "class", "CLASS", "Agent standard, instead of a resource"),
    value(NO_SHORT, "provider", "PROVIDER", "Provider of the agent"),
    value(NO_SHORT, "agent", "AGENT", "Type of the agent"),
    value(NO_SHORT, "option", "NAME=VALUE", "A parameter for the agent"),
    value('r', "resource", "ID", "The resource"),
    value('N', "node", "NODE", "The node"),
    flag('f', "force", "Force an operation that would otherwise be refused"),
    flag('Q', "quiet", "Print less output"),
    old_value('G', "get-property", "get-property"),
    old_value('S', "set-property", "set-property"),
    old_flag('c', "list-cts", "list-cts"),
    old_value('H', "host-uname", "node"),
    old_flag(NO_SHORT, "master", "promoted"),
    old_flag('P', "reprobe", "refresh"),
    old_flag(NO_SHORT, "un-move", "clear"),
    old_flag(NO_SHORT, "un-ban", "clear"),
    old_flag(NO_SHORT, "unmove", "clear"),
    old_flag(NO_SHORT, "migrate", "move"),
    old_flag(NO_SHORT, "un-migrate", "clear"),
];

pub const TABLE: Table = Table {
    tool: "crm_resource",
    effect: commands::Effect::ActsOnCluster,
    about: "query and change resources",
    options: OPTIONS,
    examples: &[
        "crm_resource --list",
        "crm_resource --resource A --locate",
        "crm_resource --resource A --meta --set-parameter target-role --parameter-value Stopped",
        "crm_resource --resource A --move --node node2",
    ],
};

/// The commands; the last one given counts.
const COMMANDS: [&str; 36] = [
    "list",
    "list-raw",
    "list-operations",
    "list-all-operations",
    "list-standards",
    "list-ocf-providers",
    "list-ocf-alternatives",
    "list-agents",
    "list-options",
    "list-cts",
    "show-metadata",
    "query-xml",
    "query-xml-raw",
    "locate",
    "constraints",
    "stack",
    "why",
    "digests",
    "get-parameter",
    "get-property",
    "set-parameter",
    "set-property",
    "delete-parameter",
    "move",
    "ban",
    "clear",
    "cleanup",
    "refresh",
    "fail",
    "delete",
    "restart",
    "wait",
    "force-start",
    "force-stop",
    "force-promote",
    "force-demote",
];

/// Commands that are about one resource.
const ABOUT_RESOURCE: [&str; 21] = [
    "ban",
    "clear",
    "constraints",
    "delete",
    "delete-parameter",
    "digests",
    "fail",
    "force-check",
    "force-demote",
    "force-promote",
    "force-start",
    "force-stop",
    "get-parameter",
    "locate",
    "move",
    "query-xml",
    "query-xml-raw",
    "restart",
    "set-parameter",
    "stack",
    "validate",
];

/// Commands that do not look whether the resource is there.
const TAKES_ANY: [&str; 6] =
    ["list", "list-cts", "list-raw", "list-operations", "list-all-operations", "delete"];

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, |given, out| with_verdict(carry_out(given, out)))
}

/// Whatever fails but for its words ends in what the exit code means, as scripts expect.
fn with_verdict(outcome: Result<u8, Problem>) -> Result<u8, Problem> {
    let problem = match outcome {
        Ok(0 | exit::USAGE) => return outcome,
        Ok(code) => Problem::new(code, ""),
        Err(problem) if problem.code == exit::USAGE => return Err(problem),
        Err(problem) => problem,
    };
    let verdict = format!("Error performing operation: {}", exit_text(problem.code.into()));
    Err(problem.followed_by(&verdict))
}

/// Of a change that is refused only what the exit code means is told; a person at a terminal hears the reasons.
fn verdict_alone(problem: Problem) -> Problem {
    problem.explain(&problem.message);
    let is_mask = problem.cause == Cause::Refused(RefusalCode::MaskedValue);
    Problem::new(if is_mask { exit::DATA } else { problem.code }, "")
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let local = ["force-check", "validate"];
    let commands: Vec<&'static str> = COMMANDS.into_iter().chain(local).collect();
    let command = match given.last_of(&commands).unwrap_or("list") {
        "get-property" => "get-parameter",
        "set-property" => "set-parameter",
        command => command,
    };
    let takes_words = command.starts_with("force-") || matches!(command, "validate" | "digests");
    if given.has("expired") && command != "clear" {
        return Err(usage("--expired requires --clear or -U"));
    }
    if !takes_words && !given.words.is_empty() {
        return Err(usage(excess(&given.words)));
    }
    agents::check_options(command, given)?;
    let is_agent = agents::is_named(given);
    let needs_resource = ABOUT_RESOURCE.contains(&command) && !is_agent && !given.has("expired");
    if needs_resource && !given.has("resource") {
        return Err(usage("Must supply a resource ID with -r/--resource"));
    }
    if matches!(command, "digests" | "fail") && !given.has("node") {
        return Err(usage("Must supply a node name with -N/--node"));
    }
    match command {
        "list-options" => return super::listing::resource_options(given, out),
        "list-standards"
        | "list-ocf-providers"
        | "list-ocf-alternatives"
        | "list-agents"
        | "show-metadata" => return agents::list(command, given, out),
        "wait" => return cluster::wait(given, out),
        local if is_agent => return agents::run_here(local, given, None, out),
        _ => {}
    }
    let call = Call::open(given, !TAKES_ANY.contains(&command), out)?;
    let respelled = call.node_as_known()?.map(|node| given.with_value("node", node));
    let mut call = Call { given: respelled.as_ref().unwrap_or(given), ..call };
    match command {
        "list" => queries::list(&call, out),
        "list-raw" => queries::list_raw(&call, out),
        "list-cts" => cts::list(&call, out),
        "list-operations" | "list-all-operations" => queries::operations(&call, command, out),
        "query-xml" | "query-xml-raw" => queries::xml(&call, command == "query-xml", out),
        "locate" => queries::locate(&call, out),
        "constraints" | "stack" => {
            queries::constraints(&call, command == "stack" || given.has("recursive"), out)
        }
        "why" => why::why(&call, out),
        "digests" => digests::digests(&call, out),
        "get-parameter" => parameters::get(&call, out),
        "set-parameter" => parameters::set(&mut call, out),
        "delete-parameter" => parameters::delete(&mut call, out),
        "move" => moves::move_to(&mut call, out),
        "ban" => moves::ban(&mut call, out),
        "clear" => moves::clear(&mut call, out),
        "cleanup" | "refresh" => cluster::clean(&mut call, command == "refresh", out),
        "fail" => cluster::fail(&mut call, out),
        "delete" => parameters::delete_resource(&mut call),
        "restart" => cluster::restart(&mut call, out),
        local => agents::run_here(local, given, Some(&call), out),
    }
}

fn excess(words: &[String]) -> String {
    let mut text = "non-option ARGV-elements:".to_owned();
    for (index, word) in words.iter().enumerate() {
        text.push_str(&format!("\n[{} of {}] {word}", index + 1, words.len()));
    }
    text
}

/// A command line together with the CIB that it is about.
struct Call<'g> {
    given: &'g Given,
    session: Session,
    document: Document,
    outlook: Outlook,
}

impl<'g> Call<'g> {
    fn open(given: &'g Given, finds_resource: bool, out: &mut Output) -> Result<Call<'g>, Problem> {
        let mut session = Session::open(None)?;
        let document = session.cib().map_err(|problem| {
            let denied = RefusalCode::Denied.text();
            if problem.details_of(RefusalCode::Denied).is_none() {
                return problem;
            }
            out.error(format!("Could not obtain the current CIB: {denied}"));
            Problem::new(problem.code, "")
        })?;
        commands::files::tell_if_unchecked(&document);
        let outlook = Outlook::of(&document)?;
        let call = Call { given, session, document, outlook };
        call.node_as_known()?;
        if let Some(id) = given.value("resource").filter(|id| finds_resource && !call.is_known(id)) {
            return Err(Problem::new(NO_SUCH, format!("Resource '{id}' not found")));
        }
        Ok(call)
    }

    /// The node of `--node` as the cluster spells it: case does not matter.
    fn node_as_known(&self) -> Result<Option<&str>, Problem> {
        let Some(node) = self.given.value("node") else { return Ok(None) };
        let names = self.status().nodes.iter().map(|known| known.name.as_str());
        let known = names.filter(|name| name.eq_ignore_ascii_case(node)).max_by_key(|name| *name == node);
        known.map(Some).ok_or_else(|| Problem::new(NO_SUCH, format!("Node '{node}' not found")))
    }

    fn status(&self) -> &Status {
        &self.outlook.status
    }

    /// The resource that the command needs.
    fn resource(&self) -> Result<&'g str, Problem> {
        self.given.value("resource").ok_or_else(|| usage("Must supply a resource ID with -r/--resource"))
    }

    /// The same for a command that changes something: an instance of a clone cannot be meant.
    fn changed_resource(&self) -> Result<&'g str, Problem> {
        let id = self.resource()?;
        if id.contains(':') && self.element(id).is_none() {
            return Err(Problem::new(2, format!("Cannot operate on clone resource instance '{id}'")));
        }
        Ok(id)
    }

    fn node(&self) -> Result<&'g str, Problem> {
        self.given.value("node").ok_or_else(|| usage("Must supply a node name with -N/--node"))
    }

    fn is_known(&self, id: &str) -> bool {
        self.element(id).is_some() || !self.parts(id).is_empty() || find(self.status(), id).is_some()
    }

    /// The resource's element in the configuration; tickets and templates have none here.
    fn element(&self, id: &str) -> Option<xml::Element<'_>> {
        let tags = ["primitive", "group", "clone", "master", "bundle", "template"];
        let resources = self.document.root_element().child("configuration")?.child("resources")?;
        resources.descendants().find(|it| tags.contains(&it.name()) && it.attr("id") == Some(id))
    }

    /// The innermost collective around a resource, and the outermost.
    fn parent(&self, id: &str) -> Option<xml::Element<'_>> {
        self.element(id)?.parent().filter(|parent| parent.name() != "resources")
    }

    fn top(&self, id: &str) -> String {
        let mut top = id.to_owned();
        while let Some(parent) = self.parent(&top).and_then(|parent| parent.attr("id")) {
            top = parent.to_owned();
        }
        top
    }

    /// The id of an element, without the number of an instance.
    fn base<'i>(&self, id: &'i str) -> &'i str {
        if self.element(id).is_some() { id } else { cib::base_name(id) }
    }

    /// The full id of what an id means: of the resource of a clone the first instance.
    fn instance(&self, id: &str) -> String {
        let whole = find(self.status(), id).map(ResourceStatus::common);
        let part = || self.parts(id).first().map(|part| &part.common);
        whole.or_else(part).map_or_else(|| id.to_owned(), |common| common.id.clone())
    }

    /// The primitives of what an id means, where the resource of a clone means its first instance.
    fn active_parts(&self, id: &str) -> Vec<&PrimitiveStatus> {
        match find(self.status(), id) {
            Some(resource) => primitives_of(resource),
            None => self.parts(id).into_iter().take(1).collect(),
        }
    }

    /// The primitives (or instances of primitives) that an id means.
    fn parts(&self, id: &str) -> Vec<&PrimitiveStatus> {
        let mut found = Vec::new();
        for resource in &self.status().resources {
            gather(resource, id, &mut found);
        }
        found
    }
}

/// A resource, or a part of one, by its id.
fn find<'s>(status: &'s Status, id: &str) -> Option<&'s ResourceStatus> {
    fn within<'s>(resource: &'s ResourceStatus, id: &str) -> Option<&'s ResourceStatus> {
        if resource.common().id == id || resource.common().name == id {
            return Some(resource);
        }
        match resource {
            ResourceStatus::Clone(it) => {
                it.instances.iter().find_map(|instance| within(&instance.resource, id))
            }
            _ => None,
        }
    }
    status.resources.iter().find_map(|resource| within(resource, id))
}

fn gather<'s>(resource: &'s ResourceStatus, id: &str, found: &mut Vec<&'s PrimitiveStatus>) {
    let base = |full: &str| cib::base_name(full).to_owned();
    let is_it =
        |common: &view::status::Common| common.id == id || common.name == id || base(&common.id) == id;
    match resource {
        all if is_it(all.common()) => found.extend(primitives_of(all)),
        ResourceStatus::Clone(it) => {
            it.instances.iter().for_each(|instance| gather(&instance.resource, id, found));
        }
        other => found.extend(primitives_of(other).into_iter().filter(|it| is_it(&it.common))),
    }
}
