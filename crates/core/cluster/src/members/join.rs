//! The join round: what each member says, and the result that all compute from it alike (rules 4.21, 4.22).
//!
//! On each view change every member sends one [`Hello`]. When all have been heard, [`decide`] gives the same
//! [`Decision`] everywhere: no votes and no waiting.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::attributes::Attributes;
use crate::config::{Config, Peer, StartState};
use crate::fencing::FenceRecord;
use crate::fencing::power::{FoundOff, PowerCheck};
use crate::history::History;
use crate::load::Load;
use crate::membership::NodeId;
use crate::protocol::Feature;
use crate::protocol::Levels;
use crate::replica::Version;
use crate::{Incarnation, NodeName};

/// The feature set this program has: what it can do, and what the CIB it writes needs.
pub const FEATURE_SET: &str = "3.20.5";

/// The value of `dc-version`. Every member writes it into its own replica, and members of level 1 always write their own
/// release, so the others have to follow them.
#[must_use]
pub fn dc_version(dc: &Hello, level: u16) -> String {
    format!("{}-systole", if Feature::ReleaseInDcVersion.is_in(level) { &dc.release } else { "0.1.0" })
}

/// Who a member is and what it knows, at the moment it entered the round.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hello {
    pub id: NodeId,
    pub name: NodeName,
    pub incarnation: Incarnation,
    pub feature_set: String,
    /// Milliseconds since the epoch, of the start of this run.
    pub started: i64,
    /// Has not been through a join round since its start.
    pub fresh: bool,
    /// Is the DC of its partition.
    pub is_dc: bool,
    /// Its partition had quorum before this round.
    pub was_quorate: bool,
    /// The view it is in has quorum.
    pub quorate: bool,
    /// Members of the messaging layer's view, managers running or not, but for those that were fenced and have
    /// not been heard since.
    pub hosts: Vec<NodeId>,
    pub version: Version,
    pub digest: String,
    /// Where its history of the configuration ends; none in releases that have no history.
    #[serde(default)]
    pub changes: Option<crate::changes::Mark>,
    /// Everything its executor remembers and does.
    pub history: History,
    /// The attribute table as it knows it.
    pub attributes: Attributes,
    /// Fencing operations it remembers.
    pub fencing: Vec<FenceRecord>,
    /// Silent hosts whose power devices told it that they are off.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found_off: Vec<FoundOff>,
    /// What power devices said about living hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub power_checks: Vec<PowerCheck>,
    /// The latest run of each node's daemon that it knows of.
    pub runs: BTreeMap<NodeId, Incarnation>,
    /// The same of remote nodes, by their names in lower case.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub remote_runs: BTreeMap<NodeName, Incarnation>,
    /// The number of the last round with quorum that it took part in, in this run or an earlier one.
    pub quorum_round: u64,
    /// Of each node of which its status has a state: whether nothing runs there for certain once it is away.
    pub ends: BTreeMap<NodeId, bool>,
    /// Epoch seconds of its wish to leave.
    pub shutting_down: Option<i64>,
    /// Its partition had quorum once since its start.
    pub had_quorum: bool,
    /// It has been without quorum since the last round with it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_cut_off: bool,
    /// Epoch seconds now.
    pub now: i64,
    pub start_state: StartState,
    pub infrastructure: String,
    pub cluster_name: Option<String>,
    pub have_watchdog: bool,
    /// Nodes of its messaging configuration.
    pub peers: Vec<Peer>,
    /// How many operations at once it bears at most (rule 4.32.2).
    pub action_limit: usize,
    /// That is its own setting, which goes before the cluster's.
    pub own_action_limit: bool,
    pub load: Load,
    /// Number of the schema that its CIB declares.
    pub schema: Schema,
    /// The newest one that it knows.
    pub newest_schema: Schema,
    /// The levels of the protocol that it speaks.
    pub levels: Levels,
    /// The version of its program; empty if it speaks only level 1.
    #[serde(default)]
    pub release: String,
    /// What its interlock knows; none before level 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proofs: Option<interlock::Summary>,
    /// It comes from a cluster without the interlock.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_upgrading: bool,
    /// What it knows to be in maintenance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmanaged: Option<crate::planner::Unmanaged>,
    /// Nodes in a fencing loop that may not join.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_out: Vec<NodeName>,
    /// Its history and attributes come from the checkpoint of an earlier daemon.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub resumes: bool,
    /// That daemon ran a moment ago, so the attributes that the others have kept for this node still hold.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub resumes_recent: bool,
    /// The absent nodes without which it has seen something started.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub started_without: BTreeSet<NodeId>,
    /// The epoch after which its configuration was changed only without quorum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without_quorum_since: Option<u32>,
    /// The epoch of the last change in its history that was made with quorum, or confirmed by one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed_with_quorum: Option<u32>,
    /// Its configuration has only what the cluster itself has written.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_blank: bool,
    /// The nodes that it knows only as pending. They are not in `ends`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub pending: BTreeSet<NodeId>,
    /// The ids of the fencings that can no longer be withdrawn: a device has begun, or a client waits.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub irrevocable: BTreeSet<String>,
    /// From its predecessor's checkpoint, until it is restored or outdated.
    #[serde(rename = "tickets", default, skip_serializing_if = "Option::is_none")]
    pub saved_status: Option<crate::checkpoint::SavedStatus>,
    /// Only for the events.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start: Option<crate::event::Start>,
}

