//! `pcs quorum …` (rule 5d.8.5): what Corosync is told in its configuration, and what its tools say and do on this
//! host.

use std::process::{Command, ExitCode, Output};
use std::time::Duration;

use change::corosync::Section;
use commands::watch::Watch;
use commands::{Problem, Session};

use super::hosts::corosync_conf as corosync;
use super::words::{Options, Result};

/// How long `unblock` waits for a daemon that is still joining.
const JOINING: Duration = Duration::from_secs(30);

pub fn status() -> Result<String> {
    asked("get quorum status", &["corosync-quorumtool", "-p"])
}

pub fn device_status(options: &Options) -> Result<String> {
    let full = options.flag("--full").then_some("-v");
    asked("get quorum status", &[&["corosync-qdevice-tool", "-s"], full.as_slice()].concat())
}

/// `pcs status corosync`: who is in the membership.
pub fn members() -> Result<ExitCode> {
    let output = corosync(&["corosync-quorumtool", "-lp"])?;
    if !output.status.success() {
        return Err("corosync not running".into());
    }
    print!("{}", String::from_utf8_lossy(&output.stdout));
    Ok(ExitCode::SUCCESS)
}

/// Options and device, as `quorum config` shows them.
pub fn shown(whole: &Section) -> String {
    let empty = Section::default();
    let quorum = whole.section("quorum").unwrap_or(&empty);
    let mut out = "Options:\n".to_owned();
    let mut list = |indent: &str, section: &Section, wanted: &dyn Fn(&str) -> bool, title: String| {
        out.push_str(&title);
        let mut settings: Vec<_> = section.settings().filter(|(name, _)| wanted(name)).collect();
        settings.sort_unstable();
        for (name, value) in settings {
            out.push_str(&format!("{indent}{name}: {value}\n"));
        }
    };
    let known = corosync::rules::QUORUM.names();
    list("  ", quorum, &|name| known.contains(&name), String::new());
    let Some(device) = quorum.section("device") else { return out };
    list("  ", device, &|name| name != "model", "Device:\n".to_owned());
    if let Some(model) = device.get("model") {
        let own = device.section(model).unwrap_or(&empty);
        list("    ", own, &|_| true, format!("  Model: {model}\n"));
    }
    if let Some(heuristics) = device.section("heuristics") {
        list("    ", heuristics, &|_| true, "  Heuristics:\n".to_owned());
    }
    out
}

/// What one of Corosync's tools says.
fn asked(what: &str, words: &[&str]) -> Result<String> {
    let output = corosync(words)?;
    // the tool of votequorum ends with 2 when there is no quorum
    if output.status.success() || (words[0] == "corosync-quorumtool" && output.status.code() == Some(2)) {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(format!("Unable to {what}: {}", String::from_utf8_lossy(&output.stderr).trim()).into())
}

fn corosync(words: &[&str]) -> Result<Output> {
    let output = Command::new(words[0]).args(&words[1..]).output();
    output.map_err(|error| {
        format!("{}: {error}; are the packages corosync and corosync-qdevice installed?", words[0]).into()
    })
}

pub fn expect(votes: &str) -> Result<()> {
    if votes.parse::<u32>().is_ok_and(|votes| votes > 0) {
        host::guard::check("set expected votes")?;
        asked("set expected votes", &["corosync-quorumtool", "-e", votes]).map(drop)
    } else {
        Err(format!("'{votes}' is not a valid expected votes value, use positive integer").into())
    }
}

/// The nodes whose hosts are outside the membership. One that runs only Corosync is inside.
fn missing_nodes() -> std::result::Result<Vec<String>, Problem> {
    let mut session = Session::open(None)?;
    // fails at once without a daemon
    let mut status = session.client()?.status()?;
    // before its join, a daemon may not know the members
    Watch { session: &mut session, timeout: JOINING, say: &|_| {}, guard: &|_| Ok(()) }.poll(|session| {
        status = session.client()?.status()?;
        Ok((!matches!(&*status.state, "member" | "dc")).then(|| "this node to join".to_owned()))
    })?;
    Ok(status.members.into_iter().filter(|it| !it.member && !it.online).map(|it| it.name).collect())
}

/// The node may have come back while the question was open.
fn confirm_if_missing(node: &String) -> std::result::Result<(), Problem> {
    if missing_nodes()?.contains(node) {
        crate::live::send_confirmation(&mut Session::open(None)?, node)
    } else {
        eprintln!("Warning: {node} has joined meanwhile, and is not confirmed");
        Ok(())
    }
}

/// Confirms that the missing nodes are off, and ends the waiting for them.
pub fn unblock(options: &Options) -> Result<()> {
    let waits = corosync(&["corosync-cmapctl", "-g", "runtime.votequorum.wait_for_all_status"])?;
    if !waits.status.success() {
        return Err("unable to check quorum status".into());
    }
    if !String::from_utf8_lossy(&waits.stdout).trim_end().ends_with("= 1") {
        return Err("cluster is not waiting for nodes to establish quorum".into());
    }
    let missing = missing_nodes().unwrap_or_else(|problem| {
        eprintln!(
            "Warning: the missing nodes cannot be confirmed: {problem}\nOnce the cluster runs here, use 'pcs stonith confirm NODE'."
        );
        Vec::new()
    });
    let nodes = match missing.is_empty() {
        true => "nodes that are not there".to_owned(),
        false => format!("node(s) '{}'", missing.join("', '")),
    };
    options.confirm(&format!(
        "If {nodes} are not powered off or they do have access to shared resources, data corruption and/or cluster failure may occur"
    ))?;
    host::guard::check("unblock quorum")?;
    for node in &missing {
        // without its confirmation, the node is fenced
        if let Err(problem) = confirm_if_missing(node) {
            eprintln!(
                "Warning: {node} is not confirmed: {problem}\nIf its fencing fails, use 'pcs stonith confirm {node}'."
            );
        }
    }
    let set = corosync(&["corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1"])?;
    if !set.status.success() {
        return Err("unable to cancel waiting for nodes".into());
    }
    println!("Quorum unblocked\nWaiting for nodes canceled");
    Ok(())
}

#[cfg(test)]
mod tests {
    use change::corosync::parse;

    use super::*;

    const DEVICE: &str = "quorum {\n provider: corosync_votequorum\n two_node: 1\n  wait_for_all: 1\n device {\n\
                          model: net\n timeout: 10\n net {\n host: q.example\n algorithm: ffsplit\n }\n\
                          heuristics {\n mode: on\n exec_ping: /bin/ping -c1 x\n }\n }\n}\n";

    #[test]
    fn rule_5d_8_5_options_and_device_are_shown() {
        let whole = parse(&format!("# a comment\ntotem {{\n version: 2\n}}\n{DEVICE}")).unwrap();
        assert_eq!(
            shown(&whole),
            "Options:\n  wait_for_all: 1\nDevice:\n  timeout: 10\n  Model: net\n    algorithm: ffsplit\n    \
             host: q.example\n  Heuristics:\n    exec_ping: /bin/ping -c1 x\n    mode: on\n"
        );
        assert_eq!(shown(&Section::default()), "Options:\n");
    }
}
