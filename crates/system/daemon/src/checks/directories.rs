//! Checks that the cluster's own directories are writable and have free space.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use api::{HostIssue, Impact, IssueKind};
use platform::Paths;
use rustix::fs::{Mode, OFlags, StatVfsMountFlags};
use rustix::io::Errno;
use tokio::sync::{mpsc, oneshot};

/// A directory that takes longer does not respond.
const TIMEOUT: Duration = Duration::from_secs(10);

/// With fewer free bytes a file system is full. The check then writes nothing, so it never takes the last block from an operation.
const LEAST_FREE: u64 = 256 << 10;

/// One directory, with a thread of its own: a file system that hangs holds up only that thread.
pub(super) struct Directory {
    kind: IssueKind,
    path: PathBuf,
    requests: mpsc::Sender<oneshot::Sender<Result<(), Errno>>>,
}

impl Directory {
    /// Those of a node, or of a remote host. One without a thread is left out.
    pub fn all(paths: &Paths, is_member: bool, has_corosync: bool) -> Vec<Directory> {
        let mut all = vec![(IssueKind::RuntimeDirectory, paths.running.clone())];
        if is_member {
            all.extend([
                (IssueKind::StateDirectory, paths.state.clone()),
                (IssueKind::StateDirectory, paths.cib.clone()),
            ]);
        }
        all.extend(has_corosync.then(|| (IssueKind::CorosyncDirectory, corosync_directory())));
        all.into_iter().filter_map(|(kind, path)| Directory::new(kind, path).ok()).collect()
    }

    fn new(kind: IssueKind, path: PathBuf) -> io::Result<Directory> {
        let (requests, mut received) = mpsc::channel::<oneshot::Sender<_>>(1);
        let own = path.clone();
        crate::disk_thread::spawn("vitals", move || {
            while let Some(reply) = received.blocking_recv() {
                // the request may have timed out
                let _ = reply.send(if kind == IssueKind::CorosyncDirectory {
                    write_as_corosync(&own)
                } else {
                    write(&own)
                });
            }
        })?;
        Ok(Directory { kind, path, requests })
    }

    pub async fn check(&self) -> Option<HostIssue> {
        let ask = async {
            let (reply, result) = oneshot::channel();
            self.requests.send(reply).await.ok()?;
            result.await.ok()
        };
        match tokio::time::timeout(TIMEOUT, ask).await {
            // a lack of descriptors or memory is not a fault of the directory
            Ok(result) => result?
                .err()
                .filter(|it| !matches!(*it, Errno::MFILE | Errno::NFILE | Errno::NOMEM))
                .map(|it| self.issue(Some(it))),
            Err(_) => Some(self.issue(None)),
        }
    }

    /// Without an error, it has not responded.
    fn issue(&self, error: Option<Errno>) -> HostIssue {
        let is_full = matches!(error, Some(Errno::NOSPC | Errno::DQUOT));
        let (state, fix) = match error {
            _ if is_full => ("is full".to_owned(), "free some space on that file system"),
            None => ("does not respond".to_owned(), "check that file system and its disk"),
            Some(Errno::ROFS) => {
                ("is read-only".to_owned(), "look for disk errors in 'dmesg', and mount it read-write")
            }
            Some(other) => (
                format!("cannot be written: {}", io::Error::from(other)),
                "check that directory and its file system",
            ),
        };
        let (impact, effect) = match self.kind {
            IssueKind::RuntimeDirectory => (Impact::Failed, "starts and promotions fail"),
            // its file may fit into the block that it has
            IssueKind::CorosyncDirectory if is_full => {
                (Impact::Doubt, "Corosync may exit at the next membership change")
            }
            IssueKind::CorosyncDirectory => (Impact::Failed, "Corosync fails at the next membership change"),
            _ => (Impact::Doubt, "the cluster's state is not stored"),
        };
        let path = self.path.display().to_string();
        HostIssue::new(self.kind, &path, impact, format!("{path} {state}, so {effect}"), fix)
    }
}

/// Writes to a file without a name, so nothing is left behind.
fn write(directory: &Path) -> Result<(), Errno> {
    let space = rustix::fs::statvfs(directory)?;
    if space.f_flag.contains(StatVfsMountFlags::RDONLY) {
        return Err(Errno::ROFS);
    }
    // some file systems count no blocks or no inodes
    let lacks_blocks = space.f_blocks > 0 && space.f_bfree.saturating_mul(space.f_frsize) < LEAST_FREE;
    if lacks_blocks || space.f_files > 0 && space.f_ffree == 0 {
        return Err(Errno::NOSPC);
    }
    match rustix::fs::open(directory, OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC, Mode::RUSR) {
        Ok(file) => rustix::io::write(file, &[0; 4096]).map(drop),
        Err(Errno::OPNOTSUPP | Errno::ISDIR) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Corosync's unit has a mount namespace of its own, so both views are checked. One that this daemon may not enter says nothing.
fn write_as_corosync(directory: &Path) -> Result<(), Errno> {
    let pid = std::fs::read_to_string("/run/corosync.pid").ok().and_then(|it| it.trim().parse::<u32>().ok());
    let is_corosync =
        |pid: &u32| std::fs::read(format!("/proc/{pid}/comm")).is_ok_and(|it| it == b"corosync\n");
    let inside = pid.filter(is_corosync).map(|pid| format!("/proc/{pid}/root{}", directory.display()).into());
    std::iter::once(directory.to_owned()).chain(inside).try_for_each(|path| match write(&path) {
        Err(Errno::ACCESS | Errno::NOENT | Errno::SRCH) => Ok(()),
        result => result,
    })
}

fn corosync_directory() -> PathBuf {
    let text = std::fs::read_to_string(messaging::corosync_configuration()).unwrap_or_default();
    let configured =
        |it: change::corosync::Section| it.section("system")?.get("state_dir").map(PathBuf::from);
    change::corosync::parse(&text).ok().and_then(configured).unwrap_or_else(|| "/var/lib/corosync".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_check_leaves_no_file_and_names_the_error() {
        let parent = tempfile::tempdir().unwrap();
        let path = parent.path().join("running");
        let directory = Directory::new(IssueKind::RuntimeDirectory, path.clone()).unwrap();
        let issue = directory.check().await.unwrap();
        assert!(issue.impact == Impact::Failed && issue.text.contains("No such file"), "{issue:?}");
        std::fs::create_dir(&path).unwrap();
        assert_eq!((directory.check().await, path.read_dir().unwrap().count()), (None, 0));
    }
}
