//! The limits on concurrent actions, which hold over all transitions (rule 4.32).

use std::collections::BTreeMap;

use transition::{Action, Graph};

use crate::Op;
use crate::context::Context;
use crate::load::{self, SLOW};
use crate::members::Member;

/// Numbers of dispatched operations that have no result yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Usage(BTreeMap<Counter, usize>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Counter {
    /// By executor.
    Operations(String),
    /// Those of them that have run for long. They do not count against the reduced limits of a busy host.
    Slow(String),
    /// By source and target.
    Migrations(String),
    /// The `migrate_from` that wait for a limit. They go before any new `migrate_to`.
    Arrivals,
}

impl Usage {
    /// Counts an operation that was dispatched `age` milliseconds ago.
    pub fn count<'a>(&mut self, executor: &str, migration_ends: impl Iterator<Item = &'a str>, age: u64) {
        let slow = (age >= SLOW).then(|| Counter::Slow(executor.to_owned()));
        let migrations = migration_ends.map(|node| Counter::Migrations(node.to_owned()));
        for counter in migrations.chain(slow).chain([Counter::Operations(executor.to_owned())]) {
            *self.0.entry(counter).or_default() += 1;
        }
    }

    pub fn add_arrivals(&mut self, count: usize) {
        *self.0.entry(Counter::Arrivals).or_default() += count;
    }

    pub fn add(&mut self, other: &Usage) {
        other.0.iter().for_each(|(counter, count)| *self.0.entry(counter.clone()).or_default() += count);
    }

    /// Undoes [`Usage::add`].
    pub fn subtract(&mut self, other: &Usage) {
        other.0.iter().for_each(|(counter, count)| *self.0.entry(counter.clone()).or_default() -= count);
    }

    fn get(&self, counter: &Counter) -> usize {
        self.0.get(counter).copied().unwrap_or(0)
    }

    fn sum(&self, is_meant: impl Fn(&Counter) -> bool) -> usize {
        self.0.iter().filter(|(counter, _)| is_meant(counter)).map(|(_, count)| count).sum()
    }
}

/// How much one transition may have in flight, beside the others.
pub(super) struct Allowance<'a> {
    /// `batch-limit`, without regard to other transitions: they never hold up a fencing.
    pub fencing_batch: Option<usize>,
    /// What the others leave of it; less while a host is busy.
    pub batch: Option<usize>,
    /// By member.
    pub operations: BTreeMap<&'a str, usize>,
    migration_limit: Option<usize>,
    has_arrivals: bool,
    others: &'a Usage,
}

impl<'a> Allowance<'a> {
    pub fn new(graph: &Graph, own: &Usage, others: &'a Usage, cx: &'a Context) -> Allowance<'a> {
        let configured = graph.batch_limit.parse().ok().filter(|limit| *limit > 0);
        let slow = [own, others].map(|it| it.sum(|counter| matches!(counter, Counter::Slow(_))));
        let reduced = match load::batch(configured, cx.members().all().map(Member::load)) {
            reduced if reduced == configured => configured,
            reduced => reduced.map(|limit| (limit + slow[0] + slow[1]).min(configured.unwrap_or(usize::MAX))),
        };
        let action_limit = cx.options().node_action_limit as usize;
        let of_member = |member: &'a Member| {
            let (name, slow) = (member.name(), Counter::Slow(member.name().to_owned()));
            let limit = member.limit(action_limit, own.get(&slow) + others.get(&slow));
            (name, limit.saturating_sub(others.get(&Counter::Operations(name.to_owned()))))
        };
        let running = others.sum(|counter| matches!(counter, Counter::Operations(_)));
        Allowance {
            fencing_batch: configured,
            batch: reduced.map(|limit| limit.saturating_sub(running)),
            operations: cx.members().all().map(of_member).collect(),
            migration_limit: graph.migration_limit.and_then(|limit| usize::try_from(limit).ok()),
            has_arrivals: own.get(&Counter::Arrivals) + others.get(&Counter::Arrivals) > 0,
            others,
        }
    }

    pub fn migrations(&self, action: &Action, node: &str) -> Option<usize> {
        let limit =
            self.migration_limit?.saturating_sub(self.others.get(&Counter::Migrations(node.to_owned())));
        let has_to_yield = Op::of(action) == Op::MigrateTo && self.has_arrivals;
        Some(if has_to_yield { 0 } else { limit })
    }
}
