//! What this node says of itself and the cluster.
//!
//! [`Status`] owns the waits that the DC has published, and which of this node's problems the others were told. It reads the
//! earlier parts for the rest, and gives the answer to a status query.

mod problems;
mod waits;

use serde::{Deserialize, Serialize};

use crate::admission::Admission;
use crate::context::Context;
use crate::dc::{Coordinator, Dc};
use crate::execution::Execution;
use crate::fencing::Fencing;
use crate::history::{InFlight, InFlightKey};
use crate::members::{Member, incompatibility};
use crate::{NodeStatus, PeerStatus, PendingOperation};
use problems::{Announced, problems_of_nodes, problems_of_survivors};
use waits::Waits;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Status {
    waits: Waits,
    announced: Announced,
}

impl Status {
    /// What this node knows of itself and the cluster.
    pub fn of_node(
        &self,
        dc: &Dc,
        execution: &Execution,
        fencing: &Fencing,
        admission: &Admission,
        cx: &Context,
    ) -> NodeStatus {
        let mut ids: Vec<_> = cx.config().peers.iter().map(|peer| peer.id).collect();
        ids.extend(cx.members().ids());
        ids.sort_unstable();
        ids.dedup();
        let peers = ids.into_iter().map(|id| PeerStatus {
            id,
            name: cx.known_name(id),
            member: cx.view().hosts.contains(&id),
            online: cx.view().members.contains(&id) && !cx.membership.incompatible_now().contains_key(&id),
            joined: cx.is_joined() && cx.members().contains(id),
            incarnation: cx.members().run(id).map(ToString::to_string),
            problem: (cx.membership.incompatible(id))
                .map(|protocol| incompatibility(&[&cx.known_name(id)], protocol)),
            feature_set: cx.members().get(id).map(Member::feature_set).map(str::to_owned),
        });
        let repeats = dc.repeats().problems(cx.now.monotonic, |key| cx.name_of_any(&key.node));
        let survivors = problems_of_survivors(fencing, admission, cx);
        let mut problems = Vec::from_iter(repeats.iter().map(|it| it.text.clone()));
        let waits = self.waits(dc, fencing, cx);
        problems.extend(admission.refusals().iter().map(|it| it.with_advice(&waits)));
        problems.extend(survivors.iter().map(|it| it.text.clone()));
        problems.extend(problems_of_nodes(dc, cx));
        problems.extend(
            cx.members().ids().filter_map(|id| fencing.early().refutation(id, fencing.devices(), cx)),
        );
        let pending = |(key, operation): (&InFlightKey, &InFlight)| PendingOperation {
            resource: key.resource.clone(),
            node: cx.name_of_any(&key.node),
            action: operation.entry.description(),
            readers: dc.writers().all().get(cib::base_name(&key.resource)).cloned().unwrap_or_default(),
        };
        NodeStatus {
            id: cx.config().id,
            name: cx.config().name.to_string(),
            phase: cx.membership.phase(),
            view: cx.view().clone(),
            dc: if cx.is_joined() { cx.membership.dc_name().map(str::to_owned) } else { None },
            feature_set: crate::join::FEATURE_SET.to_owned(),
            cib_version: cx.replica().version().to_string(),
            peers: peers.collect(),
            transition: dc.coordinator().filter(|_| cx.is_joined()).and_then(Coordinator::status),
            pending: cx.history().busy_operations().map(pending).collect(),
            settled: cx.store.is_idle(),
            fencing: fencing.records().to_vec(),
            failover: fencing.failover_status(cx),
            fencing_loops: fencing.fencing_loops(cx),
            registered: fencing.registered(),
            running: execution.executor().running(cx.now),
            recurring: execution.executor().recurring(),
            problems,
            problem_subjects: [repeats, survivors].concat(),
            unprobed: admission.unprobed(cx),
            waits,
            refusals: admission.refusals().to_vec(),
        }
    }

    pub fn check(&self) {
        self.waits.check();
    }
}
