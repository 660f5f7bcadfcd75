//! The configuration as a drawing for Graphviz: services, what they wait for, what they run beside, and nodes.

use std::io::Write;
use std::process::{Command, Stdio};

use xml::{Document, NodeId};

use super::with_work;
use crate::shell::{Done, Given, Shell, Trouble};

/// `graph [dot [FILE [FORMAT]]]`: to the screen, to a file, or as a picture that Graphviz makes.
pub fn graph(shell: &mut Shell, given: &Given<'_>) -> Done {
    with_work(shell, |work, _| drawing(&work.edited, &given.texts()))
}

/// `[dot [FILE [FORMAT]]]` of a configuration.
pub fn drawing(cib: &Document, words: &[&str]) -> Done {
    if let Some(kind) = words.first().copied().filter(|kind| *kind != "dot") {
        return Err(Trouble::new(format!("graph type {kind} is not supported")));
    }
    let drawing = draw(cib);
    let failed = |error: std::io::Error, what: &str| Trouble::new(format!("{what}: {error}"));
    match (words.get(1).copied(), words.get(2).copied()) {
        (None, _) => print!("{drawing}"),
        (Some(path), None | Some("dot")) => {
            std::fs::write(path, drawing).map_err(|error| failed(error, path))?;
        }
        (Some(path), Some(format)) => {
            let mut program = Command::new("dot")
                .args([&format!("-T{format}"), "-o", path])
                .stdin(Stdio::piped())
                .spawn()
                .map_err(|error| failed(error, "dot (of the package graphviz)"))?;
            if let Some(mut input) = program.stdin.take() {
                input.write_all(drawing.as_bytes()).map_err(|error| failed(error, "dot"))?;
            }
            if !program.wait().map_err(|error| failed(error, "dot"))?.success() {
                return Err(Trouble::told());
            }
        }
    }
    Ok(())
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

fn draw(document: &Document) -> String {
    let section = |name: &str| {
        let all = document.child(document.root(), "configuration");
        all.and_then(|all| document.child(all, name)).into_iter().flat_map(|found| document.children(found))
    };
    let mut lines = vec!["digraph cluster {".to_owned(), "\tcompound=true; node [shape=box];".to_owned()];
    for node in section("nodes") {
        let name = document.attribute(node, "uname").unwrap_or_default();
        lines.push(format!("\t{} [style=bold];", quoted(&format!("node {name}"))));
    }
    section("resources").for_each(|resource| service(document, resource, 1, &mut lines));
    section("constraints").for_each(|constraint| arrows(document, constraint, &mut lines));
    lines.push("}\n".to_owned());
    lines.join("\n")
}

/// A primitive is a box; whatever holds others is a frame around them.
fn service(document: &Document, element: NodeId, depth: usize, lines: &mut Vec<String>) {
    let indent = "\t".repeat(depth);
    let read = |name: &str| document.attribute(element, name).unwrap_or_default();
    match document.name(element) {
        "primitive" => {
            let label = quoted(&format!("{} ({})", read("id"), read("type")));
            lines.push(format!("{indent}{} [style=rounded, label={label}];", quoted(read("id"))));
        }
        kind @ ("group" | "clone" | "master" | "bundle") => {
            lines.push(format!("{indent}subgraph {} {{", quoted(&format!("cluster_{}", read("id")))));
            lines.push(format!("{indent}\tlabel={};", quoted(&format!("{kind} {}", read("id")))));
            let members: Vec<&str> = document
                .children(element)
                .filter(|child| document.name(*child) == "primitive")
                .filter_map(|child| document.attribute(child, "id"))
                .collect();
            document.children(element).for_each(|child| service(document, child, depth + 1, lines));
            if kind == "group" {
                let pairs = members.windows(2);
                lines.extend(
                    pairs.map(|pair| format!("{indent}\t{} -> {};", quoted(pair[0]), quoted(pair[1]))),
                );
            }
            if kind == "bundle" && members.is_empty() {
                lines.push(format!("{indent}\t{} [style=rounded];", quoted(read("id"))));
            }
            lines.push(format!("{indent}}}"));
        }
        _ => {}
    }
}

/// One end of an arrow: a box, and the frame that is meant if it is not the box itself.
struct End {
    shown: String,
    frame: Option<String>,
}

fn end(document: &Document, id: &str) -> End {
    let found =
        document.subtree(document.root()).find(|element| document.attribute(*element, "id") == Some(id));
    let inner = found.and_then(|element| {
        let mut inside = document.subtree(element).filter(|child| document.name(*child) == "primitive");
        inside.next().and_then(|child| document.attribute(child, "id"))
    });
    match inner {
        Some(inner) if inner != id => End { shown: inner.to_owned(), frame: Some(format!("cluster_{id}")) },
        _ => End { shown: id.to_owned(), frame: None },
    }
}

fn arrows(document: &Document, constraint: NodeId, lines: &mut Vec<String>) {
    let read = |name: &str| document.attribute(constraint, name);
    let (from, to, style) = match document.name(constraint) {
        "rsc_order" => ("first", "then", "solid"),
        "rsc_colocation" => ("rsc", "with-rsc", "dashed"),
        "rsc_location" => ("rsc", "node", "dotted"),
        _ => return,
    };
    let label = quoted(read("score").or(read("kind")).unwrap_or_default());
    let mut arrow = |from: &str, to: &str| {
        let start = end(document, from);
        let goal = if style == "dotted" {
            End { shown: format!("node {to}"), frame: None }
        } else {
            end(document, to)
        };
        let mut how = format!("style={style}, label={label}");
        for (side, frame) in [("ltail", &start.frame), ("lhead", &goal.frame)] {
            if let Some(frame) = frame {
                how += &format!(", {side}={}", quoted(frame));
            }
        }
        lines.push(format!("\t{} -> {} [{how}];", quoted(&start.shown), quoted(&goal.shown)));
    };
    if let Some((from, to)) = read(from).zip(read(to)) {
        return arrow(from, to);
    }
    let sets = document.children(constraint).filter(|child| document.name(*child) == "resource_set");
    let members: Vec<&str> = sets
        .flat_map(|set| document.children(set))
        .filter_map(|member| document.attribute(member, "id"))
        .collect();
    match read("node") {
        Some(node) => members.iter().for_each(|member| arrow(member, node)),
        None => members.windows(2).for_each(|pair| arrow(pair[0], pair[1])),
    }
}
