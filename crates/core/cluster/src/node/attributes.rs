//! Changes of transient attributes, and what follows from them for the plans.

use super::Node;
use crate::alerts::Occasion;
use crate::attributes::{AttributeChange, SHUTDOWN, Updated};
use crate::dc::Trigger;
use crate::replica::node_state_path;
use crate::request::refused;
use crate::store::delete;
use crate::{AnyNode, Asker, AttributeUpdate, EventKind, Feature, NodeId, RefusalCode, Reply};

impl Node {
    /// `asker`: who wants it, if it is not the cluster itself.
    pub(super) fn on_attributes(&mut self, updates: &[AttributeUpdate], asker: Option<&Asker>) -> Reply {
        let mut reply = Reply::Done;
        for update in updates {
            let node = update.node.clone().unwrap_or_default();
            let is_kept = update.allow_unknown_node
                && !node.is_empty()
                && self.cx.has(Feature::AttributesOfUnknownNodes);
            let Some(node) = self
                .cx
                .store
                .attribute_node(&node, &self.cx.membership)
                .or_else(|| is_kept.then(|| node.clone()))
            else {
                reply = refused(RefusalCode::NotFound, format!("unknown node {node}"));
                continue;
            };
            for one in self.cx.store.expand_pattern(update, &mut reply) {
                let one = AttributeUpdate { node: Some(node.clone()), ..one };
                let updated = self.cx.store.update_attribute(&one, &node, self.cx.now);
                self.after_update(updated, asker);
            }
        }
        reply
    }

    fn after_update(&mut self, updated: Updated, asker: Option<&Asker>) {
        for change in updated.changes {
            if let Some(sender) = asker.and_then(|asker| self.cx.members().id(&asker.origin)) {
                let is_written = updated.write.contains(&change.name);
                self.dc.note_writers((&change.name, &change.node), sender, is_written, &self.cx);
            }
            if self.cx.members().id(&change.node).is_none() {
                self.restart.note_shared_change();
            }
            let what =
                Trigger::AttributeChanged { name: change.name.clone(), node: change.node.as_str().into() };
            let matters = self.cx.store.may_matter(&change.name);
            let AttributeChange { name, node, value } = change;
            let kind =
                EventKind::AttributeChanged { name, node, value, decisive: matters, asker: asker.cloned() };
            let event = self.cx.event(kind, None, Vec::new());
            if matters && !updated.write.is_empty() {
                self.dc.trigger(what, Some(event), &mut self.cx);
            }
        }
        self.flush_attributes(&updated.write);
    }

    pub(super) fn flush_attributes(&mut self, names: &[String]) {
        if names.is_empty() {
            return;
        }
        let (changes, values) = self.cx.store.flush_attributes(names, &self.cx.membership);
        // every node writes them; one of them tells (rule 4.11.5)
        if self.cx.is_dc() {
            for (AttributeChange { name, node, value }, id) in &values {
                let (id, value) = (id.as_deref().unwrap_or(node), value.as_deref());
                self.cx.alert(&Occasion::Attribute { name, node, id, value });
            }
        }
        if names.iter().any(|name| self.cx.store.may_matter(name)) {
            self.cx.write_status(&changes);
            self.dc.on_attributes_written(names, &mut self.cx);
        } else {
            // a cluster at rest stays so: there is nothing to be done about it
            let was_idle = self.cx.store.is_idle();
            self.cx.write_status(&changes);
            if was_idle {
                self.on_idle();
            }
        }
    }

    pub(super) fn on_clear_failures(
        &mut self,
        node: &str,
        resource: &str,
        operation: Option<&str>,
        interval: u64,
    ) {
        let names = self.cx.store.failure_attributes(node, resource, operation, Some(interval));
        for name in &names {
            let updated =
                self.cx.store.update_attribute(&AttributeUpdate::delete(node, name), node, self.cx.now);
            self.after_update(updated, None);
        }
        if let Some(node) = self.cx.any_node(node) {
            self.execution.forget_failures(&node, resource, &mut self.cx);
            self.cx.store.clear_last_failure(&node, resource, operation, interval);
        }
        self.dc.trigger(
            Trigger::FailuresCleared { resource: resource.to_owned(), node: node.into() },
            None,
            &mut self.cx,
        );
    }

    pub(super) fn on_shutdown_requested(&mut self, node: NodeId, asker: Option<Asker>, at: i64) {
        let name = self.cx.name_of(node);
        let kind = EventKind::ShutdownRequested { node: name.clone(), asker };
        let event = self.cx.event(kind, None, Vec::new());
        self.admission.retry_checks_on(&node.into());
        let update = AttributeUpdate::set(&name, SHUTDOWN, &at.to_string());
        let updated = self.cx.store.update_attribute(&update, &name, self.cx.now);
        self.after_update(updated, None);
        self.dc.trigger(Trigger::ShutdownRequested(name.into()), Some(event), &mut self.cx);
    }

    /// A remote node's wish to leave ends with its connection: it would keep plans from ever looking there (rule 4.73.14).
    pub(super) fn drop_stale_wishes(&mut self) {
        for (name, _) in self.cx.replica().all_nodes() {
            if self.cx.history().executor_of(&AnyNode::from_id(&name)).is_some() {
                continue;
            }
            if self.cx.store.attributes().get(SHUTDOWN, &name).is_some() {
                self.on_attributes(&[AttributeUpdate::delete(&name, SHUTDOWN)], None);
            }
            let path =
                format!("{}/transient_attributes/*/nvpair[@name='{SHUTDOWN}']", node_state_path(&name));
            if self.cx.replica().has(&path) {
                self.cx.write_status(&[delete(path)]);
            }
        }
    }
}
