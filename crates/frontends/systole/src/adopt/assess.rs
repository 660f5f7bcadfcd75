//! `systole adopt --assess`: what would behave differently if this Pacemaker cluster ran on Systole. It changes nothing.

use std::collections::BTreeSet;
use std::process::ExitCode;

use change::Configuration;
use commands::{clock, files};

use super::{Manager, end_maintenance, installed, judged, output, plans, surroundings};

const INCOMPLETE: u8 = 2;

/// The differences that a check found, or why it could not run.
pub(super) type Checked = Result<Vec<String>, String>;

pub(super) fn run() -> ExitCode {
    ExitCode::from(assess().unwrap_or_else(|error| {
        eprintln!("systole adopt: {error}\nRun this as root on a node where Pacemaker is running.");
        INCOMPLETE
    }))
}

fn assess() -> Result<u8, String> {
    if output("crm_simulate", &["--help"])?.contains("--cluster-plan") {
        return Err("crm_simulate on this host is Systole's, so there is nothing to compare with".to_owned());
    }
    let cib = output("cibadmin", &["--query"])?;
    let mut configuration = Configuration::new(files::parse(cib.clone()).map_err(|it| it.message)?);
    end_maintenance(&mut configuration);
    let seen = judged(Manager::Pacemaker, BTreeSet::new(), cib)?;
    let outages = seen.obstacles.iter().map(|it| format!("services must stop: {it}"));
    let changeover = seen.troubles.iter().cloned().chain(outages).chain(until_reboot(&configuration));
    let codes = [
        print("Plans (now, and after a failure or standby of each node)", plans::compare(&configuration)),
        print("Configuration", Ok(settings(&configuration))),
        print("Settings of this host", surroundings::settings()),
        print("Programs on this host", surroundings::programs()),
        print("Installed programs", installed::programs()),
        print("Agents and their files", Ok(surroundings::agents(&configuration))),
        print("Changeover", Ok(changeover.collect())),
    ];
    println!(
        "\nNothing was changed. Not checked: other hosts, unpackaged programs in other places than\n\
         /usr/local and /opt that are not running, and monitoring that reads Pacemaker's log or process names\n\
         (docs/pacemaker/third-party.md). Check scripts that split the output of 'crm_attribute --query' at single\n\
         spaces: as in Pacemaker 3, one space follows the scope, not two.\n\
         docs/pacemaker/differences.md lists what differs in every cluster."
    );
    Ok(codes.into_iter().max().unwrap_or(0))
}

/// Prints a section, and gives its exit code.
fn print(title: &str, checked: Checked) -> u8 {
    let (verdict, lines, code) = match checked {
        Ok(lines) if lines.is_empty() => ("no difference found".to_owned(), lines, 0),
        Ok(lines) => (format!("{} to review", lines.len()), lines, 1),
        Err(why) => ("unknown".to_owned(), vec![why], INCOMPLETE),
    };
    println!("{title}: {verdict}");
    lines.iter().for_each(|line| println!("  * {}", commands::plain(line)));
    code
}

fn settings(configuration: &Configuration) -> Vec<String> {
    let document = &configuration.document;
    let errors = change::findings::findings(document, clock::now()).into_iter().filter(|it| it.is_error);
    let whole = document.element(document.root()).child("configuration");
    let different = whole
        .into_iter()
        .flat_map(xml::Element::descendants)
        .filter_map(|it| Some(format!("'{}': {}", it.attr("id")?, difference(it)?)));
    errors.map(|it| it.text).chain(change::unsupported::settings(document)).chain(different).collect()
}

/// The entries of docs/pacemaker/differences.md that depend on a setting.
fn difference(element: xml::Element<'_>) -> Option<&'static str> {
    let get = |name| element.attr(name).unwrap_or_default();
    let is_off = || !cib::value::is_true(element.attr("value"));
    Some(match (element.name(), get("name"), get("value")) {
        ("nvpair", "no-quorum-policy", "freeze") => {
            "without quorum, resources move to fewer nodes (docs/pacemaker/differences.md)"
        }
        ("nvpair", "multiple-active", "stop_only") => {
            "the resource stays stopped until a cleanup; Pacemaker starts it again"
        }
        ("nvpair", "collocated", _) if is_off() => "in a clone, the members of the group stay together",
        ("nvpair", "provides", "unfencing") => {
            "unfencing fails if the device lists a node and no node can use it"
        }
        ("rule", ..) if !get("score-attribute").is_empty() => {
            "a node without the score-attribute may run the resource; Pacemaker 2.1.5 bans it"
        }
        ("primitive", ..) if get("provider") == "pacemaker" => match get("type") {
            "o2cb" | "pingd" | "SystemHealth" => "Systole does not include this agent",
            "ClusterMon" => "restart it after the changeover, since Pacemaker's crm_mon cannot connect",
            "attribute" => {
                "its attribute is lost in the changeover, which Pacemaker's agent reports as a failure"
            }
            _ => return None,
        },
        ("alert", ..) if get("path").starts_with("/usr/share/pacemaker/") => {
            "its agent may be removed with Pacemaker: use a copy"
        }
        _ => return None,
    })
}

/// Transient attributes that no agent sets again.
fn until_reboot(configuration: &Configuration) -> Vec<String> {
    let status = configuration.document.element(configuration.document.root()).child("status");
    let mut found = Vec::new();
    for node in status.into_iter().flat_map(xml::Element::children) {
        let pairs = node.descendants().filter(|it| cib::value::is_true(it.attr("value")));
        for name in
            pairs.filter_map(|it| it.attr("name")).filter(|it| ["standby", "maintenance"].contains(it))
        {
            found.push(format!(
                "the transient {name} of {} would end: make it permanent",
                node.attr("uname").unwrap_or_default()
            ));
        }
    }
    found
}
