//! Which resources `systole service remove` deletes: what was named, and what was added with it and is of no use to anything else.

use cib::client_link::LINK_PREFIX;

use crate::Configuration;
use crate::client_link::{self, NetworkRule};
use crate::services::{Kind, Part, Service, Services, ids};

/// The addresses go with the last other member of their group, unless one of them was added by hand or belongs to a database. If the
/// group itself is named, only the addresses of databases stay.
pub fn resources(configuration: &Configuration, id: &str) -> Vec<String> {
    let typed = cib::Cib::without_status(&configuration.document).configuration;
    let (services, rules) = (Services::of_typed(&typed), client_link::rules(&typed));
    let Some(service) = services.find(id) else { return vec![id.to_owned()] };
    let members = || service.parts.iter().filter(|it| it.top == service.top);
    if id == service.top && members().any(|it| it.id != id && it.database.is_some()) {
        let others = Vec::from_iter(members().filter(|it| it.database.is_none()).map(|it| it.id.clone()));
        return if others.is_empty() { vec![id.to_owned()] } else { others };
    }
    let mut all = Vec::from_iter(service.added_with(id).into_iter().map(|it| &*it.id).chain([id]));
    let rest = Vec::from_iter(members().filter(|it| id != service.top && !all.contains(&&*it.id)));
    // a service that has joined a group shares the addresses of the one that the group is named after
    let founder = ids::name_of_group(&service.top);
    let is_spare = |it: &Part| {
        let is_own = added_for(&rules, &it.id).is_some_and(|name| name == id || Some(name) == founder);
        it.kind == Kind::Address && it.database.is_none() && is_own
    };
    if (id == service.top || members().any(|it| it.id == id)) && rest.iter().all(|it| is_spare(it)) {
        all.extend(rest.iter().map(|it| &*it.id));
        let pings = service.parts_of(Kind::Gateway).filter(|it| !serves_others(configuration, service, it));
        all.extend(pings.map(|it| &*it.id));
    }
    all.into_iter().map(str::to_owned).collect()
}

/// The service for which a command has added this address. After a rename, the attribute of its link still has the old id.
fn added_for<'a>(rules: &'a [NetworkRule], address: &'a str) -> Option<&'a str> {
    let rules = rules.iter().filter(|it| it.address == address);
    let old_ids = rules.filter_map(|it| it.attribute.strip_prefix(LINK_PREFIX));
    old_ids.chain([address]).find_map(ids::name_of_address)
}

/// Whether a constraint names this ping or its attribute, apart from the locations of the service itself.
fn serves_others(configuration: &Configuration, service: &Service, ping: &Part) -> bool {
    let attribute = configuration.resource(&ping.id).and_then(|it| configuration.parameter(it, "name"));
    let names = [&*ping.id, &ping.top, attribute.as_deref().unwrap_or(&ping.id)];
    let is_own = |constraint: &xml::NodeId| {
        let resource = configuration.attribute(*constraint, "rsc");
        configuration.name(*constraint) == "rsc_location"
            && service.parts.iter().any(|it| it.id == resource || it.top == resource)
    };
    let names_it = |element: xml::NodeId| {
        let mut keys = ["rsc", "with-rsc", "first", "then", "attribute", "score-attribute"].into_iter();
        keys.any(|key| names.contains(&configuration.attribute(element, key)))
            || configuration.name(element) == "resource_ref" && names.contains(&configuration.id(element))
    };
    let all = configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
    let others = all.into_iter().filter(|it| !is_own(it));
    others.flat_map(|it| configuration.descendants(it).into_iter().chain([it])).any(names_it)
}
