//! The facts in each event.

use std::collections::{BTreeMap, BTreeSet};

use api::Severity;
use api::events::{Configured, Data, End, Fence, Joined, Planned, View};

use super::convert::{by, change, difference, known, operation, owned, start};
use super::runs::{Runs, SAME_TIME};
use super::{MAX_DELAY, Witnessed, sides};
use crate::incidents::record::{Fact, Loss, Quote, Record, What};
use crate::incidents::{Context, configured};

/// A change of these can concern any resource.
const SECTIONS: [&str; 3] = ["crm_config", "rsc_defaults", "op_defaults"];

/// The client of a fencing that only reports a host as powered off.
const EARLY_FENCING: &str = "early-fencing";

struct Translator<'a, 'e> {
    runs: &'a Runs<'e>,
    context: &'a Context,
    record: Record,
    now: u64,
    leaving: BTreeSet<&'e str>,
    /// The nodes that the cluster has lost.
    absent: BTreeSet<String>,
    /// Those whose failover has been summed up.
    summarized: BTreeSet<&'e str>,
    /// By node and name: the last value, and when it was set.
    attributes: BTreeMap<(&'e str, &'e str), (&'e str, u64)>,
    /// The files of scheduler inputs, by the number of the transition and the time.
    inputs: BTreeMap<(&'e str, u64), &'e str>,
}

pub(super) fn translate<'e>(runs: &Runs<'e>, events: &[Witnessed<'_, 'e>], context: &Context) -> Record {
    let inputs = events.iter().filter_map(|it| match it.entry.data {
        Data::PlanInput { transition, file } => Some(((transition, it.entry.time), file)),
        _ => None,
    });
    let mut translator = Translator {
        runs,
        context,
        record: Record::default(),
        now: 0,
        leaving: BTreeSet::new(),
        absent: BTreeSet::new(),
        summarized: BTreeSet::new(),
        attributes: BTreeMap::new(),
        inputs: inputs.collect(),
    };
    translator.record.facts.extend(
        runs.starts.values().flat_map(BTreeMap::values).map(|it| Fact::at(runs.first_sign(it), start(it))),
    );
    for event in events {
        translator.now = event.entry.time;
        translator.of_any_side(event);
        if !event.is_outside {
            translator.of_cluster(event);
        }
    }
    translator.record.facts.sort_by_key(|it| it.time_ms);
    translator.record
}

impl<'e> Translator<'_, 'e> {
    fn add(&mut self, what: What) {
        self.record.facts.push(Fact::at(self.now, what));
    }

    fn note(&mut self, subject: &str, text: &str, is_failure: bool) {
        self.add(What::Note { subject: known(subject), text: text.to_owned(), is_failure });
    }

    /// What is true even if its writer was cut off from the cluster.
    fn of_any_side(&mut self, it: &Witnessed<'_, 'e>) {
        let (writer, message) = (it.run.node, &it.entry.event.message);
        match &it.entry.data {
            Data::Operation(result) if !result.is_refused && (result.has_failed || result.is_done()) => {
                let earliest_ms = self.runs.held_since(it.run, self.now, result).unwrap_or(self.now);
                let what = What::Operation(operation(result, earliest_ms, self.now));
                self.record.facts.push(Fact { time_ms: self.now, earliest_ms, what });
            }
            Data::FenceDone(fence) if fence.action != "on" && !fence.has_failed => self.fenced(fence),
            Data::Evidence { resource, node } => self.record.quotes.push(Quote {
                time_ms: self.now,
                node: (*node).to_owned(),
                resource: known(resource),
                text: message.clone(),
                ..Quote::default()
            }),
            Data::Exiting { end: End::Left, .. } => self.add(What::Left { node: writer.to_owned() }),
            Data::Exiting { end: End::Replaced, .. } => {
                self.lose(writer, Some(self.now), Loss::DaemonReplaced)
            }
            Data::Exiting { has_lost_corosync: true, .. } => {
                self.lose(writer, Some(self.now), Loss::CorosyncEnded)
            }
            Data::Exiting { end: End::Failed, reason, .. } => {
                self.note(writer, &format!("the daemon of {writer} exited: {reason}"), true)
            }
            Data::View(view)
                if it.is_outside && !it.was_outside && view.lost.iter().any(sides::has_vanished) =>
            {
                let heard = view
                    .lost
                    .iter()
                    .filter_map(|it| it.last_heard_ms)
                    .min()
                    .map(|it| self.runs.corrected(writer, it));
                let last_seen = heard.max(sides::silent_since(it.run, self.now, None));
                view.members.iter().for_each(|node| self.lose(node, last_seen, Loss::CutOff));
            }
            Data::Configured(change) => self.configured(change),
            _ => {}
        }
    }

