//! Carries out a scenario's events one after the other, and keeps what the cluster does after each.

mod consistency;
mod hosts;
mod next_start;
mod observer;
mod restart;
mod tools;

use cib::patchset::{Options, Patchset};
use cluster::{CibChange, Edit, Input, Reply, Request, RequestId};
use language::{Fault, Place, objects, put};
use xml::Document;

use super::line::{Conduct, Deed, EXISTING, Step, When};
use super::loops;
use super::setup::{Beginning, Checks};
use super::trace::Narrator;
use super::watchdog::Watchdogs;
use crate::demo;
use crate::invariants::{Promises, copies, second_copy};
use crate::sabotage::Sabotage;
use crate::world::World;
pub use observer::Look;

/// Milliseconds until the members notice that a host is gone, as Corosync has it.
const TOKEN: u64 = 1000;

/// Milliseconds until a fenced host is back, unless it is said otherwise.
const BOOT: u64 = 30_000;

/// The trace is looked at this often, in milliseconds.
const SLICE: u64 = 100;

/// The cluster is at rest when it has nothing to do and nothing was heard of it for so long: most monitors look again
/// within it.
pub(super) const QUIET: u64 = 60_000;

/// So long nothing happens in a cluster that has something to do and cannot.
const STUCK: u64 = 5 * QUIET;

/// A cluster that never comes to rest is left alone after this time.
pub(super) const LONGEST: u64 = 15 * QUIET;

/// A run with an injected bug ends after this many lines of trace: its plans may fail without pause.
const MOST_LINES_WITH_BUG: usize = 3000;

/// A trace: one line for each thing that happened.
type Trace = Vec<String>;

#[derive(Clone)]
pub(super) struct Player {
    pub world: World,
    watchdogs: Watchdogs,
    narrator: Narrator,
    /// Requests that were not answered yet.
    asked: Vec<RequestId>,
    /// When the last event was.
    begun: u64,
    /// Nothing has happened since the cluster came to rest.
    pub is_at_rest: bool,
    trace: Trace,
    /// For each step so far, what followed it.
    traces: Vec<Trace>,
    /// The last step that was an event.
    last_event: usize,
    /// The CIB that the scenario begins with.
    first: Document,
    checks: Checks,
    promises: Promises,
    /// Recovery is checked. An injected bug may keep services down, so it is off with one unless that bug is looked for.
    pub checks_recovery: bool,
    /// The node that the current step names with `at`.
    named_contact: Option<String>,
    has_damaged_disk: bool,
    /// See [`Player::check_remedies`].
    pub(super) tried_remedies: std::collections::BTreeSet<String>,
    /// False while a remedy is tried, which has to work by itself.
    pub(super) repairs_agents: bool,
    /// What the last event deleted, if the cluster was idle then.
    deleted: Vec<String>,
    /// How many sessions tools on remote hosts have opened.
    sessions: u32,
    /// What each host's checker has seen.
    stamps: std::collections::BTreeMap<String, cluster::checks::Stamp>,
    /// What really happens, if that is wanted.
    truth: Option<grader::Truth>,
}

impl Player {
    /// With a bug, only safety is checked.
    pub fn new(beginning: &Beginning, bug: Option<Sabotage>) -> Player {
        let checks = if bug.is_some() { Checks::default() } else { beginning.checks };
        let mut player = Player::checking(beginning, checks);
        (player.world.planted, player.checks_recovery) = (bug, bug.is_none());
        player
    }

    fn checking(beginning: &Beginning, checks: Checks) -> Player {
        let mut world = beginning.world(super::planner);
        let first = Document::parse(&beginning.cib).expect("it was written from a document");
        let promises = Promises::of(&cib::Cib::without_status(&first));
        if checks.constraints {
            promises.watch(&mut world.watch);
            Promises::follow(&mut world.watch, &first);
        }
        world.reboot_after = Some(BOOT);
        world.losses_noticed_after = TOKEN;
        let narrator = Narrator::default();
        let begun = world.time;
        Player {
            world,
            watchdogs: Watchdogs::default(),
            narrator,
            asked: Vec::new(),
            begun,
            is_at_rest: true,
            trace: Trace::new(),
            traces: Vec::new(),
            last_event: 0,
            first,
            checks,
            promises,
            checks_recovery: true,
            named_contact: None,
            has_damaged_disk: false,
            tried_remedies: Default::default(),
            repairs_agents: true,
            deleted: Vec::new(),
            sessions: 0,
            stamps: Default::default(),
            truth: None,
        }
    }

