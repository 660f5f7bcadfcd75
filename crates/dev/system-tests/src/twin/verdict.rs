//! Compares a play with Pacemaker's answers, and looks its differences up in the lists in `twin/lists`.
//!
//! `accepted.txt` has the differences that stay. Each heading is a topic in `docs/pacemaker/differences.md`, which gives the reason.
//! The same holds for `needed-for-safety.txt`, whose entries name one story each and may name harm. `known-faults.txt` has those
//! that are to be fixed. A newly found fault may join it, a regression never. All have this form, where `*` stands for any text:
//!
//! ```text
//! # a heading
//! ; a comment
//! STORY | STEP | FACT
//! ```
//!
//! The facts `harm stop NAME`, `harm demote NAME` and `harm fence NODE` of the step `all steps` mean that Systole did that more
//! often than either version. `harm down NAME` means that a step left fewer instances running or promoted. Only an entry that
//! names `harm` excuses them. A difference of the state counts in the step in which it appears. Where only one
//! version has made the same calls, the variables on which the versions disagree are not compared.

use std::collections::{BTreeMap, BTreeSet};
use std::{fmt, fs, io};

use super::VERSIONS;
use super::answers::Answers;
use super::facts::{Facts, with_deferred_monitors, without_repeated_monitors};

const ALL_STEPS: &str = "all steps";

#[derive(Debug, Clone, PartialEq)]
pub struct Difference {
    step: String,
    fact: String,
    own: Option<String>,
    recorded: [Option<String>; 2],
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let show = |value: &Option<String>| {
            value.as_ref().map_or_else(|| "none".to_owned(), |value| format!("{value:?}"))
        };
        writeln!(f, "{} | {}\n    played  {}", self.step, self.fact, show(&self.own))?;
        match &self.recorded {
            [old, new] if old == new => write!(f, "    both    {}", show(old)),
            [old, new] => {
                write!(f, "    {}   {}\n    {}   {}", VERSIONS[0], show(old), VERSIONS[1], show(new))
            }
        }
    }
}

/// Where the play agrees with neither version.
pub fn compare(played: &[Facts], [old, new]: &Answers) -> Vec<Difference> {
    let [played, old, new] =
        &[played, old, new].map(|steps| with_deferred_monitors(&without_repeated_monitors(steps)));
    let (mut differences, mut lasting) = (Vec::new(), Vec::new());
    let disputed = disputed_inputs(old, new);
    for ((own, old), new) in played.iter().zip(old).zip(new) {
        let mut found = of_step(own, [old, new], &disputed);
        found.retain(|difference| !own.varying.iter().any(|pattern| matches(pattern, &difference.fact)));
        let (state, others): (Vec<_>, Vec<_>) = found
            .into_iter()
            .partition(|one| one.fact.starts_with("state ") || one.fact.starts_with("harm "));
        differences.extend(others);
        if own.facts.contains_key("state idle") {
            let essence = |one: &Difference| Difference { step: String::new(), ..one.clone() };
            differences.extend(state.iter().filter(|one| !lasting.contains(&essence(one))).cloned());
            lasting = state.iter().map(essence).collect();
        } else if old.facts.contains_key("state idle") && new.facts.contains_key("state idle") {
            differences.extend(state);
        }
    }
    let recorded = [old, new].map(|steps| disruptions(&steps[..played.len().min(steps.len())]));
    for (what, count) in disruptions(played) {
        let counts = recorded.each_ref().map(|counts| counts.get(&what).copied().unwrap_or(0));
        differences
            .extend(counts.iter().all(|other| count > *other).then(|| harm(ALL_STEPS, &what, count, counts)));
    }
    differences
}

