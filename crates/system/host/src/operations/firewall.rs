//! The ports of a cluster in the firewall that runs on this host.

use std::process::Command;

/// For firewalld. The host service goes by its port: the package's service file is unknown until a reload, which drops runtime rules.
const RULES: [&str; 2] = ["--add-service=high-availability", "--add-port=2225/tcp"];

/// For ufw: host service, remote nodes, quorum device, DLM; Corosync.
const PORTS: [&str; 5] = ["2225/tcp", "3121/tcp", "5403/tcp", "21064/tcp", "5404:5412/udp"];

/// Opens them; says what was done, or what the user has to do.
pub fn open() -> Option<String> {
    if runs("firewall-cmd", &["--state"]) {
        let add = |rule: &&str| runs("firewall-cmd", &[rule]) && runs("firewall-cmd", &["--permanent", rule]);
        return Some(told(RULES.iter().all(add), "firewalld"));
    }
    let state = Command::new("ufw").arg("status").env("LC_ALL", "C").env_remove("LANGUAGE").output().ok()?;
    let is_on = String::from_utf8_lossy(&state.stdout).contains("Status: active");
    is_on.then(|| told(PORTS.iter().all(|port| runs("ufw", &["allow", port])), "ufw"))
}

fn told(is_done: bool, firewall: &str) -> String {
    match is_done {
        true => format!("the cluster's ports were opened in {firewall}"),
        false => format!("{firewall} did not open the cluster's ports: open {} yourself", PORTS.join(", ")),
    }
}

fn runs(program: &str, words: &[&str]) -> bool {
    Command::new(program).args(words).output().is_ok_and(|output| output.status.success())
}
