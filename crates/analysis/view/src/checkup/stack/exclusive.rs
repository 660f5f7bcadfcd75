//! Storage that only one host may open must be on one node.

use std::collections::BTreeMap;

use scheduler::model::{Model, NodeId};

use super::Part;
use super::agents::{Claim, Store};
use super::parting::Planner;
use crate::checkup::{Advice, Harm, Remedy, Topic};

const ONE_NODE: &str =
    "If they are meant to share it, put them into one group; otherwise correct the parameters of one";

const CHECK_DISKS: &str =
    "nothing to do if each node has a disk of its own. Otherwise, only one node may open it";

pub(super) fn advice(model: &Model<'_>, parts: &[Part], planner: &Planner<'_, '_>) -> Vec<Advice> {
    let mut openers: BTreeMap<&Store, Vec<Opener<'_>>> = BTreeMap::new();
    for (index, part) in parts.iter().enumerate() {
        if let Some(claim) = &part.usage.claim {
            let nodes = planner.nodes(index).iter().copied().collect();
            openers.entry(&claim.store).or_default().push(Opener { part, claim, nodes });
        }
    }
    let mut found = Vec::new();
    for all in openers.values() {
        for (position, one) in all.iter().enumerate() {
            let conflicts = all[..position].iter().filter_map(|other| of_pair(model, other, one));
            found.extend(conflicts.min_by_key(|it| (it.harm.is_none(), it.topic)));
            found.extend(of_clone(model, one));
        }
    }
    found
}

struct Opener<'p> {
    part: &'p Part,
    claim: &'p Claim,
    /// In the present plan.
    nodes: Vec<NodeId>,
}

fn of_pair(model: &Model<'_>, one: &Opener<'_>, other: &Opener<'_>) -> Option<Advice> {
    let claim = [one.claim, other.claim].into_iter().find(|it| it.is_exclusive)?;
    if one.part.reach.shares_node(&other.part.reach) || one.part.is_bound_with(other.part) {
        return None;
    }
    let (first, second, what) = (&one.part.name, &other.part.name, &claim.name);
    // a resource that can move finds the same disk on each of its nodes
    let can_meet = one.part.can_meet(other.part);
    let both_single = one.part.reach.is_single() && other.part.reach.is_single();
    if !(claim.store.is_global() || can_meet && both_single) {
        let what = format!("it is unknown whether {first} and {second} have the same disk: both use {what}");
        return (!claim.is_local).then(|| unknown(what, second));
    }
    let both = vec![first.clone(), second.clone()];
    let pairs = one.nodes.iter().flat_map(|own| other.nodes.iter().map(move |node| (*own, *node)));
    let (text, fix, harm) = match pairs.clone().find(|(own, node)| own != node) {
        Some((own, node)) => (
            format!(
                "{first} on {} and {second} on {} both use {what}",
                model.nodes[own].name, model.nodes[node].name
            ),
            format!("stop {first} or {second} at once, and check the data. {ONE_NODE}"),
            Some(Harm::Data(both)),
        ),
        None => (
            format!("{first} and {second} both use {what}, and nothing keeps them on one node"),
            format!("check why both use it. {ONE_NODE}"),
            (pairs.count() > 0).then_some(Harm::Failover(both)),
        ),
    };
    Some(Advice { harm, ..Advice::new(Topic::DiskTwice, text, Remedy::Steps(fix)).of(second) })
}

fn of_clone(model: &Model<'_>, opener: &Opener<'_>) -> Option<Advice> {
    let Opener { part, claim, nodes } = opener;
    if !claim.is_exclusive || part.reach.is_single() || part.hosts.len() < 2 {
        return None;
    }
    let (name, what) = (&part.name, &claim.name);
    if !claim.store.is_global() {
        let what =
            format!("it is unknown whether the instances of {name} have the same disk: each uses {what}");
        return (!claim.is_local).then(|| unknown(what, name));
    }
    let clone = &model.resources[model.root_of(part.id())].configured_id;
    let text = format!("{name} is cloned, so several nodes use {what}");
    let fix = format!(
        "stop {clone}, and check the data. Then run {name} without a clone, or use GFS2 (docs/guides/gfs2.md)"
    );
    let harm = (nodes.len() > 1).then(|| Harm::Data(vec![name.clone()]));
    Some(Advice { harm, ..Advice::new(Topic::DiskTwice, text, Remedy::Steps(fix)).of(name) })
}

fn unknown(what: String, resource: &str) -> Advice {
    Advice::new(Topic::UnknownDevice, what, Remedy::Steps(CHECK_DISKS.to_owned())).of(resource)
}
