//! `systole cluster`: a cluster of several machines in two commands.

use std::io::{IsTerminal, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::ExitCode;

use change::corosync::Transport;
use clap::Subcommand;
use commands::Session;
use commands::watch::Snapshot;
use host::Places;
use host::cluster::setup::After;
use host::cluster::{self, Failure};
use host::identity::{Identity, host_name};
use host::invitation::Invitation;
use host::wire::Shared;

use crate::fencing;
use crate::host_service::{HOUR, invite, start_service};
use crate::steps::{with, with_questions};

/// Set by [`pass_on`] if the standard input that it replaces is a terminal.
const AT_TERMINAL: &str = "SYSTOLE_JOIN_AT_TERMINAL";

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Make this host the first node of a new cluster, and print an invitation for the next
    #[command(
        after_help = "Examples:\n  systole cluster init my_cluster\n  systole cluster init my_cluster --address 192.168.0.11   on a host with several networks\n  systole cluster init my_cluster --dry-run                show the steps only"
    )]
    Init {
        /// Name of the cluster
        name: String,
        #[command(flatten)]
        how: How,
    },
    /// Join this host to a cluster, using an invitation
    #[command(
        after_help = "Example:\n  systole cluster join 5b0e...@192.168.0.11:2225     the line that init or 'systole host invite' printed\n  systole cluster join -                             reads it from standard input"
    )]
    Join {
        /// The invitation, or - to read it from standard input
        invitation: String,
        #[command(flatten)]
        how: How,
        /// Continue even if cluster nodes are unreachable
        #[arg(long)]
        skip_offline: bool,
        /// Stop this host's copies of the cluster's services without asking
        #[arg(short, long)]
        yes: bool,
    },
    /// Remove a node from the cluster; its services are stopped or moved first
    #[command(after_help = "Example:\n  systole cluster remove node3")]
    Remove {
        node: String,
        /// Remove it without a question, even if it is unreachable; such a host must be powered off and stay off
        #[arg(long)]
        force: bool,
        /// Continue even if other nodes are unreachable
        #[arg(long)]
        skip_offline: bool,
        /// Show what would be done without changing anything
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Debug, clap::Args)]
pub struct How {
    /// Address or network interface of this host for the cluster's traffic; once for each link
    #[arg(long)]
    address: Vec<String>,
    /// Continue even if this host is already in a cluster (which it leaves) or its clock is wrong
    #[arg(long)]
    force: bool,
    /// Show what would be done without changing anything
    #[arg(long)]
    pub dry_run: bool,
}

pub fn run(command: Command) -> ExitCode {
    let done = match command {
        Command::Init { name, how } => init(&name, &how),
        Command::Join { invitation, how, skip_offline, yes } => join(&invitation, &how, skip_offline, yes),
        Command::Remove { node, force, skip_offline, dry_run } => remove(&node, force, skip_offline, dry_run),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("systole cluster: {failure}");
            ExitCode::FAILURE
        }
    }
}

fn init(name: &str, how: &How) -> cluster::Result<()> {
    let places = Places::system();
    if !how.dry_run && is_node_of(&places, name) {
        println!("{} is already a node of {name}.", host_name());
        return welcome(&places);
    }
    with(how.force, false, how.dry_run, |command| {
        command.init(name, &how.address, Transport::Knet, &After::ONLINE)
    })?;
    if how.dry_run {
        return Ok(());
    }
    if let Err(problem) = fencing::tie_breaker::enable() {
        eprintln!("Warning: fencing-tie-breaker was not set: {problem}. 'systole fence setup' tries again.");
    }
    println!("The cluster {name} is running, with {} as its first node.", host_name());
    welcome(&places)
}

/// Makes this host the first node of a cluster like one of old.
pub fn restore(shared: &Shared, how: &How) -> cluster::Result<()> {
    with(how.force, false, how.dry_run, |command| command.restore(shared, &how.address, &After::ONLINE))
        .map(drop)
}

