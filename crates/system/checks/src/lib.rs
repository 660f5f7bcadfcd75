//! The passive checks of one host: does it have what each resource needs? (`docs/operate/health.md`)
//!
//! They read files and change nothing. A daemon runs them in a child process, which a hanging mount or user database can hold
//! up without harm. Only those of [`active`] run the programs of services.

mod access;
pub mod active;
mod config;
pub mod disks;
mod drbd;
pub mod files;
mod host;
mod joining;
mod needs;
mod network;
mod own_agent;
mod owners;
mod ports;
pub mod sandbox;
mod searches;
pub mod table;
mod unit_resources;
mod units;
pub mod validation;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::{ComparedItem, HostIssue, Impact, IssueKind};
use serde::{Deserialize, Serialize};
use view::health::hosts::note;

use host::Host;
pub use joining::exclusive_units;
pub use needs::Call;
use needs::Need;

/// The checks wait so long for the host's disks and user database.
pub const TIMEOUT: Duration = Duration::from_secs(10);

/// They wait so long for the list of listening sockets, in addition.
const PORTS_TIMEOUT: Duration = Duration::from_secs(5);

/// Begins each [`Checked::fingerprint`]. Raise it when a release computes another one for the same host: they are stored.
pub const FINGERPRINT_VERSION: &str = "3:";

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
    /// By resource: the data directories that the hosts have seen in use.
    pub data: BTreeMap<String, BTreeSet<PathBuf>>,
}

/// What was found.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Output {
    pub issues: Vec<HostIssue>,
    pub notes: Vec<String>,
    pub listeners: Vec<api::Listener>,
    pub resources: Vec<Checked>,
    /// The programs of the configured alerts.
    pub alerts: Vec<String>,
    /// The scripts of alerts and rolls, with their digests.
    pub scripts: Vec<(ComparedItem, Vec<String>)>,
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
    /// Each with no digest or three. Their `versions` are empty.
    pub items: Vec<(ComparedItem, Vec<String>)>,
    /// The same for the files that the search has found.
    pub files: Vec<(ComparedItem, Vec<String>)>,
    /// The digest of its configuration files, and their last change in epoch milliseconds. It must not leave the host.
    pub configuration: Option<(String, i64)>,
    /// That digest without certificates and keys.
    pub settings: String,
    /// Changes with anything that was looked at. It has no key, so it must not leave the host.
    pub fingerprint: String,
    /// The search for its files has timed out, so another fingerprint does not show a change.
    pub is_partial: bool,
    pub has_built_in_test: bool,
    pub call: Option<Call>,
    /// What the daemon keeps reading for it.
    #[serde(default)]
    pub disk: Option<disks::Source>,
}

/// The result for one [`Need`].
#[derive(Clone, Debug, Default)]
struct Found {
    issues: Vec<HostIssue>,
    /// With the SHA-256 digests of the content.
    items: Vec<(ComparedItem, Vec<Vec<u8>>)>,
    /// The files of the programs.
    programs: BTreeSet<PathBuf>,
    context: Option<access::Context>,
}

impl Found {
    fn issue(issue: HostIssue) -> Found {
        Found { issues: vec![issue], ..Found::default() }
    }

