//! The order in which devices are used: node by node without topology, level by level with it
//! (rules 4.51.4, 4.52, 4.56.2).

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::{Deserialize, Serialize};

use super::{Offer, WATCHDOG_DEVICE};
use crate::FenceAction;
use crate::membership::NodeId;

/// What the members offered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offers {
    nodes: BTreeMap<NodeId, NodeOffers>,
    /// The member that is to be acted on, if it is one.
    pub target: Option<NodeId>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct NodeOffers {
    devices: Vec<Offer>,
    complete: bool,
}

impl Offers {
    /// None yet; `target`: the member that is to be acted on, if it is one.
    #[must_use]
    pub fn about(target: Option<NodeId>) -> Offers {
        Offers { nodes: BTreeMap::new(), target }
    }

    /// Takes what a node offers; `complete`: nothing more will come from it.
    pub fn take(&mut self, node: NodeId, devices: Vec<Offer>, complete: bool) {
        let known = self.nodes.entry(node).or_default();
        for offer in devices {
            known.devices.retain(|one| one.device != offer.device);
            known.devices.push(offer);
        }
        known.complete |= complete;
    }

    /// Whether the node has said everything.
    #[must_use]
    pub fn is_complete(&self, node: NodeId) -> bool {
        self.nodes.get(&node).is_some_and(|known| known.complete)
    }

    /// All offers of nodes other than the target.
    pub fn of_others(&self) -> impl Iterator<Item = &Offer> {
        let target = self.target;
        self.nodes.iter().filter(move |(id, _)| Some(**id) != target).flat_map(|(_, known)| &known.devices)
    }

    /// All offers.
    pub fn all(&self) -> impl Iterator<Item = &Offer> {
        self.nodes.values().flat_map(|known| &known.devices)
    }

    /// Milliseconds that one use of a device for this action may take, on whichever node.
    #[must_use]
    pub fn limit(&self, device: &str, action: &FenceAction) -> Option<u64> {
        let offers = self.all().filter(|offer| offer.device == device);
        offers.filter_map(|offer| offer.limits.get(action.as_str()).copied()).max()
    }

    fn of(&self, node: NodeId) -> &[Offer] {
        self.nodes.get(&node).map_or(&[], |known| &known.devices)
    }

    fn offer(&self, node: NodeId, device: &str) -> Option<&Offer> {
        self.of(node).iter().find(|offer| offer.device == device)
    }

    fn is_target(&self, node: NodeId) -> bool {
        self.target == Some(node)
    }

    /// Whether an action of the device runs only on the target.
    fn only_on_target(&self, device: &str, action: &FenceAction) -> bool {
        self.all()
            .any(|offer| offer.device == device && offer.on_target.iter().any(|one| one == action.as_str()))
    }

    /// Members that may use the device for the action, best first: where it was verified, the target last
    /// (rules 4.8.3, 4.51.6).
    fn executors(&self, device: &str, action: &FenceAction, members: &[NodeId]) -> Vec<NodeId> {
        let only_target = self.only_on_target(device, action);
        let may = |node: &&NodeId| {
            let Some(offer) = self.offer(**node, device) else { return false };
            if *action == FenceAction::On && !offer.offers_on {
                return false;
            }
            !only_target || self.is_target(**node)
        };
        let mut nodes: Vec<NodeId> = members.iter().filter(may).copied().collect();
        let verified = |node: NodeId| self.offer(node, device).is_some_and(|offer| offer.verified);
        nodes.sort_by_key(|node| (self.is_target(*node), !verified(*node)));
        nodes
    }
}

/// The next use of a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pick {
    pub device: String,
    pub action: FenceAction,
    /// `None`: nobody; the target's watchdog is waited for.
    pub executor: Option<NodeId>,
}

/// What a result means for the operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    GoOn,
    /// Everything that is needed was done (rule 4.51.8).
    Done,
    /// Nothing else may be tried.
    Over,
}

/// A way through the devices.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Walk {
    Nodes(NodeWalk),
    Levels(LevelWalk),
}

impl Walk {
    /// The way for an action, as far as is known now. `levels`: the topology of the target, if it has one, which
    /// is then the only way (rule 4.51.5). `unfencing`: devices that an `on` needs even if nobody offers them.
    #[must_use]
    pub fn new(action: &FenceAction, levels: &[Vec<String>], unfencing: &[String], offers: &Offers) -> Walk {
        let levels =
            if *action == FenceAction::On { &levels_for_on(levels, unfencing, offers) } else { levels };
        if !levels.is_empty() {
            return Walk::Levels(LevelWalk::new(action, levels, offers));
        }
        Walk::Nodes(NodeWalk { action: action.to_owned(), ..NodeWalk::default() })
    }

    /// The next use; nothing if all ways were tried. `may_repeat`: there is time to try failed levels from other nodes.
    pub fn next(&mut self, offers: &Offers, members: &[NodeId], may_repeat: bool) -> Option<Pick> {
        match self {
            Walk::Nodes(walk) => walk.next(offers, members),
            Walk::Levels(walk) => walk.next(offers, members, may_repeat),
        }
    }

