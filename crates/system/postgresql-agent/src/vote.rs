//! Collects the answers for a promotion, from all members at once.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::{Duration, Instant};

use postgresql_rule::{Answer, Mark, Refusal, Rule, Step};

use crate::instance::Instance;
use crate::notes::Volatile;
use crate::process::{seconds, wait_for};
use crate::query::{Access, Server};
use crate::{server, stray};

/// How long members are waited for that accept no connection. One that replays its WAL has until the deadline.
pub const ABSENT: Duration = seconds(10);

/// How long a majority waits for further members that are connected. Those are spared a rewind.
const GRACE: Duration = Duration::from_millis(300);

/// More than two intervals of `wal_retrieve_retry_interval`, after each of which a standby reads its WAL again.
const RETRIES: Duration = Duration::from_millis(1200);

pub struct Vote {
    pub steps: Vec<Step>,
    /// Each with its answer.
    pub voters: BTreeMap<String, (Server, Answer)>,
}

enum Event {
    Connected,
    Lost,
    Answered(Box<(Server, Answer)>),
}

/// Detaches a standby, and waits until it has replayed all its WAL. A primary or a stranger is only asked.
pub fn settle(server: &mut Server, timeout: Duration) -> io::Result<Answer> {
    let status = server.status()?;
    if status.timeline.is_some() || !status.is_ours {
        return server.answer();
    }
    if !status.conninfo.is_empty() {
        server.attach("")?;
    }
    server.session.run("SELECT pg_wal_replay_resume()")?;
    let began = Instant::now();
    let mut stable: Option<(u64, Instant)> = None;
    let look = || {
        let status = server.status()?;
        if !status.conninfo.is_empty() {
            // Its job has seen the old primary a moment ago. Or its configuration has an error, which each reload logs.
            thread::sleep((began.elapsed() / 2).min(seconds(3)));
            return server.attach("").map(|()| None);
        }
        let since = stable
            .filter(|it| it.0 == status.lsn && !status.has_receiver)
            .map_or_else(Instant::now, |it| it.1);
        stable = Some((status.lsn, since));
        // what it has received may end within a record
        let is_complete = status.received.is_none_or(|it| it <= status.lsn) || since.elapsed() > RETRIES;
        if !status.is_waiting || status.has_receiver || !is_complete {
            return Ok(None);
        }
        let answer = server.answer()?;
        Ok((answer.lsn == status.lsn).then_some(Answer { is_settled: true, ..answer }))
    };
    wait_for(timeout, look)?
        .ok_or_else(|| io::Error::new(io::ErrorKind::TimedOut, "it is still replaying its WAL"))
}

fn ask(
    instance: &Instance,
    name: &str,
    timeout: Duration,
    events: &Sender<(String, Event)>,
    is_over: &AtomicBool,
) {
    let send = |event| drop(events.send((name.to_owned(), event)));
    let mut pause = Duration::from_millis(20);
    while !is_over.load(Ordering::Relaxed) {
        let is_listening = name != instance.name
            || server::postmaster(&instance.layout().datadir).is_some_and(|it| it.status == "ready");
        let connected = is_listening.then(|| instance.connect(name, Access::Replication, seconds(5)));
        // the server logs each refused login
        if connected.as_ref().is_some_and(|it| it.as_ref().is_err_and(crate::monitor::is_locked_out)) {
            thread::sleep(seconds(1));
        }
        if let Some(Ok(mut server)) = connected {
            if is_over.load(Ordering::Relaxed) {
                return;
            }
            send(Event::Connected);
            server.session.timeout = seconds(20);
            match settle(&mut server, timeout) {
                Ok(answer) => return send(Event::Answered(Box::new((server, answer)))),
                Err(_) => send(Event::Lost),
            }
        }
        thread::sleep(pause);
        pause = (pause * 2).min(Duration::from_millis(if name == instance.name { 40 } else { 300 }));
    }
}

/// A member may not count as the heir after it has rejoined the cluster. A timeline that it has seen counts as a promise.
pub fn own_view(instance: &Instance, mut answer: Answer) -> Answer {
    if answer.name == instance.name && stray::seen(instance) > answer.marks.promise() {
        answer.marks.0.push(Mark::Promise(stray::seen(instance)));
    }
    if answer.name == instance.name && instance.volatile.has(Volatile::NoHeir) {
        answer.marks.0.retain(|it| !matches!(it, Mark::Heir(_)));
    }
    answer
}

/// Ends as soon as the rule allows the promotion, so a dead host costs no time. The `excluded` members count as absent.
pub fn hold(instance: &Instance, excluded: &[String], timeout: Duration) -> Result<Vote, Refusal> {
    let (members, (sender, events)) = (instance.database.names(), mpsc::channel());
    let (began, is_over) = (Instant::now(), Arc::new(AtomicBool::new(false)));
    for name in members.clone().into_iter().filter(|it| !excluded.contains(it)) {
        let (instance, sender, is_over) = (instance.clone(), sender.clone(), Arc::clone(&is_over));
        thread::spawn(move || ask(&instance, &name, timeout, &sender, &is_over));
    }
    let (mut voters, mut connected, mut allowed_at) = (BTreeMap::new(), BTreeSet::new(), None);
    let outcome = loop {
        match events.recv_timeout(Duration::from_millis(20)) {
            Ok((name, Event::Connected)) => drop(connected.insert(name)),
            Ok((name, Event::Lost)) => drop(connected.remove(&name)),
            Ok((name, Event::Answered(voter))) => {
                connected.remove(&name);
                voters.insert(name, (voter.0, own_view(instance, voter.1)));
            }
            Err(_) => {}
        }
        let answers = Vec::from_iter(voters.values().map(|it: &(Server, Answer)| it.1.clone()));
        let outcome = Rule::COMPLETE.promotion(&instance.name, &members, &answers);
        let is_final = match &outcome {
            Ok(_) => connected.is_empty() || allowed_at.get_or_insert_with(Instant::now).elapsed() > GRACE,
            Err(Refusal::NotReady) => server::postmaster(&instance.layout().datadir).is_none(),
            Err(Refusal::NoMajority { .. } | Refusal::NotFounder) => {
                connected.is_empty()
                    && (voters.len() + excluded.len() == members.len() || began.elapsed() > ABSENT)
            }
            Err(Refusal::Primary { .. } | Refusal::Diverged { .. } | Refusal::OtherMembers { .. }) => true,
        };
        if is_final || began.elapsed() > timeout {
            break outcome;
        }
        let awaited =
            members.iter().filter(|it| !voters.contains_key(*it)).map(|it| match connected.contains(it) {
                true => format!("{it} to detach and replay its WAL"),
                false => format!("{it} to answer"),
            });
        crate::promote::tell_wait(instance, began, &Vec::from_iter(awaited).join(", or for "));
    };
    is_over.store(true, Ordering::Relaxed);
    voters.retain(|_, it| it.1.is_ours);
    outcome.map(|steps| Vote { steps, voters })
}
