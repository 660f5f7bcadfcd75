//! The messages of each program. Of several wordings, the newest comes first. The first row that gives a meaning counts.

use view::incidents::record::{Change, Verb, What};

use super::Message::{self, *};
use super::results::{self, Key, Witness};
use super::{decisions, edits, milliseconds};
use crate::past::pattern::{Parts, Program, part, parts};

/// A pattern, and the meaning of its parts and of the line's details.
type Row = (&'static str, fn(Parts<'_>, &str) -> Option<Message>);

pub(super) fn rows(program: Program) -> impl Iterator<Item = &'static Row> {
    let tables: &[&[Row]] = match program {
        Program::Pacemakerd => &[PACEMAKERD, PEERS],
        Program::Controller => &[CONTROLLER, OPERATIONS, FENCING, PEERS],
        Program::Scheduler => &[SCHEDULER],
        Program::Executor => &[EXECUTOR],
        Program::Fencer => &[FENCING, PEERS],
        Program::Attrd => &[ATTRD, PEERS],
        Program::Based => &[BASED, PEERS],
        Program::Pacemaker => {
            &[PACEMAKERD, CONTROLLER, OPERATIONS, FENCING, ATTRD, EXECUTOR, SCHEDULER, PEERS]
        }
        Program::Corosync => &[COROSYNC],
        Program::Systemd | Program::Kernel => &[HOST],
        Program::Agent | Program::FenceAgent | Program::Sbd => &[],
    };
    tables.iter().copied().flatten()
}

const HOST: &[Row] = &[
    ("Starting *System Boot/Shutdown", |_, _| Some(Booted { within_ms: 0 })),
    ("Linux version ", |_, _| Some(Booted { within_ms: 0 })),
    ("corosync.service: % process exited, code=killed", |_, _| Some(CorosyncDied)),
    ("corosync.service: % process exited, code=dumped", |_, _| Some(CorosyncDied)),
];

const COROSYNC: &[Row] = &[
    ("[MAIN*] Corosync Cluster Engine exiting normally", |_, _| Some(CorosyncStopped)),
    ("[MAIN*] Corosync Cluster Engine exiting with status 0", |_, _| Some(CorosyncStopped)),
    ("[MAIN*] Corosync Cluster Engine * start", |_, _| Some(CorosyncStarted)),
    ("[MAIN*] Corosync main process was not scheduled *for % ms", |it, _| {
        Some(Paused { length_ms: milliseconds(it[2])? })
    }),
    ("[TOTEM ] A processor failed*timed out (%ms)", |it, _| {
        Some(TokenLost { silent_ms: milliseconds(it[1]) })
    }),
    ("[TOTEM ] A processor failed", |_, _| Some(TokenLost { silent_ms: None })),
    ("[TOTEM ] A new membership (%) was formed*", |[id, changes, ..], _| Some(ring(id, changes))),
    ("[TOTEM ] Token has not been received in % ms", |it, _| {
        Some(TokenLate { silent_ms: milliseconds(it[0])? })
    }),
    ("[CFG*] Node % was shut down by sysadmin", |_, _| Some(Announced)),
    ("[TOTEM ] Failed to receive the leave message", |_, _| Some(Unannounced)),
];

const PACEMAKERD: &[Row] = &[
    ("Starting Pacemaker %", |[release, ..], _| release.contains('.').then_some(Started)),
    ("Tracking existing ", |_, _| Some(Resumed)),
    ("Shutting down Pacemaker", |_, _| Some(Stopping)),
    ("Shuting down Pacemaker", |_, _| Some(Stopping)),
    ("Shutdown complete", |_, _| Some(Stopped)),
    ("Respawning pacemaker-controld", |_, _| Some(ControllerDied)),
    ("Respawning subdaemon pacemaker-controld", |_, _| Some(ControllerDied)),
    ("Respawning failed child process: %", |[name, ..], _| is_controller(name).then_some(ControllerDied)),
];

