//! One statement to the element that it describes. Elements get their ids later, where they are put.

pub(super) mod access;
mod alerts;
mod attributes;
mod constraints;
mod resources;
mod rules;
mod sets;
mod topology;

use xml::{Document, NodeId};

use super::{Fault, Place, Statement, Word};

/// Where agents are looked up that a statement names by their type alone.
pub trait Agents {
    /// Class and provider of the agent that is meant by a type, the customary one first.
    fn find(&self, agent: &str) -> Option<(String, Option<String>)>;
}

/// How an object takes its place in the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// An object with an id of its own: `primitive`, `location`…
    Object,
    /// Settings that are merged into what is there: `property`, `rsc_defaults`, `op_defaults`.
    Settings,
    /// One for the whole configuration: `fencing_topology`.
    Section,
    /// Another monitor of a resource that is there.
    Operation,
}

/// What a statement describes.
#[derive(Clone, Debug)]
pub struct Object {
    /// The element; most ids below it are still missing.
    pub element: Document,
    /// The section of the configuration that it belongs to.
    pub section: &'static str,
    pub target: Target,
    /// Resources that shall stand inside it.
    pub members: Vec<Word>,
    pub comments: Vec<String>,
    pub place: Place,
    /// Something old was taken in its new form, in the words of the field.
    pub notes: Vec<String>,
}

impl Object {
    /// The id by which the object is known, which some have without saying it.
    pub fn id(&self) -> Option<&str> {
        let root = self.element.root();
        let own = self.element.attribute(root, "id").or_else(|| self.element.attribute(root, "uname"));
        own.or(match self.section {
            "crm_config" => Some("cib-bootstrap-options"),
            "rsc_defaults" => Some("rsc-options"),
            "op_defaults" => Some("op-options"),
            "fencing-topology" => Some("fencing_topology"),
            _ => None,
        })
    }
}

type Parsed<T> = Result<T, Fault>;

