//! One move of the test, and the way back if it fails.
//!
//! All constraints are temporary ones, as those of `service move`, so the DC removes them even if the command is killed.

use std::time::{Duration, Instant};

use api::events::Data;
use change::moves::{Way, remove};
use client::Client;
use commands::outlook::Outlook;
use commands::watch::{Snapshot, Watch};
use commands::{Problem, clock, exit, plain};
use view::health::untried::FALLBACK_SCORE;
use view::status::Failure;

use super::route::Route;
use crate::signals;

/// How long the service has to keep running. A unit of `Type=simple` has started before it reads its configuration.
const STAY: Duration = Duration::from_secs(2);

/// How often the way back is tried. A cleanup can let the service start on the bad node again.
const RETURNS: usize = 3;

/// How long the log lines of a failed unit are waited for.
const LOG_WAIT: Duration = Duration::from_secs(3);

pub(super) enum Outcome {
    /// The outage lasts from the request of the move to the end of the last start, which waits for the service check.
    Arrived { outage: Duration },
    /// `host`: where the service runs now. It has an `outage` if it is back where it was.
    Failed { reasons: Vec<String>, host: Option<String>, outage: Option<Duration> },
}

struct Move<'a> {
    route: &'a Route,
    from: &'a str,
    to: &'a str,
    /// The failures in the status before the move, and those since.
    earlier: Vec<Failure>,
    failures: Vec<Failure>,
    failed_check: Option<String>,
    /// The ids of those that this move has written.
    constraints: Vec<String>,
    /// Since when the service runs on `to`; after a failure, on `from`.
    up_since: Option<Instant>,
    has_noted_signal: bool,
}

fn failures_of(now: &Snapshot) -> Vec<Failure> {
    Outlook::of_cib(&now.cib).status.failures.into_iter().filter(|it| !it.masked_probe).collect()
}

fn resource_of(failure: &Failure) -> &str {
    cib::base_name(failure.resource.as_deref().unwrap_or_default())
}

/// # Errors
/// The service is not on `from`, a wait has timed out, or the cluster has refused a request.
pub(super) fn make(watch: &mut Watch<'_>, route: &Route, from: &str, to: &str) -> Result<Outcome, Problem> {
    let (before, name) = (watch.idle()?, &route.name);
    if route.host(&before).as_deref() != Some(from) {
        let text = format!("{name} has left {from} during the test: 'systole why {name}' shows why");
        return Err(Problem::new(exit::ERROR, text));
    }
    let mut step = Move {
        route,
        from,
        to,
        earlier: failures_of(&before),
        failures: Vec::new(),
        failed_check: None,
        constraints: Vec::new(),
        up_since: None,
        has_noted_signal: false,
    };
    let outcome = step.run(watch, before.live.last_event);
    if outcome.is_err() {
        // if this fails too, the DC removes them
        let _ = step.replace_constraints(watch, &[]);
    }
    outcome
}

