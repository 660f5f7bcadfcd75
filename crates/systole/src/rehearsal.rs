//! What `systole survive` and `systole simulate` share: a user's cluster in the simulator, tried on all processors.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use cib::Cib;
use commands::{Problem, Session, clock, exit, text_file};
use serde::Serialize;
use simulator::rehearsal::{Conditions, Outage, Rehearsal};
use view::preview::duration;
use view::why::Facts;

/// Corosync's own value where its file has none.
const USUAL_TOKEN: u64 = 3000;

/// Milliseconds.
const USUAL_FENCE_TIME: u64 = 5000;
const USUAL_MONITOR_TIME: u64 = 100;

// what the configuration does not say about the hosts
#[derive(Debug, clap::Args)]
pub struct Hosts {
    /// Corosync's token, which says how soon a lost host is noticed; else that of this host's corosync.conf
    #[arg(long, value_name = "MILLISECONDS", value_parser = clap::value_parser!(u64).range(1..=600_000))]
    token: Option<u64>,
    /// How long a fence device takes to switch a host off; else five seconds
    #[arg(long, value_name = "MILLISECONDS", value_parser = clap::value_parser!(u64).range(1..=600_000))]
    fence_time: Option<u64>,
}

impl Hosts {
    pub fn are_given(&self) -> bool {
        self.token.is_some() || self.fence_time.is_some()
    }
}

/// The text of a file, or without one the running cluster's CIB.
pub fn read(file: Option<&Path>) -> Result<String, Problem> {
    let Some(path) = file else { return Ok(Session::open(None)?.cib()?.to_string()) };
    text_file::read(path)
        .map_err(|error| Problem::new(exit::NO_INPUT, format!("cannot read {}: {error}", path.display())))
}

/// The cluster of a CIB at rest, and what was assumed.
pub fn begin(cib: &str, hosts: &Hosts) -> Result<(Rehearsal, Vec<String>), String> {
    let document = xml::Document::parse(cib).map_err(|error| error.to_string())?;
    let (typed, _) = Cib::from_document(&document);
    let mut durations = view::preview::measured(&document);
    // the status has only the last operation of a resource on each node: a stop is rarely among them, nor a probe that found it
    let starts =
        durations.iter().filter_map(|(key, time)| Some((key.strip_suffix(":start")?.to_owned(), *time)));
    for (resource, time) in starts.collect::<Vec<_>>() {
        durations.entry(format!("{resource}:stop")).or_insert(time);
        durations.entry(format!("{resource}:monitor")).or_insert(time.min(USUAL_MONITOR_TIME));
    }
    let fence_time = hosts.fence_time.unwrap_or(USUAL_FENCE_TIME);
    for resource in &typed.configuration.resources {
        // only fence devices have such actions
        durations.extend(["off", "reboot"].map(|action| (format!("{}:{action}", resource.id), fence_time)));
    }
    let (noticed_after, token) = noticed_after(typed.configuration.nodes.len(), hosts.token);
    let begun = Rehearsal::begin(cib, Conditions { noticed_after, durations })?;
    let mut assumed = vec![
        format!("{token}: a lost host is noticed after {}", duration(noticed_after)),
        format!("a fence device needs {} to switch a host off", duration(fence_time)),
        "every agent is installed and works; operations take as long as they did last; else a stop as long as its start, a start a second".to_owned(),
    ];
    assumed.extend(begun.assumptions().iter().cloned());
    Ok((begun, assumed))
}

/// Milliseconds until Corosync has a membership without a host that was lost (`docs/corosync.md`), and where the token is from.
fn noticed_after(nodes: usize, token: Option<u64>) -> (u64, String) {
    const FOR_EACH_FURTHER_NODE: u64 = 650;
    let conf = host::Places::system().read_corosync_conf().unwrap_or_default();
    let configured = || conf.section("totem")?.get("token")?.parse::<u64>().ok();
    let (token, source) = match (token, configured()) {
        (Some(token), _) => (token, format!("Corosync's token is {token} ms")),
        (None, Some(token)) => {
            (token, format!("Corosync's token is {token} ms, as in /etc/corosync/corosync.conf"))
        }
        (None, None) => (USUAL_TOKEN, format!("Corosync's token is {USUAL_TOKEN} ms, its own value")),
    };
    let further = u64::try_from(nodes.saturating_sub(2)).unwrap_or(0);
    ((token + further * FOR_EACH_FURTHER_NODE) * 22 / 10, source)
}

