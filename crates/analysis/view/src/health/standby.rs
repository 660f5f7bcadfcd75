//! Databases that run, but may not commit for lack of a standby. Whether replication is synchronous is a setting of the
//! database, which the CIB does not show.

use cib::value::{Role, Score};
use scheduler::model::{Id, Model, Resource, ResourceId};
use scheduler::state::parameters;

use crate::why::Cause;
use crate::why::run::Run;
use crate::why::search::promotion_score;

/// Whether the agent keeps synchronous replication on when the last standby is gone. `pgsql` turns it off.
pub fn waits_for_standby(resource: &Resource) -> bool {
    resource.agent().is_some_and(|it| &*it.kind == "pgsqlms")
}

/// Why the loss of one of a clone's `count` instances may stop the service, although the others stay up.
pub fn needs_peers(model: &mut Model<'_>, id: ResourceId, count: usize) -> Option<&'static str> {
    let kind = model.resources[id].agent()?.kind.to_ascii_lowercase();
    let has_votes = ["etcd", "zookeeper", "consul", "mongod", "rabbitmq"].iter().any(|it| kind.contains(it));
    match &*kind {
        "saphanacontroller" if count > 2 => Some("a scale-out SAP HANA system needs all workers of its site"),
        "pgsql" if parameters(model, id, None).get("rep_mode").is_some_and(|it| &**it == "sync") => {
            Some("commits are blocked until the agent has noticed the loss of a synchronous standby")
        }
        _ => (has_votes && count == 2)
            .then_some("its members vote among themselves, and one of two is no majority"),
    }
}

/// The cause, if the primary of such a database has no standby, or only some that the agent has rated as unfit.
pub(super) fn missing(run: &Run<'_>, instances: &[ResourceId]) -> Option<Cause> {
    let resource = &run.model.resources[*instances.get(1)?];
    let replicates = |it: &ResourceId| {
        run.working[it.index()].is_some_and(|(node, role)| {
            role != Role::Promoted
                && promotion_score(&run.model, *it, node).is_none_or(|(_, score)| score >= Score::ZERO)
        })
    };
    (waits_for_standby(resource) && !instances.iter().any(replicates))
        .then(|| Cause::NoStandby { resource: resource.configured_id.to_string() })
}
