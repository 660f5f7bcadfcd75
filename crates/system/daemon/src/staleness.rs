//! Reports that this node no longer receives the cluster's messages. Nothing is decided by it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use messaging::Engine;

use crate::journal::Journal;

const INTERVAL: Duration = Duration::from_secs(2);

/// For the status.
pub(crate) fn current(engine: &dyn Engine) -> Option<api::StaleView> {
    engine.stalled_for().map(|time| api::StaleView::new(engine.local().name.as_str(), time.as_secs()))
}

/// Writes an event when the view becomes stale, and when it is current again.
pub(crate) async fn watch(engine: Arc<dyn Engine>, journal: Arc<Journal>) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        let Some(stale) = current(&*engine) else { continue };
        let (noticed, seconds) = (Instant::now(), stale.seconds);
        journal.stale(stale);
        while engine.stalled_for().is_some() {
            tokio::time::sleep(INTERVAL).await;
        }
        journal.current_again(seconds + noticed.elapsed().as_secs());
    }
}
