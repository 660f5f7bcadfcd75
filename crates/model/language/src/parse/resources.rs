//! `primitive`, `rsc_template`, `group`, `clone`, `ms`, `bundle`, `monitor`.

use xml::NodeId;

use super::attributes::{fill, reference, set};
use super::{Parsed, Parser, Target, checked_id, sets};
use crate::{Fault, Word};

/// Keywords that begin a part of a primitive.
const PARTS: [&str; 5] = ["params", "meta", "utilization", "operations", "op"];

/// Attributes of an operation itself; others are parameters of its run (rule 5e.3.1).
const OPERATION_ATTRIBUTES: [&str; 11] = [
    "id",
    "interval",
    "timeout",
    "start-delay",
    "interval-origin",
    "on-fail",
    "enabled",
    "role",
    "record-pending",
    "description",
    "name",
];

/// `primitive ID AGENT …`.
pub(super) fn primitive(parser: &mut Parser<'_>) -> Parsed<()> {
    parser.id()?;
    match parser.take_if(|word| word.text.starts_with('@')) {
        Some(template) => {
            let root = parser.root();
            parser.set(root, "template", template.text.trim_start_matches('@'));
        }
        None => agent(parser)?,
    }
    body(parser)
}

pub(super) fn template(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.element.set_name(root, "template");
    parser.id()?;
    agent(parser)?;
    body(parser)
}

/// `CLASS:PROVIDER:TYPE`, `CLASS:TYPE` or `TYPE`.
fn agent(parser: &mut Parser<'_>) -> Parsed<()> {
    let word = parser.expect("an agent such as ocf:heartbeat:IPaddr2")?;
    let parts: Vec<&str> = word.text.split(':').collect();
    let (class, provider, kind) = match parts[..] {
        ["ocf", provider, kind] => ("ocf".to_owned(), Some(provider.to_owned()), kind),
        [class @ ("systemd" | "service"), unit, ..] if unit.contains('@') => {
            (class.to_owned(), None, &word.text[class.len() + 1..])
        }
        [_, _, _] => return Err(Fault::new(word.place, "only agents of the class ocf have a provider")),
        [class, kind] => (class.to_owned(), None, kind),
        [kind] => {
            let (class, provider) =
                parser.agents.find(kind).unwrap_or_else(|| ("ocf".to_owned(), Some("heartbeat".to_owned())));
            (class, provider, kind)
        }
        _ => ("".to_owned(), None, ""),
    };
    if class.is_empty() || kind.is_empty() || word.text.contains('=') {
        let wanted = "an agent is CLASS:PROVIDER:TYPE, CLASS:TYPE or TYPE, not";
        return Err(Fault::new(word.place, format!("{wanted} '{}'", word.text)));
    }
    let root = parser.root();
    parser.set(root, "class", &class);
    if let Some(provider) = provider {
        parser.set(root, "provider", &provider);
    }
    parser.set(root, "type", kind);
    Ok(())
}

fn body(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    let mut operations = None;
    while let Some(word) = parser.peek() {
        if let Some(description) = parser.option("description") {
            parser.set(root, "description", description);
        } else if parser.keyword("params") {
            set(parser, root, "instance_attributes", &PARTS)?;
        } else if parser.keyword("meta") {
            set(parser, root, "meta_attributes", &PARTS)?;
        } else if parser.keyword("utilization") {
            set(parser, root, "utilization", &PARTS)?;
        } else if parser.keyword("operations") {
            let list = operations_of(parser, &mut operations);
            reference(parser, list)?;
        } else if parser.keyword("op") {
            let list = operations_of(parser, &mut operations);
            operation(parser, list)?;
        } else if word.text.contains('=') || word.text.starts_with(['$', '@']) {
            set(parser, root, "instance_attributes", &PARTS)?;
        } else {
            let wanted = "params, meta, utilization, operations, op or NAME=VALUE is expected here, not";
            return Err(Fault::new(word.place, format!("{wanted} '{}'", word.text)));
        }
    }
    Ok(())
}

fn operations_of(parser: &mut Parser<'_>, operations: &mut Option<NodeId>) -> NodeId {
    let root = parser.root();
    *operations.get_or_insert_with(|| parser.child(root, "operations"))
}

/// `op NAME {NAME=VALUE} [op_params …] [op_meta …]`.
fn operation(parser: &mut Parser<'_>, list: NodeId) -> Parsed<()> {
    const ENDS: [&str; 7] = ["params", "meta", "utilization", "operations", "op", "op_params", "op_meta"];
    let name = parser.expect("the name of an operation, such as monitor")?;
    if name.text.contains('=') {
        return Err(Fault::new(
            name.place,
            format!("the name of an operation is expected before '{}'", name.text),
        ));
    }
    let operation = parser.child(list, "op");
    parser.set(operation, "name", &name.text);
    let is_own = |word: &Word| !ENDS.iter().any(|end| word.is(end)) && word.assignment().is_some();
    let mut parameters = None;
    while let Some(word) = parser.take_if(is_own) {
        let Some((name, value)) = word.assignment() else { continue };
        if OPERATION_ATTRIBUTES.contains(&name.trim_start_matches('$')) {
            parser.set(operation, name.trim_start_matches('$'), value);
        } else {
            let set = *parameters.get_or_insert_with(|| parser.child(operation, "instance_attributes"));
            let pair = parser.child(set, "nvpair");
            parser.set(pair, "name", name);
            parser.set(pair, "value", value);
        }
    }
    loop {
        if parser.keyword("op_params") {
            // a set with an id, score or rule stays apart from the operation's other parameters
            let is_plain =
                parser.peek().is_some_and(|it| it.assignment().is_some() && !it.text.starts_with('$'));
            match parameters.take().filter(|_| is_plain) {
                Some(parameters) => fill(parser, parameters, &ENDS)?,
                None => _ = set(parser, operation, "instance_attributes", &ENDS)?,
            }
        } else if parser.keyword("op_meta") {
            set(parser, operation, "meta_attributes", &ENDS)?;
        } else {
            break;
        }
    }
    if parser.element.attribute(operation, "interval").is_none() {
        parser.set(operation, "interval", "0");
    }
    Ok(())
}

