//! Starts, joins, shutdowns and losses, each once, although every daemon of every node logs them.

use std::collections::{BTreeMap, BTreeSet};

use view::incidents::record::{Loss, Start, Verb, What};

use super::entry::{Entry, Placed, between, near};
use super::runs::{Run, Runs};
use super::sides::{AT_ONCE, RACE, Sides};
use super::token::{CONSENSUS, last_token, silent_since, token_losses};
use crate::past::messages::Message;

/// The scheduler's view of the members is at most so many milliseconds old.
const SCHEDULING: u64 = 10_000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Member,
    Leaving,
    Out,
}

struct Members<'e> {
    entries: &'e [Entry],
    runs: &'e Runs,
    sides: &'e Sides,
    position: usize,
    /// Each with the time since when it holds.
    states: BTreeMap<String, (State, u64)>,
    /// The beginning of each node's last run that has been reported.
    started: BTreeMap<&'e str, u64>,
    /// Those that have not joined since.
    starting: BTreeSet<&'e str>,
    /// Those that lack only their controller. They return without a change of the membership.
    respawning: BTreeSet<&'e str>,
    facts: Vec<Placed>,
}

pub(super) fn facts(entries: &[Entry], runs: &Runs, sides: &Sides, fencing: &[Placed]) -> Vec<Placed> {
    let fenced = BTreeMap::from_iter(fencing.iter().filter_map(|(position, fact)| match &fact.what {
        What::Fenced { target, .. } => Some((*position, target)),
        _ => None,
    }));
    let mut members = Members {
        entries,
        runs,
        sides,
        position: 0,
        states: BTreeMap::new(),
        started: BTreeMap::new(),
        starting: BTreeSet::new(),
        respawning: BTreeSet::new(),
        facts: Vec::new(),
    };
    for (position, entry) in entries.iter().enumerate() {
        members.position = position;
        fenced.get(&position).into_iter().for_each(|it| members.set(it, State::Out));
        members.read(entry);
    }
    members.facts
}

impl<'e> Members<'e> {
    fn read(&mut self, entry: &'e Entry) {
        let (host, node) = (&*entry.host, entry.node());
        let is_working =
            entry.is_logged && (entry.message.is_of_dc() || matches!(entry.message, Message::Result(_)));
        if is_working && self.starting.contains(host) {
            self.join(host);
        }
        match &entry.message {
            Message::Booted { .. } | Message::CorosyncStarted | Message::Started => self.start(entry),
            Message::Stopped => self.leave(host),
            Message::CorosyncDied => self.lose(host, Loss::CorosyncEnded),
            Message::ControllerDied => self.lose(host, Loss::DaemonEnded),
            Message::ToldOfOwnFencing { .. } => {
                self.set(host, State::Out);
                let text = format!("{host} was told of its own fencing, and left the cluster");
                self.push(What::Note { subject: Some(host.into()), text, is_failure: true });
            }
            // a starting node sees itself long before the others do
            Message::Member(_) if node != host || !entry.is_logged => self.meet(host, node),
            Message::Follows | Message::Elected if self.state(host) == Some(State::Out) => self.join(host),
            Message::Gone(_) => self.part(node),
            Message::PeerGone(_)
                if self.state(node) == Some(State::Leaving)
                    || self.is_unannounced(Some(node))
                    || self.is_unclean(node) =>
            {
                self.part(node)
            }
            Message::Ring { joined, left, .. } => self.ring(joined, left),
            Message::Quorum(has) if *has || self.state(host).is_none_or(|it| it == State::Member) => {
                self.push(What::Quorum(*has))
            }
            Message::Planned(it)
                if it.reason.contains("peer process is no longer") && it.resource.is_empty() =>
            {
                self.lose_controller(node)
            }
            Message::Planned(it) if it.verb == Verb::Fence && entry.message.unclean().is_none() => {
                self.lose_unnoticed(host, node)
            }
            Message::Began { is_by_dc: true, .. } if self.respawning.contains(node) => self.join(node),
            // the connection to a remote node has its name
            Message::Began { key, .. }
                if key.action == "stop" && self.state(&key.resource) != Some(State::Out) =>
            {
                self.set(&key.resource, State::Leaving)
            }
            other if other.is_shutdown_request() => self.request_shutdown(node),
            other => other.unclean().into_iter().for_each(|it| self.lose(it, self.loss(it))),
        }
    }

    fn now(&self) -> u64 {
        self.entries[self.position].time_ms
    }

