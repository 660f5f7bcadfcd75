//! Probable mistakes. Each dialect has a [`crate::Policy`] that gives every one of them a severity.

use std::fmt;

use crate::Pair;
use crate::catalog::{AgentName, NoMetadata};
use crate::note::quoted;

/// A probable mistake in a resource, or in an edit of it. Unlike a [`crate::Note`], it never makes an edit impossible.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finding {
    /// The agent's metadata cannot be read.
    AgentUnavailable { agent: AgentName, reason: NoMetadata },
    /// A parameter has no value.
    EmptyParameter { name: String },
    /// `allowed` is empty if the agent lists no parameters. A generic one is read by the cluster or by tracing.
    UnknownParameter { name: String, allowed: Vec<String>, is_generic: bool },
    /// A required parameter is not set. `old_names` may stand in for it; each says whether it is deprecated.
    MissingParameter { name: String, old_names: Vec<(String, bool)>, fallback: Option<Fallback> },
    /// The agent has newer names for a parameter.
    DeprecatedParameter { name: String, instead: Vec<String> },
    /// A fence device sets `action`, which overrides what the cluster asks for.
    FixedFenceAction,
    /// Other resources have the same value for one unique parameter.
    SharedValue { name: String, value: String, others: Vec<String> },
    /// Other resources have the same values for a whole group of unique parameters.
    NotUnique { agent: AgentName, group: String, values: Vec<Pair>, others: Vec<String> },
    /// An operation has options that are not among [`crate::operations::OPTIONS`].
    UnknownOptions { names: Vec<String> },
    /// The agent does not list this action. The start and stop of a fence device are built into the cluster.
    UnknownAction { action: String, known: Vec<String>, is_built_in: bool },
    /// An option of an operation has none of its documented values; the cluster may still read it.
    UnlistedValue { name: &'static str, value: String, allowed: &'static [&'static str] },
    /// The cluster cannot read an option of an operation.
    InvalidValue { action: String, name: String, value: String, expected: String },
    /// `Master` or `Slave`.
    DeprecatedRole { role: String },
    /// An operation has both `interval-origin` and `start-delay`.
    TwoDelays,
    /// Operations have the same action and interval. `first` is the id of the first, if it has one.
    DuplicateOperation { action: String, intervals: Vec<String>, first: Option<String>, advised: String },
    /// A new operation differs from those with these ids in neither action, role nor depth.
    SimilarOperation { action: String, others: Vec<String> },
    /// A monitor has the interval 0.
    MonitorRunsOnce { advised: String },
    /// An action that cannot recur has an interval.
    RecurringAction { action: String, interval: String },
    /// A timeout, the operation's own or the default, is shorter than the agent advises.
    ShortTimeout { action: String, timeout: String, advised: String, is_default: bool },
    /// A clone option works only with OCF agents.
    NeedsOcf { agent: AgentName, option: &'static str },
    /// The agent of a promotable clone lists no `promote`. Before OCF 1.1 the list may be incomplete.
    NoPromoteAction { agent: AgentName, is_certain: bool },
    /// A fence device is cloned.
    ClonedFenceDevice,
    /// A fence device joins a group.
    GroupedFenceDevice,
    /// No enabled fence device or watchdog remains. It is implied if a device is only disabled through its group or clone.
    LastFenceDevice { is_fencing_enabled: bool, is_implied: bool },
    /// The name of a remote or guest node is in use.
    NodeNameTaken { name: String, by: Holder },
    /// A remote or guest node has the same address as that of the resource `other`.
    SharedAddress { address: String, other: String, is_same_port: bool },
    /// The bundle has neither `control-port` nor `ip-range-start`.
    UnreachableInBundle { bundle: String },
    /// A resource leaves this group to join another.
    InOtherGroup { group: String },
    /// All members leave a group.
    GroupDissolved,
    /// A move or ban of the promoted role does not name a promotable clone; `clone` is the one around it.
    NotPromotable { clone: Option<String> },
    /// A move names this clone or bundle, or a part of it.
    MoveOfInstances { container: String },
}

/// What has the name of a remote or guest node already.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holder {
    /// Another remote or guest node.
    RemoteNode,
    ClusterNode,
    /// An element of the configuration has it as its id.
    Id,
    /// An entry in `nodes`, which a guest shares with any former guest of that name.
    NodeEntry,
}

/// Why a resource may work without a required parameter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fallback {
    /// The agent has a default.
    Agent,
    /// An old name of the parameter is set.
    OldName,
    /// The cluster passes it to fence agents.
    Cluster,
}

