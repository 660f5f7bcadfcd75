//! Moves the services off a node before its fencing is tested: if the device fails the test, nothing is left running there.
//!
//! The standby lasts until the node's restart, so the fencing ends it, even if this command runs on that node.

use std::time::Duration;

use api::{AttributeChange, AttributeQuery};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session, exit};

use crate::signals;

const STANDBY: &str = "standby";

const TIMEOUT: Duration = Duration::from_secs(1800);

/// Runs `test` once the node's services have moved or stopped. Afterwards the node's standby state is as before.
pub fn with_empty_node(
    session: &mut Session,
    node: &str,
    test: impl FnOnce(&mut Session) -> Result<(), Problem>,
) -> Result<(), Problem> {
    let before = Snapshot::of(session)?;
    let services = Vec::from_iter(managed_on(&before, node));
    if services.is_empty() {
        return test(session);
    }
    let earlier = standby(session, node)?;
    signals::note().map_err(|error| Problem::new(exit::ERROR, format!("cannot handle signals: {error}")))?;
    println!("Moving the services off {node}: {}", services.join(", "));
    set_standby(session, node, Some("on".to_owned()))?;
    let moved = await_move(session, node, &services);
    signals::release();
    let outcome = moved.and_then(|()| test(session));
    // the attribute is still there only if the node was not fenced
    let restored = standby(session, node).and_then(|now| {
        if now.is_some() && now != earlier { set_standby(session, node, earlier) } else { Ok(()) }
    });
    if let Err(problem) = restored {
        eprintln!(
            "WARNING: {node} may still be in standby ({problem}): 'crm_standby -N {node} -l reboot -D' ends that."
        );
    }
    outcome
}

fn managed_on<'a>(now: &'a Snapshot, node: &'a str) -> impl Iterator<Item = &'a str> {
    let all = now.survey.services.iter();
    all.filter(move |it| it.running.iter().any(|it| it.host == node && it.managed)).map(|it| &*it.service.id)
}

/// Work for other services is not waited for.
fn await_move(session: &mut Session, node: &str, services: &[&str]) -> Result<(), Problem> {
    let down = |now: &Snapshot| {
        let all = now.survey.services.iter().map(|it| &it.service);
        Vec::from_iter(all.filter(|it| services.contains(&&*it.id) && it.is_down()).map(|it| it.id.clone()))
    };
    let mut watch = Watch { session, timeout: TIMEOUT, say: &|line| eprintln!("{line}"), guard: &|_| Ok(()) };
    let after = watch.until(|now| {
        if signals::came() {
            return Err(Problem::new(exit::ERROR, format!("interrupted: {node} was not fenced")));
        }
        let has_moved = managed_on(now, node).next().is_none() && down(now).is_empty();
        Ok(now.activity().filter(|_| !has_moved))
    })?;
    // a database whose commits wait for its standby counts as down too
    let runs =
        |id: &String| after.survey.services.iter().any(|it| it.service.id == *id && !it.running.is_empty());
    for id in down(&after).into_iter().filter(|id| !runs(id)) {
        eprintln!("WARNING: {id} has not started on another node, and is down until {node} is back.");
    }
    Ok(())
}

fn standby(session: &mut Session, node: &str) -> Result<Option<String>, Problem> {
    let query = AttributeQuery { node: Some(node.to_owned()), name: Some(STANDBY.to_owned()), unset: false };
    Ok(session.client()?.attributes(&query)?.pop().map(|it| it.value))
}

fn set_standby(session: &mut Session, node: &str, value: Option<String>) -> Result<(), Problem> {
    let change = AttributeChange {
        node: Some(node.to_owned()),
        name: STANDBY.to_owned(),
        value,
        ..Default::default()
    };
    session.client()?.change_attribute(&change)?;
    Ok(())
}
