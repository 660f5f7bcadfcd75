//! Several machines with their own systemd, on one bridge that lives in a namespace of its own: nothing leaves this
//! machine. Machine `nodeK` is 192.168.0.1K, as in the documents. Needs root.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use super::container::Container;
use super::fence_agent;
use super::guard::Guard;
use super::hosts::{make_executable, run};
use super::trees::Kind;

/// Removes the networks of a set of machines. Arguments: their prefix, their folder.
const END: &str = r#"
for space in "/run/netns/$1"-*; do ip netns del "${space##*/}"; done
rm -rf --one-file-system -- "$2"
"#;

/// Everything is awaited for at most this long; no step is judged by its speed.
const PATIENCE: Duration = Duration::from_secs(180);

/// What a machine of iron takes before its system starts: the others have missed it by then.
const BOOT: Duration = Duration::from_secs(12);

/// What a fence agent does that has the switch of these machines: a file for each that is to be reset.
const SWITCH: &str = "  off|reboot) node=node${node#node}; : >/shared/off/$node
    until [ ! -e /shared/off/$node ]; do sleep 0.05; done ;;
  on|status|monitor) [ -z \"$manner\" ] ;;
  list) printf '1,\\n2,\\n3,\\n' ;;
";

/// What the agents have whose names these take.
const PARAMETERS: &str = r#"<parameters>
 <parameter name="ip"><content type="string"/></parameter>
 <parameter name="username"><content type="string"/></parameter>
 <parameter name="password"><content type="string"/></parameter>"#;

/// Machines that run. Everything ends when this is dropped, or this process.
pub struct Machines {
    machines: Vec<(String, Container)>,
    prefix: String,
    shared: PathBuf,
    _guard: Guard,
}

impl Machines {
    /// Boots `count` machines at once. All see one folder as `/shared`, and in it these packages, where `cargo xtask dist`
    /// would have left them.
    pub fn boot(kind: Kind, count: usize, packages: &Path) -> io::Result<Machines> {
        let prefix = format!("sysm{}", std::process::id());
        let folder = PathBuf::from(format!("/var/tmp/systole-machines-{}", std::process::id()));
        let shared = folder.join("shared");
        let guard = Guard::new(END, [prefix.as_ref(), folder.as_os_str()])?;
        furnish(&shared, packages)?;
        let lan = format!("{prefix}-lan");
        run("ip", &["netns", "add", &lan])?;
        run("ip", &["-n", &lan, "link", "add", "br0", "type", "bridge", "forward_delay", "0"])?;
        run("ip", &["-n", &lan, "link", "set", "br0", "up"])?;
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
        Ok(Machines { machines, prefix, shared, _guard: guard })
    }

    pub fn names(&self) -> Vec<String> {
        self.machines.iter().map(|(name, _)| name.clone()).collect()
    }

    pub fn machine(&self, name: &str) -> io::Result<&Container> {
        let found = self.machines.iter().find(|(known, _)| known == name);
        found
            .map(|(_, machine)| machine)
            .ok_or_else(|| io::Error::other(format!("there is no machine {name}")))
    }

    /// The folder that all machines have as `/shared`.
    pub fn shared(&self) -> &Path {
        &self.shared
    }

    /// The network namespace of this machine's end of their network, where clients are.
    pub fn lan(&self) -> String {
        format!("{}-lan", self.prefix)
    }

    /// Types a line into a shell there.
    pub fn line(&self, name: &str, line: &str) -> io::Result<Output> {
        self.machine(name)?.run(&["timeout", "1200", "bash", "-c", line])
    }

    /// Types a line that must succeed; what it prints is the answer.
    pub fn typed(&self, name: &str, line: &str) -> io::Result<String> {
        let output = self.line(name, line)?;
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        match output.status.success() {
            true => Ok(text(&output.stdout)),
            false => Err(io::Error::other(format!(
                "{name}: {line}: {}: {}{}",
                output.status,
                text(&output.stdout),
                text(&output.stderr)
            ))),
        }
    }

