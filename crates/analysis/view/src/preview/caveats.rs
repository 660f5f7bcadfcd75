//! Consequences that are in no plan, and what a preview cannot know.

use std::collections::{BTreeMap, BTreeSet};

use cib::iso8601::Clock;
use scheduler::model::{Model, Resource};

use super::course::Course;
use super::fencing::Fencer;
use super::text::list;
use super::{Task, duration};

pub const NO_WATCHDOG: &str = "stonith-watchdog-timeout is set, but the nodes have no watchdog: each of them leaves the \
                               cluster. Run 'pcs stonith sbd enable' first";

/// So many names are listed.
const NAMES: usize = 5;

/// The cluster before and after a change.
pub(super) struct Comparison<'a, 'cib> {
    pub before: &'a Model<'cib>,
    pub after: &'a Model<'cib>,
    pub course: &'a Course,
    pub now: Clock,
}

impl Comparison<'_, '_> {
    /// The nodes that refuse to work with the new configuration (rule 4.59.3).
    pub fn refusing(&self) -> Vec<String> {
        let lacks_watchdog =
            |it: &Model<'_>| it.options.fencing_watchdog_timeout > 0 && !it.options.have_watchdog;
        if lacks_watchdog(self.after) && !lacks_watchdog(self.before) {
            self.fencer(self.after).members
        } else {
            Vec::new()
        }
    }

    pub fn warnings(&self) -> Vec<String> {
        let mut all =
            Vec::from_iter(self.course.warnings.iter().chain(&self.course.failed_fencings).cloned());
        if self.course.quorum.is_lost() {
            let resets = self.after.options.fencing_watchdog_timeout != 0;
            all.push(format!(
                "the remaining nodes lose quorum{}",
                if resets { ", and their watchdogs reset them" } else { "" }
            ));
        }
        if !self.refusing().is_empty() {
            all.push(NO_WATCHDOG.to_owned());
        }
        let (before, after) = (self.fencer(self.before), self.fencer(self.after));
        let can_fence = |it: &Fencer, node: &str| it.ways(node, &before.members).is_ok();
        let exposed = before.members.iter().filter(|it| can_fence(&before, it) && !can_fence(&after, it));
        if let Some(nodes) = names(exposed.map(String::as_str)).filter(|_| self.after.options.fencing_enabled)
        {
            all.push(format!("{nodes} can no longer be fenced, so no service would fail over from there"));
        }
        all
    }

    pub fn unknowns(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.course.unknowns.iter().cloned());
        if self.course.quorum.is_uncertain() {
            let assumed = if self.course.quorum.is_lost() { "lost" } else { "kept" };
            all.push(format!(
                "quorum depends on settings in corosync.conf; this preview assumes that it is {assumed}"
            ));
        }
        for it in &self.course.fencings {
            let (node, devices) = (&it.node, list(&it.devices));
            if it.is_unverified {
                all.push(format!(
                    "whether {devices} can fence {node}: it has no pcmk_host_list or pcmk_host_map"
                ));
            }
            all.push(format!(
                "how long {devices} needs; the estimates assume {}",
                duration(it.time.measured - it.delay)
            ));
            if it.operation == "reboot" {
                all.push(format!("what happens when {node} comes back"));
            }
        }
        all.extend(self.of_resources());
        all
    }

    fn of_resources(&self) -> impl Iterator<Item = String> {
        let (before, after) = (primitives(self.before), primitives(self.after));
        let starts = self.course.steps.iter().filter(|it| it.task == Task::Start);
        let starts: BTreeSet<&str> = starts.filter_map(|it| it.resource.as_deref()).collect();
        let started = || after.iter().filter(|(id, _)| starts.contains(*id));
        let new = started().filter(|(id, it)| before.get(*id).is_none_or(|old| old.agent() != it.agent()));
        let promotable = started().filter(|(_, it)| {
            it.parent.is_some_and(|it| self.after.resources[self.after.top_of(it)].promotable)
        });
        let was_unmonitored = unmonitored(self.before);
        let resumed = &was_unmonitored - &unmonitored(self.after);
        let resumed = names(resumed.into_iter().filter(|id| after.contains_key(id)));
        let offline = self.after.nodes.values().filter(|it| !it.online && !it.is_guest()).map(|it| &*it.name);
        let offline = names(offline).filter(|_| resumed.is_some() && self.after.options.interlock_enforced);
        let promoted = self
            .course
            .steps
            .iter()
            .filter(|it| it.task == Task::Promote)
            .filter_map(|it| it.resource.as_deref());
        let all = [
            names(BTreeSet::from_iter(promoted).into_iter())
                .map(|it| format!("how long {it} itself needs to catch up and to accept clients; the estimates count only its agent")),
            names(new.map(|(id, _)| *id))
                .map(|it| format!("whether {it} can start: {}", super::UNCONFIRMED_AGENT)),
            names(promotable.map(|(id, _)| *id))
                .map(|it| format!("which promotion scores the agent of {it} sets after the start; a promotion may follow")),
            resumed.map(|it| format!("the state of {it} after maintenance; what has failed meanwhile will be recovered")),
            offline.map(|it| format!("whether something still runs on {it}; if it may, the interlock delays its start elsewhere")),
        ];
        all.into_iter().flatten()
    }

    fn fencer(&self, model: &Model<'_>) -> Fencer {
        Fencer::of(model, self.now, &self.course.equipment)
    }
}

fn primitives<'m>(model: &'m Model<'_>) -> BTreeMap<&'m str, &'m Resource> {
    let configured = model.resources.values().filter(|it| it.is_primitive() && !it.removed);
    configured.map(|it| (&*it.configured_id, it)).collect()
}

fn unmonitored<'m>(model: &'m Model<'_>) -> BTreeSet<&'m str> {
    let services = model.resources.values().filter(|it| it.is_primitive() && !it.is_fence_device);
    let found = services
        .filter(|it| it.maintenance || it.active_on.iter().any(|node| model.nodes[*node].maintenance));
    found.map(|it| &*it.configured_id).collect()
}

/// `None` if there are none.
fn names<'a>(mut all: impl Iterator<Item = &'a str>) -> Option<String> {
    let mut shown: Vec<String> = all.by_ref().take(NAMES).map(str::to_owned).collect();
    shown.extend(Some(all.count()).filter(|more| *more > 0).map(|more| format!("{more} more")));
    (!shown.is_empty()).then(|| list(&shown))
}
