//! What can be asked about resources (rules 5a.5.2, 5a.5.3, 5a.5.8).

use cib::value::Role;
use commands::Problem;
use commands::exit::NO_SUCH;
use commands::outlook::{Outlook, Side};
use commands::output::Output;
use view::markup::Markup;
use view::status::text::{self, Items};
use view::status::{NodeStatus, ResourceStatus, Status, words};
use xml::{Document, Element};

use super::{Call, find};

/// One level, without node names (`-L`).
pub fn list(call: &Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let status = call.status();
    let mut items = Items::new(1);
    text::resources(status, text::Options { without_nodes: true, ..options() }, &mut items);
    out.line("Full List of Resources:");
    out.block(&items.into_text());
    if out.is_xml {
        let document = view::status::xml::resources(status, true);
        out.xml.append_text(&document.to_pretty());
    }
    // that there are none is said first, and then what it means
    out.flush();
    Ok(if status.resources.is_empty() { NO_SUCH } else { 0 })
}

fn options() -> text::Options {
    text::Options { inactive: true, pending: true, ..Default::default() }
}

/// Ids of what is instantiated.
pub fn list_raw(call: &Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let mut parts = Vec::new();
    for resource in &call.status().resources {
        let first = parts.len();
        parts.extend(view::status::monitor::primitives_of(resource));
        if let ResourceStatus::Bundle(bundle) = resource {
            // each container with what it needs, then what runs inside
            parts.truncate(first);
            for replica in &bundle.replicas {
                parts.push(&replica.container);
                parts.extend(replica.ip.iter().chain(&replica.connection));
            }
            parts.extend(bundle.replicas.iter().filter_map(|replica| replica.child.as_ref()));
        }
    }
    let ids: Vec<&str> = parts.into_iter().map(|part| part.common.id.as_str()).collect();
    if ids.is_empty() {
        out.error("NO resources configured\n");
        return Ok(NO_SUCH);
    }
    out.xml.open("list", &[("name", "resource names"), ("count", &ids.len().to_string())]);
    for id in ids {
        out.line(id);
        out.xml.text("item", &[("name", "resource")], id);
    }
    out.xml.close();
    Ok(0)
}

/// Rule 5a.5.2, `-O` and `-o`.
pub fn operations(call: &Call<'_>, command: &str, out: &mut Output) -> Result<u8, Problem> {
    let status = call.document.root_element().child("status");
    let states = status.into_iter().flat_map(|status| status.children_named("node_state"));
    let mut is_any = false;
    for state in states {
        let node = state.attr("uname").or_else(|| state.attr("id")).unwrap_or_default();
        // what a node did counts only while the node does, or is waited for until it is fenced
        let is_down = |it: &NodeStatus| it.name == node && !it.online;
        if !call.outlook.fencing_enabled && call.status().nodes.iter().any(is_down) {
            continue;
        }
        if call.given.value("node").is_some_and(|asked| asked != node) {
            continue;
        }
        for history in state.descendants().filter(|element| element.name() == "lrm_resource") {
            let id = history.attr("id").unwrap_or_default();
            if call.given.value("resource").is_some_and(|asked| asked != id) {
                continue;
            }
            for entry in entries(history, command == "list-operations") {
                if !is_any {
                    out.xml.open("operations", &[]);
                    is_any = true;
                }
                operation(call, id, node, history, entry, out);
            }
        }
    }
    if is_any {
        out.xml.close();
    }
    Ok(0)
}

