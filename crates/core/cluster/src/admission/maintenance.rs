//! People start services by hand during maintenance. When it ends, the proofs of all hosts that have neither left nor been
//! fenced are revoked, so those are probed before anything starts; the same happens to a host that is about to leave. All
//! members know what is in maintenance, so that a new DC notices its end too.

use std::collections::BTreeSet;

use interlock::{Host, Role};
use scheduler::limits::NodeFacts;
use transition::{Action, Work};

use super::Admission;
use crate::context::Context;
use crate::fencing::Fencing;
use crate::message::InterlockMessage;
use crate::planner::{Planned, Unmanaged};
use crate::{AnyNode, Body, Feature, Op};

/// The cluster nodes that the plan shuts down, and the resources that it stops for good: some may be connections.
fn departures(planned: &Planned) -> BTreeSet<Host> {
    let resources = |operations: &[Op]| {
        let actions = planned.graph.actions().filter(|it| operations.contains(&Op::of(it)));
        BTreeSet::from_iter(
            actions.filter_map(|it| Some(Host::Remote(it.primitive.as_ref()?.id.as_ref().into()))),
        )
    };
    let node = |action: &Action| Some(Host::from(action.node.as_ref()?.id.to_string()));
    let mut all = &resources(&[Op::Stop]) - &resources(&[Op::Start, Op::MigrateFrom]);
    all.extend(planned.graph.actions().filter(|it| it.work() == Work::Shutdown).filter_map(node));
    all
}

impl Admission {
    /// Tells the members what a new plan leaves alone, and who leaves meanwhile. True if the plan lacks the probes that follow
    /// from that, and is made again.
    pub fn announce_unmanaged(&mut self, planned: &Planned, fencing: &Fencing, cx: &mut Context) -> bool {
        let now = &planned.unmanaged;
        if *now != self.unmanaged && cx.has(Feature::Interlock) {
            cx.send(Body::Interlock(InterlockMessage::Unmanaged(now.clone())));
            return self.unmanaged.without(now) != Unmanaged::default()
                || self.announce_leaving(planned, fencing, cx);
        }
        self.announce_leaving(planned, fencing, cx)
    }

    fn announce_leaving(&mut self, planned: &Planned, fencing: &Fencing, cx: &mut Context) -> bool {
        if planned.unmanaged == Unmanaged::default() || !cx.has(Feature::ProbesAroundMaintenance) {
            return false;
        }
        let hosts = &departures(planned) - &self.leaving;
        let hosts = Vec::from_iter(hosts.into_iter().filter(|host| !self.has_departed(host, cx)));
        let (_, _, policy) = self.with_policy(fencing, cx);
        let is_probed = |host: &Host| {
            policy.is_reachable(host) && policy.node(host).is_some_and(|it| it.launcher.is_none())
        };
        let hosts = Vec::from_iter(hosts.into_iter().filter(is_probed));
        let has_any = !hosts.is_empty();
        if has_any {
            cx.send(Body::Interlock(InterlockMessage::Leaving(hosts)));
        }
        has_any
    }

    /// Whether the host was fenced or has left. It may look reachable for a moment longer, but can no longer be probed.
    fn has_departed(&self, host: &Host, cx: &Context) -> bool {
        // earlier levels do not reopen a remote host
        self.gate().is_closed(host) && (!host.is_remote() || cx.has(Feature::RevocationUntilDeparture))
    }

    /// A member has connected to a remote host, so its failed checks are tried again.
    pub fn on_remote_up(&mut self, name: &str, cx: &Context) {
        self.escalation.retry(|node| matches!(node, AnyNode::Remote(it) if it == name));
        if cx.has(Feature::RevocationUntilDeparture) {
            let host = Host::Remote(name.into());
            self.orders.gate_mut().reopen(&host);
            self.leaving.remove(&host);
        }
    }

    /// The cluster is idle, so a departure that was announced is over or has been called off.
    pub fn forget_departures(&mut self, cx: &Context) {
        if cx.has(Feature::RevocationUntilDeparture) {
            self.leaving.retain(|host| !host.is_remote());
        }
    }

    pub(super) fn on_unmanaged(&mut self, now: Unmanaged, fencing: &Fencing, cx: &mut Context) {
        let ended = self.unmanaged.without(&now);
        self.unmanaged = now;
        self.revoke(&ended, None, false, fencing, cx);
    }

    pub(super) fn on_leaving(&mut self, hosts: Vec<Host>, fencing: &Fencing, cx: &mut Context) {
        hosts.iter().for_each(|host| self.revoke(&self.unmanaged.clone(), Some(host), false, fencing, cx));
        self.leaving.extend(hosts);
    }

    /// A host is gone. Unless it was probed for that, something may have been started there by hand.
    pub(super) fn revoke_unchecked(&mut self, host: &Host, fencing: &Fencing, cx: &mut Context) {
        if !self.leaving.remove(host)
            && cx.has(Feature::ProbesAroundMaintenance)
            && !self.gate().is_closed(host)
        {
            self.revoke(&self.unmanaged.clone(), Some(host), true, fencing, cx);
        }
    }

    /// On one host, or on all where somebody may have acted. A lost cluster node has no proofs anyway. `is_gone`: that
    /// host can no longer be probed.
    fn revoke(
        &mut self,
        unmanaged: &Unmanaged,
        only: Option<&Host>,
        is_gone: bool,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        if *unmanaged == Unmanaged::default() || !cx.has(Feature::Interlock) {
            return;
        }
        let role = if cx.has(Feature::ProbesAroundMaintenance) { Role::Promoted } else { Role::Active };
        let until_departure = cx.has(Feature::RevocationUntilDeparture);
        let (admission, escalation, policy) = self.with_policy(fencing, cx);
        let is_exposed = |host: &Host| match until_departure {
            true => !admission.gate().is_closed(host) || host.is_remote() && policy.is_reachable(host),
            false => only.is_some() || policy.is_reachable(host),
        };
        let hosts = policy.limits.nodes.iter().map(|(id, node)| (Host::from(id.clone()), id, node));
        let hosts =
            Vec::from_iter(hosts.filter(|(it, ..)| is_exposed(it) && only.is_none_or(|only| only == it)));
        for (host, ..) in &hosts {
            escalation.retry(|it| *it == super::any_node(host));
        }
        for (resource, limits) in &policy.limits.resources {
            let is_revoked = |(host, id, node): &&(Host, &String, &NodeFacts)| {
                // a remote node that is lost unprobed must not hold up services that nobody has a reason to start there
                let is_lost = is_gone && host.is_remote();
                let is_held = unmanaged.nodes.contains(*id) && !(is_lost && node.is_only_unmanaged);
                limits.is_probed_on(node)
                    && (is_held || unmanaged.resources.contains(resource))
                    && !(is_lost && limits.is_banned_on(node))
            };
            let revoked = Vec::from_iter(hosts.iter().filter(is_revoked).map(|(host, ..)| host));
            if !revoked.is_empty() {
                admission.revoke(resource, &revoked, role);
            }
        }
    }
}
