//! Several machines with their own systemd, on one bridge that lives in a namespace of its own: nothing leaves this
//! machine. Machine `nodeK` is 192.168.0.1K, as in the documents. Needs root.

mod clients;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use super::{Hosts, run, unknown};
use crate::container::Container;
use crate::guard::Guard;
use crate::trees::Kind;

/// Sets of containers that this process has made.
static SETS: AtomicUsize = AtomicUsize::new(0);

/// Removes the networks of a set of machines. Arguments: their prefix, their folder.
const END: &str = r#"
for space in "/run/netns/$1"-*; do ip netns del "${space##*/}"; done
rm -rf --one-file-system -- "$2"
"#;

/// Machines that run. Everything ends when this is dropped, or this process.
pub struct Containers {
    machines: Vec<(String, Container)>,
    prefix: String,
    shared: PathBuf,
    _guard: Guard,
}

impl Containers {
    /// Boots `count` machines at once. All see one folder as `/shared`, and its `dist` also where `cargo xtask dist`
    /// would have left the packages.
    pub fn boot(kind: Kind, count: usize) -> io::Result<Containers> {
        let set = format!("{}x{}", std::process::id(), SETS.fetch_add(1, Ordering::Relaxed));
        let (prefix, folder) =
            (format!("sysm{set}"), PathBuf::from(format!("/var/tmp/systole-machines-{set}")));
        let shared = folder.join("shared");
        let guard = Guard::new(END, [prefix.as_ref(), folder.as_os_str()])?;
        fs::create_dir_all(shared.join("dist"))?;
        // what the power switch reports
        fs::create_dir_all(shared.join("on"))?;
        (1..=count).try_for_each(|number| fs::write(shared.join(format!("on/node{number}")), ""))?;
        let lan = format!("{prefix}-lan");
        run("ip", &["netns", "add", &lan])?;
        run("ip", &["-n", &lan, "link", "add", "br0", "type", "bridge", "forward_delay", "0"])?;
        run("ip", &["-n", &lan, "link", "set", "br0", "address", super::BRIDGE_MAC, "up"])?;
        run("ip", &["-n", &lan, "addr", "add", "192.168.0.1/24", "dev", "br0"])?;
        let booted = thread::scope(|scope| {
            let boot = |number| {
                let (prefix, folder) = (&prefix, &folder);
                scope.spawn(move || boot(kind, prefix, folder, number))
            };
            let booting: Vec<_> = (1..=count).map(boot).collect();
            let join = |one: thread::ScopedJoinHandle<'_, io::Result<Container>>| {
                one.join().unwrap_or_else(|_| Err(io::Error::other("a boot broke off")))
            };
            booting.into_iter().map(join).collect::<io::Result<Vec<_>>>()
        })?;
        let machines = (1..).map(|number| format!("node{number}")).zip(booted).collect();
        Ok(Containers { machines, prefix, shared, _guard: guard })
    }

    pub fn machine(&self, name: &str) -> io::Result<&Container> {
        let found = self.machines.iter().find(|(known, _)| known == name);
        found.map(|(_, machine)| machine).ok_or_else(|| unknown(name))
    }

    /// The network namespace of this machine's end of their network, where clients are.
    pub fn lan(&self) -> String {
        format!("{}-lan", self.prefix)
    }

    /// The network namespace of a machine.
    pub fn network(&self, name: &str) -> String {
        format!("{}-{}", self.prefix, number(name))
    }

    /// Takes the carrier from its interface, until [`Hosts::heal`].
    pub fn unplug(&self, name: &str) -> io::Result<()> {
        run("ip", &["-n", &self.lan(), "link", "set", &format!("p{}", number(name)), "down"])
    }

    /// Its network is this machine's, and would keep the addresses of its resources.
    fn forget_addresses(&self, name: &str) -> io::Result<()> {
        let space = self.network(name);
        self.reset_client_address(name)?;
        run("ip", &["-n", &space, "addr", "flush", "dev", "eth0"])?;
        run("ip", &["-n", &space, "addr", "add", &address(name), "dev", "eth0"])
    }
}

impl Hosts for Containers {
    fn kind(&self) -> &'static str {
        "containers"
    }

    fn names(&self) -> Vec<String> {
        self.machines.iter().map(|(name, _)| name.clone()).collect()
    }

    fn shell(&self, name: &str, script: &str) -> io::Result<Command> {
        Ok(self.machine(name)?.command(&["timeout", "1200", "bash", "-c", script]))
    }

    fn shared(&self) -> &Path {
        &self.shared
    }

    fn shared_inside(&self) -> &Path {
        Path::new("/shared")
    }

    fn is_on(&self, name: &str) -> bool {
        self.machine(name).is_ok_and(Container::is_on)
    }

    fn power_on(&self, name: &str) -> io::Result<()> {
        self.heal(name)?;
        fs::write(self.shared.join("on").join(name), "")?;
        if self.is_on(name) { Ok(()) } else { self.machine(name)?.power_on() }
    }

    /// Unsynced writes survive it, because the kernel is this machine's.
    fn power_off(&self, name: &str) -> io::Result<()> {
        // first, or the kernel would tell its peers that their connections are closed
        self.cut(name)?;
        self.machine(name)?.cut();
        // it may be off already
        let _ = fs::remove_file(self.shared.join("on").join(name));
        self.forget_addresses(name)
    }

    fn reboot(&self, name: &str) -> io::Result<()> {
        self.shell(name, "systemctl poweroff --no-block")?.output()?;
        self.machine(name)?.wait_until_off()?;
        self.power_off(name)?;
        self.power_on(name)
    }

    fn freeze(&self, name: &str, is_frozen: bool) -> io::Result<()> {
        self.machine(name)?.freeze(is_frozen)
    }

    fn cut(&self, name: &str) -> io::Result<()> {
        run("ip", &["-n", &self.lan(), "link", "set", &format!("p{}", number(name)), "nomaster"])
    }

    fn heal(&self, name: &str) -> io::Result<()> {
        run("ip", &["-n", &self.lan(), "link", "set", &format!("p{}", number(name)), "master", "br0", "up"])
    }
}

fn number(name: &str) -> &str {
    name.trim_start_matches("node")
}

fn address(name: &str) -> String {
    format!("192.168.0.1{}/24", number(name))
}

fn boot(kind: Kind, prefix: &str, folder: &Path, number: usize) -> io::Result<Container> {
    let (lan, own, name) = (format!("{prefix}-lan"), format!("{prefix}-{number}"), format!("node{number}"));
    run("ip", &["netns", "add", &own])?;
    let port = format!("p{number}");
    run("ip", &["-n", &lan, "link", "add", &port, "type", "veth", "peer", "name", "eth0", "netns", &own])?;
    run("ip", &["-n", &lan, "link", "set", &port, "master", "br0", "up"])?;
    run("ip", &["-n", &own, "link", "set", "lo", "up"])?;
    run("ip", &["-n", &own, "addr", "add", &address(&name), "dev", "eth0"])?;
    run("ip", &["-n", &own, "link", "set", "eth0", "up"])?;
    let shared = folder.join("shared");
    let folder = folder.join(&name);
    fs::create_dir_all(&folder)?;
    // its systemd takes the name from there
    let hostname = folder.join("hostname");
    fs::write(&hostname, format!("{name}\n"))?;
    let options = [
        format!("--hostname={name}"),
        format!("--bind-ro={}:/etc/hostname", hostname.display()),
        format!("--bind={}:/shared", shared.display()),
        format!("--bind={}:/root/target/dist", shared.join("dist").display()),
    ];
    Container::boot(kind, &own, &folder, &options)
}
