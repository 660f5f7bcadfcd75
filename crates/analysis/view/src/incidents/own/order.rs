//! Finds the records of one event on different nodes, and gives all events one order.

use std::collections::BTreeMap;

use api::events::Data;

use super::runs::Run;

/// A time in milliseconds, and a rank among the events of that time. Events have even ranks, which leaves room for starts.
pub(super) type Moment = (u64, i64);

/// An order passes from one record to the next in each sweep. Damaged records can contradict each other for ever.
const MAX_SWEEPS: usize = 16;

pub(super) fn just_before((time, rank): Moment) -> Moment {
    (time, rank.saturating_sub(1))
}

pub(super) fn just_after((time, rank): Moment) -> Moment {
    (time, rank.saturating_add(1))
}

/// Numbers the events: those with the same view, delivery and text get one id. Returns how many there are.
pub(super) fn identify(runs: &mut [Run<'_>]) -> usize {
    let (mut ids, mut count) = (BTreeMap::new(), 0);
    for run in runs {
        let mut repeats = BTreeMap::<_, usize>::new();
        for entry in &mut run.entries {
            let is_shared = entry.event.kind != "daemon" && !matches!(entry.data, Data::Started(_));
            entry.id = entry.position.filter(|_| is_shared).map_or(count, |it| {
                let text = if matches!(entry.data, Data::View(_)) { "" } else { &*entry.event.message };
                let key = (it.view, it.delivery, text);
                *ids.entry((key, *repeats.entry(key).and_modify(|it| *it += 1).or_default())).or_insert(count)
            });
            count += usize::from(entry.id == count);
        }
    }
    count
}

/// An event has happened when its first witness recorded it, and before whatever follows it in any record.
pub(super) fn arrange(runs: &mut [Run<'_>], count: usize) {
    let mut moments: Vec<Moment> = vec![(u64::MAX, 0); count];
    for it in runs.iter().flat_map(|it| &it.entries) {
        moments[it.id] = moments[it.id].min((it.seen_ms, 0));
    }
    for _ in 0..MAX_SWEEPS {
        let mut has_changed = false;
        for pair in runs.iter().flat_map(|it| it.entries.windows(2).rev()) {
            let latest = just_before(just_before(moments[pair[1].id]));
            if latest < moments[pair[0].id] {
                (moments[pair[0].id], has_changed) = (latest, true);
            }
        }
        if !has_changed {
            break;
        }
    }
    runs.iter_mut().flat_map(|it| &mut it.entries).for_each(|it| it.at = moments[it.id]);
}
