//! Wishes tried on a copy of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use base64::prelude::{BASE64_STANDARD, Engine};
use change::Configuration;
use cib::mask::Mask;
use commands::Problem;
use commands::trial::Copy;
use serde::Serialize;
use serde_json::Value;
use view::preview::{Task, Trial};
use view::simulation::Injections;

use super::{Wish, command, configure, edit, moves, obstacle, operate, refusal};
use crate::cluster::Cluster;
use crate::pages::effects::Effects;
use crate::pages::{graph, versions};
use crate::picture::Scene;
use crate::secrets;

/// Changes in one change set.
const MAX_WISHES: usize = 100;

/// The content of the dialog.
#[derive(Debug, Serialize)]
pub struct Preview {
    /// Digest of the wishes, the configuration's version and the announced steps. A change must bring it.
    pub promise: String,
    pub effects: Effects,
    /// What happens when a standby or a ban ends.
    pub later: Option<Effects>,
    pub graph: Vec<graph::Action>,
    pub notes: Vec<String>,
    pub differences: Vec<String>,
    /// Lines of XML that go and come.
    pub xml: Vec<String>,
    pub commands: Vec<String>,
    /// The wishes may contain a secret, so the browser must not store them.
    pub has_secret: bool,
    /// Why it cannot be carried out.
    pub obstacle: Option<&'static str>,
    /// The newest change of the configuration, to say what made an earlier preview wrong.
    pub last_change: Option<versions::Version>,
}

/// # Errors
/// One of the wishes is refused; then none would be carried out.
pub fn preview(cluster: &Cluster, scene: &Scene, wishes: &[Wish]) -> Result<Preview, Problem> {
    let (mut copy, mut notes) = begin(cluster, scene, wishes)?;
    if let [Wish::Drain { node, on }] = wishes {
        notes.extend(super::drain::review(scene, trial(scene), node, *on).map_err(|it| masked(scene, it))?);
    }
    let graph = graph::of(copy.trial.document(), scene.clock());
    moves::rehearse(wishes, &mut copy, scene.clock()).map_err(|it| masked(scene, it))?;
    if moves::restarted(wishes).next().is_some() {
        copy.trial.settle();
    }
    let later = later(cluster, scene, wishes, &mut copy.trial);

    let documents = [&scene.configuration.document, copy.trial.document()];
    let mut mask = cluster.mask(&documents);
    let [before, after] = documents.map(|document| secrets::masked(document, &mut mask));
    let outcome = copy.trial.finish();
    check_outcome(scene, wishes, &outcome)?;
    let commands = command::commands(wishes, &before, &after, &mask);
    notes.extend(outcome.warnings.iter().map(|text| format!("Warning: {text}.")));
    notes.extend(outcome.unknown.iter().map(|text| format!("Unknown: {text}.")));
    Ok(Preview {
        promise: promise(wishes, &outcome),
        effects: Effects::of(&outcome, scene),
        later,
        graph,
        notes: notes.iter().map(|note| mask.text(note)).collect(),
        differences: outcome.differences.iter().map(|it| versions::difference(it, &mask)).collect(),
        xml: changed_lines(&before, &after),
        has_secret: commands.iter().any(|it| it.contains(api::MASKED))
            || has_secret(&serde_json::json!(wishes), &mask),
        commands,
        obstacle: obstacle(scene, wishes).filter(|_| scene.live.is_some()),
        last_change: scene.changes.last().map(|change| versions::version(change, &mask)),
    })
}

/// The CIB once the cluster has carried these wishes out.
pub fn settled(cluster: &Cluster, scene: &Scene, wishes: &[Wish]) -> Result<xml::Document, Problem> {
    let (mut copy, _) = begin(cluster, scene, wishes)?;
    moves::rehearse(wishes, &mut copy, scene.clock()).map_err(|it| masked(scene, it))?;
    copy.trial.settle();
    Ok(copy.trial.document().clone())
}

/// A copy that has accepted the wishes, and the notes about them.
fn begin(cluster: &Cluster, scene: &Scene, wishes: &[Wish]) -> Result<(Copy, Vec<String>), Problem> {
    check(cluster, scene, wishes)?;
    let mut copy = Copy { origins: commands::authors::origins(&scene.changes), ..Copy::new(trial(scene)) };
    let mut notes = configure(cluster, scene, wishes, &mut copy)
        .map_err(|it| masked(scene, blame(cluster, scene, wishes, it)))?;
    operate(scene, wishes, &mut copy)?;
    notes.extend(lose(scene, wishes, &mut copy.trial)?);
    Ok((copy, notes))
}

fn masked(scene: &Scene, problem: Problem) -> Problem {
    Problem::new(problem.code, scene.mask.text(&problem.message))
}

