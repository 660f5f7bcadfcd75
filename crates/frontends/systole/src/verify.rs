//! `systole verify`: whether each node could take each service.

mod local;
pub mod text;

use std::process::ExitCode;
use std::time::Duration;

use api::CheckAction;
use change::Configuration;
use commands::watch::Watch;
use commands::{Problem, Session, exit};
use view::health::hosts::{CellState, Table};
use view::health::subjects::ACCEPTED;

use crate::format::Format;

/// How long the agents' calls wait for an idle cluster.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole verify                 all services on all nodes, with their own configuration tests\n  systole verify web --passive   only one service, and without calling its agent\n  systole verify web --accept config:/etc/web.conf\n  systole verify web --clear     after you have fixed the cause of a failed start\n  systole verify --alerts        send a test event to each alert\n\nExits with 1 if a check has failed or has a warning. Unknown results, notes and untried nodes do not count.\nExits with 4 for a user who may not read the whole CIB."
)]
pub struct Arguments {
    /// Services, primitives, groups, clones or bundles; with --alerts, alerts. Default: all
    names: Vec<String>,
    /// Run only the periodic checks: they call no agent, and run only the built-in tests of changed files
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

/// The ids of the alerts, or of the primitives and bundles in these services and resources.
fn subjects(configuration: &Configuration, arguments: &Arguments) -> Result<Vec<String>, Problem> {
    let (mut all, services) = (Vec::new(), change::services::Services::of(configuration));
    for id in &arguments.names {
        let service = services.find(id).filter(|it| it.name == *id && !arguments.alerts && !arguments.clear);
        all.extend(service.iter().flat_map(|it| it.meant_by(id)).map(|it| it.id.clone()));
        if service.is_some() && configuration.resource(id).is_none() {
            continue;
        } else if !arguments.alerts {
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
    let mut seen = std::collections::BTreeSet::new();
    all.retain(|it| seen.insert(it.clone()));
    Ok(all)
}

fn verify(arguments: &Arguments) -> Result<bool, Problem> {
    let is_passive = !arguments.clear && !arguments.alerts;
    let mut session = match Session::open(None) {
        Err(_) if is_passive && commands::pacemaker::is_running() => return local::verify(arguments),
        session => session?,
    };
    // forgetting failures needs only the permission to clean up
    if !session.client()?.rights()?.read_all && !arguments.clear {
        return Err(Problem::new(
            exit::DENIED,
            "permission denied: the results of the checks need permission to read all of /cib",
        ));
    }
    let configuration = Configuration::new(session.cib()?);
    let subjects = subjects(&configuration, arguments)?;
    let action = match arguments {
        Arguments { passive: true, .. } => CheckAction::Passive,
        Arguments { clear: true, .. } => CheckAction::Clear,
        Arguments { alerts: true, .. } => CheckAction::Alerts,
        _ => CheckAction::Agents,
    };
    let mut watch = Watch {
        session: &mut session,
        timeout: IDLE_TIMEOUT,
        say: &|line| eprintln!("{line}"),
        guard: &|_| Ok(()),
    };
    // a probe beside a start or stop would be wrong, and could disturb it
    if action == CheckAction::Agents {
        watch
            .idle()
            .map_err(|it| it.followed_by("No agent was called: try again later, or use --passive."))?;
    }
    watch.timeout = Duration::from_secs(arguments.timeout.into());
    let mut table = watch.check_hosts(action, subjects.clone())?;
    table.services.retain(|row| !arguments.alerts && (subjects.is_empty() || subjects.contains(&row.id)));
    match arguments.format.is_json() {
        true => println!("{:#}", serde_json::json!(table)),
        false if arguments.alerts => print!("{}", text::alerts(&table)),
        false => print!("{}", text::table(&table, view::why::Manager::Systole)),
    }
    Ok(has_passed(&table))
}

pub fn has_passed(table: &Table) -> bool {
    let mut cells = table.services.iter().flat_map(|row| row.nodes.values());
    !cells.any(|it| matches!(it.state, CellState::Warning | CellState::Failed))
        && table.nodes.iter().flat_map(|it| &it.issues).all(|it| it.impact < api::Impact::Risk)
}
