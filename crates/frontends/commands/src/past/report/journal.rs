//! Exports the part of this host's journal that concerns the cluster.

use std::io::{self, Read};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::collect::temporary;
use super::file::{File, Label, Stored};
use super::{Kind, Part};
use crate::progress::Progress;

const NAME: &str = "journal";

const TIMEOUT: Duration = Duration::from_secs(30);

/// The newest entries that are read if no beginning is given.
const MAX_ENTRIES: u64 = 100_000;

/// Agents log through short processes, whose unit the journal often misses: their warnings are found by priority.
const MATCHES: &str = "_SYSTEMD_UNIT=pacemaker.service _SYSTEMD_UNIT=pacemaker_remote.service _SYSTEMD_UNIT=corosync.service \
    _SYSTEMD_UNIT=corosync-qdevice.service _SYSTEMD_UNIT=sbd.service _SYSTEMD_UNIT=systemd-logind.service \
    + _PID=1 + _TRANSPORT=kernel _TRANSPORT=driver + PRIORITY=0 PRIORITY=1 PRIORITY=2 PRIORITY=3 PRIORITY=4";

/// `since`: in epoch seconds. `None` if this host has no journal.
pub(super) fn export(since: Option<u64>) -> Option<Part> {
    let mut part = Part { name: "this host's journal".to_owned(), ..Part::default() };
    // systemd has had the first format since version 234
    match run("short-iso-precise", since, &mut part).or_else(|_| run("short-iso", since, &mut part)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
        Err(error) => part.skip(NAME.as_ref(), &error),
        Ok(file) if crate::past::log::is_log(&file.head()) => {
            let mut lines = 0;
            if since.is_none()
                && file.for_each_line(None, |number, _| lines = number).is_ok()
                && lines >= MAX_ENTRIES
            {
                part.skip(
                    NAME.as_ref(),
                    &format!("entries before the newest {MAX_ENTRIES}: use --since for them"),
                );
            }
            part.files.push(file);
        }
        Ok(_) => {}
    }
    Some(part).filter(|it| !it.files.is_empty() || !it.skipped.is_empty())
}

fn run(format: &str, since: Option<u64>, part: &mut Part) -> io::Result<File> {
    let (output, errors) = (temporary()?, temporary()?);
    let mut child = Command::new("journalctl")
        .args(["--no-pager", "--output", format])
        .arg(since.map_or(format!("--lines={MAX_ENTRIES}"), |it| format!("--since=@{it}")))
        .args(MATCHES.split(' '))
        .env("LC_ALL", "C.UTF-8")
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(errors.try_clone()?)
        .spawn()?;
    let (began, progress) = (Instant::now(), Progress::default());
    while child.try_wait()?.is_none() && began.elapsed() < TIMEOUT {
        progress.show("Waiting for journalctl");
        std::thread::sleep(Duration::from_millis(20));
    }
    let mut said = Vec::new();
    Stored(Arc::new(errors), 0..4096).read_to_end(&mut said)?;
    let said = String::from_utf8_lossy(&said);
    match child.try_wait()? {
        None => {
            child.kill().and_then(|()| child.wait())?;
            let why =
                format!("its end: journalctl took more than {} s. Give a later --since", TIMEOUT.as_secs());
            part.skip(NAME.as_ref(), &why);
        }
        Some(_) if said.contains("not seeing messages") || said.contains("insufficient permissions") => {
            part.skip(NAME.as_ref(), &"this needs root, or a member of the group systemd-journal");
        }
        Some(status) if status.success() || said.contains("No journal files") => {}
        Some(_) => return Err(io::Error::other(format!("journalctl has failed: {}", said.trim()))),
    }
    let length = output.metadata()?.len();
    Ok(File::new(Label::new(NAME.into(), None), Kind::Log, Some(Stored(Arc::new(output), 0..length))))
}
