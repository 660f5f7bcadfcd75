//! What pages can ask for.

use change::Pair;
use serde::{Deserialize, Serialize};

use super::Definition;

/// One thing that a user wants.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub enum Wish {
    /// Of a resource, or of a tag's members.
    Enable {
        resource: String,
    },
    Disable {
        resource: String,
    },
    /// Maintenance of a resource; switching it off also removes `is-managed=false`.
    HandsOff {
        resource: String,
        on: bool,
    },
    /// Leaves no constraint behind, unless it is to `stay`.
    Move {
        resource: String,
        node: String,
        #[serde(default)]
        promoted: bool,
        #[serde(default)]
        stay: bool,
        /// It leaves the node, and the scheduler chooses the destination.
        #[serde(default)]
        away: bool,
    },
    Restart {
        resource: String,
    },
    Rename {
        resource: String,
        name: String,
    },
    Clone {
        resource: String,
        meta: Vec<Pair>,
    },
    AddGroup {
        id: String,
        members: Vec<String>,
    },
    /// A constraint, template, tag or alert. Here and below, `original` is what the form began with: the edit is refused if
    /// that has changed since.
    Define {
        definition: Definition,
        original: Option<Definition>,
    },
    /// Starts or stops the cluster services of a node.
    SetRunning {
        node: String,
        on: bool,
    },
    KeepOff {
        resource: String,
        node: String,
        #[serde(default)]
        promoted: bool,
        minutes: Option<u32>,
    },
    ForgetFailures {
        resource: Option<String>,
        node: Option<String>,
    },
    LookAgain {
        resource: Option<String>,
        node: Option<String>,
    },
    /// With its members, and all that refers to it.
    Delete {
        resource: String,
    },
    /// Removes a constraint, tag or template, or dissolves a group or clone.
    Remove {
        id: String,
    },
    /// An empty value removes a name.
    Set {
        of: Owner,
        #[serde(default)]
        id: String,
        values: Vec<Pair>,
    },
    /// Operations that are not listed are removed.
    SetOperations {
        resource: String,
        operations: Vec<Operation>,
        /// The list when the form was opened. With it, only the difference is applied, and other edits stay.
        original: Option<Vec<Operation>>,
    },
    /// The members of a group that exists, in order; former members stay as resources of their own.
    SetMembers {
        group: String,
        members: Vec<String>,
        original: Option<Vec<String>>,
    },
    /// The fencing levels that name this node.
    SetLevels {
        node: String,
        levels: Vec<Vec<String>>,
        original: Option<Vec<Vec<String>>>,
    },
    Add(New),
    Wizard {
        name: String,
        answers: Vec<Pair>,
    },
    Location {
        id: Option<String>,
        resource: String,
        node: String,
        score: String,
    },
    Chain(Chain),
    /// Statements of `crm configure`.
    Write {
        text: String,
        #[serde(default)]
        replace: bool,
        /// The id and text of the edited object.
        original: Option<Pair>,
    },
    /// Gives a user or group a ready role, or takes it away.
    GiveRole {
        name: String,
        group: bool,
        role: Option<String>,
    },
    Ticket {
        ticket: String,
        granted: bool,
    },
    /// A standby with the checks of `systole drain`, or its end with those of `systole undrain`.
    Drain {
        node: String,
        on: bool,
    },
    Standby {
        node: String,
        on: bool,
    },
    Maintenance {
        node: String,
        on: bool,
    },
    Fence {
        node: String,
        #[serde(default)]
        off: bool,
    },
    /// Reboots a node by its fence devices, and records the proof.
    TestFencing {
        node: String,
    },
    ConfirmFenced {
        node: String,
    },
    /// Takes one change of the configuration back; later ones stay.
    Undo {
        number: u64,
    },
    /// Only for previews.
    Lose {
        node: String,
    },
    /// Only for previews.
    Fail {
        resource: String,
        node: String,
    },
}

/// Which names and values are set.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Owner {
    Parameters,
    Meta,
    Utilization,
    NodeAttributes,
    NodeUtilization,
    Options,
    ResourceDefaults,
    OperationDefaults,
}

/// A new primitive or template.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct New {
    pub id: String,
    /// An agent's full name, or `@TEMPLATE`.
    pub agent: String,
    pub parameters: Vec<Pair>,
    pub meta: Vec<Pair>,
    pub operations: Vec<Operation>,
    pub description: String,
    /// It, or its clone, is created stopped.
    pub disabled: bool,
    pub shape: Shape,
    pub clone_meta: Vec<Pair>,
    /// The group that it joins; one that does not exist is made.
    pub group: Option<String>,
    /// In a group the member before it; else a resource that it runs with and starts after.
    pub after: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Shape {
    #[default]
    Single,
    Clone,
    Promotable,
    Template,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Operation {
    /// Of one that exists.
    pub id: Option<String>,
    pub name: String,
    pub values: Vec<Pair>,
}

/// An order or colocation as stages, in the order in which things start: each stage depends on the one before it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Chain {
    /// The constraint that it replaces.
    pub id: Option<String>,
    /// A colocation, not an order.
    pub together: bool,
    pub stages: Vec<Vec<String>>,
    /// A colocation's score, an order's kind.
    pub strength: String,
    /// The rest depends on the promoted role of the first stage.
    #[serde(default)]
    pub promoted: bool,
}
