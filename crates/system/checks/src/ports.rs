//! This host's listening sockets, from `/proc`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::net::IpAddr;

use api::Listener;

const MAX_LISTENERS: usize = 1000;

/// A server opens its listening sockets early, and may have a great many connections.
const MAX_DESCRIPTORS: usize = 256;

/// UDP ports from here on belong to clients.
const EPHEMERAL: u16 = 32768;

/// The kernel's states of a listening TCP socket, and of a UDP socket without a peer.
const LISTENING: &str = "0A";
const UNCONNECTED: &str = "07";

/// `resources`: their ids by the full name of their unit. `own`: the host's permanent addresses.
pub(crate) fn listeners(resources: &BTreeMap<String, String>, own: &[String]) -> Vec<Listener> {
    let mut sockets = BTreeMap::new();
    for table in ["tcp", "tcp6", "udp", "udp6"] {
        let (protocol, file) = (&table[..3], File::open(format!("/proc/net/{table}")));
        for line in file.into_iter().flat_map(|it| BufReader::new(it).lines().map_while(Result::ok)) {
            let Some((address, port, state, inode)) = parse(&line) else { continue };
            match protocol {
                // the connections follow
                "tcp" if state != LISTENING => break,
                "udp" if state != UNCONNECTED || port >= EPHEMERAL => continue,
                _ => {}
            }
            let address =
                Some(address.to_string()).filter(|it| !own.contains(it)).unwrap_or("host".to_owned());
            let listener = Listener { port: format!("{port}/{protocol}"), address, ..Listener::default() };
            sockets.insert(format!("socket:[{inode}]"), listener);
        }
    }
    add_owners(&mut sockets, resources);
    BTreeSet::from_iter(sockets.into_values()).into_iter().take(MAX_LISTENERS).collect()
}

/// The local address and port, the state and the inode.
fn parse(line: &str) -> Option<(IpAddr, u16, &str, &str)> {
    let fields = Vec::from_iter(line.split_whitespace());
    let (address, port) = fields.get(1)?.split_once(':')?;
    let mut bytes = hex::decode(address).ok()?;
    if cfg!(target_endian = "little") {
        bytes.chunks_mut(4).for_each(<[u8]>::reverse);
    }
    let address =
        <[u8; 4]>::try_from(&*bytes).map(IpAddr::from).or(<[u8; 16]>::try_from(&*bytes).map(IpAddr::from));
    Some((address.ok()?.to_canonical(), u16::from_str_radix(port, 16).ok()?, fields.get(3)?, fields.get(9)?))
}

/// A process of a resource goes before others with the same socket, such as systemd.
fn add_owners(sockets: &mut BTreeMap<String, Listener>, resources: &BTreeMap<String, String>) {
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    for process in
        processes.filter(|it| it.file_name().to_string_lossy().parse::<u32>().is_ok()).map(|it| it.path())
    {
        let read = |name| fs::read_to_string(process.join(name)).unwrap_or_default();
        let descriptors =
            fs::read_dir(process.join("fd")).into_iter().flatten().flatten().take(MAX_DESCRIPTORS);
        for target in descriptors.filter_map(|it| fs::read_link(it.path()).ok()) {
            if let Some(it) = sockets.get_mut(&*target.to_string_lossy()).filter(|it| it.resource.is_none()) {
                it.program = read("comm").trim().to_owned();
                it.resource = read("cgroup").split(['/', '\n']).find_map(|unit| resources.get(unit)).cloned();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listening_socket_is_found_with_its_program() {
        let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = format!("{}/tcp", socket.local_addr().unwrap().port());
        let find =
            |own: &[String]| listeners(&BTreeMap::new(), own).into_iter().find(|it| it.port == port).unwrap();
        assert_eq!([find(&[]).address, find(&["127.0.0.1".to_owned()]).address], ["127.0.0.1", "host"]);
        assert_ne!(find(&[]).program, "");
    }
}
