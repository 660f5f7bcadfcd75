//! Lists of resources in constraints: plain, in `( )` without an order, in `[ ]` of which one is enough.

use cib::value::parse_boolean;
use xml::NodeId;

use super::{Parsed, Parser};
use crate::{Fault, Place, Word};

/// A resource with its role (of a colocation or ticket) or action (of an order).
pub(super) struct Item {
    pub resource: String,
    pub detail: Option<String>,
}

struct Run {
    items: Vec<Item>,
    bracket: Option<char>,
    sequential: Option<String>,
    require_all: Option<String>,
}

impl Run {
    fn new(bracket: Option<char>) -> Run {
        Run { items: Vec::new(), bracket, sequential: None, require_all: None }
    }

    /// A resource, or an option of the whole run.
    fn take(&mut self, word: &Word, detail: &str) -> Parsed<()> {
        match word.assignment() {
            Some((name @ ("sequential" | "require-all"), value)) => {
                let value = parse_boolean(value).ok_or_else(|| {
                    Fault::new(word.place, format!("{name}= must be true or false, not '{value}'"))
                })?;
                let place = if name == "sequential" { &mut self.sequential } else { &mut self.require_all };
                *place = Some(value.to_string());
            }
            Some((name, _)) => {
                let wanted = "a resource, sequential= or require-all= is expected here, not";
                return Err(Fault::new(word.place, format!("{wanted} '{name}='")));
            }
            None => self.items.push(item(word, detail)?),
        }
        Ok(())
    }
}

/// What a constraint's list came to.
pub(super) enum Listed {
    /// Exactly these two, without any bracket.
    Pair(Item, Item),
    /// One, where one is enough (tickets).
    One(Item),
    /// Resource sets, written below the constraint.
    Sets,
}

/// The marks with which `show` tells apart sets that need no brackets.
const PLAIN_SET: &str = "_rsc_set_";

/// What may follow a resource's colon, as the schema spells it.
const ROLES: [&str; 6] = ["Stopped", "Started", "Master", "Slave", "Promoted", "Unpromoted"];
const ACTIONS: [&str; 4] = ["start", "promote", "demote", "stop"];

/// Reads the list. `detail` is the set's attribute for what follows a resource's colon: `role` or `action`.
pub(super) fn list(parser: &mut Parser<'_>, detail: &str, options: &[&str]) -> Parsed<Listed> {
    let begun = parser.here();
    let forced = parser.peek().is_some_and(|word| word.text == PLAIN_SET);
    let is_option = |word: &Word| word.assignment().is_some_and(|(name, _)| options.contains(&name));
    let runs = runs(&words(parser, is_option), detail)?;
    let count: usize = runs.iter().map(|run| run.items.len()).sum();
    if count == 0 {
        return Err(Fault::new(begun, "a resource is expected here"));
    }
    let plain = runs.len() == 1
        && runs[0].bracket.is_none()
        && runs[0].sequential.is_none()
        && runs[0].require_all.is_none();
    if plain && !forced && count <= 2 {
        let mut items = runs.into_iter().flat_map(|run| run.items);
        return match (items.next(), items.next()) {
            (Some(first), Some(second)) => Ok(Listed::Pair(first, second)),
            (Some(only), None) => Ok(Listed::One(only)),
            _ => Err(Fault::new(begun, "a resource is expected here")),
        };
    }
    runs.into_iter().for_each(|run| write(parser, run, detail));
    Ok(Listed::Sets)
}

/// Resource sets of a location, up to the brace that ends them.
pub(super) fn in_braces(parser: &mut Parser<'_>, opened: &Word) -> Parsed<()> {
    let runs = runs(&words(parser, |word| word.text == "}"), "role")?;
    if !parser.keyword("}") {
        return Err(Fault::new(opened.place, "the bracket '{' is not closed"));
    }
    if runs.iter().all(|run| run.items.is_empty()) {
        return Err(Fault::new(opened.place, "a resource is expected between '{' and '}'"));
    }
    runs.into_iter().for_each(|run| write(parser, run, "role"));
    Ok(())
}

