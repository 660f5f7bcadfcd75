//! `systole notify`: who is notified when a service goes down, moves or can no longer fail over.

use std::io;
use std::process::ExitCode;

use commands::{Effect, Problem, exit};
use host::Places;
use host::notify::{self, Receivers, Target};
use serde_json::json;

use crate::format::Format;

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Send messages to a mail address or a webhook
    #[command(
        after_help = "Examples:\n  systole notify add ops@example.com\n  systole notify add https://chat.example.com/hooks/TOKEN --name chat\n  systole notify add - <url.txt      keeps the URL out of the shell's history\n\nIt needs root. Mail goes through each host's sendmail. The URL is kept in a file of root, and is never shown."
    )]
    Add {
        /// A mail address, a URL, or - to read it from standard input
        receiver: String,
        /// Its name in other commands and in findings; an existing receiver of that name is replaced
        #[arg(long)]
        name: Option<String>,
    },
    /// List the receivers
    #[command(after_help = "Examples:\n  systole notify list\n  systole notify list --json")]
    List(Format),
    /// Have each node send a test message
    #[command(
        after_help = "Examples:\n  systole notify test\n  systole notify test chat\n\nExits with 1 if a node could not deliver it."
    )]
    Test {
        /// Default: all receivers
        name: Option<String>,
    },
    /// Stop sending to a receiver
    #[command(after_help = "Example:\n  systole notify remove chat")]
    Remove {
        /// As 'systole notify list' shows it, or the mail address
        name: String,
    },
}

impl Command {
    pub fn effect(&self) -> Effect {
        if matches!(self, Command::List(_)) { Effect::ReadsHost } else { Effect::ChangesHost }
    }
}

pub fn run(command: &Command) -> ExitCode {
    let places = Places::system();
    let outcome = crate::steps::require_root().and_then(|()| match command {
        Command::Add { receiver, name } => add(&places, receiver, name.as_deref()),
        Command::List(format) => list(&places, format),
        Command::Test { name } => test(&places, name.as_deref()),
        Command::Remove { name } => remove(&places, name),
    });
    crate::steps::finish("notify", outcome)
}

/// Starts the watcher of the host service. A panic in the assessment must not end the messages.
pub fn watch(places: Places) -> io::Result<()> {
    let watch = move || loop {
        let _ = std::panic::catch_unwind(|| notify::watch(&places, commands::observer::Local::default()));
        std::thread::sleep(std::time::Duration::from_secs(30));
    };
    std::thread::Builder::new().stack_size(8 << 20).spawn(watch).map(|_: std::thread::JoinHandle<()>| ())
}

fn failed(error: io::Error) -> Problem {
    Problem::new(exit::ERROR, error.to_string())
}

/// With what the other nodes know, in case this one was away.
fn current(places: &Places) -> Result<Receivers, Problem> {
    notify::spread(places).and_then(|_| Receivers::load(places)).map_err(failed)
}

fn find<'r>(receivers: &'r Receivers, name: &str) -> Result<&'r String, Problem> {
    let found = receivers.all().find(|it| it.0 == name || Target::parse(name).as_ref() == Ok(it.1));
    found.map(|it| it.0).ok_or_else(|| {
        Problem::new(exit::NO_SUCH, "there is no such receiver: 'systole notify list' shows the names")
    })
}

fn store(places: &Places, name: &str, target: Option<Target>) -> Result<(), Problem> {
    let is_mail = matches!(target, Some(Target::Mail(_)));
    Receivers::change(places, |it| it.set(name, target)).map_err(failed)?;
    for (node, summary) in notify::spread(places).map_err(failed)? {
        match summary {
            Ok(it) if is_mail && !it.has_sendmail => eprintln!(
                "Warning: {node} has no sendmail: install a mail server there, such as postfix or msmtp-mta"
            ),
            Ok(_) => {}
            Err(trouble) => {
                eprintln!("Warning: {node} learns of this when it answers, and has release 0.6.0 ({trouble})")
            }
        }
    }
    Ok(())
}

