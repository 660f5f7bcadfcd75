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

use crate::{Problem, exit};
pub use add::{Plan, plan, plan_with_members};
pub use address::Readdress;
pub use database::{check_address, databases, only_in};
pub use gateway::gateway_of;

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
    let group = configuration.resource(id).and_then(|it| configuration.container(it));
    let mut all = group.map(|it| configuration.primitives(it)).unwrap_or_default();
    all.retain(|it| configuration.meta(*it, change::unit_settings::PART_OF).is_some_and(|it| it == id));
    all
}

fn primitives(configuration: &Configuration) -> impl Iterator<Item = xml::NodeId> {
    configuration.resources().into_iter().filter(|it| configuration.name(*it) == "primitive")
}

/// The address or the sockets that `service add` has created for the service `id`. `part` is `address` or `socket`.
pub fn parts(configuration: &Configuration, id: &str, part: &str) -> Vec<xml::NodeId> {
    let group = configuration.resource(id).and_then(|it| configuration.container(it));
    let mut members = group.map(|it| configuration.primitives(it)).unwrap_or_default();
    // a service that has joined a group shares its address
    let founder = group.and_then(|it| configuration.id(it).strip_suffix("-group"));
    let name = format!("{}-{part}", founder.filter(|_| part == "address").unwrap_or(id));
    members.retain(|it| configuration.id(*it).trim_end_matches(char::is_numeric) == name);
    members
}
