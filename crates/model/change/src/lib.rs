//! Changes of the configuration as values, with what speaks against them and what their maker should know. This
//! crate never sees a command line, and it reads no file and no clock.

#![warn(clippy::iter_over_hash_type)]

pub mod access;
pub mod catalog;
pub mod check_scope;
pub mod checks;
pub mod client_link;
pub mod clones;
pub mod configuration;
pub mod constraints;
pub mod corosync;
pub mod creation;
pub mod definitions;
pub mod disks;
pub mod environment;
pub mod findings;
pub mod groups;
mod ids;
pub mod maintenance;
mod managed;
pub mod moves;
pub mod node_names;
mod nodes;
pub mod note;
pub mod operations;
pub mod preserve;
pub mod properties;
pub mod references;
pub mod resources;
pub mod restart;
mod review;
pub mod service_check;
pub mod service_removal;
pub mod services;
pub mod sets;
pub mod undo;
pub mod unit_settings;
pub mod unsupported;
mod utilization;
pub mod wanted;

pub use checks::Finding;
pub use configuration::Configuration;
pub use constraints::{Colocation, Location, Order, TicketConstraint};
pub use ids::Layout;
pub use note::{Note, Refusal};
pub use review::{Policy, Review, Severity};

/// A name and its value; where values are set, an empty one removes the name.
pub type Pair = (String, String);

/// The value of the first pair with this name.
pub fn value_of<'p>(pairs: &'p [Pair], name: &str) -> Option<&'p str> {
    pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
}

/// All that can be changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// Options of the cluster.
    SetProperties { values: Vec<Pair> },
    /// Attributes of a node that outlast its restarts.
    SetNodeAttributes { node: String, values: Vec<Pair> },
    /// What a node has for resources.
    SetNodeUtilization { node: String, values: Vec<Pair> },
    /// Meta attributes of a resource of any kind.
    SetMeta { resource: String, values: Vec<Pair> },
    /// What a primitive needs of its node.
    SetResourceUtilization { resource: String, values: Vec<Pair> },
    /// Whether resources should run. A tag stands for its members.
    SetEnabled { resources: Vec<String>, enabled: bool },
    /// Whether the cluster takes care of resources. A tag stands for its members.
    SetManaged {
        resources: Vec<String>,
        managed: bool,
        /// Their monitors go on and off with it.
        with_monitors: bool,
    },
    /// A new primitive, alone or in a container.
    AddPrimitive(creation::Primitive),
    /// A new group of existing primitives.
    AddGroup { id: String, members: Vec<String> },
    /// Puts primitives into a group, which is created if necessary. A group that they leave empty is removed.
    Group { id: String, members: Vec<String>, beside: Option<groups::Beside> },
    /// Takes members out of a group; all of them if none is named.
    Ungroup { id: String, members: Vec<String> },
    /// Clones a primitive or group. Its constraints pass to the clone.
    Clone { resource: String, id: Option<String>, meta: Vec<Pair> },
    /// Removes the clone around a resource. A member of a cloned group only leaves the group.
    Unclone { resource: String },
    /// Adds an operation; with `replace`, in place of the one with the same action and role.
    AddOperation { resource: String, operation: operations::Operation, replace: bool },
    /// Updates the operations that have an `id`, and adds the others. Check the result with [`checks::changes`].
    EditOperations { resource: String, set: Vec<operations::Operation>, remove: Vec<String> },
    /// Moves or bans a resource.
    Move(moves::Wish),
    /// Removes resources and all that refers to them.
    DeleteResources { resources: Vec<String> },
    /// Replaces a constraint for the same resource and node.
    AddLocation(Location),
    /// A rule by which an address prefers the nodes that clients can reach.
    AddNetworkRule { address: String, follows: client_link::Follows },
    /// An order of two resources.
    AddOrder(Order),
    /// A colocation of two resources.
    AddColocation(Colocation),
    /// A dependency on a ticket.
    AddTicketConstraint(TicketConstraint),
    /// Removes constraints, or single rules of them.
    DeleteConstraints { ids: Vec<String> },
}

/// Makes a change without regard to findings, and returns its warnings. See [`apply_with`].
///
/// # Errors
/// The change is refused; the document is unchanged.
pub fn apply(configuration: &mut Configuration, change: &Change, force: bool) -> Result<Vec<Note>, Refusal> {
    let mut review = Review::new(force);
    apply_with(configuration, change, &mut review)?;
    Ok(review.into_notes())
}

/// Makes a change under a dialect's review. Every change finishes its checks before its first write, so it needs no copy.
///
/// # Errors
/// The change is refused; the document is unchanged.
pub fn apply_with(
    configuration: &mut Configuration,
    change: &Change,
    review: &mut Review,
) -> Result<(), Refusal> {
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
        Change::AddGroup { id, members } => {
            ids::check_new_id(configuration, id, note::IdKind::Group, review)?;
            groups::join(configuration, id, members, None, review)
        }
        Change::Group { id, members, beside } => {
            groups::join(configuration, id, members, beside.clone(), review)
        }
        Change::Ungroup { id, members } => groups::leave(configuration, id, members, review),
        Change::Clone { resource, id, meta } => {
            clones::add(configuration, resource, id.as_deref(), meta, review)
        }
        Change::Unclone { resource } => clones::remove(configuration, resource, review),
        Change::AddOperation { resource, operation, replace } => {
            operations::add(configuration, resource, operation, *replace, review)
        }
        Change::EditOperations { resource, set, remove } => {
            operations::edit(configuration, resource, set, remove, review)
        }
        Change::Move(wish) => moves::check(configuration, &wish.resource, wish.way, wish.promoted, review)
            .map(|()| wish.write(configuration)),
        Change::DeleteResources { resources } => resources::delete(configuration, resources, review),
        Change::AddLocation(location) => constraints::add_location(configuration, location, review),
        Change::AddNetworkRule { address, follows } => {
            client_link::add_rule(configuration, address, *follows, review)
        }
        Change::AddOrder(order) => constraints::add_order(configuration, order, review),
        Change::AddColocation(colocation) => constraints::add_colocation(configuration, colocation, review),
        Change::AddTicketConstraint(ticket) => constraints::add_ticket(configuration, ticket, review),
        Change::DeleteConstraints { ids } => constraints::delete(configuration, ids, review),
    }
}
