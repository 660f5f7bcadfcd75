//! A recorded session of command lines: reading, running, comparing, writing.

mod changes;
mod settled;

use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Where sessions run.
pub struct Place {
    inputs: PathBuf,
    /// Holds the names of the tools as links to this program.
    links: tempfile::TempDir,
}

impl Place {
    pub fn new(root: &Path, program: &Path) -> Place {
        let links = tempfile::tempdir().unwrap();
        let made = Command::new(program).arg("install-links").arg(links.path()).output().unwrap();
        assert!(made.status.success(), "install-links: {}", String::from_utf8_lossy(&made.stderr));
        // no link that is made for users, who may have the crm shell itself
        std::os::unix::fs::symlink(program, links.path().join("crm")).unwrap();
        Place { inputs: root.join("inputs"), links }
    }
}

/// Whose tools run.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Own,
    Reference,
}

/// What a command line gave.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Outcome {
    out: Vec<String>,
    err: Vec<String>,
    code: i32,
    /// Lines of the CIB that went and came, where they are recorded.
    changes: Vec<String>,
}

#[derive(Debug)]
enum Line {
    /// Comments and blank lines, kept as they are.
    Other(String),
    Input(String),
    /// A fresh copy of this input for every command line that follows; what each changes in it is recorded.
    Each(String),
    Command(Step),
}

#[derive(Debug)]
struct Step {
    command: String,
    reference: Outcome,
    own: Option<(String, Outcome)>,
}

/// A difference nobody has explained yet.
const UNEXPLAINED: &str = "UNEXPLAINED";

/// A difference in messages only: these are this program's own, and say what to do.
const OWN_WORDS: &str = "own words on standard error";

#[derive(Debug)]
pub struct Session {
    lines: Vec<Line>,
}

impl Session {
    pub fn parse(text: &str) -> Result<Session, String> {
        let mut lines: Vec<Line> = Vec::new();
        for (number, line) in text.lines().enumerate() {
            let fail = |what: &str| Err(format!("line {}: {what}", number + 1));
            if let Some(name) = line.strip_prefix("cib ") {
                lines.push(Line::Input(name.to_owned()));
                continue;
            }
            if let Some(name) = line.strip_prefix("each ") {
                lines.push(Line::Each(name.to_owned()));
                continue;
            }
            if line.is_empty() || line.starts_with('#') {
                lines.push(Line::Other(line.to_owned()));
                continue;
            }
            if let Some(command) = line.strip_prefix("$ ") {
                let step = Step { command: command.to_owned(), reference: Outcome::default(), own: None };
                lines.push(Line::Command(step));
                continue;
            }
            let Some(Line::Command(step)) = lines.last_mut() else { return fail("no command before this") };
            if let Some(reason) = line.strip_prefix("~ ") {
                step.own = Some((reason.to_owned(), Outcome::default()));
                continue;
            }
            let outcome = step.own.as_mut().map_or(&mut step.reference, |(_, outcome)| outcome);
            match line.split_at_checked(1) {
                Some((">", rest)) => outcome.out.push(rest.strip_prefix(' ').unwrap_or(rest).to_owned()),
                Some(("!", rest)) => outcome.err.push(rest.strip_prefix(' ').unwrap_or(rest).to_owned()),
                Some(("=", rest)) => {
                    outcome.code = rest.trim().parse().map_err(|_| format!("line {}: no code", number + 1))?
                }
                Some(("-" | "+", _)) => outcome.changes.push(line.to_owned()),
                _ => return fail("not understood"),
            }
        }
        Ok(Session { lines })
    }

    pub fn len(&self) -> usize {
        self.lines.iter().filter(|line| matches!(line, Line::Command(_))).count()
    }

    /// Whether it records this program's own answers, without a reference.
    pub fn is_own(&self) -> bool {
        self.lines.iter().any(|line| matches!(line, Line::Each(_)))
    }

    /// Puts what the reference's tools say in the place of what was recorded.
    pub fn record_reference(&mut self, place: &Place) {
        self.run(place, Side::Reference, |step, outcome| step.reference = outcome);
    }

    /// Runs this program; gives what is not as recorded. With `update`, records it.
    pub fn compare(&mut self, place: &Place, update: bool) -> Vec<String> {
        let mut failures = Vec::new();
        let is_own = self.is_own();
        self.run(place, Side::Own, |step, outcome| {
            if update && is_own {
                step.reference = outcome;
                return;
            }
            let expected = step.own.as_ref().map_or(&step.reference, |(_, outcome)| outcome);
            let unexplained = step.own.as_ref().is_some_and(|(reason, _)| reason == UNEXPLAINED);
            if update {
                step.own = explained(step, outcome);
                if step.own.as_ref().is_some_and(|(reason, _)| reason == UNEXPLAINED) {
                    failures.push(format!("no reason given\n$ {}", step.command));
                }
            } else if outcome != *expected {
                let (expected, found) = (body(expected), body(&outcome));
                failures.push(format!("$ {}\nexpected:\n{expected}found:\n{found}", step.command));
            } else if unexplained {
                failures.push(format!("no reason given\n$ {}", step.command));
            }
        });
        failures
    }

