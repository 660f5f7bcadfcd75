//! Incidents as text.

use std::collections::BTreeMap;

use commands::colour::{self, Colour};
use commands::{clock, plain};
use view::incidents::record::Gap;
use view::incidents::{Incident, Outage, Step, Unexplained, where_to_ask};

/// So many gaps are listed, the longest first.
const MAX_GAPS: usize = 8;

/// So many errors are listed, the newest ones.
const MAX_ERRORS: usize = 20;

/// Of more outages of one service in an incident, only the first and the last are listed.
const MAX_OUTAGES: usize = 3;

pub(super) fn moment(time_ms: u64) -> String {
    format!("{} {}", clock::day(time_ms), clock::time_of_day(time_ms).split('.').next().unwrap_or_default())
}

/// Without the date, if that is the one of `before`.
fn moment_after(before: u64, time_ms: u64) -> String {
    let text = moment(time_ms);
    text.strip_prefix(&format!("{} ", clock::day(before))).unwrap_or(&text).to_owned()
}

fn paint(colour: Colour, text: &str) -> String {
    if colour::wanted() { colour::paint(colour, text) } else { text.to_owned() }
}

pub(super) fn incident(it: &Incident) {
    let title = format!("{}  {}", moment(it.time_ms), plain(&it.cause));
    println!("{}", paint(if it.failure { Colour::Red } else { Colour::Bold }, &title));
    for quote in &it.quotes {
        let (text, time) = (quote.words(), moment_after(it.time_ms, quote.time_ms));
        let lines = Vec::from_iter(text.lines().map(plain)).join("\n    |           ");
        let place = quote.place().map(|it| paint(Colour::Dim, &format!("  ({})", plain(&it))));
        println!("    | {}  {lines}{}", paint(Colour::Dim, &time), place.unwrap_or_default());
    }
    for step in &it.steps {
        println!("  {}  {}", paint(Colour::Dim, &moment_after(it.time_ms, step.time_ms)), of_step(step));
    }
    if it.more > 0 {
        println!("  and {} more steps", it.more);
    }
    if it.open {
        println!("  The record ends before the cluster became idle.");
    }
    let mut counts = BTreeMap::<&str, usize>::new();
    it.outages.iter().for_each(|it| *counts.entry(&it.service).or_default() += 1);
    let mut seen = BTreeMap::<&str, usize>::new();
    for outage in &it.outages {
        let (count, number) = (counts[&*outage.service], seen.entry(&outage.service).or_default());
        *number += 1;
        if count <= MAX_OUTAGES || *number == 1 || *number == count {
            println!("  Downtime: {}", plain(&of_outage(outage)));
            outage.obstacle.iter().for_each(|it| println!("            kept down by: {}", plain(it)));
        } else if *number == 2 {
            println!(
                "  Downtime: {} was down {} more times; --json lists all",
                plain(&outage.service),
                count - 2
            );
        }
    }
    it.unknown.iter().for_each(|it| println!("  Unknown: {}", plain(it)));
    it.prevention.iter().for_each(|it| println!("  -> {}", plain(it)));
    println!();
}

pub(super) fn errors(all: &[Unexplained]) {
    if all.is_empty() {
        return;
    }
    let (older, newest) = all.split_at(all.len().saturating_sub(MAX_ERRORS));
    println!("{}", paint(Colour::Yellow, "Errors that no incident explains:"));
    if !older.is_empty() {
        println!("  {} older ones; --json lists all", older.len());
    }
    for Unexplained { quote, first_ms, count } in newest {
        let last = moment_after(*first_ms, quote.time_ms);
        let notes =
            (*count > 1).then(|| format!("{count} times until {last}")).into_iter().chain(quote.place());
        let notes = paint(Colour::Dim, &format!("({})", plain(&Vec::from_iter(notes).join(", "))));
        println!("  {}  {}  {notes}", paint(Colour::Dim, &moment(*first_ms)), plain(&quote.words()));
    }
    println!();
}

fn of_step(step: &Step) -> String {
    match &step.changes[..] {
        [] if step.failure => paint(Colour::Yellow, &plain(&step.text)),
        [] => plain(&step.text).into_owned(),
        changes => format!(
            "decided: {}",
            Vec::from_iter(changes.iter().map(|it| plain(it))).join("\n                     ")
        ),
    }
}

fn of_outage(Outage { service, length, from, to, in_gap, .. }: &Outage) -> String {
    match to {
        Some(to) if *in_gap => {
            format!("{service} was {length}; it was last seen on {from}, and next on {to}")
        }
        Some(to) if to == from => format!("{service} was {length}, on {to}"),
        Some(to) => format!("{service} was {length}, and went from {from} to {to}"),
        None => format!("{service} is {length}; it was last seen on {from}"),
    }
}

/// What is unknown because of these gaps.
pub(super) fn gaps(gaps: &[&Gap]) -> Vec<String> {
    let length = |it: &Gap| it.to_ms.saturating_sub(it.from_ms);
    let mut gaps = Vec::from_iter(gaps.iter().copied().filter(|it| it.is_notable()));
    gaps.sort_by_key(|it| std::cmp::Reverse(length(it)));
    let more = gaps.split_off(gaps.len().min(MAX_GAPS)).len();
    gaps.sort_by_key(|it| it.from_ms);
    let line = |it: &Gap| {
        let place =
            if it.covered.is_empty() { String::new() } else { format!(" outside {}", it.covered.join(", ")) };
        let (from, to) = (moment(it.from_ms), moment_after(it.from_ms, it.to_ms));
        format!("what happened{place} from {from} to {to}: {}", where_to_ask(it))
    };
    gaps.into_iter()
        .map(line)
        .chain((more > 0).then(|| format!("shorter gaps ({more}); --json lists all")))
        .collect()
}
