//! `systole maintenance`: what is left alone, by whom, why and until when.

use std::process::ExitCode;

use change::Configuration;
use change::maintenance::{self, Rest};
use cib::nvpair::BOOTSTRAP_OPTIONS;
use commands::maintenance as effective;
use commands::{Problem, Session, clock, exit};
use view::findings::maintenance_line as line;
use view::preview::{self, Trial};

use crate::format::Format;
use crate::history;
use crate::trial;

const MODE: &str = "maintenance-mode";

/// The whole cluster's name in the list. No node or resource can have it.
pub const CLUSTER: &str = "(cluster)";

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
    let now = clock::now();
    let until = time.map(|seconds| clock::universal_time(now.timestamp() + seconds));
    Session::open(None)?.edit("systole", |configuration: &mut Configuration| {
        effective::begin(configuration, name, reason, until.as_deref(), now.into())
    })?;
    let end = until.map_or_else(
        || format!("'systole maintenance off {name}' ends it", name = api::shell_word(name)),
        |it| format!("until {it}"),
    );
    println!("{name} is in maintenance; {end}");
    Ok(())
}

fn off(name: &str) -> Result<(), Problem> {
    let now = clock::now().into();
    let (was, remaining) = Session::open(None)?.edit("systole", |configuration: &mut Configuration| {
        let was =
            maintenance::end(configuration, name, now).map_err(|text| Problem::new(exit::NO_SUCH, text))?;
        Ok::<_, Problem>((was, effective::remaining(configuration, name, now)))
    })?;
    match (was, remaining.is_empty()) {
        (true, _) => println!("Maintenance of {name} has ended"),
        (false, true) => println!("{name} was not in maintenance"),
        (false, false) => println!("{name} has no maintenance of its own to end"),
    }
    remaining.iter().for_each(|text| eprintln!("Warning: {text}"));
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

/// Writes into the first set without a rule, or into the bootstrap set if another set would override that one.
fn set_mode(configuration: &mut Configuration, on: bool) -> Result<(), Problem> {
    const SET: &str = "cluster_property_set";
    let (values, section) = ([(MODE.to_owned(), on.to_string())], configuration.section_or_new("crm_config"));
    let is_plain = |set: &xml::Element<'_>| set.attr("id").is_some() && set.child("rule").is_none();
    let first = configuration.document.element(section).children_named(SET).find(is_plain).map(|it| it.id());
    if let Some(set) = first {
        let mut tried = configuration.clone();
        tried.set_pairs(set, &values);
        if of_cluster(&tried).is_some() == on {
            *configuration = tried;
            return Ok(());
        }
    }
    let bootstrap =
        configuration.children(section).into_iter().find(|it| configuration.id(*it) == BOOTSTRAP_OPTIONS);
    let set = bootstrap.unwrap_or_else(|| configuration.append(section, SET, &[("id", BOOTSTRAP_OPTIONS)]));
    configuration.set_pairs(set, &values);
    if of_cluster(configuration).is_some() != on {
        let text =
            format!("nothing was changed: {BOOTSTRAP_OPTIONS} has a rule, and another set overrides {MODE}");
        return Err(Problem::new(exit::CONFIG, text));
    }
    Ok(())
}

/// The property `maintenance-mode`, if it is on.
pub fn of_cluster(configuration: &Configuration) -> Option<Rest> {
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

fn list(as_json: bool) -> Result<(), Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    // who may not see the history sees the rest
    let changes = session.history();
    let mut shown = Vec::new();
    let all: Vec<Rest> = of_cluster(&configuration).into_iter().chain(present(&configuration)).collect();
    let (exceptions, unlisted) = effective::with_model(&configuration, clock::now().into(), |model| {
        let exceptions = all.iter().map(|it| effective::exceptions(model, &it.of, it.is_node));
        (Vec::from_iter(exceptions), effective::unlisted(model, &all))
    });
    for (rest, except) in all.iter().zip(exceptions) {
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
                "at_end": preview::json(&at_end), "except": except,
            }));
            continue;
        }
        println!("{}: {}", rest.of, rest.reason.as_deref().unwrap_or("no reason was given"));
        if !except.is_empty() {
            println!(
                "  NOT in effect for {}: another value of 'maintenance' takes precedence",
                except.join(", ")
            );
        }
        if let Some(change) = by {
            println!("  since {}", history::title(change));
        }
        println!("  until {}", rest.until.as_deref().unwrap_or("it is ended manually"));
        match at_end.is_quiet() {
            true => println!("  then nothing starts, stops or moves"),
            false => print!("  then:\n{}", preview::text(&at_end)),
        }
    }
    for rest in &unlisted {
        match as_json {
            true => shown.push(serde_json::json!({
                "name": rest.of, "node": rest.is_node, "reason": rest.reason, "until": null,
                "change": null, "user": null, "at_end": null, "except": [],
            })),
            false => println!("{}", line(rest)),
        }
    }
    if as_json {
        println!("{:#}", serde_json::Value::from(shown));
    } else if all.is_empty() && unlisted.is_empty() {
        println!("Nothing is in maintenance.");
    }
    Ok(())
}

/// What happens if the end comes now.
fn at_end(configuration: &Configuration, name: &str) -> Result<preview::Preview, Problem> {
    let mut without = configuration.clone();
    match name {
        CLUSTER => set_mode(&mut without, false)?,
        _ => {
            _ = maintenance::end(&mut without, name, clock::now().into())
                .map_err(|text| Problem::new(exit::NO_SUCH, text))?
        }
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
