//! Data guards: the location constraints, node attributes and properties by which agents and hooks record which copy of the
//! data is current (rule 5c.9.5). Every write of a person passes [`review`], in the cluster, on a file and in a preview.

use std::collections::{BTreeMap, BTreeSet};

use xml::{Document, Element};

use crate::acl::User;
use crate::operation::Prepared;
use crate::origin::{Item, Origins, Writer};
use crate::patchset::{self, Options, Patchset};
use crate::{Edit, Version, difference, edit, restore};

/// What is known about the copy from which a replacement was made.
#[derive(Clone, Copy)]
pub enum Source<'a> {
    Unknown,
    /// The outermost element of a file. That of a whole CIB says which change was the last before the export.
    File(Element<'a>),
    /// The CIB as it was when the editing began.
    Original(&'a Document),
}

/// The warnings about a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Guards that a replacement would have overridden.
    pub kept: Vec<String>,
    /// Guards that the request changes or removes.
    pub lost: Vec<String>,
}

impl Report {
    pub fn into_warnings(self) -> Vec<String> {
        [self.kept, self.lost].concat()
    }
}

/// Extends a replacement so that it keeps the guards that its author has not seen, and reports what the request does to
/// guards. A request that does not fit the CIB is left to be refused when it is applied.
pub fn review(cib: &Document, request: &mut Edit, origins: &Origins, user: Option<&User>) -> Report {
    if !is_replacement(request) && guards(cib, origins).next().is_none() {
        return Report::default();
    }
    let Some(prepared) = Prepared::new(request).ok().filter(|it| !it.is_safe_in_place()) else {
        return Report::default();
    };
    let mut result = cib.clone();
    if edit::perform(&mut result, &prepared, user, &mut Vec::new()).is_err() {
        return Report::default();
    }
    let mut kept = Vec::new();
    if let Some(copy) = replacement(&prepared) {
        let mut guarded = result.clone();
        kept = keep(cib, &mut guarded, Source::File(copy), origins);
        let patch = (!kept.is_empty() && !is_write_back(cib, request, copy, &guarded))
            .then(|| Patchset::compare(&result, &guarded, Options::default()));
        match patch.flatten() {
            Some(patch) => {
                let mut repair = Edit::Patch { xml: patch.to_document().to_string() };
                patchset::normalize(&result, &mut repair);
                *request = Edit::Transaction(vec![request.clone(), repair]);
                result = guarded;
            }
            None => kept.clear(),
        }
    }
    Report { kept, lost: losses(cib, &result, origins) }
}

/// Whether a step of the request replaces a part of the configuration, so that it can drop a guard without naming it.
pub fn is_replacement(request: &Edit) -> bool {
    match request {
        Edit::Replace { scope, .. } => scope.as_deref() != Some("status"),
        Edit::Expecting(_, inner) => is_replacement(inner),
        Edit::Transaction(steps) => steps.iter().any(is_replacement),
        _ => false,
    }
}

/// The first replacement that is larger than one guard.
fn replacement(request: &Prepared) -> Option<Element<'_>> {
    match request {
        Prepared::Replace { xml, .. } => Some(xml.root_element())
            .filter(|it| !matches!(it.name(), "rsc_location" | "rule" | "expression" | "nvpair")),
        Prepared::Transaction(steps) => steps.iter().find_map(replacement),
        _ => None,
    }
}

/// Whether the request is how ClusterLabs' `pcs` deletes a constraint by name: it writes the section or the present version
/// back, with no other change than that of guards. Only its XML declaration tells that from an older copy.
fn is_write_back(cib: &Document, request: &Edit, copy: Element<'_>, guarded: &Document) -> bool {
    let epochs = |it: Version| (it.admin_epoch, it.epoch);
    matches!(request, Edit::Replace { xml, .. } if xml.starts_with(r#"<?xml version="1.0" ?>"#))
        && (copy.name() == "constraints" || epochs(Version::of(copy.doc)) == epochs(Version::of(cib)))
        && difference::differences(cib, guarded).is_empty()
}

/// Puts the guards of `present` back into its replacement, except those that `source` is known to have seen. Returns a
/// warning for each.
pub fn keep(
    present: &Document,
    replacement: &mut Document,
    source: Source<'_>,
    origins: &Origins,
) -> Vec<String> {
    let mut stale = overridden(present, replacement, origins);
    stale.extend(revived(present, replacement, origins));
    if stale.is_empty() {
        return Vec::new();
    }
    let (was, is) = (resources(present), resources(replacement));
    let is_other_cluster = !was.is_empty() && was.is_disjoint(&is);
    // a constraint cannot outlast its resource
    let has_resource = |it: &Guard<'_>| it.parts[0].attr("rsc").is_none_or(|id| is.contains(id));
    stale.retain(|it| !is_other_cluster && has_resource(it) && !source.has_seen(present, it.item, origins));
    let mut guarded = replacement.clone();
    stale.iter().for_each(|it| put_back_object(present, it, &mut guarded));
    let items: BTreeSet<Item<'_>> = stale.iter().map(|it| it.item).collect();
    restore::values(present, &mut guarded, |pair, _| items.contains(&restore::item(pair)?).then_some(()));
    let warning = |Guard { item, writer, .. }: &Guard<'_>| {
        format!(
            "{item} is kept unchanged: {writer} wrote it to protect data, and the new configuration may be older. \
             To override it, change or delete it by name"
        )
    };
    let warnings = stale.iter().map(warning).collect();
    *replacement = guarded;
    warnings
}

/// Restores a constraint, or the empty entry of the node that has an attribute.
fn put_back_object(present: &Document, guard: &Guard<'_>, replacement: &mut Document) {
    let (name, old) = match guard.item.kind {
        "rsc_location" => ("constraints", Some(guard.parts[0])),
        "node" => ("nodes", restore::section(present, "nodes").and_then(|it| child(it, guard.item.id))),
        _ => return,
    };
    let Some((section, old)) = restore::section(replacement, name).zip(old) else { return };
    let (parent, new) = (section.id(), child(section, guard.item.id).map(Element::id));
    if name == "constraints" {
        new.into_iter().for_each(|it| replacement.remove(it));
        restore::put_back(old, replacement, parent);
    } else if new.is_none() && section.children().all(|it| it.attr("id") != old.attr("id")) {
        let node = restore::put_back(old, replacement, parent);
        replacement.clear_children(node);
    }
}

fn child<'d>(section: Element<'d>, name: &str) -> Option<Element<'d>> {
    section.children().find(|it| restore::name(*it) == name)
}

