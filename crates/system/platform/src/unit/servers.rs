//! Finds the processes that serve a TCP address, in whichever unit or container they run.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::net::{IpAddr, SocketAddr};

use super::processes::{self, TCP_LISTENING};
use crate::process::Identity;

/// In `/proc/net/tcp`: the client has closed the connection, and the server has not.
const TCP_CLOSE_WAIT: &str = "08";

/// The TCP sockets in this host's network namespace, at one moment.
pub struct Sockets {
    /// The address and the inode of each listening socket.
    listening: Vec<(SocketAddr, String)>,
    /// The local ports of connections that their clients have abandoned.
    abandoned: BTreeSet<u16>,
}

/// The kernel prints each 32 bits of an address as a number in the host's byte order.
fn parse_address(text: &str) -> Option<SocketAddr> {
    let (address, port) = text.split_once(':')?;
    let mut bytes = Vec::new();
    for at in (0..address.len()).step_by(8) {
        bytes.extend(u32::from_str_radix(address.get(at..at + 8)?, 16).ok()?.to_ne_bytes());
    }
    let address = match <[u8; 4]>::try_from(&bytes[..]) {
        Ok(four) => IpAddr::from(four),
        Err(_) => IpAddr::from(<[u8; 16]>::try_from(&bytes[..]).ok()?),
    };
    Some(SocketAddr::new(address.to_canonical(), u16::from_str_radix(port, 16).ok()?))
}

impl Sockets {
    /// # Errors
    /// The kernel's tables cannot be read.
    pub fn of_host() -> io::Result<Sockets> {
        let mut sockets = Sockets { listening: Vec::new(), abandoned: BTreeSet::new() };
        for table in ["/proc/net/tcp", "/proc/net/tcp6"] {
            let file = match File::open(table) {
                // a host without IPv6
                Err(error) if error.kind() == io::ErrorKind::NotFound && table.ends_with('6') => continue,
                other => other?,
            };
            for line in BufReader::new(file).lines() {
                sockets.add(&line?);
            }
        }
        Ok(sockets)
    }

    fn add(&mut self, row: &str) {
        let fields = Vec::from_iter(row.split_whitespace());
        let [_, local, _, state, _, _, _, _, _, inode, ..] = fields[..] else { return };
        match state {
            TCP_LISTENING => self.listening.extend(parse_address(local).map(|it| (it, inode.to_owned()))),
            TCP_CLOSE_WAIT => self.abandoned.extend(parse_address(local).map(|it| it.port())),
            _ => {}
        }
    }

    /// Whether a socket listens on exactly this address, which may be a wildcard.
    pub fn has(&self, bound: SocketAddr) -> bool {
        self.listening.iter().any(|(address, _)| *address == bound)
    }

    /// The address of the socket that a client reaches if it tries these addresses in turn.
    pub fn reached(&self, addresses: &[IpAddr], port: u16) -> Option<SocketAddr> {
        let (any_four, any_six) = (IpAddr::from([0u8; 4]), IpAddr::from([0u8; 16]));
        let of_family = addresses.iter().flat_map(|it| [*it, if it.is_ipv4() { any_four } else { any_six }]);
        // last, because the table does not show whether that socket accepts IPv4 too
        of_family.chain([any_six]).map(|it| SocketAddr::new(it, port)).find(|it| self.has(*it))
    }

    /// The processes that listen on exactly this address. A server in the kernel has none.
    pub fn servers(&self, bound: SocketAddr) -> Vec<Identity> {
        self.holders(|address| address == bound, |_| true)
    }

    /// The processes among `candidates` that listen on a port where a client has given up waiting.
    pub fn unresponsive_servers(&self, candidates: impl Fn(Identity) -> bool) -> Vec<Identity> {
        self.holders(|address| self.abandoned.contains(&address.port()), candidates)
    }

    fn holders(
        &self,
        is_meant: impl Fn(SocketAddr) -> bool,
        is_candidate: impl Fn(Identity) -> bool,
    ) -> Vec<Identity> {
        let sockets = self.listening.iter().filter(|(address, _)| is_meant(*address));
        let links = BTreeSet::from_iter(sockets.map(|(_, inode)| format!("socket:[{inode}]")));
        if links.is_empty() {
            return Vec::new();
        }
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let all = entries.filter_map(|it| Identity::of(it.file_name().to_str()?.parse().ok()?));
        all.filter(|it| is_candidate(*it) && processes::descriptors(it.pid).any(|link| links.contains(&link)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_server_on_another_address_of_the_same_port_is_not_reached() {
        for (bound, asked, reached) in [
            ("10.0.0.1:80 10.0.0.2:80", "10.0.0.2", Some("10.0.0.2:80")),
            ("10.0.0.1:80 0.0.0.0:81", "127.0.0.1 ::1", None),
            ("0.0.0.0:80 10.0.0.2:80", "10.0.0.2", Some("10.0.0.2:80")),
            ("[::]:80 0.0.0.0:80", "10.0.0.2", Some("0.0.0.0:80")),
            ("[::]:80", "127.0.0.1", Some("[::]:80")),
            ("[::1]:80", "127.0.0.1 ::1", Some("[::1]:80")),
            ("0.0.0.0:80", "fd00::1", None),
        ] {
            let listening = bound.split(' ').map(|it| (it.parse().unwrap(), String::new())).collect();
            let sockets = Sockets { listening, abandoned: BTreeSet::new() };
            let asked = Vec::from_iter(asked.split(' ').map(|it| it.parse().unwrap()));
            assert_eq!(sockets.reached(&asked, 80), reached.map(|it| it.parse().unwrap()), "{bound}");
        }
    }

    #[test]
    fn the_kernels_addresses_are_read_back() {
        for text in ["127.0.0.1:80", "[fd00::1:2]:8080", "[::]:1", "[::ffff:10.1.2.3]:443"] {
            let address: SocketAddr = text.parse().unwrap();
            let bytes = match address.ip() {
                IpAddr::V4(it) => it.octets().to_vec(),
                IpAddr::V6(it) => it.octets().to_vec(),
            };
            let words =
                bytes.chunks(4).map(|it| format!("{:08X}", u32::from_ne_bytes(it.try_into().unwrap())));
            let printed = format!("{}:{:04X}", String::from_iter(words), address.port());
            let expected = SocketAddr::new(address.ip().to_canonical(), address.port());
            assert_eq!(parse_address(&printed), Some(expected));
            assert_eq!(parse_address(&printed[1..]), None);
        }
    }

    #[test]
    fn the_process_that_listens_is_found() {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, sockets) = (server.local_addr().unwrap(), Sockets::of_host().unwrap());
        assert_eq!(sockets.reached(&[address.ip()], address.port()), Some(address));
        assert!(sockets.servers(address).contains(&Identity::of(std::process::id()).unwrap()));
    }
}
