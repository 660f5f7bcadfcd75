//! Objects out of a text take their places in the configuration: all of them or none.

use std::collections::BTreeSet;

use change::wanted::{BLANK, is_blank};
use cib::guard::Source;
use commands::{Session, guards};
use xml::Document;

use super::change::is_running;
use super::with_work;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Work;
use language::{Existing, Listed, Object, statements};

pub fn load(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let as_xml = words[0] == "xml";
    let (method, path) = match words[usize::from(as_xml)..] {
        [method @ ("replace" | "update" | "push"), path] => (method, path),
        [method, _] => return Err(Trouble::new(format!("Unknown method {method}: replace, update or push"))),
        _ => return Err(Trouble::new("[xml] replace|update|push FILE is expected")),
    };
    file(shell, method, path, as_xml)
}

/// `method` is `replace`, `update` or `push`.
pub fn file(shell: &mut Shell, method: &str, path: &str, as_xml: bool) -> Done {
    let text = commands::text_file::read(path.as_ref());
    let text = text.map_err(|error| Trouble::new(format!("could not open {path}: {error}")))?;
    with_work(shell, |work, shell| {
        let before = work.edited.clone();
        let mut all: Vec<Listed> = language::objects(&before);
        all.retain(|object| object.kind != "node");
        let outcome = if as_xml || text.trim_start().starts_with('<') {
            if method == "replace" {
                language::erase(&mut work.edited);
            }
            from_xml(work, shell, if method == "push" { &all } else { &[] }, &text)
        } else {
            let own = objects(&text, shell)?;
            match method {
                "update" => work.put_objects(own, Existing::Merge, shell).map_err(Trouble::from),
                "replace" => {
                    language::erase(&mut work.edited);
                    work.put_objects(own, Existing::Replace, shell).map_err(Trouble::from)
                }
                _ => exchange(work, shell, &all, own, Existing::Merge),
            }
        };
        let is_emptied = method != "update" && is_blank(&work.edited) && !is_blank(&before);
        let outcome = outcome.and_then(|()| match is_emptied {
            true => Err(Trouble::new(format!("{BLANK} (use 'erase' to remove everything)"))),
            false => Ok(()),
        });
        if let Err(trouble) = outcome {
            work.edited = before;
            return Err(Trouble::new(format!("{path}: {}; nothing was loaded", trouble.message)));
        }
        let xml = Document::parse(text.trim_start()).ok();
        let source = xml.as_ref().map_or(Source::Unknown, |it| Source::File(it.root_element()));
        let kept = guards::keep(&before, &mut work.edited, source, &Session::open(None)?.origins());
        guards::warn(&kept);
        Ok(())
    })
}

/// The objects of a CIB or of its `configuration` are taken; those of `old` that it does not have go.
fn from_xml(work: &mut Work, shell: &Shell, old: &[Listed], text: &str) -> Done {
    let mut new = Document::parse(text.trim_start()).map_err(|error| Trouble::new(error.to_string()))?;
    if new.name(new.root()) == "configuration" {
        let part = std::mem::replace(&mut new, Document::new("cib"));
        new.import(new.root(), None, &part, part.root());
    }
    let configuration = new.child(new.root(), "configuration");
    let configuration = configuration.ok_or_else(|| Trouble::new("<cib> or <configuration> is expected"))?;
    let key = |it: &Listed| (it.kind == "node", it.id.clone());
    let [old, staying] =
        [old, &language::objects(&new)].map(|all| all.iter().map(key).collect::<BTreeSet<_>>());
    language::merge(&mut work.edited, &new, configuration);
    let now = language::objects(&work.edited);
    let gone: Vec<&Listed> =
        now.iter().filter(|it| old.contains(&key(it)) && !staying.contains(&key(it))).collect();
    refuse_running(work, &gone)?;
    work.delete(&gone, shell)
}

fn refuse_running(work: &Work, gone: &[&Listed]) -> Done {
    let running: Vec<&str> =
        gone.iter().map(|object| object.id.as_str()).filter(|id| is_running(&work.edited, id)).collect();
    match running.is_empty() {
        true => Ok(()),
        false => Err(Trouble::new(format!("Cannot delete running resources: {}", running.join(", ")))),
    }
}

/// Refuses new constraints on resources that are not there.
fn refuse_dangling(before: &Document, after: &Document) -> Done {
    let all = language::objects(after);
    for constraint in language::select(after, before, &["changed"]).unwrap_or_default() {
        let element = after.element(constraint.element);
        let plain = ["rsc", "with-rsc", "first", "then"].into_iter().filter_map(|name| element.attr(name));
        let in_sets =
            element.descendants().filter(|it| it.name() == "resource_ref").filter_map(|it| it.attr("id"));
        if let Some(id) = plain.chain(in_sets).find(|id| !all.iter().any(|object| object.id == *id)) {
            return Err(Trouble::general(format!(
                "constraint {} references a resource {id} which doesn't exist",
                constraint.id
            )));
        }
    }
    Ok(())
}

/// All objects of a text, each id once.
fn objects(text: &str, shell: &Shell) -> Result<Vec<Object>, Trouble> {
    let statements = statements(text)?;
    let objects = statements.iter().map(|statement| language::object(statement, &shell.agents));
    let objects = objects.collect::<Result<Vec<Object>, _>>()?;
    language::refuse_repeated(&objects)
        .map_err(|it| Trouble::new(format!("line {}: {}", it.place.line, it.message)))?;
    Ok(objects)
}

/// A text takes the place of some objects: those that it does not have any more go.
pub fn instead(work: &mut Work, shell: &Shell, chosen: &[Listed], text: &str) -> Done {
    let before = work.edited.clone();
    let outcome = if text.trim_start().starts_with('<') {
        from_xml(work, shell, chosen, text)
    } else {
        let new = objects(text, shell)?;
        let locked: Vec<String> = language::objects(&before)
            .into_iter()
            .filter(|object| !chosen.iter().any(|one| one.element == object.element))
            .filter(|object| new.iter().any(|new| new.id() == Some(&object.id) && new.section != "nodes"))
            .map(|object| object.id)
            .collect();
        if !locked.is_empty() {
            return Err(Trouble::general(format!("Elements {} already exist", locked.join(", "))));
        }
        // what follows is about no line of the script
        shell.say.at_line(None);
        exchange(work, shell, chosen, new, Existing::Replace)
    };
    let outcome = outcome.and_then(|()| refuse_dangling(&before, &work.edited));
    if outcome.is_err() {
        work.edited = before;
    }
    outcome
}

fn exchange(work: &mut Work, shell: &Shell, old: &[Listed], new: Vec<Object>, existing: Existing) -> Done {
    let named: BTreeSet<_> = new.iter().filter_map(|it| Some((it.section == "nodes", it.id()?))).collect();
    let stays =
        |it: &Listed| it.name.iter().chain([&it.id]).any(|id| named.contains(&(it.kind == "node", id)));
    let gone: Vec<&Listed> = old.iter().filter(|object| !stays(object)).collect();
    refuse_running(work, &gone)?;
    // what holds others goes first, so that they are free for other places
    let (holders, others): (Vec<&Listed>, Vec<&Listed>) =
        gone.into_iter().partition(|object| !matches!(object.kind.as_str(), "primitive" | "rsc_template"));
    work.delete(&holders, shell)?;
    work.put_objects(new, existing, shell).map_err(|fault| Trouble::general(fault.message))?;
    work.delete(&others, shell)
}
