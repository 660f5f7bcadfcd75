//! `cargo xtask lab series`: hundreds of power losses or pauses with early fencing. Each is a line in a file, so a series
//! can be interrupted and resumed, and several processes can share it.

use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::sleep;
use std::time::Duration;

use clap::value_parser;
use serde_json::{Value, json};
use system_tests::cluster::Cluster;
use system_tests::corosync::Settings;
use system_tests::figures::median;
use system_tests::lab::early::{self, Outcome};
use system_tests::lab::watcher::Watcher;
use system_tests::lab::{self, steps};
use test_support::hosts::Namespaces;

use crate::sides::{self, Side, Sides};

/// A cluster is replaced after so many results, so that its fencing history and logs stay small.
const PER_CLUSTER: usize = 50;

/// Many power losses or pauses with early fencing
///
/// With a power switch that takes 0.3 s, a random host loses power, or stalls for 0.1 to 3 s. No other host may be lost, nor
/// quorum, and no paused host fenced early. The same command resumes a series, also several times side by side.
#[derive(clap::Args)]
pub struct Series {
    #[arg(value_parser = ["losses", "pauses"])]
    kind: String,
    /// Continue until the series has so many results
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = value_parser!(u32).range(1..=1_000_000))]
    count: u32,
    #[arg(long, value_name = "MS", default_value_t = 1000, value_parser = value_parser!(u32).range(1000..=30_000))]
    token: u32,
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u32).range(2..=9))]
    hosts: u32,
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u32).range(1..=8))]
    links: u32,
    #[arg(long, value_name = "MS", default_value_t = 200, value_parser = value_parser!(u32).range(200..=1000))]
    ping: u32,
    /// Measure Pacemaker instead; only for losses
    #[arg(long)]
    reference: bool,
    /// Measure this program instead of the checkout's release build
    #[arg(long, value_name = "PROGRAM", value_parser = sides::program)]
    this: Option<PathBuf>,
    /// Where the results are kept
    #[arg(long = "into", default_value_os_t = test_support::workspace_root().join("target/lab-series"))]
    folder: PathBuf,
}

impl Series {
    fn side(&self) -> Side {
        if self.reference { Side::Reference } else { Side::This }
    }

    /// True if nothing went wrong in the whole series.
    pub fn run(&self, root: &Path) -> Result<bool, String> {
        if self.reference && self.kind != "losses" {
            return Err("--reference works only with 'lab series losses'".to_owned());
        }
        let binary =
            Sides { this: self.this.clone(), baseline: None, reference: self.reference }.prepare(root)?;
        while !self.is_complete() {
            self.on_one_cluster(&binary).map_err(|error| error.to_string())?;
        }
        Ok(self.sum_up())
    }

    fn file(&self) -> PathBuf {
        let Series { kind, token, hosts, links, ping, .. } = self;
        self.folder.join(format!(
            "{}-{kind}-token{token}-hosts{hosts}-links{links}-ping{ping}.jsonl",
            self.side().name()
        ))
    }

    fn text(&self) -> String {
        fs::read_to_string(self.file()).unwrap_or_default()
    }

    fn is_complete(&self) -> bool {
        self.text().lines().count() >= self.count as usize
    }

    fn on_one_cluster(&self, binary: &Path) -> io::Result<()> {
        let quorum = if self.hosts == 2 { vec!["two_node: 1".to_owned()] } else { Vec::new() };
        let settings = Settings { token: self.token, quorum, quick_links: self.links, ping: self.ping };
        let cluster = lab::start(binary, self.side().peer(), self.hosts as usize, &settings)?;
        let watcher = Watcher::start(Arc::clone(&cluster.hosts), Duration::from_millis(100));
        cluster.run("node1", "prepare_early").inspect_err(|_| print!("{}", cluster.state()))?;
        fs::create_dir_all(&self.folder)?;
        let mut file = fs::OpenOptions::new().create(true).append(true).open(self.file())?;
        for _ in (0..PER_CLUSTER).take_while(|_| !self.is_complete()) {
            let victim = format!("node{}", 1 + random(self.hosts.into()));
            let outcome = self.once(&cluster, &victim);
            let outcome = watcher.check().and(outcome);
            let wrong: Vec<String> = outcome.as_ref().err().iter().map(ToString::to_string).collect();
            let Outcome { outage, switched } = outcome.unwrap_or_default();
            let line =
                json!({ "host": victim, "outage": outage, "switched": switched.is_some(), "wrong": wrong });
            file.write_all(format!("{line}\n").as_bytes())?;
            println!("{line}");
            if !wrong.is_empty() {
                print!("{}", cluster.state());
                break;
            }
        }
        Ok(())
    }

    fn once(&self, cluster: &Cluster<Namespaces>, victim: &str) -> io::Result<Outcome> {
        // at any moment between two pings
        sleep(Duration::from_millis(random(300)));
        let outcome = if self.kind == "losses" {
            early::lose(cluster, victim)?
        } else {
            // token and consensus, less the rest of an idle token
            let earliest = f64::from(self.token + 650 * (self.hosts - 2)) * 2.0 / 1000.0;
            early::pause(cluster, victim, Duration::from_millis(100 + random(2901)), earliest)?
        };
        if outcome.outage.or(outcome.switched).is_some() {
            steps::restart(cluster, victim)?;
        }
        cluster.run("node1", "await_early")?;
        Ok(outcome)
    }

    fn sum_up(&self) -> bool {
        let all: Vec<Value> =
            self.text().lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
        let wrong = all.iter().filter(|one| one["wrong"] != json!([])).count();
        let switched = all.iter().filter(|one| one["switched"] == true).count();
        println!(
            "{}: {} {}, {wrong} wrong, {switched} fenced in the ordinary way",
            self.file().display(),
            all.len(),
            self.kind
        );
        let outages: Vec<f64> = all.iter().filter_map(|one| one["outage"].as_f64()).collect();
        if let Some(worst) = outages.iter().copied().max_by(f64::total_cmp) {
            let slow = outages.iter().filter(|seconds| **seconds >= 2.0).count();
            println!(
                "until the start begins: median {:.2} s, worst {worst:.2} s; {slow} of 2 s or more",
                median(&outages)
            );
        }
        wrong == 0
    }
}

fn random(below: u64) -> u64 {
    RandomState::new().hash_one(()) % below
}
