//! What `systole survive` and `systole simulate` share: a user's cluster in the simulator, and the form of the results.

mod corosync;
mod parallel;
pub mod report;

use std::path::{Path, PathBuf};

use commands::source::Source;
use commands::{Problem, clock, exit, text_file};
use simulator::rehearsal::{Conditions, Rehearsal, Start, cluster_nodes};
use view::preview::duration;

pub use parallel::try_all;

// what the configuration does not say about the hosts
#[derive(Debug, clap::Args)]
pub struct Hosts {
    /// The cluster's timeouts and quorum settings [default: the report's file, or this host's if it has the same nodes]
    #[arg(long, value_name = "FILE")]
    corosync_conf: Option<PathBuf>,
    /// Corosync's token, which determines how soon a lost host is noticed [default: from corosync.conf]
    #[arg(long, value_name = "MILLISECONDS", value_parser = clap::value_parser!(u64).range(1..=600_000))]
    token: Option<u64>,
    /// How long a fence device takes, without its delays [default: 5000; for sbd 10000]
    #[arg(long, value_name = "MILLISECONDS", value_parser = clap::value_parser!(u64).range(1..=600_000))]
    fence_time: Option<u64>,
}

impl Hosts {
    pub fn are_given(&self) -> bool {
        self.corosync_conf.is_some() || self.token.is_some() || self.fence_time.is_some()
    }
}

/// The text of a file, a report's latest CIB, or the running cluster's.
pub fn read(file: Option<&Path>) -> Result<String, Problem> {
    read_source(file).map(|(text, _)| text)
}

/// What a source shows besides its CIB.
#[derive(Default)]
pub struct Known {
    /// What holds up the recovery of services in the running cluster. A CIB does not show a missing proof, so the simulated
    /// cluster has none.
    doubts: Vec<String>,
    /// Of a report.
    corosync: Option<change::corosync::Section>,
    is_live: bool,
}

/// As [`read`], with what else is known.
pub fn read_source(file: Option<&Path>) -> Result<(String, Known), Problem> {
    let Some(path) = file.filter(|it| !commands::past::report::is_report(it)) else {
        let mut source = Source::open(file)?;
        let status = source.session().and_then(|session| session.client().ok()?.status().ok());
        let doubts = status.iter().flat_map(|it| &it.waiting).filter_map(doubt).collect();
        let mut configuration = change::Configuration::new(source.document);
        if source.is_pacemaker {
            commands::pacemaker::turn_off_interlock(&mut configuration);
            eprintln!(
                "This cluster runs Pacemaker: nothing that only Systole has is assumed. Its own delays may add a few seconds."
            );
        }
        let corosync = file.and(source.corosync).map(|it| it.conf);
        return Ok((configuration.document.to_string(), Known { doubts, corosync, is_live: file.is_none() }));
    };
    text_file::read(path)
        .map(|text| (text, Known::default()))
        .map_err(|error| Problem::new(exit::NO_INPUT, format!("cannot read {}: {error}", path.display())))
}

fn doubt(wait: &api::Wait) -> Option<String> {
    (wait.needs_administrator && !wait.resources.is_empty()).then(|| {
        let advice = Vec::from_iter(wait.remedies.iter().map(|it| &*it.text)).join("; or ");
        format!(
            "{} may not recover as simulated: {}. To end that, {advice}",
            wait.resources.join(", "),
            wait.text
        )
    })
}

/// The cluster of a CIB in its present state.
pub fn begin(cib: &str, known: &Known, hosts: &Hosts) -> Result<(Rehearsal, Start), Problem> {
    let invalid = |why| Problem::new(exit::DATA, why);
    let progress = commands::progress::Progress::default();
    progress.show("Loading the current state");
    let nodes = cluster_nodes(cib).map_err(invalid)?;
    let mut document = xml::Document::parse(cib).map_err(|error| invalid(error.to_string()))?;
    let fitted = corosync::read(hosts.corosync_conf.as_deref(), known, &document)?;
    let (conf, leftovers) = fitted.map(|it| (Some(it.conf), it.leftovers)).unwrap_or_default();
    commands::corosync_conf::remove_nodes(&mut document, &leftovers);
    let voters = nodes.iter().filter(|it| !leftovers.contains(it)).count();
    let (token, noticed_after) = corosync::timeouts(conf.as_ref(), voters, hosts.token);
    let quorum = conf.as_ref().map(host::votes::settings);
    let conditions = Conditions { now: clock::now(), noticed_after, fence_time: hosts.fence_time, quorum };
    let (cluster, mut start) = Rehearsal::begin(&document.to_string(), conditions).map_err(invalid)?;
    start.doubts.extend_from_slice(&known.doubts);
    start.assumptions.extend(leftovers.iter().map(|node| {
        format!("{node} is a leftover, and is left out: the CIB has it, but corosync.conf does not (see 'systole doctor')")
    }));
    start.assumptions.push(format!(
        "Corosync's token is {token} ms: a lost host is noticed after {}",
        duration(noticed_after)
    ));
    Ok((cluster, start))
}
