//! What a roll asks of the hosts, and where it keeps its files.

use std::time::Duration;

use api::{UnitAction, UnitOnHost};
use commands::place::Place;
use commands::roll::Roll;
use commands::watch::Snapshot;
use commands::{Problem, exit};
use host::Places;
use host::fleet::{Fleet, Trouble};
use host::roll::{Files, Job, Order};
use host::wire::{Answer, Request};

/// Between two questions to a host that is busy or rebooting.
pub const PAUSE: Duration = Duration::from_secs(1);

pub fn failed(error: impl std::fmt::Display) -> Problem {
    Problem::new(exit::ERROR, error.to_string())
}

/// Whether the daemon is not this host's, but one of several that a user runs on one machine.
pub fn shares_machine() -> bool {
    let (socket, system) = (client::Client::default_socket(), platform::Paths::system().socket);
    socket != system && socket.canonicalize().ok() != system.canonicalize().ok()
}

pub fn files() -> Files {
    match Place::of_environment() {
        _ if !shares_machine() => Files::of_host(&Places::system()),
        Some(demo) => Files(demo.directory().to_owned()),
        None => Files(client::Client::default_socket().with_file_name("roll")),
    }
}

pub fn new_token() -> Result<String, Problem> {
    Ok(host::Secret::random(16)
        .map_err(failed)?
        .digest()
        .chars()
        .filter(char::is_ascii_alphanumeric)
        .take(16)
        .collect())
}

fn request(node: &str, request: &Request) -> Result<Answer, Trouble> {
    let fleet = Fleet::open(&Places::system()).map_err(|it| Trouble::Broken(it.to_string()))?;
    fleet.ask(&fleet.host_of(node).ok_or(Trouble::Unknown)?, request)
}

fn explain(node: &str, trouble: &Trouble) -> String {
    match trouble {
        Trouble::Unknown => {
            format!("the host service does not know {node}: run 'pcs host auth {node}' first")
        }
        _ => format!("on {node}: {trouble}"),
    }
}

pub fn ask(node: &str, asked: &Request) -> Result<Answer, Problem> {
    request(node, asked).map_err(|it| failed(explain(node, &it)))
}

/// Whether the host rejoins by itself after a step, and knows the jobs for that.
pub fn rejoins(node: &str) -> Result<bool, Problem> {
    let answer = ask(node, &Request::Check { addresses: Vec::new() })?;
    Ok(matches!(answer, Answer::Facts(facts) if facts.rejoins))
}

/// What a job is waiting for. The host service may be restarting meanwhile.
pub fn pending(node: &str, job: Job) -> Result<Option<String>, Problem> {
    match request(node, &Request::Roll(job)) {
        Ok(Answer::Note(text)) => Ok(Some(text)),
        Ok(_) => Ok(None),
        Err(trouble) if trouble.is_offline() => Ok(Some("it does not answer".to_owned())),
        Err(trouble) => Err(failed(explain(node, &trouble))),
    }
}

/// Why hosts could not carry out the order.
pub fn obstacles<'n>(nodes: impl Iterator<Item = &'n String>, order: &Order) -> Vec<String> {
    let of_node = |node: &String| match request(node, &Request::Roll(Job::Check(order.clone()))).err()? {
        trouble @ Trouble::Broken(_) => {
            Some(format!("{}; a roll needs release 0.4.0 there", explain(node, &trouble)))
        }
        trouble => Some(explain(node, &trouble)),
    };
    nodes.filter_map(of_node).collect()
}

/// A package may start or enable its unit, and a boot may start it. Outside the cluster, that is a second copy.
pub fn check_units(now: &Snapshot, node: &str, step: &str) -> Result<(), Problem> {
    let configuration = &now.configuration;
    let is_single = |id: &&str| {
        now.survey.services.iter().any(|it| {
            it.service.id == *id && it.service.hosts != [node] && (it.possible == 1 || it.service.promotable)
        })
    };
    for id in now.survey.services.iter().map(|it| &*it.service.id).filter(is_single) {
        let agent = configuration.resource(id).map(|it| configuration.agent(it));
        let Some(unit) = agent.filter(|it| matches!(&*it.class, "systemd" | "service")).map(|it| it.kind)
        else {
            continue;
        };
        let asked = Request::Unit { unit: unit.clone(), action: UnitAction::Inspect, address: None };
        if let Ok(Answer::Unit(UnitOnHost { enabled, active, details, .. })) = request(node, &asked)
            && let starters = starters(&unit, enabled, details.as_deref())
            && (active || !starters.is_empty())
        {
            let state = match (active, enabled) {
                (true, _) => "running".to_owned(),
                (_, true) => "enabled".to_owned(),
                _ => format!("started by {}", starters.join(", ")),
            };
            let culprit = starters.first().filter(|_| !active && !enabled).unwrap_or(&unit);
            return Err(failed(format!(
                "after the {step}, {unit} is {state} on {node}: run 'systemctl disable --now {}' there",
                api::shell_word(culprit)
            )));
        }
    }
    Ok(())
}

/// What would start the unit without the cluster. A host of 0.4.0 sends no details.
fn starters(unit: &str, enabled: bool, details: Option<&api::UnitDetails>) -> Vec<String> {
    match details {
        Some(it) if it.guarded => Vec::new(),
        Some(it) => it.starters.clone(),
        None => Vec::from_iter(enabled.then(|| unit.to_owned())),
    }
}

/// Stores the record here, and on the other hosts that answer.
pub fn keep(roll: &Roll) -> Result<(), Problem> {
    let record = serde_json::json!(roll).to_string();
    if !shares_machine()
        && let Ok(fleet) = Fleet::open(&Places::system())
    {
        let hosts =
            Vec::from_iter(host::facts::nodes(&Places::system()).iter().filter_map(|it| fleet.host_of(it)));
        fleet.ask_all(&hosts, &Request::Roll(Job::Keep(record.clone())));
    }
    files().keep(&record).map_err(failed)
}

/// The last roll that has ended or stopped, as far as this host has heard.
pub fn record() -> Result<Option<Roll>, Problem> {
    Ok(files().record().map_err(failed)?.and_then(|it| serde_json::from_slice(&it).ok()))
}