/// A command that was typed again after all had been done.
fn is_node_of(places: &Places, name: &str) -> bool {
    let facts = host::facts::gather(places, &[]);
    let is_online = facts.node.is_some_and(|node| node.is_online);
    is_online && facts.cluster.is_some_and(|cluster| cluster.name == name && !cluster.is_example)
}

/// How the next host comes in.
pub fn welcome(places: &Places) -> cluster::Result<()> {
    start_service();
    fencing::offer();
    println!("\nTo notice a crashed service at once (a restart by hand then counts as a failure):\n");
    println!("    pcs resource defaults update fast-detection=true");
    tell_next(places)
}

/// The line to type on another host.
fn tell_next(places: &Places) -> cluster::Result<()> {
    let invitation = invite(places, HOUR)?;
    println!("\nOn the next host, if there is one, within an hour:\n\n    systole cluster join {invitation}");
    Ok(())
}

fn join(invitation: &str, how: &How, skip_offline: bool, yes: bool) -> cluster::Result<()> {
    if invitation != "-" {
        return Err(pass_on(invitation));
    }
    let mut text = String::new();
    std::io::stdin().take(1024).read_to_string(&mut text)?;
    let invitation: Invitation = text.parse().map_err(Failure::Other)?;
    start_service();
    let is_typed = std::io::stdin().is_terminal() || std::env::var_os(AT_TERMINAL).is_some();
    let asks = !yes && is_typed && std::io::stdout().is_terminal() && std::io::stderr().is_terminal();
    with_questions(asks, how.force, skip_offline, how.dry_run, |command| {
        command.join(&invitation, &how.address, &After::ONLINE)
    })?;
    if how.dry_run {
        return Ok(());
    }
    let places = Places::system();
    let identity = Identity::load(&places)?;
    println!("{} has joined. The nodes are: {}.", identity.name, host::facts::nodes(&places).join(", "));
    welcome(&places)
}

fn remove(node: &str, force: bool, skip_offline: bool, dry_run: bool) -> cluster::Result<()> {
    // a host can also be removed while no daemon runs here
    let now = Session::open(None).and_then(|mut session| Snapshot::of(&mut session));
    if let Err(why) = &now {
        eprintln!(
            "Warning: cannot check whether {} has the only current copy of a database or disk: {}",
            commands::plain(node),
            commands::plain(why.message.lines().next().unwrap_or_default())
        );
    }
    let at_risk = now.map(|it| it.survey.only_known_on(node).join(", ")).unwrap_or_default();
    if !at_risk.is_empty() {
        eprintln!(
            "Warning: no other node is known to have all data of {}. Bring another copy up to date first ('systole status' shows what it \
             needs). Otherwise keep the disks of {node}: the service may stay down until that host has joined again.",
            commands::plain(&at_risk)
        );
        let asks = !force && !dry_run && std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
        if asks && !commands::hint::agrees("Continue?") {
            return Err(Failure::Other("nothing was changed".to_owned()));
        }
    }
    with(force, skip_offline, dry_run, |command| command.remove_and_clean_up(node))?;
    if !dry_run {
        println!("{node} is no longer a node of this cluster.");
    }
    Ok(())
}

/// Every user can read the words of a running command. So this one goes on as another, which reads the invitation from
/// a pipe. Comes back only if that fails.
fn pass_on(invitation: &str) -> Failure {
    let go_on = || -> std::io::Result<!> {
        let (reader, mut writer) = std::io::pipe()?;
        writer.write_all(invitation.as_bytes())?;
        drop(writer);
        let words =
            std::env::args_os().skip(1).map(|word| if word == invitation { "-".into() } else { word });
        let terminal = std::io::stdin().is_terminal().then_some((AT_TERMINAL, "1"));
        Err(std::process::Command::new(std::env::current_exe()?)
            .args(words)
            .envs(terminal)
            .stdin(reader)
            .exec())
    };
    match go_on() {
        Ok(never) => match never {},
        Err(error) => error.into(),
    }
}
