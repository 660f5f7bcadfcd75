//! A service that fails again and again in the same way is one incident.

use std::collections::BTreeMap;

use super::MEMORY;
use crate::incidents::causes::Cause;
use crate::incidents::{Context, Kind, Step, add_line};
use crate::preview::duration;

/// Fewer failures are listed one by one.
const LOOP: usize = 3;

/// `causes`: oldest first. A loop keeps the steps of its first and its last failure, and all outages.
pub(super) fn fold(causes: Vec<Cause>, context: &Context) -> Vec<Cause> {
    let (mut runs, mut latest) = (Vec::<Vec<Cause>>::new(), BTreeMap::<String, usize>::new());
    for cause in causes {
        let failure = without_alarm(&cause);
        let known = latest.get(&failure).copied();
        match known.filter(|it| continues(&runs[*it], &cause, context)) {
            Some(index) => runs[index].push(cause),
            None => {
                latest.insert(failure, runs.len());
                runs.push(vec![cause]);
            }
        }
    }
    let mut all = Vec::from_iter(runs.into_iter().flat_map(joined));
    all.sort_by_key(|it| it.incident.time_ms);
    all
}

/// It is chance whether the watch or the monitor notices a failure first.
fn without_alarm(cause: &Cause) -> String {
    let title = &cause.incident.cause;
    cause.alarm.as_ref().map_or_else(|| title.clone(), |it| title.replacen(&format!("({it}; "), "(", 1))
}

/// Only the last failure of a loop may have other consequences, such as a move.
fn continues(run: &[Cause], next: &Cause, context: &Context) -> bool {
    fn texts(cause: &Cause) -> impl Iterator<Item = &String> {
        cause.incident.steps.iter().map(|it| &it.text)
    }
    let Some((first, last)) = run.first().zip(run.last()) else { return false };
    let interval = next.resources.iter().filter_map(|it| context.services.get(it)?.interval_ms).max();
    next.incident.kind == Kind::Failure
        && next.incident.time_ms.saturating_sub(last.last_ms) <= MEMORY + interval.unwrap_or(0)
        && texts(first).eq(texts(last))
}

fn joined(mut run: Vec<Cause>) -> Vec<Cause> {
    let count = run.len();
    if count < LOOP {
        return run;
    }
    let repeats = run.split_off(1);
    let whole = &mut run[0];
    for (number, cause) in (2..).zip(repeats) {
        let (incident, it) = (&mut whole.incident, cause.incident);
        incident.outages.extend(it.outages);
        it.unknown.into_iter().for_each(|line| add_line(&mut incident.unknown, line));
        it.prevention.into_iter().for_each(|line| add_line(&mut incident.prevention, line));
        if number == count {
            let length = duration(it.time_ms.saturating_sub(incident.time_ms));
            let text =
                format!("a restart loop: the same failure, {count} times in {length}. After the last:");
            incident.push(Step { time_ms: it.time_ms, text, failure: true, ..Step::default() });
            it.steps.into_iter().for_each(|step| incident.push(step));
            (incident.open, incident.more, whole.last_ms) = (it.open, incident.more + it.more, cause.last_ms);
            whole.nodes.extend(cause.nodes);
            whole.resources.extend(cause.resources);
            whole.affected.extend(cause.affected);
        }
    }
    run
}
