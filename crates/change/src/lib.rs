//! Changes of the configuration as values, with what speaks against them and what their maker should know. This
//! crate never sees a command line, and it reads no file and no clock.

#![warn(clippy::iter_over_hash_type)]

pub mod access;
pub mod catalog;
pub mod checkup;
pub mod configuration;
pub mod constraints;
pub mod corosync;
pub mod creation;
pub mod environment;
pub mod findings;
pub mod maintenance;
mod managed;
pub mod moves;
pub mod node_names;
mod nodes;
pub mod note;
pub mod properties;
pub mod references;
pub mod resources;
pub mod sets;
pub mod undo;
mod utilization;
pub mod wanted;

pub use configuration::Configuration;
pub use constraints::{Colocation, Location, Order, TicketConstraint};
pub use note::{Note, Refusal, Review};

/// A name and its value; where values are set, an empty one removes the name.
pub type Pair = (String, String);

/// All that can be changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// Options of the cluster.
    SetProperties {
        values: Vec<Pair>,
    },
    /// Attributes of a node that outlast its restarts.
    SetNodeAttributes {
        node: String,
        values: Vec<Pair>,
    },
    /// What a node has for resources.
    SetNodeUtilization {
        node: String,
        values: Vec<Pair>,
    },
    /// Meta attributes of a resource of any kind.
    SetMeta {
        resource: String,
        values: Vec<Pair>,
    },
    /// What a primitive needs of its node.
    SetResourceUtilization {
        resource: String,
        values: Vec<Pair>,
    },
    /// Whether resources should run. A tag stands for its members.
    SetEnabled {
        resources: Vec<String>,
        enabled: bool,
    },
    /// Whether the cluster takes care of resources. A tag stands for its members.
    SetManaged {
        resources: Vec<String>,
        managed: bool,
        /// Their monitors go on and off with it.
        with_monitors: bool,
    },
    AddPrimitive(creation::Primitive),
    /// A group of resources that are there.
    AddGroup(creation::Container),
    /// A clone of a resource that is there.
    AddClone(creation::Container),
    /// Removes resources and all that refers to them.
    DeleteResources {
        resources: Vec<String>,
    },
    AddLocation(Location),
    AddOrder(Order),
    AddColocation(Colocation),
    AddTicketConstraint(TicketConstraint),
    /// Removes constraints, or single rules of them.
    DeleteConstraints {
        ids: Vec<String>,
    },
}

/// Makes a change and gives what is to be said about it. With `force`, what can be overridden is.
///
/// # Errors
/// What speaks against the change. The configuration may then be half changed: work on a copy.
pub fn apply(configuration: &mut Configuration, change: &Change, force: bool) -> Result<Vec<Note>, Refusal> {
    let mut review = Review::new(force);
    make(configuration, change, &mut review)?;
    review.passed()?;
    Ok(review.into_notes())
}

fn make(configuration: &mut Configuration, change: &Change, review: &mut Review) -> Result<(), Refusal> {
    match change {
        Change::SetProperties { values } => properties::set(configuration, values, review),
        Change::SetNodeAttributes { node, values } => {
            nodes::set_attributes(configuration, node, values, review)
        }
        Change::SetNodeUtilization { node, values } => {
            utilization::set_of_node(configuration, node, values, review)
        }
        Change::SetMeta { resource, values } => resources::set_meta(configuration, resource, values, review),
        Change::SetResourceUtilization { resource, values } => {
            utilization::set_of_resource(configuration, resource, values, review)
        }
        Change::SetEnabled { resources, enabled } => {
            resources::set_enabled(configuration, resources, *enabled, review)
        }
        Change::SetManaged { resources, managed, with_monitors } => {
            managed::set(configuration, resources, *managed, *with_monitors, review)
        }
        Change::AddPrimitive(new) => creation::add_primitive(configuration, new, review),
        Change::AddGroup(new) => creation::add_container(configuration, "group", new, review),
        Change::AddClone(new) => creation::add_container(configuration, "clone", new, review),
        Change::DeleteResources { resources } => resources::delete(configuration, resources, review),
        Change::AddLocation(location) => constraints::add_location(configuration, location, review),
        Change::AddOrder(order) => constraints::add_order(configuration, order, review),
        Change::AddColocation(colocation) => constraints::add_colocation(configuration, colocation, review),
        Change::AddTicketConstraint(ticket) => constraints::add_ticket(configuration, ticket, review),
        Change::DeleteConstraints { ids } => constraints::delete(configuration, ids, review),
    }
}
