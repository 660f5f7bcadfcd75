//! The attribute sets that put a node or resource in maintenance (rule 5b.16).
//!
//! `systole maintenance on` writes a *session*: a set of its own with the reason and, if it is timed, a rule. Any other
//! value in that set would expire with it, so commands write elsewhere, and the DC removes the set when it expires.
//!
//! A member with a value of its own would not inherit the session of its group, clone or bundle. It gets a *cover*: a copy
//! of the session, which ends with it.

use xml::{Document, Element, NodeId};

use crate::iso8601::{Clock, DateTime};
use crate::nvpair::clean_id;
use crate::patchset::{Options, Patchset};
use crate::rule::RuleInput;
use crate::{Edit, Timestamp, Version};

/// The attribute that switches maintenance on.
pub const NAME: &str = "maintenance";

/// The attribute that gives the reason.
pub const REASON: &str = "maintenance-reason";

/// The kind of set that holds [`NAME`] for a node or resource.
pub fn tag(owner: Element<'_>) -> &'static str {
    if owner.name() == "node" { "instance_attributes" } else { "meta_attributes" }
}

/// The id that the ordinary set of a node or resource is given.
pub fn ordinary_id(owner: Element<'_>) -> String {
    let id = owner.attr("id").unwrap_or_default();
    if owner.name() == "node" { format!("nodes-{id}") } else { format!("{id}-meta_attributes") }
}

fn pair<'d>(set: Element<'d>, name: &str) -> Option<Element<'d>> {
    set.children_named("nvpair").find(|it| it.attr("name") == Some(name))
}

/// The date expression of a set whose only condition is "before this date".
fn deadline(set: Element<'_>) -> Option<Element<'_>> {
    let mut conditions = set.child("rule")?.children();
    let only = conditions.next().filter(|_| conditions.next().is_none())?;
    (only.name() == "date_expression" && only.attr("operation") == Some("lt")).then_some(only)
}

fn can_hold_maintenance(set: Element<'_>) -> bool {
    const OWNERS: [&str; 6] = ["node", "primitive", "group", "clone", "master", "bundle"];
    set.parent().is_some_and(|owner| set.name() == tag(owner) && OWNERS.contains(&owner.name()))
}

/// Whether `systole maintenance on` wrote this set. A timed one may have lost its values, and is then known by its ids.
fn is_session(set: Element<'_>) -> bool {
    if !can_hold_maintenance(set) || set.attr("score") != Some("INFINITY") {
        return false;
    }
    let (id, has_reason) = (set.attr("id").unwrap_or_default(), pair(set, REASON).is_some());
    let is_named = id.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-').ends_with("-maintenance");
    match deadline(set) {
        Some(date) => has_reason || is_named && date.attr("id") == Some(&format!("{id}-end")),
        None => set.child("rule").is_none() && (has_reason || is_named),
    }
}

/// Whether the set is reserved for maintenance: a session, or a maintenance window with a rule of the user's.
pub fn is_reserved(set: Element<'_>) -> bool {
    is_session(set) || can_hold_maintenance(set) && set.child("rule").is_some() && pair(set, NAME).is_some()
}

/// Whether the set is reserved for maintenance and its rule does not apply now.
pub fn is_inactive(set: Element<'_>, now: Clock) -> bool {
    let rule = set.child("rule").filter(|_| is_reserved(set));
    let rule = rule.and_then(|it| crate::rule::find(set.doc, it.attr("id").or(it.attr("id-ref"))?));
    rule.is_some_and(|rule| !rule.evaluate(&RuleInput::at(now)).passes)
}

/// The sessions of a node or resource.
pub fn sessions(owner: Element<'_>) -> Vec<NodeId> {
    owner.children().filter(|set| is_session(*set)).map(Element::id).collect()
}

/// The id that a cover is given; a number is appended if it is taken.
pub fn cover_id(member: &str, owner: &str) -> String {
    clean_id(&format!("{member}-in-{owner}-maintenance"))
}

fn is_cover_for(set: Element<'_>, owner: Element<'_>) -> bool {
    let ids = set.parent().and_then(|member| member.attr("id")).zip(owner.attr("id"));
    let id = set.attr("id").unwrap_or_default().trim_end_matches(|c: char| c.is_ascii_digit() || c == '-');
    is_session(set) && ids.is_some_and(|(member, owner)| id == cover_id(member, owner))
}

/// Whether the set is a cover. One that has outlasted its session is an ordinary session.
pub fn is_cover(set: Element<'_>) -> bool {
    let mut around = std::iter::successors(set.parent(), |it| it.parent()).skip(1);
    around.any(|owner| is_cover_for(set, owner) && !sessions(owner).is_empty())
}

/// Ends the sessions of a node or resource, with their covers. The covers that it has as a member stay.
pub fn end_sessions(document: &mut Document, owner: NodeId) {
    let owner = document.element(owner);
    let own = owner.children().filter(|set| is_session(*set) && !is_cover(*set));
    let covers = owner.descendants().filter(|set| is_cover_for(*set, owner));
    let all: Vec<_> = own.chain(covers).filter_map(|set| Some((set.parent()?.id(), set.id()))).collect();
    all.into_iter().for_each(|(owner, set)| remove(document, owner, set));
}

/// Whether a session of the owner would override a new value of `name`, or make it expire.
pub fn holds(owner: Element<'_>, name: &str) -> bool {
    name != REASON && owner.children().any(|set| is_session(set) && pair(set, name).is_some())
}

/// Prepares for writing `name` into an ordinary set: takes it out of the owner's sessions. Writing [`NAME`] ends them.
pub fn release(document: &mut Document, owner: NodeId, name: &str) {
    if name == NAME {
        end_sessions(document, owner);
    }
    for set in sessions(document.element(owner)) {
        if name == NAME {
            remove(document, owner, set);
        } else if let Some(old) = pair(document.element(set), name).map(Element::id) {
            document.remove(old);
        }
    }
}

/// Removes a session. Other values in it move to an ordinary set, unless one has a value of that name already.
fn remove(document: &mut Document, owner: NodeId, session: NodeId) {
    let parent = document.element(owner);
    let (tag, set_id) = (tag(parent), ordinary_id(parent));
    let is_ordinary =
        |set: &Element<'_>| !is_session(*set) && set.child("rule").is_none() && set.attr("id-ref").is_none();
    let ordinary: Vec<Element<'_>> = parent.children_named(tag).filter(is_ordinary).collect();
    let is_kept =
        |name| ![NAME, REASON].contains(&name) && ordinary.iter().all(|set| pair(*set, name).is_none());
    let pairs = document.element(session).children_named("nvpair");
    let kept: Vec<NodeId> = pairs.filter(|it| it.attr("name").is_none_or(is_kept)).map(Element::id).collect();
    let mut target = ordinary.first().map(|set| set.id());
    for pair in kept {
        let set = *target.get_or_insert_with(|| {
            let set = document.insert_element(owner, document.position(session), tag);
            set_free_id(document, set, &set_id);
            set
        });
        document.move_to(pair, set, None);
        if let Some((set, name)) = document.attribute(set, "id").zip(document.attribute(pair, "name")) {
            let id = format!("{set}-{name}");
            set_free_id(document, pair, &id);
        }
    }
    document.remove(session);
    // the set that was put in front of the session for other programs to write into
    let is_unused = |set: Element<'_>| {
        set.attr("id") == Some(&set_id) && set.children().next().is_none() && !is_referred_to(set)
    };
    if let Some(set) = target.filter(|set| is_unused(document.element(*set))) {
        document.remove(set);
    }
}

