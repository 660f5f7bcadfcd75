//! The preview for people: a line for each resource, what it means for those who use it, and what stays down.

use std::collections::BTreeMap;

use super::{Moment, Preview, Role, Service, Task};
use crate::why::{Cause, Shortcoming};

/// So many differences of the configuration are told.
const DIFFERENCES: usize = 10;

/// The preview as text, without a title.
pub fn text(preview: &Preview) -> String {
    let mut lines: Vec<String> = Vec::new();
    let told = preview.differences.iter().take(DIFFERENCES).map(|it| format!("[{it}]"));
    lines.extend(told.map(|line| crate::plain::plain(&line).into_owned()));
    if let Some(more) = preview.differences.len().checked_sub(DIFFERENCES + 1) {
        lines.push(format!("[and {} more differences in the configuration]", more + 1));
    }
    for it in &preview.fenced {
        let delay = if it.delay > 0 {
            format!(", after a delay of up to {}", duration(it.delay))
        } else {
            String::new()
        };
        lines.push(format!("{} is fenced ({}) by {}{delay}", it.node, it.operation, list(&it.devices)));
    }
    lines.extend(preview.warnings.iter().map(|text| format!("Warning: {text}")));
    lines.extend(preview.leaving.iter().map(|node| format!("{node} leaves the cluster")));
    let (anyway, news): (Vec<&Service>, Vec<&Service>) = preview.services.iter().partition(|it| it.anyway);
    let (devices, services): (Vec<&Service>, Vec<&Service>) =
        news.into_iter().partition(|it| it.is_fence_device);
    lines.extend(services.into_iter().map(|it| service(it, preview)));
    lines.extend(devices.into_iter().map(|it| format!("{} (fence device)", change(it, preview))));
    let (degraded, stopped): (Vec<_>, Vec<_>) =
        preview.down.iter().partition(|it| preview.degraded.contains(&it.id));
    down(&stopped, "will not run as configured", &mut lines);
    down(&degraded, "will be degraded", &mut lines);
    if !anyway.is_empty() {
        lines.push("Also without this change:".to_owned());
        lines.extend(anyway.into_iter().map(|it| format!("  {}", change(it, preview))));
    }
    if preview.endless {
        lines.push("More would follow: the cluster does not become idle".to_owned());
    }
    lines.push(rest(preview));
    lines.extend(preview.unknown.iter().map(|text| format!("Unknown: {text}")));
    lines.iter().map(|line| format!("  {line}\n")).collect()
}

/// The last line: what does not happen.
fn rest(preview: &Preview) -> String {
    match (preview.is_quiet(), preview.configuration) {
        (true, true) => "The configuration changes; nothing starts, stops or moves".to_owned(),
        (true, false) => "Nothing changes".to_owned(),
        (false, _) => "Nothing else starts, stops or moves".to_owned(),
    }
}

pub fn service(it: &Service, preview: &Preview) -> String {
    let mut line = change(it, preview);
    match it.interruption {
        _ if it.live => line.push_str(" (live migration)"),
        Some(time) => line.push_str(&format!("; {}", interruption(time))),
        None => {}
    }
    line
}

/// What happens to a resource, in one clause that begins with its name.
pub fn change(it: &Service, preview: &Preview) -> String {
    let name = &it.resource;
    let gone = only_in(&it.before, &it.after);
    let come = only_in(&it.after, &it.before);
    let clause = match (it.before.is_empty(), it.after.is_empty()) {
        (true, true) => "is started and stopped again".to_owned(),
        (true, false) => format!("starts on {}", list(&come)),
        (false, true) => format!("stops on {} and stays stopped", list(&gone)),
        (false, false) => match (gone.is_empty(), come.is_empty()) {
            (true, true) => stays(it, preview),
            (false, false) => format!("moves from {} to {}", list(&gone), list(&come)),
            (false, true) => {
                format!("stops on {} and keeps running on {}", list(&gone), list(&names(&it.after)))
            }
            (true, false) => format!("starts on {} as well", list(&come)),
        },
    };
    let promoted = promotion(it).map(|text| format!("; {text}")).unwrap_or_default();
    format!("{name} {clause}{promoted}")
}

