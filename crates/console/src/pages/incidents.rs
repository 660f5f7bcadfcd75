//! The journal as incidents: a cause, all that the cluster did until it was settled again, and how long services were down.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use api::{Event, Severity};
use cib::mask::Mask;
use serde::Serialize;
use view::preview::duration;

use crate::journal::Fields;

const MAX_INCIDENTS: usize = 100;

/// Steps of one incident that are listed.
const MAX_STEPS: usize = 200;

#[derive(Debug, Default, Serialize)]
pub struct Incident {
    pub time_ms: u64,
    pub cause: String,
    /// It began with a failure, not with a request.
    pub failure: bool,
    /// The cluster has not settled since.
    pub open: bool,
    pub steps: Vec<Step>,
    /// Steps beyond those that are listed.
    pub more: usize,
    /// The longest gap of each service that was down and came back, in milliseconds.
    pub gaps: BTreeMap<String, u64>,
    /// Services that failed or were stopped, and had not been started again when the cluster was settled.
    pub stayed_down: BTreeSet<String>,
    /// The time of its first plan, by which plans are addressed.
    pub plan: Option<u64>,
}

#[derive(Debug, Serialize)]
pub struct Step {
    pub time_ms: u64,
    pub text: String,
    pub failure: bool,
    /// How long the service was down until this step.
    pub down_ms: Option<u64>,
}

/// Newest first.
pub fn incidents(
    events: &[Arc<Event>],
    changes: &[api::Change],
    mask: &Mask,
    period: RangeInclusive<u64>,
) -> Vec<Incident> {
    let mut reader = Reader {
        changes,
        mask,
        incidents: Vec::new(),
        outages: Outages::default(),
        leaving: BTreeSet::new(),
    };
    events.iter().for_each(|event| reader.read(event));
    let notable = reader.incidents.into_iter().filter(|it| it.failure || !it.steps.is_empty());
    notable.filter(|it| period.contains(&it.time_ms)).rev().take(MAX_INCIDENTS).collect()
}

struct Reader<'e> {
    changes: &'e [api::Change],
    mask: &'e Mask,
    incidents: Vec<Incident>,
    outages: Outages<'e>,
    /// Nodes that asked to leave: they are not lost.
    leaving: BTreeSet<&'e str>,
}

impl<'e> Reader<'e> {
    fn read(&mut self, event: &'e Event) {
        // the cluster has given up, but the node's services are still down
        if event.what() == "settled" && !self.outages.unfenced.is_empty() {
            return;
        }
        if let Some(incident) = self.incidents.last_mut().filter(|it| it.open && event.what() == "settled") {
            incident.stayed_down = self.outages.down_since.keys().map(|(id, _)| (*id).to_owned()).collect();
        }
        let open = self.incidents.last().filter(|it| it.open).map(|it| it.failure);
        let (cause, down_ms) = (self.cause(event), self.outages.note(event));
        match (cause, open) {
            // a failure during planned work is an incident of its own
            (Some((text, failure)), None) | (Some((text, failure @ true)), Some(false)) => {
                self.begin(event, &text, failure)
            }
            (Some((text, failure)), Some(_)) => self.add(event, &text, failure, None),
            (None, _) if event.what() == "settled" => self.close(),
            // the node sums a fail-over up just after the cluster has settled
            (None, _) if event.is_failover_summary() => self.add(event, &event.message, false, None),
            (None, None) if event.what() == "planned" => self.begin(event, event.field("why"), false),
            (None, Some(_)) => {
                if let Some(text) = self.step(event) {
                    self.add(event, &text, event.severity == Severity::Error, down_ms);
                }
            }
            (None, None) => {}
        }
        if let Some(incident) = self.incidents.last_mut().filter(|_| event.what() == "planned") {
            incident.plan.get_or_insert(event.time_ms);
        }
    }

