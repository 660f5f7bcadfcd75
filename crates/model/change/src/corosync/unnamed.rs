//! Files that do not name their nodes: a node list with only addresses, or none at all, as Corosync 2 allows.

use std::net::IpAddr;

use super::{Item, Member, Section};

impl Member {
    /// Whether it is known only by an IP address. Such a node has its host's name in the cluster.
    pub fn is_unnamed(&self) -> bool {
        self.name.parse::<IpAddr>().is_ok() && self.addresses.first() == Some(&self.name)
    }
}

impl Section {
    pub fn has_node_list(&self) -> bool {
        self.nodes().next().is_some()
    }

    /// For changes to the nodes.
    ///
    /// # Errors
    /// The file lists no nodes.
    pub fn require_node_list(&self) -> Result<(), String> {
        let text = "corosync.conf has no node list: add a 'nodelist' with each node's ring0_addr, name and current nodeid \
            ('crm_node -l'), run 'pcs cluster sync', and try again";
        if self.has_node_list() { Ok(()) } else { Err(text.to_owned()) }
    }

    /// Supplies the names that the node list lacks. Queries and edits then use them; the file's text does not change.
    pub fn identify(&mut self, name_of: impl Fn(&Member) -> Option<String>) {
        for node in self.nodes_mut().filter(|node| node.get("name").is_none()) {
            let member = node.member();
            let name = if member.is_unnamed() { name_of(&member) } else { None };
            node.items.extend(name.map(|name| Item::Identified(Member { name, ..member })));
        }
    }

    /// Supplies the members of a file without a node list, in the same way.
    pub fn identify_unlisted(&mut self, members: Vec<Member>) {
        self.items.extend(members.into_iter().map(Item::Identified));
    }

    pub(super) fn identified(&self) -> impl Iterator<Item = &Member> {
        self.items.iter().filter_map(|item| match item {
            Item::Identified(member) => Some(member),
            _ => None,
        })
    }

    /// The number of nodes. Without a node list, Corosync goes by `expected_votes`.
    pub(super) fn size(&self) -> usize {
        let expected = self.section("quorum").and_then(|it| it.get("expected_votes")?.parse::<usize>().ok());
        expected.filter(|_| !self.has_node_list()).unwrap_or_else(|| self.members().len())
    }
}
