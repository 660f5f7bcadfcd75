//! `crm_attribute`: cluster options, node attributes, promotion scores (rule 5a.6).

use std::process::ExitCode;

use api::{AttributeChange, CibChange, CibOperation};
use change::Configuration;
use cib::options::{self, CLUSTER_OPTIONS, Meant, OptionKind};
use cib::refusal::RefusalCode;
use commands::exit::NO_SUCH;
use commands::options::{Given, NO_SHORT, Table, flag, maybe, old_flag, old_value, value};
use commands::output::Output;
use commands::{Problem, Session, tool, usage};
use view::plain::plain;
use xml::Document;
use xml::xpath::literal;

use super::target::{self, clean_id, elements};

pub const TABLE: Table = Table {
    tool: "crm_attribute",
    effect: commands::Effect::ActsOnCluster,
    about: "query and change cluster options and node attributes",
    options: &[
        value('n', "name", "NAME", "Name of the attribute"),
        value('P', "pattern", "REGEX", "All attributes whose name matches"),
        flag('G', "query", "Show the value (the default)"),
        value('v', "update", "VALUE", "Set the value; NAME++ and NAME+=N increment it"),
        flag('D', "delete", "Delete the attribute"),
        maybe('p', "promotion", "RSC", "The promotion score of a resource (in an agent: its own)"),
        value('t', "type", "SECTION", "crm_config, nodes, status, rsc_defaults, op_defaults or tickets"),
        value('l', "lifetime", "LIFETIME", "forever (as -t nodes) or reboot (as -t status)"),
        value('N', "node", "NODE", "Attribute of this node"),
        value('d', "default", "VALUE", "With --query: the value to show if none is set"),
        flag('q', "quiet", "Show only the value"),
        value('s', "set-name", "SET", "Id of the set of attributes"),
        value('i', "id", "ID", "Id of the attribute"),
        flag('z', "utilization", "A utilization attribute of a node"),
        value('W', "wait", "UNTIL", "How far to wait for the update to propagate: no, local or cluster"),
        flag(NO_SHORT, "score", "Increment with value++ and value+=N even if there is no value yet"),
        value('L', "list-options", "TYPE", "List the available options: cluster"),
        flag('a', "all", "With --list-options: advanced and deprecated ones too"),
        old_flag('Q', "old-quiet", "quiet"),
        old_flag(NO_SHORT, "get-value", "query"),
        old_flag(NO_SHORT, "delete-attr", "delete"),
        old_value(NO_SHORT, "attr-name", "name"),
        old_value(NO_SHORT, "attr-value", "update"),
        old_value(NO_SHORT, "attr-id", "id"),
        old_value(NO_SHORT, "set", "set-name"),
        old_value('U', "node-uname", "node"),
        old_value('u', "uuid", "node"),
        old_flag('!', "inhibit-policy-engine", "inhibit-policy-engine"),
    ],
    examples: &[
        "crm_attribute --name maintenance-mode --update true",
        "crm_attribute --node node1 --name site --query",
        "crm_attribute --promotion --update 10       (in a resource agent)",
    ],
};

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, |given, out| carry_out(given, out).map_err(denied))
}

/// What access control refuses, in the words of whatever else fails.
fn denied(problem: Problem) -> Problem {
    if problem.details_of(RefusalCode::Denied).is_some() { failed(problem) } else { problem }
}

/// More than one attribute is meant.
const NOT_UNIQUE: u8 = 109;

/// Where attributes are kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Section {
    Options,
    Nodes,
    Status,
    ResourceDefaults,
    OperationDefaults,
    Tickets,
}

impl Section {
    fn name(self) -> &'static str {
        match self {
            Section::Options => "crm_config",
            Section::Nodes => "nodes",
            Section::Status => "status",
            Section::ResourceDefaults => "rsc_defaults",
            Section::OperationDefaults => "op_defaults",
            Section::Tickets => "tickets",
        }
    }

    fn of_node(self) -> bool {
        matches!(self, Section::Nodes | Section::Status)
    }
}

