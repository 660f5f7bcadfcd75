//! The lines of Pacemaker 2 and 3, and of Corosync, that say what happened. The journal has them without the part after `|`.

use api::{Event, Severity};
use view::incidents::event;

use super::log;

/// The event of a line, still without its time. Its `node` is the host that wrote the line.
pub(super) fn read(line: &log::Line<'_>) -> Option<Event> {
    let head =
        Some(line.program).filter(|it| *it != "systole" && (line.level.is_some() || *it == "corosync"))?;
    let message = line.message.trim_start_matches("[TOTEM ] ");
    let (text, extra) = message.rsplit_once(" | ").unwrap_or((message, ""));
    let found = match text.split(' ').next()? {
        "Result" => result(text, extra),
        "Transition" => confirmation(text, extra),
        "Initiating" | "Requesting" => beginning(text),
        "Setting" => attribute(text),
        "Node" | "Quorum" | "Creating" | "A" => membership(head, text),
        "Client" | "Operation" | "Peer" => fencing(text),
        "Completed" => change(text),
        "Calculated" => {
            Some(new("plan_saved", &[("file", text.split_once("saving inputs in ")?.1.rsplit('/').next()?)]))
        }
        "Actions:" | "*" => Some(new("plan_line", &[("text", &decision(text.split_once(' ')?.1)?)])),
        "State" => text.ends_with("-> S_IDLE").then(|| new("settled", &[])),
        agent if agent.starts_with("fence_") => {
            let words = text.split_once(" stderr: [")?.1.trim_end_matches(']').trim();
            let message = format!("{}: {words}", agent.split('[').next()?);
            (!words.is_empty()).then(|| Event { message, ..new("notice", &[("topic", "evidence")]) })
        }
        _ => None,
    };
    Some(Event { node: line.host.to_owned(), ..found? })
}

fn new(what: &str, fields: &[(&str, &str)]) -> Event {
    event(0, what, "", fields)
}

fn between<'t>(text: &'t str, before: &str, after: &str) -> Option<&'t str> {
    Some(text.split_once(before)?.1.split_once(after)?.0)
}

/// The value of `name=` among the details.
fn detail<'t>(extra: &'t str, name: &str) -> &'t str {
    extra.split(' ').find_map(|it| it.strip_prefix(name)?.strip_prefix('=')).unwrap_or_default()
}

/// Resource, action and interval of `web_monitor_10000`.
fn key(text: &str) -> Option<(&str, &str, &str)> {
    let (rest, interval) = text.rsplit_once('_')?;
    let long =
        ["_migrate_to", "_migrate_from"].iter().find_map(|it| Some((rest.strip_suffix(it)?, &it[1..])));
    let (resource, action) = long.or_else(|| rest.rsplit_once('_'))?;
    Some((cib::base_name(resource), action, interval))
}

/// The exit code for a result in words, if it is a common one.
fn code(words: &str) -> &'static str {
    let words = words.to_lowercase();
    let known = [
        ("ok", "0"),
        ("0 ", "0"),
        ("not running", "7"),
        ("7 ", "7"),
        ("promoted (failed)", "9"),
        ("master (failed)", "9"),
    ];
    let good =
        [("promoted", "8"), ("master", "8"), ("8 ", "8"), ("ocf_degraded", "190"), ("degraded", "190")];
    known.iter().chain(&good).find(|it| words.starts_with(it.0)).map_or("1", |it| it.1)
}

