//! systemd units as services of the cluster, for `systole service` and the console (`docs/guides/service.md`).

mod add;
mod address;
mod database;
mod disk;
mod gateway;
mod hosts;
mod members;
pub mod remove;
mod survey;
mod switch;
mod waits;

use change::Configuration;
use change::services::{Kind, Services};

use crate::{Problem, exit};
pub use add::{Plan, plan, plan_with_members};
pub use address::{Address, AddressChanges, Readdress};
pub use database::{check_address, databases, only_in};
pub use switch::Switch;
pub use waits::{nodes_of, until_stopped, until_up};

fn refusal(text: impl Into<String>) -> Problem {
    Problem::new(exit::ERROR, text)
}

fn short(unit: &str) -> &str {
    unit.trim_end_matches(".service")
}

/// The id that a unit's resource gets unless the user names another.
pub fn default_id(unit: &str) -> String {
    let own = change::configuration::sanitized(&short(unit).replace('@', "-").replace("\\x2d", "-"));
    if own.starts_with(char::is_alphabetic) { own } else { format!("service-{own}") }
}

/// The resources of the further units that were added with the service `id`, in the order of their start.
pub fn members_of(configuration: &Configuration, id: &str) -> Vec<xml::NodeId> {
    added_with(configuration, id, |kind| kind != Kind::Socket)
}

/// The resources of the sockets of the service `id`, in the order of their start.
pub fn sockets_of(configuration: &Configuration, id: &str) -> Vec<xml::NodeId> {
    added_with(configuration, id, |kind| kind == Kind::Socket)
}

fn added_with(configuration: &Configuration, id: &str, is_wanted: fn(Kind) -> bool) -> Vec<xml::NodeId> {
    let services = Services::of(configuration);
    let parts = services.find(id).map(|it| it.added_with(id)).unwrap_or_default();
    parts.iter().filter(|it| is_wanted(it.kind)).filter_map(|it| configuration.resource(&it.id)).collect()
}

/// The id of the first address resource of the service that `id` belongs to.
pub fn first_address(configuration: &Configuration, id: &str) -> Option<String> {
    Some(Services::of(configuration).find(id)?.addresses().next()?.id.clone())
}

/// Sets meta attributes; an empty value removes one. A set that becomes empty goes too, unless something refers to it.
fn set_meta(configuration: &mut Configuration, id: &str, values: Vec<change::Pair>) -> Result<(), Problem> {
    change::apply(configuration, &change::Change::SetMeta { resource: id.to_owned(), values }, false)?;
    let set = configuration.resource(id).and_then(|it| configuration.first_set(it, "meta_attributes"));
    let is_unused = |set: &xml::NodeId| {
        let own = configuration.id(*set);
        let mut all = configuration.document.root_element().descendants();
        !own.is_empty()
            && configuration.children(*set).is_empty()
            && !all.any(|it| ["id-ref", "reference"].iter().any(|name| it.attr(name) == Some(own)))
    };
    if let Some(set) = set.filter(is_unused) {
        configuration.document.remove(set);
    }
    Ok(())
}

fn primitives(configuration: &Configuration) -> impl Iterator<Item = xml::NodeId> {
    configuration.resources().into_iter().filter(|it| configuration.name(*it) == "primitive")
}