/// `monitor RSC[:ROLE] INTERVAL[:TIMEOUT]`.
pub(super) fn monitor(parser: &mut Parser<'_>) -> Parsed<()> {
    parser.target = Target::Operation;
    let word = parser.expect("a resource")?;
    let item = sets::item(word, "role")?;
    let times = parser.expect("an interval such as 10s, or 10s:30s with the timeout")?;
    let root = parser.root();
    parser.element.set_name(root, "op");
    parser.set(root, "name", "monitor");
    let (interval, timeout) = times
        .text
        .split_once(':')
        .map_or((times.text.as_str(), None), |(interval, timeout)| (interval, Some(timeout)));
    if let Some(role) = &item.detail {
        parser.set(root, "role", role);
    }
    parser.set(root, "interval", interval);
    if let Some(timeout) = timeout {
        parser.set(root, "timeout", timeout);
    }
    parser.members.push(Word { text: item.resource, ..word.clone() });
    Ok(())
}

pub(super) fn group(parser: &mut Parser<'_>) -> Parsed<()> {
    parser.id()?;
    let is_member = |word: &Word| !word.is("meta") && !word.is("params") && word.assignment().is_none();
    while let Some(member) = parser.take_if(is_member) {
        checked_id(member)?;
        if parser.members.iter().any(|other| other.text == member.text) {
            let group = parser.element.attribute(parser.root(), "id").unwrap_or_default();
            let message = format!("child {} listed more than once in group {group}", member.text);
            return Err(Fault::new(parser.here(), message));
        }
        parser.members.push(member.clone());
    }
    if parser.members.is_empty() {
        return Err(Fault::new(parser.here(), "a resource is expected here"));
    }
    container_body(parser)
}

pub(super) fn clone(parser: &mut Parser<'_>) -> Parsed<()> {
    parser.id()?;
    let member = parser.expect("the resource to clone")?;
    checked_id(member)?;
    parser.members.push(member.clone());
    container_body(parser)
}

pub(super) fn promotable(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.element.set_name(root, "master");
    clone(parser)
}

fn container_body(parser: &mut Parser<'_>) -> Parsed<()> {
    const ENDS: [&str; 2] = ["meta", "params"];
    let root = parser.root();
    while let Some(word) = parser.peek() {
        if let Some(description) = parser.option("description") {
            parser.set(root, "description", description);
        } else if parser.keyword("meta") || word.assignment().is_some() {
            set(parser, root, "meta_attributes", &ENDS)?;
        } else if parser.keyword("params") {
            set(parser, root, "instance_attributes", &ENDS)?;
        } else {
            return Err(Fault::new(
                word.place,
                format!("meta or params is expected here, not '{}'", word.text),
            ));
        }
    }
    Ok(())
}

/// `bundle ID (docker|podman|rkt) … [network …] [storage …] [meta …] [primitive RSC]`.
pub(super) fn bundle(parser: &mut Parser<'_>) -> Parsed<()> {
    const ENDS: [&str; 4] = ["network", "storage", "meta", "primitive"];
    const ENGINES: [&str; 3] = ["docker", "podman", "rkt"];
    parser.id()?;
    let root = parser.root();
    while let Some(word) = parser.peek() {
        if let Some(engine) = ENGINES.into_iter().find(|known| word.is(known)) {
            parser.take();
            let container = parser.child(root, engine);
            assign(parser, container);
        } else if let Some(description) = parser.option("description") {
            parser.set(root, "description", description);
        } else if parser.keyword("network") {
            mappings(parser, root, "network", "port-mapping");
        } else if parser.keyword("storage") {
            mappings(parser, root, "storage", "storage-mapping");
        } else if parser.keyword("meta") {
            set(parser, root, "meta_attributes", &ENDS)?;
        } else if parser.keyword("primitive") {
            let member = parser.expect("the resource inside")?;
            parser.members.push(member.clone());
        } else {
            let wanted = "docker, podman, rkt, network, storage, meta or primitive is expected here, not";
            return Err(Fault::new(word.place, format!("{wanted} '{}'", word.text)));
        }
    }
    let has_engine = parser.element.children(root).any(|child| ENGINES.contains(&parser.element.name(child)));
    if has_engine { Ok(()) } else { Err(Fault::new(parser.here(), "docker, podman or rkt is expected here")) }
}

/// Attributes of the element itself.
fn assign(parser: &mut Parser<'_>, element: NodeId) {
    while let Some((name, value)) =
        parser.take_if(|word| word.assignment().is_some()).and_then(Word::assignment)
    {
        parser.set(element, name, value);
    }
}

fn mappings(parser: &mut Parser<'_>, root: NodeId, tag: &str, mapping: &str) {
    let part = parser.child(root, tag);
    assign(parser, part);
    while parser.keyword(mapping) {
        let element = parser.child(part, mapping);
        assign(parser, element);
    }
}
