//! `systole doctor`: all that is wrong or will hurt, each with why it matters and what mends it.

use std::process::ExitCode;

use change::checkup::advice;
use change::{Configuration, findings};
use commands::colour::{self, Colour};
use commands::fencing::{record, waivers};
use commands::{Problem, Session, clock, lifetime};
use serde_json::{Value, json};
use view::status::monitor::FailCount;
use view::why::{self, glance};

use crate::fencing::Overview;
use crate::format::Format;
use crate::maintenance;
use crate::why::facts;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole doctor                 everything, the gravest first\n  systole doctor --except 34     without one finding, by its number\n  systole doctor --json | jq '.[].command'\n\nEnds with 0 if nothing is wrong, 1 for warnings, 2 if a service is down or in danger, 3 if the cluster cannot be asked:\nwhat monitoring systems expect of a check."
)]
pub struct Arguments {
    /// Leave out findings with this number (may be given several times)
    #[arg(long, value_name = "NUMBER")]
    except: Vec<u32>,
    #[command(flatten)]
    format: Format,
}

/// How bad a finding is. The numbers are exit codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Note = 0,
    Warning = 1,
    Critical = 2,
}

/// Ends with this if nobody could be asked.
const UNKNOWN: u8 = 3;

/// One thing that was found. Numbers stay what they are.
struct Finding {
    number: u32,
    severity: Severity,
    what: String,
    why: String,
    command: String,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    let mut found = match examine() {
        Ok(found) => found,
        Err(problem) => {
            eprintln!("systole doctor: {problem}");
            return ExitCode::from(UNKNOWN);
        }
    };
    found.retain(|finding| !arguments.except.contains(&finding.number));
    found.sort_by_key(|finding| (std::cmp::Reverse(finding.severity), finding.number));
    if arguments.format.is_json() {
        println!("{:#}", Value::from(found.iter().map(as_json).collect::<Vec<Value>>()));
    } else {
        found.iter().for_each(print);
        println!("{}", verdict(&found));
    }
    let worst = found.iter().map(|finding| finding.severity).max().unwrap_or(Severity::Note);
    ExitCode::from(worst as u8)
}

fn verdict(found: &[Finding]) -> String {
    let count = |severity| found.iter().filter(|it| it.severity == severity).count();
    match (count(Severity::Critical), count(Severity::Warning)) {
        (0, 0) => "Nothing is wrong.".to_owned(),
        (critical, warnings) => format!("{critical} critical, {warnings} warnings"),
    }
}

fn examine() -> Result<Vec<Finding>, Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    let live = if session.is_live() { Some(session.client()?.status()?) } else { None };
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let fencing = Overview::of(&configuration, &cib);
    let facts = facts(&fencing, live.as_ref());
    let mut found = fencing_findings(&configuration, &fencing, live.as_ref());
    found.extend(live.iter().flat_map(daemon_findings));
    found.extend(live.iter().flat_map(|status| timing_findings(status, &cib)));
    found.extend(glance(&cib, clock::now().into(), &facts).problems.into_iter().map(trouble));
    found.extend(commands::outlook::Outlook::of_cib(&cib).fail_counts.iter().map(failures));
    found.extend(maintenance::lines(&configuration).into_iter().map(left_alone));
    let is_over = |constraint| lifetime::is_over(configuration.document.element(constraint));
    found.extend(advice(&configuration, is_over).into_iter().map(|it| Finding {
        number: it.topic.number(),
        severity: if it.topic.is_grave() { Severity::Critical } else { Severity::Warning },
        what: it.what,
        why: it.topic.why().to_owned(),
        command: it.command,
    }));
    found.extend(waivers::remotes_without_device(&cib).map(|nodes| {
        Finding {
            number: 24,
            severity: Severity::Warning,
            what: format!("no fence device covers these remote nodes: {nodes}"),
            why:
                "one that cannot be reached at a cluster start counts as empty, so its services can run twice"
                    .to_owned(),
            command: "add a fence device for each (docs/remote.md)".to_owned(),
        }
    }));
    found.extend(waivers::in_force(&configuration.document).into_iter().map(|waiver| Finding {
        number: 23,
        severity: Severity::Note,
        what: format!("the interlock has a waiver: {waiver}"),
        why: "its guarantee against double starts does not fully cover this setting".to_owned(),
        command: "check that this is intended (docs/interlock.md)".to_owned(),
    }));
    found.extend(live.as_ref().and_then(|_| sbd_finding()));
    found.extend(mistakes(&configuration));
    Ok(found)
}

fn fencing_findings(
    configuration: &Configuration,
    overview: &Overview,
    live: Option<&api::Status>,
) -> Vec<Finding> {
    let cannot = overview.warnings().into_iter().map(|what| Finding {
        number: 11,
        severity: Severity::Critical,
        what,
        why: "a lost node that nobody can fence stops its services for good, or runs them twice".to_owned(),
        command: "systole fence status".to_owned(),
    });
    let mut found: Vec<Finding> = cannot.collect();
    let history = live.map(|status| status.fencing.as_slice()).unwrap_or_default();
    if found.is_empty() {
        let nodes = configuration.node_names().into_iter();
        let unproven = nodes.filter_map(|node| Some((overview.proven(&node, history).err()?, node)));
        found.extend(unproven.map(|(reason, node)| Finding {
            number: 12,
            severity: Severity::Warning,
            what: match reason {
                record::Unproven::Never => format!("nobody has ever proven that {node} can be fenced"),
                record::Unproven::DevicesChanged => {
                    format!("fencing of {node} has not been tested since its devices were changed")
                }
            },
            why: "a wrong password or plug shows only when the node is lost".to_owned(),
            command: format!("systole fence test {node}"),
        }));
    }
    found
}

