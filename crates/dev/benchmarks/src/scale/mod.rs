//! `bench scale`: what each event in the life of a large cluster costs one node's manager.

mod cluster;
mod ledger;
mod usage;

use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

use clap::{Args, value_parser};
use test_support::hosts::Hosts;

use crate::page::figure::{self, Figure};
use crate::sides::{Side, Sides};
use cluster::LargeCluster;
use usage::Reading;

/// A small change is repeated so often, and its figures are the mean.
const CHANGES: u32 = 5;

#[derive(Args)]
pub struct Options {
    /// From 2 to 32
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = value_parser!(u8).range(2..=32))]
    nodes: u8,
    /// From 1 to 1000
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = value_parser!(u16).range(1..=1000))]
    resources: u16,
    /// How often the first DC loses power and rejoins
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u32).range(1..))]
    rejoins: u32,
    /// Corosync's token timeout [default: Corosync's for so many nodes, but at least 10000]
    #[arg(long, value_name = "MS", value_parser = value_parser!(u32).range(3000..=120_000))]
    token: Option<u32>,
    #[command(flatten)]
    sides: Sides,
}

/// Prints one table, also with the steps that a failed side has completed.
pub fn run(root: &Path, options: &Options) -> Result<bool, String> {
    let mut figures = Vec::new();
    let outcome = measure(root, options, &mut figures);
    if !figures.is_empty() {
        print!("\n{}", figure::by_column(&figures));
    }
    outcome.map(|()| true)
}

/// For BENCHMARKS.md.
pub fn figures(root: &Path, nodes: u8, resources: u16, reference: bool) -> Result<Vec<Figure>, String> {
    let (sides, mut figures) = (Sides { reference, ..Sides::default() }, Vec::new());
    measure(root, &Options { nodes, resources, rejoins: 1, token: None, sides }, &mut figures)?;
    Ok(figures)
}

fn measure(root: &Path, options: &Options, figures: &mut Vec<Figure>) -> Result<(), String> {
    let (Options { nodes, resources, sides, .. }, mut failures) = (options, Vec::new());
    let this = sides.prepare(root)?;
    for side in sides.in_turn(0) {
        let name = match side {
            Side::This => figure::SYSTOLE,
            Side::Baseline => side.name(),
            Side::Reference => figure::PACEMAKER,
        };
        let column = format!("{name}, {nodes} × {resources}");
        println!("==== {column}");
        let cluster = LargeCluster::boot(sides.program(side, &this), side.peer(), usize::from(*nodes));
        let cluster = cluster.map_err(|error| format!("{column}: {error}"))?;
        let mut run = Run { cluster, column: &column, figures };
        if let Err(error) = run.play(options) {
            let logs =
                run.cluster.keep_logs().map_or_else(|it| it.to_string(), |it| it.display().to_string());
            run.cluster.say(&format!("FAILED: {error}; logs: {logs}"));
            failures.push(format!("{column}: {error}"));
        }
    }
    if failures.is_empty() { Ok(()) } else { Err(failures.join("; ")) }
}

/// The steps on one cluster.
struct Run<'a> {
    cluster: LargeCluster,
    column: &'a str,
    figures: &'a mut Vec<Figure>,
}

