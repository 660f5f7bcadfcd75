//! The one binary `systole`; by the name it is called with it is also `pcs`, `crm_mon`, `cibadmin` and others.

mod adopt;
mod agent_values;
mod apply;
mod backup;
mod cluster;
mod completion;
mod console;
mod daemons;
mod database;
mod demo;
mod disk;
mod doctor;
mod drain;
mod events;
mod failover;
mod fencing;
mod format;
mod help;
mod history;
mod host_service;
mod incidents;
mod internal;
mod links;
mod live;
mod maintenance;
mod man_pages;
mod metrics;
mod node;
mod notify;
mod preconditions;
mod reference;
mod rehearsal;
mod remote;
mod replay;
mod resync;
mod roll;
mod schemas;
mod service;
mod service_guard;
mod signals;
mod simulate;
mod status;
mod steps;
mod survive;
mod trial;
mod undo;
mod verify;
mod watch;
mod why;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use commands::Effect;
use commands::effect::Declared;

#[derive(Debug, Parser)]
#[command(
    name = "systole",
    version,
    about = "Keeps services running on a cluster of Linux machines",
    after_help = "Examples:\n  systole demo                   three nodes on this machine, no root\n  systole status                 what runs where\n  systole pcs resource create A ocf:pacemaker:Dummy\n  systole pcs node standby node1 --dry-run     preview a change\n\nPacemaker's tools are included: systole crm_mon, systole cibadmin, and so on. The packages also\ninstall them under their own names; without a package, use 'systole install-links DIR'.\n\nExit codes are those of Pacemaker's tools: 'systole crm_error --exit NUMBER' explains one."
)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

// only the options of the command that is called are built
#[derive(Debug, Subcommand)]
#[command(defer = true)]
enum Command {
    /// Run a cluster node
    Daemon(node::Arguments),
    /// Run a remote node
    Remote(remote::Arguments),
    /// Manage the embedded bus of a single-machine test cluster
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  systole bus create /tmp/bus trial node1 node2")]
    Bus(BusCommand),
    /// Create a cluster, and add or remove nodes
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  systole cluster init my_cluster\n  systole cluster remove node3")]
    Cluster(cluster::Command),
    /// Manage trusted hosts and the host service
    Host(host_service::Arguments),
    /// Assess and guide a migration from Pacemaker
    Adopt(adopt::Arguments),
    /// Back up the cluster's configuration and keys
    Backup(backup::Save),
    /// Restore a cluster from a backup
    Restore(backup::Restore),
    /// Run a three-node demo cluster on this machine
    Demo(demo::Arguments),
    /// Show resources, nodes and problems
    Status(status::Arguments),
    /// Show the status and events live (q quits)
    #[command(
        after_help = "Examples:\n  systole watch         on a terminal: redraws on each change; arrows scroll, q quits\n  systole watch | cat   prints the whole status on each change"
    )]
    Watch,
    /// Start the web console
    Console(console::Arguments),
    /// Explain a resource's placement or a node's state
    Why(why::Arguments),
    /// Set up, check and test fencing
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  systole fence status\n  systole fence test node2")]
    Fence(fencing::Command),
    /// Show cluster events and their causes
    Events(events::Arguments),
    /// Explain past failovers: cause, decisions and downtime
    Incidents(incidents::Arguments),
    /// Check for problems and risks, and suggest fixes
    Doctor(doctor::Arguments),
    /// Check whether each node could take each service
    Verify(verify::Arguments),
    /// Print Prometheus metrics
    Metrics(metrics::Arguments),
    /// Show who changed the configuration
    History(history::Arguments),
    /// Compare two versions of the configuration
    Diff(history::DiffArguments),
    /// Put a resource, a node or the cluster in maintenance
    #[command(subcommand)]
    Maintenance(maintenance::Command),
    /// Add, list, move and remove services
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  systole service add apache2 --ip 192.168.0.120")]
    Service(service::Command),
    /// Replicate a PostgreSQL server, and look after its copies
    #[command(subcommand)]
    #[command(
        after_help = "Examples:\n  systole database add postgresql --ip 192.168.0.120\n  systole database status"
    )]
    Database(database::Command),
    /// Put a service's data on a shared or replicated disk that moves with it
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  systole disk add mariadb --device /dev/sdb\n  systole disk status")]
    Disk(disk::Command),
    /// Send mail or call a webhook when a service is in trouble
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  systole notify add ops@example.com\n  systole notify test")]
    Notify(notify::Command),
    /// Update and reboot all nodes in turn, or run a failover drill
    Roll(roll::Arguments),
    /// Move all services off a node, if that is safe
    #[command(
        after_help = "Examples:\n  systole drain node2 --dry-run\n  systole drain       this node\n\nExits with 0 when the other nodes have taken over, 107 if it would not be safe, and 1 if a service has failed."
    )]
    Drain(drain::Arguments),
    /// Put a drained node back, and wait for redundancy
    #[command(
        after_help = "Examples:\n  systole undrain node2\n\nExits with 0 when redundancy is back, 107 if the node is not fit, and 124 after a timeout."
    )]
    Undrain(drain::Arguments),
    /// Apply a configuration file
    Apply(apply::Arguments),
    /// Undo one configuration change
    Undo(undo::Arguments),
    /// Simulate random faults or your own scenario
    Simulate(simulate::Arguments),
    /// Replay a node's recorded inputs and decisions
    Replay(replay::Arguments),
    /// Check which failures the cluster survives, and estimate downtime
    Survive(survive::Arguments),
    /// Install the CIB schema files for other clients
    InstallSchemas(schemas::Arguments),
    /// Create links for pcs, crm_mon and the other classic commands
    InstallLinks(links::Arguments),
    /// Print the bash completion script
    Completion(completion::Arguments),
    /// Programs that shipped agents call
    #[command(hide = true, subcommand)]
    Internal(internal::Command),
    /// A classic command by its name: pcs, crm_mon, cibadmin, crm_verify, crm_simulate, ...
    #[command(external_subcommand)]
    Classic(Vec<String>),
}

