//! How messages are written, and which forms of them the nodes of a cluster use.
//!
//! Nodes of different releases form one cluster. What that takes:
//!
//! * A message is a short header that never changes, and JSON with a name for every field. Fields that a node does not know
//!   are skipped; a message of a kind that it does not know is ignored and reported ([`Body::Unknown`]).
//! * Every release has a **level** ([`Levels::OWN`]). In a join round each member says which levels it speaks, and the
//!   lowest of the newest ones holds for all ([`crate::Node::level`]).
//!
//! Every member must do the same at the same point of the order. So whatever changes what a member does with a message is
//! a new form, which is used only when all know it:
//!
//! 1. Raise [`Levels::OWN`]`.newest` and the program's version. A released level never changes.
//! 2. A new field has `#[serde(default)]`; members act on it, and a new kind of message is sent, only from that level on.
//! 3. `oldest` stays as long as clusters of that level are promised a rolling upgrade.
//!
//! [`Feature`] lists what each level has brought.
//!
//! `tests/messages` in the simulator has recorded messages of each level, which must be read and written alike as long as
//! the level is spoken.

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

use crate::membership::{NodeId, ViewId};
use crate::message::{Body, Message};

/// The protocol this program speaks. Another number is another protocol altogether: no cluster has nodes of both.
pub const PROTOCOL: u16 = 10;

/// What every message begins with, whatever its protocol; the number of the protocol follows, and whether its
/// sender was in a cluster with quorum.
const MARK: &[u8] = b"systole";

/// The levels that a program speaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Levels {
    pub oldest: u16,
    pub newest: u16,
}

impl Levels {
    /// Those of this release.
    pub const OWN: Levels = Levels { oldest: 1, newest: 6 };
}

/// What members do differently from some level on. Level 1 is that of 0.1.0 (b948fccf).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature {
    /// `dc-version` is the DC's release, and only a partition with quorum changes it.
    ReleaseInDcVersion,
    /// `node_state` has words, not times.
    StatesInWords,
    /// Work for a member that was fenced meanwhile is dropped.
    NoWorkForFenced,
    /// A fenced node that returns is unfenced again.
    UnfencingAfterReturn,

    /// Proofs in join rounds, and [`Body::Interlock`].
    Interlock,
    /// The history of the configuration combines writes, and leaves out moves.
    CombinedChanges,
    /// [`Body::PastEvents`].
    PastEvents,
    /// Attributes of unknown nodes are kept, in memory only (rule 4.27.2).
    AttributesOfUnknownNodes,
    /// Members report their problems in private attributes.
    ProblemAttributes,
    /// The result of a monitor with `role=Stopped` is recorded without a probe.
    MonitorWithoutProbe,
    /// Fencing records have a cause, and a node in a fencing loop can be kept out.
    FencingLoops,

    /// A configuration that was changed with quorum beats a diverged one.
    ChangesWithQuorumWin,
    /// Every member checks a request's limits when it is delivered, not only the node that is asked.
    LimitsOnDelivery,
    /// A join round drops unused private attributes.
    UnusedAttributesDropped,
    /// Members keep the attributes of a restarting node, and the resources of its guests.
    UnnoticedRestarts,
    /// A remote node whose connection stops during a move has left cleanly.
    LeaveDuringMove,
    /// Hellos have boot ids, and what a restarted daemon's predecessor knew of tickets and closed nodes.
    SavedClusterState,
    /// A node that runs only Corosync when the cluster starts is pending.
    PendingNodes,
    /// A node stays out of join rounds while it is being fenced.
    OutWhileFenced,
    /// A confirmation means that the host stays off.
    LastingConfirmations,
    /// A host is probed before it leaves in maintenance, and the end of a maintenance revokes "not promoted".
    ProbesAroundMaintenance,
    /// [`Body::Waits`], [`Body::Query`] and [`Body::Answer`].
    Waits,
    /// [`Body::Checks`].
    HostChecks,

    /// The end of a maintenance revokes the proofs of disconnected remote hosts too, and never those of a host that has left.
    RevocationUntilDeparture,
    /// [`crate::checks::Action::Service`].
    ServiceChecks,
    /// [`Body::StoredEvents`].
    StoredEvents,
    /// A change by XPath causes a join round if it selects a part of the status, whatever words it contains.
    RejoinByXpathMatch,
    /// Only changes by clients count as changes with quorum, and a blank configuration never wins a join round.
    OwnWritesDoNotWin,
    /// A daemon that survives its fencing cancels the proof; [`Body::FenceWasLate`] restores it.
    FalseFencingIsNoProof,
    /// The interlock remembers the ends of nodes across times without quorum, and a node that it has closed is down.
    RememberedEnds,
    /// Hellos have what a restarted daemon's predecessor knew of remote nodes and shutdown locks, and a new connection keeps a
    /// failure with `on-fail=block`.
    LastingRemoteStates,

    /// [`crate::checks::Order::validations`].
    Validations,
    /// An additional probe that fails leaves the host its proof.
    FailedProbeKeepsProof,
    /// A confirmation outlasts join rounds without a majority of witnesses.
    ConfirmationsWithoutQuorum,
    /// A fence device is skipped only if it is proven not to work; a suspected one is tried last.
    SuspectedDevices,
    /// A node that has disarmed its watchdog holds up only what ran there.
    DisarmedNodeIsDown,
    /// [`crate::WaitKind::BlockedStop`].
    BlockedStops,
}

