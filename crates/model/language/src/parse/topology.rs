//! `node`, `tag`, `fencing_topology`.

use super::attributes::{leading_id, set};
use super::{Parsed, Parser, Target, checked_id};
use crate::{Fault, Word};

/// `node [ID:] UNAME[:TYPE] [description=…] {attributes … | utilization …}`.
pub(super) fn node(parser: &mut Parser<'_>) -> Parsed<()> {
    const ENDS: [&str; 2] = ["attributes", "utilization"];
    let root = parser.root();
    if let Some(id) = leading_id(parser, |_| true)? {
        parser.set(root, "id", &id);
    }
    let word = parser.expect("the node's name")?;
    let (name, kind) =
        word.text.rsplit_once(':').map_or((word.text.as_str(), None), |(name, kind)| (name, Some(kind)));
    parser.set(root, "uname", name);
    if let Some(kind) = kind {
        if !["member", "remote", "normal", "ping"].contains(&kind) {
            return Err(Fault::new(
                word.place,
                format!("'{kind}' is not a node type: expected member or remote"),
            ));
        }
        parser.set(root, "type", kind);
    }
    while let Some(word) = parser.peek() {
        if let Some(description) = parser.option("description") {
            parser.set(root, "description", description);
        } else if parser.keyword("attributes") || word.assignment().is_some() {
            set(parser, root, "instance_attributes", &ENDS)?;
        } else if parser.keyword("utilization") {
            set(parser, root, "utilization", &ENDS)?;
        } else {
            let wanted = "attributes or utilization is expected here, not";
            return Err(Fault::new(word.place, format!("{wanted} '{}'", word.text)));
        }
    }
    Ok(())
}

/// `tag ID[:] RSC…`.
pub(super) fn tag(parser: &mut Parser<'_>) -> Parsed<()> {
    let word = parser.expect("the id of this tag")?;
    let root = parser.root();
    let id = Word { text: word.text.trim_end_matches(':').to_owned(), ..word.clone() };
    parser.set(root, "id", super::own_id(&id)?);
    parser.take_if(|word| word.text == ":");
    let mut count = 0;
    while let Some(resource) = parser.take() {
        let reference = parser.child(root, "obj_ref");
        parser.set(reference, "id", checked_id(resource)?);
        count += 1;
    }
    if count == 0 { Err(Fault::new(parser.here(), "a resource is expected here")) } else { Ok(()) }
}

/// Whose levels follow.
#[derive(Clone)]
struct Fenced {
    attributes: Vec<(&'static str, String)>,
}

/// `fencing_topology [NODE: | pattern:RE | attr:NAME=VALUE] DEVICE[,DEVICE]…`: a blank begins the next level. Without a
/// target the levels hold for every node, which [`crate::put`] fills in.
pub(super) fn fencing(parser: &mut Parser<'_>) -> Parsed<()> {
    parser.target = Target::Section;
    let root = parser.root();
    parser.element.set_name(root, "fencing-topology");
    let mut target: Option<Fenced> = None;
    let mut index = 0;
    while let Some(word) = parser.take() {
        if let Some(fenced) = fenced(word)? {
            (target, index) = (Some(fenced), 0);
            continue;
        }
        index += 1;
        let level = parser.child(root, "fencing-level");
        for (name, value) in target.iter().flat_map(|target| target.attributes.clone()) {
            parser.set(level, name, &value);
        }
        parser.set(level, "index", &index.to_string());
        parser.set(level, "devices", &word.text);
    }
    if parser.element.children(root).next().is_none() {
        return Err(Fault::new(parser.here(), "a fence device is expected here"));
    }
    Ok(())
}

fn fenced(word: &Word) -> Parsed<Option<Fenced>> {
    let attributes = if let Some(pattern) = word.text.strip_prefix("pattern:") {
        vec![("target-pattern", pattern.to_owned())]
    } else if let Some(pair) = word.text.strip_prefix("attr:") {
        let pair =
            pair.split_once('=').ok_or_else(|| Fault::new(word.place, "attr:NAME=VALUE is expected here"))?;
        vec![("target-attribute", pair.0.to_owned()), ("target-value", pair.1.to_owned())]
    } else if let Some(node) = word.label() {
        vec![("target", node.to_owned())]
    } else {
        return Ok(None);
    };
    Ok(Some(Fenced { attributes }))
}
