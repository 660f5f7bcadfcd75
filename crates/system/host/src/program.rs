//! Other programs of this host.

use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

const FOLDERS: [&str; 5] = ["/usr/sbin", "/usr/bin", "/sbin", "/usr/local/sbin", "/usr/local/bin"];

pub fn is_installed(name: &str) -> bool {
    FOLDERS.iter().any(|folder| Path::new(folder).join(name).exists())
}

/// The standard output of a command. If it fails, the error has its last message.
pub fn output(words: &[&str]) -> io::Result<String> {
    let failed = |why: &str| io::Error::other(format!("{}: {why}", words[0]));
    let output = Command::new(words[0]).args(&words[1..]).stdin(Stdio::null()).output();
    let output = output.map_err(|error| failed(&error.to_string()))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let said = [output.stdout, output.stderr].concat();
    Err(failed(String::from_utf8_lossy(&said).trim().lines().last().unwrap_or(&output.status.to_string())))
}
