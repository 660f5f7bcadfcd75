//! What a node asks of its driver to reach remote hosts, and what it is told: an encrypted stream of bytes, no more.

use serde::{Deserialize, Serialize};

use super::frame::Records;

/// One attempt to reach a remote host, and the stream that comes of it. Never used again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LinkId(pub u64);

/// What the node wants of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkOrder {
    /// Connect and authenticate; answered by [`LinkEvent::Open`] or [`LinkEvent::Closed`] within ten seconds.
    Open {
        host: String,
        /// None: the one in this host's settings (rule 4.72.1).
        port: Option<u16>,
    },
    Send(Records),
    /// Nothing more is told of it.
    Close,
}

/// What happens to a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkEvent {
    /// Both sides have proved that they have the key.
    Open,
    Received(Vec<u8>),
    Closed(LinkEnd),
}

/// Why there is no link, or none any more.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkEnd {
    /// The host does not answer, or the stream ended: it may be there again in a moment.
    Lost(String),
    /// There is no key here, or the host refuses it: that does not change by itself.
    Refused(String),
    /// A program or library is not installed here.
    NotInstalled(String),
}

impl LinkEnd {
    #[must_use]
    pub fn reason(&self) -> &str {
        match self {
            LinkEnd::Lost(reason) | LinkEnd::Refused(reason) | LinkEnd::NotInstalled(reason) => reason,
        }
    }
}
