//! The answer about one resource, from a finished run.

use std::collections::BTreeSet;

use cib::value::{Role, Score};
use scheduler::model::{ActionId, Cause as Reason, Change, Id, Model, NodeId, ResourceId, Task};
use scheduler::state::{Watch, watch};

use super::reasons::{action, cause, origin_text};
use super::run::{Run, host, in_progress, leaves, planned, unavailable};
use super::search::{Search, promotable_around, promoted_locations, promotion_score, shortfall};
use super::text::state_text;
use super::{ActionWhy, Contribution, Guard, NodeWhy, Readiness, ResourceWhy, guard, words};
use crate::status::remote::Whereabouts;

impl Run<'_> {
    /// The answers about the primitives at or below the resource.
    pub fn parts(&mut self, resource: ResourceId) -> Vec<ResourceWhy> {
        leaves(&self.model, resource).into_iter().map(|leaf| self.part(leaf)).collect()
    }

    fn part(&mut self, leaf: ResourceId) -> ResourceWhy {
        let mut part = self.explain(leaf);
        if part.shortfall.is_some() {
            return part;
        }
        let chosen = planned(&self.model, leaf).map(|chosen| (chosen, host(&self.model, chosen)));
        part.outlook = match chosen {
            Some((node, Ok(host))) => {
                // an instance does not go where another one is that is like it
                let search = Search::new(self);
                let taken = self.model.node_order.iter().filter(|it| search.occupied(leaf, **it).is_some());
                let taken: Vec<String> = taken.map(|it| self.model.nodes[*it].name.to_string()).collect();
                let instead = self.without.place(host, leaf).filter(|it| !taken.contains(it));
                // the other instances would go on
                match instead.is_none() && !taken.is_empty() {
                    true => String::new(),
                    false => {
                        outlook(&part, &self.model.nodes[host].name, instead.as_deref(), node != host, &taken)
                    }
                }
            }
            Some((_, Err(launcher))) => {
                format!("it waits for {}", self.model.resources[launcher].printable_id())
            }
            None => String::new(),
        };
        part
    }

    fn explain(&self, resource: ResourceId) -> ResourceWhy {
        let model = &self.model;
        let it = &model.resources[resource];
        let (role, active_on) = self.before.get(resource.index()).cloned().unwrap_or_default();
        let node_name = |node: NodeId| model.nodes[node].name.to_string();
        let place = |other: ResourceId| self.before.get(other.index())?.1.first().copied();
        let whereabouts = |node: &NodeId| {
            Some(format!("{} is {}", node_name(*node), Whereabouts::of(model, *node, place)?))
        };
        ResourceWhy {
            fast_detection: active_on
                .first()
                .and_then(|node| fast_detection(watch(model, resource, *node, role))),
            whereabouts: active_on.iter().filter_map(whereabouts).collect(),
            name: it.printable_id().to_string(),
            id: it.id.to_string(),
            shortfall: shortfall(model, resource),
            obstacles: self.obstacles(resource),
            elsewhere: Search::new(self).elsewhere(resource),
            prospect: None,
            is_failed: !active_on.is_empty() && self.working[resource.index()].is_none(),
            in_progress: in_progress(it).map(str::to_owned),
            failover: Readiness::NotApplicable,
            active_on: active_on.into_iter().map(node_name).collect(),
            role,
            next_role: it.next_role,
            role_cause: self.cause(model.cause_of_role(resource)),
            remarks: remarks(model, resource),
            actions: self.actions(resource),
            outlook: String::new(),
            planned_on: planned(model, resource).map(node_name),
            nodes: model.node_order.iter().filter_map(|node| self.node(resource, *node)).collect(),
        }
    }

    fn node(&self, resource: ResourceId, node: NodeId) -> Option<NodeWhy> {
        let model = &self.model;
        let it = &model.resources[resource];
        let score = it.allowed.score(node)?;
        let mut contributions = Vec::new();
        let mut sum = Score::ZERO;
        for part in self.contributions_to(resource, node) {
            let cause = cause(model, part.cause) + &trigger(model, part.cause, node);
            match part.change {
                Change::Add(amount) => {
                    sum += amount;
                    let part = Contribution { change: signed(amount), cause };
                    // what is endless is not more for being said again
                    let is_endless = amount.is_infinite() || amount.is_minus_infinite();
                    if amount != Score::ZERO && !(is_endless && contributions.contains(&part)) {
                        contributions.push(part);
                    }
                }
                Change::Set(value) if value == sum => {}
                Change::Set(value) => {
                    sum = value;
                    contributions.push(Contribution { change: format!("= {value}"), cause });
                }
            }
        }
        Some(NodeWhy {
            name: model.nodes[node].name.to_string(),
            score,
            unavailable: unavailable(&model.nodes[node]),
            contributions,
            promotion: if it.assigned == Some(node) { self.promotion_of(resource, node) } else { Vec::new() },
            chosen: it.assigned == Some(node),
        })
    }

    /// What the agent and constraints about the promoted role say, for an instance of a promotable clone.
    fn promotion_of(&self, resource: ResourceId, node: NodeId) -> Vec<Contribution> {
        let model = &self.model;
        let Some(clone) = promotable_around(model, resource) else { return Vec::new() };
        let agent = promotion_score(model, resource, node).map(|(attribute, score)| Contribution {
            change: signed(score),
            cause: format!("the agent's promotion score ({attribute})"),
        });
        let constraints = promoted_locations(model, resource, clone, node);
        let constraints = constraints.map(|(id, score)| Contribution {
            change: signed(score),
            cause: format!(
                "{}, for the promoted role{}",
                cause(model, Reason::Location(id)),
                trigger(model, Reason::Location(id), node)
            ),
        });
        let mut parts: Vec<Contribution> = agent.into_iter().chain(constraints).collect();
        let mut around = std::iter::successors(Some(resource), |id| model.resources[*id].parent);
        let instance = around.find(|id| model.resources[*id].parent == Some(clone));
        parts.extend(instance.filter(|_| !parts.is_empty()).map(|instance| Contribution {
            change: format!("= {}", model.resources[instance].sort_index),
            cause: "in total, colocations included".to_owned(),
        }));
        parts
    }

    /// What the next plan does with the resource.
    fn actions(&self, resource: ResourceId) -> Vec<ActionWhy> {
        let model = &self.model;
        // what cannot be done is told by the obstacles
        let falls_short = shortfall(model, resource).is_some();
        // a plan repeats the steps of a recovery that precede the running one
        let finished: &[Task] = match in_progress(&model.resources[resource]) {
            _ if planned(model, resource) != model.resources[resource].pending_node => &[],
            Some("start") => &[Task::Demote, Task::Stop],
            Some("promote") => &[Task::Demote, Task::Stop, Task::Start],
            _ => &[],
        };
        let shown = |id: &&ActionId| {
            let it = &model.actions[**id];
            !it.optional
                && !it.pseudo
                && !finished.contains(&it.task)
                && (it.runnable || !falls_short)
                && !matches!(it.task, Task::Monitor | Task::Notify)
        };
        model.resources[resource].actions.iter().filter(shown).map(|id| self.action(*id)).collect()
    }

    fn action(&self, id: ActionId) -> ActionWhy {
        let model = &self.model;
        let it = &model.actions[id];
        let on = it.node.map(|node| format!(" on {}", model.nodes[node].name)).unwrap_or_default();
        let blocked = if it.runnable { "" } else { ", but it cannot be done" };
        let reason = it.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        let causes = self.causes.get(&id).into_iter().flatten().map(|cause| self.cause(*cause));
        let inputs = it.inputs.iter().filter(|input| input.in_graph).map(|input| {
            let reason = match model.reasons.of_relation(input.action, id) {
                // the steps of one change
                Some(Reason::Transition(_)) | None => String::new(),
                Some(known) => format!(": {}", self.cause(known)),
            };
            format!("{}{reason}", action(model, input.action))
        });
        ActionWhy {
            what: format!("{}{on}{blocked}{reason}", it.task.name()),
            causes: unique(causes),
            waits_for: unique(inputs),
        }
    }

    /// A cause in words; where it is another action, with what that leads back to.
    fn cause(&self, it: Reason) -> String {
        let text = cause(&self.model, it);
        match it {
            Reason::Action(_) => match self.origin(it, &mut BTreeSet::new()) {
                Some(origin) => format!("{text} ({})", origin_text(&self.model, origin)),
                None => text,
            },
            Reason::Transition(resource) => self.change(resource).unwrap_or(text),
            _ => text,
        }
    }

    /// Where the resource is and where it should be, if that is not the same.
    fn change(&self, resource: ResourceId) -> Option<String> {
        let it = &self.model.resources[resource];
        let (role, active_on) = self.before.get(resource.index()).filter(|_| it.is_primitive())?;
        let state = |role: Role, nodes: &[NodeId]| {
            let names = nodes.iter().map(|node| self.model.nodes[*node].name.to_string()).collect::<Vec<_>>();
            state_text(role, &names)
        };
        let planned = planned(&self.model, resource);
        let (now, then) = (state(*role, active_on), state(it.next_role, planned.as_slice()));
        (now != then).then(|| format!("{} is {now} and should be {then}", it.printable_id()))
    }
}

