//! A ticket is held by one site. The arbiter hands it to another site once this one has acknowledged its revocation, so from then
//! on no partition with quorum may have it until it is granted anew.

use cluster::{NodeId, Phase, RequestId, ViewId};

use crate::world::World;

/// What the arbiter knows.
#[derive(Clone, Debug, Default)]
pub struct Ticket {
    grants: Vec<RequestId>,
    /// A revocation that was asked for, where and in which view.
    asked: Option<(RequestId, NodeId, ViewId)>,
    /// Since this view another site has it.
    elsewhere_since: Option<ViewId>,
}

impl World {
    /// Notes that a node was asked to grant or revoke the ticket.
    pub fn watch_ticket(&mut self, name: &str, granted: bool, request: RequestId) {
        let asked = self.host(name).node.as_ref().map(|node| (request, self.id(name), node.status().view.id));
        let ticket = &mut self.watch.ticket;
        ticket.grants.retain(|grant| !self.replies.contains_key(grant));
        if granted {
            ticket.grants.push(request);
            ticket.elsewhere_since = None;
        }
        // each of two nodes may have quorum without the other
        ticket.asked = asked.filter(|_| ticket.grants.is_empty() && self.hosts.len() > 2);
    }

    /// Looks whether the revocation was acknowledged by a cluster that is still together.
    pub fn settle_ticket(&mut self) {
        let Some((request, node, view)) = self.watch.ticket.asked.take() else { return };
        if self.replies.contains_key(&request) && self.is_still_together(node, view) && self.bus.is_idle() {
            self.watch.ticket.elsewhere_since = Some(view);
        }
    }
}

pub fn ticket_stays_revoked(world: &World) -> Result<(), String> {
    let Some(since) = world.watch.ticket.elsewhere_since else { return Ok(()) };
    for node in world.hosts.values().filter_map(|host| host.node.as_ref()) {
        let status = node.status();
        let decides = status.phase == Phase::Joined && status.view.quorate && status.view.id >= since;
        if decides
            && node.dc() == Some(&status.name)
            && node.cib().status.tickets.iter().any(|ticket| ticket.granted)
        {
            return Err(format!("{} holds a ticket that was revoked", status.name));
        }
    }
    Ok(())
}