impl Command {
    fn effect(&self) -> Effect {
        match self {
            Command::Adopt(_)
            | Command::Status(_)
            | Command::Watch
            | Command::Why(_)
            | Command::Events(_)
            | Command::Incidents(_)
            | Command::Doctor(_)
            | Command::Metrics(_)
            | Command::History(_)
            | Command::Diff(_)
            | Command::Replay(_)
            | Command::Survive(_)
            | Command::Completion(_)
            | Command::Fence(fencing::Command::Status(_)) => Effect::Reads,
            Command::Maintenance(_) | Command::Apply(_) | Command::Undo(_) => Effect::ChangesCib,
            Command::Fence(fencing::Command::Test(_)) => Effect::ActsOnCluster,
            Command::Daemon(_)
            | Command::Remote(_)
            | Command::Bus(_)
            | Command::Backup(_)
            | Command::Demo(_)
            | Command::Console(_)
            | Command::Simulate(_)
            | Command::InstallSchemas(_)
            | Command::InstallLinks(_)
            | Command::Internal(_)
            | Command::Classic(_) => Effect::Local,
            Command::Fence(fencing::Command::Setup(_)) => Effect::ChangesHostByPlan,
            Command::Cluster(_) | Command::Restore(_) => Effect::ChangesHostByPlan,
            Command::Service(command) => command.effect(),
            Command::Database(command) => command.effect(),
            Command::Disk(command) => command.effect(),
            Command::Notify(command) => command.effect(),
            Command::Roll(_) | Command::Drain(_) | Command::Undrain(_) => Effect::StartsOrStopsNodes,
            Command::Host(arguments) => arguments.effect(),
            Command::Verify(arguments) => arguments.effect(),
        }
    }
}

#[derive(Debug, Subcommand)]
#[command(defer = true)]
enum BusCommand {
    /// Create a bus directory
    #[command(after_help = "Examples:\n  systole bus create /tmp/bus trial node1 node2")]
    Create {
        directory: PathBuf,
        /// Name of the cluster
        cluster: String,
        /// Names of the nodes
        #[arg(required = true)]
        nodes: Vec<String>,
    },
    /// Disconnect a node from all others
    #[command(after_help = "Examples:\n  systole bus cut /tmp/bus node2")]
    Cut { directory: PathBuf, node: String },
    /// Reconnect a node
    #[command(after_help = "Examples:\n  systole bus heal /tmp/bus node2")]
    Heal { directory: PathBuf, node: String },
}

