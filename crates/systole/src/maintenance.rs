//! `systole maintenance`: what is left alone, by whom, why and until when.

use std::process::ExitCode;

use change::Configuration;
use change::maintenance::{self, Rest};
use commands::{Problem, Session, clock, exit};
use view::preview::{self, Trial};

use crate::format::Format;
use crate::history;
use crate::trial;

const MODE: &str = "maintenance-mode";

/// The whole cluster's name in the list. No node or resource can have it.
const CLUSTER: &str = "(cluster)";

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
#[command(
    after_help = "Examples:\n  systole maintenance on node1 --reason 'new disk' --for 2h\n  systole maintenance on Website --reason 'upgrade to 3.1'\n  systole maintenance on --cluster --reason 'new switches'\n  systole maintenance list\n  systole maintenance off node1 --dry-run\n\nDuring maintenance nothing is started, stopped, monitored or moved. Afterwards the cluster recovers what has failed."
)]
pub enum Command {
    /// Begin maintenance
    #[command(after_help = "Examples:\n  systole maintenance on node1 --reason 'new disk' --for 2h")]
    On {
        /// A node or a resource
        #[arg(value_name = "NODE|RESOURCE", required_unless_present = "cluster")]
        name: Option<String>,
        /// The whole cluster (maintenance-mode)
        #[arg(long, conflicts_with = "name")]
        cluster: bool,
        /// The reason, for other administrators
        #[arg(long)]
        reason: String,
        /// End it automatically after this time: 90min, 2h, 3d
        #[arg(long = "for", value_name = "TIME", value_parser = duration, conflicts_with = "cluster")]
        time: Option<i64>,
        #[command(flatten)]
        options: trial::Options,
    },
    /// End maintenance
    #[command(after_help = "Examples:\n  systole maintenance off node1 --dry-run")]
    Off {
        /// A node or a resource
        #[arg(value_name = "NODE|RESOURCE", required_unless_present = "cluster")]
        name: Option<String>,
        /// The whole cluster (maintenance-mode)
        #[arg(long, conflicts_with = "name")]
        cluster: bool,
        #[command(flatten)]
        options: trial::Options,
    },
    /// List current maintenance, and what will happen when it ends
    #[command(after_help = "Examples:\n  systole maintenance list --json")]
    List {
        #[command(flatten)]
        format: Format,
    },
}

/// The value of `--for`. A number without a unit is seconds, which is seldom what was meant.
fn duration(text: &str) -> Result<i64, String> {
    let seconds = seconds(text)?;
    if text.trim_end().ends_with(|last: char| last.is_ascii_digit()) {
        eprintln!(
            "Warning: '--for {text}' has no unit and is taken as seconds; write {text}s, {text}min or {text}h"
        );
    }
    Ok(seconds)
}

/// Seconds of a time such as `2h` or `3d`.
fn seconds(text: &str) -> Result<i64, String> {
    let days = text.strip_suffix(['d', 'D']).and_then(|days| days.trim().parse::<i64>().ok());
    let seconds = match days {
        Some(days) => days.checked_mul(86_400),
        None => cib::value::parse_with_unit(text).map(|milliseconds| milliseconds / 1000),
    };
    seconds
        .filter(|seconds| *seconds > 0)
        .ok_or_else(|| "expected a duration such as 90min, 2h or 3d".to_owned())
}

