//! Agents that write down what they do, an operation at a time.

use xml::{Document, NodeId};

use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Work;
use language::objects;

const FOLDER: &str = "/var/lib/heartbeat/trace_ra";

/// Which operations are meant; `probe` is a monitor without an interval.
struct Wanted<'a> {
    operation: Option<&'a str>,
    interval: Option<&'a str>,
    folder: Option<&'a str>,
}

fn wanted<'a>(words: &[&'a str]) -> Result<Wanted<'a>, Trouble> {
    let mut wanted = Wanted { operation: None, interval: None, folder: None };
    for word in words {
        let is_time = word.starts_with(|one: char| one.is_ascii_digit());
        let place = match word.starts_with('/') {
            true => &mut wanted.folder,
            false if is_time => &mut wanted.interval,
            false => &mut wanted.operation,
        };
        if place.replace(word).is_some() {
            return Err(Trouble::new("usage: trace <rsc> [<op>] [<interval>] [<log-dir>]"));
        }
    }
    if wanted.operation == Some("probe") {
        wanted.operation = Some("monitor");
        wanted.interval = wanted.interval.or(Some("0"));
    }
    Ok(wanted)
}

fn primitive(shell: &Shell, document: &Document, id: &str) -> Result<NodeId, Trouble> {
    let refused = |text: String| {
        shell.say.error(text);
        Err(Trouble::told())
    };
    match objects(document).into_iter().find(|object| object.id == id) {
        None => refused(format!("resource {id} does not exist")),
        Some(object) if object.kind != "primitive" => {
            refused(format!("element {id} is not a primitive resource"))
        }
        Some(object) => Ok(object.element),
    }
}

fn operations(document: &Document, element: NodeId, wanted: &Wanted<'_>) -> Vec<NodeId> {
    let milliseconds = |text: Option<&str>| text.and_then(cib::value::parse_interval);
    let is_meant = |one: &NodeId| {
        let attribute = |name: &str| document.attribute(*one, name);
        document.name(*one) == "op"
            && wanted.operation.is_none_or(|name| attribute("name") == Some(name))
            && wanted
                .interval
                .is_none_or(|_| milliseconds(attribute("interval")) == milliseconds(wanted.interval))
    };
    document.descendants(element).filter(is_meant).collect()
}

pub fn trace(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (id, wanted) = (words[0], wanted(&words[1..])?);
    let mut work = Work::open()?;
    let element = primitive(shell, &work.edited, id)?;
    let mut found = operations(&work.edited, element, &wanted);
    let is_probe = wanted.interval.is_none_or(|interval| cib::value::parse_interval(interval) == Some(0));
    match wanted.operation {
        None => {
            let mut added = 0;
            for name in ["start", "stop"] {
                let is_there = found.iter().any(|one| work.edited.attribute(*one, "name") == Some(name));
                if !is_there {
                    found.insert(added, add(&mut work.edited, element, id, name));
                    added += 1;
                }
            }
        }
        Some("monitor") if found.is_empty() && wanted.interval.is_none() => {
            return Err(Trouble::new(format!("No monitor operation configured for {id}")));
        }
        Some(name) if found.is_empty() && is_probe => found.push(add(&mut work.edited, element, id, name)),
        Some(name) if found.is_empty() => {
            let interval = wanted.interval.unwrap_or_default();
            return Err(Trouble::new(format!("Operation {name} with interval {interval} not found in {id}")));
        }
        Some(_) => {}
    }
    for operation in found {
        // the crm shell lists what it has changed last
        if let Some(list) = work.edited.parent(operation) {
            work.edited.move_to(operation, list, None);
        }
        set(&mut work.edited, operation, "trace_ra", "1");
        if let Some(folder) = wanted.folder {
            set(&mut work.edited, operation, "trace_dir", folder);
        }
    }
    let agent = work.edited.attribute(element, "type").unwrap_or_default().to_owned();
    work.write(shell)?;
    let operation = wanted.operation.map(|name| format!(":{name}")).unwrap_or_default();
    let folder = wanted.folder.unwrap_or(FOLDER);
    shell.say.info(format!("Trace for {id}{operation} is written to {folder}/{agent}"));
    let which = match wanted.operation {
        Some(name) if name != "monitor" => format!("the {name} operation"),
        _ => "non-monitor operations".to_owned(),
    };
    shell.say.info(format!("Trace set, restart {id} to trace {which}"));
    Ok(())
}

fn add(document: &mut Document, element: NodeId, id: &str, name: &str) -> NodeId {
    let list = document
        .child(element, "operations")
        .unwrap_or_else(|| document.append_element(element, "operations"));
    let operation = document.append_element(list, "op");
    let own = format!("{id}-{name}-0");
    for (name, value) in [("name", name), ("interval", "0"), ("id", &own)] {
        document.set_attribute(operation, name, value);
    }
    operation
}

fn set(document: &mut Document, operation: NodeId, name: &str, value: &str) {
    let own = document.attribute(operation, "id").unwrap_or_default().to_owned();
    let set = document.child(operation, "instance_attributes").unwrap_or_else(|| {
        let set = document.append_element(operation, "instance_attributes");
        document.set_attribute(set, "id", &format!("{own}-instance_attributes"));
        set
    });
    let known = document.children(set).find(|pair| document.attribute(*pair, "name") == Some(name));
    let pair = known.unwrap_or_else(|| document.append_element(set, "nvpair"));
    let id = format!("{}-{name}", document.attribute(set, "id").unwrap_or_default());
    for (name, value) in [("name", name), ("value", value), ("id", &id)] {
        document.set_attribute(pair, name, value);
    }
}

pub fn untrace(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (id, wanted) = (words[0], wanted(&words[1..])?);
    let mut work = Work::open()?;
    let element = primitive(shell, &work.edited, id)?;
    let found = operations(&work.edited, element, &wanted);
    if let Some(name) = wanted.operation.filter(|_| found.is_empty()) {
        let interval =
            wanted.interval.map(|interval| format!(" with interval {interval}")).unwrap_or_default();
        return Err(Trouble::new(format!("Operation {name}{interval} not found in {id}")));
    }
    found.into_iter().for_each(|operation| forget(&mut work.edited, operation));
    work.write(shell)?;
    let operation = wanted.operation.map(|name| format!(" for operation {name}")).unwrap_or_default();
    shell.say.info(format!("Stop tracing {id}{operation}"));
    Ok(())
}

/// Removes the marks, and operations that were there for them only.
fn forget(document: &mut Document, operation: NodeId) {
    let Some(set) = document.child(operation, "instance_attributes") else { return };
    let is_mark = |pair: &NodeId| matches!(document.attribute(*pair, "name"), Some("trace_ra" | "trace_dir"));
    let marks: Vec<NodeId> = document.children(set).filter(is_mark).collect();
    if marks.is_empty() {
        return;
    }
    marks.into_iter().for_each(|mark| document.remove(mark));
    if document.children(set).next().is_none() {
        document.remove(set);
    }
    let says_nothing =
        document.attributes(operation).all(|(name, _)| matches!(name, "id" | "name" | "interval"))
            && document.children(operation).next().is_none()
            && document.attribute(operation, "interval").and_then(cib::value::parse_interval) == Some(0);
    let Some(list) = document.parent(operation).filter(|_| says_nothing) else { return };
    document.remove(operation);
    if document.children(list).next().is_none() {
        document.remove(list);
    }
}
