//! Moving the services off a node, and putting it back. Both can be repeated after an interruption.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::watch::{Snapshot, Watch};
use crate::{Problem, exit};
use api::CheckAction;
use change::Configuration;
use view::health::copies::Copies;
use view::health::hosts::Table;
use view::health::replication::{Kind, Replication};

use super::judge::{self, Hosts, Verdict};
use super::mark::{self, Counts, Mark};

pub const CLIENT: &str = "systole";

/// The beginning of the ids of the constraints that bring services back after a failed drain.
const BACK: &str = "cli-drain-back-";

/// An idle cluster that lacks an instance for so long will not start it.
const GIVE_UP: Duration = Duration::from_secs(60);

/// The longest wait for an agent to rate a replica again, and the time that its monitor gets on top of its interval.
const LONGEST_RATING: Duration = Duration::from_secs(120);
const MONITOR: Duration = Duration::from_secs(3);

/// The fail counts of services at one moment.
struct Failures(BTreeMap<(String, String), (i32, Option<i64>)>);

impl Failures {
    fn of(now: &Snapshot) -> Failures {
        let is_service = |id: &str| now.survey.services.iter().any(|it| it.service.id == id);
        let all = now
            .survey
            .fail_counts
            .iter()
            .filter(|it| it.count > 0 && is_service(cib::base_name(&it.resource)));
        Failures(
            all.map(|it| {
                ((cib::base_name(&it.resource).to_owned(), it.node.clone()), (it.count, it.last_failure))
            })
            .collect(),
        )
    }

    /// The services that have failed since, with the nodes.
    fn since(&self, now: &Snapshot) -> Vec<(String, String)> {
        let is_new = |(key, value): &(_, _)| self.0.get(key).is_none_or(|old| old < value);
        Failures::of(now).0.into_iter().filter(is_new).map(|it| it.0).collect()
    }

    fn check(&self, now: &Snapshot) -> Result<(), Problem> {
        let Some((id, node)) = self.since(now).into_iter().next() else { return Ok(()) };
        let advice = format!("'systole events' shows why; after the repair, run 'pcs resource cleanup {id}'");
        Err(Problem::new(exit::ERROR, format!("{id} has failed on {node}: {advice}")))
    }
}

fn edit<T>(
    watch: &mut Watch<'_>,
    change: impl Fn(&mut Configuration) -> Result<T, Problem>,
) -> Result<T, Problem> {
    let guard = watch.guard;
    watch.session.edit(CLIENT, |it| guard(it).and_then(|()| change(it)))
}

/// An idle cluster, with fresh checks of all hosts.
pub fn verify(watch: &mut Watch<'_>, action: CheckAction) -> Result<(Snapshot, Table), Problem> {
    watch.idle()?;
    let table = watch.check_hosts(action, Vec::new())?;
    Ok((watch.idle()?, table))
}

/// Waits until no replicated disk is being resynchronised, unless that copy is on the node `ignored`.
pub fn await_resync(watch: &mut Watch<'_>, ignored: Option<&str>) -> Result<(), Problem> {
    watch.until(|now| Ok(now.survey.disks().find_map(|it| resync(it, ignored)))).map(drop)
}

fn resync(data: &Replication, ignored: Option<&str>) -> Option<String> {
    let copy = data.resyncing().find(|it| Some(&*it.node) != ignored)?;
    let progress = copy.progress.map(|it| format!(" ({it} %)")).unwrap_or_default();
    Some(format!("the resynchronisation of {} on {}{progress}", data.id, copy.node))
}

pub fn judge(
    watch: &mut Watch<'_>,
    now: &Snapshot,
    hosts: Hosts<'_>,
    node: &str,
) -> Result<Verdict, Problem> {
    let trial = crate::trial::of_cluster(watch.session.client()?, now.configuration.document.clone())?;
    judge::drain(now, trial, hosts, node)
}