/// A warning for each guard of `before` that `after` has changed or removed.
pub fn losses(before: &Document, after: &Document, origins: &Origins) -> Vec<String> {
    let lost = overridden(before, after, origins);
    let remaining = if lost.is_empty() { BTreeMap::new() } else { candidates(after) };
    let warning = |Guard { item, writer, .. }: &Guard<'_>| {
        let what = if remaining.contains_key(item) { "changed" } else { "removed" };
        format!(
            "risk of data loss: {item} is {what}; {writer} wrote it to keep an outdated copy from being used"
        )
    };
    lost.iter().filter(|it| !it.item.is_distrust()).map(warning).collect()
}

impl Source<'_> {
    /// Whether the copy was made after the last write of the item. The epoch cannot tell: edits of a file raise it too.
    fn has_seen(self, present: &Document, item: Item<'_>, origins: &Origins) -> bool {
        match self {
            Source::Unknown => false,
            Source::File(root) => origins
                .last_write(item)
                .zip(origins.exported_after(root))
                .is_some_and(|(write, seen)| write <= seen),
            Source::Original(original) => {
                let [then, now] =
                    [original, present].map(|it| candidates(it).get(&item).map(|it| meaning(it)));
                then == now
            }
        }
    }
}

struct Guard<'d> {
    item: Item<'d>,
    /// The constraint, or the pairs that have this name; never empty.
    parts: Vec<Element<'d>>,
    writer: String,
}

/// The guards of `before` that mean something else in `after`, or are missing.
fn overridden<'d>(before: &'d Document, after: &Document, origins: &Origins) -> Vec<Guard<'d>> {
    let mut found: Vec<Guard<'d>> = guards(before, origins).collect();
    if !found.is_empty() {
        let new = candidates(after);
        found.retain(|it| new.get(&it.item).is_none_or(|parts| meaning(parts) != meaning(&it.parts)));
    }
    found
}

/// The values that an agent has deleted, such as a promotion score, and that `after` has again.
fn revived<'d>(before: &Document, after: &'d Document, origins: &Origins) -> Vec<Guard<'d>> {
    let old = candidates(before);
    let is_revived = |it: &Guard<'_>| {
        it.item.setting.is_some()
            && !old.contains_key(&it.item)
            && matches!(origins.recorded_writer(it.item), Writer::Agent(_))
    };
    guards(after, origins).filter(is_revived).collect()
}

fn guards<'d>(cib: &'d Document, origins: &Origins) -> impl Iterator<Item = Guard<'d>> {
    let is_state = |item: &Item<'_>| item.well_known().is_some_and(|it| !it.protects_data);
    let all = candidates(cib).into_iter().filter(move |(item, _)| !is_state(item));
    all.filter_map(|(item, parts)| Some(Guard { writer: origins.agent_of(parts[0])?, item, parts }))
}

/// All location constraints, permanent node attributes and properties.
fn candidates(cib: &Document) -> BTreeMap<Item<'_>, Vec<Element<'_>>> {
    let children = |name| restore::section(cib, name).into_iter().flat_map(Element::children);
    let attributes = children("nodes").flat_map(|node| node.children_named("instance_attributes"));
    let pairs = attributes.chain(children("crm_config")).flat_map(|set| set.children_named("nvpair"));
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for element in pairs.chain(children("constraints").filter(|it| it.name() == "rsc_location")) {
        restore::item(element).into_iter().for_each(|item| found.entry(item).or_default().push(element));
    }
    found
}

/// The attributes of the elements, without what differs between dialects and schemas: ids, order and the names of roles.
fn meaning<'d>(parts: &[Element<'d>]) -> Vec<BTreeSet<(&'d str, &'d str)>> {
    let usual = |(name, value)| match (name, value) {
        ("id", _) => None,
        ("role", "Master") => Some((name, "Promoted")),
        ("role", "Slave") => Some((name, "Unpromoted")),
        other => Some(other),
    };
    let all = parts.iter().flat_map(|it| it.descendants());
    all.map(|it| it.attributes().filter_map(usual).collect()).collect()
}

/// The ids of all resources, templates and tags.
fn resources(cib: &Document) -> BTreeSet<&str> {
    let sections = ["resources", "tags"].into_iter().filter_map(|name| restore::section(cib, name));
    let is_named = |tag: &str| restore::RESOURCE_TAGS.contains(&tag) || matches!(tag, "template" | "tag");
    sections
        .flat_map(Element::descendants)
        .filter(|it| is_named(it.name()))
        .filter_map(|it| it.attr("id"))
        .collect()
}
