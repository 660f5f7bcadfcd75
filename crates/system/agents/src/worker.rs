//! Threads for calls that may hang, such as executing a file on a share that does not answer. One thread serves all calls;
//! more are added only while calls are kept waiting. A host without free process ids delays calls, but fails none.

use std::collections::VecDeque;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::oneshot;

/// No call was begun for so long: all threads hang.
const STALL: Duration = Duration::from_millis(50);

/// Most threads that are added at once.
const MOST_ADDED: usize = 32;

struct Pool {
    calls: VecDeque<Box<dyn FnOnce() + Send>>,
    idle: usize,
    /// When a call was last begun, or threads were added. `None` before the first thread.
    progress: Option<Instant>,
}

static POOL: Mutex<Pool> = Mutex::new(Pool { calls: VecDeque::new(), idle: 0, progress: None });
static HAS_CALL: Condvar = Condvar::new();

fn pool() -> MutexGuard<'static, Pool> {
    POOL.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Never ends if the call hangs or panics, so the caller needs a timeout. A call that nobody waits for any more is not begun.
pub async fn run<T: Send + 'static>(call: impl FnOnce() -> T + Send + 'static) -> T {
    let (sender, mut result) = oneshot::channel();
    pool().calls.push_back(Box::new(move || {
        if !sender.is_closed() {
            let _ = sender.send(call());
        }
    }));
    HAS_CALL.notify_one();
    loop {
        add_threads();
        match tokio::time::timeout(STALL, &mut result).await {
            Ok(Ok(result)) => return result,
            Ok(Err(_)) => std::future::pending().await,
            Err(_) => {}
        }
    }
}

fn add_threads() {
    let mut pool = pool();
    if pool.idle > 0 || pool.calls.is_empty() || pool.progress.is_some_and(|at| at.elapsed() < STALL) {
        return;
    }
    pool.progress = Some(Instant::now());
    for _ in 0..pool.calls.len().min(MOST_ADDED) {
        // the callers try again
        let _ = std::thread::Builder::new().name("spawn".to_owned()).spawn(serve);
    }
}

fn serve() {
    let mut guard = pool();
    loop {
        if let Some(call) = guard.calls.pop_front() {
            guard.progress = Some(Instant::now());
            drop(guard);
            call();
            guard = pool();
        } else if guard.idle > 0 {
            return;
        } else {
            guard.idle += 1;
            guard = HAS_CALL.wait(guard).unwrap_or_else(PoisonError::into_inner);
            guard.idle -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn calls_that_hang_hold_up_no_other() {
        let mut releases = Vec::new();
        for _ in 0..40 {
            let (release, wait) = std::sync::mpsc::channel::<()>();
            tokio::spawn(run(move || wait.recv()));
            releases.push(release);
        }
        tokio::task::yield_now().await;
        assert_eq!(run(|| 7).await, 7);
    }
}
