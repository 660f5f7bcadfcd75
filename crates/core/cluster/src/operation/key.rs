//! The key that identifies an operation of a resource.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::Op;

/// `RESOURCE_OPERATION_INTERVAL`. It stays one text, because both names may contain `_`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct OperationKey(String);

impl OperationKey {
    /// `interval`: milliseconds.
    #[must_use]
    pub fn new(resource: &str, operation: &Op, interval: u64) -> OperationKey {
        OperationKey(format!("{resource}_{operation}_{interval}"))
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    #[must_use]
    pub fn recurs(&self) -> bool {
        !self.0.ends_with("_0")
    }

    /// The part before the operation, if this is the key of that one-time operation (`db`) or of a notification about it
    /// (`db_pre_notify`).
    #[must_use]
    pub fn subject_of(&self, operation: &Op) -> Option<&str> {
        self.0.strip_suffix("_0")?.strip_suffix(operation.as_str())?.strip_suffix('_')
    }
}

impl From<&str> for OperationKey {
    fn from(text: &str) -> OperationKey {
        OperationKey(text.to_owned())
    }
}

impl From<String> for OperationKey {
    fn from(text: String) -> OperationKey {
        OperationKey(text)
    }
}

impl fmt::Display for OperationKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}
