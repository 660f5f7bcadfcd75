//! The cluster of `bench scale`. Waits follow the agents' calls, so that a manager is not asked for its status during a step.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::json;
use system_tests::api::Api;
use system_tests::cluster::{Cluster, SYSTOLE};
use test_support::hosts::{Hosts, Namespaces, at_once};

use super::ledger::Ledger;
use super::usage::Reading;

/// A wait fails after so long without progress.
const TIMEOUT: Duration = Duration::from_secs(900);

/// The managers are quiet if each uses less than this share of a core, on average, for this time. It includes
/// the work that follows a second after a change, such as the comparison of the replicas.
const QUIET: (f64, Duration) = (0.01, Duration::from_millis(1500));

pub struct LargeCluster {
    fixture: Cluster<Namespaces>,
    ledger: Ledger,
    calls: BufReader<File>,
    /// The part of a call's line that has been read.
    line: String,
    begun: Instant,
}

impl LargeCluster {
    pub fn boot(program: &Path, peer: &str, nodes: usize) -> io::Result<LargeCluster> {
        let (begun, hosts) = (Instant::now(), Namespaces::boot(nodes)?);
        // a copy has the usual process name, and shares no pages with other clusters
        let (copy, shared) = (hosts.folder().join("systole"), hosts.shared());
        fs::copy(program, &copy)?;
        fs::write(shared.join("scale.sh"), include_str!("host.sh"))?;
        fs::write(shared.join("nodes"), hosts.names().join(" "))?;
        let calls = BufReader::new(File::create_new(shared.join("calls"))?);
        let fixture = Cluster::on(Arc::new(hosts), &copy, peer)?;
        Ok(LargeCluster { fixture, ledger: Ledger::default(), calls, line: String::new(), begun })
    }

    /// Returns when all nodes are online and can be fenced.
    pub fn form(&self, token: u32) -> io::Result<()> {
        let names = self.hosts().names();
        let (count, nodes) = (names.len(), names.join(" "));
        let everywhere = |line: &str| at_once(&names, |host| self.run(host, line).map(drop));
        self.say(&format!(
            "starting Corosync with a token of {token} ms, in {}",
            self.hosts().folder().display()
        ));
        everywhere(&format!("configure_ring {token} {nodes}; boot {count}"))?;
        everywhere("start_ring")?;
        self.run("node1", &format!("await ring_has {count}"))?;
        self.say("starting the managers");
        everywhere("start_daemon")?;
        self.run("node1", &format!("await are_online {count}; configure_defaults; settle")).map(drop)
    }

    pub fn hosts(&self) -> &Namespaces {
        &self.fixture.hosts
    }

    pub fn is_systole(&self) -> bool {
        self.fixture.peer() == SYSTOLE
    }

    pub fn powered(&self) -> Vec<String> {
        self.hosts().names().into_iter().filter(|host| self.hosts().is_on(host)).collect()
    }

    pub fn say(&self, text: &str) {
        println!("[{:7.1} s] {text}", self.begun.elapsed().as_secs_f64());
    }

    /// The command has the functions of `host.sh`.
    pub fn run(&self, host: &str, line: &str) -> io::Result<String> {
        let line = format!(". \"$SHARED/scale.sh\"; PATIENCE={}; {line}", TIMEOUT.as_secs());
        Ok(self.fixture.run(host, &line)?.trim().to_owned())
    }

    pub fn cut_power(&mut self, host: &str) -> io::Result<()> {
        self.check()?;
        self.ledger.power_loss(host);
        self.hosts().power_off(host)
    }

    /// Waits until a lost node is fenced, and so many resources run and are probed on all hosts that are on.
    pub fn wait_running(&mut self, resources: usize) -> io::Result<Instant> {
        let nodes = self.powered().len();
        self.wait(Duration::from_millis(50), |it| it.ledger.missing(nodes, resources))
    }

    /// Waits until the DC is idle and all managers are quiet. Returns the time at which the DC was first found idle.
    pub fn settle(&mut self) -> io::Result<Instant> {
        let (nodes, (share, time)) = (self.powered(), QUIET);
        let mut first = None;
        for _ in 0..40 {
            let idle = self.wait(time, |it| (!it.is_idle(&nodes[0])).then(|| "an idle DC".to_owned()))?;
            let idle = *first.get_or_insert(idle);
            let before = Reading::take(self.hosts());
            sleep(time);
            self.check()?;
            if before.used_since(self.hosts()) < share * time.as_secs_f64() * nodes.len() as f64 {
                return Ok(idle);
            }
        }
        self.say("warning: the managers stay busy although the DC is idle; the figures include this wait");
        Ok(Instant::now())
    }

    /// `crm_resource --wait` would fetch the whole CIB again and again.
    fn is_idle(&self, host: &str) -> bool {
        if !self.is_systole() {
            return self.run(host, "is_pacemaker_idle").is_ok();
        }
        let api =
            self.hosts().inside(host, "/run/systole/api.sock").ok().and_then(|it| Api::connect(&it).ok());
        api.is_some_and(|mut api| api.post("/v1/operations", &json!({"operation": "wait_settled"})).is_ok())
    }

    fn wait(&mut self, pause: Duration, missing: impl Fn(&Self) -> Option<String>) -> io::Result<Instant> {
        let (mut last, mut changed, mut shown) = (String::new(), Instant::now(), Instant::now());
        loop {
            self.check()?;
            let Some(what) = missing(self) else { return Ok(Instant::now()) };
            if what != last {
                (last, changed) = (what, Instant::now());
            } else if changed.elapsed() > TIMEOUT {
                return Err(io::Error::other(format!("timeout while waiting for {last}")));
            }
            if shown.elapsed().as_secs() >= 15 {
                self.say(&format!("  waiting for {last}"));
                shown = Instant::now();
            }
            sleep(pause);
        }
    }

    /// Gives the ledger what has happened. A fencing is entered before any call that may have followed it.
    fn check(&mut self) -> io::Result<()> {
        loop {
            self.calls.read_line(&mut self.line)?;
            for host in self.fixture.take_fenced() {
                self.say(&format!("  {host} is fenced"));
                self.ledger.fencing(&host).map_err(io::Error::other)?;
            }
            if !self.line.ends_with('\n') {
                return Ok(());
            }
            self.ledger.call(&std::mem::take(&mut self.line)).map_err(io::Error::other)?;
        }
    }

    /// Moves the hosts' logs to a folder that outlives them.
    pub fn keep_logs(&self) -> io::Result<PathBuf> {
        let (hosts, folder) = (self.hosts(), self.hosts().folder().with_extension("logs"));
        fs::create_dir_all(&folder)?;
        hosts
            .names()
            .iter()
            .try_for_each(|it| fs::rename(hosts.disk(it).join("var/log"), folder.join(it)))?;
        Ok(folder)
    }
}
