//! People start services by hand during maintenance. When it ends, the proofs of reachable hosts are revoked, so those are
//! probed before anything starts.

use interlock::Host;

use crate::message::InterlockMessage;
use crate::node::Node;
use crate::planner::Unmanaged;
use crate::{Body, Outbox};

impl Node {
    /// Takes what a new plan leaves alone. True if a maintenance has ended: the plan lacks its probes, and is made again.
    pub(in crate::node) fn revoke_proofs_after_maintenance(
        &mut self,
        now: &Unmanaged,
        out: &mut Outbox,
    ) -> bool {
        let before = std::mem::replace(&mut self.interlock.unmanaged, now.clone());
        let ended =
            Unmanaged { resources: &before.resources - &now.resources, nodes: &before.nodes - &now.nodes };
        let revokes = ended != Unmanaged::default() && self.enforced_gate().is_some();
        if revokes {
            self.send(Body::Interlock(InterlockMessage::ManagedAgain(ended)), out);
        }
        revokes
    }

    pub(super) fn on_managed_again(&mut self, ended: &Unmanaged) {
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
