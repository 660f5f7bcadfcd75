//! Shadow copies of the configuration (rule 5e.9).

use commands::Effect::{Local, Reads};

use super::{Command, command};
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::store::plain_name;
use crate::work::Work;

pub const COMMANDS: &[Command] = &[
    command(
        "new",
        Local,
        &[],
        "NAME [withstatus] [force] [empty]",
        1,
        "create a shadow CIB and switch to it",
        new,
    ),
    command(
        "use",
        Local,
        &[],
        "[NAME] [withstatus]",
        0,
        "switch to a shadow CIB, or back to the live one",
        select,
    ),
    command("commit", Local, &[], "[NAME]", 0, "apply a shadow CIB to the cluster", commit),
    command("reset", Local, &[], "NAME", 1, "copy the live configuration to a shadow CIB", reset),
    command("delete", Local, &[], "NAME", 1, "delete a shadow CIB", delete),
    command(
        "import",
        Local,
        &[],
        "FILE|INPUT [NAME]",
        1,
        "create a shadow CIB from a file or a scheduler input",
        import,
    ),
    command("diff", Reads, &[], "", 0, "show the differences from the live CIB", diff),
    command("list", Reads, &[], "", 0, "list shadow CIBs", list),
];

fn current() -> Option<String> {
    std::env::var("CIB_shadow").ok().filter(|name| !name.is_empty())
}

/// Works on a copy from now on, or on the cluster.
fn switch(shell: &mut Shell, name: Option<&str>) -> Done {
    if shell.work.as_ref().is_some_and(Work::is_changed) {
        return Err(Trouble::new("there are changes pending: commit or refresh them first"));
    }
    // Safety: this process has one thread while it reads commands
    unsafe { std::env::set_var("CIB_shadow", name.unwrap_or_default()) };
    if shell.work.is_some() {
        shell.work = Some(Work::open()?);
    }
    Ok(())
}

fn tool(words: &[&str]) -> Done {
    let ended = own::ask("crm_shadow", words);
    if ended.code != 0 || words.contains(&"--commit") {
        eprint!("{}", ended.stderr);
    }
    if ended.code == 0 { Ok(()) } else { Err(Trouble::told()) }
}

fn new(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let name = words.iter().find(|word| !matches!(**word, "withstatus" | "force" | "--force" | "empty"));
    let name = plain_name(
        name.filter(|name| **name != "live")
            .ok_or_else(|| Trouble::new("a name other than 'live' is expected"))?,
    )?;
    let how = if words.contains(&"empty") { "--create-empty" } else { "--create" };
    let mut options = vec!["--batch", how, name];
    options.extend(
        (words.contains(&"force") || words.contains(&"--force") || shell.settings.force())
            .then_some("--force"),
    );
    tool(&options)?;
    shell.say.info(format!("cib.new: {name} shadow CIB created"));
    switch(shell, Some(name))
}

fn import(shell: &mut Shell, given: &Given<'_>) -> Done {
    let input = crate::past::find(&shell.past, &given.words[0].text).map_err(Trouble::new)?;
    let name = given.word(1).unwrap_or(&input.name);
    write_shadow(name, &input.read().map_err(Trouble::new)?)?;
    shell.status_origin = Some(format!("shadow:{name}"));
    switch(shell, Some(name))
}

pub fn write_shadow(name: &str, cib: &xml::Document) -> Done {
    Ok(commands::replace_private_file(
        &commands::session::shadow_file(plain_name(name)?),
        cib.to_pretty().as_bytes(),
    )?)
}

fn select(shell: &mut Shell, given: &Given<'_>) -> Done {
    let name = given.word(0).filter(|name| *name != "live");
    if let Some(name) = name.filter(|name| !commands::session::shadow_file(name).exists()) {
        return Err(Trouble::new(format!("{name}: no such shadow CIB")));
    }
    if given.word(1) == Some("withstatus") {
        shell.status_origin = name.map(|name| format!("shadow:{name}"));
    }
    switch(shell, name)
}

fn named(given: &Given<'_>) -> Result<String, Trouble> {
    given
        .word(0)
        .map(str::to_owned)
        .or_else(current)
        .ok_or_else(|| Trouble::new("name a shadow CIB; 'cib list' shows them"))
}

fn commit(shell: &mut Shell, given: &Given<'_>) -> Done {
    let name = named(given)?;
    tool(&["--batch", "--force", "--commit", &name])?;
    shell.say.info(format!("cib.commit: committed '{name}' shadow CIB to the cluster"));
    Ok(())
}

fn reset(shell: &mut Shell, given: &Given<'_>) -> Done {
    let name = named(given)?;
    tool(&["--batch", "--force", "--reset", &name])?;
    shell.say.info(format!("cib.reset: copied live CIB to {name}"));
    Ok(())
}

fn delete(shell: &mut Shell, given: &Given<'_>) -> Done {
    let name = named(given)?;
    if current().as_deref() == Some(&name) {
        return Err(Trouble::new(format!("{name} shadow CIB is in use")));
    }
    tool(&["--batch", "--force", "--delete", &name])?;
    shell.say.info(format!("cib.delete: {name} shadow CIB deleted"));
    Ok(())
}

fn diff(_: &mut Shell, _: &Given<'_>) -> Done {
    // its exit code tells whether something differs, which is no failure
    own::run("crm_shadow", &["--diff"]);
    Ok(())
}

fn list(shell: &mut Shell, _: &Given<'_>) -> Done {
    let folder =
        commands::session::shadow_file("").parent().map(std::path::Path::to_path_buf).unwrap_or_default();
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let mut names: Vec<String> =
        names.filter_map(|name| name.strip_prefix("shadow.").map(str::to_owned)).collect();
    names.sort();
    crate::columns::list(&names, shell.echo);
    Ok(())
}
