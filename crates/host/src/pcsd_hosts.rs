//! A copy of the known hosts in the format of pcsd, without secrets. Ansible's `pcs_auth` reads that file directly.

use std::io;

use serde_json::{Map, Value, json};

use crate::hosts::Hosts;
use crate::{Places, files};

const GENERATOR: &str = "systole";

/// Does nothing where the original pcs is installed or has left its tokens.
pub fn update(places: &Places, hosts: &Hosts) -> io::Result<()> {
    if !places.has_own_pcs() {
        return Ok(());
    }
    let entries = hosts.members().map(|(name, host)| {
        (name.to_owned(), json!({ "dest_list": [{ "addr": host.address, "port": host.port }], "token": "" }))
    });
    let new = json!({ "format_version": 1, "data_version": 1, "generator": GENERATOR, "known_hosts": Map::from_iter(entries) });
    match files::load::<Value>(&places.pcsd_hosts())? {
        Some(old) if old == new || old["generator"] != GENERATOR => Ok(()),
        _ => files::save(&places.pcsd_hosts(), &new),
    }
}