/// What a command line is about.
struct Subject {
    section: Section,
    name: Option<String>,
    pattern: Option<String>,
    node: Option<String>,
    /// The node's id, and whether the configuration lists it.
    node_id: Option<(String, bool)>,
    set: Option<String>,
    id: Option<String>,
    utilization: bool,
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let command = given.last_of(&["query", "update", "delete", "list-options"]).unwrap_or("query");
    if command == "list-options" {
        return super::listing::cluster_options(given, out);
    }
    // SAP HANA's agent passes two empty arguments for the local node
    commands::hint::ignored(&given.words);
    if given.value("name").is_some() && given.value("pattern").is_some() {
        return Err(usage("Error: --name and --pattern cannot be used at the same time"));
    }
    if given.value("name") == Some("") {
        return Err(usage("Invalid value '' for --name: the name of an attribute is needed"));
    }
    if given.value("wait").is_some_and(|wait| !["no", "local", "cluster"].contains(&wait)) {
        return Err(usage("--wait= must be one of 'no', 'local', 'cluster'"));
    }
    if let Some(score) = given.value("update").filter(|_| command == "update" && given.has("promotion")) {
        let is_counted = score.contains("++") || score.contains("+=");
        if !is_counted && cib::value::Score::parse(score).is_none() {
            out.fail(format!(
                "'{score}' is not a valid promotion score and is treated as 0: use an integer or INFINITY"
            ));
        }
    }
    let section = section(given)?;
    let name = name(given)?;
    let mut session = Session::open(None)?;
    let node =
        if section.of_node() { Some(target::node_name(&mut session, given.value("node"))?) } else { None };
    let node_id = node.as_deref().map(|name| node_id(&mut session, name)).transpose()?;
    let subject = Subject {
        section,
        name,
        pattern: given.value("pattern").map(str::to_owned),
        node,
        node_id,
        set: given.value("set-name").map(str::to_owned),
        id: given.value("id").map(str::to_owned),
        utilization: given.has("utilization"),
    };
    let is_named = subject.name.is_some() || subject.pattern.is_some() || subject.id.is_some();
    match command {
        "update" | "delete" if !is_named => {
            Err(usage(format!("Error: must specify attribute name or pattern to {command}")))
        }
        "update" => {
            let value = subject.meant(given.value("update").unwrap_or_default())?;
            update(&mut session, &subject, &value, given.has("score"), out)?;
            Ok(0)
        }
        "delete" => delete(&mut session, &subject, out),
        _ => query(&mut session, &subject, given.value("default"), out),
    }
}

/// Rule 5a.6.1.
fn section(given: &Given) -> Result<Section, Problem> {
    let mut section = None;
    for (_, word) in given.sequence(&["type", "lifetime"]) {
        section = Some(match word.to_ascii_lowercase().as_str() {
            "crm_config" => Section::Options,
            "nodes" | "forever" => Section::Nodes,
            "status" | "reboot" => Section::Status,
            "rsc_defaults" => Section::ResourceDefaults,
            "op_defaults" => Section::OperationDefaults,
            "tickets" => Section::Tickets,
            other => {
                return Err(usage(format!(
                    "Invalid value '{other}': a section (crm_config, nodes, status, rsc_defaults, op_defaults, tickets) or a lifetime (forever, reboot) is needed"
                )));
            }
        });
    }
    Ok(section.unwrap_or_else(|| {
        if given.has("promotion") {
            Section::Status
        } else if given.has("node") || given.has("utilization") {
            Section::Nodes
        } else {
            Section::Options
        }
    }))
}

