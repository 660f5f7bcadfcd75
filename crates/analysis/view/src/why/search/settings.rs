//! Which element of the configuration holds a setting that keeps a resource down.

use cib::base_name;
use cib::config::{Resource, ResourceKind};
use scheduler::model::ResourceId;

use crate::why::cause::{Cause, NodeTrouble};
use crate::why::run::Run;

/// Why the cluster leaves the resource alone, apart from fencing and failures.
pub(crate) fn unmanaged(run: &Run<'_>, leaf: ResourceId) -> Option<Cause> {
    let model = &run.model;
    if model.options.maintenance_mode {
        return Some(Cause::ClusterMaintenance);
    }
    let it = &model.resources[leaf];
    let says = |name: &str, word: bool| {
        let text = it.meta.get(name).filter(|text| !text.eq_ignore_ascii_case("default"));
        text.is_some_and(|text| (cib::value::parse_boolean(text) == Some(true)) == word)
    };
    for (setting, word) in [("maintenance", true), ("is-managed", false)] {
        if says(setting, word) {
            let (on, is_default) = holder(run, leaf, setting);
            return Some(Cause::Unmanaged { on, setting: setting.to_owned(), is_default });
        }
    }
    let node = it.active_on.iter().find(|node| model.nodes[**node].maintenance)?;
    Some(Cause::Node { node: model.nodes[*node].name.to_string(), state: NodeTrouble::Maintenance })
}

/// The id of the element that holds a meta-attribute: the resource, or what is around it. The flag is set if the value
/// comes from a template or the defaults. The id is then the resource's, since the value can be overruled there.
pub(super) fn holder(run: &Run<'_>, leaf: ResourceId, name: &str) -> (String, bool) {
    let model = &run.model;
    let configured = &model.cib.configuration.resources;
    let around = std::iter::successors(Some(leaf), |id| model.resources[*id].parent);
    let elements = around.filter_map(|id| find(configured, base_name(&model.resources[id].configured_id)));
    let elements: Vec<&Resource> = elements.collect();
    let holds = |it: &&&Resource| {
        let mut values = cib::nvpair::Values::new();
        cib::nvpair::unpack(&it.meta, &cib::rule::RuleInput::at(run.now), None, &mut values);
        values.contains(name)
    };
    let found = elements.iter().find(holds);
    let element = found.or(elements.first());
    let id = element.map_or_else(|| model.resources[leaf].configured_id.to_string(), |it| it.id.to_string());
    (id, found.is_none() && element.is_some())
}

/// Whether it is a bundle whose replicas all use one port of their host, so that `replicas-per-host` has no effect.
pub(super) fn has_one_port(run: &Run<'_>, id: &str) -> bool {
    let Some(ResourceKind::Bundle(it)) = find(&run.cib.configuration.resources, id).map(|it| &it.kind) else {
        return false;
    };
    it.primitive.is_some() && it.network.control_port.is_some() && it.network.ip_range_start.is_none()
}

/// The element with this id.
fn find<'c>(resources: &'c [Resource], id: &str) -> Option<&'c Resource> {
    resources.iter().find_map(|it| {
        if *it.id == *id {
            return Some(it);
        }
        match &it.kind {
            ResourceKind::Primitive(_) => None,
            ResourceKind::Group(members) => find(members, id),
            ResourceKind::Clone(inner) => find(std::slice::from_ref(inner.as_deref()?), id),
            ResourceKind::Bundle(bundle) => find(std::slice::from_ref(bundle.primitive.as_ref()?), id),
        }
    })
}
