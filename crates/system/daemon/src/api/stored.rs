//! What this node has on disk about the past: events, and inputs of plans.

use std::fs::File;
use std::io;
use std::time::Duration;

use api::Problem;
use axum::Json;
use axum::extract::Path;
use tokio::sync::Semaphore;

use super::caller::Caller;
use super::rights::{self, check_reads_all};
use super::routes::{Answer, Xml, xml};

/// How long a request waits for the disk.
const DISK_TIMEOUT: Duration = Duration::from_secs(20);

/// Threads that requests may have waiting for the disk.
static DISK_THREADS: Semaphore = Semaphore::const_new(4);

/// Notable events of this and earlier runs of the daemon, oldest first; those of the last second may be missing.
#[utoipa::path(get, path = "/v1/events/stored",
    responses((status = 200, body = Vec<api::Event>), (status = 403, body = Problem)))]
pub(super) async fn stored_events(caller: Caller) -> Answer<Json<Vec<api::Event>>> {
    check_reads_all(&caller).await?;
    let gets_evidence = rights::may_read_evidence(rights::of(&caller).await?.as_ref());
    let paths = caller.context.paths;
    let mut events = from_disk(move || crate::event_log::read(&paths.state)).await?;
    events.retain(|it| gets_evidence || !it.is_evidence());
    Ok(Json(events))
}

/// The CIB from which this node calculated a transition when it was DC. Events of the kind `plan-input` name the files.
#[utoipa::path(get, path = "/v1/plans/{file}", params(("file" = String, Path, description = "Such as pe-input-7.bz2")),
    responses((status = 200, description = "XML", body = String, content_type = "application/xml"),
        (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn plan_input(caller: Caller, Path(file): Path<String>) -> Answer<Xml> {
    check_reads_all(&caller).await?;
    if !is_plan_input(&file) {
        return Err(Problem::new("invalid", 64, "a file name such as pe-input-7.bz2 is expected").into());
    }
    let path = caller.context.paths.plans.join(&file);
    let text = from_disk(move || io::read_to_string(bzip2::read::BzDecoder::new(File::open(path)?))).await?;
    let missing =
        |error| Problem::new("no-such-object", 105, format!("cannot read {file} on this node: {error}"));
    Ok(xml(text.map_err(missing)?))
}

fn is_plan_input(file: &str) -> bool {
    file.strip_suffix(".bz2").and_then(|name| name.rsplit_once('-')).is_some_and(|(series, number)| {
        ["pe-input", "pe-warn", "pe-error"].contains(&series) && number.parse::<u32>().is_ok()
    })
}

/// Runs `work` on another thread. If the disk hangs, the request fails and the thread is left to it.
pub(super) async fn from_disk<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let done = tokio::time::timeout(DISK_TIMEOUT, async {
        let turn = DISK_THREADS.acquire().await;
        tokio::task::spawn_blocking(move || {
            let _turn = turn;
            work()
        })
        .await
    });
    let late = |_| Problem::new("timeout", 124, "the disk with this node's state does not respond");
    done.await.map_err(late)?.map_err(|error| Problem::new("failed", 70, error.to_string()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_inputs_of_plans_can_be_named() {
        assert!(super::is_plan_input("pe-warn-12.bz2"));
        for other in ["../pe-input-1.bz2", "pe-input.last", "pe-input-/1.bz2", "pe-input-.bz2", ""] {
            assert!(!super::is_plan_input(other), "{other}");
        }
    }
}
