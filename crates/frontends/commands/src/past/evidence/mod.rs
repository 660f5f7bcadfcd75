//! Collects the log lines that may explain a failure, under either manager. The incidents choose among them, and mask them.

mod patterns;

use std::collections::{BTreeMap, BTreeSet};

use cib::mask::Mask;
use view::incidents::record::{Fact, Quote, What};
use xml::Document;

use self::patterns::{About, PATTERNS};
use super::log::{self, Line, Stamp};
use super::messages::{self, results::Key};
use super::newest::Newest;
use super::pattern::{self, Program};
use super::report::Report;
use super::{Past, names};

const MAX_QUOTES: usize = 50_000;

/// Characters of one quote.
const MAX_TEXT: usize = 400;

/// A line that a host repeats within so many milliseconds is quoted once.
const REPEAT: u64 = 5000;

/// Their failure concerns the whole node.
const CLUSTER_UNITS: [&str; 6] =
    ["corosync", "corosync-qdevice", "pacemaker", "pacemaker_remote", "sbd", "systole"];

/// Adds the evidence in the logs of a report to Systole's own record.
pub(super) fn add(past: &mut Past, report: &Report, cib: Option<&Document>) {
    let mut evidence = Evidence::new(cib, &past.context.mask);
    let clocks =
        log::read(report, Some((past.context.end_ms / 1000).cast_signed()), |line| evidence.read(line));
    let nodes = BTreeSet::from_iter(past.record.facts.iter().filter_map(|it| match &it.what {
        What::Joined { node } | What::Lost { node, .. } => Some(&**node),
        What::Operation(it) => Some(&*it.node),
        _ => None,
    }));
    let place =
        |host: &str, stamp| (names::node_of(host, &nodes).unwrap_or(host).to_owned(), clocks.time_ms(stamp));
    let quotes = evidence.quotes(&past.record.facts, place, &mut past.unknown);
    past.record.quotes.extend(quotes);
    past.record.quotes.sort_by_key(|it| it.time_ms);
}

pub(super) struct Evidence<'m> {
    /// Each quote still has its host as the node, and no time.
    found: Newest<(About, Quote)>,
    /// Resources by their systemd units. Without a CIB, a unit is taken to have the name of its resource.
    units: Option<BTreeMap<String, String>>,
    mask: &'m Mask,
}

