//! The job on the primary.

use std::io;
use std::thread;
use std::time::{Duration, Instant};

use postgresql_rule::{Duty, Leader, Mark, Mode, Partner, Rule};
use postgresql_types::{
    Commits, PRIMARY_SCORE, Problem, Report, STANDBY_SCORE, State, StuckArchiver, Subscriptions,
};

use super::backlog::{Backlog, Situation};
use super::senders::{self, Twins};
use super::{ASK, Pace, is_time_for_risks};
use crate::archiver::Archiver;
use crate::cluster::Shown;
use crate::data::LOW_SPACE;
use crate::instance::Instance;
use crate::notes::{Durable, Volatile};
use crate::process::seconds;
use crate::query::{Access, Follower, Server, Status};
use crate::settings::SYNCHRONOUS;
use crate::{archive, subscriptions};

/// A standby gets this long to connect, before commits count as blocked or a pair goes on without it.
const GRACE: Duration = seconds(3);

/// How long a possible gap in the archive is reported.
const GAP_SHOWN: Duration = seconds(3600);

#[derive(Default)]
pub struct Primary {
    has_begun: bool,
    partner: Option<Server>,
    /// Since when too few standbys stream.
    short_since: Option<Instant>,
    backlog: Backlog,
    volumes: super::volumes::Watch,
    consumers: crate::consumers::Consumers,
    risks_examined: Option<Instant>,
    stuck_archiver: Option<StuckArchiver>,
    subscriptions: Subscriptions,
    twins: Twins,
}

impl Primary {
    pub(super) fn pass(
        &mut self,
        instance: &Instance,
        own: &mut Server,
        status: &Status,
    ) -> io::Result<Pace> {
        let Some(timeline) = status.timeline else { return Ok(Pace::Changing) };
        if !status.leads() {
            own.set_mark(Mark::Leads(timeline))?;
        }
        own.drop_marks(&status.marks.matching(|it| it.is_outdated(timeline)))?;
        if !std::mem::replace(&mut self.has_begun, true) {
            instance.durable.clear(Durable::Unproven)?;
            // pg_rewind 15 takes both timelines from the last checkpoints
            let instance = instance.clone();
            thread::spawn(move || {
                instance.connect(&instance.name, Access::Plain, ASK)?.checkpoint(seconds(3600))
            });
        }
        let (members, quorum) = (instance.database.names(), instance.quorum());
        let followers = own.followers(&members)?;
        super::retention::observe(instance, status.lsn, &followers);
        let streaming = followers.iter().filter(|it| it.is_streaming).count();
        self.short_since = (streaming < quorum.count).then(|| self.short_since.unwrap_or_else(Instant::now));
        let level = instance.volatile.get(Volatile::Synchronous).and_then(|it| it.parse().ok());
        let mode = match own.session.setting(SYNCHRONOUS)? {
            setting if setting.is_empty() => Mode::Asynchronous,
            setting if setting == quorum.setting() && level.is_some() => Mode::Synchronous,
            _ => Mode::Unknown,
        };
        let was_changed = level.is_some() && mode != Mode::Synchronous;
        if was_changed && !instance.volatile.has(Volatile::Released) {
            senders::note_release(instance)?;
        }
        let partner = if members.len() == 2 {
            self.partner(instance, followers.first(), level)
        } else {
            Partner::Silent
        };
        let is_recorded = status.members.is_some();
        let leader = Leader {
            members: members.len(),
            is_recorded,
            marks: status.marks.clone(),
            mode,
            streaming,
            partner,
        };
        if let Some(duty) = Rule::COMPLETE.duty(&leader) {
            return self.perform(instance, own, duty).map(|()| Pace::Changing);
        }
        let commits = match mode {
            Mode::Asynchronous => Commits::OneCopy,
            _ if self.short_since.is_some_and(|it| it.elapsed() > GRACE) => Commits::Blocked,
            _ => Commits::Replicated,
        };
        let is_writable = self.short_since.is_none() || commits == Commits::OneCopy;
        let examined = is_time_for_risks(&mut self.risks_examined)
            .then(|| self.examine_risks(instance, own, status, timeline, is_writable));
        // the report and the score are published also after an error in that
        let released =
            senders::released(instance, &followers, level)?.filter(|_| commits != Commits::OneCopy);
        let flaws = self.twins.flaws().chain(released).collect();
        publish(
            instance,
            Report { flaws, storage: self.volumes.risks(instance), ..self.report(status, commits) },
        );
        examined.transpose()?;
        if !status.marks.has(Mark::Backlog) {
            archive::note_progress(instance, &mut own.session)?;
        }
        let has_heir = matches!(partner, Partner::Streaming { is_heir: true, .. });
        let is_steady = if members.len() == 2 {
            has_heir || commits == Commits::OneCopy && streaming == 0
        } else {
            is_recorded
        };
        Ok(if is_steady { Pace::Steady } else { Pace::Changing })
    }

