//! A planner that adds starts, promotions, migrations, stops and probes on random hosts to the sound plan.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Cib;
use cib::iso8601::DateTime;
use cib::status::{NodeState, PeerState};
use cluster::Planner;
use cluster::planner::{Planned, in_flight_key};
use random::Random;
use transition::{Action, Head, Name, NodeRef, Synapse, Work};

use crate::invariants::copies::is_service;

/// Each incarnation spoils this many plans at most, so that a run comes to an end.
const MOST_PLANS: u32 = 25;

#[derive(Clone, Debug)]
pub struct RandomPlanner {
    sound: Box<dyn Planner>,
    random: Random,
    spoiled: u32,
}

/// A node, and the cluster node that holds its connection if it is remote.
type Target = (NodeRef, Option<NodeRef>);

impl RandomPlanner {
    pub fn new(sound: Box<dyn Planner>) -> RandomPlanner {
        RandomPlanner { sound, random: Random::new(0), spoiled: 0 }
    }

    /// One action for each service, from a plan that probes and starts everything.
    fn templates(&mut self, cib: &Cib, now: DateTime) -> Vec<Action> {
        let mut cib = cib.clone();
        cib.status.nodes.iter_mut().for_each(|state| state.history.clear());
        let graph = self.sound.plan(&cib, now).graph;
        let usable = graph
            .actions()
            .filter(|it| it.work() == Work::Operation && it.interval() == 0 && &*it.operation != "notify");
        let by_service = usable.filter_map(|action| {
            let it = action.primitive.as_ref()?;
            is_service(it.class.as_deref(), it.kind.as_deref()).then_some((&it.id, action))
        });
        by_service.collect::<BTreeMap<_, _>>().into_values().cloned().collect()
    }

    /// Actions that follow each other, numbered from `id`.
    fn draw(
        &mut self,
        templates: &[Action],
        targets: &[Target],
        migratable: &[String],
        id: u32,
    ) -> Option<Vec<Action>> {
        let template = self.random.pick(templates)?;
        let (here, there) = (self.random.pick(targets)?, self.random.pick(targets)?);
        let resource = &template.primitive.as_ref()?.id;
        let mut operations = vec!["start", "stop", "monitor"];
        if template.meta("promoted_max").is_some() {
            operations.extend(["promote", "promote", "demote"]);
        }
        if here != there && migratable.iter().any(|one| **one == **resource) {
            operations.extend(["migrate_to"; 2]);
        }
        let ends = [("migrate_source", &*here.0.name), ("migrate_target", &*there.0.name)];
        Some(match self.random.word(&operations) {
            "migrate_to" => vec![
                action(template, id, "migrate_to", here, &ends)?,
                action(template, id + 1, "migrate_from", there, &ends)?,
            ],
            "monitor" => vec![action(template, id, "monitor", here, &[("op_target_rc", "7")])?],
            operation => vec![action(template, id, operation, here, &[])?],
        })
    }
}

impl Planner for RandomPlanner {
    fn plan(&mut self, cib: &Cib, now: DateTime) -> Planned {
        let mut planned = self.sound.plan(cib, now);
        // a planner is given no seed; what it is asked to plan makes runs differ
        let bytes = planned.summary().into_iter().flat_map(String::into_bytes);
        self.random =
            Random::new(bytes.fold(self.random.draw(), |sum, byte| sum.rotate_left(7) ^ u64::from(byte)));
        if self.spoiled == MOST_PLANS || self.random.chance(50) {
            return planned;
        }
        self.spoiled += 1;
        let (templates, targets) = (self.templates(cib, now), targets(cib));
        let graph = Arc::make_mut(&mut planned.graph);
        for _ in 0..self.random.between(1, 3) {
            let id = graph.actions().map(|action| action.id).max().unwrap_or(0) + 1;
            let mut triggers = Vec::new();
            for action in self.draw(&templates, &targets, &planned.migratable, id).unwrap_or_default() {
                // a graph has each operation once; if it is there already, it loses its ordering
                let key = in_flight_key(&action);
                if let Some(twin) = graph.synapses.iter_mut().find(|it| in_flight_key(&it.action) == key) {
                    twin.triggers.clear();
                    break;
                }
                let triggers = std::mem::replace(&mut triggers, vec![action.head.clone()]);
                graph.synapses.push(Synapse { priority: 0, action, triggers });
            }
        }
        planned
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(self.clone())
    }
}

/// The members, and the remote nodes that they are connected to.
fn targets(cib: &Cib) -> Vec<Target> {
    let node = |state: &NodeState| NodeRef {
        name: state.uname.as_deref().unwrap_or(&state.id).into(),
        id: (*state.id).into(),
    };
    let mut targets = Vec::new();
    for member in
        cib.status.nodes.iter().filter(|state| !state.remote_node && state.peer != PeerState::Offline)
    {
        targets.push((node(member), None));
        for history in &member.history {
            let latest = history.entries.iter().max_by_key(|entry| entry.call_id);
            let is_active = latest.is_some_and(|it| it.rc_code == Some(0) && it.operation() != Some("stop"));
            let remote = cib.status.node(&history.id).filter(|state| state.remote_node && is_active);
            targets.extend(remote.map(|remote| (node(remote), Some(node(member)))));
        }
    }
    targets
}

fn action(
    template: &Action,
    id: u32,
    operation: &str,
    target: &Target,
    meta: &[(&str, &str)],
) -> Option<Action> {
    let (node, router) = target.clone();
    let mut attributes: BTreeMap<Name, Name> = template.attributes.iter().cloned().collect();
    let common = [("on_node", &*node.name), ("on_node_uuid", &*node.id), ("op_target_rc", "0")];
    for (name, value) in common.iter().chain(meta) {
        attributes.insert(format!("CRM_meta_{name}").into(), (*value).into());
    }
    let key = format!("{}_{operation}_0", template.primitive.as_ref()?.id).into();
    let (operation, kind) = (operation.into(), template.kind);
    let head = Arc::new(Head { id, kind, operation, key, internal_key: None, node: Some(node), router });
    let attributes = attributes.into_iter().collect();
    Some(Action { head, attributes, reason: Some("ordered at random".into()), ..template.clone() })
}
