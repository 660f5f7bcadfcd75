//! Lifts the ban that a failed start has left on this node, once its cause is known to have passed.

use cluster::{AttributeValue, Client, Reply, Request};

use crate::api::Context;

/// How long it waits for the node.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(10);

/// This node's failures, as its attributes record them.
pub(crate) struct FailedStarts {
    node: String,
    attributes: Vec<AttributeValue>,
}

impl FailedStarts {
    /// `None` if the node does not answer.
    pub async fn read(context: &Context, node: &str) -> Option<FailedStarts> {
        let query = Request::QueryAttribute { name: None, node: Some(node.to_owned()) };
        let reply = context.ask(Client::of_cluster(), query, Some(TIMEOUT)).await.ok()?;
        let Reply::Attributes(attributes) = reply else { return None };
        Some(FailedStarts { node: node.to_owned(), attributes })
    }

    fn value(&self, name: &str) -> Option<&str> {
        self.attributes
            .iter()
            .find(|it| it.name == name)
            .map(|it| it.value.as_str())
            .filter(|it| !it.is_empty())
    }

    /// The time of the resource's failed start, as text. `None` also if its stop has failed, which only an administrator may clear.
    pub fn of(&self, resource: &str) -> Option<&str> {
        let has_failed_stop = self.value(&format!("fail-count-{resource}#stop_0")).is_some();
        self.value(&format!("last-failure-{resource}#start_0")).filter(|_| !has_failed_stop)
    }

    /// Clears the failures of a resource on this node, if its start has failed there. `reason` is for the log.
    pub async fn clear(&self, context: &Context, resource: &str, reason: &str) {
        if self.of(resource).is_none() {
            return;
        }
        let text = format!("{reason}, so the failed start of {resource} on {} is cleared", self.node);
        context.journal.daemon(api::Severity::Notice, text);
        let request = Request::Cleanup {
            resource: Some(resource.to_owned()),
            node: Some(self.node.clone()),
            operation: None,
            interval: None,
            only_failed: true,
        };
        // unlike a cleanup by the cluster itself, this one also clears the host checks' record of the start
        let client =
            Client { agent: Some("the retry after a passing fault".to_owned()), ..Client::of_cluster() };
        // without an answer the ban stays, as it would without this attempt
        let _ = context.ask(client, request, Some(TIMEOUT)).await;
    }
}
