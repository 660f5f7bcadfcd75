//! Whether logind lets the cluster move its resources before a reboot.

use std::process::Command;

/// In seconds; `None` without the package.
pub(super) fn delay() -> Option<u64> {
    std::path::Path::new(view::findings::LOGIND_DROP_IN).exists().then_some(())?;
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
