//! Results of operations, and what they show about copies.

use super::Reader;
use crate::incidents::causes::Cause;
use crate::incidents::copies::End;
use crate::incidents::record::{Change, Failure, Operation, Outcome, Verb};
use crate::incidents::{Kind, Step, advice, words};
use crate::preview::duration;

/// An agent's exit codes for a resource that is running, and for one that is promoted.
const RUNNING: i32 = 0;
const PROMOTED: i32 = 8;

impl<'r> Reader<'r> {
    pub(super) fn operation(&mut self, it: &'r Operation, earliest: u64) {
        let began = it.began(earliest);
        let is_service = !self.context.fence_devices.contains(&it.resource);
        match (&*it.action, matches!(it.outcome, Outcome::Failed(_))) {
            ("migrate_to" | "migrate_from", true) => _ = self.half_migrated.insert(&it.resource),
            ("stop" | "start", false) => _ = self.half_migrated.remove(&*it.resource),
            _ => {}
        }
        match &it.outcome {
            Outcome::Failed(failure) => {
                let index = self.failed(it, failure, began);
                if is_service {
                    self.follow_failure(it, failure, began, earliest, index);
                }
            }
            _ if !is_service => {}
            _ if it.action == "monitor" => self.monitored(it, began),
            _ => self.succeeded(it, began),
        }
    }

    fn monitored(&mut self, it: &'r Operation, began: u64) {
        let (id, node) = (&*it.resource, &*it.node);
        match (&it.outcome, self.promotable.contains(id)) {
            (Outcome::FoundPromoted, _) | (Outcome::Ok, false) => self.copies.found(id, node, self.now),
            // the result of a replica's monitor can arrive after the promotion
            (Outcome::Ok, true) if it.interval_ms != Some(0) => {}
            _ => self.copies.missing(id, node, self.now, self.last_check(it, began)),
        }
    }

    fn succeeded(&mut self, it: &'r Operation, began: u64) {
        let Some((verb, text)) = words::success(it) else { return };
        let (id, node, is_promotable) = (&*it.resource, &*it.node, self.promotable.contains(&*it.resource));
        let is_end = matches!(verb, Verb::Stop | Verb::Demote);
        let index = self.decided_by(it).unwrap_or_else(|| {
            let [from, to] = if is_end { [node, ""] } else { ["", node] }.map(str::to_owned);
            self.cause_of(&Change { verb, resource: id.to_owned(), from, to, ..Change::default() })
        });
        self.affect(index, id);
        self.step(index, &text, false);
        match (verb, is_promotable) {
            (Verb::Start, false) | (Verb::Promote, _) => {
                if self.causes[index].incident.failure && !self.copies.is_known(id) {
                    self.admit(index, format!("where {id} ran before, and so its downtime"));
                }
                self.worked(node, began);
                self.copies.started(id, node, began, self.now);
            }
            (Verb::Start, true) => {
                self.worked(node, began);
                self.copies.missing(id, node, began, None);
            }
            (Verb::Migrate, false) => self.copies.found(id, node, began),
            (Verb::Stop | Verb::Demote, _) => {
                if verb == Verb::Demote || !is_promotable {
                    self.copies.presumed(id, node, self.now);
                }
                self.copies.end(id, node, End::certain(Some(began), self.now, Some(index)));
            }
            _ => {}
        }
        if verb == Verb::Start && self.context.remotes.contains(id) {
            self.joined(id);
        }
        let is_complete = |change: &Change| match change.verb {
            Verb::Recover | Verb::Restart | Verb::Move => {
                verb == if change.was_promoted { Verb::Promote } else { Verb::Start }
            }
            planned => planned == verb,
        };
        self.decided
            .get_mut(id)
            .into_iter()
            .for_each(|all| all.retain(|it| !is_complete(it.0) || it.0.nodes().1 != node));
    }

    /// The incident of the decision that an operation carries out.
    fn decided_by(&self, it: &Operation) -> Option<usize> {
        let mut all = self.decided.get(&*it.resource)?.iter();
        match &*it.action {
            "monitor" => None,
            "stop" | "demote" => {
                all.find(|(change, _)| change.verb < Verb::Start && change.nodes().0 == it.node)
            }
            _ => all.rfind(|(change, _)| change.nodes().1 == it.node),
        }
        .map(|it| it.1)
    }

    /// A failure during a recovery or a switchover is a step of it, and so is a promotion that the agent has refused. Any other
    /// begins an incident.
    fn failed(&mut self, it: &'r Operation, failure: &Failure, began: u64) -> usize {
        let (id, node, text) = (&*it.resource, &*it.node, words::failure(it, failure));
        let is_news = it.action == "monitor" && self.copies.is_sound(id, node);
        let is_refusal = failure.reason.starts_with(postgresql_types::REFUSED);
        let is_step = |index: usize| {
            it.action == "promote" && (is_refusal || self.copies.down_by(id, self.now) == Some(index))
        };
        let decided = self.decided_by(it);
        let recovery = decided.filter(|it| self.causes[*it].incident.failure || is_step(*it)).or_else(|| {
            self.find(|it| it.incident.failure && it.resources.contains(id)).filter(|_| !is_news)
        });
        // a resource that has never run may just lack its setup
        let is_unanswered = failure.is_inconclusive() && (!failure.is_of_setup() || is_news);
        // a fence agent fails or hangs when its device cannot be reached, which says nothing about this host
        let is_unanswered = is_unanswered && !self.context.fence_devices.contains(id);
        let known = recovery.or_else(|| self.sick_host(id, node, began).filter(|_| is_unanswered));
        known.into_iter().for_each(|index| self.step(index, &text, true));
        let index = known.unwrap_or_else(|| self.begin(Kind::Failure, &text, [id], Some(node)));
        if known.is_none() {
            self.causes[index].alarm = failure.alarm.as_ref().map(|it| self.context.mask.text(&it.1));
        }
        if let Some(plan) = decided.filter(|it| *it != index) {
            self.name_plan(index, plan, it, &text);
        }
        if recovery.is_none() && is_unanswered {
            self.note_unanswered(index, id, node);
        }
        let is_first = self.causes[index].resources.insert(id.to_owned()) || recovery.is_none();
        self.affect(index, id);
        self.decided.remove(id);
        if !is_unanswered || self.causes[index].unanswered.len() < 2 {
            self.advise(index, advice::of_failure(it, failure, is_first, self.context));
        }
        if it.action == "stop" {
            self.node(node).failed_stop = Some((id, index));
        }
        index
    }

