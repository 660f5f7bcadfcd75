//! Finds the changes that another history has never had.

use cib::difference::{Difference, What};

use super::{Changes, ConfigurationChange};

/// Characters of a change's summary.
const LONGEST_SUMMARY: usize = 120;

impl ConfigurationChange {
    fn is(&self, other: &ConfigurationChange) -> bool {
        let is_same_command = self.invocation.is_some() && self.invocation == other.invocation;
        self.node == other.node && (is_same_command || (self.at, &self.version) == (other.at, &other.version))
    }

    fn epoch(&self) -> u32 {
        self.version.split('.').nth(1).and_then(|it| it.parse().ok()).unwrap_or(0)
    }

    fn is_only_scores_of_an_agent(&self) -> bool {
        self.agent.is_some()
            && !self.differences.is_empty()
            && self.differences.iter().all(Difference::is_promotion_score)
    }

    /// The program and what it has changed, without values: every user may read this.
    pub(crate) fn summary(&self) -> String {
        let mut items = Vec::from_iter(self.differences.iter().map(|it| {
            // a section has no id
            let name = match &it.what {
                What::Setting { name, .. } if it.id.is_empty() => name,
                _ => &it.id,
            };
            format!("{} {name}", it.kind).trim_end().to_owned()
        }));
        items.dedup();
        let text = format!("{} on {} changed {}", self.program, self.node, items.join(", "));
        text.chars().take(LONGEST_SUMMARY).collect()
    }
}

impl Changes {
    /// The changes that `other` lacks for certain, oldest first. It may also have dropped or combined entries, so one that is
    /// merely missing there does not count. Nor do the promotion scores of agents, which nobody should repeat by hand.
    pub(crate) fn missing_from(&self, other: &Changes) -> Vec<&ConfigurationChange> {
        let last = other.entries.back().map_or(0, |it| it.number);
        let is_absent = |own: &ConfigurationChange| !other.entries.iter().any(|it| it.is(own));
        let has_diverged = |own: &ConfigurationChange| {
            let is_unconfirmed =
                own.agent.is_none() && self.without_quorum_since.is_some_and(|it| own.epoch() > it);
            (is_unconfirmed || own.number > last || other.entries.iter().any(|it| it.number == own.number))
                && is_absent(own)
        };
        let diverged = self.after(0).skip_while(|it| !has_diverged(it));
        diverged.filter(|it| is_absent(it) && !it.is_only_scores_of_an_agent()).collect()
    }
}