/// The attribute's name; a promotion score keeps the instance number, which globally unique clones need (rule 5a.6.5).
fn name(given: &Given) -> Result<Option<String>, Problem> {
    if given.last_of(&["name", "promotion"]) != Some("promotion") {
        return Ok(given.value("name").map(str::to_owned));
    }
    let resource = given
        .value("promotion")
        .filter(|resource| !resource.is_empty())
        .map(str::to_owned)
        .or_else(|| std::env::var("OCF_RESOURCE_INSTANCE").ok())
        .filter(|resource| !resource.is_empty())
        .ok_or_else(|| {
            usage("-p/--promotion must be called from an OCF resource agent or with a resource ID specified")
        })?;
    Ok(Some(format!("master-{resource}")))
}

// ---- where it is

impl Subject {
    fn set_tag(&self) -> &'static str {
        match self.section {
            Section::Options => "cluster_property_set",
            Section::ResourceDefaults | Section::OperationDefaults => "meta_attributes",
            _ if self.utilization => "utilization",
            _ => "instance_attributes",
        }
    }

    /// Path of the sets; none if this is about a node and there is none.
    fn place(&self) -> String {
        let node = literal(self.node.as_deref().unwrap_or_default());
        let place = match self.section {
            Section::Options => "/cib/configuration/crm_config".to_owned(),
            Section::ResourceDefaults => "/cib/configuration/rsc_defaults".to_owned(),
            Section::OperationDefaults => "/cib/configuration/op_defaults".to_owned(),
            Section::Tickets => "/cib/status/tickets".to_owned(),
            Section::Nodes => format!("/cib/configuration/nodes/node[@uname={node} or @id={node}]"),
            Section::Status => {
                format!("/cib/status/node_state[@uname={node} or @id={node}]/transient_attributes")
            }
        };
        let set = self.set.as_ref().map(|id| format!("[@id={}]", literal(id))).unwrap_or_default();
        format!("{place}//{}{set}", self.set_tag())
    }

    fn pairs(&self) -> String {
        let mut path = format!("{}//nvpair", self.place());
        for (attribute, value) in [("id", &self.id), ("name", &self.name)] {
            if let Some(value) = value {
                path.push_str(&format!("[@{attribute}={}]", literal(value)));
            }
        }
        path
    }

    fn found(&self, session: &mut Session) -> Result<Vec<Pair>, Problem> {
        let Some(answer) = target::select(session, &self.pairs(), true)? else { return Ok(Vec::new()) };
        let pattern = match &self.pattern {
            Some(pattern) => {
                Some(cib::pattern::Pattern::expression(pattern).map_err(|error| usage(error.to_string()))?)
            }
            None => None,
        };
        Ok(elements(&answer)
            .into_iter()
            .map(|element| Pair {
                id: element.attr("id").unwrap_or_default().to_owned(),
                name: element.attr("name").unwrap_or_default().to_owned(),
                value: element.attr("value").unwrap_or_default().to_owned(),
            })
            .filter(|pair| pattern.as_ref().is_none_or(|pattern| pattern.matches(&pair.name)))
            .collect())
    }

    /// The node, if some of these pairs may be in a maintenance set of it. A set or pair that is named is taken as it is.
    fn node_in_maintenance(&self, pairs: &[Pair]) -> Option<&str> {
        let is_plain =
            self.section == Section::Nodes && !self.utilization && self.set.is_none() && self.id.is_none();
        let is_suspect = |it: &Pair| it.id.contains("maintenance") || it.name.starts_with("maintenance");
        self.node.as_deref().filter(|_| is_plain && pairs.iter().any(is_suspect))
    }

    /// Leaves out the pairs of maintenance sets whose rule does not apply now.
    fn drop_inactive(&self, session: &mut Session, pairs: &mut Vec<Pair>) -> Result<(), Problem> {
        if self.node_in_maintenance(pairs).is_some() {
            let (cib, now) = (Configuration::new(session.cib()?), commands::clock::now().into());
            let set = |pair: &Pair| cib.document.element(cib.by_id(&pair.id)?).parent();
            pairs.retain(|pair| !set(pair).is_some_and(|set| cib::maintenance::is_inactive(set, now)));
        }
        Ok(())
    }

    /// If a maintenance set holds the attribute, replaces it by an ordinary one (none for an empty value); whether it did.
    fn write_outside_maintenance(
        &self,
        session: &mut Session,
        pairs: &[Pair],
        value: &str,
    ) -> Result<bool, Problem> {
        let Some((node, name)) = self.node_in_maintenance(pairs).zip(self.name.as_deref()) else {
            return Ok(false);
        };
        session.edit("crm_attribute", |it: &mut Configuration| {
            let held = it.node(node).filter(|node| cib::maintenance::holds(it.document.element(*node), name));
            Ok(held.map(|node| change::maintenance::set_outside(it, node, name, value)).is_some())
        })
    }

    /// What is written for a value of a cluster option: `1d` would count as 0, and 24 hours are meant.
    fn meant(&self, value: &str) -> Result<String, Problem> {
        let name = self.name.as_deref().filter(|_| self.section == Section::Options).unwrap_or_default();
        let Some(option) = options::find(CLUSTER_OPTIONS, name) else { return Ok(value.to_owned()) };
        let is_time = matches!(option.kind, OptionKind::Duration | OptionKind::Timeout);
        match option.meant(value) {
            Meant::Instead(meant) if is_time => {
                eprintln!(
                    "crm_attribute: '{value}' is written as {meant}, which is how the cluster interprets it"
                );
                Ok(meant)
            }
            _ => Ok(value.to_owned()),
        }
    }
}

