//! Whether a host that has lost its sbd disks may keep running (rule 4.60.9).

use scheduler::model::PlanOptions;

use super::Node;
use crate::context::Context;
use crate::replica::Version;

/// Minimum milliseconds between two evaluations of the CIB.
const INTERVAL: u64 = 1000;

/// What a node tells sbd about itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Health {
    /// It has not joined yet, or has left.
    Unknown,
    Healthy,
    NoQuorum,
    /// It must be fenced, or is being fenced.
    Unclean,
}

/// Derives [`Health`], cheaply enough to be used after every step.
#[derive(Clone, Debug, Default)]
pub struct HealthCheck {
    /// The CIB version and event count at the last evaluation.
    evaluated: Option<(Version, u64)>,
    next: u64,
    is_unclean: bool,
}

impl HealthCheck {
    /// `now` is in monotonic milliseconds. Quorum and fencing count at once, and the CIB within a second.
    pub fn of(&mut self, node: &Node, now: u64) -> Health {
        if node.cx.membership.is_fresh() || node.cx.membership.has_ended() {
            return Health::Unknown;
        }
        if !node.cx.view().quorate {
            return Health::NoQuorum;
        }
        let state = Some((node.cx.replica().version(), node.event_count()));
        if node.cx.is_joined() && state != self.evaluated && now >= self.next {
            *self = HealthCheck { evaluated: state, next: now + INTERVAL, is_unclean: is_unclean(&node.cx) };
        }
        // `fence_sbd` succeeds whether or not its target can read the message
        if self.is_unclean || node.fencing.is_taking_down(&node.cx.config().name) {
            Health::Unclean
        } else {
            Health::Healthy
        }
    }
}

fn is_unclean(cx: &Context) -> bool {
    let cib = cx.replica().typed();
    let is_unclean = || {
        let model = scheduler::state::build(&cib, cx.now.local().into(), PlanOptions::default());
        model.nodes.values().any(|node| node.unclean && *node.name == *cx.config().name)
    };
    // the DC fences nobody without a plan
    crate::planner::contain_panic(is_unclean).unwrap_or(false)
}
