//! `crm_shadow`: copies of the configuration to try changes on (rule 5a.14.2).

mod crmsh;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use api::{CibChange, CibOperation};
use cib::document::CibDocument;
use cib::patchset::{Options, Patchset};
use commands::Effect;
use commands::exit::NO_SUCH;
use commands::files::parse;
use commands::options::{Given, Table, flag, value};
use commands::output::Output;
use commands::session::shadow_file;
use commands::{Problem, Session, replace_private_file, tool, usage};

pub const MODES: &[(&str, Effect)] = &[("--commit", Effect::ChangesCib), ("-C", Effect::ChangesCib)];

pub const TABLE: Table = Table {
    tool: "crm_shadow",
    effect: Effect::Local,
    about: "try changes on a copy of the configuration",
    options: &[
        flag('w', "which", "Show the name of the active shadow copy"),
        flag('p', "display", "Show the content of the active shadow copy"),
        flag('d', "diff", "Show what the active shadow copy changes (exit code 1 if it differs)"),
        flag('F', "file", "Show where the active shadow copy is"),
        flag('E', "edit", "Edit the active shadow copy with $EDITOR"),
        value('c', "create", "NAME", "Create a shadow copy of the configuration"),
        value('e', "create-empty", "NAME", "Create an empty shadow copy"),
        value('C', "commit", "NAME", "Replace the configuration with the shadow copy (needs --force)"),
        value('D', "delete", "NAME", "Delete the shadow copy (needs --force)"),
        value('r', "reset", "NAME", "Recreate the shadow copy from the configuration (needs --force)"),
        value('s', "switch", "NAME", "Make the shadow copy the active one"),
        flag('f', "force", "Force an operation that would otherwise be refused"),
        flag('b', "batch", "Do not start a shell; print the command that activates the shadow copy"),
        flag('a', "all", "With --commit: the status section too"),
        value('v', "validate-with", "SCHEMA", "With --create-empty: an older schema"),
    ],
    examples: &[
        "crm_shadow --batch --create trial; export CIB_shadow=trial",
        "crm_resource -r A -p NAME -v VALUE; crm_simulate -L -S     (in the trial)",
        "crm_shadow --diff",
        "crm_shadow --commit trial --force; unset CIB_shadow",
    ],
};

const COMMANDS: [&str; 11] = [
    "which",
    "display",
    "diff",
    "file",
    "edit",
    "create",
    "create-empty",
    "commit",
    "delete",
    "reset",
    "switch",
];

/// A variable is missing.
const NOT_CONFIGURED: u8 = 6;

/// It exists already.
const CANNOT_CREATE: u8 = 73;

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, carry_out)
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    match given.last_of(&COMMANDS) {
        Some("which") => which(out),
        Some("file") => file(out),
        Some("display") => display(out),
        Some("diff") => difference(out),
        Some("edit") => edit(),
        Some("commit") => commit(given),
        Some("delete") => delete(given, out),
        Some(command @ ("create" | "create-empty" | "reset" | "switch")) => begin(command, given, out),
        _ => {
            Err(usage("Must specify a query or command option: such as --create NAME or --diff (see --help)"))
        }
    }
}

/// Name and file of the active shadow copy.
fn active() -> Result<(String, PathBuf), Problem> {
    let name = std::env::var("CIB_shadow").ok().filter(|name| !name.is_empty());
    let name = name.ok_or_else(|| Problem::new(NO_SUCH, "No active shadow configuration defined"))?;
    let path = shadow_file(&name);
    Ok((name, path))
}

fn read(name: &str, path: &Path) -> Result<String, Problem> {
    commands::text_file::read(path).map_err(|error| missing(name, path, &error))
}

fn missing(name: &str, path: &Path, error: &std::io::Error) -> Problem {
    let reason = match error.kind() {
        std::io::ErrorKind::NotFound => "No such file or directory".to_owned(),
        _ => error.to_string(),
    };
    commands::hint::tell(path.display());
    Problem::new(NO_SUCH, format!("Could not access shadow instance '{name}': {reason}"))
}

