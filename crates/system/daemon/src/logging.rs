//! Where the daemon's log lines go. Each destination has a bounded queue and a thread, so none can block or end the daemon, or
//! hold up the other.

mod event;
mod file;
mod journald;
mod layer;
mod line;
mod phrases;
mod queue;
mod stderr;
mod unit;

use std::backtrace::{Backtrace, BacktraceStatus};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;

use crate::{DaemonError, Log};
pub(crate) use event::log_event;
use line::Line;
pub(crate) use line::Priority;
pub(crate) use phrases::Phrases;

pub(crate) fn log_to(log: &Log) -> Result<(), DaemonError> {
    let destinations = match log {
        Log::Caller => return Ok(()),
        Log::Stderr => {
            stderr::start();
            let path = host_log(crate::host_setting("logfile"));
            if let Some(path) = &path
                && let Err(error) = file::start(path.clone(), file::open_host_log)
            {
                // no reason to keep a node out of the cluster
                stderr_line(
                    Priority::Warning,
                    &format!("systole daemon: cannot log to a file: {}: {error}", path.display()),
                );
            }
            Destinations { stderr: true, file: path.is_some() }
        }
        Log::File(path) => {
            stderr::start();
            let fail = |source| DaemonError::File { path: path.clone(), source };
            file::start(path.clone(), file::open_log).map_err(fail)?;
            Destinations { stderr: false, file: true }
        }
    };
    let filter = filter(std::env::var("SYSTOLE_LOG").ok(), crate::host_setting("debug"));
    let lines = layer::Lines(move |line: Line| destinations.push(line));
    // a second subscriber, set by the caller or an earlier run in this process, is no reason to stop
    let _ = tracing_subscriber::registry().with(lines).with(filter).try_init();
    log_panics(Destinations { stderr: true, ..destinations });
    Ok(())
}

/// Writes a line to standard error. It needs no set-up, and never blocks or panics.
pub(crate) fn stderr_line(priority: Priority, text: &str) {
    stderr::push(Line::new(priority, text).into());
}

/// Prints why a daemon cannot run. In the journal it has the priority of an error.
pub fn print_error(text: &str) {
    if journald::has_stderr() {
        stderr_line(Priority::Error, text);
        flush();
    } else {
        eprintln!("{text}");
    }
}

/// Waits until all lines are written, but at most a second. Call it before the process ends or is replaced.
pub(crate) fn flush() {
    let start = Instant::now();
    stderr::start();
    stderr::QUEUE.flush(start);
    file::QUEUE.flush(start);
}

#[derive(Clone, Copy)]
struct Destinations {
    stderr: bool,
    file: bool,
}

impl Destinations {
    fn push(self, line: Line) {
        let line = Arc::new(line);
        if self.stderr {
            stderr::push(line.clone());
        }
        if self.file {
            file::QUEUE.push(line);
        }
    }
}

/// Rust's own report of a panic would wait for standard error.
fn log_panics(destinations: Destinations) {
    std::panic::set_hook(Box::new(move |panic| {
        let (thread, trace) = (std::thread::current(), Backtrace::capture());
        let name = thread.name().unwrap_or("<unnamed>");
        let trace =
            if trace.status() == BacktraceStatus::Captured { trace.to_string() } else { String::new() };
        destinations
            .push(Line::new(Priority::Critical, format!("thread '{name}' {panic}\n{trace}").trim_end()));
        if name == "main" {
            // the process may end now
            flush();
        }
    }));
}

/// What is logged: `asked`, such as `debug` or `info,daemon::driver=trace`, or else what `PCMK_debug` says.
fn filter(asked: Option<String>, debug: Option<String>) -> Targets {
    let asked = asked.and_then(|text| text.trim_matches([',', ' ']).parse().ok());
    asked.unwrap_or_else(|| Targets::new().with_default(level(debug)))
}

/// Where log lines go beside standard error: `PCMK_logfile`, if it is set (rule 4.40.1).
fn host_log(given: Option<String>) -> Option<PathBuf> {
    given.filter(|text| is_wanted(text)).map(PathBuf::from)
}

/// How much is logged, by `PCMK_debug`: a truth, or names of daemons, which are one here (rule 4.40.1).
fn level(debug: Option<String>) -> Level {
    let all =
        debug.as_deref().is_some_and(|text| cib::value::is_true(Some(text)) || text.contains("pacemaker-"));
    if all { Level::DEBUG } else { Level::INFO }
}

/// Whether a log's file or facility is one.
pub(crate) fn is_wanted(text: &str) -> bool {
    !text.is_empty() && !["none", "/dev/null"].contains(&&*text.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Rule 4.40.1.
    #[test]
    fn the_daemon_logs_where_and_as_much_as_the_administrator_wants() {
        let file = |text: &str| host_log(Some(text.to_owned())).map(|path| path.display().to_string());
        assert_eq!(["/a", "none", "/dev/null", ""].map(file), [Some("/a".to_owned()), None, None, None]);
        let levels =
            ["yes", "no", "pacemaker-based,pacemaker-controld", ""].map(|text| level(Some(text.to_owned())));
        assert_eq!(
            (levels, level(None)),
            ([Level::DEBUG, Level::INFO, Level::DEBUG, Level::INFO], Level::INFO)
        );
        let logs = |asked: &str| {
            let filter = filter(Some(asked.to_owned()), None);
            ["daemon::driver", "agents"].map(|module| filter.would_enable(module, &Level::DEBUG))
        };
        assert_eq!(
            ["debug,", "info,daemon=trace", "agents=loud"].map(logs),
            [[true; 2], [true, false], [false; 2]]
        );
    }
}