    /// With an injected bug, and all the checks that the scenario asks for.
    pub fn looking_for(beginning: &Beginning, bug: Sabotage) -> Player {
        let mut player = Player::checking(beginning, beginning.checks);
        player.world.planted = Some(bug);
        player
    }

    /// What must never happen, and did.
    pub fn violations(&self) -> &[String] {
        &self.world.violations
    }

    /// Plays all of it; for each step what followed. It ends where something happens that never must.
    pub fn play(&mut self, steps: &[Step]) -> Result<Vec<Trace>, Fault> {
        self.play_events(steps)?;
        self.settle();
        self.close();
        Ok(std::mem::take(&mut self.traces))
    }

    /// The same without waiting for what follows the last step.
    pub fn play_events(&mut self, steps: &[Step]) -> Result<(), Fault> {
        for step in steps {
            match step.when {
                When::Idle => self.settle(),
                When::After(time) => self.run(time),
                When::Deliveries(count) => _ = (0..count).all(|_| self.await_delivery()),
            }
            self.named_contact.clone_from(&step.contact);
            if !step.deed.is_setting() {
                self.check_step();
                self.close();
                (self.last_event, self.begun) = (self.traces.len(), self.world.time);
            }
            self.traces.push(Trace::new());
            if self.violations().is_empty()
                && let Err(fault) = self.perform(&step.deed, step.place)
            {
                if !step.is_optional {
                    return Err(fault);
                }
                // it may have happened to some of its nodes
                self.is_at_rest = false;
                self.say(self.world.time, &format!("skipped: {}", fault.message));
            }
        }
        Ok(())
    }

    /// What has happened belongs to the last event.
    fn close(&mut self) {
        let trace = std::mem::take(&mut self.trace);
        if let Some(of_event) = self.traces.get_mut(self.last_event) {
            of_event.extend(trace);
        }
    }

    pub fn say(&mut self, at: u64, text: &str) {
        let tenths = at.saturating_sub(self.begun) / 100;
        self.trace.push(format!("{:>5}.{} {text}", tenths / 10, tenths % 10));
    }

    /// Lets so many milliseconds pass.
    pub fn run(&mut self, milliseconds: u64) {
        let end = self.world.time + milliseconds;
        while self.world.time < end && self.violations().is_empty() {
            self.advance(SLICE.min(end - self.world.time));
        }
    }

    /// Lets time pass until the cluster is at rest.
    pub fn rest(&mut self) {
        let begun = self.world.time;
        let mut news = begun;
        while !self.is_at_rest && self.violations().is_empty() {
            if self.advance(SLICE) {
                news = self.world.time;
            }
            let quiet = self.world.time - news;
            self.is_at_rest = quiet >= QUIET && self.world.is_settled() || quiet >= STUCK;
            if self.world.time - begun >= LONGEST {
                self.say(self.world.time, "it goes on like this");
                self.is_at_rest = true;
            }
        }
    }

    /// Lets a moment pass. True if there is something to tell of it.
    fn advance(&mut self, milliseconds: u64) -> bool {
        let before = self.trace.len();
        let look = self.world.time / loops::LOOK;
        self.world.run(milliseconds);
        self.tell();
        self.fire_watchdogs();
        if self.world.time / loops::LOOK != look && self.repairs_agents {
            self.repair_looping_agents();
        }
        if self.world.planted.is_some() && self.trace.len() > MOST_LINES_WITH_BUG {
            self.world.violations.push(second_copy::ENDLESS.to_owned());
        }
        self.trace.len() > before
    }

    fn fire_watchdogs(&mut self) {
        for name in self.watchdogs.fire(&mut self.world) {
            self.say(self.world.time, &format!("the watchdog resets {name}"));
        }
    }

    /// Lets time pass until the next delivery. False if none comes, or the cluster stays idle.
    pub fn await_delivery(&mut self) -> bool {
        let (begun, mut busy) = (self.world.time, self.world.time);
        self.world.awaits_delivery = true;
        while self.world.awaits_delivery
            && self.world.time < (begun + STUCK).min(busy + QUIET)
            && self.violations().is_empty()
        {
            self.world.run_while(SLICE, |world| !world.awaits_delivery);
            self.tell();
            self.fire_watchdogs();
            if !self.world.is_settled() {
                busy = self.world.time;
            }
        }
        !std::mem::take(&mut self.world.awaits_delivery)
    }

    pub fn heal(&mut self) {
        self.world.heal();
        self.world.remotes.values_mut().for_each(|host| host.cut = false);
    }

