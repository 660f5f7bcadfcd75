//! What if a node were gone, or a monitor failed: changes of a copy of the status, and what the cluster would do then
//! (rule 5e.9).

use cib::value::parse_boolean;
use commands::Effect::{Local, Reads};
use commands::Session;
use xml::Document;

use super::{Command, command, ended};
use crate::own;
use crate::scratch::Scratch;
use crate::shell::{Done, Given, Shell, Trouble};

const SHOWN: &str = "[nograph|scores|utilization|v]…";

pub const COMMANDS: &[Command] = &[
    command("show", Reads, &[], "[changed]", 0, "show the status, or the changes to it", show),
    command("origin", Reads, &[], "", 0, "show the source of the status", origin),
    command("node", Reads, &[], "NODE online|offline|unclean", 2, "change a node's state", node),
    command(
        "op",
        Reads,
        &[],
        "OPERATION RSC CODE [STATUS] [NODE]",
        3,
        "change an operation's result",
        operation,
    ),
    command("quorum", Reads, &[], "true|false", 1, "set the quorum state", quorum),
    command(
        "ticket",
        Reads,
        &[],
        "TICKET grant|revoke|standby|activate",
        2,
        "change a ticket's state",
        ticket,
    ),
    command("run", Reads, &[], SHOWN, 0, "show what the cluster would do", run),
    command("simulate", Reads, &[], SHOWN, 0, "like 'run', and show the resulting state", run),
    command("load", Reads, &[], "live|FILE|shadow:NAME", 1, "load a status and discard the changes", load),
    command("save", Local, &[], "[FILE|shadow:NAME]", 0, "write the changed status", save),
];

/// Exit codes of agents by the names that people type.
const CODES: [(&str, &str); 10] = [
    ("success", "0"),
    ("unknown", "1"),
    ("args", "2"),
    ("unimplemented", "3"),
    ("perm", "4"),
    ("installed", "5"),
    ("configured", "6"),
    ("not_running", "7"),
    ("master", "8"),
    ("failed_master", "9"),
];

fn show(shell: &mut Shell, given: &Given<'_>) -> Done {
    if given.word(0).is_some() {
        shell.supposed.iter().for_each(|change| println!("{}", change.trim_start_matches("--")));
        return Ok(());
    }
    let cib = supposed(shell)?;
    if let Some(status) = cib.child(cib.root(), "status") {
        println!("{}", cib.element_to_pretty(status));
    }
    Ok(())
}

fn origin(shell: &mut Shell, _: &Given<'_>) -> Done {
    println!(
        "{}{}",
        shell.status_origin.as_deref().unwrap_or("live"),
        if shell.supposed.is_empty() { "" } else { " (modified)" }
    );
    Ok(())
}

/// The file behind `shadow:NAME` or a path.
fn file(origin: &str) -> std::path::PathBuf {
    origin.strip_prefix("shadow:").map_or_else(|| origin.into(), commands::session::shadow_file)
}

fn read(origin: &str) -> Result<Document, Trouble> {
    Ok(Session::open(Some(&file(origin).to_string_lossy()))?.cib()?)
}

fn take_status(cib: &mut Document, from: &Document) {
    cib.child(cib.root(), "status").into_iter().for_each(|old| cib.remove(old));
    if let Some(status) = from.child(from.root(), "status") {
        cib.import(cib.root(), None, from, status);
    }
}

/// The configuration as it is being edited, with the status that was loaded.
fn current(shell: &Shell) -> Result<Document, Trouble> {
    let mut cib = match &shell.work {
        Some(work) => work.edited.clone(),
        None => Session::open(None)?.cib()?,
    };
    if let Some(origin) = &shell.status_origin {
        take_status(&mut cib, &read(origin)?);
    }
    Ok(cib)
}

/// The same with the changes of this level.
pub fn supposed(shell: &Shell) -> Result<Document, Trouble> {
    let cib = current(shell)?;
    if shell.supposed.is_empty() {
        return Ok(cib);
    }
    let (before, after) = (Scratch::of(&cib)?, Scratch::of(&cib)?);
    let mut options = vec!["--quiet", "--xml-file", before.path(), "--save-input", after.path()];
    options.extend(shell.supposed.iter().map(String::as_str));
    match own::ask("crm_simulate", &options) {
        ended if ended.code == 0 => read(after.path()),
        ended => Err(Trouble::new(ended.stderr.trim_end())),
    }
}

