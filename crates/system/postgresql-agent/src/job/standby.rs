//! The job on a standby: it finds the primary and follows it, or has the copy repaired.

use std::io;
use std::time::{Duration, Instant};

use postgresql_rule::{Answer, Mark, Position, Refusal, Repair, Rule, Source};
use postgresql_types::{Problem, Report, STANDBY_SCORE, State, StuckArchiver};

use super::repair::{Repairs, Upstream};
use super::{ASK, Backoff, Pace, is_time_for_risks, retention, volumes};
use crate::archiver::Archiver;
use crate::data::{Condition, LOW_SPACE, NO_SPACE};
use crate::histories::parse_segment;
use crate::instance::{Instance, Role};
use crate::notes::{Durable, Volatile};
use crate::process::{self, seconds};
use crate::promote::Obstacle;
use crate::query::{Access, Follower, Server, Status};
use crate::settings::alter_system;
use crate::storage::swap;
use crate::{archive, promote, server, vote};

/// After this time without progress, the job looks whether the primary still has the WAL. A diverged copy waits as long for the
/// others to follow, so that it may be rewound.
const SHORT_STALL: Duration = seconds(5);

/// After this time, it makes a new copy whatever the reason.
const LONG_STALL: Duration = seconds(60);

/// A server that has exited this often without an answer gets new data.
const EXITS: u32 = 3;

const MISLED: &str = "to forget a timeline of which no WAL has arrived";

#[derive(Default)]
pub struct Standby {
    upstream: Option<Upstream>,
    /// When the last primary closed the connection, as it does in a demotion. `None` if it fell silent instead.
    closed_at: Option<Instant>,
    repairs: Repairs,
    volumes: volumes::Watch,
    consumers: crate::consumers::Consumers,
    /// Its position, and since when it has had it without streaming.
    stall: Option<(u64, Instant)>,
    /// Starts in a row after which the server has not answered, and the time of the last.
    starts: Option<(u32, Instant)>,
    risks_examined: Option<Instant>,
    /// A standby has an archiver only with `archive_mode = always`.
    stuck_archiver: Option<StuckArchiver>,
}

/// What the primary says.
struct Seen {
    status: Status,
    followers: Vec<Follower>,
}

fn standby_score(instance: &Instance, report: Report) -> (Report, Option<i32>) {
    match instance.free_space() {
        LOW_SPACE.. => (report, Some(STANDBY_SCORE)),
        free => (
            report.with_problem(Problem::LowSpace, instance.space_text()),
            (free >= NO_SPACE).then_some(STANDBY_SCORE / 10),
        ),
    }
}

impl Standby {
    /// Asks the known primary, or looks for one. The error has the answers of the other members.
    fn find_primary(&mut self, instance: &Instance) -> Result<Seen, Vec<Answer>> {
        let look = |upstream: &mut Upstream| {
            let status = upstream.server.status()?;
            if !status.leads() || status.timeline != Some(upstream.answer.history.timeline) {
                return Err(io::Error::other("it is no longer the primary"));
            }
            upstream.answer.marks = status.marks.clone();
            Ok(Seen { status, followers: upstream.server.followers(&instance.database.names())? })
        };
        match self.upstream.as_mut().map(look) {
            Some(Ok(seen)) => return Ok(seen),
            Some(Err(error)) => self.closed_at = (error.kind() != io::ErrorKind::TimedOut).then(Instant::now),
            None => {}
        }
        (self.upstream, self.stall) = (None, None);
        let answers = instance.survey(ASK);
        let connect = |answer: &Answer| {
            Some(Upstream {
                server: instance.connect(&answer.name, Access::Plain, ASK).ok()?,
                answer: answer.clone(),
            })
        };
        self.upstream = answers.iter().find(|it| it.leads()).and_then(connect);
        self.upstream.as_mut().and_then(|it| look(it).ok()).ok_or(answers)
    }

    fn stalled_for(&mut self, lsn: u64) -> Duration {
        self.stall = self.stall.filter(|it| it.0 == lsn).or_else(|| Some((lsn, Instant::now())));
        let stalled = self.stall.map_or(Duration::ZERO, |it| it.1.elapsed());
        if stalled > SHORT_STALL {
            self.repairs.release_wal();
        }
        stalled
    }

