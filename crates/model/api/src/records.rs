//! The stored events of all nodes.

use serde::{Deserialize, Serialize};

use crate::Event;

/// `GET /v1/events/cluster`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ClusterEvents {
    /// Oldest first. What several nodes have recorded appears once for each of them.
    pub events: Vec<Event>,
    /// The nodes whose events could not be fetched.
    pub missing: Vec<MissingRecord>,
}

/// A node whose events could not be fetched.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MissingRecord {
    /// Its name.
    pub node: String,
    /// Why, for people.
    pub reason: String,
}
