//! The fixture of all system tests: hosts of any kind, with the shell library and a power switch.

use std::any::Any;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime};
use std::{fs, io};

use test_support::hosts::switch::Switch;
use test_support::hosts::{self, Containers, Hosts, Namespaces, Processes};
use test_support::program;
use test_support::trees::{Kind, NEIGHBOURS};
use test_support::vms::{self, Vms};

/// The value of `$PEER` if no other stack takes part.
pub const SYSTOLE: &str = "systole";

/// What hosts are made of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Backend {
    Processes,
    Namespaces,
    Containers(Kind),
    Vms,
}

/// What a test needs.
#[derive(Debug, Clone, Copy)]
pub struct Setup<'a> {
    pub backend: Backend,
    pub count: usize,
    pub binary: &'a Path,
    /// `systole`, or a version of Pacemaker.
    pub peer: &'a str,
    pub with_rpm: bool,
}

/// Hosts that run. No cluster software is started: that is a command of the test, such as `start_cluster`.
pub struct Cluster<H: Hosts + ?Sized = dyn Hosts> {
    pub hosts: Arc<H>,
    binary: PathBuf,
    peer: String,
    switch: Arc<Switch>,
    serving: Option<JoinHandle<()>>,
}

impl Cluster {
    /// The error has the kind `Unsupported` if this machine cannot have such hosts.
    pub fn boot(setup: Setup<'_>) -> io::Result<Cluster> {
        let unsupported = |why: String| io::Error::new(io::ErrorKind::Unsupported, why);
        let hosts: Arc<dyn Hosts> = match setup.backend {
            Backend::Processes => Arc::new(Processes::boot(setup.count, setup.binary)?),
            Backend::Namespaces => Arc::new(Namespaces::boot(setup.count)?),
            Backend::Containers(image) => Arc::new(
                Containers::boot(image, setup.count)
                    .map_err(|error| unsupported(format!("no containers boot here: {error}")))?,
            ),
            Backend::Vms => {
                vms::ready().map_err(unsupported)?;
                Arc::new(Vms::create(setup.count)?)
            }
        };
        if matches!(setup.backend, Backend::Containers(_) | Backend::Vms) {
            pack(setup.binary, &hosts.shared().join("dist"), setup.with_rpm)?;
            fs::write(hosts.shared().join("neighbours"), NEIGHBOURS)?;
        }
        Cluster::on(hosts, setup.binary, setup.peer)
    }

    /// The hosts, for what only their kind can do.
    pub fn hosts_as<H: Hosts>(&self) -> io::Result<&H> {
        let hosts: &dyn Any = &*self.hosts;
        hosts.downcast_ref().ok_or_else(|| io::Error::other(format!("not possible on {}", self.hosts.kind())))
    }
}

impl<H: Hosts + ?Sized> Cluster<H> {
    /// Gives these hosts the test files and the power switch.
    pub fn on(hosts: Arc<H>, binary: &Path, peer: &str) -> io::Result<Cluster<H>> {
        let (from, to) = (folder().join("."), hosts.shared().join("tests"));
        hosts::run("cp", &["-r", &from.to_string_lossy(), &to.to_string_lossy()])?;
        // Pacemaker runs some agents as hacluster
        hosts::run("chmod", &["-R", "a+rX", &hosts.shared().to_string_lossy()])?;
        hosts.publish()?;
        let switch = Arc::new(Switch::default());
        let serving = std::thread::spawn({
            let (hosts, switch) = (Arc::clone(&hosts), Arc::clone(&switch));
            move || hosts.serve(&switch).unwrap_or_else(|error| println!("the power switch failed: {error}"))
        });
        let (binary, peer) = (binary.canonicalize()?, peer.to_owned());
        let cluster = Cluster { hosts, binary, peer, switch, serving: Some(serving) };
        cluster.run(HERE, "fetch_peer")?;
        cluster.everywhere("prepare_host")?;
        Ok(cluster)
    }

    pub fn peer(&self) -> &str {
        &self.peer
    }

