//! Where a demonstration lives: one directory with the bus and a subdirectory for each node.

use std::fs;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use client::Client;

use crate::Problem;

/// The nodes of every demonstration.
pub const NODES: [&str; 3] = ["node1", "node2", "node3"];

/// The node that commands in other terminals talk to: the one that the proposed commands do no harm.
const ASKED: &str = "node3";

/// How long processes may take to end after SIGKILL.
pub const END_LIMIT: Duration = Duration::from_secs(10);

/// A demonstration's directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Place {
    directory: PathBuf,
}

fn failed(what: &str, error: std::io::Error) -> Problem {
    Problem::new(1, format!("{what}: {error}"))
}

impl Place {
    /// The directory of this user's demonstration.
    pub fn usual() -> Place {
        let user = rustix::process::getuid().as_raw();
        Place { directory: std::env::temp_dir().join(format!("systole-demo-{user}")) }
    }

    pub fn at(directory: &Path) -> Place {
        // a last slash would make a link look like a directory
        Place { directory: directory.components().collect() }
    }

    /// The demonstration whose node this process talks to, if any (told by `SYSTOLE_SOCKET`).
    pub fn of_environment() -> Option<Place> {
        let socket = PathBuf::from(std::env::var_os(client::SOCKET_VARIABLE)?);
        let node = socket.parent()?;
        let directory = node.parent()?;
        directory.join("bus").is_dir().then(|| Place { directory: directory.to_path_buf() })
    }

    /// The same, but not other daemons that share a machine.
    pub fn shown() -> Option<Place> {
        Place::of_environment().filter(|place| place.settings().exists())
    }

    /// This user's demonstration, if it runs and this process was not told whom to talk to.
    pub fn unused() -> Option<Place> {
        let place = std::env::var_os(client::SOCKET_VARIABLE).is_none().then(Place::usual)?;
        (place.check_private().is_ok() && NODES.iter().any(|name| place.is_running(name))).then_some(place)
    }

    /// The node that `SYSTOLE_SOCKET` names.
    pub fn local_node(&self) -> Option<String> {
        let socket = PathBuf::from(std::env::var_os(client::SOCKET_VARIABLE)?);
        Some(socket.parent()?.file_name()?.to_str()?.to_owned())
    }

    pub fn node_names(&self) -> Vec<String> {
        NODES.iter().map(|name| (*name).to_owned()).collect()
    }

    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Whether a demonstration was ever started here.
    pub fn exists(&self) -> bool {
        self.bus().is_dir()
    }

    pub fn bus(&self) -> PathBuf {
        self.directory.join("bus")
    }

