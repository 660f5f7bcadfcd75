//! Whether logind lets the cluster move its resources before a reboot.

use std::process::Command;

use view::why::Risk;

use super::{Finding, Severity};

/// The package's setting, and its value in seconds.
const DROP_IN: &str = "/usr/lib/systemd/logind.conf.d/zz-systole.conf";
const WANTED: u64 = 30 * 60;

pub(super) fn finding() -> Option<Finding> {
    let seconds = std::path::Path::new(DROP_IN).exists().then(delay)?.filter(|it| *it < WANTED)?;
    Some(Finding {
        number: 61,
        severity: Severity::Warning,
        what: format!("a reboot of this host waits only {seconds} s for its resources to move"),
        why: format!("another file overrides InhibitDelayMaxSec of {DROP_IN}, or logind has not read it yet"),
        command: "systemd-analyze cat-config systemd/logind.conf".to_owned(),
        risk: Risk::Safe,
    })
}

fn delay() -> Option<u64> {
    let property = [
        "org.freedesktop.login1",
        "/org/freedesktop/login1",
        "org.freedesktop.login1.Manager",
        "InhibitDelayMaxUSec",
    ];
    let output = Command::new("busctl").arg("get-property").args(property).output().ok()?;
    let microseconds: u64 =
        String::from_utf8_lossy(&output.stdout).trim().strip_prefix("t ")?.parse().ok()?;
    Some(microseconds / 1_000_000)
}