fn node_id(session: &mut Session, name: &str) -> Result<(String, bool), Problem> {
    target::node_id(session, name)?
        .ok_or_else(|| Problem::new(NO_SUCH, format!("Could not map name={name} to a UUID")))
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Pair {
    id: String,
    name: String,
    value: String,
}

fn failed(problem: Problem) -> Problem {
    problem.context("Error performing operation")
}

/// The words that scripts know, and what is not there.
fn not_set(subject: &Subject) -> Problem {
    let name = subject.name.as_deref().or(subject.pattern.as_deref()).unwrap_or("of any name");
    let node = subject.node.as_deref().map(|node| format!(" of {node}")).unwrap_or_default();
    let section = subject.section.name();
    let message = format!("No such device or address: there is no attribute '{name}'{node} in {section}");
    failed(Problem::refused(RefusalCode::NotFound, message))
}

// ---- commands

fn query(
    session: &mut Session,
    subject: &Subject,
    default: Option<&str>,
    out: &mut Output,
) -> Result<u8, Problem> {
    let mut pairs = subject.found(session)?;
    subject.drop_inactive(session, &mut pairs)?;
    if pairs.is_empty() {
        let (Some(value), Some(name)) = (default, &subject.name) else {
            return Err(not_set(subject));
        };
        pairs.push(Pair { id: String::new(), name: name.clone(), value: value.to_owned() });
    }
    for pair in &pairs {
        show(pair, subject, out);
    }
    Ok(0)
}

fn show(pair: &Pair, subject: &Subject, out: &mut Output) {
    let section = subject.section.name();
    if out.quiet {
        out.line(&pair.value);
    } else {
        let id = subject.id.as_ref().map(|id| format!(" id={id}")).unwrap_or_default();
        let value = escaped(&pair.value);
        out.line(format!("scope={section}{id} name={} value={}", pair.name, plain(&value)));
    }
    let mut attributes = vec![("name", &*pair.name), ("value", &*pair.value), ("scope", section)];
    if subject.id.is_some() {
        attributes.push(("id", &pair.id));
    }
    out.xml.leaf("attribute", &attributes);
}

/// A value on a line with others: markup characters as in XML (rule 5a.6.3).
fn escaped(value: &str) -> String {
    xml::escape_text(value).replace('"', "&quot;").replace('\n', "\\n")
}

fn tell_matches(pairs: &[Pair], subject: &Subject, out: &mut Output) {
    out.info(format!("Multiple attributes match name={}", subject.name.as_deref().unwrap_or("<null>")));
    for pair in pairs {
        out.info(format!("  Value: {} \t(id={})", pair.value, pair.id));
    }
}

/// `is_score`: an attribute that is not there yet is counted up from 0.
fn update(
    session: &mut Session,
    subject: &Subject,
    value: &str,
    is_score: bool,
    out: &mut Output,
) -> Result<(), Problem> {
    if subject.section == Section::Status && session.is_live() {
        // the cluster's memory has its own word for "what it was"
        let counted = subject.name.as_ref().and_then(|name| value.strip_prefix(name.as_str()));
        let counted = counted.filter(|rest| *rest == "++" || rest.starts_with("+="));
        let value = counted.map_or_else(|| value.to_owned(), |rest| format!("value{rest}"));
        return update_live(session, subject, Some(&value));
    }
    let name = subject.name.as_deref();
    let pairs = subject.found(session)?;
    if subject.write_outside_maintenance(session, &pairs, value)? {
        return Ok(());
    }
    if pairs.len() > 1 && subject.pattern.is_none() {
        tell_matches(&pairs, subject, out);
        let message = "Please choose from one of the matches below and supply the 'id' with --attr-id";
        return Err(Problem::new(NOT_UNIQUE, message));
    }
    if pairs.is_empty() {
        let name = name
            .or(subject.id.as_deref())
            .ok_or_else(|| failed(Problem::new(NO_SUCH, RefusalCode::NotFound.text())))?;
        let first = cib::incremented("value", value, "0").filter(|_| is_score);
        let first = first.as_deref().unwrap_or(value);
        // the usual ids are nearly always free, so the CIB is read only after a refusal
        let (set, change) = creation(subject, name, first, &Document::new("cib"));
        let sent = send(session, change).or_else(|problem| match problem.cause {
            commands::Cause::Refused(RefusalCode::Schema) => {
                let (_, change) = creation(subject, name, first, &session.cib()?);
                send(session, change)
            }
            _ => Err(problem),
        });
        return sent.map_err(|text| set_failed(subject, name, value, Some(&set), text, out));
    }
    for pair in pairs {
        send(session, modification(&pair.id, value))
            .map_err(|text| set_failed(subject, &pair.name, value, subject.set.as_deref(), text, out))?;
    }
    Ok(())
}

/// The line that says what could not be set, before the one that ends the tool.
fn set_failed(
    subject: &Subject,
    name: &str,
    value: &str,
    set: Option<&str>,
    problem: Problem,
    out: &mut Output,
) -> Problem {
    let (section, set) = (subject.section.name(), set.unwrap_or("<null>"));
    let problem = problem.in_brief();
    let reason = problem.message.lines().next().unwrap_or_default();
    out.error(format!("Error setting {name}={value} (section={section}, set={set}): {reason}"));
    failed(problem)
}

fn update_live(session: &mut Session, subject: &Subject, value: Option<&str>) -> Result<(), Problem> {
    let change = AttributeChange {
        node: subject.node.clone(),
        name: subject.pattern.clone().or_else(|| subject.name.clone()).unwrap_or_default(),
        value: value.map(str::to_owned),
        pattern: subject.pattern.is_some(),
        set: subject.set.clone(),
        utilization: subject.utilization,
        ..AttributeChange::default()
    };
    session.client()?.change_attribute(&change).map_err(|error| {
        let problem = Problem::from(error);
        let node = subject.node.as_deref().unwrap_or_default();
        if problem.code == NO_SUCH {
            return Problem::new(NO_SUCH, format!("Could not map name={node} to a UUID ({problem})"));
        }
        problem
    })?;
    Ok(())
}

fn modification(id: &str, value: &str) -> CibChange {
    let mut change = CibChange::new(CibOperation::Modify);
    let mut pair = Document::new("nvpair");
    let root = pair.root();
    pair.set_attribute(root, "id", id);
    pair.set_attribute(root, "value", value);
    change.xpath = Some(format!("//nvpair[@id={}]", literal(id)));
    change.xml = Some(pair.to_string());
    change
}

/// Rule 5a.6.2: an attribute in the usual set, which is made if it is missing; and that set's id.
/// It avoids the ids in `cib`.
fn creation(subject: &Subject, name: &str, value: &str, cib: &Document) -> (String, CibChange) {
    let section = subject.section.name();
    let mut document = Document::new(if subject.section == Section::Status { "node_state" } else { section });
    let root = document.root();
    let (node_id, is_listed) = subject.node_id.clone().unwrap_or_default();
    let mut usual_set = match subject.section {
        Section::Options => "cib-bootstrap-options".to_owned(),
        Section::Tickets => "status-tickets".to_owned(),
        Section::ResourceDefaults | Section::OperationDefaults => format!("{section}-options"),
        Section::Nodes | Section::Status => format!("{section}-{node_id}"),
    };
    if subject.section.of_node() && subject.utilization {
        usual_set.push_str("-utilization");
    }
    let place = match subject.section {
        Section::Nodes => {
            let node = document.append_element(root, "node");
            if !is_listed {
                document.set_attribute(node, "type", "remote");
            }
            document.set_attribute(node, "id", &node_id);
            if !is_listed {
                document.set_attribute(node, "uname", &node_id);
            }
            node
        }
        Section::Status => {
            document.set_attribute(root, "id", &node_id);
            let transient = document.append_element(root, "transient_attributes");
            document.set_attribute(transient, "id", &node_id);
            transient
        }
        _ => root,
    };
    let is_own = |it: xml::Element<'_>| {
        it.name() == subject.set_tag()
            && it.parent().is_some_and(|it| it.name() == section || it.attr("id") == Some(&node_id))
    };
    let set_id = subject.set.clone().unwrap_or_else(|| target::free_id(cib, &usual_set, is_own));
    let set = document.append_element(place, subject.set_tag());
    document.set_attribute(set, "id", &set_id);
    let pair = document.append_element(set, "nvpair");
    let id = subject
        .id
        .clone()
        .unwrap_or_else(|| target::free_id(cib, &clean_id(&format!("{set_id}-{name}")), |_| false));
    document.set_attribute(pair, "id", &id);
    document.set_attribute(pair, "name", name);
    document.set_attribute(pair, "value", value);
    let mut change = CibChange::new(CibOperation::Modify);
    // a node that has no state is unknown to the cluster
    change.allow_create = subject.section != Section::Status;
    change.section = Some(if subject.section == Section::Tickets { "status" } else { section }.to_owned());
    change.xml = Some(document.to_string());
    (set_id, change)
}