/// Entries in the order of their calls; for active resources only those since the last start, whatever came of it.
fn entries(history: Element<'_>, only_active: bool) -> Vec<Element<'_>> {
    let number = |entry: &Element<'_>, name: &str| {
        entry.attr(name).and_then(|text| text.parse::<i64>().ok()).unwrap_or(-1)
    };
    let mut entries: Vec<Element<'_>> = history.children_named("lrm_rsc_op").collect();
    // what is under way has no number yet
    entries.sort_by_key(|entry| Some(number(entry, "call-id")).filter(|call| *call >= 0).unwrap_or(i64::MAX));
    if !only_active {
        return entries;
    }
    let is_any =
        |entry: &Element<'_>, tasks: &[&str]| tasks.contains(&entry.attr("operation").unwrap_or_default());
    let last = |tasks: &[&str]| entries.iter().rposition(|entry| is_any(entry, tasks));
    let stop = entries.iter().rposition(|entry| is_any(entry, &["stop"]) && number(entry, "op-status") == 0);
    let found_active = |(at, entry): (usize, &Element<'_>)| {
        (is_any(entry, &["monitor"]) && Some(at) > stop && matches!(number(entry, "rc-code"), 0 | 8))
            .then_some(at)
    };
    let begin = last(&["start", "migrate_from"])
        .or_else(|| last(&["promote", "demote"]))
        .or_else(|| entries.iter().enumerate().find_map(found_active));
    match (begin, stop) {
        (Some(begin), Some(stop)) if stop > begin => Vec::new(),
        (Some(begin), _) => entries.split_off(begin),
        (None, Some(_)) => Vec::new(),
        (None, None) => entries,
    }
}

fn operation(
    call: &Call<'_>,
    id: &str,
    node: &str,
    history: Element<'_>,
    entry: Element<'_>,
    out: &mut Output,
) {
    let get = |name: &str| entry.attr(name).unwrap_or_default();
    let parts = call.parts(id);
    let part = parts.first();
    let agent = part.map_or_else(
        || {
            let words = ["class", "provider", "type"].into_iter().filter_map(|name| history.attr(name));
            words.collect::<Vec<_>>().join(":")
        },
        |part| part.agent.clone(),
    );
    // the resource as a whole, as a line of a list shows it
    let shown = text::Options { without_nodes: true, ..options() };
    let state = part
        .map_or_else(|| format!("{id}\t({agent}):\t ORPHANED Stopped"), |part| text::primitive(part, shown));
    let changed = get("last-rc-change").parse::<i64>().ok().map(commands::clock::ctime);
    let took = entry.attr("exec-time");
    let status = get("op-status").parse().unwrap_or(-2);
    // rule 4.14.1: agents look for this word at the end of a line
    let last_word = if status == -1 { "pending" } else { words::execution(status) };
    let status = words::execution(status);
    let key = entry.attr("operation_key").unwrap_or_else(|| get("id"));
    let mut line = format!("{state}: {key} (node={node}, call={}, rc={}", get("call-id"), get("rc-code"));
    if let Some(at) = &changed {
        line.push_str(&format!(", last-rc-change='{at}'"));
    }
    if let Some(took) = took {
        line.push_str(&format!(", exec={took}ms"));
    }
    out.line(format!("{line}): {last_word}"));
    let class = |name: &str| history.attr(name).unwrap_or_default();
    // here the place of a missing provider stays
    let agent = format!("{}:{}:{}", class("class"), class("provider"), class("type"));
    let mut attributes = vec![
        ("op", key),
        ("node", node),
        ("call", get("call-id")),
        ("rc", get("rc-code")),
        ("status", status),
        ("rsc", id),
        ("agent", &agent),
    ];
    attributes.extend(changed.as_deref().map(|at| ("last-rc-change", at)));
    attributes.extend(took.map(|took| ("exec-time", took)));
    out.xml.leaf("operation", &attributes);
}

