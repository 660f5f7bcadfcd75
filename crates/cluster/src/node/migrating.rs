//! Keeps the list of open migrations. [`crate::migrations::MigrationState`] has their states.

use super::Node;
use crate::history::{InFlight, InFlightKey, Migration};
use crate::remote::host::is_connection;
use crate::{AnyNode, Op, Outbox};

impl Node {
    /// Takes an operation that has been ordered.
    pub(super) fn note_migration(&mut self, key: &InFlightKey, operation: &InFlight) {
        let target = self.target_of_migration(operation);
        let (resource, source) = (key.resource.clone(), key.node.clone());
        self.history.migrations.extend(target.map(|target| Migration { resource, source, target }));
    }

    /// Where an operation takes a service, if it does.
    pub(super) fn target_of_migration(&self, operation: &InFlight) -> Option<AnyNode> {
        let is_one = operation.entry.operation == Op::MigrateTo && !is_connection(&operation.agent);
        self.any_node(&operation.entry.migration.as_ref().filter(|_| is_one)?.1)
    }

    /// Leaves migrations with an unknown outcome to the interlock, which has no proof for either end and obtains them.
    pub(super) fn review_migrations(&mut self, out: &mut Outbox) {
        if self.has_interlock() {
            self.history.close_abandoned_migrations();
        } else {
            self.look_into_lost_migrations(out);
        }
    }
}
