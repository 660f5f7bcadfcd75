//! A host that a roll has taken out comes back by itself: the leader may be lost, or may lack the quorum that needs this
//! host's vote. The host never begins a step on its own, and never ends its standby.

use std::io;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::{Job, script};
use crate::facts::{self, Facts};
use crate::fleet::Fleet;
use crate::wire::{self, Answer, Request};
use crate::{Places, files, units};

/// How long a cluster with quorum gets to send the next step.
const GRACE: Duration = Duration::from_secs(15);

const POLL: Duration = Duration::from_secs(1);
const SLOWEST_POLL: Duration = Duration::from_secs(10);

/// Held while a step stops the cluster and begins, so that nothing looks at a half-done change.
static STEP: Mutex<()> = Mutex::new(());

/// The last step of a roll on this host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Absence {
    step: String,
    state: State,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum State {
    /// The cluster is to be started after the step.
    Waiting,
    /// The same, but only if the other nodes lack quorum.
    Held,
    /// It was started, by anyone, and has not joined yet.
    Started,
    /// It has joined, has failed to start, or was stopped by an administrator.
    Over,
}

fn path(places: &Places) -> PathBuf {
    places.state().join("roll-rejoin-1.json")
}

fn load(places: &Places) -> io::Result<Option<Absence>> {
    files::load(&path(places))
}

fn lock_step() -> MutexGuard<'static, ()> {
    STEP.lock().unwrap_or_else(PoisonError::into_inner)
}

fn begin(places: &Places, step: &str) -> io::Result<()> {
    let _lock = files::lock(&places.state())?;
    files::save(&path(places), &Absence { step: step.to_owned(), state: State::Waiting })
}

/// Sets the state if the stored absence meets the condition, and says whether it did.
fn set_if(places: &Places, state: State, condition: impl Fn(&Absence) -> bool) -> io::Result<bool> {
    let _lock = files::lock(&places.state())?;
    let Some(absence) = load(places)?.filter(condition) else { return Ok(false) };
    files::save(&path(places), &Absence { state, ..absence }).map(|()| true)
}

/// Whether a roll has stopped the cluster on this host, and the node has not joined since.
pub fn is_out(places: &Places) -> bool {
    load(places).is_ok_and(|it| it.is_some_and(|it| it.state != State::Over))
}

/// An administrator stops the cluster here, so it must stay down.
pub(crate) fn cancel(places: &Places) -> io::Result<()> {
    if !is_out(places) {
        return Ok(());
    }
    // on a full disk, the file can still be removed
    set_if(places, State::Over, |_| true).map(drop).or_else(|_| files::remove(&path(places)))
}

pub(super) fn hold(places: &Places) -> io::Result<()> {
    set_if(places, State::Held, |it| it.state == State::Waiting).map(drop)
}

pub(super) fn stop(places: &Places) -> io::Result<()> {
    let _step = lock_step();
    begin(places, "stop").and_then(|()| stop_cluster(places))
}

fn stop_cluster(places: &Places) -> io::Result<()> {
    [wire::Job::StopManager, wire::Job::StopCorosync]
        .into_iter()
        .try_for_each(|job| units::run(places, job).map_err(|refusal| io::Error::other(refusal.text)))
}

/// Runs or polls a step. The host may have rejoined since the last one, so a new step first stops the cluster again.
/// Gives what it is waiting for.
pub(super) fn step(
    places: &Places,
    name: &str,
    is_new: impl FnOnce() -> io::Result<bool>,
    work: impl FnOnce() -> io::Result<Option<String>>,
) -> io::Result<Option<String>> {
    let _step = lock_step();
    let last = load(places)?;
    if is_new()? {
        let facts = facts::gather(places, &[]);
        if let Some(obstacle) = obstacle(last.map(|it| it.state), &facts) {
            return Ok(Some(obstacle.to_owned()));
        }
        begin(places, name)?;
        if facts.corosync_runs || facts.manager_runs {
            stop_cluster(places)?;
        }
    } else if last.is_none_or(|it| it.step != name) {
        // such as after a script that has upgraded this service
        begin(places, name)?;
    }
    work()
}

