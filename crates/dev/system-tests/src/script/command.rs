//! A command of a script, and what is expected of it.

use std::io;
use std::process::Output;
use std::time::{Duration, Instant};

/// Everything is awaited for at most this long; no step is judged by its speed.
const PATIENCE: Duration = Duration::from_secs(180);

#[derive(Debug, Clone, PartialEq)]
pub struct Typed {
    pub hosts: Vec<String>,
    pub command: String,
    pub expect: Expect,
    wanted: Vec<String>,
    unwanted: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Expect {
    Success,
    Refusal,
    Eventually,
    /// In a twin story: the answer that Pacemaker gives.
    Same,
}

impl Typed {
    pub(super) fn new(hosts: &str, command: &str) -> Typed {
        let (hosts, command) = (hosts.split(',').map(str::to_owned).collect(), command.to_owned());
        Typed { hosts, command, expect: Expect::Success, wanted: Vec::new(), unwanted: Vec::new() }
    }

    /// Adds the line of an expectation. `None` if it contradicts an earlier one.
    pub(super) fn expect(&mut self, mark: &str, text: &str) -> Option<()> {
        let text = Some(text.to_owned()).filter(|text| !text.is_empty());
        let expect = match mark {
            "-" if self.expect != Expect::Same => {
                self.unwanted.push(text?);
                return Some(());
            }
            ">" => Expect::Success,
            "!" => Expect::Refusal,
            "~" => Expect::Eventually,
            "?" if text.is_none() && self.unwanted.is_empty() => Expect::Same,
            _ => return None,
        };
        let is_first = self.expect == Expect::Success && self.wanted.is_empty();
        (is_first || self.expect == expect).then(|| {
            self.expect = expect;
            self.wanted.extend(text);
        })
    }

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
            Expect::Same => return Err(io::Error::other("only a twin story can compare with Pacemaker")),
        };
        let is_said = |text: &String| said.lines().any(|line| has_words(line, text));
        match has_ended_right && self.wanted.iter().all(is_said) && !self.unwanted.iter().any(is_said) {
            true => Ok(()),
            false => Err(io::Error::other(format!(
                "expected {:?} with {:?} and without {:?}, got {status}:\n{said}",
                self.expect, self.wanted, self.unwanted
            ))),
        }
    }
}

/// Whether the text is in the line, and neither begins nor ends inside a word. The amount of space does not matter.
fn has_words(line: &str, text: &str) -> bool {
    let plain = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let (line, text) = (plain(line), plain(text));
    let splits_word = |at: usize| {
        line[..at].ends_with(char::is_alphanumeric) && line[at..].starts_with(char::is_alphanumeric)
    };
    let is_at =
        |at: usize| line[at..].starts_with(&text) && !splits_word(at) && !splits_word(at + text.len());
    line.char_indices().any(|(at, _)| is_at(at))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passes(command: &str, expectations: &[(&str, &str)]) -> bool {
        let mut typed = Typed::new("here", command);
        expectations.iter().for_each(|(mark, text)| typed.expect(mark, text).unwrap());
        typed.judge(std::process::Command::new("sh").args(["-c", command]).output().unwrap()).is_ok()
    }

    #[test]
    fn texts_match_whole_words() {
        assert!(passes("echo '10 events, 0   events'", &[(">", "0 events")]));
        assert!(!passes("echo 10 events", &[(">", "0 events")]));
        assert!(!passes("echo inactive node12", &[(">", "active")]));
        assert!(!passes("echo inactive node12", &[(">", "node1")]));
    }

    #[test]
    fn a_command_that_fails_does_not_prove_an_absence() {
        assert!(passes("echo fine", &[("-", "Failed")]));
        assert!(!passes("echo Failed", &[("-", "Failed")]));
        assert!(!passes("false", &[("-", "Failed")]));
        assert!(!passes("false", &[("~", ""), ("-", "Failed")]));
    }
}
