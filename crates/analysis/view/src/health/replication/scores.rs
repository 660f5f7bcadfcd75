//! The reader for all other promotable resources, such as those of `pgsql` and PAF. It has only their promotion scores and
//! attributes. Whether replication is synchronous is a setting of the database, which the CIB does not show.

use cib::value::{Role, Score};
use scheduler::model::{Model, NodeId, Resource, ResourceId};
use scheduler::state::parameters;

use super::{Condition, Member, Replication, working};
use crate::health::service::needs_promotion;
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

pub(super) fn read(run: &Run<'_>, instances: &[ResourceId]) -> Option<Replication> {
    let first = *instances.first().filter(|it| needs_promotion(&run.model, **it))?;
    let resource = &run.model.resources[first];
    let id = resource.configured_id.to_string();
    let members = Vec::from_iter(working(run, instances).map(|(id, node, role)| member(run, id, node, role)));
    let has_standby = members.iter().any(|it| !it.is_primary() && it.in_sync != Some(false));
    let no_standby = (waits_for_standby(resource) && instances.len() > 1 && !has_standby)
        .then(|| Cause::NoStandby { resource: id.clone() });
    Some(Replication { id, members, needed: 2, no_standby, ..Replication::default() })
}

fn member(run: &Run<'_>, id: ResourceId, node: NodeId, role: Role) -> Member {
    let in_sync = if role == Role::Promoted { Some(true) } else { in_sync(run, id, node) };
    let (condition, state, text) = match in_sync {
        _ if role == Role::Promoted => (Condition::Current, "primary", "the primary"),
        Some(true) => (Condition::Current, "in-sync", "in sync, says its agent"),
        Some(false) => (Condition::Behind, "not-in-sync", "not in sync, says its agent"),
        None => (Condition::Unknown, "unknown", "not rated by its agent"),
    };
    let node = run.model.nodes[node].name.to_string();
    Member { node, role: Some(role), condition, state, text: text.to_owned(), in_sync, ..Member::default() }
}

fn in_sync(run: &Run<'_>, id: ResourceId, node: NodeId) -> Option<bool> {
    // `pgsql` lets only its synchronous standby be promoted, so the score of the others says nothing
    let status = format!("{}-data-status", run.model.resources[id].configured_id);
    match scheduler::placement::attribute_for(&run.model, id, node, &status, false) {
        Some(status) => Some(status.starts_with("STREAMING")),
        None => promotion_score(&run.model, id, node).map(|(_, score)| score >= Score::ZERO),
    }
}
