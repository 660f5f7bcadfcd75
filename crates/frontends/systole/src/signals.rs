//! Signals that end a command: noted, so that it can first undo what it has begun.

use std::sync::atomic::{AtomicBool, Ordering};

use tokio::signal::unix::{SignalKind, signal};

static CAME: AtomicBool = AtomicBool::new(false);
static IS_RELEASED: AtomicBool = AtomicBool::new(false);

/// The exit code of a shell's command after Ctrl-C.
const INTERRUPTED: i32 = 130;

/// Whether an interrupt, a hang-up or a demand to end has come since [`note`] was called.
pub fn came() -> bool {
    CAME.load(Ordering::Relaxed)
}

/// From now on these signals do not end this process, they are noted.
pub fn note() -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let signals = {
        let _inside = runtime.enter();
        [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()].map(signal)
    };
    let [interrupt, terminate, hangup] = signals;
    let (mut interrupt, mut terminate, mut hangup) = (interrupt?, terminate?, hangup?);
    std::thread::spawn(move || {
        runtime.block_on(async {
            loop {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                    _ = hangup.recv() => {}
                }
                if IS_RELEASED.load(Ordering::Relaxed) {
                    std::process::exit(INTERRUPTED);
                }
                CAME.store(true, Ordering::Relaxed);
            }
        });
    });
    Ok(())
}

/// From now on they end this process again.
pub fn release() {
    IS_RELEASED.store(true, Ordering::Relaxed);
}
