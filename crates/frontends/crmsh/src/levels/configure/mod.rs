//! Editing the configuration as text (rules 5e.3 to 5e.6).

mod assist;
mod change;
mod graph;
mod load;
mod state;
mod timeouts;
mod view;

use commands::Effect::{ChangesCib, Local, Reads};

use super::{Command, command, refused};
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Work;
use language::{Fault, Place};

pub use assist::COMMANDS as ASSIST;
pub use graph::drawing;
pub use load::file as load_file;
pub use timeouts::run as validated;
pub use view::run_editor;

const fn object(name: &'static str, words: &'static str, about: &'static str) -> Command {
    Command { is_object: true, ..command(name, ChangesCib, &[], words, 0, about, put) }
}

const fn renamed(other: &'static [&'static str], object: Command) -> Command {
    Command { other, ..object }
}

pub const COMMANDS: &[Command] = &[
    renamed(
        &["resource"],
        object("primitive", "ID [CLASS:[PROVIDER:]]TYPE [params …] [meta …] [op NAME …]", "a resource"),
    ),
    object("group", "ID RSC… [meta …]", "resources that start in order, on the same node"),
    object("clone", "ID RSC [meta …]", "a resource on several nodes"),
    renamed(&["master"], object("ms", "ID RSC [meta …]", "a promotable clone, in the deprecated syntax")),
    object("bundle", "ID podman image=… [network …] [storage …] [primitive RSC]", "a container"),
    object("rsc_template", "ID [CLASS:[PROVIDER:]]TYPE …", "a template for primitives"),
    object("location", "ID RSC SCORE: NODE | ID RSC rule [SCORE:] EXPRESSION", "a location constraint"),
    renamed(
        &["collocation"],
        object("colocation", "ID SCORE: RSC[:ROLE] WITH[:ROLE]", "a colocation constraint"),
    ),
    object(
        "order",
        "ID [Mandatory:|Optional:|Serialize:] FIRST[:ACTION] THEN[:ACTION]",
        "an order constraint",
    ),
    object("rsc_ticket", "ID TICKET: RSC[:ROLE]… [loss-policy=…]", "a ticket constraint"),
    object("property", "NAME=VALUE…", "cluster properties"),
    object("rsc_defaults", "NAME=VALUE…", "default meta attributes of resources"),
    object("op_defaults", "NAME=VALUE…", "defaults of operations"),
    object("fencing_topology", "[NODE:] DEVICE[,DEVICE]…", "fencing levels"),
    object("node", "[ID:] NAME [attributes …] [utilization …]", "a node and its attributes"),
    object("tag", "ID: RSC…", "a name for several resources"),
    object("role", "ID {read|write|deny WHAT}…", "rights"),
    object("acl_target", "USER ROLE…", "a user's roles"),
    object("acl_group", "GROUP ROLE…", "a system group's roles"),
    object("user", "USER …", "a user's permissions, in the deprecated syntax"),
    object("alert", "ID PATH [to RECIPIENT]…", "an alert agent and its recipients"),
    object("monitor", "RSC[:ROLE] INTERVAL[:TIMEOUT]", "add a monitor to a resource"),
    object("xml", "ELEMENT", "an object as XML"),
    command(
        "show",
        Reads,
        &[],
        "[xml] [ID|type:KIND|tag:TAG|related:ID|changed]…",
        0,
        "show the configuration",
        view::show,
    ),
    command("edit", Local, &[], "[xml] [ID|type:KIND]…", 0, "edit the configuration", view::edit),
    command(
        "filter",
        ChangesCib,
        &[],
        "PROGRAM [xml] [ID|type:KIND]…",
        1,
        "pipe the configuration through a program, one object per line",
        view::filter,
    ),
    command("save", Local, &[], "[xml] [ID…] FILE", 1, "save the configuration to a file", view::save),
    command(
        "load",
        ChangesCib,
        &[],
        "[xml] replace|update|push FILE",
        2,
        "load objects from a file ('-': standard input)",
        load::load,
    ),
    command("delete", ChangesCib, &["rm"], "[--force] ID…", 0, "remove objects", change::delete),
    command("rename", ChangesCib, &[], "OLD NEW", 2, "rename an object", change::rename),
    command(
        "modgroup",
        ChangesCib,
        &[],
        "GROUP add RSC [before|after RSC] | GROUP remove RSC",
        3,
        "change a group's members",
        change::modgroup,
    ),
    command(
        "set",
        ChangesCib,
        &[],
        "ID.[OPERATION.][INTERVAL.]NAME VALUE",
        2,
        "change one value",
        change::set,
    ),
    command(
        "erase",
        ChangesCib,
        &[],
        "[nodes]",
        0,
        "remove everything except nodes, or only nodes",
        change::erase,
    ),
    command(
        "default-timeouts",
        ChangesCib,
        &["default_timeouts"],
        "RSC…",
        1,
        "set operation timeouts to the agents' recommendations",
        timeouts::default_timeouts,
    ),
    command(
        "validate-all",
        Reads,
        &["validate_all"],
        "RSC",
        1,
        "validate the parameters with the agent",
        timeouts::validate,
    ),
    command(
        "commit",
        ChangesCib,
        &[],
        "[force|replace] [force|replace]",
        0,
        "apply the changes to the cluster",
        state::commit,
    ),
    command("verify", Reads, &[], "", 0, "check the configuration", state::verify),
    command("refresh", Reads, &[], "", 0, "discard the changes and reload the configuration", state::refresh),
    command(
        "ptest",
        Reads,
        &["simulate"],
        "[nograph|scores|utilization|actions|v]…",
        0,
        "show what the cluster would do",
        state::simulate,
    ),
    command(
        "graph",
        Reads,
        &[],
        "[dot [FILE [FORMAT]]]",
        0,
        "draw the configuration with Graphviz",
        graph::graph,
    ),
    command(
        "_test",
        Reads,
        &[],
        "",
        0,
        "check that containers have members and ids are unique",
        state::check_structure,
    ),
    refused(
        "rsctest",
        "not supported: it needs a login on other hosts; 'crm_resource --force-check' tests here",
    ),
    command("schema", ChangesCib, &[], "[SCHEMA]", 0, "the schema of the configuration", state::schema),
    command("upgrade", ChangesCib, &[], "[force]", 0, "upgrade to the newest schema", state::upgrade),
    command(
        "get_property",
        Reads,
        &["get-property"],
        "[-t] [PROPERTY…]",
        0,
        "show the values of properties",
        state::get_property,
    ),
];

