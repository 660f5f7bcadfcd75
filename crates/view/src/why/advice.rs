//! What users are told to do about a cause (rule 5b.17). A command is offered only if it is safe for the data.

use super::words::list;
use super::{Cause, Guard};

impl Cause {
    /// What to do: a command that is safe to run, or else the [explanation](Cause::explanation).
    pub fn advice(&self) -> String {
        self.explanation().unwrap_or_else(|| self.remedy().command())
    }

    /// What is shown instead of a command or button where forcing the obstacle away can lose data.
    pub fn explanation(&self) -> Option<String> {
        Some(match self {
            Cause::Banned { guard: Some(Guard::Drbd { current }), .. } => format!(
                "promoting this copy can lose data, so leave the constraint in place. Bring back {} or the replication \
                 link; DRBD lifts the constraint by itself after the resync",
                list(current)
            ),
            Cause::Banned { guard: Some(Guard::Attributes { values }), node, .. } => format!(
                "check what sets {} on {node}, and fix the condition that it reports; the rule follows the value",
                list(&values.keys().cloned().collect::<Vec<_>>())
            ),
            Cause::Banned { promoted: true, constraint, node, .. }
            | Cause::Apart { promoted: true, constraint, node, .. }
            | Cause::Tied { constraint, node, .. } => format!(
                "promoting a replica that is behind loses data. Find out why {constraint} was set, and whether {node} \
                 has the newest data, before you change it"
            ),
            Cause::TargetRole { on, role } if role != "Stopped" => format!(
                "a second primary, or one that is behind, loses data. Find out why {on} is held back, and check its \
                 replication, before you change its target-role"
            ),
            Cause::NoPromotionScore { score: Some(..0), resource, .. } => format!(
                "the agent refuses on purpose, and promoting this replica may lose committed data. Bring back the last \
                 primary or repair the replication of {resource}; the agent then raises the score"
            ),
            // these remedies have no command in any case
            Cause::NoPromotionScore { .. } | Cause::Health { .. } | Cause::Ticket { .. } => {
                self.remedy().command()
            }
            Cause::Full { unique: false, resource, .. } => format!(
                "nothing to do: two instances of {resource} on one node would share their data. More instances need \
                 more nodes"
            ),
            _ => return None,
        })
    }
}