/// Returns when no service runs on the node, and the others have taken over. If they do not, it is put back.
/// `announce` gets the verdict, unless the node was drained already.
pub fn drain(
    watch: &mut Watch<'_>,
    node: &str,
    allow_differences: bool,
    announce: impl Fn(&Verdict),
) -> Result<(), Problem> {
    let mut before = watch.idle()?;
    if !mark::drained(&before.configuration).iter().any(|it| it == node) {
        await_resync(watch, Some(node))?;
        let (now, table) = verify(watch, CheckAction::Agents)?;
        let hosts = Hosts { table: &table, allow_differences };
        let trial = crate::trial::of_cluster(watch.session.client()?, now.configuration.document.clone())?;
        // the session is strict, so of two drains at once, the second is judged with the first
        announce(&edit(watch, |configuration| {
            let mut trial = trial.clone();
            trial.replace(configuration.document.clone());
            let verdict =
                judge::drain(&Snapshot::with(now.live.clone(), configuration.clone()), trial, hosts, node)?;
            verdict.mark.write(configuration, node).map(|()| verdict)
        })?);
        before = now;
    }
    let (failures, mut down_since) = (Failures::of(&before), None);
    let moved = watch.until(|now| {
        failures.check(now)?;
        let Some(mark) =
            Mark::of(&now.configuration, node).filter(|_| mark::is_standby(&now.configuration, node))
        else {
            return Err(Problem::new(
                exit::ERROR,
                format!("the standby of {node} was ended by someone else"),
            ));
        };
        let stays = now.survey.services.iter().find(|it| it.running.iter().any(|it| it.host == node));
        let stays = stays.map(|it| format!("{} to leave {node}", it.service.id));
        let down = now
            .survey
            .services
            .iter()
            .find(|it| is_missed(it, &mark) && !mark.bound.contains(&it.service.id));
        give_up(
            now,
            stays.or_else(|| down.map(|it| format!("{} ({})", it.service.id, it.service.reason()))),
            &mut down_since,
        )
    });
    moved.map(drop).map_err(|problem| match go_back(watch, node, &before, &failures) {
        Ok(()) if !Snapshot::of(watch.session).is_ok_and(|now| now.is_online(node)) => {
            problem.followed_by(&format!("{node} is offline, and no longer in standby. The services are up."))
        }
        Ok(()) => problem.followed_by(&format!("{node} is in service again, and the services are up.")),
        Err(other) => problem.followed_by(&format!("Putting {node} back has failed too: {other}")),
    })
}

/// It was up before the drain, and is not.
fn is_missed(it: &Copies, mark: &Mark) -> bool {
    let Counts(running, _, promoted) = mark.counts(&it.service.id);
    it.service.is_down() && if it.service.promotable { promoted > 0 } else { running > 0 }
}

/// What to wait for; an error if the cluster has been idle without it for long. Agents need a moment to set scores and attributes.
fn give_up(
    now: &Snapshot,
    missing: Option<String>,
    since: &mut Option<Instant>,
) -> Result<Option<String>, Problem> {
    let Some(missing) = missing.filter(|_| now.live.settled) else {
        *since = None;
        return Ok(now.activity());
    };
    match since.get_or_insert_with(Instant::now).elapsed() > GIVE_UP {
        true => {
            Err(Problem::new(exit::ERROR, format!("the cluster is idle, and waits in vain for {missing}")))
        }
        false => Ok(Some(missing)),
    }
}

/// Services that have failed elsewhere return to the node. Which replica is promoted is left to the agent.
fn go_back(watch: &mut Watch<'_>, node: &str, before: &Snapshot, failures: &Failures) -> Result<(), Problem> {
    let now = watch.until(|_| Ok(None))?;
    let (mark, failed) = (Mark::of(&now.configuration, node).unwrap_or_default(), failures.since(&now));
    let was_here =
        |it: &&Copies| it.service.hosts == [node] && failed.iter().any(|(id, _)| *id == it.service.id);
    let returning =
        Vec::from_iter(before.survey.services.iter().filter(was_here).filter(|it| !it.service.promotable));
    edit(watch, |configuration| {
        mark.remove(configuration, node)?;
        let section = configuration.section_or_new("constraints");
        for it in &returning {
            let id = configuration.free_id(&format!("{BACK}{}", it.service.top));
            let location = [("id", &*id), ("rsc", &it.service.top), ("node", node), ("score", "INFINITY")];
            configuration.append(section, "rsc_location", &location);
        }
        Ok(())
    })?;
    let returned = await_return(watch, &mark, failures);
    edit(watch, remove_constraints)?;
    returned
}

fn await_return(watch: &mut Watch<'_>, mark: &Mark, failures: &Failures) -> Result<(), Problem> {
    let now = watch.idle()?;
    // an agent that calls its configuration invalid keeps the service off all nodes
    let is_down = |id: &str| {
        now.survey
            .services
            .iter()
            .any(|it| it.service.id == id && it.service.is_down() && !it.service.promotable)
    };
    for (id, node) in failures.since(&now).into_iter().filter(|(id, _)| is_down(id)) {
        let cleanup =
            api::Operation::Cleanup { resource: Some(id), node: Some(node), action: None, interval_ms: None };
        watch.session.client()?.operate(&cleanup)?;
    }
    let mut since = None;
    let missing = |now: &Snapshot| {
        now.survey
            .services
            .iter()
            .find(|it| is_missed(it, mark))
            .map(|it| format!("{} ({})", it.service.id, it.service.reason()))
    };
    watch.until(|now| give_up(now, missing(now), &mut since)).map(drop)
}

