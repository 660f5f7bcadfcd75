//! The checks that `check consistency`, `check constraints` and `expect placement` add to a scenario.

use super::Player;
use crate::invariants::{
    attributes_converge, changes_are_kept, quorum_is_shown, replicas_agree, stays_at_rest,
    ticket_stays_revoked, wishes_are_obeyed,
};

/// Milliseconds in which an idle cluster must do nothing: longer than all monitor intervals and failure timeouts.
const IDLE_TIME: u64 = 200_000;

impl Player {
    /// Before each event.
    pub(super) fn check_step(&mut self) {
        if !self.checks.consistency {
            return;
        }
        self.world.settle_changes();
        self.world.settle_ticket();
        self.verify(|player| {
            ticket_stays_revoked(&player.world)?;
            replicas_agree(&player.world)?;
            player.deletions_are_kept()
        });
    }

    /// After a `recover` that has started all nodes.
    pub(super) fn check_whole_cluster(&mut self) {
        if self.checks.consistency && self.world.is_settled() {
            self.verify(|player| {
                quorum_is_shown(&player.world)?;
                attributes_converge(&mut player.world)?;
                changes_are_kept(&player.world)
            });
        }
        if self.checks.constraints {
            self.verify(|player| wishes_are_obeyed(&player.world));
        }
    }

    pub(super) fn check_placement(&mut self) {
        self.verify(|player| {
            player.promises.are_kept(&player.world)?;
            stays_at_rest(&mut player.world, IDLE_TIME)
        });
    }

    /// Objects that were deleted from an idle cluster are gone when it is idle again.
    fn deletions_are_kept(&mut self) -> Result<(), String> {
        let (ids, node) = (std::mem::take(&mut self.deleted), self.world.hosts.values().next());
        let node = node.and_then(|host| host.node.as_ref()).filter(|_| self.is_at_rest && !ids.is_empty());
        let Some(cib) = node.map(cluster::Node::cib_text) else { return Ok(()) };
        let kept = ids.iter().find(|id| cib.contains(&format!("<rsc_location id=\"{id}\"")));
        kept.map_or(Ok(()), |id| Err(format!("a deleted constraint is still there: {id}")))
    }

    fn verify(&mut self, check: impl FnOnce(&mut Player) -> Result<(), String>) {
        if self.violations().is_empty()
            && let Err(problem) = check(self)
        {
            self.world.violations.push(problem);
            self.tell();
        }
    }
}
