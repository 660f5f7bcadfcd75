//! The facts in each event.

use std::collections::{BTreeMap, BTreeSet};

use api::Severity;
use api::events::{Configured, Data, End, Fence, Joined, Operation, Planned};
use cib::client_link;

use super::convert::{by, change, difference, known, operation, owned, start};
use super::runs::{Entry, Membership, Runs};
use super::{LAG, MIN_SKEW, Witnessed, legacy, sides};
use crate::health::hosts::{RUNS_AFTER_UPGRADE, STOPPED_FOR_UPGRADE};
use crate::incidents::record::{self, Fact, Loss, Quote, Record, What};
use crate::incidents::{Context, configured};
use crate::preview::duration;

/// A change of these can concern any resource.
const SECTIONS: [&str; 3] = ["crm_config", "rsc_defaults", "op_defaults"];

/// The client of a fencing that only reports a host as powered off.
const EARLY_FENCING: &str = "early-fencing";

struct Translator<'a, 'e> {
    runs: &'a Runs<'e>,
    context: &'a Context,
    record: Record,
    now: u64,
    /// The nodes that have left in order, and have not started since.
    stopped: BTreeSet<String>,
    /// The nodes that the cluster has lost.
    absent: BTreeSet<String>,
    /// Those whose failover has been summed up.
    summarized: BTreeSet<&'e str>,
    /// The nodes whose own record shows when a link loses its carrier.
    report_links: BTreeSet<&'e str>,
    /// By node and name: the last value, and when it was set.
    attributes: BTreeMap<(&'e str, &'e str), (&'e str, u64)>,
    /// When an action was last dispatched, by its resource and node.
    dispatched: BTreeMap<(&'e str, &'e str), u64>,
    /// By the id of an event: the file with the input of a plan, and when an operation's own node saw its result.
    inputs: BTreeMap<usize, &'e str>,
    results: BTreeMap<usize, u64>,
}

pub(super) fn translate<'e>(runs: &Runs<'e>, events: &[Witnessed<'_, 'e>], context: &Context) -> Record {
    let results = runs.all().flat_map(|it| &it.entries).filter_map(|entry| match &entry.data {
        Data::Operation(it) if it.executor == entry.event.node => {
            Some((entry.id, entry.corrected(it.ended_ms?)))
        }
        _ => None,
    });
    let mut translator = Translator {
        runs,
        context,
        record: Record::default(),
        now: 0,
        stopped: BTreeSet::new(),
        absent: BTreeSet::new(),
        summarized: BTreeSet::new(),
        report_links: BTreeSet::new(),
        attributes: BTreeMap::new(),
        dispatched: BTreeMap::new(),
        inputs: inputs(events),
        results: results.collect(),
    };
    let mut launches = Vec::from_iter(runs.launches.values().flatten());
    launches.sort_by_key(|it| it.at);
    let mut launches = launches.into_iter().peekable();
    for event in events.iter().map(Some).chain([None]) {
        while let Some(launch) = launches.next_if(|it| event.is_none_or(|event| it.at <= event.entry.at)) {
            translator.now = launch.at.0;
            translator.add(start(&launch.start));
        }
        let Some(event) = event else { break };
        translator.now = event.entry.at.0;
        translator.of_any_side(event);
        if !event.is_outside {
            translator.of_cluster(event);
        }
    }
    translator.record.facts.sort_by_key(|it| it.time_ms);
    translator.record
}

/// The DC saves an input before or after its plan is delivered. The numbers begin again with each DC, and so with a join round.
fn inputs<'e>(events: &[Witnessed<'_, 'e>]) -> BTreeMap<usize, &'e str> {
    let mut found = BTreeMap::new();
    for round in events.chunk_by(|_, next| !matches!(next.entry.data, Data::Joined(_))) {
        let files = BTreeMap::from_iter(round.iter().filter_map(|it| match it.entry.data {
            Data::PlanInput { transition, file } => Some(((transition, it.is_outside), file)),
            _ => None,
        }));
        found.extend(round.iter().filter_map(|it| match it.entry.data {
            Data::Planned(plan) => Some((it.entry.id, *files.get(&(plan.transition, it.is_outside))?)),
            _ => None,
        }));
    }
    found
}

