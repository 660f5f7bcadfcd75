//! Who changed the configuration.

use serde::{Deserialize, Serialize};

/// One configuration change: an element of the answer of `GET /v1/changes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Change {
    /// Change number, starting at 1; the same on every node.
    pub number: u64,
    /// Seconds since 1970-01-01 UTC.
    pub at: i64,
    /// The login user, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The agent or hook that made the change, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent: Option<String>,
    /// How many earlier updates of the same values by that agent this entry includes.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub folded: u64,
    /// How many differences are not listed, because the entry was too large to be copied to this node.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub omitted: usize,
    /// The program that requested the change.
    pub program: String,
    /// Its full command line, if reported; passwords are omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// The node that received the request.
    pub node: String,
    /// Version of the CIB after it: `admin_epoch.epoch.num_updates`.
    pub version: String,
    /// The differences.
    pub differences: Vec<Difference>,
    /// Patch sets (`diff` elements), if they were requested and are stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub patches: Option<Patches>,
}

fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}

/// One difference between two configurations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Difference {
    /// Element name: `primitive`, `rsc_location`, `node`, or a section of settings such as `crm_config`.
    pub kind: String,
    /// Its id (for a node, its name); empty for a section.
    pub id: String,
    /// The kind of difference.
    pub what: DifferenceKind,
    /// The setting that changed; absent if the whole object was added or removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setting: Option<String>,
    /// The old value, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// The new value, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// Human-readable summary.
    pub text: String,
}

/// The kind of a difference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum DifferenceKind {
    /// The object was added.
    Added,
    /// The object was removed.
    Removed,
    /// One of its settings changed.
    Changed,
}

/// Patch sets that apply and revert a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Patches {
    /// Applies the change.
    pub forward: String,
    /// Reverts the change.
    pub backward: String,
}

/// Query of `GET /v1/changes`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct ChangesQuery {
    /// Only changes after the one with this number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<u64>,
    /// Include the patch sets.
    #[serde(default)]
    pub patches: bool,
}

/// `POST /v1/changes/undo`: undoes one change and keeps later ones.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Undo {
    /// Number of the change.
    pub number: u64,
    /// Validate the request without changing anything.
    #[serde(default)]
    pub dry_run: bool,
}

/// A text as a header can carry it: everything but visible ASCII, and `%`, is percent-encoded.
pub fn encoded(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        match byte {
            b' '..=b'~' if byte != b'%' => encoded.push(byte.into()),
            _ => encoded.push_str(&format!("%{byte:02X}")),
        }
    }
    encoded
}

/// The text behind [`encoded`].
pub fn plain(header: &str) -> String {
    let mut bytes = Vec::with_capacity(header.len());
    let mut rest = header.as_bytes();
    while let [first, after @ ..] = rest {
        let code = after.get(..2).and_then(|digits| std::str::from_utf8(digits).ok());
        match code.and_then(|digits| u8::from_str_radix(digits, 16).ok()).filter(|_| *first == b'%') {
            Some(byte) => {
                bytes.push(byte);
                rest = &after[2..];
            }
            None => {
                bytes.push(*first);
                rest = after;
            }
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_carry_any_text() {
        for text in ["pcs resource ban db", "a 100% 'größe'\n\t", "%41", ""] {
            let header = encoded(text);
            assert!(header.bytes().all(|byte| (b' '..=b'~').contains(&byte)), "{header}");
            assert_eq!(plain(&header), text);
        }
    }
}
