//! Restores the values that `apply` and `undo` must not change: those of agents and hooks, and those of the cluster itself.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use cib::maintenance;
use cib::origin::{Item, Origins, Writer};
use xml::{Document, Element, NodeId};

use crate::configuration::RESOURCE_TAGS;
use crate::properties::is_of_cluster;

/// Meta attributes that daily commands such as `pcs resource disable` set.
const STATE: [&str; 4] = ["target-role", "is-managed", maintenance::NAME, maintenance::REASON];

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
        let now = owners(after);
        for (key, old) in owners(before) {
            if let Some(&new) = now.get(&key).filter(|new| !before.same(old, after, **new)) {
                kept.extend(self.restore_values(before.element(old), after, new));
            }
        }
        kept.extend(self.restore_constraints(before, after));
        kept.retain(|it| it.reason != Reason::Cluster);
        kept
    }

    /// Whether a name/value pair or a whole object belongs to an agent or to the cluster.
    pub(crate) fn owned(self, element: Element<'_>) -> Option<Kept> {
        let item = item(element)?;
        let reason = match self.agents.map(|origins| origins.writer(item)) {
            _ if self.cluster && is_clusters_own(item) => Reason::Cluster,
            Some(Writer::Agent(writer)) => Reason::Agent(writer),
            Some(_) if has_drbd_ids(element) => Reason::Agent("DRBD's fence-peer handler".to_owned()),
            _ => return None,
        };
        Some(Kept { subject: item.to_string(), reason })
    }

    /// Whether a pair that the edit has removed from `owner` is state to keep.
    fn lost_state(self, pair: Element<'_>, owner: Element<'_>) -> Option<Kept> {
        let name = pair.attr("name").filter(|name| self.state && STATE.contains(name))?;
        let is_meta = |it: Element<'_>| it.parent().is_some_and(|set| set.name() == "meta_attributes");
        let decisive = if name == maintenance::REASON { maintenance::NAME } else { name };
        let is_set = pairs(owner).any(|it| is_meta(it) && it.attr("name") == Some(decisive));
        let subject = format!("{}={}", item(pair)?, pair.attr("value").unwrap_or_default());
        (is_meta(pair) && !is_set).then_some(Kept { subject, reason: Reason::State })
    }

    fn restore_values(self, old: Element<'_>, after: &mut Document, owner: NodeId) -> Vec<Kept> {
        let new = after.element(owner);
        let (was, is) = (values(old), values(new));
        let kept: BTreeMap<String, Kept> = (pairs(old).chain(pairs(new)))
            .filter_map(|pair| {
                let name = pair.attr("name").filter(|name| was.get(name) != is.get(name))?;
                Some((name.to_owned(), self.owned(pair).or_else(|| self.lost_state(pair, new))?))
            })
            .collect();
        let is_kept = |pair: &Element<'_>| pair.attr("name").is_some_and(|name| kept.contains_key(name));
        for pair in pairs(new).filter(is_kept).map(Element::id).collect::<Vec<_>>() {
            let is_only_for_it = |set: &Element<'_>| set.children().count() == 1 && twin(old, *set).is_none();
            after.remove(after.element(pair).parent().filter(is_only_for_it).map_or(pair, Element::id));
        }
        for set in old.children() {
            for pair in set.children_named("nvpair").filter(is_kept) {
                let target =
                    twin(after.element(owner), set).unwrap_or_else(|| put_back_empty(set, after, owner));
                put_back(pair, after, target);
            }
        }
        kept.into_values().collect()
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

fn is_clusters_own(item: Item<'_>) -> bool {
    match (item.kind, item.setting) {
        ("crm_config", Some(name)) => is_of_cluster(name),
        ("node", Some(name)) => matches!(name, "fence-proven" | "fence-checked"),
        ("rsc_location", _) => item.id.starts_with(cib::temporary::PREFIX),
        _ => false,
    }
}

/// With `--id-prefix`, DRBD's handler still names its constraint `PREFIX-RESOURCE` and the rule `PREFIX-rule-RESOURCE`.
fn has_drbd_ids(constraint: Element<'_>) -> bool {
    let rule = constraint.child("rule").filter(|it| it.attr("role").is_some());
    rule.zip(constraint.attr("rsc")).is_some_and(|(rule, resource)| {
        let prefix = constraint.attr("id").and_then(|id| id.strip_suffix(resource));
        prefix.is_some_and(|prefix| rule.attr("id") == Some(&format!("{prefix}rule-{resource}")))
    })
}

fn item(element: Element<'_>) -> Option<Item<'_>> {
    let (owner, setting) = match element.name() {
        "nvpair" => (element.parent()?.parent()?, Some(element.attr("name")?)),
        _ => (element, None),
    };
    Some(Item { kind: owner.name(), id: name(owner), setting })
}

fn name(owner: Element<'_>) -> &str {
    owner.attr("uname").or(owner.attr("id")).unwrap_or_default()
}

fn section<'d>(cib: &'d Document, name: &str) -> Option<Element<'d>> {
    cib.root_element().child("configuration")?.child(name)
}

/// Elements that hold sets of values, by kind and name.
type Owners = BTreeMap<(String, String), NodeId>;

fn key(owner: Element<'_>) -> (String, String) {
    (owner.name().to_owned(), name(owner).to_owned())
}

fn owners(cib: &Document) -> Owners {
    let all = cib.root_element().child("configuration").into_iter().flat_map(Element::descendants);
    let is_owner = |tag| {
        RESOURCE_TAGS.contains(&tag) || matches!(tag, "node" | "crm_config" | "rsc_defaults" | "op_defaults")
    };
    all.filter(|it| is_owner(it.name())).map(|it| (key(it), it.id())).collect()
}

/// Whether no part of a resource is left.
fn is_gone(resource: Element<'_>, now: &Owners) -> bool {
    RESOURCE_TAGS.contains(&resource.name()) && resource.descendants().all(|it| !now.contains_key(&key(it)))
}

fn pairs(owner: Element<'_>) -> impl Iterator<Item = Element<'_>> {
    owner.children().flat_map(|set| set.children_named("nvpair"))
}

/// For each name, the ids of the sets that have it, with its value there.
fn values(owner: Element<'_>) -> BTreeMap<&str, Vec<[Option<&str>; 2]>> {
    let mut values: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for pair in pairs(owner) {
        let set = pair.parent().and_then(|it| it.attr("id"));
        values.entry(pair.attr("name").unwrap_or_default()).or_default().push([set, pair.attr("value")]);
    }
    values
}

/// The child of `parent` that corresponds to an element of the other document.
fn twin(parent: Element<'_>, other: Element<'_>) -> Option<NodeId> {
    parent.children_named(other.name()).find(|it| it.attr("id") == other.attr("id")).map(Element::id)
}

/// Copies an element to its old position, as far as its neighbours still exist.
fn put_back(old: Element<'_>, after: &mut Document, parent: NodeId) -> NodeId {
    let later = old.parent().into_iter().flat_map(Element::children).skip_while(|it| it.id() != old.id());
    let next = later.skip(1).find_map(|it| twin(after.element(parent), it));
    after.import_before(parent, next, old.doc, old.id())
}

/// The same for a set, with its rule and without its values.
fn put_back_empty(set: Element<'_>, after: &mut Document, owner: NodeId) -> NodeId {
    let copy = put_back(set, after, owner);
    let pairs: Vec<NodeId> = after.element(copy).children_named("nvpair").map(Element::id).collect();
    pairs.into_iter().for_each(|it| after.remove(it));
    copy
}