/// The inputs in which the two versions differ somewhere in the story, although they make the same calls there.
fn disputed_inputs<'a>(old: &'a [Facts], new: &'a [Facts]) -> BTreeSet<&'a String> {
    let mut names = BTreeSet::new();
    for (old, new) in old.iter().zip(new) {
        for (lane, inputs) in &old.inputs {
            let key = format!("calls {lane}");
            let others = new.inputs.get(lane).filter(|_| old.facts.get(&key) == new.facts.get(&key));
            for (one, other) in inputs.iter().zip(others.into_iter().flatten()) {
                names
                    .extend(one.keys().chain(other.keys()).filter(|name| one.get(*name) != other.get(*name)));
            }
        }
    }
    names
}

fn of_step(own: &Facts, recorded: [&Facts; 2], disputed: &BTreeSet<&String>) -> Vec<Difference> {
    let differ = |fact: String, value: Option<&String>, others: [Option<&String>; 2]| {
        let recorded = others.map(Option::<&String>::cloned);
        (!others.contains(&value)).then(|| Difference {
            step: own.title.clone(),
            fact,
            own: value.cloned(),
            recorded,
        })
    };
    let keys: BTreeSet<&String> =
        [own, recorded[0], recorded[1]].iter().flat_map(|step| step.facts.keys()).collect();
    let mut found = Vec::new();
    for key in keys {
        let (value, others) = (own.facts.get(key), recorded.map(|step| step.facts.get(key)));
        found.extend(differ(key.clone(), value, others));
        if let Some(name) = key.strip_prefix("state resource ") {
            let (count, counts) = (service(value), others.map(service));
            found.extend(
                counts
                    .iter()
                    .all(|other| count < *other)
                    .then(|| harm(&own.title, &format!("down {name}"), count, counts)),
            );
        }
    }
    for (lane, inputs) in &own.inputs {
        let calls = own.facts.get(&format!("calls {lane}"));
        let alike = recorded
            .map(|step| step.inputs.get(lane).filter(|_| step.facts.get(&format!("calls {lane}")) == calls));
        let (Some(old), Some(new)) = (alike[0].or(alike[1]), alike[1].or(alike[0])) else { continue };
        for (word, (input, (old, new))) in
            calls.into_iter().flat_map(|calls| calls.split(' ')).zip(inputs.iter().zip(old.iter().zip(new)))
        {
            let mut names: BTreeSet<_> = [input, old, new].into_iter().flat_map(BTreeMap::keys).collect();
            // the version that made other calls might have agreed in these
            names.retain(|name| alike.iter().all(Option::is_some) || !disputed.contains(name));
            for name in names {
                found.extend(differ(
                    format!("{name} in {word} of {lane}"),
                    input.get(name),
                    [old.get(name), new.get(name)],
                ));
            }
        }
    }
    found
}

/// One for each instance that runs and has not failed, and one more if it is promoted.
fn service(instances: Option<&String>) -> usize {
    let running = instances
        .into_iter()
        .flat_map(|all| all.split("; "))
        .filter(|one| one.contains('@') && !one.contains(" failed"));
    running.map(|one| 1 + usize::from(one.starts_with("Promoted"))).sum()
}

/// How often each resource was stopped or demoted, and each node fenced.
fn disruptions(steps: &[Facts]) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for (key, calls) in steps.iter().flat_map(|step| &step.facts) {
        let Some((name, _)) = key.strip_prefix("calls ").and_then(|lane| lane.split_once('@')) else {
            continue;
        };
        for word in calls.split(' ') {
            let what = match word.split(['/', '=']).collect::<Vec<_>>()[..] {
                [op @ ("stop" | "demote"), ..] => format!("{op} {name}"),
                ["off" | "reboot", node] => format!("fence {node}"),
                _ => continue,
            };
            *counts.entry(what).or_default() += 1;
        }
    }
    counts
}

fn harm(step: &str, what: &str, own: usize, recorded: [usize; 2]) -> Difference {
    let recorded = recorded.map(|count| Some(count.to_string()));
    Difference { step: step.to_owned(), fact: format!("harm {what}"), own: Some(own.to_string()), recorded }
}

