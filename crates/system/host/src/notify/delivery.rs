//! Sends one message to one receiver, and reports the failures to this host's daemon, which makes findings of them.

use std::io;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use api::{HostIssue, Impact, IssueKind};

use super::{Entry, Message, Receivers, Target, mail};
use crate::{Places, files};

#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub(super) struct Failure {
    pub text: String,
    /// The receiver has rejected this message, and may accept another.
    pub is_refusal: bool,
}

impl From<String> for Failure {
    fn from(text: String) -> Failure {
        Failure { text, is_refusal: false }
    }
}

fn path(places: &Places) -> PathBuf {
    places.at(&platform::Paths::system().notification_issues().to_string_lossy())
}

/// The receivers that this host could not reach at its last attempt. Each is the subject of an issue.
fn failures(places: &Places) -> Vec<HostIssue> {
    files::load(&path(places)).ok().flatten().unwrap_or_default()
}

/// Removes the failures of these receivers, and adds the new one.
pub(super) fn note(places: &Places, is_cleared: impl Fn(&str) -> bool, new: Option<HostIssue>) {
    static WRITER: Mutex<()> = Mutex::new(());
    let _turn = WRITER.lock().unwrap_or_else(PoisonError::into_inner);
    let before = failures(places);
    let mut after = Vec::from_iter(before.iter().filter(|it| !is_cleared(&it.subject)).cloned().chain(new));
    after.sort();
    // the daemon creates the directory
    if after != before
        && path(places).parent().is_some_and(|it| it.exists())
        && let Err(error) = files::save(&path(places), &after)
    {
        tracing::warn!(%error, "cannot report the failed notifications");
    }
}

pub(super) fn send(places: &Places, name: &str, target: &Target, message: &Message) -> Result<(), Failure> {
    let result = match target {
        Target::Mail(address) => {
            let sent = crate::host_mounts::enter(|| mail::send(address, message)).and_then(|sent| sent);
            sent.map_err(|it| it.to_string().into())
        }
        Target::Webhook(_) => match target.webhook() {
            Some(webhook) => webhook.send(message),
            None => Err("its options need a later release of Systole".to_owned().into()),
        },
    };
    let issue = result.as_ref().err().map(|error| {
        let text = format!("a message to the receiver {name} could not be delivered ({error})");
        HostIssue::new(
            IssueKind::Notification,
            name,
            Impact::Risk,
            text,
            format!("fix that, then run 'systole notify test {name}'"),
        )
    });
    note(places, |it| it == name, issue);
    result
}

/// Sends one receiver's messages in their order. `finish` gets those that are done with. Returns whether all are.
///
/// A refused message does not hold up the next. It is given up once a later one has arrived, since it would be out of order then.
pub(super) fn in_order(
    messages: &[Message],
    mut send: impl FnMut(&Message) -> Result<(), Failure>,
    mut finish: impl FnMut(&[Message]),
) -> bool {
    let mut done = 0;
    for (index, message) in messages.iter().enumerate() {
        match send(message) {
            Ok(()) => finish(&messages[std::mem::replace(&mut done, index + 1)..=index]),
            Err(failure) if failure.is_refusal => {}
            Err(_) => break,
        }
    }
    done == messages.len()
}

pub(super) fn test(places: &Places, name: &str) -> io::Result<()> {
    let receivers = Receivers::load(places)?;
    let target = receivers.get(name).ok_or_else(|| io::Error::other("it does not know this receiver yet"))?;
    let node = crate::identity::Identity::load(places)?.name;
    let entry = Entry {
        service: String::new(),
        event: "test".to_owned(),
        nodes: Vec::new(),
        summary: format!("Test message from {node}"),
        cause: "root has run 'systole notify test'".to_owned(),
        advice: "nothing".to_owned(),
        ..Entry::default()
    };
    let cluster = places.read_corosync_conf()?.cluster_name().unwrap_or_default().to_owned();
    let id = format!("{node}-{}", crate::now());
    send(
        places,
        name,
        target,
        &Message {
            id,
            at: super::seconds(),
            cluster,
            node,
            entries: vec![entry],
            pending: Default::default(),
        },
    )
    .map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each message is a letter for the receiver's answer: `a` accepts, `r` refuses, and `x` is no answer.
    #[test]
    fn a_refusal_holds_up_no_later_message_but_an_outage_does() {
        for (answers, expected_sent, expected_done) in [
            ("aa", "aa", "aa"),
            ("rra", "rra", "rra"),
            ("arr", "arr", "a"),
            ("axa", "ax", "a"),
            ("rxa", "rx", ""),
        ] {
            let message = |id: char| Message {
                id: id.into(),
                at: 0,
                cluster: String::new(),
                node: String::new(),
                entries: Vec::new(),
                pending: Default::default(),
            };
            let (mut sent, mut done) = (String::new(), String::new());
            let send = |it: &Message| {
                sent += &it.id;
                if it.id == "a" {
                    Ok(())
                } else {
                    Err(Failure { text: String::new(), is_refusal: it.id == "r" })
                }
            };
            let finish = |all: &[Message]| done.extend(all.iter().map(|it| &*it.id));
            let is_complete = in_order(&Vec::from_iter(answers.chars().map(message)), send, finish);
            assert_eq!(
                (&*sent, &*done, is_complete),
                (expected_sent, expected_done, answers == expected_done)
            );
        }
    }
}
