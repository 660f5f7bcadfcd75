//! The name of a node.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Serialize};

/// Compares without regard to ASCII case, like a host name, and keeps its spelling.
#[derive(Clone, Debug, Default, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeName(String);

impl NodeName {
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Compares two names that are borrowed from a CIB or a graph.
    #[must_use]
    pub fn same(one: &str, other: &str) -> bool {
        one.eq_ignore_ascii_case(other)
    }

    /// The same name in lower case, for formats that require it.
    #[must_use]
    pub fn lowercase(&self) -> NodeName {
        NodeName(self.0.to_ascii_lowercase())
    }

    fn folded(&self) -> impl Iterator<Item = u8> {
        self.0.bytes().map(|byte| byte.to_ascii_lowercase())
    }
}

impl<T: AsRef<str> + ?Sized> PartialEq<T> for NodeName {
    fn eq(&self, other: &T) -> bool {
        NodeName::same(self, other.as_ref())
    }
}

impl Ord for NodeName {
    fn cmp(&self, other: &NodeName) -> Ordering {
        self.folded().cmp(other.folded())
    }
}

impl PartialOrd for NodeName {
    fn partial_cmp(&self, other: &NodeName) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl AsRef<str> for NodeName {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

impl Deref for NodeName {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl From<&str> for NodeName {
    fn from(name: &str) -> NodeName {
        NodeName(name.to_owned())
    }
}

impl From<String> for NodeName {
    fn from(name: String) -> NodeName {
        NodeName(name)
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_is_ignored_and_kept() {
        let names = std::collections::BTreeSet::from(["Beta", "alpha"].map(NodeName::from));
        assert!(names.contains(&"BETA".into()));
        assert_eq!(serde_json::to_string(&names).unwrap(), r#"["alpha","Beta"]"#);
    }
}
