//! Goes through the facts in order. Each possible cause begins an incident; those that led to nothing are dropped at the end.

mod changes;
mod fencing;
mod finish;
mod links;
mod loops;
mod nodes;
mod operations;
mod requests;

use std::collections::{BTreeMap, BTreeSet};

use super::causes::Cause;
use super::copies::Copies;
use super::record::{Change, Fact, Gap, Record, Verb, What};
use super::{Context, Incident, Kind, Step, add_line};

/// For so many milliseconds after its last step, a cause can explain a change.
const MEMORY: u64 = 60_000;

/// The same while the cluster carries out a decision.
const MEMORY_WHILE_BUSY: u64 = 900_000;

/// The most causes that are considered at once.
const MAX_RECENT: usize = 200;

/// Oldest first.
pub fn incidents(record: &Record, context: &Context) -> Vec<Incident> {
    let promoted = record.facts.iter().flat_map(|it| promoted(&it.what));
    let mut reader = Reader {
        context,
        record,
        now: 0,
        causes: Vec::new(),
        recent: BTreeSet::new(),
        copies: Copies::new(context, &record.gaps),
        promotable: promoted.chain(context.promotable.iter().map(String::as_str)).collect(),
        nodes: BTreeMap::new(),
        lost_links: Vec::new(),
        quorum_lost: None,
        decided: BTreeMap::new(),
        doubled: BTreeMap::new(),
        half_migrated: BTreeSet::new(),
    };
    let mut gaps = record.gaps.iter().filter(|it| it.is_notable() || it.is_cluster_down).peekable();
    for fact in &record.facts {
        while let Some(gap) = gaps.next_if(|it| it.from_ms < fact.time_ms) {
            reader.enter(gap);
        }
        reader.read(fact);
    }
    gaps.for_each(|gap| reader.enter(gap));
    reader.finish()
}

/// The resources that a fact shows to be promotable.
fn promoted(what: &What) -> Vec<&str> {
    let has_role = |it: &&Change| it.was_promoted || matches!(it.verb, Verb::Promote | Verb::Demote);
    match what {
        What::Operation(it) if matches!(&*it.action, "promote" | "demote") => vec![&it.resource],
        What::Decision { changes, .. } => changes.iter().filter(has_role).map(|it| &*it.resource).collect(),
        _ => Vec::new(),
    }
}

/// Incidents are addressed by their position in `causes`.
struct Reader<'r> {
    context: &'r Context,
    record: &'r Record,
    now: u64,
    causes: Vec<Cause>,
    /// Those that can explain the next change.
    recent: BTreeSet<usize>,
    copies: Copies<'r>,
    promotable: BTreeSet<&'r str>,
    nodes: BTreeMap<&'r str, nodes::Node<'r>>,
    lost_links: Vec<links::LostLink>,
    /// Since when there is no quorum.
    quorum_lost: Option<u64>,
    /// The pending changes of each resource, with their incidents.
    decided: BTreeMap<&'r str, Vec<(&'r Change, usize)>>,
    /// The last incident with a second copy of each resource.
    doubled: BTreeMap<&'r str, usize>,
    /// The resources whose live migration has failed, until they are stopped.
    half_migrated: BTreeSet<&'r str>,
}

