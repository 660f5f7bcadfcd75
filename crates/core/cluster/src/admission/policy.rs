//! The configuration as the gate sees it. This is the closed list of waivers.

use cib::options::ClusterOptions;
use interlock::{Host, Policy, Role, Waiver};
use scheduler::limits::{Limits, NodeFacts};

use crate::context::Context;
use crate::fencing::Fencing;
use crate::history::History;
use crate::members::Members;
use crate::{ExecutionStatus, NodeId, View};

pub struct Configured<'a> {
    pub limits: &'a Limits,
    pub options: &'a ClusterOptions,
    pub members: &'a Members,
    pub view: &'a View,
    pub history: &'a History,
    pub fencing: &'a Fencing,
    pub cx: &'a Context,
}

impl<'a> Configured<'a> {
    /// With the limits that hold now.
    pub fn new(fencing: &'a Fencing, cx: &'a mut Context) -> Configured<'a> {
        cx.store.expire_limits(cx.now);
        let (limits, options, members) = (cx.limits(), cx.options(), cx.members());
        Configured { limits, options, members, view: cx.view(), history: cx.history(), fencing, cx }
    }

    pub fn is_reachable(&self, host: &Host) -> bool {
        match host {
            Host::Node(id) => self.members.contains(NodeId(*id)),
            Host::Remote(name) => self.history.is_connected(name),
        }
    }

    pub fn limited_roles(&self, resource: &str) -> impl Iterator<Item = Role> {
        [Role::Active, Role::Promoted].into_iter().filter(move |role| self.limit(resource, *role).is_some())
    }

    pub fn node(&self, host: &Host) -> Option<&NodeFacts> {
        self.limits.nodes.get(&String::from(host.clone()))
    }

    /// Whether the node has disarmed its watchdog, and has no fence device.
    pub fn is_only_disarmed(&self, node: &str) -> bool {
        self.fencing.is_disarmed(node) && !self.fencing.devices().has_device_for(node)
    }

    /// `startup-fencing=false` does not cover a node whose daemon is connected to Corosync, and only does not answer.
    fn is_assumed_down(&self, host: &Host) -> bool {
        !self.options.startup_fencing
            && !matches!(host, Host::Node(id) if self.view.members.contains(&NodeId(*id)))
    }

    /// A remote node that no device can fence must not block the whole cluster (rule 4.73.10).
    fn has_no_device(&self, host: &Host, node: &NodeFacts) -> bool {
        let (Host::Remote(name), None) = (host, &node.launcher) else { return false };
        let last = self.fencing.records().iter().rfind(|it| it.target == *name && !it.state.is_pending());
        last.is_some_and(|it| it.status == ExecutionStatus::NoFenceDevice.number())
            || !self.fencing.devices().has_device_for(name)
    }
}

impl Policy for Configured<'_> {
    fn limit(&self, resource: &str, role: Role) -> Option<usize> {
        let limits = self.limits.resources.get(resource)?;
        if role == Role::Promoted { limits.promoted } else { limits.copies }
    }

    fn counted_with<'a>(&'a self, resource: &'a str, role: Role) -> Vec<&'a str> {
        let base = cib::base_name(resource);
        if role == Role::Active || base == resource {
            return vec![resource];
        }
        let names = self.limits.resources.range(format!("{base}:")..).map(|(name, _)| name.as_str());
        names.take_while(|name| cib::base_name(name) == base).collect()
    }

    fn is_former_name(&self, resource: &str, name: &str) -> bool {
        let base = cib::base_name(resource);
        let is_other_form = (name == base) != (resource == base);
        cib::base_name(name) == base && (is_other_form || !self.limits.resources.contains_key(name))
    }

    fn requires_fencing(&self, resource: &str) -> bool {
        self.limits.resources.get(resource).is_some_and(|limits| limits.requires_fencing)
    }

    fn waiver(&self, resource: Option<&str>, host: &Host) -> Waiver {
        // the administrator has removed it
        let Some(node) = self.node(host) else { return Waiver::All };
        let limits = resource.and_then(|resource| self.limits.resources.get(resource));
        let requires_fencing = self.options.fencing_enabled && limits.is_none_or(|it| it.requires_fencing);
        let is_absent = || !self.is_reachable(host);
        if !requires_fencing && is_absent() {
            return Waiver::All;
        }
        // without fencing, a plan does not wait for the first probe on a remote host
        let is_new = || resource.is_none_or(|it| self.history.resource(&super::any_node(host), it).is_none());
        let is_assumed_empty = limits.is_some_and(|it| !it.is_probed_on(node))
            || !requires_fencing && host.is_remote() && is_new()
            || is_absent()
                && (self.is_assumed_down(host) || node.is_disabled || self.has_no_device(host, node));
        if is_assumed_empty { Waiver::Unknown } else { Waiver::None }
    }

    fn is_out_of_reach(&self, host: &Host) -> bool {
        self.node(host).is_some_and(|it| it.is_unmanaged) && !self.is_reachable(host)
    }
}
