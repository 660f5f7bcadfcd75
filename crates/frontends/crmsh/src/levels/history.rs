//! What happened (rule 5e.10): operations, plans and what went into them, logs. From this host, or from a report.

mod scope;

use commands::Effect::{Local, Reads};
use commands::Session;
use xml::Document;

use super::{Command, command, ended};
use crate::own;
use crate::past::{Deed, Input, Past, deeds, incidents, inputs, lines};
use crate::scratch::Scratch;
use crate::shell::{Done, Given, Shell, Trouble};
use language::{objects, show as statements};

pub const COMMANDS: &[Command] = &[
    command("info", Reads, &[], "", 0, "summary of the available history", info),
    command("events", Reads, &[], "", 0, "operations, lost nodes and fencing, in order", events),
    command("resource", Reads, &[], "RSC…", 1, "operations of the given resources", resource),
    command("node", Reads, &[], "NODE…", 1, "operations on the given nodes", node),
    command(
        "log",
        Reads,
        &[],
        "[TEXT…]",
        0,
        "log lines, optionally only those that contain one of these texts",
        log,
    ),
    command("latest", Reads, &[], "", 0, "the latest transition", latest),
    command("transitions", Reads, &[], "", 0, "all transitions, with their times", transitions),
    command("peinputs", Reads, &[], "[NUMBER|FIRST:LAST]… [v]", 0, "scheduler input files", peinputs),
    command(
        "transition",
        Local,
        &[],
        "[showdot|log|tags|save] [INPUT] [SHADOW|scores|utilization]…",
        0,
        "the actions of a transition",
        transition,
    ),
    command("show", Reads, &[], "INPUT [status]", 1, "the configuration of an input, or its status", show),
    command(
        "diff",
        Reads,
        &[],
        "INPUT INPUT [status]",
        2,
        "what changed between two inputs ('live': now)",
        diff,
    ),
    command(
        "source",
        Reads,
        &[],
        "[live|FOLDER|ARCHIVE]",
        0,
        "set the source: this host or a report",
        scope::source,
    ),
    command(
        "limit",
        Reads,
        &["timeframe"],
        "[FROM] [TO]",
        0,
        "set the time range, such as -2H or 2026-12-24T10:00",
        scope::limit,
    ),
    command("setnodes", Reads, &[], "[NODE…]", 0, "show only these nodes", scope::nodes),
    command("exclude", Reads, &[], "[PATTERN|clear]", 0, "exclude matching lines", scope::exclude),
    command("detail", Reads, &[], "0|1", 1, "1: also probes that found nothing", scope::detail),
    command(
        "session",
        Local,
        &[],
        "[save|load|delete|update|list] [NAME]",
        0,
        "save or load the source, limits and filters",
        scope::session,
    ),
    command("wdiff", Local, &[], "INPUT INPUT [status]", 2, "as 'diff', word by word; needs wdiff", diff),
    command(
        "graph",
        Local,
        &[],
        "INPUT [dot [FILE [FORMAT]]]",
        1,
        "draw the configuration of an input",
        graph,
    ),
    command(
        "refresh",
        Reads,
        &[],
        "[force]",
        0,
        "has no effect: every command reads current data",
        |_, _| Ok(()),
    ),
];

/// Documents that hold results: those of the inputs, and the cluster's own while it is there.
fn documents(past: &Past) -> impl DoubleEndedIterator<Item = (i64, Document)> + use<> {
    let saved = inputs(past).into_iter().filter_map(|input| Some((input.time, input.read().ok()?)));
    let own = match &past.report {
        None => Session::open(None).ok().and_then(|mut own| Some((past.now().timestamp(), own.cib().ok()?))),
        Some(report) => report.latest_cib().map(|(cib, time)| (time, cib)).filter(|it| past.covers(it.0)),
    };
    saved.chain(own)
}

fn info(shell: &mut Shell, _: &Given<'_>) -> Done {
    let past = &shell.past;
    println!("Source: {}", past.source());
    let all = inputs(past);
    if let (Some(first), Some(last)) = (all.first(), all.last()) {
        println!("Period: {} - {}", shell.past.time(first.time), shell.past.time(last.time));
    }
    if let Some((_, document)) = documents(past).next_back() {
        let all = objects(&document);
        let names = |kinds: &[&str]| {
            let named = all.iter().filter(|object| kinds.contains(&object.kind.as_str()));
            named
                .map(|object| object.name.as_ref().unwrap_or(&object.id).as_str())
                .collect::<Vec<_>>()
                .join(" ")
        };
        println!("Nodes: {}", names(&["node"]));
        println!("Groups: {}", names(&["group"]));
        println!("Clones: {}", names(&["clone", "ms"]));
        println!("Resources: {}", names(&["primitive"]));
    }
    println!("Transitions: {}", all.iter().map(|input| input.name.as_str()).collect::<Vec<_>>().join(" "));
    Ok(())
}

