//! The results of one configuration as text.

use simulator::rehearsal::Verdict;

use super::{Assessment, Course};
use crate::rehearsal::report;

pub(super) fn print(found: &Assessment) {
    let (single, double): (Vec<&Course>, Vec<&Course>) =
        found.courses.iter().partition(|it| it.failures.len() == 1);
    let (harmless, noticed): (Vec<&Course>, Vec<&Course>) = single.iter().partition(|it| it.is_harmless());
    let mut lines = Vec::new();
    if !harmless.is_empty() {
        lines.push("No service is interrupted when".to_owned());
        lines.extend(harmless.into_iter().flat_map(describe).map(|line| format!("  {line}")));
    }
    let alone = |course: &Course| single.iter().find(|one| one.failures.last() == course.failures.last());
    let different =
        double.into_iter().filter(|course| alone(course).is_none_or(|one| !one.ends_like(course)));
    lines.extend(noticed.into_iter().chain(different).flat_map(describe));
    report::print(&found.start, lines, found.verdict(), summary(&found.courses));
}

fn describe(course: &Course) -> Vec<String> {
    let mut lines = report::lines(&course.outcome);
    lines.extend(report::interruptions(&course.on_return).iter().map(|it| format!("after the repair: {it}")));
    match &lines[..] {
        [line] => vec![format!("{course}: {line}")],
        _ => [course.to_string()].into_iter().chain(lines.iter().map(|line| format!("  {line}"))).collect(),
    }
}

fn summary(all: &[Course]) -> String {
    let part =
        |(verdict, words)| match Vec::from_iter(all.iter().filter(|it| it.outcome.verdict == verdict))[..] {
            [] => None,
            [one] if verdict != Verdict::Survives => Some(format!("1 {words} ({one})")),
            ref several => Some(format!("{} {words}", several.len())),
        };
    let kinds =
        [(Verdict::Survives, "survived"), (Verdict::Fails, "not survived"), (Verdict::Unknown, "unknown")];
    format!("Failures: {}.", Vec::from_iter(kinds.into_iter().filter_map(part)).join(", "))
}