fn has_secret(value: &Value, mask: &Mask) -> bool {
    match value {
        Value::String(text) => mask.is_secret(text) || mask.text(text) != *text,
        Value::Array(all) => all.iter().any(|it| has_secret(it, mask)),
        Value::Object(all) => all.values().any(|it| has_secret(it, mask)),
        _ => false,
    }
}

/// Whether a primitive or instance is this resource, or a part of it.
fn is_part(scene: &Scene, resource: &str, part: &str) -> bool {
    let shown = &scene.shown;
    shown.resource(resource).is_some_and(|it| {
        let is_implicit = shown.name(it) == "bundle" && shown.resource(part).is_none();
        shown.primitives(it).into_iter().any(|it| shown.id(it) == cib::base_name(part))
            || is_implicit && part.starts_with(&format!("{resource}-"))
    })
}

fn is_active(scene: &Scene, resource: &str) -> bool {
    let primitives = view::status::monitor::primitives(&scene.status).into_iter();
    primitives.filter(|it| it.common.active).any(|it| is_part(scene, resource, &it.common.id))
}

fn check_outcome(scene: &Scene, wishes: &[Wish], outcome: &view::preview::Preview) -> Result<(), Problem> {
    if let ([Wish::SetRunning { node, on: false }], true) = (wishes, outcome.loses_quorum) {
        return Err(refusal(format!("Stopping {node} would cause a loss of quorum.")));
    }
    let stopped =
        || outcome.steps.iter().filter(|it| it.task == Task::Stop).filter_map(|it| it.resource.as_ref());
    match moves::restarted(wishes).find(|id| !stopped().any(|part| is_part(scene, id, part))) {
        Some(id) => Err(refusal(format!("{id} cannot be restarted: it is stopped, unmanaged or blocked."))),
        None => Ok(()),
    }
}

/// What happens if a node is lost now.
///
/// # Errors
/// There is no such node, or nothing would be recovered because it cannot be fenced.
pub fn loss(scene: &Scene, node: &str) -> Result<Effects, Problem> {
    let mut known = crate::lock(&scene.losses);
    if !known.contains_key(node) {
        check_node(scene, node)?;
        let mut trial = trial(scene);
        lose(scene, &[Wish::Lose { node: node.to_owned() }], &mut trial)?;
        known.insert(node.to_owned(), Effects::of(&trial.finish(), scene));
    }
    Ok(known[node].clone())
}

fn trial(scene: &Scene) -> Trial {
    let mut trial = Trial::new(scene.configuration.document.clone(), scene.clock());
    scene.live.iter().for_each(|status| commands::trial::inform(&mut trial, status));
    commands::trial::measure(&mut trial, scene.events.iter().map(|it| &**it));
    trial
}

fn check(cluster: &Cluster, scene: &Scene, wishes: &[Wish]) -> Result<(), Problem> {
    if wishes.len() > MAX_WISHES {
        return Err(refusal(format!("A change set holds at most {MAX_WISHES} changes.")));
    }
    let is_distrusted = |node: &str| !scene.devices.distrusted(node).is_empty();
    wishes.iter().try_for_each(|wish| match wish {
        Wish::Fence { .. } | Wish::TestFencing { .. } | Wish::ConfirmFenced { .. } if wishes.len() > 1 => {
            Err(refusal("Fencing cannot be part of a change set."))
        }
        Wish::Fence { node, .. } if !has_fencing(scene, node) && is_distrusted(node) => Err(refusal(
            format!("The fence devices of {node} reported a false success. Repair and test them first."),
        )),
        Wish::Fence { node, .. } | Wish::TestFencing { node }
            if !has_fencing(scene, node) && !is_distrusted(node) =>
        {
            Err(refusal(format!("No device can fence {node}. Add a fence device first.")))
        }
        Wish::Drain { .. } if wishes.len() > 1 => Err(refusal("A drain cannot be part of a change set.")),
        Wish::SetRunning { .. } if wishes.len() > 1 => {
            Err(refusal("Starting or stopping a node cannot be part of a change set."))
        }
        // the cluster would start it under the new name without waiting for the stop of the old one
        Wish::Rename { resource, .. } if is_active(scene, resource) => {
            Err(refusal(format!("{resource} is running. Stop it, and rename it once it has stopped.")))
        }
        Wish::TestFencing { node } | Wish::SetRunning { node, .. }
            if scene.live.is_some() && cluster.way().client_apart_from(node).is_none() =>
        {
            Err(refusal(format!(
                "This console runs on {node} and would not see the result. Use another node's console."
            )))
        }
        Wish::Move { node, .. }
        | Wish::KeepOff { node, .. }
        | Wish::Fence { node, .. }
        | Wish::TestFencing { node }
        | Wish::ConfirmFenced { node }
        | Wish::Lose { node }
        | Wish::Drain { node, .. }
        | Wish::SetRunning { node, .. }
        | Wish::Fail { node, .. } => check_node(scene, node),
        _ => Ok(()),
    })
}

