//! A copy of the known hosts in the format of pcsd, without secrets. Ansible's `pcs_auth` reads that file directly.

use std::io;

use serde_json::{Map, Value, json};

use crate::hosts::Hosts;
use crate::{Places, files};

const GENERATOR: &str = "systole";

/// The first address of a host in the file, which may be that of the original pcs.
pub fn address(places: &Places, name: &str) -> Option<String> {
    let known = files::load::<Value>(&places.pcsd_hosts()).ok()??;
    known["known_hosts"][name]["dest_list"][0]["addr"].as_str().map(str::to_owned)
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_from_the_file_of_the_original() {
        let directory = tempfile::tempdir().unwrap();
        let places = Places::below(directory.path());
        assert_eq!(address(&places, "n1"), None);
        let known =
            json!({ "known_hosts": { "n1": { "dest_list": [{ "addr": "192.0.2.1", "port": 2224 }] } } });
        std::fs::create_dir_all(places.pcsd_hosts().parent().unwrap()).unwrap();
        std::fs::write(places.pcsd_hosts(), known.to_string()).unwrap();
        assert_eq!(["n1", "n2"].map(|name| address(&places, name)), [Some("192.0.2.1".to_owned()), None]);
    }
}
