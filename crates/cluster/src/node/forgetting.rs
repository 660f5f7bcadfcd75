//! What an administrator has forgotten (`crm_resource --refresh`, `--cleanup`), and what may not be.

use std::collections::BTreeSet;

use cib::base_name;
use cib::config::Constraint;
use cib::live::HistoryChange;

use super::Node;
use super::edits::set_property;
use super::joining::SHUTDOWN;
use super::trigger::Trigger;
use crate::event::Severity;
use crate::history::{Entry, ResourceHistory};
use crate::interface::Outbox;
use crate::membership::{AnyNode, NodeId};
use crate::message::{Body, Forget};
use crate::request::{AttributeUpdate, Request};
use crate::{NodeName, Op};

/// The resources of which the status has a history on a node.
struct Histories {
    node: AnyNode,
    name: NodeName,
    /// Sorted by their names without the numbers of instances.
    resources: Vec<String>,
    /// Nobody can look at what runs there.
    is_out_of_sight: bool,
}

impl Histories {
    fn new((node, name, mut resources): (String, String, Vec<String>)) -> Histories {
        resources.sort_by(|one, other| base_name(one).cmp(base_name(other)));
        Histories { node: AnyNode::from_id(&node), name: name.into(), resources, is_out_of_sight: false }
    }

    /// Whether they are those of the node with this name or id; true without one.
    fn is_on(&self, node: Option<&str>) -> bool {
        node.is_none_or(|node| self.name == node || *node == self.node.to_string())
    }

    /// Those with such names, with or without the numbers of instances; all of them if there are no names.
    fn meant_by(&self, names: Option<&[String]>, with_instances: bool) -> Vec<&str> {
        let Some(names) = names else { return self.resources.iter().map(String::as_str).collect() };
        let mut found = Vec::new();
        for name in names {
            let first = self.resources.partition_point(|one| base_name(one) < base_name(name));
            let alike = self.resources[first..].iter().take_while(|one| base_name(one) == base_name(name));
            let meant = alike.filter(|one| *one == name || with_instances && base_name(one) == name);
            found.extend(meant.map(String::as_str));
        }
        found.sort_unstable();
        found.dedup();
        found
    }
}

impl Node {
    /// The status lists a degraded result among the failed actions, but members do not count it as a failure. So the node
    /// that is asked for a cleanup has the resources with such results refreshed.
    pub(super) fn refresh_degraded(&mut self, request: &Request, out: &mut Outbox) {
        let Request::Cleanup { resource, node, operation, interval, only_failed: true } = request else {
            return;
        };
        let is_meant = |entry: &Entry| {
            let is_named =
                |name: &str| entry.operation == name.into() && entry.interval == interval.unwrap_or(0);
            entry.exit_code != entry.exit_code.plain() && operation.as_deref().is_none_or(is_named)
        };
        let wanted = resource.as_deref().map(|id| self.replica.executor_ids(id));
        let mut what = Vec::new();
        for of in
            self.replica.histories().into_iter().map(Histories::new).filter(|of| of.is_on(node.as_deref()))
        {
            let is_degraded = |id: &&str| {
                self.history
                    .resource(&of.node, id)
                    .is_some_and(|it| it.entries.values().any(|it| is_meant(it)))
            };
            what.extend(of.meant_by(wanted.as_deref(), true).into_iter().filter(is_degraded).map(|id| {
                Forget {
                    resource: Some(id.to_owned()),
                    node: Some(of.name.to_string()),
                    operation: operation.clone(),
                    interval: *interval,
                    only_failed: false,
                    by_administrator: true,
                }
            }));
        }
        if !what.is_empty() {
            self.send(Body::Forget { what, at: self.now.epoch() }, out);
        }
    }

