//! `--move`, `--ban`, `--clear`: location constraints that a person makes (rules 4.36.4, 4.36.5 and 5a.5.5).
//! They name the resource as it was given: a member of a group is meant by itself.

use api::{CibChange, CibOperation};
use change::moves::{Way, Wish, check, nodes_of, select};
use change::{Configuration, Finding, Review, Severity};
use cib::value::Role;
use commands::output::Output;
use commands::{Problem, lifetime, usage};
use view::status::ResourceStatus;
use xml::xpath::literal;

use super::{Call, find, verdict_alone};

/// It is there already.
const EXISTS: u8 = 108;

/// Where to read what a duration looks like.
const DURATIONS: &str =
    "Please refer to https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations";

/// It is in several places.
const MULTIPLE: u8 = 109;

pub fn ban(call: &mut Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let id = call.changed_resource()?.to_owned();
    let promoted = call.given.has("promoted");
    let node = match call.given.value("node") {
        Some(node) => node.to_owned(),
        None => only_place(call, &id)?,
    };
    wish(call, Way::Ban, &id, &node, promoted, out)
}

/// Without a node, to move is to leave the present one.
pub fn move_to(call: &mut Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let Some(node) = call.given.value("node").map(str::to_owned) else { return ban(call, out) };
    let force = call.given.has("force");
    let (id, promoted) = moved(call, out)?;
    let (count, current) = whereabouts(call, &id, promoted)?;
    let is_there = current.as_ref() == Some(&node);
    if is_there && !force {
        return Err(Problem::new(EXISTS, ""));
    }
    let nodes: Vec<String> = call.status().nodes.iter().map(|node| node.name.clone()).collect();
    for any in &nodes {
        clear_on(call, &id, any, false, force)?;
    }
    clear_on(call, &id, &node, true, force)?;
    let done = wish(call, Way::Prefer, &id, &node, promoted, out)?;
    if force && !is_there && done == 0 {
        let what = if promoted { "promoted" } else { "active" };
        match current {
            Some(current) => _ = wish(call, Way::Ban, &id, &current, promoted, out)?,
            None if count > 1 => {
                out.info(format!(
                    "Resource '{id}' is currently {what} in {count} locations. One may now move to {node}"
                ));
                out.info(format!(
                    "To prevent '{id}' from being {what} at a specific location, specify a node."
                ));
            }
            None => {}
        }
    }
    Ok(done)
}

/// The resource that is moved, and whether only its promoted role is.
fn moved(call: &Call<'_>, out: &mut Output) -> Result<(String, bool), Problem> {
    let id = call.changed_resource()?.to_owned();
    let promoted = call.given.has("promoted");
    if !promoted || is_promotable(call, &id) {
        return Ok((id, promoted));
    }
    out.info(format!("Ignoring --promoted option: {id} is not promotable"));
    Ok((id, false))
}

/// Whether it is a promotable clone, or in one.
fn is_promotable(call: &Call<'_>, id: &str) -> bool {
    let top = call.top(call.base(id));
    if let Some(bundle) = call.element(&top).filter(|it| it.name() == "bundle") {
        return top != id && super::why::promotes(bundle);
    }
    let configuration = Configuration::new(call.document.clone());
    check(&configuration, call.base(id), Way::Ban, true, &mut Review::with_policy(severity, false)).is_ok()
}

/// Unlike pcs, this tool moves instances, and takes a part of a promotable clone for the clone.
fn severity(finding: &Finding) -> Severity {
    match finding {
        Finding::NotPromotable { clone: None } => Severity::Error,
        _ => Severity::Ignored,
    }
}

