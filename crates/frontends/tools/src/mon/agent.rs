//! Running a program for what happens (rule 5a.4.1), and going on in the background.

use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode, Stdio};
use std::time::Duration;

use api::events::{Data, Operation};
use api::{Event, EventQuery};
use client::Client;
use commands::exit;
use view::status::words;

/// Execution statuses (rule 4.2.4).
const DONE: i64 = 0;
const CANCELLED: i64 = 1;
const LAST_STATUS: i64 = 11;

/// The agents' exit code.
const NOT_RUNNING: i64 = 7;

/// Starts this call again without a terminal.
pub fn detach(words: &[String], pid_file: Option<&str>) -> ExitCode {
    let rest = words.iter().filter(|word| !matches!(word.as_str(), "-d" | "--daemonize"));
    let repeats = words.iter().any(|word| word.starts_with("-i") || word.starts_with("--interval"));
    let started = commands::itself::command().and_then(|mut command| {
        command.arg("crm_mon").args(rest);
        if !repeats {
            command.arg("--interval=5s");
        }
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).spawn()
    });
    let child = match started {
        Ok(child) => child,
        Err(error) => {
            eprintln!("crm_mon: cannot run in the background: {error}");
            return ExitCode::from(71);
        }
    };
    if let Some(path) = pid_file {
        if let Err(error) = std::fs::write(path, format!("{}\n", child.id())) {
            eprintln!("crm_mon: cannot write {path}: {error}");
            return ExitCode::from(73);
        }
    }
    ExitCode::SUCCESS
}

/// Runs `program` for each operation that ends (and each fencing, if wanted), for ever.
pub fn watch(program: &str, recipient: Option<&str>, fencing: bool, write: impl Fn()) -> ExitCode {
    if let Err(problem) = commands::remote_cib::refuse() {
        eprintln!("crm_mon: Connection to cluster failed: {problem}");
        return ExitCode::from(problem.code);
    }
    loop {
        write();
        let connected = Client::connect(Client::default_socket())
            .and_then(|client| client.events(&EventQuery::default()));
        let mut events = match connected {
            Ok(events) => events,
            Err(error) => {
                eprintln!("crm_mon: Connection to cluster failed: {error}");
                return ExitCode::from(exit::NOT_CONNECTED);
            }
        };
        while !events.ended() {
            let Ok(Some(event)) = events.next_within(Duration::from_secs(60)) else { break };
            if let Some(told) = told(&event, fencing) {
                tell(program, recipient, &told);
                write();
            }
        }
    }
}

/// Node, resource, task, description, result, expected result, status.
struct Told {
    node: String,
    resource: String,
    task: String,
    description: String,
    rc: String,
    target_rc: String,
    status: String,
}

fn told(event: &Event, fencing: bool) -> Option<Told> {
    match Data::of(event) {
        Data::Operation(it) => operation(&it),
        Data::FenceDone(it) if fencing => {
            let failed = it.has_failed;
            Some(Told {
                node: it.target.to_owned(),
                resource: String::new(),
                task: "st_notify_fence".to_owned(),
                description: event.message.clone(),
                rc: if failed { "1" } else { "0" }.to_owned(),
                target_rc: "0".to_owned(),
                status: if failed { "1" } else { "0" }.to_owned(),
            })
        }
        _ => None,
    }
}

/// A result in the form in which Pacemaker reads it from the CIB. That has no notifications, and calls a reload a start.
fn operation(it: &Operation<'_>) -> Option<Told> {
    let rc = i64::from(it.exit_code?);
    let target_rc = it.expected.map_or(rc, i64::from);
    let status = (0..=LAST_STATUS).find(|number| it.status == words::execution(*number))?;
    let task = match it.action {
        "reload" | "reload-agent" => "start",
        "notify" => return None,
        action => action,
    };
    let description = match status {
        CANCELLED => return None,
        DONE if rc == target_rc && rc == NOT_RUNNING => return None,
        DONE if rc == target_rc => "OK",
        DONE => words::result(rc),
        _ => words::execution(status),
    };
    Some(Told {
        node: it.node.to_owned(),
        resource: it.instance.to_owned(),
        task: task.to_owned(),
        description: description.to_owned(),
        rc: rc.to_string(),
        target_rc: target_rc.to_string(),
        status: status.to_string(),
    })
}

fn tell(program: &str, recipient: Option<&str>, told: &Told) {
    let mut command = Command::new(program);
    command
        .envs(recipient.map(|it| ("CRM_notify_recipient", it)))
        .env("CRM_notify_node", &told.node)
        .env("CRM_notify_rsc", &told.resource)
        .env("CRM_notify_task", &told.task)
        .env("CRM_notify_desc", &told.description)
        .env("CRM_notify_rc", &told.rc)
        .env("CRM_notify_target_rc", &told.target_rc)
        .env("CRM_notify_status", &told.status);
    if let Err(error) = commands::files::with_agents_umask(|| command.status()) {
        eprintln!("crm_mon: cannot run {program}: {error}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(kind: &str, fields: &[(&str, &str)]) -> Event {
        let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        Event {
            sequence: 1,
            time_ms: 0,
            node: "a".into(),
            severity: api::Severity::Info,
            kind: kind.into(),
            message: "m".into(),
            fields,
        }
    }

    #[test]
    fn operations_and_fencing_are_told() {
        let report = |action, status, code, expected| {
            let fields = [("node", "a"), ("resource", "r"), ("interval", "10000"), ("action", action)];
            let result =
                [("what", "operation_done"), ("status", status), ("exit_code", code), ("expected", expected)];
            let one = told(&event("operation", &[&fields[..], &result].concat()), false);
            one.map(|it| [it.task, it.description, it.rc, it.target_rc, it.status].join("|"))
                .unwrap_or_default()
        };
        assert_eq!(report("monitor", "Done", "8", ""), "monitor|OK|8|8|0");
        assert_eq!(report("monitor", "Done", "7", "8"), "monitor|Not running|7|8|0");
        assert_eq!(report("stop", "Timed out", "1", "0"), "stop|Timed out|1|0|2");
        assert_eq!(report("reload-agent", "Done", "0", ""), "start|OK|0|0|0");
        assert_eq!(report("monitor", "Done", "7", ""), "");
        assert_eq!(report("notify", "Done", "0", ""), "");
        let fence = event("fence", &[("what", "fence_done"), ("target", "b"), ("state", "done")]);
        assert!(told(&fence, false).is_none());
        assert_eq!(told(&fence, true).expect("fencing").node, "b");
        assert!(told(&event("plan", &[]), true).is_none());
    }
}
