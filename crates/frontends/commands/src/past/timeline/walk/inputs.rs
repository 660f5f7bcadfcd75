//! What a scheduler input adds to the timeline: its differences from the previous one, and its plan.

use std::collections::BTreeSet;

use cib::difference::{Difference, What};
use view::incidents::{Fields, decisions, event};

use super::{Moment, Walk};
use crate::past::inputs::Snapshot;

/// The cluster sets these itself.
const OWN_OPTIONS: [&str; 5] =
    ["dc-version", "cluster-infrastructure", "have-watchdog", "cluster-name", "last-lrm-refresh"];

impl<'w> Walk<'w> {
    pub(super) fn input(&mut self, moment: &'w Moment<'w>, next: Option<&Moment<'_>>) {
        let (now, snapshot) = (moment.time_ms, moment.snapshot);
        self.confirm_fenced(now);
        self.settle_before(now);
        if !snapshot.is_quorate {
            self.quorum_lost_at = now;
        }
        self.note_nodes(now, snapshot);
        self.note_attributes(now, snapshot);
        self.note_configuration(now, snapshot);
        // what Pacemaker has logged is what it did, also where our scheduler would decide otherwise
        let logged = std::mem::take(&mut self.plan_lines);
        let with_reason = |line: &String| {
            snapshot
                .plan
                .iter()
                .find(|it| decisions::subject(it) == decisions::subject(line))
                .unwrap_or(line)
                .clone()
        };
        let lines =
            if logged.is_empty() { snapshot.plan.clone() } else { logged.iter().map(with_reason).collect() };
        if let Some(input) = &snapshot.input {
            self.plan(now, &lines, &input.name);
            self.is_in_logged_plan = moment.is_logged;
        }
        if snapshot.plan.is_empty() && !moment.is_logged {
            self.settle(now);
        }
        if snapshot.input.is_some() && !moment.is_logged {
            self.note_fencing(now, snapshot, next);
        }
        self.previous = Some(moment);
    }

    fn note_nodes(&mut self, now: u64, snapshot: &Snapshot) {
        for (node, state) in &snapshot.nodes {
            let before = self.previous.and_then(|it| it.snapshot.nodes.get(node));
            let is_lost = !state.is_online && (state.is_unclean || state.is_expected && !state.is_leaving);
            match before.map(|it| it.is_online) {
                None if is_lost && snapshot.input.is_some() => self.set_member(now, node, false),
                None => _ = self.members.entry(node.clone()).or_insert(state.is_online),
                Some(true)
                    if state.is_online
                        && !state.is_leaving
                        && before.is_some_and(|it| it.is_leaving)
                        && self.leaving.contains(node) =>
                {
                    self.set_member(now, node, false);
                    self.set_member(now, node, true);
                }
                // without a log, only this shows that a fenced node is back
                Some(true)
                    if state.is_online && !state.is_unclean && before.is_some_and(|it| it.is_unclean) =>
                {
                    self.set_member(now, node, true)
                }
                Some(was_online) if was_online == state.is_online => {}
                Some(_) => {
                    if !state.is_online && !is_lost && !before.is_some_and(|it| it.is_unclean) {
                        self.leave(now, node, "was shut down or fenced");
                    }
                    self.set_member(now, node, state.is_online);
                }
            }
            if state.is_online && state.is_leaving {
                self.leave(now, node, "is shutting down");
            }
        }
    }

    fn note_attributes(&mut self, now: u64, snapshot: &Snapshot) {
        let Some(before) =
            self.previous.map(|it| it.snapshot).filter(|it| it.attributes != snapshot.attributes)
        else {
            return;
        };
        for key in BTreeSet::from_iter(before.attributes.keys().chain(snapshot.attributes.keys())) {
            let [old, new] = [before, snapshot].map(|it| it.attributes.get(key).map_or("", String::as_str));
            if old != new
                && [before, snapshot].iter().all(|it| it.nodes.get(&key.0).is_some_and(|it| it.is_online))
            {
                self.set_attribute(now, &key.0, &key.1, old, new);
            }
        }
    }

    fn note_configuration(&mut self, now: u64, snapshot: &Snapshot) {
        let (logged, [user, program, origin]) = (self.change.take(), &snapshot.author);
        let differences = match self.previous.map(|it| it.snapshot) {
            Some(before) if before.configuration == snapshot.configuration => return,
            Some(before) => self.differences(before, snapshot),
            None if snapshot.rank.1.num_updates == 0 && snapshot.input.is_some() && program != "crmd" => None,
            None => return,
        };
        if differences.as_ref().is_some_and(Vec::is_empty) {
            return;
        }
        let differences = differences.unwrap_or_default().join("\n");
        let fields = [
            ("configuration", "true"),
            ("differences", &*differences),
            ("user", user),
            ("program", program),
            ("origin", origin),
        ];
        let change =
            event(now, "cib_changed", &format!("the configuration was changed with {program}"), &fields);
        match logged.map(|it| &mut self.out[it]) {
            Some(known) if known.field("program") == program => known.fields.extend(change.fields),
            Some(known) => _ = known.fields.insert("differences".to_owned(), differences),
            None => self.push(change),
        }
    }

    fn differences(&mut self, before: &Snapshot, after: &Snapshot) -> Option<Vec<String>> {
        let compare = || {
            let (old, new) = (before.input.as_ref()?.read().ok()?, after.input.as_ref()?.read().ok()?);
            Some(cib::difference::differences(&old, &new))
        };
        let all =
            self.differences.get(&(before.configuration, after.configuration)).cloned().or_else(compare)?;
        let text = |it: &Difference| match &it.what {
            What::Setting { name, .. } if OWN_OPTIONS.contains(&&**name) => None,
            What::Setting { name, .. } if self.mask.is_secret(name) => {
                Some(format!("{}: {name} changed", it.id))
            }
            _ => Some(it.to_string()),
        };
        Some(all.iter().filter_map(text).collect())
    }

    /// Without the log, only the next input shows how a fencing went.
    fn note_fencing(&mut self, now: u64, snapshot: &Snapshot, next: Option<&Moment<'_>>) {
        for node in snapshot.plan.iter().filter_map(|it| it.strip_prefix("fence ")?.split(' ').next()) {
            let fields = [
                ("id", node),
                ("target", node),
                ("action", "off"),
                ("client", cluster_types::fencing::DC_CLIENT),
                ("user", "the cluster"),
            ];
            match self.to_fence.get(node) {
                // a plan may be replaced before it has begun
                Some(since) if since + 1500 <= now => {
                    let fields = [&fields[..], &[("failed", "true")]].concat();
                    self.push(event(
                        now,
                        "fence_done",
                        &format!("fencing of {node} has not succeeded"),
                        &fields,
                    ));
                }
                Some(_) => {}
                None => {
                    self.to_fence.insert(node.to_owned(), now);
                    self.push(event(
                        now,
                        "fence_started",
                        &format!("fencing of {node} was planned"),
                        &fields,
                    ));
                }
            }
        }
        let is_fenced = |node: &&String| {
            next.is_some_and(|it| it.snapshot.nodes.get(*node).is_none_or(|it| !it.is_unclean))
        };
        self.fenced = self.to_fence.keys().filter(is_fenced).cloned().collect();
    }
}