/// Major and minor number of a schema; zeros for what has none.
pub type Schema = (u32, u32);

/// The number in `pacemaker-MAJOR.MINOR`.
#[must_use]
pub fn schema_number(name: &str) -> Schema {
    let numbers = name.strip_prefix("pacemaker-").and_then(|numbers| numbers.split_once('.'));
    let parsed = numbers.and_then(|(major, minor)| Some((major.parse().ok()?, minor.parse().ok()?)));
    parsed.unwrap_or_default()
}

impl Hello {
    /// The fixed part of a node's own; the rest is empty.
    #[must_use]
    pub fn new(config: &Config) -> Hello {
        Hello {
            id: config.id,
            name: config.name.clone(),
            incarnation: config.incarnation.clone(),
            feature_set: FEATURE_SET.to_owned(),
            started: 0,
            start: None,
            fresh: true,
            is_dc: false,
            was_quorate: false,
            quorate: false,
            hosts: Vec::new(),
            version: Version::default(),
            digest: String::new(),
            changes: None,
            history: History::default(),
            attributes: Attributes::default(),
            fencing: Vec::new(),
            found_off: Vec::new(),
            power_checks: Vec::new(),
            runs: BTreeMap::new(),
            remote_runs: BTreeMap::new(),
            quorum_round: 0,
            ends: BTreeMap::new(),
            shutting_down: None,
            had_quorum: false,
            was_cut_off: false,
            now: 0,
            start_state: config.start_state,
            infrastructure: config.infrastructure.clone(),
            cluster_name: config.cluster_name.clone(),
            have_watchdog: config.have_watchdog,
            peers: config.peers.clone(),
            action_limit: config.action_limit.unwrap_or(config.cores.max(1).saturating_mul(2)) as usize,
            own_action_limit: config.action_limit.is_some(),
            load: Load::None,
            schema: Schema::default(),
            newest_schema: schema_number(cib::upgrade::NEWEST),
            levels: Levels::OWN,
            proofs: None,
            is_upgrading: false,
            unmanaged: None,
            kept_out: Vec::new(),
            resumes: false,
            resumes_recent: false,
            started_without: BTreeSet::new(),
            without_quorum_since: None,
            changed_with_quorum: None,
            is_blank: false,
            pending: BTreeSet::new(),
            irrevocable: BTreeSet::new(),
            saved_status: None,
            release: env!("CARGO_PKG_VERSION").to_owned(),
        }
    }

    #[must_use]
    pub fn has(&self, feature: Feature) -> bool {
        feature.is_in(self.levels.newest)
    }
}

/// What a round leads to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    pub dc: NodeId,
    /// Accepted members, ascending.
    pub members: Vec<NodeId>,
    /// Members that are refused, with the reason.
    pub refused: Vec<(NodeId, String)>,
    /// The member whose configuration wins.
    pub configuration_from: NodeId,
    /// The member that sends the CIB: at first the same one.
    pub cib_from: NodeId,
    /// The member whose status is up to date, if any is (rule 4.22.9). Usually the same one.
    pub status_from: Option<NodeId>,
    /// The accepted members whose status is not: they may have missed a round with quorum.
    pub behind: Vec<NodeId>,
    /// Some accepted member has another CIB, so that the winner's must be sent.
    pub copy_needed: bool,
    /// The nodes that stay out until their fencing has a result, each with that fencing.
    #[serde(default)]
    pub being_fenced: BTreeMap<NodeId, FenceRecord>,
}

