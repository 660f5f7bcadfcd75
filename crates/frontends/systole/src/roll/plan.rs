//! The order of the nodes, the checks before the first step, and the interruptions to expect.

use api::CheckAction;
use change::Configuration;
use commands::roll::{Roll, Visit};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, exit};
use serde_json::{Value, json};
use view::preview::{self, Preview, Trial};

use super::hosts;
use crate::drain::judge::{self, Hosts};
use crate::drain::mark::{self, Mark};
use crate::drain::{alarms, steps};

/// What is expected for one node.
pub struct Expected {
    node: String,
    warnings: Vec<String>,
    /// When it is drained, and when it is put back.
    previews: [Preview; 2],
}

/// The services that only this node provides.
pub fn provided(now: &Snapshot, node: &str) -> Vec<String> {
    let services = now
        .survey
        .services
        .iter()
        .filter(|it| it.serving().count() > 0 && it.serving().all(|it| it.host == node));
    services.map(|it| it.service.id.clone()).collect()
}

/// Nodes go in this order: primaries last, and among equals the one with the terminal.
pub fn load(now: &Snapshot, node: &str) -> (usize, usize, bool) {
    let primaries =
        now.survey.services.iter().flat_map(|it| &it.running).filter(|it| it.promoted && it.host == node);
    (primaries.count(), provided(now, node).len(), node == now.live.node)
}

/// Fills in the nodes, which are all cluster nodes if none is named.
///
/// # Errors
/// Any of them could not be drained or put back now.
pub fn make(
    watch: &mut Watch<'_>,
    roll: &mut Roll,
    named: &[String],
    action: CheckAction,
) -> Result<Vec<Expected>, Problem> {
    let nodes = nodes(&watch.until(|_| Ok(None))?, named)?;
    let order = roll.order();
    if order.changes_hosts() {
        judge::refuse("the hosts are not ready", hosts::obstacles(nodes.iter(), &order))?;
    }
    let (mut now, table) = steps::verify(watch, action)?;
    let hosts = Hosts { table: &table, allow_differences: roll.allow_differences };
    let in_service = nodes.iter().filter(|it| !mark::is_standby(&now.configuration, it));
    judge::refuse(
        "not all nodes are fit",
        in_service.flat_map(|node| judge::fitness(&now, hosts, node)).collect(),
    )?;
    judge::refuse("a roll cannot begin", alarms::ongoing(&table))?;
    let warnings = |node: String| {
        let mut warnings = steps::judge(watch, &now, hosts, &node)?.warnings;
        if order.reboot {
            let note = hosts::pending(&node, host::roll::Job::Check(order.clone()))?;
            warnings.extend(note.map(|it| format!("the roll waits while {}", commands::plain(&it))));
        }
        Ok((warnings, node))
    };
    let mut left: Vec<(Vec<String>, String)> =
        nodes.into_iter().map(warnings).collect::<Result<_, Problem>>()?;
    let mut expected = Vec::new();
    while !left.is_empty() {
        left.sort_by_cached_key(|it| load(&now, &it.1));
        let (warnings, node) = left.remove(0);
        let mark = Mark::new(&now.survey, mark::is_standby(&now.configuration, &node), Vec::new());
        let out = simulate(watch, &mut now.configuration, |it| mark.write(it, &node))?;
        let back = simulate(watch, &mut now.configuration, |it| mark.remove(it, &node))?;
        now = Snapshot::with(now.live, now.configuration);
        roll.nodes.push(Visit { node: node.clone(), ..Visit::default() });
        expected.push(Expected { node, warnings, previews: [out, back] });
    }
    Ok(expected)
}

fn nodes(now: &Snapshot, named: &[String]) -> Result<Vec<String>, Problem> {
    let members = Vec::from_iter(now.live.members.iter().map(|it| it.name.clone()));
    let named: Vec<String> =
        named.iter().map(|it| crate::drain::known_node(&now.configuration, it)).collect::<Result<_, _>>()?;
    if let Some(remote) = named.iter().find(|it| !members.contains(it)) {
        let text = format!(
            "{remote} is no cluster node: use 'systole drain {remote}' and 'systole undrain {remote}'"
        );
        return Err(Problem::new(exit::USAGE, text));
    }
    let drained = mark::drained(&now.configuration)
        .into_iter()
        .map(|it| format!("{it} is drained: run 'systole undrain {it}' first"));
    let alone = (members.len() < 2).then(|| "the cluster has only one node".to_owned());
    let nodes = Vec::from_iter(members.into_iter().filter(|it| named.is_empty() || named.contains(it)));
    let offline = nodes
        .iter()
        .filter(|it| !now.is_online(it))
        .map(|it| format!("{it} is offline: start it, or name the other nodes"));
    judge::refuse("a roll cannot begin", drained.chain(alone).chain(offline).collect())?;
    Ok(nodes)
}

/// Lets a copy of the cluster carry a change out, and continues with the result.
fn simulate(
    watch: &mut Watch<'_>,
    configuration: &mut Configuration,
    change: impl Fn(&mut Configuration) -> Result<(), Problem>,
) -> Result<Preview, Problem> {
    let mut trial: Trial =
        commands::trial::of_cluster(watch.session.client()?, configuration.document.clone())?;
    change(configuration)?;
    trial.replace(configuration.document.clone());
    trial.settle();
    *configuration = Configuration::new(trial.document().clone());
    Ok(trial.finish())
}

/// The services that are interrupted, or stop.
fn felt(preview: &Preview) -> impl Iterator<Item = &preview::Service> {
    let is_felt = |it: &&preview::Service| it.interruption.is_some() || it.live || it.after.is_empty();
    preview.services.iter().filter(|it| !it.is_fence_device && !it.is_replica_helper).filter(is_felt)
}

pub fn text(roll: &Roll, expected: &[Expected]) -> String {
    let steps = [
        Some("drained".to_owned()),
        roll.script.as_ref().map(|it| format!("updated by the script {it}")),
        roll.reboot.then(|| "rebooted".to_owned()),
    ];
    let mut text = format!(
        "Each node in turn is {} and put back:\n",
        Vec::from_iter(steps.into_iter().flatten()).join(", ")
    );
    for (number, it) in (1..).zip(expected) {
        let [out, back] = &it.previews;
        let moves = felt(out).map(|it| preview::service(it, out));
        let returns = felt(back).map(|it| format!("afterwards, {}", preview::service(it, back)));
        let mut lines = Vec::from_iter(moves.chain(returns));
        if lines.is_empty() {
            lines.push("no service is interrupted".to_owned());
        } else {
            lines.extend(out.unknown.iter().map(|text| format!("Unknown: {text}")));
        }
        lines.extend(it.warnings.iter().map(|text| format!("Warning: {text}")));
        text += &format!("  {number}. {}\n", it.node);
        text.extend(lines.iter().map(|line| format!("       {line}\n")));
    }
    text
}

pub fn json(roll: &Roll, expected: &[Expected]) -> Value {
    let node = |it: &Expected| {
        let [drain, undrain] = it.previews.each_ref().map(preview::json);
        json!({ "node": it.node, "warnings": it.warnings, "drain": drain, "undrain": undrain })
    };
    json!({ "script": roll.script, "reboot": roll.reboot, "nodes": Vec::from_iter(expected.iter().map(node)) })
}
