//! `systole host`: the service by which hosts reach each other, and the hosts that are known.

use std::process::ExitCode;

use clap::Subcommand;
use commands::Effect;
use host::cluster;
use host::facts::Facts;
use host::fleet::Fleet;
use host::identity::Identity;
use host::invitation::{self, Invitation};
use host::wire::{Answer, Request};
use host::{PORT, Places};

/// Milliseconds.
pub const HOUR: i64 = 60 * 60 * 1000;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole host                   the known hosts and their status\n  systole host invite            print the join command for one more host\n  systole host invite --for 10m\n  systole host forget node3      its certificate is refused from now on"
)]
pub struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run the host service (systole-host.service runs this)
    #[command(after_help = "Example:\n  systole host serve --port 2225")]
    Serve {
        /// TCP port
        #[arg(long, default_value_t = PORT)]
        port: u16,
    },
    /// Print a single-use invitation for another host
    #[command(after_help = "Example:\n  systole host invite --for 10m")]
    Invite {
        /// How long it is valid: 90s, 10m, 1h, 1d
        #[arg(long = "for", default_value = "1h", value_parser = span)]
        lifetime: i64,
    },
    /// Show the known hosts
    #[command(after_help = "Example:\n  systole host status")]
    Status,
    /// Send this host's corosync.conf, keys and secret parameters to nodes that have missed a change
    #[command(after_help = "Example:\n  systole host sync --dry-run")]
    Sync {
        /// Continue even if nodes are unreachable
        #[arg(long)]
        skip_offline: bool,
        /// Show what would be done without changing anything
        #[arg(long)]
        dry_run: bool,
    },
    /// Stop trusting a host
    #[command(after_help = "Example:\n  systole host forget node3")]
    Forget { host: String },
}

impl Arguments {
    pub fn effect(&self) -> Effect {
        match self.command {
            None | Some(Command::Status) => Effect::ReadsHost,
            Some(Command::Sync { .. }) => Effect::ChangesHostByPlan,
            Some(Command::Serve { .. } | Command::Invite { .. } | Command::Forget { .. }) => {
                Effect::ChangesHost
            }
        }
    }
}

/// Milliseconds of a time such as `10m`; a week at most.
fn span(text: &str) -> Result<i64, String> {
    let (number, unit) = text.split_at(text.trim_end_matches(|c: char| c.is_ascii_alphabetic()).len());
    let factor = match unit {
        "" | "s" => 1,
        "m" | "min" => 60,
        "h" => 3600,
        "d" => 24 * 3600,
        _ => return Err("expected 90s, 10m, 1h or 1d".to_owned()),
    };
    let seconds = number.parse::<i64>().ok().and_then(|number| number.checked_mul(factor));
    match seconds {
        Some(seconds @ 1..=604_800) => Ok(seconds * 1000),
        _ => Err("an invitation is valid for one second to seven days".to_owned()),
    }
}

pub fn run(arguments: Arguments) -> ExitCode {
    let places = Places::system();
    let done = match arguments.command.unwrap_or(Command::Status) {
        Command::Serve { port } => {
            host::service::log_to_stderr();
            crate::notify::watch(places.clone())
                .and_then(|()| host::service::run(&places, port))
                .map_err(Into::into)
        }
        Command::Invite { lifetime } => {
            start_service();
            invite(&places, lifetime).map(|invitation| println!("systole cluster join {invitation}"))
        }
        Command::Sync { skip_offline, dry_run } => {
            crate::steps::with(false, skip_offline, dry_run, |command| command.synchronize()).map(drop)
        }
        Command::Status => return status(&places),
        Command::Forget { host } => cluster::forget(&places, &host).and_then(|found| match found {
            true => Ok(()),
            false => Err(format!("there is no host '{host}'; 'systole host' lists the known ones").into()),
        }),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("systole host: {failure}");
            ExitCode::FAILURE
        }
    }
}

pub fn invite(places: &Places, lifetime: i64) -> cluster::Result<Invitation> {
    Ok(invitation::invite(places, &Identity::load(places)?, lifetime)?)
}

/// Without it nobody can join; the package has it running already.
pub fn start_service() {
    if let Err(why) = host::ensure_served() {
        eprintln!("Warning: {why}");
    }
}

/// What a node of the same cluster has otherwise than this host.
fn differences(own: &Facts, other: &Facts) -> Vec<String> {
    let name = |facts: &Facts| facts.cluster.as_ref().map(|cluster| cluster.name.clone());
    if name(own) != name(other) {
        return Vec::new();
    }
    let files = own.digests.iter().filter(|(file, digest)| other.digests.get(file) != Some(digest));
    let certificate = (own.has_device_certificate && !other.has_device_certificate)
        .then(|| "quorum device certificate".to_owned());
    files.map(|(file, _)| file.to_string()).chain(certificate).collect()
}

fn status(places: &Places) -> ExitCode {
    let fleet = match Fleet::open(places) {
        Ok(fleet) => fleet,
        Err(error) => {
            eprintln!("systole host: {}", cluster::Failure::from(error));
            return ExitCode::FAILURE;
        }
    };
    let identity = fleet.identity();
    println!(
        "This host is {}, its certificate is valid until {} and renews itself.",
        identity.name,
        identity.valid_until()
    );
    println!("Fingerprint of these hosts: {}\n", identity.fingerprint());
    let (own, mut all_fine) = (host::facts::gather(places, &[]), true);
    for (host, answer) in fleet.ask_all(&identity.hosts().names(), &Request::Check { addresses: Vec::new() })
    {
        let text = match answer {
            Ok(Answer::Facts(facts)) => match (&facts.cluster, &facts.node) {
                (Some(cluster), node) if !cluster.is_example => {
                    let state =
                        if node.as_ref().is_some_and(|node| node.is_online) { "online" } else { "offline" };
                    let differing = differences(&own, &facts).join(", ");
                    all_fine &= differing.is_empty();
                    match differing.is_empty() {
                        true => format!("node of {}, {state}", cluster.name),
                        false => format!(
                            "node of {}, {state}; differs in {differing} ('systole host sync' sends this host's)",
                            cluster.name
                        ),
                    }
                }
                _ => "not in a cluster".to_owned(),
            },
            Ok(_) => "sent an unexpected response".to_owned(),
            Err(trouble) => {
                all_fine = false;
                trouble.to_string()
            }
        };
        println!("  {host}: {text}");
    }
    if all_fine { ExitCode::SUCCESS } else { ExitCode::from(2) }
}

#[cfg(test)]
mod tests {
    use super::span;

    #[test]
    fn spans_are_bounded() {
        assert_eq!((span("90s"), span("1h"), span("5")), (Ok(90_000), Ok(3_600_000), Ok(5_000)));
        assert!(span("0").is_err() && span("8d").is_err() && span("1y").is_err() && span("").is_err());
    }
}