/// The result of a round in which exactly these were heard; nothing if there is nobody to be the DC.
#[must_use]
pub fn decide(hellos: &BTreeMap<NodeId, Hello>) -> Option<Decision> {
    let being_fenced = being_fenced(hellos);
    if being_fenced.is_empty() {
        return decide_among(hellos, &[]);
    }
    let mut others = hellos.clone();
    others.retain(|id, _| !being_fenced.contains_key(id));
    let out = Vec::from_iter(being_fenced.keys().map(|id| &hellos[id]));
    decide_among(&others, &out).map(|decision| Decision { being_fenced, ..decision })
}

/// A node that joined during its fencing would be reset as a member, and then be fenced again (rule 4.22.11). If two sides
/// fence each other, that of the preferred DC stays in.
fn being_fenced(hellos: &BTreeMap<NodeId, Hello>) -> BTreeMap<NodeId, FenceRecord> {
    let is_over =
        |id: &str| hellos.values().flat_map(|it| &it.fencing).any(|it| it.id == id && !it.state.is_pending());
    let fencings = hellos.values().flat_map(|hello| {
        let records =
            hello.fencing.iter().filter(|it| hello.irrevocable.contains(&it.id) && !is_over(&it.id));
        records.filter_map(|record| {
            let owner = hellos.values().find(|it| it.incarnation == record.owner)?;
            let target = hellos.values().find(|it| it.name == record.target)?;
            Some(([hello.id, owner.id], target.id, record))
                .filter(|(actors, target, _)| !actors.contains(target))
        })
    });
    let mut fencings =
        Vec::from_iter(fencings.filter(|_| hellos.values().all(|it| it.has(Feature::OutWhileFenced))));
    let targets = BTreeSet::from_iter(fencings.iter().map(|(_, target, _)| *target));
    fencings.sort_by_cached_key(|([_, owner], ..)| (targets.contains(owner), preference(&hellos[owner])));
    let (mut staying, mut out) = (BTreeSet::new(), BTreeMap::new());
    for (actors, target, record) in fencings {
        if !staying.contains(&target) && actors.iter().all(|id| !out.contains_key(id)) {
            staying.extend(actors);
            out.entry(target).or_insert_with(|| record.clone());
        }
    }
    out
}

/// `out`: those that are being fenced. Their votes are not silent, and they may know of a later round with quorum.
fn decide_among(hellos: &BTreeMap<NodeId, Hello>, out: &[&Hello]) -> Option<Decision> {
    let owners = owners_of_names(hellos);
    let is_owner = |hello: &&Hello| owners.get(&hello.name) == Some(&hello.id);
    // a newcomer of another major version must not lead those who were there before
    let age = |hello: &&Hello| (hello.fresh, !hello.was_quorate, hello.started, hello.id);
    let (major, _) = release(&hellos.values().filter(is_owner).min_by_key(age)?.feature_set);
    let may_lead = |hello: &&Hello| {
        is_owner(hello) && !is_kept_out(hello, hellos) && release(&hello.feature_set).0 == major
    };
    let dc = hellos.values().filter(may_lead).min_by_key(|hello| preference(hello))?;
    let mut members = Vec::new();
    let mut refused = Vec::new();
    for hello in hellos.values() {
        let reason = match owners.get(&hello.name) {
            Some(owner) if *owner != hello.id => Some(name_taken(hello, *owner)),
            _ if is_kept_out(hello, hellos) => Some(crate::fencing::loops::refusal(&hello.name)),
            _ => refusal(dc, hello).or_else(|| distance(dc, hello)),
        };
        match reason {
            None => members.push(hello.id),
            Some(reason) => refused.push((hello.id, reason)),
        }
    }
    refuse_distant_releases(hellos, &mut members, &mut refused);
    refuse_unreadable(dc, hellos, &mut members, &mut refused);
    let accepted = || members.iter().filter_map(|id| hellos.get(id));
    let newest = |hello: &Hello| (hello.version, hello.id == dc.id, Reverse(hello.id));
    let mut informed = up_to_date(accepted().chain(out.iter().copied()), dc.peers.len());
    informed.retain(|hello| members.contains(&hello.id));
    let behind = members.iter().copied().filter(|id| informed.iter().all(|hello| hello.id != *id)).collect();
    let status_from =
        informed.into_iter().max_by_key(|hello| (hello.was_quorate, newest(hello))).map(|hello| hello.id);
    let winner = accepted().max_by_key(|hello| {
        let Version { admin_epoch, epoch, .. } = hello.version;
        (admin_epoch, precedence(hello, accepted()), epoch, Some(hello.id) == status_from, newest(hello))
    })?;
    let has_other_history = |hello: &Hello| {
        winner.changes.is_some() && hello.changes.is_some() && hello.changes != winner.changes
    };
    let copy_needed = accepted().any(|hello| {
        (hello.version, &hello.digest) != (winner.version, &winner.digest) || has_other_history(hello)
    });
    Some(Decision {
        dc: dc.id,
        configuration_from: winner.id,
        cib_from: winner.id,
        status_from,
        behind,
        copy_needed,
        members,
        refused,
        being_fenced: BTreeMap::new(),
    })
}

