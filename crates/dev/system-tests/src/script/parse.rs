//! Reads a script.

use std::io;
use std::path::Path;

use test_support::trees::Kind;

use super::command::Typed;
use super::{guide, unknown};
use crate::cluster::{Backend, SYSTOLE};

#[derive(Debug, Clone, Default)]
pub struct Script {
    pub backends: Vec<(String, Backend)>,
    pub count: usize,
    pub is_in_ci: bool,
    pub peers: Vec<String>,
    /// Debian packages for this machine.
    pub needs: Vec<String>,
    /// In a twin story: how many of the hosts are cluster nodes.
    pub members: Option<usize>,
    pub steps: Vec<Step>,
}

#[derive(Debug, Clone)]
pub struct Step {
    pub title: String,
    pub lines: Vec<Line>,
}

#[derive(Debug, Clone, PartialEq)]
pub enum Line {
    Typed(Typed),
    Directive(String),
}

impl Script {
    /// The error names the file.
    pub fn load(file: &Path) -> io::Result<Script> {
        let script = guide::load(file).and_then(|text| Script::parse(&text));
        script.map_err(|error| io::Error::other(format!("{}: {error}", file.display())))
    }

    pub fn parse(text: &str) -> io::Result<Script> {
        let mut script = Script { peers: vec![SYSTOLE.to_owned()], ..Script::default() };
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with(';')) {
            match (line.strip_prefix("# "), script.steps.last_mut()) {
                (Some(title), _) => script.steps.push(Step { title: title.to_owned(), lines: Vec::new() }),
                (None, Some(step)) => add(&mut step.lines, line).ok_or_else(|| unknown(&[line]))?,
                (None, None) => script.add_header(line).ok_or_else(|| unknown(&[line]))?,
            }
        }
        Ok(script)
    }

    fn add_header(&mut self, line: &str) -> Option<()> {
        let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["hosts", kinds, count, ref image @ ..] => {
                let named = |kind: &str| Some((kind.to_owned(), backend(kind, image)?));
                self.backends = kinds.split(',').map(named).collect::<Option<_>>()?;
                self.count = count.parse().ok()?;
            }
            ["in-ci"] => self.is_in_ci = true,
            ["peers", ref peers @ ..] => self.peers = owned(peers),
            ["needs", ref packages @ ..] => self.needs = owned(packages),
            ["members", count] => self.members = Some(count.parse().ok()?),
            _ => return None,
        }
        Some(())
    }
}

fn backend(kind: &str, image: &[&str]) -> Option<Backend> {
    Some(match (kind, image) {
        ("processes", _) => Backend::Processes,
        ("namespaces", _) => Backend::Namespaces,
        ("vms", _) => Backend::Vms,
        ("containers", []) => Backend::Containers(Kind::Fresh),
        ("containers", ["pacemaker"]) => Backend::Containers(Kind::Pacemaker),
        ("containers", ["debian13"]) => Backend::Containers(Kind::Debian13),
        ("containers", ["debian11-pacemaker"]) => Backend::Containers(Kind::PacemakerOf("bullseye")),
        ("containers", ["debian13-pacemaker"]) => Backend::Containers(Kind::PacemakerOf("trixie")),
        ("containers", ["postgresql"]) => Backend::Containers(Kind::Database("postgresql")),
        ("containers", ["services"]) => Backend::Containers(Kind::Services),
        ("containers", ["mariadb"]) => Backend::Containers(Kind::Database("mariadb-server")),
        _ => return None,
    })
}

fn add(lines: &mut Vec<Line>, line: &str) -> Option<()> {
    let (mark, rest) = line.split_once(' ').unwrap_or((line, ""));
    match (mark, mark.strip_suffix('$'), lines.last_mut()) {
        (">" | "!" | "~" | "-" | "?", _, Some(Line::Typed(typed))) => typed.expect(mark, rest)?,
        ("", _, Some(Line::Typed(typed))) => typed.command.push_str(&format!("\n{rest}")),
        (">" | "!" | "~" | "-" | "?" | "", ..) => return None,
        (_, Some(hosts), _) => lines.push(Line::Typed(Typed::new(hosts, rest))),
        _ => lines.push(Line::Directive(line.to_owned())),
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_expectation_is_dropped() {
        for lines in ["> one\n! two", "!\n> two", "?\n- two", "-", "off node1\n> one"] {
            assert!(Script::parse(&format!("# t\nnode1$ true\n{lines}\n")).is_err(), "{lines}");
        }
    }
}
