//! `fast-detection`: tells the executors which resources have it, and passes on what their watchers report.

use std::sync::Arc;

use super::Execution;
use crate::context::Context;
use crate::watch::{WatchKind, WatchReport};
use crate::{AnyNode, Body, Feature};

impl Execution {
    pub fn update_watched(&mut self, cx: &mut Context) {
        let mut watched = Arc::default();
        if cx.has(Feature::Interlock) {
            cx.store.expire_limits(cx.now);
            watched = cx.limits().watched.clone();
        }
        let known = self.executor.watched();
        if Arc::ptr_eq(known, &watched) || known.is_empty() && watched.is_empty() {
            return;
        }
        for executor in self.remotes.executors().chain([&mut self.executor]) {
            executor.set_watched(watched.clone(), cx.now);
        }
    }

    pub fn on_watch_report(&mut self, node: AnyNode, report: WatchReport, cx: &mut Context) {
        let resource = report.resource;
        match report.kind {
            WatchKind::Alarm(alarm) => {
                self.remotes.executor(&node).unwrap_or(&mut self.executor).alarm(&resource, alarm, cx.now);
            }
            WatchKind::Watching(subject) => {
                let history = cx.history().resource(&node, &resource);
                let is_new = history.is_some_and(|it| it.watched.as_ref() != Some(&subject));
                if is_new && cx.is_joined() && self.executor.watched().contains(&resource) {
                    cx.send(Body::Watching { node, resource, subject });
                }
            }
        }
    }
}
