//! What pcs does across hosts (rules 5d.8 and 6.1 to 6.7), through Systole's host service.

pub mod auth;
pub mod certificates;
pub mod config;
pub mod corosync_conf;
pub mod nodes;
pub mod power;
pub mod reconfigure;
pub mod recovery;
pub mod setup;
pub mod uidgid;
mod voice;

use std::process::ExitCode;

use change::corosync::{self, Section};
use host::cluster::preflight::Weight;
use host::cluster::{self, Failure as HostFailure};
use host::fleet::Fleet;
use host::plan::Plan;
use host::{Places, node_names};

use super::words::{Failure, Options, Result};
use voice::Lines;

/// `cluster report [--from T] [--to T] DEST`.
pub fn report(options: &Options, destination: &str) -> Result<ExitCode> {
    let archive = format!("{}.tar.gz", destination.trim_end_matches(".tar.gz"));
    if !options.force && std::path::Path::new(&archive).exists() {
        return Err(format!("{archive} already exists, use --force to overwrite").into());
    }
    Ok(commands::itself::run_again("crm_report", |command| {
        let times =
            ["from", "to"].into_iter().filter_map(|end| Some(format!("--{end}={}", options.value(end)?)));
        command.args(times).arg(format!("--dest={archive}"));
    }))
}

/// Applies `--request-timeout` to all requests to other hosts.
pub fn set_request_timeout(options: &Options) -> Result<()> {
    let Some(text) = options.value("request-timeout") else { return Ok(()) };
    let seconds = text.parse::<u32>().ok().filter(|seconds| *seconds > 0);
    let seconds = seconds
        .ok_or_else(|| format!("'{text}' is not a valid --request-timeout value, use a positive integer"))?;
    host::fleet::set_request_timeout(std::time::Duration::from_secs(seconds.into()));
    Ok(())
}

/// `pcsd deauth`.
pub fn forget_tokens(tokens: &[String]) -> Result<ExitCode> {
    match tokens {
        [] => auth::forget(&[]),
        _ => Err("hosts use certificates, not tokens: run 'pcs host deauth <host name>'".into()),
    }
}

pub fn sync_certificates() -> Result<ExitCode> {
    host::fleet::spread(&Places::system())?;
    auth::status(&[])
}

pub const NO_CERTKEY: &str = "hosts make and renew their certificates themselves; for browsers use \
    'systole console serve --certificate FILE --key FILE'";

pub const NO_LOCAL_AUTH: &str = "there is no pcsd to log in to. Members of the group haclient can use the cluster without a login \
    ('usermod -aG haclient USER'); run commands that change hosts, such as 'pcs cluster start', with sudo";

impl From<HostFailure> for Failure {
    fn from(failure: HostFailure) -> Failure {
        let message = match failure {
            HostFailure::Problems(problems) => {
                let mut lines: Vec<String> =
                    problems.iter().map(|problem| format!("{}: {}", problem.host, problem.text)).collect();
                if problems.iter().all(|problem| problem.weight == Weight::Forcible) {
                    lines.push("Nothing was changed, use --force to override".to_owned());
                }
                lines.join("\nError: ")
            }
            HostFailure::Unknown(hosts) => {
                let names = hosts.join(" ");
                let told = hosts.iter().map(|host| {
                    format!(
                        "Host '{host}' is not known to pcs, try to authenticate the host using 'pcs host auth {names}' command"
                    )
                });
                told.collect::<Vec<_>>().join("\nError: ")
            }
            other => other.to_string(),
        };
        message.into()
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Failure {
        HostFailure::from(error).into()
    }
}

/// The address that was given to `pcs host auth`, ours or the original's.
pub fn known_address(name: &str) -> Option<String> {
    let places = Places::system();
    host::identity::known_address(&places, name).or_else(|| host::pcsd_hosts::address(&places, name))
}

fn fleet() -> Result<Fleet> {
    Ok(Fleet::open(&Places::system())?)
}

pub fn with_command<T>(
    options: &Options,
    work: impl FnOnce(&mut cluster::Command) -> cluster::Result<T>,
) -> Result<T> {
    Ok(work(&mut cluster::Command {
        places: &Places::system(),
        voice: &mut Lines,
        force: options.force,
        skip_offline: options.flag("--skip-offline"),
        dry_run: options.flag("--dry-run"),
    })?)
}

/// `--dry-run` of a command that asks the same of all its hosts.
pub fn show(hosts: &[String], requests: impl IntoIterator<Item = host::wire::Request>) -> Result<ExitCode> {
    let mut plan = Plan::default();
    requests.into_iter().for_each(|request| plan.then(hosts, request));
    print!("{plan}");
    Ok(ExitCode::SUCCESS)
}

/// Carries out a command of several steps, or shows them; whether it was done.
pub fn carry_out(
    options: &Options,
    work: impl FnOnce(&mut cluster::Command) -> cluster::Result<Plan>,
) -> Result<bool> {
    let (plan, dry_run) = (with_command(options, work)?, options.flag("--dry-run"));
    if dry_run {
        print!("{plan}");
    }
    Ok(!dry_run)
}

/// The configuration of this host.
pub fn configuration(options: &Options) -> Result<Section> {
    let path = options.corosync_conf.as_ref().map_or_else(|| Places::system().corosync_conf(), Into::into);
    let text = commands::text_file::read_with_comments(&path)
        .map_err(|error| format!("Unable to read {}: {error}", path.display()))?;
    let mut conf =
        corosync::parse(&text).map_err(|told| format!("Unable to parse {}: {told}", path.display()))?;
    if options.corosync_conf.is_none() {
        node_names::complete(&Places::system(), &mut conf);
    }
    Ok(conf)
}

/// All nodes; never empty.
fn members(conf: &Section) -> Result<Vec<corosync::Member>> {
    Some(conf.members()).filter(|all| !all.is_empty()).ok_or_else(|| node_names::UNKNOWN.into())
}

/// The hosts that a command is for: the named ones, with `--all` all nodes, else none.
fn chosen(options: &Options, names: &[&str]) -> Result<Vec<String>> {
    match (options.flag("--all"), names) {
        (true, [_, ..]) => Err("Cannot specify both --all and a list of nodes.".into()),
        (true, []) => Ok(members(&configuration(options)?)?.into_iter().map(|member| member.name).collect()),
        (false, names) => {
            Ok(names.iter().map(|name| node_names::meant_by(&Places::system(), name)).collect())
        }
    }
}
