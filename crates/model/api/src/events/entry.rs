//! An entry of the event log, as it is stored and served.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::legacy;

/// The severity of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Detail.
    Debug,
    /// Normal operation.
    Info,
    /// Something changed that an administrator may want to know.
    Notice,
    /// A problem that the cluster handles itself.
    Warning,
    /// A problem that needs an administrator.
    Error,
}

/// One entry of the journal: `GET /v1/events` (server-sent events; `id` is `sequence`).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Event {
    /// Counts from 1 on each start of a daemon and never jumps; a gap means that older entries were dropped.
    pub sequence: u64,
    /// Milliseconds since 1970-01-01 UTC.
    pub time_ms: u64,
    /// Node that wrote this entry.
    pub node: String,
    /// Weight.
    pub severity: Severity,
    /// Stable event kind: `membership`, `dc`, `join`, `cib`, `transition`, `operation`, `fence`, `attribute`, `daemon`, …
    pub kind: String,
    /// Human-readable message.
    pub message: String,
    /// Structured data; the names depend on the kind.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, String>,
}

impl Event {
    /// Whether its field `what`, which is finer than its kind, has this value.
    pub fn is(&self, what: &str) -> bool {
        self.fields.get("what").is_some_and(|it| it == what)
    }

    /// Whether it quotes a failed service or its processes. Only users who may write the whole CIB get such an event.
    pub fn is_evidence(&self) -> bool {
        self.fields.get("topic").is_some_and(|it| it == "evidence")
    }

    /// Whether this is the notice with the timeline of a finished failover.
    pub fn is_failover_summary(&self) -> bool {
        self.fields.get("topic").map_or_else(|| legacy::is_failover_summary(self), |it| it == "failover")
    }
}

/// Query of `GET /v1/events`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct EventQuery {
    /// Only entries after this sequence number; absent: only new ones. 0: all that are kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<u64>,
    /// End the response after the stored entries instead of waiting for new ones.
    #[serde(default)]
    pub no_follow: bool,
}
