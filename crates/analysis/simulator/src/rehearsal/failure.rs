//! What can happen to a cluster.

use std::fmt;

/// Something fails, and stays so until it is repaired.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Failure {
    /// A fence device answers nothing any more.
    Device(String),
    /// The quorum device stops voting.
    QuorumDevice,
    /// A host loses its power.
    Power(String),
    /// A host keeps running without any network: it reaches neither peers nor clients nor fence devices.
    Cut(String),
    /// A host loses only its link to the other cluster nodes.
    Link(String),
    /// A host loses only the link on which clients reach its floating addresses.
    Carrier(String),
    /// A primitive ends without having been told to; it can be started again.
    Service(String),
}

impl Failure {
    /// In one word, for programs.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Failure::Device(_) => "device",
            Failure::Power(_) => "power",
            Failure::Cut(_) => "network",
            Failure::Link(_) => "link",
            Failure::Carrier(_) => "carrier",
            Failure::QuorumDevice => "quorum-device",
            Failure::Service(_) => "service",
        }
    }

    /// What fails.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Failure::Device(name) | Failure::Service(name) | Failure::Carrier(name) => name,
            _ => self.host().unwrap_or("qdevice"),
        }
    }

    /// The host that the cluster loses, if it loses one.
    #[must_use]
    pub fn host(&self) -> Option<&str> {
        let (Failure::Power(host) | Failure::Cut(host) | Failure::Link(host)) = self else { return None };
        Some(host)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Device(name) => write!(f, "fence device {name} does not work"),
            Failure::Power(name) => write!(f, "{name} loses power"),
            Failure::Cut(name) => write!(f, "{name} loses all networks"),
            Failure::Link(name) => write!(f, "the cluster link to {name} breaks"),
            Failure::Carrier(name) => write!(f, "{name} loses the clients' link"),
            Failure::QuorumDevice => write!(f, "the quorum device does not work"),
            Failure::Service(name) => write!(f, "{name} fails"),
        }
    }
}