impl<'r> Reader<'r> {
    fn read(&mut self, fact: &'r Fact) {
        self.now = fact.time_ms;
        self.forget_before(match &fact.what {
            What::Operation(it) => it.began(fact.earliest_ms),
            _ => fact.earliest_ms,
        });
        match &fact.what {
            What::Started(start) => {
                self.forget_links(&start.node);
                self.started(start);
            }
            What::Joined { node } => self.joined(node),
            What::ShutdownRequested { node, by } => self.shutdown_requested(node, by),
            What::Left { node } => self.left(node),
            What::Lost { node, last_seen_ms, how } => self.lost(node, *last_seen_ms, *how),
            What::Quorum(has_quorum) => self.quorum(*has_quorum),
            What::Operation(operation) => self.operation(operation, fact.earliest_ms),
            What::Seen(all) => {
                all.iter().for_each(|it| self.copies.surveyed(&it.resource, &it.nodes, self.now))
            }
            What::SecondCopy { resource, nodes } => self.second_copy(resource, nodes),
            What::Decision { input, changes } => self.decision(input.as_deref(), changes),
            What::Idle => self.idle(),
            What::FenceRequested { target, by, reason } => {
                self.fence_requested(target, by.as_deref(), reason)
            }
            What::Fenced { target, device, executor } => {
                self.fenced(target, device, executor, fact.earliest_ms)
            }
            What::FenceFailed { target, reason } => self.fence_failed(target, reason),
            What::Attribute { node, name, before, value } => self.attribute(node, name, before, value),
            What::Configured { differences, subjects, by } => self.configured(differences, subjects, by),
            What::Maintenance { subject, is_on } => self.maintenance(subject.as_deref(), *is_on),
            What::Requested { text, resource } => {
                _ = self.begin(Kind::Request, text, resource.as_deref(), None)
            }
            What::Note { subject, text, is_failure } => self.note(subject.as_deref(), text, *is_failure),
        }
    }