impl Feature {
    #[must_use]
    pub fn is_in(self, level: u16) -> bool {
        use Feature::*;
        let first = match self {
            // 0.2.0
            ReleaseInDcVersion | StatesInWords | NoWorkForFenced | UnfencingAfterReturn => 2,
            // 0.3.0
            Interlock
            | CombinedChanges
            | PastEvents
            | AttributesOfUnknownNodes
            | ProblemAttributes
            | MonitorWithoutProbe
            | FencingLoops => 3,
            // 0.4.0
            ChangesWithQuorumWin
            | LimitsOnDelivery
            | UnusedAttributesDropped
            | UnnoticedRestarts
            | LeaveDuringMove
            | SavedClusterState
            | PendingNodes
            | OutWhileFenced
            | LastingConfirmations
            | ProbesAroundMaintenance
            | Waits
            | HostChecks => 4,
            // 0.5.0
            RevocationUntilDeparture
            | ServiceChecks
            | StoredEvents
            | RejoinByXpathMatch
            | OwnWritesDoNotWin
            | FalseFencingIsNoProof
            | RememberedEnds
            | LastingRemoteStates => 5,
            // 0.6.0
            Validations
            | FailedProbeKeepsProof
            | ConfirmationsWithoutQuorum
            | SuspectedDevices
            | DisarmedNodeIsDown
            | BlockedStops => 6,
        };
        level >= first
    }
}

/// Why bytes are not a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MessageError {
    /// Another protocol version, and whether its sender was in a cluster with quorum before.
    Protocol { number: u16, had_quorum: bool },
    /// Not readable; what was found.
    Malformed(String),
}

impl std::fmt::Display for MessageError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            MessageError::Protocol { number, .. } => {
                write!(
                    f,
                    "message of protocol {number}, this node speaks {PROTOCOL}: all nodes need compatible versions"
                )
            }
            MessageError::Malformed(what) => write!(f, "malformed message: {what}"),
        }
    }
}

impl std::error::Error for MessageError {}

/// What follows the header.
#[derive(Serialize, Deserialize)]
struct Content<B> {
    from: NodeId,
    view: ViewId,
    round: u32,
    body: B,
}

/// As much as can be read of every body: its kind.
#[derive(Deserialize)]
#[serde(untagged)]
enum Kind {
    Alone(String),
    WithContent(BTreeMap<String, IgnoredAny>),
}

impl Kind {
    fn name(self) -> Option<String> {
        match self {
            Kind::Alone(name) => Some(name),
            Kind::WithContent(content) => content.into_keys().next(),
        }
    }
}

impl Message {
    /// The bytes to send.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = MARK.to_vec();
        write_number(self.protocol, &mut bytes);
        bytes.push(u8::from(self.had_quorum));
        let content = Content { from: self.from, view: self.view, round: self.round, body: &self.body };
        serde_json::to_writer(&mut bytes, &content)
            .expect("memory grows, and every key is a text or a number");
        bytes
    }

    /// Reads what [`Message::encode`] wrote, in this release or another one; never panics, whatever the bytes.
    pub fn decode(bytes: &[u8]) -> Result<Message, MessageError> {
        let malformed = |what: &str| MessageError::Malformed(what.to_owned());
        let (protocol, had_quorum, content) = read_header(bytes).map_err(malformed)?;
        if protocol != PROTOCOL {
            return Err(MessageError::Protocol { number: protocol, had_quorum });
        }
        let content = str::from_utf8(content).map_err(|error| malformed(&error.to_string()))?;
        let content = read_content(content).map_err(|error| malformed(&error.to_string()))?;
        let Content { from, view, round, body } = content;
        Ok(Message { protocol, had_quorum, from, view, round, body })
    }

    /// The JSON that follows the header in such bytes.
    pub(crate) fn content(bytes: &[u8]) -> Option<&[u8]> {
        read_header(bytes).ok().map(|(.., content)| content)
    }
}

