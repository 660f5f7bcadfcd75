//! `systole verify`: whether each node could take each service.

mod text;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use api::{CheckAction, CheckOrder};
use change::Configuration;
use commands::{Problem, Session, exit};
use view::health::hosts::{CellState, Table};
use view::health::subjects::ACCEPTED;

use crate::format::Format;

/// How long the agents' calls wait for an idle cluster.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a host that has never reported is waited for.
const FIRST_REPORT: Duration = Duration::from_secs(3);

const POLL: Duration = Duration::from_millis(100);

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole verify                 all services on all nodes, with their agents' own checks\n  systole verify web --passive   only one service, and without calling its agent\n  systole verify web --accept config:/etc/web.conf\n  systole verify web --clear     after you have fixed the cause of a failed start\n  systole verify --alerts        send a test event to each alert\n\nExits with 1 if a check has failed or has a warning. An unknown result does not count."
)]
pub struct Arguments {
    /// Primitives, groups, clones or bundles; with --alerts, alerts. Default: all
    names: Vec<String>,
    /// Call no agent
    #[arg(long, group = "action")]
    passive: bool,
    /// Forget failed starts, failed migrations and second copies
    #[arg(long, group = "action")]
    clear: bool,
    /// Accept a finding of these resources, by its key or its number in 'systole doctor'
    #[arg(long, value_name = "KEY", group = "action", requires = "names")]
    accept: Option<String>,
    /// Run the alert agents on each node with a test event
    #[arg(long, group = "action")]
    alerts: bool,
    /// How long to wait for the hosts
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    timeout: u32,
    #[command(flatten)]
    format: Format,
}

impl Arguments {
    pub fn effect(&self) -> commands::Effect {
        if self.accept.is_some() { commands::Effect::ChangesCib } else { commands::Effect::Reads }
    }
}

