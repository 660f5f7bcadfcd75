//! Objects as text: on the screen, in a file, in an editor, through a program.

use std::io::{IsTerminal, Write};
use std::process::{Command, Stdio};

use change::configuration::RESOURCE_TAGS;
use xml::{Document, NodeId};

use super::{load, with_work};
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Work;
use language::{Listed, fits};

/// Objects that words name, and how they are to be written.
struct Chosen {
    as_xml: bool,
    objects: Vec<Listed>,
    /// Names of values that are shown as stars.
    hidden: Vec<String>,
    /// Those that were named one by one, in that order.
    named: Vec<NodeId>,
}

impl Chosen {
    /// XML shows a member inside its container, so the whole container is edited.
    fn for_editing(mut self, work: &Work) -> Chosen {
        let cib = &work.edited;
        let top = |it: &Listed| outermost(cib, it);
        self.named.clear();
        if self.as_xml {
            let tops: Vec<NodeId> = self.objects.iter().map(top).collect();
            self.objects = language::objects(cib).into_iter().filter(|it| tops.contains(&top(it))).collect();
        }
        self
    }
}

fn outermost(cib: &Document, object: &Listed) -> NodeId {
    let containers = cib.ancestors(object.element).take_while(|it| RESOURCE_TAGS.contains(&cib.name(*it)));
    containers.last().unwrap_or(object.element)
}

fn chosen(work: &Work, shell: &Shell, words: &[&str]) -> Result<Chosen, Trouble> {
    let as_xml = words.first() == Some(&"xml");
    let words = &words[usize::from(as_xml)..];
    let named: Vec<String> =
        words.iter().filter_map(|word| word.strip_prefix("obscure:").map(str::to_owned)).collect();
    let hidden = if named.is_empty() { shell.settings.hidden() } else { named };
    let words: Vec<&str> = words.iter().filter(|word| !word.starts_with("obscure:")).copied().collect();
    let found = language::select(&work.edited, &work.original, &words);
    let mut objects = found.map_err(|id| {
        shell.say.error(format!("object {id} does not exist"));
        Trouble::told()
    })?;
    if !shell.settings.sorted() {
        objects.sort_by_key(|object| (object.group, work.edited.line(object.element), object.element));
    }
    let named = words.iter().filter_map(|word| objects.iter().find(|object| object.id == *word));
    let named = named.map(|object| object.element).collect();
    Ok(Chosen { as_xml, objects, hidden, named })
}

fn text(work: &Work, shell: &Shell, chosen: &Chosen, hidden: &[String]) -> String {
    if chosen.as_xml {
        return as_xml(&work.edited, chosen, hidden);
    }
    language::show(&work.edited, &chosen.objects, hidden, &shell.agents)
}

/// The whole document with the chosen objects only.
fn as_xml(document: &Document, chosen: &Chosen, hidden: &[String]) -> String {
    let mut shown = document.clone();
    if let Some(status) = shown.child(shown.root(), "status") {
        shown.remove(status);
    }
    let kept: Vec<NodeId> = chosen.objects.iter().map(|object| outermost(document, object)).collect();
    let all: Vec<NodeId> = language::objects(document).into_iter().map(|object| object.element).collect();
    let is_kept = |element: NodeId| {
        kept.contains(&element) || document.ancestors(element).any(|above| kept.contains(&above))
    };
    for element in all.into_iter().filter(|element| !is_kept(*element)) {
        if shown.contains(element) {
            shown.remove(element);
        }
    }
    let configuration = shown.child(shown.root(), "configuration");
    chosen.named.iter().for_each(|element| put_last(&mut shown, *element));
    let is_idle =
        |section: &NodeId| shown.children(*section).next().is_none() && is_optional(&shown, *section);
    let idle: Vec<NodeId> =
        configuration.into_iter().flat_map(|all| shown.children(all)).filter(is_idle).collect();
    idle.into_iter().for_each(|section| shown.remove(section));
    let secret = |element: &NodeId| {
        let name = shown.attribute(*element, "name").unwrap_or_default();
        shown.name(*element) == "nvpair" && hidden.iter().any(|pattern| fits(pattern, name))
    };
    let secrets: Vec<NodeId> = shown.subtree(shown.root()).filter(secret).collect();
    secrets.iter().for_each(|pair| shown.set_attribute(*pair, "value", api::MASKED));
    format!("<?xml version=\"1.0\" ?>\n{}\n", shown.to_pretty())
}

