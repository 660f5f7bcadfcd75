//! Where the daemon's log lines go.

use std::fs;
use std::io;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::writer::{BoxMakeWriter, MakeWriterExt};
use tracing_subscriber::prelude::*;

use crate::{DaemonError, Log};

pub(crate) fn log_to(log: &Log) -> Result<(), DaemonError> {
    let writer = match log {
        Log::Caller => return Ok(()),
        Log::Stderr => match host_log(crate::host_setting("logfile")).map(|path| open_host_log(&path)) {
            Some(Ok(file)) => BoxMakeWriter::new(io::stderr.and(std::sync::Mutex::new(file))),
            failed => {
                if let Some(Err(error)) = failed {
                    // no reason to keep a node out of the cluster
                    eprintln!("systole daemon: cannot log to a file: {error}");
                }
                BoxMakeWriter::new(io::stderr)
            }
        },
        Log::File(path) => BoxMakeWriter::new(std::sync::Mutex::new(open_log(path)?)),
    };
    let filter = filter(std::env::var("SYSTOLE_LOG").ok(), crate::host_setting("debug"));
    let lines = tracing_subscriber::fmt().with_max_level(Level::TRACE).with_ansi(false).with_writer(writer);
    // a second subscriber, set by the caller or an earlier run in this process, is no reason to stop
    let _ = lines.finish().with(filter).try_init();
    Ok(())
}

/// What is logged: `asked`, such as `debug` or `info,daemon::driver=trace`, or else what `PCMK_debug` says.
fn filter(asked: Option<String>, debug: Option<String>) -> Targets {
    let asked = asked.and_then(|text| text.trim_matches([',', ' ']).parse().ok());
    asked.unwrap_or_else(|| Targets::new().with_default(level(debug)))
}

fn open_log(path: &Path) -> Result<fs::File, DaemonError> {
    let file = fs::OpenOptions::new().create(true).append(true).mode(0o660).open(path);
    file.map_err(|source| DaemonError::File { path: path.to_path_buf(), source })
}

/// A new log gets the owner and mode that Pacemaker gives it: alert agents and logrotate write to it as `hacluster`.
fn open_host_log(path: &Path) -> Result<fs::File, DaemonError> {
    let is_new = !path.exists();
    let file = open_log(path)?;
    if is_new
        && let Err(error) = platform::users::give_to_cluster_user(path)
            .and_then(|()| file.set_permissions(fs::Permissions::from_mode(0o660)))
    {
        eprintln!("systole daemon: cannot set the permissions of {}: {error}", path.display());
    }
    Ok(file)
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
