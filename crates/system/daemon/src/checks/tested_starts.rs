//! A start that fails in `systole service test` stays a finding until the service has started on this host. The test clears its
//! fail count, so nothing else would keep an unrelated change of the host from passing for a repair.

use std::sync::Arc;

use cluster::{CibQuery, Reply, Request};
use tokio::time::timeout;
use view::health::untried::FALLBACK_SCORE;

use super::{PATIENCE, Record, ask};
use crate::api::Context;

/// It asks before the cluster has the result of the start, so the test still has its constraints.
pub(super) async fn watch(context: Context, record: Arc<Record>) {
    loop {
        record.has_failed_start.notified().await;
        let failed = record.with(|past| std::mem::take(&mut past.failed_starts));
        let query = CibQuery { scope: Some("constraints".to_owned()), ..CibQuery::default() };
        if let Ok(Some(Reply::Xml(constraints))) =
            timeout(PATIENCE, ask(&context, Request::Query(query))).await
            && has_test(&constraints)
        {
            record.with(|past| failed.iter().for_each(|id| past.await_start(id)));
        }
    }
}

fn has_test(constraints: &str) -> bool {
    let Ok(document) = xml::Document::parse(constraints) else { return false };
    document.element(document.root()).children().any(|it| {
        it.attr("id").is_some_and(|id| id.starts_with(cib::temporary::PREFIX))
            && it.attr("score") == Some(FALLBACK_SCORE)
    })
}
