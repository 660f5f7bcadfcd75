//! Finds the processes that an agent leaves running. The agent runs below a short-lived subreaper, which inherits each of
//! them, whatever it does to its session, user or environment. Their own children are workers, and are not listed.

use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use rustix::process::{Pid, Signal, WaitOptions, WaitStatus, getpid, wait};

use super::process_table::{Process, update_list};
use crate::exit_code;
use crate::process::Spec;

/// The first arguments of the subreaper. The list, the agent and its arguments follow.
const COMMAND: [&str; 2] = ["internal", "track"];

/// `None` for an agent that cannot be executed, so that this is reported as usual.
pub(crate) fn wrap(spec: &Spec, list: &Path) -> Option<Spec> {
    rustix::fs::access(&spec.program, rustix::fs::Access::EXEC_OK).ok()?;
    let own = COMMAND.map(OsString::from).into_iter().chain([list.into(), spec.program.clone().into()]);
    let arguments = own.chain(spec.arguments.iter().cloned()).collect();
    // after an upgrade, the file in the program's place is another release
    Some(Spec { program: "/proc/self/exe".into(), arguments, ..spec.clone() })
}

/// The subreaper. It ends as the agent does.
pub fn run(list: &Path, agent: &Path, arguments: &[impl AsRef<OsStr>]) -> ! {
    let status = run_agent(agent, arguments).unwrap_or_else(|error| {
        eprintln!("{}{}: {error}", crate::run::REASON_PREFIX, agent.display());
        std::process::exit(if error.kind() == io::ErrorKind::NotFound {
            exit_code::INSTALLED
        } else {
            exit_code::ERROR
        })
    });
    let has_children = wait(WaitOptions::NOHANG).is_ok();
    let all = has_children.then(Process::all).into_iter().flatten();
    // the operation's result matters more; without the list, the watcher searches for the processes
    let _ = update_list(list, all.filter(|it| it.parent == std::process::id()));
    if let Some(signal) = status.terminating_signal() {
        // SAFETY: the default action needs no handler
        unsafe {
            libc::signal(signal, libc::SIG_DFL);
            libc::raise(signal);
        }
    }
    std::process::exit(status.exit_status().unwrap_or(exit_code::ERROR))
}

fn run_agent(agent: &Path, arguments: &[impl AsRef<OsStr>]) -> io::Result<WaitStatus> {
    // if this is forbidden, the agent still has to run
    let _ = rustix::process::set_child_subreaper(Some(getpid()));
    let mut command = Command::new(agent);
    // with on-fail=block, a timeout kills only this process
    // SAFETY: the closure makes one system call
    unsafe { command.pre_exec(|| Ok(rustix::process::set_parent_process_death_signal(Some(Signal::KILL))?)) };
    let agent = Pid::from_child(&command.args(arguments).spawn()?);
    // an agent may signal its own process group, and survive that
    for signal in [libc::SIGHUP, libc::SIGINT, libc::SIGTERM, libc::SIGUSR1, libc::SIGUSR2] {
        // SAFETY: no handler is installed
        unsafe { libc::signal(signal, libc::SIG_IGN) };
    }
    loop {
        // orphans are reaped at once: an agent takes a zombie for a running service
        if let Some((_, status)) = wait(WaitOptions::empty())?.filter(|(pid, _)| *pid == agent) {
            return Ok(status);
        }
    }
}
