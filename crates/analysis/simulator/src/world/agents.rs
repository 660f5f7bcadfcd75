//! Agents of services and fence devices, and what they do to hosts.

use std::collections::{BTreeMap, BTreeSet};

use cluster::fencing::power::is_power_agent;
use cluster::{
    AgentMetadata, AgentName, AgentRun, ExecutionStatus, ExitCode, FenceRun, Input, NodeId, Op, OperationId,
    OperationResult,
};

use super::World;
use super::quirk::{FOR_EVER, Quirk};
use super::writes::Writes;
use crate::invariants;

/// The agent of a simulated storage switch: it has no reboot, its `on` is automatic, and hosts keep their power.
const STORAGE_SWITCH: &str = "fence_simulated_fabric";

/// A resource agent that reloads its parameter `soft`, and needs a restart for `hard`.
const RELOADABLE: &str = "Reloadable";

/// The actions on which a service depends.
const ACTIONS: [&str; 7] = ["start", "stop", "monitor", "promote", "demote", "migrate_to", "migrate_from"];

/// Of an action, in milliseconds.
const DEFAULT_TIMEOUT: u64 = 20_000;

/// An agent that runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Process {
    pub id: OperationId,
    /// Of which start of the daemon it is a child.
    pub run: u32,
    pub resource: String,
    pub action: String,
    pub ends_at: u64,
    pub timed_out: bool,
    pub timeout_at: u64,
    pub code: i32,
    pub fence: Option<FenceRun>,
    /// Of a migration.
    pub target: Option<String>,
    pub began: u64,
    /// The key of its record, if it runs below a shim.
    pub record: Option<String>,
}

impl Process {
    /// Whether it acts on a host.
    pub fn is_fencing(&self) -> bool {
        self.fence.as_ref().is_some_and(|run| run.target.is_some())
    }
}

/// How an agent carries out one action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Habit {
    /// The action takes effect and reports an error. A migration leaves a copy on both hosts.
    FailsHalfway,
    /// It reports "not running" if the service is dead.
    Verifies,
    /// A migration also reaches a target that has rebooted in the meantime.
    Retries,
}

impl Habit {
    /// The exit code that replaces the usual one.
    pub(crate) fn code(self, is_active: bool) -> Option<i32> {
        match self {
            Habit::FailsHalfway => Some(1),
            Habit::Verifies if !is_active => Some(7),
            _ => None,
        }
    }
}

/// The rule for an action on a host, else for all hosts. A rule for a clone's primitive covers its numbered instances.
fn rule<T: Copy>(rules: &BTreeMap<String, T>, resource: &str, action: &str, host: &str) -> Option<T> {
    if rules.is_empty() {
        return None;
    }
    let of = |id: &str| {
        rules.get(&format!("{id}:{action}:{host}")).or_else(|| rules.get(&format!("{id}:{action}")))
    };
    of(resource).or_else(|| of(cib::base_name(resource))).copied()
}

/// How agents behave.
#[derive(Clone, Debug, Default)]
pub struct AgentRules {
    /// Shortest and longest ordinary duration, in milliseconds.
    pub shortest: u64,
    pub longest: u64,
    /// Chance of a hanging agent, in percent.
    pub hangs: u64,
    /// Chance of a failing start or stop, in percent.
    pub fails: u64,
    /// Chance of a failing fence agent, in percent.
    pub fence_fails: u64,
    /// Fence agents say that they did their work, and did not.
    pub fence_lies: bool,
    /// Milliseconds that a fence agent takes to say that it did its work.
    pub fence_lag: u64,
    /// Devices that switch one power supply each: a host is off when all of them are. Every other device switches the
    /// whole host.
    pub supplies: BTreeSet<String>,
    /// Fixed durations by `resource:action` or `resource:action:node`, in milliseconds.
    pub durations: BTreeMap<String, u64>,
    /// A resource agent that would take too long finishes just in time.
    pub never_time_out: bool,
    /// Fixed exit codes by `resource:action` or `resource:action:node`.
    pub codes: BTreeMap<String, i32>,
    /// With the same keys as `codes`.
    pub habits: BTreeMap<String, Habit>,
    pub quirks: BTreeMap<NodeId, Quirk>,
    pub writes: Writes,
}

