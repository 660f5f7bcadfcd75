//! Moves and bans. A move is a preference that is removed once the cluster has settled; it also has an end of its own,
//! in case the console is stopped before that.

use api::Operation;
use change::Configuration;
use change::moves::{Way, Wish as Place};
use cib::iso8601::Clock;
use cib::value::{Role, Score};
use commands::{Problem, clock};
use xml::Document;

use super::target::Target;
use super::{LONGEST_JOB, Wish, refusal};

/// The constraint that a move or a ban writes.
pub fn constraint(wish: &Wish) -> Option<Place> {
    let after = |seconds: u64| clock::universal_time(clock::now().timestamp() + seconds.cast_signed());
    match wish.clone() {
        Wish::Move { resource, node, promoted, stay } => {
            let until = (!stay).then(|| after(LONGEST_JOB.as_secs()));
            Some(Place { way: Way::Prefer, resource, node, promoted, until })
        }
        Wish::KeepOff { resource, node, promoted, minutes } => {
            let until = minutes.map(|minutes| after(u64::from(minutes) * 60));
            Some(Place { way: Way::Ban, resource, node, promoted, until })
        }
        _ => None,
    }
}

fn moves(wishes: &[Wish]) -> impl Iterator<Item = Place> {
    wishes.iter().filter_map(constraint).filter(|place| place.way == Way::Prefer)
}

/// Waits until the cluster has settled, and removes the preferences that were only for the move.
pub fn finish(wishes: &[Wish], target: &mut dyn Target) -> Result<(), Problem> {
    let passing: Vec<Place> = moves(wishes).filter(|place| place.until.is_some()).collect();
    let Some(first) = passing.first() else { return Ok(()) };
    let mut remove = || {
        target.operate(&Operation::WaitSettled)?;
        let before = target.document()?;
        let mut after = Configuration::new(before.clone());
        for place in &passing {
            // somebody may have moved it elsewhere meanwhile
            if change::moves::nodes_of(&after, &place.id()).contains(&place.node) {
                change::moves::remove(&mut after, &place.id());
            }
        }
        target.patch(&before, &after.document, None).map(drop)
    };
    remove().map_err(|problem| {
        refusal(format!(
            "The move left the constraint {} behind; it expires within an hour: {problem}",
            first.id()
        ))
    })
}

/// Plays the moves to their end on a copy. Refuses one that does not arrive, or would not last.
pub fn rehearse(wishes: &[Wish], copy: &mut commands::trial::Copy, now: Clock) -> Result<(), Problem> {
    if moves(wishes).next().is_none() {
        return Ok(());
    }
    copy.trial.settle();
    if let Some((Place { resource, node, .. }, reasons)) = first_absent(wishes, copy.trial.document(), now) {
        let reasons =
            if reasons.is_empty() { "its scores keep it elsewhere".to_owned() } else { reasons.join("; ") };
        return Err(refusal(format!("{resource} cannot move to {node}: {reasons}.")));
    }
    finish(wishes, copy)?;
    copy.trial.settle();
    match first_absent(wishes, copy.trial.document(), now) {
        Some((Place { resource, node, .. }, _)) => Err(refusal(format!(
            "{resource} would leave {node} again right after the move: another node scores higher. Choose \"Keep it \
             there\", or raise its resource-stickiness."
        ))),
        None => Ok(()),
    }
}

/// The first move whose resource is not at its destination, with what speaks against that node.
fn first_absent(wishes: &[Wish], document: &Document, now: Clock) -> Option<(Place, Vec<String>)> {
    let (cib, _) = cib::Cib::from_document(document);
    moves(wishes).find_map(|place| {
        let parts = view::why::why(&cib, now, &place.resource, Some(&place.node))?.parts;
        let mut there = parts.iter().filter(|part| part.active_on.contains(&place.node));
        if there.any(|part| !place.promoted || part.role == Role::Promoted) {
            return None;
        }
        let part = parts.first()?;
        let mut reasons: Vec<String> = part.obstacles.iter().map(|it| it.sentence()).collect();
        for node in part.nodes.iter().filter(|node| node.score < Score::ZERO || node.unavailable.is_some()) {
            let against =
                node.contributions.iter().filter(|it| it.change.contains('-')).map(|it| it.cause.clone());
            reasons.extend(node.unavailable.clone().map_or_else(|| against.collect(), |reason| vec![reason]));
        }
        Some((place, reasons))
    })
}