fn main() -> ExitCode {
    if std::env::args_os().nth(1).is_some_and(|word| word == agents::shim::ARGUMENT) {
        agents::shim::serve();
    }
    end_with_the_output();
    let words: Vec<String> = std::env::args_os().map(|word| word.to_string_lossy().into_owned()).collect();
    if let Some(character) = words.iter().flat_map(|word| word.chars()).find(|one| !xml::is_xml_char(*one)) {
        // written to the CIB it would silently become another one
        let character = character.escape_default();
        eprintln!(
            "the command contains the control character {character}, which is not allowed in the configuration: remove it"
        );
        return ExitCode::from(65);
    }
    let name = words
        .first()
        .and_then(|path| Path::new(path).file_name())
        .and_then(|name| name.to_str())
        .unwrap_or("");
    // `systole pcs --help` is pcs's help, so classic names are taken before the options are read
    let (name, rest) = match words.get(1) {
        _ if is_classic(name) => (name, words.get(1..).unwrap_or_default()),
        // shipped agents call the running file, whatever its name
        second if remote::NAMES.contains(&name) && second.is_none_or(|word| word != "internal") => {
            ("remote", words.get(1..).unwrap_or_default())
        }
        Some(second) if help::OF_PCS.iter().any(|it| it.0 == second) => ("pcs", &words[1..]),
        Some(second) if second == "cluster" && words.get(2).is_some_and(|it| it == "status") => {
            ("status", &words[3..])
        }
        Some(second) => (second.as_str(), &words[2..]),
        None => ("", &[][..]),
    };
    if is_classic(name) {
        client::called(name);
    }
    let _guard = commands::place::Place::shown().map(|_| host::guard::Guard::new(host::guard::Reason::Demo));
    if is_classic(name) || matches!(name, "fence" | "restore") {
        client::invocation::begin();
    }
    trial::guard(name, rest, |rest| classic(name, rest).unwrap_or_else(|| own(name, rest)))
}

fn parse(name: &str, rest: &[String]) -> Result<Arguments, clap::Error> {
    let words = ["systole", name].into_iter().filter(|word| !word.is_empty());
    let words = words.chain(rest.iter().map(String::as_str));
    let program = help::grouped(Arguments::command(), matches!(name, "help" | "--help-all"));
    Arguments::from_arg_matches_mut(&mut program.try_get_matches_from(words)?)
}

/// A command that is Systole's own.
fn own(name: &str, rest: &[String]) -> ExitCode {
    let arguments = match parse(name, rest) {
        Ok(arguments) => arguments,
        Err(error) => return usage(&error),
    };
    let declared = Declared { name: format!("systole {name}"), effect: arguments.command.effect() };
    let _guard = match declared.admit(rest.iter().any(|word| word == "--dry-run"), false) {
        Ok(guard) => guard,
        Err(refusal) => {
            eprintln!("{refusal}");
            return ExitCode::from(refusal.code);
        }
    };
    match arguments.command {
        Command::Daemon(arguments) => node::run(arguments),
        Command::Remote(arguments) => remote::run(arguments),
        Command::Bus(command) => run_bus(&command),
        Command::Cluster(command) => cluster::run(command),
        Command::Host(arguments) => host_service::run(arguments),
        Command::Adopt(arguments) => adopt::run(&arguments),
        Command::Backup(arguments) => backup::save(&arguments),
        Command::Restore(arguments) => backup::restore(&arguments),
        Command::Demo(arguments) => demo::run(arguments),
        Command::Status(arguments) => status::run(&arguments),
        Command::Console(arguments) => console::run(arguments),
        Command::Why(arguments) => why::run(&arguments),
        Command::Watch => watch::run(),
        Command::Fence(command) => fencing::run(&command),
        Command::Events(arguments) => events::run(&arguments),
        Command::Incidents(arguments) => incidents::run(&arguments),
        Command::Doctor(arguments) => doctor::run(&arguments),
        Command::Verify(arguments) => verify::run(&arguments),
        Command::Metrics(arguments) => metrics::run(&arguments),
        Command::History(arguments) => history::run(&arguments),
        Command::Diff(arguments) => history::diff(&arguments),
        Command::Maintenance(command) => maintenance::run(&command),
        Command::Service(command) => service::run(&command),
        Command::Database(command) => database::run(&command),
        Command::Disk(command) => disk::run(&command),
        Command::Notify(command) => notify::run(&command),
        Command::Roll(arguments) => roll::run(&arguments),
        Command::Drain(arguments) => drain::drain(&arguments),
        Command::Undrain(arguments) => drain::undrain(&arguments),
        Command::Apply(arguments) => apply::run(&arguments),
        Command::Undo(arguments) => undo::run(&arguments),
        Command::Simulate(arguments) => simulate::run(&arguments),
        Command::Replay(arguments) => replay::run(&arguments),
        Command::Survive(arguments) => survive::run(&arguments),
        Command::InstallSchemas(arguments) => schemas::run(&arguments),
        Command::InstallLinks(arguments) => links::run(&arguments, &linked_names()),
        Command::Completion(arguments) => completion::run(&arguments, Arguments::command(), &linked_names()),
        Command::Internal(command) => internal::run(command),
        Command::Classic(words) => {
            let name = words.first().map(String::as_str).unwrap_or_default();
            let own = Arguments::command();
            let known = own.get_subcommands().map(clap::Command::get_name).chain(linked_names());
            let known = known.chain(help::OF_PCS.map(|it| it.0));
            match help::usual_word(name).or_else(|| cib::options::closest(known, name)) {
                Some(near) => {
                    eprintln!("systole: there is no command {name:?}; did you mean 'systole {near}'?")
                }
                None => {
                    eprintln!("systole: there is no command {name:?}; 'systole help' lists the commands")
                }
            }
            ExitCode::from(64)
        }
    }
}

