//! `systole remote`, also called as `pacemaker-remoted`: the daemon of a remote, guest or bundle node.

use std::path::PathBuf;
use std::process::ExitCode;

/// The names that units, container images and bundles start it by.
pub const NAMES: [&str; 2] = ["pacemaker-remoted", "pacemaker_remoted"];

#[derive(Debug, clap::Args)]
#[command(
    version,
    after_help = "It needs the cluster's key in /etc/pacemaker/authkey, or certificates. On SIGTERM it asks the cluster to move\nthis host's resources, and exits when they are gone.\n\nExamples:\n  systemctl enable --now pacemaker_remote     the usual way, with the package systole-remote\n  systole remote --port 3122                  in the foreground, on another port"
)]
pub struct Arguments {
    /// TCP port to listen on (default: PCMK_remote_port, else 3121)
    #[arg(short, long, value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// Keep all state in this directory (default: the system paths)
    #[arg(long)]
    state_dir: Option<PathBuf>,
    /// Append log lines to this file instead of standard error
    #[arg(short, long, alias = "logfile")]
    log_file: Option<PathBuf>,
}

pub fn run(arguments: Arguments) -> ExitCode {
    if let Err(missing) = messaging::check_host(false) {
        daemon::print_error(&format!("systole remote: {missing}"));
        // systemd does not start it again
        return ExitCode::from(100);
    }
    let config = daemon::RemoteConfig {
        paths: arguments.state_dir.as_deref().map_or_else(platform::Paths::system, platform::Paths::below),
        log: arguments.log_file.map_or(daemon::Log::Stderr, daemon::Log::File),
        port: arguments.port,
    };
    match daemon::run_remote(&config) {
        Ok(code) => ExitCode::from(u8::try_from(code).unwrap_or(1)),
        Err(error) => {
            daemon::print_error(&format!("systole remote: {error}"));
            ExitCode::from(error.exit_code())
        }
    }
}
