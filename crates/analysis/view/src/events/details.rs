//! The fields that have a JSON object on each line. A code of a later release is read as `Unknown`.

use serde::Deserialize;
use serde::de::DeserializeOwned;

/// Damaged lines are skipped.
pub(super) fn parse<T: DeserializeOwned>(lines: &str) -> Vec<T> {
    lines.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

/// The start of a daemon. Times are by the clock of its node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Start {
    pub node: String,
    pub started_ms: u64,
    pub booted_ms: Option<u64>,
    pub rebooted: Option<bool>,
    /// The previous daemon ran at least until then.
    pub last_alive_ms: Option<u64>,
    pub previous: End,
}

/// How a daemon ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum End {
    Left,
    Replaced,
    /// It exited with an error.
    Failed,
    /// It recorded no end.
    Abrupt,
    #[default]
    #[serde(other)]
    Unknown,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct MemberEnd {
    pub node: String,
    pub how: Departure,
    pub last_heard_ms: Option<u64>,
}

/// How a member ended, as the others saw it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Departure {
    Left,
    Fenced,
    /// Corosync still had its host.
    Daemon,
    Host,
    #[default]
    #[serde(other)]
    Unknown,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Running {
    pub resource: String,
    pub node: String,
    pub promoted: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct PlannedChange {
    /// As in a transition summary, in lower case. The target of `fence` is in `from`.
    pub verb: String,
    pub resource: String,
    pub from: String,
    pub to: String,
    /// It is promoted now.
    pub promoted: bool,
    pub blocked: bool,
    pub reason: String,
    pub cause: Cause,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Cause {
    pub kind: CauseKind,
    pub resource: String,
    pub node: String,
    /// The id of a constraint.
    pub name: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CauseKind {
    NodeLost,
    Failure,
    SecondCopy,
    Fencing,
    Shutdown,
    Standby,
    NoQuorum,
    Disabled,
    Removed,
    Constraint,
    #[default]
    #[serde(other)]
    Unknown,
}
