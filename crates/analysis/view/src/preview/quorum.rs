//! Whether quorum outlasts the nodes that a preview takes away.

use std::collections::BTreeSet;

use quorum::{Outlook, Votes};
use serde::{Deserialize, Serialize};
use xml::Document;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Quorum {
    /// The cluster nodes that were members at the beginning; none without quorum.
    members: BTreeSet<String>,
    pub votes: Votes,
    lost: BTreeSet<String>,
}

impl Quorum {
    /// A CIB does not have Corosync's settings, so this assumes the usual ones.
    pub fn of(document: &Document) -> Quorum {
        let has_quorum = cib::value::is_true(document.attribute(document.root(), "have-quorum"));
        let members = if has_quorum { members(document) } else { BTreeSet::new() };
        let nodes =
            document.child(document.root(), "configuration").and_then(|it| document.child(it, "nodes"));
        let nodes = nodes.into_iter().flat_map(|it| document.children(it));
        let all = nodes.filter(|it| document.attribute(*it, "type") != Some("remote")).count();
        Quorum {
            votes: Votes::assumed(members.iter().map(String::as_str), all),
            members,
            lost: BTreeSet::new(),
        }
    }

    /// Counts the members again, and writes a loss of quorum into the CIB.
    pub fn update(&mut self, document: &mut Document) {
        self.lost = &self.members - &members(document);
        if self.is_lost() {
            document.set_attribute(document.root(), "have-quorum", "0");
            document.set_attribute(document.root(), "no-quorum-panic", "1");
        }
    }

    fn outlook(&self) -> Outlook {
        if self.lost.is_empty() {
            Outlook::Kept
        } else {
            self.votes.after_losing(self.lost.iter().map(String::as_str))
        }
    }

    pub fn is_lost(&self) -> bool {
        !self.outlook().is_kept()
    }

    pub fn is_uncertain(&self) -> bool {
        self.lost.len() < self.members.len() && matches!(self.outlook(), Outlook::Unknown { .. })
    }
}

fn members(document: &Document) -> BTreeSet<String> {
    let states = document.child(document.root(), "status").into_iter().flat_map(|it| document.children(it));
    let member = |state| {
        let it = |name| document.attribute(state, name);
        // `in_ccm` is a boolean or a time
        let is_member = cib::value::parse_boolean(it("in_ccm")?) != Some(false);
        it("uname")
            .or(it("id"))
            .filter(|_| is_member && !cib::value::is_true(it("remote_node")))
            .map(str::to_owned)
    };
    states.filter_map(member).collect()
}
