//! `systole daemon`: a node of the cluster.

use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Debug, Default, clap::Args)]
#[command(
    after_help = "Examples:\n  systole daemon                                     on a host with its own configuration\n  systole bus create /tmp/bus demo node1 node2       a cluster on one machine, then for each node:\n  systole daemon --bus /tmp/bus --node node1 --state-dir /tmp/node1"
)]
pub struct Arguments {
    /// Directory of the embedded bus: all nodes are on this machine
    #[arg(long, requires = "node")]
    bus: Option<PathBuf>,
    /// Name of this node on the embedded bus
    #[arg(long, requires = "bus")]
    node: Option<String>,
    /// Keep all state in this directory (default: the system paths)
    #[arg(long)]
    state_dir: Option<PathBuf>,
    /// Append log lines to this file instead of standard error
    #[arg(long)]
    log_file: Option<PathBuf>,
    /// Do not restart the daemon when it dies (implied by --bus)
    #[arg(long)]
    unsupervised: bool,
    /// Process id of the supervisor that started this daemon
    #[arg(long, hide = true)]
    supervisor: Option<u32>,
    /// For the unit: complete a stop during which the supervisor has died
    #[arg(long, hide = true, conflicts_with_all = ["bus", "unsupervised", "supervisor"])]
    finish_stop: bool,
}

/// The option for [`Arguments::finishing_stop`].
pub const FINISH_STOP: &str = "--finish-stop";

impl Arguments {
    /// Those of a supervisor that only completes a stop.
    pub fn finishing_stop() -> Arguments {
        Arguments { finish_stop: true, ..Arguments::default() }
    }
}

/// Runs until the node ends; by default under a supervisor that starts it again.
pub fn run(arguments: Arguments) -> ExitCode {
    if let Err(missing) = messaging::check_host(arguments.bus.is_none()) {
        daemon::print_error(&format!("systole daemon: {missing}"));
        // neither the supervisor nor systemd starts it again (rule 4.38.3)
        return ExitCode::from(100);
    }
    let paths = arguments.state_dir.as_deref().map_or_else(platform::Paths::system, platform::Paths::below);
    let given = std::env::args()
        .skip(1)
        .filter(|word| !word.starts_with("--supervisor=") && word != "daemon" && word != FINISH_STOP);
    // called as `pacemakerd` there is no such word, and the daemon proper is started as `systole`
    let given = ["daemon".to_owned()].into_iter().chain(given).collect();
    match arguments.supervisor {
        Some(supervisor) => daemon::watch_supervisor(supervisor, given),
        None if arguments.bus.is_none() && !arguments.unsupervised => {
            let is_set = |name| cib::value::is_true(daemon::host_setting(name).as_deref());
            let fail_fast = is_set("fail_fast").then_some(daemon::PanicAction::Host);
            let finishes_stop = arguments.finish_stop;
            return daemon_ended(
                daemon::Supervision { paths, arguments: given, fail_fast, finishes_stop }.run(),
            );
        }
        None => {}
    }
    let messaging =
        arguments.bus.zip(arguments.node).map(|(bus, node)| daemon::Choice::Embedded { bus, node });
    // nodes that share a machine must not take it down with them
    let panic = if messaging.is_some() { daemon::PanicAction::Node } else { daemon::PanicAction::Host };
    let config = daemon::DaemonConfig {
        paths,
        messaging,
        start_state: start_state(),
        action_limit: action_limit(),
        log: arguments.log_file.map_or(daemon::Log::Stderr, daemon::Log::File),
        panic,
    };
    daemon_ended(daemon::run(config))
}

/// What the node does with its own standby at its first join (rule 4.22.6).
fn start_state() -> daemon::StartState {
    match daemon::host_setting("node_start_state").as_deref() {
        Some("standby") => daemon::StartState::Standby,
        // only the leader of a roll puts its node back
        Some("online") if !host::roll::is_out(&host::Places::system()) => daemon::StartState::Online,
        _ => daemon::StartState::Default,
    }
}

/// How many operations at once this host is given, if it says so itself (rule 4.32.2).
fn action_limit() -> Option<u32> {
    let text = daemon::host_setting("node_action_limit")?;
    let limit = text.trim().parse().ok().filter(|limit| *limit > 0);
    if limit.is_none() {
        eprintln!("systole daemon: ignoring PCMK_node_action_limit={text}: not a positive number");
    }
    limit
}

fn daemon_ended(ended: Result<i32, daemon::DaemonError>) -> ExitCode {
    match ended {
        Ok(code) => ExitCode::from(u8::try_from(code).unwrap_or(1)),
        Err(error) => {
            daemon::print_error(&format!("systole daemon: {error}"));
            ExitCode::from(error.exit_code())
        }
    }
}
