//! Combines writes into one entry: those of one command, and an agent's repeated updates of one value.

use std::collections::BTreeSet;

use cib::difference::{Difference, What};
use cib::patchset::Patchset;
use xml::Document;

use super::{Changes, ConfigurationChange, Made};
use crate::request::Client;

impl Changes {
    /// Takes out the entry of the same command, and returns one for both writes. They stay apart if somebody else has
    /// changed the same objects in between.
    pub(super) fn continue_command(
        &mut self,
        new: &ConfigurationChange,
        made: &Made<'_>,
    ) -> Option<ConfigurationChange> {
        new.invocation.as_ref()?;
        let index = self
            .entries
            .iter()
            .rposition(|it| it.invocation == new.invocation && it.user == new.user && it.node == new.node)?;
        let earlier = &self.entries[index];
        let touched: BTreeSet<_> = earlier.differences.iter().map(|it| (&it.kind, &it.id)).collect();
        let mut between = self.entries.range(index + 1..).flat_map(|it| &it.differences);
        if between.any(|it| touched.contains(&(&it.kind, &it.id))) {
            return None;
        }
        let backward = Patchset::parse(&Document::parse(&earlier.patches.as_ref()?.backward).ok()?).ok()?;
        let mut original = made.before.clone();
        if !xml::diff::apply(&mut original, &backward.changes).is_empty() {
            return None;
        }
        let client = Client {
            command: earlier.command.clone(),
            program: earlier.program.clone(),
            ..made.client.clone()
        };
        let (mut both, _) =
            ConfigurationChange::of(&Made { before: &original, client: &client, ..made.clone() });
        both.number = if index + 1 == self.entries.len() { earlier.number } else { new.number };
        self.entries.remove(index);
        Some(both)
    }

    /// Moves the previous update of a value into the new entry, if the same agent made both. States such as `SOK` and
    /// `SFAIL` explain a failover, so only numbers are folded: scores, counters and timestamps.
    pub(super) fn fold_update(&mut self, new: &mut ConfigurationChange) -> Option<()> {
        let (update, old_value, _) = new.numeric_update()?;
        let index =
            self.entries.iter().rposition(|it| it.differences.iter().any(|it| it.item() == update.item()))?;
        let earlier = self.entries[index].clone();
        let (_, first_value, last_value) = earlier.numeric_update()?;
        if earlier.agent != new.agent || last_value != old_value {
            return None;
        }
        new.patches.as_mut()?.backward.clone_from(&earlier.patches.as_ref()?.backward);
        if let What::Setting { before, .. } = &mut new.differences[0].what {
            *before = Some(first_value.to_owned());
        }
        new.folded = earlier.folded + 1;
        self.entries.remove(index).map(drop)
    }
}

impl ConfigurationChange {
    /// The only difference, with its old and new value, if an agent has changed one number.
    fn numeric_update(&self) -> Option<(&Difference, &str, &str)> {
        match &self.differences[..] {
            [
                it @ Difference {
                    what: What::Setting { before: Some(before), after: Some(after), .. }, ..
                },
            ] if self.agent.is_some() && after.parse::<i64>().is_ok() => Some((it, before, after)),
            _ => None,
        }
    }
}
