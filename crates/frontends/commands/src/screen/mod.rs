//! `systole status` on one screen. Problems get their lines first; of the services, those that need attention.

mod text;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::IsTerminal;

use view::findings::{Problem, Severity};
use view::health::{Health, Level, abridged};
use view::overview::{self, Row, Tone, count};
use view::status::Status;
use view::why::{Remedy, Risk};

use self::text::{clean, names, shorten, width, wrap};
use crate::colour::{self, Colour};

/// The width of the labels before nodes and problems.
const LABEL: usize = 10;

/// Lines that are left to the command and the next prompt.
const PROMPT: usize = 2;

/// The table of services keeps so many lines, however many problems there are.
const SHORTEST_TABLE: usize = 5;

const NARROWEST: usize = 50;

/// Longer lines of text are hard to read.
const WIDEST_TEXT: usize = 100;

#[derive(Clone, Copy)]
pub struct Size {
    pub columns: usize,
    pub lines: usize,
}

impl Size {
    /// Of the terminal. Other output has `COLUMNS` and `LINES`, or 80 columns and any number of lines.
    pub fn of_output() -> Size {
        let variable = |name| std::env::var(name).ok()?.parse().ok().filter(|it| *it > 0);
        let usual = if std::io::stdout().is_terminal() { 24 } else { usize::MAX };
        let (columns, lines) = match terminal_size::terminal_size_of(std::io::stdout()) {
            Some((columns, lines)) => (columns.0.into(), lines.0.into()),
            None => (variable("COLUMNS").unwrap_or(80), variable("LINES").unwrap_or(usual)),
        };
        Size { columns: columns.max(NARROWEST), lines }
    }
}

pub struct Screen<'a> {
    pub health: &'a Health,
    pub status: &'a Status,
    pub problems: &'a [Problem],
    /// What administrators have set or started, each kind with its label.
    pub notes: Vec<(&'static str, Vec<String>)>,
    pub size: Size,
}

/// Lines, and how many the terminal needs for them.
#[derive(Default)]
struct Block {
    lines: Vec<String>,
    height: usize,
}

fn paint(colour: Option<Colour>, text: &str) -> String {
    colour.filter(|_| colour::wanted()).map_or_else(|| text.to_owned(), |it| colour::paint(it, text))
}

fn colour_of(tone: Tone) -> Option<Colour> {
    Some(match tone {
        Tone::Good => Colour::Green,
        Tone::Notable => Colour::Yellow,
        Tone::Bad => Colour::Red,
    })
}

fn dim(text: &str) -> String {
    paint(Some(Colour::Dim), text)
}

/// The label before the first line, and the others below that.
fn labelled(label: &str, colour: Option<Colour>, lines: Vec<String>) -> Vec<String> {
    let first = paint(colour, label) + &" ".repeat(LABEL - label.len());
    let margins = std::iter::once(first).chain(std::iter::repeat(" ".repeat(LABEL)));
    margins.zip(lines).map(|(margin, line)| margin + &line).collect()
}

