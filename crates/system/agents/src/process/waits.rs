//! What the processes of an agent are waiting for when its timeout expires.
//!
//! Command lines are not read: that blocks for a process that hangs on its storage, and they may have secrets.

use std::fs;

/// Begins the line of an agent's error output that has the result.
pub const WAITS_PREFIX: &str = "systole: at the timeout, ";

const MAX_PROCESSES: usize = 8;

/// Parts of the names of kernel functions, and what a process in one is waiting for.
const KNOWN: [(&str, &str); 16] = [
    ("nanosleep", "a timer"),
    ("nfs", "an NFS server"),
    ("rpc_", "an NFS server"),
    ("fuse", "a FUSE file system"),
    ("drbd", "DRBD"),
    ("dlm", "a cluster lock"),
    ("lock", "a lock"),
    ("futex", "another thread"),
    ("pipe", "a pipe"),
    ("wait_for_partner", "a named pipe"),
    ("io_schedule", "disk I/O"),
    ("folio_wait", "disk I/O"),
    ("wait_on_page", "disk I/O"),
    ("poll", "input, such as a network reply"),
    ("select", "input, such as a network reply"),
    ("sk_", "the network"),
];

/// One line about the processes in a group. `None` if there are none.
pub(super) fn of_group(group: u32) -> Option<String> {
    let entries = fs::read_dir("/proc")
        .ok()?
        .flatten()
        .filter(|it| it.file_name().to_str().is_some_and(|it| it.parse::<u32>().is_ok()));
    let all = entries.filter_map(|entry| {
        let stat = fs::read_to_string(entry.path().join("stat")).ok()?;
        let (name, rest) = stat.split_once('(')?.1.rsplit_once(") ")?;
        let mut fields = rest.split(' ');
        let state = fields.next().filter(|_| fields.nth(1) == Some(&group.to_string()))?;
        describe(
            &name.replace(char::is_control, "?"),
            state,
            &fs::read_to_string(entry.path().join("wchan")).unwrap_or_default(),
        )
    });
    let all = Vec::from_iter(all.take(MAX_PROCESSES));
    (!all.is_empty()).then(|| format!("{WAITS_PREFIX}{}\n", all.join("; ")))
}

/// `None` for one that only waits for its children.
fn describe(name: &str, state: &str, function: &str) -> Option<String> {
    let what = KNOWN
        .iter()
        .find(|it| function.contains(it.0))
        .map(|it| format!(" for {}", it.1))
        .unwrap_or_default();
    let function = Some(function)
        .filter(|it| !matches!(*it, "" | "0"))
        .map(|it| format!(" (in {it})"))
        .unwrap_or_default();
    match state {
        "Z" => None,
        _ if function == " (in do_wait)" => None,
        "R" => Some(format!("{name} was running")),
        "T" | "t" => Some(format!("{name} was stopped by a signal")),
        "D" => Some(format!("{name} was waiting uninterruptibly{what}{function}")),
        _ => Some(format!("{name} was waiting{what}{function}")),
    }
}
