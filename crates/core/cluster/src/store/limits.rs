//! Limits on what a request may lead to (rule 4.23.13). Within them, every node can parse the CIB, and the messages of a join
//! round fit into the messaging layer's 64 MiB.

use xml::{Document, NodeId, NodeKind};

use crate::attributes::Attributes;
use crate::{AttributeAction, AttributeUpdate, Refusal, RefusalCode, Request};

const MIB: usize = 1 << 20;

/// Of the CIB with its status.
const CIB_BYTES: usize = 40 * MIB;

/// Of one set of a resource's parameters or meta attributes. Linux passes no more to an agent.
const SET_BYTES: usize = 2 * MIB;

/// Of all transient attributes.
const ATTRIBUTES_BYTES: usize = 16 * MIB;

/// Of a request that consists of names.
const NAMES_BYTES: usize = 4096;

/// What a transient attribute or one of its values takes besides its text.
const ENTRY_BYTES: usize = 128;

/// Bytes of a text as XML inside JSON, at most.
pub(crate) fn encoded_size(text: &str) -> usize {
    encoded_bytes(text.as_bytes())
}

/// The most that the encoding adds to one byte.
const ESCAPE_BYTES: usize = 5;

fn encoded_bytes(text: &[u8]) -> usize {
    let extra = |byte: &u8| match byte {
        b'\\' => 1,
        b'"' | b'&' | b'<' | b'>' | ..b' ' => ESCAPE_BYTES,
        _ => 0,
    };
    text.len() + text.iter().map(extra).sum::<usize>()
}

fn refuse(what: &str, limit: &str) -> Result<(), Refusal> {
    let message = format!("the change is refused: it would exceed the limit on {what}, which is {limit}");
    Err(Refusal { code: RefusalCode::Invalid, message })
}

fn mebibytes(bytes: usize) -> String {
    format!("{} MiB", bytes / MIB)
}

/// The size of a document, and the largest of its parts.
#[derive(Default)]
struct Measure {
    bytes: usize,
    depth: usize,
    attributes: usize,
    set_bytes: usize,
}

impl Measure {
    /// `size`: of an attribute's value.
    fn of(document: &Document, size: impl Fn(&[u8]) -> usize) -> Measure {
        let names = Vec::from_iter(document.name_table().map(|name| name.len() + r#" =\"\""#.len()));
        let mut measure = Measure::default();
        measure.add(document, document.root(), 1, false, &|name, value| names[name] + size(value));
        measure
    }

    /// `is_for_agents`: agents get the attribute sets below this node.
    fn add(
        &mut self,
        document: &Document,
        node: NodeId,
        depth: usize,
        is_for_agents: bool,
        size: &impl Fn(usize, &[u8]) -> usize,
    ) {
        if document.kind(node) != NodeKind::Element {
            self.bytes += encoded_size(&document.text(node)) + "<!---->".len();
            return;
        }
        let (name, before, attributes) = (document.name(node), self.bytes, document.raw_attributes(node));
        (self.depth, self.attributes) = (self.depth.max(depth), self.attributes.max(attributes.len()));
        self.bytes += 2 * name.len() + "<></>".len();
        self.bytes += attributes.map(|(name, value)| size(name, value)).sum::<usize>();
        let is_for_agents = is_for_agents || matches!(name, "resources" | "rsc_defaults" | "op_defaults");
        document.nodes(node).for_each(|child| self.add(document, child, depth + 1, is_for_agents, size));
        if is_for_agents && matches!(name, "instance_attributes" | "meta_attributes") {
            self.set_bytes = self.set_bytes.max(self.bytes - before);
        }
    }
}

/// A CIB that exceeds a limit already may still be changed in any way that does not make it worse.
pub(crate) fn check_cib(before: &Document, after: &Document) -> Result<(), Refusal> {
    // most CIBs would fit even if each byte had to be escaped, so their values need not be read
    let (parser, mut new) = (xml::Limits::default(), Measure::of(after, |it| it.len() * (1 + ESCAPE_BYTES)));
    if new.bytes > CIB_BYTES || new.set_bytes > SET_BYTES {
        new = Measure::of(after, encoded_bytes);
    }
    let exceeds = |of: fn(&Measure) -> usize, limit: usize| {
        of(&new) > limit && of(&new) > of(&Measure::of(before, encoded_bytes))
    };
    if exceeds(|it| it.attributes, parser.attributes) {
        refuse("attributes of one element", &parser.attributes.to_string())
    } else if exceeds(|it| it.depth, parser.depth as usize) {
        refuse("nested elements", &parser.depth.to_string())
    } else if exceeds(|it| it.set_bytes, SET_BYTES) {
        refuse("the size of a resource's attribute set", &mebibytes(SET_BYTES))
    } else if exceeds(|it| it.bytes, CIB_BYTES) {
        refuse("the size of the CIB", &mebibytes(CIB_BYTES))
    } else {
        Ok(())
    }
}

/// A hello has a public value twice: as it is set, and as it is written.
fn value_size(node: &str, value: &str, is_private: bool) -> usize {
    (ENTRY_BYTES + node.len() + encoded_size(value)) * if is_private { 1 } else { 2 }
}

fn name_size(name: &str, set: Option<&str>) -> usize {
    ENTRY_BYTES + encoded_size(name) + set.map_or(0, encoded_size)
}

/// `updates`: without patterns.
pub(crate) fn check_attributes(
    table: &Attributes,
    node: &str,
    updates: &[AttributeUpdate],
) -> Result<(), Refusal> {
    let (mut added, mut removed) = (0, 0);
    for update in
        updates.iter().filter(|it| matches!(it.action, AttributeAction::Set(_) | AttributeAction::Dampening))
    {
        let known = table.is_private(&update.name);
        added += known.map_or_else(|| name_size(&update.name, update.set_id.as_deref()), |_| 0);
        if let AttributeAction::Set(value) = &update.action {
            let is_private = known.unwrap_or(update.private);
            added += value_size(node, value, is_private);
            removed += table.get(&update.name, node).map_or(0, |old| value_size(node, old, is_private));
        }
    }
    let size = || -> usize {
        let sizes = table.all().map(|(name, it)| {
            let values = it.values.iter().map(|(node, value)| value_size(node, value, it.private));
            name_size(name, it.set_id.as_deref()) + values.sum::<usize>()
        });
        sizes.sum()
    };
    if added > removed && size() + added - removed > ATTRIBUTES_BYTES {
        return refuse("the size of all transient node attributes", &mebibytes(ATTRIBUTES_BYTES));
    }
    Ok(())
}

/// Members remember the names in these requests, and send them in join rounds.
pub(crate) fn check_names(request: &Request) -> Result<(), Refusal> {
    let size = match request {
        Request::UpdateAttribute(it) => {
            it.name.len() + it.node.iter().chain(&it.set_id).map(String::len).sum::<usize>()
        }
        Request::Fence(it) => it.target.len() + it.action.as_str().len() + it.client.len(),
        _ => 0,
    };
    if size > NAMES_BYTES {
        refuse("the names in a request", &format!("{NAMES_BYTES} bytes"))
    } else {
        Ok(())
    }
}