/// Help is an answer; a mistake ends with the field's code for it.
fn usage(error: &clap::Error) -> ExitCode {
    if let Err(trouble) = error.print().and_then(|()| std::io::Write::flush(&mut std::io::stdout())) {
        return ExitCode::from(commands::output::unwritten(&trouble.to_string()));
    }
    ExitCode::from(if error.use_stderr() { commands::exit::USAGE } else { 0 })
}

/// What is printed and cannot be written ends the program: without a word if who reads has had enough, as in
/// `systole events | head`, else with the reason.
fn end_with_the_output() {
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        let text = info.payload().downcast_ref::<String>().map(String::as_str).unwrap_or_default();
        let reason = text.strip_prefix("failed printing to std").and_then(|rest| rest.split_once(": "));
        if let Some((_, reason)) = reason.filter(|_| std::thread::current().name() == Some("main")) {
            std::process::exit(commands::output::unwritten(reason).into());
        }
        usual(info);
    }));
}

/// The dialects and the low-level tools, by their names.
fn classic_programs() -> impl Iterator<Item = (&'static str, tools::Run)> {
    let dialects: [(_, tools::Run); 2] = [("pcs", pcs::run), ("crm", crmsh::run)];
    dialects.into_iter().chain(tools::TOOLS.iter().map(|tool| (tool.name, tool.run)))
}

/// The declaration of a command line; `None` if it only leads to help or a syntax error.
fn declared(name: &str, words: &[String]) -> Option<Declared> {
    let effect = match name {
        "pcs" => return pcs::declared(words),
        "crm" => return crmsh::declared(words),
        _ if daemons::is_one(name) => Effect::Local,
        _ => match tools::TOOLS.iter().find(|tool| tool.name == name) {
            Some(tool) => tool.effect_of(words),
            None => parse(name, words).ok()?.command.effect(),
        },
    };
    // a program that only reads has no such option as `--dry-run`, and may never end
    let effect = if effect == Effect::Reads { Effect::Local } else { effect };
    Some(Declared { name: name.to_owned(), effect })
}

/// Names under which the program is to be found. Whoever has the crm shell installed goes on with it: 'systole crm' is
/// ours.
fn linked_names() -> Vec<&'static str> {
    let classic = classic_programs().map(|(name, _)| name);
    let names = classic.chain(["pacemakerd"]).chain(daemons::METADATA);
    names.filter(|name| *name != "crm").collect()
}

fn is_classic(name: &str) -> bool {
    classic_programs().any(|(known, _)| known == name) || daemons::is_one(name)
}

/// Runs a classic command if `name` is one.
fn classic(name: &str, arguments: &[String]) -> Option<ExitCode> {
    match classic_programs().find(|(known, _)| *known == name) {
        Some((_, run)) => Some(run(arguments)),
        None => daemons::run(name, arguments),
    }
}

fn run_bus(command: &BusCommand) -> ExitCode {
    use messaging::embedded;
    let outcome = match command {
        BusCommand::Create { directory, cluster, nodes } => {
            let nodes: Vec<&str> = nodes.iter().map(String::as_str).collect();
            embedded::create(directory, cluster, &nodes).map(drop)
        }
        BusCommand::Cut { directory, node } => embedded::cut(directory, node),
        BusCommand::Heal { directory, node } => embedded::heal(directory, node),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("systole bus: {error}");
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_of_every_command_has_an_example() {
        let (mut open, mut without) = (vec![Arguments::command()], Vec::new());
        open[0].build();
        while let Some(command) = open.pop() {
            if !command.get_after_help().is_some_and(|text| text.to_string().contains("Example")) {
                without.push(command.get_name().to_owned());
            }
            open.extend(
                command.get_subcommands().filter(|it| !it.is_hide_set() && it.get_name() != "help").cloned(),
            );
        }
        assert_eq!(without, [""; 0]);
    }

    /// A doc comment on a command's options, or on options that it shares, would take the place of its description.
    #[test]
    fn the_help_of_a_command_describes_it_as_the_list_of_commands_does() {
        let (listed, mut built) = (Arguments::command(), Arguments::command());
        built.build();
        for (listed, built) in listed.get_subcommands().zip(built.get_subcommands()) {
            assert_eq!(built.get_about(), listed.get_about(), "{}", listed.get_name());
        }
    }
}
