//! How much history is kept. Programs have limits of their own, so they never push out a person's change.

use std::sync::Arc;

use super::{Changes, ConfigurationChange};

/// For each [`Source`].
pub(super) const MOST_ENTRIES: usize = 500;

/// Bytes for the CIB and the history together. They reach a joining node in one message, which may have 64 MiB.
const LARGEST_COPY: usize = 60 << 20;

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

    /// The history for a joining node, beside a CIB of so many bytes. The largest entries lose their details until it fits.
    #[must_use]
    pub fn for_copy(&self, cib_size: usize) -> Changes {
        // the CIB grows when it is escaped, and may get another node's status
        let mut room = LARGEST_COPY.saturating_sub(cib_size + cib_size / 2);
        let mut copy = self.clone();
        let mut entries = Vec::from_iter(&mut copy.entries);
        entries.sort_by_key(|it| it.size());
        for entry in entries {
            room = room.saturating_sub(serde_json::to_vec(&**entry).map_or(0, |bytes| bytes.len()));
            if room == 0 {
                let entry = Arc::make_mut(entry);
                entry.omitted += std::mem::take(&mut entry.differences).len();
                entry.patches = None;
            }
        }
        copy
    }
}