/// Does so many trials on all processors, with progress on a terminal. The results are in order.
pub fn try_all<T: Send>(
    begun: &Rehearsal,
    count: usize,
    what: &str,
    trial: impl Fn(&Rehearsal, usize) -> T + Sync,
) -> Vec<T> {
    let workers = std::thread::available_parallelism().map_or(1, usize::from).min(count);
    let (next, is_shown) = (AtomicUsize::new(0), std::io::stderr().is_terminal());
    let work = |own: Rehearsal| -> Vec<(usize, T)> {
        let indices = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed))
            .take_while(|index| *index < count);
        let one = |index| {
            if is_shown {
                eprint!("\r{index} of {count} {what} tried ");
            }
            (index, trial(&own, index))
        };
        indices.map(one).collect()
    };
    let found: BTreeMap<usize, T> = std::thread::scope(|scope| {
        let copies = std::iter::repeat_n(begun, workers).cloned();
        let threads: Vec<_> = copies.map(|own| scope.spawn(|| work(own))).collect();
        threads
            .into_iter()
            .flat_map(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect()
    });
    if is_shown {
        eprint!("\r\x1b[K");
    }
    found.into_values().collect()
}

/// A service that was down.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Interruption {
    pub service: String,
    /// None if it stays down.
    pub milliseconds: Option<u64>,
    pub nodes: Vec<String>,
    /// Why it stays down.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

/// Outages with the reasons of those that last.
pub fn interruptions(cluster: &Rehearsal, outages: Vec<Outage>) -> Vec<Interruption> {
    let reasons = std::cell::LazyCell::new(|| reasons(cluster));
    let why = |outage: &Outage| {
        let unwatched = outage.missing.iter().find(|part| !cluster.is_watched(part));
        let unwatched = unwatched.map(|part| format!("{part} has no monitor, so its failure is not noticed"));
        reasons.of(&outage.service, &outage.missing).or(unwatched)
    };
    let interruption = |outage: Outage| Interruption {
        why: outage.time.is_none().then(|| why(&outage)).flatten(),
        service: outage.service,
        milliseconds: outage.time,
        nodes: outage.nodes,
    };
    outages.into_iter().map(interruption).collect()
}

/// Services that do not run although nothing has failed, with the reasons.
pub fn not_running(begun: &Rehearsal) -> BTreeMap<String, String> {
    let reasons = reasons(begun);
    begun.idle().into_iter().map(|id| (id.to_owned(), reasons.of(id, &[]).unwrap_or_default())).collect()
}

/// A few words for each resource that is not as it should be.
#[derive(Debug, Default)]
struct Reasons(BTreeMap<String, String>);

fn reasons(cluster: &Rehearsal) -> Reasons {
    let text = cluster.cib().unwrap_or_default();
    let Ok(document) = xml::Document::parse(&text) else { return Reasons::default() };
    let (cib, _) = Cib::from_document(&document);
    Reasons(view::health::assess(&cib, clock::now().into(), &Facts::default()).notes())
}

impl Reasons {
    /// Of a service, or of the first of its parts for which there is one.
    fn of(&self, service: &str, missing: &[String]) -> Option<String> {
        let plain = |id: &str| id.split_once(':').map_or(id, |(plain, _)| plain).to_owned();
        let of = |name: &str| self.0.iter().find(|(id, _)| plain(id) == name).map(|(_, text)| text.clone());
        missing.iter().find_map(|part| of(part)).or_else(|| of(service))
    }
}
