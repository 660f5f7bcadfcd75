//! Remembers what whole merges add up to, so that long chains and dense nets of colocations stay cheap.
//!
//! A merge (rule 2.18.3) walks through dependents of dependents, and the same part of that walk is asked
//! for again by every resource above it: quadratic for a chain, exponential for a net. What a walk adds to
//! one node does not depend on the table it is merged into, as long as no entry hits both limits of the
//! score range, no table on the way runs out of usable nodes, and no entry of a clone crosses zero. The
//! [`Effect`] of a walk keeps enough to see whether that holds for a given table; where it does not, the
//! caller walks step by step.
//!
//! Never remembered: walks that meet a loop, that compare node attributes or hosts of guests, or that need
//! a scratch table. An effect is forgotten as soon as a table that it was made from changes.
//!
//! Scores multiply along a walk, and what is left of them may take millions of steps to come to nothing: a walk
//! ends where it meets a resource again, as the merge does, and not where its factor does.

use super::super::tables;
use super::preferences::{Draft, Memory, Mode, Wishes, is_merging, scaled, scratch_is_needed, single_choice};
use super::{has_influence, with_this};
use crate::model::{ColocationId, Id, Index, Model, NodeId, ResourceId};
use cib::value::Score;
use rustc_hash::FxHashSet;
use std::rc::Rc;

/// What a walk does to the entry of one node: a sequence of additions.
#[derive(Clone, Copy, Debug, PartialEq)]
struct NodeEffect {
    kind: Kind,
    /// Lowest and highest sum of the additions so far, 0 (nothing added yet) included.
    lowest: i64,
    highest: i64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    Adds(i64),
    /// INFINITY was added.
    Infinite,
    /// -INFINITY was added.
    Banned,
}

impl NodeEffect {
    fn of(amount: i64) -> NodeEffect {
        const LIMIT: i64 = Score::INFINITY.value() as i64;
        let kind = match amount {
            LIMIT.. => Kind::Infinite,
            ..=MINUS_LIMIT => Kind::Banned,
            amount => Kind::Adds(amount),
        };
        NodeEffect { kind, lowest: amount.min(0), highest: amount.max(0) }
    }

    /// This sequence, then the other.
    fn then(self, next: NodeEffect) -> NodeEffect {
        match (self.kind, next.kind) {
            (Kind::Adds(sum), kind) => NodeEffect {
                kind: match kind {
                    Kind::Adds(more) => Kind::Adds(sum.saturating_add(more)),
                    kind => kind,
                },
                lowest: self.lowest.min(sum.saturating_add(next.lowest)),
                highest: self.highest.max(sum.saturating_add(next.highest)),
            },
            (Kind::Infinite, Kind::Banned) => NodeEffect { kind: Kind::Banned, ..self },
            _ => self,
        }
    }

    /// The score after the sequence; `None` if the order of the single additions matters.
    fn applied(self, score: Score) -> Option<Score> {
        let (start, limit) = (i64::from(score.value()), i64::from(Score::INFINITY.value()));
        if score.is_minus_infinite() || self.kind == Kind::Banned {
            return Some(Score::MINUS_INFINITY);
        }
        if score.is_infinite() {
            return Some(score);
        }
        let (low, high) = (start.saturating_add(self.lowest), start.saturating_add(self.highest));
        match (low <= -limit, high >= limit) {
            (true, true) => None,
            (true, false) => Some(Score::MINUS_INFINITY),
            (false, true) => Some(Score::INFINITY),
            (false, false) => match self.kind {
                Kind::Adds(sum) => Some(Score::new(start.saturating_add(sum))),
                Kind::Infinite | Kind::Banned => None,
            },
        }
    }

    /// Whether an entry with this score is never negative on the way.
    fn keeps_acceptable(self, score: Score) -> bool {
        self.kind != Kind::Banned
            && (score.is_infinite() || i64::from(score.value()).saturating_add(self.lowest) >= 0)
    }

    /// Whether an entry with this score is negative all the way.
    fn keeps_negative(self, score: Score) -> bool {
        score.is_minus_infinite() || i64::from(score.value()).saturating_add(self.highest) < 0
    }
}

const MINUS_LIMIT: i64 = Score::MINUS_INFINITY.value() as i64;

/// What a walk does, by node index.
#[derive(Debug)]
pub struct Effect {
    nodes: Vec<NodeEffect>,
}

impl Effect {
    /// Applies the effect to a draft. False, and nothing is done, if that needs single steps.
    pub fn apply(&self, model: &Model, table: &mut Draft, mode: Mode) -> bool {
        let effect = |node: NodeId| self.nodes[node.index()];
        let stays_usable = table.iter().any(|entry| {
            effect(entry.node).keeps_acceptable(entry.score) && model.nodes[entry.node].is_available()
        });
        let crosses_zero = mode.non_negative
            && table.iter().any(|entry| {
                let effect = effect(entry.node);
                entry.unusable || !effect.keeps_acceptable(entry.score) && !effect.keeps_negative(entry.score)
            });
        if !stays_usable || crosses_zero {
            return false;
        }
        let Some(scores) =
            table.iter().map(|entry| effect(entry.node).applied(entry.score)).collect::<Option<Vec<_>>>()
        else {
            return false;
        };
        for (entry, score) in table.iter_mut().zip(scores) {
            entry.score = score;
        }
        true
    }
}

