//! Keeps one copy running when a service check fails on every node (rule 4.6.13).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::Severity;
use cluster::{AttributeUpdate, AttributeValue, Reply, Request};
use view::health::last_copy::{Placement, failed_resource};

use super::{Cluster, Units};

/// Between two looks at the failures on this node. In a large cluster, the pause is `REST` times as long as a look.
const PERIOD: Duration = Duration::from_secs(5);
const REST: u32 = 20;

/// The private attribute of each node where a start has failed the check, which has passed nowhere since. Unlike a fail count, it
/// does not expire.
fn attempt(resource: &str) -> String {
    format!("{}{}", cluster::checks::FAILED_CHECK_PREFIX, cib::base_name(resource))
}

impl Cluster {
    async fn attributes(&self, name: Option<String>, node: Option<&String>) -> Option<Vec<AttributeValue>> {
        match self.ask(Request::QueryAttribute { name, node: node.cloned() }).await? {
            Reply::Attributes(values) => Some(values),
            _ => None,
        }
    }

    pub(super) async fn forecast(&self, resource: &str, question: fn(Placement) -> bool) -> Option<bool> {
        let (text, resource, node) = (self.query(None).await?, resource.to_owned(), self.node.clone());
        crate::blocking::forecast(move |clock| {
            xml::Document::parse(&text).is_ok_and(|cib| question(Placement { cib, clock, resource, node }))
        })
        .await
    }

    /// Whether a start whose check has not passed is to fail: once on each node, and only if another one can take over.
    pub(super) async fn try_elsewhere(&self, resource: &str, check: &str) -> Option<bool> {
        let (name, digest) = (attempt(resource), cib::digest::md5(check));
        let is_repeated = self
            .attributes(None, Some(&self.node))
            .await?
            .iter()
            .any(|it| it.name == name && it.value == digest);
        if is_repeated || !self.forecast(resource, Placement::has_other_node).await? {
            return Some(false);
        }
        let update = AttributeUpdate { private: true, ..AttributeUpdate::set(&self.node, &name, &digest) };
        Some(!matches!(self.ask(Request::UpdateAttribute(update)).await?, Reply::Refused(_)))
    }

    /// The check has passed, so it is not wrong.
    pub(super) async fn forget_attempts(self: Arc<Self>, resource: String) {
        for it in self.attributes(Some(attempt(&resource)), None).await.unwrap_or_default() {
            let update = AttributeUpdate { private: true, ..AttributeUpdate::delete(&it.node, &it.name) };
            self.ask(Request::UpdateAttribute(update)).await;
        }
    }

    async fn clean_up(&self, resource: &str) {
        let text = format!(
            "no node is left for {resource}: clearing the failures of its service check on {}",
            self.node
        );
        self.context.journal.daemon(Severity::Warning, text);
        let (resource, node) = (Some(resource.to_owned()), Some(self.node.clone()));
        self.ask(Request::Cleanup { resource, node, operation: None, interval: None, only_failed: true })
            .await;
    }
}

impl Units {
    /// The node that was left for a service may be lost later, or fail to start it.
    pub(super) async fn keep_last_copies(&self, cluster: &Cluster) {
        let is_waiting = |resource: &&str| {
            let is_checked = self.settings.check_of(resource).is_some();
            is_checked && !self.states.get(cib::base_name(resource)).is_monitored
        };
        loop {
            let began = Instant::now();
            if !self.settings.checks().is_empty() {
                let attributes = cluster.attributes(None, Some(&cluster.node)).await.unwrap_or_default();
                let failed = BTreeSet::from_iter(
                    attributes.iter().filter_map(|it| failed_resource(&it.name)).filter(is_waiting),
                );
                for resource in failed {
                    if cluster.forecast(resource, Placement::needs_cleanup).await == Some(true) {
                        cluster.clean_up(resource).await;
                    }
                }
            }
            tokio::time::sleep((began.elapsed() * REST).clamp(PERIOD, PERIOD * 6)).await;
        }
    }
}
