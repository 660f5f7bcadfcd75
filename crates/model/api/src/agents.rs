//! Queries about the installed agents.

use serde::{Deserialize, Serialize};

/// Query of `GET /v1/agents`: without a class, the classes; with `ocf` and no provider, the providers;
/// else the agent types.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct AgentQuery {
    /// Class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// Provider, for class `ocf`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
}

/// Query of `GET /v1/agents/metadata`; the answer is XML text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct MetadataQuery {
    /// `class:type` or `class:provider:type`.
    pub agent: String,
}