    pub(super) fn on_forget(&mut self, from: NodeId, all: &[Forget], at: i64, out: &mut Outbox) {
        let mut forgotten = BTreeSet::new();
        let mut names = Vec::new();
        let mut known: Vec<Histories> = self.replica.histories().into_iter().map(Histories::new).collect();
        if all.iter().any(|what| what.by_administrator) {
            // before anything is forgotten: connections to remote nodes are resources too
            known.iter_mut().for_each(|of| of.is_out_of_sight = self.is_out_of_sight(&of.node));
        }
        for what in all {
            self.forget_what(what, &known, &mut forgotten, &mut names, out);
        }
        let before = self.replica.version();
        let shown = forgotten.iter().map(|(node, resource)| self.history.change(node, resource));
        let changes: Vec<HistoryChange<'_>> = shown.collect();
        self.replica.write_histories(&changes);
        self.after_own_change(before);
        // what the plan itself forgets is what it expects
        let told = !forgotten.is_empty() && all.iter().any(|what| what.by_administrator);
        if told {
            self.write_own(&[set_property("last-lrm-refresh", &at.to_string())], at);
        }
        self.flush_attributes(&names, out);
        let retries = all.iter().any(|what| what.by_administrator)
            && (self.interlock.retry_checks() || self.waits.has_any());
        if told || retries {
            self.trigger(Trigger::CleanedUp, None);
        } else if forgotten.iter().any(|(_, name)| known.iter().any(|of| of.name == *name)) {
            // a removed remote node exists for the scheduler as long as its connection has a history
            self.trigger(Trigger::RemoteRemoved, None);
        }
        // a plan forgets what is no longer configured
        let members: Option<Vec<Vec<String>>> =
            all.iter().map(|what| what.resource.as_deref().map(|id| self.replica.executor_ids(id))).collect();
        self.repeats.forget(members.as_ref().map(|ids| ids.iter().flatten().map(String::as_str).collect()));
        let Some(dc) = self.dc.as_mut().filter(|_| from == self.config.id) else { return };
        let planned = all.iter().filter(|what| !what.by_administrator);
        for (resource, node) in planned.filter_map(|what| what.resource.as_ref().zip(what.node.as_ref())) {
            dc.on_forgotten(resource, node);
        }
    }

    /// Forgets histories and failure counts but in the status. `known`: what there was. `forgotten`: node and
    /// name of each resource; `names`: of the counts.
    fn forget_what(
        &mut self,
        what: &Forget,
        known: &[Histories],
        forgotten: &mut BTreeSet<(AnyNode, String)>,
        names: &mut Vec<String>,
        out: &mut Outbox,
    ) {
        // what people type may be a collective, or stand for all instances; a plan means what it says
        let wanted = what.resource.as_deref().map(|id| match what.by_administrator {
            true => self.replica.executor_ids(id),
            false => vec![id.to_owned()],
        });
        for of in known.iter().filter(|of| of.is_on(what.node.as_deref())) {
            for resource in of.meant_by(wanted.as_deref(), what.by_administrator) {
                let counters =
                    self.failure_attributes(&of.name, resource, what.operation.as_deref(), what.interval);
                let known = self.history.resource(&of.node, resource);
                let failed = known.is_some_and(ResourceHistory::has_failure);
                if what.only_failed && counters.is_empty() && !(failed && what.operation.is_none()) {
                    continue;
                }
                for counter in counters {
                    self.attributes.update(
                        &AttributeUpdate::delete(&of.name, &counter),
                        &of.name,
                        self.now.monotonic,
                    );
                    names.push(counter);
                }
                // its history is all that tells, as after a stop of the cluster there in maintenance
                if what.by_administrator && of.is_out_of_sight && self.may_be_active(&of.node, resource) {
                    let text = format!(
                        "{resource} may be active on {}, which cannot be probed now: its history is kept until the node is back or confirmed to be off",
                        of.name
                    );
                    self.notice(Severity::Info, text, out);
                    continue;
                }
                if what.by_administrator
                    && self.may_be_active(&of.node, resource)
                    && (self.is_being_stopped(&of.node, resource) || !self.is_looked_for(resource, &of.name))
                {
                    self.forget_failures_only(&of.node, resource, out);
                } else {
                    self.forget_history(&of.node, resource, out);
                }
                // the history of a migration also tells of its other end
                let is_changing = (self.history.pending(&of.node, resource))
                    .any(|(_, it)| it.entry.changes_state() && it.entry.migration.is_none());
                if what.by_administrator && is_changing && self.is_looked_for(resource, &of.name) {
                    self.dc.iter_mut().for_each(|dc| dc.on_refreshed_during_action(&of.node, resource));
                }
                forgotten.insert((of.node.clone(), resource.to_owned()));
            }
        }
    }

    /// Whether nobody can look at what runs on a node, or soon nobody can: it is away or wants to leave, or is a remote one
    /// without a connection that works.
    pub(super) fn is_out_of_sight(&self, node: &AnyNode) -> bool {
        let is_there = match node {
            AnyNode::Cluster(id) => {
                let cib = self.replica.states();
                let state = cib.status.node(&id.to_string());
                self.members.contains(*id)
                    && state.is_some_and(|state| state.expected.as_deref() == Some("member"))
            }
            AnyNode::Remote(name) => self.history.is_connected(name),
        };
        !is_there || self.attributes.table().get(SHUTDOWN, &self.name_of_any(node)).is_some()
    }

