//! The reference of events. Each kind is built from sample values and passed through the daemon's own formatting.

use std::io;

use cluster::{Event, EventId, EventKind};
use serde::Deserialize;
use serde_json::Value;

use super::{code, codes, table};

const EVENTS: &[(&str, &str)] = &[
    ("started", "This node's daemon has started."),
    ("view", "The membership changed."),
    ("joined", "All members agreed on the DC and the CIB."),
    ("join_refused", "The cluster refused this node."),
    ("cib_changed", "A client changed the configuration or the status."),
    ("requested", "A user requested an operation, such as a cleanup."),
    ("attribute_changed", "A transient node attribute was set; without `value`, it was deleted."),
    ("planned", "The DC computed a transition."),
    ("action_started", "The DC dispatched an action."),
    (
        "operation_done",
        "An operation finished, or the result of a monitor changed. Times are in milliseconds.",
    ),
    ("transition_done", "A transition completed or was aborted."),
    ("fence_started", "A fencing operation began."),
    ("fence_done", "A fencing operation ended; `state` is `done` or `failed`."),
    ("fence_history_changed", "The fencing history was merged or cleared."),
    ("shutdown_requested", "A node began a clean shutdown."),
    (
        "interlock",
        "The [interlock](../fencing/guarantees.md#the-interlock) had no proof that a resource is absent elsewhere.",
    ),
    ("settled", "The cluster became idle."),
    ("notice", "A message for administrators."),
    ("ended", "This node's daemon is exiting."),
];

/// A value for every field of every event.
const SAMPLE: &str = r#"{
    "members": [], "came": [], "lost": [], "quorate": true, "dc": "", "cib_version": "", "cib_from": "", "reason": "",
    "version": "", "configuration": true, "user": "", "program": "", "origin": "", "request": "", "name": "", "node": "",
    "value": "", "transition": 1, "actions": 1, "summary": [], "action": "off", "operation": "start", "resource": "",
    "probe": true, "through": "", "interval": 0, "status": 0, "exit_code": 0, "exit_reason": "", "executed": 0,
    "failed": false, "complete": true, "incomplete_actions": 0, "id": "", "target": "", "client": "", "owner": "",
    "executor": "", "devices": [], "state": "done", "at": 0, "merged_into": "", "survived": false, "how": "",
    "other_end": "", "missing": [], "refused": true, "severity": "info", "text": "", "topic": "failover",
    "started_ms": 0, "boot": "", "booted_ms": 0, "rebooted": true, "previous": "left", "last_alive_ms": 0,
    "ends": [{"node": "", "how": "left"}], "starts": [{"node": "", "started_ms": 0, "previous": "left"}], "running": [],
    "maintenance": true, "touched": [], "decisive": true, "changes": [], "triggers": [{"kind": "timer"}], "timeout": 0,
    "nodes": [""], "promoted": true, "silent_ms": 0, "ended_ms": 0
}"#;

const INTRODUCTION: &str = "\
`systole events --json` and the [API](api.md) give each event a `sequence`, `time_ms`, `node`, `severity`, `kind`, `message` and
`fields`. Scripts should select by `kind` or `fields.what`: the wording of `message` may change.

All values in `fields` are strings, and a list has one item per line. Fields that do not apply are omitted, and any event may have a `why`.
The daemon's own messages have the kind `daemon`. An event of the kind `plan-input` names the `file` with the input of a `transition`.
";

const DETAILS: &str = "\
## Order

Since 0.6.0, each event of a cluster node has these fields. Members that record the same event give it the same `view_id` and `delivery`.

| field | content |
| --- | --- |
| `incarnation` | names the daemon that recorded it; each start has a new one |
| `view_id`, `delivery` | the membership view, and how many messages had been delivered in it |
| `uptime_ms` | the daemon's monotonic clock. Its own messages lack it |
| `excerpt` | only in events that were sent to a returning node: the `FIRST-LAST` sequence numbers that they cover |
| `anchor` | in the same events: `view_id`, `delivery` and `uptime_ms` of a join that both nodes have recorded. It relates their clocks |
| `ended_ms` | of `operation_done`: when the node that ran the operation saw its result, by that node's clock |

## Starts, ends and causes

