//! Where a resource can run.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// Written as its id in the CIB.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Host {
    /// A cluster node.
    Node(u32),
    /// A remote, guest or bundle node.
    Remote(Arc<str>),
}

impl Host {
    #[must_use]
    pub fn is_remote(&self) -> bool {
        matches!(self, Host::Remote(_))
    }
}

impl From<String> for Host {
    fn from(id: String) -> Host {
        let number = id.parse().ok().filter(|number: &u32| number.to_string() == id);
        number.map_or_else(|| Host::Remote(id.into()), Host::Node)
    }
}

impl From<Host> for String {
    fn from(host: Host) -> String {
        match host {
            Host::Node(number) => number.to_string(),
            Host::Remote(name) => name.to_string(),
        }
    }
}