/// The copy that is being edited, for as long as `change` works on it.
fn with_work<T>(
    shell: &mut Shell,
    change: impl FnOnce(&mut Work, &Shell) -> Result<T, Trouble>,
) -> Result<T, Trouble> {
    let mut work = match shell.work.take() {
        Some(work) => work,
        None => Work::open()?,
    };
    let outcome = change(&mut work, shell);
    shell.work = Some(work);
    outcome
}

/// A statement of the language.
fn put(shell: &mut Shell, given: &Given<'_>) -> Done {
    let statement = given.as_statement();
    let old_form = statement.words.first().is_some_and(|word| word.text.starts_with('m'));
    if old_form && statement.words.len() > 2 && !statement.words[0].text.starts_with("mo") {
        let words: Vec<&str> = given.texts();
        let meta = if words.contains(&"meta") { " " } else { " meta " };
        let new = format!("clone {}{meta}promotable=true", words.join(" "));
        shell.say.warning(format!("\"ms\" is deprecated. Please use \"{new}\""));
    }
    if matches!(given.name(), "property" | "rsc_defaults" | "op_defaults") {
        check_settings(given)?;
    }
    // as in crmsh: whatever the value, but only for the first setting
    let sets_mode =
        given.name() == "property" && given.word(0).is_some_and(|it| it.starts_with("maintenance-mode="));
    with_work(shell, |work, shell| {
        work.put(&statement, shell)?;
        if sets_mode {
            crate::meta::make_room_for_mode(&mut work.edited, shell);
        }
        Ok(())
    })
}

fn without_value(given: &Given<'_>) -> Done {
    let words = given.texts();
    let is_plain = |word: &&str| !word.contains('=') && !word.ends_with(':') && !word.starts_with('@');
    match words.iter().position(is_plain).filter(|_| !words.contains(&"rule")) {
        Some(first) => {
            let message = format!("Unknown arguments: {}", words[first..].join(" "));
            let fault = Fault::new(given.words[first].place, message);
            Err(Trouble::syntax(&given.as_statement(), &fault))
        }
        None => Ok(()),
    }
}

/// Somebody who types no value has forgotten it; a file may well hold an empty one.
fn check_settings(given: &Given<'_>) -> Done {
    let empty = given.texts().into_iter().find_map(|word| word.strip_suffix('='));
    match empty {
        Some(name) => {
            let fault =
                Fault::new(Place { line: 0, column: 0 }, format!("Empty value for {name} is not allowed"));
            Err(Trouble::syntax(&given.as_statement(), &fault))
        }
        None => without_value(given),
    }
}
