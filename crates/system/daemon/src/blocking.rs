//! The main thread's runtime, and its threads for calls that block.

use std::io;
use std::time::Duration;

use cib::iso8601::{Clock, DateTime};
use tokio::runtime::{Builder, Runtime};

/// Tokio panics in `spawn_blocking`, in `tokio::fs` and in a name lookup if it has no thread for them and cannot create one,
/// as on a host without free process ids. With one thread it queues the call. So one is made now, and none ever ends.
pub(crate) fn runtime() -> io::Result<Runtime> {
    let for_ever = Duration::from_secs(u32::MAX.into());
    let runtime = Builder::new_current_thread().enable_all().thread_keep_alive(for_ever).build()?;
    runtime.spawn_blocking(|| ());
    Ok(runtime)
}

/// Runs `work` with the current time, on a thread with the stack that the scheduler needs. `None` if there is no thread for it.
pub(crate) async fn forecast<T: Send + 'static>(work: impl FnOnce(Clock) -> T + Send + 'static) -> Option<T> {
    let (sender, answer) = tokio::sync::oneshot::channel();
    let work = move || {
        let now = jiff::Timestamp::now().as_second();
        sender.send(work(DateTime::from_timestamp(now, platform::zone::offset_at(now)).into()))
    };
    std::thread::Builder::new()
        .name("forecast".to_owned())
        .stack_size(crate::setup::NODE_STACK)
        .spawn(work)
        .ok()?;
    answer.await.ok()
}
