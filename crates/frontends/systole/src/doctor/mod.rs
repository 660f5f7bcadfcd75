//! `systole doctor`: all that is wrong or will hurt, each with why it matters and what mends it.

mod catalog;
mod fencing;
mod guards;
mod services;
mod shutdown;

use std::process::ExitCode;

use change::{Configuration, findings};
use commands::colour::{self, Colour};
use commands::source::{NO_STATUS, Source};
use commands::{Problem, clock};
use serde_json::{Value, json};
use view::checkup::Advice;
use view::why::Risk;

use crate::format::{Format, Saved};
use crate::maintenance;
pub use catalog::FINDINGS;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole doctor                 all findings, the most severe first\n  systole doctor --except 34     skip a finding by its number\n  systole doctor -x sosreport.tar.xz\n  systole doctor --json | jq '.[].command'\n\nExits with 0 if nothing is wrong, 1 for warnings, 2 if a service is down or in danger, 3 if the cluster is unreachable,\nas monitoring systems expect of a check."
)]
pub struct Arguments {
    /// Skip findings with this number (may be repeated)
    #[arg(long, value_name = "NUMBER")]
    except: Vec<u32>,
    #[command(flatten)]
    saved: Saved,
    #[command(flatten)]
    format: Format,
}

/// How bad a finding is. The numbers are exit codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    Note = 0,
    Warning = 1,
    Critical = 2,
}

impl Severity {
    pub fn name(self) -> &'static str {
        match self {
            Severity::Critical => "critical",
            Severity::Warning => "warning",
            Severity::Note => "note",
        }
    }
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
    risk: Risk,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    let mut found = match arguments.saved.open().and_then(examine) {
        Ok(found) => found,
        Err(problem) => {
            eprintln!("systole doctor: {problem}");
            return ExitCode::from(UNKNOWN);
        }
    };
    for Finding { number, severity, .. } in &found {
        debug_assert!(
            FINDINGS.iter().any(|it| it.0 == *number && it.1.contains(severity)),
            "add {number} to catalog.rs"
        );
    }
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
        (0, 0) => "No problems found.".to_owned(),
        (critical, 1) => format!("{critical} critical, 1 warning"),
        (critical, warnings) => format!("{critical} critical, {warnings} warnings"),
    }
}

fn examine(mut source: Source) -> Result<Vec<Finding>, Problem> {
    let configuration = source.configuration();
    let live =
        source.session().and_then(|it| it.client().ok()).map(|it| it.status_with_checks()).transpose()?;
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let mut facts = source.facts(&configuration, &cib, live.as_ref());
    if live.is_some() {
        fencing::check_host_lists(&cib, &mut facts);
    }
    let health = view::health::assess(&cib, source.now, &facts);
    let mut found = if source.has_status { services::findings(&health, &cib) } else { Vec::new() };
    if !source.has_status {
        eprintln!("Note: {NO_STATUS}. Only its configuration is checked.");
    }
    let of_fencing = fencing::findings(&configuration, &cib, &health, live.as_ref());
    found.extend(of_fencing.into_iter().filter(|it| it.number != fencing::UNTESTED || source.knows_tests()));
    found.extend(live.iter().flat_map(mixed_versions));
    found.extend(live.iter().flat_map(|status| timing_findings(status, &cib)));
    let whole = maintenance::of_cluster(&configuration);
    found.extend(whole.iter().chain(&maintenance::present(&configuration)).map(in_maintenance));
    found.extend(commands::checkup::tried(&configuration, source.now, |_| true).into_iter().map(advised));
    found.extend(live.as_ref().and_then(|_| sbd_finding()));
    found.extend(live.iter().filter(|it| it.quorum.is_some()).filter_map(|_| shutdown::finding()));
    found.extend(mistakes(&configuration));
    found.extend(guards::offer(&configuration).filter(|_| !source.is_pacemaker));
    for it in found.iter_mut().filter(|_| source.is_pacemaker) {
        let subject =
            it.command.strip_prefix("systole maintenance off ").map(|it| it.trim_end_matches(" --dry-run"));
        let of_node = subject
            .filter(|it| configuration.has_node(it.trim_matches('\'')))
            .map(|it| format!("pcs node unmaintenance {it}"));
        it.command = of_node.unwrap_or_else(|| commands::pacemaker::reword(&it.command));
        it.why = commands::pacemaker::reword(&it.why);
    }
    Ok(found)
}

fn advised((it, risk): (Advice, Risk)) -> Finding {
    let severity = match it.topic {
        topic if topic.is_grave() => Severity::Critical,
        topic if topic.is_note() => Severity::Note,
        _ => Severity::Warning,
    };
    Finding {
        number: it.topic.number(),
        severity,
        what: it.what,
        why: it.topic.why().to_owned(),
        command: it.fix.command(),
        risk,
    }
}

fn in_maintenance(it: &change::maintenance::Rest) -> Finding {
    Finding {
        number: 3,
        severity: Severity::Note,
        what: format!("in maintenance: {}", maintenance::line(it)),
        why: "the cluster neither monitors nor recovers it".to_owned(),
        command: match it.of.as_str() {
            maintenance::CLUSTER => "pcs property set maintenance-mode=false --dry-run".to_owned(),
            name => format!("systole maintenance off {name} --dry-run", name = api::shell_word(name)),
        },
        risk: Risk::Safe,
    }
}

fn mixed_versions(status: &api::Status) -> Option<Finding> {
    let mut versions: Vec<&String> = status.members.iter().filter_map(|it| it.feature_set.as_ref()).collect();
    versions.sort();
    versions.dedup();
    (versions.len() > 1).then(|| Finding {
        number: 14,
        severity: Severity::Warning,
        what: format!("the nodes have different versions: feature sets {versions:?}"),
        why: "the cluster uses only the features of the oldest one, and a restarted old node may be refused"
            .to_owned(),
        command: "upgrade the older nodes (docs/install/upgrade.md)".to_owned(),
        risk: Risk::Interrupts,
    })
}

fn sbd_finding() -> Option<Finding> {
    let corosync = host::Places::system().read_corosync_conf().ok();
    platform::watchdog::DiskLossRisk::of_host(corosync.as_ref()).map(|risk| Finding {
        number: 60,
        severity: Severity::Warning,
        what: "an outage of the only sbd disk would reset this host".to_owned(),
        why: risk.reason(),
        command: risk.remedy(),
        risk: Risk::Interrupts,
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
        risk: Risk::Interrupts,
    };
    crate::failover::proposals(failover, status.members.len(), fences_early)
        .into_iter()
        .map(finding)
        .collect()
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
        why: "the cluster ignores invalid configuration".to_owned(),
        command: "crm_verify -LVV".to_owned(),
        risk: Risk::Safe,
    };
    errors.chain(typos).chain(commands::conflicts::warnings(None, configuration)).map(finding).collect()
}

fn print(it: &Finding) {
    let word = it.severity.name();
    let paint = match it.severity {
        Severity::Critical => Colour::Red,
        Severity::Warning => Colour::Yellow,
        Severity::Note => Colour::Dim,
    };
    let title = format!("[{:>2}] {word}: {}", it.number, view::plain::plain(&it.what));
    println!("{}", if colour::wanted() { colour::paint(paint, &title) } else { title });
    println!("     {}", it.why);
    println!("     -> {}", it.risk.label(&it.command));
}

fn as_json(it: &Finding) -> Value {
    let severity = it.severity.name();
    json!({
        "number": it.number, "severity": severity, "what": it.what, "why": it.why, "command": it.command, "risk": it.risk
    })
}