fn add(places: &Places, receiver: &str, name: Option<&str>) -> Result<(), Problem> {
    let mut text = receiver.to_owned();
    if receiver == "-" {
        text.clear();
        io::stdin().read_line(&mut text).map_err(failed)?;
    }
    let target = Target::parse(text.trim()).map_err(|it| Problem::new(exit::USAGE, it))?;
    if name.is_some_and(|it| !change::service_check::is_plain_name(it)) {
        return Err(Problem::new(exit::USAGE, "a name has only letters, digits, '.', '_' and '-'"));
    }
    let receivers = current(places)?;
    if let Some((known, _)) = receivers.all().find(|it| *it.1 == target) {
        println!("Nothing to do: that is the receiver {known} already.");
        return Ok(());
    }
    let numbered = (2..).map(|number| format!("{}{number}", target.kind()));
    let free = [target.kind().to_owned()].into_iter().chain(numbered).find(|it| receivers.get(it).is_none());
    let (name, shown) = (name.map(str::to_owned).or(free).unwrap_or_default(), target.shown());
    if shown.starts_with("http://") {
        eprintln!("Warning: without https, anyone on the network can read the URL and the messages");
    }
    store(places, &name, Some(target))?;
    println!("Added the receiver {name} ({shown}). 'systole notify test {name}' sends a test message.");
    Ok(())
}

fn remove(places: &Places, name: &str) -> Result<(), Problem> {
    let receivers = current(places)?;
    let name = find(&receivers, name)?;
    store(places, name, None)?;
    println!("Removed the receiver {name}.");
    Ok(())
}

fn list(places: &Places, format: &Format) -> Result<(), Problem> {
    let receivers = Receivers::load(places).map_err(failed)?;
    let live = client::Client::connect_once(client::Client::default_socket())
        .and_then(|mut it| it.status_with_checks());
    let hosts = live.ok().and_then(|it| it.checks).unwrap_or_default().hosts;
    let failures = |name: &String| {
        let issues = hosts.iter().flat_map(|host| host.issues.iter().map(move |it| (&host.node, it)));
        let own = issues.filter(|it| it.1.is(api::IssueKind::Notification) && it.1.subject == *name);
        Vec::from_iter(own.map(|(node, it)| format!("on {node}, {}", commands::plain(&it.text))))
    };
    if format.is_json() {
        let row = |(name, target): (&String, &Target)| json!({ "name": name, "kind": target.kind(), "target": target.shown(), "failures": failures(name) });
        println!("{:#}", serde_json::Value::from_iter(receivers.all().map(row)));
        return Ok(());
    }
    let Some(width) = receivers.all().map(|it| it.0.len().max(4)).max() else {
        println!("There are no receivers: 'systole notify add' adds one.");
        return Ok(());
    };
    println!("{:width$}  {:7}  TARGET", "NAME", "KIND");
    for (name, target) in receivers.all() {
        println!("{name:width$}  {:7}  {}", target.kind(), target.shown());
        failures(name).iter().for_each(|it| println!("  {it}"));
    }
    Ok(())
}

fn test(places: &Places, name: Option<&str>) -> Result<(), Problem> {
    let receivers = current(places)?;
    let names = match name {
        Some(name) => vec![find(&receivers, name)?],
        None => receivers.all().map(|it| it.0).collect(),
    };
    let mut has_failed = false;
    for name in &names {
        for (node, result) in notify::test(places, name).map_err(failed)? {
            has_failed |= result.is_err();
            match result {
                Ok(()) if matches!(receivers.get(name), Some(Target::Mail(_))) => {
                    println!("{name}: sendmail on {node} has accepted a test message")
                }
                Ok(()) => println!("{name}: {node} has delivered a test message"),
                Err(trouble) => {
                    println!("{name}: FAILED on {node}: {}", commands::plain(&trouble.to_string()))
                }
            }
        }
    }
    crate::steps::refresh_checks();
    match (names.is_empty(), has_failed) {
        (true, _) => Err(Problem::new(exit::ERROR, "there are no receivers: 'systole notify add' adds one")),
        (_, true) => Err(Problem::new(exit::ERROR, "not every node could deliver the message")),
        _ => Ok(()),
    }
}
