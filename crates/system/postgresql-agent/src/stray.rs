//! Timelines that were begun outside the cluster, by a promotion by hand.
//!
//! Such a server archives the history file of its timeline. If a later promotion took the same number, a restore would follow the wrong
//! history, and end early. So a member that has seen the number treats it like that of an interrupted promotion: it becomes a
//! [`Mark::Promise`] on the members, and the next vote chooses a higher one.

use std::io;
use std::thread;

use postgresql_rule::{Mark, Marks};

use crate::instance::Instance;
use crate::notes::Durable;
use crate::process::seconds;
use crate::query::{Access, Server};

/// The highest timeline that this member has heard of and may have forgotten, or 0.
pub fn seen(instance: &Instance) -> u32 {
    instance.durable.get(Durable::SeenTimeline).and_then(|it| it.parse().ok()).unwrap_or(0)
}

pub fn note(instance: &Instance, timeline: u32) -> io::Result<()> {
    if timeline > seen(instance) {
        instance.durable.set(Durable::SeenTimeline, &timeline.to_string())
    } else {
        Ok(())
    }
}

/// Notes the newest timeline of this member's data, before that is set aside.
pub fn remember(instance: &Instance) {
    let is_ours =
        instance.membership().zip(instance.control().ok()).is_some_and(|it| it.0.system_id == it.1.system_id);
    if is_ours && let Err(error) = instance.target_above(0).and_then(|it| note(instance, it.unwrap_or(0))) {
        instance.log(format!("cannot note the timeline of this copy: {error}"));
    }
}

/// For a copy that the cluster refuses: tells the other members, which are about to vote.
pub fn announce(instance: &Instance) {
    if instance.data("standby.signal").exists() || instance.durable.has(Durable::Signal) {
        return;
    }
    remember(instance);
    let timeline = seen(instance);
    let tell = |name: String| {
        let mut server = instance.connect(&name, Access::Replication, seconds(2))?;
        let answer = server.answer()?;
        let is_news =
            answer.is_ours && timeline > answer.marks.promise() && timeline > answer.history.timeline;
        if is_news { server.set_mark(Mark::Promise(timeline)) } else { Ok(()) }
    };
    thread::scope(|scope| {
        for name in instance.database.names().into_iter().filter(|it| *it != instance.name) {
            scope.spawn(|| tell(name));
        }
    });
}

/// For the job: gives this server the promise that it lacks, from this member's note or from `other`. `timeline` is the primary's.
pub fn share(instance: &Instance, server: &mut Server, other: &Marks, timeline: u32) -> io::Result<()> {
    let highest = seen(instance).max(other.promise());
    if highest <= timeline {
        return instance.durable.clear(Durable::SeenTimeline);
    }
    if server.status()?.marks.promise() < highest {
        instance.log(format!(
            "the timeline {highest} was begun elsewhere, so {} will skip that number",
            server.name
        ));
        server.set_mark(Mark::Promise(highest))?;
    }
    Ok(())
}
