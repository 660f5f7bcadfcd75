//! Whether the cause of an incident is one of the injected faults.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{Check, Fault, Grader, Grades, Kind, items, mentions, text};

const UNKNOWN: &str = "cause is unknown";

impl Grader<'_> {
    pub(crate) fn count_outages(&mut self, incident: &Value) {
        let begins = items(&incident["outages"]).iter().filter_map(|it| it["began_ms"].as_u64());
        let count = begins.filter(|it| self.period.contains(*it)).count();
        self.grades.outages += count;
        self.grades.unexplained += if text(&incident["cause"]).contains(UNKNOWN) { count } else { 0 };
    }

    /// At most one outage in ten of a whole run has an unknown cause.
    pub fn unknown_causes(&mut self, run: &Grades) {
        let fault = (10 * run.unexplained > run.outages)
            .then(|| format!("{} of {} outages have an unknown cause", run.unexplained, run.outages));
        self.grades.judge(Check::UnknownCauses, fault);
    }

    /// Each fencing in the power switch's log is in an incident that is shown without `--all`.
    pub fn listed_fencings(&mut self, source: &str, incidents: &Value) {
        let period = self.period;
        let lines = items(&incidents["incidents"])
            .iter()
            .filter(|it| is_shown(it))
            .flat_map(|it| items(&it["steps"]).iter().chain([it]));
        let lines = lines.filter(|it| it["time_ms"].as_u64().is_some_and(|time| period.contains(time)));
        let lines = Vec::from_iter(lines.flat_map(|it| [text(&it["text"]), text(&it["cause"])]));
        for fencing in
            self.truth.faults.iter().filter(|it| it.kind == Kind::Fenced && period.contains(it.span.from))
        {
            let node = fencing.node.as_deref().unwrap_or_default();
            let fault = (!lines.iter().any(|it| it.contains("fenc") && mentions(it, node))).then(|| {
                format!(
                    "{node} was fenced {}; incidents on {source} omits that",
                    self.moment(fencing.span.from)
                )
            });
            self.grades.judge(Check::MissingFencing, fault);
        }
    }

    /// `answers`: by node of an idle cluster.
    pub fn same_incidents(&mut self, answers: &BTreeMap<String, Value>) {
        let story = |answer: &Value| {
            let shown = items(&answer["incidents"]).iter().filter(|it| is_shown(it));
            Vec::from_iter(shown.map(|it| ["time_ms", "cause", "outages"].map(|name| it[name].clone())))
        };
        for ((one, first), (other, second)) in answers.iter().zip(answers.iter().skip(1)) {
            let fault = (story(first) != story(second))
                .then(|| format!("{one} and {other} list different incidents"));
            self.grades.judge(Check::UnequalAnswers, fault);
        }
    }

    /// Judges an incident that the command shows without `--all`.
    pub(crate) fn cause(&mut self, node: &str, incident: &Value) {
        let (cause, time) = (text(&incident["cause"]), incident["time_ms"].as_u64().unwrap_or(0));
        if !is_shown(incident) || !self.period.contains(time) {
            return;
        }
        if cause.contains(UNKNOWN) {
            self.grades.unknown += 1;
            return;
        }
        let fault = (!self.is_injected(incident, cause, time) || self.blames_other_service(incident, cause))
            .then(|| format!("incidents on {node} gives the cause \"{cause}\" {}", self.moment(time)));
        self.grades.judge(Check::WrongCause, fault);
    }

    /// The failure of a service interrupts no other family, unless it leads to a fencing.
    fn blames_other_service(&self, incident: &Value, cause: &str) -> bool {
        let failed = Vec::from_iter(self.truth.services.iter().filter(|it| mentions(cause, &it.id)));
        let mut hit =
            items(&incident["outages"]).iter().filter_map(|it| self.truth.service(text(&it["service"])));
        incident["kind"] == "failure"
            && !failed.is_empty()
            && !self.faults_until(self.period.until).any(|it| it.kind == Kind::Fenced)
            && hit.any(|service| failed.iter().all(|it| it.family != service.family))
    }

    /// While there is no primary, the database's agent refuses to promote a replica that is behind. That can move its
    /// address, but is not why the primary is gone. Only the replica and the DC log the reason.
    fn is_refused_promotion(&self, incident: &Value, cause: &str, time: u64) -> bool {
        let mut named = self.truth.services.iter().filter(|it| mentions(cause, &it.id));
        (cause.contains("is the best candidate to promote") || cause.ends_with("(promote)"))
            && items(&incident["outages"]).iter().all(|it| !mentions(cause, text(&it["service"])))
            && named.any(|it| it.is_promotable && it.hosts_at(time).is_empty())
    }

    fn is_injected(&self, incident: &Value, cause: &str, time: u64) -> bool {
        let faults = Vec::from_iter(self.faults_until(time + self.tolerance.timing));
        let nodes = Vec::from_iter(self.truth.nodes.iter().filter(|it| mentions(cause, it)));
        let any = |fits: &dyn Fn(&Fault) -> bool| faults.iter().any(|it| fits(it));
        let on_each = |fits: &dyn Fn(Kind) -> bool| {
            nodes.iter().all(|node| any(&|it| fits(it.kind) && it.hits(node))) && any(&|it| fits(it.kind))
        };
        match text(&incident["kind"]) {
            "restart" if incident["failure"] == true => {
                on_each(&|it| matches!(it, Kind::KilledDaemon | Kind::KilledCorosync | Kind::Freeze))
            }
            "restart" => on_each(&|it| it == Kind::Reinstall),
            "second-copy" => any(&|it| it.kind == Kind::ExtraCopy),
            // Corosync ends if it cannot store the number of a new ring
            "lost-node" => on_each(&|it| it.is_loss() || it == Kind::BrokenDisk),
            "split" => any(&|it| matches!(it.kind, Kind::Split | Kind::Freeze)),
            "fencing" => on_each(&|it| it == Kind::FenceRequest || it.is_loss()),
            "shutdown" => on_each(&|it| {
                matches!(it, Kind::Stop | Kind::Detach | Kind::Reinstall | Kind::Roll | Kind::Fenced)
            }),
            // a fencing that is a reboot starts the host again
            "join" => on_each(&|it| {
                matches!(it, Kind::Start | Kind::Split | Kind::Freeze | Kind::Roll | Kind::Fenced)
            }),
            "attribute"
                if ["systole-link-", "its carrier", "gateway"].iter().any(|it| cause.contains(it)) =>
            {
                on_each(&Kind::cuts_clients_off)
            }
            "request" if cause.contains("package upgrade") => on_each(&|it| it == Kind::ServiceUpgrade),
            "failure" => {
                let mut services = self.truth.services.iter().filter(|it| mentions(cause, &it.id));
                // an agent also fails on a host that has stalled or crashed
                services.any(|service| any(&|it| self.truth.is_of_family(it, service)))
                    || on_each(&Kind::is_loss)
                    || self.is_refused_promotion(incident, cause, time)
                    || any(&|it| it.kind == Kind::BrokenFenceDevice)
            }
            _ if cause.contains("quorum was lost") => any(&|it| it.kind.is_loss() || it.kind.ends_manager()),
            _ => any(&|it| matches!(it.kind, Kind::Standby | Kind::Maintenance | Kind::Roll | Kind::Change)),
        }
    }
}

fn is_shown(incident: &Value) -> bool {
    incident["failure"] == true || !items(&incident["outages"]).is_empty()
}
