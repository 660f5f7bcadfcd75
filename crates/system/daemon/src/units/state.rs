//! What the service checks have found about the copies on this host. The next daemon of the same boot reads it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

use api::{HostIssue, Impact, IssueKind};
use serde::{Deserialize, Serialize};

use super::client::Failure;
use super::hang::Hang;
use crate::agent_runs::lock;

const FILE: &str = "service-checks-1.json";

/// So many failures in a row are a failed monitor.
const FAILURES: u32 = 3;

/// Of one copy, from its start to its stop. The results of a check are in the state of the unit whose monitor runs it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct State {
    /// A recurring monitor has found it active.
    pub is_monitored: bool,
    /// The check that the other fields are about.
    pub check: String,
    /// Until then, a failure may be the fault of the check.
    pub has_passed: bool,
    failures: u32,
    last: Option<Failure>,
    /// The grace period for its stop, if it hangs.
    pub kill_after: Option<Duration>,
    /// The other resources of the service that were not running when the results were found.
    pub missing: Vec<String>,
    /// The service that it belongs to was found hung. That is known until it passes its check, or is shown to have ended.
    pub hang: Option<Hang>,
}

impl State {
    /// Forgets the results, which say nothing about another check.
    pub fn reset(&mut self, check: &str) {
        let (is_monitored, hang) = (self.is_monitored, self.hang.take());
        *self = State { is_monitored, hang, check: check.to_owned(), ..State::default() };
    }

    /// The last result, if the monitor has failed because of it.
    pub fn failure(&self) -> Option<&Failure> {
        self.last.as_ref().filter(|_| self.has_failed())
    }

    pub fn note(&mut self, check: &str, result: &Result<(), Failure>, grace: Duration) {
        if self.check != check {
            self.reset(check);
        }
        self.has_passed |= result.is_ok();
        self.failures = match result {
            Ok(()) | Err(Failure::Unusable(_)) => 0,
            Err(_) => FAILURES.min(self.failures + 1),
        };
        self.last = result.clone().err();
        self.kill_after =
            (self.has_failed() && matches!(result, Err(Failure::Unanswered(_)))).then_some(grace);
    }

    pub fn has_failed(&self) -> bool {
        self.has_passed && self.failures == FAILURES
    }

    pub fn issue(&self, id: &str, check: &str) -> Option<HostIssue> {
        let command = format!("'systole service check {id} CHECK'");
        match self.last.as_ref().filter(|_| self.check == check)? {
            Failure::Unusable(reason) => {
                let text = format!("the service check of {id} cannot run ({reason})");
                Some(HostIssue::new(
                    IssueKind::CheckUnusable,
                    "",
                    Impact::Risk,
                    text,
                    format!("fix that, or change it with {command}"),
                ))
            }
            _ if self.has_passed && !self.has_failed() => None,
            failure => {
                let kept = if self.has_passed { "" } else { ", and is kept running" };
                let text = format!("{id} fails its check {} ({failure}){kept}", api::mask_urls(check));
                let fix = format!("repair the service, or correct the check with {command}");
                Some(HostIssue::new(IssueKind::Check, "", Impact::Outage, text, fix))
            }
        }
    }
}

/// By the id of the primitive.
pub(super) struct States {
    file: PathBuf,
    all: Mutex<BTreeMap<String, State>>,
}

impl States {
    pub fn open(directory: &Path) -> States {
        let file = directory.join(FILE);
        let stored = std::fs::read(&file).ok().and_then(|it| serde_json::from_slice(&it).ok());
        States { file, all: Mutex::new(stored.unwrap_or_default()) }
    }

    pub fn get(&self, id: &str) -> State {
        lock(&self.all).get(id).cloned().unwrap_or_default()
    }

    pub fn change(&self, id: &str, change: impl FnOnce(&mut State)) {
        let mut all = lock(&self.all);
        let before = all.remove(id).unwrap_or_default();
        let mut state = before.clone();
        change(&mut state);
        let is_stored = |it: &State| !it.check.is_empty() || it.hang.is_some();
        let has_changed = state != before && (is_stored(&state) || is_stored(&before));
        all.extend((state != State::default()).then(|| (id.to_owned(), state)));
        if has_changed {
            // without the file, the next daemon waits for the check to pass again
            let _ = std::fs::write(&self.file, serde_json::to_vec(&*all).unwrap_or_default());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a result: passed, rejected, timed out, unusable. A capital one is of another check.
    fn after(results: &str) -> (bool, bool) {
        let directory = tempfile::tempdir().unwrap();
        for letter in results.chars() {
            let result = match letter.to_ascii_lowercase() {
                'p' => Ok(()),
                'r' => Err(Failure::Rejected(String::new())),
                't' => Err(Failure::Unanswered(String::new())),
                _ => Err(Failure::Unusable(String::new())),
            };
            let check = if letter.is_lowercase() { "a" } else { "b" };
            States::open(directory.path()).change("r", |it| it.note(check, &result, Duration::ZERO));
        }
        let state = States::open(directory.path()).get("r");
        (state.has_failed(), state.kill_after.is_some())
    }

    #[test]
    fn a_hang_that_release_0_6_0_has_stored_is_read() {
        let directory = tempfile::tempdir().unwrap();
        let stored = r#"{"r":{"is_monitored":true,"check":"a","has_passed":true,"failures":3,
            "last":{"Unanswered":"no answer"},"kill_after":{"secs":3,"nanos":0}}}"#;
        std::fs::write(directory.path().join(FILE), stored).unwrap();
        let state = States::open(directory.path()).get("r");
        assert_eq!((state.has_failed(), state.kill_after), (true, Some(Duration::from_secs(3))));
    }

    #[test]
    fn the_next_daemon_knows_the_hang_of_a_unit_without_a_check_of_its_own() {
        let directory = tempfile::tempdir().unwrap();
        States::open(directory.path()).change("r", |it| it.hang = Some(Hang::default()));
        assert!(States::open(directory.path()).get("r").hang.is_some());
    }

    #[test]
    fn only_a_check_that_has_passed_fails_a_copy_and_only_silence_kills_it() {
        assert_eq!(["pttt", "prrr", "ptttr"].map(after), [(true, true), (true, false), (true, false)]);
        for harmless in ["tttt", "ptt", "pttptt", "ptttp", "puuu", "pTTT"] {
            assert_eq!(after(harmless), (false, false), "{harmless}");
        }
    }
}
