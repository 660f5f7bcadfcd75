//! The interlock's report of an operation for which a proof is missing.

use std::fmt;

use interlock::Gap;
use serde::{Deserialize, Serialize};

use crate::{NodeName, Op, Wait};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unproven {
    pub operation: Op,
    pub resource: String,
    pub node: NodeName,
    /// The target or source of a migration.
    pub other_end: Option<NodeName>,
    pub missing: Vec<(NodeName, Gap)>,
    /// False if the operation ran anyway.
    pub refused: bool,
}

impl Unproven {
    /// The report, and what an administrator can do if that is needed.
    #[must_use]
    pub fn with_advice(&self, waits: &[Wait]) -> String {
        let is_cause = |it: &&Wait| {
            it.blocked.is_empty() || it.blocked.iter().any(|(_, resource)| *resource == self.resource)
        };
        let cause = waits.iter().filter(|it| !it.kind.ends_by_itself()).find(is_cause);
        cause.map_or_else(|| self.to_string(), |wait| format!("{self}. To end that, {}", wait.advice()))
    }
}

impl fmt::Display for Unproven {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Unproven { operation, resource, node, .. } = self;
        let role = if *operation == Op::Promote { "promoted" } else { "active" };
        let reason = |(host, gap): &(NodeName, Gap)| match gap {
            Gap::NotFenced => format!("{host} is absent and is not known to be fenced"),
            Gap::Claimed => format!("it may still be {role} on {host}"),
            Gap::Unknown => format!("its state on {host} is not proven"),
            Gap::Untrusted => format!("{host} has not yet had quorum with all nodes present or fenced"),
            Gap::NotMember => format!("{host} is not a member"),
        };
        let reasons = self.missing.iter().map(reason).collect::<Vec<_>>().join("; ");
        let verdict = if self.refused { "refused" } else { "would have delayed" };
        write!(f, "the interlock {verdict} {operation} of {resource} on {node}: {reasons}")
    }
}
