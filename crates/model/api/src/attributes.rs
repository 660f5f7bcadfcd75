//! Node attributes.

use serde::{Deserialize, Serialize};

/// `POST /v1/attributes`: change a node attribute.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AttributeChange {
    /// Node; none: the answering node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Attribute name.
    pub name: String,
    /// New value, `value++` or `value+=N`; none removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// `name` is an extended regular expression over existing names.
    #[serde(default)]
    pub pattern: bool,
    /// Keep the value and change only the dampening.
    #[serde(default)]
    pub only_dampening: bool,
    /// Keep the value and write all values to the CIB again.
    #[serde(default)]
    pub refresh: bool,
    /// Dampening of this attribute in milliseconds, if it is to be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dampening_ms: Option<u64>,
    /// Set id in the status section instead of `status-NODEID`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<String>,
    /// Do not write it to the CIB.
    #[serde(default)]
    pub private: bool,
    /// Change `name` as utilization attribute.
    #[serde(default)]
    pub utilization: bool,
    /// Accept a node that is not known yet. Its value stays out of the CIB while the node is unknown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_unknown_node: bool,
}

/// One attribute value: an element of the answer of `GET /v1/attributes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Attribute {
    /// Node name.
    pub node: String,
    /// Attribute name.
    pub name: String,
    /// Value.
    pub value: String,
}

/// Query of `GET /v1/attributes`: transient attributes from this node's memory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct AttributeQuery {
    /// Only this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Only this attribute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// With `name`, if that attribute is or was in use: an empty value for `node` if it has none, or without `node` for each
    /// node whose value was deleted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unset: bool,
}
