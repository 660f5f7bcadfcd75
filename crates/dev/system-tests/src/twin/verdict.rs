//! Compares a play with Pacemaker's answers. Only the [lists](super::lists) excuse a difference.
//!
//! Some differences are also *harm*, with an amount as their value. `varies` does not hide these.
//!
//! | step | fact | amount, if it is worse than under both versions |
//! | --- | --- | --- |
//! | `all steps` | `harm stop NAME`, `harm demote NAME`, `harm fence NODE` | how often that was done or tried |
//! | `all steps` | `harm kill NAME` | the calls of an agent that did not end by themselves, except recurring monitors |
//! | any | `harm down NAME` | the instances that the step left running; a promoted one counts twice |
//!
//! The answers have no times, so a slower recovery shows only where a story limits its wait.
//!
//! A difference of the state counts in the step in which it appears. Where only one version has made the same calls, the variables
//! on which the versions disagree are not compared.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::VERSIONS;
use super::answers::Answers;
use super::facts::{Facts, with_deferred_monitors, with_one_target, without_repeated_monitors};

pub const ALL_STEPS: &str = "all steps";
pub const EPILOGUE: &str = "epilogue";

#[derive(Debug, Clone, PartialEq)]
pub struct Difference {
    pub step: String,
    pub fact: String,
    pub own: Option<String>,
    pub recorded: [Option<String>; 2],
}

impl Difference {
    pub fn is_harm(&self) -> bool {
        self.fact.starts_with("harm ")
    }
}

/// The first line is the end of a row that would excuse it.
impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let show = |value: &Option<String>| {
            value.as_deref().map_or_else(|| "none".to_owned(), |text| serde_json::json!(text).to_string())
        };
        writeln!(f, "{} | {} => {}", self.step, self.fact, show(&self.own))?;
        match &self.recorded {
            [old, new] if old == new => write!(f, "    expected {}", show(old)),
            [old, new] => {
                write!(f, "    {} has {}\n    {} has {}", VERSIONS[0], show(old), VERSIONS[1], show(new))
            }
        }
    }
}

/// Where the play agrees with neither version.
pub fn compare(played: &[Facts], [old, new]: &Answers) -> Vec<Difference> {
    let [played, old, new] = &[played, old, new]
        .map(|steps| with_deferred_monitors(&without_repeated_monitors(&with_one_target(steps))));
    let (mut differences, mut lasting) = (Vec::new(), Vec::new());
    let disputed = disputed_inputs(old, new);
    for ((own, old), new) in played.iter().zip(old).zip(new) {
        let mut found = of_step(own, [old, new], &disputed);
        found.retain(|one| one.is_harm() || !own.varying.iter().any(|pattern| matches(pattern, &one.fact)));
        let (state, others): (Vec<_>, Vec<_>) =
            found.into_iter().partition(|one| one.fact.starts_with("state ") || one.is_harm());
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

/// How often each resource was stopped or demoted, each agent killed, and each node fenced.
fn disruptions(steps: &[Facts]) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for (key, calls) in steps.iter().flat_map(|step| &step.facts) {
        let Some((name, _)) = key.strip_prefix("calls ").and_then(|lane| lane.split_once('@')) else {
            continue;
        };
        for word in calls.split(' ') {
            if word.ends_with("=killed") {
                *counts.entry(format!("kill {name}")).or_default() += 1;
            }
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

pub fn harm(step: &str, what: &str, own: usize, recorded: [usize; 2]) -> Difference {
    let recorded = recorded.map(|count| Some(count.to_string()));
    Difference { step: step.to_owned(), fact: format!("harm {what}"), own: Some(own.to_string()), recorded }
}

/// `*` stands for any text.
pub fn matches(pattern: &str, text: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == text };
    let Some(text) = text.strip_prefix(first) else { return false };
    (0..=text.len()).any(|at| text.get(at..).is_some_and(|end| matches(rest, end)))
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

    fn harms(played: &[Facts], recorded: &Answers) -> Vec<String> {
        let found = compare(played, recorded).into_iter().filter(Difference::is_harm);
        found.map(|one| format!("{} {}", one.fact, one.own.unwrap())).collect()
    }

    #[test]
    fn harm_is_counted_also_where_facts_vary() {
        let recorded = [story("start", "Started@node1", "1"), story("start", "Started@node1", "1")];
        for (calls, state, harm) in [
            ("start stop start stop start", "Started@node1", "harm stop A 2"),
            ("start demote", "Started@node1", "harm demote A 1"),
            ("reboot/node2", "Started@node1", "harm fence node2 1"),
            ("start=killed start", "Started@node1", "harm kill A 1"),
            ("start", "Stopped", "harm down A 0"),
        ] {
            let mut played = story(calls, state, "1");
            played[0].varying.push("*".to_owned());
            assert_eq!(harms(&played, &recorded), [harm]);
        }
    }

    #[test]
    fn an_agent_that_pacemaker_kills_too_is_no_harm() {
        let [killed, ended] = ["start=killed", "start"].map(|calls| story(calls, "Started@node1", "1"));
        assert_eq!(harms(&killed, &[ended, killed.clone()]), Vec::<String>::new());
    }

    #[test]
    fn the_target_of_a_fence_agent_is_compared_under_either_name() {
        let with = |input: &[(&str, &str)]| {
            let mut steps = story("reboot/node2", "Started@node1", "1");
            let input = input.iter().map(|(name, value)| (format!("stdin.{name}"), (*value).to_owned()));
            steps[0].inputs.insert("A@node1".to_owned(), vec![input.collect()]);
            steps
        };
        let recorded = [with(&[("port", "2")]), with(&[("port", "2")])];
        assert_eq!(compare(&with(&[("plug", "2")]), &recorded), []);
        for wrong in [&[("plug", "node2")][..], &[("plug", "3"), ("port", "2")], &[]] {
            assert_eq!(
                compare(&with(wrong), &recorded)[0].fact,
                "stdin.plug/port in reboot/node2 of A@node1"
            );
        }
    }
}