impl AgentRules {
    fn quirk(&self, host: NodeId) -> Quirk {
        self.quirks.get(&host).copied().unwrap_or_default()
    }

    pub(crate) fn fixed_code(&self, resource: &str, action: &str, host: &str) -> Option<i32> {
        rule(&self.codes, resource, action, host)
    }

    pub(crate) fn fixed_duration(&self, resource: &str, action: &str, host: &str) -> Option<u64> {
        rule(&self.durations, resource, action, host)
    }

    pub(crate) fn limit(&self, duration: u64, timeout: u64) -> u64 {
        if self.never_time_out { duration.min(timeout.saturating_sub(1)) } else { duration }
    }

    pub(crate) fn habit(&self, resource: &str, action: &str, host: &str) -> Option<Habit> {
        rule(&self.habits, resource, action, host)
    }

    /// Whether some action of the resource may fail on this host. `timeout`: in milliseconds, if it is known.
    pub(crate) fn is_broken(&self, id: NodeId, host: &str, resource: &str, timeout: Option<u64>) -> bool {
        let fails = |action: &&str| {
            self.fixed_code(resource, action, host).is_some()
                || self.habit(resource, action, host) == Some(Habit::FailsHalfway)
                || self.fixed_duration(resource, action, host) > timeout.or(Some(DEFAULT_TIMEOUT))
        };
        self.hangs > 0 || self.fails > 0 || self.quirk(id) != Quirk::None || ACTIONS.iter().any(fails)
    }
}

impl World {
    pub(super) fn duration(&mut self, host: NodeId, resource: &str, action: &str) -> u64 {
        if let Some(duration) = self.agents.quirk(host).duration(action) {
            return duration;
        }
        if let Some(fixed) = self.agents.fixed_duration(resource, action, &self.hosts[&host].name) {
            return fixed;
        }
        if self.agents.hangs > 0 && self.random.chance(self.agents.hangs) {
            return FOR_EVER;
        }
        self.ordinary_duration()
    }

    /// How long an agent takes of which nothing else is said.
    pub(crate) fn ordinary_duration(&mut self) -> u64 {
        let shortest = self.agents.shortest.max(1);
        self.random.between(shortest, self.agents.longest.max(shortest))
    }

    /// An agent begins on a host of any kind, and will take so many milliseconds.
    pub(crate) fn begin_agent(&mut self, host: &str, run: &AgentRun, duration: u64) {
        invariants::causes::before_agent(self, host, run);
        invariants::transitions::before_agent(self, host, run);
        if let Some(calls) = &mut self.calls {
            calls.push((self.time, host.to_owned(), run.clone()));
        }
        self.write_attributes(host, run, duration.min(run.timeout));
    }

    pub(super) fn run_agent(&mut self, id: NodeId, operation: AgentRun) {
        self.follow_run(&self.hosts[&id].name.clone(), &operation);
        let duration = self.duration(id, &operation.resource, operation.action.as_str());
        let duration = self.agents.limit(duration, operation.timeout);
        self.begin_agent(&self.hosts[&id].name.clone(), &operation, duration);
        let name = self.hosts.get(&id).map_or("", |host| &host.name);
        let fixed = self.agents.fixed_code(&operation.resource, operation.action.as_str(), name);
        let may_fail = matches!(operation.action.as_str(), "start" | "stop" | "migrate_to" | "migrate_from");
        let fails = may_fail && self.agents.fails > 0 && self.random.chance(self.agents.fails);
        let fails = fails || operation.action == Op::Stop && self.agents.quirk(id) == Quirk::StopsFail;
        let code = fixed.unwrap_or(i32::from(fails));
        if operation.action == Op::Start {
            self.started += 1;
        }
        let is_instance = operation.parameters.contains_key("CRM_meta_clone");
        let most =
            operation.parameters.get("CRM_meta_promoted_max").and_then(|text| text.parse::<u32>().ok());
        if operation.action != Op::Promote || most.is_none_or(|most| most <= 1) {
            invariants::before_action(self, id, operation.action.as_str(), &operation.resource, is_instance);
        }
        let time = self.time;
        let Some(host) = self.hosts.get_mut(&id) else { return };
        let timeout_at = time + operation.timeout;
        operation.job.iter().for_each(|job| host.records.begin(job, time));
        host.processes.push(Process {
            id: operation.id,
            run: host.runs,
            resource: operation.resource,
            action: operation.action.to_string(),
            ends_at: (time + duration).min(timeout_at),
            timed_out: duration > operation.timeout,
            timeout_at,
            code,
            fence: None,
            target: operation.parameters.get("CRM_meta_migrate_target").cloned(),
            began: time,
            record: operation.job.map(|job| job.transition_key.clone()),
        });
    }

