//! `pcs booth sync`, `pull` and `config NODE`: booth's files between known hosts.

use host::Places;
use host::booth::Booth;
use host::cluster::Failure;
use host::fleet::{Fleet, Trouble};
use host::plan::Plan;
use host::wire::{Answer, Request};

use crate::hosts::with_command;
use crate::words::{Options, Result};

/// The files of an instance as another host has them.
pub fn fetch(node: &str, name: &str) -> Result<Booth> {
    match Fleet::open(&Places::system())?.ask(node, &Request::FetchBooth { name: name.to_owned() }) {
        Ok(Answer::Booth(booth)) => Ok(booth),
        Ok(_) => Err(format!("{node} sent an unexpected response").into()),
        Err(Trouble::Unknown) => Err(Failure::Unknown(vec![node.to_owned()]).into()),
        Err(trouble) => Err(format!("{node}: {trouble}").into()),
    }
}

pub fn pull(node: &str, name: &str) -> Result<()> {
    eprintln!("Fetching booth config from node '{node}'...");
    let booth = fetch(node, name)?;
    warn_of_key(&booth);
    booth.write(&Places::system())?;
    eprintln!("Booth config saved");
    Ok(())
}

/// Sends this host's files to all nodes of its cluster.
pub fn sync(options: &Options, name: &str) -> Result<()> {
    let booth = Booth::read(&Places::system(), name)?;
    warn_of_key(&booth);
    with_command(options, |command| {
        let fleet = Fleet::open(command.places)?;
        let looked = command.look(&fleet, &command.nodes()?, Vec::new(), command.skip_offline)?;
        let mut plan = Plan::default();
        plan.then(&Vec::from_iter(looked.into_keys()), Request::PutBooth(booth));
        command.carry_out(&fleet, &plan)
    })
}

fn warn_of_key(booth: &Booth) {
    if booth.key.is_none() {
        eprintln!("Warning: the configuration names no authfile in /etc/booth, so no key is copied");
    }
}
