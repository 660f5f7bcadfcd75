//! `systole doctor`: all that is wrong or will hurt, each with why it matters and what mends it.

mod host_lists;
mod shutdown;

use std::process::ExitCode;

use commands::colour::{self, Colour};
use commands::source::{NO_STATUS, Source};
use commands::{Problem, plain};
use serde_json::{Value, json};
use view::findings::{self, Cluster, Finding, Local, Severity};
use view::why::Manager;

use crate::format::{Format, Saved};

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

/// Ends with this if nobody could be asked.
const UNKNOWN: u8 = 3;

pub fn run(arguments: &Arguments) -> ExitCode {
    let (mut found, manager) = match arguments.saved.open().and_then(examine) {
        Ok(found) => found,
        Err(problem) => {
            eprintln!("systole doctor: {problem}");
            return ExitCode::from(UNKNOWN);
        }
    };
    found.retain(|finding| !arguments.except.contains(&finding.number));
    if arguments.format.is_json() {
        println!("{:#}", Value::from(found.iter().map(|it| as_json(it, manager)).collect::<Vec<Value>>()));
    } else {
        found.iter().for_each(|it| print(it, manager));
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

fn examine(mut source: Source) -> Result<(Vec<Finding>, Manager), Problem> {
    let configuration = source.configuration();
    let live =
        source.session().and_then(|it| it.client().ok()).map(|it| it.status_with_checks()).transpose()?;
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let mut facts = source.facts(&configuration, &cib, live.as_ref());
    if live.is_some() {
        host_lists::check(&cib, &mut facts);
    }
    let health = view::health::assess(&cib, source.now, &facts);
    if !source.has_status {
        eprintln!("Note: {NO_STATUS}. Only its configuration is checked.");
    }
    let local = Local {
        corosync: source.corosync.as_ref().map(|it| it.conf.clone()),
        zone: commands::clock::LOCAL,
        disk_loss: live.as_ref().and_then(|_| disk_loss()),
        shutdown_delay: live.as_ref().filter(|it| it.quorum.is_some()).and_then(|_| shutdown::delay()),
        conflicts: commands::conflicts::warnings(None, &configuration),
    };
    let cluster = Cluster {
        configuration: &configuration,
        cib: &cib,
        health: &health,
        now: source.now,
        has_status: source.has_status,
    };
    Ok((findings::all(cluster, live.as_ref(), &local), facts.manager))
}

fn disk_loss() -> Option<(String, String)> {
    let corosync = host::Places::system().read_corosync_conf().ok();
    platform::watchdog::DiskLossRisk::of_host(corosync.as_ref()).map(|risk| (risk.reason(), risk.remedy()))
}

fn print(it: &Finding, manager: Manager) {
    let word = it.severity.name();
    let paint = match it.severity {
        Severity::Critical => Colour::Red,
        Severity::Warning => Colour::Yellow,
        Severity::Note => Colour::Dim,
    };
    let title = format!("[{:>2}] {word}: {}", it.number, plain(&it.title()));
    println!("{}", if colour::wanted() { colour::paint(paint, &title) } else { title });
    println!("     {}", plain(&it.reason()));
    println!("     -> {}", plain(&it.risk.label(&it.remedy.command(manager))));
}

fn as_json(it: &Finding, manager: Manager) -> Value {
    let severity = it.severity.name();
    json!({
        "number": it.number, "severity": severity, "what": it.title(), "why": it.reason(),
        "command": it.remedy.command(manager), "risk": it.risk
    })
}