/// `*` stands for any text.
fn matches(pattern: &str, text: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == text };
    let Some(text) = text.strip_prefix(first) else { return false };
    (0..=text.len()).any(|at| text.get(at..).is_some_and(|end| matches(rest, end)))
}

#[derive(Debug)]
struct Entry {
    heading: String,
    story: String,
    step: String,
    fact: String,
}

impl Entry {
    fn covers(&self, story: &str, difference: &Difference) -> bool {
        matches(&self.story, story)
            && matches(&self.step, &difference.step)
            && matches(&self.fact, &difference.fact)
            && self.fact.starts_with("harm") == difference.fact.starts_with("harm")
    }
}

#[derive(Debug, Default)]
pub struct Exceptions {
    accepted: Vec<Entry>,
    known_faults: Vec<Entry>,
}

impl Exceptions {
    pub fn load() -> io::Result<Exceptions> {
        let read = |name| fs::read_to_string(super::folder().join("lists").join(name));
        let for_safety = read("needed-for-safety.txt")?;
        let exceptions = Exceptions::parse(&read("accepted.txt")?, &read("known-faults.txt")?);
        exceptions.and_then(|it| it.with_safety(&for_safety)).map_err(io::Error::other)
    }

    fn with_safety(mut self, list: &str) -> Result<Exceptions, String> {
        for entry in entries(list)? {
            if entry.story.contains('*') {
                return Err(format!("{}: name each story", entry.heading));
            }
            self.accepted.push(entry);
        }
        Ok(self)
    }

    fn parse(accepted: &str, known_faults: &str) -> Result<Exceptions, String> {
        let (accepted, known_faults) = (entries(accepted)?, entries(known_faults)?);
        match accepted.iter().find(|entry| entry.fact.starts_with("harm")) {
            Some(entry) => Err(format!("{}: harm cannot be accepted", entry.heading)),
            None => Ok(Exceptions { accepted, known_faults }),
        }
    }

    /// The notes of a story that passes, or its unexplained differences.
    pub fn judge(&self, story: &str, differences: &[Difference]) -> Result<Vec<String>, String> {
        let is_listed = |one: &&Difference| {
            self.accepted.iter().chain(&self.known_faults).any(|entry| entry.covers(story, one))
        };
        // a variable usually differs in every call
        let mut unexplained: Vec<(&Difference, usize)> = Vec::new();
        for one in differences.iter().filter(|one| !is_listed(one)) {
            let variable = |one: &Difference| {
                one.fact
                    .split_once(" in ")
                    .map(|(name, _)| (name.to_owned(), one.own.clone(), one.recorded.clone()))
            };
            match unexplained
                .iter_mut()
                .find(|(other, _)| variable(one).is_some() && variable(one) == variable(other))
            {
                Some((_, count)) => *count += 1,
                None => unexplained.push((one, 0)),
            }
        }
        if !unexplained.is_empty() {
            let show = |(one, more): &(&Difference, usize)| match more {
                0 => format!("{story} | {one}\n"),
                more => format!("{story} | {one}\n    and in {more} more calls\n"),
            };
            return Err(unexplained.iter().map(show).collect());
        }
        let mut seen: BTreeMap<&str, bool> = BTreeMap::new();
        for entry in self.known_faults.iter().filter(|entry| matches(&entry.story, story)) {
            let is_seen = differences.iter().any(|one| entry.covers(story, one));
            if is_seen || entry.story == story {
                *seen.entry(&entry.heading).or_default() |= is_seen;
            }
        }
        let note = |(heading, is_seen)| {
            format!("{}: {heading}", if is_seen { "known fault" } else { "known fault, not seen this time" })
        };
        Ok(seen.into_iter().map(note).collect())
    }