fn is_optional(document: &Document, section: NodeId) -> bool {
    !matches!(document.name(section), "crm_config" | "nodes" | "resources" | "constraints")
}

/// Moves an object, or its topmost container, to the end of its section; and an optional section behind the others.
fn put_last(document: &mut Document, element: NodeId) {
    let path: Vec<NodeId> = std::iter::once(element).chain(document.ancestors(element)).collect();
    if let [.., top, section, configuration, _] = path[..] {
        document.move_to(top, section, None);
        if is_optional(document, section) {
            document.move_to(section, configuration, None);
        }
    }
}

pub fn show(shell: &mut Shell, given: &Given<'_>) -> Done {
    with_work(shell, |work, shell| {
        let chosen = chosen(work, shell, &given.texts())?;
        let text = text(work, shell, &chosen, &chosen.hidden);
        // what goes into a file or a pipe is loaded again, so it stays as it is
        match std::io::stdout().is_terminal() {
            true => text.split_terminator('\n').for_each(|line| println!("{}", commands::plain(line))),
            false => print!("{text}"),
        }
        Ok(())
    })
}

pub fn save(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let Some((path, selected)) = words.split_last() else { return Ok(()) };
    with_work(shell, |work, shell| {
        let chosen = chosen(work, shell, selected)?;
        let text = text(work, shell, &chosen, &[]);
        let outcome = if *path == "-" {
            std::io::stdout().write_all(text.as_bytes())
        } else {
            std::fs::write(path, text)
        };
        outcome.map_err(|error| Trouble::new(format!("{path}: {error}")))
    })
}

/// Each object as one line goes through a program; what comes back takes its place.
pub fn filter(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    with_work(shell, |work, shell| {
        let chosen = chosen(work, shell, &words[1..])?.for_editing(work);
        let mut before = text(work, shell, &chosen, &[]);
        if !chosen.as_xml {
            before = before.replace(" \\\n\t", " ").replace(" \\\n", " ");
        }
        let after = through(words[0], &before)?;
        if after == before { Ok(()) } else { load::instead(work, shell, &chosen.objects, &after) }
    })
}

fn through(program: &str, text: &str) -> Result<String, Trouble> {
    let failed = |error: std::io::Error| Trouble::new(format!("{program}: {error}"));
    let mut child = Command::new("sh")
        .args(["-c", program])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .map_err(failed)?;
    let mut input = child.stdin.take();
    let text = text.to_owned();
    // a program that answers before it has read all would wait for us, and we for it
    let writer = std::thread::spawn(move || {
        if let Some(input) = input.as_mut() {
            // whoever does not read it has said so by its answer
            let _ = input.write_all(text.as_bytes());
        }
    });
    let output = child.wait_with_output().map_err(failed)?;
    let _ = writer.join();
    if !output.status.success() {
        return Err(Trouble::new(format!("'{program}' failed ({}); nothing is changed", output.status)));
    }
    String::from_utf8(output.stdout)
        .map_err(|_| Trouble::new(format!("the output of '{program}' is not UTF-8")))
}

pub fn run_editor(shell: &Shell, file: &std::path::Path) -> Done {
    let words = format!("{} \"$1\"", shell.settings.editor());
    Command::new("sh").args(["-c", &words, "crm"]).arg(file).status()?;
    Ok(())
}

pub fn edit(shell: &mut Shell, given: &Given<'_>) -> Done {
    if !std::io::IsTerminal::is_terminal(&std::io::stdin()) {
        shell.say.info("edit not allowed in batch mode");
        return Err(Trouble::told());
    }
    with_work(shell, |work, shell| {
        let chosen = chosen(work, shell, &given.texts())?.for_editing(work);
        let shown = text(work, shell, &chosen, &[]);
        let failed = |error: std::io::Error| Trouble::new(format!("the editor: {error}"));
        let suffix = if chosen.as_xml { ".xml" } else { ".crm" };
        let file = tempfile::Builder::new().suffix(suffix).tempfile().map_err(failed)?;
        std::fs::write(file.path(), &shown).map_err(failed)?;
        loop {
            run_editor(shell, file.path())?;
            let text = std::fs::read_to_string(file.path()).map_err(failed)?;
            if text == shown {
                return Ok(());
            }
            match load::instead(work, shell, &chosen.objects, &text) {
                Ok(()) => return Ok(()),
                Err(trouble) => shell.say.error(trouble.message),
            }
            if shell.settings.force() || !shell.ask("Edit again (no: discard these changes)") {
                return Err(Trouble::told());
            }
        }
    })
}
