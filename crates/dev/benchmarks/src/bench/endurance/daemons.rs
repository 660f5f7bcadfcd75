//! The test fixture with three daemons on the embedded bus, with their API and their memory.

use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::json;
use system_tests::api::Api;
use system_tests::cluster::{Cluster, SYSTOLE};
use system_tests::lab::dummy;
use test_support::hosts::Processes;

pub const NODES: [usize; 3] = [1, 2, 3];

const START: &str = "start_cluster node1 node2 node3";

/// Everything is awaited for at most this long; no step fails for its speed.
const PATIENCE: Duration = Duration::from_secs(120);

/// They end with all that they have started when this is dropped.
pub struct Daemons {
    fixture: Cluster<Processes>,
}

impl Daemons {
    /// Returns when they are idle, without resources or fencing.
    pub fn start(binary: &Path) -> Result<Daemons, String> {
        let fixture = Processes::boot(NODES.len(), binary)
            .and_then(|hosts| Cluster::on(Arc::new(hosts), binary, SYSTOLE))
            .and_then(|fixture| fixture.everywhere(START).map(|()| fixture));
        let daemons = Daemons { fixture: fixture.map_err(|error| error.to_string())? };
        daemons.wait_online()?;
        daemons.run(1, "crm_attribute -n stonith-enabled -v false")?;
        daemons.settle()?;
        Ok(daemons)
    }

    /// Replaces all resources with a Dummy for each number, and waits until the cluster is idle with those.
    pub fn load(&self, numbers: Range<usize>) -> Result<(), String> {
        let count = numbers.len();
        let dummies: String = numbers.map(|number| dummy(&format!("D{number}"), "10s")).collect();
        let xml = format!("<resources>{dummies}</resources>");
        let body = json!({"operation": "replace", "section": "resources", "xml": xml, "client": "bench"});
        self.api(1)?.post("/v1/cib", &body)?;
        until(&format!("{count} Dummies to run"), || (self.running() == count).then_some(()))?;
        self.settle()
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

    fn state(&self, node: usize) -> PathBuf {
        self.fixture.hosts.disk(&format!("node{node}"))
    }

    fn socket(&self, node: usize) -> PathBuf {
        self.state(node).join("api.sock")
    }

    /// Waits for the node to answer.
    fn api(&self, node: usize) -> Result<Api, String> {
        until(&format!("node{node} to answer"), || Api::connect(&self.socket(node)).ok())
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
    fn running(&self) -> usize {
        NODES.iter().filter_map(|node| fs::read_dir(self.state(*node).join("scratch")).ok()).flatten().count()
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

/// Repeats until there is an answer.
fn until<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> Result<T, String> {
    let begun = Instant::now();
    while begun.elapsed() < PATIENCE {
        if let Some(found) = look() {
            return Ok(found);
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    Err(format!("waited in vain for {what}"))
}
