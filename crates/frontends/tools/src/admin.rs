//! `crmadmin`: the controller, the DC and the nodes (rule 5a.12).

use std::process::ExitCode;
use std::time::Duration;

use api::Status;
use commands::options::{Given, Table, flag, maybe, old_value, value};
use commands::output::Output;
use commands::{Problem, Session, tool, usage};

use crate::ping::{self, Failure, Target};

pub const TABLE: Table = Table {
    tool: "crmadmin",
    effect: commands::Effect::Reads,
    about: "ask the controller for its state, the DC and the nodes",
    options: &[
        value('S', "status", "NODE", "Show the state of a node's controller"),
        flag('P', "pacemakerd", "Show the state of the local daemon"),
        flag('D', "dc_lookup", "Show which node is DC"),
        maybe('N', "nodes", "TYPE", "Show the nodes: all, cluster, guest or remote"),
        value('t', "timeout", "TIME", "Timeout (default: 30 s)"),
        flag('B', "bash-export", "With --nodes: as lines 'export NAME=ID'"),
        flag('q', "quiet", "Show only the value"),
        old_value('i', "ipc-name", "ipc-name"),
    ],
    examples: &["crmadmin -D", "crmadmin -S node1", "crmadmin --nodes=cluster --quiet"],
};

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, carry_out)
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let command = given.last_of(&["status", "pacemakerd", "dc_lookup", "nodes"]);
    commands::hint::ignored(&given.words);
    match command {
        Some("nodes") => nodes(given, out),
        Some("status") => {
            let node = given.value("status").unwrap_or_default();
            state(node, &ask(given, Target::Node(node.to_owned()), out)?, out)
        }
        Some("pacemakerd") => daemon(&ask(given, Target::Daemon, out)?, out),
        Some(_) => dc(&ask(given, Target::Dc, out)?, out),
        None => {
            out.error("error: Must specify a command option");
            Err(usage(""))
        }
    }
}

/// The local node's status, after the target has answered.
fn ask(given: &Given, target: Target, out: &mut Output) -> Result<Status, Problem> {
    let milliseconds = match given.value("timeout") {
        None => 0,
        Some(text) => cib::value::parse_interval(text).ok_or_else(|| {
            usage(format!("Invalid value '{text}' for --timeout: a duration such as 30s is needed"))
        })?,
    };
    let timeout = Duration::from_millis(if milliseconds == 0 { 30_000 } else { milliseconds });
    let server = if matches!(target, Target::Daemon) { "launcher" } else { "controller" };
    let name = match &target {
        Target::Daemon => "the local daemon".to_owned(),
        Target::Dc => "the DC".to_owned(),
        Target::Node(node) => format!("node {node}"),
    };
    ping::status_after_answer(target, timeout).map_err(|failure| match failure {
        Failure::TimedOut => {
            let text =
                format!("error: Command failed: no answer from {name} within {} ms", timeout.as_millis());
            Problem::new(124, text)
        }
        Failure::NotRunning => Problem::new(102, format!("error: Command failed: {name} is not running")),
        Failure::Local(error) => {
            commands::hint::tell(&error);
            out.error(format!("error: Could not connect to {server}: Connection refused"));
            out.error("error: Command failed: Connection refused");
            Problem::new(error.exit_code(), "")
        }
    })
}

/// The state of a node's controller. For a node other than the local one, it follows from the local status.
fn state(node: &str, status: &Status, out: &mut Output) -> Result<u8, Problem> {
    let member = status.members.iter().find(|member| member.name.eq_ignore_ascii_case(node));
    let Some(member) = member.filter(|member| member.member) else {
        let why =
            if member.is_some() { "is not running" } else { "is not known (crmadmin -N lists the nodes)" };
        return Err(Problem::new(102, format!("error: Command failed: node {node} {why}")));
    };
    let node = member.name.as_str();
    let word = controller_state(status, node, member.joined);
    out.line(if out.quiet { word.to_owned() } else { format!("Controller on {node} in state {word}: ok") });
    out.xml.leaf("crmd", &[("node_name", node), ("state", word), ("result", "ok")]);
    Ok(0)
}

