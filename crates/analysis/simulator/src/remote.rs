//! Simulated remote hosts and guests: the production daemon's state machine, with services, power and a network.

mod network;

use cluster::remote::server::{Effect, Server};
use cluster::remote::{LinkEnd, LinkEvent, LinkId, LinkOrder, Proxy};
use cluster::{AgentRun, ExecutionStatus, ExitCode, Leftover, Now, Op, OperationId, OperationResult};

use crate::world::{AgentRules, World};
use network::Network;

/// A host that runs services for the cluster.
#[derive(Clone, Debug, Default)]
pub struct RemoteHost {
    pub powered: bool,
    /// When it lost its power last.
    pub(crate) off_at: Option<u64>,
    /// Nothing gets to it, and nothing from it.
    pub cut: bool,
    /// Milliseconds that packets take more, in each direction.
    pub delay: u64,
    pub has_wrong_key: bool,
    /// Resources that are really active here.
    pub active: Vec<String>,
    pub promoted: Vec<String>,
    /// How many services were started here.
    pub starts: usize,
    /// Of a guest: it has power while this resource is active somewhere.
    pub(crate) launcher: Option<String>,
    /// Its address, if that is not its name.
    pub(crate) address: Option<String>,
    /// Of a container: the port on which its machine forwards to it.
    pub(crate) port: Option<u16>,
    /// What the cluster has said to its tools.
    pub(crate) tool_answers: Vec<Proxy>,
    /// When power comes back by itself.
    returns_at: Option<u64>,
    daemon: Option<Server>,
    /// The daemon has asked to leave.
    is_leaving: bool,
    network: Network,
    processes: Vec<Process>,
}

#[derive(Clone, Debug)]
struct Process {
    ends_at: u64,
    began: u64,
    run: AgentRun,
    status: ExecutionStatus,
    code: i32,
}

/// What happens next on a remote host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Next {
    PowerOff,
    PowerOn,
    Packet,
    Process(usize),
    Deadline,
}

impl World {
    /// Adds a remote host whose daemon runs and has the right key. Its name is its address.
    pub fn add_remote(&mut self, name: &str) {
        self.remotes.entry(name.to_owned()).or_default().start_daemon(self.time);
    }

    /// Adds a guest, which runs while the resource `launcher` does.
    pub fn add_guest(&mut self, name: &str, launcher: &str) {
        self.remotes.entry(name.to_owned()).or_default().launcher = Some(launcher.to_owned());
    }

    /// Cuts the power of a remote host: its connections stay half open.
    pub fn power_off_remote(&mut self, name: &str) {
        let Some(host) = self.remotes.get_mut(name) else { return };
        (host.powered, host.off_at, host.daemon, host.returns_at) = (false, Some(self.time), None, None);
        (host.active, host.promoted, host.processes) = Default::default();
        host.network.forget();
        self.falsely_fenced.remove(name);
        self.falsely_cut_off.remove(name);
        self.note(name, "power off");
    }

    /// Gives it back, and starts the daemon unless it runs.
    pub fn power_on_remote(&mut self, name: &str) {
        let Some(host) = self.remotes.get_mut(name).filter(|host| host.daemon.is_none()) else { return };
        host.start_daemon(self.time);
        self.note(name, "power on");
    }

    /// Kills the remote host's daemon, which is started again at once. Services and running agents go on.
    pub fn crash_remote(&mut self, name: &str) {
        self.end_remote_daemon(name);
        let Some(host) = self.remotes.get_mut(name).filter(|host| host.powered) else { return };
        host.start_daemon(self.time);
        self.note(name, "executor restarts");
    }

    fn end_remote_daemon(&mut self, name: &str) {
        let Some(host) = self.remotes.get_mut(name).filter(|host| host.daemon.is_some()) else { return };
        host.daemon = None;
        for link in host.network.forget() {
            self.order_remote_link(name, link, LinkOrder::Close);
        }
    }

    /// Lets nothing through to a remote host, or everything again.
    pub fn cut_remote(&mut self, name: &str, cut: bool) {
        if let Some(host) = self.remotes.get_mut(name) {
            host.cut = cut;
            self.note(name, if cut { "network cut" } else { "network whole" });
        }
    }

    /// Stops the daemon of a remote host in an orderly way. [`World::power_on_remote`] starts it again.
    pub fn leave_remote(&mut self, name: &str) {
        let Some(host) = self.remotes.get_mut(name) else { return };
        host.is_leaving = true;
        self.step_remote(name, Server::shut_down);
    }

    /// Another cluster with the same key connects to a remote host, and leaves again.
    pub fn claim_remote(&mut self, name: &str) {
        let Some(link) = self.remotes.get_mut(name).map(|host| host.network.accept()) else { return };
        self.note(name, "another cluster connects");
        for event in [LinkEvent::Open, LinkEvent::Closed(LinkEnd::Lost(String::new()))] {
            self.step_remote(name, |server, now, out| server.link(link, event, now, out));
        }
    }

