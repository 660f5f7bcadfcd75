//! Which of the recent causes explains a change, where the record does not say.

use std::collections::BTreeSet;

use super::record::{Change, Verb};
use super::{Context, Incident, Kind};

/// An incident, with what it concerns.
#[derive(Default)]
pub(super) struct Cause {
    pub incident: Incident,
    pub nodes: BTreeSet<String>,
    /// Primitives, and the ids of changed groups and constraints.
    pub resources: BTreeSet<String>,
    /// The resources that the cluster has changed because of it.
    pub affected: BTreeSet<String>,
    /// The families of both.
    pub families: BTreeSet<Option<usize>>,
    /// The resources whose operations on its node gave no answer, if it began with that.
    pub unanswered: BTreeSet<String>,
    /// The services on its nodes while those were lost.
    pub out_of_sight: BTreeSet<String>,
    /// The last sign of life before it, and its latest step.
    pub first_ms: u64,
    pub last_ms: u64,
    /// The cluster has made a decision since.
    pub is_considered: bool,
    /// The cluster has been idle since.
    pub has_settled: bool,
    /// It is a change of the configuration or a request, and the cluster has become idle after seeing it.
    pub is_spent: bool,
    /// Its node is a member again.
    pub is_repaired: bool,
    /// The words in its title with which a watch has reported the failure, if that was faster than the monitor.
    pub alarm: Option<String>,
    /// What its title says about its nodes.
    pub predicate: Option<super::words::Predicate>,
}

/// How a cause bears on a change; the weakest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Link {
    /// It is the only news, and may concern anything.
    Timing,
    /// The destination has joined, or its settings have changed.
    Destination,
    /// A setting of a related resource has changed, or one of the origin.
    NearbySetting,
    /// A related resource has failed, or is being changed.
    Family,
    /// The cluster is already changing this resource because of it.
    Sequel,
    /// A setting of this resource has just changed.
    Setting,
    /// The resource is to stop for lack of quorum, or to start after an outage.
    State,
    /// The origin is lost or leaving.
    Origin,
    /// This copy has failed.
    Failure,
}

impl Cause {
    pub fn affect(&mut self, id: &str, context: &Context) {
        if !id.is_empty() && self.affected.insert(id.to_owned()) {
            self.families.insert(context.family(id));
        }
    }

    /// The links that follow from the state of nodes and services are the reader's.
    pub fn link(&self, change: &Change, context: &Context) -> Option<Link> {
        let (kind, id, is_new) = (self.incident.kind, &change.resource, !self.is_considered);
        let (is_named, is_origin) = (self.resources.contains(id), self.nodes.contains(&change.from));
        let is_fault = matches!(kind, Kind::Failure | Kind::SecondCopy);
        // the connection of a remote node has the node's name
        let is_connection = is_fault && self.resources.contains(&change.from);
        if change.verb == Verb::Fence {
            return (is_connection || is_fault && is_origin).then_some(Link::Family);
        }
        let is_setting = matches!(kind, Kind::Change | Kind::Attribute | Kind::Request);
        let is_related = self.families.contains(&context.family(id));
        let is_general = self.resources.is_empty();
        let goes_on = self.incident.open && !self.is_repaired;
        let links = [
            (Link::Failure, is_connection || is_fault && is_named && is_origin),
            (Link::Setting, kind == Kind::Change && is_new && is_named),
            (Link::Sequel, goes_on && self.affected.contains(id)),
            (Link::Family, is_related && (is_fault || goes_on)),
            (Link::NearbySetting, is_setting && (is_related || is_general && is_origin)),
            (
                Link::Destination,
                (is_setting || kind == Kind::Join) && is_general && self.nodes.contains(&change.to),
            ),
            (
                Link::Timing,
                is_new
                    && is_general
                    && (is_setting && self.nodes.is_empty()
                        || kind == Kind::Join && (change.from.is_empty() || is_origin)),
            ),
        ];
        links.into_iter().find(|it| it.1).map(|it| it.0)
    }
}
