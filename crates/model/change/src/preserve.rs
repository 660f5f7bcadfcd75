//! Restores the values that `apply` and `undo` must not change: those of agents and hooks, and those of the cluster itself.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use cib::maintenance;
use cib::origin::{Item, Origins};
use cib::restore::{Owners, RESOURCE_TAGS, item, key, owners, pairs, put_back, section, values};
use xml::{Document, Element, NodeId};

use crate::properties::is_of_cluster;

/// Meta attributes that daily commands such as `pcs resource disable` set.
const STATE: [&str; 4] = ["target-role", "is-managed", maintenance::NAME, maintenance::REASON];

/// Whether an element is one of those meta attributes.
pub fn is_state(pair: Element<'_>) -> bool {
    pair.attr("name").is_some_and(|name| STATE.contains(&name))
        && pair.parent().is_some_and(|set| set.name() == "meta_attributes")
}

/// What an edit has to leave alone.
#[derive(Clone, Copy, Default)]
pub struct Preserve<'a> {
    /// The values that agents wrote, according to this.
    pub agents: Option<&'a Origins>,
    /// Whether a resource is disabled, unmanaged or in maintenance, unless the edit sets that.
    pub state: bool,
    /// What the cluster records itself, such as `dc-version`.
    pub cluster: bool,
}

/// Why something was left alone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reason {
    Agent(String),
    State,
    Cluster,
}

/// Something that the edit would have changed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Kept {
    /// Such as `node node1: db-data-status`.
    pub subject: String,
    pub reason: Reason,
}

impl fmt::Display for Kept {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is left unchanged", self.subject)?;
        match &self.reason {
            Reason::Agent(writer) => write!(f, " (written by {writer})"),
            Reason::State => f.write_str(" (not in the file; --prune removes it)"),
            Reason::Cluster => f.write_str(" (written by the cluster)"),
        }
    }
}

impl Preserve<'_> {
    /// Reverts the preserved parts of an edit, and lists them, except for the cluster's own.
    pub fn restore(self, before: &Document, after: &mut Document) -> Vec<Kept> {
        let mut kept = self.restore_resources(before, after);
        kept.extend(values(before, after, |pair, owner| {
            self.owned(pair).or_else(|| self.lost_state(pair, owner))
        }));
        if self.state {
            restore_covers(before, after);
        }
        kept.extend(self.restore_constraints(before, after));
        kept.retain(|it| it.reason != Reason::Cluster);
        kept
    }

    /// Whether a name/value pair or a whole object belongs to an agent or to the cluster.
    pub(crate) fn owned(self, element: Element<'_>) -> Option<Kept> {
        let item = item(element)?;
        let reason = match self.cluster && is_clusters_own(item) {
            true => Reason::Cluster,
            false => Reason::Agent(self.agents?.agent_of(element)?),
        };
        Some(Kept { subject: item.to_string(), reason })
    }

    /// Whether a pair that the edit has removed from `owner` is state to keep.
    fn lost_state(self, pair: Element<'_>, owner: Element<'_>) -> Option<Kept> {
        let name = pair.attr("name").filter(|_| self.state && is_state(pair))?;
        let decisive = if name == maintenance::REASON { maintenance::NAME } else { name };
        let is_set = pairs(owner).any(|it| is_state(it) && it.attr("name") == Some(decisive));
        let subject = format!("{}={}", item(pair)?, pair.attr("value").unwrap_or_default());
        (!is_set).then_some(Kept { subject, reason: Reason::State })
    }

    /// Resources that an agent created are not removed.
    fn restore_resources(self, before: &Document, after: &mut Document) -> Vec<Kept> {
        let Some(parent) = section(after, "resources").map(Element::id) else { return Vec::new() };
        let (now, mut kept) = (owners(after), Vec::new());
        for old in section(before, "resources").into_iter().flat_map(Element::children) {
            if let Some(found) = self.owned(old).filter(|_| is_gone(old, &now)) {
                put_back(old, after, parent);
                kept.push(found);
            }
        }
        kept
    }

    /// An agent's constraint is removed only with all of the resource that it is about.
    fn restore_constraints(self, before: &Document, after: &mut Document) -> Vec<Kept> {
        let Some(parent) = section(after, "constraints").map(Element::id) else { return Vec::new() };
        let [old, new] = [before, &*after].map(|document| -> BTreeMap<Kept, NodeId> {
            let all = section(document, "constraints").into_iter().flat_map(Element::children);
            all.filter_map(|it| Some((self.owned(it)?, it.id()))).collect()
        });
        let (resources, now, mut kept) = (owners(before), owners(after), Vec::new());
        let is_orphan = |constraint: NodeId| {
            let mut all = resources.values().map(|it| before.element(*it));
            let id = before.attribute(constraint, "rsc");
            id.is_some() && all.any(|it| it.attr("id") == id && is_gone(it, &now))
        };
        for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let (was, is) = (old.get(key).copied(), new.get(key).copied());
            if was.is_some_and(|was| is.map_or_else(|| is_orphan(was), |is| before.same(was, after, is))) {
                continue;
            }
            is.into_iter().for_each(|it| after.remove(it));
            was.into_iter().for_each(|it| _ = put_back(before.element(it), after, parent));
            kept.push(key.clone());
        }
        kept
    }
}

/// Members stay in the maintenance of a group, clone or bundle that is kept.
fn restore_covers(before: &Document, after: &mut Document) {
    let sets = section(before, "resources").into_iter().flat_map(Element::descendants);
    for cover in sets.filter(|it| it.name() == "meta_attributes" && maintenance::is_cover(*it)) {
        let member = cover.parent().and_then(|it| owners(after).get(&key(it)).copied());
        let is_there =
            |member| after.children(member).any(|it| after.attribute(it, "id") == cover.attr("id"));
        let Some(member) = member.filter(|it| !is_there(*it)) else { continue };
        let copy = put_back(cover, after, member);
        // the session has ended, or the member has left
        if !maintenance::is_cover(after.element(copy)) {
            after.remove(copy);
        }
    }
}

fn is_clusters_own(item: Item<'_>) -> bool {
    match (item.kind, item.setting) {
        ("crm_config", Some(name)) => is_of_cluster(name),
        ("node", Some(name)) => matches!(name, "fence-proven" | "fence-checked") || item.is_distrust(),
        ("rsc_location", _) => item.id.starts_with(cib::temporary::PREFIX),
        _ => false,
    }
}

/// Whether no part of a resource is left.
fn is_gone(resource: Element<'_>, now: &Owners) -> bool {
    RESOURCE_TAGS.contains(&resource.name()) && resource.descendants().all(|it| !now.contains_key(&key(it)))
}
