//! How much history is kept. Programs have limits of their own, so they never push out a person's change.

use std::sync::Arc;

use super::{Changes, ConfigurationChange};

/// For each [`Source`].
pub(super) const MOST_ENTRIES: usize = 500;

/// The largest entry that a joining node gets in full: the history shares one message with the CIB.
const LARGEST_COPY: usize = 8 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Person,
    Agent,
    /// A tool that sets attributes, run by a person or by a hook that we do not know.
    AttributeTool,
}

impl ConfigurationChange {
    fn source(&self) -> Source {
        match (&self.agent, self.program.as_str()) {
            (Some(_), _) => Source::Agent,
            (None, "crm_attribute" | "pacemaker-remoted") => Source::AttributeTool,
            _ => Source::Person,
        }
    }

    fn size(&self) -> usize {
        self.patches.as_ref().map_or(0, |patches| patches.forward.len() + patches.backward.len())
    }
}

impl Changes {
    /// Applies the limits of the newest entry's source. Its largest entry does not count, so that any change can be undone.
    pub(super) fn forget_oldest(&mut self) {
        let Some(source) = self.entries.back().map(|it| it.source()) else { return };
        let most_bytes = if source == Source::Person { 4 << 20 } else { 1 << 20 };
        let (mut bytes, mut largest) = (0, 0);
        let excess =
            self.entries.iter().rev().filter(|it| it.source() == source).enumerate().find(|(newer, it)| {
                (bytes, largest) = (bytes + it.size(), it.size().max(largest));
                *newer >= MOST_ENTRIES || bytes - largest > most_bytes
            });
        let Some(last) = excess.map(|(_, it)| it.number) else { return };
        // an agent's older write must not outlive the person's write that replaced it
        self.entries.retain(|it| it.number > last || source != Source::Person && it.source() != source);
    }

    /// The history for a joining node.
    #[must_use]
    pub fn for_copy(&self) -> Changes {
        let mut copy = self.clone();
        for entry in copy.entries.iter_mut().filter(|it| it.size() > LARGEST_COPY).map(Arc::make_mut) {
            entry.omitted = std::mem::take(&mut entry.differences).len();
            entry.patches = None;
        }
        copy
    }
}
