//! The state of DRBD's resources, from `drbdsetup events2` and the kernel's log.

use std::collections::BTreeMap;
use std::io::{ErrorKind, Read};
use std::os::unix::fs::OpenOptionsExt;

use api::DrbdReport;

use super::Tool;

/// The states of a disk, from worst to best. A word that is not listed counts as the worst.
const DISKS: [&str; 10] = [
    "Failed",
    "Diskless",
    "Detaching",
    "Attaching",
    "Negotiating",
    "Inconsistent",
    "Outdated",
    "DUnknown",
    "Consistent",
    "UpToDate",
];

/// The resources that are up, by name. `before` is the last result, which remembers a split brain that has left the log.
///
/// # Errors
/// Why DRBD could not be asked.
pub async fn read(
    tool: &mut Tool,
    before: &BTreeMap<String, DrbdReport>,
) -> Result<BTreeMap<String, DrbdReport>, String> {
    // drbdsetup would load the module
    if !std::path::Path::new("/proc/drbd").exists() {
        return Ok(BTreeMap::new());
    }
    let events = tool.run("drbdsetup", &["events2", "--now", "--statistics", "all"]).await?;
    let log = if events.contains("connection:StandAlone") { kernel_log() } else { String::new() };
    parse(&events, &log, before)
}

/// One line of `drbdsetup events2`.
struct Object<'t> {
    kind: &'t str,
    values: BTreeMap<&'t str, &'t str>,
}

impl<'t> Object<'t> {
    fn parse(line: &'t str) -> Option<Object<'t>> {
        let mut words = line.strip_prefix("exists ")?.split_whitespace();
        Some(Object { kind: words.next()?, values: words.filter_map(|it| it.split_once(':')).collect() })
    }

    fn get(&self, name: &str) -> &'t str {
        self.values.get(name).copied().unwrap_or_default()
    }

    /// The state in the field `name`. A client of DRBD 9, which the field `client` marks, is meant to have no disk.
    fn disk(&self, name: &str, client: &str) -> &'t str {
        if self.get(client) == "yes" { "Client" } else { self.get(name) }
    }

    fn kibibytes(&self, name: &str) -> u64 {
        self.get(name).parse().unwrap_or(0)
    }
}

/// [`read`] for this output of `drbdsetup events2 --now --statistics`, and these lines of the kernel's log.
///
/// # Errors
/// The output is incomplete.
pub fn parse(
    events: &str,
    log: &str,
    before: &BTreeMap<String, DrbdReport>,
) -> Result<BTreeMap<String, DrbdReport>, String> {
    let all = Vec::from_iter(events.lines().filter_map(Object::parse));
    if all.last().is_none_or(|it| it.kind != "-") {
        return Err("the answer of drbdsetup is incomplete".to_owned());
    }
    let report = |resource: &Object<'_>| {
        let name = resource.get("name");
        let own = Vec::from_iter(all.iter().filter(|it| it.get("name") == name));
        let mut report = of_resource(resource, &own);
        let minors = Vec::from_iter(own.iter().filter(|it| it.kind == "device").map(|it| it.get("minor")));
        let was_split = || before.get(name).is_some_and(|it| it.split_brain);
        report.split_brain = report.connection == "StandAlone"
            && has_split_brain(log, name, &minors).unwrap_or_else(was_split);
        (name.to_owned(), report)
    };
    Ok(all.iter().filter(|it| it.kind == "resource").map(report).collect())
}

fn of_resource(resource: &Object<'_>, own: &[&Object<'_>]) -> DrbdReport {
    let all = |kind: &'static str| own.iter().filter(move |it| it.kind == kind);
    // with several peers, a secondary depends only on the primary
    let primary = all("connection").find(|it| it.get("role") == "Primary").map(|it| it.get("peer-node-id"));
    let peers = |kind| all(kind).filter(move |it| primary.is_none_or(|id| it.get("peer-node-id") == id));
    let rank = |state: &&str| DISKS.iter().position(|it| it == state);
    let connections = peers("connection").map(|it| it.get("connection"));
    let replications = peers("peer-device").map(|it| it.get("replication"));
    let size: u64 = all("device").map(|it| it.kibibytes("size")).sum();
    let differing: u64 = peers("peer-device").map(|it| it.kibibytes("out-of-sync")).sum();
    DrbdReport {
        disk: all("device")
            .map(|it| it.disk("disk", "client"))
            .min_by_key(rank)
            .unwrap_or("Diskless")
            .to_owned(),
        connection: connections
            .min_by_key(|it| (*it == "Connected", *it != "StandAlone"))
            .unwrap_or("StandAlone")
            .to_owned(),
        replication: replications.min_by_key(|it| *it == "Established").unwrap_or("Off").to_owned(),
        peer_disk: peers("peer-device")
            .map(|it| it.disk("peer-disk", "peer-client"))
            .min_by_key(rank)
            .unwrap_or("DUnknown")
            .to_owned(),
        suspended: Some(resource.get("suspended")).filter(|it| !matches!(*it, "no" | "")).map(str::to_owned),
        split_brain: false,
        // a figure that changes with each write would send a report each time
        out_of_sync_bytes: (differing >> 10).checked_ilog2().map_or(0, |it| 1 << (it + 20)),
        in_sync_percent: (size.saturating_sub(differing) * 100)
            .checked_div(size)
            .and_then(|it| u8::try_from(it).ok())
            .unwrap_or(0),
    }
}

/// Whether the last attempt to connect has ended in a split brain. `None` if the log has no attempt.
fn has_split_brain(log: &str, name: &str, minors: &[&str]) -> Option<bool> {
    let is_own = |line: &&str| {
        let subject = Vec::from_iter(line.split(": ").next().unwrap_or_default().split([' ', ';', '/']));
        subject.windows(2).any(|it| it == ["drbd", name])
            || subject.iter().any(|it| it.strip_prefix("drbd").is_some_and(|minor| minors.contains(&minor)))
    };
    log.lines().rev().filter(is_own).find_map(|line| match () {
        () if line.contains("Split-Brain detected but unresolved") => Some(true),
        () => line.contains("conn( StandAlone -> ").then_some(false),
    })
}

/// DRBD's lines. Empty if the log cannot be read.
fn kernel_log() -> String {
    let file = std::fs::File::options().read(true).custom_flags(libc::O_NONBLOCK).open("/dev/kmsg");
    let (Ok(mut file), mut log) = (file, String::new()) else { return String::new() };
    let mut record = [0; 8192];
    loop {
        match file.read(&mut record) {
            Ok(length @ 1..) => {
                let text = String::from_utf8_lossy(&record[..length]);
                log.extend(text.contains("drbd").then_some(&*text));
            }
            // the kernel has overwritten the next record
            Err(error) if error.kind() == ErrorKind::BrokenPipe => {}
            _ => return log,
        }
    }
}