impl<'e> Translator<'_, 'e> {
    fn add(&mut self, mut what: What) {
        match &mut what {
            What::Left { node } => _ = self.stopped.insert(node.clone()),
            What::Joined { node } => _ = self.stopped.remove(node),
            // its files say otherwise if they are from a backup, or from another node
            What::Started(start) if self.stopped.remove(&start.node) => start.was_clean = Some(true),
            _ => {}
        }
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
                self.result(it, result)
            }
            Data::ActionStarted(action) if action.operation != "monitor" => {
                self.dispatched.insert((action.resource, action.node), self.now);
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
                self.lose(writer, Some(self.now), Loss::CorosyncLost)
            }
            Data::Exiting { end: End::Failed, reason, .. } => {
                self.note(writer, &format!("the daemon of {writer} exited: {reason}"), true)
            }
            Data::View(view)
                if it.is_outside && !it.was_outside && view.lost.iter().any(sides::has_vanished) =>
            {
                let heard = view.lost.iter().filter_map(|it| it.last_heard_ms).min();
                let last_seen = heard.map(|heard| it.entry.corrected(heard));
                view.members.iter().for_each(|node| self.lose(node, last_seen, Loss::CutOff));
            }
            Data::Configured(change) => self.configured(change),
            Data::Other if it.entry.event.kind == "daemon" => {
                self.upgrade(writer, message);
                self.carrier(writer, message);
            }
            _ => {}
        }
    }

    /// Monitors succeed while a package upgrade has stopped a unit, so only its host records that.
    fn upgrade(&mut self, node: &str, message: &str) {
        let Some((name, text)) = message.split_once(' ') else { return };
        let id = cib::base_name(name);
        let (action, began_ms) = if text.starts_with(STOPPED_FOR_UPGRADE) {
            let text = format!("a package upgrade stopped {id} on {node}");
            self.add(What::Requested { text, resource: known(id) });
            let interval = self.context.services.get(id).and_then(|it| it.interval_ms);
            ("stop", self.now.saturating_sub(interval.unwrap_or(0)))
        } else if text == RUNS_AFTER_UPGRADE {
            ("start", self.now.saturating_sub(LAG))
        } else {
            return;
        };
        self.add(What::Operation(record::Operation {
            resource: id.to_owned(),
            node: node.to_owned(),
            action: action.to_owned(),
            interval_ms: Some(0),
            began_ms: Some(began_ms),
            outcome: record::Outcome::Ok,
        }));
    }

    /// The link's attribute comes late, or not at all, if Corosync has lost its network too.
    fn carrier(&mut self, node: &'e str, message: &str) {
        if let Some((id, has_carrier)) = client_link::parse_event(message) {
            self.report_links.insert(node);
            let value = if has_carrier { client_link::RETURNING } else { client_link::DOWN };
            self.attribute([node, &format!("{}{id}", client_link::LINK_PREFIX), "", value]);
        }
    }

    /// Corosync delivers nothing while a member is silent, so a result can be much older than its event.
    fn result(&mut self, it: &Witnessed<'_, 'e>, result: &Operation<'e>) {
        let (arrived, own) = (self.now, self.results.get(&it.entry.id).copied());
        // without its node's record, a late result cannot be told from a clock that is behind
        let stated = || Some(self.runs.clock_of(result.executor, it.entry).corrected(result.ended_ms?));
        let earliest_ms = own.or_else(stated).map(|ended| {
            let dispatched = self.dispatched.get(&(result.resource, result.node));
            ended.max(dispatched.copied().filter(|_| result.action != "monitor").unwrap_or(0)).min(arrived)
        });
        let earliest_ms = earliest_ms.or_else(|| legacy::held_since(self.runs, it.run, it.entry, result));
        let earliest_ms = earliest_ms.unwrap_or(arrived);
        let time_ms = if own.is_some() && arrived - earliest_ms >= MIN_SKEW { earliest_ms } else { arrived };
        let what = What::Operation(operation(result, earliest_ms, time_ms));
        self.record.facts.push(Fact { time_ms, earliest_ms, what });
        if result.has_failed && arrived - time_ms > LAG {
            let text = format!(
                "the cluster got this result of {} with a delay of {}",
                result.resource,
                duration(arrived - time_ms)
            );
            self.note(result.resource, &text, true);
        }
    }

    fn of_cluster(&mut self, it: &Witnessed<'_, 'e>) {
        let event = it.entry.event;
        match &it.entry.data {
            Data::View(_) => {
                it.run.views_from(it.entry.at).iter().take(1).for_each(|view| self.view(it, view))
            }
            Data::Joined(joined) => self.joined(joined),
            Data::ShutdownRequested { node, asker } => {
                self.add(What::ShutdownRequested { node: (*node).to_owned(), by: by(asker) });
            }
            Data::Requested { .. } => {
                self.add(What::Requested { text: event.message.clone(), resource: None })
            }
            Data::Attribute { node, name, value: client_link::DOWN }
                if name.starts_with(client_link::LINK_PREFIX) && self.report_links.contains(node) => {}
            Data::Attribute { node, name, value } => {
                let before = self.attributes.insert((node, name), (value, self.now)).map_or("", |it| it.0);
                self.attribute([node, name, before, value]);
            }
            Data::Planned(plan) => self.planned(it.entry, plan),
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

    fn view(&mut self, it: &Witnessed<'_, 'e>, own: &Membership<'e>) {
        let view = &own.view;
        // a node that has stalled notices late that the others went on
        let was_absent = self.absent.contains(it.run.node);
        if was_absent && view.came.is_empty() {
            return;
        }
        for end in &view.lost {
            self.absent.insert(end.node.clone());
            self.summarized.remove(&*end.node);
            self.add(self.runs.departure(it.run, own, end));
        }
        for node in if it.was_outside || was_absent { &view.members } else { &view.came } {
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

    fn planned(&mut self, entry: &Entry<'e>, plan: &Planned<'e>) {
        for (name, node) in plan.unrecorded_attributes() {
            let is_known =
                self.attributes.get(&(node, name)).is_some_and(|it| legacy::is_recent(self.now - it.1));
            if !is_known && self.context.is_decisive(name) {
                self.attribute([node, name, "", ""]);
            }
        }
        let input = self.inputs.get(&entry.id).map(|it| (*it).to_owned());
        self.add(What::Decision { input, changes: plan.changes().into_iter().filter_map(change).collect() });
    }
}
