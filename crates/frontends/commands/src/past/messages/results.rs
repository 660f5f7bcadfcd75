//! The results of operations, as each daemon and the CIB report them.

use view::incidents::record::{Failure, Operation, Outcome};
use xml::Element;

use super::Message;
use crate::past::pattern::{detail, part, parts};

/// Exit codes in words. The first name of a code is the one that is shown.
const CODES: [(&str, i32); 25] = [
    ("ok", 0),
    ("error", 1),
    ("unknown error", 1),
    ("error occurred", 1),
    ("invalid parameter", 2),
    ("unimplemented", 3),
    ("unimplemented feature", 3),
    ("insufficient privileges", 4),
    ("not installed", 5),
    ("not configured", 6),
    ("not running", 7),
    ("promoted", 8),
    ("master", 8),
    ("failed in promoted role", 9),
    ("promoted (failed)", 9),
    ("master (failed)", 9),
    ("degraded", 190),
    ("ocf_degraded", 190),
    ("service is active but might fail soon", 190),
    ("ocf_degraded_promoted", 191),
    ("ocf_degraded_master", 191),
    ("service is promoted but might fail soon", 191),
    ("timeout occurred", TIMEOUT),
    ("ocf_timeout", TIMEOUT),
    ("timed out", TIMEOUT),
];

const TIMEOUT: i32 = 198;

const ACTIONS: [&str; 9] =
    ["start", "stop", "monitor", "promote", "demote", "migrate_to", "migrate_from", "reload", "reload-agent"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::past) struct Key {
    pub resource: String,
    pub action: &'static str,
    pub interval_ms: Option<u64>,
}

impl Key {
    /// `None` for actions that say nothing about the resource, such as notifications.
    pub fn new(resource: &str, action: &str) -> Option<Key> {
        let interval_ms = (action != "monitor").then_some(0);
        let action =
            if action == "probe" { "monitor" } else { ACTIONS.into_iter().find(|it| *it == action)? };
        Some(Key { resource: cib::base_name(resource).into(), action, interval_ms })
    }

    /// From `web_monitor_10000`.
    pub fn parse(text: &str) -> Option<Key> {
        let (rest, interval) = text.rsplit_once('_')?;
        let key = ACTIONS.iter().find_map(|it| Key::new(rest.strip_suffix(it)?.strip_suffix('_')?, it))?;
        Some(Key { interval_ms: Some(super::milliseconds(interval)?), ..key })
    }

    fn is_probe(&self) -> bool {
        self.action == "monitor" && self.interval_ms == Some(0)
    }

    pub fn operation(self, node: &str, outcome: Outcome) -> Operation {
        let Key { resource, action, interval_ms } = self;
        Operation { resource, node: node.into(), action: action.into(), interval_ms, began_ms: None, outcome }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::past) enum Witness {
    /// Of the node that ran it. It reports each result once.
    Controller,
    Executor,
    Dc,
    FailCount,
    /// It repeats a failure in each run, until that is cleaned up.
    Scheduler,
    History,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::past) struct Reported {
    pub witness: Witness,
    /// An empty node is the host that wrote the line.
    pub operation: Operation,
    pub call: Option<u32>,
    /// When it failed, in the scheduler's words.
    pub date: Option<Box<str>>,
}

impl Reported {
    pub fn new(witness: Witness, operation: Operation, call: Option<u32>) -> Reported {
        Reported { witness, operation, call, date: None }
    }

    /// A controller that is shutting down answers a probe without running it.
    pub fn was_not_run(&self) -> bool {
        self.operation.action == "monitor"
            && matches!(&self.operation.outcome, Outcome::Failed(it) if it.reason == "No executor connection")
    }

    /// The scheduler's line is news if the failure that it names has the day and time of the line itself.
    pub fn note_date(&mut self, line: &str) {
        let is_now = || {
            let mut words = line.rsplit_once(" at ")?.1.split_whitespace().skip(1);
            let (day, (head, rest)) = (words.next()?, line.split_once(words.next()?)?);
            let own = head.rsplit(|it: char| !it.is_ascii_digit()).find(|it| !it.is_empty())?;
            Some(rest.contains(" at ") && own.trim_start_matches('0') == day)
        };
        if self.witness != Witness::Scheduler {
            return;
        }
        let date = super::split(line).0.rsplit_once(" at ").map(|it| Vec::from_iter(it.1.split_whitespace()));
        self.date = date
            .filter(|it| matches!(it[..], [_, _, time, _] if time.contains(':')))
            .map(|it| it.join(" ").into());
        if is_now() == Some(true) {
            self.witness = Witness::Dc;
        }
    }

