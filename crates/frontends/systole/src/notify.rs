//! `systole notify`: who is notified when a service goes down, moves or can no longer fail over.

use std::io;
use std::process::ExitCode;
use std::time::Duration;

use commands::{Effect, Problem, exit};
use host::Places;
use host::notify::{self, Receivers, Target};
use serde_json::json;

use crate::format::Format;

/// How long `add` waits for the node that watches the cluster.
const PATIENCE: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Send messages to a mail address or a webhook
    #[command(
        after_help = "Examples:\n  systole notify add ops@example.com\n  systole notify add https://chat.example.com/hooks/TOKEN --name chat --format mattermost\n  systole notify add https://hooks.slack.com/services/TOKEN --proxy http://proxy.example.com:3128\n  systole notify add - <url.txt      keeps the URL out of the shell's history\n\nIt needs root. Mail goes through each host's sendmail. The URL and the proxy's password are kept in a file of root, and are never shown. For a URL that is a receiver already, it changes the given options."
    )]
    Add {
        /// A mail address, a URL, or - to read it from standard input
        receiver: String,
        /// Its name in other commands and in findings; an existing receiver of that name is replaced
        #[arg(long)]
        name: Option<String>,
        /// The body that the webhook expects. Default: that of the vendor in the URL's host name, or else json
        #[arg(long, value_parser = notify::Format::NAMES)]
        format: Option<String>,
        /// Reach the webhook through http://[USER:PASSWORD@]HOST:PORT; - reads that from standard input, and '' removes it
        #[arg(long, value_name = "URL")]
        proxy: Option<String>,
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
        Command::Add { receiver, name, format, proxy } => {
            add(&places, receiver, name.as_deref(), format.as_deref(), proxy.as_deref())
        }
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
    let found = receivers
        .all()
        .find(|it| it.0 == name || Target::parse(name).is_ok_and(|given| given.has_address_of(it.1)));
    found.map(|it| it.0).ok_or_else(|| {
        Problem::new(exit::NO_SUCH, "there is no such receiver: 'systole notify list' shows the names")
    })
}

fn store(places: &Places, name: &str, target: Option<Target>) -> Result<(), Problem> {
    let is_mail = matches!(target, Some(Target::Mail(_)));
    let webhook = target.as_ref().and_then(Target::webhook);
    let has_options =
        webhook.is_some_and(|it| it.format != notify::Format::Json || it.shown_proxy().is_some());
    Receivers::change(places, |it| it.set(name, target)).map_err(failed)?;
    for (node, summary) in notify::spread(places).map_err(failed)? {
        match summary {
            Ok(it) if is_mail && !it.has_sendmail => eprintln!(
                "Warning: {node} has no sendmail: install a mail server there, such as postfix or msmtp-mta"
            ),
            Ok(it) if has_options && !it.knows_options => eprintln!(
                "Warning: until {node} is upgraded, it cannot use a format or a proxy; the other nodes deliver its messages"
            ),
            Ok(_) => {}
            Err(trouble) => {
                eprintln!("Warning: {node} learns of this when it answers, and has release 0.6.0 ({trouble})")
            }
        }
    }
    Ok(())
}

fn usage(text: impl Into<String>) -> Problem {
    Problem::new(exit::USAGE, text.into())
}

/// For `-`, the next line of standard input.
fn given(argument: &str) -> Result<String, Problem> {
    let mut text = argument.to_owned();
    if argument == "-" {
        text.clear();
        io::stdin().read_line(&mut text).map_err(failed)?;
        if text.trim().is_empty() {
            return Err(usage(
                "standard input needs one line for each '-': first the receiver, then the proxy",
            ));
        }
    }
    Ok(text.trim().to_owned())
}

fn with_options(target: &Target, format: Option<&str>, proxy: Option<&str>) -> Result<Target, Problem> {
    if format.is_none() && proxy.is_none() {
        return Ok(target.clone());
    }
    let mut webhook = target.webhook().ok_or_else(|| usage("--format and --proxy are only for a webhook"))?;
    webhook.format = format.and_then(notify::Format::named).unwrap_or(webhook.format);
    proxy.map(|it| webhook.set_proxy(it)).transpose().map_err(usage)?;
    Ok(Target::Webhook(webhook.stored()))
}

/// The address, with the options that are not the default.
fn described(target: &Target) -> String {
    let Some(webhook) = target.webhook() else { return target.shown() };
    let format =
        (webhook.format != notify::Format::Json).then(|| format!(", format {}", webhook.format.name()));
    let proxy = webhook.shown_proxy().map(|it| format!(", proxy {it}"));
    [Some(target.shown()), format, proxy].into_iter().flatten().collect()
}

fn add(
    places: &Places,
    receiver: &str,
    name: Option<&str>,
    format: Option<&str>,
    proxy: Option<&str>,
) -> Result<(), Problem> {
    let plain = Target::parse(&given(receiver)?).map_err(usage)?;
    let proxy = proxy.map(given).transpose()?;
    let new = with_options(&plain, format, proxy.as_deref())?;
    if name.is_some_and(|it| !change::service_check::is_plain_name(it)) {
        return Err(usage("a name has only letters, digits, '.', '_' and '-'"));
    }
    let receivers = current(places)?;
    // a known URL keeps the options that are not given
    let same = receivers.all().filter(|it| it.1.has_address_of(&new));
    let known = same.min_by_key(|it| Some(it.0.as_str()) != name);
    let target = known.map_or(Ok(new), |it| with_options(it.1, format, proxy.as_deref()))?;
    if let Some((known, _)) = known.filter(|it| *it.1 == target) {
        println!("Nothing to do: that is the receiver {known} already.");
        return Ok(());
    }
    let numbered = (2..).map(|number| format!("{}{number}", target.kind()));
    let free = [target.kind().to_owned()].into_iter().chain(numbered).find(|it| receivers.get(it).is_none());
    let name = name.map(str::to_owned).or(known.map(|it| it.0.clone())).or(free).unwrap_or_default();
    if target.shown().starts_with("http://") {
        eprintln!("Warning: without https, anyone on the network can read the URL and the messages");
    }
    store(places, &name, Some(target.clone()))?;
    if !notify::await_watcher(places, &name, &target, PATIENCE).map_err(failed)? {
        eprintln!(
            "Warning: after {} s, no node has confirmed that it watches the cluster for this receiver. That takes a node on \
             which the cluster and systole-host.service run; release 0.6.0 watches without confirming it",
            PATIENCE.as_secs()
        );
    }
    let verb = if known.is_some_and(|it| *it.0 == name) { "Changed" } else { "Added" };
    println!(
        "{verb} the receiver {name} ({}). 'systole notify test {name}' sends a test message.",
        described(&target)
    );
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
        let row = |(name, target): (&String, &Target)| {
            let webhook = target.webhook();
            json!({
                "name": name, "kind": target.kind(), "target": target.shown(), "failures": failures(name),
                "format": webhook.as_ref().map(|it| it.format), "proxy": webhook.and_then(|it| it.shown_proxy()),
            })
        };
        println!("{:#}", serde_json::Value::from_iter(receivers.all().map(row)));
        return Ok(());
    }
    let Some(width) = receivers.all().map(|it| it.0.len().max(4)).max() else {
        println!("There are no receivers: 'systole notify add' adds one.");
        return Ok(());
    };
    println!("{:width$}  {:7}  TARGET", "NAME", "KIND");
    for (name, target) in receivers.all() {
        println!("{name:width$}  {:7}  {}", target.kind(), described(target));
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
