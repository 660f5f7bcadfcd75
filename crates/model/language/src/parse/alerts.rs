//! `alert`: a program that is told what happens, and to whom it tells it.

use xml::NodeId;

use super::attributes::set;
use super::{Parsed, Parser};
use crate::{Fault, Word};

const PARTS: [&str; 6] = ["attributes", "meta", "select", "to", "}", "{"];

/// `alert ID PATH {attributes … | meta … | select … | to …}`.
pub(super) fn alert(parser: &mut Parser<'_>) -> Parsed<()> {
    parser.id()?;
    let root = parser.root();
    let path = parser.expect("the path of a program")?;
    parser.set(root, "path", &path.text);
    while let Some(word) = parser.peek() {
        if let Some(description) = parser.option("description") {
            parser.set(root, "description", description);
        } else if !sets(parser, root)? {
            if parser.keyword("select") {
                select(parser, root)?;
            } else if parser.keyword("to") {
                recipient(parser, root)?;
            } else {
                let wanted = "attributes, meta, select or to is expected here, not";
                return Err(Fault::new(word.place, format!("{wanted} '{}'", word.text)));
            }
        }
    }
    Ok(())
}

/// `attributes …` or `meta …`, if one of them comes next.
fn sets(parser: &mut Parser<'_>, parent: NodeId) -> Parsed<bool> {
    for (keyword, tag) in [("attributes", "instance_attributes"), ("meta", "meta_attributes")] {
        if parser.keyword(keyword) {
            set(parser, parent, tag, &PARTS)?;
            return Ok(true);
        }
    }
    Ok(false)
}

fn select(parser: &mut Parser<'_>, root: NodeId) -> Parsed<()> {
    let select = parser.child(root, "select");
    let kind =
        |word: &Word| ["nodes", "fencing", "resources", "attributes"].into_iter().find(|kind| word.is(kind));
    while let Some(kind) = parser.take_if(|word| kind(word).is_some()).and_then(kind) {
        let chosen = parser.child(select, &format!("select_{kind}"));
        if kind == "attributes" && parser.keyword("{") {
            while let Some(name) = parser.take_if(|word| !word.is("}")) {
                let attribute = parser.child(chosen, "attribute");
                parser.set(attribute, "name", &name.text);
            }
            closed(parser)?;
        }
    }
    if parser.element.children(select).next().is_none() {
        return Err(Fault::new(parser.here(), "nodes, fencing, resources or attributes is expected here"));
    }
    Ok(())
}

/// `to RECIPIENT [attributes …] [meta …]`; in braces if sets of the alert follow.
fn recipient(parser: &mut Parser<'_>, root: NodeId) -> Parsed<()> {
    let braced = parser.keyword("{");
    let value = parser.expect("a recipient")?;
    let recipient = parser.child(root, "recipient");
    parser.set(recipient, "value", &value.text);
    if let Some(description) = parser.option("description") {
        parser.set(recipient, "description", description);
    }
    while sets(parser, recipient)? {}
    if braced { closed(parser) } else { Ok(()) }
}

fn closed(parser: &mut Parser<'_>) -> Parsed<()> {
    if parser.keyword("}") { Ok(()) } else { Err(Fault::new(parser.here(), "'}' is expected here")) }
}
