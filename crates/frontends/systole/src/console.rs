//! `systole console`: the cluster in a browser.

use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Subcommand;
use client::Client;
use commands::Problem;
use console::{Pair, Settings, Source};

/// Where the console that everybody can sign in to keeps its certificate, unless systemd says another place.
const STATE: &str = "/var/lib/systole-console";

/// Longest time between the console's first start and its certificate.
const MAKING: Duration = Duration::from_secs(2);

#[derive(Debug, clap::Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  systole console                  print a sign-in link; changes are made as you\n  systole console --cib cib.xml    view a saved configuration\n  ssh -L 7630:127.0.0.1:7630 node1 systole console      from another machine\n  systemctl enable --now systole-console                for all administrators: https://node1:7630"
)]
pub struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    /// Show a saved CIB, a folder of scheduler inputs or a report instead of the running cluster
    #[arg(long, short = 'x', alias = "xml-file", value_name = "FILE")]
    cib: Option<PathBuf>,
    /// Local port; 0 chooses a free one
    #[arg(long, default_value_t = console::PORT)]
    port: u16,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Serve the console over HTTPS to members of the group haclient (systole-console.service runs this)
    #[command(after_help = "Example:\n  systole console serve --certificate node1.pem --key node1.key")]
    Serve {
        /// Address to listen on
        #[arg(long, default_value = "::")]
        address: IpAddr,
        #[arg(long, default_value_t = console::PORT)]
        port: u16,
        /// Your own certificate chain (PEM); reloaded when it changes
        #[arg(long, value_name = "FILE", requires = "key")]
        certificate: Option<PathBuf>,
        /// The certificate's private key (PEM)
        #[arg(long, value_name = "FILE", requires = "certificate")]
        key: Option<PathBuf>,
        /// Send Strict-Transport-Security; browsers then refuse plain HTTP on every port of this host name
        #[arg(long, requires = "certificate")]
        hsts: bool,
    },
    /// Print the SHA-256 fingerprint of the generated certificate
    #[command(after_help = "Example:\n  systole console fingerprint")]
    Fingerprint,
}

pub fn run(arguments: Arguments) -> ExitCode {
    let done = match arguments.command {
        None => link(arguments.cib, arguments.port),
        Some(Command::Serve { address, port, certificate, key, hsts }) => {
            let given = certificate.zip(key).map(|(certificate, key)| Pair { certificate, key });
            network(SocketAddr::new(address, port), given, hsts)
        }
        Some(Command::Fingerprint) => fingerprint(),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("systole console: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

/// Of the certificate that the console makes at its first start, which may be a moment ago.
fn fingerprint() -> Result<(), Problem> {
    let pair = Pair::own(Path::new(STATE));
    let begun = Instant::now();
    while !pair.certificate.exists() && begun.elapsed() < MAKING {
        std::thread::sleep(Duration::from_millis(50));
    }
    let text = pair.fingerprint().map_err(|text| {
        let hint = "it is generated when the console starts: systemctl enable --now systole-console";
        Problem::new(1, format!("{text}\n  {hint}"))
    })?;
    println!("{text}");
    Ok(())
}

fn link(cib: Option<PathBuf>, port: u16) -> Result<(), Problem> {
    if cib.is_none() {
        commands::remote_cib::refuse()?;
    }
    let source = match cib {
        Some(path) => Source::File(path),
        None if commands::pacemaker::is_running() && Client::connect(Client::default_socket()).is_err() => {
            Source::Pacemaker
        }
        None => Source::Live(vec![Client::default_socket()]),
    };
    serve(source, port, |link| {
        println!("Open this in a browser on this machine:\n\n    {link}\n\nCtrl-C stops the console.")
    })
}

/// Serves on this machine only, until the process ends.
pub fn serve(source: Source, port: u16, ready: impl FnOnce(&str)) -> Result<(), Problem> {
    run_server(Settings::Link { port, source }, ready)
}

/// Serves everybody who can sign in, with this certificate or one of its own.
fn network(listen: SocketAddr, given: Option<Pair>, hsts: bool) -> Result<(), Problem> {
    host::service::log_to_stderr();
    let pair = match given {
        Some(pair) => pair,
        None => {
            let state =
                std::env::var_os("STATE_DIRECTORY").map_or_else(|| PathBuf::from(STATE), PathBuf::from);
            let own = Pair::own(&state);
            let cannot = |error| Problem::new(1, format!("no certificate in {}: {error}", state.display()));
            own.make(&own_names(listen.ip())).map_err(cannot)?;
            own
        }
    };
    let sockets = vec![Client::default_socket()];
    run_server(Settings::Network { listen, sockets, pair, hsts }, |address| {
        println!("Members of group haclient sign in at {address}")
    })
}

/// The names and addresses by which browsers may ask for this host.
fn own_names(listen: IpAddr) -> Vec<String> {
    let name = host::identity::host_name();
    let resolved = (name.as_str(), 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip());
    // Debian gives the host's own name a loopback address
    let addresses: std::collections::BTreeSet<IpAddr> =
        resolved.chain(checks::own_addresses()).chain([listen]).filter(|it| !it.is_unspecified()).collect();
    [name, "localhost".to_owned()].into_iter().chain(addresses.iter().map(IpAddr::to_string)).collect()
}

fn run_server(settings: Settings, ready: impl FnOnce(&str)) -> Result<(), Problem> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Problem::new(1, format!("cannot start threads: {error}")))?;
    runtime.block_on(console::serve(settings, ready))
}
