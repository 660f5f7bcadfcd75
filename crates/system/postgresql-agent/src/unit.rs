//! The packaged systemd unit, which must not start a member's server.

use std::io;
use std::path::PathBuf;

use postgresql_types::Layout;

use crate::process::{self, as_root, seconds};

fn systemctl(words: &[&str]) -> io::Result<()> {
    process::text(as_root("systemctl").args(words), seconds(3600)).map(drop)
}

pub fn guard_file(unit: &str) -> PathBuf {
    format!("/etc/systemd/system/{unit}.d/zz-systole-postgresql.conf").into()
}

/// Keeps the unit from starting, also at boot, and stops it.
pub fn take_over(layout: &Layout) -> io::Result<()> {
    let Some(unit) = &layout.unit else { return Ok(()) };
    let file = guard_file(unit);
    let text = format!(
        "# This server is a copy of a replicated database. Only the cluster starts it.\n[Unit]\nConditionPathExists=!{}\n",
        file.to_string_lossy().replace('\\', "\\\\")
    );
    let script = r#"umask 022; mkdir -p "${1%/*}" && printf %s "$2" >"$1" && sync "$1" "${1%/*}""#;
    process::text(as_root("sh").args(["-c", script, "guard"]).arg(file).arg(text), seconds(60))?;
    systemctl(&["daemon-reload"])?;
    let is_active =
        process::text(as_root("systemctl").args(["show", "-P", "ActiveState", unit]), seconds(60))?;
    if ["inactive", "failed"].contains(&is_active.trim()) { Ok(()) } else { systemctl(&["stop", unit]) }
}

/// Starts the plain server, with its unit if it has one.
pub fn give_back(layout: &Layout) -> io::Result<()> {
    let Some(unit) = &layout.unit else {
        let mut run = as_root("systemd-run");
        run.args(["--collect", "--uid", &layout.user])
            .arg(layout.bindir.join("postgres"))
            .arg("-D")
            .arg(&layout.datadir);
        return process::text(run.arg(format!("--config_file={}", layout.config.display())), seconds(60))
            .map(drop);
    };
    process::text(as_root("rm").arg("-f").arg(guard_file(unit)), seconds(60))?;
    systemctl(&["daemon-reload"]).and_then(|()| systemctl(&["start", unit]))
}