    pub fn has_failed(&self) -> bool {
        matches!(self.operation.outcome, Outcome::Failed(_))
    }
}

/// Whether a reason only names an exit code.
pub(in crate::past) fn is_generic(reason: &str) -> bool {
    reason.is_empty() || CODES.iter().any(|it| it.0 == reason)
}

fn message(witness: Witness, operation: Operation, details: &str) -> Message {
    let call = detail(details, "call").or(detail(details, "call-id")).and_then(|it| it.parse().ok());
    Message::Result(Box::new(Reported::new(witness, operation, call)))
}

/// A node's own line. It does not say which result was expected.
pub(super) fn own(key: Key, node: &str, words: &str, details: &str) -> Option<Message> {
    let key = detail(details, "key").and_then(Key::parse).unwrap_or(key);
    match &*words.split(' ').next()?.to_lowercase() {
        "cancelled" => return Some(Message::Cancelled(key)),
        "pending" | "" => return None,
        _ => {}
    }
    let result = decode(words, details);
    let outcome = usual(&key, result.exit_code).unwrap_or(Outcome::Failed(result));
    Some(message(Witness::Controller, key.operation(node, outcome), details))
}

pub(super) fn confirmed(key: &str, node: &str, words: &str, details: &str) -> Option<Message> {
    let key = Key::parse(key)?;
    let outcome = usual(&key, decode(words, details).exit_code)?;
    Some(message(Witness::Dc, key.operation(node, outcome), details))
}

/// A probe that finds its resource running is unexpected too, but has not failed.
pub(super) fn unexpected(
    witness: Witness,
    key: Key,
    node: &str,
    words: &str,
    details: &str,
) -> Option<Message> {
    let result = decode(words, details);
    let outcome = usual(&key, result.exit_code).filter(|_| key.is_probe()).unwrap_or(Outcome::Failed(result));
    Some(message(witness, key.operation(node, outcome), details))
}

pub(super) fn timed_out(key: &str, limit: &str) -> Option<Message> {
    let failure = Failure { has_timed_out: true, timeout_ms: duration(limit), ..Failure::default() };
    Some(message(Witness::Executor, Key::parse(key)?.operation("", Outcome::Failed(failure)), ""))
}

/// From a rise of `fail-count-web#monitor_10000`, which every node logs.
pub(in crate::past) fn counted(node: &str, name: &str, value: &str) -> Option<Reported> {
    let [resource, operation, ..] = parts("fail-count-%#%", name).filter(|_| !matches!(value, "" | "0"))?;
    let operation =
        Key::parse(&format!("{resource}_{operation}"))?.operation(node, Outcome::Failed(Failure::default()));
    Some(Reported::new(Witness::FailCount, operation, None))
}

/// From an entry of the CIB's resource history.
pub(in crate::past) fn recorded(entry: Element<'_>, node: &str, resource: &str) -> Option<Reported> {
    let text = |name| entry.attr(name).unwrap_or_default();
    let interval_ms = super::milliseconds(text("interval")).or(Some(0));
    let key = Key { interval_ms, ..Key::new(resource, text("operation"))? };
    let code = match text("op-status") {
        // pending or cancelled
        "-1" | "1" => return None,
        "2" => Some(TIMEOUT),
        _ => text("rc-code").parse().ok(),
    };
    let is_expected = text("transition-key").split(':').nth(2).unwrap_or("0") == text("rc-code");
    let outcome = match usual(&key, code) {
        Some(outcome) if is_expected || key.is_probe() || matches!(code, Some(190 | 191)) => outcome,
        None if is_expected && code == Some(7) => Outcome::FoundStopped,
        _ => Outcome::Failed(failure(code, text("exit-reason"))),
    };
    Some(Reported::new(Witness::History, key.operation(node, outcome), text("call-id").parse().ok()))
}

/// `None` if the exit code is a failure.
fn usual(key: &Key, code: Option<i32>) -> Option<Outcome> {
    match code? {
        0 | 190 => Some(Outcome::Ok),
        8 | 191 if key.action == "monitor" => Some(Outcome::FoundPromoted),
        // a probe that lacks its program only shows that the resource is not running
        2 | 5 | 7 if key.is_probe() => Some(Outcome::FoundStopped),
        _ => None,
    }
}

/// `error (no licence)`, `7 (not running)`, `unknown error (1)` or `Timed Out after 20s`, taken as a failure.
fn decode(words: &str, details: &str) -> Failure {
    let is_named = |name: &str| words.get(..name.len()).is_some_and(|it| it.eq_ignore_ascii_case(name));
    let result = match CODES.iter().filter(|it| is_named(it.0)).max_by_key(|it| it.0.len()) {
        Some((name, code)) => {
            let reason = words[name.len()..].split_once('(').and_then(|it| it.1.strip_suffix(')'));
            failure(Some(*code), reason.filter(|it| it.parse::<i32>().is_err()).unwrap_or_default())
        }
        None => match part("%", words).and_then(|it| it.parse().ok()) {
            Some(code) => failure(Some(code), ""),
            None => failure(detail(details, "rc").and_then(|it| it.parse().ok()), words),
        },
    };
    let limit =
        parts("Timed % after %", words).map(|it| it[1]).or(detail(details, "timeout")).and_then(duration);
    Failure { timeout_ms: limit.or(result.timeout_ms), ..result }
}

fn failure(code: Option<i32>, reason: &str) -> Failure {
    let limit = parts("*did not complete within %", reason);
    if code == Some(TIMEOUT) || limit.is_some() {
        return Failure {
            has_timed_out: true,
            timeout_ms: limit.and_then(|it| duration(it[1])),
            ..Failure::default()
        };
    }
    let reason = match (reason, code) {
        ("", Some(0)) => "running, but not in the expected role".to_owned(),
        ("", Some(code)) => CODES
            .iter()
            .find(|it| it.1 == code)
            .map_or_else(|| format!("exit code {code}"), |it| it.0.to_owned()),
        _ => reason.to_owned(),
    };
    Failure { exit_code: code, reason, was_promoted: code == Some(9), ..Failure::default() }
}

/// Milliseconds of `1m30s` or `20000ms`.
fn duration(text: &str) -> Option<u64> {
    u32::try_from(text.parse::<jiff::SignedDuration>().ok()?.as_millis()).ok().map(u64::from)
}