/// What makes a location rule apply to the node, as the end of a sentence.
fn trigger(model: &Model, reason: Reason, node: NodeId) -> String {
    let Reason::Location(id) = reason else { return String::new() };
    match guard::of(model, &model.locations[id], node) {
        Some(Guard::Drbd { .. }) => ": DRBD has marked this copy as out of date".to_owned(),
        Some(Guard::Attributes { values, .. }) => format!(": {}", words::attribute_values(&values)),
        Some(Guard::Replica) | None => String::new(),
    }
}

/// The texts in their order, each once.
fn unique(texts: impl Iterator<Item = String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    texts.filter(|text| seen.insert(text.clone())).collect()
}

fn signed(score: Score) -> String {
    if score > Score::ZERO { format!("+{score}") } else { score.to_string() }
}

fn remarks(model: &Model, resource: ResourceId) -> Vec<String> {
    let it = &model.resources[resource];
    let recovers = it.failed && it.managed && shortfall(model, resource).is_none();
    let all = [
        (recovers, "it failed and is being recovered"),
        (it.removed, "it is not in the configuration any more"),
    ];
    all.into_iter().filter(|(holds, _)| *holds).map(|(_, text)| text.to_owned()).collect()
}

fn fast_detection(watch: Watch<'_>) -> Option<String> {
    let state = match watch {
        Watch::Off => return None,
        Watch::Active(subject) => &format!("watches {subject}"),
        Watch::Unmanaged => "is paused while the resource is unmanaged or in maintenance",
        Watch::NoMonitor => "has no effect: this role has no recurring monitor",
        Watch::Unreported => "is on, but the node has not reported what it watches",
        Watch::Nothing => "found nothing to watch; the monitor runs at its interval",
    };
    Some(format!("fast detection {state}"))
}