const PEERS: &[Row] = &[
    ("Lost connection to cluster layer", |_, _| Some(CorosyncDied)),
    ("Connection to the CPG API failed", |_, _| Some(CorosyncDied)),
    ("*Node % state is now %", |[_, node, state, ..], _| peer(node, state, PeerGone)),
    ("*Node %[%] - state is now %", |[_, node, _, state, ..], _| peer(node, state, PeerGone)),
];

const CONTROLLER: &[Row] = &[
    ("State transition % -> %", |[from, to, ..], _| state(from, to)),
    ("Quorum lost", |_, _| Some(Quorum(false))),
    ("Quorum acquired", |_, _| Some(Quorum(true))),
    ("Membership %: quorum lost", |_, _| Some(Quorum(false))),
    ("Membership %: quorum acquired", |_, _| Some(Quorum(true))),
    ("Our DC node (%) left", |[node, ..], _| Some(Gone(node.into()))),
    ("Our peer on the DC (%) is dead", |[node, ..], _| Some(PeerGone(node.into()))),
    ("Set DC to %", |[node, ..], _| Some(DcIs(node.into()))),
    ("Creating shutdown request for %", |[node, ..], _| Some(Leaving(node.into()))),
    ("do_shutdown of peer % is", |[node, ..], _| Some(Leaving(node.into()))),
    ("Initiating controller shutdown", |_, _| Some(Stopping)),
    ("Shutting down cluster resource manager", |_, _| Some(Stopping)),
    ("Requesting shutdown", |_, _| Some(Stopping)),
    ("Transition % (Complete=%, Pending=0,", |_, _| Some(TransitionDone)),
    ("Transition *aborted by % doing % %=*: Configuration change", |[_, id, _, name, value, _], _| {
        edits::setting(id, name, value)
    }),
    ("Transition *aborted by %, %=*: Non-status change", |[_, id, name, value, ..], _| {
        edits::setting(id, name, value)
    }),
    ("Transition *aborted by rsc_location.% 'create'", |it, _| Some(edits::location(it[1], true))),
    ("Transition *aborted by deletion of rsc_location[@id='%']", |it, _| Some(edits::location(it[1], false))),
    ("Transition *aborted by deletion of lrm_resource[@id='%']", |it, _| Some(cleanup(Some(it[1])))),
    ("Forcing the status of all resources to be redetected", |_, _| Some(cleanup(None))),
    ("Node % did not send ", |_, _| Some(ResultMissing)),
    ("Timer popped", |_, _| Some(ResultMissing)),
    ("*Node % state is now %", |[_, node, state, ..], _| peer(node, state, Gone)),
    ("*Node %[%] - state is now %", |[_, node, _, state, ..], _| peer(node, state, Gone)),
];

const OPERATIONS: &[Row] = &[
    ("Result of notify operation for % on", |[id, ..], _| Some(Notified(id.into()))),
    ("Asking % to execute % on %", |[_, key, node, ..], _| asked(key, node)),
    ("Initiating % operation % *on %", |[verb, key, _, node, ..], _| dispatched(verb, key, node)),
    ("Initiating action %: % % on %", |[_, verb, key, node, ..], _| dispatched(verb, key, node)),
    ("Requesting local execution of % operation for % on %", |[action, id, node, ..], _| {
        Some(Began { key: Key::new(id, action)?, node: node.into(), is_by_dc: false })
    }),
    ("Result of % operation for % on %: *", |[action, id, node, words, ..], details| {
        results::own(Key::new(id, action)?, node, words, details)
    }),
    ("Operation %: * (node=%, *", |[key, words, node, details, ..], _| {
        results::own(Key::parse(key)?, node, words, details)
    }),
    ("Operation % (node=%, *) *", |[key, node, details, words, ..], _| {
        results::own(Key::parse(key)?, node, words, details)
    }),
    ("LRM operation % (%) Timed Out*", |[key, _, details, ..], _| {
        results::own(Key::parse(key)?, "", "Timed Out", details)
    }),
    ("LRM operation % (*) *", |[key, details, words, ..], _| {
        results::own(Key::parse(key)?, "", words, details)
    }),
    ("Transition % action % (% on %) confirmed: *", |[_, _, key, node, words, _], details| {
        results::confirmed(key, node, words, details)
    }),
    ("Transition % action % (% on %): expected '*' but got '*'", |[_, _, key, node, _, words], details| {
        results::unexpected(Witness::Dc, Key::parse(key)?, node, words, details)
    }),
    ("Action % (%) confirmed on % (rc=0)", |[key, _, node, ..], _| results::confirmed(key, node, "ok", "")),
    ("Action % (%) on % failed (target: % vs. rc: %)", |[_, key, node, _, code, _], _| {
        results::unexpected(Witness::Dc, Key::parse(key)?, node, code, "")
    }),
    ("Updating failcount for % on % after failed %: rc=%", |[id, node, action, code, ..], _| {
        results::unexpected(Witness::Dc, Key::new(id, action)?, node, code, "")
    }),
];

