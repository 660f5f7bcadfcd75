//! Moves and bans. A move is a preference that is removed once the cluster has settled; it also has an end of its own,
//! in case the console is stopped before that.

use api::Operation;
use change::Configuration;
use change::moves::{Way, Wish as Place};
use cib::iso8601::Clock;
use cib::value::{Role, Score};
use commands::{Problem, clock};
use view::why::ResourceWhy;
use xml::Document;

use super::target::Target;
use super::{LONGEST_JOB, Wish, refusal};

/// The constraint that a move or a ban writes.
pub fn constraint(wish: &Wish) -> Option<Place> {
    let after = |seconds: u64| clock::universal_time(clock::now().timestamp() + seconds.cast_signed());
    match wish.clone() {
        Wish::Move { resource, node, promoted, stay, away } => {
            let until = (!stay).then(|| after(LONGEST_JOB.as_secs()));
            Some(Place { way: if away { Way::Ban } else { Way::Prefer }, resource, node, promoted, until })
        }
        Wish::KeepOff { resource, node, promoted, minutes } => {
            let until = minutes.map(|minutes| after(u64::from(minutes) * 60));
            Some(Place { way: Way::Ban, resource, node, promoted, until })
        }
        _ => None,
    }
}

fn moves(wishes: &[Wish]) -> impl Iterator<Item = Place> {
    wishes.iter().filter(|it| matches!(it, Wish::Move { .. })).filter_map(constraint)
}

pub fn restarted(wishes: &[Wish]) -> impl Iterator<Item = &str> {
    wishes.iter().filter_map(|it| if let Wish::Restart { resource } = it { Some(&**resource) } else { None })
}

/// Waits until the cluster has settled, and removes the preferences that were only for the move.
pub fn finish(wishes: &[Wish], target: &mut dyn Target) -> Result<(), Problem> {
    let passing: Vec<Place> = moves(wishes).filter(|place| place.until.is_some()).collect();
    // a DC of an older release does not remove these
    let restarts: Vec<String> = restarted(wishes).map(change::restart::id).collect();
    let ids: Vec<String> = passing.iter().map(Place::id).chain(restarts.clone()).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let mut remove = || {
        target.operate(&Operation::WaitSettled)?;
        let before = target.document()?;
        let mut after = Configuration::new(before.clone());
        restarts.iter().for_each(|id| _ = change::moves::remove(&mut after, id));
        for place in &passing {
            // somebody may have moved it elsewhere meanwhile
            if change::moves::nodes_of(&after, &place.id()).contains(&place.node) {
                change::moves::remove(&mut after, &place.id());
            }
        }
        target.patch(&before, &after.document, None).map(drop)
    };
    // the DC may remove a constraint at the same moment
    remove().or_else(|_| remove()).map_err(|problem| {
        refusal(format!(
            "Could not remove {}; see Manual overrides on the overview: {problem}",
            ids.join(", ")
        ))
    })
}

/// Plays the moves to their end on a copy. Refuses one that does not arrive, or would not last.
pub fn rehearse(wishes: &[Wish], copy: &mut commands::trial::Copy, now: Clock) -> Result<(), Problem> {
    if moves(wishes).next().is_none() {
        return Ok(());
    }
    copy.trial.settle();
    if let Some((Place { resource, node, way, .. }, reasons)) =
        first_absent(wishes, copy.trial.document(), now)
    {
        let reasons =
            if reasons.is_empty() { "its scores keep it elsewhere".to_owned() } else { reasons.join("; ") };
        let direction = if way == Way::Ban { "away from" } else { "to" };
        return Err(refusal(format!("{resource} cannot move {direction} {node}: {reasons}.")));
    }
    finish(wishes, copy)?;
    copy.trial.settle();
    match first_absent(wishes, copy.trial.document(), now) {
        Some((Place { resource, node, way: Way::Ban, .. }, _)) => Err(refusal(format!(
            "{resource} would return to {node} right after the move. Ban it from there, or raise its resource-stickiness."
        ))),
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
        let has_role = |part: &&ResourceWhy| !place.promoted || part.role == Role::Promoted;
        let is_there = there.any(|part| has_role(&part));
        if place.way == Way::Ban {
            let runs = parts.iter().filter(has_role).any(|part| !part.active_on.is_empty());
            let reason =
                if is_there { "the cluster does not stop it there" } else { "no other node can run it" };
            return (is_there || !runs).then(|| (place, vec![reason.to_owned()]));
        }
        if is_there {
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
