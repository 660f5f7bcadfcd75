//! What the latest CIB adds to a record. All of it may be missing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::client_link::{DOWN, LINK_PREFIX};
use cib::mask::Mask;
use cib::value::Role;
use scheduler::model::{Model, Resource, ResourceId};
use xml::Document;

use super::record::What;

#[derive(Clone, Default)]
pub struct Context {
    pub changes: Arc<Vec<api::Change>>,
    pub mask: Mask,
    pub services: BTreeMap<String, Service>,
    pub fence_devices: BTreeSet<String>,
    pub promotable: BTreeSet<String>,
    /// The services that several nodes may provide at once.
    pub clones: BTreeSet<String>,
    /// The primitives that each group, clone, tag and constraint contains or names.
    pub members: BTreeMap<String, BTreeSet<String>>,
    /// The cluster nodes, and whether each is online.
    pub nodes: BTreeMap<String, bool>,
    /// Remote and guest nodes.
    pub remotes: BTreeSet<String>,
    /// The node attributes that rules name.
    pub attributes: BTreeSet<String>,
    /// Where services run: see [`seen`].
    pub state: Vec<What>,
    /// What keeps services down.
    pub obstacles: BTreeMap<String, String>,
    /// The longest time that Corosync takes to notice a lost host.
    pub detection_ms: Option<u64>,
    /// By how much a recorded time may be off.
    pub precision_ms: u64,
    /// When the source ends.
    pub end_ms: u64,
    pub is_pacemaker: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Service {
    /// Equal for services that groups and constraints tie together.
    pub family: usize,
    /// Of the monitor for the role in which it serves.
    pub interval_ms: Option<u64>,
    pub is_sticky: bool,
    pub is_up: bool,
}

impl Context {
    /// From the latest CIB.
    pub fn learn(&mut self, document: &Document, model: &Model<'_>) {
        self.services.clear();
        for (id, it) in model.resources.iter().filter(|it| it.1.is_primitive() && !it.1.removed) {
            match it.is_fence_device {
                true => _ = self.fence_devices.insert(it.configured_id.to_string()),
                false => self.learn_service(model, id),
            }
        }
        for node in model.nodes.values() {
            match node.is_pacemaker_remote() {
                true => _ = self.remotes.insert(node.name.to_string()),
                false => _ = self.nodes.insert(node.name.to_string(), node.online),
            }
        }
        let elements =
            || document.root_element().child("configuration").into_iter().flat_map(|it| it.descendants());
        let named = elements()
            .flat_map(|it| ["attribute", "score-attribute", "node-attribute"].map(|name| it.attr(name)));
        self.attributes = named.flatten().map(str::to_owned).collect();
        self.learn_references(document, "tags");
        self.learn_references(document, "constraints");
        self.learn_families();
        self.learn_lost_links(model);
        self.state = seen(model);
    }

    fn learn_service(&mut self, model: &Model<'_>, id: ResourceId) {
        let (it, top) = (&model.resources[id], &model.resources[model.top_of(id)]);
        let (name, is_promotable) = (it.configured_id.to_string(), is_promotable(model, id));
        let has_several = match is_promotable {
            true => around(model, id).filter_map(Resource::clone_settings).any(|it| it.promoted_max > 1),
            false => top.is_clone() || top.is_bundle(),
        };
        self.promotable.extend(is_promotable.then(|| name.clone()));
        self.clones.extend(has_several.then(|| name.clone()));
        for parent in around(model, id).skip(1) {
            self.members.entry(parent.configured_id.to_string()).or_default().insert(name.clone());
        }
        let monitors =
            scheduler::state::operations(model, id).iter().filter(|it| it.is_enabled() && it.interval > 0);
        let service = self.services.entry(name).or_default();
        let is_for_promoted = |role: Option<&str>| matches!(role, Some("Promoted" | "Master"));
        let monitors = monitors.filter(|it| is_for_promoted(it.attributes.get("role")) == is_promotable);
        service.interval_ms = monitors.map(|it| it.interval).min();
        service.is_sticky = it.stickiness > cib::value::Score::ZERO;
        service.is_up |=
            !it.failed && serves(model, id) && it.active_on.iter().any(|it| model.nodes[*it].online);
    }

    /// An address runs, but is down, on a node whose link has no carrier.
    fn learn_lost_links(&mut self, model: &Model<'_>) {
        for it in model.resources.values().filter(|it| it.is_primitive() && !it.active_on.is_empty()) {
            let attribute = format!("{LINK_PREFIX}{}", it.configured_id);
            let is_lost =
                |node| model.nodes[node].attributes.get(&*attribute).is_some_and(|it| &**it == DOWN);
            if let Some(service) = self.services.get_mut(&*it.configured_id) {
                service.is_up &= !it.active_on.iter().copied().all(is_lost);
            }
        }
    }

