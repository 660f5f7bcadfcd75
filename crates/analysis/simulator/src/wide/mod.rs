//! Swarm testing: a seed generates a scenario with a few kinds of resources, a few options from the full tables, and two to five
//! kinds of faults. The scenario is plain text, so a failing one shrinks to a file that `systole simulate` plays.

mod cluster;
mod events;
mod known;
mod options;
mod shrink;
mod writers;

use random::Random;

use self::cluster::Cluster;
use self::events::Extra;
pub use known::KnownFaults;
pub use shrink::shrink;

/// `check constraints` knows no waivers, and looks only at cluster nodes. A scenario with any of these goes without it.
const BEYOND_CONSTRAINTS: [&str; 10] = [
    "remotes ",
    "guest ",
    "fence_simulated_fabric",
    "launch ",
    "fails halfway",
    "retries",
    "resource-discovery",
    "delete ",
    "rsc_ticket",
    " lies",
];

/// One seed in so many replays each node beside itself, which takes several times as long.
const REPLAY_EVERY: u64 = 128;

/// The scenario of a seed.
#[must_use]
pub fn generate(seed: u64) -> String {
    scenario(seed, true)
}

/// The same cluster with routine work in place of faults.
#[must_use]
pub fn without_faults(seed: u64) -> String {
    scenario(seed, false)
}

/// The scenario with an interlock that refuses nothing.
#[must_use]
pub fn without_interlock(scenario: &str) -> String {
    scenario.replacen("\nstart", "\nproperty interlock=warn\nstart", 1)
}

fn scenario(seed: u64, has_faults: bool) -> String {
    let mut random = Random::new(seed);
    let mut cluster = Cluster::draw(&mut random);
    let is_plain = has_faults && seed.is_multiple_of(3);
    let settings = options::draw(seed).into_iter().filter(|it| !is_plain || it.keeps_constraints());
    let (late, early): (Vec<_>, Vec<_>) = settings.partition(|it| it.is_late);
    for setting in early {
        setting.apply(&mut cluster);
    }
    // with random numbers of their own, these change only the seeds that draw them
    let mut own = Random::new(!seed);
    cluster.serialize(&mut own);
    let arbiters = if seed.is_multiple_of(5) { cluster.add_arbiters(&mut own) } else { Vec::new() };
    let mut lines = cluster.lines();
    lines.extend(writers::of_actions(&cluster, &mut own));
    lines.extend(["check all", "check next-start"].map(str::to_owned));
    let extra = match seed % 20 {
        9 | 19 => Some(Extra::Restarts),
        7 => Some(Extra::Lies),
        17 => Some(Extra::Load),
        _ => None,
    };
    let mut events = events::draw(&mut cluster, late, has_faults, extra.filter(|_| has_faults), &mut random);
    for arbiter in arbiters.iter().filter(|_| has_faults) {
        let position =
            |word| events.iter().position(|it| it.split(' ').next() == Some(word)).unwrap_or(events.len());
        let (first, end) = (position("start") + 1, position("recover"));
        // the repair comes first as often as not, which leaves the fault in place
        for state in ["fails", "works"] {
            events.insert(first + own.below(end - first + 1), format!("try {arbiter} {state}"));
        }
    }
    let is_waived = |line: &String| BEYOND_CONSTRAINTS.iter().any(|words| line.contains(words));
    if is_plain && !lines.iter().chain(&events).any(is_waived) {
        lines.push("check constraints".to_owned());
    }
    lines.extend((seed % REPLAY_EVERY == 32).then(|| "check replay".to_owned()));
    lines.extend(events);
    lines.join("\n") + "\n"
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Lines of the scenario language that no seed has, with the reason.
    const EXEMPT_EVENTS: [(&str, &str); 15] = [
        (
            "fence-network",
            "it matters for the tie-breaker, which is not drawn; tests/clusters/switch_reboot.rs has it",
        ),
        ("tool", "it sends the requests that the other events send; the scenario 'remote-tools' has it"),
        ("checker", "reports change no decision; the scenario 'host-reports' has it"),
        ("waits", "it belongs to 'checker'"),
        ("reports", "it belongs to 'checker'"),
        ("explains", "it belongs to 'checker'"),
        ("orders", "it belongs to 'checker'"),
        ("lists", "it belongs to 'checker'"),
        ("unnoticed", "it only adds a check to 'restart'; the stories have it"),
        ("expect", "constraints that are drawn may keep a service down"),
        ("placement", "it belongs to 'expect'"),
        ("oldest", "it lacks the interlock; tests/clusters/releases.rs has it"),
        ("current", "it is the default"),
        ("status", "changes nothing"),
        ("wait", "the prefix 'after' does the same"),
    ];

    fn drawn_words() -> BTreeSet<String> {
        let text: String = (0..4000).map(generate).collect();
        let words: BTreeSet<&str> = text.split_whitespace().collect();
        words.into_iter().map(str::to_owned).collect()
    }

    #[test]
    fn every_option_is_drawn_with_each_of_its_choices_or_is_exempt() {
        let words = drawn_words();
        let mut wrong = Vec::new();
        for (_, option) in options::all() {
            let prefix = format!("{}=", option.name);
            let is_exempt = options::is_exempt(option);
            if words.iter().any(|word| word.starts_with(&prefix)) == is_exempt {
                wrong.push(prefix.clone());
            }
            let choices = option.kind.words().iter().map(|choice| format!("{prefix}{choice}"));
            wrong.extend(choices.filter(|choice| !is_exempt && !words.contains(choice)));
        }
        assert!(wrong.is_empty(), "never drawn, or drawn though exempt (see wide/options.rs): {wrong:?}");
    }

    #[test]
    fn the_checks_that_only_some_seeds_have_are_drawn() {
        let count = |line| (0..256).filter(|seed| generate(*seed).contains(line)).count();
        assert!(count("check constraints") >= 16, "{}", count("check constraints"));
        assert_eq!(count("check replay"), 2);
    }

    #[test]
    fn every_event_of_the_language_is_drawn_or_is_exempt() {
        let words = drawn_words();
        let is_exempt = |word: &str| EXEMPT_EVENTS.iter().any(|(exempt, _)| *exempt == word);
        let wrong: Vec<_> =
            crate::scenario::keywords().filter(|word| words.contains(*word) == is_exempt(word)).collect();
        assert!(wrong.is_empty(), "never drawn, or drawn though exempt (see wide/events.rs): {wrong:?}");
    }
}