    /// The host that a name stands for. A file in the shared folder `names` is an alias, and contains a host's name.
    pub fn resolve(&self, host: &str) -> String {
        let alias = fs::read_to_string(self.hosts.shared().join("names").join(host));
        alias.as_deref().map_or(host, str::trim).to_owned()
    }

    /// A command that has the library, and ends at its first error. On the host `here`, it runs on this machine in the
    /// shared folder, and has `$CHECKOUT`.
    pub fn shell(&self, host: &str, line: &str) -> io::Result<Command> {
        let shared = if host == HERE { self.hosts.shared() } else { self.hosts.shared_inside() };
        let is_installed = host != HERE && shared != self.hosts.shared();
        let binary = if is_installed { Path::new("/usr/bin/systole") } else { &self.binary };
        let script = format!(
            "set -e; export SHARED={shared:?} TESTS={:?} SYSTOLE={binary:?} HOSTS={} PEER={}; . \"$TESTS/shell/all.sh\"\n{line}",
            shared.join("tests"),
            self.hosts.kind(),
            self.peer
        );
        if host != HERE {
            return self.hosts.shell(&self.resolve(host), &script);
        }
        let mut command = Command::new("bash");
        command.args(["-c", &script]).current_dir(shared).env("CHECKOUT", test_support::workspace_root());
        Ok(command)
    }

    pub fn output(&self, host: &str, line: &str) -> io::Result<Output> {
        self.shell(host, line)?.output()
    }

    /// The standard output of a command that must succeed.
    pub fn run(&self, host: &str, line: &str) -> io::Result<String> {
        let Output { status, stdout, stderr } = self.output(host, line)?;
        let (stdout, stderr) = (String::from_utf8_lossy(&stdout), String::from_utf8_lossy(&stderr));
        match status.success() {
            true => Ok(stdout.into_owned()),
            false => Err(io::Error::other(format!("{host}: {line}: {status}: {stdout}{stderr}"))),
        }
    }

    /// Runs a command on all hosts at once.
    pub fn everywhere(&self, line: &str) -> io::Result<()> {
        hosts::at_once(&self.hosts.names(), |host| self.run(host, line).map(drop))
    }

    /// The hosts that the power switch has fenced since the last call.
    pub fn take_fenced(&self) -> Vec<String> {
        self.take_fencings().into_iter().map(|(_, host)| host).collect()
    }

    /// The same, each with its time.
    pub fn take_fencings(&self) -> Vec<(SystemTime, String)> {
        self.switch.take_log()
    }

    /// See [`Switch::set_latency`].
    pub fn set_switch_latency(&self, latency: Duration) {
        self.switch.set_latency(latency);
    }

    /// The status and the end of the log of each host, to explain a failure.
    pub fn state(&self) -> String {
        let of = |host: &String| {
            let output = self.hosts.is_on(host).then(|| self.output(host, "show_state").ok()).flatten();
            let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
            format!("--- {host}\n{}", text.as_deref().unwrap_or("off\n"))
        };
        self.hosts.names().iter().map(of).collect()
    }
}

impl<H: Hosts + ?Sized> Drop for Cluster<H> {
    fn drop(&mut self) {
        self.switch.close();
        let _ = self.serving.take().map(JoinHandle::join);
    }
}

/// The host name for this machine.
pub const HERE: &str = "here";

/// This crate's folder.
pub fn folder() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Puts the packages of a program into a folder.
fn pack(binary: &Path, folder: &Path, with_rpm: bool) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    if let Some(built) = std::env::var_os(test_support::BUILT_PACKAGES).filter(|_| !with_rpm) {
        return program::succeed(Command::new("cp").arg("-rT").arg(built).arg(folder))
            .map_err(io::Error::other);
    }
    let mut pack = program::cargo(&test_support::workspace_root(), &["xtask", "pack"]);
    program::succeed(pack.arg(binary).arg(folder).args(with_rpm.then_some("--rpm"))).map_err(io::Error::other)
}
