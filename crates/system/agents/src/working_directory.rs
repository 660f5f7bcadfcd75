//! Finds out whether the agents' working directory responds. A child that enters one that hangs never runs its program.

use std::ffi::{CStr, CString};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A directory that takes longer does not respond.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The checks that have not returned, and when each began.
static PENDING: Mutex<Vec<(CString, Instant)>> = Mutex::new(Vec::new());

fn pending() -> MutexGuard<'static, Vec<(CString, Instant)>> {
    PENDING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// An error is a response too. The answer is `false` at once while an earlier check hangs.
pub(crate) async fn responds(directory: &CStr) -> bool {
    check(directory, |path| {
        // a file system may answer one of these from its cache
        let _ = (rustix::fs::access(path, rustix::fs::Access::EXEC_OK), rustix::fs::stat(path));
    })
    .await
}

async fn check(directory: &CStr, touch: impl FnOnce(&CStr) + Send + 'static) -> bool {
    if pending().iter().any(|(path, began)| **path == *directory && began.elapsed() >= TIMEOUT) {
        return false;
    }
    let own = (directory.to_owned(), Instant::now());
    let work = move || {
        pending().push(own.clone());
        touch(&own.0);
        pending().retain(|it| *it != own);
    };
    tokio::time::timeout(TIMEOUT, crate::worker::run(work)).await.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_directory_that_hangs_is_left_alone_until_it_responds() {
        let (release, wait) = std::sync::mpsc::channel::<()>();
        assert!(!check(c"/hangs", move |_| _ = wait.recv()).await);
        // this check would return, so it was not run
        assert!(!check(c"/hangs", |_| {}).await);
        while !responds(c"/missing").await {}
        drop(release);
        while !check(c"/hangs", |_| {}).await {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }
}
