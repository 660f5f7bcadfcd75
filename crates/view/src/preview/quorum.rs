//! Whether quorum outlasts the nodes that a preview takes away.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use xml::Document;

/// How many of the present members the cluster can lose.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spare {
    /// What the preview goes by.
    pub nodes: usize,
    /// From this number of lost nodes on, the preview may be wrong about quorum.
    pub uncertain_from: Option<usize>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Quorum {
    /// Ids of the cluster nodes that were members at the beginning; none without quorum.
    members: BTreeSet<String>,
    pub spare: Spare,
    lost: usize,
}

impl Quorum {
    /// A CIB does not have Corosync's settings, so this assumes the usual ones: a majority, or one of two nodes.
    pub fn of(document: &Document) -> Quorum {
        let has_quorum = cib::value::is_true(document.attribute(document.root(), "have-quorum"));
        let members = if has_quorum { members(document) } else { BTreeSet::new() };
        let nodes =
            document.child(document.root(), "configuration").and_then(|it| document.child(it, "nodes"));
        let nodes = nodes.into_iter().flat_map(|it| document.children(it));
        let all = nodes.filter(|it| document.attribute(*it, "type") != Some("remote")).count();
        let certain = members.len().saturating_sub(all / 2 + 1);
        let nodes = if all == 2 { members.len().saturating_sub(1) } else { certain };
        Quorum { members, spare: Spare { nodes, uncertain_from: Some(certain + 1) }, lost: 0 }
    }

    /// Counts the members again, and writes a loss of quorum into the CIB.
    pub fn update(&mut self, document: &mut Document) {
        self.lost = self.members.difference(&members(document)).count();
        if self.is_lost() {
            document.set_attribute(document.root(), "have-quorum", "0");
            document.set_attribute(document.root(), "no-quorum-panic", "1");
        }
    }

    pub fn is_lost(&self) -> bool {
        self.lost > self.spare.nodes
    }

    pub fn is_uncertain(&self) -> bool {
        self.lost < self.members.len() && self.spare.uncertain_from.is_some_and(|from| self.lost >= from)
    }
}

fn members(document: &Document) -> BTreeSet<String> {
    let states = document.child(document.root(), "status").into_iter().flat_map(|it| document.children(it));
    let member = |state| {
        let it = |name| document.attribute(state, name);
        // `in_ccm` is a boolean or a time
        let is_member = cib::value::parse_boolean(it("in_ccm")?) != Some(false);
        it("id").filter(|_| is_member && !cib::value::is_true(it("remote_node"))).map(str::to_owned)
    };
    states.filter_map(member).collect()
}