    fn way(&self, instance: &Instance, own: Option<Position>, seen: &Seen) -> Option<Repair> {
        let answer = &self.upstream.as_ref()?.answer;
        let follows = |it: &&Follower| it.name != instance.name && it.flushed > answer.history.begin();
        let followers = seen.followers.iter().filter(follows).count();
        Rule::COMPLETE.repair(own, Source { answer, members: instance.database.members.len(), followers })
    }

    pub(super) fn pass(
        &mut self,
        instance: &Instance,
        own: &mut Server,
        status: &Status,
    ) -> io::Result<Pace> {
        if status.timeline.is_some() {
            // promoted by hand; the monitor reports it
            return Ok(Pace::Changing);
        }
        if stops_for_volume(instance)? {
            return Ok(Pace::Changing);
        }
        instance.set_role(Role::Standby)?;
        self.starts = None;
        if instance.volatile.has(Volatile::NoHeir) {
            own.drop_marks_that(|it| matches!(it, Mark::Heir(_)))?;
            return instance.volatile.clear(Volatile::NoHeir).map(|()| Pace::Changing);
        }
        if let Some(name) = too_low_setting(instance, own)? {
            return restart(instance, &format!("because the primary has a higher {name}"))
                .map(|()| Pace::Changing);
        }
        let stands_alone = Rule::COMPLETE.stands_alone(&status.marks, status.started);
        let storage = self.volumes.risks(instance);
        let report = |state| Report { stands_alone, storage: storage.clone(), ..Report::new(state) };
        let seen = match self.find_primary(instance) {
            Ok(seen) => seen,
            Err(answers) => {
                let expects_vote = self.closed_at.is_some_and(|it| it.elapsed() < vote::ABSENT);
                without_primary(instance, answers, report(State::Waiting), expects_vote)?;
                return Ok(Pace::Changing);
            }
        };
        retention::observe(instance, seen.status.lsn, &seen.followers);
        let upstream = self.upstream.as_mut().expect("it has just answered");
        let wanted = instance.stream_from(&upstream.answer.name, &instance.name, true);
        let lag = seen.status.lsn.saturating_sub(status.lsn);
        let streams = seen.followers.iter().any(|it| it.name == instance.name && it.is_streaming);
        if streams
            && status.conninfo == wanted
            && status.has_receiver
            && status.lsn > upstream.answer.history.begin()
        {
            let timeline = upstream.answer.history.timeline;
            own.drop_marks(&status.marks.matching(|it| it.is_outdated(timeline) || it == Mark::Backlog))?;
            let streaming = Report { archiver: self.stuck_archiver.clone(), ..report(State::Streaming) };
            let streaming = Report { consumers: self.consumers.notices.clone(), ..streaming };
            let (report, score) = standby_score(instance, streaming.with_lag(lag));
            instance.publish(&report, score.filter(|_| status.members.is_some()));
            if !seen.status.marks.has(Mark::Backlog) {
                archive::note_progress(instance, &mut upstream.server.session)?;
            }
            self.stall = None;
            self.repairs.succeeded(instance)?;
            if is_time_for_risks(&mut self.risks_examined) {
                self.stuck_archiver =
                    Archiver::read(instance, &mut own.session, false)?.and_then(|it| it.stuck);
                archive::note_failure(instance, &mut upstream.server.session, timeline)?;
                self.consumers.on_standby(instance, own, &mut upstream.server, &seen.status)?;
                crate::mirror::follow(instance, &mut upstream.server)?;
            }
            let awaits_mark =
                status.members.is_none() || instance.database.members.len() == 2 && !stands_alone;
            return Ok(if awaits_mark { Pace::Changing } else { Pace::Steady });
        }
        let position =
            instance.connect(&instance.name, Access::Replication, seconds(10))?.answer()?.position();
        let stalled = self.stalled_for(position.lsn);
        let way = self.way(instance, Some(position), &seen);
        let upstream = self.upstream.as_mut().expect("it has just answered");
        let waiting = report(State::Waiting);
        if way == Some(Repair::Follow)
            && let Some((problem, text)) =
                volumes::provide(instance, &volumes::awaited(instance, &mut upstream.server)?)
        {
            self.stall = None;
            self.repairs.release_wal();
            instance.publish(&waiting.with_problem(problem, text), None);
            return Ok(Pace::Steady);
        }
        match way {
            None => instance.publish(
                &waiting.with_problem(Problem::RepairStopped, "its timeline is newer than the primary's"),
                None,
            ),
            Some(Repair::Follow) if instance.free_space() < NO_SPACE => {
                self.stall = None;
                self.repairs.release_wal();
                instance.publish(&waiting.with_problem(Problem::LowSpace, instance.space_text()), None);
            }
            Some(Repair::Follow) if is_misled(instance, position.timeline, &upstream.answer)? => {
                restart(instance, MISLED)?
            }
            Some(Repair::Follow) if status.conninfo != wanted => {
                instance.log(format!("following {}", upstream.answer.name));
                own.attach(&wanted)?;
            }
            Some(Repair::Follow)
                if status.is_waiting
                    && stalled > SHORT_STALL
                    && lacks_wal(instance, upstream, position.lsn)? =>
            {
                self.repairs.copy(
                    instance,
                    upstream,
                    waiting,
                    "the primary no longer has the WAL that this copy needs",
                )?;
            }
            Some(Repair::Follow) if status.is_waiting && stalled > LONG_STALL => {
                self.repairs.copy(
                    instance,
                    upstream,
                    waiting,
                    "this copy does not stream from the primary",
                )?;
            }
            // a standby that has voted is streaming within a moment, and keeps its score until then
            Some(Repair::Follow) if stalled < seconds(1) && lag < LOW_SPACE && instance.has_score() => {}
            Some(Repair::Follow) => instance
                .publish(&self.repairs.with_failure(instance, report(State::CatchingUp).with_lag(lag)), None),
            Some(Repair::Rewind) => self.repairs.rewind(instance, upstream, waiting)?,
            Some(Repair::Copy) if stalled < SHORT_STALL => instance.publish(&waiting, None),
            Some(Repair::Copy) => {
                _ = self.repairs.copy(
                    instance,
                    upstream,
                    waiting,
                    "this copy has diverged, and is needed for a majority",
                )?
            }
        }
        Ok(Pace::Changing)
    }