/// Parameter values are left out: they may be secret.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use Finding::*;
        f.write_str(&match self {
            AgentUnavailable { agent, reason } => format!("cannot read the metadata of {agent}: {reason}"),
            EmptyParameter { name } => format!("{name} cannot be empty"),
            UnknownParameter { name, .. } => format!("the agent has no parameter '{name}'"),
            MissingParameter { name, .. } => format!("the required parameter '{name}' is missing"),
            DeprecatedParameter { name, instead } => {
                format!("'{name}' is deprecated, use {}", quoted(instead))
            }
            FixedFenceAction => {
                "'action' is deprecated, use 'pcmk_off_action' or 'pcmk_reboot_action'".into()
            }
            SharedValue { name, others, .. } => format!("'{name}' is the same as in {}", quoted(others)),
            NotUnique { values, others, .. } => {
                let names = quoted(values.iter().map(|(name, _)| name));
                format!("{names} must be unique, but is the same as in {}", quoted(others))
            }
            UnknownOptions { names } => format!("operations have no option {}", quoted(names)),
            UnknownAction { action, .. } => format!("the agent has no action '{action}'"),
            UnlistedValue { name, value, allowed } => {
                format!("'{value}' is not a valid {name} value, use {}", quoted(*allowed))
            }
            InvalidValue { action, name, value, expected } => {
                format!("'{value}' is not valid as {name} of {action}: use {expected}")
            }
            DeprecatedRole { role } => format!("the role name '{role}' is deprecated"),
            TwoDelays => "an operation cannot have both 'interval-origin' and 'start-delay'".into(),
            DuplicateOperation { action, intervals, .. } => {
                format!("each {action} needs its own interval, but they have {}", intervals.join(" and "))
            }
            SimilarOperation { action, .. } => format!("there is already a {action} operation"),
            MonitorRunsOnce { .. } => "a monitor with interval 0 runs only once, as a probe".into(),
            RecurringAction { action, .. } => format!("{action} cannot recur, so its interval must be 0"),
            ShortTimeout { action, timeout, advised, .. } => {
                format!("the {action} timeout {timeout} is shorter than the {advised} that the agent advises")
            }
            NeedsOcf { agent, option } => format!("a {option} clone needs an OCF agent, not {agent}"),
            NoPromoteAction { agent, .. } => format!("the clone is promotable, but {agent} has no 'promote'"),
            ClonedFenceDevice => "a fence device needs no clone: every node can use it".into(),
            GroupedFenceDevice => "fence devices in groups are deprecated".into(),
            LastFenceDevice { .. } => {
                "without its last fence device the cluster cannot recover from a lost node".into()
            }
            NodeNameTaken { name, by } => {
                let holder = match by {
                    Holder::RemoteNode => "the name of another remote or guest node",
                    Holder::ClusterNode => "the name of a cluster node",
                    Holder::Id | Holder::NodeEntry => "an id in the configuration",
                };
                format!("the node name '{name}' is also {holder}")
            }
            SharedAddress { other, .. } => {
                format!("its node has the same address as that of '{other}': two connections to one host")
            }
            UnreachableInBundle { bundle } => format!("'{bundle}' needs 'control-port' or 'ip-range-start'"),
            InOtherGroup { group } => format!("remove it from the group '{group}' first"),
            GroupDissolved => "a group needs at least one member".into(),
            NotPromotable { clone: Some(clone) } => format!("the promoted role belongs to '{clone}'"),
            NotPromotable { clone: None } => "only a promotable clone has a promoted role".into(),
            MoveOfInstances { container } => format!("instances of '{container}' can be banned, not moved"),
        })
    }
}