/// `Result of start operation for web on node1: error (no licence) | call=18 key=web_start_0 rc=1`
fn result(text: &str, extra: &str) -> Option<Event> {
    let (action, rest) = text.strip_prefix("Result of ")?.split_once(" operation for ")?;
    let (resource, (node, words)) =
        rest.split_once(" on ").and_then(|(id, rest)| Some((id, rest.split_once(": ")?)))?;
    let exit_code = Some(detail(extra, "rc")).filter(|it| !it.is_empty()).unwrap_or(code(words));
    let has_timed_out = words.to_lowercase().starts_with("timed out");
    let is_good = matches!(exit_code, "0" | "8" | "190" | "191");
    if words.starts_with("Cancel") || action == "notify" || action == "probe" && !is_good && !has_timed_out {
        return None;
    }
    let reason = words.replacen(" (failed)", "", 1);
    let fields = [
        ("node", node),
        ("resource", cib::base_name(resource)),
        ("action", if action == "probe" { "monitor" } else { action }),
        ("interval", key(detail(extra, "key")).map_or("", |it| it.2)),
        ("exit_code", exit_code),
        ("status", if has_timed_out { "Timed Out" } else { "Done" }),
        ("exit_reason", reason.split_once(" (").and_then(|it| it.1.strip_suffix(')')).unwrap_or_default()),
        ("call", detail(extra, "call")),
        ("failed", if is_good { "" } else { "true" }),
    ];
    Some(new("operation_done", &fields))
}

/// The DC's line about any node: `Transition 3 action 8 (web_start_0 on node3) confirmed: ok | rc=0 call-id=29`
fn confirmation(text: &str, extra: &str) -> Option<Event> {
    let (operation, node) = between(text.split_once(" action ")?.1, "(", ")")?.split_once(" on ")?;
    let (resource, action, interval) = key(operation)?;
    let got = between(text, "but got '", "'");
    let exit_code = Some(detail(extra, "rc")).filter(|it| !it.is_empty()).or(got.map(code))?;
    let is_probe = action == "monitor" && interval == "0";
    if action == "notify" || is_probe && !matches!(exit_code, "0" | "8") {
        return None;
    }
    let fields = [
        ("node", node),
        ("resource", resource),
        ("action", action),
        ("interval", interval),
        ("exit_code", exit_code),
        ("expected", detail(extra, "target-rc")),
        ("call", detail(extra, "call-id")),
        ("failed", if got.is_some() && !is_probe { "true" } else { "" }),
    ];
    (got.is_some() || text.contains(") confirmed")).then(|| new("operation_done", &fields))
}

/// `Initiating stop operation web_stop_0 on node1`, `Requesting local execution of stop operation for web on node1`
fn beginning(text: &str) -> Option<Event> {
    let (before, after) = text.split_once(" operation ")?;
    let resource = match after.strip_prefix("for ") {
        Some(rest) => rest.split(' ').next()?,
        None => key(after.split(' ').next()?)?.0,
    };
    let action = before.rsplit(' ').next().filter(|it| !matches!(*it, "monitor" | "probe" | "notify"))?;
    Some(new(
        "operation_began",
        &[("resource", resource), ("action", action), ("node", after.rsplit(' ').next()?)],
    ))
}

/// `Setting pingd[node1]: 1000 -> 0`
fn attribute(text: &str) -> Option<Event> {
    let (name, rest) = text.strip_prefix("Setting ")?.split_once('[')?;
    let (node, rest) = rest.split_once(']')?;
    let (before, value) = rest.split_once(": ")?.1.split_once(" -> ")?;
    let [before, value] = [before, value].map(|it| if it == "(unset)" || it == "(null)" { "" } else { it });
    Some(new("attribute_changed", &[("name", name), ("node", node), ("before", before), ("value", value)]))
}

fn membership(head: &str, text: &str) -> Option<Event> {
    if let Some(token) = between(text, "token timed out (", "ms)") {
        return Some(new("token_lost", &[("token", token)]));
    }
    if let Some(node) = between(text, "Creating shutdown request for ", " ") {
        return Some(new("attribute_changed", &[("name", "shutdown"), ("node", node), ("value", "1")]));
    }
    if text.starts_with("Quorum lost") {
        return Some(new("quorum_lost", &[]));
    }
    let (node, state) = text.strip_prefix("Node ")?.split_once(" state is now ")?;
    Some(match state {
        // the other daemons also lose a peer whose Corosync keeps running
        "lost" if !head.contains("controld") && !head.contains("crmd") => {
            new("daemons_ended", &[("node", node)])
        }
        "lost" => new("view", &[("lost", node)]),
        _ => new("view", &[("came", node)]),
    })
}

