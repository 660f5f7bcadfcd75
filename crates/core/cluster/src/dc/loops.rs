//! Names a loop in which an agent's attribute aborts one transition after another (rule 4.33.11). Pacemaker loops there too.
//!
//! Every member counts alike, from the messages that are delivered.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::history::{Entry, InFlightKey};
use crate::{NodeName, Remedy, Wait, WaitKind};

/// In so many transitions an attribute has to change.
const WORTH_TELLING: u32 = 8;

/// What has happened since the cluster was idle.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Loops {
    transitions: u64,
    /// The operations that have changed the state of a resource. One that is not among them is progress.
    done: BTreeSet<InFlightKey>,
    /// Since the last progress, by attribute and node.
    #[serde(with = "crate::text::pairs")]
    changes: BTreeMap<(String, NodeName), Changes>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Changes {
    transitions: u32,
    /// The value of [`Loops::transitions`] at the last one.
    last: u64,
    /// The resources whose agents can have made them.
    writers: BTreeSet<String>,
}

impl Loops {
    pub fn note_transition(&mut self) {
        self.transitions += 1;
    }

    pub fn note_result(&mut self, key: &InFlightKey, entry: &Entry) {
        // a service that keeps failing has a loop of its own, with a backoff
        if entry.is_failure() && !entry.has_found() || entry.changes_state() && self.done.insert(key.clone())
        {
            self.changes.clear();
        }
    }

    /// `writers`: the resources with a pending operation on the member that has sent the change.
    pub fn note_change(&mut self, attribute: &str, node: &str, writers: &BTreeSet<String>) {
        if writers.is_empty() {
            return;
        }
        let changes = self.changes.entry((attribute.to_owned(), node.into())).or_default();
        changes.transitions +=
            u32::from(std::mem::replace(&mut changes.last, self.transitions) != self.transitions);
        changes.writers.extend(writers.iter().cloned());
    }

    pub fn waits(&self) -> impl Iterator<Item = Wait> {
        self.changes.iter().filter(|(_, it)| it.transitions >= WORTH_TELLING).map(|((attribute, node), it)| {
            let resources = Vec::from_iter(it.writers.iter().cloned());
            let text = format!(
                "the agent of {} keeps changing the attribute {attribute} of {node}, which aborts each transition",
                resources.join(" or ")
            );
            Wait::new(WaitKind::AgentLoop, node, text, vec![Remedy::EndLoop { attribute: attribute.clone(), resources }])
        })
    }
}
