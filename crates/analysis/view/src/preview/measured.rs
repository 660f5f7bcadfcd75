//! How long operations have taken before, from the histories in the status.

use std::collections::BTreeMap;

use transition::Action;
use xml::Document;

use super::course::Moment;

/// Milliseconds by resource and operation: the longest on record.
#[derive(Clone, Debug, Default)]
pub(super) struct Measured(BTreeMap<(String, String), u64>);

/// How long an operation may take that says nothing about it.
const USUAL_TIMEOUT: u64 = 20_000;

impl Measured {
    pub fn of(document: &Document) -> Measured {
        let mut measured = BTreeMap::new();
        let status = document.child(document.root(), "status");
        let all = status.into_iter().flat_map(|status| document.descendants(status));
        for history in all.filter(|it| document.name(*it) == "lrm_resource") {
            let id = document.attribute(history, "id").map(cib::base_name).unwrap_or_default();
            for entry in document.children(history) {
                let value = |name| document.attribute(entry, name);
                let counts = match value("operation") {
                    Some("monitor") => matches!(value("rc-code"), Some("0" | "8")),
                    _ => value("rc-code") == Some("0") && value("interval") == Some("0"),
                };
                let time = value("exec-time").and_then(|text| text.parse::<u64>().ok());
                let Some((operation, time)) = value("operation").zip(time).filter(|_| counts) else {
                    continue;
                };
                let known: &mut u64 = measured.entry((id.to_owned(), operation.to_owned())).or_default();
                *known = (*known).max(time);
            }
        }
        Measured(measured)
    }

    pub fn add(&mut self, resource: &str, operation: &str, milliseconds: u64) {
        self.0.entry((resource.to_owned(), operation.to_owned())).or_insert(milliseconds);
    }

    /// Milliseconds by `RESOURCE:OPERATION`.
    pub fn by_name(self) -> BTreeMap<String, u64> {
        self.0
            .into_iter()
            .map(|((resource, operation), time)| (format!("{resource}:{operation}"), time))
            .collect()
    }

    /// How long the action takes.
    pub fn time_of(&self, action: &Action, resource: &str) -> Moment {
        let (delay, timeout) =
            (u64::from(action.start_delay()), action.timeout().map_or(USUAL_TIMEOUT, u64::from));
        let of = |operation: &str| self.0.get(&(resource.to_owned(), operation.to_owned()));
        // the status keeps no notification, and only the later of two actions; none is quicker than a monitor
        let measured = of(&action.operation).or_else(|| of("monitor"));
        Moment { measured: delay + measured.map_or(0, |time| timeout.min(*time)), at_most: delay + timeout }
    }
}
