//! Whether anything that a problem or a warning of `status` names is the case.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::{Check, Fault, Grader, Kind, Service, items, mentions, text};

/// Words of warnings about the past or about a device, with the faults that make them true, and how many it takes.
const CLAIMS: [(&str, &[Kind], usize); 6] = [
    // the agent of a database refuses a promotion if another replica has more data
    (
        "is the best candidate to promote",
        &[Kind::PowerLoss, Kind::Fenced, Kind::Stop, Kind::Standby, Kind::FailedService],
        1,
    ),
    ("fencing loop", &[Kind::Fenced, Kind::PowerLoss], 2),
    ("cannot be fenced", &[Kind::BrokenFenceDevice], 1),
    ("fix the fence device", &[Kind::BrokenFenceDevice], 1),
    ("keeps restarting", &[Kind::KilledDaemon], 2),
    ("silen", &[Kind::Split, Kind::Freeze], 1),
];

impl Grader<'_> {
    pub(crate) fn warnings(&mut self, node: &str, time: u64, status: &Value) {
        let mut all = Vec::from_iter(items(&status["problems"]).iter().chain(items(&status["risks"])));
        for failover in items(&status["services"]).iter().map(|it| &it["failover"]) {
            match text(&failover["state"]) {
                "blocked" => all.extend(items(&failover["obstacles"])),
                "unknown" => self.grades.unknown += 1,
                _ => {}
            }
        }
        let mut seen = BTreeSet::new();
        for warning in all.into_iter().filter(|it| seen.insert(text(&it["text"]))) {
            let parts = ["text", "detail", "command"].map(|name| text(&warning[name]));
            let resources = Vec::from_iter(items(&warning["resources"]).iter().map(text));
            let said = format!("{} {}", parts.join(" "), resources.join(" "));
            let fault = (!self.is_the_case(node, time, &said))
                .then(|| format!("status on {node} warned \"{}\", which was not so", parts[0]));
            self.grades.judge(Check::FalseWarning, fault);
        }
    }

    fn is_the_case(&self, asked: &str, time: u64, said: &str) -> bool {
        let nodes = Vec::from_iter(self.truth.nodes.iter().filter(|it| mentions(said, it)));
        let services = Vec::from_iter(self.truth.services.iter().filter(|it| mentions(said, &it.id)));
        let hits = |fault: &Fault| nodes.is_empty() || nodes.iter().any(|node| fault.hits(node));
        if let Some((_, kinds, least)) = CLAIMS.iter().find(|it| said.contains(it.0)) {
            let past = self.truth.faults.iter().filter(|it| it.span.from <= time);
            return past.filter(|it| kinds.contains(&it.kind) && hits(it)).count() >= *least;
        }
        let was_killed =
            |it: &&Service| nodes.iter().any(|node| self.was_killed_in_last_start(it, node, time));
        if said.contains("the last start of") && services.iter().any(was_killed) {
            return true;
        }
        let is_troubled = |service: &&Service| {
            let replicas = service.copies.iter().filter(|it| it.is_replica);
            let lacks_replica = service.is_promotable
                && replicas.filter(|it| it.span.contains(time)).count() < self.truth.nodes.len();
            // an agent scores a replica only at its next monitor
            let unscored = time.saturating_sub(2 * service.noticed_within.unwrap_or(0));
            lacks_replica
                || service.is_promotable
                    && service.copies.iter().any(|it| (unscored..=time).contains(&it.span.from))
                || !(1..=service.limit).contains(&service.hosts_at(time).len())
                || self.truth.faults_at(time).any(|it| self.truth.is_of_family(it, service))
        };
        // to a node that is cut off, the others are missing
        let is_cause = |it: &Fault| hits(it) || it.kind == Kind::Split && it.hits(asked);
        self.truth.faults_at(time).any(is_cause) || services.iter().any(is_troubled)
    }

    fn was_killed_in_last_start(&self, service: &Service, node: &str, time: u64) -> bool {
        let copies = service.copies.iter().filter(|it| it.host == node && it.span.from <= time);
        let last = copies.map(|it| it.span).max().filter(|it| it.length() <= self.tolerance.timing);
        self.truth.faults.iter().any(|it| {
            it.kind == Kind::FailedService
                && it.hits(node)
                && it.service.as_ref() == Some(&service.id)
                && last.is_some_and(|last| last.widened(self.tolerance.timing).contains(it.span.from))
        })
    }
}