/// Prints the wanted operations among other lines, by time.
fn tell(shell: &Shell, mut lines: Vec<(i64, String)>, wanted: impl Fn(&Deed) -> bool) -> Done {
    let found = deeds(documents(&shell.past));
    for deed in found.iter().filter(|deed| wanted(deed)) {
        let is_idle_probe = deed.operation == "monitor" && deed.code == "7";
        let failed = if is_idle_probe || matches!(deed.code.as_str(), "0" | "8") {
            ""
        } else {
            "  (unexpected result)"
        };
        let Deed { node, resource, operation, code, reason, .. } = deed;
        let failed = if failed.is_empty() || reason.is_empty() {
            failed.to_owned()
        } else {
            format!("  (unexpected result: {reason})")
        };
        let line =
            format!("{}  {node}: {resource} {operation} rc={code}{failed}", shell.past.time(deed.time));
        if shell.past.detailed || !is_idle_probe {
            lines.push((deed.time, line));
        }
    }
    lines.retain(|(time, line)| shell.past.covers(*time) && shell.past.shows(line));
    lines.sort_by_key(|(time, _)| *time);
    lines.iter().for_each(|(_, line)| println!("{}", commands::plain(line)));
    Ok(())
}

fn events(shell: &mut Shell, _: &Given<'_>) -> Done {
    tell(shell, incidents(&shell.past, |_| true), |_| true)
}

fn resource(shell: &mut Shell, given: &Given<'_>) -> Done {
    // instances of a clone have a number behind the resource's id
    let base = |id: &str| id.split(':').next().unwrap_or_default().to_owned();
    let is_meant = matcher(given);
    tell(shell, Vec::new(), |deed| is_meant(&base(&deed.resource)))
}

fn node(shell: &mut Shell, given: &Given<'_>) -> Done {
    let is_meant = matcher(given);
    tell(shell, incidents(&shell.past, &is_meant), |deed| is_meant(&deed.node))
}

/// Each word is a name, or a regular expression for whole names.
fn matcher<'g>(given: &'g Given<'_>) -> impl Fn(&str) -> bool + 'g {
    let patterns = Vec::from_iter(
        given.texts().iter().filter_map(|it| regex_lite::Regex::new(&format!("^(?:{it})$")).ok()),
    );
    move |name| given.texts().contains(&name) || patterns.iter().any(|it| it.is_match(name))
}

fn log(shell: &mut Shell, given: &Given<'_>) -> Done {
    let wanted = given.texts();
    let lines = lines(&shell.past).map_err(Trouble::new)?;
    let lines =
        lines.iter().filter(|line| wanted.is_empty() || wanted.iter().any(|text| line.text.contains(text)));
    lines.for_each(|line| println!("{}", line.text));
    Ok(())
}

fn transitions(shell: &mut Shell, _: &Given<'_>) -> Done {
    println!("{:<26}{:<16}Kind", "Time", "Name");
    for input in inputs(&shell.past) {
        let kind = input.name.trim_start_matches("pe-").split('-').next().unwrap_or_default().to_owned();
        println!("{:<26}{:<16}{kind}", shell.past.time(input.time), input.name);
    }
    Ok(())
}

fn peinputs(shell: &mut Shell, given: &Given<'_>) -> Done {
    let range = |word: &str| {
        let (first, last) = word.split_once(':').unwrap_or((word, word));
        let range = first.parse::<u64>().and_then(|first| Ok(first..=last.parse()?));
        range.map_err(|_| Trouble::new(format!("{word}: invalid peinputs range")))
    };
    let ranges: Vec<_> =
        given.texts().into_iter().filter(|word| *word != "v").map(range).collect::<Result<_, _>>()?;
    let is_meant = |input: &Input| {
        ranges.is_empty() || input.number().is_some_and(|it| ranges.iter().any(|range| range.contains(&it)))
    };
    for input in inputs(&shell.past).into_iter().filter(is_meant) {
        let path = shell
            .past
            .lasting_path(&input)
            .map_err(|error| Trouble::new(format!("cannot keep {}: {error}", input.name)))?;
        match given.texts().contains(&"v") {
            true => println!("{:<26}{}", shell.past.time(input.time), path.display()),
            false => println!("{}", path.display()),
        }
    }
    Ok(())
}

fn find(shell: &Shell, word: &str) -> Result<Input, Trouble> {
    crate::past::find(&shell.past, word).map_err(Trouble::new)
}