/// A status line and the element; with the template's content if `expanded`.
pub fn xml(call: &Call<'_>, expanded: bool, out: &mut Output) -> Result<u8, Problem> {
    let id = call.resource()?;
    let base = cib::base_name(id);
    let element = call.element(id).or_else(|| call.element(base));
    let element = element.ok_or_else(|| Problem::new(105, format!("Resource '{id}' is not configured")))?;
    let mut copy = if expanded { expand(call, element) } else { element.doc.extract(element.id()) };
    number(call, id, &mut copy);
    let text = copy.to_pretty();
    let (whole, parts) = (find(call.status(), id), call.parts(id));
    let part = || parts.first().map(|part| ResourceStatus::Primitive((*part).clone()));
    let resources = whole.cloned().or_else(part).into_iter().collect();
    let status = Status { resources, ..call.status().clone() };
    if let Some(whole) = whole {
        // of groups and clones only what is active
        let inactive = !matches!(whole, ResourceStatus::Group(_) | ResourceStatus::Clone(_));
        let mut items = Items::new(0);
        text::resources(&status, text::Options { inactive, ..options() }, &mut items);
        // the lines alone, as from a list without titles
        for entry in items.into_entries().iter().filter(|entry| !entry.is_title) {
            out.line(&entry.text);
        }
    } else if let Some(part) = parts.first() {
        out.line(text::primitive(part, options()));
    }
    out.xml.open("resource_config", &[]);
    let document = view::status::xml::resources(&status, false);
    let is_idle =
        matches!(whole, Some(ResourceStatus::Group(it)) if it.members.iter().all(|it| !it.common.active));
    for line in document.children(document.root()).filter(|_| !is_idle) {
        out.xml.append_text(&document.element_to_pretty(line));
    }
    out.line("Resource XML:");
    out.block(&text);
    out.xml.literal("xml", &[], &text);
    out.xml.close();
    Ok(0)
}

/// Instances of clones are told with their numbers.
fn number(call: &Call<'_>, id: &str, copy: &mut Document) {
    let is_whole = matches!(copy.name(copy.root()), "clone" | "master" | "bundle" | "template");
    let parts = call.parts(id);
    let number = parts.first().and_then(|part| part.common.id.rsplit_once(':'));
    let Some((_, number)) = number.filter(|(base, _)| !is_whole && call.element(base).is_some()) else {
        return;
    };
    let mut numbered = vec![copy.root()];
    numbered.extend(copy.children(copy.root()).filter(|child| copy.name(*child) == "primitive"));
    for element in numbered {
        copy.set_attribute(element, "clone", number);
    }
}

/// The element with what its template adds.
fn expand(call: &Call<'_>, element: Element<'_>) -> Document {
    let mut copy = element.doc.extract(element.id());
    let Some(template) = element.attr("template").and_then(|id| call.element(id)) else {
        return copy;
    };
    let root = copy.root();
    copy.remove_attribute(root, "template");
    for (name, value) in template.attributes().filter(|(name, _)| *name != "id") {
        copy.set_attribute(root, name, value);
    }
    for (index, child) in template.children().enumerate() {
        copy.import(root, Some(index), template.doc, child.id());
    }
    copy
}

/// Rule 5a.5.2, `-W`.
pub fn locate(call: &Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let id = call.resource()?;
    let mut places: Vec<(&str, bool)> = Vec::new();
    for part in call.parts(id) {
        for on in &part.nodes {
            match places.iter_mut().find(|(name, _)| *name == on.name) {
                Some((_, promoted)) => *promoted |= part.role == Role::Promoted,
                None => places.push((&on.name, part.role == Role::Promoted)),
            }
        }
    }
    // Pacemaker lists the node that it found last first
    let order = Outlook::found_on(&call.document, id);
    places.sort_by_key(|(name, _)| std::cmp::Reverse(order.iter().rposition(|it| it == name)));
    // a bundle has no role
    if matches!(find(call.status(), id), Some(ResourceStatus::Bundle(_))) {
        places.iter_mut().for_each(|(_, promoted)| *promoted = false);
    }
    if places.is_empty() && !out.is_xml && !out.quiet {
        out.error(format!("resource {id} is NOT running"));
    }
    out.xml.open("nodes", &[("resource", id)]);
    for (node, promoted) in places {
        if out.quiet {
            out.line(node);
        } else {
            let role = if promoted { " Promoted" } else { "" };
            out.line(format!("resource {id} is running on: {node}{role}"));
        }
        let attributes: &[(&str, &str)] = if promoted { &[("state", "promoted")] } else { &[] };
        out.xml.text("node", attributes, node);
    }
    out.xml.close();
    Ok(0)
}

// ---- constraints

