//! What the planner sees, and what comes out of it.

use std::sync::Arc;

use cib::config::{Constraint, Resource};
use cib::iso8601::DateTime;
use cib::nvpair::Block;
use cib::status::{HistoryEntry, MemberState, PeerState};
use cluster::Planner;
use cluster::planner::Planned;
use transition::{Graph, Head, Synapse, Work};

use super::Sabotage;

/// Makes the mistake around a sound planner.
#[derive(Clone, Debug)]
pub struct Saboteur {
    pub sound: Box<dyn Planner>,
    pub planted: Sabotage,
}

impl Planner for Saboteur {
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned {
        let mut cib = cib.clone();
        misread(self.planted, &mut cib);
        let mut planned = self.sound.plan(&cib, now);
        let mut graph = Graph::clone(&planned.graph);
        spoil(self.planted, &mut graph);
        planned.graph = Arc::new(graph);
        planned
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(self.clone())
    }
}

fn misread(planted: Sabotage, cib: &mut cib::Cib) {
    let constraints = &mut Arc::make_mut(&mut cib.configuration).constraints;
    match planted {
        Sabotage::LostNodesAreDown => lost_nodes_are_down(cib),
        Sabotage::QuorumIsTakenForGranted => cib.root.have_quorum = true,
        Sabotage::QuorumPolicyIsIgnored => set_property(cib, "no-quorum-policy", "ignore"),
        Sabotage::FencingIsOff => set_property(cib, "stonith-enabled", "false"),
        Sabotage::UnseenNodesAreDown => add_property(cib, "startup-fencing", "false"),
        Sabotage::OrderIsForgotten => constraints.retain(|one| !matches!(one, Constraint::Order(_))),
        Sabotage::ColocationIsForgotten => {
            constraints.retain(|one| !matches!(one, Constraint::Colocation(_)))
        }
        Sabotage::StandbyIsForgotten => forget_attributes(cib, "standby"),
        Sabotage::ShutdownsAreForgotten => forget_attributes(cib, "shutdown"),
        Sabotage::PromotionScoresAreLost => forget_attributes(cib, "master-"),
        Sabotage::MaintenanceIsForgotten => set_property(cib, "maintenance-mode", "false"),
        Sabotage::StoppedRoleIsForgotten => {
            Arc::make_mut(&mut cib.configuration).resources.iter_mut().for_each(forget_role)
        }
        Sabotage::TicketsStayGranted => cib.status.tickets.iter_mut().for_each(|one| one.granted = true),
        Sabotage::FailedStopCountsAsDone => {
            reinterpret(cib, |entry| entry.operation() == Some("stop"));
        }
        Sabotage::FailedStartCountsAsDone => {
            reinterpret(cib, |entry| entry.operation() == Some("start"));
        }
        Sabotage::MonitorFailuresAreForgotten => {
            for resource in cib.status.nodes.iter_mut().flat_map(|state| &mut state.history) {
                resource.entries.retain(|entry| {
                    entry.interval == 0 || entry.operation() != Some("monitor") || entry.rc_code != Some(7)
                });
            }
        }
        Sabotage::LastNodeIsForgotten => {
            cib.status.nodes.last_mut().into_iter().for_each(|state| state.join = Some("pending".into()));
        }
        Sabotage::HistoryIsForgotten => {
            cib.status.nodes.iter_mut().skip(1).for_each(|state| state.history.clear());
        }
        _ => {}
    }
}

fn lost_nodes_are_down(cib: &mut cib::Cib) {
    for state in cib.status.nodes.iter_mut().filter(|state| state.peer == PeerState::Offline) {
        state.member = MemberState::NotMember;
        state.join = Some("down".into());
        state.expected = Some("down".into());
    }
}

fn blocks(cib: &mut cib::Cib) -> impl Iterator<Item = &mut Block> {
    Arc::make_mut(&mut cib.configuration).cluster_properties.iter_mut()
}

/// Gives a property that is set another value.
fn set_property(cib: &mut cib::Cib, name: &str, value: &str) {
    let pairs = blocks(cib).flat_map(|block| &mut block.pairs);
    pairs.filter(|pair| *pair.name == *name).for_each(|pair| pair.value = value.into());
}

