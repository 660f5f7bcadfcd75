//! Gets a fresh sign of life from a node, for `crmadmin` (rule 5a.12). DRBD's fence handler resumes writes on that answer, so
//! the membership is not enough: it counts a node for a token timeout after its link has failed.

use std::sync::mpsc;
use std::time::{Duration, Instant};

use api::Status;
use client::{Client, Error};

/// After the DC has gone, the pause before its successor is looked up.
const NEW_DC_PAUSE: Duration = Duration::from_millis(100);

/// Whose answer is needed.
pub(crate) enum Target {
    Daemon,
    /// Nobody's while there is no DC.
    Dc,
    /// Nobody's if it is not in the membership, which the status then shows.
    Node(String),
}

pub(crate) enum Failure {
    TimedOut,
    /// The node's daemon is not a member.
    NotRunning,
    /// The local daemon cannot be asked.
    Local(Error),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        match error {
            Error::Timeout { .. } => Failure::TimedOut,
            other => Failure::Local(other),
        }
    }
}

/// The local node's status, read after the target has answered. The timeout includes the wait for a restarting daemon.
pub(crate) fn status_after_answer(target: Target, timeout: Duration) -> Result<Status, Failure> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || _ = sender.send(ask(&target, timeout)));
    receiver.recv_timeout(timeout).unwrap_or(Err(Failure::TimedOut))
}

fn ask(target: &Target, timeout: Duration) -> Result<Status, Failure> {
    let begun = Instant::now();
    let mut client = Client::connect(Client::default_socket())?;
    client.set_timeout(timeout);
    let mut answered = None;
    while let Some(remaining) = timeout.checked_sub(begun.elapsed()) {
        let status = client.status()?;
        let node = match target {
            Target::Daemon => None,
            Target::Dc => status.dc.clone(),
            Target::Node(name) => {
                let member = status.members.iter().find(|it| it.member && it.name.eq_ignore_ascii_case(name));
                member.map(|it| it.name.clone())
            }
        };
        let Some(node) = node.filter(|node| *node != status.node && answered.as_ref() != Some(node)) else {
            return Ok(status);
        };
        match ping(&mut client, &node, remaining) {
            Ok(()) => answered = Some(node),
            // the daemon has a limit of its own
            Err(Failure::TimedOut) => {}
            Err(Failure::NotRunning) if matches!(target, Target::Dc) => std::thread::sleep(NEW_DC_PAUSE),
            Err(failure) => return Err(failure),
        }
    }
    Err(Failure::TimedOut)
}

fn ping(client: &mut Client, node: &str, timeout: Duration) -> Result<(), Failure> {
    let timeout_ms = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX);
    match client.ping(&api::Ping { node: node.to_owned(), timeout_ms }) {
        Ok(_) => Ok(()),
        Err(Error::Refused(problem)) => match problem.code.as_str() {
            "no-such-object" => circle_ring(client, node),
            "timeout" => Err(Failure::TimedOut),
            "failed" => Err(Failure::NotRunning),
            _ => Err(Failure::Local(Error::Refused(problem))),
        },
        Err(error) => Err(error.into()),
    }
}

/// For releases that cannot ping: sends two messages that change nothing, one after the other. A node sends only while it holds
/// Corosync's token, so the token has passed every member of the ring between them.
fn circle_ring(client: &mut Client, node: &str) -> Result<(), Failure> {
    let deletion =
        api::AttributeChange { name: "crmadmin-ping".to_owned(), private: true, ..Default::default() };
    client.change_attribute(&deletion)?;
    client.change_attribute(&deletion)?;
    let has_joined = client.status()?.members.iter().any(|it| it.name == node && it.joined);
    if has_joined { Ok(()) } else { Err(Failure::NotRunning) }
}