/// The words up to the end of the list; brackets may touch the resources beside them.
fn words(parser: &mut Parser<'_>, ends: impl Fn(&Word) -> bool) -> Vec<Word> {
    let mut words = Vec::new();
    while let Some(word) = parser.take_if(|word| !ends(word)) {
        let text = word.text.as_str();
        let opened = if text.len() > 1 && text.starts_with(['(', '[']) { 1 } else { 0 };
        let closed = text.len() - usize::from(text.len() > opened + 1 && text.ends_with([')', ']']));
        for (from, to) in [(0, opened), (opened, closed), (closed, text.len())] {
            let column = word.place.column + u32::try_from(text[..from].chars().count()).unwrap_or(0);
            let place = Place { column, ..word.place };
            words.push(Word { text: text[from..to].to_owned(), place, quoted: word.quoted });
        }
    }
    words.retain(|word| !word.text.is_empty() && word.text != PLAIN_SET);
    words
}

/// The list as runs: one for each pair of brackets, and for what stands between them.
fn runs(words: &[Word], detail: &str) -> Parsed<Vec<Run>> {
    let mut runs: Vec<Run> = Vec::new();
    let mut open: Option<&Word> = None;
    for word in words {
        match word.text.as_str() {
            "(" | "[" if open.is_some() => {
                return Err(Fault::new(word.place, "brackets cannot be nested"));
            }
            "(" | "[" => {
                open = Some(word);
                runs.push(Run::new(word.text.chars().next()));
            }
            ")" | "]" => close(word, open.take(), runs.last())?,
            _ => {
                if open.is_none() && runs.last().is_none_or(|run| run.bracket.is_some()) {
                    runs.push(Run::new(None));
                }
                if let Some(run) = runs.last_mut() {
                    run.take(word, detail)?;
                }
            }
        }
    }
    match open {
        Some(word) => Err(Fault::new(word.place, format!("the bracket '{}' is not closed", word.text))),
        None => Ok(runs),
    }
}

fn close(word: &Word, open: Option<&Word>, run: Option<&Run>) -> Parsed<()> {
    let wanted = if word.text == ")" { "(" } else { "[" };
    if open.is_none_or(|open| open.text != wanted) {
        return Err(Fault::new(word.place, format!("unmatched '{}'", word.text)));
    }
    match run {
        Some(run) if !run.items.is_empty() => Ok(()),
        _ => Err(Fault::new(word.place, "a resource is expected between the brackets")),
    }
}

/// `RESOURCE[:ROLE]` or `RESOURCE[:ACTION]`.
pub(super) fn item(word: &Word, detail: &str) -> Parsed<Item> {
    let (resource, told) = match word.text.rsplit_once(':') {
        Some((resource, told)) if !resource.is_empty() && !told.is_empty() => (resource, Some(told)),
        Some(_) => return Err(Fault::new(word.place, format!("'{}' names no resource", word.text))),
        None => (word.text.as_str(), None),
    };
    let known: &[&str] = if detail == "role" { &ROLES } else { &ACTIONS };
    let spelled = told.map(|told| {
        let spelled = known.iter().find(|known| known.eq_ignore_ascii_case(told));
        spelled.map(|known| (*known).to_owned()).ok_or_else(|| {
            let message = format!("'{told}' is not a valid {detail} of a resource: {}", known.join(", "));
            Fault::new(word.place, message)
        })
    });
    Ok(Item { resource: resource.to_owned(), detail: spelled.transpose()? })
}

/// One run as resource sets: a new one begins where the role or action changes.
fn write(parser: &mut Parser<'_>, run: Run, detail: &str) {
    let mut current: Option<(Option<String>, NodeId)> = None;
    for item in &run.items {
        let set = match &current {
            Some((told, set)) if *told == item.detail => *set,
            _ => {
                let set = new_set(parser, &run, item.detail.as_deref(), detail);
                current = Some((item.detail.clone(), set));
                set
            }
        };
        let reference = parser.child(set, "resource_ref");
        parser.set(reference, "id", &item.resource);
    }
}

fn new_set(parser: &mut Parser<'_>, run: &Run, told: Option<&str>, detail: &str) -> NodeId {
    let root = parser.root();
    let set = parser.child(root, "resource_set");
    let unordered = run.bracket.map(|_| "false".to_owned());
    let any = run.bracket.filter(|bracket| *bracket == '[').map(|_| "false".to_owned());
    if let Some(any) = &any {
        parser.set(set, "require-all", run.require_all.as_ref().unwrap_or(any));
    }
    if let Some(sequential) = run.sequential.clone().or(unordered) {
        // that they come in order is what a set without this says
        if sequential != "true" {
            parser.set(set, "sequential", &sequential);
        }
    }
    if let Some(require_all) = run.require_all.as_ref().filter(|_| any.is_none()) {
        parser.set(set, "require-all", require_all);
    }
    if let Some(told) = told {
        parser.set(set, detail, told);
    }
    set
}
