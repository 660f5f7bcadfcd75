//! What is compared after a step.
//!
//! | fact | value |
//! | --- | --- |
//! | `calls NAME@NODE` | the calls of an agent in order, such as `probe=7 start monitor/2000` |
//! | `param.NAME`, `meta.NAME`, `env.NAME`, `process.NAME` or `stdin.NAME`, then `in CALL of NAME@NODE` | what that call got, if the calls agree. `plug` and `port` are one field |
//! | `said NAME@NODE OP: COMMAND` | the output and exit code of a command inside an action |
//! | `answer NODE: COMMAND` | the same for a command of the story with `?` |
//! | `order NAME...` | see `ordered`. `+` marks an action that began before the previous one had ended |
//! | `state ...` | nodes, resources, failures, constraints and attributes |
//! | `failed` | a command of the story has failed, which ends it |
//!
//! Left out are repeated and cancelled monitors, `meta-data`, timestamps, and the numbers of anonymous instances.
//! Around a held agent, the step of a recurring monitor does not matter: see [`with_deferred_monitors`].

use std::collections::BTreeMap;

use super::calls::{CHANGES, Call, Fields};

pub const FAILED: &str = "failed";

const ORDERED: [&str; 6] = ["start", "stop", "promote", "demote", "migrate_to", "migrate_from"];

/// Variables of the test's shell or of systemd, which both stacks pass on.
const INHERITED: [&str; 13] = [
    "TESTS",
    "SHARED",
    "SYSTOLE",
    "HOSTS",
    "PEER",
    "DEBIAN_FRONTEND",
    "_",
    "SHLVL",
    "PWD",
    "OLDPWD",
    "INVOCATION_ID",
    "JOURNAL_STREAM",
    "SYSTEMD_EXEC_PID",
];

/// The ends of the names of variables whose values differ from run to run.
const VARYING: [&str; 5] =
    ["_timestamp", "_timestamp_epoch", "_timestamp_usec", "_exec_time", "_node_sequence"];

/// Short names for the most frequent variables.
const SHORT: [(&str, &str); 2] = [("env.OCF_RESKEY_CRM_meta_", "meta."), ("env.OCF_RESKEY_", "param.")];

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Facts {
    pub title: String,
    pub facts: Fields,
    /// For each fact `calls LANE`: the fields of its calls.
    pub inputs: BTreeMap<String, Vec<Fields>>,
    /// The patterns of the step's lines `varies`.
    pub varying: Vec<String>,
}

/// The word and the input of each call, by lane.
type Lanes = BTreeMap<String, Vec<(String, Fields)>>;

impl Facts {
    fn take_lanes(&mut self) -> Lanes {
        let take = |(lane, inputs): (String, Vec<Fields>)| {
            let words = self.facts.remove(&format!("calls {lane}")).unwrap_or_default();
            (lane, words.split(' ').map(str::to_owned).zip(inputs).collect())
        };
        std::mem::take(&mut self.inputs).into_iter().map(take).collect()
    }

    fn put_lanes(&mut self, lanes: Lanes) {
        for (lane, calls) in lanes.into_iter().filter(|(_, calls)| !calls.is_empty()) {
            let (words, inputs): (Vec<_>, Vec<_>) = calls.into_iter().unzip();
            self.facts.insert(format!("calls {lane}"), words.join(" "));
            self.inputs.insert(lane, inputs);
        }
    }

    pub fn add_calls(&mut self, calls: &[Call]) {
        let mut lanes: BTreeMap<String, Vec<&Call>> = BTreeMap::new();
        for call in calls.iter().filter(|call| counts(call)) {
            // any node may fence, or send the alert of an attribute
            let is_anywhere = matches!(call.op.as_str(), "attribute" | "off" | "reboot");
            lanes
                .entry(format!("{}@{}", call.name, if is_anywhere { "any" } else { &call.node }))
                .or_default()
                .push(call);
        }
        for (lane, mut calls) in lanes {
            if calls[0].kind == "alert" {
                calls.sort_by_key(|call| word(call));
            }
            for call in &calls {
                let said = format!("\n{}", call.end.as_ref().map_or("", |end| &end.said));
                for (command, output) in said.split("\n$ ").skip(1).filter_map(|part| part.split_once('\n')) {
                    self.add_answer(&format!("said {lane} {}: {command}", call.op), output.trim_end());
                }
            }
            self.facts.insert(
                format!("calls {lane}"),
                calls.iter().map(|call| word(call)).collect::<Vec<_>>().join(" "),
            );
            self.inputs.insert(lane, calls.into_iter().map(input).collect());
        }
    }

    /// A command that is repeated gets a number.
    pub fn add_answer(&mut self, key: &str, value: &str) {
        let mut keys = std::iter::once(key.to_owned()).chain((2..).map(|number| format!("{key} ({number})")));
        if let Some(key) = keys.find(|key| !self.facts.contains_key(key)) {
            self.facts.insert(key, value.to_owned());
        }
    }

