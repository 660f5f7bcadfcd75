//! The links of floating addresses. As for `status`, an address is down while its node's link has no carrier.

use std::collections::BTreeSet;

use cib::client_link::{DOWN, LOSS_DELAY};

use super::Reader;
use crate::incidents::copies::{Copy, End};
use crate::incidents::{Kind, words};

/// A report of a link can be so many milliseconds later than its damping alone explains.
const REPORT: u64 = 500;

/// A time in which the link of an address had no carrier on a node.
pub(super) struct LostLink {
    address: String,
    node: String,
    from_ms: u64,
    to_ms: Option<u64>,
    incident: usize,
}

impl Reader<'_> {
    /// Takes a value of a link's attribute. False if it belongs to no loss on record.
    pub(super) fn link(&mut self, address: &str, node: &str, value: &str) -> bool {
        let last = self.lost_links.iter().rposition(|it| it.address == address && it.node == node);
        let is_lost = last.is_some_and(|it| self.lost_links[it].to_ms.is_none());
        let index = match last {
            _ if value == DOWN && !is_lost => self.lose_link(address, node),
            Some(last) => self.lost_links[last].incident,
            None => return false,
        };
        if let Some(last) = last.filter(|_| is_lost && value != DOWN) {
            self.lost_links[last].to_ms = Some(self.now);
            self.step(index, &format!("the link of {address} has a carrier again on {node}"), false);
        }
        self.affect(index, address);
        true
    }

    /// Links that fail together have a common cause, such as a switch.
    fn lose_link(&mut self, address: &str, node: &str) -> usize {
        let (now, (address, node)) = (self.now, (address.to_owned(), node.to_owned()));
        let is_together = |it: &&LostLink| it.to_ms.is_none() && now - it.from_ms <= LOSS_DELAY + REPORT;
        let known = self.lost_links.iter().rfind(is_together).map(|it| it.incident);
        let incident = known.unwrap_or_else(|| self.begin(Kind::Attribute, "", [&*address], None));
        self.causes[incident].nodes.insert(node.clone());
        self.lost_links.push(LostLink { address, node, from_ms: now, to_ms: None, incident });
        let own = self.lost_links.iter().rev().take_while(|it| it.incident == incident);
        let addresses = words::list(BTreeSet::from_iter(own.map(|it| &it.address)));
        let cause = &mut self.causes[incident];
        let nodes = words::list(&cause.nodes);
        cause.incident.cause = format!("the link of {addresses} lost its carrier on {nodes}");
        cause.incident.prevention = vec![format!("Check the cable and the switch port of {nodes}")];
        cause.incident.failure = true;
        incident
    }

    /// A daemon that starts reports a missing carrier again.
    pub(super) fn forget_links(&mut self, node: &str) {
        for link in self.lost_links.iter_mut().filter(|it| it.node == node) {
            link.to_ms.get_or_insert(self.now);
        }
    }
}

/// The parts of a resource's copies in which they had a carrier. `losses` are sorted by time.
pub(super) fn reachable<'r>(id: &str, copies: Vec<Copy<'r>>, losses: &[LostLink]) -> Vec<Copy<'r>> {
    let losses = Vec::from_iter(losses.iter().filter(|it| it.address == id));
    let mut parts = Vec::new();
    for copy in copies {
        let (node, end) = (copy.node, copy.end.map_or(u64::MAX, |it| it.noticed));
        let mut rest = Some(copy);
        for loss in losses.iter().filter(|it| it.node == node && it.from_ms <= end) {
            let back = loss.to_ms.unwrap_or(u64::MAX);
            let Some(copy) = rest.take_if(|it| it.since < back) else { continue };
            if copy.since <= loss.from_ms {
                let seen = Some(loss.from_ms.saturating_sub(LOSS_DELAY + REPORT).max(copy.since));
                let mut before = copy.clone();
                before.end =
                    Some(End { last_checked: seen, ..End::certain(seen, loss.from_ms, Some(loss.incident)) });
                parts.push(before);
            }
            let mut after = copy;
            (after.earliest, after.since) = (back.saturating_sub(REPORT), back);
            rest = (back < end).then_some(after);
        }
        parts.extend(rest);
    }
    parts
}