const EXECUTOR: &[Row] = &[
    ("executing - rsc:% action:%", |[id, action, ..], _| {
        Some(Began { key: Key::new(id, action)?, node: String::new(), is_by_dc: false })
    }),
    ("%[%] timed out after %", |[key, _, limit, ..], _| results::timed_out(key, limit)),
    ("%:% - timed out after %", |[key, _, limit, ..], _| results::timed_out(key, limit)),
    ("%[%] error output [ ocf-exit-reason:*", |[key, _, reason, ..], _| exit_reason(key, reason)),
    ("%:%:stderr [ ocf-exit-reason:*", |[key, _, reason, ..], _| exit_reason(key, reason)),
];

const SCHEDULER: &[Row] = &[
    ("Calculated %ransition *", |it, _| Some(calculated(it[1]))),
    ("Transition *PEngine Input stored in: *", |it, _| Some(calculated(it[1]))),
    ("Unexpected result (*) was recorded for % of % on %", |[words, action, id, node, ..], _| {
        recalled(id, action, node, words)
    }),
    ("Processing failed % of % on %: *", |[action, id, node, words, ..], _| {
        recalled(id, action, node, words)
    }),
    ("Processing failed op % for % on %: *", |[action, id, node, words, ..], _| {
        recalled(id, action, node, words)
    }),
    ("Scheduling Node % for shutdown", |[node, ..], _| Some(Leaving(node.into()))),
    ("Scheduling shutdown of node %", |[node, ..], _| Some(Leaving(node.into()))),
    ("Scheduling node % for fencing", |[node, ..], _| Some(fence(node, ""))),
    ("Scheduling Node % for STONITH", |[node, ..], _| Some(fence(node, ""))),
    ("% node % will be fenced: *", |[_, node, reason, ..], _| Some(fence(node, reason))),
    ("Node % will be fenced because *", |[node, reason, ..], _| {
        Some(fence(node, reason.trim_start_matches("of ")))
    }),
    ("Cluster node % is unclean: peer is no longer", |[node, ..], _| Some(Unclean(node.into()))),
    ("stonith resource % might be active", |[name, ..], _| Some(Device(cib::base_name(name).into()))),
    ("*(stonith:", |[before, ..], _| {
        Some(Device(cib::base_name(before.split_whitespace().next_back()?).into()))
    }),
    ("% resource % might be active on % nodes", |it, _| Some(SecondCopy(cib::base_name(it[1]).into()))),
    ("Resource % *is active on % nodes", |it, _| Some(SecondCopy(cib::base_name(it[0]).into()))),
    ("*", |[text, ..], _| decisions::read(text)),
];