/// Why the cluster cannot be stopped here now.
fn obstacle(state: Option<State>, facts: &Facts) -> Option<&'static str> {
    match facts.node.as_ref().filter(|node| node.is_online) {
        None if facts.manager_runs || state == Some(State::Started) => Some("it is joining the cluster"),
        Some(node) if !node.has_quorum || node.loses_quorum_without(std::slice::from_ref(&node.name)) => {
            Some("it has rejoined, and the other nodes have no quorum without it")
        }
        _ => None,
    }
}

/// Runs as long as the host service.
pub(crate) fn watch(places: &Places) {
    let (mut idle, mut said): (Option<(String, Instant)>, _) = (None, String::new());
    loop {
        let outcome = due(places).and_then(|due| {
            idle = idle.take().filter(|(step, _)| due.as_ref().is_some_and(|it| it.step == *step));
            let Some(absence) = due else { return Ok(()) };
            let waited = idle.get_or_insert_with(|| (absence.step.clone(), Instant::now())).1.elapsed();
            rejoin(places, &absence, waited)
        });
        let text = outcome.err().map(|error| error.to_string()).unwrap_or_default();
        if !text.is_empty() && text != said {
            tracing::warn!(why = text, "this host has not rejoined its cluster after the step of a roll");
        }
        said = text;
        std::thread::sleep(idle.as_ref().map_or(POLL, |it| (it.1.elapsed() / 20).clamp(POLL, SLOWEST_POLL)));
    }
}

/// The absence, if its step has ended and the cluster is still to be started.
fn due(places: &Places) -> io::Result<Option<Absence>> {
    let _step = lock_step();
    let Some(absence) = load(places)?.filter(|it| it.state != State::Over) else { return Ok(None) };
    let runs = units::running().1;
    let state = next_state(absence.state, runs, runs && facts::node().is_some_and(|node| node.is_online));
    if state != absence.state {
        set_if(places, state, |it| *it == absence)?;
    }
    let is_due = matches!(state, State::Waiting | State::Held)
        && !super::is_shutting_down(places)
        && !script::is_running()?;
    Ok(is_due.then_some(absence))
}

/// A cluster that has run since the step is not started again: an administrator may have stopped it.
fn next_state(state: State, manager_runs: bool, is_online: bool) -> State {
    match state {
        State::Over => State::Over,
        _ if is_online => State::Over,
        _ if manager_runs => State::Started,
        State::Started => State::Over,
        waiting => waiting,
    }
}

fn rejoin(places: &Places, absence: &Absence, waited: Duration) -> io::Result<()> {
    let fleet = Fleet::open(places)?;
    let own = &fleet.identity().name;
    let hosts = facts::nodes(places).into_iter().filter_map(|it| fleet.host_of(&it)).filter(|it| it != own);
    let answers = fleet.ask_all(&Vec::from_iter(hosts), &Request::Check { addresses: Vec::new() });
    let peers = answers.into_iter().filter_map(|(host, answer)| match answer {
        Ok(Answer::Facts(facts)) => Some((host, *facts)),
        _ => None,
    });
    let Some((peer, facts)) = peer_to_join(absence.state, waited, peers)? else { return Ok(()) };
    // asking has taken time
    if due(places)?.as_ref() != Some(absence) {
        return Ok(());
    }
    // its standby may have been ended meanwhile, and the peer's CIB is newer than this host's
    if facts.rejoins {
        let asked = fleet.ask(&peer, &Request::Roll(Job::Standby { host: own.clone() }));
        asked.map_err(|trouble| io::Error::other(format!("{peer} cannot put it into standby: {trouble}")))?;
    }
    let step = lock_step();
    if !set_if(places, State::Started, |it| it == absence)? {
        return Ok(());
    }
    drop(step);
    tracing::info!(peer, "the step of the roll has ended: starting the cluster, in standby");
    units::run(places, wire::Job::Start).map_err(|refusal| io::Error::other(refusal.text))
}