fn set_free_id(document: &mut Document, element: NodeId, wanted: &str) {
    let wanted = clean_id(wanted);
    let (mut id, mut number) = (wanted.clone(), 0);
    while document.root_element().descendants().any(|it| it.attr("id") == Some(&id)) {
        number += 1;
        id = format!("{wanted}-{number}");
    }
    document.set_attribute(element, "id", &id);
}

fn is_referred_to(set: Element<'_>) -> bool {
    let cib = set.doc;
    let mut references =
        cib.root_element().descendants().filter_map(|it| it.attr("id-ref").or(it.attr("reference")));
    references.any(|id| cib.descendants(set.id()).any(|it| cib.attribute(it, "id") == Some(id)))
}

/// Owner and set of each session that has expired. One that something refers to cannot be removed, and is left out.
fn expired(cib: &Document, now: Timestamp) -> Vec<(NodeId, NodeId)> {
    let all = cib.root_element().child("configuration").into_iter().flat_map(Element::descendants);
    let end = |set| DateTime::parse_absolute(deadline(set)?.attr("end")?).ok()?;
    let over = all.filter(|set| is_session(*set) && end(*set).is_some_and(|end| end.timestamp() <= now));
    over.filter(|set| !is_referred_to(*set)).filter_map(|set| Some((set.parent()?.id(), set.id()))).collect()
}

/// The edit that removes the expired sessions, if there are any. It is refused if the configuration changes first, so it
/// cannot remove a session that was renewed meanwhile.
pub fn removal(cib: &Document, now: Timestamp) -> Option<Edit> {
    let expired = expired(cib, now);
    if expired.is_empty() {
        return None;
    }
    let mut after = cib.clone();
    expired.into_iter().for_each(|(owner, set)| remove(&mut after, owner, set));
    let xml = Patchset::compare(cib, &after, Options::default())?.to_document().to_string();
    Some(Edit::Expecting(Version::of(cib).into(), Box::new(Edit::Patch { xml })))
}

/// The setting that a difference in the change history counts for: a new reason or end renews the maintenance.
pub fn setting_of(difference: &str) -> &str {
    let is_end = difference.starts_with("date_expression ") && difference.contains("-maintenance");
    if is_end || difference == REASON { NAME } else { difference }
}
