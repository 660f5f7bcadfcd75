//! `systole notify`: a message when a service goes down, moves or can no longer fail over (`docs/guides/notifications.md`).
//!
//! It runs in the host service, so it outlives the daemon and can delay nothing of the cluster. One node at a time assesses the
//! cluster, and decides on messages ([`incidents`]). The hosts exchange the [`Ledger`] of what was said and delivered, so that
//! another can take over, or deliver what the first could not. A lost exchange gives a duplicate, never silence.

mod delivery;
pub mod incidents;
mod ledger;
mod mail;
mod receivers;
mod watcher;
mod webhook;

use std::io;
use std::sync::mpsc;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::fleet::{Fleet, Trouble};
use crate::wire::{Answer, Reply, Request};
use crate::{Places, facts};
use ledger::Ledger;
pub use ledger::{Entry, Message};
pub(crate) use receivers::forget;
pub use receivers::{Receivers, Target};
pub use watcher::{Observer, Quality, View, watch};
pub use webhook::{Format, Webhook};

/// Between two questions whether a host watches.
const POLL: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Job {
    /// The receivers that the sender knows. The answer is a [`Summary`].
    Configure(Receivers),
    /// The answer is the other host's.
    Exchange(Box<watcher::Exchange>),
    /// Send a test message to this receiver.
    Test(String),
    /// The answer is the [`Receivers`] for which the host watches the cluster. Release 0.6.0 does not know it.
    Served,
}

/// What a host says about its receivers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Summary {
    receivers: Receivers,
    pub has_sendmail: bool,
    /// Whether it can use a webhook's format and proxy, which release 0.6.0 cannot.
    #[serde(default)]
    pub knows_options: bool,
}

pub(crate) fn perform(places: &Places, job: Job) -> Reply {
    let answer = match job {
        Job::Configure(receivers) => {
            let receivers = Receivers::change(places, |it| it.merge(&receivers))?;
            serde_json::to_vec(&Summary {
                receivers,
                has_sendmail: mail::program().is_some(),
                knows_options: true,
            })
        }
        Job::Exchange(theirs) => serde_json::to_vec(&watcher::answer(*theirs)),
        Job::Served => serde_json::to_vec(&watcher::served()),
        Job::Test(name) => return Ok(delivery::test(places, &name).map(|()| Answer::Done)?),
    };
    Ok(Answer::Content(answer.map_err(io::Error::other)?.into()))
}

/// The answer of each node, this one included.
fn ask_nodes(places: &Places, fleet: &Fleet, job: Job) -> io::Result<Vec<(String, Result<Answer, Trouble>)>> {
    let nodes = facts::nodes(places);
    if nodes.is_empty() {
        return Err(io::Error::other("this host is not a member of a cluster: run it on a cluster node"));
    }
    let answers = fleet
        .ask_all(&Vec::from_iter(nodes.iter().filter_map(|it| fleet.host_of(it))), &Request::Notify(job));
    let answer = |node: &str| {
        fleet.host_of(node).and_then(|it| answers.get(&it).cloned()).unwrap_or(Err(Trouble::Unknown))
    };
    Ok(nodes.into_iter().map(|node| (node.clone(), answer(&node))).collect())
}

/// Sends this host's receivers to all nodes, and takes over what they know better. A node that does not answer gets them later.
pub fn spread(places: &Places) -> io::Result<Vec<(String, Result<Summary, Trouble>)>> {
    let mut all = Vec::new();
    for (node, answer) in ask_nodes(places, &Fleet::open(places)?, Job::Configure(Receivers::load(places)?))?
    {
        let summary: Result<Summary, _> = answer.and_then(|it| decode(&it));
        if let Ok(summary) = &summary {
            Receivers::change(places, |it| it.merge(&summary.receivers))?;
        }
        all.push((node, summary));
    }
    Ok(all)
}

/// Waits until the node that watches the cluster has assessed it for this receiver. Returns whether it has.
pub fn await_watcher(places: &Places, name: &str, target: &Target, patience: Duration) -> io::Result<bool> {
    let (fleet, deadline) = (Fleet::open(places)?.through_services(), Instant::now() + patience);
    let (sender, answers) = mpsc::channel();
    // a host that does not answer must not hold up the others
    for host in facts::nodes(places).iter().filter_map(|it| fleet.host_of(it)) {
        let (fleet, sender) = (fleet.clone(), sender.clone());
        std::thread::Builder::new().spawn(move || {
            while let Ok(served) = fleet.ask(&host, &Request::Notify(Job::Served)).and_then(|it| decode(&it))
                && sender.send(served).is_ok()
            {
                std::thread::sleep(POLL);
            }
        })?;
    }
    let next = || answers.recv_timeout(deadline.checked_duration_since(Instant::now())?).ok();
    Ok(std::iter::from_fn(next).any(|it: Receivers| it.get(name) == Some(target)))
}

/// Has each node's host service send a test message, as it sends the real ones.
pub fn test(places: &Places, name: &str) -> io::Result<Vec<(String, Result<(), Trouble>)>> {
    Ok(ask_nodes(places, &Fleet::open(places)?.through_services(), Job::Test(name.to_owned()))?
        .into_iter()
        .map(|(node, it)| (node, it.map(drop)))
        .collect())
}

fn decode<T: serde::de::DeserializeOwned>(answer: &Answer) -> Result<T, Trouble> {
    let content = if let Answer::Content(content) = answer { content.bytes() } else { &[] };
    serde_json::from_slice(content)
        .map_err(|_| Trouble::Broken("it has sent an unexpected response".to_owned()))
}

fn seconds() -> i64 {
    crate::now() / 1000
}