    /// The commands whose exit code or change of the CIB is not the recorded one, each with the difference.
    pub fn effects_that_differ(&mut self, place: &Place) -> Vec<(String, String)> {
        let mut found = Vec::new();
        self.run(place, Side::Own, |step, outcome| {
            let recorded = step.own.as_ref().map_or(&step.reference, |(_, outcome)| outcome);
            let [old, new] = [recorded, &outcome].map(|it| {
                body(&Outcome { code: it.code, changes: it.changes.clone(), ..Outcome::default() })
            });
            found.extend((old != new).then(|| (step.command.clone(), format!("then:\n{old}now:\n{new}"))));
        });
        found
    }

    fn run(&mut self, place: &Place, side: Side, mut each: impl FnMut(&mut Step, Outcome)) {
        let folder = tempfile::tempdir().unwrap();
        let cib = folder.path().join("cib.xml");
        let mut fresh = None;
        for line in &mut self.lines {
            match line {
                Line::Other(_) => {}
                Line::Input(name) => {
                    fs::copy(place.inputs.join(&*name), &cib).unwrap();
                }
                Line::Each(name) => fresh = Some(place.inputs.join(&*name)),
                Line::Command(step) => {
                    if let Some(input) = &fresh {
                        fs::copy(input, &cib).unwrap();
                    }
                    let mut outcome = execute(place, side, folder.path(), &step.command);
                    if let Some(input) = &fresh {
                        outcome.changes =
                            changes::between(&changes::lines_of(input), &changes::lines_of(&cib));
                    }
                    each(step, outcome);
                }
            }
        }
    }
}

/// How an answer is to be recorded: not at all where it is the reference's.
fn explained(step: &Step, outcome: Outcome) -> Option<(String, Outcome)> {
    if outcome == step.reference {
        return None;
    }
    let same_result = outcome.out == step.reference.out && outcome.code == step.reference.code;
    let reason = match &step.own {
        Some((reason, _)) if reason != UNEXPLAINED && reason != OWN_WORDS => reason.clone(),
        _ if same_result => OWN_WORDS.to_owned(),
        _ => UNEXPLAINED.to_owned(),
    };
    Some((reason, outcome))
}

fn execute(place: &Place, side: Side, folder: &Path, command: &str) -> Outcome {
    let tools = match side {
        Side::Own => place.links.path().to_owned(),
        Side::Reference => std::env::var_os("REFERENCE_TOOLS").unwrap_or("/usr/sbin".into()).into(),
    };
    let run = Command::new("/bin/sh")
        .args(["-c", command])
        .current_dir(folder)
        .env_clear()
        .env("PATH", format!("{}:/usr/bin:/bin", tools.display()))
        .env("TZ", "UTC")
        .env("LC_ALL", "C")
        .env("HOME", folder)
        .env("USER", "tester")
        .env("SHELL", "/bin/true")
        .env("CIB_file", "cib.xml")
        .env("CIB_shadow_dir", folder)
        .env("SYSTOLE_AGENTS", place.inputs.join("agents"))
        .env("SYSTOLE_SOCKET", "/nonexistent/api.sock")
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let lines = |bytes: &[u8]| {
        let text = String::from_utf8_lossy(bytes).replace(&*folder.to_string_lossy(), "DIR");
        text.lines().map(settled::settle).collect()
    };
    Outcome {
        out: lines(&run.stdout),
        err: lines(&run.stderr),
        code: run.status.code().unwrap_or(-1),
        changes: Vec::new(),
    }
}

fn body(outcome: &Outcome) -> String {
    let mut text = String::new();
    for (mark, lines) in [('>', &outcome.out), ('!', &outcome.err)] {
        for line in lines {
            text.push_str(format!("{mark} {line}").trim_end_matches(|c| c == ' ' && line.is_empty()));
            text.push('\n');
        }
    }
    text.push_str(&format!("= {}\n", outcome.code));
    outcome.changes.iter().for_each(|line| text.push_str(&format!("{line}\n")));
    text
}

impl fmt::Display for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in &self.lines {
            match line {
                Line::Other(text) => writeln!(f, "{text}")?,
                Line::Input(name) => writeln!(f, "cib {name}")?,
                Line::Each(name) => writeln!(f, "each {name}")?,
                Line::Command(step) => {
                    write!(f, "$ {}\n{}", step.command, body(&step.reference))?;
                    if let Some((reason, outcome)) = &step.own {
                        write!(f, "~ {reason}\n{}", body(outcome))?;
                    }
                }
            }
        }
        Ok(())
    }
}