/// What counts before the epoch of a configuration; the highest wins. Changes without quorum count only if the others have made
/// none with quorum since (rule 4.23.7).
fn precedence<'a>(hello: &Hello, mut members: impl Iterator<Item = &'a Hello> + Clone) -> u32 {
    let all_have = |feature| members.clone().all(|it| it.has(feature));
    let (epoch, since) = (hello.version.epoch, hello.without_quorum_since);
    if all_have(Feature::OwnWritesDoNotWin) {
        let is_overruled = since.is_some()
            && members.any(|other| {
                other.version.admin_epoch == hello.version.admin_epoch && other.changed_with_quorum > since
            });
        if hello.is_blank { 0 } else { 2 - u32::from(is_overruled) }
    } else if all_have(Feature::ChangesWithQuorumWin) {
        since.map_or(epoch, |it| it.min(epoch))
    } else {
        epoch
    }
}

/// The members whose status has all that a partition with quorum has written: tickets, and what runs on nodes that are no members.
/// They were in the last round with quorum and have run since.
fn up_to_date<'a>(members: impl Iterator<Item = &'a Hello> + Clone, nodes: usize) -> Vec<&'a Hello> {
    let running = witnesses(members.clone());
    // no round with quorum can have left out a majority, whatever number a host brings from elsewhere
    let is_majority = running.clone().count() * 2 > nodes;
    let last = if is_majority { last_quorum_round(running.clone()) } else { last_quorum_round(members) };
    running.filter(|hello| hello.quorum_round == last).collect()
}

/// The members that have run since an earlier round, and cannot have missed one that nobody here knows of. That is possible
/// for who was cut off, if quorum now rests on hosts that say nothing: they may be all that two rounds have in common.
fn witnesses<'a>(
    members: impl Iterator<Item = &'a Hello> + Clone,
) -> impl Iterator<Item = &'a Hello> + Clone {
    let heard = members.clone().count();
    // each member waits by its own clock before it counts such a quorum
    let is_quorate =
        members.clone().any(|it| it.quorate) && members.clone().all(|it| it.has(Feature::RememberedEnds));
    let rests_on_silent = move |hello: &Hello| {
        (hello.quorate || is_quorate) && heard * 2 <= hello.peers.len() && hello.hosts.len() > heard
    };
    members.filter(move |hello| !(hello.fresh || hello.was_cut_off && rests_on_silent(hello)))
}

/// The latest run of each node's daemon, as the accepted members know it together. `round`: see [`agreed_runs`].
#[must_use]
pub fn latest_runs<'a>(
    members: impl Iterator<Item = &'a Hello> + Clone,
    round: &Incarnation,
) -> BTreeMap<NodeId, Incarnation> {
    let mut latest = agreed_runs(members.clone().flat_map(|hello| &hello.runs), round);
    latest.extend(members.map(|hello| (hello.id, hello.incarnation.clone())));
    latest
}