    /// Equal actions that follow each other count once, because they may run on several nodes at once.
    pub fn add_order(&mut self, names: &[&str], calls: &[Call]) {
        let is_notification = |call: &Call| call.op.starts_with("pre-") || call.op.starts_with("post-");
        let matters = |call: &&Call| {
            names.contains(&call.name.split(':').next().unwrap_or_default())
                && (ORDERED.contains(&call.op.as_str()) || names.len() == 1 && is_notification(call))
        };
        let (mut words, mut last, mut end) = (Vec::new(), String::new(), 0);
        for call in calls.iter().filter(matters) {
            let word = format!("{}.{}", call.name.split(':').next().unwrap_or_default(), call.op);
            if word != last {
                words.push(format!("{}{word}", if call.begun < end { "+" } else { "" }));
                (last, end) = (word, 0);
            }
            end = end.max(call.end.as_ref().map_or(0, |end| end.record));
        }
        self.facts.insert(format!("order {}", names.join(" ")), words.join(" "));
    }
}

/// `plug` and `port` are two names for the target of a fence agent. If a call gets different values, the one field has both.
pub fn with_one_target(steps: &[Facts]) -> Vec<Facts> {
    let mut steps = steps.to_vec();
    for input in steps.iter_mut().flat_map(|step| step.inputs.values_mut().flatten()) {
        let mut targets: Vec<String> =
            ["stdin.plug", "stdin.port"].into_iter().filter_map(|name| input.remove(name)).collect();
        targets.dedup();
        input.extend((!targets.is_empty()).then(|| ("stdin.plug/port".to_owned(), targets.join("/"))));
    }
    steps
}

/// A monitor that is cancelled and begun again may get another number as an anonymous instance, which makes it news when it is
/// recorded. With the same input and result, it is a repetition all the same.
pub fn without_repeated_monitors(steps: &[Facts]) -> Vec<Facts> {
    let mut steps = steps.to_vec();
    let mut last: BTreeMap<String, BTreeMap<String, (String, Fields)>> = BTreeMap::new();
    for step in &mut steps {
        let mut lanes = step.take_lanes();
        for (lane, calls) in &mut lanes {
            let monitors = last.entry(lane.clone()).or_default();
            calls.retain(|call| {
                let action = call.0.split('=').next().unwrap_or_default();
                if CHANGES.contains(&action) {
                    monitors.clear();
                }
                !action.starts_with("monitor/")
                    || monitors.insert(action.to_owned(), call.clone()).as_ref() != Some(call)
            });
        }
        step.put_lanes(lanes);
    }
    steps
}

/// A transition that is aborted while an agent is held may or may not have begun its recurring monitors. So a successful monitor
/// that ends a lane of a step without a state counts in the next step, and there only if no other action follows it.
pub fn with_deferred_monitors(steps: &[Facts]) -> Vec<Facts> {
    let is_monitor = |(word, _): &&(String, Fields)| {
        word.strip_prefix("monitor/").is_some_and(|rest| !rest.trim_end_matches("=8").contains('='))
    };
    let mut steps = steps.to_vec();
    let mut deferred: Option<Lanes> = None;
    for step in &mut steps {
        let mut lanes = step.take_lanes();
        if let Some(deferred) = deferred {
            for (lane, monitors) in deferred {
                lanes.entry(lane).or_default().splice(..0, monitors);
            }
            for calls in lanes.values_mut() {
                calls.drain(..calls.iter().position(|call| !is_monitor(&call)).unwrap_or(0));
            }
        }
        let last_monitors = |(lane, calls): (&String, &mut Vec<_>)| {
            (lane.clone(), calls.split_off(calls.len() - calls.iter().rev().take_while(is_monitor).count()))
        };
        deferred =
            (!step.facts.contains_key("state idle")).then(|| lanes.iter_mut().map(last_monitors).collect());
        step.put_lanes(lanes);
    }
    steps
}

fn counts(call: &Call) -> bool {
    let is_cancelled =
        call.field("env.CRM_alert_status") == "1" || call.op == "monitor" && call.end.is_none();
    !call.is_repeat && !call.op.starts_with("meta") && !is_cancelled
}

/// One word for a call and its result.
pub fn word(call: &Call) -> String {
    if call.kind == "alert" {
        // the second is how crm_mon calls an external agent
        let prefix = if call.op.is_empty() { "env.CRM_notify_" } else { "env.CRM_alert_" };
        let parts =
            "kind node rsc task interval rc status attribute_name attribute_value recipient".split(' ');
        let parts =
            parts.map(|part| call.field(&format!("{prefix}{part}"))).filter(|value| !value.is_empty());
        return without_times(&parts.collect::<Vec<_>>().join(":")).replace(char::is_whitespace, "_");
    }
    let detail = [call.interval().trim_start_matches('0'), call.field("stdin.nodename")].concat();
    let code = call.end.as_ref().map_or("killed", |end| &end.code);
    let parts = [("", call.op.as_str()), ("/", &detail), ("=", if code == "0" { "" } else { code })];
    parts.iter().filter(|(_, text)| !text.is_empty()).map(|(mark, text)| format!("{mark}{text}")).collect()
}