/// In how many places a resource is, and the one that it would leave.
fn whereabouts(call: &Call<'_>, id: &str, promoted: bool) -> Result<(usize, Option<String>), Problem> {
    let active = active_nodes(call, id);
    let masters: Vec<&String> =
        active.iter().filter(|(_, promoted)| *promoted).map(|(name, _)| name).collect();
    let is_clone = matches!(find(call.status(), id), Some(ResourceStatus::Clone(_)));
    let by_role = is_clone && is_promotable(call, id) && (promoted || !masters.is_empty());
    let nodes = if by_role { masters } else { active.iter().map(|(name, _)| name).collect() };
    match nodes.len() {
        // an instance that is promoted twice is no clone that may be anywhere
        2.. if by_role || !is_clone => Err(Problem::new(MULTIPLE, "")),
        1 => Ok((1, nodes.first().map(|name| (*name).clone()))),
        count => Ok((count, None)),
    }
}

/// Nodes where the resource is, and whether it is promoted there.
pub fn active_nodes(call: &Call<'_>, id: &str) -> Vec<(String, bool)> {
    let mut nodes: Vec<(String, bool)> = Vec::new();
    for part in call.active_parts(id) {
        for on in &part.nodes {
            match nodes.iter_mut().find(|(name, _)| *name == on.name) {
                Some((_, promoted)) => *promoted |= part.role == Role::Promoted,
                None => nodes.push((on.name.clone(), part.role == Role::Promoted)),
            }
        }
    }
    nodes
}

/// The node that a resource is to leave when none is named.
fn only_place(call: &Call<'_>, id: &str) -> Result<String, Problem> {
    let active = active_nodes(call, id);
    if let [(only, _)] = &active[..] {
        return Ok(only.clone());
    }
    let count = active.len();
    let specify = format!("To prevent '{id}' from running on a specific location, specify a node.");
    if !is_promotable(call, id) {
        return Err(usage(format!("Resource '{id}' not moved: active in {count} locations.\n{specify}")));
    }
    let masters: Vec<&String> =
        active.iter().filter(|(_, promoted)| *promoted).map(|(name, _)| name).collect();
    if let [only] = masters[..] {
        return Ok(only.clone());
    }
    Err(usage(format!(
        "Resource '{id}' not moved: active in {count} locations (promoted in {}).\n{specify}To prevent '{id}' from being promoted at a specific location, specify a node and the --promoted option.",
        masters.len()
    )))
}

/// Writes the constraint; an older one of the same id becomes it.
fn wish(
    call: &mut Call<'_>,
    way: Way,
    id: &str,
    node: &str,
    promoted: bool,
    out: &mut Output,
) -> Result<u8, Problem> {
    let until = match call.given.value("lifetime").map(lifetime::end_of) {
        None => None,
        Some(Ok(until)) => Some(until),
        Some(Err(problem)) => {
            let text = call.given.value("lifetime").unwrap_or_default();
            commands::hint::tell(problem);
            out.error(format!("Invalid duration specified: {text}\n{DURATIONS}"));
            return Ok(commands::exit::USAGE);
        }
    };
    if let Some(until) = &until {
        out.info(format!("Migration will take effect until: {until}"));
    }
    let wish = Wish { way, resource: id.to_owned(), node: node.to_owned(), promoted, until };
    if way == Way::Ban {
        warn(&wish, out);
    }
    let mut change = CibChange::new(CibOperation::Modify);
    change.xml = Some(section_with(&wish, &call.document));
    send(call, change)?;
    Ok(0)
}

/// The section with this constraint alone, in the words of the schema that the CIB has.
fn section_with(wish: &Wish, cib: &xml::Document) -> String {
    let mut alone = xml::Document::new("cib");
    let root = alone.root();
    alone.set_attribute(
        root,
        "validate-with",
        cib.attribute(cib.root(), "validate-with").unwrap_or_default(),
    );
    let mut configuration = Configuration::new(alone);
    wish.write(&mut configuration);
    cib::fit::fit(&xml::Document::new("cib"), &mut configuration.document);
    let section = configuration.section("constraints").expect("a wish is written there");
    configuration.document.element_to_string(section)
}

