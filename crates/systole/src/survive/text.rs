//! What was found out, in words.

use serde::Serialize;
use simulator::rehearsal::Failure;
use view::preview::duration;

use super::{Assessment, Course, Interruption};

/// The whole answer: what is dealt with in silence first, then each failure that somebody notices, then the verdict.
pub(super) fn assessment(found: &Assessment) -> String {
    let mut lines = Vec::new();
    for (service, why) in &found.not_running {
        lines.push(format!("{service} does not run although nothing has failed: {}", or_unknown(why)));
    }
    let (single, double): (Vec<&Course>, Vec<&Course>) =
        found.failures.iter().partition(|course| course.failures.len() == 1);
    let is_silent =
        |course: &&&Course| course.survived && course.outages.is_empty() && course.on_return.is_empty();
    let silent: Vec<String> = single.iter().filter(is_silent).map(|it| failures(&it.failures)).collect();
    if !silent.is_empty() {
        lines.push(format!("No service is down when\n  {}", silent.join("\n  ")));
    }
    single.iter().filter(|course| !is_silent(course)).for_each(|course| tell(course, &mut lines));
    // what ends as it does alone is told already
    let alone = |course: &Course| single.iter().find(|one| one.failures.last() == course.failures.last());
    let other = double.iter().filter(|course| alone(course).is_none_or(|one| !one.ends_like(course)));
    other.for_each(|course| tell(course, &mut lines));
    lines.push(verdict(&found.failures));
    lines.extend(found.assumed.iter().map(|text| format!("Assumed: {text}")));
    lines.join("\n") + "\n"
}

fn tell(course: &Course, lines: &mut Vec<String>) {
    let what = failures(&course.failures);
    if let ([outage], []) = (&course.outages[..], &course.on_return[..]) {
        return lines.push(format!("{what}: {}", interruption(outage)));
    }
    if let Some(text) = &course.runs_twice {
        return lines.push(format!("{what}: RUNS TWICE: {text}"));
    }
    lines.push(what);
    lines.extend(course.outages.iter().map(|outage| format!("  {}", interruption(outage))));
    lines
        .extend(course.on_return.iter().map(|outage| format!("  when it is back: {}", interruption(outage))));
}

impl Course {
    /// Milliseconds for which a service is down: the most there are if it stays down.
    fn down(&self, service: &str) -> u64 {
        let outage = self.outages.iter().find(|outage| outage.service == service);
        outage.map_or(0, |outage| outage.milliseconds.unwrap_or(u64::MAX))
    }

    /// Whether the same services are down for the same time.
    fn ends_like(&self, other: &Course) -> bool {
        let mut services = self.outages.iter().chain(&other.outages).map(|outage| outage.service.as_str());
        self.runs_twice == other.runs_twice
            && services.all(|service| is_same(self.down(service), other.down(service)))
    }
}

/// Services are looked at in slices of a tenth of a second.
fn is_same(one: u64, other: u64) -> bool {
    one.abs_diff(other) <= 200
}

fn verdict(all: &[Course]) -> String {
    let lost: Vec<&Course> = all.iter().filter(|course| !course.survived).collect();
    let of = all.len();
    match lost.as_slice() {
        [] => format!("\nThe services come back after each of {of} failures."),
        [one] => format!("\nOf {of} failures one is not survived: {}.", failures(&one.failures)),
        lost if lost.iter().any(|course| course.runs_twice.is_some()) => {
            format!("\nOf {of} failures {} are not survived: services stay down or run twice.", lost.len())
        }
        lost => format!("\nOf {of} failures {} are not survived: services stay down.", lost.len()),
    }
}

/// `node1 loses power, then node2 loses power`.
pub(super) fn failures(all: &[Failure]) -> String {
    all.iter().map(ToString::to_string).collect::<Vec<_>>().join(", then ")
}

pub fn interruption(it: &Interruption) -> String {
    match it.milliseconds {
        Some(time) => {
            format!("{} is down for {}, then on {}", it.service, duration(time), it.nodes.join(", "))
        }
        None => format!("{} STAYS DOWN: {}", it.service, or_unknown(it.why.as_deref().unwrap_or_default())),
    }
}

fn or_unknown(why: &str) -> &str {
    if why.is_empty() { "no reason was found" } else { why }
}

/// What another configuration makes of the same failures.
#[derive(Debug, Default, Serialize)]
pub(super) struct Changes {
    pub worse: Vec<String>,
    pub better: Vec<String>,
    /// Failures that only one of the configurations can have.
    pub only_before: usize,
    pub only_after: usize,
}

impl Changes {
    pub fn between(before: &Assessment, after: &Assessment) -> Changes {
        let mut changes = Changes::default();
        let of = |all: &Assessment, failures: &[Failure]| {
            all.failures.iter().find(|course| course.failures == failures).cloned()
        };
        for course in &after.failures {
            match of(before, &course.failures) {
                Some(old) => changes.compare(&old, course),
                None => changes.only_after += 1,
            }
        }
        changes.only_before =
            before.failures.iter().filter(|course| of(after, &course.failures).is_none()).count();
        changes
    }

    fn compare(&mut self, before: &Course, after: &Course) {
        if before.runs_twice.is_some() != after.runs_twice.is_some() {
            let what = failures(&after.failures);
            match (&before.runs_twice, &after.runs_twice) {
                (_, Some(text)) => self.worse.push(format!("{what}: {text}")),
                (_, None) => self.better.push(format!("{what}: nothing runs twice any more")),
            }
            return;
        }
        let names = before.outages.iter().chain(&after.outages).map(|it| it.service.as_str());
        let names: std::collections::BTreeSet<&str> = names.collect();
        for name in names {
            let (old, new) = (before.down(name), after.down(name));
            if is_same(old, new) {
                continue;
            }
            let text = format!("{}: {name} {}, before {}", failures(&after.failures), state(new), state(old));
            if new > old { self.worse.push(text) } else { self.better.push(text) }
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

pub(super) fn changes(changes: &Changes) -> String {
    let mut lines: Vec<String> = Vec::new();
    lines.extend(changes.worse.iter().map(|text| format!("worse:  {text}")));
    lines.extend(changes.better.iter().map(|text| format!("better: {text}")));
    if lines.is_empty() {
        lines.push("Every failure ends as before.".to_owned());
    }
    for (number, which) in [(changes.only_before, "before"), (changes.only_after, "with the change")] {
        if number > 0 {
            lines.push(format!("{number} failures are possible only {which}"));
        }
    }
    lines.join("\n") + "\n"
}
