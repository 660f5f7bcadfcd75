//! Agents that write down what they do, an operation at a time.

use change::operations::{Operation, remove};
use change::sets::Place;
use change::{Configuration, Layout};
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
    let mut edited = Configuration::new(work.edited);
    let is_probe = wanted.interval.is_none_or(|interval| cib::value::parse_interval(interval) == Some(0));
    match wanted.operation {
        None => {
            let mut added = 0;
            for name in ["start", "stop"] {
                let is_there = found.iter().any(|one| edited.document.attribute(*one, "name") == Some(name));
                if !is_there {
                    found.insert(added, add(&mut edited, element, name));
                    added += 1;
                }
            }
        }
        Some("monitor") if found.is_empty() && wanted.interval.is_none() => {
            return Err(Trouble::new(format!("No monitor operation configured for {id}")));
        }
        Some(name) if found.is_empty() && is_probe => found.push(add(&mut edited, element, name)),
        Some(name) if found.is_empty() => {
            let interval = wanted.interval.unwrap_or_default();
            return Err(Trouble::new(format!("Operation {name} with interval {interval} not found in {id}")));
        }
        Some(_) => {}
    }
    for operation in found {
        // the crm shell lists what it has changed last
        if let Some(list) = edited.document.parent(operation) {
            edited.document.move_to(operation, list, None);
        }
        let marks = [("trace_ra", "1")].into_iter().chain(wanted.folder.map(|folder| ("trace_dir", folder)));
        let marks: Vec<_> = marks.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        edited.put_values(operation, "instance_attributes", Place::Last, &marks);
    }
    let agent = edited.document.attribute(element, "type").unwrap_or_default().to_owned();
    work.edited = edited.document;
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

fn add(configuration: &mut Configuration, primitive: NodeId, name: &str) -> NodeId {
    let mut operation = Operation::named(name);
    operation.set("interval", "0");
    operation.write(configuration, primitive, Layout::Crm)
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
    let mut edited = Configuration::new(work.edited);
    found.into_iter().for_each(|operation| forget(&mut edited, operation));
    work.edited = edited.document;
    work.write(shell)?;
    let operation = wanted.operation.map(|name| format!(" for operation {name}")).unwrap_or_default();
    shell.say.info(format!("Stop tracing {id}{operation}"));
    Ok(())
}

/// Removes the marks, and operations that were there for them only.
fn forget(configuration: &mut Configuration, operation: NodeId) {
    let document = &mut configuration.document;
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
    if says_nothing {
        remove(configuration, operation, Layout::Crm);
    }
}