const FENCING: &[Row] = &[
    ("Added '%' to *device list", |[name, ..], _| Some(Device(name.into()))),
    ("Removed '%' from *device list", |[name, ..], _| Some(Device(name.into()))),
    ("Device % has been disabled on", |[name, ..], _| Some(Device(name.into()))),
    ("Operation '%' [%] for device '%'", |it, _| Some(Device(it[2].into()))),
    ("% can *fence (", |[name, ..], _| Some(Device(name.into()))),
    ("% is *eligible to fence", |[name, ..], _| Some(Device(name.into()))),
    ("Client % wants to fence (%) %", |[client, action, target, ..], _| requested(action, target, client)),
    ("Requesting fencing (%) *node %", |[action, _, target, ..], _| requested(action, target, "crmd")),
    ("Executing % fencing operation (%) on %", |[action, _, target, ..], _| {
        requested(action, target, "crmd")
    }),
    ("Operation '%' *targeting % using % returned 0", |[action, _, target, device, ..], _| {
        succeeded(action, target, device)
    }),
    ("Operation '%' *for host '%' with device '%' returned: 0", |[action, _, target, device, ..], _| {
        succeeded(action, target, device)
    }),
    ("Operation '%' targeting % % * for *: *", |[action, target, _, node, client, result], _| {
        ended(action, target, node, client, result)
    }),
    ("Operation % of % by * for *: *", |[action, target, node, client, result, _], _| {
        ended(action, target, node, client, result)
    }),
    ("Peer % was not terminated (%) *: *", |[target, action, _, result, ..], _| {
        ended(action, target, "", "", result)
    }),
    ("Peer % was terminated (%) by * on behalf of %", |[target, action, node, client, ..], _| {
        ended(action, target, node, client, "OK")
    }),
    ("Peer % was terminated (%) by * for ", |[target, action, node, ..], _| {
        ended(action, target, node, "", "OK")
    }),
    ("We were % just fenced by * for ", |it, _| Some(ToldOfOwnFencing { executor: it[1].into() })),
];

const ATTRD: &[Row] = &[
    ("Sent delete %: node=%, attr=%,", |[_, _, name, ..], _| Some(attribute("", name, None, ""))),
    ("Setting %[%]*: * -> *", |[name, node, _, before, value, _], _| {
        Some(attribute(node, name, Some(before), part("* from ", value).unwrap_or(value)))
    }),
    ("Sent update %: %=*", |[_, name, value, ..], _| Some(attribute("", name, None, value))),
];

const BASED: &[Row] = &[
    ("Completed cib_delete *lrm_resource[@id='%']: OK", |it, _| Some(cleanup(Some(it[1])))),
    ("Completed * (rc=0, origin=%/%/*, version=%.%.0)", |[_, origin, program, _, admin, epoch], _| {
        let version = (admin.parse().ok()?, epoch.parse().ok()?);
        Some(Committed { version, program: program.into(), origin: origin.into() })
    }),
    ("+ */cib/configuration/*nvpair[@id='%']:*@value=%", |[_, _, id, _, value, _], _| {
        edits::by_id(id, value)
    }),
    // only the first line of a new element has its path
    ("++ *<nvpair *", |it, _| edits::added(it[1])),
    ("++ /cib/configuration/constraints:*<rsc_location *id=\"%\"", |it, _| {
        Some(edits::location(it[2], true))
    }),
    ("-- /cib/configuration/*nvpair[@id='%']", |it, _| edits::by_id(it[1], "")),
    ("-- /cib/configuration/constraints/rsc_location[@id='%']", |it, _| Some(edits::location(it[0], false))),
];

fn is_controller(client: &str) -> bool {
    Program::of(client) == Some(Program::Controller)
}

fn ring(id: &str, changes: &str) -> Message {
    let ids = |label| {
        let words = changes.split(' ').skip_while(|it| *it != label).skip(1);
        words.take_while(|it| it.parse::<i64>().is_ok()).take(32).map(str::to_owned).collect()
    };
    Ring { id: id.into(), joined: ids("joined:"), left: ids("left:") }
}

fn peer(node: &str, state: &str, gone: fn(String) -> Message) -> Option<Message> {
    match state {
        _ if node == "(null)" => None,
        "member" => Some(Member(node.into())),
        "lost" => Some(gone(node.into())),
        _ => None,
    }
}

