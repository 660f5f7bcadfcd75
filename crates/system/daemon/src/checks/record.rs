//! What has happened to each resource on this host. It outlives reboots, and a cleanup of all resources, which repairs nothing.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Mutex;

use agents::{Outcome, Run, Status, exit_code};
use api::{HostIssue, Impact, IssueKind, ResourceChecks};
use cluster::checks::{Cleanup, SecondCopy};
use platform::process::boot_id;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::agent_runs::{lock, milliseconds};

const FILE: &str = "resource-record.json";
const FORMAT: u32 = 1;

/// So many failures of a service, or restarts of the daemon, within so many seconds are a loop.
const LOOP: usize = 3;
const LOOP_WINDOW: i64 = 900;

/// A monitor is slow if it has taken more than half of its timeout in so many of its last runs.
const SLOW_RUNS: usize = 3;
const KEPT_RUNS: usize = 5;

/// Shared by the agent runner and the checker.
#[derive(Debug, Default)]
pub(crate) struct Record {
    /// Texts about failures that the cluster has not got yet.
    evidence: Mutex<Vec<String>>,
    pub(super) has_evidence: tokio::sync::Notify,
    pub(super) has_failed_start: Notify,
    past: Mutex<Past>,
    pub(super) changed: Notify,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Past {
    format: u32,
    resources: BTreeMap<String, Resource>,
    /// When the daemon was restarted after a crash, and in which boot of the host.
    restarts: Vec<i64>,
    #[serde(skip_serializing_if = "String::is_empty")]
    boot: String,
    /// The resources whose probe or start has worked since the checker last asked.
    #[serde(skip)]
    working: BTreeSet<String>,
    /// Those whose start has failed since that was last asked.
    #[serde(skip)]
    pub failed_starts: BTreeSet<String>,
    /// By program: how its last run has failed.
    #[serde(skip)]
    alerts: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Resource {
    last_ran: Option<i64>,
    /// The digest of its configuration files at its last start; empty if they had changed before the checks saw them.
    started_with: Option<String>,
    /// The time of a start that the checks have not followed yet, in epoch milliseconds.
    started_ms: Option<i64>,
    /// That digest at the last checks.
    #[serde(skip)]
    files: Option<String>,
    /// The same two digests without certificates and keys. The first is unknown if the checks never saw the files of that start.
    #[serde(skip_serializing_if = "Option::is_none")]
    started_settings: Option<String>,
    #[serde(skip)]
    settings: String,
    /// By operation: `start`, `promote` or `migration`.
    failures: BTreeMap<String, Failure>,
    crashes: Vec<i64>,
    second_copy: Option<SecondCopy>,
    /// Second copies up to this time are known.
    copies_until: i64,
    #[serde(skip)]
    is_up: bool,
    /// By interval: the timeout, and the latest durations.
    #[serde(skip)]
    monitors: BTreeMap<u64, (u64, VecDeque<u64>)>,
    /// When `systole verify` has called the agent, the fingerprint of the checks then, and what it found.
    #[serde(skip)]
    verified: Option<(i64, String, Vec<HostIssue>)>,
    /// The names and versions that it has found.
    #[serde(skip)]
    packages: Vec<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Failure {
    at: i64,
    /// The same in milliseconds, since a start can fail again right after a cleanup. 0 for one of an earlier daemon.
    #[serde(skip)]
    at_ms: i64,
    reason: String,
    /// Of the passive checks after it. Another one means that something was repaired.
    fingerprint: Option<String>,
    /// No change of the host counts as its repair.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    awaits_start: bool,
}

pub(super) fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

fn local_time(at: i64) -> String {
    cib::iso8601::DateTime::from_timestamp(at, platform::zone::offset_at(at)).to_string()
}

/// The agent's words, or else ours.
pub(super) fn reason(outcome: &Outcome) -> String {
    let last_error = outcome.stderr.lines().rfind(|it| !it.trim().is_empty()).unwrap_or_default();
    let said = if outcome.exit_reason.is_empty() { last_error } else { &outcome.exit_reason };
    match String::from_iter(said.trim().chars().take(200)) {
        text if text.is_empty() => format!("exit code {}", outcome.exit_code),
        text => text,
    }
}

pub(super) fn is_running(outcome: &Outcome) -> bool {
    outcome.status == Status::Done && cluster::ExitCode(outcome.exit_code).is_active()
}

/// The number of events of a loop that has not ended. It ends after three times its longest gap, or a minute.
fn looping(times: &[i64], now: i64) -> Option<usize> {
    let gap = times.windows(2).map(|it| it[1] - it[0]).max()?;
    (times.len() >= LOOP && now - times.last()? <= (3 * gap).clamp(60, LOOP_WINDOW)).then_some(times.len())
}

fn note_time(times: &mut Vec<i64>, now: i64) {
    times.retain(|at| (0..LOOP_WINDOW).contains(&(now - at)));
    times.push(now);
}

impl Resource {
    /// Returns whether the report may change.
    fn observe(&mut self, run: &Run, outcome: &Outcome, now: i64) -> bool {
        let is_success = (outcome.status, outcome.exit_code) == (Status::Done, exit_code::OK);
        let (was_up, was_slow) = (self.is_up, self.slow().count());
        let operation = match &*run.action {
            "monitor" => {
                self.is_up = is_running(outcome);
                if run.interval.is_zero() {
                    return self.is_up && !was_up;
                }
                // a copy that was adopted has had no start
                self.last_ran = self.last_ran.or(self.is_up.then_some(now));
                let (timeout, runs) = self.monitors.entry(milliseconds(run.interval)).or_default();
                *timeout = milliseconds(run.timeout);
                runs.push_front(milliseconds(outcome.executed));
                runs.truncate(KEPT_RUNS);
                let has_crashed = was_up && !self.is_up;
                if has_crashed {
                    note_time(&mut self.crashes, now);
                }
                return has_crashed || was_slow != self.slow().count();
            }
            "stop" | "demote" => {
                self.is_up &= run.action == "demote";
                self.last_ran = if was_up && is_success { Some(now) } else { self.last_ran };
                self.monitors.clear();
                self.verified.take_if(|_| was_up);
                return true;
            }
            // the host is not at fault, and the agent's report says what is missing
            "promote" if reason(outcome).starts_with(postgresql_types::REFUSED) => return false,
            "start" | "promote" => &*run.action,
            "migrate_to" | "migrate_from" => "migration",
            _ => return false,
        };
        self.monitors.clear();
        self.is_up = is_success && run.action != "migrate_to";
        if is_success {
            (self.last_ran, self.verified) = (Some(now), None);
            self.started_ms = Some(jiff::Timestamp::now().as_millisecond());
            self.started_settings = None;
            self.failures.remove(operation);
        } else {
            self.failures.insert(
                operation.to_owned(),
                Failure {
                    at: now,
                    at_ms: jiff::Timestamp::now().as_millisecond(),
                    reason: reason(outcome),
                    fingerprint: None,
                    awaits_start: false,
                },
            );
            if operation == "start" {
                note_time(&mut self.crashes, now);
            }
        }
        true
    }

    /// `changed_ms`: when the files with this digest were last changed.
    fn note_files(&mut self, digest: &String, changed_ms: i64) {
        if let Some(started) = self.started_ms.take() {
            let has_read_them = changed_ms <= started || self.files.as_ref() == Some(digest);
            self.started_with = Some(if has_read_them { digest.clone() } else { String::new() });
        }
        // a copy that was adopted, or has run under an earlier release
        if let Some(ran) = self.last_ran.filter(|_| self.started_with.is_none()) {
            let has_read_them = self.is_up || changed_ms / 1000 <= ran;
            self.started_with = Some(if has_read_them { digest.clone() } else { String::new() });
        }
        self.files = Some(digest.clone());
    }

    /// Call it after [`Resource::note_files`].
    fn note_settings(&mut self, digest: &str) {
        digest.clone_into(&mut self.settings);
        if self.started_with == self.files {
            self.started_settings = Some(digest.to_owned());
        }
    }

    fn config_changed(&self) -> Option<bool> {
        self.started_settings.as_ref().filter(|_| self.files_changed()).map(|then| *then != self.settings)
    }

    fn files_changed(&self) -> bool {
        self.started_ms.is_none()
            && self.started_with.as_ref().zip(self.files.as_ref()).is_some_and(|(then, now)| then != now)
    }

    /// Interval, timeout and longest duration.
    fn slow(&self) -> impl Iterator<Item = (u64, u64, u64)> {
        self.monitors.iter().filter_map(|(interval, (timeout, runs))| {
            let is_slow = runs.iter().filter(|it| **it * 2 > *timeout).count() >= SLOW_RUNS;
            runs.iter().max().filter(|_| is_slow).map(|longest| (*interval, *timeout, *longest))
        })
    }

    fn issues(&self, id: &str, now: i64) -> Vec<HostIssue> {
        let clear = format!("'systole verify --clear {id}'");
        let mut all = Vec::from_iter(self.verified.iter().flat_map(|it| it.2.clone()));
        for (operation, Failure { at, reason, awaits_start, .. }) in &self.failures {
            let (kind, impact) = match operation.as_str() {
                "migration" => (IssueKind::FailedMigration, Impact::Risk),
                "promote" => (IssueKind::FailedPromote, Impact::Doubt),
                _ => (IssueKind::FailedStart, Impact::Doubt),
            };
            let text = format!("the last {operation} of {id} failed ({reason}, {})", local_time(*at));
            let command = if *awaits_start { "systole service test" } else { "pcs resource cleanup" };
            all.push(HostIssue::new(
                kind,
                "",
                impact,
                text,
                format!("fix the cause, then run '{command} {id}'"),
            ));
        }
        all.extend(looping(&self.crashes, now).map(|count| {
            let fix = format!(
                "fix the cause, then run 'pcs resource cleanup {id}'; or move it away with 'pcs resource ban'"
            );
            HostIssue::new(
                IssueKind::RestartLoop,
                "",
                Impact::Outage,
                format!("{id} is in a restart loop ({count} recent failures)"),
                fix,
            )
        }));
        all.extend(self.second_copy.iter().map(|it| {
            let fix =
                format!("check the data, and what has started it outside the cluster; then run {clear}");
            HostIssue::new(
                IssueKind::SecondCopy,
                "",
                Impact::Risk,
                format!("{it} ({})", local_time(it.at)),
                fix,
            )
        }));
        all.extend(self.slow().map(|(interval, timeout, longest)| {
            let [took, limit] = [longest, timeout].map(|it| it.div_ceil(1000));
            let text = format!("the monitor of {id} takes up to {took} s of its timeout of {limit} s");
            let fix = format!("find out why it is slow, or raise its timeout to {} s", took * 3);
            HostIssue::new(IssueKind::SlowMonitor, &format!("{}s", interval / 1000), Impact::Risk, text, fix)
        }));
        all
    }
}

impl Record {
    pub fn observe(&self, run: &Run, outcome: &Outcome) {
        if matches!(outcome.status, Status::Cancelled | Status::Unknown) {
            return;
        }
        let mut past = lock(&self.past);
        let is_stopped = (outcome.status, outcome.exit_code) == (Status::Done, exit_code::NOT_RUNNING);
        if run.interval.is_zero()
            && matches!(&*run.action, "monitor" | "start")
            && (is_running(outcome) || is_stopped)
        {
            past.working.insert(cib::base_name(&run.resource).to_owned());
            self.changed.notify_one();
        }
        if run.action == "start" && (outcome.status, outcome.exit_code) != (Status::Done, exit_code::OK) {
            past.failed_starts.insert(cib::base_name(&run.resource).to_owned());
            self.has_failed_start.notify_one();
        }
        if past.resources.entry(cib::base_name(&run.resource).to_owned()).or_default().observe(
            run,
            outcome,
            now(),
        ) {
            self.changed.notify_one();
        }
    }

    pub fn add_evidence(&self, text: String) {
        const MAX_PENDING: usize = 32;
        let mut pending = lock(&self.evidence);
        if pending.len() < MAX_PENDING {
            pending.push(text);
        }
        self.has_evidence.notify_one();
    }

    pub(super) fn take_evidence(&self) -> Vec<String> {
        std::mem::take(&mut lock(&self.evidence))
    }

    pub fn observe_alert(&self, program: &str, outcome: &Outcome) {
        let failure = ((outcome.status, outcome.exit_code) != (Status::Done, 0)).then(|| reason(outcome));
        let alerts = &mut lock(&self.past).alerts;
        let before = match &failure {
            Some(reason) => alerts.insert(program.to_owned(), reason.clone()),
            None => alerts.remove(program),
        };
        if before != failure {
            self.changed.notify_one();
        }
    }

    pub(super) fn with<T>(&self, work: impl FnOnce(&mut Past) -> T) -> T {
        work(&mut lock(&self.past))
    }
}

impl Past {
    /// A damaged file, or one of another format, counts as empty.
    pub fn read(state: &Path) -> Past {
        let stored =
            std::fs::read(state.join(FILE)).ok().and_then(|it| serde_json::from_slice::<Past>(&it).ok());
        stored.filter(|it| it.format == FORMAT).unwrap_or_default()
    }

    pub fn text(&mut self) -> String {
        self.format = FORMAT;
        serde_json::to_string(self).unwrap_or_default()
    }

    /// It is only advice, so it is not synced.
    pub fn write(state: &Path, text: &str) -> std::io::Result<()> {
        platform::atomic_file::replace(&state.join(FILE), text.as_bytes(), 0o600, |_| Ok(()))
    }

    /// Adds what an earlier daemon has stored. What was observed meanwhile is newer.
    pub fn inherit(&mut self, stored: Past) {
        if stored.boot == boot_id() {
            (self.restarts, self.boot) = (stored.restarts, stored.boot);
        }
        for (id, mut old) in stored.resources {
            // that of another release would look like a repair of the host, so it is taken again
            for failure in old.failures.values_mut() {
                failure.fingerprint.take_if(|it| !it.starts_with(checks::FINGERPRINT_VERSION));
            }
            let new = self.resources.entry(id).or_default();
            if new.last_ran.is_none() && new.failures.is_empty() {
                (new.last_ran, new.failures, new.crashes) = (old.last_ran, old.failures, old.crashes);
                (new.started_with, new.started_ms) = (old.started_with, old.started_ms);
                new.started_settings = old.started_settings;
            }
            (new.second_copy, new.copies_until) = (old.second_copy, old.copies_until);
        }
    }

    pub fn note_restart(&mut self) {
        boot_id().clone_into(&mut self.boot);
        note_time(&mut self.restarts, now());
    }

    /// Whether an agent has just worked although these checks say that it cannot, so that they are out of date.
    pub fn refutes(&mut self, checked: &[checks::Checked]) -> bool {
        let working = std::mem::take(&mut self.working);
        checked
            .iter()
            .any(|it| working.contains(&it.id) && it.issues.iter().any(|it| it.impact >= Impact::Doubt))
    }

    pub fn note_copy(&mut self, copy: &SecondCopy) {
        let it = self.resources.entry(copy.resource.clone()).or_default();
        if copy.at > it.copies_until {
            (it.second_copy, it.copies_until) = (Some(copy.clone()), copy.at);
        }
    }

    pub fn note_verified(
        &mut self,
        checked: &checks::Checked,
        issues: Vec<HostIssue>,
        packages: Vec<(String, String)>,
    ) {
        let it = self.resources.entry(checked.id.clone()).or_default();
        (it.verified, it.packages) = (Some((now(), checked.fingerprint.clone(), issues)), packages);
    }

    pub fn clear(&mut self, is_meant: impl Fn(&str) -> bool) {
        for (_, it) in self.resources.iter_mut().filter(|(id, _)| is_meant(id)) {
            (it.failures, it.crashes, it.second_copy, it.verified) = Default::default();
        }
    }

    /// Restarts the count for a restart loop. Only a cleanup that names the resource says that a failed start was repaired.
    pub fn clean_up(&mut self, cleanup: &Cleanup) {
        for (id, it) in &mut self.resources {
            if cleanup.resources.as_ref().is_none_or(|named| named.contains(id)) {
                it.crashes.retain(|at| *at > cleanup.at_ms / 1000);
                it.failures.retain(|_, it| cleanup.resources.is_none() || it.at_ms > cleanup.at_ms);
            }
        }
    }

    /// Forgets removed resources, and the failures of those whose host or definition has changed since.
    pub fn compare(&mut self, checked: &[checks::Checked]) {
        let fingerprints = BTreeMap::from_iter(checked.iter().map(|it| (&it.id, it)));
        for it in checked {
            if let Some((known, (digest, changed_ms))) =
                self.resources.get_mut(&it.id).zip(it.configuration.as_ref())
            {
                known.note_files(digest, *changed_ms);
                known.note_settings(&it.settings);
            }
        }
        // one that runs may be newer than these checks
        self.resources.retain(|id, it| {
            let Some(present) = fingerprints.get(id) else { return it.is_up };
            let Some(present) = (!present.is_partial).then_some(&present.fingerprint) else { return true };
            it.failures.retain(|_, it| {
                *it.fingerprint.get_or_insert_with(|| present.clone()) == *present || it.awaits_start
            });
            it.verified.take_if(|(_, then, _)| *then != *present);
            true
        });
    }

    /// Keeps the finding of a failed start until a start succeeds, or a cleanup names the resource.
    pub fn await_start(&mut self, id: &str) {
        if let Some(failure) = self.resources.get_mut(id).and_then(|it| it.failures.get_mut("start")) {
            failure.awaits_start = true;
        }
    }

    pub fn is_up(&self, id: &str) -> bool {
        self.resources.get(id).is_some_and(|it| it.is_up)
    }

    /// Whether neither a start on this host nor `systole verify` has read the resource's present files.
    pub fn needs_test(&self, id: &str) -> bool {
        self.resources
            .get(id)
            .is_none_or(|it| it.verified.is_none() && (it.last_ran.is_none() || it.files_changed()))
    }

    /// Whether a failure has yet to be compared with the state of the host.
    pub fn has_new_failure(&self) -> bool {
        self.resources.values().flat_map(|it| it.failures.values()).any(|it| it.fingerprint.is_none())
    }

    pub fn add_to(&self, report: &mut ResourceChecks) {
        let Some(it) = self.resources.get(&report.id) else { return };
        report.issues.extend(it.issues(&report.id, now()));
        (report.last_ran, report.verified) = (it.last_ran, it.verified.as_ref().map(|it| it.0));
        report.files_changed = it.files_changed();
        report.config_changed = it.config_changed();
        report.packages.clone_from(&it.packages);
        report.monitors = it
            .monitors
            .iter()
            .filter_map(|(interval, (_, runs))| Some((*interval, *runs.front()?)))
            .collect();
    }

    pub fn host_issues(&self) -> Vec<HostIssue> {
        let alerts = self.alerts.iter().map(|(path, reason)| {
            let text = format!("the last run of the alert agent {path} failed ({reason})");
            HostIssue::new(
                IssueKind::FailedAlert,
                path,
                Impact::Risk,
                text,
                "fix the agent, which runs as hacluster; then run 'systole verify --alerts'",
            )
        });
        let restarts = looping(&self.restarts, now()).map(|count| {
            let text = format!("the daemon keeps restarting ({count} recent restarts)");
            HostIssue::new(
                IssueKind::Daemon,
                "",
                Impact::Risk,
                text,
                "look for the cause in 'journalctl -u pacemaker -u systole'",
            )
        });
        alerts.chain(restarts).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// `steps`: time, action, exit code and duration in seconds. Monitors recur.
    fn after(steps: &[(i64, &str, i32, u64)]) -> Resource {
        let mut it = Resource::default();
        for &(at, action, code, took) in steps {
            let run = Run {
                agent: "ocf:a:b".parse().unwrap(),
                action: action.to_owned(),
                resource: "r".to_owned(),
                parameters: BTreeMap::new(),
                timeout: Duration::from_secs(10),
                interval: Duration::from_secs(if action == "monitor" { 5 } else { 0 }),
                spare_group: false,
            };
            it.observe(
                &run,
                &Outcome { executed: Duration::from_secs(took), ..Outcome::plain(Status::Done, code, "") },
                at,
            );
        }
        it
    }

    fn kinds(it: &Resource, now: i64) -> Vec<String> {
        it.issues("r", now).into_iter().map(|it| it.kind).collect()
    }

    #[test]
    fn three_crashes_are_a_loop_until_the_service_stays_up() {
        let crash =
            |at| [(at, "start", 0, 0), (at, "monitor", 7, 0), (at, "monitor", 7, 0), (at, "stop", 0, 0)];
        let it = after(&[crash(0), crash(60), crash(120)].concat());
        assert_eq!([kinds(&it, 300), kinds(&it, 301)], [vec!["restart-loop"], vec![]]);
        assert!(kinds(&after(&[crash(0), crash(60)].concat()), 60).is_empty());
        assert!(kinds(&after(&[crash(0), crash(1000), crash(1001)].concat()), 1001).is_empty());
    }

    #[test]
    fn a_failed_start_stays_until_a_start_or_a_repair() {
        let failed = [(0, "start", 1, 0), (1, "stop", 0, 0)];
        assert!(kinds(&after(&[&failed[..], &[(2, "start", 0, 0)]].concat()), 2).is_empty());
        let mut past = Past { resources: [("r".to_owned(), after(&failed))].into(), ..Past::default() };
        let state = tempfile::tempdir().unwrap();
        for (fingerprint, left) in [("a", 1), ("a", 1), ("b", 0)] {
            past.compare(&[checks::Checked {
                id: "r".to_owned(),
                fingerprint: fingerprint.to_owned(),
                ..Default::default()
            }]);
            Past::write(state.path(), &past.text()).unwrap();
            past = Past::read(state.path());
            assert_eq!(kinds(&past.resources["r"], 9).len(), left);
        }
    }

    #[test]
    fn a_cleanup_restarts_the_count_and_clears_the_failed_start_that_it_names() {
        let after_cleanup = |resource: Option<&str>, at_ms| {
            let failed = after(&[0, 1, 2].map(|at| (at, "start", 1, 0)));
            let mut past = Past { resources: [("r".to_owned(), failed)].into(), ..Past::default() };
            past.clean_up(&Cleanup { resources: resource.map(|it| vec![it.to_owned()]), node: None, at_ms });
            kinds(&past.resources["r"], 3).join(" ")
        };
        assert_eq!([Some("r"), None].map(|it| after_cleanup(it, i64::MAX)), ["", "failed-start"]);
        assert_eq!(after_cleanup(Some("other"), i64::MAX), "failed-start restart-loop");
        assert_eq!(after_cleanup(Some("r"), 1000), "failed-start", "the last failure came later");
    }

    #[test]
    fn a_start_vouches_only_for_the_files_that_it_has_read() {
        let changed = |rounds: &[(&str, i64)]| {
            let mut it = after(&[(0, "start", 0, 0), (1, "stop", 0, 0)]);
            rounds.iter().for_each(|(digest, changed_ms)| it.note_files(&(*digest).to_owned(), *changed_ms));
            it.files_changed()
        };
        assert!(!changed(&[("a", 0)]));
        assert!(changed(&[("a", i64::MAX)]), "they were changed before the first checks");
        assert!(changed(&[("a", 0), ("b", 0)]));
        assert!(!changed(&[("a", 0), ("b", i64::MAX), ("a", i64::MAX)]), "the change was undone");
    }

    #[test]
    fn a_renewed_certificate_is_not_a_change_of_the_configuration_even_after_a_restart() {
        let ran = after(&[(0, "start", 0, 0), (1, "stop", 0, 0)]);
        let mut past = Past { resources: [("r".to_owned(), ran)].into(), ..Past::default() };
        for (files, settings, expected) in [("a", "x", None), ("b", "x", Some(false)), ("c", "y", Some(true))]
        {
            past.compare(&[checks::Checked {
                id: "r".to_owned(),
                configuration: Some((files.to_owned(), 0)),
                settings: settings.to_owned(),
                ..Default::default()
            }]);
            assert_eq!(past.resources["r"].config_changed(), expected, "{files}");
            let stored = serde_json::from_str(&past.text()).unwrap();
            past = Past::default();
            past.inherit(stored);
        }
    }

    #[test]
    fn one_slow_monitor_is_no_finding() {
        let runs = |times: &[u64]| after(&Vec::from_iter(times.iter().map(|took| (0, "monitor", 0, *took))));
        assert!(kinds(&runs(&[1, 9, 1, 9, 1]), 0).is_empty());
        assert_eq!(kinds(&runs(&[8, 8, 1, 8]), 0), ["slow-monitor"]);
    }

    #[test]
    fn restarts_of_an_earlier_boot_are_forgotten() {
        let mut stored = Past::default();
        (0..LOOP).for_each(|_| stored.note_restart());
        for (boot, issues) in [(boot_id(), 1), ("another", 0)] {
            let mut past = Past::default();
            past.inherit(Past { boot: boot.to_owned(), ..stored.clone() });
            assert_eq!(past.host_issues().len(), issues);
        }
    }

    #[test]
    fn format_1_is_read() {
        let state = tempfile::tempdir().unwrap();
        let text = r#"{"format":1,"resources":{"r":{"last_ran":5,"failures":{"start":{"at":9,"reason":"x","fingerprint":null}}}}}"#;
        std::fs::write(state.path().join(FILE), text).unwrap();
        assert_eq!(kinds(&Past::read(state.path()).resources["r"], 9), ["failed-start"]);
    }
}