/// It is where it was: what happens in between.
fn stays(it: &Service, preview: &Preview) -> String {
    let steps = || preview.steps.iter().filter(|step| step.resource.as_deref() == Some(&*it.resource));
    let on = |task: Task| {
        let nodes = steps().filter(|step| step.task == task).map(|step| step.node.clone());
        let mut nodes: Vec<String> = nodes.collect();
        nodes.sort();
        nodes.dedup();
        list(&nodes)
    };
    let has = |task: Task| steps().any(|step| step.task == task);
    if has(Task::Stop) {
        format!("restarts on {}", on(Task::Stop))
    } else if has(Task::Reload) {
        format!("reloads its parameters on {}", on(Task::Reload))
    } else {
        "stays where it is".to_owned()
    }
}

fn promotion(it: &Service) -> Option<String> {
    let promoted = |all: &BTreeMap<String, Role>| -> Vec<String> {
        all.iter().filter(|(_, role)| **role == Role::Promoted).map(|(node, _)| node.clone()).collect()
    };
    let (before, after) = (promoted(&it.before), promoted(&it.after));
    match (before.as_slice(), after.as_slice()) {
        (old, new) if old == new => None,
        (old, []) => Some(format!("it is demoted on {} and not promoted elsewhere", list(old))),
        ([], new) => Some(format!("it is promoted on {}", list(new))),
        (old, new) => Some(format!("it is promoted on {} instead of {}", list(new), list(old))),
    }
}

/// How long, and how that is known.
fn interruption(time: Moment) -> String {
    let bound = upper_bound(time.at_most).map(|it| format!("at most {it} if no action fails"));
    match (time.measured, bound) {
        (0, None) => "interrupted for a time that has not been measured yet".to_owned(),
        (0, Some(bound)) => format!("interrupted for {bound}"),
        (measured, None) => format!("interrupted for about {}", duration(measured)),
        (measured, Some(bound)) => format!("interrupted for about {} ({bound})", duration(measured)),
    }
}

/// Like [`duration`], but never rounded down. `None` beyond five minutes: a sum of so many timeouts says nothing about the outage.
pub fn upper_bound(milliseconds: u64) -> Option<String> {
    (milliseconds <= 300_000).then(|| format!("{} s", milliseconds.div_ceil(1000)))
}

/// `0.3 s`, `12 s`, `3 min`.
pub fn duration(milliseconds: u64) -> String {
    match milliseconds {
        0..=99 => "0.1 s".to_owned(),
        100..=9_949 => format!("{:.1} s", milliseconds as f64 / 1000.0),
        9_950..=119_499 => format!("{} s", (milliseconds + 500) / 1000),
        _ => format!("{} min", milliseconds.saturating_add(30_000) / 60_000),
    }
}

/// What is not as it should be then, by cause: one disabled resource may keep many others down.
fn down(all: &[&Shortcoming], state: &str, lines: &mut Vec<String>) {
    let mut causes: Vec<(&Cause, Vec<String>)> = Vec::new();
    for it in all {
        for obstacle in &it.obstacles {
            match causes.iter_mut().find(|(cause, _)| **cause == obstacle.cause) {
                Some((_, names)) if names.contains(&it.name) => {}
                Some((_, names)) => names.push(it.name.clone()),
                None => causes.push((&obstacle.cause, vec![it.name.clone()])),
            }
        }
    }
    for (cause, names) in causes {
        lines.push(format!("{} {state}: {}", list(&names), cause.sentence()));
        lines.push(format!("  -> {}", cause.labelled_advice(crate::why::Manager::Systole)));
    }
}

fn names(all: &BTreeMap<String, Role>) -> Vec<String> {
    all.keys().cloned().collect()
}

fn only_in(these: &BTreeMap<String, Role>, others: &BTreeMap<String, Role>) -> Vec<String> {
    these.keys().filter(|node| !others.contains_key(*node)).cloned().collect()
}

pub(super) fn list(names: &[String]) -> String {
    match names {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        names => names.concat(),
    }
}
