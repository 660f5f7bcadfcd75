//! `systole drain` and `systole undrain`: the two halves of a roll (`docs/operate/patching.md`).

pub mod alarms;

use std::process::ExitCode;
use std::time::Duration;

use api::CheckAction;
use change::Configuration;
use commands::drain::no_roll;
pub use commands::drain::{judge, mark, steps};
use commands::watch::Watch;
use commands::{Problem, Session, exit};

use self::judge::{Hosts, Verdict};
use self::mark::Mark;

// what `drain`, `undrain` and `roll` share
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Continue if configuration files or units differ between nodes
    #[arg(long)]
    pub allow_differences: bool,
    /// The longest time for each wait. Default: 1800
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..))]
    pub timeout: Option<u32>,
    /// Check and show what would happen, without changing anything
    #[arg(long)]
    pub dry_run: bool,
}

impl Options {
    pub fn seconds(&self) -> u32 {
        self.timeout.unwrap_or(1800)
    }
}

#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Default: this node
    node: Option<String>,
    #[command(flatten)]
    options: Options,
}

pub fn drain(arguments: &Arguments) -> ExitCode {
    crate::steps::finish("drain", with_node(arguments, take_out))
}

pub fn undrain(arguments: &Arguments) -> ExitCode {
    crate::steps::finish("undrain", with_node(arguments, put_back))
}

/// The node's name as the cluster spells it.
pub fn known_node(configuration: &Configuration, name: &str) -> Result<String, Problem> {
    let all = configuration.all_node_names();
    all.iter().find(|it| it.eq_ignore_ascii_case(name)).cloned().ok_or_else(|| {
        let meant = commands::hint::meant(cib::options::closest(all.iter().map(String::as_str), name));
        Problem::new(exit::NO_SUCH, format!("there is no node '{name}'{meant}"))
    })
}

type Half = fn(&mut Watch<'_>, &str, &Options) -> Result<(), Problem>;

fn with_node(arguments: &Arguments, half: Half) -> Result<(), Problem> {
    let mut session = Session::open(None)?.strict();
    let own = session.client()?.status()?.node;
    let node = known_node(&Configuration::new(session.cib()?), arguments.node.as_deref().unwrap_or(&own))?;
    let timeout = Duration::from_secs(arguments.options.seconds().into());
    let mut watch =
        Watch { session: &mut session, timeout, say: &|line| eprintln!("{line}"), guard: &no_roll };
    // a node that is still joining does not know the earlier ones
    watch.until(|_| Ok(None))?;
    let seen = alarms::keys(watch.session)?;
    let outcome = half(&mut watch, &node, &arguments.options);
    let new = alarms::since(watch.session, &seen).unwrap_or_default();
    for text in std::collections::BTreeSet::from_iter(new.into_iter().map(|it| it.text)) {
        eprintln!("Warning: {text}");
    }
    outcome
}

fn announce(verdict: &Verdict) {
    verdict.warnings.iter().for_each(|text| eprintln!("Warning: {text}"));
    let preview =
        view::preview::Preview { differences: Vec::new(), down: Vec::new(), ..verdict.preview.clone() };
    print!("{}", view::preview::text(&preview));
}

fn take_out(watch: &mut Watch<'_>, node: &str, options: &Options) -> Result<(), Problem> {
    let was_drained = mark::drained(&watch.idle()?.configuration).iter().any(|it| it == node);
    if !options.dry_run {
        steps::drain(watch, node, options.allow_differences, announce)?;
    } else if !was_drained {
        let (now, table) = steps::verify(watch, CheckAction::Passive)?;
        let verdict = steps::judge(
            watch,
            &now,
            Hosts { table: &table, allow_differences: options.allow_differences },
            node,
        )?;
        println!("Nothing was done. This is what would happen now:");
        announce(&verdict);
        return Ok(());
    }
    match was_drained {
        true => println!("Nothing to do: {node} is drained already."),
        false => println!(
            "{node} is drained, and can be updated or rebooted. 'systole undrain {node}' puts it back.",
            node = api::shell_word(node)
        ),
    }
    Ok(())
}

fn put_back(watch: &mut Watch<'_>, node: &str, options: &Options) -> Result<(), Problem> {
    let now = watch.until(|_| Ok(None))?;
    match Mark::of(&now.configuration, node) {
        None if mark::is_standby(&now.configuration, node) => {
            let text = format!(
                "{node} was not drained, but put into standby: 'pcs node unstandby {node}' ends that",
                node = api::shell_word(node)
            );
            return Err(Problem::new(exit::ERROR, text));
        }
        None => println!("Nothing to do: {node} is not drained."),
        Some(_) if options.dry_run => {
            println!("Nothing was done. {node} would be checked, and put back into service.")
        }
        Some(mark) => {
            steps::undrain(watch, node, options.allow_differences)?;
            match mark.was_standby {
                true => println!("{node} is back, and stays in standby, as it was before."),
                false => println!("{node} is in service again, and redundancy is back."),
            }
        }
    }
    Ok(())
}
