//! A running Pacemaker cluster changes over to Systole, to a newer release of it, and back, as [`PAGE`] and
//! [`UPGRADE_PAGE`] say.
//! A client polls its website all the time, and no request may fail.

use std::io;
use std::path::Path;
use std::process::{Child, Command};

use test_support::hosts::Containers;

use super::client::{Log, now};
use super::documents::{Reader, page};
use crate::cluster::Cluster;

pub const PAGE: &str = "docs/pacemaker/migrate.md";

/// Its commands are typed between the changeover and the way back.
pub const UPGRADE_PAGE: &str = "docs/install/upgrade.md";

/// The first block of the way back in [`PAGE`] begins with this.
const WAY_BACK: &str = "pcs property set maintenance-mode=true";

/// The client, which ends with this.
struct Client(Child);

impl Drop for Client {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub fn change_over(cluster: &Cluster) -> io::Result<()> {
    let path = cluster.hosts.shared().join("client.log");
    let mut poll = Command::new("ip");
    poll.args(["netns", "exec", &cluster.hosts_as::<Containers>()?.lan()])
        .arg(test_support::program::own())
        .args(["poll", "192.168.0.120:80"])
        .arg(&path);
    let client = Client(poll.spawn()?);
    let begun = now();
    let mut reader = Reader::new(cluster)?;
    let (migration, upgrade) = (page(PAGE)?, page(UPGRADE_PAGE)?);
    let turn = migration.iter().position(|block| block.begins(WAY_BACK));
    let turn = turn.ok_or_else(|| io::Error::other(format!("{PAGE}: no block begins with {WAY_BACK:?}")))?;
    let (there, back) = migration.split_at(turn);
    for block in there.iter().chain(&upgrade).chain(back) {
        let from = now();
        reader.read(block)?;
        failures(&path, from).map_err(|error| io::Error::other(format!("{}: {error}", block.place())))?;
    }
    drop(client);
    match failures(&path, begun)? {
        0 => Err(io::Error::other("the client made no request")),
        count => {
            println!("  all {count} requests were answered");
            Ok(())
        }
    }
}

/// How many requests were answered since then; one that was not is an error.
fn failures(path: &Path, since: f64) -> io::Result<usize> {
    let samples: Vec<_> = Log::new(path).samples().into_iter().filter(|sample| sample.time > since).collect();
    match samples.iter().filter(|sample| !sample.is_answered).count() {
        0 => Ok(samples.len()),
        failed => Err(io::Error::other(format!("{failed} of {} requests were not answered", samples.len()))),
    }
}
