//! Whether each problem and warning of `status` is the case. Its `cause` decides which faults make it true.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::{Check, Fault, Grader, Kind, Service, Span, items, mentions, text};

/// How long a warning about earlier failures, such as a fencing loop, stays true.
const MEMORY: u64 = 30 * 60 * 1000;

/// How long a link may be reported after its return.
const UNSTABLE_LINK: u64 = 90 * 1000;

/// A finding of `status`, with the nodes and services that it is about.
struct Warning<'a> {
    fields: &'a Value,
    nodes: Vec<&'a str>,
    services: Vec<&'a Service>,
    /// The node whose status has it.
    asked: &'a str,
    time: u64,
}

impl Warning<'_> {
    fn field(&self, name: &str) -> &str {
        text(&self.fields[name])
    }

    fn is_hit_by(&self, fault: &Fault) -> bool {
        self.nodes.iter().any(|node| fault.hits(node))
    }
}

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
        for fields in all.into_iter().filter(|it| seen.insert(text(&it["text"]))) {
            let (nodes, services) = self.subjects(fields, status);
            let fault = (!self.is_the_case(&Warning { fields, nodes, services, asked: node, time }))
                .then(|| format!("status on {node} warned \"{}\", which was not so", text(&fields["text"])));
            self.grades.judge(Check::FalseWarning, fault);
        }
    }

    /// The nodes and services in the fields of a finding. A daemon's complaint has only its text, like any finding before 0.6.0.
    fn subjects(&self, fields: &Value, status: &Value) -> (Vec<&str>, Vec<&Service>) {
        let is_own = |wait: &&Value| [&fields["text"], &fields["detail"]].contains(&&wait["text"]);
        let wait = items(&status["waiting"]).iter().find(is_own);
        let mut names = Vec::new();
        for object in [fields].into_iter().chain(wait).chain(items(&fields["through"])) {
            names.extend(["node", "resource", "other", "subject"].map(|it| text(&object[it])));
            names
                .extend(["nodes", "missing", "resources"].iter().flat_map(|it| items(&object[it])).map(text));
        }
        if matches!(text(&fields["cause"]), "complaint" | "") {
            names.extend(["text", "detail"].map(|it| text(&fields[it])));
        }
        let is_named = |name: &str| names.iter().any(|it| mentions(it, name));
        (
            self.truth.nodes.iter().map(String::as_str).filter(|it| is_named(it)).collect(),
            self.truth.services.iter().filter(|it| is_named(&it.id)).collect(),
        )
    }

    fn is_the_case(&self, it: &Warning<'_>) -> bool {
        let is_now = |fits: &dyn Fn(&Fault) -> bool| self.truth.faults_at(it.time).any(fits);
        let recent = |kinds: &[Kind]| {
            self.recent_faults(it.time)
                .filter(|fault| kinds.contains(&fault.kind) && it.is_hit_by(fault))
                .count()
        };
        // to a node that is cut off, the others are missing
        let is_cut_off =
            is_now(&|fault| matches!(fault.kind, Kind::Split | Kind::PacketLoss) && fault.hits(it.asked));
        let is_absent = is_cut_off || is_now(&|fault| it.is_hit_by(fault) && may_take_out(fault.kind));
        let kind = if it.field("cause") == "host" { it.field("kind") } else { "" };
        match (it.field("cause"), kind) {
            ("fencing-loop", _) => recent(&[Kind::Fenced, Kind::PowerLoss]) >= 2,
            (_, "daemon") => recent(&[Kind::KilledDaemon]) >= 2,
            ("fencing" | "no-fence-device", _) => {
                self.recent_faults(it.time).any(|fault| fault.kind == Kind::BrokenFenceDevice)
            }
            ("fence-race", _) => self.truth.nodes.len() == 2,
            (_, "carrier" | "gateway") => {
                let lately = Span::new(it.time.saturating_sub(UNSTABLE_LINK), it.time);
                let fits =
                    |fault: Kind| fault == Kind::LostCarrier || kind == "gateway" && fault.cuts_clients_off();
                let mut faults = self.truth.faults.iter().filter(|fault| fault.span.overlaps(lately));
                faults.any(|fault| it.is_hit_by(fault) && (fits(fault.kind) || fault.kind == Kind::Split))
            }
            (_, "fence-device") => recent(&[Kind::BrokenFenceDevice]) > 0,
            (_, "quorum-device") => is_now(&|fault| {
                fault.kind == Kind::Split || it.is_hit_by(fault) && fault.kind == Kind::LostQuorumDevice
            }),
            ("stale", _) | (_, "stale") => is_now(&|it| it.kind.is_loss()),
            ("silent", _) => is_cut_off || is_now(&|fault| it.is_hit_by(fault) && fault.kind.is_loss()),
            ("node", _) if it.field("state") == "offline" => is_absent,
            ("no-quorum" | "last-vote", _) => is_absent || is_now(&|it| it.kind == Kind::LostQuorumDevice),
            ("no-other-node", _) => is_now(&|it| may_take_out(it.kind) || it.kind == Kind::Standby),
            (_, "failed-start")
                if it.services.iter().any(|service| self.was_killed_in_last_start(service, it)) =>
            {
                true
            }
            // the agent of a database refuses a promotion if another replica has more data
            (_, kind) if kind == "failed-promote" || it.field("operation") == "promote" => {
                it.services.iter().any(|service| lacked_primary(service, it.time)) || self.has_trouble(it)
            }
            // the fail count of a fence device lasts until the cleanup
            ("failed" | "threshold" | "recovering", _) if it.services.is_empty() => {
                self.faults_until(it.time).any(|it| it.kind == Kind::BrokenFenceDevice)
                    || self.has_trouble(it)
            }
            _ => is_cut_off || self.has_trouble(it),
        }
    }

    fn recent_faults(&self, time: u64) -> impl Iterator<Item = &Fault> {
        self.truth.faults.iter().filter(move |it| it.span.overlaps(recently(time)))
    }

    /// Whether one of its nodes or services has a fault now. A warning that names neither is about the node that was asked.
    fn has_trouble(&self, warning: &Warning<'_>) -> bool {
        let time = warning.time;
        let is_general = warning.nodes.is_empty() && warning.services.is_empty();
        let is_troubled = |service: &&Service| {
            let replicas = service.copies.iter().filter(|it| it.is_replica);
            let lacks_replica = service.is_promotable
                && replicas.filter(|it| it.span.contains(time)).count() < self.truth.nodes.len();
            // an agent scores a replica only at its next monitor
            let unscored = time.saturating_sub(2 * service.noticed_within.unwrap_or(0));
            let hits_copy = |fault: &Fault| {
                service.copies.iter().any(|it| it.span.contains(time) && fault.hits(&it.host))
            };
            lacks_replica
                || service.is_promotable
                    && service.copies.iter().any(|it| (unscored..=time).contains(&it.span.from))
                || !(1..=service.limit).contains(&service.hosts_at(time).len())
                || self.truth.faults_at(time).any(|it| {
                    self.truth.is_of_family(it, service)
                        || warning.nodes.is_empty() && it.service.is_none() && hits_copy(it)
                })
        };
        self.truth.faults_at(time).any(|it| warning.is_hit_by(it) || is_general && it.hits(warning.asked))
            || warning.services.iter().any(is_troubled)
    }

    fn was_killed_in_last_start(&self, service: &Service, warning: &Warning<'_>) -> bool {
        let copies = service.copies.iter().filter(|it| it.span.from <= warning.time);
        let last = copies.filter(|it| warning.nodes.contains(&&*it.host)).map(|it| it.span).max();
        let last = last.filter(|it| it.length() <= self.tolerance.timing);
        self.truth.faults.iter().any(|it| {
            it.kind == Kind::FailedService
                && warning.is_hit_by(it)
                && it.service.as_ref() == Some(&service.id)
                && last.is_some_and(|last| last.widened(self.tolerance.timing).contains(it.span.from))
        })
    }
}

fn recently(time: u64) -> Span {
    Span::new(time.saturating_sub(MEMORY), time)
}

/// Whether a node with this fault may be missing from the cluster.
fn may_take_out(kind: Kind) -> bool {
    kind.is_loss()
        || kind.ends_manager()
        || matches!(kind, Kind::FenceRequest | Kind::Roll | Kind::Reinstall | Kind::BrokenDisk)
}

/// Whether the service has lost a primary recently.
fn lacked_primary(service: &Service, time: u64) -> bool {
    service.is_promotable && service.serving().any(|it| recently(time).contains(it.span.until))
}
