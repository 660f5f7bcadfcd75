//! What the state of the cluster says about the locks of shared storage.

use std::collections::BTreeSet;

use scheduler::model::{Id, Model, ResourceId};
use scheduler::state::parameters;

use crate::why::run::Run;
use crate::why::{Cause, NodeTrouble};

#[derive(Debug, Default)]
pub(crate) struct Storage {
    locking: BTreeSet<ResourceId>,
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
