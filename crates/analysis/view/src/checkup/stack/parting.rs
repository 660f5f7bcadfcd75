//! Asks the scheduler whether two resources that no constraint keeps together really end up on different nodes.

use std::collections::{BTreeMap, BTreeSet};

use cib::iso8601::Clock;
use cib::value::{Role, Score};
use scheduler::model::{Cause, Model, NodeId, PlanOptions, ResourceId};

use super::{Depth, Part};
use crate::health::WORK_LIMIT;
use crate::why::run::planned;
use crate::why::search::{Shortfall, shortfall};

/// Each takes a run of the scheduler.
const MAX_BANS: usize = 16;

/// How two resources come to be on different nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Parting {
    /// In the present plan, they are on these nodes.
    Now(NodeId, NodeId),
    /// After the loss of this host.
    AfterLoss(NodeId),
    /// When one of them cannot stay on its node.
    AfterBan,
    /// One of them does not run, or the cluster is too large for more experiments.
    Untested,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Experiment {
    Loss(NodeId),
    Ban(ResourceId, NodeId),
}

/// The nodes of each part.
type Places = Vec<BTreeSet<NodeId>>;

pub(super) struct Planner<'a, 'c> {
    model: &'a Model<'c>,
    parts: &'a [Part],
    now: Clock,
    present: Places,
    results: BTreeMap<Experiment, Places>,
    losses_left: usize,
    bans_left: usize,
}

impl<'a, 'c> Planner<'a, 'c> {
    /// `model` is scheduled.
    pub fn new(model: &'a Model<'c>, parts: &'a [Part], now: Clock, depth: Depth) -> Planner<'a, 'c> {
        Planner {
            model,
            parts,
            now,
            present: places(model, parts),
            results: BTreeMap::new(),
            losses_left: WORK_LIMIT / (model.nodes.len() * model.resources.len()).max(1),
            bans_left: if depth == Depth::Everything { MAX_BANS } else { 0 },
        }
    }

    /// The nodes of a part in the present plan.
    pub fn nodes(&self, part: usize) -> &BTreeSet<NodeId> {
        &self.present[part]
    }

    /// How `user` comes to run on a node without `provider`. `None` if no experiment separates them.
    pub fn parting(&mut self, user: usize, provider: usize) -> Option<Parting> {
        let apart = |places: &Places| {
            Some((*places[user].difference(&places[provider]).next()?, *places[provider].first()?))
        };
        if let Some((one, other)) = apart(&self.present) {
            return Some(Parting::Now(one, other));
        }
        let hosts = self.present[user].clone();
        let Some(host) = hosts.first().copied().filter(|_| !self.present[provider].is_empty()) else {
            return Some(Parting::Untested);
        };
        let bans =
            [provider, user].map(|part| Experiment::Ban(self.model.root_of(self.parts[part].id()), host));
        // a clone stays on its other nodes
        let loss = (hosts.len() == 1).then_some(Experiment::Loss(host));
        for experiment in loss.into_iter().chain(bans) {
            let Some(result) = self.result(experiment) else { return Some(Parting::Untested) };
            if apart(result).is_some() {
                return Some(match experiment {
                    Experiment::Loss(node) => Parting::AfterLoss(node),
                    Experiment::Ban(..) => Parting::AfterBan,
                });
            }
        }
        None
    }

    /// `None` beyond the limit for its kind.
    fn result(&mut self, experiment: Experiment) -> Option<&Places> {
        if !self.results.contains_key(&experiment) {
            let left = match experiment {
                Experiment::Loss(_) => &mut self.losses_left,
                Experiment::Ban(..) => &mut self.bans_left,
            };
            *left = left.checked_sub(1)?;
            let mut model = scheduler::state::build(self.model.cib, self.now, PlanOptions::default());
            match experiment {
                Experiment::Loss(node) => model.nodes[node].standby = true,
                Experiment::Ban(resource, node) => {
                    model.add_score(resource, node, Score::MINUS_INFINITY, Cause::Failure { resource, node });
                }
            }
            scheduler::schedule(&mut model);
            self.results.insert(experiment, places(&model, self.parts));
        }
        self.results.get(&experiment)
    }
}

/// Where each part will run; for DRBD, where it will be promoted. Models of one CIB have the same ids.
fn places(model: &Model<'_>, parts: &[Part]) -> Places {
    let of_part = |part: &Part| {
        let runs = |id: &&ResourceId| {
            shortfall(model, **id) != Some(Shortfall::Stopped)
                && (!part.usage.when_promoted || model.resources[**id].next_role == Role::Promoted)
        };
        part.instances.iter().filter(runs).filter_map(|id| planned(model, *id)).collect()
    };
    parts.iter().map(of_part).collect()
}