fn check_node(scene: &Scene, node: &str) -> Result<(), Problem> {
    let is_known = scene.status.nodes.iter().any(|known| known.name == node);
    is_known.then_some(()).ok_or_else(|| Problem::new(105, format!("There is no node '{node}'.")))
}

fn has_fencing(scene: &Scene, node: &str) -> bool {
    scene.fencing.get(node).is_none_or(|ways| !ways.devices.is_empty())
}

/// Names the first change of a change set with which it is refused.
fn blame(cluster: &Cluster, scene: &Scene, wishes: &[Wish], problem: Problem) -> Problem {
    if wishes.len() == 1 {
        return problem;
    }
    let refused =
        |count: usize| configure(cluster, scene, &wishes[..count], &mut Copy::new(trial(scene))).err();
    let number = Vec::from_iter(1..wishes.len()).partition_point(|count| refused(*count).is_none()) + 1;
    let problem = refused(number).unwrap_or(problem);
    Problem::new(
        problem.code,
        format!("Change {number} of {} is refused, so none is applied: {problem}", wishes.len()),
    )
}

/// Takes away the nodes that are lost.
fn lose(scene: &Scene, wishes: &[Wish], trial: &mut Trial) -> Result<Vec<String>, Problem> {
    let (mut injections, mut notes) = (Injections::default(), Vec::new());
    for wish in wishes {
        let Wish::Lose { node } = wish else { continue };
        trial.add_unknown("how soon the loss is detected; times count from then");
        if !scene.status.options.fencing_enabled {
            notes.push(format!(
                "Fencing is disabled: if {node} is only disconnected, its services may run twice."
            ));
            injections.down.push(node.clone());
        } else if has_fencing(scene, node) {
            injections.fail.push(node.clone());
        } else {
            return Err(refusal(format!(
                "{node} cannot be fenced: its services stay down until you confirm that it is off."
            )));
        }
    }
    trial.inject(&injections).map_err(refusal)?;
    Ok(notes)
}

fn later(cluster: &Cluster, scene: &Scene, wishes: &[Wish], trial: &mut Trial) -> Option<Effects> {
    let end = match wishes {
        [Wish::Standby { node, on: true } | Wish::Drain { node, on: true }] => {
            Wish::Standby { node: node.clone(), on: false }
        }
        [ban @ Wish::KeepOff { .. }] => Wish::Remove { id: moves::constraint(ban)?.id() },
        _ => return None,
    };
    trial.settle();
    let mut ended = Configuration::new(trial.document().clone());
    edit::edit(&mut ended, &end, cluster).ok()?;
    let mut next = Trial::new(trial.document().clone(), scene.clock());
    next.replace(ended.document);
    Some(Effects::of(&next.finish(), scene))
}

/// What the cluster would do anyway is left out, so that a busy cluster can be changed.
fn promise(wishes: &[Wish], outcome: &view::preview::Preview) -> String {
    let caused: BTreeSet<&String> =
        outcome.services.iter().filter(|it| !it.anyway).map(|it| &it.resource).collect();
    let steps =
        outcome.steps.iter().filter(|step| step.resource.as_ref().is_none_or(|id| caused.contains(id)));
    let steps: BTreeSet<_> = steps.map(|step| (step.task, &step.resource, &step.node)).collect();
    let text = serde_json::json!([wishes, outcome.version, steps]).to_string();
    BASE64_STANDARD.encode(ring::digest::digest(&ring::digest::SHA256, text.as_bytes()))
}

fn changed_lines(before: &Configuration, after: &Configuration) -> Vec<String> {
    let [before, after] = [before, after].map(|it| it.document.to_pretty());
    let only_in = |sign: char, text: &str, other: &str| {
        let mut unmatched: BTreeMap<&str, i32> = BTreeMap::new();
        other.lines().for_each(|line| *unmatched.entry(line.trim()).or_default() += 1);
        let mut is_new = |line: &str| {
            unmatched.get_mut(line).is_none_or(|count| std::mem::replace(count, *count - 1) <= 0)
        };
        let lines = text.lines().map(str::trim).filter(|line| !line.starts_with("</") && is_new(line));
        lines.map(|line| format!("{sign} {line}")).collect::<Vec<_>>()
    };
    [only_in('-', &before, &after), only_in('+', &after, &before)].concat()
}