/// One run for each node, of those that members tell. Where they disagree, the node came back while some of them were not
/// there: `round`, a name that is never used twice, stands for a run of which no more is known, and of which no fencing
/// that was ordered before is a proof.
#[must_use]
pub fn agreed_runs<'a, Node: Clone + Ord + 'a>(
    told: impl Iterator<Item = (&'a Node, &'a Incarnation)>,
    round: &Incarnation,
) -> BTreeMap<Node, Incarnation> {
    let mut agreed = BTreeMap::new();
    for (node, run) in told {
        let known = agreed.entry(node.clone()).or_insert_with(|| run.clone());
        if known != run {
            round.clone_into(known);
        }
    }
    agreed
}

/// Of the nodes that are away: whether they are certainly down. A CIB may win a round although whoever had it was cut off
/// while others went on, and a node that was down for him has come back to them. Only those count who were in the last
/// round with quorum that any member was in, and have run since; they know nothing of a node that is left out here.
///
/// Whatever runs is on a node that was in a round with quorum (rule 4.24.7). Two such rounds have a member in common, who keeps their
/// number over restarts, so the later one has the higher number; and who was in the last one knows what became of
/// everybody in those before it.
#[must_use]
pub fn known_ends<'a>(members: impl Iterator<Item = &'a Hello> + Clone) -> BTreeMap<NodeId, bool> {
    let last = last_quorum_round(members.clone());
    let mut ends = BTreeMap::new();
    let informed = witnesses(members).filter(|hello| hello.quorum_round == last);
    for (id, is_down) in informed.flat_map(|hello| &hello.ends) {
        *ends.entry(*id).or_insert(true) &= *is_down;
    }
    ends
}

/// The number of the last round with quorum that any of them was in.
#[must_use]
pub fn last_quorum_round<'a>(members: impl Iterator<Item = &'a Hello>) -> u64 {
    members.map(|hello| hello.quorum_round).max().unwrap_or(0)
}

/// Smaller is preferred as DC (rules 4.21.3 and 4.21.4): not leaving, the oldest feature set, the incumbent (of the
/// quorate partition first), who was through a round before, the longest running, the smallest name.
fn preference(hello: &Hello) -> impl Ord + use<> {
    (
        hello.shutting_down.is_some(),
        cib::feature_numbers(&hello.feature_set),
        Reverse(hello.is_dc && hello.was_quorate),
        Reverse(hello.is_dc),
        hello.fresh,
        hello.started,
        hello.name.clone(),
        hello.id,
    )
}

/// Whose each name is: of two members with one name it belongs to the one that was there before.
fn owners_of_names(hellos: &BTreeMap<NodeId, Hello>) -> BTreeMap<NodeName, NodeId> {
    let mut by_age: Vec<&Hello> = hellos.values().collect();
    by_age.sort_by_key(|hello| (hello.fresh, hello.started, hello.id));
    let mut owners = BTreeMap::new();
    for hello in by_age {
        owners.entry(hello.name.clone()).or_insert(hello.id);
    }
    owners
}

fn name_taken(hello: &Hello, owner: NodeId) -> String {
    format!(
        "the name {} belongs to the node with id {owner}, and this one has id {}: give each node a unique name \
         in corosync.conf",
        hello.name, hello.id
    )
}

/// Refuses who shares no level of the protocol with a member of an older release: one release at a time is upgraded.
fn refuse_distant_releases(
    hellos: &BTreeMap<NodeId, Hello>,
    members: &mut Vec<NodeId>,
    refused: &mut Vec<(NodeId, String)>,
) {
    let all = || members.iter().filter_map(|id| hellos.get(id));
    let Some(oldest) = all().min_by_key(|hello| (hello.levels.newest, hello.id)) else { return };
    let distant = all().filter_map(|hello| Some((hello.id, distance(oldest, hello)?)));
    let distant: BTreeMap<NodeId, String> = distant.collect();
    members.retain(|id| !distant.contains_key(id));
    refused.extend(distant);
}

/// Why two members cannot talk with each other, if they cannot.
fn distance(one: &Hello, other: &Hello) -> Option<String> {
    let (ours, theirs) = (one.levels, other.levels);
    (ours.oldest > theirs.newest || theirs.oldest > ours.newest).then(|| {
        format!(
            "the releases of {} and {} are too far apart (protocol levels {} to {} and {} to {}): upgrade one \
             release at a time",
            one.name, other.name, ours.oldest, ours.newest, theirs.oldest, theirs.newest
        )
    })
}