    /// The entries that name no step of any story.
    #[cfg(test)]
    pub fn without_step(&self, stories: &[crate::script::Test]) -> Vec<String> {
        let has_step = |entry: &Entry| {
            let stories =
                stories.iter().filter(|test| matches(&entry.story, test.name.trim_start_matches("twin::")));
            stories
                .flat_map(|test| &test.script.steps)
                .any(|step| entry.step == ALL_STEPS || matches(&entry.step, &step.title))
        };
        self.accepted
            .iter()
            .chain(&self.known_faults)
            .filter(|entry| !has_step(entry))
            .map(|entry| format!("{entry:?}"))
            .collect()
    }
}

fn entries(text: &str) -> Result<Vec<Entry>, String> {
    let (mut entries, mut heading) = (Vec::new(), None);
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with(';')) {
        match (line.strip_prefix("# "), heading, &line.splitn(3, " | ").collect::<Vec<_>>()[..]) {
            (Some(text), ..) => heading = Some(text),
            (None, Some(heading), &[story, step, fact]) => {
                let [heading, story, step, fact] = [heading, story, step, fact].map(str::to_owned);
                entries.push(Entry { heading, story, step, fact });
            }
            _ => return Err(format!("expected STORY | STEP | FACT below a heading: {line}")),
        }
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn story(calls: &str, state: &str, parameter: &str) -> Vec<Facts> {
        let facts = [("calls A@node1", calls), ("state idle", "true"), ("state resource A", state)];
        let input = BTreeMap::from([("param.a".to_owned(), parameter.to_owned())]);
        vec![Facts {
            title: "it starts".to_owned(),
            facts: facts.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            inputs: [("A@node1".to_owned(), vec![input; calls.split(' ').count()])].into(),
            varying: Vec::new(),
        }]
    }

    fn differences(played: &[Facts]) -> Vec<Difference> {
        compare(played, &[story("start", "Started@node1", "1"), story("probe=7 start", "Started@node1", "2")])
    }

    #[test]
    fn agreeing_with_either_version_passes() {
        assert_eq!(differences(&story("start", "Started@node1", "1")), []);
        assert_eq!(differences(&story("probe=7 start", "Started@node1", "2")), []);
        assert_eq!(differences(&story("start", "Started@node1", "2"))[0].fact, "param.a in start of A@node1");
    }

    #[test]
    fn one_version_does_not_judge_an_input_in_which_the_versions_differ() {
        let steps = |calls, first, second| {
            [story("start", "Started@node1", first), story(calls, "Started@node1", second)].concat()
        };
        let recorded = [steps("start", "1", "1"), steps("probe=7 start", "2", "2")];
        assert_eq!(compare(&steps("start", "2", "2"), &recorded), []);
        assert_eq!(compare(&steps("start", "3", "2"), &recorded).len(), 1);
    }

    #[test]
    fn only_a_known_fault_that_names_harm_excuses_it() {
        let everything = "# all\n* | * | *";
        for (calls, state) in [
            ("start stop start", "Started@node1"),
            ("start demote", "Started@node1"),
            ("reboot/node2", "Started@node1"),
            ("start", "Stopped"),
        ] {
            let found = differences(&story(calls, state, "1"));
            assert!(
                Exceptions::parse(everything, everything)
                    .unwrap()
                    .judge("s", &found)
                    .unwrap_err()
                    .contains("| harm ")
            );
            assert!(
                Exceptions::parse(everything, "# known\ns | * | harm *").unwrap().judge("s", &found).is_ok()
            );
        }
        assert!(Exceptions::parse("# all\n* | * | harm *", "").is_err());
        assert!(Exceptions::default().with_safety("# all\n* | * | harm *").is_err());
    }

    #[test]
    fn every_accepted_difference_is_in_the_manual() {
        let page =
            fs::read_to_string(test_support::workspace_root().join("docs/pacemaker/differences.md")).unwrap();
        for entry in Exceptions::load().unwrap().accepted {
            assert!(
                page.contains(&format!("\n| {} |", entry.heading)),
                "docs/pacemaker/differences.md has no row {:?}",
                entry.heading
            );
        }
    }
}