    pub(super) fn run_fence_agent(&mut self, id: NodeId, run: FenceRun) {
        let connects = self.connect_fence_agent(id, &run);
        let duration = if connects { self.duration(id, &run.device, &run.action) } else { FOR_EVER };
        let target = run.target.is_some();
        let uses_network = !matches!(&*run.agent, "fence_kdump" | "fence_sbd");
        let fails = target && self.agents.fence_fails > 0 && self.random.chance(self.agents.fence_fails);
        let fails = fails || self.sbd.is_unusable(&run.agent, id);
        let duration =
            duration.max(self.sbd.message_wait(&run.agent).filter(|_| target && !fails).unwrap_or(0));
        let fixed = self.agents.codes.get(&format!("{}:{}", run.device, run.action)).copied();
        let time = self.time;
        let Some(host) = self.hosts.get(&id) else { return };
        let timeout_at = time + run.timeout;
        let mut process = Process {
            id: run.id,
            run: host.runs,
            resource: run.device.clone(),
            action: run.action.clone(),
            ends_at: (time + duration).min(timeout_at),
            timed_out: duration > run.timeout,
            timeout_at,
            code: fixed.unwrap_or(i32::from(fails)),
            fence: Some(run),
            target: None,
            began: time,
            record: None,
        };
        if uses_network {
            self.reach_fence_network(id, &mut process, duration);
        }
        self.hosts.entry(id).and_modify(|host| host.processes.push(process));
    }

    pub(super) fn cancel(&mut self, id: NodeId, operation: OperationId) {
        let Some(host) = self.hosts.get_mut(&id) else { return };
        let Some(at) = host.processes.iter().position(|process| process.id == operation) else { return };
        host.processes.remove(at);
        let result = OperationResult::plain(operation, ExecutionStatus::Cancelled, ExitCode::ERROR, "");
        self.later(id, 1, Input::OperationDone(result));
    }

    pub(super) fn end_process(&mut self, id: NodeId, process: Process) {
        if let Some(run) = process.fence.clone() {
            self.end_fence_agent(id, &process, &run);
            return;
        }
        let completes = !process.timed_out || self.random.chance(50);
        let Some(host) = self.hosts.get_mut(&id) else { return };
        let is_active = host.active.contains(&process.resource);
        let habit = self.agents.habit(&process.resource, process.action.as_str(), &host.name);
        let mut code = process.code;
        match process.action.as_str() {
            "start" if self.agents.quirk(id) == Quirk::StartsLie => {
                host.ended_by_itself.insert(process.resource.clone());
            }
            "start" if completes && code == 0 && !is_active => {
                host.ended_by_itself.remove(&process.resource);
                host.active.push(process.resource.clone());
            }
            "stop" if completes && code == 0 => {
                host.ended_by_itself.remove(&process.resource);
                host.active.retain(|one| *one != process.resource);
                host.promoted.retain(|one| *one != process.resource);
            }
            "promote" if completes && code == 0 && is_active => host.promoted.push(process.resource.clone()),
            "demote" if completes && code == 0 => host.promoted.retain(|one| *one != process.resource),
            "migrate_to" if completes && code == 0 => code = i32::from(!self.migrate(id, &process)),
            "migrate_from" if !is_active => code = 1,
            "monitor" if code == 0 && !is_active => code = 7,
            "monitor" if code == 0 && host.promoted.contains(&process.resource) => code = 8,
            _ => {}
        }
        let code = habit.and_then(|habit| habit.code(is_active)).unwrap_or(code);
        self.report(id, &process, code, String::new());
    }