/// A walk: where it starts and how much counts. The colocation that leads there matters by no more than this, so
/// that a net costs as much as it has resources, not ways between them.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Key {
    source: ResourceId,
    /// The factor's bits.
    factor: u32,
    /// What rule 2.18.4 b looks at, where the factor is negative.
    single_choice: Option<Score>,
}

impl Key {
    /// None if what comes through this colocation cannot be remembered.
    fn of(model: &Model, source: ResourceId, id: ColocationId, factor: f32) -> Option<Key> {
        let start = start_of(model, source)?;
        let is_plain = model.colocations[id].node_attribute.is_none()
            && scratch_is_needed(model, start, id).is_none()
            && !model.placement.effects.unsuited.contains(&source);
        let single_choice = if factor < 0.0 { single_choice(model, id) } else { None };
        is_plain.then_some(Key { source, factor: factor.to_bits(), single_choice })
    }
}

/// Where the wishes of a source come from: a group is represented by its first member.
fn start_of(model: &Model, source: ResourceId) -> Option<ResourceId> {
    match model.resources[source].is_group() {
        true => model.resources[source].children.first().copied(),
        false => Some(source),
    }
}

/// The remembered effects.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// For comparison: remember nothing, walk step by step.
    pub(in crate::placement) off: bool,
    known: Index<Key, Rc<Effect>>,
    /// Sources from which no walk can be remembered, however much of it counts.
    unsuited: FxHashSet<ResourceId>,
    /// By resource: the effects that read its table, and the resources whose effects contain its effects.
    uses: Vec<Uses>,
    /// The walks of the whole plan, forgotten ones too.
    begun: usize,
}

#[derive(Clone, Debug, Default)]
struct Uses {
    keys: Vec<Key>,
    users: Vec<ResourceId>,
}

impl Effects {
    /// Forgets everything: something changed that is not a table.
    pub fn clear(&mut self) {
        self.known.clear();
        self.unsuited.clear();
        self.uses.clear();
    }

    /// Forgets every effect that was made from the table of `resource`.
    pub fn forget(&mut self, resource: ResourceId) {
        let (mut first, mut open) = (Some(resource), Vec::new());
        while let Some(resource) = first.take().or_else(|| open.pop()) {
            let Some(uses) = self.uses.get_mut(resource.index()) else { continue };
            for key in std::mem::take(&mut uses.keys) {
                self.known.remove(&key);
                self.unsuited.remove(&key.source);
            }
            open.append(&mut uses.users);
        }
    }

    fn uses_mut(&mut self, resource: ResourceId) -> &mut Uses {
        if self.uses.len() <= resource.index() {
            self.uses.resize_with(resource.index() + 1, Uses::default);
        }
        &mut self.uses[resource.index()]
    }
}

/// The effect of merging `source` through the colocation, if it can be told without knowing the table.
pub fn effect_of(
    model: &mut Model,
    source: ResourceId,
    target: ResourceId,
    id: ColocationId,
    factor: f32,
) -> Option<Rc<Effect>> {
    if model.placement.effects.off || tables::may_map_nodes(model, target) {
        return None;
    }
    remembered(model, source, id, factor)
}

/// An effect that is being computed.
struct Walk {
    key: Key,
    start: ResourceId,
    nodes: Vec<NodeEffect>,
    /// The walks that it goes on with, in order, and how many of them are added.
    onward: Vec<(ColocationId, Key)>,
    added: usize,
}

/// The effects that one is made of, each waiting for the next. Chains may be longer than a stack is deep.
#[derive(Default)]
struct Walks {
    open: Vec<Walk>,
    /// Sources and starts of the open walks: whoever meets one of them again is in a loop.
    passed: FxHashSet<ResourceId>,
    begun: usize,
}

/// One effect is made of no more walks than these, and so many for each colocation: scores that differ everywhere
/// make a walk of its own of each way through a net.
const MOST_WALKS: usize = 5_000;
const MOST_WALKS_PER_COLOCATION: usize = 64;

/// No more is remembered than this, in entries of one node each (32 bytes).
const MOST_REMEMBERED: usize = 4_000_000;

/// Nor more walks than these in one plan: where so many are forgotten and made again, remembering only costs time.
const MOST_WALKS_IN_ALL: usize = 1_000_000;

impl Walks {
    /// Begins a walk, unless it cannot be remembered; that is noted.
    fn begin(&mut self, model: &mut Model, id: ColocationId, key: Key) {
        let most = MOST_WALKS + MOST_WALKS_PER_COLOCATION * model.colocations.len();
        let effects = &model.placement.effects;
        let has_room =
            effects.known.len() * model.nodes.len() < MOST_REMEMBERED && effects.begun < MOST_WALKS_IN_ALL;
        let walk = match self.begun < most && has_room {
            true => begin(model, id, key, &self.passed),
            false => None,
        };
        let Some(walk) = walk else {
            model.placement.effects.unsuited.insert(key.source);
            return;
        };
        self.begun += 1;
        model.placement.effects.begun += 1;
        self.passed.extend([key.source, walk.start]);
        self.open.push(walk);
    }