    fn add(&mut self, other: Found) {
        self.issues.extend(other.issues);
        self.items.extend(other.items);
        self.programs.extend(other.programs);
        self.context = other.context.or(self.context.take());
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
    issues.extend(files::failures::issues(&document));
    let mut wanted = needs::all(&cib, &table, &input);
    let host = Arc::new(Host::new(&input, &wanted));
    let all = wanted.resources.iter().flat_map(|it| &it.needs).chain(&wanted.alerts);
    let deadline = tokio::time::Instant::now() + TIMEOUT;
    let (mut results, mut hanging) =
        check_each(&host, all.cloned().collect(), &input.hanging, deadline).await;
    if hanging.is_empty() {
        for it in &mut wanted.resources {
            let checked = || it.needs.iter().map(|need| (need, &results[need]));
            let owners = if it.uses_storage { owners::needs(checked()) } else { Vec::new() };
            let access = Vec::from_iter(access::needs(checked()));
            it.needs.extend(access.into_iter().chain(owners));
        }
        let added = wanted.resources.iter().flat_map(|it| &it.needs).filter(|it| !results.contains_key(it));
        let more;
        (more, hanging) = check_each(&host, added.cloned().collect(), &input.hanging, deadline).await;
        results.extend(more);
    }
    let mut seeds = Vec::from_iter(wanted.resources.iter().map(|it| (it.id.clone(), it.seeds.clone())));
    // no resource has an empty id
    seeds.push((String::new(), files::script_seeds(&wanted)));
    let (listeners, (mut searched, stuck)) = tokio::join!(
        listeners(&host, &wanted.resources, &results),
        searches::run(&host, seeds, &input.hanging)
    );
    hanging.extend(stuck);
    let scripts = searched.remove("").unwrap_or_default().items;
    let unused = table.origins().filter(|it| !wanted.used_rows.contains(*it));
    let notes = unused.map(|it| {
        format!(
            "{it} is not used: no resource has that agent and those parameters, or a later row replaces it"
        )
    });
    let mut notes = Vec::from_iter(notes.chain(searches::boot_note().filter(|_| !wanted.units.is_empty())));
    match platform::selinux::missing_module() {
        Some(it) if it.is_harmful => {
            issues.push(HostIssue::new(IssueKind::Selinux, "", Impact::Risk, it.text, it.fix))
        }
        other => notes.extend(other.map(|it| format!("{}: {}", it.text, it.fix))),
    }
    issues.extend(wanted.alerts.iter().flat_map(|need| results[need].issues.clone()));
    let key = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, input.key.as_bytes());
    let signed = |items: Vec<(ComparedItem, Vec<Vec<u8>>)>| {
        Vec::from_iter(items.into_iter().map(|(item, digests)| {
            // the subject is included, so that two files cannot be compared with each other
            let sign = |digest: &Vec<u8>| ring::hmac::sign(&key, &[item.subject.as_bytes(), digest].concat());
            let digests = digests.iter().map(|it| hex::encode(&sign(it).as_ref()[..12])).collect();
            (item, digests)
        }))
    };
    let checked = wanted.resources.into_iter().map(|it| {
        let files = searched.remove(&it.id).unwrap_or_default();
        let mut found = Found::default();
        // of two items for one file, that of the later row stays
        it.needs.iter().rev().for_each(|need| found.add(results[need].clone()));
        found.issues.retain(|issue| !issue.is(IssueKind::Boot) || !it.runs_everywhere);
        found.issues.sort();
        found.issues.dedup();
        found
            .items
            .sort_by(|one, other| (&one.0.kind, &one.0.subject).cmp(&(&other.0.kind, &other.0.subject)));
        found.items.dedup_by(|one, other| one.0 == other.0);
        found.items.retain(|item| !files::policy::is_covered(item.0.subject.as_ref(), &it.seeds.excluded));
        // these change when the service starts or stops, which repairs nothing
        let is_passing = |it: &mut HostIssue| {
            [IssueKind::UnitStop, IssueKind::PulledIn, IssueKind::LocalData].iter().any(|kind| it.is(*kind))
        };
        let mut risks = Vec::from_iter(found.issues.extract_if(.., is_passing));
        // DRBD's handlers have no effect on a start
        let is_of_handler = |it: &mut HostIssue| {
            [IssueKind::DrbdFencing, IssueKind::DrbdUnfencing, IssueKind::SkippedTest]
                .iter()
                .any(|kind| it.is(*kind))
        };
        risks.extend(found.issues.extract_if(.., is_of_handler));
        // without these, the stored fingerprints of earlier releases stay valid
        let owners = Vec::from_iter(found.items.extract_if(.., |it| it.0.kind == IssueKind::UserIds.name()));
        let mut stable = found.clone();
        stable.items.iter_mut().for_each(|(_, digests)| digests.truncate(config::STABLE_DIGESTS));
        let unbound = files.issues.iter().filter(|it| it.is(IssueKind::ListenAddress));
        let unbound = String::from_iter(unbound.map(|it| &*it.subject));
        let state = format!("{}{stable:?}{}{}{unbound}", it.definition, files.digest, files.directories);
        let fingerprint = format!("{FINGERPRINT_VERSION}{}", hex::encode(config::digest(state.as_bytes())));
        found.issues.extend(risks);
        found.items.extend(owners);
        let is_known = |issue: &HostIssue| found.issues.iter().any(|it| it.key() == issue.key());
        let in_files = Vec::from_iter(files.issues.into_iter().filter(|it| !is_known(it)));
        found.issues.extend(in_files);
        found.issues.extend(files.gap.map(|(text, fix)| note(IssueKind::Search, "files", text, fix)));
        if listeners.is_none() && it.unit.is_some() {
            let text = "the list of listening ports has timed out, so its ports were not compared".to_owned();
            found.issues.push(note(IssueKind::Search, "ports", text, "run 'systole verify' again"));
        }
        found
            .issues
            .extend(files.untested.into_iter().map(|text| note(IssueKind::SkippedTest, "", text, "")));
        Checked {
            id: it.id,
            unit: it.unit,
            disk: it.disk,
            definition: it.definition,
            issues: found.issues,
            items: signed(found.items),
            configuration: (!files.digest.is_empty()).then_some((files.digest, files.changed_ms)),
            settings: files.settings,
            files: signed(files.items),
            fingerprint,
            is_partial: files.has_timed_out,
            has_built_in_test: it.tests.iter().any(|it| it.is_built_in),
            call: it.call.map(|call| Call {
                has_config: files.has_config,
                programs: found.programs,
                library_path: found.context.and_then(|it| it.library_path),
                ..call
            }),
        }
    });
    Ok(Output {
        issues,
        notes,
        resources: checked.collect(),
        listeners: listeners.unwrap_or_default(),
        alerts: wanted.alerts.into_iter().map(|it| it.subject).collect(),
        scripts: signed(scripts),
        hanging,
    })
}

/// Empty if no resource is a unit, and `None` after a timeout.
async fn listeners(
    host: &Host,
    resources: &[needs::Resource],
    results: &BTreeMap<Need, Found>,
) -> Option<Vec<api::Listener>> {
    let unit = |it: &needs::Resource| {
        Some((it.needs.iter().find_map(|need| results[need].context.as_ref())?.name.clone(), it.id.clone()))
    };
    let (units, own) =
        (BTreeMap::from_iter(resources.iter().filter_map(unit)), host.filter.host_words.clone());
    if units.is_empty() {
        return Some(Vec::new());
    }
    let list = agents::worker::run(move || ports::listeners(&units, &own));
    tokio::time::timeout(PORTS_TIMEOUT, list).await.ok()
}

/// Also returns the subjects that did not answer in time.
async fn check_each(
    host: &Arc<Host>,
    needs: BTreeSet<Need>,
    skipped: &BTreeSet<String>,
    deadline: tokio::time::Instant,
) -> (BTreeMap<Need, Found>, BTreeSet<String>) {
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
                IssueKind::Timeout,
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