    /// The same on all machines at once.
    pub fn everywhere(&self, line: &str) -> io::Result<()> {
        thread::scope(|scope| {
            let type_it = |(name, _): &'_ (String, Container)| {
                let name = name.clone();
                scope.spawn(move || self.typed(&name, line).map(drop))
            };
            let typing: Vec<_> = self.machines.iter().map(type_it).collect();
            typing
                .into_iter()
                .try_for_each(|one| one.join().unwrap_or_else(|_| Err(io::Error::other("broke off"))))
        })
    }

    /// Repeats a line until its output has these words in one line, with single spaces.
    pub fn until(&self, name: &str, line: &str, words: &str) -> io::Result<()> {
        let begun = Instant::now();
        loop {
            let said = self.typed(name, line).unwrap_or_else(|error| error.to_string());
            let plain = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
            if said.lines().any(|line| plain(line).contains(words)) {
                return Ok(());
            }
            if begun.elapsed() > PATIENCE {
                return Err(io::Error::other(format!("{name}: {line}: never says {words:?}, but {said}")));
            }
            sleep(Duration::from_millis(300));
        }
    }

    /// Resets machines as fence agents want it, until `done`.
    pub fn serve_switch(&self, done: &AtomicBool) -> io::Result<()> {
        while !done.load(Ordering::Relaxed) {
            for (name, _) in &self.machines {
                let wanted = self.shared.join("off").join(name);
                if wanted.exists() {
                    self.power_off(name)?;
                    fs::remove_file(&wanted)?;
                    sleep(BOOT);
                    self.power_on(name)?;
                }
            }
            sleep(Duration::from_millis(50));
        }
        Ok(())
    }

    /// Takes a machine off the network. Its link stays up.
    pub fn cut(&self, name: &str) -> io::Result<()> {
        run("ip", &["-n", &self.lan(), "link", "set", &format!("p{}", number(name)), "nomaster"])
    }

    /// Connects it again.
    pub fn heal(&self, name: &str) -> io::Result<()> {
        run("ip", &["-n", &self.lan(), "link", "set", &format!("p{}", number(name)), "master", "br0"])
    }

    /// A power loss. Unsynced writes survive it, because the kernel is this machine's.
    pub fn power_off(&self, name: &str) -> io::Result<()> {
        // first, or the kernel would tell its peers that their connections are closed
        self.cut(name)?;
        self.machine(name)?.cut();
        self.forget_addresses(name)
    }

    /// Boots a machine that is off, and waits until it is up.
    pub fn power_on(&self, name: &str) -> io::Result<()> {
        self.heal(name)?;
        self.machine(name)?.power_on()
    }

    /// An orderly shutdown and a boot.
    pub fn reboot(&self, name: &str) -> io::Result<()> {
        self.line(name, "systemctl poweroff --no-block")?;
        self.machine(name)?.wait_until_off()?;
        self.power_off(name)?;
        self.power_on(name)
    }

    /// Its network is this machine's, and would keep the addresses of its resources.
    fn forget_addresses(&self, name: &str) -> io::Result<()> {
        let space = format!("{}-{}", self.prefix, number(name));
        run("ip", &["-n", &space, "addr", "flush", "dev", "eth0"])?;
        run("ip", &["-n", &space, "addr", "add", &address(name), "dev", "eth0"])
    }
}

/// Packages, and fence agents with a switch.
fn furnish(shared: &Path, packages: &Path) -> io::Result<()> {
    let dist = shared.join("dist");
    fs::create_dir_all(&dist)?;
    fs::create_dir_all(shared.join("off"))?;
    for package in fs::read_dir(packages)? {
        let package = package?;
        fs::copy(package.path(), dist.join(package.file_name()))?;
    }
    for name in ["fence_apc_snmp", "fence_ipmilan"] {
        let agent = shared.join(name);
        fs::write(&agent, fence_agent::script(name, SWITCH).replace("<parameters>", PARAMETERS))?;
        make_executable(&agent)?;
    }
    Ok(())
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
    Container::boot_node(kind, &own, &folder, &options)
}
