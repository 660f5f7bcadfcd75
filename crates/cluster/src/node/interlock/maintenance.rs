//! People start services by hand during maintenance. When it ends, the proofs of reachable hosts are revoked, so those are
//! probed before anything starts. All members know what is in maintenance, so that a new DC notices its end too.

use interlock::Host;

use crate::message::InterlockMessage;
use crate::node::Node;
use crate::planner::Unmanaged;
use crate::{Body, Outbox};

impl Node {
    /// Tells the members what a new plan leaves alone. True if a maintenance has ended: the plan lacks its probes, and is
    /// made again.
    pub(in crate::node) fn announce_unmanaged(&mut self, now: &Unmanaged, out: &mut Outbox) -> bool {
        if *now == self.interlock.unmanaged || self.gate().is_none() {
            return false;
        }
        self.send(Body::Interlock(InterlockMessage::Unmanaged(now.clone())), out);
        self.interlock.unmanaged.without(now) != Unmanaged::default()
    }

    pub(super) fn on_unmanaged(&mut self, now: Unmanaged) {
        let ended = self.interlock.unmanaged.without(&now);
        self.interlock.unmanaged = now;
        let Some((gate, policy)) = self.gate() else { return };
        for (id, node) in &policy.limits.nodes {
            let host = Host::from(id.clone());
            if !policy.is_reachable(&host) {
                continue;
            }
            for (resource, limits) in &policy.limits.resources {
                if limits.is_probed_on(node)
                    && (ended.nodes.contains(id) || ended.resources.contains(resource))
                {
                    gate.revoke(resource, &host);
                }
            }
        }
    }
}