fn send(session: &mut Session, mut change: CibChange) -> Result<(), Problem> {
    change.score_arithmetic = true;
    change.client = "crm_attribute".to_owned();
    session.change_and_tell(&change)
}

fn delete(session: &mut Session, subject: &Subject, out: &mut Output) -> Result<u8, Problem> {
    if subject.section == Section::Status && session.is_live() {
        update_live(session, subject, None)?;
        return Ok(0);
    }
    let pairs = subject.found(session)?;
    let is_deleted = subject.write_outside_maintenance(session, &pairs, "")?;
    if pairs.len() > 1 && subject.pattern.is_none() && !is_deleted {
        tell_matches(&pairs, subject, out);
        return Ok(0);
    }
    for pair in pairs {
        let mut change = CibChange::new(CibOperation::Delete);
        change.xpath = Some(format!("{}//nvpair[@id={}]", subject.place(), literal(&pair.id)));
        change.client = "crm_attribute".to_owned();
        if !is_deleted {
            session.change_and_tell(&change)?;
        }
        let what = if matches!(subject.section, Section::Options | Section::Tickets) {
            "option"
        } else {
            "attribute"
        };
        let set = subject.set.as_ref().map(|set| format!(" set={set}")).unwrap_or_default();
        let section = subject.section.name();
        out.info(format!("Deleted {section} {what}: id={}{set} name={}", pair.id, pair.name));
    }
    Ok(0)
}
