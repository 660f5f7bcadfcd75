//! What the rest of the cluster does while a link of this node is in its hold-down.

use cib::client_link::DOWN;
use cluster::{AttributeValue, Reply, Request};

use super::ask;
use super::damping::Role;
use crate::api::Context;

/// The default stands for a cluster about which nothing is known.
#[derive(Default)]
pub(super) struct Peers {
    is_idle: bool,
    /// The other nodes that are online.
    names: Vec<String>,
    attributes: Vec<AttributeValue>,
}

impl Peers {
    pub async fn read(context: &Context) -> Option<Peers> {
        let Reply::Status(status) = ask(context, Request::Status).await? else { return None };
        let query = Request::QueryAttribute { name: None, node: None };
        let Reply::Attributes(attributes) = ask(context, query).await? else { return None };
        let others = status.peers.iter().filter(|it| it.online && it.id != status.id);
        Some(Peers { is_idle: status.settled, names: others.map(|it| it.name.clone()).collect(), attributes })
    }

    /// For the link with this attribute.
    pub fn role(&self, attribute: &str, has_address: bool) -> Role {
        let value = |node: &String| {
            self.attributes.iter().find(|it| it.name == attribute && it.node == *node).map(|it| &*it.value)
        };
        let values = Vec::from_iter(self.names.iter().map(value));
        match has_address {
            true if self.is_idle => Role::Staying,
            true => Role::Active,
            false if values.contains(&Some(DOWN)) && !values.contains(&None) => Role::LastResort,
            false => Role::Standby,
        }
    }
}