    /// Ends the innermost walk.
    fn end(&mut self) -> Option<Walk> {
        let walk = self.open.pop()?;
        self.passed.remove(&walk.key.source);
        self.passed.remove(&walk.start);
        Some(walk)
    }
}

fn remembered(model: &mut Model, source: ResourceId, id: ColocationId, factor: f32) -> Option<Rc<Effect>> {
    let key = Key::of(model, source, id, factor)?;
    if let Some(known) = model.placement.effects.known.get(&key) {
        return Some(known.clone());
    }
    let mut walks = Walks::default();
    walks.begin(model, id, key);
    while let Some(walk) = walks.open.last_mut() {
        let effects = &mut model.placement.effects;
        let Some(&(id, next)) = walk.onward.get(walk.added) else {
            let walk = walks.end()?;
            effects.known.insert(walk.key, Rc::new(Effect { nodes: walk.nodes }));
            continue;
        };
        if effects.unsuited.contains(&next.source) {
            let walk = walks.end()?;
            effects.unsuited.insert(walk.key.source);
        } else if let Some(inner) = effects.known.get(&next) {
            for (effect, more) in walk.nodes.iter_mut().zip(&inner.nodes) {
                *effect = effect.then(*more);
            }
            walk.added += 1;
            model.budget.spend(next.source, walk.nodes.len() as u64);
        } else {
            walks.begin(model, id, next);
        }
    }
    model.placement.effects.known.get(&key).cloned()
}

/// A walk that has added the wishes of its source; `None` if it cannot be remembered. `passed`: what the walks
/// that need it went through.
fn begin(model: &mut Model, id: ColocationId, key: Key, passed: &FxHashSet<ResourceId>) -> Option<Walk> {
    let source = key.source;
    model.placement.effects.uses_mut(source).keys.push(key);
    let start = start_of(model, source)?;
    let is_loop = [source, start].iter().any(|one| passed.contains(one) || is_merging(model, *one));
    if is_loop || tables::may_map_nodes(model, start) {
        return None;
    }
    let factor = f32::from_bits(key.factor);
    model.budget.spend(source, model.nodes.len() as u64);
    let wishes = Wishes::new(model, start, id, None);
    let mut memory = Memory::default();
    let nodes: Vec<NodeEffect> = model
        .nodes
        .ids()
        .map(|node| NodeEffect::of(wishes.amount(node, start, factor, &mut memory)))
        .collect();
    let dependent = model.colocations[id].dependent;
    for read in [start, dependent] {
        if read != source {
            model.placement.effects.uses_mut(read).keys.push(key);
            model.placement.effects.uses_mut(read).users.push(source);
        }
    }
    let onward = onward(model, start, factor)?;
    for (_, next) in &onward {
        model.placement.effects.uses_mut(next.source).users.push(source);
    }
    Some(Walk { key, start, nodes, onward, added: 0 })
}

/// The walks that one goes on with after the wishes of `start`; `None` if one of them cannot be remembered.
fn onward(model: &Model, start: ResourceId, factor: f32) -> Option<Vec<(ColocationId, Key)>> {
    let influential = with_this(model, start)
        .into_iter()
        .filter(|next| has_influence(model, *next, model.colocations[*next].primary));
    let key = |next: ColocationId| {
        let colocation = &model.colocations[next];
        Some((next, Key::of(model, colocation.dependent, next, scaled(factor, colocation.score))?))
    };
    influential.map(key).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds one by one, as the rules say.
    fn plainly(score: i64, amounts: &[i64]) -> Score {
        amounts.iter().fold(Score::new(score), |sum, amount| sum + Score::new(*amount))
    }

    #[test]
    fn agrees_with_single_additions() {
        let samples = [-1_000_000, -999_999, -600_000, -1, 0, 1, 5, 600_000, 999_999, 1_000_000];
        for &start in &samples {
            for &a in &samples {
                for &b in &samples {
                    for &c in &samples {
                        let effect = NodeEffect::of(a).then(NodeEffect::of(b)).then(NodeEffect::of(c));
                        if let Some(score) = effect.applied(Score::new(start)) {
                            assert_eq!(score, plainly(start, &[a, b, c]), "{start} {a} {b} {c}");
                        }
                    }
                }
            }
        }
    }

    #[test]
    fn refuses_when_both_limits_are_in_reach() {
        let effect = NodeEffect::of(900_000).then(NodeEffect::of(-999_999)).then(NodeEffect::of(-999_999));
        assert_eq!(effect.applied(Score::new(50_000)), Some(Score::MINUS_INFINITY));
        assert_eq!(effect.then(NodeEffect::of(-999_999)).applied(Score::new(200_000)), None);
    }
}
