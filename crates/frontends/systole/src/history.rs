//! `systole history` and `systole diff`: who changed the configuration, and what came of it.

use std::collections::BTreeMap;
use std::process::ExitCode;

use api::{Change, ChangesQuery, Difference};
use cib::difference::What;
use commands::authors::Authors;
use commands::colour::{self, Colour};
use commands::{Problem, Session, clock, exit};

use crate::format::Format;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole history                who changed what, the newest change last\n  systole history Website -n 5   the last five that touched Website\n  systole history --json | jq '.[-1].command'\n\n'systole diff' shows the combined effect of several changes, 'systole undo NUMBER' reverts one."
)]
pub struct Arguments {
    /// Only changes of this resource, constraint, node or setting
    #[arg(value_name = "RESOURCE|NODE|ID")]
    about: Option<String>,
    /// Show only this many of the latest changes
    #[arg(short = 'n', long, value_name = "NUMBER")]
    last: Option<usize>,
    /// Also list the changes that agents and hooks made; --json always has them
    #[arg(short, long)]
    all: bool,
    #[command(flatten)]
    format: Format,
}

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole diff 12                the differences since change 12\n  systole diff 12 15             the combined effect of changes 13, 14 and 15"
)]
pub struct DiffArguments {
    /// Number of a change: the configuration as it was after it (0: before the first)
    from: u64,
    /// The change to compare with (default: the current configuration)
    to: Option<u64>,
    #[command(flatten)]
    format: Format,
}

/// `systole history`.
pub fn run(arguments: &Arguments) -> ExitCode {
    ended("history", show(arguments))
}

/// `systole diff`.
pub fn diff(arguments: &DiffArguments) -> ExitCode {
    ended("diff", compare(arguments))
}

