//! Members whose messages cannot be read: managers of another version, or something that is none. A round waits
//! for them only as long as another process of theirs may still present itself, and then it is clear to all
//! who goes on: never two sides in one membership, since both would have its quorum.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Membership;
use super::accepted::Members;
use crate::{NodeId, Now, PROTOCOL, PeerProtocol, Phase, Severity, View, ViewId};

/// How long a member from which something unreadable came has to say something else, in milliseconds: the manager
/// of that host may be a sound one beside it.
const PATIENCE: u64 = 1_000;

/// So many unknown kinds of messages are reported.
const MOST_UNKNOWN: usize = 20;

/// Hosts from which something came that cannot be read.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Incompatible {
    /// What came last, and in which view.
    heard: BTreeMap<NodeId, (ViewId, PeerProtocol)>,
    /// When it is decided who goes on without whom.
    deadline: Option<u64>,
    /// Kinds of messages that are not known here, as reported already.
    unknown: BTreeSet<String>,
}

impl Incompatible {
    /// Notes that something unreadable came. Returns what had come from the same host in this view, and what counts now.
    fn note(
        &mut self,
        from: NodeId,
        view: ViewId,
        protocol: PeerProtocol,
    ) -> (Option<PeerProtocol>, PeerProtocol) {
        let before = self.heard.get(&from).filter(|(known, _)| *known == view).map(|known| known.1);
        // garbage takes nothing back
        let protocol = match (before, protocol) {
            (Some(known @ PeerProtocol::Other { .. }), PeerProtocol::Garbage) => known,
            _ => protocol,
        };
        self.heard.insert(from, (view, protocol));
        (before, protocol)
    }

    /// A sound manager of this host has presented itself.
    pub fn heard(&mut self, id: NodeId) {
        self.heard.remove(&id);
    }

    pub fn enter_view(&mut self, view: &View) {
        self.heard.retain(|id, _| view.hosts.contains(id));
    }

    /// Begins a join round. Whoever could not be read before in this view has nothing new to say.
    pub fn begin_round(&mut self, view: ViewId, members: &Members, now: u64) {
        let is_known =
            |(id, (known, _)): (&NodeId, &(ViewId, PeerProtocol))| *known == view && !members.contains(*id);
        self.deadline = self.heard.iter().any(is_known).then_some(now + PATIENCE);
    }

    pub fn end_round(&mut self) {
        self.deadline = None;
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.deadline
    }

    /// Whether it is to be decided now who goes on.
    pub fn take_due(&mut self, now: u64) -> bool {
        self.deadline.take_if(|at| *at <= now).is_some()
    }

    /// `is_joining`: a join round is under way.
    pub fn check(&self, is_joining: bool) {
        assert!(is_joining || self.deadline.is_none(), "only a round waits for incompatible members");
    }
}

/// Members that speak one protocol.
#[derive(Default)]
struct Side {
    members: Vec<NodeId>,
    /// Some of them were in a cluster with quorum.
    had_quorum: bool,
}

fn sides(incompatible: &BTreeMap<NodeId, PeerProtocol>) -> BTreeMap<u16, Side> {
    let mut sides: BTreeMap<u16, Side> = BTreeMap::new();
    for (id, protocol) in incompatible {
        if let PeerProtocol::Other { number, had_quorum } = protocol {
            let side = sides.entry(*number).or_default();
            side.members.push(*id);
            side.had_quorum |= had_quorum;
        }
    }
    sides
}

/// Why members take no part, and what to do.
pub fn incompatibility(names: &[&str], protocol: PeerProtocol) -> String {
    let version = env!("CARGO_PKG_VERSION");
    let (all, s) = (names.join(", "), if names.len() == 1 { "s" } else { "" });
    match protocol {
        PeerProtocol::Other { number, .. } => {
            let (older, newer) = match number < PROTOCOL {
                true => (&*all, "this node"),
                false => ("this node", &*all),
            };
            format!(
                "{all} speak{s} protocol {number}, this node protocol {PROTOCOL} (version {version}), and they \
                 are incompatible: upgrade {older} to the version of {newer}, then start the cluster services \
                 again"
            )
        }
        PeerProtocol::Garbage => format!(
            "{all} send{s} messages that cannot be read: check for another process that uses the cluster's \
             process group, or install the version of this node ({version}), then start the cluster services \
             again"
        ),
    }
}

/// Who goes on when members cannot read each other.
pub enum Resolution {
    /// This side, without these members.
    GoOn { without: Vec<NodeId>, notice: String },
    /// The other side: this node leaves for this reason.
    Leave(String),
}

