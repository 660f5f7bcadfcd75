//! Carries the jobs of `systole database` to the hosts, where the PostgreSQL agent's program does them.

use std::io::{self, Write};
use std::process::{Command, Stdio};

use postgresql_types::jobs::{Job, Order, Outcome, Reply, Rotation};
use postgresql_types::{Member, PACKAGE};

use crate::Places;
use crate::fleet::{Fleet, Trouble};
use crate::wire::{Answer, Request};

pub(crate) const PROGRAM: &str = "/usr/sbin/systole-postgresql";

/// On this host.
pub(crate) fn perform(job: &Job) -> io::Result<Outcome> {
    let child = Command::new(PROGRAM)
        .arg("host")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let mut child = child.map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => {
            io::Error::other(format!("the agent is missing: install the package {PACKAGE}"))
        }
        _ => error,
    })?;
    // if it ends early, it says why
    let _ = child.stdin.take().map(|mut it| it.write_all(&serde_json::to_vec(job)?));
    let output = child.wait_with_output()?;
    match output.status.success() {
        true => Ok(serde_json::from_slice(&output.stdout)?),
        false => Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}

/// The password goes from host to host, and never to the one who has asked.
///
/// # Errors
/// The job is not for users, or this host's keys cannot be read.
pub fn ask(places: &Places, order: &Order) -> io::Result<Vec<Reply>> {
    if matches!(order.job, Job::Export { .. }) {
        return Err(io::Error::other("only hosts may ask for the password"));
    }
    let fleet = &Fleet::open(places)?;
    let reply = |node: &String| {
        let outcome = complete(fleet, order, node).and_then(|job| send(fleet, node, job));
        let is_offline = outcome.as_ref().is_err_and(|it| it.is_offline() || it.is_stranger());
        let explain = |trouble| match trouble {
            Trouble::Broken(_) => format!("{trouble}; this may need a newer release of Systole there"),
            Trouble::Unknown => {
                format!("the host service does not know it: run 'pcs host auth {node}' first")
            }
            other => other.to_string(),
        };
        Reply { node: node.clone(), outcome: outcome.map_err(explain), is_offline }
    };
    std::thread::scope(|scope| {
        let asking = Vec::from_iter(order.nodes.iter().map(|node| scope.spawn(move || reply(node))));
        asking.into_iter().map(|it| it.join().map_err(|_| io::Error::other("a request has failed"))).collect()
    })
}

fn send(fleet: &Fleet, node: &str, job: Job) -> Result<Outcome, Trouble> {
    match fleet.ask(&fleet.host_of(node).ok_or(Trouble::Unknown)?, &Request::Database(Box::new(job)))? {
        Answer::Database(outcome) => Ok(*outcome),
        _ => Err(Trouble::Broken("it has sent an unexpected response".to_owned())),
    }
}

/// The job for one node, with what only the hosts know.
fn complete(fleet: &Fleet, order: &Order, node: &str) -> Result<Job, Trouble> {
    let mut job = order.job.clone();
    match &mut job {
        Job::Check { first, is_first, hosts, .. } => {
            let member = |name: &String| {
                let address = fleet.identity().hosts().get(&fleet.host_of(name)?)?.address.clone();
                Some(Member { name: name.clone(), address })
            };
            *hosts = order.nodes.iter().filter(|it| *it != node).filter_map(member).collect();
            *is_first = first == node;
        }
        Job::Join { database, source, bundle, .. }
        | Job::Rotate { database, step: Rotation::Store { source, bundle } } => {
            if let Outcome::Bundle(exported) =
                send(fleet, source, Job::Export { database: database.clone() })?
            {
                *bundle = Some(exported);
            }
        }
        _ => {}
    }
    Ok(job)
}
