//! The journal as server-sent events, as far as the reader may read the CIB.

use std::sync::Arc;
use std::time::Duration;

use api::{EventQuery, Problem};
use axum::response::IntoResponse;
use axum::response::sse::{Event as SseEvent, KeepAlive, Sse};
use cib::acl::Rights;
use cluster::Sight;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use super::Failure;
use super::caller::Caller;
use super::routes::{Answer, Asked};
use crate::journal::Entry;

/// The journal as server-sent events: `id` is the sequence number, `event` the kind, `data` an `Event`. Events that ACLs
/// hide from the user are omitted, which leaves gaps in the numbers.
#[utoipa::path(get, path = "/v1/events", params(EventQuery),
    responses((status = 200, description = "Server-sent events", body = api::Event,
               content_type = "text/event-stream"),
              (status = 503, description = "Too many open event streams", body = Problem)))]
pub(super) async fn events(
    caller: Caller,
    Asked(query): Asked<EventQuery>,
    headers: axum::http::HeaderMap,
) -> Answer<impl IntoResponse> {
    let place = if query.no_follow { None } else { caller.place_to_follow()? };
    let resumed = headers.get("last-event-id").and_then(|value| value.to_str().ok()?.parse().ok());
    let newest = caller.context.journal.newest();
    // a number from an earlier run of the daemon: everything is new to this reader
    let after = resumed.or(query.after).map_or(newest, |after: u64| if after > newest { 0 } else { after });
    let (sender, receiver) = mpsc::channel(16);
    tokio::spawn(async move {
        let _place = place;
        Reader { caller, sight: None, gets_evidence: true, looked: false, sender }
            .read(after, !query.no_follow)
            .await;
    });
    let keep_alive = KeepAlive::new().interval(Duration::from_secs(15));
    Ok(Sse::new(ReceiverStream::new(receiver)).keep_alive(keep_alive))
}

/// Somebody who reads the journal.
struct Reader {
    caller: Caller,
    /// What is told, if not everything.
    sight: Option<Sight>,
    gets_evidence: bool,
    /// Whether that is known.
    looked: bool,
    sender: mpsc::Sender<Result<SseEvent, !>>,
}

impl Reader {
    /// Sends the entries after a number, and new ones as they come if it is to wait for them.
    async fn read(mut self, mut last: u64, wait: bool) {
        let journal = self.caller.context.journal.clone();
        let mut newest = journal.watch();
        loop {
            newest.mark_unchanged();
            let entries = journal.after(last);
            if self.look(&entries).await.is_err() {
                return;
            }
            for entry in entries {
                last = entry.sequence;
                if !self.send(&entry).await {
                    return;
                }
            }
            if last < journal.newest() {
                continue;
            }
            if !wait {
                return;
            }
            tokio::select! {
                changed = newest.changed() => if changed.is_err() { return },
                () = self.sender.closed() => return,
            }
        }
    }

    /// False if nobody listens any more.
    async fn send(&self, entry: &Entry) -> bool {
        let Some(told) = self.caller.context.journal.tell(entry, self.sight.as_ref()) else { return true };
        if told.is_evidence() && !self.gets_evidence {
            return true;
        }
        let event = SseEvent::default().id(told.sequence.to_string()).event(&told.kind);
        match event.json_data(&told) {
            Ok(event) => self.sender.send(Ok(event)).await.is_ok(),
            Err(_) => true,
        }
    }

    /// Learns what the user may read, and again when something that it depends on has changed.
    async fn look(&mut self, entries: &[Arc<Entry>]) -> Result<(), Failure> {
        let is_known = self.looked && !entries.iter().any(|entry| entry.may_change_rights());
        if self.caller.client.restricted && !is_known {
            let rights = super::rights::of(&self.caller).await?;
            self.gets_evidence = super::rights::may_read_evidence(rights.as_ref());
            self.sight = sight(&self.caller, rights);
            self.looked = true;
        }
        Ok(())
    }
}

/// What a user may read of the journal; nothing for one who may read everything.
fn sight(caller: &Caller, rights: Option<Rights>) -> Option<Sight> {
    let peers = caller.context.engine.as_ref().map(|engine| engine.peers()).unwrap_or_default();
    Sight::new(rights, peers.iter().map(|peer| (peer.id.to_string(), peer.name.clone())).collect())
}