    fn learn_references(&mut self, document: &Document, section: &str) {
        let section = document.root_element().child("configuration").and_then(|it| it.child(section));
        for element in section.into_iter().flat_map(|it| it.children()) {
            let direct = ["rsc", "with-rsc", "first", "then"].map(|name| element.attr(name));
            let inner = element.descendants().filter(|it| matches!(it.name(), "resource_ref" | "obj_ref"));
            let ids = direct.into_iter().chain(inner.map(|it| it.attr("id"))).flatten();
            let primitives = ids.flat_map(|id| self.primitives(id)).collect();
            self.members.insert(element.attr("id").unwrap_or_default().to_owned(), primitives);
        }
    }

    fn learn_families(&mut self) {
        let mut ties: BTreeMap<&String, Vec<&String>> = BTreeMap::new();
        for (one, next) in self.members.values().flat_map(|it| it.iter().zip(it.iter().skip(1))) {
            ties.entry(one).or_default().push(next);
            ties.entry(next).or_default().push(one);
        }
        let names = Vec::from_iter(self.services.keys().cloned());
        let mut visited = BTreeSet::new();
        for (family, first) in names.iter().enumerate() {
            let mut pending = vec![first];
            while let Some(id) = pending.pop() {
                if visited.insert(id) {
                    self.services.get_mut(id).into_iter().for_each(|it| it.family = family);
                    pending.extend(ties.get(id).into_iter().flatten());
                }
            }
        }
    }

    /// The primitives that an id stands for. Any other name stands for itself.
    pub(super) fn primitives(&self, id: &str) -> Vec<String> {
        self.members.get(id).map_or_else(|| vec![id.to_owned()], |it| it.iter().cloned().collect())
    }

    /// Resources that the CIB lacks have the same one, because they may depend on each other.
    pub(super) fn family(&self, id: &str) -> Option<usize> {
        self.services.get(id).map(|it| it.family)
    }

    pub(super) fn is_node(&self, name: &str) -> bool {
        self.nodes.contains_key(name) || self.remotes.contains(name)
    }

    /// Whether the scheduler reads this node attribute.
    pub(super) fn is_decisive(&self, name: &str) -> bool {
        self.attributes.contains(name)
            || ["standby", "maintenance", "terminate"].contains(&name)
            || ["master-", "#health"].iter().any(|it| name.starts_with(it))
    }
}

/// A resource and all that contain it.
fn around<'m>(model: &'m Model<'_>, id: ResourceId) -> impl Iterator<Item = &'m Resource> {
    let resources = &model.resources;
    std::iter::successors(Some(&resources[id]), move |it| it.parent.map(|it| &resources[it]))
}

fn is_promotable(model: &Model<'_>, id: ResourceId) -> bool {
    around(model, id).any(|it| it.promotable && it.is_clone())
}

fn serves(model: &Model<'_>, id: ResourceId) -> bool {
    model.resources[id].current_role == Role::Promoted || !is_promotable(model, id)
}

/// Where each service runs according to a CIB, and the second copies. Failed, pending and unprobed services are left out.
pub fn seen(model: &Model<'_>) -> Vec<What> {
    let mut places: BTreeMap<&str, (Vec<String>, BTreeSet<_>)> = BTreeMap::new();
    let mut unclear = BTreeSet::new();
    for (id, it) in model.resources.iter().filter(|it| it.1.is_primitive() && !it.1.is_fence_device) {
        let (nodes, probed) = places.entry(&it.configured_id).or_default();
        nodes.extend(
            it.active_on.iter().filter(|_| serves(model, id)).map(|it| model.nodes[*it].name.to_string()),
        );
        probed.extend(it.probed_on.iter().copied());
        unclear.extend(
            (it.failed || it.start_pending || it.pending_task.is_some()).then_some(&*it.configured_id),
        );
    }
    let online = model.nodes.iter().filter(|it| it.1.online && !it.1.is_pacemaker_remote());
    let online = BTreeSet::from_iter(online.map(|it| it.0));
    places.retain(|id, (nodes, probed)| {
        !unclear.contains(id) && (!nodes.is_empty() || !online.is_empty() && online.is_subset(probed))
    });
    let places = What::seen(places.into_iter().map(|(id, (nodes, _))| (id.to_owned(), nodes))).into_iter();
    let extra = scheduler::state::extra_copies(model).into_iter();
    places.chain(extra.map(|it| What::SecondCopy { resource: it.resource, nodes: it.nodes })).collect()
}