fn add_property(cib: &mut cib::Cib, name: &str, value: &str) {
    let Some(block) = blocks(cib).next() else { return };
    let Some(mut pair) = block.pairs.first().cloned() else { return };
    (pair.name, pair.value) = (name.into(), value.into());
    block.pairs.push(pair);
}

/// Forgets attributes of nodes whose names begin like this.
fn forget_attributes(cib: &mut cib::Cib, prefix: &str) {
    let permanent =
        Arc::make_mut(&mut cib.configuration).nodes.iter_mut().flat_map(|node| &mut node.instance_attributes);
    let transient = cib.status.nodes.iter_mut().flat_map(|state| &mut state.transient_attributes);
    permanent.chain(transient).for_each(|block| block.pairs.retain(|pair| !pair.name.starts_with(prefix)));
}

fn forget_role(resource: &mut Resource) {
    resource.meta.iter_mut().for_each(|block| block.pairs.retain(|pair| *pair.name != *"target-role"));
}

/// Makes successes of failures.
fn reinterpret(cib: &mut cib::Cib, is_meant: impl Fn(&HistoryEntry) -> bool) {
    let histories = cib.status.nodes.iter_mut().flat_map(|state| &mut state.history);
    for entry in histories.flat_map(|history| &mut history.entries).filter(|entry| is_meant(entry)) {
        (entry.rc_code, entry.op_status) = (Some(0), Some(0));
    }
}

fn spoil(planted: Sabotage, graph: &mut Graph) {
    match planted {
        Sabotage::StartBeforeFence => unbind(graph, "start", |_, first| &*first.operation == "stonith"),
        Sabotage::StartBeforeStop => {
            unbind(graph, "start", |_, first| matches!(&*first.operation, "stop" | "stopped"))
        }
        Sabotage::StartBeforeProbe => unbind(graph, "start", |_, first| &*first.operation == "monitor"),
        Sabotage::PromoteBeforeDemote => {
            unbind(graph, "promote", |_, first| matches!(&*first.operation, "demote" | "demoted"));
        }
        Sabotage::ThenBeforeFirst => {
            unbind(graph, "start", |_, first| {
                matches!(&*first.operation, "start" | "running" | "promote" | "promoted")
            });
        }
        Sabotage::FirstStopsFirst => {
            unbind(graph, "stop", |_, first| matches!(&*first.operation, "stop" | "stopped"));
        }
        Sabotage::NobodyIsFenced => leave_out(graph, |synapse| synapse.action.work() == Work::Fence),
        Sabotage::RemoteNodesAreNotFenced => leave_out(graph, |synapse| {
            synapse.action.work() == Work::Fence
                && synapse.action.node.as_ref().is_some_and(|node| node.id == node.name)
        }),
        Sabotage::NothingIsWatched => {
            leave_out(graph, |synapse| {
                &*synapse.action.operation == "monitor" && synapse.action.interval() > 0
            });
        }
        Sabotage::RecoveryEndsWithFencing if graph.actions().any(|action| action.work() == Work::Fence) => {
            leave_out(graph, |synapse| &*synapse.action.operation == "start");
        }
        Sabotage::StoppedForGood => {
            let stops = |action: &transition::Action| &*action.operation == "stop" && !action.is_pseudo();
            if graph.actions().any(stops) {
                leave_out(graph, |synapse| &*synapse.action.operation == "start");
            }
        }
        _ => {}
    }
}

/// Lets these operations, and what stands for them, not wait for some others.
fn unbind(graph: &mut Graph, operation: &str, is_forgotten: impl Fn(&Synapse, &Head) -> bool) {
    for index in 0..graph.synapses.len() {
        let synapse = &graph.synapses[index];
        if &*synapse.action.operation != operation && !synapse.action.is_pseudo() {
            continue;
        }
        let kept = synapse.triggers.iter().filter(|first| !is_forgotten(synapse, first)).cloned().collect();
        graph.synapses[index].triggers = kept;
    }
}

/// Leaves actions out, and whatever waits for them goes on.
fn leave_out(graph: &mut Graph, is_meant: impl Fn(&Synapse) -> bool) {
    let gone: Vec<u32> = graph.synapses.iter().filter(|one| is_meant(one)).map(|one| one.action.id).collect();
    graph.synapses.retain(|synapse| !gone.contains(&synapse.action.id));
    for synapse in &mut graph.synapses {
        synapse.triggers.retain(|first| !gone.contains(&first.id));
    }
}