fn fencing(text: &str) -> Option<Event> {
    let client = |name: &str| match name.split(['.', '@']).next().unwrap_or_default() {
        "pacemaker-controld" | "crmd" => cluster_types::fencing::DC_CLIENT.to_owned(),
        other => other.to_owned(),
    };
    if let Some((asker, rest)) =
        text.strip_prefix("Client ").and_then(|it| it.split_once(" wants to fence ("))
    {
        let (action, rest) = rest.split_once(") ")?;
        let (target, client) = (rest.split(' ').next()?.trim_matches('\''), client(asker));
        let user = if client == cluster_types::fencing::DC_CLIENT { "the cluster" } else { &client };
        return Some(new(
            "fence_started",
            &[("id", target), ("target", target), ("action", action), ("client", &client), ("user", user)],
        ));
    }
    if text.starts_with("Operation ") {
        let (target, device) = between(text, " targeting ", " returned 0")?.split_once(" using ")?;
        return Some(new("fence_device", &[("target", target), ("devices", device)]));
    }
    let (target, rest) = text.strip_prefix("Peer ")?.split_once(" was ")?;
    let (action, has_failed) = (between(rest, "terminated (", ")")?, rest.starts_with("not "));
    let message = match between(rest, ") by ", " on behalf") {
        _ if has_failed => format!("fencing of {target} failed ({})", rest.rsplit_once(": ")?.1),
        Some("a human") => format!("an administrator confirmed that {target} is down"),
        Some(by) => format!("{target} fenced by {by}"),
        None => format!("{target} fenced"),
    };
    let fields = [
        ("id", target),
        ("target", target),
        ("action", action),
        ("failed", if has_failed { "true" } else { "" }),
    ];
    Some(Event {
        severity: if has_failed { Severity::Error } else { Severity::Notice },
        message,
        ..new("fence_done", &fields)
    })
}

/// `Completed cib_modify operation for section nodes: OK (rc=0, origin=node3/crm_attribute/4, version=0.7.0)`
fn change(text: &str) -> Option<Event> {
    let version =
        between(text, "version=", ")").filter(|it| it.ends_with(".0") && text.contains("(rc=0,"))?;
    let mut origin = between(text, "origin=", ",")?.split('/');
    let (node, program) = (origin.next()?, origin.next()?);
    let is_own = matches!(
        program,
        "crmd" | "attrd" | "controld" | "(null)" | "pacemaker-controld" | "pacemaker-attrd"
    );
    let fields = [
        ("configuration", "true"),
        ("version", version),
        ("origin", if node == "local" { "" } else { node }),
        ("program", program),
    ];
    (!is_own && !text.contains("section status")).then(|| new("cib_changed", &fields))
}

/// `Move  web  ( node1 -> node2 )  due to no quorum`, in the words of [`view::incidents::decisions`].
fn decision(text: &str) -> Option<String> {
    let (verb, rest) = text.trim().split_once(' ')?;
    if verb == "Fence" {
        let (node, reason) = rest.split_once(") ")?.1.split_once(' ')?;
        return Some(format!("fence {node} ({})", reason.trim_matches('\'')));
    }
    let (id, rest) = rest.split_once('(')?;
    let (place, reason) = rest.split_once(')')?;
    let is_node =
        |it: &&str| !["->", "Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"].contains(it);
    let place = match Vec::from_iter(place.split_whitespace().filter(is_node))[..] {
        [node] => format!("on {node}"),
        [from, to] => format!("from {from} to {to}"),
        _ => return None,
    };
    let reason = reason.trim().strip_prefix("due to ").or((verb == "Recover").then_some("it has failed"));
    let reason = reason.map(|it| format!(" ({it})")).unwrap_or_default();
    (verb != "Leave")
        .then(|| format!("{} {} {place}{reason}", verb.to_lowercase(), cib::base_name(id.trim())))
}
