//! Cleans up after a test however it ends: Ctrl-C and SIGKILL leave this process no time to do it.

use std::ffi::OsStr;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

/// Waits until nobody is left who could write to its input. What a terminal sends to all does not concern it.
const WAIT: &str = "trap '' HUP INT TERM; read -r _;";

/// A shell that runs a script when this is dropped or this process has ended, whichever comes first.
pub struct Guard(Child);

impl Guard {
    /// `script` is for `sh`, with these arguments; nobody hears what it says.
    pub fn new<A: AsRef<OsStr>>(script: &str, arguments: impl IntoIterator<Item = A>) -> io::Result<Guard> {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("{WAIT}\n{script}"), "guard"]).args(arguments);
        // an output that it held open would hold up whoever reads this process's
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        command.process_group(0).spawn().map(Guard)
    }

    /// Removes these files and folders.
    pub fn removing<A: AsRef<OsStr>>(paths: impl IntoIterator<Item = A>) -> io::Result<Guard> {
        Guard::new("rm -rf --one-file-system -- \"$@\"", paths)
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        let _ = self.0.wait();
    }
}
