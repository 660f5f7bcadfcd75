//! Migrations of which the source tells no more, because it was fenced, restarted or refreshed: the resource may have
//! arrived on a target whose history says that it is stopped (rule 1.14.11).

use super::Node;
use crate::history::{InFlight, InFlightKey, Migration};
use crate::interface::Outbox;
use crate::membership::AnyNode;
use crate::remote::host::is_connection;

impl Node {
    /// Takes an operation that has been ordered.
    pub(super) fn note_migration(&mut self, key: &InFlightKey, operation: &InFlight) {
        if operation.entry.operation != "migrate_to" || is_connection(&operation.agent) {
            return;
        }
        let target = operation.entry.migration.as_ref().and_then(|(_, target)| self.any_node(target));
        let (resource, source) = (key.resource.clone(), key.node.clone());
        self.history.migrations.extend(target.map(|target| Migration { resource, source, target }));
    }

    /// Has the targets of such migrations probed, once nothing can arrive there any more.
    pub(super) fn look_into_lost_migrations(&mut self, out: &mut Outbox) {
        let lost: Vec<Migration> =
            self.history.migrations.iter().filter(|it| self.is_lost(it)).cloned().collect();
        for migration in lost {
            self.history.migrations.remove(&migration);
            let Migration { resource, target, .. } = &migration;
            if self.history.resource(target, resource).is_some_and(|history| history.has_ended(resource)) {
                self.forget_history(target, resource, out);
                self.show_history(target, resource);
                self.trigger(&format!("{resource} may have migrated"), None);
            }
        }
    }

    fn is_lost(&self, Migration { resource, source, target }: &Migration) -> bool {
        let is_busy = |node| self.history.pending(node, resource).any(|(key, _)| !key.recurs());
        if is_busy(source) || is_busy(target) {
            return false;
        }
        match self.history.resource(source, resource) {
            Some(history) => !history.has_sent(resource),
            None if !self.replica.is_configured(resource) => true,
            None if matches!(source, AnyNode::Cluster(id) if self.members.contains(*id)) => false,
            None => {
                let cib = self.replica.states();
                let state = cib.status.node(&source.to_string());
                state.is_some_and(|state| state.expected.as_deref() == Some("down"))
            }
        }
    }
}
