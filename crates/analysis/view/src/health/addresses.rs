//! The floating addresses at which clients reach the services.

use std::collections::{BTreeMap, BTreeSet};

use change::services::address_parameter;
use cib::value::Role;
use scheduler::model::{Model, ResourceId};
use scheduler::state::parameters;

/// By outermost resource: the addresses in it, or else the single ones that it has to run with.
pub(super) fn all(model: &mut Model<'_>) -> BTreeMap<String, BTreeSet<String>> {
    let mut own: BTreeMap<ResourceId, BTreeSet<String>> = BTreeMap::new();
    for id in Vec::from_iter(model.resources.iter().filter(|(_, it)| !it.removed).map(|(id, _)| id)) {
        let Some(name) = model.resources[id].agent().and_then(|it| address_parameter(&it.kind)) else {
            continue;
        };
        // a rule may give each site another one
        let node = model.resources[id].active_on.first().copied();
        let address = parameters(model, id, node).get(name).map(|it| it.to_string());
        own.entry(model.root_of(id)).or_default().extend(address);
    }
    let mut all = own.clone();
    for it in model.colocations.values().filter(|it| it.score.is_infinite() && it.node_attribute.is_none()) {
        for (address, user, role) in
            [(it.dependent, it.primary, it.primary_role), (it.primary, it.dependent, it.dependent_role)]
        {
            let user = model.root_of(user);
            let is_in_one_place = !model.resources[user].is_clone() || role == Role::Promoted;
            if let Some(addresses) = own.get(&address)
                && model.resources[address].is_primitive()
                && is_in_one_place
                && !own.contains_key(&user)
            {
                all.entry(user).or_default().extend(addresses.clone());
            }
        }
    }
    all.into_iter()
        .map(|(id, addresses)| (model.resources[id].configured_id.to_string(), addresses))
        .collect()
}
