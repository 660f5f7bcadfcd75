//! Finds the processes that an agent leaves running. Its shim becomes a subreaper, which inherits each of them, whatever it does
//! to its session, user or environment. Their own children are workers, and are not listed.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use rustix::process::{Pid, WaitId, WaitIdOptions, WaitOptions, getpid, waitid, waitpid};
use tokio::signal::unix::{SignalKind, signal};

use super::process_table::{Process, update_list};

/// To be called before the agent is started. `agent`: its process id, once it is known.
pub(crate) fn adopt_orphans(agent: Arc<AtomicU32>) {
    let Ok(mut exits) = signal(SignalKind::child()) else { return };
    // if this is forbidden, the agent still has to run
    let _ = rustix::process::set_child_subreaper(Some(getpid()));
    // orphans are reaped at once: an agent takes a zombie for a running service
    tokio::spawn(async move {
        while exits.recv().await.is_some() {
            while agent.load(Ordering::SeqCst) == 0 {
                tokio::time::sleep(std::time::Duration::from_millis(1)).await;
            }
            while let Some(orphan) =
                exited_child().filter(|it| it.as_raw_pid().unsigned_abs() != agent.load(Ordering::SeqCst))
            {
                let _ = waitpid(Some(orphan), WaitOptions::NOHANG);
            }
        }
    });
}

/// One that has exited, without reaping it.
fn exited_child() -> Option<Pid> {
    // SAFETY: zeros are a valid siginfo_t, in which the kernel leaves the process id 0 if no child has exited
    unsafe {
        let mut info: libc::siginfo_t = std::mem::zeroed();
        libc::waitid(libc::P_ALL, 0, &raw mut info, libc::WEXITED | libc::WNOHANG | libc::WNOWAIT);
        Pid::from_raw(info.si_pid())
    }
}

/// To be called when the agent has ended.
pub(crate) fn list_orphans(list: &Path) {
    let has_children =
        waitid(WaitId::All, WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT).is_ok();
    let all = has_children.then(Process::all).into_iter().flatten();
    // the operation's result matters more; without the list, the watcher searches for the processes
    let _ = update_list(list, all.filter(|it| it.parent == std::process::id()));
}