/// Also for those that an interrupted command has left.
pub fn remove_constraints(configuration: &mut Configuration) -> Result<(), Problem> {
    let all = configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
    for it in Vec::from_iter(all.into_iter().filter(|it| configuration.id(*it).starts_with(BACK))) {
        configuration.document.remove(it);
    }
    Ok(())
}

pub fn await_join(watch: &mut Watch<'_>, node: &str) -> Result<(), Problem> {
    watch.until(|now| Ok((!now.is_online(node)).then(|| format!("{node} to join the cluster")))).map(drop)
}

/// Waits for the node, checks it, ends its standby, and waits until the services have the copies that they had before.
pub fn undrain(watch: &mut Watch<'_>, node: &str, allow_differences: bool) -> Result<(), Problem> {
    await_join(watch, node)?;
    let (now, table) = verify(watch, CheckAction::Agents)?;
    let Some(mark) = Mark::of(&now.configuration, node) else { return Ok(()) };
    let hosts = Hosts { table: &table, allow_differences };
    if !mark.was_standby {
        judge::refuse(
            &format!("{node} stays in standby, because it is not fit"),
            judge::fitness(&now, hosts, node),
        )?;
    }
    edit(watch, |it| remove_constraints(it).and_then(|()| mark.end_standby(it, node)))?;
    let (failures, mut missing_since, mut rated_since) = (Failures::of(&now), None, None);
    watch.until(|now| {
        failures.check(now)?;
        let (missing, behind) = shortfall(now, &mark, node);
        let awaited = give_up(now, missing, &mut missing_since)?;
        if behind.is_some() || !now.survey.services.iter().any(|it| is_replica_on(it, node)) {
            rated_since = None;
            return Ok(awaited.or(behind));
        }
        // a score may be older than the replica's start
        let intervals = now.survey.services.iter().filter(|it| is_replica_on(it, node)).map(|it| it.interval);
        let rating = Duration::from_millis(intervals.max().unwrap_or(0)).min(LONGEST_RATING) + MONITOR;
        let is_rated = rated_since.get_or_insert_with(Instant::now).elapsed() > rating;
        Ok(awaited.or_else(|| (!is_rated).then(|| format!("the agents to confirm the replicas on {node}"))))
    })?;
    edit(watch, |it| mark.remove(it, node))
}

/// What to wait for while a replica is not in sync.
fn lagging(copies: &Copies) -> String {
    let disk = copies.service.replication.as_ref().filter(|it| it.kind == Kind::Disk);
    disk.and_then(|it| resync(it, None)).unwrap_or_else(|| {
        let problem = disk.and_then(|it| it.against_failover.first()).map(|it| format!(" ({})", it.short()));
        format!("the replicas of {} to be in sync{}", copies.service.id, problem.unwrap_or_default())
    })
}

fn is_replica_on(it: &Copies, node: &str) -> bool {
    it.service.promotable && it.running.iter().any(|it| it.host == node && !it.promoted)
}

/// An instance that is missing, and a replica that is not in sync. Nodes that are still drained are not waited for.
pub fn shortfall(now: &Snapshot, mark: &Mark, node: &str) -> (Option<String>, Option<String>) {
    let others = Vec::from_iter(mark::drained(&now.configuration).into_iter().filter(|it| it != node));
    let bound = Vec::from_iter(
        others.iter().filter_map(|it| Mark::of(&now.configuration, it)).flat_map(|it| it.bound),
    );
    let (mut missing, mut behind) = (None, None);
    for it in
        now.survey.services.iter().filter(|it| it.service.should_run() && !bound.contains(&it.service.id))
    {
        let (id, had, has) = (&it.service.id, mark.counts(&it.service.id), Counts::of(it));
        let lacks = |had: usize, has: usize| has + others.len() < had.min(it.possible);
        if is_missed(it, mark) || lacks(had.0, has.0) {
            missing.get_or_insert_with(|| format!("{id} to run as before ('systole why {id}')"));
        }
        if lacks(had.1, has.1) || lacks(had.2, has.2) {
            behind.get_or_insert_with(|| lagging(it));
        }
    }
    (missing, behind)
}
