//! Databases that run, but may not commit for lack of a standby. Whether replication is synchronous is a setting of the
//! database, which the CIB does not show.

use cib::value::{Role, Score};
use scheduler::model::{Id, Resource, ResourceId};

use crate::why::Cause;
use crate::why::run::Run;
use crate::why::search::promotion_score;

/// Whether the agent keeps synchronous replication on when the last standby is gone. `pgsql` turns it off.
pub fn waits_for_standby(resource: &Resource) -> bool {
    resource.agent().is_some_and(|it| &*it.kind == "pgsqlms")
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
