//! The ports of a cluster in the firewall that runs on this host.

use std::process::Command;

/// For firewalld. The host service goes by its port: the package's service file is unknown until a reload, which drops runtime rules.
const RULES: [&str; 2] = ["--add-service=high-availability", "--add-port=2225/tcp"];

/// For ufw: host service, remote nodes, quorum device, DLM; Corosync.
const PORTS: [&str; 5] = ["2225/tcp", "3121/tcp", "5403/tcp", "21064/tcp", "5404:5412/udp"];

/// Opens them; says what was done, or what the user has to do.
pub fn open() -> Option<String> {
    allow(&RULES, &PORTS).map(|(is_done, firewall)| match is_done {
        true => format!("the cluster's ports were opened in {firewall}"),
        false => format!("{firewall} did not open the cluster's ports: open {} yourself", PORTS.join(", ")),
    })
}

/// The same for one further TCP port.
pub fn open_port(port: u16) -> Option<String> {
    let port = format!("{port}/tcp");
    allow(&[&format!("--add-port={port}")], &[&port]).map(|(is_done, firewall)| match is_done {
        true => format!("port {port} was opened in {firewall}"),
        false => format!("{firewall} did not open port {port}: open it yourself"),
    })
}

/// Gives whether that has worked, and the name of the firewall. `None` if none runs.
fn allow(rules: &[&str], ports: &[&str]) -> Option<(bool, &'static str)> {
    if runs("firewall-cmd", &["--state"]) {
        let add = |rule: &&str| runs("firewall-cmd", &[rule]) && runs("firewall-cmd", &["--permanent", rule]);
        return Some((rules.iter().all(add), "firewalld"));
    }
    let state = Command::new("ufw").arg("status").env("LC_ALL", "C").env_remove("LANGUAGE").output().ok()?;
    let is_on = String::from_utf8_lossy(&state.stdout).contains("Status: active");
    is_on.then(|| (ports.iter().all(|port| runs("ufw", &["allow", port])), "ufw"))
}

fn runs(program: &str, words: &[&str]) -> bool {
    Command::new(program).args(words).output().is_ok_and(|output| output.status.success())
}