    fn begin<'a>(
        &mut self,
        kind: Kind,
        title: &str,
        resources: impl IntoIterator<Item = &'a str>,
        node: Option<&str>,
    ) -> usize {
        self.forget_recovered();
        // once the cluster has been idle, a join explains a change only while nothing newer can,
        // and an attribute only until a member goes
        let outdates = |old: Kind| match old {
            Kind::Join => kind != Kind::Join,
            Kind::Attribute => matches!(kind, Kind::LostNode | Kind::Split | Kind::Fencing | Kind::Shutdown),
            _ => false,
        };
        self.forget(|it| outdates(it.incident.kind) && it.has_settled && !it.incident.open);
        let failure =
            matches!(kind, Kind::Failure | Kind::LostNode | Kind::Split | Kind::Fencing | Kind::SecondCopy);
        let mut cause = Cause {
            incident: Incident {
                time_ms: self.now,
                kind,
                cause: self.context.mask.text(title),
                failure,
                ..Incident::default()
            },
            nodes: node.into_iter().map(str::to_owned).collect(),
            first_ms: self.now,
            last_ms: self.now,
            ..Cause::default()
        };
        for id in resources {
            let primitives = self.context.primitives(id);
            let services = primitives.iter().filter(|it| !self.context.fence_devices.contains(*it));
            cause.families.extend(services.map(|it| self.context.family(it)));
            cause.resources.extend(primitives.into_iter().chain([id.to_owned()]));
        }
        self.recent.insert(self.causes.len());
        self.causes.push(cause);
        self.causes.len() - 1
    }

    fn step(&mut self, index: usize, text: &str, failure: bool) {
        let step = Step { time_ms: self.now, text: self.context.mask.text(text), failure, ..Step::default() };
        self.causes[index].incident.push(step);
        self.causes[index].last_ms = self.now;
    }

    /// The cluster is working on a resource because of this incident.
    fn affect(&mut self, index: usize, id: &str) {
        let cause = &mut self.causes[index];
        cause.affect(id, self.context);
        (cause.incident.open, cause.last_ms) = (true, self.now);
        self.recent.insert(index);
    }

    fn advise(&mut self, index: usize, advice: impl IntoIterator<Item = String>) {
        advice.into_iter().for_each(|it| add_line(&mut self.causes[index].incident.prevention, it));
    }

    fn admit(&mut self, index: usize, unknown: String) {
        add_line(&mut self.causes[index].incident.unknown, unknown);
    }

    /// The newest of the recent incidents that fits.
    fn find(&self, fits: impl Fn(&Cause) -> bool) -> Option<usize> {
        self.recent.iter().copied().rfind(|it| fits(&self.causes[*it]))
    }

    fn note(&mut self, subject: Option<&str>, text: &str, is_failure: bool) {
        let index = match subject {
            Some(name) => {
                let has_failed = |it: &Cause| it.incident.failure && it.resources.contains(name);
                (self.last_trouble(name))
                    .or_else(|| self.find(|it| it.affected.contains(name) || has_failed(it)))
                    .or_else(|| {
                        self.find_earlier(has_failed).filter(|it| self.causes[*it].incident.plan.is_none())
                    })
            }
            None => self.find(|it| it.incident.open),
        };
        // several members can report one problem
        let is_new = |it: &usize| self.causes[*it].incident.steps.last().is_none_or(|it| it.text != text);
        index.filter(is_new).into_iter().for_each(|it| self.step(it, text, is_failure));
    }

    /// Attributes are written with a delay, and a new member gets services only after its agents have set theirs.
    fn idle(&mut self) {
        self.nodes.values_mut().for_each(|it| it.fencing_decided = None);
        self.decided.clear();
        for index in &self.recent {
            let cause = &mut self.causes[*index];
            (cause.incident.open, cause.has_settled) = (false, true);
            cause.is_spent = matches!(cause.incident.kind, Kind::Change | Kind::Request);
        }
        self.forget(|it| match it.incident.kind {
            Kind::Join => false,
            Kind::Attribute => !it.affected.is_empty(),
            _ => it.is_considered || !it.affected.is_empty(),
        });
    }

    /// The record ends, or has a gap, while decisions are being carried out.
    fn lose_decisions(&mut self) {
        for (change, index) in std::mem::take(&mut self.decided).into_values().flatten() {
            let (id, node) = (&*change.resource, change.nodes().0);
            if change.interrupts() && !change.is_blocked && self.copies.is_sound(id, node) {
                self.causes[index].incident.may_interrupt = true;
                self.admit(
                    index,
                    format!("whether {id} stopped on {node}: the record has no result of that"),
                );
            }
        }
    }

    fn enter(&mut self, gap: &Gap) {
        self.lose_decisions();
        if gap.covered.is_empty() {
            self.forget(|_| true);
            self.lose_sight(gap.from_ms);
        }
    }

    fn is_in_gap(&self) -> bool {
        Gap::within(&self.record.gaps, self.now, self.now).any(|it| it.to_ms > self.now)
    }

    /// In a gap nothing shows when the cluster is idle, so a failure is over once its services run again.
    fn forget_recovered(&mut self) {
        if !self.is_in_gap() {
            return;
        }
        let runs =
            |id: &String| !self.copies.places(id).is_empty() && self.copies.down_by(id, self.now).is_none();
        let is_over = |it: &Cause| {
            it.incident.kind == Kind::Failure && !it.incident.steps.is_empty() && it.affected.iter().all(runs)
        };
        if let Some(index) = self.find(is_over) {
            self.recent.remove(&index);
            self.causes[index].incident.open = false;
        }
    }

    fn forget_before(&mut self, time: u64) {
        let memory = if self.decided.is_empty() { MEMORY } else { MEMORY_WHILE_BUSY };
        // within the precision of the times, the cluster may have become idle before the cause
        let precision = self.context.precision_ms;
        self.forget(|it| {
            time.saturating_sub(it.last_ms)
                > if it.is_spent && !it.incident.open { precision } else { memory }
        });
        if self.recent.len() > MAX_RECENT {
            let spare = self.recent.iter().copied().min_by_key(|it| self.causes[*it].incident.open);
            self.recent.retain(|it| Some(*it) != spare);
            spare.into_iter().for_each(|it| self.causes[it].incident.open = false);
        }
        if self.find(|it| it.incident.open).is_none() {
            self.decided.clear();
        }
    }

    fn forget(&mut self, is_over: impl Fn(&Cause) -> bool) {
        self.recent.retain(|index| {
            let cause = &mut self.causes[*index];
            let stays = !is_over(cause);
            cause.incident.open &= stays;
            stays
        });
    }
}
