//! What a scenario checks each time that it has waited for the cluster.

use super::play::Player;
use crate::invariants::{self, progress};

/// Milliseconds between two looks at an overdue service; odd, so that a loop is seen in all its phases.
const LOOK: u64 = 3700;

impl Player {
    /// Lets time pass until the cluster is idle, and checks its progress.
    pub(super) fn settle(&mut self) {
        let has_news = !self.is_at_rest;
        self.rest();
        if has_news && self.violations().is_empty() {
            if self.world.is_settled() {
                invariants::when_idle(&mut self.world);
            }
            self.check_progress();
        }
    }

    /// A copy of the cluster runs on, so that the scenario's own time stays the same.
    pub(super) fn check_progress(&mut self) {
        if self.world.watch.causes.is_none() || self.world.planted.is_some() {
            return;
        }
        let mut overdue = progress::overdue(&self.world);
        if overdue.is_empty() {
            return;
        }
        let mut future = self.clone();
        // the supervisor, which scenarios lack, restarts a hung daemon
        for host in self.world.hosts.values().filter(|host| self.world.bus.frozen.contains(&host.id)) {
            future.world.crash(&host.name);
            future.world.start(&host.name);
        }
        while !overdue.is_empty() && future.world.time < self.world.time + progress::BOUND {
            future.run(LOOK);
            if let Some(violation) = future.violations().first() {
                self.world.violations.push(format!("{violation} (if nothing else happens)"));
                return self.tell();
            }
            overdue = &overdue & &progress::overdue(&future.world);
        }
        if let Some(problem) = overdue.first() {
            self.world.violations.push(format!("{}, {problem}", progress::NO_PROGRESS));
            self.tell();
        }
    }
}
