//! What a test can do with its hosts, whatever they are made of.

mod containers;
mod namespaces;
mod processes;
pub mod relay;
pub mod switch;

use std::any::Any;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

pub use containers::Containers;
pub use namespaces::{HIDDEN, Namespaces};
pub use processes::Processes;
use switch::Switch;

/// Without an address of its own, a bridge borrows that of a port, and changes it when that host loses power.
const BRIDGE_MAC: &str = "02:00:00:00:00:fe";

/// The hosts `node1`, `node2` and so on. They end when this is dropped, or with this process.
pub trait Hosts: Any + Send + Sync {
    /// The word for these hosts in a script's header.
    fn kind(&self) -> &'static str;

    fn names(&self) -> Vec<String>;

    /// `bash` with this script, as the host's administrator. It is killed after 20 minutes.
    fn shell(&self, host: &str, script: &str) -> io::Result<Command>;

    /// The folder that the hosts share, on this machine.
    fn shared(&self) -> &Path;

    /// Its path on the hosts.
    fn shared_inside(&self) -> &Path {
        self.shared()
    }

    /// Copies the shared folder to hosts that cannot mount it.
    fn publish(&self) -> io::Result<()> {
        Ok(())
    }

    fn is_on(&self, host: &str) -> bool;

    /// Boots a host if it is off. Slow hosts do not wait for the boot: see [`Hosts::wait_until_up`].
    fn power_on(&self, host: &str) -> io::Result<()>;

    fn wait_until_up(&self, _host: &str) -> io::Result<()> {
        Ok(())
    }

    /// A power loss. The host tells nobody.
    fn power_off(&self, host: &str) -> io::Result<()>;

    /// An orderly shutdown and a boot.
    fn reboot(&self, host: &str) -> io::Result<()> {
        Err(io::Error::other(format!("{host} has no init system: use off and on")))
    }

    /// Stops all processes of a host, or lets them continue.
    fn freeze(&self, host: &str, is_frozen: bool) -> io::Result<()>;

    /// Disconnects a host from the cluster's network. Its link stays up.
    fn cut(&self, host: &str) -> io::Result<()>;

    fn heal(&self, host: &str) -> io::Result<()>;

    /// Answers fence agents until the switch is closed.
    fn serve(&self, switch: &Switch) -> io::Result<()> {
        switch.serve_files(self)
    }
}

/// The error for a name that no host has.
pub(crate) fn unknown(host: &str) -> io::Error {
    io::Error::other(format!("there is no host {host:?}"))
}

/// Does the same for several hosts in parallel.
pub fn at_once<H: Sync>(hosts: &[H], work: impl Fn(&H) -> io::Result<()> + Sync) -> io::Result<()> {
    std::thread::scope(|scope| {
        let running: Vec<_> = hosts.iter().map(|host| scope.spawn(|| work(host))).collect();
        running
            .into_iter()
            .try_for_each(|one| one.join().unwrap_or_else(|_| Err(io::Error::other("a thread panicked"))))
    })
}

/// Runs a command to its end; its words are part of the error.
pub fn run(program: &str, arguments: &[&str]) -> io::Result<()> {
    let output = Command::new(program).args(arguments).stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(format!("{program} {}: {}", arguments.join(" "), said.trim())))
}
