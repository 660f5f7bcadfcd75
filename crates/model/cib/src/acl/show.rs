//! The document with the mode of each element for one user, for people (rule 5c.10.7).

use xml::{Document, NodeId, NodeKind};

use super::{Mode, Modes, Permissions, User};

/// How modes are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// A line before each element whose mode is another one than its parent's.
    Text,
    /// Terminal colours.
    Color,
    /// Prefixes of the names of such elements; the result is XML.
    Namespace,
}

const NAMESPACE: &str = "http://clusterlabs.org/ns/pacemaker/access/";

/// Evaluates access as if it were in force, whatever `enable-acl` says.
pub fn show(document: &Document, user: &User, style: Style) -> String {
    let modes = Permissions::of(document, user).modes(document);
    let mut shown = Shown { document, modes: &modes, style, out: String::new() };
    shown.comment(&format!("ACLs as evaluated for user {}", user.name.replace("--", "- -")));
    shown.element(document.root(), None, 0);
    shown.out + "\n"
}

struct Shown<'a> {
    document: &'a Document,
    modes: &'a Modes,
    style: Style,
    out: String,
}

impl Shown<'_> {
    fn comment(&mut self, text: &str) {
        self.out += &format!("<!-- {text} -->\n");
    }

    fn element(&mut self, id: NodeId, around: Option<Mode>, level: usize) {
        let mode = self.modes.of(id);
        let is_other = around != Some(mode);
        let before = match self.style {
            Style::Text if is_other => {
                // after the line that the element's own indentation began
                let line = if level > 0 { new_line(level) } else { String::new() };
                self.out += &format!("{line}vvv---[ {} ]---vvv{}", heading(mode), new_line(level));
                String::new()
            }
            Style::Namespace if is_other => format!("pcmk-access-{}:", word(mode)),
            _ => String::new(),
        };
        let color = if self.style == Style::Color { color(mode) } else { "" };
        let reset = if self.style == Style::Color { "\u{1b}[0m" } else { "" };
        let name = self.document.name(id);
        self.out += &format!("{color}<{before}{name}");
        for (name, value) in self.document.attributes(id) {
            self.out += &format!(" {name}=\"{}\"", xml::escape_attribute(value));
        }
        if level == 0 && self.style == Style::Namespace {
            self.namespaces();
        }
        if self.document.first_node(id).is_none() {
            self.out += &format!("/>{reset}");
            return;
        }
        self.out += ">";
        for child in self.document.nodes(id) {
            self.out += &new_line(level + 1);
            match self.document.kind(child) {
                NodeKind::Element => self.element(child, Some(mode), level + 1),
                _ => self.out += &self.document.element_to_string(child),
            }
        }
        self.out += &format!("{}{color}</{before}{name}>{reset}", new_line(level));
    }

    /// Those that some element is in.
    fn namespaces(&mut self) {
        for mode in [Mode::Writable, Mode::Readable, Mode::Denied] {
            let mut all = self.document.descendants(self.document.root());
            if all.any(|id| self.modes.of(id) == mode) {
                let word = word(mode);
                self.out += &format!(" xmlns:pcmk-access-{word}=\"{NAMESPACE}{word}\"");
            }
        }
    }
}

fn new_line(level: usize) -> String {
    format!("\n{}", "  ".repeat(level))
}

fn heading(mode: Mode) -> &'static str {
    match mode {
        Mode::Writable => "WRITABLE",
        Mode::Readable => "READABLE",
        Mode::Denied => "~DENIED~",
    }
}

fn color(mode: Mode) -> &'static str {
    match mode {
        Mode::Writable => "\u{1b}[32m",
        Mode::Readable => "\u{1b}[34m",
        Mode::Denied => "\u{1b}[31m",
    }
}

fn word(mode: Mode) -> &'static str {
    match mode {
        Mode::Writable => "writable",
        Mode::Readable => "readable",
        Mode::Denied => "denied",
    }
}
