//! Commands that ask a running node one thing and end.

use std::time::Instant;

use system_tests::figures::children_cpu;

use super::cluster::Cluster;
use super::{Row, Spread};

/// Counted runs of each.
const RUNS: usize = 41;

const COMMANDS: [&[&str]; 6] = [
    &["--version"],
    &["status"],
    &["cibadmin", "-Q"],
    &["crm_mon", "-1"],
    &["crm_attribute", "-n", "stonith-enabled", "-G"],
    &["crm_resource", "-L"],
];

/// Requests that are timed without the cost of a process.
const REQUESTS: [(&str, &str); 2] = [("status", "/v1/status"), ("whole CIB", "/v1/cib")];

/// Milliseconds that the runs against one cluster took.
#[derive(Default)]
struct Taken {
    commands: [Vec<f64>; COMMANDS.len()],
    cpu: [f64; COMMANDS.len()],
    requests: [Vec<f64>; REQUESTS.len()],
}

/// The rows of each of some clusters with resources that have nothing to do.
pub fn measure<const N: usize>(clusters: [&Cluster; N]) -> Result<[Vec<Row>; N], String> {
    let mut taken = clusters.map(|_| Taken::default());
    // in turn, so that what else the machine does hits all alike
    let sides = |run: usize| (0..N).map(move |side| (side + run) % N);
    for run in 0..RUNS {
        for (index, words) in COMMANDS.iter().enumerate() {
            for side in sides(run) {
                let before = children_cpu("self");
                taken[side].commands[index].push(call(clusters[side], words)?);
                taken[side].cpu[index] += (children_cpu("self") - before) * 1000.0;
            }
        }
    }
    for (index, (_, path)) in REQUESTS.iter().enumerate() {
        for side in (0..RUNS).flat_map(sides) {
            taken[side].requests[index].push(ask(clusters[side], path)?);
        }
    }
    Ok(taken.map(rows))
}

fn rows(taken: Taken) -> Vec<Row> {
    let command = |((words, walls), cpu): ((&[&str], Vec<f64>), f64)| {
        let what = format!("`systole {}`", words.join(" "));
        let mut figure = Spread::of(walls).figure("ms");
        figure.text += &format!("; CPU {:.1} ms", cpu / RUNS as f64);
        Row::new(&what, figure, if words[0] == "--version" { None } else { Some("10 ms") })
    };
    let request = |((what, path), walls)| {
        Row::new(&format!("`GET {path}` by a new connection: {what}"), Spread::of(walls).figure("ms"), None)
    };
    let commands = COMMANDS.into_iter().zip(taken.commands).zip(taken.cpu).map(command);
    commands.chain(REQUESTS.into_iter().zip(taken.requests).map(request)).collect()
}

/// Milliseconds of a command.
fn call(cluster: &Cluster, words: &[&str]) -> Result<f64, String> {
    let begun = Instant::now();
    let status = cluster.command(words).status().map_err(|error| error.to_string())?;
    if !status.success() {
        return Err(format!("{}: {status}", words.join(" ")));
    }
    Ok(begun.elapsed().as_secs_f64() * 1000.0)
}

/// Milliseconds of a request without the cost of a process.
fn ask(cluster: &Cluster, path: &str) -> Result<f64, String> {
    let begun = Instant::now();
    cluster.api(1)?.get(path)?;
    Ok(begun.elapsed().as_secs_f64() * 1000.0)
}