    /// The service goes over to the target, if it runs.
    fn migrate(&mut self, source: NodeId, process: &Process) -> bool {
        let resource = &process.resource;
        let runs = self.hosts.get(&source).is_some_and(|host| host.active.contains(resource));
        let target = process.target.as_deref().unwrap_or_default();
        if !runs || !self.send(resource, &self.hosts[&source].name.clone(), target, process.began) {
            return false;
        }
        self.hosts.get_mut(&source).into_iter().for_each(|host| host.active.retain(|one| one != resource));
        true
    }

    /// A service arrives on a host of any kind, if that has had power since the migration began.
    pub(super) fn receive(&mut self, target: &str, resource: &str, began: u64) -> bool {
        let (powered, off_at, active) = match self.hosts.values_mut().find(|host| host.name == target) {
            Some(host) => (host.powered, host.off_at, &mut host.active),
            None => match self.remotes.get_mut(target) {
                Some(host) => (host.powered, host.off_at, &mut host.active),
                None => return false,
            },
        };
        if !powered || off_at.is_some_and(|at| at >= began) {
            return false;
        }
        active.push(resource.to_owned());
        if let Some(host) = self.hosts.values_mut().find(|host| host.name == target) {
            host.ended_by_itself.remove(resource);
        }
        true
    }

    pub(super) fn end_fence_agent(&mut self, id: NodeId, process: &Process, run: &FenceRun) {
        if self.use_power_switch(id, process, run) {
            return;
        }
        let mut stdout = String::new();
        if run.action == "list" {
            stdout = self.hosts.values().map(|host| host.name.clone() + "\n").collect();
        }
        if let (Some(target), false, 0) = (&run.target, process.timed_out, process.code) {
            if self.agents.fence_lies {
                let survivor = matches!(&*run.action, "off" | "reboot").then(|| target.clone());
                self.falsely_cut_off.extend(survivor.clone().filter(|_| run.agent == STORAGE_SWITCH));
                self.falsely_fenced.extend(survivor);
            } else if run.agent == STORAGE_SWITCH {
                self.ports_switched.push((target.clone(), format!("{} {}", run.device, run.action)));
            } else if matches!(&*run.action, "off" | "reboot") && self.has_fired_back(target, id) {
                for name in [target.clone(), self.hosts[&id].name.clone()] {
                    self.switch(id, &run.device, "off", &name);
                }
            } else if !self.sbd.has_missed(&run.agent, self.id(target), process.began) {
                self.switch(id, &run.device, &run.action, target);
            }
        }
        self.report(id, process, process.code, stdout);
    }

    /// What a fence device does to a host when `by` uses it.
    pub fn switch(&mut self, by: NodeId, device: &str, action: &str, target: &str) {
        if self.switch_remote(action, target) {
            return;
        }
        let id = self.id(target);
        let reboot_after = self.reboot_after.map(|wait| self.time + wait);
        if !self.agents.supplies.contains(device) {
            if matches!(action, "off" | "reboot") {
                self.power_off(target);
                self.return_host(id, reboot_after.filter(|_| action == "reboot"));
            }
            return;
        }
        self.note(target, &format!("supply {device}: {action}"));
        let Some(host) = self.hosts.get_mut(&id) else { return };
        let is_apart = |other: &NodeId| self.bus.part(*other) != self.bus.part(by);
        match action {
            "off" => {
                host.supplies_off.insert(device.to_owned(), by);
                if host.supplies_off.keys().eq(&self.agents.supplies) {
                    self.power_off(target);
                    self.return_host(id, None);
                }
            }
            // two partitions that cannot take turns defeat any cluster manager (docs/fencing/fence-devices.md), so that does not happen here
            "on" if host.powered && host.supplies_off.get(device).is_some_and(is_apart) => {}
            "on" if host.supplies_off.remove(device).is_some()
                && !host.powered
                && host.returns_at.is_none() =>
            {
                self.return_host(id, reboot_after);
            }
            _ => {}
        }
    }

