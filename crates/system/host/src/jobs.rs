//! The jobs that commands give to hosts through `POST /v1/host-jobs`. A new kind needs a variant of [`Job`] and its arms in this
//! file: the daemon, the client and the wire pass any job on.

use std::sync::mpsc;
use std::time::Duration;
use std::{fmt, io, thread};

use api::ComparedItem;
use serde::{Deserialize, Serialize};

use crate::Places;
use crate::fleet::{Fleet, Trouble};
use crate::operations::unit::full_name;
use crate::wire::{Answer, Request};

/// A search for files can hang on a mount.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(20);

/// The body of the request. It is an argument of a process, so it must not contain a secret.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Order {
    pub nodes: Vec<String>,
    pub job: Job,
}

/// The answer has one for each node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Reply {
    pub node: String,
    pub outcome: Result<Outcome, String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Job {
    /// List the files of units that are not resources yet. `nodes` are the names of all nodes.
    ListFiles { units: Vec<String>, nodes: Vec<String> },
    /// A step of `systole disk`.
    Disk { service: String, task: crate::disk::Task },
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Outcome {
    /// Between hosts, each item has the digests of its content. The command gets only the items' `versions`.
    Files(Vec<(ComparedItem, Vec<String>)>),
    Disk(crate::disk::Answer),
}

impl Job {
    pub fn only_reads(&self) -> bool {
        match self {
            Job::ListFiles { .. } => true,
            Job::Disk { task, .. } => task.only_reads(),
        }
    }

    /// How long the host's answer may take, in seconds.
    pub(crate) fn timeout(&self) -> u64 {
        match self {
            Job::ListFiles { .. } => 2 * SEARCH_TIMEOUT.as_secs(),
            Job::Disk { task, .. } => task.timeout(),
        }
    }
}

/// For logs: nothing that is secret.
impl fmt::Display for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Job::ListFiles { units, .. } => {
                write!(f, "list the files of {}", units.join(", ").escape_default())
            }
            Job::Disk { service, task } => write!(f, "{task} the disk of {}", service.escape_default()),
        }
    }
}

/// On this host, which is `node`.
pub(crate) fn perform(places: &Places, node: String, job: Job) -> io::Result<Outcome> {
    match job {
        Job::ListFiles { units, nodes } => list_files(places, node, &units, nodes),
        Job::Disk { service, task } => crate::disk::perform(places, &node, &service, task).map(Outcome::Disk),
    }
}

fn list_files(places: &Places, node: String, units: &[String], nodes: Vec<String>) -> io::Result<Outcome> {
    let units = units.iter().map(|it| full_name(it)).collect::<io::Result<Vec<_>>>()?;
    // where the cluster does not run, it has no storage that the search has to avoid
    let cib =
        client::Client::connect_once(places.socket()).and_then(|mut it| it.cib(&api::CibQuery::default()));
    let cib = cib.ok();
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        let found = checks::files::of_units(cib.as_deref(), &node, nodes, &units, crate::now() / 1000);
        // nobody listens after the timeout
        let _ = sender.send(found);
    })?;
    let found = receiver.recv_timeout(SEARCH_TIMEOUT);
    found
        .map(Outcome::Files)
        .map_err(|_| io::Error::other("the search has timed out: look for a hanging mount"))
}

/// Asks all nodes of the order at once. A job that changes hosts is recorded as an event, with the `user` who has asked for it.
///
/// # Errors
/// This host's keys cannot be read, or the event cannot be recorded.
pub fn ask(places: &Places, order: &Order, user: &str) -> io::Result<Vec<Reply>> {
    let fleet = Fleet::open(places)?;
    if !order.job.only_reads() {
        let text = format!("{user} has asked {} to {}", order.nodes.join(", "), order.job);
        let client = client::Client::connect_once(places.socket());
        client.and_then(|mut it| it.record_notice(&text)).map_err(io::Error::other)?;
    }
    let request = |node: &String| {
        Some((fleet.host_of(node)?, Request::Job { node: node.clone(), job: order.job.clone() }))
    };
    let answers = fleet.ask_each(order.nodes.iter().filter_map(request).collect());
    let reply = |node: &String| {
        let outcome = match fleet.host_of(node).and_then(|host| answers.get(&host)) {
            Some(Ok(Answer::Job(outcome))) => Ok(outcome.clone()),
            Some(Ok(_)) => Err("it has sent an unexpected response".to_owned()),
            Some(Err(trouble @ Trouble::Broken(_))) => Err(format!("{trouble}; its release may be too old")),
            Some(Err(trouble)) => Err(trouble.to_string()),
            None => Err(format!("the host service does not know it: run 'pcs host auth {node}' first")),
        };
        Reply { node: node.clone(), outcome }
    };
    let mut replies = Vec::from_iter(order.nodes.iter().map(reply));
    number_versions(&mut replies);
    Ok(replies)
}

/// Replaces the digests of files by numbers, because a digest would confirm a guessed password.
fn number_versions(replies: &mut [Reply]) {
    let mut numbers = std::collections::BTreeMap::new();
    for reply in replies {
        let Ok(Outcome::Files(items)) = &mut reply.outcome else { continue };
        for (item, digests) in items {
            for digest in digests.drain(..) {
                let next = u32::try_from(numbers.len()).unwrap_or(u32::MAX);
                item.versions.push(*numbers.entry((item.subject.clone(), digest)).or_insert(next));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_gets_versions_and_no_digests() {
        let reply = |digest: &str| {
            let item = ComparedItem { subject: "/etc/a".to_owned(), ..ComparedItem::default() };
            Reply { node: String::new(), outcome: Ok(Outcome::Files(vec![(item, vec![digest.to_owned()])])) }
        };
        let mut replies = ["d1g", "other", "d1g"].map(reply);
        number_versions(&mut replies);
        assert!(!serde_json::to_string(&replies).unwrap().contains("d1g"));
        let versions = replies.map(|it| match it.outcome.unwrap() {
            Outcome::Files(items) => items[0].0.versions.clone(),
            other => panic!("{other:?}"),
        });
        assert_eq!(versions, [[0], [1], [0]]);
    }
}
