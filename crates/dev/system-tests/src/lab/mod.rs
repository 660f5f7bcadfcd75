//! Clusters on namespaces with a short token. The timed scenarios are here, and those that only check are scripts in `lab/`.
//! Both start their nodes with `shell/lab.sh`, and both fail if the watcher sees something exclusive on two hosts.

pub mod directives;
pub mod early;
mod scenarios;
pub mod steps;
mod survive;
pub mod watcher;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use test_support::hosts::{Hosts, Namespaces};
use test_support::packages;

use crate::cluster::{Cluster, SYSTOLE};
use crate::corosync::Settings;
use watcher::Watcher;

/// The peer that is this machine's Pacemaker.
pub const INSTALLED: &str = "installed";

/// Between two looks of the watcher.
const PAUSE: Duration = Duration::from_millis(10);

/// What was measured, and how much. What is not in seconds says its unit in brackets at the end.
pub type Figure = (&'static str, f64);

pub struct Scenario {
    pub name: &'static str,
    pub is_in_ci: bool,
    /// Gets three idle nodes without resources, and the number of the run.
    measure: fn(&Cluster<Namespaces>, usize) -> io::Result<Vec<Figure>>,
}

pub const SCENARIOS: [Scenario; 6] = [
    Scenario { name: "cold-start", is_in_ci: true, measure: scenarios::cold_start },
    Scenario { name: "standby", is_in_ci: true, measure: scenarios::standby },
    Scenario { name: "hundred", is_in_ci: false, measure: scenarios::hundred },
    Scenario { name: "idle", is_in_ci: false, measure: scenarios::idle },
    Scenario { name: "slow-stop", is_in_ci: true, measure: scenarios::slow_stop },
    Scenario { name: "survive", is_in_ci: false, measure: survive::forecast },
];

impl Scenario {
    /// `last` is the cluster of an earlier scenario, if any. It is left there for the next one, unless this one fails.
    pub fn play(
        &self,
        last: &mut Option<Cluster<Namespaces>>,
        binary: &Path,
        peer: &str,
        run: usize,
    ) -> io::Result<Vec<Figure>> {
        let emptied = last.take().filter(|cluster| steps::clear(cluster).is_ok());
        let cluster = emptied.map_or_else(|| start(binary, peer, 3, &Settings::new(&[])), Ok)?;
        let watcher = Watcher::start(Arc::clone(&cluster.hosts), PAUSE);
        let outcome = (self.measure)(&cluster, run);
        let figures = watcher.check().and(outcome).inspect_err(|_| print!("{}", cluster.state()))?;
        *last = Some(cluster);
        Ok(figures)
    }
}

/// Returns when all nodes are online and idle, without fencing.
pub fn start(
    binary: &Path,
    peer: &str,
    count: usize,
    settings: &Settings,
) -> io::Result<Cluster<Namespaces>> {
    if peer != SYSTOLE && !Path::new("/usr/sbin/pacemakerd").exists() {
        let why = format!("it is not installed: apt-get install {}", packages::REFERENCE.join(" "));
        return Err(io::Error::other(why));
    }
    let cluster = Cluster::on(Arc::new(Namespaces::boot(count)?), binary, peer)?;
    let nodes = cluster.hosts.names();
    settings.configure(&cluster, &nodes)?;
    cluster.everywhere(&format!("join_lab {}", nodes.join(" ")))?;
    Ok(cluster)
}

/// The XML of one Dummy.
pub fn dummy(name: &str, interval: &str) -> String {
    format!(
        "<primitive id=\"{name}\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"><operations><op \
         id=\"{name}-m\" name=\"monitor\" interval=\"{interval}\"/></operations></primitive>"
    )
}