/// `None` while the other nodes have quorum, and the leader may still act.
///
/// # Errors
/// The cluster runs on none of them.
fn peer_to_join(
    state: State,
    waited: Duration,
    peers: impl Iterator<Item = (String, Facts)>,
) -> io::Result<Option<(String, Facts)>> {
    let has_quorum = |facts: &Facts| facts.node.as_ref().is_some_and(|node| node.has_quorum);
    let best = peers.filter(|it| it.1.node.is_some()).max_by_key(|it| (has_quorum(&it.1), it.1.rejoins));
    let best =
        best.ok_or_else(|| io::Error::other("it is waiting for another node that runs the cluster"))?;
    Ok((!has_quorum(&best.1) || state == State::Waiting && waited >= GRACE).then_some(best))
}

/// Puts the node of another host into standby.
pub(super) fn standby(places: &Places, host: &str) -> io::Result<()> {
    let fleet = Fleet::open(places)?;
    let mut client = client::Client::connect(places.socket()).map_err(io::Error::other)?;
    client.set_command("systole roll");
    let mut names = client.status().map_err(io::Error::other)?.members.into_iter().map(|it| it.name);
    let node = names.find(|it| fleet.host_of(it).as_deref() == Some(host));
    let node = node.ok_or_else(|| io::Error::other(format!("{host} is not a node of this cluster")))?;
    let standby = api::Operation::Standby { node: Some(node), on: true, until_restart: false };
    client.operate(&standby).map(drop).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::NodeState;

    fn node(has_quorum: bool, online: &[&str]) -> Facts {
        let node = NodeState {
            name: online[0].to_owned(),
            is_online: true,
            has_quorum,
            votes: u32::try_from(online.len()).unwrap(),
            needed_votes: 2,
            online: online.iter().map(|it| (*it).to_owned()).collect(),
            ..NodeState::default()
        };
        Facts { manager_runs: true, node: Some(node), ..Facts::default() }
    }

    #[test]
    fn a_host_rejoins_at_once_for_quorum_and_otherwise_gives_the_leader_time() {
        let joins = |state, waited, peers: &[Facts]| {
            let peers = peers.iter().map(|it| (String::new(), it.clone()));
            peer_to_join(state, waited, peers).ok().map(|it| it.is_some())
        };
        let (alone, quorate) = ([node(false, &["a"])], [node(true, &["a", "b"]), node(false, &["c"])]);
        assert_eq!(joins(State::Waiting, Duration::ZERO, &alone), Some(true));
        assert_eq!(joins(State::Held, Duration::ZERO, &alone), Some(true));
        assert_eq!(joins(State::Waiting, Duration::ZERO, &quorate), Some(false));
        assert_eq!(joins(State::Waiting, GRACE, &quorate), Some(true));
        assert_eq!(joins(State::Held, GRACE, &quorate), Some(false));
        assert_eq!(joins(State::Waiting, GRACE, &[]), None);
        assert_eq!(joins(State::Waiting, GRACE, &[Facts::default()]), None, "its cluster is stopped");
    }

    #[test]
    fn the_cluster_is_started_only_once() {
        assert_eq!(next_state(State::Waiting, false, false), State::Waiting);
        assert_eq!(next_state(State::Waiting, true, false), State::Started);
        assert_eq!(next_state(State::Started, true, true), State::Over);
        assert_eq!(next_state(State::Started, false, false), State::Over);
    }

    #[test]
    fn a_stop_by_an_administrator_outlasts_the_polls_of_the_leader() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let poll = |name| step(&places, name, || Ok(false), || Ok(None)).unwrap();
        poll("update-1");
        assert!(is_out(&places));
        cancel(&places).unwrap();
        poll("update-1");
        hold(&places).unwrap();
        assert!(!is_out(&places) && due(&places).unwrap().is_none());
        poll("update-2");
        assert!(is_out(&places));
    }

    #[test]
    fn the_next_step_does_not_take_the_quorum_away_again() {
        assert_eq!(obstacle(Some(State::Waiting), &Facts::default()), None);
        assert_eq!(obstacle(Some(State::Over), &node(true, &["a", "b", "c"])), None);
        assert!(obstacle(Some(State::Over), &node(true, &["a", "b"])).unwrap().contains("no quorum"));
        assert!(obstacle(Some(State::Started), &Facts::default()).unwrap().contains("joining"));
    }

    #[test]
    fn format_1_is_opened() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        files::replace(&path(&places), br#"{"step":"stop","state":"waiting"}"#, files::PRIVATE, None)
            .unwrap();
        assert!(is_out(&places));
    }
}
