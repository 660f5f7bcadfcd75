//! The stored events of all nodes.

use std::time::Duration;

use api::{ClusterEvents, Event, MissingRecord, Problem};
use axum::body::Body;
use axum::response::IntoResponse;
use cluster::NodeId;
use tokio::sync::{Semaphore, mpsc, oneshot};

use super::caller::Caller;
use super::rights;
use super::routes::Answer;
use crate::driver::Command;
use crate::event_log::exchange::{Step, unpack};

/// For one node's answer.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Answers that may be in transit, for all clients together. They share the network with the cluster's own messages.
static TRANSFERS: Semaphore = Semaphore::const_new(4);

/// One request at a time holds the events of all nodes in memory.
static MERGING: Semaphore = Semaphore::const_new(1);

/// The stored events of all cluster nodes that answer within 10 s.
#[utoipa::path(get, path = "/v1/events/cluster",
    responses((status = 200, body = ClusterEvents), (status = 403, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn cluster_events(caller: Caller) -> Answer<impl IntoResponse> {
    rights::check_reads_all(&caller).await?;
    let gets_evidence = rights::may_read_evidence(rights::of(&caller).await?.as_ref());
    let Some(engine) = &caller.context.engine else {
        return Err(Problem::new("unavailable", 102, "a remote node cannot ask them").into());
    };
    let mut fetches = tokio::task::JoinSet::new();
    for peer in engine.peers() {
        let commands = caller.context.commands.clone();
        fetches.spawn(async move { (peer.name.to_string(), fetch(peer.id, commands).await) });
    }
    let answers = fetches.join_all().await;
    if answers.iter().all(|(_, answer)| answer.is_err()) {
        return Err(Problem::new("unavailable", 102, "no node could read its stored events in time").into());
    }
    let turn = MERGING.acquire().await;
    let text = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        serde_json::to_vec(&merge(answers, gets_evidence)).map_err(|error| error.to_string())
    });
    let text = text.await.unwrap_or_else(|error| Err(error.to_string()));
    Ok((
        [("content-type", "application/json")],
        Body::from(text.map_err(|it| Problem::new("failed", 70, it))?),
    ))
}

async fn fetch(from: NodeId, commands: mpsc::Sender<Command>) -> Result<String, &'static str> {
    let (_turn, (reply, answer)) = (TRANSFERS.acquire().await, oneshot::channel());
    let asked = async {
        commands.send(Command::StoredEvents(Step::Fetch { from, reply })).await.ok()?;
        answer.await.ok()
    };
    tokio::time::timeout(TIMEOUT, asked).await.ok().flatten().unwrap_or(Err("it did not answer in time"))
}

/// The result does not depend on which node has asked.
fn merge(mut answers: Vec<(String, Result<String, &'static str>)>, gets_evidence: bool) -> ClusterEvents {
    fn key(event: &Event) -> (u64, &str, u64) {
        (event.time_ms, &event.node, event.sequence)
    }
    answers.sort();
    let mut all = ClusterEvents::default();
    for (node, answer) in answers {
        match answer.and_then(|it| unpack(&it).ok_or("its answer was damaged")) {
            Ok(events) => {
                all.events.extend(events.into_iter().filter(|it| gets_evidence || !it.is_evidence()))
            }
            Err(reason) => all.missing.push(MissingRecord { node, reason: reason.to_owned() }),
        }
    }
    all.events.sort_by(|one, other| key(one).cmp(&key(other)));
    all.events.dedup();
    all
}
