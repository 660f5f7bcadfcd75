//! Completes the incidents with what only hindsight shows: outages, gaps and evidence.

use std::collections::BTreeSet;

use super::nodes::State;
use super::{MEMORY, Reader, links, loops};
use crate::incidents::causes::Cause;
use crate::incidents::record::Gap;
use crate::incidents::{Incident, Kind, Outage, add_line, evidence, outages, words};

impl Reader<'_> {
    pub(super) fn finish(mut self) -> Vec<Incident> {
        self.lose_decisions();
        self.forget_before(self.context.end_ms);
        let (context, gaps) = (self.context, &self.record.gaps);
        for (name, node) in self.nodes.iter().filter(|it| it.1.state == State::Lost) {
            let awaits_fencing = !self.copies.on(name).is_empty();
            node.incident.into_iter().for_each(|it| self.causes[it].incident.open |= awaits_fencing);
        }
        let mut causes = self.causes;
        let mut all = Vec::from_iter(self.copies.finish().flat_map(|(id, copies)| {
            outages::of_service(id, links::reachable(id, copies, &self.lost_links), gaps, context)
        }));
        all.sort_by_key(|it| it.began_ms);
        let mut unexplained = Vec::new();
        for outage in all {
            match outage.incident {
                Some(index) => causes[index].incident.outages.push(outage),
                None => unexplained.push(outage),
            }
        }
        causes.extend(
            unexplained.chunk_by(|one, next| next.began_ms - one.began_ms <= MEMORY).map(without_cause),
        );
        causes.retain(|Cause { incident: it, .. }| {
            it.failure || !it.steps.is_empty() || !it.outages.is_empty()
        });
        causes.sort_by_key(|it| it.incident.time_ms);
        causes.iter_mut().for_each(|it| add_unknown(it, gaps));
        let mut causes = loops::fold(causes, context);
        evidence::attach(&mut causes, &self.record.quotes, context);
        causes.into_iter().map(|it| it.incident).collect()
    }
}

/// For services that were found stopped, or somewhere else.
fn without_cause(outages: &[Outage]) -> Cause {
    let resources = BTreeSet::from_iter(outages.iter().map(|it| it.service.clone()));
    let nodes = BTreeSet::from_iter(outages.iter().map(|it| it.from.clone()));
    let cause =
        format!("{} had stopped on {}; {}", words::list(&resources), words::list(&nodes), words::UNKNOWN);
    let time_ms = outages.first().map_or(0, |it| it.began_ms);
    Cause {
        incident: Incident {
            time_ms,
            kind: Kind::Other,
            cause,
            outages: outages.to_vec(),
            ..Incident::default()
        },
        first_ms: outages.iter().filter_map(|it| it.last_seen_ms).min().unwrap_or(time_ms),
        last_ms: time_ms,
        nodes,
        resources,
        ..Cause::default()
    }
}

fn add_unknown(cause: &mut Cause, gaps: &[Gap]) {
    let incident = &mut cause.incident;
    incident.outages.iter().for_each(|it| _ = cause.out_of_sight.remove(&it.service));
    if !cause.out_of_sight.is_empty() {
        let services = words::list(&cause.out_of_sight);
        add_line(&mut incident.unknown, format!("whether clients could reach {services} in that time"));
    }
    let hidden = incident.outages.iter().filter(|it| it.in_gap);
    let periods = hidden.map(|it| (it.last_seen_ms.unwrap_or(it.began_ms), it.ended_ms.unwrap_or(u64::MAX)));
    let gap = [(incident.time_ms.saturating_add(1), cause.last_ms)]
        .into_iter()
        .chain(periods)
        .find_map(|(from, to)| Gap::within(gaps, from, to).find(|it| it.is_notable()));
    if let Some(gap) = gap {
        incident.open &= gap.to_ms < cause.last_ms;
        incident
            .unknown
            .push(format!("part of this, because the record has a gap: {}", words::where_to_ask(gap)));
    }
}
