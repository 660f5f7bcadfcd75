//! What may come next on a line: commands, ids, nodes, agents and their parameters.

mod statement;

use change::Configuration;
use commands::Session;
use xml::Document;

use crate::levels::{Command, Level, ROOT, Step};
use crate::lookup::Installed;
use language::Listed;

/// Where the line is typed, and what is known there.
pub struct Place<'a> {
    pub path: Vec<Level>,
    /// The configuration that is being edited, if one is.
    pub edited: Option<Document>,
    pub agents: &'a Installed,
}

/// What the configuration has to offer.
struct Known {
    objects: Vec<Listed>,
    nodes: Vec<String>,
    document: Document,
}

impl Known {
    fn of(place: &Place<'_>) -> Option<Known> {
        let document = match &place.edited {
            Some(document) => document.clone(),
            None => Session::open(None).ok()?.cib().ok()?,
        };
        let nodes = Configuration::new(document.clone()).all_node_names();
        Some(Known { objects: language::objects(&document), nodes, document })
    }

    fn ids(&self, wanted: impl Fn(&str) -> bool) -> Vec<String> {
        self.objects.iter().filter(|object| wanted(&object.kind)).map(|object| object.id.clone()).collect()
    }

    fn resources(&self) -> Vec<String> {
        self.ids(|kind| matches!(kind, "primitive" | "group" | "clone" | "ms" | "bundle"))
    }
}

/// The words that can stand where the line ends, each whole.
pub fn candidates(place: &Place<'_>, line: &str) -> Vec<String> {
    let mut words: Vec<&str> = line.split_whitespace().collect();
    let begun =
        if line.ends_with(char::is_whitespace) || words.is_empty() { "" } else { words.pop().unwrap_or("") };
    let mut level = place.path.last().copied().unwrap_or(ROOT);
    for (index, word) in words.iter().enumerate() {
        match level.step(word) {
            Step::Below(below) => level = below,
            Step::Command(command) => {
                let mut found = arguments(place, command, &words[index..], begun);
                found.retain(|word| word.starts_with(begun));
                found.sort();
                found.dedup();
                return found;
            }
            _ => return Vec::new(),
        }
    }
    let names = level.offered().into_iter().filter(|name| name.starts_with(begun));
    names.map(str::to_owned).collect()
}

fn arguments(place: &Place<'_>, command: &Command, words: &[&str], begun: &str) -> Vec<String> {
    let Some(known) = Known::of(place) else { return Vec::new() };
    if command.is_object {
        return statement::next(&known, place.agents, command.name, &words[1..], begun);
    }
    by_usage(&known, place.agents, command.words, words.len() - 1)
}

/// What the usage of a command says of its word number `index`: small letters stand for themselves.
fn by_usage(known: &Known, agents: &Installed, usage: &str, index: usize) -> Vec<String> {
    let mut found = Vec::new();
    for usage in usage.split(" | ") {
        let words: Vec<&str> = usage.split_whitespace().collect();
        let word = words.get(index).or_else(|| words.last().filter(|last| last.contains('…')));
        for one in word.into_iter().flat_map(|word| word.trim_matches(['[', ']', '…']).split('|')) {
            match one.trim_matches(['[', ']', '…']) {
                "RSC" => found.extend(known.resources()),
                "GROUP" => found.extend(known.ids(|kind| kind == "group")),
                "NODE" => found.extend(known.nodes.iter().cloned()),
                "ID" | "OLD" => found.extend(known.ids(|_| true)),
                "PROPERTY" => found.extend(statement::names(cib::options::CLUSTER_OPTIONS)),
                "OPTION" => {
                    found.extend(crate::settings::KNOWN.iter().map(|option| option.name.to_owned()));
                }
                "WIZARD" => found.extend(wizards::ALL.iter().map(|wizard| wizard.name.to_owned())),
                "type:KIND" => {
                    found.extend(known.objects.iter().map(|object| format!("type:{}", object.kind)));
                }
                agent if agent.ends_with("TYPE") => found.extend(statement::agents(agents)),
                word if word.chars().all(|one| one.is_lowercase() || one == '-') => {
                    found.push(word.to_owned())
                }
                _ => {}
            }
        }
    }
    found
}

/// For `complete -C` and for the completion that comes with the crm shell: the rest of a line as bash has it.
pub fn for_bash(agents: &Installed, line: &str) -> Vec<String> {
    let rest = line.split_once(char::is_whitespace).map_or("", |(_, rest)| rest);
    let place = Place { path: Vec::new(), edited: None, agents };
    let begun =
        if rest.ends_with(char::is_whitespace) { "" } else { rest.split_whitespace().last().unwrap_or("") };
    // bash ends a word at each colon
    let told = begun.rfind(':').map_or(0, |at| at + 1);
    candidates(&place, rest).into_iter().filter_map(|word| word.get(told..).map(str::to_owned)).collect()
}