impl Move<'_> {
    fn run(&mut self, watch: &mut Watch<'_>, last_event: u64) -> Result<Outcome, Problem> {
        let (route, from, to) = (self.route, self.from, self.to);
        self.replace_constraints(
            watch,
            &[(Way::Prefer, to, None), (Way::Prefer, from, Some(FALLBACK_SCORE))],
        )?;
        let began = Instant::now();
        let mut now = self.wait(watch, |step| !step.has_failed())?;
        if !self.has_failed() && self.up_since.is_some() {
            clock::pause(STAY);
            now = self.wait(watch, |step| !step.has_failed())?;
        }
        if !self.has_failed() {
            let Some(arrived) = self.up_since else {
                // an administrator or the loss of a node has interfered, and the cluster's answer to that stands
                let reason =
                    format!("the cluster has not kept {0} on {to}: 'systole why {0}' shows why", route.name);
                return Ok(Outcome::Failed { reasons: vec![reason], host: route.host(&now), outage: None });
            };
            self.failed_check = route.failed_check(watch, to)?;
            if self.failed_check.is_none() {
                return Ok(Outcome::Arrived { outage: arrived - began });
            }
            self.up_since = None;
        }
        let now = self.go_back(watch)?;
        let outage = self.up_since.map(|it| it - began);
        Ok(Outcome::Failed { reasons: self.reasons(last_event), host: route.host(&now), outage })
    }

    fn has_failed(&self) -> bool {
        !self.failures.is_empty() || self.failed_check.is_some()
    }

    /// Each constraint has its kind, its node, and a score unless it is infinite.
    fn replace_constraints(
        &mut self,
        watch: &mut Watch<'_>,
        wanted: &[(Way, &str, Option<&str>)],
    ) -> Result<(), Problem> {
        self.constraints =
            watch.session.edit("systole", |configuration| -> Result<Vec<String>, Problem> {
                self.constraints.iter().for_each(|id| _ = remove(configuration, id));
                let mut ids = Vec::new();
                for (way, node, score) in wanted {
                    let id = self.route.wish(*way, node).write_temporary(configuration);
                    if let Some((constraint, score)) = configuration.by_id(&id).zip(*score) {
                        configuration.document.set_attribute(constraint, "score", score);
                    }
                    ids.push(id);
                }
                Ok(ids)
            })?;
        Ok(())
    }

    /// Waits until the cluster is idle and the DC has removed the constraints, but only while `goes_on` holds.
    fn wait(&mut self, watch: &mut Watch<'_>, goes_on: fn(&Self) -> bool) -> Result<Snapshot, Problem> {
        watch.until(|now| {
            self.observe(now);
            let is_steered = self.constraints.iter().any(|id| now.configuration.by_id(id).is_some());
            let awaited = now.activity().or_else(|| is_steered.then(|| "the end of the move".to_owned()));
            Ok(awaited.filter(|_| goes_on(self)))
        })
    }

    fn observe(&mut self, now: &Snapshot) {
        for failure in failures_of(now) {
            let is_new = !self.earlier.contains(&failure) && !self.failures.contains(&failure);
            if is_new && self.route.affected.contains(resource_of(&failure)) {
                self.failures.push(failure);
                self.up_since = None;
            }
        }
        let destination = if self.has_failed() { self.from } else { self.to };
        let is_there = self.route.host(now).as_deref() == Some(destination);
        self.up_since = is_there.then(|| self.up_since.unwrap_or_else(Instant::now));
        if signals::came() && !std::mem::replace(&mut self.has_noted_signal, true) {
            super::progress("The test ends after this move. Another Ctrl-C leaves the move to the cluster.");
            signals::release();
        }
    }

    /// Returns the service to `from`, and clears the failed starts of this move. Gives the idle cluster.
    fn go_back(&mut self, watch: &mut Watch<'_>) -> Result<Snapshot, Problem> {
        let (from, to) = (self.from, self.to);
        // after a failed stop there, for example, the cluster's own recovery must not be hindered
        let is_lost = |step: &Self| step.failures.iter().any(|it| it.node == from);
        for attempt in 0..RETURNS {
            if !is_lost(self) && (attempt == 0 || self.up_since.is_none()) {
                self.replace_constraints(watch, &[(Way::Prefer, from, None), (Way::Ban, to, None)])?;
            }
            let now = self.wait(watch, |_| true)?;
            let own = self.own_failed_starts(&now);
            if own.is_empty() {
                return Ok(now);
            }
            for resource in own {
                // with an action, the host keeps the failed start as a finding
                watch.session.client()?.operate(&api::Operation::Cleanup {
                    resource: Some(resource),
                    node: Some(to.to_owned()),
                    action: Some("start".to_owned()),
                    interval_ms: Some(0),
                })?;
            }
            if is_lost(self) {
                break;
            }
        }
        self.wait(watch, |_| true)
    }

    /// The resources whose start this move has made fail on `to`. There are none after a failed stop on that node: a cleanup
    /// erases a resource's whole history, and with it the knowledge that a copy may still run there.
    fn own_failed_starts(&self, now: &Snapshot) -> Vec<String> {
        let is = |failure: &Failure, task: &str| failure.node == self.to && failure.task == task;
        let present = failures_of(now);
        if !now.is_online(self.to) || present.iter().chain(&self.failures).any(|it| is(it, "stop")) {
            return Vec::new();
        }
        let had_failed = |id: &str| self.earlier.iter().any(|it| is(it, "start") && resource_of(it) == id);
        let own = present.iter().filter(|it| is(it, "start") && self.failures.contains(it));
        own.map(resource_of).filter(|id| !had_failed(id)).map(str::to_owned).collect()
    }

    /// Each failed operation once, with the words of its unit or agent.
    fn reasons(&self, last_event: u64) -> Vec<String> {
        let mut lines = Vec::from_iter(self.failed_check.clone());
        let mut seen = Vec::new();
        for failure in &self.failures {
            let (id, node, task) = (resource_of(failure), &failure.node, &failure.task);
            if seen.contains(&(id, node, task)) {
                continue;
            }
            let reason = failure.exit_reason.clone().filter(|it| !it.is_empty());
            let reason = reason.unwrap_or_else(|| format!("exit code {}", failure.rc));
            lines.push(format!("the {task} of {id} has failed on {node}: {}", plain(&reason)));
            if !seen.iter().any(|(known, place, _)| (*known, *place) == (id, node)) {
                lines.extend(logged(last_event, id, node).iter().map(|line| format!("  | {}", plain(line))));
            }
            if task == "stop" {
                lines.push(format!(
                    "The test never clears a failed stop: 'systole why {id}' shows what to do."
                ));
            }
            seen.push((id, node, task));
        }
        lines
    }
}

/// The unit's last log lines or the agent's error output, which the node has published after a failure. Only users who may
/// change the whole configuration get them.
fn logged(last_event: u64, id: &str, host: &str) -> Vec<String> {
    let query = api::EventQuery { after: Some(last_event), no_follow: true };
    let is_meant = |event: &api::Event| matches!(Data::of(event), Data::Evidence { resource, node } if cib::base_name(resource) == id && node == host);
    let began = Instant::now();
    loop {
        let events = Client::connect_once(Client::default_socket()).and_then(|it| it.events(&query));
        let found = events.into_iter().flatten().map_while(Result::ok).find(is_meant);
        if let Some(event) = found {
            // the first line is a title, unless it is the only one
            let lines = Vec::from_iter(event.message.lines().map(str::to_owned));
            return lines[usize::from(lines.len() > 1)..].to_vec();
        }
        if began.elapsed() > LOG_WAIT {
            return Vec::new();
        }
        clock::pause(LOG_WAIT / 10);
    }
}
