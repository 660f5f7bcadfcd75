//! The action `promote`: a vote, and then the steps that the rule has given.

use std::io;
use std::time::{Duration, Instant};

use postgresql_rule::{Mark, Position, Quorum, Refusal, Step, print_lsn};
use postgresql_types::{Commits, Flaw, FlawKind, PRIMARY_SCORE, Problem, REFUSED, Report, State};

use crate::actions::{ERROR, Failure};
use crate::data::NO_SPACE;
use crate::instance::{Instance, Role};
use crate::notes::{Durable, Volatile};
use crate::process::{seconds, wait_for};
use crate::query::{Access, Server};
use crate::settings::SYNCHRONOUS;
use crate::vote::{self, Vote};
use crate::{archive, job, server};

/// A catch-up that makes no progress for this long is given up. The other voter may no longer have the WAL.
const STALL: Duration = seconds(10);

/// Why this member is not promoted.
pub type Obstacle = (Problem, String);

pub fn explain(refusal: Refusal) -> Obstacle {
    match refusal {
        Refusal::NotReady => {
            (Problem::PromotionFailed, "its server has not finished its recovery".to_owned())
        }
        Refusal::Primary { name } => (Problem::OtherPrimary, format!("{name} runs a primary")),
        Refusal::NoMajority { needed, missing } => {
            let who = if needed == missing.len() {
                missing.join(" and ")
            } else {
                format!("{needed} of {}", missing.join(", "))
            };
            (Problem::NoMajority, format!("this copy may lack commits, so {who} must answer first"))
        }
        Refusal::Diverged { best } => {
            (Problem::Behind, format!("{best} has a newer timeline, which this copy cannot follow"))
        }
        Refusal::NotFounder => (
            Problem::NoMajority,
            "replication was never complete, so only the original server has all commits".to_owned(),
        ),
        Refusal::OtherMembers { recorded } => {
            (Problem::OtherMembers, format!("the members of the database are {}", recorded.join(",")))
        }
    }
}

/// A promotion that takes longer than this says what it waits for.
const QUIET: Duration = seconds(2);

/// The job does not report during a promotion.
pub fn tell_wait(instance: &Instance, began: Instant, what: &str) {
    if began.elapsed() > QUIET && !what.is_empty() {
        let flaws = vec![Flaw::new(FlawKind::Awaits, what)];
        instance.publish_report(&Report { flaws, ..Report::new(State::Waiting) });
    }
}

fn failed(error: io::Error) -> Obstacle {
    (Problem::PromotionFailed, error.to_string())
}

pub fn promote(instance: &Instance, timeout: Duration) -> Result<(), Failure> {
    if instance.role() == Some(Role::Primary) {
        let status = instance.connect(&instance.name, Access::Plain, timeout)?.status()?;
        return if status.leads() {
            Ok(())
        } else {
            Err(Failure(ERROR, "an earlier promotion has not finished".to_owned()))
        };
    }
    let is_started = || matches!(instance.role(), Some(Role::Starting | Role::Standby));
    if is_started() {
        job::end(instance)?;
    }
    if !is_started() {
        instance.forget_published()?;
        instance.publish(&Report::new(State::Unusable), None);
        return Err(Failure(ERROR, format!("{REFUSED}this copy is under repair")));
    }
    crate::conflicts::watch_candidate(instance);
    let (problem, text) = match attempts(instance, Instant::now() + timeout) {
        Ok(commits) => {
            instance.volatile.clear(Volatile::Failed)?;
            instance.publish(
                &Report { commits: Some(commits), ..Report::new(State::Primary) },
                Some(PRIMARY_SCORE),
            );
            return Ok(());
        }
        Err(obstacle) => obstacle,
    };
    instance.publish(&Report::new(State::Waiting).with_problem(problem, &text), None);
    // the job sees the other obstacles by itself, and when they end
    if matches!(problem, Problem::PromotionFailed | Problem::Behind) {
        job::Backoff::note(instance, Volatile::Failed, &text)?;
    }
    Err(Failure(ERROR, if problem == Problem::PromotionFailed { text } else { format!("{REFUSED}{text}") }))
}

fn left(deadline: Instant) -> Duration {
    deadline.saturating_duration_since(Instant::now())
}

/// A voter that cannot store its marks, as with a full disk, must not hold up the others. The vote is then repeated without it, which
/// the rule allows as it does after a crash.
fn attempts(instance: &Instance, deadline: Instant) -> Result<Commits, Obstacle> {
    let (mut excluded, mut first) = (Vec::new(), None);
    loop {
        let count = excluded.len();
        match attempt(instance, &mut excluded, deadline) {
            Err(obstacle) if excluded.len() > count => {
                instance.log(format!("voting again, because {}", obstacle.1));
                first.get_or_insert(obstacle);
            }
            outcome => return outcome.map_err(|last| first.unwrap_or(last)),
        }
    }
}

