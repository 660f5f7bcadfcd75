//! The systemd service in which this process runs.

use std::sync::LazyLock;

pub(super) fn name() -> Option<&'static str> {
    static GROUPS: LazyLock<String> =
        LazyLock::new(|| std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default());
    GROUPS.lines().filter_map(|line| line.rsplit('/').next()).rfind(|name| name.ends_with(".service"))
}

/// The tag of log lines: the program that the service starts, whatever its children are called.
pub(super) fn program() -> &'static str {
    match name() {
        Some("pacemaker.service") => "pacemakerd",
        Some("pacemaker_remote.service") => "pacemaker-remoted",
        _ => "systole",
    }
}
