//! How many copies of each resource the configuration allows, and where they are probed: what the interlock checks plans
//! against. No status and no placement goes into it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::iso8601::Clock;
use cib::value::{Role, Score};

use crate::actions::probe::is_probed_on;
use crate::model::{Model, NodeId, PlanOptions, ResourceId};
use crate::{constraints, placement, state};

#[derive(Clone, Debug, Default)]
pub struct Limits {
    /// By the name that executors use. Resources that may run everywhere at once are not listed.
    pub resources: BTreeMap<String, ResourceLimits>,
    /// By id.
    pub nodes: BTreeMap<String, NodeFacts>,
    /// The managed resources with `fast-detection`. They are listed here so that each node reads its configuration only once.
    pub watched: Arc<BTreeSet<String>>,
    /// The resources that a `migration-threshold` moves away from a node where they keep failing.
    pub with_threshold: BTreeSet<String>,
    /// The resources that have an operation with `on-fail=block`.
    pub blocking: BTreeSet<String>,
    /// The managed primitives of clones with `notify=true`.
    pub notifying: BTreeSet<String>,
    /// The `priority` of each resource that has one.
    pub priorities: BTreeMap<String, i32>,
    /// Epoch seconds at which a rule may change these values.
    pub valid_until: Option<i64>,
}

#[derive(Clone, Debug, Default)]
pub struct ResourceLimits {
    pub copies: Option<usize>,
    pub promoted: Option<usize>,
    pub requires_fencing: bool,
    pub migrates: bool,
    /// It runs only inside the containers of its bundle.
    pub is_bundled: bool,
    /// By [`NodeFacts::index`].
    probed: Vec<bool>,
    /// The same for a location score of `-INFINITY`.
    banned: Vec<bool>,
}

#[derive(Clone, Debug)]
pub struct NodeFacts {
    index: usize,
    /// A remote, guest or bundle node.
    pub is_remote: bool,
    /// For a guest or bundle node: the resource that runs it.
    pub launcher: Option<String>,
    /// A remote node whose connection is disabled or deleted.
    pub is_disabled: bool,
    /// A remote node whose connection is unmanaged or in maintenance.
    pub is_unmanaged: bool,
    /// Only `is-managed=false` makes it so: neither the node nor its connection is in maintenance.
    pub is_only_unmanaged: bool,
}

impl ResourceLimits {
    pub fn is_probed_on(&self, node: &NodeFacts) -> bool {
        self.probed[node.index]
    }

    pub fn is_banned_on(&self, node: &NodeFacts) -> bool {
        self.banned[node.index]
    }
}

impl Limits {
    /// `cib` must have no status.
    pub fn read(cib: &cib::Cib, clock: Clock) -> Limits {
        let mut model = state::build(cib, clock, PlanOptions::default());
        constraints::unpack(&mut model);
        placement::apply_node_criteria(&mut model);
        let watched = model.resources.values().filter(|it| it.fast_detection && it.managed);
        let watched = Arc::new(watched.map(|it| it.printable_id().to_string()).collect());
        let with_threshold = model.resources.values().filter(|it| it.has_threshold());
        let with_threshold = with_threshold.map(|it| it.printable_id().to_string()).collect();
        let notifying =
            model.resources.iter().filter(|(id, it)| it.managed && model.resources[model.top_of(*id)].notify);
        let notifying = notifying.map(|(_, it)| it.printable_id().to_string()).collect();
        let priorities = model.resources.values().filter(|it| it.priority != Score::ZERO);
        let priorities = priorities.map(|it| (it.printable_id().to_string(), it.priority.value())).collect();
        let blocking = blocking_resources(&mut model);
        let valid_until = model.recheck_by;
        let mut limits = Limits {
            watched,
            with_threshold,
            blocking,
            notifying,
            priorities,
            valid_until,
            ..Limits::default()
        };
        for (index, node) in model.node_order.iter().enumerate() {
            limits.nodes.insert(model.nodes[*node].id.to_string(), node_facts(&model, *node, index));
        }
        for id in model.resources.ids() {
            let Some(new) = resource_limits(&model, id) else { continue };
            // the instances of an anonymous clone share one entry
            let entry = limits.resources.entry(model.resources[id].printable_id().to_string()).or_insert(new);
            for (probed, node) in entry.probed.iter_mut().zip(&model.node_order) {
                *probed = *probed || is_probed_on(&model, id, *node);
            }
            for (banned, node) in entry.banned.iter_mut().zip(&model.node_order) {
                *banned &=
                    model.resources[id].allowed.get(*node).is_none_or(|it| it.score == -Score::INFINITY);
            }
        }
        limits
    }
}