    fn of_cluster(&mut self, it: &Witnessed<'_, 'e>) {
        let event = it.entry.event;
        match &it.entry.data {
            Data::View(view) => self.view(it, view),
            Data::Joined(joined) => self.joined(joined),
            Data::ShutdownRequested { node, asker } => {
                self.leaving.insert(node);
                self.add(What::ShutdownRequested { node: (*node).to_owned(), by: by(asker) });
            }
            Data::Requested { .. } => {
                self.add(What::Requested { text: event.message.clone(), resource: None })
            }
            Data::Attribute { node, name, value } => {
                let before = self.attributes.insert((node, name), (value, self.now)).map_or("", |it| it.0);
                self.attribute([node, name, before, value]);
            }
            Data::Planned(plan) => self.planned(plan),
            Data::Quorum(has_quorum) => self.add(What::Quorum(*has_quorum)),
            Data::Settled => self.add(What::Idle),
            Data::FenceStarted(fence) if fence.action != "on" && fence.client != EARLY_FENCING => {
                let is_planned = fence.client == cluster_types::fencing::DC_CLIENT && fence.user.is_empty();
                let by = (!is_planned).then(|| known(fence.user).unwrap_or_else(|| fence.client.to_owned()));
                self.add(What::FenceRequested {
                    target: fence.target.to_owned(),
                    by,
                    reason: fence.reason.to_owned(),
                });
            }
            Data::FenceDone(fence) if fence.action != "on" && fence.has_failed => {
                self.add(What::FenceFailed {
                    target: fence.target.to_owned(),
                    reason: fence.reason.to_owned(),
                });
            }
            Data::SecondCopy { resource, nodes } => {
                self.add(What::SecondCopy { resource: (*resource).to_owned(), nodes: owned(nodes) })
            }
            Data::Interlock { resource, is_refused: true, .. } => self.note(resource, &event.message, true),
            // each member measures it by itself
            Data::FailoverSummary { node } if self.summarized.insert(node) => {
                self.note(node, &event.message, false)
            }
            Data::Other | Data::FenceDone(_) if event.severity == Severity::Error => {
                self.note("", &event.message, true)
            }
            _ => {}
        }
    }

    fn lose(&mut self, node: &str, last_seen_ms: Option<u64>, how: Loss) {
        self.add(What::Lost { node: node.to_owned(), last_seen_ms, how });
    }

    fn attribute(&mut self, texts: [&str; 4]) {
        let [node, name, before, value] = texts.map(str::to_owned);
        self.add(What::Attribute { node, name, before, value });
    }

    fn view(&mut self, it: &Witnessed<'_, 'e>, view: &View<'e>) {
        // a node that has stalled notices late that the others went on
        let was_absent = self.absent.contains(it.run.node);
        if was_absent && view.came.is_empty() {
            return;
        }
        for end in &view.lost {
            if self.runs.is_replaced_already(it.run, self.now, end) {
                continue;
            }
            self.absent.insert(end.node.clone());
            self.summarized.remove(&*end.node);
            self.add(self.runs.departure(it.run, self.now, end, self.leaving.contains(&*end.node)));
        }
        for node in if it.was_outside || was_absent { &view.members } else { &view.came } {
            self.leaving.remove(node);
            self.absent.remove(*node);
            self.add(What::Joined { node: (*node).to_owned() });
        }
        self.attributes.retain(|(node, _), _| view.members.contains(node));
        self.add(What::Quorum(view.is_quorate));
    }

    fn joined(&mut self, joined: &Joined<'_>) {
        let mut places: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for it in joined.running() {
            let id = cib::base_name(&it.resource);
            if self.context.services.contains_key(id) && it.promoted == self.context.promotable.contains(id) {
                places.entry(id.to_owned()).or_default().push(it.node);
            }
        }
        What::seen(places).into_iter().for_each(|it| self.add(it));
        joined.maintenance.into_iter().for_each(|is_on| self.add(What::Maintenance { subject: None, is_on }));
    }

    fn fenced(&mut self, fence: &Fence<'_>) {
        let (target, device) = (fence.target.to_owned(), fence.devices.join(" and "));
        if fence.client == EARLY_FENCING {
            self.lose(&target, None, Loss::Down);
            self.note(&target, &format!("{target} was reported as powered off by {device}"), false);
        }
        self.add(What::Fenced { target, device, executor: fence.executor.to_owned() });
    }

    fn configured(&mut self, change: &Configured<'_>) {
        let is_general = change.touched.iter().any(|it| SECTIONS.contains(it));
        let subjects = if is_general { Vec::new() } else { owned(&change.touched) };
        let mut facts = match self
            .context
            .changes
            .iter()
            .rfind(|it| it.version == change.version && !it.differences.is_empty())
        {
            Some(known) => configured(
                &Vec::from_iter(known.differences.iter().map(difference)),
                by(&change.asker),
                self.context,
            ),
            None => vec![What::Configured {
                differences: owned(&change.differences),
                subjects: Vec::new(),
                by: by(&change.asker),
            }],
        };
        if let Some(What::Configured { subjects: known, .. }) = facts.first_mut() {
            known.extend(subjects);
        }
        facts.extend(change.maintenance.map(|is_on| What::Maintenance { subject: None, is_on }));
        facts.into_iter().for_each(|it| self.add(it));
    }

    fn planned(&mut self, plan: &Planned<'e>) {
        for (name, node) in plan.unrecorded_attributes() {
            let is_known = self.attributes.get(&(node, name)).is_some_and(|it| self.now - it.1 <= MAX_DELAY);
            if !is_known && self.context.is_decisive(name) {
                self.attribute([node, name, "", ""]);
            }
        }
        // the numbers begin again with each DC
        let near = (plan.transition, self.now.saturating_sub(SAME_TIME))
            ..=(plan.transition, self.now.saturating_add(MAX_DELAY));
        let input = self.inputs.range(near).next().map(|it| (*it.1).to_owned());
        self.add(What::Decision { input, changes: plan.changes().into_iter().filter_map(change).collect() });
    }
}
