//! Sends one message to one receiver, and reports the failures to this host's daemon, which makes findings of them.

use std::io;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use api::{HostIssue, Impact, IssueKind};

use super::{Entry, Message, Receivers, Target, mail, webhook};
use crate::{Places, files};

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

pub(super) fn send(places: &Places, name: &str, target: &Target, message: &Message) -> io::Result<()> {
    let result = match target {
        Target::Mail(address) => {
            crate::host_mounts::enter(|| mail::send(address, message)).and_then(|sent| sent)
        }
        Target::Webhook(url) => webhook::send(&String::from_utf8_lossy(url.bytes()), message),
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
}
