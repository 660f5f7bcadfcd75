//! Messages to bytes and back, without doing either twice.

use std::collections::VecDeque;

use cluster::{Message, MessageError, NodeId};

/// More of its own messages are on their way only while messaging stands still.
const MOST_SENT: usize = 64;

#[derive(Debug, Default)]
pub(crate) struct Wire {
    /// This node's messages that have not come back yet, with their bytes: they need not be read then.
    sent: VecDeque<(Message, Vec<u8>)>,
    /// The bytes of the messages of the next step.
    payloads: Vec<Vec<u8>>,
}

impl Wire {
    /// The bytes to send.
    pub fn encode(&mut self, message: Message) -> Vec<u8> {
        let payload = message.encode();
        if self.sent.len() < MOST_SENT {
            self.sent.push_back((message, payload.clone()));
        }
        payload
    }

    /// The message in what `from` has sent.
    pub fn decode(&mut self, from: NodeId, payload: &[u8]) -> Result<Message, MessageError> {
        // those before it were lost with a view
        let is_own = self.sent.front().is_some_and(|(message, _)| message.from == from);
        while is_own && let Some((message, sent)) = self.sent.pop_front() {
            if sent == payload {
                return Ok(message);
            }
        }
        Message::decode(payload)
    }

    /// Notes the bytes of a message that goes into the next step.
    pub fn keep(&mut self, payload: Vec<u8>) {
        self.payloads.push(payload);
    }

    /// Those that were noted, in their order.
    pub fn take_payloads(&mut self) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.payloads)
    }
}

#[cfg(test)]
mod tests {
    use cluster::{Body, PROTOCOL, ViewId};

    use super::*;

    fn message(from: u32, reason: usize) -> Message {
        let body = Body::Rejoin { reason: reason.to_string() };
        Message { protocol: PROTOCOL, had_quorum: true, from: NodeId(from), view: ViewId(1), round: 0, body }
    }

    #[test]
    fn what_arrives_is_what_was_sent_whatever_is_lost_or_comes_between() {
        let mut wire = Wire::default();
        let own: Vec<_> =
            (0..2 * MOST_SENT).map(|it| (message(1, it), wire.encode(message(1, it)))).collect();
        for (sent, payload) in own.into_iter().step_by(3) {
            assert_eq!(wire.decode(NodeId(2), &message(2, 0).encode()), Ok(message(2, 0)));
            assert_eq!(wire.decode(NodeId(1), &payload), Ok(sent));
        }
        assert!(wire.sent.is_empty());
    }
}