/// Statements by their first word, with the section of the configuration.
const STATEMENTS: [(&str, &str, fn(&mut Parser<'_>) -> Parsed<()>); 25] = [
    ("node", "nodes", topology::node),
    ("primitive", "resources", resources::primitive),
    ("rsc_template", "resources", resources::template),
    ("group", "resources", resources::group),
    ("clone", "resources", resources::clone),
    ("ms", "resources", resources::promotable),
    ("master", "resources", resources::promotable),
    ("bundle", "resources", resources::bundle),
    ("monitor", "resources", resources::monitor),
    ("tag", "tags", topology::tag),
    ("location", "constraints", constraints::location),
    ("colocation", "constraints", constraints::colocation),
    ("collocation", "constraints", constraints::colocation),
    ("order", "constraints", constraints::order),
    ("rsc_ticket", "constraints", constraints::ticket),
    ("fencing_topology", "fencing-topology", topology::fencing),
    ("property", "crm_config", attributes::property),
    ("rsc_defaults", "rsc_defaults", attributes::defaults),
    ("op_defaults", "op_defaults", attributes::defaults),
    ("role", "acls", access::role),
    ("acl_target", "acls", access::target),
    ("acl_group", "acls", access::group),
    ("user", "acls", access::user),
    ("alert", "alerts", alerts::alert),
    ("xml", "", raw),
];

/// Statements that one word completes; all others need an id and something more.
const ALONE: [&str; 9] = [
    "node",
    "property",
    "rsc_defaults",
    "op_defaults",
    "fencing_topology",
    "acl_target",
    "acl_group",
    "user",
    "xml",
];

/// The object that a statement describes.
pub fn object(statement: &Statement, agents: &dyn Agents) -> Parsed<Object> {
    let nowhere = Place { line: 1, column: 1 };
    let keyword = statement.words.first().ok_or_else(|| Fault::new(nowhere, "the statement is empty"))?;
    let word = keyword.text.to_lowercase();
    let Some((name, section, parse)) = STATEMENTS.iter().find(|(name, ..)| *name == word) else {
        return Err(Fault::new(keyword.place, unknown_statement(&keyword.text)));
    };
    let least = if ALONE.contains(name) { 1 } else { 2 };
    if statement.words.len() <= least {
        return Err(Fault::new(keyword.place, format!("Expected at least {least} arguments")));
    }
    let mut parser = Parser::new(statement, name, section, agents);
    parse(&mut parser)?;
    if let Some(word) = parser.peek() {
        let rest: Vec<&str> = parser.words[parser.next..].iter().map(|word| word.text.as_str()).collect();
        return Err(Fault::new(word.place, format!("Unknown arguments: {}", rest.join(" "))));
    }
    let Parser { element, section, target, members, notes, .. } = parser;
    let comments = statement.comments.clone();
    Ok(Object { element, section, target, members, comments, place: keyword.place, notes })
}

/// Whether a statement can begin with this word.
pub fn is_statement(word: &str) -> bool {
    STATEMENTS.iter().any(|(name, ..)| name.eq_ignore_ascii_case(word))
}

fn unknown_statement(word: &str) -> String {
    let names = STATEMENTS.iter().map(|(name, ..)| *name);
    match names
        .filter(|name| name.get(..2) == word.get(..2))
        .min_by_key(|name| name.len().abs_diff(word.len()))
    {
        Some(near) => format!("unknown statement '{word}'; did you mean '{near}'?"),
        None => format!("unknown statement '{word}'; 'help' lists them"),
    }
}

/// Reads the words of one statement and writes its element.
struct Parser<'a> {
    /// The statement's first word.
    name: &'static str,
    text: &'a str,
    words: &'a [Word],
    next: usize,
    agents: &'a dyn Agents,
    element: Document,
    section: &'static str,
    target: Target,
    members: Vec<Word>,
    notes: Vec<String>,
}

impl<'a> Parser<'a> {
    fn new(
        statement: &'a Statement,
        name: &'static str,
        section: &'static str,
        agents: &'a dyn Agents,
    ) -> Parser<'a> {
        Parser {
            name,
            text: &statement.text,
            words: &statement.words,
            next: 1,
            agents,
            element: Document::new(name),
            section,
            target: Target::Object,
            members: Vec::new(),
            notes: Vec::new(),
        }
    }

    fn peek(&self) -> Option<&'a Word> {
        self.words.get(self.next)
    }

    fn take(&mut self) -> Option<&'a Word> {
        let word = self.words.get(self.next)?;
        self.next += 1;
        Some(word)
    }

    fn take_if(&mut self, wanted: impl Fn(&Word) -> bool) -> Option<&'a Word> {
        let word = self.peek().filter(|word| wanted(word))?;
        self.next += 1;
        Some(word)
    }

    /// The next word, or a fault that says what should have stood there.
    fn expect(&mut self, what: &str) -> Parsed<&'a Word> {
        let place = self.here();
        self.take().ok_or_else(|| Fault::new(place, format!("{what} is expected here")))
    }

    /// Where the next word is, or where it should be.
    fn here(&self) -> Place {
        match (self.peek(), self.words.last()) {
            (Some(word), _) => word.place,
            (None, Some(last)) => {
                let length = u32::try_from(last.text.chars().count()).unwrap_or(0) + 1;
                Place { line: last.place.line, column: last.place.column + length }
            }
            (None, None) => Place { line: 1, column: 1 },
        }
    }

    /// Takes a keyword if it comes next.
    fn keyword(&mut self, keyword: &str) -> bool {
        self.take_if(|word| word.is(keyword)).is_some()
    }

    fn root(&self) -> NodeId {
        self.element.root()
    }

    fn set(&mut self, element: NodeId, name: &str, value: &str) {
        self.element.set_attribute(element, name, value);
    }

    fn child(&mut self, parent: NodeId, name: &str) -> NodeId {
        self.element.append_element(parent, name)
    }

    /// The object's own id, as the next word.
    fn id(&mut self) -> Parsed<()> {
        let what = format!("the id of this {}", self.name);
        let word = self.expect(&what)?;
        let id = own_id(word)?;
        self.set(self.root(), "id", id);
        Ok(())
    }

    /// `NAME=VALUE` with this name, if it comes next.
    fn option(&mut self, name: &str) -> Option<&'a str> {
        let word = self.take_if(|word| word.assignment().is_some_and(|(found, _)| found == name))?;
        word.assignment().map(|(_, value)| value)
    }
}

impl Word {
    fn is(&self, keyword: &str) -> bool {
        !self.quoted && self.text.eq_ignore_ascii_case(keyword)
    }

