//! The floating addresses at which clients reach the services.

use std::collections::{BTreeMap, BTreeSet};

use change::services::{Services, address_parameter};
use cib::value::Role;
use scheduler::model::{Model, ResourceId};
use scheduler::state::parameters;

use super::{Finding, Service, State};
use crate::why::DatabaseTrouble;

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

/// The running databases whose address is stopped, and has been put into the group of another service. The state of the database
/// then no longer includes that of the address.
pub(super) fn stopped_elsewhere(services: &[Service], named: &Services) -> Vec<Finding> {
    let of_address = |address: &Service| {
        let group = named.find(&address.id)?;
        let (owner, name) = (&group.name, group.part(&address.id)?.database.as_deref()?);
        let database = services.iter().find(|it| it.id == name && it.is_up())?.database.as_ref()?;
        let fix = match address.state {
            State::Disabled => format!(
                "run 'systole service start {owner}'. To stop only another member of that group, use 'pcs resource disable'"
            ),
            _ => format!("repair {owner}, or take the other members out of that group"),
        };
        let text = format!("clients cannot reach {name} through {}, which is stopped in {owner}", address.id);
        let cause = database.cause(&database.primary()?.node, DatabaseTrouble::Address, text, &fix);
        Some(Finding { cause, resources: vec![name.to_owned()] })
    };
    services
        .iter()
        .filter(|it| matches!(it.state, State::Disabled | State::Down))
        .filter_map(of_address)
        .collect()
}