fn state(from: &str, to: &str) -> Option<Message> {
    match (from, to) {
        (_, "S_IDLE") => Some(Idle),
        (_, "S_NOT_DC") => Some(Follows),
        ("S_NOT_DC", "S_ELECTION") => Some(Election),
        ("S_ELECTION", "S_INTEGRATION") => Some(Elected),
        _ => None,
    }
}

fn cleanup(resource: Option<&str>) -> Message {
    let resource = resource.map(cib::base_name);
    let text = format!("the history of {} was cleared", resource.unwrap_or("all resources"));
    Fact(Box::new(What::Requested { text, resource: resource.map(str::to_owned) }))
}

fn dispatched(verb: &str, key: &str, node: &str) -> Option<Message> {
    Some(Began { key: Key::parse(key).filter(|it| it.action == verb)?, node: node.into(), is_by_dc: true })
}

/// Since 3.0.1 the line has only the key, and that of a notification ends like that of the action.
fn asked(key: &str, node: &str) -> Option<Message> {
    let is_notification =
        |it: &Key| ["_pre_notify", "_post_notify"].iter().any(|end| it.resource.ends_with(end));
    Some(Began { key: Key::parse(key).filter(|it| !is_notification(it))?, node: node.into(), is_by_dc: true })
}

fn exit_reason(key: &str, reason: &str) -> Option<Message> {
    Some(ExitReason {
        key: Key::parse(key)?,
        reason: reason.strip_suffix(']').unwrap_or(reason).trim().into(),
    })
}

fn recalled(id: &str, action: &str, node: &str, words: &str) -> Option<Message> {
    let words = parts("*: *", words).map_or_else(|| words.to_owned(), |it| format!("{} ({})", it[0], it[1]));
    results::unexpected(Witness::Scheduler, Key::new(id, action)?, node, &words, "")
}

fn calculated(text: &str) -> Message {
    let file = text.rsplit_once('/').map_or("", |it| it.1);
    Calculated { input: part("%.", file).unwrap_or_default().into(), snapshot: None }
}

fn fence(node: &str, reason: &str) -> Message {
    Planned(Change { verb: Verb::Fence, from: node.into(), reason: reason.into(), ..Change::default() })
}

/// Unfencing, and the checks of a device, have the same messages as fencing.
fn target_of(action: &str, target: &str) -> Option<String> {
    matches!(action, "reboot" | "off" | "poweroff" | "st_notify_fence")
        .then(|| target.trim_matches('\'').to_owned())
}

/// The program in `stonith_admin.812@node1`, unless that is the cluster itself.
fn requester(client: &str) -> Option<String> {
    let (program, rest) = client.split_once('.')?;
    let has_pid = rest.split('.').any(|it| it.starts_with(|first: char| first.is_ascii_digit()));
    (has_pid && !is_controller(program)).then(|| program.to_owned())
}

fn requested(action: &str, target: &str, client: &str) -> Option<Message> {
    Some(FenceRequested { target: target_of(action, target)?, by: requester(client) })
}

fn succeeded(action: &str, target: &str, device: &str) -> Option<Message> {
    Some(DeviceSucceeded { target: target_of(action, target)?, device: device.into() })
}

fn ended(action: &str, target: &str, executor: &str, client: &str, result: &str) -> Option<Message> {
    let target = target_of(action, target)?;
    match part("* (ref=", result).unwrap_or(result) {
        "Result arrived too late" => None,
        ok if ok.starts_with("OK") => {
            Some(Fenced { target, executor: executor.into(), by: requester(client) })
        }
        reason => Some(FenceFailed { target, reason: reason.into() }),
    }
}

fn attribute(node: &str, name: &str, before: Option<&str>, value: &str) -> Message {
    let set = |text: &str| if matches!(text, "(unset)" | "(null)") { String::new() } else { text.to_owned() };
    Attribute { node: node.into(), name: name.into(), before: before.map(set), value: set(value) }
}