    /// What a fence device does to a remote host; false if there is none of this name.
    pub(crate) fn switch_remote(&mut self, action: &str, target: &str) -> bool {
        if !self.remotes.contains_key(target) {
            return false;
        }
        let returns_at = self.reboot_after.filter(|_| action == "reboot").map(|wait| self.time + wait);
        if matches!(action, "off" | "reboot") {
            self.power_off_remote(target);
            if let Some(host) = self.remotes.get_mut(target) {
                host.returns_at = returns_at;
            }
        }
        true
    }

    /// When something happens on a remote host.
    pub(crate) fn next_on_remotes(&self) -> Option<u64> {
        self.remotes.values().filter_map(|host| Some(self.next_on(host)?.0.max(self.time))).min()
    }

    fn next_on(&self, host: &RemoteHost) -> Option<(u64, Next)> {
        let is_launched = host
            .launcher
            .as_ref()
            .map(|launcher| self.services().any(|(_, active, _)| active.contains(launcher)));
        if is_launched == Some(!host.powered) {
            return Some((self.time, if host.powered { Next::PowerOff } else { Next::PowerOn }));
        }
        let timers = [
            (host.returns_at, Next::PowerOn),
            (host.network.next_due().filter(|_| host.powered && !host.cut), Next::Packet),
            (host.daemon.as_ref().and_then(Server::next_deadline), Next::Deadline),
        ];
        let processes = host.processes.iter().enumerate().map(|(at, one)| (one.ends_at, Next::Process(at)));
        timers.into_iter().filter_map(|(at, next)| Some((at?, next))).chain(processes).min()
    }

    /// Guests lose their power with the stop of their launchers, before anybody can have heard of it.
    pub(crate) fn end_guests(&mut self) {
        let ends =
            |host: &RemoteHost| host.is_guest() && matches!(self.next_on(host), Some((_, Next::PowerOff)));
        let ended = self.remotes.iter().filter(|(_, host)| ends(host)).map(|(name, _)| name.clone());
        for name in ended.collect::<Vec<_>>() {
            self.power_off_remote(&name);
        }
    }

    /// Lets the next thing happen on a remote host, if one is due.
    pub(crate) fn advance_remotes(&mut self) -> bool {
        let due = |host| self.next_on(host).filter(|(at, _)| *at <= self.time);
        let found = self.remotes.iter().find_map(|(name, host)| Some((due(host)?.1, name.clone())));
        let Some((next, name)) = found else { return false };
        match next {
            Next::PowerOff => self.power_off_remote(&name),
            Next::PowerOn => self.power_on_remote(&name),
            Next::Packet => self.deliver_packet(&name),
            Next::Deadline => self.step_remote(&name, Server::deadline),
            Next::Process(at) => {
                self.migrate_remotely(&name, at);
                let Some(result) = self.remotes.get_mut(&name).map(|host| host.end(at, &name, &self.agents))
                else {
                    return false;
                };
                self.end_guests();
                self.step_remote(&name, |server, now, out| server.done(result, now, out));
            }
        }
        true
    }

    /// If this process is a migration that has worked so far, its service goes over to the target, or it fails.
    fn migrate_remotely(&mut self, name: &str, process: usize) {
        let Some(host) = self.remotes.get(name) else { return };
        let is_one = |it: &&Process| it.run.action == Op::MigrateTo && it.code == 0;
        let Some(Process { run, began, .. }) = host.processes.get(process).filter(is_one).cloned() else {
            return;
        };
        let target = run.parameters.get("CRM_meta_migrate_target").map_or("", String::as_str);
        let has_arrived =
            host.active.contains(&run.resource) && self.send(&run.resource, name, target, began);
        if let Some(host) = self.remotes.get_mut(name).filter(|_| !has_arrived) {
            host.processes[process].code = 1;
        }
    }

    /// Gives the daemon of a remote host an input, and performs the effects.
    pub(crate) fn step_remote(&mut self, name: &str, input: impl FnOnce(&mut Server, Now, &mut Vec<Effect>)) {
        let Some(daemon) = self.remotes.get_mut(name).and_then(|host| host.daemon.as_mut()) else { return };
        let mut effects = Vec::new();
        input(daemon, Now { monotonic: self.time, ..Now::default() }, &mut effects);
        for effect in effects {
            match effect {
                Effect::Link(link, order) => self.order_remote_link(name, link, order),
                Effect::Run(run) => self.begin(name, run),
                Effect::Cancel(id) => {
                    let processes =
                        self.remotes.get_mut(name).into_iter().flat_map(|host| &mut host.processes);
                    for process in processes.filter(|process| process.run.id == id) {
                        (process.ends_at, process.status, process.code) =
                            (self.time, ExecutionStatus::Cancelled, 1);
                    }
                }
                Effect::Exit(_) => self.end_remote_daemon(name),
                Effect::Tool(answer) => {
                    self.remotes.entry(name.to_owned()).and_modify(|host| host.tool_answers.push(answer));
                }
                Effect::Disconnected(_) | Effect::CheckWatchdog(_) | Effect::Log(_) => {}
            }
        }
    }