pub fn run(command: &Command) -> ExitCode {
    let outcome = match command {
        Command::On { name: Some(name), reason, time, .. } => on(name, reason, *time),
        Command::On { name: None, .. } => set_cluster(true),
        Command::Off { name: None, .. } => set_cluster(false),
        Command::Off { name: Some(name), .. } => off(name),
        Command::List { format } => list(format.is_json()),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("systole maintenance: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn on(name: &str, reason: &str, time: Option<i64>) -> Result<(), Problem> {
    let until = time.map(|seconds| clock::universal_time(clock::now().timestamp() + seconds));
    Session::open(None)?.edit("systole", |configuration: &mut Configuration| {
        maintenance::begin(configuration, name, reason, until.as_deref())
            .map_err(|text| Problem::new(exit::NO_SUCH, text))
    })?;
    let end =
        until.map_or_else(|| format!("'systole maintenance off {name}' ends it"), |it| format!("until {it}"));
    println!("{name} is in maintenance; {end}");
    Ok(())
}

fn off(name: &str) -> Result<(), Problem> {
    let was = Session::open(None)?.edit("systole", |configuration: &mut Configuration| {
        let was = present(configuration).iter().any(|it| it.of.eq_ignore_ascii_case(name));
        maintenance::end(configuration, name)
            .map(|ended| ended && was)
            .map_err(|text| Problem::new(exit::NO_SUCH, text))
    })?;
    println!(
        "{}",
        if was {
            format!("Maintenance of {name} has ended")
        } else {
            format!("{name} was not in maintenance")
        }
    );
    Ok(())
}

/// The history keeps the reason, as a part of the command.
fn set_cluster(on: bool) -> Result<(), Problem> {
    Session::open(None)?.edit("systole", |configuration: &mut Configuration| set_mode(configuration, on))?;
    match on {
        true => println!("The cluster is in maintenance; 'systole maintenance off --cluster' ends it"),
        false => println!("Maintenance mode is off"),
    }
    Ok(())
}

fn set_mode(configuration: &mut Configuration, on: bool) -> Result<(), Problem> {
    let values = vec![(MODE.to_owned(), on.to_string())];
    Ok(change::apply(configuration, &change::Change::SetProperties { values }, false).map(drop)?)
}

fn of_cluster(configuration: &Configuration) -> Option<Rest> {
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let is_on = cib.cluster_options(&cib::rule::RuleInput::at(clock::now())).options.maintenance_mode;
    is_on.then(|| Rest {
        of: CLUSTER.to_owned(),
        is_node: false,
        reason: Some(format!("{MODE}=true")),
        until: None,
    })
}

/// What is left alone now.
pub fn present(configuration: &Configuration) -> Vec<Rest> {
    maintenance::all(configuration, clock::now().into())
}

/// Lines for the status; none if nothing is left alone.
pub fn lines(configuration: &Configuration) -> Vec<String> {
    present(configuration).iter().map(line).collect()
}

/// Name, end and reason.
pub fn line(rest: &Rest) -> String {
    let until = rest.until.as_ref().map(|it| format!(" until {it}")).unwrap_or_default();
    let reason = rest.reason.as_ref().map(|it| format!(": {it}")).unwrap_or_default();
    format!("{}{until}{reason}", rest.of)
}

fn list(as_json: bool) -> Result<(), Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    // who may not see the history sees the rest
    let changes = if session.is_live() {
        history::changes(&mut session, 0, false).unwrap_or_default()
    } else {
        Vec::new()
    };
    let mut shown = Vec::new();
    let all: Vec<Rest> = of_cluster(&configuration).into_iter().chain(present(&configuration)).collect();
    for rest in &all {
        let by = changes.iter().rev().find(|change| {
            change.differences.iter().any(|it| {
                match it.setting.as_deref().map(cib::maintenance::setting_of) {
                    Some(MODE) => rest.of == CLUSTER,
                    setting => it.id == rest.of && setting == Some("maintenance"),
                }
            })
        });
        let at_end = at_end(&configuration, &rest.of)?;
        if as_json {
            shown.push(serde_json::json!({
                "name": rest.of, "node": rest.is_node, "reason": rest.reason, "until": rest.until,
                "change": by.map(|change| change.number), "user": by.and_then(|change| change.user.clone()),
                "at_end": preview::json(&at_end),
            }));
            continue;
        }
        println!("{}: {}", rest.of, rest.reason.as_deref().unwrap_or("no reason was given"));
        if let Some(change) = by {
            println!("  since {}", history::title(change));
        }
        println!("  until {}", rest.until.as_deref().unwrap_or("it is ended manually"));
        match at_end.is_quiet() {
            true => println!("  then nothing starts, stops or moves"),
            false => print!("  then:\n{}", preview::text(&at_end)),
        }
    }
    if as_json {
        println!("{:#}", serde_json::Value::from(shown));
    } else if all.is_empty() {
        println!("Nothing is in maintenance.");
    }
    Ok(())
}

/// What happens if the end comes now.
fn at_end(configuration: &Configuration, name: &str) -> Result<preview::Preview, Problem> {
    let mut without = configuration.clone();
    match name {
        CLUSTER => set_mode(&mut without, false)?,
        _ => _ = maintenance::end(&mut without, name).map_err(|text| Problem::new(exit::NO_SUCH, text))?,
    }
    let mut trial = Trial::new(configuration.document.clone(), clock::now().into());
    trial.replace(without.document);
    Ok(trial.finish())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_people_write_them() {
        assert_eq!(seconds("2h"), Ok(7200));
        assert_eq!(seconds("90min"), Ok(5400));
        assert_eq!(seconds("3d"), Ok(259_200));
        assert!(seconds("soon").is_err() && seconds("0").is_err() && seconds("-2h").is_err());
    }
}
