//! The outages that `incidents` and the report of a roll list.

use serde_json::Value;

use crate::{Check, Grader, Service, Span, items, seconds, text};

/// An outage as it was stated.
struct Stated<'v> {
    service: &'v str,
    /// From the service's last sign of life.
    span: Span,
    least: u64,
    /// `None` if the statement gives no upper limit.
    most: Option<u64>,
    /// The statement says that the service may have run during a part of the span.
    is_in_gap: bool,
}

impl Grader<'_> {
    /// `incidents`: the output of `systole incidents --all --json` for the whole period, from the records of all nodes.
    pub fn incidents(&mut self, node: &str, incidents: &Value) {
        self.incidents_with_gaps(node, incidents, &[]);
        items(&incidents["incidents"]).iter().for_each(|it| self.count_outages(it));
    }

    /// The same from the record of one node. It may omit an outage during a gap that it names.
    pub fn incidents_of_one_node(&mut self, node: &str, incidents: &Value) {
        let span = |it: &Value| Some(Span::new(it["from_ms"].as_u64()?, it["to_ms"].as_u64()?));
        self.incidents_with_gaps(
            node,
            incidents,
            &Vec::from_iter(items(&incidents["gaps"]).iter().filter_map(span)),
        );
    }

    fn incidents_with_gaps(&mut self, node: &str, incidents: &Value, gaps: &[Span]) {
        if !self.has_answer(node, "incidents", &incidents["incidents"]) {
            return;
        }
        let outages = items(&incidents["incidents"]).iter().flat_map(|it| items(&it["outages"]));
        let stated = outages.map(|it| {
            let from = it["last_seen_ms"].as_u64().or(it["began_ms"].as_u64()).unwrap_or(0);
            Stated {
                service: text(&it["service"]),
                span: Span::new(from, it["ended_ms"].as_u64().unwrap_or(Span::OPEN)),
                least: it["at_least_ms"].as_u64().unwrap_or(0),
                most: it["at_most_ms"].as_u64(),
                is_in_gap: it["in_gap"] == true && !gaps.is_empty(),
            }
        });
        self.outages(&format!("incidents on {node}"), self.period, &Vec::from_iter(stated), gaps);
        items(&incidents["incidents"]).iter().for_each(|it| self.cause(node, it));
    }

    /// `report`: the output of `systole roll --watch --json` for a roll that ran in this time.
    pub fn roll(&mut self, node: &str, time: Span, report: &Value) {
        if !self.has_answer(node, "roll", &report["nodes"]) {
            return;
        }
        let interruptions = items(&report["nodes"]).iter().flat_map(|it| items(&it["interruptions"]));
        let stated = interruptions.map(|it| {
            let (from, length) = (it["began_ms"].as_u64().unwrap_or(0), it["duration_ms"].as_u64());
            let span = Span::new(from, length.map_or(Span::OPEN, |it| from + it));
            Stated {
                service: text(&it["service"]),
                span,
                least: it["at_least_ms"].as_u64().or(length).unwrap_or(0),
                most: length,
                is_in_gap: false,
            }
        });
        self.outages(&format!("the roll's report on {node}"), time, &Vec::from_iter(stated), &[]);
    }

    fn outages(&mut self, source: &str, period: Span, stated: &[Stated<'_>], gaps: &[Span]) {
        for service in &self.truth.services {
            let own = Vec::from_iter(stated.iter().filter(|it| it.service == service.id));
            let timing = self.tolerance.timing;
            let down = service.down(period);
            // a statement is about the outage with which it shares the most time
            let subject = |said: &Stated<'_>| {
                let shared =
                    down.iter().filter_map(|it| Some((it.within(said.span.widened(timing))?.length(), *it)));
                shared.max().map(|it| it.1)
            };
            for real in down.iter().copied().filter(|it| it.length() > timing) {
                let is_omitted = own.iter().all(|it| subject(it) != Some(real));
                if is_omitted && gaps.iter().any(|it| it.overlaps(real)) {
                    self.grades.unknown += 1;
                } else {
                    self.is_listed(source, service, real, &own);
                }
            }
            for said in own.iter().filter(|it| it.span.overlaps(period)) {
                self.grades.unknown += usize::from(said.most.is_none() && !said.span.is_open());
                self.has_happened(source, service, said);
            }
        }
    }

    /// A time without a copy is listed, and not as shorter than it was.
    fn is_listed(&mut self, source: &str, service: &Service, real: Span, stated: &[&Stated<'_>]) {
        let near =
            Vec::from_iter(stated.iter().filter(|it| it.span.overlaps(real.widened(self.tolerance.timing))));
        let outage =
            format!("{} was down for {} {}", service.id, seconds(real.length()), self.moment(real.from));
        self.grades
            .judge(Check::MissingOutage, near.is_empty().then(|| format!("{outage}; {source} omits that")));
        if let Some(most) = near.iter().map(|it| it.most).sum::<Option<u64>>().filter(|_| !near.is_empty()) {
            let fault = (most + self.tolerance.timing < real.length())
                .then(|| format!("{outage}; {source} says at most {}", seconds(most)));
            self.grades.judge(Check::WrongLength, fault);
        }
    }

    /// A listed outage has happened, and was not shorter than is said. Here the time counts in which clients got no answer too.
    fn has_happened(&mut self, source: &str, service: &Service, said: &Stated<'_>) {
        if said.is_in_gap && said.least == 0 {
            return;
        }
        let all = Span::new(0, self.period.until.max(if said.span.is_open() { 0 } else { said.span.until }));
        let real = Span::merged(service.down(all).into_iter().chain(service.unserved.iter().copied()));
        let near =
            Vec::from_iter(real.iter().filter(|it| it.overlaps(said.span.widened(self.tolerance.timing))));
        let claim = format!(
            "{source} says that {} was down for at least {} {}",
            service.id,
            seconds(said.least),
            self.moment(said.span.from)
        );
        self.grades.judge(Check::InventedOutage, near.is_empty().then(|| format!("{claim}; it was up")));
        if !near.is_empty() {
            let longest: u64 = near.iter().map(|it| it.length()).fold(0, u64::saturating_add);
            let is_over =
                near.iter().all(|it| it.until.saturating_add(self.tolerance.timing) < self.period.until);
            let fault = match said.span.is_open() && is_over && !said.is_in_gap {
                true => Some(format!("{claim}, and still is; it was up again")),
                false => (said.least.saturating_sub(self.tolerance.timing) > longest)
                    .then(|| format!("{claim}; it was {} at most", seconds(longest))),
            };
            self.grades.judge(Check::WrongLength, fault);
        }
    }
}
