//! Pacemaker's answers to a story, in `twin/answers`.
//!
//! `# TITLE` begins a step. The other lines have fields that are separated by tabs, with `\t`, `\n` and `\\` as escapes:
//!
//! | line | meaning |
//! | --- | --- |
//! | `FACT`, `VALUE` | a fact. The state lists only what has changed, and a state without a value is gone |
//! | `with LANE NUMBER`, `NAME=VALUE`... | how the input of that call differs from that of the last similar one; `NAME` alone is gone |
//!
//! A line that only one version has begins with that version and `|`.

use std::collections::HashMap;
use std::path::Path;
use std::process::Command;
use std::{fs, io};

use super::VERSIONS;
use super::calls::Fields;
use super::facts::Facts;
use crate::script::Test;

/// The steps under each version.
pub type Answers = [Vec<Facts>; 2];

/// The error says how to record them.
pub fn of(test: &Test, file: &Path) -> io::Result<Answers> {
    let answers = fs::read_to_string(file).map(|text| read(&text)).unwrap_or_default();
    let fits = |steps: &Vec<Facts>| {
        steps.iter().map(|step| &step.title).eq(test.script.steps.iter().map(|step| &step.title))
    };
    match answers.iter().all(fits) {
        true => Ok(answers),
        false => Err(io::Error::other(format!(
            "{} does not fit the story: record it with UPDATE=1",
            file.display()
        ))),
    }
}

/// Replaces the steps of the version with this index. Without earlier answers, they stand for the other version too.
pub fn with_version(earlier: Option<Answers>, index: usize, steps: Vec<Facts>) -> Answers {
    let mut answers = earlier.unwrap_or_else(|| [steps.clone(), steps.clone()]);
    answers[index] = steps;
    answers
}

fn read(text: &str) -> Answers {
    VERSIONS.map(|version| {
        let own = |line| match str::split_once(line, '|') {
            Some((only, rest)) if VERSIONS.contains(&only) => (only == version).then_some(rest),
            _ => Some(line),
        };
        decode(text.lines().filter_map(own))
    })
}

pub fn write(answers: &Answers) -> io::Result<String> {
    let folder = tempfile::tempdir()?;
    VERSIONS
        .iter()
        .zip(answers)
        .try_for_each(|(version, steps)| fs::write(folder.path().join(version), encode(steps)))?;
    let formats =
        [format!("--old-line-format={}|%L", VERSIONS[0]), format!("--new-line-format={}|%L", VERSIONS[1])];
    let merged = Command::new("diff")
        .args(["--text", "--minimal"])
        .args(formats)
        .args(VERSIONS)
        .current_dir(&folder)
        .output()?;
    match merged.status.code() {
        Some(0 | 1) => Ok(String::from_utf8_lossy(&merged.stdout).into_owned()),
        _ => Err(io::Error::other(format!("diff: {}", String::from_utf8_lossy(&merged.stderr)))),
    }
}

/// The inputs of earlier calls.
#[derive(Default)]
struct Similar(HashMap<String, Fields>);

impl Similar {
    /// From the most similar to any call.
    fn keys(lane: &str, word: &str) -> [String; 4] {
        let (name, op) =
            (lane.split('@').next().unwrap_or_default(), word.split(['=', ':']).next().unwrap_or_default());
        [format!("{name} {op}"), format!("{name} "), format!(" {op}"), String::new()]
    }

    fn get(&self, lane: &str, word: &str) -> Fields {
        Similar::keys(lane, word).iter().find_map(|key| self.0.get(key)).cloned().unwrap_or_default()
    }

    fn set(&mut self, lane: &str, word: &str, input: &Fields) {
        self.0.extend(Similar::keys(lane, word).map(|key| (key, input.clone())));
    }
}

fn is_state(key: &str) -> bool {
    key.starts_with("state ")
}

/// What turns `old` into `new`.
fn changes<'a>(old: &'a Fields, new: &'a Fields) -> impl Iterator<Item = (&'a String, Option<&'a String>)> {
    let changed =
        new.iter().filter(|(key, value)| old.get(*key) != Some(value)).map(|(key, value)| (key, Some(value)));
    changed.chain(old.keys().filter(|key| !new.contains_key(*key)).map(|key| (key, None)))
}

fn apply(fields: &mut Fields, key: &str, value: Option<&str>) {
    match value {
        Some(value) => fields.insert(key.to_owned(), value.to_owned()),
        None => fields.remove(key),
    };
}