    /// What became of the last pick.
    pub fn result(&mut self, success: bool, timed_out: bool, offers: &Offers) -> Verdict {
        match self {
            Walk::Nodes(walk) => walk.result(success, timed_out, offers),
            Walk::Levels(walk) => walk.result(success, timed_out),
        }
    }

    /// Whether all that counts was done: a reboot whose devices are off (rule 4.52.5).
    #[must_use]
    pub fn only_optional_left(&self) -> bool {
        matches!(self, Walk::Levels(walk) if walk.only_optional_left())
    }

    /// Devices and actions that this way may use up to its end, for the operation's limit (rule 4.53.3).
    #[must_use]
    pub fn uses(&self, offers: &Offers) -> Vec<(String, FenceAction)> {
        match self {
            Walk::Nodes(walk) => walk.uses(offers),
            Walk::Levels(walk) => walk.uses(),
        }
    }
}

/// Whichever level succeeds, all automatic devices must be on (rule 4.56.2). A watchdog switches nothing on.
fn levels_for_on(levels: &[Vec<String>], unfencing: &[String], offers: &Offers) -> Vec<Vec<String>> {
    let offered = offers.all().filter(|offer| offer.automatic).map(|offer| &offer.device);
    let automatic: BTreeSet<&String> = offered.chain(unfencing).collect();
    let complete = |level: &Vec<String>| -> Vec<String> {
        let missing = automatic.iter().copied().filter(|device| !level.contains(device));
        level.iter().filter(|device| *device != WATCHDOG_DEVICE).chain(missing).cloned().collect()
    };
    let without_topology = [Vec::new()];
    let levels = if levels.is_empty() { &without_topology } else { levels };
    levels.iter().map(complete).filter(|level| !level.is_empty()).collect()
}

/// One node after the other tries all devices it has (rule 4.51.4).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeWalk {
    action: FenceAction,
    tried: Vec<NodeId>,
    node: Option<NodeId>,
    queue: VecDeque<String>,
    /// Devices that the chosen node has used.
    used: Vec<String>,
}

impl NodeWalk {
    fn next(&mut self, offers: &Offers, members: &[NodeId]) -> Option<Pick> {
        self.refill(offers);
        let here = self.node.filter(|node| members.contains(node) && !self.queue.is_empty());
        let node = match here {
            Some(node) => node,
            None => self.choose(offers, members)?,
        };
        let device = self.queue.pop_front()?;
        self.used.push(device.clone());
        Some(Pick { device, action: self.action.clone(), executor: Some(node) })
    }

    /// The node with the most devices, one with a verified one before others, the target last.
    fn choose(&mut self, offers: &Offers, members: &[NodeId]) -> Option<NodeId> {
        let usable = |node: NodeId| -> Vec<&Offer> {
            let may = |offer: &&Offer| offers.executors(&offer.device, &self.action, members).contains(&node);
            offers.of(node).iter().filter(may).collect()
        };
        let fresh = members.iter().copied().filter(|node| !self.tried.contains(node));
        let able: Vec<(NodeId, Vec<&Offer>)> =
            fresh.map(|node| (node, usable(node))).filter(|(_, devices)| !devices.is_empty()).collect();
        let (node, mut devices) = able.into_iter().min_by_key(|(node, devices)| {
            let unverified = !devices.iter().any(|offer| offer.verified);
            (offers.is_target(*node), unverified, usize::MAX - devices.len())
        })?;
        devices.sort_by_key(|offer| !offer.verified);
        self.queue = devices.into_iter().map(|offer| offer.device.clone()).collect();
        self.tried.push(node);
        self.node = Some(node);
        self.used.clear();
        Some(node)
    }

    /// What the chosen node has offered meanwhile.
    fn refill(&mut self, offers: &Offers) {
        let Some(node) = self.node.filter(|_| self.queue.is_empty()) else { return };
        let may = |offer: &&Offer| {
            !self.used.contains(&offer.device)
                && offers.executors(&offer.device, &self.action, &[node]).contains(&node)
        };
        self.queue = offers.of(node).iter().filter(may).map(|offer| offer.device.clone()).collect();
    }

    fn result(&mut self, success: bool, timed_out: bool, offers: &Offers) -> Verdict {
        self.refill(offers);
        match success {
            true => Verdict::Done,
            false if timed_out && self.queue.is_empty() => Verdict::Over,
            false => Verdict::GoOn,
        }
    }

    /// What the chosen node may still do, or the node with the most to do.
    fn uses(&self, offers: &Offers) -> Vec<(String, FenceAction)> {
        let most = offers.nodes.values().max_by_key(|known| known.devices.len());
        let devices = most.into_iter().flat_map(|known| &known.devices);
        devices.map(|offer| (offer.device.clone(), self.action.clone())).collect()
    }
}