    /// Takes down what was heard since.
    pub fn tell(&mut self) {
        self.truth.iter_mut().for_each(|truth| observer::observe(truth, &self.world));
        for (at, text) in self.narrator.news(&self.world) {
            self.say(at, &text);
        }
        let (answered, open) = std::mem::take(&mut self.asked)
            .into_iter()
            .partition(|request| self.world.replies.contains_key(request));
        self.asked = open;
        let answered: Vec<RequestId> = answered;
        for request in answered {
            let text = match self.world.replies.get(&request).cloned() {
                Some(Reply::Refused(refusal)) => {
                    Some(format!("refused: {}", refusal.message.replace('\n', " ")))
                }
                other => other.and_then(|reply| self.describe(&reply)),
            };
            text.iter().for_each(|text| self.say(self.world.time, text));
        }
        self.trace_tools();
        second_copy::forget_other_violations(&mut self.world);
        if let Some(violation) = self.world.violations.first() {
            let text = format!("MUST NEVER HAPPEN: {violation}");
            self.say(self.world.time, &text);
        }
    }

    fn perform(&mut self, deed: &Deed, place: Place) -> Result<(), Fault> {
        match deed {
            Deed::Agent { resource, action, node, conduct } => {
                self.instruct(resource, action, node.as_deref(), *conduct);
                return Ok(());
            }
            Deed::Writes { resource, action, node, name, values } => {
                let on = node.as_ref().map(|node| format!(":{node}")).unwrap_or_default();
                let writes = self.world.agents.writes.rules.entry(format!("{resource}:{action}{on}"));
                writes.or_default().insert(name.clone(), values.clone());
                return Ok(());
            }
            Deed::Boot(time) => {
                self.world.reboot_after = Some(*time);
                return Ok(());
            }
            Deed::Delay(time) => {
                self.world.bus.delay = *time;
                return Ok(());
            }
            Deed::Loss(loss) => {
                self.world.bus.loss = *loss;
                return Ok(());
            }
            Deed::Recover(down) => {
                self.repair_hosts();
                self.recover(down, place);
                if down.is_empty() {
                    self.check_whole_cluster();
                }
                return Ok(());
            }
            Deed::Set(condition) => {
                self.set(condition);
                return Ok(());
            }
            Deed::ExpectPlacement => {
                self.check_placement();
                return Ok(());
            }
            Deed::Host(event) => self.strike(event).map_err(|message| Fault::new(place, message))?,
            Deed::ConfirmIfOff(node) => self.confirm_if_off(node, place)?,
            Deed::Mark(resource) => self.mark(resource, place)?,
            Deed::Load => self.load(place)?,
            Deed::Status => {
                for line in super::trace::status(&self.world) {
                    self.trace.push(line);
                }
                return Ok(());
            }
            Deed::Wait(time) => {
                self.run(*time);
                self.is_at_rest = true;
                return Ok(());
            }
            Deed::Ask(requests) => {
                for request in requests {
                    self.ask(request.clone(), place)?;
                }
            }
            Deed::Configure(object) => {
                self.change(place, |document| put(document, (**object).clone(), EXISTING).map(drop))?
            }
            Deed::Delete(ids) => self.delete(ids, place)?,
            Deed::Split(groups) => {
                let groups: Vec<Vec<&str>> =
                    groups.iter().map(|group| group.iter().map(String::as_str).collect()).collect();
                let groups: Vec<&[&str]> = groups.iter().map(Vec::as_slice).collect();
                self.world.split(&groups);
            }
            Deed::Heal => self.heal(),
            Deed::Cut(nodes) => nodes.iter().for_each(|node| self.world.cut_remote(node, true)),
            Deed::Crash(nodes) => self.for_each(nodes, place, |player, node| {
                player.must_run(node).map(|()| player.world.crash(node))
            })?,
            Deed::Launch { resource, node } => {
                if !self.world.launch(resource, node) {
                    return Err(Fault::new(place, format!("{node} has no power at this moment")));
                }
            }
            Deed::Fail { resource, node, is_silent } => {
                self.fail(resource, node.as_deref(), *is_silent, place)?
            }
            Deed::Alarm(resource) => {
                let hosts: Vec<String> = self.world.services().map(|(host, ..)| host.to_owned()).collect();
                hosts.iter().for_each(|host| self.world.alarm(host, resource));
            }
            Deed::Start(nodes) => self.for_each(nodes, place, Player::start)?,
            Deed::Stop(nodes) => self.for_each(nodes, place, Player::stop)?,
            Deed::PowerOff(nodes) => self.for_each(nodes, place, Player::power_off)?,
            Deed::PowerOn(nodes) => self.for_each(nodes, place, Player::power_on)?,
            Deed::Kill(nodes) => self.for_each(nodes, place, Player::kill)?,
            Deed::Hang(nodes) => self.for_each(nodes, place, |player, node| {
                player.must_run(node).map(|()| player.world.freeze(node))
            })?,
            Deed::Resume(nodes) => self.for_each(nodes, place, |player, node| {
                player.must_run(node).map(|()| player.world.thaw(node))
            })?,
        }
        self.is_at_rest = false;
        copies::after_step(&mut self.world);
        self.tell();
        Ok(())
    }