pub fn run(arguments: &Arguments) -> ExitCode {
    let outcome = match &arguments.accept {
        Some(key) => accept(&arguments.names, key).map(|()| true),
        None => verify(arguments),
    };
    match outcome {
        Ok(has_passed) => ExitCode::from(u8::from(!has_passed)),
        Err(problem) => {
            eprintln!("systole verify: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn find(configuration: &Configuration, id: &str) -> Result<xml::NodeId, Problem> {
    configuration.resource(id).ok_or_else(|| crate::why::unknown(configuration, id))
}

fn accept(ids: &[String], key: &str) -> Result<(), Problem> {
    if key.is_empty() || key.contains([' ', ',']) {
        return Err(Problem::new(
            exit::USAGE,
            "a key is one word, such as config:/etc/web.conf; 'systole verify' shows them",
        ));
    }
    Session::open(None)?.edit("systole", |configuration: &mut Configuration| {
        for id in ids {
            let resource = find(configuration, id)?;
            let known = configuration.meta(resource, ACCEPTED).unwrap_or_default();
            let others = known.split([' ', ',']).filter(|it| !it.is_empty() && *it != key);
            configuration
                .set_meta(resource, &[(ACCEPTED.to_owned(), Vec::from_iter(others.chain([key])).join(" "))]);
        }
        Ok::<_, Problem>(())
    })?;
    println!("{key} is accepted for {}. The meta attribute {ACCEPTED} has the list.", ids.join(", "));
    Ok(())
}

/// The ids of the alerts, or of the primitives and bundles in these resources.
fn subjects(configuration: &Configuration, arguments: &Arguments) -> Result<Vec<String>, Problem> {
    let mut all = Vec::new();
    for id in &arguments.names {
        if !arguments.alerts {
            all.extend(
                configuration
                    .primitives(find(configuration, id)?)
                    .into_iter()
                    .map(|it| configuration.id(it).to_owned()),
            );
        } else if configuration.by_id(id).is_none_or(|it| configuration.name(it) != "alert") {
            return Err(Problem::new(105, format!("there is no alert '{id}'; 'pcs alert' lists them")));
        }
        all.push(id.clone());
    }
    Ok(all)
}

fn verify(arguments: &Arguments) -> Result<bool, Problem> {
    let mut session = Session::open(None)?;
    session.client()?;
    let configuration = Configuration::new(session.cib()?);
    let subjects = subjects(&configuration, arguments)?;
    let action = match arguments {
        Arguments { passive: true, .. } => CheckAction::Passive,
        Arguments { clear: true, .. } => CheckAction::Clear,
        Arguments { alerts: true, .. } => CheckAction::Alerts,
        _ => CheckAction::Agents,
    };
    if action == CheckAction::Agents {
        await_idle(session.client()?)?;
    }
    let id = session.client()?.order_checks(&CheckOrder { action, subjects: subjects.clone() })?.id;
    let live = await_hosts(session.client()?, id, Duration::from_secs(arguments.timeout.into()))?;
    let mut table =
        commands::health::assess(&Configuration::new(session.cib()?), Some(&live)).hosts.unwrap_or_default();
    table.services.retain(|row| !arguments.alerts && (subjects.is_empty() || subjects.contains(&row.id)));
    match arguments.format.is_json() {
        true => println!("{:#}", serde_json::json!(table)),
        false if arguments.alerts => print!("{}", text::alerts(&table)),
        false => print!("{}", text::table(&table)),
    }
    Ok(has_passed(&table))
}

fn has_passed(table: &Table) -> bool {
    let mut cells = table.services.iter().flat_map(|row| row.nodes.values());
    !cells.any(|it| matches!(it.state, CellState::Warning | CellState::Failed))
        && table.nodes.iter().flat_map(|it| &it.issues).all(|it| it.impact < api::Impact::Risk)
}

/// A probe beside a start or stop would be wrong, and could disturb it.
fn await_idle(client: &mut client::Client) -> Result<(), Problem> {
    let (began, mut has_said) = (Instant::now(), false);
    while !client.status()?.settled {
        if began.elapsed() > IDLE_TIMEOUT {
            let text = "the cluster is busy, so no agent was called: try again later, or use --passive";
            return Err(Problem::new(124, text));
        }
        if began.elapsed() > Duration::from_secs(1) && !std::mem::replace(&mut has_said, true) {
            eprintln!("Waiting for the cluster to become idle...");
        }
        std::thread::sleep(POLL);
    }
    Ok(())
}

/// The status when all hosts have answered. Those that have not count as unchecked.
fn await_hosts(client: &mut client::Client, id: u64, timeout: Duration) -> Result<api::Status, Problem> {
    let (began, mut shown) = (Instant::now(), Vec::new());
    loop {
        let mut status = client.status_with_checks()?;
        let mut checks = status.checks.take().unwrap_or_default();
        let is_new = |it: &&api::Member| {
            it.joined
                && began.elapsed() < FIRST_REPORT
                && checks.hosts.iter().all(|host| host.node != it.name)
        };
        let new = status.members.iter().filter(is_new).map(|it| it.name.clone());
        // a remote node that has gone leaves its last report behind
        let online = online_nodes(client)?;
        let late = checks
            .hosts
            .iter()
            .filter(|it| !it.done.contains(&id) && online.contains(&it.node))
            .map(|it| it.node.clone());
        let awaited = Vec::from_iter(late.chain(new));
        if awaited.is_empty() || checks.unavailable.is_some() || began.elapsed() > timeout {
            checks.hosts.retain(|it| it.done.contains(&id));
            return Ok(api::Status { checks: Some(checks), ..status });
        }
        if began.elapsed() > Duration::from_secs(1) && awaited != shown {
            eprintln!("Waiting for the checks of {}...", awaited.join(", "));
            shown = awaited;
        }
        std::thread::sleep(POLL.max(began.elapsed() / 20));
    }
}

fn online_nodes(client: &mut client::Client) -> Result<Vec<String>, Problem> {
    let query =
        api::CibQuery { xpath: Some("//node_state".to_owned()), no_children: true, ..Default::default() };
    let document = commands::files::well_formed(client.cib(&query)?)?;
    let states = document.root_element().descendants().filter(|it| it.name() == "node_state");
    let members =
        states.filter(|it| it.attr("in_ccm").is_some_and(|it| cib::value::parse_boolean(it) != Some(false)));
    Ok(members.filter_map(|it| it.attr("uname")).map(str::to_owned).collect())
}