    pub fn node(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    pub fn socket(&self, name: &str) -> PathBuf {
        self.node(name).join("api.sock")
    }

    /// The `demo` command for this directory, with the program as it was called: it may not be in `PATH`.
    pub fn command(&self) -> String {
        let program = quoted(Path::new(&std::env::args_os().next().unwrap_or_else(|| "systole".into())));
        match *self == Place::usual() {
            true => format!("{program} demo"),
            false => format!("{program} demo --dir {}", quoted(&self.directory)),
        }
    }

    /// Refuses a directory whose files another user may have written. A missing one passes.
    pub fn check_private(&self) -> Result<(), Problem> {
        match self.own_mode()? {
            Some(mode) if mode & 0o022 != 0 => Err(Problem::new(
                1,
                format!(
                    "other users can write to {}; if you trust its files, run: chmod 700 {}",
                    self.directory.display(),
                    quoted(&self.directory)
                ),
            )),
            _ => Ok(()),
        }
    }

    /// The directory's mode, if it exists. Anybody can take its name in the temporary directory first, so a link and another
    /// owner are errors.
    fn own_mode(&self) -> Result<Option<u32>, Problem> {
        let shown = self.directory.display();
        let fault = match fs::symlink_metadata(&self.directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(failed(&format!("cannot use {shown}"), error)),
            Ok(it) if it.is_symlink() => "is a symbolic link".to_owned(),
            Ok(it) if it.uid() != rustix::process::geteuid().as_raw() => {
                format!("belongs to another user (uid {})", it.uid())
            }
            Ok(it) => return Ok(Some(it.mode())),
        };
        Err(Problem::new(
            1,
            format!("{shown} {fault}, so the demo does not use it; name another directory with --dir"),
        ))
    }

    /// Makes a fresh directory that only this user can enter; refuses while another demonstration runs there.
    pub fn make_fresh(&self) -> Result<(), Problem> {
        let is_there = self.own_mode()?.is_some();
        if NODES.iter().any(|node| self.is_running(node)) {
            return Err(Problem::new(
                1,
                format!(
                    "a demonstration is running in {}; '{} stop' stops it",
                    self.directory.display(),
                    self.command()
                ),
            ));
        }
        if is_there {
            if !self.exists() {
                return Err(Problem::new(
                    1,
                    format!(
                        "{} is not a demonstration's directory; remove it or name another with --dir",
                        self.directory.display()
                    ),
                ));
            }
            fs::remove_dir_all(&self.directory)
                .map_err(|error| failed("cannot remove the old demonstration", error))?;
        }
        let create = || {
            self.directory.parent().map_or(Ok(()), fs::create_dir_all)?;
            // this fails if somebody has taken the name meanwhile
            fs::DirBuilder::new().mode(0o700).create(&self.directory)?;
            NODES.iter().try_for_each(|node| fs::create_dir(self.node(node)))
        };
        create().map_err(|error| failed("cannot create the demonstration's directory", error))
    }

    /// The program's path for the fence agent's power-on; for other terminals its links under all the names
    /// of commands, and shell settings.
    pub fn write_hints(&self, commands: &[&str]) -> Result<(), Problem> {
        let binary = own_binary()?;
        let cannot = |error| failed("cannot write", error);
        fs::write(self.directory.join("binary"), binary.to_string_lossy().as_bytes()).map_err(cannot)?;
        let links = self.directory.join("bin");
        fs::create_dir_all(&links).map_err(cannot)?;
        for name in ["systole"].iter().chain(commands) {
            std::os::unix::fs::symlink(&binary, links.join(name)).map_err(cannot)?;
        }
        crate::replace_private_file(&self.settings(), &self.shell_settings())
    }

    /// The shell commands that point a terminal at this demonstration.
    pub fn shell_settings(&self) -> String {
        format!(
            "export {}={}\nexport PATH={}:\"$PATH\"\n",
            client::SOCKET_VARIABLE,
            quoted(&self.socket(ASKED)),
            quoted(&self.directory.join("bin"))
        )
    }

    /// The command that reads those settings. It works also if the program is not in `PATH`.
    pub fn use_command(&self) -> String {
        format!(". {}", quoted(&self.settings()))
    }

    /// The file of shell settings for other terminals.
    fn settings(&self) -> PathBuf {
        self.directory.join("use")
    }

    fn stopped_mark(&self) -> PathBuf {
        self.directory.join("stopped")
    }

    /// Tells whoever shows this demonstration that it is over.
    pub fn mark_stopped(&self) {
        // without a directory there is nobody to be told
        let _ = fs::write(self.stopped_mark(), "");
    }

    /// Whether somebody ended this demonstration.
    pub fn was_stopped(&self) -> bool {
        self.stopped_mark().exists()
    }

    /// Starts one node's daemon as a process of its own.
    pub fn start(&self, name: &str) -> Result<(), Problem> {
        self.number(name)?;
        if self.is_running(name) {
            return Err(Problem::new(1, format!("{name} is already running")));
        }
        let log = fs::OpenOptions::new()
            .create(true)
            .append(true)
            .open(self.node(name).join("daemon.log"))
            .map_err(|error| failed("cannot open the daemon's log", error))?;
        let errors = log.try_clone().map_err(|error| failed("cannot open the daemon's log", error))?;
        let child = Command::new(own_binary()?)
            // agents get what they would on a server, not what this terminal has gathered
            .env_clear()
            .envs(std::env::vars_os().filter(|(name, _)| belongs_to_a_server(name)))
            .arg("daemon")
            .args(["--node", name])
            .arg("--bus")
            .arg(self.bus())
            .arg("--state-dir")
            .arg(self.node(name))
            .env("SYSTOLE_STATE_DIR", self.node(name))
            .env("SYSTOLE_DEMO_DIR", &self.directory)
            // agents of this machine keep their state in one place for all nodes; the shipped ones do not
            .env("SYSTOLE_AGENTS", self.node(name).join("agents"))
            .env_remove(client::SOCKET_VARIABLE)
            .stdin(Stdio::null())
            .stdout(log)
            .stderr(errors)
            // a Ctrl-C in the demo's terminal is for the demo, not for the node
            .process_group(0)
            .spawn()
            .map_err(|error| failed("cannot start a daemon", error))?;
        fs::write(self.pid_file(name), child.id().to_string()).map_err(|error| failed("cannot write", error))
    }

    /// The number of a node, from 1; an error for an unknown name.
    pub fn number(&self, name: &str) -> Result<usize, Problem> {
        NODES.iter().position(|node| *node == name).map(|index| index + 1).ok_or_else(|| {
            Problem::new(64, format!("no node {name:?} in the demonstration; there are {}", NODES.join(", ")))
        })
    }

    fn pid_file(&self, name: &str) -> PathBuf {
        self.node(name).join("daemon.pid")
    }

    /// The daemon's process, if it lives.
    pub fn daemon_pid(&self, name: &str) -> Option<u32> {
        let pid: u32 = fs::read_to_string(self.pid_file(name)).ok()?.trim().parse().ok()?;
        let status = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        let command = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
        let ours = String::from_utf8_lossy(&command).contains("daemon");
        let zombie = status.rsplit(')').next().is_some_and(|rest| rest.trim_start().starts_with('Z'));
        (ours && !zombie).then_some(pid)
    }

    pub fn is_running(&self, name: &str) -> bool {
        self.daemon_pid(name).is_some()
    }

    /// Every process of a node: daemon, agents, services.
    pub fn processes(&self, name: &str) -> Vec<u32> {
        let mark = format!("SYSTOLE_STATE_DIR={}", self.node(name).display()).into_bytes();
        let own = std::process::id();
        let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
        entries
            .flatten()
            .filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok())
            .filter(|pid| *pid != own)
            .filter(|pid| {
                fs::read(format!("/proc/{pid}/environ"))
                    .is_ok_and(|environment| environment.split(|byte| *byte == 0).any(|entry| entry == mark))
            })
            .collect()
    }