    fn around(&self, before: u64, after: u64) -> &'e [Entry] {
        near(self.entries, self.position, before, after)
    }

    fn state(&self, node: &str) -> Option<State> {
        self.states.get(node).map(|it| it.0)
    }

    fn set(&mut self, node: &str, state: State) {
        self.starting.remove(node);
        self.respawning.remove(node);
        self.states.insert(node.to_owned(), (state, self.now()));
    }

    fn push(&mut self, what: What) {
        self.facts.push((self.position, self.entries[self.position].fact(what)));
    }

    /// After a crash the boot counts already, because the cluster may not start with the host.
    fn start(&mut self, entry: &'e Entry) {
        let node = &*entry.host;
        let Some(run) = self.runs.at(node, entry.time_ms).filter(|it| it.has_start) else { return };
        let previous = self.runs.before(node, run);
        let has_crashed = previous.is_some_and(Run::has_crashed);
        if !has_crashed && entry.message != Message::Started
            || self.started.insert(node, run.first_ms) == Some(run.first_ms)
        {
            return;
        }
        if self.state(node) == Some(State::Leaving) && !has_crashed {
            self.leave(node);
        }
        let last_seen_ms = previous.map(|it| {
            // it answered until another node lost the token
            let mut silence = between(self.entries, it.last_ms, run.first_ms).iter().filter(|_| has_crashed);
            let first = silence.find(|it| {
                matches!(
                    it.message,
                    Message::TokenLost { .. }
                        | Message::Gone(_)
                        | Message::TokenLate { .. }
                        | Message::CorosyncStarted
                )
            });
            first.and_then(last_token).unwrap_or(0).max(it.last_ms)
        });
        self.set(node, State::Out);
        self.starting.insert(node);
        self.push(What::Started(Start {
            node: node.into(),
            has_rebooted: run.has_booted.then_some(true),
            was_clean: previous
                .and_then(|it| (has_crashed || it.shutdown_ms.is_some()).then_some(!has_crashed)),
            last_seen_ms,
            down_ms: run.has_booted.then_some(run.first_ms),
        }));
    }

    /// To a node that joins, all others seem to join.
    fn meet(&mut self, host: &str, node: &str) {
        if self.state(host) == Some(State::Out) {
            self.join(host);
        }
        let is_new =
            self.states.get(host).is_some_and(|it| it.0 == State::Out || it.1 + AT_ONCE >= self.now());
        match self.state(node) {
            None if is_new => self.set(node, State::Member),
            None | Some(State::Out) => self.join(node),
            // it has restarted unseen
            Some(State::Leaving) if is_new && !self.runs.covers(node, self.now()) => {
                self.leave(node);
                self.join(node);
            }
            Some(_) => {}
        }
    }

    /// A node that is back before its fencing is confirmed is not admitted.
    fn join(&mut self, node: &str) {
        let mut later = self.around(0, AT_ONCE / 2).iter().filter(|it| it.is_logged);
        let is_refused =
            later.any(|it| matches!(&it.message, Message::Fenced { target, .. } if target == node));
        if !is_refused {
            self.set(node, State::Member);
            self.push(What::Joined { node: node.into() });
        }
    }

    fn request_shutdown(&mut self, node: &str) {
        if self.state(node).is_none_or(|it| it == State::Member) {
            self.set(node, State::Leaving);
            self.push(What::ShutdownRequested { node: node.into(), by: String::new() });
        }
    }

    /// Whether Corosync has just lost a member. A loss before `node` joined was that of another.
    fn is_unannounced(&self, node: Option<&str>) -> bool {
        let before = self.around(CONSENSUS, 0);
        let is_join = |it: &&Entry| {
            matches!(it.message, Message::Member(_)) && Some(it.node()) == node && it.node() != &*it.host
        };
        let joined_ms =
            before.iter().filter(|it| it.time_ms < self.now()).rfind(is_join).map_or(0, |it| it.time_ms);
        let failures = self.around(AT_ONCE, 0).iter().filter(|it| it.message == Message::Unannounced);
        failures.chain(token_losses(before)).any(|it| it.time_ms >= joined_ms)
    }

    fn is_unclean(&self, node: &str) -> bool {
        self.around(0, 2 * AT_ONCE).iter().any(|it| it.message.unclean() == Some(node))
    }

    /// Pacemaker also calls a node lost that has shut down.
    fn part(&mut self, node: &str) {
        if self.state(node) == Some(State::Out) {
            return;
        }
        let is_announced = self.around(AT_ONCE, AT_ONCE).iter().any(|it| match &it.message {
            Message::Leaving(leaving) => leaving == node,
            // a lost node's daemons vanish with it, and those of a leaving one before it
            Message::PeerGone(gone) => gone == node && it.time_ms + AT_ONCE / 2 < self.now(),
            other => *other == Message::Announced,
        });
        match (is_announced || self.state(node) == Some(State::Leaving))
            && !self.is_unannounced(Some(node))
            && !self.is_unclean(node)
        {
            true => self.leave(node),
            false => self.lose(node, self.loss(node)),
        }
    }

    fn leave(&mut self, node: &str) {
        if self.state(node) != Some(State::Out) {
            self.set(node, State::Out);
            self.push(What::Left { node: node.into() });
        }
    }

    fn lose(&mut self, node: &str, how: Loss) {
        if self.state(node) == Some(State::Out) {
            return;
        }
        let own = self.runs.at(node, self.now()).map(|it| it.last_ms.min(self.now()));
        let last_seen_ms = match how {
            Loss::CorosyncEnded | Loss::DaemonEnded => own,
            Loss::Paused { from_ms, .. } => Some(from_ms),
            Loss::Down => {
                silent_since(self.around(CONSENSUS, 0)).or(own.filter(|it| it + CONSENSUS >= self.now()))
            }
            _ => silent_since(self.around(CONSENSUS, 0)),
        };
        self.set(node, State::Out);
        self.push(What::Lost { node: node.into(), last_seen_ms, how });
    }

    /// The scheduler misses the controller of a member.
    fn lose_controller(&mut self, node: &'e str) {
        let is_known = self
            .around(SCHEDULING, 0)
            .iter()
            .any(|it| it.message == Message::ControllerDied && *it.host == *node);
        if self.is_unannounced(Some(node)) {
            self.lose(node, self.loss(node));
        } else if !is_known && self.state(node) != Some(State::Out) {
            self.lose(node, Loss::DaemonEnded);
            self.respawning.insert(node);
        }
    }

    /// Whether the fault may be that of the only witnesses: they have lost their quorum, or the node is back at once.
    fn is_one_sided(&self, node: &str) -> bool {
        let is_fenced = |it: &Entry| matches!(&it.message, Message::Fenced { target, .. } if target == node);
        let is_doubt = |it: &Entry| match &it.message {
            Message::Member(member) => member == node && it.time_ms > self.now(),
            other => *other == Message::Quorum(false),
        };
        self.runs.at(node, self.now()).is_none()
            && self.around(AT_ONCE, AT_ONCE).iter().any(|it| it.is_logged && is_doubt(it))
            && !self.around(0, RACE).iter().any(is_fenced)
    }

    /// Nobody logs the loss of a member if all others restart before they notice it. Its own log ends before the DC's start.
    fn lose_unnoticed(&mut self, dc: &str, node: &str) {
        let [own, of_dc] = [node, dc].map(|it| self.runs.at(it, self.now()));
        let ended = own.filter(|it| {
            it.has_crashed() && of_dc.is_some_and(|dc| dc.has_start && it.last_ms < dc.first_ms)
        });
        if let Some(run) = ended.filter(|_| self.state(node) != Some(State::Out)) {
            self.set(node, State::Out);
            self.push(What::Lost { node: node.into(), last_seen_ms: Some(run.last_ms), how: Loss::Unknown });
        }
    }

    /// What the lost node's own log shows.
    fn loss(&self, node: &str) -> Loss {
        let now = self.now();
        let noticed = token_losses(self.around(CONSENSUS, 0)).last().map_or(now, |it| it.time_ms);
        let is_down = self.runs.at(node, now).is_some_and(|it| it.has_crashed() && it.last_ms < noticed);
        let apart = self.sides.pause(node, now).or(self.sides.apart(node, now));
        match apart {
            Some(how) => how,
            None if is_down => Loss::Down,
            None if self.is_one_sided(node) => Loss::OutOfReach,
            None => Loss::Unknown,
        }
    }

    /// Corosync's lines have only ids. They count where no line of Pacemaker names the node.
    fn ring(&mut self, joined: &[String], left: &[String]) {
        let around = self.around(2 * AT_ONCE, 2 * AT_ONCE);
        let is_named = around.iter().any(|it| it.message.node().is_some());
        let has_failed =
            self.is_unannounced(None) || around.iter().any(|it| it.message == Message::Unannounced);
        let name = |id: &String| format!("the node with id {id}");
        if has_failed && !is_named {
            left.iter().for_each(|id| self.lose(&name(id), Loss::Unknown));
        }
        for node in joined.iter().map(name) {
            if self.state(&node) == Some(State::Out) {
                self.join(&node);
            }
        }
    }
}
