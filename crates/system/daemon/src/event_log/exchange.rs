//! Fetches the stored events of other members. The node's thread only passes the messages on.

use std::collections::BTreeMap;
use std::io::{self, Read};

use api::Event;
use base64::prelude::{BASE64_STANDARD, Engine};
use cluster::message::StoredEvents;
use cluster::{Message, Node, NodeId};
use flate2::read::{ZlibDecoder, ZlibEncoder};
use tokio::sync::oneshot;

use super::Inbox;

/// Of an unpacked answer. The files of a node have a quarter of that.
const MAX_BYTES: u64 = 8 * super::MAX_BYTES;

/// Gets the packed events, or the reason why there are none.
type Reply = oneshot::Sender<Result<String, &'static str>>;

#[derive(Debug)]
pub(crate) enum Step {
    /// For a client of this node.
    Fetch { from: NodeId, reply: Reply },
    /// This node's files have been read.
    Answer { to: NodeId, id: u64, packed: String },
}

pub(crate) struct Exchange {
    own: NodeId,
    inbox: Inbox,
    last: u64,
    waiting: BTreeMap<(NodeId, u64), Reply>,
}

impl Exchange {
    pub fn new(own: NodeId, inbox: Inbox) -> Exchange {
        Exchange { own, inbox, last: 0, waiting: BTreeMap::new() }
    }

    /// Returns the message to send.
    pub fn take(&mut self, step: Step, node: &Node) -> Option<Message> {
        self.waiting.retain(|_, reply| !reply.is_closed());
        let (to, content, reply) = match step {
            Step::Fetch { from, reply } => {
                self.last += 1;
                (from, StoredEvents::Ask { to: from, id: self.last }, Some(reply))
            }
            Step::Answer { to, id, packed } => (to, StoredEvents::Answer { to, id, packed }, None),
        };
        let message = if to == self.own {
            self.receive(to, content);
            Ok(None)
        } else {
            node.address(to, content).map(Some)
        };
        match (reply, &message) {
            (Some(reply), Ok(_)) => _ = self.waiting.insert((to, self.last), reply),
            (Some(reply), Err(reason)) => _ = reply.send(Err(*reason)),
            (None, _) => {}
        }
        message.ok().flatten()
    }

    pub fn receive(&mut self, from: NodeId, content: StoredEvents) {
        match content {
            StoredEvents::Ask { to, id } if to == self.own => self.inbox.ask(from, id),
            StoredEvents::Answer { to, id, packed } if to == self.own => {
                if let Some(reply) = self.waiting.remove(&(from, id)) {
                    // the client may have gone
                    let _ = reply.send(Ok(packed));
                }
            }
            _ => {}
        }
    }
}

pub(super) fn pack(lines: &[u8]) -> io::Result<String> {
    let (newest, mut packed) = (&lines[lines.len().saturating_sub(MAX_BYTES as usize)..], Vec::new());
    ZlibEncoder::new(newest, flate2::Compression::new(3)).read_to_end(&mut packed)?;
    Ok(BASE64_STANDARD.encode(packed))
}

/// `None` if it is damaged.
pub(crate) fn unpack(packed: &str) -> Option<Vec<Event>> {
    let (bytes, mut lines) = (BASE64_STANDARD.decode(packed).ok()?, Vec::new());
    ZlibDecoder::new(&bytes[..]).take(MAX_BYTES).read_to_end(&mut lines).ok()?;
    Some(super::parse(&lines))
}
