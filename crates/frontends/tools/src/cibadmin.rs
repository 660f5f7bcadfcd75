//! `cibadmin`: query and change the CIB (rule 5a.8).

use std::process::ExitCode;

use api::{CibChange, CibOperation, CibQuery};
use cib::refusal::RefusalCode;
use cib::version::{MAX_COUNTER, VERSION_ATTRIBUTES};
use commands::options::{Given, NO_SHORT, Table, flag, maybe, old_flag, old_value, value};
use commands::output::Output;
use commands::{Cause, Problem, Session, exit, usage};

pub const TABLE: Table = Table {
    tool: "cibadmin",
    effect: commands::Effect::ChangesCib,
    about: "query and change the cluster configuration",
    options: &[
        flag('Q', "query", "Show the CIB or a part of it (the default)"),
        flag('C', "create", "Add an element; it is an error if it exists"),
        flag('M', "modify", "Merge into an existing element"),
        flag('R', "replace", "Replace an existing element"),
        flag('D', "delete", "Remove the first element that matches"),
        flag('d', "delete-all", "With --xpath: remove all that match (dangerous: needs --force)"),
        flag('P', "patch", "Apply a patchset"),
        flag('E', "erase", "Empty the configuration (dangerous: needs --force)"),
        flag('u', "upgrade", "Upgrade the configuration to the newest schema (dangerous: needs --force)"),
        flag('B', "bump", "Raise the epoch by one"),
        maybe('a', "empty", "SCHEMA", "Print an empty CIB"),
        flag('5', "md5-sum", "Digest of the input, as it is kept on disk"),
        flag('6', "md5-sum-versioned", "Digest of the input, as it is compared between nodes"),
        maybe(
            'S',
            "show-access",
            "HOW",
            "With --user: show the user's permissions; color, text, namespace or auto",
        ),
        value('o', "scope", "SECTION", "Section of the configuration"),
        value('A', "xpath", "XPATH", "Part chosen by XPath"),
        flag('e', "node-path", "With --query --xpath: show the paths of the matches"),
        value('x', "xml-file", "FILE", "Read XML from this file"),
        value('X', "xml-text", "TEXT", "Read XML from this text"),
        flag('p', "xml-pipe", "Read XML from standard input"),
        flag('n', "no-children", "Omit child elements"),
        flag('c', "allow-create", "With --modify: create what does not exist"),
        flag(NO_SHORT, "score", "With --modify: values NAME++ and NAME+=N are arithmetic"),
        value('U', "user", "USER", "Act as this user (only root and hacluster may)"),
        flag('f', "force", "Allow dangerous operations"),
        value('t', "timeout", "TIME", "Timeout for the request"),
        old_flag('l', "local", "local"),
        old_flag('s', "sync-call", "sync-call"),
        old_flag('b', "no-bcast", "no-bcast"),
        old_value('N', "node", "node"),
        old_value(NO_SHORT, "obj_type", "scope"),
        old_flag(NO_SHORT, "cib_modify", "modify"),
    ],
    examples: &[
        "cibadmin --query --scope resources",
        "cibadmin --create --scope constraints --xml-text '<rsc_location id=\"l\" rsc=\"A\" node=\"node1\" score=\"50\"/>'",
        "cibadmin --delete --xml-text '<rsc_location id=\"l\"/>'",
        "cibadmin --modify --xpath \"//nvpair[@name='maintenance-mode']\" --xml-text '<nvpair value=\"true\"/>'",
    ],
};

/// Feature set of an empty CIB.
const FEATURE_SET: &str = cib::version::FEATURE_SET;

const SCOPES: [&str; 12] = [
    "configuration",
    "nodes",
    "resources",
    "constraints",
    "crm_config",
    "rsc_defaults",
    "op_defaults",
    "acls",
    "fencing-topology",
    "tags",
    "alerts",
    "status",
];

/// Where the XML comes from, the first one that is given.
const INPUTS: [&str; 3] = ["xml-file", "xml-text", "xml-pipe"];
const NO_INPUT: &str = "The supplied command requires input via --xml-file, --xml-text, or --xml-pipe";
const NO_INPUT_OR_XPATH: &str =
    "The supplied command requires either --xpath or input via --xml-file, --xml-text, or --xml-pipe";
/// There is such an element already.
const EXISTS: u8 = 108;
/// The request makes no sense.
const INVALID: u8 = 70;

pub fn run(words: &[String]) -> ExitCode {
    let read = commands::options::read(&TABLE, words)
        .and_then(|given| Ok((Output::new(TABLE.tool, words, &given)?, given)));
    let (mut out, given) = match read {
        Ok(both) => both,
        Err(code) => return code,
    };
    let command = Command::asked(&given);
    match given.value("user") {
        // what a user may do is shown by who may see everything
        Some(user) if !(command == Command::Query && given.has("show-access")) => again_as(user, words),
        _ => {
            let outcome = carry_out(command, &given, &mut out);
            out.end(outcome.map(|()| 0))
        }
    }
}