pub fn encode(steps: &[Facts]) -> String {
    let (mut lines, mut state, mut similar) = (Vec::<Vec<String>>::new(), Fields::new(), Similar::default());
    for step in steps {
        lines.push(vec![format!("# {}", step.title)]);
        let (now, others): (Fields, Fields) =
            step.facts.clone().into_iter().partition(|(key, _)| is_state(key));
        for (key, value) in others {
            lines.push(vec![key.clone(), value.clone()]);
            let Some((lane, inputs)) =
                key.strip_prefix("calls ").and_then(|lane| step.inputs.get_key_value(lane))
            else {
                continue;
            };
            for (number, (word, input)) in (1..).zip(value.split(' ').zip(inputs)) {
                let old = similar.get(lane, word);
                let change = |(name, value): (&String, Option<&String>)| {
                    value.map_or_else(|| name.clone(), |value| format!("{name}={value}"))
                };
                let line: Vec<String> = std::iter::once(format!("with {lane} {number}"))
                    .chain(changes(&old, input).map(change))
                    .collect();
                lines.extend(Some(line).filter(|line| line.len() > 1));
                similar.set(lane, word, input);
            }
        }
        if now.is_empty() {
            lines.push(vec!["no state".to_owned()]);
        } else {
            lines.extend(
                changes(&state, &now)
                    .map(|(key, value)| [Some(key), value].into_iter().flatten().cloned().collect()),
            );
            state = now;
        }
    }
    let escape = |field: &String| {
        field.replace('\\', "\\\\").replace('\t', "\\t").replace('\n', "\\n").replace('\r', "\\r")
    };
    lines.iter().map(|fields| fields.iter().map(escape).collect::<Vec<_>>().join("\t") + "\n").collect()
}

fn unescape(field: &str) -> String {
    let parts =
        field.split("\\\\").map(|part| part.replace("\\t", "\t").replace("\\n", "\n").replace("\\r", "\r"));
    parts.collect::<Vec<_>>().join("\\")
}

fn decode<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Facts> {
    let lines: Vec<Vec<String>> = lines.map(|line| line.split('\t').map(unescape).collect()).collect();
    let (mut steps, mut state, mut similar) = (Vec::new(), Fields::new(), Similar::default());
    for lines in lines.chunk_by(|_, next| !next[0].starts_with("# ")) {
        let mut step = Facts { title: lines[0][0].trim_start_matches("# ").to_owned(), ..Facts::default() };
        for line in &lines[1..] {
            let (key, value) = (&line[0], line.get(1).map(String::as_str));
            if !key.starts_with("with ") {
                apply(if is_state(key) { &mut state } else { &mut step.facts }, key, value);
            }
            let Some(lane) = key.strip_prefix("calls ") else { continue };
            for (number, word) in (1..).zip(value.unwrap_or_default().split(' ')) {
                let (mut input, with) = (similar.get(lane, word), format!("with {lane} {number}"));
                for change in lines.iter().filter(|line| line[0] == with).flat_map(|line| &line[1..]) {
                    let (name, value) = change
                        .split_once('=')
                        .map_or((change.as_str(), None), |(name, value)| (name, Some(value)));
                    apply(&mut input, name, value);
                }
                similar.set(lane, word, &input);
                step.inputs.entry(lane.to_owned()).or_default().push(input);
            }
        }
        if !lines.iter().any(|line| line[0] == "no state") {
            step.facts.extend(state.clone());
        }
        steps.push(step);
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_versions_can_be_recorded_one_by_one() {
        let steps = |title: &str| vec![Facts { title: title.to_owned(), ..Facts::default() }];
        let first = with_version(None, 0, steps("old"));
        assert_eq!(first, [steps("old"), steps("old")]);
        assert_eq!(with_version(Some(first), 1, steps("new")), [steps("old"), steps("new")]);
    }

    #[test]
    fn answers_are_read_as_they_were_written() {
        let fields = |pairs: &[(&str, &str)]| {
            pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect::<Fields>()
        };
        let step = |facts: &[(&str, &str)], value: &str| Facts {
            title: "a step".to_owned(),
            facts: fields(&[facts, &[("calls A@node1", "stop start")]].concat()),
            inputs: [(
                "A@node1".to_owned(),
                vec![fields(&[("env.a", value), ("env.b", "")]), fields(&[("env.a", "=")])],
            )]
            .into(),
            varying: Vec::new(),
        };
        let story = |value| {
            let first =
                step(&[("state idle", "true"), ("state failures", value), ("answer 2.1.5|x", "")], value);
            vec![first, step(&[], "x"), step(&[("state idle", "true")], value)]
        };
        let answers = [story("a\tb\\n\\\nc\r"), story("d")];
        assert_eq!(read(&write(&answers).unwrap()), answers);
    }
}
