//! What `status` and the metrics say about the services of an idle cluster.

use serde_json::Value;

use crate::{Check, Fault, Grader, Kind, Service, Span, items, text};

/// The metric whose label names a service.
const SERVICE_UP: &str = "systole_service_up{service=\"";

impl Grader<'_> {
    /// `status`: the output of `systole status --json` on a node at this time.
    pub fn status(&mut self, node: &str, time: u64, status: &Value) {
        if !self.has_answer(node, "status", &status["services"]) {
            return;
        }
        self.grades.unknown += usize::from(status["level"] == "unknown");
        for said in items(&status["services"]) {
            let Some(service) = self.truth.service(text(&said["id"])) else { continue };
            let state = text(&said["state"]);
            if said["monitored"] == false {
                self.grades.unknown += 1;
            } else if state == "up" || status["level"] == "ok" && state != "disabled" {
                let fault = self.lacks_copy(service, time).or_else(|| self.lacks_answers(service, time));
                let fault = fault.or_else(|| runs_twice(service, time));
                self.judge_up(node, "status", service, fault);
            } else if state == "degraded" {
                self.judge_up(node, "status", service, self.lacks_copy(service, time));
            }
        }
        self.warnings(node, time, status);
    }

    /// `metrics`: the output of `systole metrics`. A degraded service counts as up there.
    pub fn metrics(&mut self, node: &str, time: u64, metrics: &str) {
        let has_problems =
            metrics.lines().any(|it| it.starts_with("systole_problems ") && !it.ends_with(" 0"));
        let up = metrics.lines().filter_map(|it| it.strip_prefix(SERVICE_UP)?.strip_suffix("\"} 1"));
        let is_monitored =
            |id: &&str| !metrics.contains(&format!("systole_service_monitored{{service=\"{id}\"}} 0"));
        for service in up.filter(is_monitored).filter_map(|id| self.truth.service(id)) {
            let twice = runs_twice(service, time).filter(|_| !has_problems);
            self.judge_up(node, "the metrics", service, self.lacks_copy(service, time).or(twice));
        }
    }

    /// `before`: the status on a node before a single fault. At `time`, the cluster is idle again, and the fault is not repaired.
    pub fn failover(&mut self, node: &str, before: &Value, time: u64) {
        for said in items(&before["services"]).iter().filter(|it| it["failover"]["state"] == "ready") {
            let Some(service) = self.truth.service(text(&said["id"])) else { continue };
            let is_served = service.hosts_at(time).iter().any(|host| self.truth.has_clients(host, time));
            let fault = (!is_served).then(|| {
                format!("status on {node} said that {} can fail over, and one fault left it down", service.id)
            });
            self.grades.judge(Check::FalseFailover, fault);
        }
    }

    /// Whether a command has printed this array. A node of an idle cluster must answer.
    pub(crate) fn has_answer(&mut self, node: &str, command: &str, array: &Value) -> bool {
        let fault = (!array.is_array()).then(|| format!("{command} on {node} gave no answer"));
        self.grades.judge(Check::NoAnswer, fault);
        array.is_array()
    }

    fn judge_up(&mut self, node: &str, source: &str, service: &Service, fault: Option<&str>) {
        let fault = fault.map(|it| format!("{source} on {node} showed {} as up, but {it}", service.id));
        self.grades.judge(Check::FalseUp, fault);
    }

    /// The time before `time` in which the cluster should have noticed a failure.
    fn time_to_notice(&self, service: &Service, time: u64) -> Option<Span> {
        let delay = service.noticed_within?.saturating_add(self.tolerance.timing);
        Some(Span::new(time.checked_sub(delay)?, time))
    }

    fn lacks_copy(&self, service: &Service, time: u64) -> Option<&'static str> {
        let window = self.time_to_notice(service, time)?;
        (service.down(window) == [window]).then_some("it ran nowhere")
    }

    fn lacks_answers(&self, service: &Service, time: u64) -> Option<&'static str> {
        let window = self.time_to_notice(service, time)?;
        let family = || self.truth.services.iter().filter(|it| it.family == service.family);
        let hangs = self
            .truth
            .faults_at(time)
            .find(|it| it.kind == Kind::HungService && self.truth.is_of_family(it, service));
        // the client needs the whole family, and a way to its host
        let is_unseen = |it: &Fault| {
            it.service.as_ref() != Some(&service.id)
                || !service.sees_hangs
                || window.from < it.span.from + service.hang_timeout
        };
        let is_excused = hangs.is_some_and(is_unseen)
            || family().any(|it| !it.down(window).is_empty())
            || self
                .truth
                .faults
                .iter()
                .any(|it| matches!(it.kind, Kind::Split | Kind::Freeze) && it.span.overlaps(window));
        (!is_excused && window.without(service.unserved.iter().copied()).is_empty())
            .then_some("its client got no answer")
    }
}

fn runs_twice(service: &Service, time: u64) -> Option<&'static str> {
    (service.hosts_at(time).len() > service.limit).then_some("it ran twice")
}