    /// `level`: the LSN from which on all commits have waited for the standby.
    fn partner(&mut self, instance: &Instance, follower: Option<&Follower>, level: Option<u64>) -> Partner {
        let Some(name) = instance.database.names().into_iter().find(|it| *it != instance.name) else {
            return Partner::Silent;
        };
        let server = self.partner.take().map_or_else(|| reconnect(instance, &name), Ok);
        let asked = server
            .and_then(|mut it| Ok((it.status()?, it)))
            .ok()
            .filter(|it| it.0.is_ours && it.0.timeline.is_none());
        let Some((status, server)) = asked else {
            return match instance.shown(&name) {
                Shown::Gone => Partner::Stopped,
                Shown::Reports(report) if report.state.has_restarted() => Partner::Stopped,
                _ => Partner::Silent,
            };
        };
        self.partner = Some(server);
        let is_heir = status.marks.has(Mark::Heir(status.started));
        match follower.filter(|it| it.is_streaming) {
            Some(follower) => {
                // only then is any later report of a stop newer than the mark
                let is_shown =
                    || matches!(instance.shown(&name), Shown::Reports(it) if it.state == State::Streaming);
                Partner::Streaming {
                    is_heir,
                    is_level: is_heir || level.is_some_and(|it| follower.flushed >= it) && is_shown(),
                }
            }
            None if self.short_since.is_some_and(|it| it.elapsed() > GRACE) => {
                Partner::Detached { has_mark: status.marks.0.iter().any(|it| it.is_of_pair()) }
            }
            None => Partner::Silent,
        }
    }

    fn perform(&mut self, instance: &Instance, own: &mut Server, duty: Duty) -> io::Result<()> {
        let partner = self.partner.as_mut().ok_or_else(|| io::Error::other("the standby does not answer"));
        match duty {
            Duty::TurnSynchronous => {
                instance.replicate(own, Some(&instance.quorum()))?;
                instance.log("commits now wait for standbys");
                instance.volatile.set(Volatile::Synchronous, &own.status()?.lsn.to_string())
            }
            Duty::TurnAsynchronous => {
                instance.log("commits no longer wait for a standby");
                instance.replicate(own, None)
            }
            Duty::RecordMembers => own.record_members(&instance.database.names()),
            Duty::Set(mark) => own.set_mark(mark),
            Duty::Drop(mark) => own.drop_marks(&[mark]),
            Duty::NameHeir => {
                let partner = partner?;
                let started = partner.status()?.started;
                partner.drop_marks_that(Mark::is_of_pair).and_then(|()| partner.set_mark(Mark::Heir(started)))
            }
            Duty::RevokeHeir => partner?.drop_marks_that(Mark::is_of_pair),
        }
    }

    fn examine_risks(
        &mut self,
        instance: &Instance,
        own: &mut Server,
        status: &Status,
        timeline: u32,
        is_writable: bool,
    ) -> io::Result<()> {
        self.twins.look(instance, &mut own.session)?;
        let archiver = Archiver::read(instance, &mut own.session, true)?;
        self.stuck_archiver = archiver.as_ref().and_then(|it| it.stuck.clone());
        if let Some(archiver) = &archiver {
            let has_mark = status.marks.has(Mark::Backlog);
            self.backlog.pass(instance, own, &Situation { timeline, has_mark, is_writable, archiver })?;
        }
        self.consumers.on_primary(instance, own, status)?;
        self.subscriptions = Subscriptions::of(subscriptions::unsafe_ones(&mut own.session)?);
        Ok(())
    }

    fn report(&self, status: &Status, commits: Commits) -> Report {
        Report {
            commits: Some(commits),
            stands_alone: status.marks.has(Mark::Alone),
            archiver: self.stuck_archiver.clone(),
            consumers: self.consumers.notices.clone(),
            subscriptions: self.subscriptions.clone(),
            ..Report::new(State::Primary)
        }
    }
}

/// An earlier session may have timed out while it named the heir. Its statement must not take effect after the next look.
fn reconnect(instance: &Instance, partner: &str) -> io::Result<Server> {
    let mut server = instance.connect(partner, Access::Plain, ASK)?;
    let ended = server.session.column(
        "SELECT pg_terminate_backend(pid, 1000) FROM pg_stat_activity WHERE usename = current_user
            AND application_name = 'systole-agent' AND client_addr = inet_client_addr() AND pid <> pg_backend_pid()",
    )?;
    if ended.iter().all(|it| it == "t") {
        Ok(server)
    } else {
        Err(io::Error::other("an earlier session lingers"))
    }
}

/// A primary that is short of space scores less than a standby with room, and more than one without.
fn publish(instance: &Instance, report: Report) {
    if let Some(text) = super::volumes::fault(instance) {
        return instance.publish(&report.with_problem(Problem::MissingVolume, text), Some(STANDBY_SCORE / 2));
    }
    if instance.free_space() < LOW_SPACE {
        return instance.publish(
            &report.with_problem(Problem::LowSpace, instance.space_text()),
            Some(STANDBY_SCORE / 2),
        );
    }
    let gap = instance.volatile.get(Volatile::ArchiveGap);
    let gap = gap.filter(|_| instance.volatile.age(Volatile::ArchiveGap).is_some_and(|it| it < GAP_SHOWN));
    instance.publish(
        &gap.into_iter().fold(report, |report, text| report.with_problem(Problem::ArchiveGap, text)),
        Some(PRIMARY_SCORE),
    );
}