fn warn(wish: &Wish, out: &mut Output) {
    let what = if wish.promoted { "being promoted" } else { "running" };
    let (id, resource, node) = (wish.id(), &wish.resource, &wish.node);
    out.info(format!(
        "WARNING: Creating rsc_location constraint '{id}' with a score of -INFINITY for resource {resource} on {node}.\n\
         \tThis will prevent {resource} from {what} on {node} until the constraint is removed using the clear option or by editing the CIB with an appropriate tool.\n\
         \tThis will be the case even if {node} is the last node in the cluster"
    ));
}

fn send(call: &mut Call<'_>, mut change: CibChange) -> Result<(), Problem> {
    change.section = Some("constraints".to_owned());
    change.client = "crm_resource".to_owned();
    call.session.change_and_tell(&change).map_err(verdict_alone)
}

// ---- clear

pub fn clear(call: &mut Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let before = location_ids(&call.document);
    if call.given.has("expired") {
        clear_expired(call)?;
    } else {
        let id = call.changed_resource()?.to_owned();
        let force = call.given.has("force");
        let nodes: Vec<String> = match call.given.value("node") {
            Some(node) => vec![node.to_owned()],
            None => call.status().nodes.iter().map(|node| node.name.clone()).collect(),
        };
        for node in nodes {
            clear_on(call, &id, &node, true, force)?;
        }
    }
    if !out.quiet {
        let after = location_ids(&call.session.cib()?);
        for id in before.iter().filter(|id| !after.contains(id)) {
            out.info(format!("Removing constraint: {id}"));
        }
    }
    Ok(0)
}

fn location_ids(document: &xml::Document) -> Vec<String> {
    let mut ids: Vec<String> = locations(document).filter_map(|it| Some(it.attr("id")?.to_owned())).collect();
    ids.sort();
    ids
}

fn locations(document: &xml::Document) -> impl Iterator<Item = xml::Element<'_>> {
    let configuration = document.root_element().child("configuration");
    let section = configuration.and_then(|configuration| configuration.child("constraints"));
    section.into_iter().flat_map(|section| section.descendants()).filter(|it| it.name() == "rsc_location")
}

/// Takes out what `--move` made for a node, and with `bans` what `--ban` did. With `force` the node does not matter
/// to a preference.
fn clear_on(call: &mut Call<'_>, id: &str, node: &str, bans: bool, force: bool) -> Result<(), Problem> {
    let (prefer, ban) = (Way::Prefer.id(id, node), Way::Ban.id(id, ""));
    let is_node = |name: &str| name.eq_ignore_ascii_case(node);
    // most nodes have none: nothing is asked for there
    let configuration = Configuration::new(call.session.cib()?);
    let ids = location_ids(&configuration.document);
    let is_preferred = ids.contains(&prefer)
        && (force || nodes_of(&configuration, &prefer).iter().any(|name| is_node(name)));
    let banned = ids.iter().filter(|id| bans && id.strip_prefix(&ban).is_some_and(is_node));
    let victims: Vec<&String> = banned.chain(is_preferred.then_some(&prefer)).collect();
    if victims.is_empty() { Ok(()) } else { remove(call, &victims) }
}

/// In one step.
fn remove(call: &mut Call<'_>, ids: &[&String]) -> Result<(), Problem> {
    let names: Vec<String> = ids.iter().map(|id| format!("@id={}", literal(id))).collect();
    let mut change = CibChange::new(CibOperation::Delete);
    change.xpath = Some(format!("//rsc_location[{}]", names.join(" or ")));
    change.delete_all = true;
    change.client = "crm_resource".to_owned();
    call.session.change_and_tell(&change).map_err(verdict_alone)
}

/// Of the resource, node and role that are named, else of all.
fn clear_expired(call: &mut Call<'_>) -> Result<(), Problem> {
    let given = call.given;
    let configuration = Configuration::new(call.document.clone());
    for it in select(&configuration, given.value("resource"), given.value("node"), given.has("promoted")) {
        if lifetime::is_over(configuration.document.element(it)) {
            remove(call, &[&configuration.id(it).to_owned()])?;
        }
    }
    Ok(())
}