fn is_usable(node: &NodeWhy) -> bool {
    node.unavailable.is_none() && node.score >= Score::ZERO
}

/// What would make it move: the scores, and where it would be (`instead`) without `host`, which is its node or
/// (`in_guest`) runs the guest that is its node. `taken`: nodes that have an instance like it.
fn outlook(
    part: &ResourceWhy,
    host: &str,
    instead: Option<&str>,
    in_guest: bool,
    taken: &[String],
) -> String {
    let planned_on = part.planned_on.as_deref();
    let without = match instead {
        Some(_) if instead == planned_on && in_guest => {
            format!("without {host} it would go with its guest node")
        }
        Some(_) if instead == planned_on => return "it stays where it is".to_owned(),
        Some(node) => format!("without {host} it would go to {node}"),
        None => format!("without {host} it would be stopped: no other node may run it"),
    };
    let Some(chosen) = part.nodes.iter().find(|node| Some(node.name.as_str()) == planned_on) else {
        return without;
    };
    let others = part
        .nodes
        .iter()
        .filter(|node| node.name != chosen.name && is_usable(node) && !taken.contains(&node.name));
    match others.max_by_key(|node| (node.score, Some(node.name.as_str()) == instead)) {
        // its score there is from before something else took that node
        Some(_) if instead.is_none() => without,
        Some(next) if chosen.score < Score::INFINITY => {
            let margin = chosen.score.value().saturating_sub(next.score.value());
            format!(
                "it would move to {} if that gained more than {margin} over {}; {without}",
                next.name, chosen.name
            )
        }
        _ => format!("it stays on {} while that node is available; {without}", chosen.name),
    }
}
