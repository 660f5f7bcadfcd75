//! The assessment in one word and in one line.

use std::collections::{BTreeMap, BTreeSet};

use super::{Finding, Health, Service};
use crate::why::{Cause, ClusterWait, Complaint, Obstacle, Readiness, Shortcoming};

/// How many names or causes a line lists.
const LISTED: usize = 3;

/// The state of the whole cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Every enabled service is up and could fail over.
    Ok,
    /// They are up, but it is unknown whether all could fail over.
    Unknown,
    /// A host has found a risk; or a service cannot fail over, is starting, or is down because its nodes were taken out of service.
    Warning,
    Problem,
}

impl Level {
    pub fn name(self) -> &'static str {
        match self {
            Level::Ok => "ok",
            Level::Unknown => "unknown",
            Level::Warning => "warning",
            Level::Problem => "problem",
        }
    }
}

impl Health {
    pub fn problem_count(&self) -> usize {
        self.problems.len() + self.facts.complaints.len()
    }

    /// A service has too many copies, or a problem keeps one down.
    pub fn is_critical(&self) -> bool {
        let is_down = |id: &String| self.service(id).is_some_and(Service::is_down);
        self.services.iter().any(|it| it.excess.is_some())
            || self.problems.iter().any(|it| it.cause.is_second_copy() || it.resources.iter().any(is_down))
    }

    pub fn level(&self) -> Level {
        match self.can_fail_over() {
            _ if self.problem_count() > 0 => Level::Problem,
            _ if self.services.iter().any(Service::is_down) || !self.risks.is_empty() => Level::Warning,
            Some(false) => Level::Warning,
            None => Level::Unknown,
            Some(true) => Level::Ok,
        }
    }

    /// Whether every running service could; `None` if that is unknown.
    pub fn can_fail_over(&self) -> Option<bool> {
        if self.failover_blocked.is_empty() {
            (self.failover_unknown.is_empty() && self.facts.stale.is_none()).then_some(true)
        } else {
            Some(false)
        }
    }

    /// Whether its texts would name who set something.
    pub fn wants_authors(&self) -> bool {
        self.problems.iter().chain(&self.wished).any(|finding| finding.cause.set_by().is_some())
    }

    /// The first line of `systole status`.
    pub fn verdict(&self) -> String {
        let down = self.names(Service::is_down);
        let blocked = self.names(|it| matches!(it.failover, Readiness::Blocked(_)));
        let causes = |all: &[Finding]| abridged(all.iter().map(|it| self.short(&it.cause)), "; ");
        let wished =
            abridged(self.wished.iter().chain(&self.pending).map(|it| self.with_resources(it)), "; ");
        let clause =
            |title: &str, text: &str| if text.is_empty() { String::new() } else { format!("{title}{text}") };
        let fencing = if self.is_fencing_off { ", but fencing is disabled" } else { "" };
        let line = match self.level() {
            Level::Problem if self.facts.stale.is_some() => {
                self.problem_line() + ". The state of services and nodes is unknown"
            }
            Level::Problem => {
                self.problem_line() + &clause(". Down: ", &down) + &clause(". Cannot fail over: ", &blocked)
            }
            _ if self.wished.iter().any(|it| it.cause.is_maintenance()) => {
                format!("Maintenance is on: {wished}{}", clause(". Down: ", &down))
            }
            Level::Warning if !down.is_empty() => format!("Warning: {wished}. Down: {down}"),
            Level::Warning if blocked.is_empty() => {
                format!("Warning: {}", abridged(self.risks.iter().map(|it| self.with_resources(it)), "; "))
            }
            Level::Warning => {
                format!("Warning: {blocked} cannot fail over: {}", causes(&self.failover_blocked))
            }
            Level::Unknown => {
                format!(
                    "Services are up{fencing}; failover is not verified: {}{}",
                    causes(&self.failover_unknown),
                    clause("; ", &wished)
                )
            }
            Level::Ok => {
                let services = match self.services.iter().any(|it| it.failover == Readiness::Ready) {
                    true if self.hosts.is_none() => {
                        ", services are up and can fail over (hosts were not checked)"
                    }
                    true => ", services are up and can fail over",
                    false if self.services.iter().any(Service::is_up) => ", services are up",
                    false => "",
                };
                let bound = self.names(|it| it.is_up() && it.bound_to.is_some());
                format!(
                    "OK: {} of {} nodes online{services}{fencing}{}{}",
                    self.nodes.0,
                    self.nodes.1,
                    clause("; ", &wished),
                    clause("; bound to one host: ", &bound)
                )
            }
        };
        let is_general = |it: &&ClusterWait| !it.needs_administrator && it.resources.is_empty();
        let general = self.other_waits().filter(is_general).map(|it| it.text.clone());
        let waits =
            abridged(general.chain(self.waits.iter().map(|(name, wait)| format!("{name} for {wait}"))), "; ");
        crate::plain::plain(&(line + &clause(". Waiting: ", &waits))).into_owned()
    }

    /// What administrators have asked for, a few words each.
    pub fn overrides(&self) -> Vec<String> {
        let words = |it: &Finding| match &it.cause {
            Cause::TargetRole { on, .. } => {
                // a single member is enabled again by its own id
                let name = self.name(on);
                let is_partly_up = self.services.iter().any(|it| it.is_up() && self.name(&it.id) == name);
                format!("{} {}", if is_partly_up { on } else { name }, self.short(&it.cause))
            }
            cause => self.short(cause),
        };
        self.wished.iter().map(words).collect()
    }

    fn problem_line(&self) -> String {
        let findings = self.problems.iter().map(|it| self.with_resources(it));
        let all = abridged(findings.chain(self.facts.complaints.iter().map(Complaint::short)), "; ");
        match self.problem_count() {
            1 => format!("1 problem: {all}"),
            count => format!("{count} problems: {all}"),
        }
    }

    /// A few words for each resource that falls short, by id with instance number.
    pub fn notes(&self) -> BTreeMap<String, String> {
        let note = |it: &Shortcoming| {
            let text = |it: &Obstacle| self.with_author(it.short(), &it.cause);
            let texts: BTreeSet<String> = it.obstacles.iter().map(text).collect();
            (it.id.clone(), Vec::from_iter(texts).join(", "))
        };
        self.shortcomings.values().map(note).collect()
    }

    fn names(&self, is_wanted: fn(&Service) -> bool) -> String {
        abridged(self.services.iter().filter(|it| is_wanted(it)).map(|it| it.id.clone()), ", ")
    }

    fn short(&self, cause: &Cause) -> String {
        self.with_author(cause.short(), cause)
    }

    /// `disabled by alice, Tue 14:02`.
    fn with_author(&self, text: String, cause: &Cause) -> String {
        match self.facts.author(cause) {
            Some(author) => format!("{text} by {author}"),
            None => text,
        }
    }

    fn with_resources(&self, it: &Finding) -> String {
        match it.resources.is_empty() {
            true => self.short(&it.cause),
            false => format!("{} ({})", self.short(&it.cause), it.names()),
        }
    }
}

impl Finding {
    /// The first few of its resources.
    pub fn names(&self) -> String {
        abridged(self.resources.iter().cloned(), ", ")
    }
}

/// The first few, and how many more there are.
pub fn abridged(mut all: impl Iterator<Item = String>, separator: &str) -> String {
    let first = all.by_ref().take(LISTED).collect::<Vec<_>>().join(separator);
    match all.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