impl<'m> Evidence<'m> {
    pub fn new(cib: Option<&Document>, mask: &'m Mask) -> Evidence<'m> {
        let units = cib.map(|document| {
            let all = document.root_element().descendants();
            all.filter(|it| {
                it.name() == "primitive" && matches!(it.attr("class"), Some("systemd" | "service"))
            })
            .filter_map(|it| {
                Some((it.attr("type")?.trim_end_matches(".service").to_owned(), it.attr("id")?.to_owned()))
            })
            .collect()
        });
        Evidence { found: Newest::new(MAX_QUOTES), units, mask }
    }

    /// Whether the line is evidence.
    pub fn read(&mut self, line: &Line<'_>) -> bool {
        self.quote(line).map(|it| self.found.push(line.stamp, it)).is_some()
    }

    fn quote(&self, line: &Line<'_>) -> Option<(About, Quote)> {
        let program = Program::of(line.program)?;
        if program.is_pacemaker() && line.level.is_some_and(|it| it < log::Level::Notice) {
            return None;
        }
        let mut rows =
            PATTERNS.iter().filter(|it| program.may_be(it.program) && line.level >= it.least_level);
        let (row, name) = rows.find_map(|it| Some((it, pattern::part(it.text, line.message)?)))?;
        let resource = match row.about {
            About::Nothing => return None,
            About::Host | About::AnyNode | About::Link => None,
            About::Unit | About::StoppedUnit if CLUSTER_UNITS.contains(&name) => None,
            About::Unit | About::StoppedUnit => Some(
                self.units.as_ref().map_or(Some(name), |it| it.get(name).map(String::as_str))?.to_owned(),
            ),
            About::Tag => Some(cib::base_name(pattern::parts("%(%)", line.program)?[1]).to_owned()),
            About::Resource => Some(cib::base_name(name).to_owned()),
            About::Operation => Some(Key::parse(name)?.resource),
        };
        let quote = Quote {
            time_ms: 0,
            node: line.host.to_owned(),
            resource,
            program: line.program.to_owned(),
            text: self.shortened(line.message, program),
            file: Some(line.file.path().display().to_string()),
            line: Some(line.number),
            advice: row.advice.map(|it| it.replace("HOST", line.host)),
            is_error: row.program == Program::Scheduler
                || row.program == Program::Agent && line.level >= Some(log::Level::Error),
        };
        Some((row.about, quote))
    }

    /// A text is masked before it is cut, because a part of a secret would not be recognized later.
    fn shortened(&self, message: &str, program: Program) -> String {
        if message.len() <= MAX_TEXT && !message.contains('|') {
            return message.to_owned();
        }
        let masked = self.mask.text(message);
        let text = if program.is_pacemaker() { messages::split(&masked).0 } else { &masked };
        text.char_indices()
            .nth(MAX_TEXT)
            .map_or_else(|| text.to_owned(), |(end, _)| format!("{}...", &text[..end]))
    }

    /// Oldest first. `place` gives the node and the time for a host and a stamp.
    pub fn quotes(
        self,
        facts: &[Fact],
        place: impl Fn(&str, Stamp) -> (String, u64),
        unknown: &mut Vec<String>,
    ) -> Vec<Quote> {
        unknown.extend(self.found.dropped().map(|it| {
            let day = crate::clock::day(place("", it).1);
            format!("the evidence up to {day}: only the newest {MAX_QUOTES} error lines are read")
        }));
        let mut all = Vec::from_iter(self.found.into_items().map(|(stamp, (about, quote))| {
            let (node, time_ms) = place(&quote.node, stamp);
            (about, Quote { time_ms, node, ..quote })
        }));
        let stops = Stops::of(facts);
        let left = BTreeSet::from_iter(
            facts.iter().filter(|it| matches!(it.what, What::Left { .. })).map(|it| it.time_ms),
        );
        all.retain(|(about, quote)| match about {
            About::StoppedUnit => !stops.explain(quote),
            About::Link => {
                left.range(quote.time_ms.saturating_sub(REPEAT)..quote.time_ms + 1000).next().is_none()
            }
            _ => true,
        });
        all.iter_mut()
            .filter(|it| matches!(it.0, About::AnyNode | About::Resource | About::Link))
            .for_each(|it| it.1.node.clear());
        let mut all = Vec::from_iter(all.into_iter().map(|it| it.1));
        all.sort_by_key(|it| it.time_ms);
        let mut quoted = BTreeMap::new();
        all.retain(|it| {
            let next = quoted.entry((it.node.clone(), it.resource.clone(), it.text.clone())).or_insert(0);
            let is_new = *next <= it.time_ms;
            if is_new {
                *next = it.time_ms + REPEAT;
            }
            is_new
        });
        all
    }
}

/// The beginning of each stop by the cluster, by its resource, node and end.
struct Stops<'f>(BTreeMap<(&'f str, &'f str, u64), u64>);

impl<'f> Stops<'f> {
    fn of(facts: &'f [Fact]) -> Stops<'f> {
        Stops(BTreeMap::from_iter(facts.iter().filter_map(|fact| match &fact.what {
            What::Operation(it) if it.action == "stop" => {
                Some(((&*it.resource, &*it.node, fact.time_ms), it.began_ms.unwrap_or(fact.earliest_ms)))
            }
            _ => None,
        })))
    }

    fn explain(&self, quote: &Quote) -> bool {
        let key = |time_ms| (quote.resource.as_deref().unwrap_or_default(), &*quote.node, time_ms);
        // the line may have whole seconds
        self.0.range(key(quote.time_ms)..=key(u64::MAX)).next().is_some_and(|it| *it.1 < quote.time_ms + 1000)
    }
}
