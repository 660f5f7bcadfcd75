//! systemd units as services of the cluster, for `systole service` and the console (`docs/guides/service.md`).

mod add;
mod address;
mod database;
mod gateway;
mod hosts;
mod members;
pub mod remove;
mod survey;

use change::Configuration;
use change::services::{Kind, Services};

use crate::{Problem, exit};
pub use add::{Plan, plan, plan_with_members};
pub use address::Readdress;
pub use database::{check_address, databases, only_in};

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

fn primitives(configuration: &Configuration) -> impl Iterator<Item = xml::NodeId> {
    configuration.resources().into_iter().filter(|it| configuration.name(*it) == "primitive")
}