fn which(out: &mut Output) -> Result<u8, Problem> {
    let (name, _) = active()?;
    out.line(&name);
    out.xml.leaf("shadow", &[("instance", &name)]);
    Ok(0)
}

fn file(out: &mut Output) -> Result<u8, Problem> {
    let (name, path) = active()?;
    let path = path.to_string_lossy();
    out.line(&path);
    out.xml.leaf("shadow", &[("instance", &name), ("file", &path)]);
    Ok(0)
}

fn display(out: &mut Output) -> Result<u8, Problem> {
    let (name, path) = active()?;
    let text = parse(read(&name, &path)?)?.to_pretty();
    out.block(&text);
    out.xml.open("shadow", &[("instance", &name)]);
    out.xml.literal("content", &[], &text);
    out.xml.close();
    Ok(0)
}

fn difference(out: &mut Output) -> Result<u8, Problem> {
    let (name, path) = active()?;
    let shadow = parse(read(&name, &path)?)?;
    let original = Session::original()?.cib()?;
    let versions = Options { versions: true, digest: false };
    let Some(patch) = Patchset::compare(&original, &shadow, versions) else {
        out.xml.leaf("shadow", &[("instance", &name)]);
        return Ok(0);
    };
    out.block(&patch.to_text());
    out.xml.open("shadow", &[("instance", &name)]);
    out.xml.literal("xml-patchset", &[], &patch.to_document().to_pretty());
    out.xml.close();
    Ok(1)
}

fn edit() -> Result<u8, Problem> {
    let (name, path) = active()?;
    read(&name, &path)?;
    let editor = std::env::var("EDITOR").ok().filter(|editor| !editor.is_empty());
    let editor = editor.ok_or_else(|| Problem::new(NOT_CONFIGURED, "No value for EDITOR defined"))?;
    let status =
        Command::new("/bin/sh").args(["-c", &format!("{editor} \"$1\""), "editor"]).arg(&path).status();
    match status {
        Ok(status) if status.success() => Ok(0),
        Ok(status) => Err(Problem::new(1, format!("the editor '{editor}' exited with {status}"))),
        Err(error) => Err(Problem::new(1, format!("Could not invoke EDITOR ({editor}): {error}"))),
    }
}

/// `--create`, `--create-empty`, `--reset`, `--switch`.
fn begin(command: &'static str, given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let name = given.value(command).unwrap_or_default();
    let path = checked_file(name)?;
    match command {
        "switch" => {
            read(name, &path)?;
            return activate(name, "To switch to the named shadow instance", given, out);
        }
        "reset" if crmsh::is_caller() => {}
        "reset" => {
            forced(
                name,
                "The reset command overwrites the active shadow configuration",
                "shadow file",
                given,
            )?;
        }
        _ if path.exists() && !given.has("force") => {
            let reason = format!("A shadow instance '{name}' already exists");
            return Err(Problem::new(CANNOT_CREATE, danger(&reason, "shadow file")));
        }
        _ => {}
    }
    let text =
        if command == "create-empty" { empty(given, out)? } else { Session::original()?.cib_text()? };
    replace_private_file(&path, &text)?;
    activate(name, "A new shadow instance was created. To begin using it", given, out)
}

/// The file of a shadow copy that is named by the user.
fn checked_file(name: &str) -> Result<PathBuf, Problem> {
    if name.is_empty() || name.contains('/') {
        return Err(usage(format!(
            "'{name}' cannot be the name of a shadow instance: it becomes part of a file name"
        )));
    }
    Ok(shadow_file(name))
}

fn empty(given: &Given, out: &mut Output) -> Result<String, Problem> {
    let schema = given.value("validate-with").unwrap_or(cib::upgrade::DEFAULT);
    if cib::upgrade::schema_rank(schema).is_none() {
        return Err(Problem::new(
            78,
            format!("the schema '{schema}' is not known; '{}' is the newest", cib::upgrade::NEWEST),
        ));
    }
    out.info(format!("Created new {schema} configuration"));
    let mut document = CibDocument::empty(schema, scheduler::graph::FEATURE_SET).into_document();
    let root = document.root();
    document.set_attribute(root, "epoch", "0");
    Ok(document.to_pretty())
}

