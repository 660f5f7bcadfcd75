//! Sets of name/value pairs: parameters, meta attributes, properties.

use xml::NodeId;

use super::{Parsed, Parser, Target, checked_id, rules, score};
use crate::{Fault, Word};

/// One set: `[$id=ID] [SCORE:] {rule …} {NAME=VALUE}`, up to a keyword that begins something else.
pub(super) fn set(parser: &mut Parser<'_>, parent: NodeId, tag: &str, ends: &[&str]) -> Parsed<NodeId> {
    let set = parser.child(parent, tag);
    fill(parser, set, ends)?;
    Ok(set)
}

pub(super) fn fill(parser: &mut Parser<'_>, set: NodeId, ends: &[&str]) -> Parsed<()> {
    reference(parser, set)?;
    if let Some(value) = parser.peek().and_then(Word::label).and_then(score) {
        parser.take();
        parser.set(set, "score", &value);
    }
    while parser.keyword("rule") {
        rules::rule(parser, set)?;
    }
    while let Some(word) = parser.take_if(|word| !ends.iter().any(|end| word.is(end))) {
        pair(parser, set, word)?;
    }
    Ok(())
}

/// `$id=ID` and `$id-ref=ID` in front of a set.
pub(super) fn reference(parser: &mut Parser<'_>, set: NodeId) -> Parsed<()> {
    for (option, attribute) in [("$id", "id"), ("$id-ref", "id-ref")] {
        if let Some(id) = parser.option(option) {
            parser.set(set, attribute, id);
        }
    }
    Ok(())
}

/// `NAME=VALUE`, `NAME`, `$ID:NAME=VALUE`, `$NAME=VALUE`, `@ID[:NAME]`.
fn pair(parser: &mut Parser<'_>, set: NodeId, word: &Word) -> Parsed<()> {
    if matches!(word.text.as_str(), "{" | "}" | "(" | ")" | "[" | "]" | "and" | "or") {
        return Err(Fault::new(word.place, format!("'{}' is not expected here", word.text)));
    }
    if let Some(reference) = word.text.strip_prefix('@') {
        let (id, name) = reference.split_once(':').map_or((reference, None), |(id, name)| (id, Some(name)));
        let pair = parser.child(set, "nvpair");
        parser.set(pair, "id-ref", id);
        if let Some(name) = name {
            parser.set(pair, "name", name);
        }
        return Ok(());
    }
    let (name, value) = match word.text.split_once('=') {
        Some(("", _)) => return Err(Fault::new(word.place, "a name is expected before '='")),
        Some((name, value)) => (name, Some(value)),
        None => (word.text.as_str(), None),
    };
    let (id, name) = match name.strip_prefix('$') {
        Some(named) => named.split_once(':').map_or((Some(named), named), |(id, name)| (Some(id), name)),
        None => (None, name),
    };
    let pair = parser.child(set, "nvpair");
    if let Some(id) = id {
        parser.set(pair, "id", id);
    }
    parser.set(pair, "name", name);
    if let Some(value) = value {
        parser.set(pair, "value", value);
    }
    Ok(())
}

/// The id that settings and nodes may have in front: `ID:` or `$id=ID`.
pub(super) fn leading_id(parser: &mut Parser<'_>, is_id: impl Fn(&str) -> bool) -> Parsed<Option<String>> {
    if let Some(id) = parser.option("$id") {
        return Ok(Some(id.to_owned()));
    }
    match parser.take_if(|word| word.label().is_some_and(&is_id)) {
        Some(word) => checked_id(word).map(|id| Some(id.trim_end_matches(':').to_owned())),
        None => Ok(None),
    }
}

pub(super) fn property(parser: &mut Parser<'_>) -> Parsed<()> {
    settings(parser, "cluster_property_set")
}

pub(super) fn defaults(parser: &mut Parser<'_>) -> Parsed<()> {
    settings(parser, "meta_attributes")
}

fn settings(parser: &mut Parser<'_>, tag: &str) -> Parsed<()> {
    parser.target = Target::Settings;
    let root = parser.root();
    parser.element.set_name(root, tag);
    if let Some(id) = leading_id(parser, |label| score(label).is_none())? {
        parser.set(root, "id", &id);
    }
    fill(parser, root, &[])
}