/// What the nodes say of themselves and each other.
fn daemon_findings(status: &api::Status) -> Vec<Finding> {
    let of_members = status.members.iter().filter_map(|member| member.problem.clone());
    let problems = of_members.chain(status.problems.clone()).map(|what| Finding {
        number: 13,
        severity: Severity::Warning,
        what,
        why: "the node itself complains".to_owned(),
        command: "systole events --severity warning".to_owned(),
    });
    let mut found: Vec<Finding> = problems.collect();
    let mut versions: Vec<&String> = status.members.iter().filter_map(|it| it.feature_set.as_ref()).collect();
    versions.sort();
    versions.dedup();
    if versions.len() > 1 {
        found.push(Finding {
            number: 14,
            severity: Severity::Warning,
            what: format!("the nodes have different versions: feature sets {versions:?}"),
            why: "the cluster does only what the oldest one can, and a restarted old node may be refused"
                .to_owned(),
            command: "upgrade the older nodes (docs/upgrading.md)".to_owned(),
        });
    }
    found
}

fn sbd_finding() -> Option<Finding> {
    let corosync = host::Places::system().read_corosync_conf().ok();
    platform::watchdog::DiskLossRisk::of_host(corosync.as_ref()).map(|risk| Finding {
        number: 60,
        severity: Severity::Warning,
        what: "an outage of the only sbd disk would reset this host".to_owned(),
        why: risk.reason(),
        command: risk.remedy(),
    })
}

/// Corosync's timeouts against what was observed.
fn timing_findings(status: &api::Status, cib: &cib::Cib) -> Vec<Finding> {
    let Some(failover) = &status.failover else { return Vec::new() };
    let fences_early = cib.cluster_options(&cib::rule::RuleInput::at(clock::now())).options.early_fencing;
    let finding = |it: crate::failover::Proposal| Finding {
        number: it.number,
        severity: if it.is_warning { Severity::Warning } else { Severity::Note },
        what: it.what,
        why: it.why.to_owned(),
        command: it.command,
    };
    crate::failover::proposals(failover, status.members.len(), fences_early)
        .into_iter()
        .map(finding)
        .collect()
}

/// What keeps services from running as they should.
fn trouble(it: why::Finding) -> Finding {
    let resources =
        if it.resources.is_empty() { String::new() } else { format!(" ({})", it.resources.join(", ")) };
    Finding {
        number: 1,
        severity: if it.resources.is_empty() { Severity::Warning } else { Severity::Critical },
        what: format!("{}{resources}", it.cause.sentence()),
        why: match it.resources.is_empty() {
            true => "the cluster has less to fall back on".to_owned(),
            false => "these services do not run as they should".to_owned(),
        },
        command: it.cause.advice(),
    }
}

fn failures(it: &FailCount) -> Finding {
    let count = if it.count >= cib::Score::INFINITY.value() {
        "too often".to_owned()
    } else {
        format!("{} times", it.count)
    };
    Finding {
        number: 2,
        severity: Severity::Warning,
        what: format!("{} has failed {count} on {}", it.resource, it.node),
        why: "after as many failures as migration-threshold says it may not run there any more".to_owned(),
        command: format!("systole events --severity warning; pcs resource cleanup {}", it.resource),
    }
}

fn left_alone(what: String) -> Finding {
    let name = what.split([' ', ':']).next().unwrap_or_default().to_owned();
    Finding {
        number: 3,
        severity: Severity::Note,
        what: format!("in maintenance: {what}"),
        why: "the cluster neither watches nor recovers it".to_owned(),
        command: format!("systole maintenance off {name} --dry-run"),
    }
}

/// Names and values that do not do what they say.
fn mistakes(configuration: &Configuration) -> Vec<Finding> {
    let errors = findings::findings(&configuration.document, clock::now()).into_iter();
    let errors = errors.filter(|it| it.is_error).map(|it| it.text);
    let typos = findings::typos(&configuration.document, clock::now());
    let typos = typos.places().map(|(place, text)| format!("{place}: {text}")).collect::<Vec<_>>();
    let finding = |what| Finding {
        number: 41,
        severity: Severity::Warning,
        what,
        why: "the cluster leaves out what it does not understand".to_owned(),
        command: "crm_verify -LVV".to_owned(),
    };
    errors.chain(typos).map(finding).collect()
}

fn print(it: &Finding) {
    let (word, paint) = match it.severity {
        Severity::Critical => ("critical", Colour::Red),
        Severity::Warning => ("warning", Colour::Yellow),
        Severity::Note => ("note", Colour::Dim),
    };
    let title = format!("[{:>2}] {word}: {}", it.number, view::plain::plain(&it.what));
    println!("{}", if colour::wanted() { colour::paint(paint, &title) } else { title });
    println!("     {}", it.why);
    println!("     -> {}", it.command);
}

fn as_json(it: &Finding) -> Value {
    let severity = match it.severity {
        Severity::Critical => "critical",
        Severity::Warning => "warning",
        Severity::Note => "note",
    };
    json!({ "number": it.number, "severity": severity, "what": it.what, "why": it.why, "command": it.command })
}
