//! Every file and directory of a daemon, in one place.

use std::path::{Path, PathBuf};

/// Where things are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Paths {
    /// What lasts and has no other place.
    pub state: PathBuf,
    /// What the supervisor and the daemon need from each other. It is in memory, so that no disk holds them up.
    pub runtime: PathBuf,
    /// Configuration files (rule 4.23.6).
    pub cib: PathBuf,
    /// Saved inputs of plans (rule 4.39.1).
    pub plans: PathBuf,
    /// Systole's own agents.
    pub agents: PathBuf,
    /// Records of agents that are running and the checkpoint, for a successor of this daemon.
    pub running: PathBuf,
    /// Scratch files of agents, `HA_RSCTMP`.
    pub scratch: PathBuf,
    /// The API's socket.
    pub socket: PathBuf,
    /// The tools' names as links to the binary: what agents call must be this daemon's, whatever else is
    /// installed.
    pub tools: PathBuf,
    /// Several daemons may share this machine.
    pub shared: bool,
    /// Secrets of resources (rule 4.12.1).
    pub secrets: PathBuf,
}

impl Paths {
    /// The places of an installed node; those of rule 4.23.6 and 4.39.1 are the field's own.
    pub fn system() -> Paths {
        let state = Path::new("/var/lib/systole");
        Paths {
            state: state.into(),
            runtime: "/run/systole".into(),
            cib: "/var/lib/pacemaker/cib".into(),
            plans: "/var/lib/pacemaker/pengine".into(),
            agents: state.join("agents"),
            running: "/run/systole/running".into(),
            scratch: "/run/resource-agents".into(),
            socket: "/run/systole/api.sock".into(),
            tools: state.join("bin"),
            shared: false,
            secrets: "/var/lib/pacemaker/lrm/secrets".into(),
        }
    }

    /// Everything below one directory: for nodes that share a machine, and for users that are not root.
    pub fn below(directory: &Path) -> Paths {
        // it marks the node's processes, so it must not depend on where somebody stands
        let directory = &std::path::absolute(directory).unwrap_or_else(|_| directory.to_path_buf());
        Paths {
            state: directory.into(),
            runtime: directory.into(),
            cib: directory.join("cib"),
            plans: directory.join("pengine"),
            agents: directory.join("agents"),
            running: directory.join("running"),
            scratch: directory.join("scratch"),
            socket: directory.join("api.sock"),
            tools: directory.join("bin"),
            shared: true,
            secrets: directory.join("secrets"),
        }
    }

    /// The same links as in `tools`, where no disk can hold up an agent's search for a program.
    pub fn runtime_tools(&self) -> PathBuf {
        self.runtime.join("bin")
    }

    /// Process id of the daemon.
    pub fn pid_file(&self) -> PathBuf {
        self.runtime.join("daemon.pid")
    }

    /// The receivers of notifications that the host service could not reach.
    pub fn notification_issues(&self) -> PathBuf {
        self.runtime.join("notification-issues-1.json")
    }

    /// A copy of it where releases before 0.4.0 have it. It is missing or old if that disk does not work.
    pub fn stored_pid_file(&self) -> PathBuf {
        self.state.join("daemon.pid")
    }

    /// Whether a daemon needs this directory even if the disks do not work.
    pub fn is_runtime(&self, directory: &Path) -> bool {
        [&self.runtime, &self.running, &self.scratch].iter().any(|it| *it == directory)
            || directory == Path::new("/run/crm")
    }

    /// Recordings of the node's inputs.
    pub fn recordings(&self) -> PathBuf {
        self.state.join("recordings")
    }

    /// The directories that must exist, and who may use them.
    pub fn directories(&self) -> Vec<(&Path, Access)> {
        let stored = if self.shared { Access::Exactly(0o750) } else { Access::ClusterUser };
        let mut list = vec![
            (self.state.as_path(), Access::OPEN),
            (&self.cib, stored),
            (&self.plans, stored),
            (&self.agents, Access::OPEN),
            (&self.running, Access::Exactly(0o750)),
            (&self.scratch, Access::AtLeast(0o755)),
            (&self.tools, Access::OPEN),
        ];
        list.extend(self.socket.parent().map(|parent| (parent, Access::OPEN)));
        list
    }

    /// Directories that only agents and scripts use. They expect them because Pacemaker creates them (rule 4.3.3).
    pub fn expected_by_agents(&self) -> Vec<&Path> {
        let installed = ["/run/crm", "/var/lib/pacemaker", "/var/lib/pacemaker/blackbox", CORES];
        if self.shared { Vec::new() } else { installed.map(Path::new).to_vec() }
    }

    /// The agents' working directory, which receives their core dumps; none for nodes that share a machine.
    pub fn cores(&self) -> Option<&Path> {
        (!self.shared).then_some(Path::new(CORES))
    }
}

const CORES: &str = "/var/lib/pacemaker/cores";

/// The permissions of a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Systole's own directory, with this mode.
    Exactly(u32),
    /// Another package may have given it more than this mode.
    AtLeast(u32),
    /// It belongs to `hacluster`. A new one has mode 0750.
    ClusterUser,
}

impl Access {
    /// Every user can enter it.
    pub const OPEN: Access = Access::Exactly(0o755);
}