impl Run<'_> {
    fn play(&mut self, options: &Options) -> io::Result<()> {
        let (nodes, resources) = (u32::from(options.nodes), usize::from(options.resources));
        self.cluster.form(options.token.unwrap_or((3000 + 650 * (nodes - 2)).max(10_000)))?;
        self.cluster.settle()?;
        let all = self.cluster.powered();
        self.memory("without resources", &all);

        fs::write(self.cluster.hosts().shared().join("resources.xml"), resources_xml(resources))?;
        self.step("all resources are added", 1, &all, |cluster, _| {
            cluster.run("node1", "cibadmin --create -o resources -t 600 -x \"$SHARED/resources.xml\"")?;
            cluster.wait_running(resources).map(Some)
        })?;
        self.step("idle", 1, &all, |_, _| {
            std::thread::sleep(Duration::from_secs(10));
            Ok(None)
        })?;

        let dc = self.cluster.run("node1", "await current_dc")?;
        let others = Vec::from_iter(all.iter().filter(|it| **it != dc).cloned());
        self.cluster.say(&format!("the DC is {dc}"));
        for (kind, lifetime) in [("transient", "reboot"), ("permanent", "forever")] {
            self.step(&format!("a {kind} node attribute changes"), CHANGES, &all, |cluster, value| {
                let line = format!("crm_attribute -N $HOSTNAME -l {lifetime} -n note-{kind} -v {value}");
                cluster.run(&others[0], &line).map(|_| None)
            })?;
        }

        let lose = |cluster: &mut LargeCluster, _| {
            cluster.cut_power(&dc)?;
            cluster.wait_running(resources).map(Some)
        };
        let rejoin = |cluster: &mut LargeCluster, _| {
            cluster.hosts().power_on(&dc)?;
            cluster.run(&dc, &format!("boot {nodes}; start_ring; await ring_has {nodes}; start_daemon"))?;
            cluster.wait_running(resources).map(|_| None)
        };
        self.step("the DC loses power", 1, &others, lose)?;
        if self.cluster.is_systole() {
            let summary = others.iter().find_map(|it| self.cluster.run(it, "failover_summary").ok());
            self.cluster.say(summary.as_deref().unwrap_or("no node has logged a summary of the failover"));
        }
        self.step("it rejoins", 1, &others, rejoin)?;
        for round in 2..=options.rejoins {
            self.cluster.say(&format!("{dc} loses power and rejoins again"));
            lose(&mut self.cluster, round).and_then(|_| self.cluster.settle())?;
            rejoin(&mut self.cluster, round).and_then(|_| self.cluster.settle())?;
            self.memory(&format!("rejoin {round}"), &others);
        }
        self.cluster.run(&others[0], &format!("are_online {nodes}; no_failures"))?;
        self.cluster.settle().map(drop)
    }

    /// CPU time counts until all managers are quiet, and elapsed time until the DC is idle, unless `work` returns an earlier end.
    /// Memory is that of the nodes in `steady`, which have never lost power.
    fn step(
        &mut self,
        name: &str,
        times: u32,
        steady: &[String],
        work: impl Fn(&mut LargeCluster, u32) -> io::Result<Option<Instant>>,
    ) -> io::Result<()> {
        self.cluster.say(&format!("step: {name}"));
        let (before, mut elapsed) = (Reading::take(self.cluster.hosts()), Duration::ZERO);
        for number in 1..=times {
            let begun = Instant::now();
            let (end, settled) = (work(&mut self.cluster, number)?, self.cluster.settle()?);
            elapsed += end.unwrap_or(settled) - begun;
        }
        let cpu = before.used_since(self.cluster.hosts()) / self.cluster.powered().len() as f64;
        self.note(&format!("{name}: CPU (s)"), cpu / f64::from(times));
        self.note(&format!("{name}: elapsed (s)"), (elapsed / times).as_secs_f64());
        self.memory(name, steady);
        Ok(())
    }

    fn memory(&mut self, name: &str, nodes: &[String]) {
        let sum: f64 = nodes.iter().map(|it| usage::memory(self.cluster.hosts(), it)).sum();
        self.note(&format!("{name}: memory (MiB)"), sum / nodes.len() as f64);
    }

    fn note(&mut self, row: &str, value: f64) {
        self.cluster.say(&format!("  {row} {value:.4}"));
        self.figures.push(Figure::new(row, self.column, value));
    }
}

/// The monitors are rare, so that a step's CPU time does not depend on how many fall into it.
fn resources_xml(count: usize) -> String {
    let one = |number| {
        format!(
            "<primitive id='r{number}' class='ocf' provider='lab' type='nothing'><operations>\
             <op id='r{number}-monitor' name='monitor' interval='1h'/></operations></primitive>"
        )
    };
    format!("<resources>{}</resources>", (1..=count).map(one).collect::<String>())
}