/// The call's fields. Its own node and resource get fixed names, so that similar calls have the same input.
fn input(call: &Call) -> Fields {
    let is_anonymous = !call.name.contains(':');
    let plain = |(key, value): (&String, &String)| {
        let value = match key.rsplit('_').next() {
            _ if key.strip_prefix("env.").is_some_and(|name| INHERITED.contains(&name)) => return None,
            _ if VARYING.iter().any(|end| key.ends_with(end)) => "*".to_owned(),
            // who has asked for it and who has done it
            Some("desc") if call.op == "fencing" => value.split(" by ").next()?.to_owned(),
            Some("clone") if is_anonymous => "N".to_owned(),
            Some("uname" | "resource") if is_anonymous => without_numbers(value),
            Some("node" | "target") if *value == call.node && call.op != "attribute" => "$NODE".to_owned(),
            Some("uuid") if call.node.strip_prefix("node") == Some(value) || *value == call.node => {
                "$ID".to_owned()
            }
            Some("INSTANCE") if *value == call.name => "$NAME".to_owned(),
            _ => without_times(value),
        };
        let short =
            SHORT.iter().find_map(|(long, short)| Some(format!("{short}{}", key.strip_prefix(long)?)));
        Some((short.unwrap_or_else(|| key.clone()), value))
    };
    call.fields.iter().filter_map(plain).collect()
}

/// The stacks number anonymous instances differently, and list them in that order.
fn without_numbers(list: &str) -> String {
    let plain =
        |word: &str| word.split_once(':').map_or_else(|| word.to_owned(), |(name, _)| format!("{name}:N"));
    let mut words: Vec<String> = list.split(' ').map(plain).collect();
    words.sort();
    words.join(" ")
}

/// Replaces each number of ten digits.
pub fn without_times(text: &str) -> String {
    let mut plain = String::new();
    let mut rest = text;
    while let Some(start) = rest.find(|c: char| c.is_ascii_digit()) {
        let (before, from) = rest.split_at(start);
        let (number, after) = from.split_at(from.find(|c: char| !c.is_ascii_digit()).unwrap_or(from.len()));
        plain.extend([before, if number.len() == 10 { "TIME" } else { number }]);
        rest = after;
    }
    plain + rest
}

#[cfg(test)]
mod tests {
    use super::super::calls::End;
    use super::*;

    #[test]
    fn only_an_unchanged_monitor_is_a_repetition() {
        let kept = |words: &str| {
            let mut step = Facts::default();
            let calls = words.split(' ').map(|word| (word.to_owned(), Fields::new()));
            step.put_lanes([("A@node1".to_owned(), calls.collect())].into());
            without_repeated_monitors(&[step])[0].facts["calls A@node1"].clone()
        };
        assert_eq!(kept("monitor/3000 pre-stop monitor/3000"), "monitor/3000 pre-stop");
        for words in ["monitor/3000 start monitor/3000", "monitor/3000 monitor/3000=7 monitor/3000"] {
            assert_eq!(kept(words), words);
        }
    }

    #[test]
    fn a_monitor_may_begin_before_or_after_a_release() {
        let story = |held: &str, released: &str| {
            let mut steps = [held, released].map(|words| {
                let calls = words.split_whitespace().map(|word| (word.to_owned(), Fields::new()));
                let mut step = Facts::default();
                step.put_lanes([("A@node1".to_owned(), calls.collect())].into());
                step
            });
            steps[1].facts.insert("state idle".to_owned(), "true".to_owned());
            with_deferred_monitors(&steps)
        };
        assert_eq!(story("start monitor/2000", ""), story("start", "monitor/2000"));
        assert_eq!(story("start monitor/2000", "stop"), story("start", "stop"));
        assert_ne!(story("start", ""), story("start", "monitor/2000"));
        assert_ne!(story("start monitor/2000=7", ""), story("start", "monitor/2000=7"));
        assert_ne!(story("start stop", ""), story("start", "stop"));
    }

    #[test]
    fn an_action_that_begins_too_early_changes_the_order() {
        let call = |op: &str, begun, record| Call {
            name: "db".to_owned(),
            op: op.to_owned(),
            begun,
            end: Some(End { record, ..End::default() }),
            ..Call::default()
        };
        let order = |promote| {
            let mut step = Facts::default();
            step.add_order(
                &["db"],
                &[call("pre-promote", 1, 5), call("pre-promote", 2, 3), call("promote", promote, 7)],
            );
            step.facts["order db"].clone()
        };
        assert_eq!([order(6), order(4)], ["db.pre-promote db.promote", "db.pre-promote +db.promote"]);
    }
}