    fn for_each(
        &mut self,
        nodes: &[String],
        place: Place,
        deed: fn(&mut Player, &str) -> Result<(), String>,
    ) -> Result<(), Fault> {
        nodes.iter().try_for_each(|node| deed(self, node)).map_err(|message| Fault::new(place, message))
    }

    fn is_remote(&self, node: &str) -> bool {
        self.world.remotes.contains_key(node)
    }

    fn must_run(&self, node: &str) -> Result<(), String> {
        let runs = self.is_remote(node) || self.world.host(node).node.is_some();
        if runs { Ok(()) } else { Err(format!("the cluster does not run on {node} at this moment")) }
    }

    fn start(&mut self, node: &str) -> Result<(), String> {
        if !self.world.host(node).powered {
            return Err(format!("{node} has no power at this moment: 'power on {node}'"));
        }
        self.world.start(node);
        Ok(())
    }

    fn stop(&mut self, node: &str) -> Result<(), String> {
        self.must_run(node)?;
        if self.is_remote(node) {
            self.world.leave_remote(node);
        } else {
            self.world.step(self.world.id(node), Input::Shutdown { escalate: false });
        }
        Ok(())
    }

    fn power_off(&mut self, node: &str) -> Result<(), String> {
        match self.is_remote(node) {
            true => self.world.power_off_remote(node),
            false => self.world.power_off(node),
        }
        Ok(())
    }

    fn power_on(&mut self, node: &str) -> Result<(), String> {
        if self.is_remote(node) {
            self.world.power_on_remote(node);
        } else {
            // a host that still has power keeps its supplies as fencing has left them
            if !self.world.host(node).powered {
                self.world.power_on(node);
            }
            self.world.start(node);
        }
        Ok(())
    }

    fn kill(&mut self, node: &str) -> Result<(), String> {
        self.must_run(node)?;
        match self.is_remote(node) {
            true => self.world.crash_remote(node),
            false => self.world.kill(node),
        }
        Ok(())
    }

    /// Without a node, the copy on the first host that has one fails.
    fn fail(
        &mut self,
        resource: &str,
        node: Option<&str>,
        is_silent: bool,
        place: Place,
    ) -> Result<(), Fault> {
        let copy = self.world.services().filter(|(host, ..)| node.is_none_or(|node| node == *host)).find_map(
            |(host, active, _)| {
                Some((host.to_owned(), active.iter().find(|one| cib::base_name(one) == resource)?.clone()))
            },
        );
        let Some((node, instance)) = copy else {
            let node = node.unwrap_or("any node");
            return Err(Fault::new(place, format!("{resource} does not run on {node} at this moment")));
        };
        match self.world.remotes.get_mut(&node) {
            Some(host) => {
                host.active.retain(|one| *one != instance);
                host.promoted.retain(|one| *one != instance);
            }
            None => self.world.break_resource(&node, &instance),
        }
        if !is_silent {
            self.world.alarm(&node, &instance);
        }
        Ok(())
    }

    fn instruct(&mut self, resource: &str, action: &str, node: Option<&str>, conduct: Conduct) {
        let general = format!("{resource}:{action}");
        let key = node.map_or_else(|| general.clone(), |node| format!("{general}:{node}"));
        let agents = &mut self.world.agents;
        match conduct {
            Conduct::Takes(time) => drop(agents.durations.insert(key, time)),
            Conduct::Fails(code) => drop(agents.codes.insert(key, i32::from(code))),
            Conduct::Habit(habit) => drop(agents.habits.insert(key, habit)),
            Conduct::Lies => agents.fence_lies = true,
            Conduct::Works => {
                agents.fence_lies = false;
                agents.durations.remove(&general);
                let stays = |known: &String| {
                    *known != key && (node.is_some() || !known.starts_with(&format!("{general}:")))
                };
                agents.durations.retain(|known, _| stays(known));
                agents.codes.retain(|known, _| stays(known));
                agents.habits.retain(|known, _| stays(known));
            }
        }
    }