    /// The server is stopped, or accepts no connections yet.
    pub(super) fn pass_without_answer(&mut self, instance: &Instance) -> io::Result<Pace> {
        let Some(postmaster) = server::postmaster(&instance.layout().datadir) else {
            return self.start_server(instance);
        };
        if stops_for_volume(instance)? {
            return Ok(Pace::Changing);
        }
        instance.set_role(Role::Starting)?;
        let recovering = Report::new(State::Recovering);
        instance.publish(&self.repairs.with_failure(instance, recovering.clone()), None);
        let is_ready = || {
            Ok(server::postmaster(&instance.layout().datadir)
                .is_none_or(|it| it.status == "ready")
                .then_some(()))
        };
        if process::wait_for(Duration::from_millis(500), is_ready)?.is_some()
            || !server::has_replayed(instance)
        {
            return Ok(Pace::Changing);
        }
        // It needs more WAL: a repaired copy to become consistent, or any copy to learn which transactions were running.
        let timeline = instance.stored_timeline()?;
        let attach = |source: &str, is_primary| {
            let conninfo = instance.stream_from(source, &instance.name, is_primary);
            alter_system(&instance.layout().datadir, &[("primary_conninfo", Some(&conninfo))])?;
            process::signal(postmaster.process.pid, libc::SIGHUP);
            Ok::<_, io::Error>(Pace::Changing)
        };
        let seen = match self.find_primary(instance) {
            Ok(seen) => seen,
            Err(answers) if answers.iter().any(|it| it.is_primary) => return Ok(Pace::Changing),
            Err(_) if instance.stored_marks()?.has(Mark::Leads(timeline)) && instance.is_managed() => {
                return self.repairs.recover_alone(instance).map(|()| Pace::Changing);
            }
            Err(answers) => {
                let ahead = answers
                    .iter()
                    .filter(|it| it.is_ours && it.history.contains(Position { timeline, lsn: 0 }));
                return ahead
                    .max_by_key(|it| it.position())
                    .map_or(Ok(Pace::Changing), |it| attach(&it.name, false));
            }
        };
        let follower = seen.followers.iter().find(|it| it.name == instance.name);
        if follower.is_some_and(|it| it.is_streaming) {
            self.stall = None;
            return Ok(Pace::Changing);
        }
        // a refused connection shows for a moment, without a position
        let known = follower.map(|it| it.flushed).filter(|it| *it > 0).or(self.stall.map(|it| it.0));
        let stalled = self.stalled_for(known.unwrap_or(0));
        // where its WAL ends is unknown
        let way = self.way(instance, Some(Position { timeline, lsn: u64::MAX }), &seen);
        let upstream = self.upstream.as_mut().expect("it has just answered");
        match way {
            None => {}
            Some(_) if is_misled(instance, timeline, &upstream.answer)? => restart(instance, MISLED)?,
            Some(_) if stalled < 2 * SHORT_STALL => return attach(&upstream.answer.name, true),
            Some(Repair::Rewind) => self.repairs.rewind(instance, upstream, recovering)?,
            Some(_) => {
                _ = self.repairs.copy(
                    instance,
                    upstream,
                    recovering,
                    "this copy neither accepts connections nor streams",
                )?
            }
        }
        Ok(Pace::Changing)
    }

