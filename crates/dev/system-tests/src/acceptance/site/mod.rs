//! The site test: an administrator does a job on a real application, and the status is then held to its word.

mod play;
mod remedies;

use std::net::Ipv6Addr;
use std::path::Path;

use grader::Service;
use test_support::trees::Kind;

pub use self::play::play;
use crate::random_test::observer::{self, Sighting};

/// The applications of one cluster, as the observer sees them.
#[derive(Debug, PartialEq, Eq)]
pub struct Site {
    /// The service that clients use. Its host is the active one.
    pub name: &'static str,
    pub image: Kind,
    /// The pid file and the name of that service's process.
    process: (&'static str, &'static str),
    /// The floating addresses. The host of each one loses its power in each row.
    addresses: &'static [&'static str],
}

pub const PROXY: Site = Site {
    name: "haproxy",
    image: Kind::Fresh,
    process: ("run/haproxy.pid", "haproxy"),
    addresses: &["10.20.0.120", "10.20.0.121"],
};

pub const DNS: Site = Site {
    name: "named",
    image: Kind::Fresh,
    process: ("run/named/named.pid", "named"),
    addresses: &["fd00:20::53"],
};

pub const WIKI: Site = Site {
    name: "wiki",
    image: Kind::Database("postgresql"),
    process: ("run/nginx.pid", "nginx"),
    addresses: &["10.20.0.121", "192.168.0.120"],
};

impl Site {
    /// What may run on only one host: the server, and each address.
    pub fn services(&self) -> Vec<Service> {
        let service = |id: &&str| Service { id: (*id).to_owned(), limit: 1, ..Service::default() };
        [self.name].iter().chain(self.addresses).map(service).collect()
    }

    /// `first`: the folder in `/proc` of a host's first process.
    pub fn census(&self, first: &Path) -> Vec<Sighting<'static>> {
        let (pid_file, name) = self.process;
        let server = observer::process(first, pid_file, name).map(|pid| (self.name, false, pid));
        let addresses = self.addresses.iter().filter(|it| has_address(first, it));
        server.into_iter().chain(addresses.map(|it| (*it, false, String::new()))).collect()
    }
}

fn has_address(first: &Path, address: &str) -> bool {
    match address.parse::<Ipv6Addr>() {
        Ok(ipv6) => std::fs::read_to_string(first.join("net/if_inet6"))
            .is_ok_and(|it| it.contains(&format!("{:032x}", ipv6.to_bits()))),
        Err(_) => observer::has_address(first, address),
    }
}