fn latest(shell: &mut Shell, _: &Given<'_>) -> Done {
    simulated(&find(shell, "0")?, &[])
}

fn transition(shell: &mut Shell, given: &Given<'_>) -> Done {
    let is_option = |word: &&str| {
        matches!(*word, "nograph" | "actions" | "scores" | "utilization") || word.chars().all(|it| it == 'v')
    };
    let (options, words): (Vec<&str>, Vec<&str>) = given.texts().into_iter().partition(is_option);
    let (verb, words) = match words.as_slice() {
        [verb @ ("showdot" | "log" | "save" | "tags"), words @ ..] => (*verb, words),
        words => ("show", words),
    };
    let input = find(shell, words.first().unwrap_or(&"0"))?;
    // it lasts until the next plan is made
    let next = inputs(&shell.past).into_iter().find(|later| later.time > input.time);
    let during = Past { from: Some(input.time), to: next.map(|next| next.time), ..shell.past.clone() };
    match verb {
        "save" => {
            let name = words.get(1).copied().unwrap_or(&input.name);
            super::cib::write_shadow(name, &input.read().map_err(Trouble::new)?)?;
            shell.say.info(format!("transition {} saved to shadow {name}", input.file.path().display()));
        }
        "log" => lines(&during).map_err(Trouble::new)?.iter().for_each(|line| println!("{}", line.text)),
        "tags" => {
            let summary = commands::trial::transition_summary(input.read().map_err(Trouble::new)?);
            let changes = summary
                .iter()
                .map(|it| it.trim_start_matches([' ', '*']))
                .filter(|it| !it.starts_with("Fence") && !it.starts_with("Shutdown"));
            let ids = changes.filter_map(|it| it.split_whitespace().nth(1)).map(cib::base_name);
            let ids = Vec::from_iter(std::collections::BTreeSet::from_iter(ids));
            println!("{}", if ids.is_empty() { "No tags.".to_owned() } else { ids.join(" ") });
        }
        "showdot" => {
            let file = tempfile::NamedTempFile::new()?;
            simulated(&input, &["--quiet", "--save-dotfile", &file.path().to_string_lossy()])?;
            print!("{}", std::fs::read_to_string(file.path())?);
        }
        _ => {
            let asked = [("scores", "-s"), ("utilization", "-U")]
                .into_iter()
                .filter(|(word, _)| options.contains(word));
            simulated(&input, &asked.map(|(_, option)| option).collect::<Vec<_>>())?;
        }
    }
    Ok(())
}

fn simulated(input: &Input, options: &[&str]) -> Done {
    let copy = Scratch::of(&input.read().map_err(Trouble::new)?)?;
    ended(own::run("crm_simulate", &[&["-S", "-x", copy.path()], options].concat()))
}

fn document(shell: &Shell, word: &str) -> Result<Document, Trouble> {
    match word {
        "live" => Ok(Session::open(None)?.cib()?),
        word => find(shell, word)?.read().map_err(Trouble::new),
    }
}

fn graph(shell: &mut Shell, given: &Given<'_>) -> Done {
    super::configure::drawing(&document(shell, &given.words[0].text)?, &given.texts()[1..])
}

/// An input as text: its configuration as statements, or its status.
fn text(shell: &Shell, word: &str, status: bool) -> Result<String, Trouble> {
    let document = document(shell, word)?;
    if !status {
        return Ok(statements(&document, &objects(&document), &shell.settings.hidden(), &shell.agents));
    }
    Ok(own::ask("crm_simulate", &["-x", Scratch::of(&document)?.path()]).stdout)
}

fn show(shell: &mut Shell, given: &Given<'_>) -> Done {
    print!("{}", text(shell, &given.words[0].text, given.word(1) == Some("status"))?);
    Ok(())
}

fn diff(shell: &mut Shell, given: &Given<'_>) -> Done {
    let failed = |error: std::io::Error| Trouble::new(format!("{}: {error}", given.name()));
    let status = given.word(2) == Some("status");
    let folder = commands::private_directory().map_err(failed)?;
    for (name, word) in ["a", "b"].into_iter().zip(given.texts()) {
        std::fs::write(folder.path().join(name), text(shell, word, status)?).map_err(failed)?;
    }
    let labels: Vec<String> = given.texts().iter().take(2).map(|word| format!("--label={word}")).collect();
    // that something differs is its exit code, and no failure
    std::process::Command::new(given.name())
        .args(["-u".to_owned()].into_iter().chain(labels).filter(|_| given.name() == "diff"))
        .args(["a", "b"])
        .current_dir(folder.path())
        .status()
        .map_err(failed)?;
    Ok(())
}
