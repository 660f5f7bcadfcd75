//! Signals that end a command: noted, so that it can first undo what it has begun.

use std::io::Write;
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
    listen(|| {})
}

/// For a command that would leave harm half way: the first signal only prints `warning`, and the next one ends this process.
pub fn warn_once(warning: String) -> std::io::Result<()> {
    listen(move || {
        // the terminal may have gone
        let _ = writeln!(std::io::stderr(), "{warning}");
        release();
    })
}

/// A shell passes a hang-up on to its commands, so one can come twice. It never ends this process.
fn listen(on_signal: impl Fn() + Send + 'static) -> std::io::Result<()> {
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
                let is_hangup = tokio::select! {
                    _ = interrupt.recv() => false,
                    _ = terminate.recv() => false,
                    _ = hangup.recv() => true,
                };
                if IS_RELEASED.load(Ordering::Relaxed) && !is_hangup {
                    std::process::exit(INTERRUPTED);
                }
                CAME.store(true, Ordering::Relaxed);
                on_signal();
            }
        });
    });
    Ok(())
}

/// From now on they end this process again.
pub fn release() {
    IS_RELEASED.store(true, Ordering::Relaxed);
}