    /// Tells the daemon that started the process, or the one that found it, how it ended.
    pub(super) fn report(&mut self, id: NodeId, process: &Process, code: i32, stdout: String) {
        let code = self.agents.quirk(id).code(&process.action, code);
        let (status, code, reason) = if process.timed_out {
            (ExecutionStatus::TimedOut, 1, "Resource agent did not complete in time")
        } else {
            (ExecutionStatus::Done, code, if matches!(code, 0 | 7 | 8) { "" } else { "simulated" })
        };
        let executed = self.time - process.began;
        let mut result = OperationResult {
            stdout,
            executed,
            ..OperationResult::plain(process.id, status, ExitCode(code), reason)
        };
        if let Some(planted) = self.planted {
            planted.misread(&process.action, process.is_fencing(), &mut result);
        }
        if let Some((host, key)) = self.hosts.get_mut(&id).zip(process.record.as_ref()) {
            host.records.finish(key, &result, self.time);
        }
        let current = self.hosts.get(&id).is_some_and(|host| host.runs == process.run && host.node.is_some());
        if current {
            match process.fence.as_ref().map(|run| run.target.is_some()) {
                Some(true) if self.agents.fence_lag > 0 => {
                    let at = self.time + self.agents.fence_lag;
                    if let Some(host) = self.hosts.get_mut(&id) {
                        host.inbox.push((at, process.run, Input::FenceDone(result)));
                    }
                }
                Some(_) => self.step(id, Input::FenceDone(result)),
                None => self.step(id, Input::OperationDone(result)),
            }
        }
    }

    /// Makes a resource fail silently on a host.
    pub fn break_resource(&mut self, name: &str, resource: &str) {
        let id = self.id(name);
        if let Some(host) = self.hosts.get_mut(&id) {
            if host.active.iter().any(|one| one == resource) {
                host.ended_by_itself.insert(resource.to_owned());
            }
            host.active.retain(|one| one != resource);
            host.promoted.retain(|one| one != resource);
        }
        self.note(name, &format!("{resource} breaks"));
    }

    /// Makes all resources of a host fail silently.
    pub fn break_all(&mut self, name: &str) {
        let id = self.id(name);
        if let Some(host) = self.hosts.get_mut(&id) {
            host.lose_all();
        }
        self.note(name, "everything breaks");
    }
}

/// What every simulated agent says of itself. Only a pair needs `status` to be offered (rule 4.54.5).
pub(super) fn metadata(agent: &AgentName, is_pair: bool) -> AgentMetadata {
    let action = |name: &str| cluster::AgentAction {
        name: name.to_owned(),
        automatic: name == "on" && agent.agent_type == STORAGE_SWITCH,
        ..Default::default()
    };
    let fencing = agent.class == "stonith";
    let names: &[&str] = match (fencing, agent.agent_type.as_str()) {
        // a device that knows by itself whom it fences
        (true, "fence_list") => &["on", "off", "reboot", "list", "status", "monitor", "metadata"],
        (true, STORAGE_SWITCH) => &["on", "off", "monitor", "metadata"],
        (true, name) if is_pair && is_power_agent(name) => {
            &["on", "off", "reboot", "status", "monitor", "metadata"]
        }
        (true, _) => &["on", "off", "reboot", "monitor", "metadata"],
        (false, RELOADABLE) => &["start", "stop", "monitor", "reload-agent"],
        (false, _) => &["start", "stop", "monitor"],
    };
    let reloads = agent.agent_type == RELOADABLE;
    let parameter = |name: &str| cluster::AgentParameter {
        name: name.to_owned(),
        reloadable: name == "soft",
        ..Default::default()
    };
    AgentMetadata {
        ocf_version: Some(if reloads { "1.1" } else { "1.0" }.to_owned()),
        actions: names.iter().map(|name| action(name)).collect(),
        parameters: if reloads { vec![parameter("soft"), parameter("hard")] } else { Vec::new() },
    }
}