    /// The node that people turn to: the first that runs and has quorum, else the first that runs.
    fn contact(&self, place: Place) -> Result<String, Fault> {
        if let Some(name) = &self.named_contact {
            let runs = self.world.host(name).node.is_some();
            let message = || format!("the cluster does not run on {name} at this moment");
            return runs.then(|| name.clone()).ok_or_else(|| Fault::new(place, message()));
        }
        // enough changes on a node that has lost its configuration would make the empty one win
        let is_usable = |node: &cluster::Node| !self.has_damaged_disk || node.has_resources();
        let answers = |host: &&crate::world::Host| {
            host.node.as_ref().is_some_and(is_usable) && !self.world.bus.frozen.contains(&host.id)
        };
        let mut running: Vec<_> = self.world.hosts.values().filter(answers).collect();
        running.sort_by_key(|host| host.without_quorum_since.is_some());
        let first = running.first().map(|host| host.name.clone());
        first.ok_or_else(|| Fault::new(place, "the cluster is not running on any node at this moment"))
    }

    fn ask(&mut self, request: Request, place: Place) -> Result<RequestId, Fault> {
        let node = self.contact(place)?;
        self.world.watch.changes.is_void |= self.world.host(&node).without_quorum_since.is_some();
        let granted = if let Request::Ticket { granted, .. } = &request { *granted } else { None };
        let id = self.world.request(&node, request);
        if let Some(granted) = granted {
            self.world.watch_ticket(&node, granted, id);
        }
        self.asked.push(id);
        Ok(id)
    }

    fn edit(&mut self, operation: Edit, place: Place) -> Result<RequestId, Fault> {
        self.ask(Request::Change(CibChange { operation, dry_run: false }), place)
    }

    fn confirm_if_off(&mut self, node: &str, place: Place) -> Result<(), Fault> {
        let host = self.world.host(node);
        if host.powered || host.returns_at.is_some() {
            return Err(Fault::new(place, format!("{node} has power at this moment, or is rebooting")));
        }
        self.ask(Request::ConfirmFenced { target: node.to_owned() }, place).map(drop)
    }

    fn mark(&mut self, resource: &str, place: Place) -> Result<(), Fault> {
        let (node, mark) = (self.contact(place)?, format!("mark-{}", self.world.time));
        let xml = format!("<tags><tag id='{mark}'><obj_ref id='{resource}'/></tag></tags>");
        let operation = Edit::Modify { scope: None, xpath: None, xml, allow_create: true, score: false };
        let request = self.edit(operation, place)?;
        self.world.watch_change(&node, mark, request);
        Ok(())
    }

    fn load(&mut self, place: Place) -> Result<(), Fault> {
        let section = self.first.child(self.first.root(), "configuration");
        let text = section.map(|section| self.first.extract(section).to_string()).unwrap_or_default();
        self.ask(demo::load(&text), place).map(drop)
    }

    fn delete(&mut self, ids: &[String], place: Place) -> Result<(), Fault> {
        if self.is_at_rest && self.world.is_whole() {
            self.deleted = ids.to_vec();
        }
        if self.world.planted == Some(Sabotage::MovesStay) {
            return Ok(());
        }
        self.change(place, |document| {
            let all = objects(document);
            let chosen: Vec<_> = all.iter().filter(|one| ids.contains(&one.id)).collect();
            language::delete(document, &chosen);
            Ok(())
        })
    }

    /// An administrator edits the configuration.
    pub(super) fn change(
        &mut self,
        place: Place,
        edit: impl FnOnce(&mut Document) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        let node = self.contact(place)?;
        let broken = |message: String| Fault::new(place, message);
        let text = self.world.node(&node).cib_text();
        let before = Document::parse(&text).map_err(|error| broken(error.to_string()))?;
        let mut document = before.clone();
        edit(&mut document)?;
        // a `node` statement need not repeat the node's number
        let entries = document.descendants(document.root()).filter(|it| document.name(*it) == "node");
        for entry in entries.collect::<Vec<_>>() {
            let id = self.world.id(document.attribute(entry, "uname").unwrap_or_default());
            if self.world.hosts.contains_key(&id) {
                document.set_attribute(entry, "id", &id.to_string());
            }
        }
        copies::configure(&mut self.world, &document);
        Promises::follow(&mut self.world.watch, &document);
        let operation = match Patchset::compare(&before, &document, Options::default()) {
            Some(changes) => Edit::Patch { xml: changes.to_document().to_string() },
            // a command that is typed on a node is sent even if it changes nothing
            None if self.named_contact.is_some() => {
                let xml = "<constraints/>".to_owned();
                Edit::Modify { scope: None, xpath: None, xml, allow_create: false, score: false }
            }
            None => return Ok(()),
        };
        self.edit(operation, place).map(drop)
    }
}
