//! Roles had other names: which ones a configuration takes is a matter of its schema.

use xml::{Document, NodeId};

use super::Note;

/// Older names and those of today.
const NAMES: [(&str, &str); 2] = [("Master", "Promoted"), ("Slave", "Unpromoted")];

/// Attributes that hold a role.
const ATTRIBUTES: [&str; 3] = ["role", "rsc-role", "with-rsc-role"];

/// Writes the roles below `element` as the schema of `document` spells them. Schemas that take both names get what was
/// typed.
pub(super) fn settle(document: &Document, element: &mut Document, notes: &mut Vec<Note>) {
    let (from_old, old_words) = match schema(document) {
        Some(version) if version < (3, 7) => (false, "since the schema is an older one"),
        Some(version) if version >= (4, 0) => (true, ""),
        _ => return,
    };
    if from_old {
        master_to_clone(element);
    }
    let elements: Vec<NodeId> = element.subtree(element.root()).collect();
    for one in elements {
        for name in ATTRIBUTES {
            let Some(role) = element.attribute(one, name).map(str::to_owned) else { continue };
            let other = NAMES.iter().find_map(|(old, new)| match from_old {
                true => (*old == role).then_some(*new),
                false => (*new == role).then_some(*old),
            });
            if let Some(other) = other {
                let words = if from_old { "Convert deprecated" } else { "Convert" };
                notes.push(Note(
                    format!("{words} \"{role}\" to \"{other}\" {old_words}").trim_end().to_owned(),
                ));
                element.set_attribute(one, name, other);
            }
        }
    }
}

/// Since schema 4.0, `ms` can only be written as a promotable clone.
fn master_to_clone(element: &mut Document) {
    let root = element.root();
    if element.name(root) != "master" {
        return;
    }
    element.set_name(root, "clone");
    if element.descendants(root).any(|it| element.attribute(it, "name") == Some("promotable")) {
        return;
    }
    let sets = element.root_element().children_named("meta_attributes");
    let plain =
        sets.filter(|it| it.child("rule").is_none() && it.attr("id-ref").is_none()).map(|it| it.id()).next();
    let set = plain.unwrap_or_else(|| element.append_element(root, "meta_attributes"));
    let pair = element.append_element(set, "nvpair");
    element.set_attribute(pair, "name", "promotable");
    element.set_attribute(pair, "value", "true");
}

pub(super) fn schema(document: &Document) -> Option<(u32, u32)> {
    let name = document.attribute(document.root(), "validate-with")?;
    let (major, minor) = name.strip_prefix("pacemaker-")?.split_once('.')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}