    fn begin(&mut self, name: &str, run: AgentRun) {
        self.follow_run(name, &run);
        let fixed = self.agents.fixed_duration(&run.resource, run.action.as_str(), name);
        let duration = fixed.unwrap_or_else(|| self.ordinary_duration());
        let duration = self.agents.limit(duration, run.timeout);
        self.begin_agent(name, &run, duration);
        let code = self.agents.fixed_code(&run.resource, run.action.as_str(), name).unwrap_or(0);
        if run.action == Op::Start
            && !run.parameters.contains_key("CRM_meta_clone")
            && (self.watch.copies.is_none() || self.watch.is_on)
        {
            let elsewhere = self.active_anywhere(&run.resource).into_iter().filter(|other| other != name);
            let texts = elsewhere
                .map(|other| format!("{} is started on {name} while it is active on {other}", run.resource));
            let texts: Vec<String> = texts.collect();
            self.violations.extend(texts);
        }
        let Some(host) = self.remotes.get_mut(name) else { return };
        let (status, code) = if duration > run.timeout {
            (ExecutionStatus::TimedOut, 1)
        } else {
            (ExecutionStatus::Done, code)
        };
        let ends_at = self.time + duration.min(run.timeout);
        host.processes.push(Process { ends_at, began: self.time, run, status, code });
    }

    /// Where a resource is really active, on hosts of both kinds.
    #[must_use]
    pub fn active_anywhere(&self, resource: &str) -> Vec<String> {
        let remote = self.remotes.iter().filter(|(_, host)| host.active.iter().any(|one| one == resource));
        self.active_on(resource).into_iter().chain(remote.map(|(name, _)| name.clone())).collect()
    }
}

impl RemoteHost {
    /// Whether its daemon runs and accepts connections.
    #[must_use]
    pub fn is_listening(&self) -> bool {
        self.daemon.is_some() && !self.is_leaving
    }

    #[must_use]
    pub fn is_guest(&self) -> bool {
        self.launcher.is_some()
    }

    /// The connection that its tools use.
    pub(crate) fn provider(&self) -> Option<LinkId> {
        Some(self.daemon.as_ref()?.provider()?.link)
    }

    pub(crate) fn has_daemon(&self) -> bool {
        self.daemon.is_some()
    }

    pub(crate) fn running_agents(&self) -> impl Iterator<Item = &AgentRun> {
        self.processes.iter().map(|process| &process.run)
    }

    fn start_daemon(&mut self, now: u64) {
        let leftover = |(number, Process { run, began, .. }): (u64, &mut Process)| {
            run.id = OperationId(number);
            let remaining = (*began + run.timeout).saturating_sub(now);
            Leftover { id: run.id, resource: run.resource.clone(), action: run.action.clone(), remaining }
        };
        let leftovers = (1..).zip(&mut self.processes).map(leftover).collect();
        self.daemon = Some(Server::new(None, leftovers, Now { monotonic: now, ..Now::default() }));
        (self.powered, self.is_leaving, self.returns_at) = (true, false, None);
    }

    fn end(&mut self, process: usize, name: &str, agents: &AgentRules) -> OperationResult {
        let Process { began, ends_at, run, status, mut code } = self.processes.remove(process);
        let habit = agents.habit(&run.resource, run.action.as_str(), name);
        let is_active = self.active.contains(&run.resource);
        if !is_active || code == 0 && matches!(run.action.as_str(), "stop" | "demote") {
            self.promoted.retain(|one| *one != run.resource);
        }
        match run.action.as_str() {
            _ if code != 0 => {}
            "start" if !is_active => {
                self.starts += 1;
                self.active.push(run.resource);
            }
            "stop" | "migrate_to" => self.active.retain(|one| *one != run.resource),
            "promote" if is_active => self.promoted.push(run.resource),
            "migrate_from" if !is_active => code = 1,
            "monitor" if !is_active => code = 7,
            "monitor" if self.promoted.contains(&run.resource) => code = 8,
            _ => {}
        }
        let code = habit.and_then(|habit| habit.code(is_active)).unwrap_or(code);
        OperationResult {
            executed: ends_at - began,
            ..OperationResult::plain(run.id, status, ExitCode(code), "")
        }
    }
}