impl Screen<'_> {
    pub fn text(&self) -> String {
        let (tone, word, facts) = overview::verdict(self.health, self.status, self.problems);
        let facts = shorten(&facts, self.size.columns - word.len() - 2);
        let verdict = format!(
            "{}: {}",
            paint(Some(Colour::Bold), &paint(colour_of(tone), word)),
            paint(Some(Colour::Bold), &facts)
        );
        let (rows, nodes) = (overview::rows(self.health, self.status), self.nodes());
        // the verdict, the last line, and three empty ones
        let room = self.size.lines.saturating_sub(PROMPT + 5 + nodes.len());
        let (problems, hidden) =
            self.fitting_problems(room.saturating_sub(SHORTEST_TABLE.min(rows.len() + 1)));
        let table = self.table(rows, room.saturating_sub(problems.height));
        let parts = [vec![verdict], table, [nodes, problems.lines].concat(), vec![self.last_line(hidden)]];
        Vec::from_iter(parts.iter().filter(|it| !it.is_empty()).map(|it| it.join("\n") + "\n")).join("\n")
    }

    fn text_width(&self) -> usize {
        self.size.columns.min(WIDEST_TEXT) - LABEL
    }

    /// No row is more alarming than the verdict.
    fn label(&self, severity: Severity) -> (&'static str, Colour) {
        match severity {
            Severity::Critical if self.health.is_critical() => ("Critical", Colour::Red),
            Severity::Critical if self.health.level() == Level::Problem => ("Problem", Colour::Red),
            Severity::Critical | Severity::Warning => ("Warning", Colour::Yellow),
            Severity::Note => ("Note", Colour::Dim),
        }
    }

    fn last_line(&self, hidden: &[Problem]) -> String {
        let critical =
            hidden.iter().filter(|it| it.severity == Severity::Critical && self.health.is_critical()).count();
        let (colour, text) = match (hidden.len(), critical) {
            (0, _) => (Colour::Dim, "More: systole status --full, systole doctor".to_owned()),
            (all, 0) => (Colour::Dim, format!("{}: systole doctor", count(all, "more finding"))),
            (all, _) => {
                (Colour::Red, format!("{}, {critical} critical: systole doctor", count(all, "more finding")))
            }
        };
        paint(Some(colour), &text)
    }

    /// The nodes by state, and the notes.
    fn nodes(&self) -> Vec<String> {
        let mut states: BTreeMap<_, Vec<String>> = BTreeMap::new();
        // a guest is shown as the service that runs it
        for node in self.status.nodes.iter().filter(|it| it.launcher.is_none()) {
            let name = if node.is_dc { format!("{} (DC)", node.name) } else { node.name.clone() };
            states.entry(overview::node_state(node)).or_default().push(name);
        }
        let states = Vec::from_iter(states);
        let line = |states: &[((Tone, &str), Vec<String>)]| {
            let share = (self.text_width() + 2) / states.len() - 2;
            let each = states.iter().map(|((tone, state), nodes)| {
                let title = shorten(&format!("{} {state}", nodes.len()), share);
                let list = share
                    .checked_sub(title.len() + 2)
                    .filter(|it| *it >= 10)
                    .map(|room| format!(": {}", names(nodes, room)));
                paint(colour_of(*tone), &title) + &list.unwrap_or_default()
            });
            Vec::from_iter(each).join("; ")
        };
        let mut lines = labelled(
            "Nodes",
            Some(Colour::Dim),
            states.chunks(states.len().div_ceil(3).max(1)).map(line).collect(),
        );
        for (label, items) in self.notes.iter().filter(|it| !it.1.is_empty()) {
            lines.extend(labelled(label, Some(Colour::Dim), vec![names(items, self.text_width())]));
        }
        if let Some(command) = self.health.test_command() {
            let room = self.text_width().saturating_sub(width(&command) + 4).max(LABEL);
            let line = format!("{} -> {command}", names(&self.health.untried, room));
            lines.extend(labelled("Untried", Some(Colour::Dim), vec![line]));
        }
        lines
    }

    /// The first one in any case, and those that were left out.
    fn fitting_problems(&self, room: usize) -> (Block, &[Problem]) {
        let mut all = Block::default();
        for (index, it) in self.problems.iter().enumerate() {
            let block = match self.problem(it, false) {
                block if all.height + block.height <= room => block,
                _ if index == 0 => self.problem(it, true),
                _ => return (all, &self.problems[index..]),
            };
            all.lines.extend(block.lines);
            all.height += block.height;
        }
        (all, &[])
    }

    /// The remedy and its caution are never shortened.
    fn problem(&self, it: &Problem, is_tight: bool) -> Block {
        let (root, columns) = (&it.root, self.text_width());
        let what = match abridged(it.also_on.iter().cloned(), ", ") {
            others if others.is_empty() || it.names_its_nodes() => root.what.clone(),
            others => format!("{} (also {others})", root.what),
        };
        let mut lines = wrap(&what, columns, if is_tight { 2 } else { 4 });
        let mut details = it.consequences(self.health);
        if details.is_empty()
            && root.cause.as_ref().is_some_and(|it| it.issue().is_some())
            && !it.resources.is_empty()
        {
            details.push(format!("Affects: {}", abridged(it.resources.iter().cloned(), ", ")));
        }
        details.truncate(if is_tight { 1 } else { usize::MAX });
        lines.extend(
            details
                .iter()
                .flat_map(|text| wrap(text, columns, if is_tight { 1 } else { 3 }))
                .map(|line| dim(&line)),
        );
        lines.extend(root.caution.iter().flat_map(|text| wrap(text, columns, usize::MAX)));
        let command = root.remedy.command(self.health.facts.manager);
        let remedy = match (&root.remedy, root.risk) {
            (Remedy::Wait, _) => {
                wrap(&format!("wait; '{command}' shows the progress"), columns - 3, usize::MAX)
            }
            (Remedy::Cleanup { .. }, risk) => {
                vec!["fix the cause, then run".to_owned(), clean(&risk.label(&command))]
            }
            (Remedy::Steps(_), Risk::Interrupts) => {
                wrap(&format!("{command} (may interrupt a service)"), columns - 3, usize::MAX)
            }
            (Remedy::Steps(_), risk) => wrap(&risk.label(&command), columns - 3, usize::MAX),
            // the terminal breaks a long command, so that it can be copied
            (_, risk) if risk == Risk::Safe || width(&risk.label(&command)) <= columns - 3 => {
                vec![clean(&risk.label(&command))]
            }
            (_, risk) => vec![clean(&command), risk.label("").trim().to_owned()],
        };
        let overflow: usize = remedy.iter().map(|line| (LABEL + 2 + width(line)) / self.size.columns).sum();
        let arrows = std::iter::once("-> ").chain(std::iter::repeat("   "));
        lines.extend(arrows.zip(remedy).map(|(arrow, line)| paint(Some(Colour::Bold), arrow) + &line));
        let (label, colour) = self.label(it.severity);
        let lines = [vec![String::new()], labelled(label, Some(colour), lines)].concat();
        Block { height: lines.len() + overflow, lines }
    }

    fn table(&self, mut rows: Vec<Row>, room: usize) -> Vec<String> {
        let mut hidden = BTreeMap::new();
        if rows.len() >= room {
            rows.sort_by_key(|it| Reverse((it.state.0, it.failover.is_none(), it.failover.map(|it| it.0))));
            for it in rows.split_off(room.saturating_sub(2)) {
                *hidden.entry(Reverse(it.state)).or_insert(0) += 1;
            }
        }
        let states = Vec::from_iter(hidden.iter().map(|(state, number)| format!("{number} {}", state.0.1)));
        let rest = (!states.is_empty())
            .then(|| dim(&format!("Not shown: {}", names(&states, self.size.columns - 11))));
        columns(&rows, self.size.columns).into_iter().chain(rest).collect()
    }
}