    /// Name and value of `NAME=VALUE`.
    fn assignment(&self) -> Option<(&str, &str)> {
        self.text.split_once('=').filter(|(name, _)| !name.is_empty())
    }

    /// What stands before the colon that ends the word.
    fn label(&self) -> Option<&str> {
        self.text.strip_suffix(':').filter(|label| !label.is_empty())
    }
}

/// An id that the field takes (rule 5e.2.1).
fn checked_id(word: &Word) -> Parsed<&str> {
    let bad = |character: char| character.is_whitespace() || "'\"`/\\{}$=".contains(character);
    match word.text.find(bad) {
        _ if word.text.is_empty() => Err(Fault::new(word.place, "an id cannot be empty")),
        Some(at) => {
            let character = word.text[at..].chars().next().unwrap_or(' ');
            Err(Fault::new(word.place, format!("an id cannot contain '{character}': {}", word.text)))
        }
        None => Ok(&word.text),
    }
}

/// The id of a new object, also as `id=ID`: a letter or `_`, then letters, digits, `_`, `.` and `-`.
fn own_id(word: &Word) -> Parsed<&str> {
    let id = word.text.strip_prefix("id=").unwrap_or(&word.text);
    check_own_id(id).map_err(|message| Fault::new(word.place, message))
}

pub(super) fn check_own_id(id: &str) -> Result<&str, String> {
    let begins = |character: char| character.is_ascii_alphabetic() || character == '_';
    let goes_on = |character: char| character.is_alphanumeric() || matches!(character, '_' | '.' | '-');
    if id.starts_with(begins) && id.chars().all(goes_on) {
        return Ok(id);
    }
    let rule = "an id must begin with a letter or '_' and contain only letters, digits, '_', '.' and '-'";
    Err(format!("{id}: invalid object id: {rule}"))
}

/// A score in the CIB's own form, if the word is one: `inf` is INFINITY.
fn score(text: &str) -> Option<String> {
    let (sign, amount) = match text.strip_prefix(['-', '+']) {
        Some(amount) => (&text[..1], amount),
        None => ("", text),
    };
    match amount.to_ascii_lowercase().as_str() {
        "advisory" if sign.is_empty() => Some("0".to_owned()),
        "mandatory" if sign.is_empty() => Some("INFINITY".to_owned()),
        "inf" | "infinity" => Some(format!("{sign}INFINITY")),
        _ if !amount.is_empty() && amount.bytes().all(|byte| byte.is_ascii_digit()) => {
            Some(format!("{sign}{amount}"))
        }
        _ => None,
    }
}

/// `xml <element …>`: the element as it stands there.
fn raw(parser: &mut Parser<'_>) -> Parsed<()> {
    let place = parser.here();
    let text = parser.text.trim_start().get("xml".len()..).unwrap_or_default();
    parser.element =
        Document::parse(text).map_err(|error| Fault::new(place, format!("invalid XML: {error}")))?;
    parser.next = parser.words.len();
    let name = parser.element.name(parser.root()).to_owned();
    let defaults = ["rsc_defaults", "op_defaults"].into_iter().find(|section| *section == name);
    let set = parser.element.children(parser.root()).next();
    if let (Some(section), Some(set)) = (defaults, set) {
        parser.element = parser.element.extract(set);
        parser.section = section;
        return Ok(());
    }
    if name == "fencing-topology" {
        (parser.target, parser.section) = (Target::Section, "fencing-topology");
        return Ok(());
    }
    parser.section = section_of(&name)
        .ok_or_else(|| Fault::new(place, format!("<{name}> is no object of the configuration")))?;
    Ok(())
}

/// The section of the configuration in which an element stands.
pub(super) fn section_of(element: &str) -> Option<&'static str> {
    Some(match element {
        "node" => "nodes",
        "primitive" | "template" | "group" | "clone" | "master" | "bundle" => "resources",
        "tag" => "tags",
        "rsc_location" | "rsc_colocation" | "rsc_order" | "rsc_ticket" => "constraints",
        "acl_role" | "acl_target" | "acl_group" | "acl_user" => "acls",
        "alert" => "alerts",
        "cluster_property_set" => "crm_config",
        _ => return None,
    })
}
