//! Records what really happens in a scenario, for the crate `grader`.

use std::collections::BTreeSet;

use cluster::{Phase, Request};
use grader::{Copy, Fault, Kind, Span, Truth};

use super::super::line::{Deed, Step, When};
use super::Player;
use crate::world::{Host, World};

/// A cluster that has become idle.
pub struct Look<'a> {
    pub world: &'a World,
    pub truth: &'a Truth,
    /// In the truth's and the events' time.
    pub time: u64,
    /// Since the look before, one host or one service has failed, and nothing else has happened.
    pub follows_single_fault: bool,
    /// The last event was `recover`.
    pub is_repaired: bool,
}

/// The ends of the faults of these kinds show in the world. The others last until `recover`.
const VISIBLE: [Kind; 5] = [Kind::PowerLoss, Kind::Split, Kind::Freeze, Kind::KilledCorosync, Kind::Stop];

fn time(world: &World) -> u64 {
    world.now(0).epoch_ms.unsigned_abs()
}

fn troubles(world: &World, host: &Host) -> Vec<Kind> {
    let size =
        |host: &Host| world.hosts.keys().filter(|it| world.bus.part(**it) == world.bus.part(host.id)).count();
    let is_leaving =
        host.node.as_ref().map_or(matches!(host.ended, Some((0, _))), |it| it.phase() == Phase::ShuttingDown);
    let all = [
        (Kind::PowerLoss, !host.powered),
        (Kind::Split, 2 * size(host) <= world.hosts.len()),
        (Kind::Freeze, world.bus.frozen.contains(&host.id)),
        // scenarios have no supervisor, so a node without a daemon is lost
        (Kind::KilledCorosync, host.node.is_none() && host.powered && !is_leaving),
        (Kind::Stop, is_leaving),
    ];
    all.into_iter().filter(|it| it.1).map(|it| it.0).collect()
}

/// Adds the present moment.
pub(super) fn observe(truth: &mut Truth, world: &World) {
    let now = time(world);
    let of_host = |host: &Host| {
        troubles(world, host).into_iter().map(|it| (it, Some(host.name.clone()))).collect::<Vec<_>>()
    };
    let mut faults = BTreeSet::from_iter(world.hosts.values().flat_map(of_host));
    let mut starts = Vec::new();
    for fault in truth.faults.iter_mut().filter(|it| it.span.is_open() && VISIBLE.contains(&it.kind)) {
        if !faults.remove(&(fault.kind, fault.node.clone())) {
            fault.span.until = now;
            // the node comes back
            starts.push(Fault { kind: Kind::Start, span: Span::new(now, now), ..fault.clone() });
        }
    }
    truth.faults.extend(starts);
    truth.faults.extend(faults.into_iter().map(|(kind, node)| Fault {
        kind,
        node,
        service: None,
        span: Span::since(now),
    }));
    for service in &mut truth.services {
        let has = |all: &[String]| all.iter().any(|it| cib::base_name(it) == service.id);
        let mut copies = BTreeSet::new();
        for (host, active, promoted) in world.services() {
            copies.extend(has(active).then_some((host, service.is_promotable)));
            copies.extend(has(promoted).then_some((host, false)));
        }
        // a client gets no answer from a host that is cut off or hangs
        let is_reachable = |name: &str| !troubles(world, world.host(name)).iter().any(|it| it.is_loss());
        let is_served = copies.iter().any(|(host, is_replica)| !is_replica && is_reachable(host));
        match service.unserved.last_mut().filter(|it| it.is_open()) {
            Some(gap) if is_served => gap.until = now,
            None if !is_served => service.unserved.push(Span::since(now)),
            _ => {}
        }
        for copy in service.copies.iter_mut().filter(|it| it.span.is_open()) {
            match copies.iter().find(|it| **it == (&*copy.host, copy.is_replica)).copied() {
                Some(known) => _ = copies.remove(&known),
                None => copy.span.until = now,
            }
        }
        let new = |(host, is_replica): (&str, bool)| Copy {
            host: host.to_owned(),
            span: Span::since(now),
            is_replica,
        };
        service.copies.extend(copies.into_iter().map(new));
    }
}

/// The faults and requests of an event that do not show in the world.
fn asked_for(deed: &Deed) -> Vec<(Kind, Option<String>, Option<String>)> {
    let request = |request: &Request| match request {
        Request::Fence(it) => (Kind::FenceRequest, Some(it.target.to_string()), None),
        Request::Standby { node, .. } => (Kind::Standby, Some(node.to_string()), None),
        _ => (Kind::Change, None, None),
    };
    match deed {
        Deed::Ask(requests) => requests.iter().map(request).collect(),
        Deed::Configure(_) | Deed::Delete(_) => vec![(Kind::Change, None, None)],
        Deed::Fail { resource, node, .. } => {
            vec![(Kind::FailedService, node.clone(), Some(resource.clone()))]
        }
        Deed::Launch { resource, node } => {
            vec![(Kind::ExtraCopy, Some(node.clone()), Some(resource.clone()))]
        }
        _ => Vec::new(),
    }
}

impl Player {
    /// Plays the steps, and calls `look` each time that the cluster has become idle. `truth` has the services to watch.
    pub(in crate::scenario) fn play_observed(
        &mut self,
        steps: &[Step],
        truth: Truth,
        look: &mut dyn FnMut(Look<'_>),
    ) -> Result<(), language::Fault> {
        self.truth = Some(truth);
        let mut events: Vec<&Deed> = Vec::new();
        for (index, step) in steps.iter().enumerate() {
            self.play_events(std::slice::from_ref(step))?;
            let (now, is_repair) = (time(&self.world), matches!(step.deed, Deed::Recover(_)));
            let Some(truth) = &mut self.truth else { break };
            let noted = asked_for(&step.deed).into_iter();
            truth.faults.extend(noted.map(|(kind, node, service)| Fault {
                kind,
                node,
                service,
                span: Span::since(now),
            }));
            truth
                .faults
                .iter_mut()
                .filter(|it| is_repair && it.span.is_open())
                .for_each(|it| it.span.until = now);
            observe(truth, &self.world);
            events.extend((!step.deed.is_setting()).then_some(&step.deed));
            if events.is_empty() || steps.get(index + 1).is_some_and(|it| !matches!(it.when, When::Idle)) {
                continue;
            }
            self.rest();
            let follows_single_fault = match std::mem::take(&mut events)[..] {
                [Deed::PowerOff(hosts) | Deed::Kill(hosts)] => hosts.len() == 1,
                [deed] => matches!(deed, Deed::Fail { .. }),
                _ => false,
            };
            if let Some(truth) =
                self.truth.as_ref().filter(|_| self.world.is_settled() && self.violations().is_empty())
            {
                look(Look {
                    world: &self.world,
                    truth,
                    time: time(&self.world),
                    follows_single_fault,
                    is_repaired: is_repair,
                });
            }
        }
        Ok(())
    }
}