    /// Ends everything that the demonstration started.
    pub fn stop_all(&self) {
        for node in NODES {
            // daemons first, so that nobody restarts what is ended
            if let Some(pid) = self.daemon_pid(node) {
                let _ = end_process(pid);
            }
        }
        let begun = Instant::now();
        loop {
            let left: Vec<u32> = NODES.iter().flat_map(|node| self.processes(node)).collect();
            if left.is_empty() || begun.elapsed() > END_LIMIT {
                return;
            }
            for pid in left {
                let _ = end_process(pid);
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// A client of a node.
    pub fn client(&self, name: &str) -> Result<Client, Problem> {
        Ok(Client::connect(self.socket(name))?)
    }

    /// A client of the first node that answers, preferring the DC.
    pub fn any_client(&self) -> Result<Client, Problem> {
        let mut last = Problem::new(102, "no node of the demonstration is running");
        let mut fallback = None;
        for node in NODES {
            match self.client(node) {
                Ok(mut client) => match client.status() {
                    Ok(status) if status.dc.as_deref() == Some(node) => return Ok(client),
                    Ok(_) => fallback = fallback.or(Some(client)),
                    Err(error) => last = error.into(),
                },
                Err(problem) => last = problem,
            }
        }
        fallback.ok_or(last)
    }
}

/// The files of the daemon that this process talks to.
pub fn node_paths() -> platform::Paths {
    let (socket, system) = (Client::default_socket(), platform::Paths::system());
    // the system's daemon has its process id beside the socket too, which may be named as `/var/run/systole`
    let is_system = |parent: &Path| parent.canonicalize().ok() == system.runtime.canonicalize().ok();
    let has_state = |parent: &Path| parent.join("daemon.pid").exists() || parent.join("cib").is_dir();
    let below = socket.parent().filter(|parent| has_state(parent) && !is_system(parent));
    below.map_or(system, platform::Paths::below)
}

/// SIGKILL to one process.
pub fn end_process(pid: u32) -> Result<(), Problem> {
    let pid = i32::try_from(pid).ok().and_then(rustix::process::Pid::from_raw);
    let pid = pid.ok_or_else(|| Problem::new(1, "not a process id"))?;
    rustix::process::kill_process(pid, rustix::process::Signal::KILL)
        .map_err(|error| Problem::new(1, format!("cannot kill process {}: {error}", pid.as_raw_nonzero())))
}

/// A path as a word for the shell.
fn quoted(path: &Path) -> String {
    client::shell_word(&path.display().to_string())
}

/// Whether a daemon would find such a variable when its host's own service manager starts it, or is meant by it.
fn belongs_to_a_server(name: &std::ffi::OsStr) -> bool {
    let name = name.to_string_lossy();
    ["PATH", "HOME", "USER", "LOGNAME", "LANG", "TZ", "TMPDIR"].contains(&&*name)
        || ["LC_", "SYSTOLE_", "RUST_"].iter().any(|start| name.starts_with(start))
}

fn own_binary() -> Result<PathBuf, Problem> {
    platform::program::path().map_err(|error| failed("cannot find this program's executable", error))
}