impl Membership {
    /// Something unreadable has come from the host `name`. Returns what there is to report.
    pub fn on_unreadable(
        &mut self,
        from: NodeId,
        name: &str,
        protocol: PeerProtocol,
        now: Now,
    ) -> Option<(Severity, String)> {
        if !self.view.members.contains(&from) {
            return None;
        }
        let (before, protocol) = self.incompatible.note(from, self.view.id, protocol);
        let is_heard = self.round.has_heard(from);
        if self.phase == Phase::Joining && !is_heard {
            self.incompatible.deadline.get_or_insert(now.monotonic + PATIENCE);
        }
        if is_heard || self.is_joined() && self.members.contains(from) {
            let text = format!(
                "another process on {name} sends messages that cannot be read, which are ignored: check what \
                 else uses the cluster's process group there"
            );
            before.is_none().then_some((Severity::Warning, text))
        } else {
            (before != Some(protocol)).then(|| (Severity::Error, incompatibility(&[name], protocol)))
        }
    }

    /// A message of a kind that only a later release knows: it does not send one that matters while this node is a member.
    /// Returns what there is to report.
    pub fn on_unknown(
        &mut self,
        from: NodeId,
        name: &str,
        kind: String,
        now: Now,
    ) -> Option<(Severity, String)> {
        if kind == "Hello" {
            // whoever presents itself so cannot join
            return self.on_unreadable(from, name, PeerProtocol::Garbage, now);
        }
        let text = format!("{name} sent a message ({kind}) that this version cannot read: ignored");
        let unknown = &mut self.incompatible.unknown;
        (unknown.len() < MOST_UNKNOWN && unknown.insert(kind)).then_some((Severity::Warning, text))
    }

    /// Whether it is time for [`Membership::resolve_incompatible`].
    pub fn take_incompatible_due(&mut self, now: Now) -> bool {
        self.incompatible.take_due(now.monotonic)
    }

    /// What was last heard of a host that cannot take part because of it.
    pub fn incompatible(&self, id: NodeId) -> Option<PeerProtocol> {
        let is_heard = self.round.has_heard(id) || self.is_joined() && self.members.contains(id);
        self.incompatible.heard.get(&id).filter(|_| !is_heard).map(|(_, protocol)| *protocol)
    }

    /// Those of them that are in this view.
    pub fn incompatible_now(&self) -> BTreeMap<NodeId, PeerProtocol> {
        let here = self.incompatible.heard.iter().filter(|(_, (view, _))| *view == self.view.id);
        here.filter_map(|(id, _)| Some((*id, self.incompatible(*id)?))).collect()
    }

    /// Goes on without incompatible members, or leaves the cluster to them. All of one side know the same, and each side
    /// comes to the opposite result: the cluster that was there before goes on, else the side with more nodes, else
    /// the older protocol.
    pub fn resolve_incompatible(&self, name: impl Fn(NodeId) -> String) -> Option<Resolution> {
        let incompatible = self.incompatible_now();
        let is_decided = self.phase != Phase::Joining || self.round.awaited_winner().is_some();
        if is_decided || incompatible.is_empty() {
            return None;
        }
        let own_had_quorum = self.round.heard().any(|hello| !hello.fresh && hello.was_quorate);
        let own_size = self.round.heard().len();
        let own = (own_size, Reverse(PROTOCOL));
        let others = sides(&incompatible);
        let goes_on = match others.values().any(|side| side.had_quorum) {
            _ if own_had_quorum => true,
            true => false,
            // who only sends garbage may be many, of a program that is not known yet
            false if others.is_empty() => own_size * 2 > self.config.peers.len(),
            false => others.iter().all(|(number, side)| (side.members.len(), Reverse(*number)) < own),
        };
        let names = |ids: &[NodeId]| ids.iter().map(|id| name(*id)).collect::<Vec<_>>();
        if goes_on {
            let without = incompatible.into_keys().collect::<Vec<_>>();
            let notice = format!("the cluster continues without {}", names(&without).join(", "));
            Some(Resolution::GoOn { without, notice })
        } else if !others.is_empty() {
            let told = others.iter().map(|(number, side)| {
                let names = names(&side.members);
                let names: Vec<&str> = names.iter().map(String::as_str).collect();
                incompatibility(&names, PeerProtocol::Other { number: *number, had_quorum: side.had_quorum })
            });
            let told: Vec<String> = told.collect();
            let reason = format!("this node is leaving the cluster: {}", told.join("; "));
            Some(Resolution::Leave(reason))
        } else {
            None
        }
    }
}
