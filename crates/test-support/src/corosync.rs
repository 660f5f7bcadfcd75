//! Corosync on hosts made on this machine: its configuration, its start.

use std::fs;
use std::io::{self, Read};
use std::process::Stdio;

use super::hosts::{Hosts, Namespaces};

/// Where a host's disk has it.
const FILE: &str = "etc/corosync/corosync.conf";

/// What is said of a cluster; everything else is Corosync's default.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Settings {
    /// Milliseconds after which a silent node is lost.
    pub token: Option<u32>,
    /// Lines of the quorum section beside the provider.
    pub quorum: Vec<String>,
    /// So many links with quick pings, link L at 10.77.L.K; 0 is one link with Corosync's own pings.
    pub quick_links: u32,
    /// Milliseconds between those pings, if not 200.
    pub ping: Option<u32>,
}

/// Writes the configuration and a common key to the disks of all hosts.
pub fn configure(hosts: &Namespaces, settings: &Settings) -> io::Result<()> {
    let text = configuration(&hosts.names(), settings);
    let mut key = [0; 256];
    fs::File::open("/dev/urandom")?.read_exact(&mut key)?;
    for name in hosts.names() {
        let file = hosts.disk(&name).join(FILE);
        fs::create_dir_all(file.with_file_name(""))?;
        fs::write(&file, &text)?;
        fs::write(file.with_file_name("authkey"), key)?;
        // the directory itself is mounted in the host
        for file in fs::read_dir(hosts.disk(&name).join("var/lib/corosync"))? {
            fs::remove_file(file?.path())?;
        }
    }
    Ok(())
}

fn configuration(names: &[String], settings: &Settings) -> String {
    let token = settings.token.map(|token| format!("  token: {token}\n")).unwrap_or_default();
    let quorum: String = settings.quorum.iter().map(|line| format!("  {line}\n")).collect();
    let ping = settings.ping.unwrap_or(200);
    let interface =
        |link| format!("  interface {{\n    linknumber: {link}\n    knet_ping_interval: {ping}\n  }}\n");
    let interfaces: String = (0..settings.quick_links).map(interface).collect();
    let nodes: String = (1..)
        .zip(names)
        .map(|(id, name)| {
            let address = |link| format!("    ring{link}_addr: 10.77.{link}.{id}\n");
            let addresses: String = (0..settings.quick_links.max(1)).map(address).collect();
            format!("  node {{\n{addresses}    name: {name}\n    nodeid: {id}\n  }}\n")
        })
        .collect();
    format!(
        "totem {{\n  version: 2\n  cluster_name: lab\n  transport: knet\n  crypto_cipher: aes256\n  \
         crypto_hash: sha256\n{token}{interfaces}}}\nquorum {{\n  provider: corosync_votequorum\n{quorum}}}\nsystem {{\n  \
         move_to_root_cgroup: no\n  allow_knet_handle_fallback: yes\n  sched_rr: no\n}}\nlogging {{\n  \
         to_logfile: yes\n  logfile: /var/log/corosync/corosync.log\n  to_syslog: no\n  timestamp: hires\n}}\n\
         nodelist {{\n{nodes}}}\n"
    )
}

/// Takes a node out of the configuration of all hosts that are on, and has their Corosync take that over while it runs.
/// Gives what the configuration was, for [`reload`].
pub fn take_out(hosts: &Namespaces, name: &str) -> io::Result<String> {
    let before = fs::read_to_string(hosts.disk(name).join(FILE))?;
    let missing = || io::Error::other(format!("{name} is not in the node list"));
    let at = before.find(&format!("    name: {name}\n")).ok_or_else(missing)?;
    let start = before[..at].rfind("  node {").ok_or_else(missing)?;
    let end = before[at..].find("  }\n").ok_or_else(missing)? + at + "  }\n".len();
    reload(hosts, &[&before[..start], &before[end..]].concat())?;
    Ok(before)
}

/// Has the Corosync of all hosts that are on take over a configuration while it runs.
pub fn reload(hosts: &Namespaces, text: &str) -> io::Result<()> {
    let on: Vec<String> = hosts.names().into_iter().filter(|name| hosts.is_on(name)).collect();
    on.iter().try_for_each(|name| fs::write(hosts.disk(name).join(FILE), text))?;
    let first = on.first().ok_or_else(|| io::Error::other("no host is on"))?;
    let output = hosts.command(first, "corosync-cfgtool")?.arg("-R").output()?;
    let said = [output.stdout, output.stderr].concat();
    let failed =
        || io::Error::other(format!("corosync-cfgtool -R: {}", String::from_utf8_lossy(&said).trim()));
    output.status.success().then_some(()).ok_or_else(failed)
}

/// Starts Corosync on a host; it is ready a moment later.
pub fn start(hosts: &Namespaces, name: &str) -> io::Result<()> {
    let console = fs::File::create(hosts.disk(name).join("var/log/corosync/console"))?;
    let errors = console.try_clone()?;
    let mut command = hosts.command(name, "corosync")?;
    let child = command.arg("-f").stdin(Stdio::null()).stdout(console).stderr(errors).spawn()?;
    hosts.keep(child);
    Ok(())
}