These fields exist since 0.5.0. Later releases may add values. In `ends`, `starts`, `running`, `changes` and `triggers`, each line is a
JSON object.

| field | content |
| --- | --- |
| `previous` | how the previous daemon ended: `left`, `replaced` by an upgrade, `failed` with an error, `abrupt` or `unknown`. After `abrupt`, `rebooted` says whether the host went down or only the daemon |
| `last_alive_ms` | the previous daemon's last sign of life, which it writes every 10 s |
| `ends` | for each lost `node`, `how` it went: `left`, `fenced`, only its `daemon`, or its `host`; and `last_heard_ms`, if known |
| `starts` | the fields of `started` for each `node` that was not a member before |
| `running` | each working copy that the members know of: `resource`, `node`, `promoted`. Omitted above 2,000 |
| `touched` | the changed resources, constraints, nodes and other sections. Omitted above 200 |
| `changes` | up to 200 changes: `verb`, `resource`, `from`, `to`, `promoted`, `blocked`, `reason` and `cause` |
| `cause` | what forces a change, also through a related resource: a `kind`, with `resource`, `node` and `name` where they apply. The kinds are `node_lost`, `failure`, `second_copy`, `fencing`, `shutdown`, `standby`, `no_quorum`, `disabled`, `removed` and `constraint` |
| `triggers` | what led to the plan, in the same form: `membership`, `configuration`, `status`, `attribute`, `attributes_written`, `timer`, `quorum`, `no_quorum`, `cleanup`, `shutdown`, `fenced`, `fencing_failed`, `failure`, `found`, `connected`, `disconnected` |
| `decisive` | the scheduler may read this attribute |
| `topic` | beside `failover` and `evidence`: `silence`, `second_copy`, `quorum`, `no_quorum`, and for a remote node `connected`, `disconnected` and `connection_lost` |

The last event of a daemon has `what` = `stopped`, with `exit_code`, `reason`, and an `end` like `previous`.
`view_stale` and `view_current` mark the beginning and end of a [stale view](../operate/health.md#a-stale-view); `seconds` is its length so far.
";

pub fn page() -> io::Result<String> {
    let rows: Vec<_> = names().iter().map(|what| row(what)).collect::<Result<_, _>>()?;
    Ok(format!(
        "{INTRODUCTION}\n{}\n{DETAILS}",
        table(["`fields.what`", "`kind`", "meaning", "main fields"], rows)
    ))
}

fn row(what: &str) -> io::Result<[String; 4]> {
    let stale = |problem: String| io::Error::other(format!("{}: the event {what}: {problem}", file!()));
    let (_, meaning) = EVENTS.iter().find(|it| it.0 == what).ok_or_else(|| stale("no description".into()))?;
    let mut sample: Value = serde_json::from_str(SAMPLE)?;
    sample["what"] = what.into();
    // these fields have another type in other events
    match what {
        "action_started" => sample["action"] = 1.into(),
        "operation_done" => sample["status"] = "Done".into(),
        _ => {}
    }
    let kind = serde_json::from_value(sample).map_err(|error| stale(error.to_string()))?;
    let event = daemon::describe(
        "",
        Event { id: EventId(1), at: 0, kind, why: None, causes: Vec::new(), position: None },
    );
    let fields = event.fields.keys().map(String::as_str).filter(|name| *name != "what");
    Ok([code(what), code(&event.kind), (*meaning).to_owned(), codes(fields)])
}

/// The names of all variants of [`EventKind`]. Serde passes them to the error about an unknown one.
fn names() -> &'static [&'static str] {
    let unknown = serde::de::value::MapDeserializer::<_, Variants>::new([("what", "")].into_iter());
    EventKind::deserialize(unknown).err().map_or(&[], |error| error.0)
}

#[derive(Debug)]
struct Variants(&'static [&'static str]);

impl serde::de::Error for Variants {
    fn custom<T>(_: T) -> Self {
        Variants(&[])
    }

    fn unknown_variant(_: &str, expected: &'static [&'static str]) -> Self {
        Variants(expected)
    }
}

impl std::error::Error for Variants {}

impl std::fmt::Display for Variants {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "expected one of {:?}", self.0)
    }
}