/// The protocol's number, whether the sender had quorum, and what follows.
fn read_header(bytes: &[u8]) -> Result<(u16, bool, &[u8]), &'static str> {
    let header = bytes.strip_prefix(MARK).ok_or("not a Systole message")?;
    let (protocol, rest) = read_number(header).ok_or("its header is truncated")?;
    let (had_quorum, content) = rest.split_first().ok_or("its header is truncated")?;
    Ok((protocol, *had_quorum == 1, content))
}

fn read_content(text: &str) -> Result<Content<Body>, serde_json::Error> {
    serde_json::from_str(text).or_else(|error| {
        let Ok(Content { from, view, round, body }) = serde_json::from_str::<Content<Kind>>(text) else {
            return Err(error);
        };
        let body = Body::Unknown { kind: body.name().ok_or(error)? };
        Ok(Content { from, view, round, body })
    })
}

/// Seven bits in each byte, the lowest first; the highest bit says that more follow.
fn write_number(mut number: u16, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn read_number(bytes: &[u8]) -> Option<(u16, &[u8])> {
    let length = bytes.iter().take(3).position(|byte| byte & 0x80 == 0)? + 1;
    let (digits, rest) = bytes.split_at(length);
    let number = digits.iter().rev().fold(0, |number: u32, byte| number << 7 | u32::from(byte & 0x7f));
    Some((u16::try_from(number).ok()?, rest))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn message(protocol: u16) -> Message {
        let body = Body::Rejoin { reason: "<\"&\u{1f600}".to_owned() };
        Message { protocol, had_quorum: true, from: NodeId(1), view: ViewId(u64::MAX), round: 0, body }
    }

    #[test]
    fn another_protocol_is_told_from_a_malformed_message() {
        let mut bytes = message(PROTOCOL).encode();
        assert_eq!(Message::decode(&bytes), Ok(message(PROTOCOL)));
        for number in [PROTOCOL - 1, PROTOCOL + 1, 300, u16::MAX] {
            let error = MessageError::Protocol { number, had_quorum: true };
            assert_eq!(Message::decode(&message(number).encode()), Err(error));
        }
        let unlike = [MARK, &[PROTOCOL as u8 + 1], b"news"].concat();
        let error = MessageError::Protocol { number: PROTOCOL + 1, had_quorum: false };
        assert_eq!(Message::decode(&unlike), Err(error));
        bytes.push(0);
        assert!(matches!(Message::decode(&bytes), Err(MessageError::Malformed(_))));
        bytes.truncate(bytes.len() - 2);
        assert!(matches!(Message::decode(&bytes), Err(MessageError::Malformed(_))));
    }

    /// What a later release may say.
    #[test]
    fn unknown_fields_and_kinds_are_survived() {
        let read = |body: &str| {
            let content = format!(r#"{{"from":1,"view":5,"round":0,"news":[{{}}],"body":{body}}}"#);
            let bytes = [MARK, &[PROTOCOL as u8, 1], content.as_bytes()].concat();
            Message::decode(&bytes).map(|message| message.body)
        };
        let unknown = |kind: &str| Ok(Body::Unknown { kind: kind.to_owned() });
        assert_eq!(
            read(r#"{"Rejoin":{"reason":"x","news":1}}"#),
            Ok(Body::Rejoin { reason: "x".to_owned() })
        );
        assert_eq!(read(r#"{"News":{"x":[1,2]}}"#), unknown("News"));
        assert_eq!(read(r#""News""#), unknown("News"));
        assert_eq!(read(r#"{"Load":"Unbearable"}"#), unknown("Load"));
        assert!(read("7").is_err() && read("{}").is_err());
    }

    proptest! {
        #[test]
        fn any_bytes_are_refused_without_harm(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            prop_assert!(Message::decode(&bytes).is_err());
        }

        #[test]
        fn any_bytes_of_this_protocol_do_no_harm(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            let content = [MARK, &[PROTOCOL as u8], &bytes].concat();
            // some of them mean something
            let _ = Message::decode(&content);
        }

        #[test]
        fn a_changed_message_does_no_harm(place in 0..200usize, byte in any::<u8>()) {
            let mut bytes = message(PROTOCOL).encode();
            let place = place % bytes.len();
            bytes[place] = byte;
            let _ = Message::decode(&bytes);
        }
    }
}
