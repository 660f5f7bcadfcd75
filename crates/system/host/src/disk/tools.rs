//! The programs that disks need.

use std::io;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use super::refusal;

/// A command line may lack the folders for root.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// A file that shows that a package is installed, with the package's name on Debian and on RPM systems.
pub(super) struct Need(&'static str, &'static str, &'static str);

pub(super) const COMMON: [Need; 6] = [
    // the agent Filesystem does not start without these two
    Need("fuser", "psmisc", "psmisc"),
    Need("modprobe", "kmod", "kmod"),
    Need("mkfs.ext4", "e2fsprogs", "e2fsprogs"),
    Need("blkid", "util-linux", "util-linux"),
    Need("tar", "tar", "tar"),
    Need("/usr/lib/ocf/resource.d/heartbeat/Filesystem", "resource-agents", "resource-agents"),
];

pub(super) const LVM: [Need; 2] = [Need("lvm", "lvm2", "lvm2"), Need("pgrep", "procps", "procps-ng")];

pub(super) const DRBD: [Need; 3] = [
    Need("drbdadm", "drbd-utils", "drbd-utils"),
    Need("/usr/lib/ocf/resource.d/linbit/drbd", "drbd-utils", "drbd-pacemaker"),
    Need("/usr/lib/drbd/crm-fence-peer.sh", "drbd-utils", "drbd-pacemaker"),
];

/// Names the packages that are missing, and the command that installs them.
pub(super) fn missing(needs: &[Need]) -> Option<String> {
    let exists = |file: &str| PATH.split(':').any(|folder| Path::new(folder).join(file).exists());
    let installer = ["apt", "dnf", "zypper"].into_iter().find(|it| exists(it)).unwrap_or("apt");
    let absent = COMMON.iter().chain(needs).filter(|Need(file, ..)| !exists(file));
    let mut packages =
        Vec::from_iter(absent.map(|Need(_, deb, rpm)| if installer == "apt" { *deb } else { *rpm }));
    packages.dedup();
    (!packages.is_empty())
        .then(|| format!("packages are missing: run '{installer} install {}'", packages.join(" ")))
}

pub(super) fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.env("PATH", PATH).env("LC_ALL", "C").env("LVM_SUPPRESS_FD_WARNINGS", "1");
    // tar takes options from there
    command.env_remove("TAR_OPTIONS").current_dir("/").stdin(Stdio::null());
    command
}

/// The result, whatever the exit status.
pub(super) fn attempt(words: &[&str]) -> io::Result<Output> {
    command(words[0]).args(&words[1..]).output().map_err(|error| refusal(format!("{}: {error}", words[0])))
}

/// The trimmed standard output. If the program fails, the error has its last messages.
pub(super) fn run(words: &[&str]) -> io::Result<String> {
    let output = attempt(words)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned());
    }
    let said = if output.stderr.trim_ascii().is_empty() { &output.stdout } else { &output.stderr };
    Err(refusal(format!("'{}' has failed ({}): {}", words.join(" "), output.status, last_lines(said))))
}

pub(super) fn last_lines(said: &[u8]) -> String {
    let text = String::from_utf8_lossy(said);
    let lines = Vec::from_iter(text.lines().map(str::trim).filter(|it| !it.is_empty()));
    lines[lines.len().saturating_sub(4)..].join("; ")
}

/// udev opens a device after each write, which can make the next step fail. A host may have no udev.
pub(super) fn settle() {
    let _ = attempt(&["udevadm", "settle", "--timeout=30"]);
}
