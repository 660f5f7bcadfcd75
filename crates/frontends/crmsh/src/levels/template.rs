//! Drafts: a wizard's result as a file of statements, to be edited and applied later.

use std::path::PathBuf;

use commands::Effect::{Local, Reads};

use super::{Command, command, configure, script};
use crate::columns;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::store::Store;

const DRAFTS: Store = Store(".config/crm/drafts");

pub const COMMANDS: &[Command] = &[
    command("new", Local, &[], "NAME WIZARD [params NAME=VALUE…]", 2, "a draft from a wizard", new),
    command("load", Local, &[], "[NAME]", 0, "work on this draft", load),
    command("show", Reads, &[], "[NAME]", 0, "its statements", show),
    command("edit", Local, &[], "[NAME]", 0, "edit a draft", edit),
    command("apply", Local, &[], "[update|replace] [NAME]", 0, "add the draft to the configuration", apply),
    command("delete", Local, &[], "NAME [force]", 1, "remove a draft", delete),
    command("list", Reads, &[], "[templates|configs]", 0, "wizards and drafts", list),
];

fn new(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (name, wizard) = (words[0], script::wizard(words[1])?);
    if DRAFTS.find(name).is_ok() {
        return Err(Trouble::general(format!("config {name} exists; delete it first")));
    }
    let mut answers = script::pairs(words[2..].strip_prefix(&["params"]).unwrap_or(&words[2..]))?;
    if !answers.iter().any(|(name, _)| name == "id") {
        answers.push(("id".to_owned(), name.to_owned()));
    }
    let work = script::made(wizard, &answers)?;
    let new = language::select(&work.edited, &work.original, &["changed"]).unwrap_or_default();
    DRAFTS.write(name, &language::show(&work.edited, &new, &[], &shell.agents))?;
    shell.say.info(format!("pulling in template {}", wizard.name));
    shell.draft = Some(name.to_owned());
    Ok(())
}

fn file(shell: &Shell, name: Option<&str>) -> Result<PathBuf, Trouble> {
    let name =
        name.or(shell.draft.as_deref()).ok_or_else(|| Trouble::general("please load a config first"))?;
    Ok(DRAFTS.find(name)?)
}

fn load(shell: &mut Shell, given: &Given<'_>) -> Done {
    given.word(0).map(|name| DRAFTS.find(name)).transpose()?;
    shell.draft = given.word(0).map(str::to_owned);
    Ok(())
}

fn show(shell: &mut Shell, given: &Given<'_>) -> Done {
    print!("{}", std::fs::read_to_string(file(shell, given.word(0))?)?);
    Ok(())
}

fn edit(shell: &mut Shell, given: &Given<'_>) -> Done {
    configure::run_editor(shell, &file(shell, given.word(0))?)
}

fn apply(shell: &mut Shell, given: &Given<'_>) -> Done {
    let (method, name) = match given.word(0) {
        Some(method @ ("update" | "replace")) => (method, given.word(1)),
        name => ("update", name),
    };
    configure::load_file(shell, method, &file(shell, name)?.to_string_lossy(), false)
}

fn delete(shell: &mut Shell, given: &Given<'_>) -> Done {
    Ok(std::fs::remove_file(file(shell, given.word(0))?)?)
}

fn list(_: &mut Shell, given: &Given<'_>) -> Done {
    let wizards = wizards::ALL.iter().map(|wizard| wizard.name.to_owned()).collect();
    for (word, title, names) in
        [("templates", "Templates:", wizards), ("configs", "\nConfigurations:", DRAFTS.names())]
    {
        match given.word(0) {
            None => println!("{title}"),
            Some(wanted) if wanted != word => continue,
            Some(_) => {}
        }
        columns::print(&names);
    }
    Ok(())
}