    fn begin(&mut self, event: &Event, cause: &str, failure: bool) {
        self.close();
        let cause = self.mask.text(cause);
        self.incidents.push(Incident {
            time_ms: event.time_ms,
            cause,
            failure,
            open: true,
            ..Incident::default()
        });
    }

    fn close(&mut self) {
        if let Some(last) = self.incidents.last_mut() {
            last.open = false;
        }
    }

    fn add(&mut self, event: &Event, text: &str, failure: bool, down_ms: Option<u64>) {
        let Some(incident) = self.incidents.last_mut() else { return };
        if let Some(gap) = down_ms {
            let longest = incident.gaps.entry(event.resource().to_owned()).or_default();
            *longest = gap.max(*longest);
        }
        match incident.steps.len() < MAX_STEPS {
            true => incident.steps.push(Step {
                time_ms: event.time_ms,
                text: self.mask.text(text),
                failure,
                down_ms,
            }),
            false => incident.more += 1,
        }
    }

    /// What can begin an incident, and whether it is a failure.
    fn cause(&mut self, event: &'e Event) -> Option<(String, bool)> {
        match event.what() {
            "view" => self.membership(event),
            "operation_done" if event.has_failed() => Some((failure(event), true)),
            "fence_started" if event.field("action") != "on" => {
                let user = Some(event.field("user")).filter(|user| !user.is_empty());
                let by = user.map(|user| format!(" by {user}")).unwrap_or_default();
                let follows = self.incidents.last().is_some_and(|it| it.open && it.failure);
                (!follows).then(|| (format!("fencing of {} was requested{by}", event.field("target")), true))
            }
            "cib_changed" if event.field("configuration") == "true" => Some((self.change(event), false)),
            "shutdown_requested" => {
                self.leaving.insert(event.field("node"));
                Some((event.message.clone(), false))
            }
            "requested" => Some((event.message.clone(), false)),
            _ => None,
        }
    }

    fn membership(&mut self, event: &'e Event) -> Option<(String, bool)> {
        let (left, lost): (Vec<&str>, Vec<&str>) =
            event.field("lost").lines().partition(|node| self.leaving.remove(node));
        let came: Vec<&str> = event.field("came").lines().collect();
        let quorum = if event.field("quorate") == "false" { "; no quorum" } else { "" };
        let was_lost = if lost.len() == 1 { "was lost" } else { "were lost" };
        let told = [(lost, was_lost, true), (left, "left", false), (came, "joined", false)];
        let (nodes, verb, failure) = told.into_iter().find(|(nodes, ..)| !nodes.is_empty())?;
        Some((format!("{} {verb}{quorum}", nodes.join(", ")), failure))
    }

    fn change(&self, event: &Event) -> String {
        let who = Some(event.field("user")).filter(|user| !user.is_empty()).unwrap_or(event.field("program"));
        let change = self.changes.iter().rfind(|change| change.version == event.field("version"));
        match change.map(|change| &change.differences[..]) {
            Some([only]) => format!("{}, by {who}", crate::secrets::difference(only, self.mask)),
            _ => format!("{who} changed the configuration"),
        }
    }

    fn step(&self, event: &Event) -> Option<String> {
        match event.what() {
            "operation_done" => {
                let done = match event.field("action") {
                    "start" => "started",
                    "stop" => "stopped",
                    "promote" => "promoted",
                    "demote" => "demoted",
                    "migrate_from" => "arrived by live migration",
                    "reload" | "reload-agent" => "reloaded",
                    _ => return None,
                };
                Some(format!("{} {done} on {}", event.resource(), event.field("node")))
            }
            "fence_done" if event.field("client") == "early-fencing" => Some(format!(
                "{} was reported as powered off by {}",
                event.field("target"),
                event.field("devices").replace('\n', " and ")
            )),
            "fence_done"
                if !event.has_failed()
                    && event.field("action") != "on"
                    && !event.field("devices").is_empty() =>
            {
                let begun = self.outages.fencing.get(event.field("id")).copied().unwrap_or(event.time_ms);
                let (devices, took) =
                    (event.field("devices").replace('\n', " and "), event.time_ms.saturating_sub(begun));
                Some(format!("{} fenced by {devices} in {}", event.field("target"), duration(took)))
            }
            "fence_done" => Some(event.message.clone()),
            _ => (event.severity == Severity::Error).then(|| event.message.clone()),
        }
    }
}

