//! What of the journal a user is told who may not read the whole CIB.

use cib::acl::{Mode, Rights};

use crate::NodeName;
use crate::event::EventKind;
use crate::fencing::FenceRecord;
use crate::rights::Part;

/// The eyes of such a user.
pub struct Sight {
    rights: Rights,
    /// Ids and names.
    nodes: Vec<(String, NodeName)>,
}

impl Sight {
    /// With these rights, in a cluster of these nodes (ids and names); nothing for who sees everything.
    #[must_use]
    pub fn new(rights: Option<Rights>, nodes: Vec<(String, NodeName)>) -> Option<Sight> {
        rights.filter(|rights| !rights.reads_all()).map(|rights| Sight { rights, nodes })
    }

    /// What an event tells this user; nothing if any of it is hidden.
    #[must_use]
    pub fn of(&self, kind: &EventKind) -> Option<EventKind> {
        let is_open = |part: &Part<'_>| part.is_open(&self.rights, Mode::Readable, &self.nodes);
        parts(kind)?.iter().all(is_open).then(|| without_words(kind))
    }
}

/// The parts of the CIB that an event tells of; nothing if it is in free words, which may speak of anything.
fn parts(kind: &EventKind) -> Option<Vec<Part<'_>>> {
    Some(match kind {
        EventKind::View { members, came, lost, .. } => {
            members.iter().chain(came).chain(lost).map(|name| Part::Node(name)).collect()
        }
        EventKind::Joined { members, .. } => {
            let nodes = members.iter().map(|name| Part::Node(name));
            nodes.chain([Part::Root]).collect()
        }
        EventKind::CibChanged { .. } => vec![Part::Root],
        EventKind::AttributeChanged { name, node, value, .. } => {
            vec![Part::Attribute { node: Some(node), name, value: value.as_deref() }]
        }
        EventKind::ActionStarted { node, resource: Some(resource), .. } => {
            vec![Part::History { node: node.as_deref(), resource: Some(resource) }]
        }
        EventKind::ActionStarted { node, resource: None, .. } => vec![Part::State(node.as_deref())],
        EventKind::OperationDone { node, resource, .. } => {
            vec![Part::History { node: Some(node), resource: Some(resource) }]
        }
        EventKind::FenceStarted(record) | EventKind::FenceDone(record) => {
            vec![Part::State(Some(&record.target)), Part::State(Some(&record.origin))]
        }
        EventKind::ShutdownRequested { node, .. } => vec![Part::State(Some(node))],
        EventKind::Planned { .. } | EventKind::TransitionDone { .. } | EventKind::Settled => Vec::new(),
        EventKind::Started(_)
        | EventKind::Requested { .. }
        | EventKind::JoinRefused { .. }
        | EventKind::FenceHistoryChanged { .. }
        | EventKind::Interlock(_)
        | EventKind::Notice { .. }
        | EventKind::Ended { .. } => return None,
    })
}

/// The event without what it says in free words or of other parts of the CIB, and without who asked.
fn without_words(kind: &EventKind) -> EventKind {
    let mut kind = kind.clone();
    match &mut kind {
        EventKind::Planned { summary, changes, triggers, .. } => {
            (*summary, *changes, *triggers) = Default::default()
        }
        EventKind::View { ends, .. } => ends.clear(),
        EventKind::Joined { starts, running, maintenance, .. } => {
            (*starts, *running, *maintenance) = Default::default()
        }
        EventKind::CibChanged { touched, maintenance, .. } => (*touched, *maintenance) = (None, None),
        EventKind::AttributeChanged { asker, .. } | EventKind::ShutdownRequested { asker, .. } => {
            *asker = None
        }
        EventKind::FenceStarted(record) | EventKind::FenceDone(record) => {
            let FenceRecord { executor, devices, reason, client, user, .. } = record;
            *executor = None;
            devices.clear();
            reason.clear();
            client.clear();
            *user = None;
        }
        _ => {}
    }
    kind
}
