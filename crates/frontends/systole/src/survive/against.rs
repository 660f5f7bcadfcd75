//! `--against`: what another configuration makes worse or better.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use simulator::rehearsal::{Start, Verdict};
use view::plain::plain;
use view::preview::duration;

use super::{Assessment, Course, is_same};

#[derive(Debug, Default, Serialize)]
pub(super) struct Changes {
    worse: Vec<String>,
    better: Vec<String>,
    unknown: Vec<String>,
    /// How many of those are the same without the change. They do not count for the verdict.
    #[serde(skip)]
    unknown_anyway: usize,
    /// Services that the change disables or removes.
    stopped: Vec<String>,
    /// Failures that only one of the configurations can have.
    only_before: usize,
    only_after: usize,
}

impl Changes {
    pub fn between(before: &Assessment, after: &Assessment) -> Changes {
        let mut changes = Changes::default();
        changes.compare_starts(&before.start, &after.start);
        let mut old: BTreeMap<_, _> = before.courses.iter().map(|it| (&it.failures, it)).collect();
        for course in &after.courses {
            let old = old.remove(&course.failures);
            changes.only_after += usize::from(old.is_none());
            if changes.compare_verdicts(old, course) {
                changes.compare_outages(old, course, [&before.start, &after.start]);
            }
        }
        changes.only_before = old.len();
        changes
    }

    pub fn verdict(&self) -> Verdict {
        match (self.worse.is_empty(), self.unknown.len() == self.unknown_anyway) {
            (false, _) => Verdict::Fails,
            (true, false) => Verdict::Unknown,
            (true, true) => Verdict::Survives,
        }
    }

    fn compare_starts(&mut self, before: &Start, after: &Start) {
        let down = after.not_running.iter().filter(|(id, _)| after.down.contains(*id));
        for (name, why) in BTreeMap::from_iter(down.rev().map(|(id, why)| (after.named.name(id), why))) {
            match before.is_down(name) {
                true => {
                    self.unknown.push(format!("{name} is down with and without the change: {why}"));
                    self.unknown_anyway += 1;
                }
                false => self.worse.push(format!("{name} is down before any failure: {why}")),
            }
        }
        self.worse.extend(after.damage.iter().filter(|it| !before.damage.contains(it)).cloned());
        let ended = before.damage.iter().filter(|it| !after.damage.contains(it));
        self.better.extend(ended.map(|it| format!("no longer true: {it}")));
        let fixed = before.down.iter().map(|id| before.named.name(id)).filter(|name| after.runs(name));
        self.better.extend(BTreeSet::from_iter(fixed).iter().map(|name| format!("{name} runs again")));
        self.stopped = before
            .running
            .difference(&after.running)
            .filter(|id| !after.down.contains(*id))
            .cloned()
            .collect();
        let [old, new] = [before, after].map(|it| BTreeSet::from_iter(&it.doubts));
        self.unknown.extend(old.union(&new).copied().cloned());
        self.unknown_anyway += old.intersection(&new).count();
    }

    /// True if the outages can be compared too.
    fn compare_verdicts(&mut self, old: Option<&Course>, new: &Course) -> bool {
        let (before, after) = (old.map(|it| it.outcome.clone()).unwrap_or_default(), &new.outcome);
        match (&after.unknown_because, &after.runs_twice) {
            (Some(why), _) if before.unknown_because.as_ref() != Some(why) => {
                self.unknown.push(format!("{new}: {why}"))
            }
            (_, Some(text)) if before.runs_twice.is_none() => self.worse.push(format!("{new}: {text}")),
            (_, None) if before.runs_twice.is_some() => {
                self.better.push(format!("{new}: nothing runs twice any more"))
            }
            _ if (before.verdict, after.verdict) == (Verdict::Unknown, Verdict::Survives) => {
                self.better.push(format!("{new}: survived, previously unknown"))
            }
            _ => return true,
        }
        false
    }

    fn compare_outages(&mut self, before: Option<&Course>, after: &Course, starts: [&Start; 2]) {
        let outages = before.into_iter().chain([after]).flat_map(|it| &it.outcome.outages);
        for name in outages.map(|it| &it.name).filter(|it| starts[1].runs(it)).collect::<BTreeSet<_>>() {
            let new = after.down(name);
            match before.filter(|_| starts[0].runs(name)).map(|it| it.down(name)) {
                Some(old) if !is_same(old, new) => {
                    let text = format!("{after}: {name} {}, before {}", state(new), state(old));
                    if new > old { self.worse.push(text) } else { self.better.push(text) }
                }
                None if new == u64::MAX && !starts[0].is_down(name) => {
                    self.worse.push(format!("{after}: {name} stays down"))
                }
                _ => {}
            }
        }
    }

    pub fn print(&self) {
        let all = [
            ("worse: ", &self.worse),
            ("unknown:", &self.unknown),
            ("better:", &self.better),
            ("disabled or removed:", &self.stopped),
        ];
        for (title, texts) in all {
            texts.iter().for_each(|text| println!("{title} {}", plain(text)));
        }
        if all.iter().all(|(_, texts)| texts.is_empty()) {
            println!("Every failure has the same result as before.");
        }
        for (number, which) in [(self.only_before, "before"), (self.only_after, "with the change")] {
            if number > 0 {
                println!("Failures that are possible only {which}: {number}");
            }
        }
    }
}

fn state(down: u64) -> String {
    match down {
        0 => "is not down".to_owned(),
        u64::MAX => "stays down".to_owned(),
        time => format!("is down for {}", duration(time)),
    }
}