    /// Whether the resource may be active on a node, as far as its history tells.
    fn may_be_active(&self, node: &AnyNode, resource: &str) -> bool {
        let cib = self.replica.typed();
        let state = cib.status.node(&node.to_string());
        let shown = state.and_then(|state| state.history.iter().find(|shown| *shown.id == *resource));
        shown.is_some_and(|shown| {
            ResourceHistory::read(shown).is_none_or(|history| !history.has_ended(resource))
        })
    }

    /// Without a history the stop would be in no plan, and nothing would wait for it: not what it needs, and not the services
    /// of a guest that it ends.
    fn is_being_stopped(&self, node: &AnyNode, resource: &str) -> bool {
        self.history.pending(node, resource).any(|(_, operation)| operation.entry.operation == Op::Stop)
    }

    /// Whether the next plan looks for a resource on a node of which nothing is known (rule 3.8.2); where a rule decides
    /// about that, it may.
    fn is_looked_for(&self, resource: &str, node: &str) -> bool {
        let plain = base_name(resource);
        let contains = |id: &str| self.replica.executor_ids(id).iter().any(|one| one == plain);
        let configuration = &self.replica.configured().configuration;
        let means = |id: &str| {
            let tag = configuration.tags.iter().find(|tag| *tag.id == *id);
            contains(id) || tag.is_some_and(|tag| tag.members.iter().any(|member| contains(member)))
        };
        let mut is_listed = None;
        for constraint in &configuration.constraints {
            let Constraint::Location(location) = constraint else { continue };
            let is_here = location.node.as_deref().is_none_or(|name| NodeName::same(node, name));
            let is_meant = || {
                let members = location.sets.iter().flat_map(|set| &set.members);
                location.rsc_pattern.is_some() || location.rsc.iter().chain(members).any(|id| means(id))
            };
            match location.resource_discovery.as_deref() {
                Some("never") if is_here && is_meant() => return false,
                Some("exclusive") if is_meant() => is_listed = Some(is_here || is_listed == Some(true)),
                _ => {}
            }
        }
        is_listed != Some(false) && self.options().enable_startup_probes
    }

    /// What fails on a node is forgotten, and what may run there is not.
    fn forget_failures_only(&mut self, node: &AnyNode, resource: &str, out: &mut Outbox) {
        if let Some(history) = self.history.nodes.get_mut(node).and_then(|all| all.get_mut(resource)) {
            history.forget_failures_only(resource);
        }
        self.forget_failures(node, resource, out);
    }

    /// Forgets a resource's confirmed history on a node.
    pub(super) fn forget_history(&mut self, node: &AnyNode, resource: &str, out: &mut Outbox) {
        if let Some(all) = self.history.nodes.get_mut(node) {
            all.remove(resource);
        }
        self.forget_proof_if_deleted(node, resource);
        // the executor ends them too; a plan that counted on them would not look for the resource
        let recurring = self.history.pending(node, resource).map(|(key, _)| key).filter(|key| key.recurs());
        for key in recurring.cloned().collect::<Vec<_>>() {
            self.on_cancelled(&key);
        }
        match node {
            AnyNode::Cluster(id) if *id == self.config.id => {
                let finished = self.executor.forget(resource, out);
                self.tell_results(finished);
            }
            AnyNode::Remote(name) => self.forget_remotely(name, resource, out),
            AnyNode::Cluster(_) => {}
        }
    }

    /// The attributes that count failures of a resource on a node (rule 4.27.9); old names without an operation only if
    /// all of the resource is meant.
    pub(super) fn failure_attributes(
        &self,
        node: &str,
        resource: &str,
        operation: Option<&str>,
        interval: Option<u64>,
    ) -> Vec<String> {
        let suffix = operation.map(|operation| format!("{operation}_{}", interval.unwrap_or(0)));
        let mut names = Vec::new();
        for prefix in ["fail-count", "last-failure"] {
            let start = format!("{prefix}-{resource}");
            names.extend(self.attributes.table().names(&start, Some(node)).into_iter().filter(|name| {
                match name.strip_prefix(&start).and_then(|rest| rest.strip_prefix('#')) {
                    Some(rest) => suffix.as_deref().is_none_or(|suffix| suffix == rest),
                    None => suffix.is_none() && *name == start,
                }
            }));
        }
        names
    }
}