/// Adds another member to `excluded` if a step fails there.
fn attempt(instance: &Instance, excluded: &mut Vec<String>, deadline: Instant) -> Result<Commits, Obstacle> {
    instance.storage().require_whole().map_err(|it| (Problem::MissingVolume, it.to_string()))?;
    if instance.free_space() < NO_SPACE {
        return Err((Problem::LowSpace, instance.space_text()));
    }
    let mut vote = vote::hold(instance, excluded, left(deadline)).map_err(explain)?;
    let own = vote.voters[&instance.name].1.history.timeline;
    if instance.target_above(own).map_err(failed)?.is_some() {
        instance.log("restarting before the promotion, to forget a timeline of which no WAL has arrived");
        drop(vote);
        server::stop(&instance.layout().datadir, seconds(60))
            .and_then(|()| server::launch(instance))
            .map_err(failed)?;
        vote = vote::hold(instance, excluded, left(deadline)).map_err(explain)?;
    }
    instance.set_role(Role::Standby).map_err(failed)?;
    let place = |it: Position| format!("{} on timeline {}", print_lsn(it.lsn), it.timeline);
    let positions = Vec::from_iter(
        vote.voters.iter().map(|(name, it)| format!("{name} is at {}", place(it.1.position()))),
    );
    instance.log(format!("promoting: {}", positions.join(", ")));
    let mut commits = Commits::Replicated;
    for step in std::mem::take(&mut vote.steps) {
        match step {
            Step::CatchUp { from, to } => {
                catch_up(instance, voter(&mut vote, &instance.name), &from, to, deadline)?
            }
            Step::Replicate(quorum) => {
                commits = if quorum.is_some() { Commits::Replicated } else { Commits::OneCopy };
                replicate(instance, voter(&mut vote, &instance.name), quorum.as_ref()).map_err(failed)?;
            }
            Step::Promise { ref voter, .. } | Step::ClearMarks { ref voter } if *voter != instance.name => {
                let name = voter.clone();
                perform(instance, &mut vote, step, deadline).map_err(|error| {
                    excluded.push(name.clone());
                    (Problem::PromotionFailed, format!("{name} cannot store its vote: {error}"))
                })?;
            }
            step => perform(instance, &mut vote, step, deadline).map_err(failed)?,
        }
    }
    for (name, (server, _)) in vote.voters.iter_mut().filter(|it| *it.0 != instance.name) {
        // its job would do the same a moment later
        server.session.timeout = seconds(2);
        let _ = server.attach(&instance.stream_from(&instance.name, name, true));
    }
    if commits == Commits::Replicated {
        let lsn = voter(&mut vote, &instance.name).status().map_err(failed)?.lsn;
        instance.volatile.set(Volatile::Synchronous, &lsn.to_string()).map_err(failed)?;
    }
    Ok(commits)
}

fn voter<'v>(vote: &'v mut Vote, name: &str) -> &'v mut Server {
    &mut vote.voters.get_mut(name).expect("the rule names only voters").0
}

fn perform(instance: &Instance, vote: &mut Vote, step: Step, deadline: Instant) -> io::Result<()> {
    match step {
        Step::Promise { voter: name, timeline } => {
            let server = voter(vote, &name);
            server.set_mark(Mark::Promise(timeline))?;
            server.drop_marks_that(|it| matches!(it, Mark::Promise(older) if older < timeline))
        }
        Step::ClearMarks { voter: name } => voter(vote, &name).drop_marks_that(Mark::is_of_pair),
        Step::MarkAlone => {
            let own = voter(vote, &instance.name);
            own.set_mark(Mark::Alone).and_then(|()| own.drop_marks_that(|it| matches!(it, Mark::Heir(_))))
        }
        Step::Promote { timeline } => {
            become_primary(instance, voter(vote, &instance.name), timeline, deadline)
        }
        Step::CatchUp { .. } | Step::Replicate(_) => Ok(()),
    }
}

fn catch_up(
    instance: &Instance,
    own: &mut Server,
    from: &str,
    to: Position,
    deadline: Instant,
) -> Result<(), Obstacle> {
    own.attach(&instance.stream_from(from, &instance.name, false)).map_err(failed)?;
    let (mut last, began) = ((Position::default(), Instant::now()), Instant::now());
    let arrives = || {
        tell_wait(instance, began, &format!("the WAL that only {from} has"));
        let position = own.answer()?.position();
        last = if position == last.0 { last } else { (position, Instant::now()) };
        Ok((position >= to || last.1.elapsed() > STALL).then_some(()))
    };
    wait_for(left(deadline), arrives).map_err(failed)?;
    match vote::settle(own, left(deadline).max(seconds(2))).map_err(failed)?.position() {
        reached if reached == to => Ok(()),
        _ => Err((Problem::Behind, format!("{from} has commits that this copy could not fetch"))),
    }
}

/// A standby has the synchronous setting from its start.
fn replicate(instance: &Instance, own: &mut Server, quorum: Option<&Quorum>) -> io::Result<()> {
    instance.write_settings(quorum)?;
    match own.session.setting(SYNCHRONOUS)? == quorum.map(Quorum::setting).unwrap_or_default() {
        true => Ok(()),
        false => instance.replicate(own, quorum),
    }
}

fn become_primary(instance: &Instance, own: &mut Server, timeline: u32, deadline: Instant) -> io::Result<()> {
    let parent = own.answer()?.history.timeline;
    own.drop_marks_that(|it| matches!(it, Mark::Leads(led) if led > parent))?;
    own.set_mark(Mark::Leads(timeline))?;
    if archive::needs_agent(&mut own.session)? {
        own.set_mark(Mark::Backlog)?;
    }
    instance.fill_histories(parent, timeline)?;
    instance.durable.set(Durable::Signal, "")?;
    instance.set_role(Role::Primary)?;
    own.session.run("SELECT pg_promote(false)")?;
    let reached = wait_for(left(deadline), || Ok(own.status()?.timeline))?;
    if reached != Some(timeline) {
        return Err(io::Error::other(format!("the server has not begun timeline {timeline}")));
    }
    instance.restore_signal()
}
