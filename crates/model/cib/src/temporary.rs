//! Location constraints that last until the cluster has settled (rule 5d.3). The DC removes them, so a move leaves
//! nothing behind even if the command or its host dies. They are ordinary constraints, marked by their id.

use xml::{Document, NodeId};

use crate::Edit;

/// The start of their ids.
pub const PREFIX: &str = "cli-moving-";

/// The temporary constraints of a CIB.
pub fn constraints(cib: &Document) -> Vec<NodeId> {
    let section = cib.root_element().child("configuration").and_then(|it| it.child("constraints"));
    let locations = section.into_iter().flat_map(|it| it.children_named("rsc_location"));
    locations.filter(|it| it.attr("id").is_some_and(|id| id.starts_with(PREFIX))).map(|it| it.id()).collect()
}

/// The edit that removes those that are there now, and none that are added while it is on its way.
pub fn removal(cib: &Document) -> Option<Edit> {
    let delete = |constraint| {
        let id = xml::escape_attribute(cib.attribute(constraint, "id").unwrap_or_default());
        Edit::Delete { scope: Some("constraints".to_owned()), xml: format!("<rsc_location id=\"{id}\"/>") }
    };
    let edits: Vec<Edit> = constraints(cib).into_iter().map(delete).collect();
    (!edits.is_empty()).then_some(Edit::Transaction(edits))
}