/// Refuses who has a CIB that would win and that others cannot read (rule 4.22.3): else they would all have to leave.
fn refuse_unreadable(
    dc: &Hello,
    hellos: &BTreeMap<NodeId, Hello>,
    members: &mut Vec<NodeId>,
    refused: &mut Vec<(NodeId, String)>,
) {
    let of = |members: &[NodeId]| members.iter().filter_map(|id| hellos.get(id)).collect::<Vec<_>>();
    while let Some(best) = of(members).iter().map(|hello| hello.version).max() {
        let known = of(members).iter().map(|hello| hello.newest_schema).min().unwrap_or_default();
        let all = of(members);
        let Some(unreadable) =
            all.iter().find(|hello| hello.version == best && hello.schema > known && hello.id != dc.id)
        else {
            return;
        };
        let (major, minor) = unreadable.schema;
        let reason = format!(
            "the CIB of {} would be the newest, and its schema pacemaker-{major}.{minor} is not known to all members: \
             upgrade them first",
            unreadable.name
        );
        refused.push((unreadable.id, reason));
        members.retain(|id| *id != unreadable.id);
    }
}

/// Major and minor number of a feature set.
fn release(feature_set: &str) -> (u64, u64) {
    let numbers = cib::feature_numbers(feature_set);
    let number = |at: usize| numbers.get(at).copied().unwrap_or(0);
    (number(0), number(1))
}

/// Why a member may not take part (rule 4.22.3).
fn refusal(dc: &Hello, hello: &Hello) -> Option<String> {
    let (major, minor) = release(&dc.feature_set);
    let (own_major, own_minor) = release(&hello.feature_set);
    (major != own_major || own_minor < minor).then(|| {
        format!(
            "feature set {} of {} cannot join a cluster with feature set {}: install compatible versions",
            hello.feature_set, hello.name, dc.feature_set
        )
    })
}