/// Rule 5a.5.3.
pub fn constraints(call: &Call<'_>, recursive: bool, out: &mut Output) -> Result<u8, Problem> {
    let asked = call.resource()?;
    let id = if call.given.has("force") { asked.to_owned() } else { call.top(asked) };
    out.xml.open("constraints", &[]);
    let mut lines = Vec::new();
    locations(call, &id, "", &mut lines, &mut out.xml);
    for side in [Side::Dependents, Side::Primaries] {
        let mut walk = Walk { call, side, recursive, seen: vec![id.clone()] };
        walk.section(&id, 0, &mut lines, &mut out.xml);
    }
    out.xml.close();
    for line in lines {
        out.line(line);
    }
    Ok(0)
}

/// Along the colocations of one side, each resource once.
struct Walk<'w> {
    call: &'w Call<'w>,
    side: Side,
    recursive: bool,
    seen: Vec<String>,
}

impl Walk<'_> {
    fn section(&mut self, id: &str, depth: usize, lines: &mut Vec<String>, xml: &mut Markup) {
        let call = self.call;
        let pad = "  ".repeat(depth);
        // a section inside another is an item of it
        let item = if depth > 0 { "* " } else { "" };
        let title = match self.side {
            Side::Dependents => format!("{pad}{item}Resources colocated with {id}:"),
            Side::Primaries => format!("{pad}{item}Resources {id} is colocated with:"),
        };
        let mut title = Some(title);
        for it in call.outlook.colocations(id, self.side) {
            let (other, word) = match self.side {
                Side::Dependents => (&it.dependent, "needs"),
                Side::Primaries => (&it.primary, "with"),
            };
            lines.extend(title.take());
            let score = score_text(it.score);
            let node_attribute = it.node_attribute.as_deref().unwrap_or("#uname");
            let mut attributes = vec![
                ("id", &*it.id),
                ("rsc", &*it.dependent),
                ("with-rsc", &*it.primary),
                ("score", &*score),
                ("node-attribute", node_attribute),
            ];
            let optional = [("rsc-role", &it.dependent_role), ("with-rsc-role", &it.primary_role)];
            attributes
                .extend(optional.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?))));
            xml.leaf("rsc_colocation", &attributes);
            if self.seen.contains(other) {
                lines.push(format!("{pad}  * {other} (id={} - loop)", it.id));
                continue;
            }
            let role =
                it.primary_role.as_ref().map(|role| format!(", {word} role={role}")).unwrap_or_default();
            lines.push(format!("{pad}  * {other} (score={score}{role}, id={})", it.id));
            nested_locations(call, other, depth + 2, lines, xml);
            if self.recursive {
                self.seen.push(other.clone());
                self.section(other, depth + 2, lines, xml);
            }
        }
    }
}

/// The location constraints of a resource that is only mentioned.
fn nested_locations(call: &Call<'_>, id: &str, depth: usize, lines: &mut Vec<String>, xml: &mut Markup) {
    let pad = "  ".repeat(depth);
    let begun = lines.len();
    locations(call, id, &pad, lines, xml);
    if lines.len() > begun {
        lines[begun] = format!("{pad}* Locations:");
    }
}

/// What the scheduler made of the location constraints, so that rules are evaluated.
fn locations(call: &Call<'_>, id: &str, pad: &str, lines: &mut Vec<String>, xml: &mut Markup) {
    let mut titled = false;
    for location in call.outlook.locations() {
        if location.resource != id {
            continue;
        }
        if !titled {
            lines.push(format!("{pad}Locations:"));
            titled = true;
        }
        let score = score_text(location.score);
        lines.push(format!(
            "{pad}  * Node {} (score={score}, id={}, rsc={})",
            location.node, location.id, location.resource
        ));
        let attributes = [
            ("node", &*location.node),
            ("rsc", &*location.resource),
            ("id", &*location.id),
            ("score", &*score),
        ];
        xml.leaf("rsc_location", &attributes);
    }
}

fn score_text(score: i32) -> String {
    match score {
        1_000_000.. => "INFINITY".to_owned(),
        i32::MIN..=-1_000_000 => "-INFINITY".to_owned(),
        score => score.to_string(),
    }
}
