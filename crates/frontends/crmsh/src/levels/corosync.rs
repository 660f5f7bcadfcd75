//! Configuration of the messaging layer (rules 5e.8 and 6.11.3).

pub mod links;
mod nodes;

use std::path::PathBuf;
use std::process::Command as Process;

use commands::Effect::{ChangesHost, ChangesHostByPlan, ReadsHost};

use super::{Command, command, refused};
pub(super) use nodes::compare;

use crate::shell::{Done, Given, Shell, Trouble};

pub const COMMANDS: &[Command] = &[
    command(
        "status",
        ReadsHost,
        &[],
        "[ring|quorum|qdevice|qnetd|cpg]",
        0,
        "show the link or quorum status",
        status,
    ),
    command("show", ReadsHost, &[], "", 0, "the configuration file", show),
    command("get", ReadsHost, &[], "SECTION.NAME", 1, "one value, such as totem.cluster_name", read),
    command("set", ChangesHost, &[], "SECTION.NAME VALUE [INDEX]", 2, "change one value in the file", set),
    command("edit", ChangesHost, &[], "", 0, "change the file in an editor", edit),
    command(
        "push",
        ChangesHostByPlan,
        &[],
        "[NODE…]",
        0,
        "copy the file to these nodes, or to all",
        nodes::push,
    ),
    command("pull", ChangesHostByPlan, &[], "NODE [--dry-run]", 1, "fetch the file from a node", nodes::pull),
    command("diff", ReadsHost, &[], "[--checksum] [NODE…]", 0, "compare the files of the nodes", nodes::diff),
    command("reload", ChangesHost, &[], "", 0, "reload the file on all hosts", reload),
    command("log", ReadsHost, &[], "", 0, "show Corosync's log file", log),
    refused("add-node", "not supported: run 'crm cluster join' on the new host"),
    refused("del-node", "not supported: use 'crm cluster remove NODE'"),
];

fn path() -> PathBuf {
    host::Places::system().corosync_conf()
}

pub fn text() -> Result<String, Trouble> {
    let path = path();
    commands::text_file::read_with_comments(&path).map_err(|error| {
        Trouble::new(format!("no corosync configuration on this host: {}: {error}", path.display()))
    })
}

/// All values of a setting such as `totem.cluster_name`.
pub fn get(setting: &str) -> Result<Vec<String>, Trouble> {
    let invalid = |why| Trouble::new(format!("{}: {why}", path().display()));
    let whole = change::corosync::parse(&text()?).map_err(invalid)?;
    Ok(whole.values(setting).into_iter().map(str::to_owned).collect())
}

/// Runs one of its tools, whose answer is ours.
fn run(tool: &str, words: &[&str]) -> Done {
    let status = Process::new(tool).args(words).status();
    match status.map_err(|error| Trouble::new(format!("{tool}: {error}")))?.success() {
        true => Ok(()),
        false => Err(Trouble::told()),
    }
}

fn status(_: &mut Shell, given: &Given<'_>) -> Done {
    match given.word(0).unwrap_or("ring") {
        "ring" => run("corosync-cfgtool", &["-s"]),
        "quorum" => run("corosync-quorumtool", &["-s"]),
        "qdevice" => run("corosync-qdevice-tool", &["-sv"]),
        "qnetd" => run("corosync-qnetd-tool", &["-lv"]),
        "cpg" => run("corosync-cpgtool", &["-e"]),
        other => Err(Trouble::new(format!("ring, quorum, qdevice, qnetd or cpg is expected, not '{other}'"))),
    }
}

fn show(_: &mut Shell, _: &Given<'_>) -> Done {
    println!("{}", text()?);
    Ok(())
}

fn read(_: &mut Shell, given: &Given<'_>) -> Done {
    let values = get(&given.words[0].text)?;
    values.iter().for_each(|value| println!("{value}"));
    if values.is_empty() { Err(Trouble::told()) } else { Ok(()) }
}

fn set(_: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let index = words
        .get(2)
        .map(|word| word.parse().map_err(|_| Trouble::new(format!("'{word}' is not a valid index"))));
    replace(
        &change::corosync::set_in_text(&text()?, words[0], words[1], index.transpose()?)
            .map_err(Trouble::new)?,
    )
}

fn edit(shell: &mut Shell, _: &Given<'_>) -> Done {
    let old = text()?;
    let file = scratch(&old)?;
    run(
        "sh",
        &["-c", &format!("{} \"$1\"", shell.settings.editor()), "crm", &file.path().to_string_lossy()],
    )?;
    let new = std::fs::read_to_string(file.path()).map_err(|error| Trouble::new(error.to_string()))?;
    if new != old {
        replace(&new)?;
        shell
            .say
            .info("Use 'crm corosync push' to copy the file to the other nodes, then 'crm corosync reload'");
    }
    Ok(())
}

fn scratch(text: impl AsRef<[u8]>) -> Result<tempfile::NamedTempFile, Trouble> {
    let file =
        tempfile::NamedTempFile::new().and_then(|file| std::fs::write(file.path(), text).map(|()| file));
    file.map_err(|error| Trouble::new(format!("temporary file: {error}")))
}

/// Writes the file, unless Corosync takes the old one and would refuse the new one.
fn replace(new: &str) -> Done {
    change::corosync::parse(new).map_err(Trouble::new)?;
    let objection = |file: &std::path::Path| {
        let output = Process::new("corosync").args(["-t", "-c"]).arg(file).output().ok()?;
        (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).trim().to_owned())
    };
    if let Some(why) = objection(scratch(new)?.path()).filter(|_| objection(&path()).is_none()) {
        return Err(Trouble::new(format!("Corosync refuses the new file, so nothing was changed: {why}")));
    }
    Ok(commands::replace_file(&path(), new)?)
}

fn reload(_: &mut Shell, _: &Given<'_>) -> Done {
    host::guard::check("reload Corosync")?;
    run("corosync-cfgtool", &["-R"])
}

fn log(_: &mut Shell, _: &Given<'_>) -> Done {
    let file = get("logging.logfile")?.into_iter().next_back();
    let file = file.ok_or_else(|| Trouble::new("No corosync log file configured"))?;
    let text = std::fs::read_to_string(&file).map_err(|error| Trouble::new(format!("{file}: {error}")))?;
    print!("{text}");
    Ok(())
}