/// Only remote nodes forget a failure by themselves, so a cluster without them needs no list.
fn blocking_resources(model: &mut Model<'_>) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    if !model.nodes.values().any(|it| it.is_pacemaker_remote()) {
        return found;
    }
    for id in Vec::from_iter(model.resources.ids().filter(|id| model.resources[*id].is_primitive())) {
        let configured = state::operations(model, id).iter().enumerate();
        let configured = configured.map(|(at, it)| (Some(at), it.name.to_string(), it.interval as u32));
        // `op_defaults` apply to these even if they are not configured
        let implied = ["start", "stop"].map(|name| (None, name.to_owned(), 0));
        let blocks = Vec::from_iter(configured.chain(implied)).iter().any(|(at, name, interval)| {
            let meta = state::operation_meta(model, id, *at, name, *interval);
            meta.get("on-fail").is_some_and(|it| it.eq_ignore_ascii_case("block"))
        });
        found.extend(blocks.then(|| model.resources[id].printable_id().to_string()));
    }
    found
}

fn node_facts(model: &Model<'_>, node: NodeId, index: usize) -> NodeFacts {
    let launcher =
        state::launcher_of_node(model, node).map(|it| model.resources[it].printable_id().to_string());
    let connection = model.nodes[node].connection.filter(|_| launcher.is_none());
    let is_left_over = model.nodes[node].is_pacemaker_remote() && model.nodes[node].connection.is_none();
    let is_disabled =
        is_left_over || connection.is_some_and(|it| model.resources[it].next_role == Role::Stopped);
    let is_unmanaged = connection.is_some_and(|it| !model.resources[it].managed);
    let attribute = model.nodes[node].attributes.get("maintenance").map(|it| &**it);
    let is_in_maintenance =
        cib::value::is_true(attribute) || connection.is_some_and(|it| model.resources[it].maintenance);
    NodeFacts {
        index,
        is_remote: model.nodes[node].is_pacemaker_remote(),
        launcher,
        is_disabled,
        is_unmanaged,
        is_only_unmanaged: is_unmanaged && !is_in_maintenance,
    }
}

fn resource_limits(model: &Model<'_>, id: ResourceId) -> Option<ResourceLimits> {
    let it = &model.resources[id];
    if !it.is_primitive() || it.is_fence_device || it.is_remote_connection || it.launcher.is_some() {
        return None;
    }
    let ancestors = std::iter::successors(it.parent, |parent| model.resources[*parent].parent);
    let clone = ancestors.map(|one| &model.resources[one]).find_map(|one| Some((one, one.clone_settings()?)));
    let is_bundled = clone.is_some_and(|(clone, _)| clone.parent.is_some());
    let count = |number: i32| usize::try_from(number).unwrap_or(0);
    let copies = match clone.filter(|_| !it.unique) {
        None => Some(1),
        Some((_, settings)) => Some(count(settings.max)).filter(|max| *max < model.nodes.len()),
    };
    let promoted =
        clone.filter(|(clone, _)| clone.promotable).map(|(_, settings)| count(settings.promoted_max));
    copies.or(promoted).map(|_| ResourceLimits {
        copies,
        promoted,
        requires_fencing: it.needs_fencing(),
        migrates: it.allow_migrate,
        is_bundled,
        probed: vec![false; model.node_order.len()],
        banned: vec![true; model.node_order.len()],
    })
}
