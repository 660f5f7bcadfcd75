//! The passive checks of one host: does it have what each resource needs? (`docs/operate/health.md`)
//!
//! They read files and change nothing. A daemon runs them in a child process, which a hanging mount or user database can hold
//! up without harm.

mod config;
mod host;
mod needs;
mod network;
pub mod table;
mod unit_resources;
mod units;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::{ComparedItem, HostIssue, Impact};
use serde::{Deserialize, Serialize};

use host::Host;
pub use needs::Call;
use needs::Need;

/// The checks wait so long for the host's disks and user database.
pub const TIMEOUT: Duration = Duration::from_secs(10);

/// What to check.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Input {
    pub node: String,
    pub cib: String,
    /// Epoch seconds, for rules.
    pub now: i64,
    /// Of the digests.
    pub key: String,
    /// Where OCF agents and fence agents are.
    pub ocf: Vec<PathBuf>,
    pub fence: Vec<PathBuf>,
    /// The agents' `PATH`.
    pub path: String,
    /// With further tables.
    pub tables: PathBuf,
    /// Paths and names on which an earlier check still hangs.
    pub hanging: BTreeSet<String>,
    /// Prepare the calls of agents. The CIB must then have its status.
    pub with_calls: bool,
}

/// What was found.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Output {
    pub issues: Vec<HostIssue>,
    pub resources: Vec<Checked>,
    /// The programs of the configured alerts.
    pub alerts: Vec<String>,
    /// For [`Input::hanging`].
    pub hanging: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Checked {
    pub id: String,
    pub definition: String,
    /// The full name of its systemd unit.
    pub unit: Option<String>,
    pub issues: Vec<HostIssue>,
    /// Each with no digest or two. Their `versions` are empty.
    pub items: Vec<(ComparedItem, Vec<String>)>,
    /// Changes with anything that was looked at. It has no key, so it must not leave the host.
    pub fingerprint: String,
    pub call: Option<Call>,
}

/// The result for one [`Need`].
#[derive(Clone, Debug, Default)]
struct Found {
    issues: Vec<HostIssue>,
    /// With the SHA-256 digests of the content.
    items: Vec<(ComparedItem, Vec<Vec<u8>>)>,
}

impl Found {
    fn issue(issue: HostIssue) -> Found {
        Found { issues: vec![issue], items: Vec::new() }
    }

    fn add(&mut self, other: Found) {
        self.issues.extend(other.issues);
        self.items.extend(other.items);
    }
}

/// Where administrators add to the table of parameters.
pub fn tables() -> PathBuf {
    std::env::var_os("SYSTOLE_CHECKS").map_or_else(|| "/etc/systole/checks.d".into(), Into::into)
}

/// The addresses of this host's interfaces, but for loopback.
pub fn own_addresses() -> Vec<std::net::IpAddr> {
    network::Network::of_host().into_iter().flat_map(|it| it.addresses).map(|it| it.0).collect()
}

/// Runs all checks. Threads that hang are left behind, so the process should exit afterwards.
///
/// # Errors
/// The CIB is not XML.
pub async fn run(input: Input) -> Result<Output, String> {
    let document = xml::Document::parse(&input.cib).map_err(|error| error.to_string())?;
    let (cib, _) = cib::Cib::from_document(&document);
    let (table, mut issues) = table::Table::of_host(&input.tables);
    let wanted = needs::all(&cib, &table, &input);
    let host = Arc::new(Host::new(&input, &wanted));
    let all = wanted.resources.iter().flat_map(|it| &it.needs).chain(&wanted.alerts);
    let (results, hanging) = check_each(&host, all.cloned().collect(), &input.hanging).await;
    issues.extend(wanted.alerts.iter().flat_map(|need| results[need].issues.clone()));
    let key = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, input.key.as_bytes());
    let checked = wanted.resources.into_iter().map(|it| {
        let mut found = Found::default();
        it.needs.iter().for_each(|need| found.add(results[need].clone()));
        found.issues.retain(|issue| issue.kind != "boot" || !it.runs_everywhere);
        found.issues.sort();
        found.issues.dedup();
        found
            .items
            .sort_by(|one, other| (&one.0.kind, &one.0.subject).cmp(&(&other.0.kind, &other.0.subject)));
        found.items.dedup_by(|one, other| one.0 == other.0);
        let fingerprint = hex::encode(config::digest(format!("{}{found:?}", it.definition).as_bytes()));
        let items = found.items.into_iter().map(|(item, digests)| {
            // the subject is included, so that two files cannot be compared with each other
            let sign = |digest: &Vec<u8>| ring::hmac::sign(&key, &[item.subject.as_bytes(), digest].concat());
            let digests = digests.iter().map(|it| hex::encode(&sign(it).as_ref()[..12])).collect();
            (item, digests)
        });
        Checked {
            id: it.id,
            unit: it.unit,
            definition: it.definition,
            issues: found.issues,
            items: items.collect(),
            fingerprint,
            call: it.call,
        }
    });
    Ok(Output {
        issues,
        resources: checked.collect(),
        alerts: wanted.alerts.into_iter().map(|it| it.subject).collect(),
        hanging,
    })
}

/// Also returns the subjects that did not answer in time.
async fn check_each(
    host: &Arc<Host>,
    needs: BTreeSet<Need>,
    skipped: &BTreeSet<String>,
) -> (BTreeMap<Need, Found>, BTreeSet<String>) {
    let deadline = tokio::time::Instant::now() + TIMEOUT;
    let tasks = Vec::from_iter(needs.into_iter().map(|need| {
        let (host, own) = (host.clone(), need.clone());
        let check = tokio::time::timeout_at(deadline, agents::worker::run(move || host.check(&own)));
        let task = (!skipped.contains(&need.subject)).then(|| tokio::spawn(check));
        (need, task)
    }));
    let (mut results, mut hanging) = (BTreeMap::new(), BTreeSet::new());
    for (need, task) in tasks {
        let found = match task {
            Some(task) => task.await.ok().and_then(Result::ok),
            None => None,
        };
        let found = found.unwrap_or_else(|| {
            hanging.insert(need.subject.clone());
            let text = format!("the check of {} has timed out", need.subject);
            Found::issue(HostIssue::new(
                "timeout",
                &need.subject,
                Impact::Unknown,
                text,
                "look for a hanging mount or user database",
            ))
        });
        results.insert(need, found);
    }
    (results, hanging)
}
