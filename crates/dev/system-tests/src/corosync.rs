//! Corosync on namespaces with its own timing, for tests that are written in Rust. The shell library does the work.

use std::io;

use test_support::hosts::{Hosts, Namespaces};

use crate::cluster::Cluster;

/// Everything else is Corosync's default.
#[derive(Debug, Clone, PartialEq)]
pub struct Settings {
    /// Milliseconds after which a silent node is lost.
    pub token: u32,
    /// Lines of the quorum section beside the provider.
    pub quorum: Vec<String>,
    /// So many links with quick pings, link L at 10.77.L.K; 0 is one link with Corosync's own pings.
    pub quick_links: u32,
    /// Milliseconds between those pings.
    pub ping: u32,
}

impl Settings {
    /// The usual ones, with these lines in the quorum section.
    pub fn new(quorum: &[&str]) -> Settings {
        let quorum = quorum.iter().map(|line| (*line).to_owned()).collect();
        Settings { token: 1000, quorum, quick_links: 0, ping: 200 }
    }

    /// Gives all hosts that are on the configuration of a cluster of these nodes.
    pub fn configure(&self, cluster: &Cluster<Namespaces>, nodes: &[String]) -> io::Result<()> {
        let Settings { token, quorum, quick_links, ping } = self;
        let interface = |link| format!("interface {{\nlinknumber: {link}\nknet_ping_interval: {ping}\n}}\n");
        let totem: String = (0..*quick_links).map(interface).collect();
        let (quorum, nodes) = (quorum.join("\n"), nodes.join(" "));
        let line = format!(
            "TOKEN={token} QUORUM='{quorum}' TOTEM='{totem}' LINKS={quick_links} configure_corosync {nodes}"
        );
        let mut on = cluster.hosts.names().into_iter().filter(|host| cluster.hosts.is_on(host));
        on.try_for_each(|host| cluster.run(&host, &line).map(drop))
    }

    /// The same while Corosync runs.
    pub fn reload(&self, cluster: &Cluster<Namespaces>, nodes: &[String]) -> io::Result<()> {
        self.configure(cluster, nodes)?;
        cluster.run("node1", "corosync-cfgtool -R").map(drop)
    }
}
