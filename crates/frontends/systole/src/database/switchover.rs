//! `systole service move` for a database.

use std::time::{Duration, Instant};

use change::Configuration;
use change::moves::{Way, Wish};
use commands::{Problem, Session, copies, plain};
use postgresql_types::State;
use view::health::database::{Database, Member};

use super::{check_member, find, refusal, state, unchanged};

/// Longer than the timeouts of a demotion and a promotion.
const TIMEOUT: u32 = 700;

/// How long it waits for a standby to stream. After a switchover, the former primary needs some seconds for that.
const CATCH_UP: Duration = Duration::from_secs(60);

/// The standbys that the user would accept as the next primary.
fn candidates<'a>(database: &'a Database, target: Option<&str>) -> Vec<&'a Member> {
    database.standbys().filter(|it| target.is_none_or(|node| it.node == node)).collect()
}

/// What to wait for, if no candidate streams yet, and one is running and reports no problem. It may still never connect.
fn awaited(candidates: &[&Member]) -> Option<String> {
    let on_the_way = [State::Recovering, State::Waiting, State::CatchingUp].map(State::name);
    let next = candidates.iter().find(|it| on_the_way.contains(&it.state()) && it.problem().is_none());
    let next = next.filter(|_| !candidates.iter().any(|it| it.streams()))?;
    Some(format!("{} to stream from the primary (it is {})", next.node, next.describe()))
}

/// Names what does not move with the primary.
fn warn(database: &Database, primary: &str) {
    let slots = database.primary_slots().join(", ");
    if !slots.is_empty() {
        eprintln!(
            "Warning: these replication slots do not move, and will keep WAL on {primary}: {}. Create them on the new primary, and drop them on {primary}.",
            plain(&slots)
        );
    }
    if let Some(archiver) = database.primary().and_then(|it| it.report.as_ref()?.archiver.as_ref()) {
        eprintln!(
            "Warning: on {primary}, {}. Until the archive works, it lacks the newer WAL. With archive_library, the switchover waits for it, \
             for up to five minutes without a primary.",
            plain(&archiver.text())
        );
    }
}

/// Without a node, the scheduler chooses among the standbys.
pub fn switch_over(session: &mut Session, id: &str, target: Option<&str>) -> Result<(), Problem> {
    let mut watch = crate::steps::watch(session, TIMEOUT);
    let now = watch.until(|_| Ok(None))?;
    let database = find(&now.configuration, Some(id))?;
    target.iter().try_for_each(|it| check_member(&database, it))?;
    let began = Instant::now();
    let now = watch.until(|now| {
        let current = state(now, &database)?;
        let may_wait = current.primary().is_some() && began.elapsed() < CATCH_UP && !copies::are_used();
        Ok(awaited(&candidates(current, target)).filter(|_| may_wait))
    })?;
    let before = state(&now, &database)?;
    let no_primary = || unchanged(refusal(format!("{id} has no primary: 'systole why {id}' shows why")));
    let primary = before.primary().ok_or_else(no_primary)?.node.clone();
    if target == Some(&primary) {
        println!("The primary of {id} is on {primary} already.");
        return Ok(());
    }
    let candidates = candidates(before, target);
    if !candidates.iter().any(|it| it.streams()) {
        let states = Vec::from_iter(candidates.iter().map(|it| format!("{} is {}", it.node, it.describe())))
            .join("; ");
        return Err(unchanged(refusal(format!("only a standby that streams can take over, and {states}"))));
    }
    let (way, node) = target.map_or((Way::Ban, primary.clone()), |node| (Way::Prefer, node.to_owned()));
    let wish = Wish { way, resource: super::clone_of(&now, &database), node, promoted: true, until: None };
    warn(before, &primary);
    eprintln!("Switching {id} over...");
    watch.session.edit("systole", |it: &mut Configuration| Ok::<_, Problem>(wish.write_temporary(it)))?;
    if copies::are_used() {
        return Ok(());
    }
    let now = watch.idle()?;
    match state(&now, &database)?.primary().map(|it| &*it.node) {
        Some(node) if node != primary && target.is_none_or(|it| it == node) => {
            println!("The primary of {id} is on {node}.")
        }
        other => {
            let place = other
                .map_or_else(|| "has no primary".to_owned(), |node| format!("has its primary on {node}"));
            return Err(refusal(format!("{id} {place}: 'systole why {id}' shows why")));
        }
    }
    Ok(())
}