fn load(shell: &mut Shell, given: &Given<'_>) -> Done {
    let origin = given.word(0).filter(|origin| *origin != "live");
    origin.map(read).transpose()?;
    shell.status_origin = origin.map(str::to_owned);
    shell.supposed.clear();
    Ok(())
}

/// A file that is there keeps its configuration.
fn save(shell: &mut Shell, given: &Given<'_>) -> Done {
    let target = given.word(0).or(shell.status_origin.as_deref()).filter(|target| *target != "live");
    let target = target
        .ok_or_else(|| Trouble::new("cannot save status to the cluster: name a file or shadow:NAME"))?;
    let changed = supposed(shell)?;
    let mut cib = if file(target).exists() { read(target)? } else { changed.clone() };
    take_status(&mut cib, &changed);
    commands::replace_private_file(&file(target), cib.to_pretty().as_bytes())?;
    shell.status_origin = Some(target.to_owned());
    shell.supposed.clear();
    Ok(())
}

fn suppose(shell: &mut Shell, option: &str, value: &str) -> Done {
    shell.supposed.push(format!("{option}={value}"));
    Ok(())
}

fn node(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let option = match words[1] {
        "online" => "--node-up",
        "offline" => "--node-down",
        "unclean" => "--node-fail",
        other => return Err(Trouble::new(format!("online, offline or unclean is expected, not '{other}'"))),
    };
    suppose(shell, option, words[0])
}

fn operation(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (name, id, code) = (words[0], words[1], words[2]);
    let code = CODES.iter().find(|(name, _)| *name == code).map_or(code, |(_, code)| code);
    let number: i32 = code.parse().map_err(|_| Trouble::new(format!("Invalid exit code '{code}'")))?;
    let cib = current(shell)?;
    let active =
        commands::outlook::Outlook::current(&cib).map(|outlook| outlook.active_on(id)).unwrap_or_default();
    let node = words.get(4).map(|node| (*node).to_owned()).or_else(|| active.first().cloned());
    let node = node
        .ok_or_else(|| Trouble::new(format!("{id} is not running: give the node as the fifth argument")))?;
    // a probe is a monitor without an interval
    let (name, interval) = match name {
        "probe" => ("monitor", "0".to_owned()),
        "monitor" => ("monitor", interval(&cib, id)),
        name => match name
            .split_once(':')
            .and_then(|(name, time)| Some((name, cib::value::parse_interval(time)?)))
        {
            Some((name, interval)) => (name, interval.to_string()),
            None => (name, "0".to_owned()),
        },
    };
    suppose(shell, "--op-inject", &format!("{id}_{name}_{interval}@{node}={number}"))
}

/// The interval of a resource's monitor, in milliseconds.
fn interval(cib: &xml::Document, id: &str) -> String {
    let resource = cib
        .subtree(cib.root())
        .find(|one| cib.name(*one) == "primitive" && cib.attribute(*one, "id") == Some(id));
    let operations = resource.into_iter().flat_map(|resource| cib.descendants(resource));
    let mut monitors = operations.filter(|one| cib.attribute(*one, "name") == Some("monitor"));
    let interval = monitors.next().and_then(|monitor| cib.attribute(monitor, "interval"));
    interval.and_then(cib::value::parse_interval).unwrap_or_default().to_string()
}

fn quorum(shell: &mut Shell, given: &Given<'_>) -> Done {
    let word = &given.words[0].text;
    let value = parse_boolean(word).ok_or_else(|| Trouble::new(format!("{word}: bad boolean option")))?;
    suppose(shell, "--quorum", if value { "yes" } else { "no" })
}

fn ticket(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    match words[1] {
        verb @ ("grant" | "revoke" | "standby" | "activate") => {
            suppose(shell, &format!("--ticket-{verb}"), words[0])
        }
        other => Err(Trouble::new(format!("grant, revoke, standby or activate is expected, not '{other}'"))),
    }
}

fn run(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let file = Scratch::of(&current(shell)?)?;
    let mut options = vec!["-x", file.path(), "-S"];
    options.extend(words.contains(&"scores").then_some("-s"));
    options.extend(words.contains(&"utilization").then_some("-U"));
    options.extend(shell.supposed.iter().map(String::as_str));
    ended(own::run("crm_simulate", &options))
}