    /// Finishes a swap, and creates the directories that a start needs. Gives what keeps the stopped server from a start and a repair.
    fn obstacle(&mut self, instance: &Instance) -> io::Result<Option<Obstacle>> {
        let finished = swap::finish(&instance.storage());
        Ok(match (instance.condition()?, finished) {
            (Condition::Foreign(why), _) => Some((Problem::Foreign, why)),
            (Condition::Missing(why), _) => Some((Problem::MissingVolume, why)),
            (_, Err(error)) if error.kind() == io::ErrorKind::InvalidData => {
                Some((Problem::RepairStopped, error.to_string()))
            }
            (_, Err(error)) => Some((Problem::RepairFailed, error.to_string())),
            (Condition::Damaged, _) => None,
            (Condition::Usable, _) => {
                let has_primary = self.find_primary(instance).is_ok();
                let upstream = self.upstream.as_mut().filter(|_| has_primary);
                let awaited = upstream.and_then(|it| volumes::awaited(instance, &mut it.server).ok());
                volumes::provide(instance, &awaited.unwrap_or_default())
            }
        })
    }

    fn start_server(&mut self, instance: &Instance) -> io::Result<Pace> {
        instance.set_role(Role::Repair)?;
        server::stop(&instance.layout().datadir, Duration::ZERO)?;
        let mut report = Report::new(State::Unusable);
        if let Some((problem, text)) = self.obstacle(instance)? {
            self.starts = None;
            self.repairs.release_wal();
            instance.publish(&report.with_problem(problem, text), None);
            return Ok(Pace::Steady);
        }
        let (count, last) = self.starts.unwrap_or((0, Instant::now()));
        if count > 0 {
            self.repairs.release_wal();
        }
        let is_usable = instance.condition()? == Condition::Usable;
        if is_usable && instance.free_space() < NO_SPACE && count > 0 {
            instance.publish(&report.with_problem(Problem::LowSpace, instance.space_text()), None);
            self.starts = Some((1, last));
            return Ok(Pace::Steady);
        }
        if is_usable && count >= EXITS {
            let error = server::last_error(&instance.log_file()?.1, 0);
            report = report.with_problem(Problem::RepairFailed, format!("its server exits: {error}"));
        }
        let is_due = count < EXITS || last.elapsed() > seconds(5 << (count - EXITS).min(8));
        if is_usable && is_due {
            (self.starts, self.stall) = (Some((count + 1, Instant::now())), None);
            return server::launch(instance).map(|()| Pace::Changing);
        }
        let own = is_usable
            .then(|| instance.stored_timeline())
            .transpose()?
            .map(|timeline| Position { timeline, lsn: 0 });
        let has_source =
            self.find_primary(instance).is_ok_and(|seen| self.way(instance, own, &seen).is_some());
        match self.upstream.as_mut().filter(|_| has_source) {
            Some(upstream) => {
                let why =
                    if is_usable { "its server does not start" } else { "this copy has no usable data" };
                if self.repairs.copy(instance, upstream, report, why)? {
                    self.starts = None;
                }
            }
            None => instance.publish(&report, None),
        }
        Ok(Pace::Changing)
    }
}

