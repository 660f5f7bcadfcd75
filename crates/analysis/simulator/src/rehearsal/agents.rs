//! How long the simulated agents take, and where they fail.

use std::collections::BTreeMap;

use scheduler::model::Model;

use super::service::OnFail;
use super::{Base, SLICE};
use crate::world::{AgentRules, Habit, World};

/// Milliseconds of a monitor or notification that was not measured.
const QUICK: u64 = SLICE;

/// `measured`: milliseconds by `RESOURCE:ACTION`.
pub(super) fn configure(world: &mut World, base: &Base, model: &Model<'_>, measured: BTreeMap<String, u64>) {
    let rules = &mut world.agents;
    rules.durations = measured;
    // the status has only the last operation of a resource on each node, which is rarely a stop
    for id in model.resources.values().filter(|it| it.is_primitive()).map(|it| &it.configured_id) {
        let start = rules.fixed_duration(id, "start", "");
        let quick = Some(start.map_or(QUICK, |start| start.min(QUICK)));
        for (action, time) in [("stop", start), ("monitor", quick), ("notify", quick)] {
            if let Some(time) = time {
                rules.durations.entry(format!("{id}:{action}")).or_insert(time);
            }
        }
    }
    for (id, device) in &world.wiring.devices {
        let time = base.conditions.fence_time.unwrap_or(device.usual_time()) + device.agent_delay();
        rules.durations.extend(["off", "reboot"].map(|action| (format!("{id}:{action}"), time)));
        rules.durations.insert(format!("{id}:status"), QUICK);
    }
    for (id, part) in &base.catalog.parts {
        if part.monitor().is_some_and(|it| it.on_fail == OnFail::Demote) {
            rules.habits.insert(format!("{id}:demote"), Habit::Verifies);
        }
    }
    repeat_hard_errors(rules, model);
}

/// A resource does not start where its agent has reported bad parameters, missing permissions or missing software.
fn repeat_hard_errors(rules: &mut AgentRules, model: &Model<'_>) {
    for node in &model.cib.status.nodes {
        for history in &node.history {
            let has_run_since = |call| {
                history
                    .entries
                    .iter()
                    .any(|it| it.interval > 0 && it.call_id > call && matches!(it.rc_code, Some(0 | 8)))
            };
            let current = history.entries.iter().filter(|it| !has_run_since(it.call_id));
            if let Some(code) = current.filter_map(|it| it.rc_code).find(|code| matches!(code, 2 | 4..=6)) {
                let host = node.uname.as_deref().unwrap_or(&node.id);
                rules.codes.insert(format!("{}:start:{host}", history.id), code as i32);
            }
        }
    }
}
