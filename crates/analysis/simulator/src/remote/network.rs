//! TCP between cluster nodes and simulated remote hosts: nothing is lost or reordered, a cut holds packets back, and a
//! host that was restarted resets the connections that it does not know.

use std::collections::{BTreeMap, VecDeque};

use cluster::remote::{LinkEnd, LinkEvent, LinkId, LinkOrder};
use cluster::{Input, NodeId};

use crate::world::World;

/// Milliseconds of a round trip on a good network.
const WAY: u64 = 1;

/// The connections of one remote host, by its own numbers for them.
#[derive(Clone, Debug, Default)]
pub(super) struct Network {
    clients: BTreeMap<LinkId, Client>,
    accepted: u64,
    /// Connections up to this number belong to an earlier daemon.
    forgotten: u64,
    packets: VecDeque<Packet>,
}

/// The cluster node's end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Client {
    node: NodeId,
    run: u32,
    link: LinkId,
}

#[derive(Clone, Debug)]
struct Packet {
    due: u64,
    link: LinkId,
    is_for_node: bool,
    event: LinkEvent,
}

impl Network {
    pub(super) fn next_due(&self) -> Option<u64> {
        self.packets.front().map(|packet| packet.due)
    }

    /// The daemon is gone. Returns the connections that it had.
    pub(super) fn forget(&mut self) -> Vec<LinkId> {
        self.forgotten = self.accepted;
        self.packets.retain(|packet| !packet.is_for_node);
        self.clients.keys().copied().collect()
    }

    pub(super) fn accept(&mut self) -> LinkId {
        self.accepted += 1;
        LinkId(self.accepted)
    }
}

fn event_of(order: LinkOrder) -> LinkEvent {
    match order {
        LinkOrder::Open { .. } => LinkEvent::Open,
        LinkOrder::Send(records) => LinkEvent::Received([records.header, records.payload].concat()),
        LinkOrder::Close => LinkEvent::Closed(LinkEnd::Lost("closed".to_owned())),
    }
}

impl World {
    /// What a cluster node wants of a link.
    pub(crate) fn order_link(&mut self, node: NodeId, link: LinkId, order: LinkOrder) {
        let client = Client { node, run: self.hosts[&node].runs, link };
        if let LinkOrder::Open { host, port } = order {
            let owner = self.remotes.iter().find(|(_, remote)| remote.address.as_ref() == Some(&host));
            let name = owner
                .map(|(name, _)| name.clone())
                .or_else(|| self.container_at(&host, port?))
                .unwrap_or(host);
            return self.open_link(client, &name);
        }
        for host in self.remotes.values_mut() {
            if let Some((&link, _)) = host.network.clients.iter().find(|(_, known)| **known == client) {
                let (due, event) = (self.time + host.delay, event_of(order));
                return host.network.packets.push_back(Packet { due, link, is_for_node: false, event });
            }
        }
    }

    /// What the daemon of a remote host wants of one.
    pub(super) fn order_remote_link(&mut self, name: &str, link: LinkId, order: LinkOrder) {
        let Some(host) = self.remotes.get_mut(name) else { return };
        let (due, event) = (self.time + host.delay, event_of(order));
        host.network.packets.push_back(Packet { due, link, is_for_node: true, event });
    }

    fn open_link(&mut self, client: Client, name: &str) {
        let is_in_reach = self.reaches_remote(client.node, name);
        let event =
            match self.remotes.get_mut(name).filter(|host| is_in_reach && host.is_listening() && !host.cut) {
                None => LinkEvent::Closed(LinkEnd::Lost(format!("{name} does not answer"))),
                Some(host) if host.has_wrong_key => {
                    LinkEvent::Closed(LinkEnd::Refused(format!("{name} refuses the key")))
                }
                Some(host) => {
                    let link = host.network.accept();
                    host.network.clients.insert(link, client);
                    self.step_remote(name, |server, now, out| server.link(link, LinkEvent::Open, now, out));
                    LinkEvent::Open
                }
            };
        self.after(client.node, WAY, Input::Remote { link: client.link, event });
    }

    /// Delivers the oldest packet to or from a remote host.
    pub(super) fn deliver_packet(&mut self, name: &str) {
        let Some(network) = self.remotes.get_mut(name).map(|host| &mut host.network) else { return };
        let Some(Packet { link, is_for_node, event, .. }) = network.packets.pop_front() else { return };
        self.awaits_delivery = false;
        let (client, is_forgotten) = (network.clients.get(&link).copied(), link.0 <= network.forgotten);
        if matches!(event, LinkEvent::Closed(_)) {
            network.clients.remove(&link);
        }
        let Some(client) = client.filter(|it| self.is_alive(it) && self.reaches_remote(it.node, name)) else {
            return;
        };
        match (is_for_node, is_forgotten) {
            (true, _) => self.after(client.node, WAY, Input::Remote { link: client.link, event }),
            (false, true) => self.order_remote_link(name, link, LinkOrder::Close),
            (false, false) => self.step_remote(name, |server, now, out| server.link(link, event, now, out)),
        }
    }

    fn is_alive(&self, client: &Client) -> bool {
        self.hosts.get(&client.node).is_some_and(|host| host.runs == client.run && host.node.is_some())
    }

    /// The cluster nodes that are connected to a remote host.
    #[must_use]
    pub fn connected_to(&self, name: &str) -> Vec<String> {
        let Some(network) = self.remotes.get(name).map(|host| &host.network) else { return Vec::new() };
        let is_closing = |link: &LinkId| {
            network.packets.iter().any(|it| it.link == *link && matches!(it.event, LinkEvent::Closed(_)))
        };
        let clients = network.clients.range(LinkId(network.forgotten + 1)..);
        clients
            .filter(|(link, _)| !is_closing(link))
            .map(|(_, client)| client)
            .filter(|client| self.is_alive(client))
            .map(|client| self.hosts[&client.node].name.clone())
            .collect()
    }
}