/// The rows under their headings. A column without values is left out.
fn columns(rows: &[Row], room: usize) -> Vec<String> {
    const GAP: usize = 2;
    /// A list of nodes or addresses is not worth more.
    const WIDEST_LIST: usize = 32;
    let heading = ["SERVICE", "STATE", "NODE", "ADDRESS", "FAILOVER"]
        .map(|it| (Some(Colour::Dim), vec![it.to_owned()]));
    let cells = |it: &Row| {
        [
            (None, vec![it.name.clone()]),
            (colour_of(it.state.0), vec![it.state.1.clone()]),
            (None, it.nodes.clone()),
            (None, it.addresses.clone()),
            (
                it.failover.filter(|it| it.0 != Tone::Good).and_then(|it| colour_of(it.0)),
                Vec::from_iter(it.failover.map(|it| it.1.to_owned())),
            ),
        ]
    };
    let table = Vec::from_iter(rows.first().map(|_| heading).into_iter().chain(rows.iter().map(cells)));
    let needed =
        |all: &[String]| width(&names(all, all.first().map_or(0, |it| width(it) + 4).max(WIDEST_LIST)));
    let used = (0..5).filter(|at| table.iter().skip(1).any(|row| !row[*at].1.is_empty()));
    let mut widths =
        Vec::from_iter(used.map(|at| (at, table.iter().map(|row| needed(&row[at].1)).max().unwrap_or(0))));
    while widths.iter().map(|it| it.1 + GAP).sum::<usize>() > room.saturating_add(GAP)
        && let Some(widest) = widths.iter_mut().max_by_key(|it| it.1)
    {
        widest.1 -= 1;
    }
    let lines = table.iter().map(|row| {
        let padded = widths.iter().map(|(at, columns)| {
            let text = names(&row[*at].1, *columns);
            paint(row[*at].0, &text) + &" ".repeat((columns + GAP).saturating_sub(width(&text)))
        });
        String::from_iter(padded).trim_end().to_owned()
    });
    lines.collect()
}
