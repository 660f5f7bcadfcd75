//! The test fixture with three daemons on the embedded bus, and what measuring needs: their API, and what they use.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use system_tests::api::{self, Api};
use system_tests::cluster::{self, SYSTOLE};
use system_tests::figures;
use test_support::hosts::Processes;

pub const NODES: [usize; 3] = [1, 2, 3];

const START: &str = "start_cluster node1 node2 node3";

/// Everything is awaited for at most this long; no step fails for its speed.
const PATIENCE: Duration = Duration::from_secs(120);

/// A running cluster; ends with all it started when dropped.
pub struct Cluster {
    binary: PathBuf,
    fixture: cluster::Cluster<Processes>,
}

/// Seconds of processor time.
#[derive(Debug, Clone, Copy, Default)]
pub struct Cpu {
    pub daemons: f64,
    /// Of the agents that they ran and everything those called.
    pub agents: f64,
}

impl std::ops::Sub for Cpu {
    type Output = Cpu;

    fn sub(self, before: Cpu) -> Cpu {
        Cpu { daemons: self.daemons - before.daemons, agents: self.agents - before.agents }
    }
}

/// A command with the few variables that a service manager gives.
pub fn as_on_a_server(program: &Path) -> Command {
    let kept = ["PATH", "HOME", "LANG"];
    let mut command = Command::new(program);
    command.env_clear().envs(kept.iter().filter_map(|name| Some((name, std::env::var_os(name)?))));
    command
}

impl Cluster {
    /// Makes three hosts, whose daemons do not run yet.
    pub fn boot(binary: &Path) -> Result<Cluster, String> {
        let fixture = Processes::boot(NODES.len(), binary)
            .and_then(|hosts| cluster::Cluster::on(Arc::new(hosts), binary, SYSTOLE))
            .and_then(|fixture| fixture.everywhere("install_stack systole").map(|()| fixture));
        Ok(Cluster { binary: binary.to_owned(), fixture: fixture.map_err(|error| error.to_string())? })
    }

    /// Starts all daemons; returns at once.
    pub fn start(&self) -> Result<(), String> {
        self.fixture.everywhere(START).map_err(|error| error.to_string())
    }

    pub fn start_daemon(&self, node: usize) -> Result<(), String> {
        self.run(node, START)
    }

    /// Ends the daemon of a node as a crash would.
    pub fn kill_daemon(&self, node: usize) -> Result<(), String> {
        self.run(node, "signal KILL manager")
    }

    /// Returns when the node has left.
    pub fn stop_daemon(&self, node: usize) -> Result<(), String> {
        self.run(node, "PAUSE=0.02 stop_manager")
    }

    fn run(&self, node: usize, line: &str) -> Result<(), String> {
        self.fixture.run(&format!("node{node}"), line).map(drop).map_err(|error| error.to_string())
    }

    pub fn state(&self, node: usize) -> PathBuf {
        self.fixture.hosts.disk(&format!("node{node}"))
    }

    pub fn socket(&self, node: usize) -> PathBuf {
        self.state(node).join("api.sock")
    }

    /// Waits for the node to answer.
    pub fn api(&self, node: usize) -> Result<Api, String> {
        until(&format!("node{node} to answer"), || Api::connect(&self.socket(node)).ok())
    }

    /// A command of the release binary that talks to the first node.
    pub fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new(&self.binary);
        command.args(words).env("SYSTOLE_SOCKET", self.socket(1)).stdin(Stdio::null());
        command.stdout(Stdio::null()).stderr(Stdio::null());
        command
    }

    /// Waits until all nodes have joined and name one DC; gives its number.
    pub fn wait_online(&self) -> Result<usize, String> {
        until("all nodes to be online with a DC", || {
            let mut dcs = NODES.iter().map(|node| {
                let status = Api::connect(&self.socket(*node)).ok()?.get_json("/v1/status").ok()?;
                let joined = status["members"].as_array()?.iter().filter(|member| member["joined"] == true);
                (joined.count() == NODES.len()).then(|| status["dc"].as_str().map(str::to_owned))?
            });
            let first = dcs.next()??;
            dcs.all(|dc| dc.as_ref() == Some(&first)).then_some(first)?.strip_prefix("node")?.parse().ok()
        })
    }

    /// Waits until there is nothing left to do.
    pub fn settle(&self) -> Result<(), String> {
        self.api(1)?.post("/v1/operations", &json!({"operation": "wait_settled"}))
    }

    /// How many Dummies run.
    pub fn running(&self) -> usize {
        NODES.iter().filter_map(|node| fs::read_dir(self.state(*node).join("scratch")).ok()).flatten().count()
    }

    pub fn wait_running(&self, count: usize) -> Result<(), String> {
        // not often: the looks take from the time that they measure
        until(&format!("{count} Dummies to run"), || {
            std::thread::sleep(Duration::from_millis(8));
            (self.running() == count).then_some(())
        })
    }

    /// The number of the node's newest journal entry.
    pub fn newest_event(&self, node: usize) -> Result<u64, String> {
        let status = self.api(node)?.get_json("/v1/status")?;
        status["last_event"].as_u64().ok_or_else(|| "a status without last_event".to_owned())
    }

    /// The journal of a node.
    pub fn events(&self, node: usize, after: u64) -> Result<impl Iterator<Item = Value> + use<>, String> {
        api::events(&self.socket(node), after)
    }

    /// What all daemons and their agents have used so far.
    pub fn cpu(&self) -> Cpu {
        let all = NODES.iter().map(|node| self.cpu_of(*node));
        all.fold(Cpu::default(), |sum, one| Cpu {
            daemons: sum.daemons + one.daemons,
            agents: sum.agents + one.agents,
        })
    }

    /// The same of one node.
    pub fn cpu_of(&self, node: usize) -> Cpu {
        let pid = self.pid(node);
        Cpu { daemons: threads_cpu(pid), agents: figures::children_cpu(&pid.to_string()) }
    }

    /// MiB of memory of a node's daemon, shared pages counted in part.
    pub fn memory(&self, node: usize) -> f64 {
        figures::memory(self.pid(node))
    }

    /// MiB of resident memory of a node's daemon, without the program's own file.
    pub fn resident_data(&self, node: usize) -> Result<f64, String> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.pid(node))).unwrap_or_default();
        let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"));
        let kib = line.and_then(|line| line.trim().trim_end_matches(" kB").parse::<f64>().ok());
        kib.map(|kib| kib / 1024.0).ok_or_else(|| format!("the daemon of node{node} is not running"))
    }

    /// 0 if the daemon has not started.
    fn pid(&self, node: usize) -> u32 {
        let text = fs::read_to_string(self.state(node).join("daemon.pid")).unwrap_or_default();
        text.trim().parse().unwrap_or(0)
    }
}

/// Seconds of all threads of a process, as exactly as the kernel has them.
fn threads_cpu(pid: u32) -> f64 {
    let tasks = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let of_task = |task: fs::DirEntry| -> Option<f64> {
        let text = fs::read_to_string(task.path().join("schedstat")).ok()?;
        text.split(' ').next()?.parse().ok()
    };
    tasks.filter_map(of_task).sum::<f64>() / 1e9
}

/// Repeats until there is an answer.
pub fn until<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> Result<T, String> {
    let begun = Instant::now();
    while begun.elapsed() < PATIENCE {
        if let Some(found) = look() {
            return Ok(found);
        }
        std::thread::sleep(Duration::from_millis(2));
    }
    Err(format!("waited in vain for {what}"))
}
