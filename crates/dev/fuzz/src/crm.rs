//! The language of `crm configure`: texts made of statements, words exchanged and broken.

use language::{Agents, Existing, object, objects, put, show, statements};
use xml::Document;

use crate::target::{Features, template};
use random::Random;

pub(crate) struct Nobody;

impl Agents for Nobody {
    fn find(&self, _: &str) -> Option<(String, Option<String>)> {
        None
    }
}

const EMPTY: &str = "<cib validate-with=\"pacemaker-4.0\"><configuration><crm_config/><nodes/><resources/><constraints/>\
                     </configuration><status/></cib>";

/// A configuration as text.
pub fn shown(cib: &Document) -> String {
    show(cib, &objects(cib), &[], &Nobody)
}

/// A text in an empty configuration. What is wrong with a statement is noted, and the next one is read.
pub fn loaded(text: &str, features: &mut Features) -> Document {
    let mut cib = Document::parse(EMPTY).unwrap_or_else(|error| panic!("{error}"));
    let read = statements(text).unwrap_or_else(|fault| {
        features.insert(template(&fault.message));
        Vec::new()
    });
    for statement in read {
        let before = cib.clone();
        let outcome = object(&statement, &Nobody).and_then(|object| put(&mut cib, object, Existing::Refuse));
        if let Err(fault) = outcome {
            assert!(fault.place.line > 0 && fault.place.column > 0, "a fault without a place: {fault}");
            features.insert(template(&fault.message));
            cib = before;
        }
    }
    cib
}

/// Whatever is taken is shown such that it can be taken again.
pub(crate) fn feed(input: &[u8]) -> Features {
    let mut features = Features::new();
    let text = String::from_utf8_lossy(input);
    let first = shown(&loaded(&text, &mut features));
    let again = shown(&loaded(&first, &mut Features::new()));
    assert_eq!(first, again, "what was shown is read as something else");
    features.extend(first.lines().map(|line| template(line.trim_start())));
    features
}

/// Words that mean something somewhere, and marks that open or end something.
const WORDS: [&str; 40] = [
    "primitive",
    "group",
    "clone",
    "location",
    "colocation",
    "order",
    "rsc_ticket",
    "property",
    "node",
    "tag",
    "role",
    "alert",
    "bundle",
    "fencing_topology",
    "rsc_template",
    "monitor",
    "xml",
    "params",
    "meta",
    "op",
    "rule",
    "and",
    "or",
    "date",
    "in",
    "spec",
    "inf:",
    "-inf:",
    "(",
    ")",
    "[",
    "]",
    "{",
    "}",
    "$id=a",
    "$id-ref=a",
    "@a",
    "\"",
    "\\\n",
    "=",
];

/// Some statements of known texts, with words exchanged, doubled, left out and broken.
pub(crate) fn mutate(parents: &[Vec<u8>], random: &mut Random) -> Vec<u8> {
    let mut words: Vec<String> = Vec::new();
    for _ in 0..=random.below(4) {
        let parent = random.pick(parents).cloned().unwrap_or_default();
        let text = match Document::parse_bytes(&parent) {
            Ok(cib) => shown(&cib),
            Err(_) => String::from_utf8_lossy(&parent).into_owned(),
        };
        let lines: Vec<&str> = text.split("\n").collect();
        let from = random.below(lines.len());
        let some = lines.iter().skip(from).take(1 + random.below(12));
        words.extend(some.flat_map(|line| line.split(' ').chain(["\n"])).map(str::to_owned));
    }
    for _ in 0..random.below(6) {
        let at = random.below(words.len().max(1));
        let Some(word) = words.get(at).cloned() else { break };
        match random.below(5) {
            0 => drop(words.remove(at)),
            1 => words.insert(at, word),
            2 => words[at] = random.pick(&words).cloned().unwrap_or_default(),
            3 => words[at] = WORDS[random.below(WORDS.len())].to_owned(),
            _ => {
                let cut = word.char_indices().map(|(at, _)| at).nth(random.below(word.len().max(1)));
                words[at] = format!("{}{}", &word[..cut.unwrap_or(0)], WORDS[random.below(WORDS.len())]);
            }
        }
    }
    words.join(" ").into_bytes()
}