/// Older releases do not know [`Hello::kept_out`], and all have to decide alike.
fn is_kept_out(hello: &Hello, hellos: &BTreeMap<NodeId, Hello>) -> bool {
    hello.fresh
        && hellos.values().any(|other| other.kept_out.contains(&hello.name))
        && hellos.values().all(|other| other.has(Feature::FencingLoops))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changes_by_clients_beat_those_without_quorum() {
        let winner = |all: &[&Hello]| {
            let hellos = all.iter().map(|it| (it.id, Hello::clone(it))).collect();
            decide(&hellos).map(|it| it.configuration_from.0)
        };
        let alone = Hello { without_quorum_since: Some(3), ..hello(1, "a", (0, 6, 0), "x") };
        let own_writes = Hello { changed_with_quorum: Some(3), ..hello(2, "b", (0, 5, 0), "y") };
        assert_eq!(winner(&[&alone, &own_writes]), Some(1));
        let changed = Hello { changed_with_quorum: Some(4), ..own_writes };
        assert_eq!(winner(&[&alone, &changed]), Some(2));
        let blank = Hello { is_blank: true, ..hello(3, "c", (0, 9, 0), "z") };
        assert_eq!(winner(&[&alone, &blank]), Some(1));
        assert_eq!(winner(&[&alone, &changed, &blank]), Some(2));
    }

    fn hello(id: u32, name: &str, version: (u32, u32, u32), digest: &str) -> Hello {
        let mut hello = Hello::new(&Config::plain(id, name, &[]));
        hello.version = Version { admin_epoch: version.0, epoch: version.1, num_updates: version.2 };
        hello.digest = digest.to_owned();
        hello
    }

    fn round(hellos: Vec<Hello>) -> Decision {
        decide(&hellos.into_iter().map(|hello| (hello.id, hello)).collect()).expect("somebody is there")
    }

    /// Rule 4.23.7.
    #[test]
    fn the_highest_version_wins_and_ties_go_to_the_dc() {
        let decision = round(vec![
            hello(1, "b", (0, 5, 1), "x"),
            hello(2, "a", (0, 5, 1), "y"),
            hello(3, "c", (0, 4, 9), "z"),
        ]);
        assert_eq!((decision.dc, decision.cib_from), (NodeId(2), NodeId(2)));
        assert!(decision.copy_needed);
        let decision = round(vec![hello(1, "b", (0, 6, 0), "x"), hello(2, "a", (0, 5, 1), "y")]);
        assert_eq!((decision.dc, decision.cib_from), (NodeId(2), NodeId(1)));
    }

    #[test]
    fn rule_4_23_7_changes_with_quorum_beat_more_changes_without() {
        let alone = Hello { without_quorum_since: Some(5), ..hello(1, "a", (0, 9, 0), "x") };
        let winner = |alone: &Hello, other: Hello| round(vec![alone.clone(), other]).cib_from.0;
        let changed = Hello { changed_with_quorum: Some(6), ..hello(2, "b", (0, 6, 0), "y") };
        assert_eq!(winner(&alone, changed.clone()), 2);
        let previous = Hello { levels: Levels { oldest: 1, newest: 4 }, ..hello(2, "b", (0, 6, 0), "y") };
        assert_eq!(winner(&alone, previous), 2, "level 4 counts every write");
        assert_eq!(winner(&alone, hello(2, "b", (0, 5, 0), "y")), 1, "they have not diverged");
        let also_alone = Hello { without_quorum_since: Some(5), ..hello(2, "b", (0, 6, 0), "y") };
        assert_eq!(winner(&alone, also_alone), 1, "neither had quorum");
        let older = Hello { levels: Levels { oldest: 1, newest: 3 }, ..hello(2, "b", (0, 6, 0), "y") };
        assert_eq!(winner(&alone, older), 1, "level 3 knows only versions");
        let forced = Hello { version: Version { admin_epoch: 1, ..alone.version }, ..alone };
        assert_eq!(winner(&forced, changed), 1);
    }

    #[test]
    fn equal_copies_need_no_transfer() {
        assert!(!round(vec![hello(1, "b", (0, 5, 1), "x"), hello(2, "a", (0, 5, 1), "x")]).copy_needed);
    }

    /// Rules 4.21.3 and 4.21.4.
    #[test]
    fn the_incumbent_of_the_quorate_side_stays_dc_unless_it_leaves() {
        let mut lone = hello(1, "a", (0, 1, 0), "x");
        lone.is_dc = true;
        let mut dc = hello(2, "b", (0, 1, 0), "x");
        (dc.is_dc, dc.was_quorate) = (true, true);
        assert_eq!(round(vec![lone.clone(), dc.clone()]).dc, NodeId(2));
        dc.shutting_down = Some(5);
        assert_eq!(round(vec![lone, dc]).dc, NodeId(1));
    }

    #[test]
    fn of_two_with_one_name_the_one_that_was_there_stays() {
        let mut old = hello(3, "web", (0, 1, 0), "x");
        old.fresh = false;
        let decision = round(vec![hello(1, "WEB", (0, 1, 0), "x"), hello(2, "b", (0, 1, 0), "x"), old]);
        assert_eq!(decision.members, [NodeId(2), NodeId(3)]);
        let (id, reason) = &decision.refused[0];
        assert_eq!((*id, reason.contains("the name WEB belongs to the node with id 3")), (NodeId(1), true));
    }

    #[test]
    fn members_know_one_latest_run_of_each_node_and_trust_none_they_disagree_about() {
        let knows = |id: u32, runs: &[(u32, &str)]| {
            let mut hello = hello(id, &format!("n{id}"), (0, 1, 0), "x");
            hello.incarnation = format!("own{id}").into();
            hello.runs = runs.iter().map(|(id, run)| (NodeId(*id), (*run).into())).collect();
            hello
        };
        let members = [
            knows(1, &[(1, "own1"), (2, "old"), (4, "a"), (5, "b")]),
            knows(2, &[]),
            knows(3, &[(4, "a"), (5, "c"), (6, "d")]),
        ];
        let latest = latest_runs(members.iter(), &"7.0".into());
        let latest: Vec<_> = latest.into_iter().map(|(id, run)| (id.0, run)).collect();
        assert_eq!(
            latest,
            [(1, "own1"), (2, "own2"), (3, "own3"), (4, "a"), (5, "7.0"), (6, "d")]
                .map(|(id, run)| (id, run.into()))
        );
    }

    #[test]
    fn what_became_of_a_lost_node_is_known_by_who_was_there_last() {
        let knows = |id: u32, fresh: bool, round: u64, ends: &[(u32, bool)]| {
            let mut hello = hello(id, &format!("n{id}"), (0, 1, 0), "x");
            (hello.fresh, hello.quorum_round) = (fresh, round);
            hello.ends = ends.iter().map(|(id, is_down)| (NodeId(*id), *is_down)).collect();
            hello
        };
        let ends = |members: &[Hello]| {
            known_ends(members.iter()).into_iter().map(|(id, down)| (id.0, down)).collect()
        };
        let (old, new) = (knows(1, false, 4, &[(5, true), (6, true)]), knows(2, false, 7, &[(5, false)]));
        let result: Vec<(u32, bool)> = ends(&[old.clone(), new.clone()]);
        assert_eq!(result, [(5, false)]);
        let result: Vec<(u32, bool)> = ends(&[new, knows(3, false, 7, &[(5, true), (6, true)])]);
        assert_eq!(result, [(5, false), (6, true)]);
        // who could know has forgotten
        let result: Vec<(u32, bool)> = ends(&[old, knows(2, true, 7, &[])]);
        assert!(result.is_empty());
    }

    /// Rule 4.22.3: one node with a schema from the future must not end all others.
    #[test]
    fn a_best_cib_that_others_cannot_read_is_refused() {
        let (old, mut new) = (hello(1, "a", (0, 5, 0), "x"), hello(2, "b", (0, 6, 0), "y"));
        (new.schema, new.newest_schema) = ((5, 0), (5, 0));
        let decision = round(vec![old.clone(), new.clone()]);
        assert_eq!((decision.members, decision.cib_from), (vec![NodeId(1)], NodeId(1)));
        assert!(decision.refused[0].1.contains("schema pacemaker-5.0"), "{:?}", decision.refused);
        // it takes what the others have
        new.version.epoch = 4;
        assert_eq!(round(vec![old.clone(), new.clone()]).members.len(), 2);
        // all know it
        new.version.epoch = 6;
        let other = Hello { newest_schema: (5, 0), ..old };
        assert_eq!(round(vec![other, new]).cib_from, NodeId(2));
    }

    #[test]
    fn two_successive_releases_form_one_cluster_and_three_do_not() {
        let speaks = |id: u32, oldest: u16, newest: u16| {
            let name = format!("n{id}");
            Hello { levels: Levels { oldest, newest }, ..hello(id, &name, (0, 1, 0), "x") }
        };
        let both = round(vec![speaks(1, 1, 1), speaks(2, 1, 2)]);
        assert_eq!((both.members.len(), both.refused.len()), (2, 0));
        let three = round(vec![speaks(1, 1, 1), speaks(2, 1, 2), speaks(3, 2, 3)]);
        assert_eq!(three.members, [NodeId(1), NodeId(2)]);
        assert!(three.refused[0].1.contains("one release at a time"), "{:?}", three.refused);
        // whoever leads the others stays
        let (mut leads, newcomer) = (speaks(3, 2, 3), speaks(1, 1, 1));
        leads.is_dc = true;
        let upgraded = round(vec![newcomer, speaks(2, 2, 3), leads]);
        assert_eq!((upgraded.members, upgraded.refused[0].0), (vec![NodeId(2), NodeId(3)], NodeId(1)));
    }

    /// Rules 4.22.3 and 4.41.3.
    #[test]
    fn an_older_feature_set_leads_and_another_major_is_refused() {
        let mut old = hello(3, "c", (0, 1, 0), "x");
        old.feature_set = "3.19.0".to_owned();
        assert_eq!(round(vec![hello(1, "a", (0, 1, 0), "x"), old.clone()]).dc, NodeId(3));
        old.feature_set = "2.1.0".to_owned();
        let mut stands = hello(1, "a", (0, 1, 0), "x");
        stands.fresh = false;
        let decision = round(vec![stands.clone(), old.clone()]);
        assert_eq!((decision.dc, decision.refused[0].0), (NodeId(1), NodeId(3)), "who was there before");
        (stands.fresh, old.fresh) = (true, false);
        let decision = round(vec![stands, old]);
        assert_eq!((decision.dc, decision.refused[0].0), (NodeId(3), NodeId(1)));
    }
}
