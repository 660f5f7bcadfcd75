//! What is to be said about a change, as values. Each dialect puts them into its own words; the words here are for
//! those that have none.

use std::collections::BTreeSet;
use std::fmt;

use crate::{Configuration, Finding};

/// One thing that whoever makes a change should know, or that speaks against it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Note {
    /// One change gives two names of one property different values.
    ConflictingNames { one: String, other: String },
    /// No node of this name is configured.
    NoSuchNode { node: String },
    /// There is no resource with this id, or none of the kind that the change is about.
    NoSuchResource { id: String },
    /// Something has this id already.
    IdTaken { id: String, kind: IdKind },
    /// `problem` says what is wrong with an id.
    BadId { id: String, kind: IdKind, problem: String },
    /// No element has this id.
    NoSuchId { id: String },
    /// The id belongs to another kind of element.
    WrongKind { id: String, expected: &'static str },
    /// There is neither a resource nor a tag with this id.
    NoSuchResourceOrTag { id: String },
    /// There is neither a constraint nor a rule with any of these ids.
    NoSuchConstraints { ids: Vec<String> },
    /// The cluster has no such option; `near` is one with a similar name.
    UnknownProperty { name: String, near: Option<&'static str> },
    /// The cluster writes this option itself.
    PropertyOfCluster { name: String },
    /// An option is to be removed that is not set.
    PropertyNotSet { name: String },
    /// Fencing is turned off.
    FencingOff,
    /// `expected` tells what a value looks like.
    InvalidValue { name: String, value: String, expected: String },
    /// A meta attribute that the cluster does not know; `near` is one with a similar name.
    UnknownMeta { name: String, near: Option<&'static str> },
    /// Utilization is counted in whole numbers.
    NoWholeNumber { name: String, value: String },
    /// Utilization is set, but placement does not look at it.
    UtilizationIgnored,
    /// The cluster does not take care of a resource that was enabled or disabled.
    Unmanaged { id: String },
    /// The cluster takes care of a resource again, but nothing watches it.
    Unmonitored { id: String },
    /// A resource stays as long as tags name it.
    Tagged { id: String, tags: Vec<String> },
    /// A constraint on one of the resources in a clone or bundle, where the whole is probably meant.
    InsideContainer { id: String, kind: &'static str, container: String },
    /// The members of a group are ordered already.
    SameGroup,
    /// The constraint with this id says the same.
    DuplicateConstraint { id: String },
    /// Went together with what it was about.
    ConstraintRemoved { id: String },
    /// A resource was deleted.
    ResourceRemoved { id: String },
    /// A bundle already holds the resource `id`.
    BundleOccupied { bundle: String, id: String },
    /// A resource in a clone or bundle can be neither grouped nor cloned. `kind` is the parent's.
    HasParent { id: String, parent: String, kind: &'static str },
    /// Only primitives can be grouped.
    NotGroupable { id: String, kind: String },
    /// No resource is to join the group.
    NoMembers { group: String },
    /// Resources are named more than once.
    RepeatedMembers { ids: BTreeSet<String> },
    /// Resources are to join the group that they are in.
    AlreadyMembers { group: String, ids: BTreeSet<String> },
    /// A resource is not in this group.
    NotMember { group: String, id: String },
    /// A resource is to be placed before or after itself.
    BesideItself { id: String },
    /// All members would leave a group that a constraint or tag names.
    ReferencedGroupEmptied { group: String, ids: BTreeSet<String> },
    /// A clone cannot hold several resources without their group.
    ClonedGroupEmptied,
    /// A default operation got another interval, because its own was taken.
    IntervalChanged { action: String, from: String, to: String },
    /// A probable mistake, whose severity depends on the dialect.
    Finding { resource: String, finding: Finding },
}

/// What a new id is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IdKind {
    Resource,
    FenceDevice,
    Group,
    Clone,
    Operation,
    Constraint,
}

impl IdKind {
    pub(crate) fn name(self) -> &'static str {
        match self {
            IdKind::Resource => "resource name",
            IdKind::FenceDevice => "stonith name",
            IdKind::Group => "group name",
            IdKind::Operation => "operation id",
            IdKind::Constraint => "constraint id",
            IdKind::Clone => "id",
        }
    }
}

impl Note {
    pub(crate) fn has_parent(configuration: &Configuration, id: &str, parent: xml::NodeId) -> Note {
        let kind = if configuration.name(parent) == "bundle" { "bundle" } else { "clone" };
        Note::HasParent { id: id.to_owned(), parent: configuration.id(parent).to_owned(), kind }
    }

    /// Whether the change is made all the same for somebody who insists (`--force`).
    pub fn can_be_overridden(&self) -> bool {
        matches!(
            self,
            Note::UnknownProperty { .. }
                | Note::PropertyOfCluster { .. }
                | Note::PropertyNotSet { .. }
                | Note::InvalidValue { .. }
                | Note::InsideContainer { .. }
                | Note::DuplicateConstraint { .. }
        )
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hint =
            |near: &Option<&str>| near.map(|it| format!(" (did you mean '{it}'?)")).unwrap_or_default();
        match self {
            Note::ConflictingNames { one, other } => {
                write!(f, "'{one}' and '{other}' are two names of one property: set only one")
            }
            Note::NoSuchNode { node } => write!(f, "there is no node '{node}'"),
            Note::NoSuchResource { id } => write!(f, "there is no resource '{id}'"),
            Note::IdTaken { id, .. } => write!(f, "the id '{id}' is already in use"),
            Note::BadId { problem, .. } => f.write_str(problem),
            Note::NoSuchResourceOrTag { id } => write!(f, "there is no resource or tag '{id}'"),
            Note::NoSuchConstraints { ids } => write!(f, "there is no constraint '{}'", ids.join("', '")),
            Note::UnknownProperty { name, near } => {
                write!(f, "there is no cluster option '{name}'{}", hint(near))
            }
            Note::PropertyOfCluster { name } => write!(f, "the cluster sets '{name}' itself"),
            Note::PropertyNotSet { name } => write!(f, "the cluster option '{name}' is not set"),
            Note::FencingOff => f.write_str(
                "without fencing, a lost node may still run its resources: the cluster cannot keep them from \
                 running twice",
            ),
            Note::InvalidValue { name, value, expected } => {
                write!(f, "'{value}' is not a valid {name} value, use {expected}")
            }
            Note::UnknownMeta { name, near } => {
                write!(f, "the meta attribute '{name}' has no effect{}", hint(near))
            }
            Note::NoWholeNumber { name, value } => write!(f, "{name}={value} is not an integer"),
            Note::UtilizationIgnored => {
                f.write_str("utilization has no effect until the option 'placement-strategy' is set")
            }
            Note::Unmanaged { id } => write!(f, "'{id}' is unmanaged"),
            Note::Unmonitored { id } => write!(f, "'{id}' has no enabled monitor"),
            Note::Tagged { id, tags } => {
                write!(f, "'{id}' cannot be removed while a tag refers to it: '{}'", tags.join("', '"))
            }
            Note::InsideContainer { id, kind, container } => {
                write!(f, "'{id}' is part of the {kind} '{container}': use that in the constraint")
            }
            Note::SameGroup => f.write_str("the resources of a group are already ordered"),
            Note::DuplicateConstraint { id } => write!(f, "this duplicates the constraint '{id}'"),
            Note::ConstraintRemoved { id } => write!(f, "the constraint '{id}' is removed as well"),
            Note::ResourceRemoved { id } => write!(f, "the resource '{id}' is removed"),
            Note::NoSuchId { id } => write!(f, "'{id}' does not exist"),
            Note::WrongKind { id, expected } => write!(f, "'{id}' is not a {expected}"),
            Note::BundleOccupied { bundle, id } => {
                write!(f, "bundle '{bundle}' already contains resource '{id}'")
            }
            Note::HasParent { id, parent, kind } => write!(f, "'{id}' is already in the {kind} '{parent}'"),
            Note::NotGroupable { id, kind } => {
                write!(f, "'{id}' is a {kind} resource, {kind} resources cannot be put into a group")
            }
            Note::NoMembers { group } => write!(f, "there is no resource to add to the group '{group}'"),
            Note::RepeatedMembers { ids } => write!(f, "named more than once: {}", quoted(ids)),
            Note::AlreadyMembers { group, ids } => write!(f, "'{group}' already contains {}", quoted(ids)),
            Note::NotMember { group, id } => write!(f, "'{id}' is not a member of the group '{group}'"),
            Note::BesideItself { id } => write!(f, "Cannot put resource '{id}' next to itself"),
            Note::ReferencedGroupEmptied { group, .. } => {
                write!(f, "'{group}' would be empty: ungroup it first")
            }
            Note::ClonedGroupEmptied => f.write_str("Cannot remove all resources from a cloned group"),
            Note::IntervalChanged { action, from, to } => write!(
                f,
                "changing a {action} operation interval from {from} to {to} to make the operation unique"
            ),
            Note::Finding { resource, finding } => write!(f, "{resource}: {finding}"),
        }
    }
}

/// Why a change is not made: everything that was found to speak against it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal(pub Vec<Note>);

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let texts: Vec<String> = self.0.iter().map(ToString::to_string).collect();
        f.write_str(&texts.join("; "))
    }
}

/// `'a', 'b'`.
pub fn quoted(names: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    names.into_iter().map(|name| format!("'{name}'")).collect::<Vec<_>>().join(", ")
}
