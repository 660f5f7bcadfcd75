//! What the cluster did: copies, writes, fencings, stops and recovery.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Check, Copy, Fault, Grader, Kind, Service, Span, seconds};

impl Grader<'_> {
    /// No more copies serve at once than the service's limit.
    pub fn copies(&mut self) {
        for service in &self.truth.services {
            for copy in service.serving().filter(|it| self.period.contains(it.span.from)) {
                let at_once = |it: &&Copy| it.span.from <= copy.span.from && copy.span.from < it.span.until;
                let mut hosts = BTreeSet::from_iter(service.serving().filter(at_once).map(|it| &*it.host));
                hosts.insert(&copy.host);
                let (id, at) = (&service.id, self.moment(copy.span.from));
                let fault = (hosts.len() > service.limit)
                    .then(|| format!("{id} ran on {} {at}", Vec::from_iter(hosts).join(" and ")));
                self.grades.judge(Check::SecondCopy, fault);
            }
        }
    }

    /// `lost`: the acknowledged records that the database does not have.
    pub fn writes(&mut self, lost: &[u64]) {
        let fault = lost.first().map(|it| format!("{} acknowledged writes are lost, first {it}", lost.len()));
        self.grades.judge(Check::LostWrite, fault);
    }

    /// Each entry of the power switch's log has a cause of its own.
    pub fn fencings(&mut self) {
        let fencings = self.truth.faults.iter().filter(|it| it.kind == Kind::Fenced);
        for fencing in fencings.filter(|it| self.period.contains(it.span.from)) {
            let (node, time) = (fencing.node.as_deref().unwrap_or_default(), fencing.span.from);
            let fault = (!self.explains_fencing(node, time))
                .then(|| format!("{node} was fenced {} without a cause", self.moment(time)));
            self.grades.judge(Check::NeedlessFencing, fault);
        }
    }

    fn explains_fencing(&self, node: &str, time: u64) -> bool {
        let faults = Vec::from_iter(self.faults_until(time).filter(|it| it.span.from < time));
        let earlier = Vec::from_iter(faults.iter().filter(|it| it.kind == Kind::Fenced && it.hits(node)));
        let is_fenced = |it: &Fault| it.kind == Kind::Fenced && !it.hits(node);
        let is_cause = |fault: &Fault| match fault.kind {
            // one of two nodes must survive a split
            Kind::Split
                if self.truth.nodes.len() == 2
                    && faults.iter().any(|it| {
                        is_fenced(it) && fault.span.contains(it.span.from) && it.span.contains(time)
                    }) =>
            {
                false
            }
            // the node that carried out a fencing may be lost before it has told anybody
            kind if kind.is_loss() && !fault.hits(node) => {
                let is_close =
                    earlier.iter().any(|it| it.span.from.abs_diff(fault.span.from) <= self.tolerance.timing);
                // of two nodes, each may win
                let is_race = self.truth.nodes.len() == 2 && matches!(kind, Kind::Split | Kind::Freeze);
                (is_close || is_race) && self.disturbs(fault)
            }
            _ if !fault.hits(node) => false,
            Kind::FenceRequest | Kind::PowerLoss | Kind::KilledCorosync | Kind::HungService => true,
            Kind::Split | Kind::Freeze | Kind::PacketLoss | Kind::KilledDaemon => self.disturbs(fault),
            // Corosync exits if it cannot store a new membership
            Kind::BrokenDisk => faults.iter().any(|it| it.kind.is_loss() && !it.hits(node)),
            // the stop of a service that has crashed may fail
            Kind::FailedService => faults.iter().any(|it| {
                matches!(it.kind, Kind::Stop | Kind::Standby) && it.hits(node) && it.span.overlaps(fault.span)
            }),
            // a node that stopped in maintenance has left its services running, and did not return before its end
            Kind::Stop | Kind::Detach => faults.iter().any(|it| {
                it.kind == Kind::Maintenance
                    && it.span.overlaps(fault.span)
                    && it.span.until < fault.span.until
            }),
            _ => false,
        };
        // a cluster that has fully restarted fences the nodes that it has never seen
        let ended = |node: &str, since: u64| {
            faults.iter().any(|it| it.kind.ends_manager() && it.hits(node) && it.span.until >= since)
        };
        let absence = faults.iter().find(|it| it.kind.ends_manager() && it.hits(node));
        let is_started = |it: &&Fault| it.kind.ends_manager() && it.span.until <= time;
        let is_unseen = absence
            .is_some_and(|it| self.truth.nodes.iter().all(|other| ended(other, it.span.from)))
            && faults.iter().any(is_started);
        faults.iter().filter(|it| is_cause(it)).count() + usize::from(is_unseen) > earlier.len()
    }

    /// Each end of a copy has a cause.
    pub fn stops(&mut self) {
        for service in &self.truth.services {
            for copy in service.copies.iter().filter(|it| self.period.contains(it.span.until)) {
                let verb = if service.is_promotable && !copy.is_replica { "demoted" } else { "stopped" };
                let (id, host, at) = (&service.id, &copy.host, self.moment(copy.span.until));
                let fault = (!self.explains_stop(service, copy))
                    .then(|| format!("{id} was {verb} on {host} {at} without a cause"));
                self.grades.judge(Check::NeedlessStop, fault);
            }
        }
    }

    fn explains_stop(&self, service: &Service, copy: &Copy) -> bool {
        let time = copy.span.until.saturating_add(self.tolerance.timing);
        let faults = Vec::from_iter(self.faults_until(time).filter(|it| self.disturbs(it)));
        // the choice of a new primary may restart a replica
        let family = self.truth.services.iter().filter(|it| it.family == service.family);
        let primaries = family.flat_map(Service::serving).filter(|it| it.span.overlaps(self.period));
        let hosts = Vec::from_iter(primaries.filter(|it| it.span.from <= time).chain([copy]));
        let is_cause = |it: &&Fault| match it.service {
            // a move helps only if another node reaches the clients
            None if it.kind.cuts_clients_off() => {
                let others = || self.truth.nodes.iter().filter(|node| **node != copy.host);
                it.hits(&copy.host) && others().any(|node| self.truth.has_clients(node, copy.span.until))
            }
            Some(_) => self.truth.is_of_family(it, service),
            None => hosts.iter().any(|copy| it.hits(&copy.host)),
        };
        let is_out = |node: &&String| {
            faults.iter().any(|it| it.hits(node) && (it.kind.is_loss() || it.kind.ends_manager()))
        };
        let (out, all) = (self.truth.nodes.iter().filter(is_out).count(), self.truth.nodes.len());
        let lacks_device = self.faults_until(time).any(|it| it.kind == Kind::LostQuorumDevice);
        faults.iter().any(is_cause) || (all > 2 || lacks_device) && 2 * out >= all
    }

    /// Whether the fault may interrupt the services that it hits.
    fn disturbs(&self, fault: &Fault) -> bool {
        match fault.kind {
            Kind::Split | Kind::Freeze | Kind::LostCarrier | Kind::LostGateway => {
                fault.span.length() >= self.tolerance.shortest_loss
            }
            Kind::KilledDaemon | Kind::Reinstall => self.tolerance.restarts_disturb,
            Kind::Start | Kind::Detach | Kind::Maintenance | Kind::BrokenFenceDevice => false,
            Kind::LostQuorumDevice | Kind::BlindManager => false,
            _ => true,
        }
    }

    /// `needs`: what a person had to do, beyond the repair of the faults.
    pub fn recovery(&mut self, needs: &[String]) {
        self.grades.judge(Check::NoRecovery, (!needs.is_empty()).then(|| needs.join("; ")));
    }

    /// The cluster runs on each node that is not out because of a fault. `running`: where it does at this time.
    pub fn members(&mut self, time: u64, running: &BTreeSet<String>) {
        let may_end = |kind: Kind| kind.ends_manager() || kind == Kind::BrokenDisk;
        let is_out = |node| self.truth.faults_at(time).any(|it| it.hits(node) && may_end(it.kind));
        for node in self.truth.nodes.iter().filter(|it| !running.contains(*it) && !is_out(it)) {
            self.grades.judge(Check::NoRecovery, Some(format!("the cluster has ended by itself on {node}")));
        }
    }

    /// `digests`: of each node's CIB, when the cluster is whole and idle.
    pub fn cibs(&mut self, digests: &BTreeMap<String, String>) {
        let differ = BTreeSet::from_iter(digests.values()).len() > 1;
        self.grades.judge(Check::UnequalCibs, differ.then(|| format!("the CIBs differ: {digests:?}")));
    }

    pub(crate) fn moment(&self, time: u64) -> String {
        format!("at {}", seconds(Span::new(self.period.from, time).length()))
    }
}
