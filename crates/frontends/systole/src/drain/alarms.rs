//! Second copies, fencings and failures: what a drain reports, and what stops a roll.

use std::collections::BTreeSet;

use change::Configuration;
use commands::{Problem, Session, clock};
use view::health::effects::{Effects, OnRoll};
use view::health::hosts::Table;

pub struct Alarm {
    /// The same on each node and at each look, so that no clocks are compared.
    pub key: String,
    pub node: String,
    pub text: String,
}

fn alarm(identity: &str, node: &str, text: String) -> Alarm {
    let key = cib::digest::md5(&format!("{identity} {node}"))[..8].to_owned();
    Alarm { key, node: node.to_owned(), text: commands::plain(&text).into_owned() }
}

/// All that the cluster remembers.
fn all(session: &mut Session) -> Result<Vec<Alarm>, Problem> {
    let live = session.client()?.status_with_checks()?;
    let now = commands::watch::Snapshot::with(live, Configuration::new(session.cib()?));
    let mut found = Vec::new();
    for host in now.live.checks.iter().flat_map(|it| &it.hosts) {
        let copies = host
            .resources
            .iter()
            .flat_map(|it| &it.issues)
            .filter(|it| Effects::of(it).roll == OnRoll::StopsIfNew);
        found.extend(copies.map(|it| alarm(&it.text, &host.node, it.text.clone())));
    }
    for it in now.live.fencing.iter().filter(|it| it.action != "on" && !it.merged) {
        let (node, time) = (&it.target, clock::time_of_day(it.at_ms.unsigned_abs()));
        let what = match &*it.state {
            "done" => format!("{node} was fenced"),
            "failed" => format!("the fencing of {node} failed"),
            _ => format!("the fencing of {node} began"),
        };
        let cause = it.cause.clone().unwrap_or_else(|| format!("requested by {}", it.client));
        found.push(alarm(&it.id, node, format!("{what} at {time} ({cause})")));
    }
    for it in now.survey.fail_counts.iter().filter(|it| it.count > 0) {
        let id = cib::base_name(&it.resource);
        if let Some(at) = it.last_failure.filter(|_| now.survey.services.iter().any(|it| it.service.id == id))
        {
            let text =
                format!("{id} failed on {} at {}", it.node, clock::time_of_day(at.unsigned_abs() * 1000));
            found.push(alarm(&format!("{id} {at}"), &it.node, text));
        }
    }
    Ok(found)
}

/// The keys of the present alarms.
pub fn keys(session: &mut Session) -> Result<BTreeSet<String>, Problem> {
    Ok(all(session)?.into_iter().map(|it| it.key).collect())
}

/// Those with other keys.
pub fn since(session: &mut Session, seen: &BTreeSet<String>) -> Result<Vec<Alarm>, Problem> {
    Ok(all(session)?.into_iter().filter(|it| !seen.contains(&it.key)).collect())
}

/// The copies that run outside the cluster now, and the service checks that fail.
pub fn ongoing(table: &Table) -> Vec<String> {
    let cells = table.services.iter().flat_map(|row| &row.nodes);
    let issues = cells.flat_map(|(node, cell)| cell.issues.iter().map(move |it| (node, it)));
    let serious = issues.filter(|(_, it)| Effects::of(it).roll == OnRoll::Stops);
    serious.map(|(node, it)| commands::plain(&format!("on {node}, {}", it.text)).into_owned()).collect()
}