/// Publishes whether a promotion would succeed. The positions may still change, so that is only a hint.
///
/// With `expects_vote`, the former primary is probably restarting as a standby, so a missing majority leaves the score as it is. The
/// promotion waits for that vote. Without a score, the cluster would end the switchover, and could then promote the former primary again.
fn without_primary(
    instance: &Instance,
    mut answers: Vec<Answer>,
    report: Report,
    expects_vote: bool,
) -> io::Result<()> {
    answers.push(vote::own_view(
        instance,
        instance.connect(&instance.name, Access::Replication, seconds(10))?.answer()?,
    ));
    answers.iter_mut().for_each(|it| it.is_settled = true);
    if answers.iter().any(Answer::leads) {
        return Ok(());
    }
    let (report, score) = match Rule::COMPLETE.promotion(&instance.name, &instance.database.names(), &answers)
    {
        Err(refusal) => {
            let keeps_score = expects_vote && matches!(refusal, Refusal::NoMajority { .. });
            let (problem, text) = promote::explain(refusal);
            let report = report.with_problem(problem, text);
            if keeps_score {
                instance.publish_report(&report);
                return Ok(());
            }
            (report, None)
        }
        Ok(_) => match Backoff::read(instance, Volatile::Failed).filter(|it| !it.is_over) {
            Some(failure) => (report.with_problem(Problem::PromotionFailed, failure.text), None),
            None => standby_score(instance, report),
        },
    };
    instance.publish(&report, score);
    Ok(())
}

/// Whether the server is trying to reach a timeline that the primary's does not descend from.
fn is_misled(instance: &Instance, own: u32, primary: &Answer) -> io::Result<bool> {
    Ok(instance
        .target_above(own)?
        .is_some_and(|timeline| !primary.history.contains(Position { timeline, lsn: 0 })))
}

/// The one for which the server has paused its replay. It would exit in a vote, when there is no time for a restart.
fn too_low_setting(instance: &Instance, own: &mut Server) -> io::Result<Option<&'static str>> {
    if own.session.column("SELECT 1 WHERE pg_is_wal_replay_paused()")?.is_empty() {
        return Ok(None);
    }
    for (name, minimum) in instance.control()?.minimums {
        if own.session.setting(name)?.parse::<u32>().is_ok_and(|it| it < minimum) {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// A standby would go on replaying without a volume. No shutdown checkpoint may record that as done.
fn stops_for_volume(instance: &Instance) -> io::Result<bool> {
    let Some(text) = volumes::fault(instance) else { return Ok(false) };
    instance.log(format!("stopping, because {text}"));
    instance.set_role(Role::Repair)?;
    server::stop(&instance.layout().datadir, Duration::ZERO).map(|()| true)
}

fn restart(instance: &Instance, reason: &str) -> io::Result<()> {
    instance.log(format!("restarting, {reason}"));
    instance.set_role(Role::Repair)?;
    server::stop(&instance.layout().datadir, seconds(120))
}

fn lacks_wal(instance: &Instance, primary: &mut Upstream, lsn: u64) -> io::Result<bool> {
    let size = instance.control()?.segment_size;
    let names = primary.server.session.column("SELECT name FROM pg_ls_waldir()")?;
    Ok(names.iter().filter_map(|it| parse_segment(it, size)).all(|(_, number)| number > lsn / size))
}

impl Instance {
    fn has_score(&self) -> bool {
        self.volatile.get(Volatile::Score).is_some_and(|it| !it.starts_with('-'))
            && !self.durable.has(Durable::Unproven)
    }
}