/// What is to be done; the last one asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Command {
    Query,
    Change(CibOperation),
    DeleteAll,
    Empty,
    Digest,
    VersionedDigest,
}

const COMMANDS: [(&str, Command); 13] = [
    ("query", Command::Query),
    ("create", Command::Change(CibOperation::Create)),
    ("modify", Command::Change(CibOperation::Modify)),
    ("replace", Command::Change(CibOperation::Replace)),
    ("delete", Command::Change(CibOperation::Delete)),
    ("delete-all", Command::DeleteAll),
    ("patch", Command::Change(CibOperation::Patch)),
    ("erase", Command::Change(CibOperation::Erase)),
    ("upgrade", Command::Change(CibOperation::Upgrade)),
    ("bump", Command::Change(CibOperation::Bump)),
    ("empty", Command::Empty),
    ("md5-sum", Command::Digest),
    ("md5-sum-versioned", Command::VersionedDigest),
];

impl Command {
    fn asked(given: &Given) -> Command {
        let last = given.last_of(&COMMANDS.map(|(name, _)| name));
        let command = COMMANDS.into_iter().find(|(name, _)| Some(*name) == last);
        command.map_or(Command::Query, |(_, command)| command)
    }

    fn operation(self) -> Option<CibOperation> {
        match self {
            Command::Change(operation) => Some(operation),
            Command::DeleteAll => Some(CibOperation::Delete),
            _ => None,
        }
    }

    fn is_dangerous(self) -> bool {
        use CibOperation::{Erase, Upgrade};
        matches!(self, Command::DeleteAll | Command::Change(Erase | Upgrade))
    }

    /// Whether an XPath says as well as an element what is meant.
    fn takes_xpath(self) -> bool {
        self.operation() == Some(CibOperation::Delete)
    }

    fn needs_input(self) -> bool {
        use CibOperation::{Create, Delete, Modify, Patch, Replace};
        let digests = matches!(self, Command::Digest | Command::VersionedDigest);
        digests || matches!(self.operation(), Some(Create | Delete | Modify | Patch | Replace))
    }
}

/// Runs again with the user in the environment, where every reader of the CIB looks for it.
fn again_as(user: &str, words: &[String]) -> ExitCode {
    let mut rest = Vec::new();
    let mut words = words.iter();
    while let Some(word) = words.next() {
        match word.as_str() {
            "-U" | "--user" => drop(words.next()),
            word if word.starts_with("--user=") || (word.starts_with("-U") && word.len() > 2) => {}
            _ => rest.push(word),
        }
    }
    commands::itself::run_again("cibadmin", |command| {
        command.args(rest).env("CIB_user", user);
    })
}

fn carry_out(command: Command, given: &Given, out: &mut Output) -> Result<(), Problem> {
    check(command, given)?;
    let is_xpath = given.last_of(&["scope", "xpath"]) == Some("xpath");
    let has_input = command.needs_input() && !(command.takes_xpath() && is_xpath);
    let xml = if has_input { Some(input(command, given)?) } else { None };
    match command {
        Command::Empty => return empty(given, out),
        Command::Digest | Command::VersionedDigest => return digest(command, xml.unwrap_or_default(), out),
        _ => {}
    }
    let (section, xpath) = target(given, out);
    let mut session = open()?;
    let Some(operation) = command.operation() else {
        let paths_only = given.has("node-path");
        let query = CibQuery { section, xpath, no_children: given.has("no-children"), paths_only };
        return if given.has("show-access") && query.section.is_none() && query.xpath.is_none() {
            show_access(&mut session, given, out)
        } else {
            let is_known = query.section.as_deref().is_none_or(|section| SCOPES.contains(&section));
            let answer = if is_known { session.query_cib(&query) } else { Err(nothing_there()) };
            let mut text = answer.map_err(refused)?;
            if session.is_live() {
                commands::attribute_order::arrange_cib(&mut text);
            }
            show(&text, out);
            Ok(())
        };
    };
    let mut change = CibChange::new(operation);
    change.section = section;
    change.xpath = xpath;
    change.xml = xml;
    change.allow_create = given.has("allow-create");
    change.score_arithmetic = given.has("score");
    change.delete_all = command == Command::DeleteAll;
    change.force = given.has("force");
    change.client = TABLE.tool.to_owned();
    send(&mut session, &change, out)
}