/// The state in the classic words; only the DC has states of its own.
fn controller_state(status: &Status, node: &str, joined: bool) -> &'static str {
    match &status.dc {
        None => "S_ELECTION",
        Some(_) if !joined => "S_PENDING",
        Some(dc) if dc == node && status.transition.is_some() => "S_TRANSITION_ENGINE",
        // only the DC knows its transition, and scheduling takes no time beside that
        Some(dc) if dc == node && !status.settled && *dc != status.node => "S_TRANSITION_ENGINE",
        Some(dc) if dc == node && !status.settled => "S_POLICY_ENGINE",
        Some(dc) if dc == node => "S_IDLE",
        Some(_) => "S_NOT_DC",
    }
}

fn dc(status: &Status, out: &mut Output) -> Result<u8, Problem> {
    match &status.dc {
        Some(dc) => {
            out.line(if out.quiet { dc.clone() } else { format!("Designated Controller is: {dc}") });
            out.xml.leaf("dc", &[("node_name", dc)]);
        }
        None => {
            out.info("Designated Controller is: not yet elected");
            out.xml.leaf("dc", &[("node_name", "")]);
        }
    }
    Ok(0)
}

/// The daemon answers, so all of it was alive just now (rule 4.60.4). Before it waits for messaging or sbd it answers
/// nobody.
fn daemon(status: &Status, out: &mut Output) -> Result<u8, Problem> {
    let state = match status.state.as_str() {
        "starting" => "starting_daemons",
        "leaving" => "shutting_down",
        _ => "running",
    };
    let now = jiff::ZonedDateTime::now().strftime("%Y-%m-%d %H:%M:%S %:z").to_string();
    out.line(if out.quiet {
        state.to_owned()
    } else {
        format!("Status of pacemakerd: '{state}' (last updated {now})")
    });
    out.xml.leaf("pacemakerd", &[("sys_from", "pacemakerd"), ("state", state), ("last_updated", &now)]);
    Ok(0)
}

/// Kinds of nodes with the XPath that finds them: where a node's name and id are.
const KINDS: [(&str, &str); 3] = [
    ("cluster", "/cib/configuration/nodes/node"),
    ("guest", "/cib/configuration/resources//primitive/meta_attributes/nvpair[@name='remote-node']"),
    (
        "remote",
        "/cib/configuration/resources//primitive[@class='ocf'][@provider='pacemaker'][@type='remote']",
    ),
];

fn nodes(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let wanted = given.value("nodes").filter(|kinds| !kinds.is_empty()).unwrap_or("all");
    let wanted: Vec<&str> = wanted.split(',').collect();
    let known = |word: &&str| *word == "all" || KINDS.iter().any(|(kind, _)| kind == word);
    if let Some(other) = wanted.iter().find(|word| !known(word)) {
        return Err(usage(format!(
            "error: unknown type of node '{other}': use all, cluster, guest or remote"
        )));
    }
    let mut session = Session::open(None)?;
    let mut found_any = false;
    out.xml.open("nodes", &[]);
    for (kind, xpath) in KINDS {
        if !wanted.contains(&"all") && !wanted.contains(&kind) {
            continue;
        }
        let Some(found) = super::target::select(&mut session, xpath, true)? else { continue };
        for element in super::target::elements(&found) {
            if let Some((name, id)) = identity(element) {
                node(kind, name, id, given.has("bash-export"), out);
                found_any = true;
            }
        }
    }
    out.xml.close();
    if !found_any {
        out.info("No nodes configured");
    }
    Ok(0)
}

/// Name and id; remote and guest nodes have their name for an id.
fn identity<'a>(element: xml::Element<'a>) -> Option<(&'a str, &'a str)> {
    match element.name() {
        "node" if matches!(element.attr("type"), Some("remote" | "ping")) => None,
        "node" => Some((element.attr("uname")?, element.attr("id")?)),
        "nvpair" => element.attr("value").map(|name| (name, name)),
        _ => element.attr("id").map(|name| (name, name)),
    }
}

fn node(kind: &str, name: &str, id: &str, export: bool, out: &mut Output) {
    out.line(if export {
        format!("export {}", api::shell_word(&format!("{name}={id}")))
    } else if out.quiet {
        name.to_owned()
    } else {
        format!("{kind} node: {name} ({id})")
    });
    out.xml.leaf("node", &[("type", kind), ("name", name), ("id", id)]);
}
