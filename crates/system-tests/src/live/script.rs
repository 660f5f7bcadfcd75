//! A live test as the commands that an administrator types on several hosts:
//!
//! ```text
//! ; a comment
//! # a title begins a step
//! node1,node2$ a shell command, on both hosts
//!   more lines of it
//! > it succeeds and prints this     (or)  ! it fails and prints this     (or)  ~ it is repeated until it prints this
//! ```
//!
//! Several expectations of one kind may follow a command; `~` alone waits for success. Output that begins with `figure: ` is
//! shown. Any other line is a directive, such as `page docs/hosts.md` in [`super::setup`] or `off node2` in [`super::remote`].

use std::io;
use std::process::Output;
use std::time::{Duration, Instant};

/// Everything is awaited for at most this long; no step is judged by its speed.
const PATIENCE: Duration = Duration::from_secs(180);

#[derive(Debug, PartialEq)]
pub enum Line<'t> {
    Typed(Typed<'t>),
    Directive(Vec<&'t str>),
}

#[derive(Debug, PartialEq)]
pub struct Typed<'t> {
    pub hosts: Vec<&'t str>,
    pub command: String,
    expect: Expect,
    wanted: Vec<&'t str>,
}

#[derive(Debug, PartialEq)]
enum Expect {
    Success,
    Refusal,
    Eventually,
}

impl Typed<'_> {
    /// Checks the outcome of `run`, which types the command on this host.
    pub fn check(&self, host: &str, run: impl Fn() -> io::Result<Output>) -> io::Result<()> {
        let begun = Instant::now();
        loop {
            let problem = match run().and_then(|output| self.judge(output)) {
                Ok(()) => return Ok(()),
                Err(problem) => problem,
            };
            if self.expect != Expect::Eventually || begun.elapsed() > PATIENCE {
                return Err(io::Error::other(format!("{host}: {}: {problem}", self.command)));
            }
            std::thread::sleep(
                (begun.elapsed() / 8).clamp(Duration::from_millis(100), Duration::from_secs(2)),
            );
        }
    }

    fn judge(&self, Output { status, stdout, stderr }: Output) -> io::Result<()> {
        let said = String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned();
        said.lines()
            .filter_map(|line| line.strip_prefix("figure: "))
            .for_each(|figure| println!("  {figure}"));
        let has_ended_right = match self.expect {
            Expect::Success => status.success(),
            Expect::Refusal => !status.success(),
            Expect::Eventually => status.success() || !self.wanted.is_empty(),
        };
        let plain = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        let is_said = |text: &&str| said.lines().any(|line| plain(line).contains(&plain(text)));
        match has_ended_right && self.wanted.iter().all(is_said) {
            true => Ok(()),
            false => Err(io::Error::other(format!(
                "expected {:?} with {:?}, got {status}:\n{said}",
                self.expect, self.wanted
            ))),
        }
    }
}

/// Does the same for several hosts in parallel.
pub fn at_once<H: Sync>(hosts: &[H], work: impl Fn(&H) -> io::Result<()> + Sync) -> io::Result<()> {
    std::thread::scope(|scope| {
        let running: Vec<_> = hosts.iter().map(|host| scope.spawn(|| work(host))).collect();
        running
            .into_iter()
            .try_for_each(|one| one.join().unwrap_or_else(|_| Err(io::Error::other("broke off"))))
    })
}

/// Titles with their lines.
pub fn parse(text: &str) -> io::Result<Vec<(&str, Vec<Line<'_>>)>> {
    let mut tests = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with(';')) {
        match line.strip_prefix("# ") {
            Some(title) => tests.push((title, Vec::new())),
            None => {
                tests.last_mut().and_then(|(_, lines)| add(lines, line)).ok_or_else(|| unknown(&[line]))?
            }
        }
    }
    Ok(tests)
}

pub fn unknown(words: &[&str]) -> io::Error {
    io::Error::other(format!("not understood: {}", words.join(" ")))
}

fn add<'t>(lines: &mut Vec<Line<'t>>, line: &'t str) -> Option<()> {
    let (mark, rest) = line.split_once(' ').unwrap_or((line, ""));
    let expect = match mark {
        ">" => Some(Expect::Success),
        "!" => Some(Expect::Refusal),
        "~" => Some(Expect::Eventually),
        _ => None,
    };
    match (expect, mark.strip_suffix('$'), lines.last_mut()) {
        (Some(expect), _, Some(Line::Typed(typed))) if typed.wanted.is_empty() || typed.expect == expect => {
            typed.expect = expect;
            typed.wanted.extend(Some(rest).filter(|text| !text.is_empty()));
        }
        (Some(_), ..) => return None,
        (_, _, Some(Line::Typed(typed))) if mark.is_empty() => typed.command.push_str(&format!("\n{rest}")),
        (_, Some(hosts), _) => {
            let (hosts, command) = (hosts.split(',').collect(), rest.to_owned());
            lines.push(Line::Typed(Typed { hosts, command, expect: Expect::Success, wanted: Vec::new() }));
        }
        _ => lines.push(Line::Directive(line.split(' ').collect())),
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::super::{remote, setup, vms};
    use super::*;

    #[test]
    fn every_row_has_a_script_whose_pages_exist() {
        let root = test_support::workspace_root();
        let machines = setup::ROWS.map(|row| format!("machines/{}.txt", row.0));
        let remote = remote::ROWS.map(|row| format!("remote/{}.txt", row.1));
        let vms = vms::ROWS.map(|row| format!("vms/{}.txt", row.0));
        let files = [&machines[..], &remote, &vms].concat();
        for folder in ["machines", "remote", "vms"] {
            for entry in std::fs::read_dir(root.join("crates/system-tests").join(folder)).unwrap() {
                let file = format!("{folder}/{}", entry.unwrap().file_name().display());
                assert!(!file.ends_with(".txt") || files.contains(&file), "no row runs {file}");
            }
        }
        for file in files {
            let text = crate::reference::guide::load(&root.join("crates/system-tests").join(&file)).unwrap();
            for line in parse(&text).unwrap().iter().flat_map(|(_, lines)| lines) {
                let Line::Directive(words) = line else { continue };
                if words[0] == "writes" {
                    continue;
                }
                let has_network = file.starts_with("vms/") && ["cut", "heal"].contains(&words[0]);
                assert!(
                    words.len() == 2 + usize::from(has_network)
                        && (words[0] != "page" || root.join(words[1]).exists()),
                    "{file}: {line:?}"
                );
            }
        }
        assert!(parse("# t\nnode1$ true\n> one\n! two\n").is_err(), "no expectation is dropped");
    }
}
