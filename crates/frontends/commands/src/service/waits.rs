//! Waiting until the resources of a service run, or have stopped. In a dry run, the copy of the cluster plays its plans instead.

use std::collections::BTreeSet;

use view::health::copies::Copies;
use view::why::Manager;

use super::refusal;
use crate::outlook::Outlook;
use crate::watch::{Snapshot, Watch};
use crate::{Problem, copies, plain};

/// The cluster once it is idle, and `pending` names nothing more to wait for.
fn settled(
    watch: &mut Watch<'_>,
    pending: impl Fn(&Snapshot) -> Option<String>,
) -> Result<Snapshot, Problem> {
    if copies::are_used() {
        watch.session.client()?.operate(&api::Operation::WaitSettled)?;
        return Snapshot::of(watch.session);
    }
    watch.until(|now| Ok(now.activity().or_else(|| pending(now))))
}

fn states<'s>(now: &'s Snapshot, ids: &'s [String]) -> impl Iterator<Item = &'s Copies> {
    now.survey.services.iter().filter(|it| ids.contains(&it.service.id))
}

/// The nodes on which these primitives are up.
pub(super) fn hosts(now: &Snapshot, ids: &[String]) -> Vec<String> {
    Vec::from_iter(BTreeSet::from_iter(states(now, ids).flat_map(|it| it.service.hosts.clone())))
}

/// The nodes on which a service is up.
pub fn nodes_of(now: &Snapshot, service: &change::services::Service) -> Vec<String> {
    hosts(now, &service.serving_ids())
}

/// Waits for those of the primitives `ids` that should run. Gives their nodes.
///
/// # Errors
/// One of them stays down; the error has the reasons. A dry run leaves that to its preview.
pub fn until_up(watch: &mut Watch<'_>, name: &str, ids: &[String]) -> Result<Vec<String>, Problem> {
    // an agent may set its promotion score some monitors after the start
    let awaits_promotion = |it: &&Copies| {
        it.service.promotable
            && it.service.is_down()
            && !it.running.is_empty()
            && !it.service.obstacles.iter().any(|it| it.cause.is_failure())
    };
    let now = settled(watch, |now| {
        let server = &states(now, ids).find(awaits_promotion)?.service;
        Some(format!("the promotion of {} ({})", server.id, server.reason()))
    })?;
    let down = Vec::from_iter(states(&now, ids).filter(|it| it.service.is_down()).map(|it| &it.service));
    if down.is_empty() || copies::are_used() {
        return Ok(hosts(&now, ids));
    }
    let causes = BTreeSet::from_iter(down.iter().flat_map(|it| &it.obstacles).map(|it| &it.cause));
    let reasons = causes.iter().map(|it| {
        format!("\n  {}\n    -> {}", plain(&it.sentence()), plain(&it.labelled_advice(Manager::Systole)))
    });
    Err(refusal(format!("{name} is not running:{}", String::from_iter(reasons))))
}

/// # Errors
/// The cluster is idle, and one of the resources `ids` is still active.
pub fn until_stopped(watch: &mut Watch<'_>, ids: &[String]) -> Result<(), Problem> {
    let now = settled(watch, |_| None)?;
    let outlook = Outlook::current(&now.configuration.document)?;
    for id in ids {
        let nodes = outlook.active_on(id);
        if !nodes.is_empty() {
            let nodes = nodes.join(", ");
            return Err(refusal(format!("{id} has not stopped on {nodes}: 'systole why {id}' shows why")));
        }
    }
    Ok(())
}