fn failure(event: &Event) -> String {
    let reason = match (event.field("exit_reason"), event.field("status")) {
        ("", "Done") => view::status::words::result(event.number("exit_code").cast_signed()).to_lowercase(),
        ("", status) => status.to_lowercase(),
        (reason, _) => reason.to_owned(),
    };
    let alarm =
        Some(event.field("why")).filter(|it| !it.is_empty()).map(|it| format!("{it}; ")).unwrap_or_default();
    format!(
        "{} failed on {} ({alarm}{}: {reason})",
        event.resource(),
        event.field("node"),
        event.field("action")
    )
}

/// A resource, or its promoted role.
type Service<'e> = (&'e str, bool);

/// Follows where services run, to know since when one has been down.
#[derive(Default)]
struct Outages<'e> {
    nodes: BTreeMap<Service<'e>, BTreeSet<&'e str>>,
    down_since: BTreeMap<Service<'e>, u64>,
    /// Nodes lost since the cluster was last settled. Their services may still run, if only the daemon was restarted.
    lost: BTreeMap<&'e str, u64>,
    /// Lost nodes whose fencing has failed.
    unfenced: BTreeSet<&'e str>,
    /// Start of each fencing operation, by its id.
    fencing: BTreeMap<&'e str, u64>,
}

impl<'e> Outages<'e> {
    /// Gives the length of the gap that this event ends.
    fn note(&mut self, event: &'e Event) -> Option<u64> {
        let (resource, node, now) = (event.resource(), event.field("node"), event.time_ms);
        // a node that runs operations is back in service
        if event.what() == "operation_done" && !event.has_failed() {
            self.unfenced.remove(node);
        }
        let begun = now.saturating_sub(event.number("executed"));
        match (event.what(), event.field("action")) {
            ("settled", _) => (self.lost, self.down_since) = Default::default(),
            ("view", _) => {
                event.field("came").lines().for_each(|node| _ = self.unfenced.remove(node));
                event.field("lost").lines().for_each(|node| _ = self.lost.entry(node).or_insert(now))
            }
            ("fence_started", "off" | "reboot") => {
                self.fencing.insert(event.field("id"), now);
                self.lost.entry(event.field("target")).or_insert(now);
            }
            ("fence_done", "off" | "reboot") if !event.has_failed() => {
                self.fenced(event.field("target"), now)
            }
            ("fence_done", "off" | "reboot") if event.field("client") == cluster::fencing::DC_CLIENT => {
                self.unfenced.insert(event.field("target"));
            }
            ("operation_done", _) if event.has_failed() => {
                // with fast detection, the moment of the crash is known
                let since = now.saturating_sub(event.number("detected_after"));
                if since < now && self.nodes.get(&(resource, true)).is_some_and(|nodes| nodes.contains(node))
                {
                    self.ends((resource, true), node, since);
                }
                self.ends((resource, false), node, since)
            }
            ("operation_done", action @ ("stop" | "demote")) => {
                self.ends((resource, action == "demote"), node, begun)
            }
            ("operation_done", action @ ("start" | "promote" | "migrate_from")) => {
                return self
                    .begins((resource, action == "promote"), node)
                    .map(|since| now.saturating_sub(since));
            }
            _ => {}
        }
        None
    }

    fn fenced(&mut self, node: &'e str, now: u64) {
        self.unfenced.remove(node);
        let since = *self.lost.entry(node).or_insert(now);
        let there: Vec<Service<'e>> =
            self.nodes.iter().filter(|(_, nodes)| nodes.contains(node)).map(|(it, _)| *it).collect();
        there.into_iter().for_each(|service| self.ends(service, node, since));
    }

