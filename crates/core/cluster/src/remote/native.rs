//! Requests and replies as they are, between a remote daemon and a cluster node of the same Systole release: JSON in one
//! XML element, in a tool session (rule 4.96) with a server of our own. Any other pair uses [`super::calls`], so this
//! format may change with each release.

use serde::Serialize;
use serde::de::DeserializeOwned;
use xml::Document;

use super::tools::element;

/// The name of the server.
pub const SERVER: &str = "systole";

/// The message for a `(Client, Request)` or a `Reply`.
#[must_use]
pub fn encode(value: &impl Serialize) -> String {
    element(SERVER, &[("json", &serde_json::to_string(value).unwrap_or_default())])
}

/// None if the message is not of this type.
#[must_use]
pub fn decode<T: DeserializeOwned>(message: &str) -> Option<T> {
    serde_json::from_str(Document::parse(message).ok()?.root_element().attr("json")?).ok()
}
