//! What the state of the cluster says about replicated and shared storage.

use std::collections::{BTreeMap, BTreeSet};

use scheduler::model::{Id, Model, ResourceId};
use scheduler::state::parameters;

use crate::why::run::Run;
use crate::why::search::promotion_score;
use crate::why::{Cause, NodeTrouble, guard};

/// The default of `adjust_master_score` of DRBD's agent. The second is for a node whose own data is not current.
const DRBD_SCORES: &str = "5 10 1000 10000";

#[derive(Debug, Default)]
pub(crate) struct Storage {
    locking: BTreeSet<ResourceId>,
    /// The instances of DRBD, each with the promotion score that means "no current data here".
    stale_scores: BTreeMap<ResourceId, i32>,
}

/// Whether it blocks from the loss of a host until that is fenced: DLM, GFS2 and OCFS2.
pub fn uses_locks(model: &mut Model<'_>, id: ResourceId) -> bool {
    match model.resources[id].agent().map(|it| &*it.kind) {
        Some("controld") => true,
        _ if model.resources[model.top_of(id)].is_clone() => {
            parameters(model, id, None).get("fstype").is_some_and(|it| matches!(&**it, "gfs2" | "ocfs2"))
        }
        _ => false,
    }
}

impl Storage {
    pub fn of(model: &mut Model<'_>) -> Storage {
        let mut found = Storage::default();
        for id in Vec::from_iter(model.resources.iter().map(|(id, _)| id)) {
            found.locking.extend(uses_locks(model, id).then_some(id));
            if model.resources[id].agent().is_some_and(|it| &*it.kind == "drbd") {
                let values = parameters(model, id, None);
                let scores = values.get("adjust_master_score").map_or(DRBD_SCORES, |it| it);
                let scores =
                    Vec::from_iter(scores.split_whitespace().filter_map(|it| it.parse::<i32>().ok()));
                if let [_, stale, current, _] = scores[..] {
                    found.stale_scores.extend((stale < current).then_some((id, stale)));
                }
            }
        }
        found
    }
}

/// The lost members that keep this service's locks until they are fenced.
pub(super) fn lock_holders(run: &Run<'_>, instances: &[ResourceId]) -> Vec<Cause> {
    let locking = instances.iter().filter(|it| run.storage.locking.contains(it));
    let nodes = BTreeSet::from_iter(locking.flat_map(|it| &run.before[it.index()].1))
        .into_iter()
        .map(|it| &run.model.nodes[*it]);
    nodes
        .filter(|it| it.unclean && !it.online)
        .map(|it| run.facts.node_cause(&it.name, NodeTrouble::Unclean))
        .collect()
}

/// The replicas of DRBD without current data, unless the handler's constraint says so already.
pub(super) fn stale_copies(run: &Run<'_>, instances: &[ResourceId]) -> Vec<Cause> {
    let stale = |id: &ResourceId| {
        let (limit, (node, _)) = run.storage.stale_scores.get(id).zip(run.working[id.index()])?;
        let (_, score) = promotion_score(&run.model, *id, node)?;
        let name = run.model.nodes[node].name.to_string();
        let is_banned = || {
            guard::outdated_copies(&run.model)
                .iter()
                .any(|it| matches!(it, Cause::Banned { node, .. } if *node == name))
        };
        let resource = run.model.resources[*id].configured_id.to_string();
        ((1..=*limit).contains(&score.value()) && !is_banned())
            .then(|| Cause::StaleCopy { resource, node: name.clone() })
    };
    instances.iter().filter_map(stale).collect()
}
