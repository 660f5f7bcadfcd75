//! `location`, `colocation`, `order`, `rsc_ticket`.

use super::sets::{Item, Listed, in_braces, list};
use super::{Parsed, Parser, checked_id, rules, score};
use crate::{Fault, Word};

const KINDS: [&str; 3] = ["Mandatory", "Optional", "Serialize"];

/// `location ID (RSC | /PATTERN/ | { RSC… }) [role=…] (SCORE: NODE | {rule …})`.
pub(super) fn location(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.element.set_name(root, "rsc_location");
    parser.id()?;
    place_for(parser)?;
    options(parser);
    if parser.peek().is_some_and(|word| word.is("rule")) {
        while parser.keyword("rule") {
            rules::rule(parser, root)?;
        }
        return Ok(());
    }
    let place = parser.here();
    let Some(value) = parser.take().and_then(Word::label).and_then(score) else {
        return Err(Fault::new(place, "expected <score>: <node> or <rule> [<rule> ...]"));
    };
    let node = parser.expect("a node")?;
    parser.set(root, "score", &value);
    parser.set(root, "node", &node.text);
    options(parser);
    Ok(())
}

/// `role=` and `resource-discovery=`, in any order.
fn options(parser: &mut Parser<'_>) {
    let root = parser.root();
    let names = ["role", "$role", "resource-discovery"];
    while let Some((name, value)) = names.into_iter().find_map(|name| Some((name, parser.option(name)?))) {
        parser.set(root, name.trim_start_matches('$'), value);
    }
}

/// What a location constraint is about.
fn place_for(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    let word = parser.expect("a resource")?;
    let pattern = word.text.strip_prefix('/').and_then(|rest| rest.strip_suffix('/'));
    match pattern {
        Some(pattern) => parser.set(root, "rsc-pattern", pattern),
        None if word.text == "{" => in_braces(parser, word)?,
        None => parser.set(root, "rsc", checked_id(word)?),
    }
    Ok(())
}

/// `colocation ID SCORE: RSC[:ROLE] WITH[:ROLE]`, or more of them as sets.
pub(super) fn colocation(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.element.set_name(root, "rsc_colocation");
    parser.id()?;
    let word = parser.expect("a score such as inf:")?;
    let label = word.label().ok_or_else(|| Fault::new(word.place, "Expected <score>:"))?;
    match score(label) {
        Some(score) => parser.set(root, "score", &score),
        None => parser.set(root, "score-attribute", label),
    }
    match list(parser, "role", &["node-attribute"])? {
        Listed::Pair(dependent, primary) => {
            pair(parser, [("rsc", "rsc-role"), ("with-rsc", "with-rsc-role")], [dependent, primary]);
        }
        Listed::One(item) => return Err(two_wanted(parser, &item)),
        Listed::Sets => {}
    }
    if let Some(attribute) = parser.option("node-attribute") {
        parser.set(root, "node-attribute", attribute);
    }
    Ok(())
}

/// `order ID [KIND: | SCORE:] FIRST[:ACTION] THEN[:ACTION]`, or more of them as sets.
pub(super) fn order(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.element.set_name(root, "rsc_order");
    parser.id()?;
    if let Some(word) = parser.take_if(|word| word.label().is_some()) {
        let label = word.label().unwrap_or_default();
        let kind = KINDS.into_iter().find(|kind| kind.eq_ignore_ascii_case(label));
        let of_score = score(label)
            .filter(|_| !label.eq_ignore_ascii_case("advisory"))
            .map(|score| if score == "0" { "Optional" } else { "Mandatory" });
        let Some(kind) = kind.or(of_score) else {
            return Err(Fault::new(parser.here(), format!("Invalid kind: {label}")));
        };
        parser.set(root, "kind", kind);
    }
    match list(parser, "action", &["symmetrical"])? {
        Listed::Pair(first, then) => {
            pair(parser, [("first", "first-action"), ("then", "then-action")], [first, then]);
        }
        Listed::One(item) => return Err(two_wanted(parser, &item)),
        Listed::Sets => {}
    }
    if let Some(symmetrical) = parser.option("symmetrical") {
        let value = cib::value::parse_boolean(symmetrical).ok_or_else(|| {
            Fault::new(parser.here(), format!("symmetrical= must be true or false, not '{symmetrical}'"))
        })?;
        parser.set(root, "symmetrical", &value.to_string());
    }
    Ok(())
}

/// `rsc_ticket ID TICKET: RSC[:ROLE]… [loss-policy=…]`.
pub(super) fn ticket(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.id()?;
    let word = parser.expect("a ticket such as ticketA:")?;
    let ticket = word.label().ok_or_else(|| Fault::new(word.place, "Expected <ticket-id>:"))?;
    parser.set(root, "ticket", ticket);
    match list(parser, "role", &["loss-policy"])? {
        Listed::One(item) => resource(parser, ("rsc", "rsc-role"), item),
        Listed::Pair(first, second) => in_sets(parser, [first, second]),
        Listed::Sets => {}
    }
    if let Some(policy) = parser.option("loss-policy") {
        parser.set(root, "loss-policy", policy);
    }
    Ok(())
}

/// Two resources of a ticket, which has no attribute for the second: sets by role.
fn in_sets(parser: &mut Parser<'_>, items: [Item; 2]) {
    let root = parser.root();
    let mut last: Option<(Option<String>, xml::NodeId)> = None;
    for item in items {
        let set = match &last {
            Some((role, set)) if *role == item.detail => *set,
            _ => parser.child(root, "resource_set"),
        };
        if let Some(role) = &item.detail {
            parser.set(set, "role", role);
        }
        let reference = parser.child(set, "resource_ref");
        parser.set(reference, "id", &item.resource);
        last = Some((item.detail, set));
    }
}

fn pair(parser: &mut Parser<'_>, names: [(&str, &str); 2], items: [Item; 2]) {
    for (names, item) in names.into_iter().zip(items) {
        resource(parser, names, item);
    }
}

fn resource(parser: &mut Parser<'_>, (name, detail): (&str, &str), item: Item) {
    let root = parser.root();
    parser.set(root, name, &item.resource);
    if let Some(told) = item.detail {
        parser.set(root, detail, &told);
    }
}

fn two_wanted(parser: &Parser<'_>, item: &Item) -> Fault {
    let place = parser.words.iter().find(|word: &&Word| word.text.starts_with(&item.resource));
    let place = place.map_or_else(|| parser.here(), |word| word.place);
    Fault::new(place, format!("at least two resources are expected; found only '{}'", item.resource))
}