/// What is wrong before anything is read.
fn check(command: Command, given: &Given) -> Result<(), Problem> {
    if !given.words.is_empty() {
        return Err(usage(format!("non-option ARGV-elements: {}", given.words.join(" "))));
    }
    if let Some(time) =
        given.value("timeout").filter(|time| !time.is_empty() && cib::value::parse_interval(time).is_none())
    {
        return Err(usage(format!("Cannot parse integer value “{time}” for --timeout")));
    }
    if command.is_dangerous() && !given.has("force") {
        return Err(Problem::new(
            exit::UNSAFE,
            "The supplied command is considered dangerous. To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.",
        ));
    }
    if command == Command::Query && given.has("show-access") && given.value("user").is_none() {
        return Err(usage("-U/--user is required with -S/--show-access"));
    }
    Ok(())
}

fn open() -> Result<Session, Problem> {
    Session::open(None).map_err(not_connected)
}

fn not_connected(problem: Problem) -> Problem {
    problem.without_context().context("Could not connect to the CIB API")
}

fn nothing_there() -> Problem {
    Problem::new(exit::NO_SUCH, RefusalCode::NotFound.text())
}

fn refused(problem: Problem) -> Problem {
    match problem.cause {
        Cause::UnreadableFile => not_connected(problem),
        _ => problem.context("CIB API call failed"),
    }
}

fn empty(given: &Given, out: &mut Output) -> Result<(), Problem> {
    let schema = given.value("empty").unwrap_or(cib::upgrade::DEFAULT);
    if schema != "none" && !cib::upgrade::SCHEMAS.contains(&schema) {
        let newest = cib::upgrade::NEWEST;
        let message = format!("the schema '{schema}' is not known; '{newest}' is the newest");
        return Err(Problem::new(exit::CONFIG, message));
    }
    show(&cib::document::CibDocument::empty(schema, FEATURE_SET).to_file(), out);
    Ok(())
}

fn digest(command: Command, xml: String, out: &mut Output) -> Result<(), Problem> {
    let document = commands::files::parse(xml)?;
    let digest = if command == Command::Digest {
        cib::digest::on_disk(&document)
    } else {
        cib::digest::versioned(&document)
    };
    out.info(&digest);
    out.xml.leaf("md5-sum", &[("digest", &digest)]);
    Ok(())
}

fn send(session: &mut Session, change: &CibChange, out: &mut Output) -> Result<(), Problem> {
    if change.operation == CibOperation::Upgrade && is_newest(session)? {
        let unnecessary = "Upgrade unnecessary: Schema is already the latest available";
        if session.is_live() {
            out.info(unnecessary)
        } else {
            commands::hint::tell(unnecessary)
        }
        return Ok(());
    }
    if change.operation == CibOperation::Upgrade {
        commands::files::refuse_to_drop_plugins(&session.cib()?)?;
    }
    let changed = match change.section.as_deref() {
        Some("status") => session.change_cib(change),
        _ => session.checking(|session| session.change_cib(change)),
    };
    let changed = match changed {
        Ok(changed) => changed,
        Err(problem) => {
            if change.operation == CibOperation::Create && [EXISTS, INVALID].contains(&problem.code) {
                show(&failed_update(session, change, &problem), out);
            }
            // pcs and crmsh pass this on to a person, who has no other way to find the mistake
            if session.is_live()
                && !commands::hint::is_read()
                && let Some(reasons) = problem.details_of(RefusalCode::Schema)
            {
                out.fail(reasons);
            }
            // a person gets this with the refusal
            let is_named = commands::hint::is_read() && problem.cause == Cause::Refused(RefusalCode::Invalid);
            if let Some(reason) = excessive_counter(change).filter(|_| !is_named) {
                out.fail(reason);
            }
            return Err(refused(problem));
        }
    };
    let is_read = session.is_live() || commands::hint::is_read();
    changed.warnings.into_iter().filter(|_| is_read).for_each(|warning| out.fail(warning));
    Ok(())
}

/// Names the limit if a request sets a version counter beyond it.
fn excessive_counter(change: &CibChange) -> Option<String> {
    let document = xml::Document::parse(change.xml.as_deref()?).ok()?;
    let root = document.root_element();
    let versioned = root.child("version").and_then(|it| it.child("target")).unwrap_or(root);
    VERSION_ATTRIBUTES.into_iter().find_map(|name| {
        let value = versioned.attr(name)?;
        let is_excessive = value.parse::<u128>().ok()? > MAX_COUNTER.into();
        is_excessive.then(|| format!("{name}='{value}' is too large: the maximum is {MAX_COUNTER}"))
    })
}

fn is_newest(session: &mut Session) -> Result<bool, Problem> {
    let document = session.cib().map_err(refused)?;
    Ok(document.attribute(document.root(), "validate-with") == Some(cib::upgrade::NEWEST))
}