fn ended(name: &str, outcome: Result<(), Problem>) -> ExitCode {
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("systole {name}: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

/// All changes after this number; with their patches if they are to be taken back.
pub fn changes(session: &mut Session, after: u64, patches: bool) -> Result<Vec<Change>, Problem> {
    Ok(session.client()?.changes(&ChangesQuery { after: Some(after), patches })?)
}

/// The last who touched each setting. Who may not see the history, or asks a file, gets none.
pub fn authors(session: &mut Session) -> Authors {
    let known = if session.is_live() { changes(session, 0, false).unwrap_or_default() } else { Vec::new() };
    commands::authors::authors(&known)
}

fn show(arguments: &Arguments) -> Result<(), Problem> {
    let mut found = changes(&mut Session::open(None)?, 0, false)?;
    if let Some(about) = &arguments.about {
        found
            .retain(|change| names(change, about) || change.differences.iter().any(|it| is_about(it, about)));
    }
    let shows_agents = arguments.all || arguments.about.is_some() || arguments.format.is_json();
    found.retain(|it| shows_agents || !commands::roll::is_progress(it));
    let hidden = found.extract_if(.., |it| !shows_agents && it.agent.is_some()).count();
    let first = found.len().saturating_sub(arguments.last.unwrap_or(usize::MAX));
    let found = &found[first..];
    if arguments.format.is_json() {
        println!("{:#}", serde_json::to_value(found).unwrap_or_default());
        return Ok(());
    }
    if found.is_empty() && hidden == 0 {
        let what = arguments.about.as_ref().map(|about| format!(" of {about}")).unwrap_or_default();
        println!("No change{what} is on record.");
    }
    found.iter().for_each(print);
    if hidden > 0 {
        println!("Changes by agents and hooks: {hidden} (--all lists them)");
    }
    Ok(())
}

/// Whether the command was about it: the constraint that a ban makes has a name of its own.
fn names(change: &Change, about: &str) -> bool {
    let words = change.command.as_deref().unwrap_or_default().split_whitespace();
    words.map(|word| word.trim_matches('\'')).any(|word| word == about)
}

fn is_about(it: &Difference, about: &str) -> bool {
    it.id == about || it.setting.as_deref() == Some(about) || it.after.as_deref() == Some(about)
}

/// So many differences of one change are shown; `--json` has all.
const SHOWN: usize = 8;

fn print(change: &Change) {
    let paint = |colour, text: String| if colour::wanted() { colour::paint(colour, &text) } else { text };
    let number = paint(Colour::Bold, format!("{:>4}", change.number));
    println!("{number}  {}", view::plain::plain(&title(change)));
    for it in change.differences.iter().take(SHOWN) {
        println!("        {}", paint(Colour::Dim, view::plain::plain(&it.text).into_owned()));
    }
    if change.folded > 0 {
        println!("        in {} updates", change.folded + 1);
    }
    match change.differences.len() {
        0 if change.omitted > 0 => {
            println!("        {} differences, which are not stored on this node", change.omitted)
        }
        0 => println!("        no values changed"),
        number if number > SHOWN => println!("        and {} more", number - SHOWN),
        _ => {}
    }
}

/// `Tue 14:02  alice on node1: pcs resource ban db`.
pub fn title(change: &Change) -> String {
    let user = change.agent.as_deref().or(change.user.as_deref()).unwrap_or(
        if change.command.is_none() && change.program == "systole" { "the cluster" } else { "somebody" },
    );
    let command = change.command.as_deref().unwrap_or(&change.program);
    format!("{}  {user} on {}: {command}", clock::short(change.at), change.node)
}

fn compare(arguments: &DiffArguments) -> Result<(), Problem> {
    let all = changes(&mut Session::open(None)?, 0, false)?;
    let (oldest, newest) = (all.first().map_or(1, |it| it.number), all.last().map_or(0, |it| it.number));
    let (from, to) = (arguments.from, arguments.to.unwrap_or(newest));
    if from > to {
        return Err(Problem::new(
            exit::USAGE,
            format!("{from} comes after {to}: give the earlier one first"),
        ));
    }
    if from + 1 < oldest || to > newest {
        let text = format!("the history covers changes {} to {newest}", oldest.saturating_sub(1));
        return Err(Problem::new(exit::NO_SUCH, text));
    }
    let between = all.iter().filter(|it| it.number > from && it.number <= to);
    let missing = to - from - between.clone().filter(|it| it.omitted == 0).count() as u64;
    if missing > 0 {
        eprintln!(
            "Note: {missing} of these changes were combined with later ones or dropped, so the list may be incomplete"
        );
    }
    let lines = net(between.flat_map(|it| &it.differences));
    if arguments.format.is_json() {
        println!("{:#}", serde_json::to_value(&lines).unwrap_or_default());
    } else if lines.is_empty() {
        println!("No difference.");
    }
    if !arguments.format.is_json() {
        lines.iter().for_each(|line| println!("{}", view::plain::plain(line)));
    }
    Ok(())
}

/// What differences one after the other come to.
fn net<'d>(all: impl Iterator<Item = &'d Difference>) -> Vec<String> {
    // by object: whether it was there, and is; by setting: its first value and its last
    let mut objects: BTreeMap<(&str, &str), (bool, bool)> = BTreeMap::new();
    let mut settings: BTreeMap<(&str, &str, &str), (&Option<String>, &Option<String>)> = BTreeMap::new();
    for it in all {
        match &it.setting {
            None => {
                let is_added = it.what == api::DifferenceKind::Added;
                objects.entry((&it.kind, &it.id)).or_insert((!is_added, is_added)).1 = is_added;
            }
            Some(name) => {
                settings.entry((&it.kind, &it.id, name)).or_insert((&it.before, &it.after)).1 = &it.after;
            }
        }
    }
    let came_or_went = |kind: &str, id: &str| objects.get(&(kind, id)).is_some_and(|(was, is)| was != is);
    let mut lines: Vec<String> = objects
        .iter()
        .filter_map(|((kind, id), state)| match state {
            (false, true) => Some(line(kind, id, What::Added)),
            (true, false) => Some(line(kind, id, What::Removed)),
            (true, true) => Some(format!("{} and recreated", line(kind, id, What::Removed))),
            (false, false) => None,
        })
        .collect();
    for ((kind, id, name), (before, after)) in settings {
        if before == after || came_or_went(kind, id) {
            continue;
        }
        let (name, before, after) = (name.to_owned(), before.clone(), after.clone());
        lines.push(line(kind, id, What::Setting { name, before, after }));
    }
    lines
}

fn line(kind: &str, id: &str, what: What) -> String {
    cib::difference::Difference { kind: kind.to_owned(), id: id.to_owned(), what }.to_string()
}

#[cfg(test)]
mod tests {
    use api::DifferenceKind::{Added, Changed, Removed};

    use super::*;

    fn object(what: api::DifferenceKind) -> Difference {
        let (kind, id, text) = ("tag".to_owned(), "t".to_owned(), String::new());
        Difference { kind, id, what, setting: None, before: None, after: None, text }
    }

    fn setting(before: Option<&str>, after: Option<&str>) -> Difference {
        let [before, after] = [before, after].map(|value| value.map(str::to_owned));
        Difference { setting: Some("x".to_owned()), before, after, ..object(Changed) }
    }

    #[test]
    fn what_was_taken_back_is_no_difference() {
        assert!(net([object(Added), object(Removed)].iter()).is_empty());
        assert!(net([setting(None, Some("1")), setting(Some("1"), None)].iter()).is_empty());
        assert_eq!(net([object(Added), setting(None, Some("1"))].iter()), ["tag t added"]);
        let twice = [setting(Some("0"), Some("1")), setting(Some("1"), Some("2"))];
        assert_eq!(net(twice.iter()), ["t: x=2 (was 0)"]);
    }
}