/// One level after the other, in each one device after the other. Only when all levels have failed do other nodes try them
/// again (rule 4.52.3).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LevelWalk {
    levels: Vec<Vec<Step>>,
    level: usize,
    at: usize,
    /// The node of the last pick.
    executor: Option<NodeId>,
    /// The current level has just failed.
    has_failed: bool,
    /// Every level has failed once.
    is_repeating: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Step {
    device: String,
    action: FenceAction,
    /// Failures do not count: the `on` half of a reboot (rule 4.52.5).
    optional: bool,
    failed_on: Vec<NodeId>,
    /// Another node would not help: the device has timed out, or is the watchdog.
    is_hopeless: bool,
}

impl Step {
    fn pick(&self, offers: &Offers, members: &[NodeId]) -> Option<Pick> {
        let pick = |executor| Pick { device: self.device.clone(), action: self.action.clone(), executor };
        if self.is_hopeless {
            return None;
        }
        if self.device == WATCHDOG_DEVICE {
            return Some(pick(None));
        }
        let mut able = offers.executors(&self.device, &self.action, members);
        // a node that was just switched off does not finish its own reboot
        able.retain(|node| !self.optional || !offers.is_target(*node));
        able.into_iter().find(|node| !self.failed_on.contains(node)).map(|node| pick(Some(node)))
    }
}

impl LevelWalk {
    fn new(action: &FenceAction, levels: &[Vec<String>], offers: &Offers) -> LevelWalk {
        let levels = levels.iter().map(|level| steps(action, level, offers)).collect();
        LevelWalk { levels, level: 0, at: 0, executor: None, has_failed: false, is_repeating: false }
    }

    fn next(&mut self, offers: &Offers, members: &[NodeId], may_repeat: bool) -> Option<Pick> {
        loop {
            if self.has_failed {
                self.choose_level(offers, members, may_repeat)?;
            }
            let step = self.levels.get(self.level)?.get(self.at)?;
            match step.pick(offers, members) {
                Some(pick) => {
                    self.executor = pick.executor;
                    return Some(pick);
                }
                None if step.optional => self.at += 1,
                None => self.has_failed = true,
            }
        }
    }

    /// The devices that must act in the current level, if the last pick is the first of them.
    #[must_use]
    pub fn beginning_level(&self) -> Vec<String> {
        let steps = self.levels.get(self.level).filter(|_| self.at == 0).into_iter().flatten();
        steps.filter(|step| !step.optional).map(|step| step.device.clone()).collect()
    }

    /// Moves on after a failure: to the first untried level, or else to the next one that can still succeed.
    fn choose_level(&mut self, offers: &Offers, members: &[NodeId], may_repeat: bool) -> Option<()> {
        let count = self.levels.len();
        self.is_repeating |= self.level + 1 == count;
        let can_succeed = |level: &usize| {
            self.levels[*level].iter().all(|step| step.optional || step.pick(offers, members).is_some())
        };
        let mut others = (1..=count).map(|distance| (self.level + distance) % count);
        let level = others.find(|level| !self.is_repeating || may_repeat && can_succeed(level))?;
        // the devices of another level may have undone what this one has done so far
        if level != self.level {
            (self.level, self.at) = (level, 0);
        }
        self.has_failed = false;
        Some(())
    }

    /// Another node may succeed where one failed, but a device that takes too long does so for all (as without levels,
    /// rule 4.51.4).
    fn result(&mut self, success: bool, timed_out: bool) -> Verdict {
        let Some(level) = self.levels.get_mut(self.level) else { return Verdict::Over };
        if success {
            self.at += 1;
            return if self.at >= level.len() { Verdict::Done } else { Verdict::GoOn };
        }
        if let Some(step) = level.get_mut(self.at) {
            step.failed_on.extend(self.executor);
            step.is_hopeless = timed_out && !step.optional || self.executor.is_none();
            self.has_failed = !step.optional;
        }
        Verdict::GoOn
    }

    fn only_optional_left(&self) -> bool {
        let level = self.levels.get(self.level);
        level.is_some_and(|level| self.at > 0 && level[self.at..].iter().all(|step| step.optional))
    }

    fn uses(&self) -> Vec<(String, FenceAction)> {
        self.levels.iter().flatten().map(|step| (step.device.clone(), step.action.clone())).collect()
    }
}

/// A level of two or more devices reboots by switching all off and then all on (rule 4.52.5); one of a single
/// device has it do the reboot (rule 4.52.6).
fn steps(action: &FenceAction, level: &[String], offers: &Offers) -> Vec<Step> {
    let step = |device: &String, action: &FenceAction, optional: bool| Step {
        device: device.clone(),
        action: action.to_owned(),
        optional,
        failed_on: Vec::new(),
        is_hopeless: false,
    };
    if *action != FenceAction::Reboot || level.len() < 2 {
        return level.iter().map(|device| step(device, action, false)).collect();
    }
    let comes_back = |device: &&String| {
        let of_device = || offers.all().filter(|offer| offer.device == **device);
        // the target may still run: it gets its storage back only by unfencing, when it has joined again
        let unfences = of_device().any(|offer| offer.automatic);
        !unfences && of_device().any(|offer| offer.offers_on && !offer.stays_off)
    };
    let off = level.iter().map(|device| step(device, &FenceAction::Off, false));
    off.chain(level.iter().filter(comes_back).map(|device| step(device, &FenceAction::On, true))).collect()
}
