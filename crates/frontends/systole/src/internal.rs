//! Small programs that the shipped agents and other commands call.

use std::io::{self, Read};
use std::net::IpAddr;
use std::path::PathBuf;
use std::process::ExitCode;

/// Longest name and password together, in bytes.
const MAX_PASSWORD: u64 = 4096;

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Serve `Hello from NODE` until killed
    WebServer { address: IpAddr, port: u16, node: String },
    /// Request a page; exit 0 on success
    WebCheck { url: String },
    /// Hold a loopback address until killed
    HoldAddress { address: IpAddr },
    /// Overwrite a file with the given number of bytes from standard input
    Overwrite { file: PathBuf, length: u64 },
    /// Read a user's name, a NUL byte and a password; print the user's groups if the password is correct
    CheckPassword,
    /// Run the passive checks that standard input describes, and print the result
    CheckHost,
    /// Run the configuration test that standard input describes, and discard what it writes
    RunTest,
    /// Carry a request about a systemd unit, given as JSON, to the hosts, and print their answers
    Unit { request: String },
    /// Carry a step of `systole database`, given as JSON, to the hosts, and print their answers
    Database { order: String },
    /// Carry a job that this user has asked for, given as JSON, to the hosts, and print their answers
    Job { user: String, order: String },
    /// Lead the roll whose order is in this directory
    Roll { directory: PathBuf },
    /// Write the manual pages for these command names
    ManPages { directory: PathBuf, names: Vec<String> },
    /// Write the pages of docs/reference
    Reference { directory: PathBuf },
}

pub fn run(command: Command) -> ExitCode {
    let outcome = match command {
        Command::WebServer { address, port, node } => agents::webserver::run(address, port, &node),
        Command::WebCheck { url } => agents::webserver::check(&url),
        Command::HoldAddress { address } => agents::webserver::hold_address(address),
        Command::Overwrite { file, length } => {
            commands::overwrite::take_and_write(&file, length, std::io::stdin().lock())
        }
        Command::Reference { directory } => crate::reference::write(&directory),
        Command::CheckPassword => check_password(),
        Command::CheckHost => check_host(),
        Command::RunTest => run_test(),
        Command::Unit { request } => ask_units(&request),
        Command::Database { order } => ask_database(&order),
        Command::Job { user, order } => ask_hosts(&user, &order),
        Command::Roll { directory } => crate::roll::leader::run(&directory),
        Command::ManPages { directory, names } => crate::man_pages::write(&directory, &names),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn run_test() -> io::Result<()> {
    Err(checks::sandbox::run(&serde_json::from_str(&io::read_to_string(io::stdin())?)?))
}

fn check_host() -> io::Result<()> {
    // services and their recovery go first
    let _ = rustix::process::nice(10);
    let input = serde_json::from_str(&io::read_to_string(io::stdin())?)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
    let output = runtime.block_on(checks::run(input)).map_err(io::Error::other)?;
    println!("{}", serde_json::to_string(&output)?);
    Ok(())
}

fn ask_units(request: &str) -> io::Result<()> {
    let report = host::user_units::ask(&host::Places::system(), &serde_json::from_str(request)?)?;
    println!("{}", serde_json::to_string(&report)?);
    Ok(())
}

fn ask_database(order: &str) -> io::Result<()> {
    let replies = host::database::ask(&host::Places::system(), &serde_json::from_str(order)?)?;
    println!("{}", serde_json::to_string(&replies)?);
    Ok(())
}

fn ask_hosts(user: &str, order: &str) -> io::Result<()> {
    let replies = host::jobs::ask(&host::Places::system(), &serde_json::from_str(order)?, user)?;
    println!("{}", serde_json::to_string(&replies)?);
    Ok(())
}

fn check_password() -> io::Result<()> {
    let mut text = String::new();
    io::stdin().lock().take(MAX_PASSWORD).read_to_string(&mut text)?;
    let (user, password) = text.split_once('\0').ok_or_else(|| io::Error::other("no NUL byte was sent"))?;
    host::pam::check(user, &password.into()).map_err(io::Error::other)?;
    host::pam::groups(user).iter().for_each(|group| println!("{group}"));
    Ok(())
}