    /// Lets the incident of a failed action and that of its decision name each other.
    fn name_plan(&mut self, index: usize, plan: usize, it: &Operation, text: &str) {
        let cause = &self.causes[plan].incident.cause;
        self.step(
            index,
            &format!("the {} of {} had followed from this: {cause}", it.action, it.resource),
            false,
        );
        self.step(plan, &format!("{text}, which is an incident of its own"), false);
        self.causes[plan].incident.may_interrupt |= matches!(&*it.action, "stop" | "demote" | "migrate_to");
    }

    /// The incident of another resource that gave no answer on this node, if that went on while this operation ran.
    fn sick_host(&self, id: &str, node: &str, began: u64) -> Option<usize> {
        self.find_earlier(|it| {
            it.nodes.contains(node)
                && it.unanswered.iter().any(|it| it != id)
                && (it.incident.open || began <= it.last_ms)
        })
    }

    fn note_unanswered(&mut self, index: usize, id: &str, node: &str) {
        let Cause { incident, unanswered, .. } = &mut self.causes[index];
        if !unanswered.insert(id.to_owned()) || unanswered.len() < 2 {
            return;
        }
        let text = std::mem::replace(&mut incident.cause, words::sick_host(node, unanswered));
        if unanswered.len() == 2 {
            incident
                .steps
                .insert(0, Step { time_ms: incident.time_ms, text, failure: true, ..Step::default() });
            incident.prevention = vec![advice::of_sick_host(node)];
        }
    }

    fn follow_failure(
        &mut self,
        it: &'r Operation,
        failure: &Failure,
        began: u64,
        earliest: u64,
        index: usize,
    ) {
        let (id, node, is_promotable) = (&*it.resource, &*it.node, self.promotable.contains(&*it.resource));
        let serving = if is_promotable { PROMOTED } else { RUNNING };
        match &*it.action {
            "monitor" if failure.exit_code == Some(serving) => self.copies.found(id, node, self.now),
            "monitor" if it.interval_ms == Some(0) => {}
            "monitor" => {
                if failure.was_promoted || !is_promotable {
                    self.copies.presumed(id, node, self.now);
                }
                let alarm = failure.alarm.as_ref().map(|it| it.0);
                let delay = self.now.saturating_sub(earliest);
                // without its beginning, it may have hung for any time
                let has_beginning = !failure.has_timed_out || began < earliest;
                let monitored = || self.last_check(it, began).filter(|_| has_beginning);
                let last_checked = alarm.map(|it| it.saturating_sub(delay)).or_else(monitored);
                let end = End {
                    last_checked,
                    ..End::certain(last_checked, alarm.unwrap_or(self.now), Some(index))
                };
                match failure.is_inconclusive() {
                    true => self.copies.doubt(id, node, End { down: None, ..end }),
                    false => self.copies.end(id, node, end),
                }
                self.causes[index].first_ms = self.causes[index].first_ms.min(last_checked.unwrap_or(began));
                if let Some(since) =
                    self.copies.monitoring.maintenance_before(id, node, began).filter(|_| alarm.is_none())
                {
                    let length = duration(self.now.saturating_sub(since));
                    self.admit(
                        index,
                        format!(
                            "when {id} failed: maintenance mode had turned its monitor off {length} earlier"
                        ),
                    );
                }
            }
            "stop" | "demote" => {
                self.copies.doubt(id, node, End::possible(Some(began), self.now, Some(index)))
            }
            "start" | "promote" => self.copies.missing(id, node, self.now, None),
            _ => {}
        }
    }

    /// When the monitor before this one found it running.
    fn last_check(&self, it: &Operation, began: u64) -> Option<u64> {
        let configured = || self.context.services.get(&it.resource)?.interval_ms;
        let interval = it.interval_ms.filter(|it| *it > 0).or_else(configured)?;
        Some(self.copies.monitoring.last_check(&it.resource, &it.node, began, interval))
    }

    pub(super) fn second_copy(&mut self, id: &'r str, nodes: &[String]) {
        // a fence device is only monitored where it runs
        if self.context.fence_devices.contains(id) {
            return;
        }
        // Pacemaker counts a resource as active on both nodes of a migration that has failed or was interrupted
        let is_planned =
            self.decided.get(id).is_some_and(|all| all.iter().any(|it| it.0.verb == Verb::Migrate));
        if self.context.is_pacemaker && nodes.len() <= 2 && (is_planned || self.half_migrated.contains(id)) {
            return;
        }
        let same = self.doubled.get(id).copied();
        if same.is_none_or(|it| !self.recent.contains(&it) && self.causes[it].incident.plan.is_some()) {
            let index = self.begin(Kind::SecondCopy, &words::second_copy(id, nodes), [id], None);
            let places = self.copies.places(id).into_iter().map(str::to_owned);
            self.causes[index].nodes.extend(places.chain(nodes.iter().cloned()));
            self.advise(index, [advice::of_second_copy(id)]);
            self.decided.remove(id);
            self.doubled.insert(id, index);
        }
    }
}
