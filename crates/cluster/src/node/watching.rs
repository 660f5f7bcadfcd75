//! `fast-detection`: tells the executors which resources have it, and passes on what their watchers report.

use std::sync::Arc;

use super::Node;
use crate::watch::{WatchKind, WatchReport};
use crate::{AnyNode, Body, Outbox};

impl Node {
    pub(super) fn update_watched(&mut self) {
        let watched = self.limits().map(|limits| limits.watched.clone()).unwrap_or_default();
        let known = self.executor.watched();
        if Arc::ptr_eq(known, &watched) || known.is_empty() && watched.is_empty() {
            return;
        }
        for executor in self.remotes.executors().chain([&mut self.executor]) {
            executor.set_watched(watched.clone(), self.now);
        }
    }

    pub(super) fn on_watch_report(&mut self, node: AnyNode, report: WatchReport, out: &mut Outbox) {
        let resource = report.resource;
        match report.kind {
            WatchKind::Alarm(alarm) => {
                self.remotes.executor(&node).unwrap_or(&mut self.executor).alarm(&resource, alarm, self.now);
            }
            WatchKind::Watching(subject) => {
                let history = self.history.resource(&node, &resource);
                let is_new = history.is_some_and(|it| it.watched.as_ref() != Some(&subject));
                if is_new && self.is_joined() && self.executor.watched().contains(&resource) {
                    self.send(Body::Watching { node, resource, subject }, out);
                }
            }
        }
    }

    /// Every member writes it into the status, for `why` and `survive`.
    pub(super) fn on_watching(&mut self, node: &AnyNode, resource: &str, subject: String) {
        if let Some(history) = self.history.nodes.get_mut(node).and_then(|all| all.get_mut(resource)) {
            history.watched = Some(subject);
            self.show_history(node, resource);
        }
    }
}
