//! Waits until this host's node is online. The manager's own events say when to look again.

use std::os::fd::OwnedFd;
use std::path::Path;
use std::time::{Duration, Instant};

use client::Client;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::inotify::{self, CreateFlags, WatchFlags};

use crate::facts::{NodeState, node_of};
use crate::units;

/// Longest time without a look, should an event have been missed.
const LOOK: Duration = Duration::from_millis(500);

/// Until the node is online and sees these others, for at most `limit`.
///
/// # Errors
/// Why it is not online yet.
pub fn wait(others: &[String], limit: Duration) -> Result<(), String> {
    let (socket, end) = (Client::default_socket(), Instant::now() + limit);
    let mut seen = None;
    while Instant::now() < end {
        // before the attempt, so that nothing is missed between the two
        let watch = watch(&socket);
        if follow(&socket, others, end, &mut seen) {
            return Ok(());
        }
        let left = end.saturating_duration_since(Instant::now()).min(LOOK);
        match watch {
            Ok(watch) => {
                let time = Timespec::try_from(left).ok();
                let _ = poll(&mut [PollFd::new(&watch, PollFlags::IN)], time.as_ref());
            }
            // users have only so many watches
            Err(_) => std::thread::sleep(left),
        }
    }
    Err(reason(units::running(), seen.as_ref(), others))
}

/// Tells when something appears beside the manager's socket, or its directory.
fn watch(socket: &Path) -> rustix::io::Result<OwnedFd> {
    let watch = inotify::init(CreateFlags::CLOEXEC)?;
    let folder = socket.ancestors().skip(1).find(|folder| folder.is_dir()).unwrap_or(Path::new("/"));
    // it is given its rights once somebody listens
    inotify::add_watch(&watch, folder, WatchFlags::CREATE | WatchFlags::ATTRIB)?;
    Ok(watch)
}

/// Looks after each event; false when the manager does not answer (any more), or the time is over.
fn follow(socket: &Path, others: &[String], end: Instant, seen: &mut Option<NodeState>) -> bool {
    let events = Client::connect(socket).and_then(|client| client.events(&api::EventQuery::default()));
    let (Ok(mut events), Ok(mut client)) = (events, Client::connect(socket)) else { return false };
    loop {
        *seen = node_of(&mut client);
        match seen {
            None => return false,
            Some(node) if is_online(node, others) => return true,
            Some(_) => {}
        }
        let left = end.saturating_duration_since(Instant::now()).min(LOOK);
        if left.is_zero() || events.next_within(left).is_err() || events.ended() {
            return false;
        }
    }
}

fn is_online(node: &NodeState, others: &[String]) -> bool {
    node.is_online && others.iter().all(|host| node.online.contains(host))
}

fn reason((corosync, manager): (bool, bool), node: Option<&NodeState>, others: &[String]) -> String {
    match node {
        _ if !corosync => "Corosync is not running: 'journalctl -u corosync' shows why".to_owned(),
        _ if !manager => "the cluster manager is not running: 'journalctl -u pacemaker' shows why".to_owned(),
        None => "the cluster manager does not answer yet".to_owned(),
        Some(node) => {
            let unseen: Vec<&str> =
                others.iter().filter(|host| !node.online.contains(host)).map(String::as_str).collect();
            format!(
                "it does not see {}: are UDP ports 5405 to 5412 open between the hosts?",
                unseen.join(", ")
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_layer_that_is_missing_is_named() {
        let others = ["a".to_owned(), "b".to_owned()];
        let node = NodeState { online: vec!["a".to_owned()], is_online: true, ..NodeState::default() };
        assert!(!is_online(&node, &others) && is_online(&node, &others[..1]));
        for (running, node, told) in [
            ((false, true), None, "Corosync"),
            ((true, false), None, "manager is not running"),
            ((true, true), None, "not answer"),
            ((true, true), Some(&node), "not see b: are UDP ports"),
        ] {
            let why = reason(running, node, &others);
            assert!(why.contains(told), "{why}");
        }
    }

    #[test]
    fn the_time_is_kept_where_nobody_answers() {
        let begun = Instant::now();
        assert!(wait(&["nobody".to_owned()], Duration::from_millis(50)).is_err());
        assert!(begun.elapsed() >= Duration::from_millis(50));
    }
}