/// What was refused and why, for programs (rule 5a.8.3): of a whole section the element that is there already.
fn failed_update(session: &mut Session, change: &CibChange, problem: &Problem) -> String {
    let Some(Ok(xml)) = change.xml.as_deref().map(xml::Document::parse) else { return String::new() };
    let mut element = xml.root();
    if SCOPES.contains(&xml.name(element)) {
        let is_there = |child: &xml::NodeId| {
            let id = xml::xpath::literal(xml.attribute(*child, "id").unwrap_or_default());
            let path = format!("//{}[@id={id}]", xml.name(*child));
            crate::target::select(session, &path, true).is_ok_and(|found| found.is_some())
        };
        element = xml.children(element).find(is_there).unwrap_or(element);
    }
    let mut failed = xml::Document::new("failed");
    let root = failed.root();
    let update = failed.append_element(root, "failed_update");
    let reason = if let Cause::Refused(code) = problem.cause { code.text() } else { &problem.message };
    let attributes = [
        ("id", xml.attribute(element, "id").unwrap_or_default()),
        ("object-type", xml.name(element)),
        ("operation", "cib_create"),
        ("reason", reason),
    ];
    for (name, value) in attributes.into_iter().filter(|(_, value)| !value.is_empty()) {
        failed.set_attribute(update, name, value);
    }
    failed.import(update, None, &xml, element);
    failed.to_pretty()
}

/// The configuration with what the user may do where (rule 5c.10.7).
fn show_access(session: &mut Session, given: &Given, out: &mut Output) -> Result<(), Problem> {
    use std::io::IsTerminal;

    use cib::acl::{Style, User};
    let name = given.value("user").unwrap_or_default().to_owned();
    if ["root", "hacluster"].contains(&name.as_str()) {
        let message = format!("Could not evaluate ACLs for {name}: Already in requested state");
        return Err(Problem::new(exit::CONFIG, message));
    }
    let style = match given.value("show-access") {
        Some("color") => Style::Color,
        Some("text") => Style::Text,
        Some("namespace") => Style::Namespace,
        None | Some("auto") if std::io::stdout().is_terminal() => Style::Color,
        None | Some("auto") => Style::Text,
        Some(other) => return Err(usage(format!("Invalid value '{other}' for option '--show-access'"))),
    };
    // everything is looked at, so it is read without the user
    let document = session.whole_cib()?;
    let user = User { groups: platform::users::Users::now().groups_of(&name), name };
    show(&cib::acl::show(&document, &user, style), out);
    Ok(())
}

/// Prints a text as it stands; in XML it is literal.
fn show(text: &str, out: &mut Output) {
    if out.is_xml { out.xml.literal("output", &[], text) } else { out.block(text) }
}

/// Section and XPath; of the two options the later wins.
fn target(given: &Given, out: &mut Output) -> (Option<String>, Option<String>) {
    if given.last_of(&["scope", "xpath"]) == Some("xpath") {
        return (None, given.value("xpath").map(str::to_owned));
    }
    let Some(scope) = given.value("scope") else { return (None, None) };
    // only for a query: a change with an unset variable as its scope must not reach the whole CIB
    if scope.is_empty()
        && COMMANDS.iter().all(|(name, command)| *command == Command::Query || !given.has(name))
    {
        return (None, None);
    }
    if SCOPES.contains(&scope) {
        return (Some(scope.to_owned()), None);
    }
    // who mistypes a section hardly means all of them: the words are the field's, and then it is refused
    out.error(format!("Invalid value '{scope}' for '--scope'. Operation will apply to the entire CIB"));
    (Some(scope.to_owned()), None)
}

/// The XML that goes with the command, from a file before a text before standard input; it must be well-formed before
/// anything is sent.
fn input(command: Command, given: &Given) -> Result<String, Problem> {
    let from = INPUTS.into_iter().find(|name| given.has(name) || given.value(name).is_some());
    let value = |name| given.value(name).unwrap_or_default();
    let (text, name) = match from {
        Some("xml-file") => (read(value("xml-file")), value("xml-file")),
        Some("xml-text") => (Some(value("xml-text").to_owned()), "input string"),
        Some(_) => (read("-"), "stdin"),
        None if command.takes_xpath() => return Err(usage(NO_INPUT_OR_XPATH)),
        None => return Err(usage(NO_INPUT)),
    };
    let text = text.filter(|text| xml::Document::parse(text).inspect_err(commands::hint::unparsable).is_ok());
    text.ok_or_else(|| Problem::new(exit::DATA, format!("Couldn't parse input from {name}")))
}

fn read(file: &str) -> Option<String> {
    commands::text_file::read(file.as_ref()).inspect_err(|error| commands::hint::unreadable(file, error)).ok()
}
