//! What the DC does when no transition runs: it announces that, has the replicas compared, and removes settings that have
//! served their purpose (rule 4.23.10).

use serde::{Deserialize, Serialize};

use super::Effect;
use crate::message::Body;
use crate::replica::{Replica, Version};
use crate::request::Edit;

/// At least so long between two comparisons of replicas by digest, in milliseconds: it takes every node a pass
/// over its whole document.
const BETWEEN_COMPARISONS: u64 = 1000;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct IdleWork {
    /// The replica when the last announcement that the cluster is idle was delivered.
    checked: Option<(Version, Option<String>)>,
    /// The pending replies to announcements that a change has overtaken. They can arrive after the next announcement.
    expected: Vec<(Version, Option<String>)>,
    /// The replica for which that was announced.
    announced: Option<Version>,
    /// When all members last compared their replicas by digest.
    compared_at: Option<u64>,
    /// When they are to do so again while the cluster is idle.
    compare_at: Option<u64>,
    /// The replica that was last searched for finished moves; a removal that fails is not repeated for it.
    moves_ended: Option<Version>,
    /// The last removal of expired maintenance was sent for this configuration; if it fails, it is not repeated.
    maintenance_ended: Option<Version>,
    /// The same for storing that a fence device or a watchdog does not work, or works again.
    distrust_stored: Option<Version>,
}

impl IdleWork {
    pub(super) fn next_deadline(&self) -> Option<u64> {
        self.compare_at
    }

    pub(super) fn take_due(&mut self, now: u64) {
        if self.compare_at.take_if(|at| *at <= now).is_some() {
            self.announced = None;
        }
    }

    /// An event that may not change the CIB: idle must be announced again.
    pub fn outdate(&mut self) {
        self.announced = None;
    }

    /// Announces that there is nothing more to do, once for each state of the CIB. `is_idle`: the members think so already.
    pub fn announce(&mut self, replica: &Replica, is_idle: bool, now: u64) -> Option<Effect> {
        let version = replica.version();
        if self.announced == Some(version) {
            return Some(Effect::StillIdle);
        }
        if self.announced.replace(version).is_some() && is_idle {
            // nothing happened that matters for plans; the replicas are compared a little later
            self.compare_at.get_or_insert(now + BETWEEN_COMPARISONS);
            return None;
        }
        self.compare_at = self.compared_at.map(|at| at + BETWEEN_COMPARISONS).filter(|at| *at > now);
        let digest = self.compare_at.is_none().then(|| {
            self.compared_at = Some(now);
            replica.digest()
        });
        Some(Effect::Send(Body::Idle { version, digest }))
    }

    /// An announcement that the cluster is idle was delivered; what this node's replica was then, and how many members with
    /// the same replica will reply.
    pub fn compare(&mut self, replica: (Version, Option<String>), replies: usize) {
        self.expected.extend(std::iter::repeat_n(replica.clone(), replies));
        self.checked = Some(replica);
    }

    /// Whether a member has another replica than this node had at the same announcement.
    pub fn differs(&mut self, replica: &(Version, Option<String>)) -> bool {
        let expected = self.expected.iter().position(|it| it == replica).map(|at| self.expected.remove(at));
        expected.is_none() && self.checked.as_ref().is_some_and(|checked| checked != replica)
    }

    /// The change that removes the constraints of finished moves.
    pub fn end_moves(&mut self, replica: &Replica) -> Option<Edit> {
        let version = replica.version();
        (self.moves_ended.replace(version) != Some(version)).then(|| replica.end_of_moves()).flatten()
    }

    /// The change that removes expired maintenance. `at`: epoch seconds.
    pub fn end_maintenance(&mut self, replica: &Replica, at: i64) -> Option<Edit> {
        once(&mut self.maintenance_ended, replica, || replica.end_of_maintenance(at))
    }

    pub fn store_distrust(&mut self, replica: &Replica, change: Option<Edit>) -> Option<Edit> {
        once(&mut self.distrust_stored, replica, || change)
    }
}

/// The change, unless one was sent for this configuration.
fn once(
    sent_for: &mut Option<Version>,
    replica: &Replica,
    change: impl FnOnce() -> Option<Edit>,
) -> Option<Edit> {
    let version = Some(Version { num_updates: 0, ..replica.version() });
    (*sent_for != version).then(change).flatten().inspect(|_| *sent_for = version)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_reply_is_compared_with_its_own_announcement() {
        let replica = |digest: Option<&str>| (Version::default(), digest.map(str::to_owned));
        let mut idle = IdleWork::default();
        idle.compare(replica(Some("same")), 1);
        idle.compare(replica(None), 0);
        assert_eq!(["other", "same", "same"].map(|it| idle.differs(&replica(Some(it)))), [true, false, true]);
    }
}