/// Starts a shell that uses the shadow copy, or says what makes it the active one.
fn activate(name: &str, what: &str, given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let shell = std::env::var("SHELL").ok().filter(|shell| !shell.is_empty() && !given.has("batch"));
    let Some(shell) = shell else {
        instruct(
            &format!(
                "{what}, enter the following into your shell:\n\texport CIB_shadow={name}",
                name = api::shell_word(name)
            ),
            out,
        );
        return Ok(0);
    };
    out.info("Setting up shadow instance");
    instruct("Press Ctrl+D to exit the crm_shadow shell", out);
    out.flush();
    let mut command = Command::new(&shell);
    if shell.ends_with("/bash") {
        command.args(["--norc", "--noprofile"]);
    }
    // the shell works on the copy even where a file was the original
    let status = command
        .env("PS1", format!("shadow[{name}] # "))
        .env("CIB_shadow", name)
        .env_remove("CIB_file")
        .status();
    status.map(|_| 0).map_err(|error| Problem::new(69, format!("Could not start shell {shell}: {error}")))
}

fn instruct(text: &str, out: &mut Output) {
    out.info(text);
    out.xml.text("instruction", &[], text);
}

/// What replaces or deletes something needs `--force`.
fn forced(name: &str, reason: &str, endangered: &str, given: &Given) -> Result<(), Problem> {
    if given.has("force") {
        return Ok(());
    }
    let active = std::env::var("CIB_shadow").ok().filter(|active| active != name);
    let other = active.map(|active| {
        format!(
            ".\nAdditionally, the supplied shadow instance ({name}) is not the same as the active one ({active})"
        )
    });
    Err(usage(danger(&format!("{reason}{}", other.unwrap_or_default()), endangered)))
}

fn danger(reason: &str, endangered: &str) -> String {
    format!(
        "{reason}.\nTo prevent accidental destruction of the {endangered}, the --force flag is required in order to proceed."
    )
}

fn commit(given: &Given) -> Result<u8, Problem> {
    let name = given.value("commit").unwrap_or_default();
    forced(name, "The commit command overwrites the active cluster configuration", "cluster", given)?;
    let path = checked_file(name)?;
    let shadow = parse(read(name, &path)?)?;
    let mut change = CibChange::new(CibOperation::Replace);
    change.client = TABLE.tool.to_owned();
    if given.has("all") {
        change.xml = Some(shadow.to_string());
    } else {
        if shadow.child(shadow.root(), "configuration").is_none() {
            return Err(Problem::new(78, format!("{} has no configuration element", path.display())));
        }
        change.section = Some("configuration".to_owned());
        // the outermost element tells which data guards the copy has seen
        change.xml =
            Some(shadow.extract_without(shadow.root(), shadow.child(shadow.root(), "status")).to_string());
    }
    Session::original()?.checking(|session| session.change_and_tell(&change)).map_err(|problem| {
        problem.context(format!("Could not commit shadow instance '{name}' to the CIB"))
    })?;
    Ok(0)
}

fn delete(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let name = given.value("delete").unwrap_or_default();
    forced(name, "The delete command removes the specified shadow file", "shadow file", given)?;
    let path = checked_file(name)?;
    commands::copies::refuse_to_write(&path)?;
    match std::fs::remove_file(&path) {
        Ok(()) => {}
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
        Err(error) => {
            return Err(Problem::new(
                1,
                format!("Could not remove shadow instance '{name}': {error} ({})", path.display()),
            ));
        }
    }
    leave(name, out);
    Ok(0)
}

/// Reminds of the variable that names the shadow copy.
fn leave(name: &str, out: &mut Output) {
    if std::env::var("CIB_shadow").is_ok_and(|active| active == name) {
        let what = "Remember to unset the CIB_shadow variable by entering the following into your shell:";
        instruct(&format!("{what}\n\tunset CIB_shadow"), out);
    }
}
