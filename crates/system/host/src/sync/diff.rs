//! The differences that `service sync --diff` shows.

use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::process::{Command, Stdio};

use checks::files::policy;
use rustix::fs::{MemfdFlags, memfd_create};

use super::File;

/// Parts of a file with a key: PEM and OpenSSH, OpenVPN, DNSSEC, TSIG and WireGuard.
const KEY_MARKS: [&str; 5] =
    ["PRIVATE KEY", "Static key", "Private-key-format:", "algorithm hmac-", "PrivateKey"];

fn is_key(path: &Path, content: &[u8]) -> bool {
    let text = String::from_utf8_lossy(content);
    policy::has_certificate_name(path) || KEY_MARKS.iter().any(|it| text.contains(it))
}

/// The hunks of a unified diff, or a remark in brackets. `None` is a missing file.
pub(super) fn between(path: &Path, old: Option<&File>, new: Option<&File>) -> String {
    let shown = |file: Option<&File>| match file {
        Some(link) if link.is_link => [b"link to ", link.bytes(), b"\n"].concat(),
        file => file.map_or(&[][..], File::bytes).to_vec(),
    };
    let mut contents = old.into_iter().chain(new).filter(|it| !it.is_link).map(File::bytes);
    if contents.clone().any(|it| is_key(path, it)) {
        return "(keys and certificates are not shown)".to_owned();
    }
    if contents.any(|it| it.contains(&0)) {
        return "(binary files are not shown)".to_owned();
    }
    unified(&shown(old), &shown(new)).unwrap_or_else(|error| format!("('diff' cannot run there: {error})"))
}

/// The contents may have passwords, so they stay in memory.
fn unified(old: &[u8], new: &[u8]) -> io::Result<String> {
    let in_memory = |content: &[u8]| {
        let mut file = std::fs::File::from(memfd_create("diff", MemfdFlags::CLOEXEC)?);
        file.write_all(content).map(|()| file)
    };
    let files = [in_memory(old)?, in_memory(new)?];
    let paths = files.iter().map(|it| format!("/proc/{}/fd/{}", std::process::id(), it.as_raw_fd()));
    let output =
        Command::new("diff").arg("-u").args(paths).env("LC_ALL", "C").stdin(Stdio::null()).output()?;
    if !matches!(output.status.code(), Some(0 | 1)) {
        return Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    Ok(Vec::from_iter(String::from_utf8_lossy(&output.stdout).lines().skip(2)).join("\n"))
}
