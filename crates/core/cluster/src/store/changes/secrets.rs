//! Keeps secrets out of the history of the configuration.

use std::collections::BTreeSet;

use cib::mask::{Mask, STASHED, sounds_secret};
use xml::{Document, Element, NodeId};

use super::{ConfigurationChange, Made};

/// The command without the secrets that it set or removed. A client cannot always recognize them: `cibadmin` may name a
/// pair by its id alone.
pub(super) fn mask_command(command: &str, made: &Made<'_>) -> String {
    let [before, after] = [made.before, made.after].map(|document| {
        let pairs =
            pairs(document).filter_map(|it| Some((it.attr("id"), it.attr("name")?, it.attr("value")?)));
        pairs
            .filter(|(_, name, value)| command.contains(value) && sounds_secret(name))
            .collect::<BTreeSet<_>>()
    });
    let mut mask = Mask::default();
    before.symmetric_difference(&after).for_each(|(_, name, value)| mask.add_argument(name, value));
    [made.before, made.after].into_iter().for_each(|document| mask.allow_document(document));
    mask.known_values(command)
}

/// A parameter whose value `cibsecret` keeps outside the CIB.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Stashed<'d> {
    resource: &'d str,
    name: &'d str,
}

/// The parameters that this change has moved out of the CIB.
pub(super) fn newly_stashed<'d>(made: &Made<'d>) -> Vec<Stashed<'d>> {
    let [before, after] = [made.before, made.after].map(|document| {
        pairs(document)
            .filter(|pair| pair.attr("value") == Some(STASHED))
            .filter_map(|it| {
                Some(Stashed { resource: it.parent()?.parent()?.attr("id")?, name: it.attr("name")? })
            })
            .collect::<BTreeSet<_>>()
    });
    after.difference(&before).copied().collect()
}

impl Stashed<'_> {
    /// Rewrites a change as if the parameter had always been stashed. The rest of it can still be undone.
    pub(super) fn remove_from(self, change: &mut ConfigurationChange) {
        let mut removed = Vec::new();
        for patch in change.patches.iter_mut().flat_map(|it| [&mut it.forward, &mut it.backward]) {
            removed.extend(self.remove_from_patch(patch));
        }
        for difference in change.differences.iter_mut().filter(|it| it.id == self.resource) {
            difference.hide_values(|name| name == self.name);
        }
        if let Some(command) = &mut change.command {
            let mut mask = Mask::default();
            removed.iter().for_each(|value| mask.add_argument(self.name, value));
            mask.allow(self.resource);
            *command = mask.known_values(command);
        }
    }

    /// Returns the values that were removed.
    fn remove_from_patch(self, text: &mut String) -> Vec<String> {
        let is_mentioned = text.contains(self.resource) && text.contains(self.name);
        let Some(Ok(mut patch)) = is_mentioned.then(|| Document::parse(text)) else { return Vec::new() };
        let own = pairs(&patch).filter(|pair| self.is(*pair));
        let holders = own.flat_map(|pair| std::iter::once(pair).chain(changed_value(pair)));
        let found: Vec<(NodeId, String)> =
            holders.filter_map(|it| Some((it.id(), it.attr("value")?.to_owned()))).collect();
        found.iter().for_each(|(element, _)| patch.set_attribute(*element, "value", STASHED));
        *text = patch.to_string();
        found.into_iter().map(|(_, value)| value).collect()
    }

    /// Whether a pair in a patch is this parameter. Its resource is above it, or in the path of its change.
    fn is(self, pair: Element<'_>) -> bool {
        let step = format!("[@id='{}']", self.resource);
        let is_owner = |it: Element<'_>| {
            it.attr("id") == Some(self.resource) || it.attr("path").is_some_and(|path| path.contains(&step))
        };
        pair.attr("name") == Some(self.name)
            && std::iter::successors(pair.parent(), |it| it.parent()).any(is_owner)
    }
}

/// A modification has the value a second time, in its list of changed attributes.
fn changed_value(pair: Element<'_>) -> Option<Element<'_>> {
    pair.parent()?.parent()?.child("change-list")?.children().find(|it| it.attr("name") == Some("value"))
}

fn pairs(document: &Document) -> impl Iterator<Item = Element<'_>> {
    document.root_element().descendants().filter(|it| it.name() == "nvpair")
}
