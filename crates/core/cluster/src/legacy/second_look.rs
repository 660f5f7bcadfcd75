//! Probes are no snapshot: a migration that no member remembers can take a service from a node that is probed late to one
//! that was probed early. So what can migrate and was found nowhere is looked for a second time (rule 1.14.12).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::Op;
use crate::history::History;

/// What the DC does not trust the probes about. Each join round begins anew.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Doubts {
    /// Resources that could migrate, and that nobody knew to have run, at the first plan. What is created later has not
    /// been migrating.
    resources: Option<BTreeSet<String>>,
    was_at_rest: bool,
}

impl Doubts {
    /// Takes the resources of a plan that can migrate.
    pub fn note_plan(&mut self, migratable: &[String], history: &History) {
        let missing = || migratable.iter().filter(|it| is_missing(it, history)).cloned().collect();
        self.resources.get_or_insert_with(missing);
    }

    /// Whether the resource is not to be started yet. When its start is due, all its probes are done, each after what was
    /// under way on its node, and nodes that could not be asked are fenced: from then on nothing of it is on its way.
    pub fn holds_back(&self, resource: &str, history: &History) -> bool {
        self.resources.as_ref().is_some_and(|all| all.contains(resource)) && is_missing(resource, history)
    }

    /// These are looked for at a moment when that is conclusive.
    pub fn settle(&mut self, resources: &[String]) {
        self.resources.iter_mut().for_each(|all| all.retain(|it| !resources.contains(it)));
    }

    /// What is to be looked for though nobody starts it, when the cluster first comes to rest. It stays in doubt: there
    /// may be nodes that are neither asked nor fenced.
    pub fn take_at_rest(&mut self, history: &History) -> Vec<String> {
        let Some(all) = self.resources.as_mut().filter(|_| !self.was_at_rest) else { return Vec::new() };
        self.was_at_rest = true;
        all.retain(|it| is_missing(it, history));
        // failures stay as they are
        let is_nowhere = |resource: &&String| {
            let mut known = history.histories_of(resource).peekable();
            known.peek().is_some() && known.all(|(_, it)| it.has_only_probe(resource))
        };
        all.iter().filter(is_nowhere).cloned().collect()
    }
}

/// Whether all that is known of a resource is that probes found nothing, or failed.
fn is_missing(resource: &str, history: &History) -> bool {
    history.histories_of(resource).all(|(_, it)| it.has_seen_nothing())
        && history.operations().all(|(key, it)| {
            key.resource != resource || it.entry.is_probe() || it.entry.operation == Op::Stop
        })
}
