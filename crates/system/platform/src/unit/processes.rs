//! The processes in a unit's control group, and the sockets on which they listen.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::process::Identity;

/// Where systemd tracks processes with cgroup v1, and with v2.
const HIERARCHIES: [&str; 2] = ["/sys/fs/cgroup/systemd", "/sys/fs/cgroup"];

/// A server opens its listening sockets early, and may have a great many connections.
const MAX_DESCRIPTORS: usize = 4096;

/// In `/proc/net`: the state of a listening TCP socket, and the flags of a listening Unix socket.
pub(super) const TCP_LISTENING: &str = "0A";
const UNIX_LISTENING: &str = "00010000";

/// The processes in a control group and in the groups below it. systemd removes a group when it is empty.
pub fn in_group(group: &str) -> io::Result<Vec<Identity>> {
    let (group, mut found) = (group.trim_start_matches('/'), Vec::new());
    if !group.is_empty() {
        let top = HIERARCHIES.iter().map(Path::new).find(|it| it.join("cgroup.procs").exists());
        let top = top.ok_or_else(|| io::Error::other("no control groups are mounted"))?;
        collect(&top.join(group), &mut found)?;
    }
    Ok(found)
}

fn collect(directory: &Path, found: &mut Vec<Identity>) -> io::Result<()> {
    let mut read = || {
        let ids = fs::read_to_string(directory.join("cgroup.procs"))?;
        found.extend(ids.lines().filter_map(|it| Identity::of(it.parse().ok()?)));
        let mut below =
            directory.read_dir()?.flatten().filter(|it| it.file_type().is_ok_and(|it| it.is_dir()));
        below.try_for_each(|it| collect(&it.path(), found))
    };
    // the parent of a threaded group lists its processes
    read().or_else(|error| {
        if error.kind() == io::ErrorKind::Unsupported || !directory.exists() { Ok(()) } else { Err(error) }
    })
}

/// Of the first processes. The link of a descriptor has the mode in which it was opened.
pub(super) fn written_files(processes: &[Identity]) -> BTreeSet<PathBuf> {
    const MAX_PROCESSES: usize = 32;
    let descriptors = processes.iter().take(MAX_PROCESSES).flat_map(|it| {
        fs::read_dir(format!("/proc/{}/fd", it.pid)).into_iter().flatten().flatten().take(MAX_DESCRIPTORS / 4)
    });
    let written = descriptors.filter(|it| it.metadata().is_ok_and(|it| it.mode() & 0o200 != 0));
    let files = written.filter_map(|it| fs::read_link(it.path()).ok());
    files.filter(|it| it.is_absolute() && !it.to_string_lossy().ends_with(" (deleted)")).collect()
}

/// The targets of the first links in `/proc/PID/fd`.
pub(super) fn descriptors(pid: u32) -> impl Iterator<Item = String> {
    let entries =
        fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten().take(MAX_DESCRIPTORS);
    entries.filter_map(|it| fs::read_link(it.path()).ok()?.into_os_string().into_string().ok())
}

/// Empty if the process is gone.
pub(super) fn name(pid: u32) -> String {
    fs::read_to_string(format!("/proc/{pid}/comm")).unwrap_or_default().trim_end().to_owned()
}

/// Whether any process of the host listens on this TCP port.
pub fn is_listening(port: u16) -> bool {
    Listeners::of_host().has(port)
}

/// The host's listening sockets, by the target of a link in `/proc/PID/fd`. A Unix socket has no port.
pub(super) struct Listeners(BTreeMap<String, Option<u16>>);

impl Listeners {
    pub fn of_host() -> Listeners {
        let rows = |table: &str| {
            let file = File::open(format!("/proc/net/{table}")).into_iter();
            let lines = file.flat_map(|it| BufReader::new(it).split(b'\n').skip(1).map_while(Result::ok));
            lines.map(|it| Vec::from_iter(String::from_utf8_lossy(&it).split_whitespace().map(str::to_owned)))
        };
        let tcp = |row: Vec<String>| {
            let port = u16::from_str_radix(row.get(1)?.split_once(':')?.1, 16).ok();
            (row.get(3)? == TCP_LISTENING).then_some((row.get(9)?.clone(), port))
        };
        let unix = |row: Vec<String>| (row.get(3)? == UNIX_LISTENING).then_some((row.get(6)?.clone(), None));
        // the connections follow the listeners
        let all = rows("tcp")
            .map_while(tcp)
            .chain(rows("tcp6").map_while(tcp))
            .chain(rows("unix").filter_map(unix));
        Listeners(all.map(|(inode, port)| (format!("socket:[{inode}]"), port)).collect())
    }

    pub fn has(&self, port: u16) -> bool {
        self.0.values().any(|it| *it == Some(port))
    }

    /// Whether one of the processes listens on this port; without a port, on any socket.
    pub fn is_held(&self, port: Option<u16>, processes: &[Identity]) -> bool {
        let links = processes.iter().flat_map(|it| descriptors(it.pid));
        links.filter_map(|it| self.0.get(&it)).any(|it| port.is_none() || *it == port)
    }
}