    fn ends(&mut self, service: Service<'e>, node: &str, time_ms: u64) {
        let nodes = self.nodes.entry(service).or_default();
        nodes.remove(node);
        if nodes.is_empty() {
            self.down_since.entry(service).or_insert(time_ms);
        }
    }

    fn begins(&mut self, service: Service<'e>, node: &'e str) -> Option<u64> {
        // one that was started before the journal begins must have run on a lost node
        let went_with_node = self
            .nodes
            .get(&service)
            .is_none_or(|nodes| !nodes.is_empty() && nodes.iter().all(|node| self.lost.contains_key(node)));
        let nodes = self.nodes.entry(service).or_default();
        nodes.retain(|node| !self.lost.contains_key(node));
        nodes.insert(node);
        self.down_since
            .remove(&service)
            .or_else(|| self.lost.values().min().copied().filter(|_| went_with_node))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(journal: &str) -> Vec<String> {
        let all = incidents(&crate::journal::from_text(journal), &[], &Mask::default(), 0..=u64::MAX);
        all.iter().rev().map(|it| format!("{} {:?} {:?}", it.cause, it.gaps, it.stayed_down)).collect()
    }

    #[test]
    fn services_of_a_lost_node_are_down_from_its_loss_and_a_clone_only_in_its_promoted_role() {
        let journal = "1 operation_done action=start resource=db node=node1
            1 operation_done action=start resource=db node=node2
            2 operation_done action=promote resource=db node=node2
            3 operation_done action=start resource=tape node=node2
            1000 view lost=node2
            1100 fence_started id=f target=node2 action=off
            4000 fence_done id=f target=node2 action=off devices=pdu
            5000 operation_done action=start resource=web node=node1
            6000 operation_done action=promote resource=db node=node1
            9000 operation_done action=start resource=db node=node3
            9001 settled";
        assert_eq!(told(journal), [r#"node2 was lost {"db": 5000, "web": 4000} {"tape"}"#]);
    }

    #[test]
    fn a_watched_service_is_down_from_its_crash() {
        let journal = "1 operation_done action=start resource=db node=node1
            2 operation_done action=promote resource=db node=node1
            900 operation_done action=monitor resource=db node=node1 failed=true exit_reason=gone detected_after=300 why=exited
            950 operation_done action=demote resource=db node=node1
            970 operation_done action=start resource=db node=node1
            1000 operation_done action=promote resource=db node=node1";
        assert_eq!(told(journal), [r#"db failed on node1 (exited; monitor: gone) {"db": 400} {}"#]);
    }

    #[test]
    fn an_incident_lasts_until_a_failed_fencing_succeeds() {
        let journal = "1 operation_done action=start resource=web node=node2
            1000 view lost=node2
            2000 fence_done id=f target=node2 action=off client=systole state=failed failed=true
            2001 settled
            8000 fence_done id=g target=node2 action=off devices=pdu
            9000 operation_done action=start resource=web node=node1
            9001 settled";
        assert_eq!(told(journal), [r#"node2 was lost {"web": 8000} {}"#]);
    }

    #[test]
    fn a_planned_leave_is_no_loss_and_a_failure_meanwhile_stands_apart() {
        let journal = "1 shutdown_requested node=node2
            500 operation_done action=stop resource=web node=node2 executed=400
            700 operation_done action=start resource=web node=node1
            800 view lost=node2
            900 operation_done action=monitor resource=db node=node1 failed=true exit_reason=gone
            950 operation_done action=stop resource=db node=node1
            990 operation_done action=start resource=db node=node1";
        assert_eq!(
            told(journal),
            [r#"shutdown_requested {"web": 600} {}"#, r#"db failed on node1 (monitor: gone) {"db": 90} {}"#]
        );
    }
}
