//! What needs an administrator, each with the change that fixes it: problems, risks, and leftovers of earlier work.

use serde::Serialize;
use view::checkup::{self, Advice, Fix, Topic};
use view::health::Finding;
use view::why::{Cause, FenceTrouble, NodeTrouble, Remedy, Risk};

use super::{constraints, section};
use crate::actions::{Owner, Wish};
use crate::picture::Scene;

pub const CANNOT_FAIL_OVER: &str = "Cannot fail over";
pub const NOT_VERIFIED: &str = "Failover is not verified";

#[derive(Debug, Default, Serialize)]
pub struct Attention {
    pub text: String,
    pub resources: Vec<String>,
    pub nodes: Vec<String>,
    /// Who made it so, and when in epoch seconds.
    pub author: Option<(String, i64)>,
    pub offer: Option<Offer>,
    /// What to type, where the console has no button for it.
    pub command: Option<String>,
    /// Shown instead of a button or command where forcing the obstacle away can lose data.
    pub explanation: Option<String>,
    /// The fix is to add a fence device.
    pub needs_device: bool,
    pub risk: Risk,
}

/// A button that opens a preview.
#[derive(Debug, Serialize)]
pub struct Offer {
    label: &'static str,
    title: String,
    wish: Wish,
}

impl Attention {
    pub fn new(text: impl Into<String>) -> Attention {
        Attention { text: text.into(), ..Attention::default() }
    }

    pub fn titled(self, title: &str) -> Attention {
        Attention { text: format!("{title}: {}", self.text), ..self }
    }

    pub fn of(cause: &Cause, scene: &Scene) -> Attention {
        let remedy = cause.remedy();
        let explanation = cause.explanation();
        let offer = offer(remedy.clone()).filter(|_| explanation.is_none());
        let needs_device = matches!(
            cause,
            Cause::NoFenceDevice { .. } | Cause::Fencing { trouble: FenceTrouble::Impossible { .. }, .. }
        );
        let is_answered = offer.is_some() || explanation.is_some() || needs_device || remedy == Remedy::Wait;
        Attention {
            nodes: Vec::from_iter(cause.node().map(str::to_owned)),
            risk: cause.risk(),
            author: cause.set_by().and_then(|(id, setting)| author(scene, &id, &setting)),
            command: (!is_answered).then(|| cause.advice()),
            explanation,
            offer,
            needs_device,
            ..Attention::new(match cause {
                Cause::TargetRole { on, role } => {
                    let state =
                        if role.eq_ignore_ascii_case("stopped") { "disabled" } else { "not promoted" };
                    format!("{on} is {state} (target-role={role})")
                }
                _ => scene.mask.text(&cause.sentence()),
            })
        }
    }
}

fn finding(it: &Finding, scene: &Scene) -> Attention {
    let resources = match &it.cause {
        Cause::Unmanaged { on: id, .. } | Cause::Banned { resource: id, .. } if it.resources.is_empty() => {
            vec![id.clone()]
        }
        _ => it.resources.clone(),
    };
    Attention { resources, ..Attention::of(&it.cause, scene) }
}

/// What is wrong now.
pub fn problems(scene: &Scene) -> Vec<Attention> {
    let complaints = scene.health.facts.complaints.iter().map(|it| Attention::new(scene.mask.text(&it.text)));
    // a running operation is shown with its resource
    let waits = scene.health.other_waits().filter(|it| it.kind != "operation").map(|it| Attention {
        resources: it.resources.clone(),
        nodes: it.nodes.clone(),
        explanation: Some(it.advice.clone()),
        ..Attention::new(scene.mask.text(&it.text)).titled("Waiting")
    });
    scene.health.problems.iter().map(|it| finding(it, scene)).chain(waits).chain(complaints).collect()
}

/// What will hurt at the next failure.
pub fn risks(scene: &Scene) -> Vec<Attention> {
    // a finding of a host has no button
    let is_told = |id: &String| {
        scene
            .health
            .problems
            .iter()
            .any(|it| it.resources.contains(id) && !matches!(it.cause, Cause::Host { .. }))
    };
    let mut budgets = std::collections::BTreeMap::<String, Vec<String>>::new();
    for it in super::resource::budgets(scene).into_iter().filter(|it| !is_told(&it.resource)) {
        budgets.entry(it.resource).or_default().push(it.text);
    }
    let failures = budgets.into_iter().map(|(resource, texts)| Attention {
        offer: offer(Remedy::Cleanup { resource: resource.clone(), nodes: Vec::new() }),
        risk: Risk::Interrupts,
        text: match texts.len() {
            ..=2 => format!("{resource}: {}", texts.join("; ")),
            count => format!("{resource} has failed on {count} nodes"),
        },
        resources: vec![resource],
        ..Attention::default()
    });
    failover(scene).chain(fencing(scene)).chain(failures).collect()
}

/// Problems and overrides are listed with their fixes already, and so are nodes whose fencing is untested.
fn failover(scene: &Scene) -> impl Iterator<Item = Attention> {
    let health = &scene.health;
    let is_new =
        |it: &&Finding| health.problems.iter().chain(&health.wished).all(|other| other.cause != it.cause);
    let blocked =
        health.failover_blocked.iter().filter(is_new).map(|it| finding(it, scene).titled(CANNOT_FAIL_OVER));
    let unknown = health.failover_unknown.iter().filter(|it| !matches!(it.cause, Cause::Fencing { .. }));
    let is_among = |it: &Finding, all: &[Finding]| all.iter().any(|other| other.cause == it.cause);
    let unknown = unknown.filter(move |it| !is_among(it, &health.risks));
    let risks = health
        .risks
        .iter()
        .filter(move |it| !is_among(it, &health.failover_blocked))
        .map(|it| finding(it, scene));
    blocked.chain(risks).chain(unknown.map(|it| finding(it, scene).titled(NOT_VERIFIED)))
}

fn fencing(scene: &Scene) -> Vec<Attention> {
    let (mut without, mut with): (Vec<String>, Vec<String>) =
        scene.fencing.keys().cloned().partition(|node| scene.fencing[node].devices.is_empty());
    if !scene.status.options.fencing_enabled {
        let values = change::properties::of_all_sets(&scene.shown).into_iter();
        let values = values.filter(|(name, _)| ["stonith-enabled", "fencing-enabled"].contains(&&**name));
        let wish = Wish::Set {
            of: Owner::Options,
            id: String::new(),
            values: values.map(|(name, _)| (name, "true".to_owned())).collect(),
        };
        let offer =
            (!with.is_empty()).then(|| Offer { label: "Enable", title: "Enable fencing".to_owned(), wish });
        let text = "Fencing is disabled: services may run twice if a node is disconnected";
        return vec![Attention { needs_device: offer.is_none(), offer, ..Attention::new(text) }];
    }
    without.retain(|name| {
        !scene
            .health
            .problems
            .iter()
            .any(|it| matches!(&it.cause, Cause::Fencing { node, .. } if node == name))
    });
    // a watchdog cannot be proven
    let has_device =
        |node: &String| scene.fencing[node].devices.concat() != [cluster_types::fencing::WATCHDOG_DEVICE];
    with.retain(|node| has_device(node) && super::nodes::proof(scene, node).is_none());
    let all = [
        Attention { nodes: without, needs_device: true, ..Attention::new("No device can fence these nodes") },
        Attention { nodes: with, ..Attention::new("Fencing has never been tested") },
    ];
    all.into_iter().filter(|it| !it.nodes.is_empty()).collect()
}

/// What somebody set for a while, and may have forgotten.
pub fn leftovers(scene: &Scene) -> Vec<Attention> {
    let mut all: Vec<Attention> = scene.health.wished.iter().map(|it| finding(it, scene)).collect();
    for resource in scene.shown.resources() {
        for (setting, value) in [("is-managed", false), ("maintenance", true)] {
            let cause =
                Cause::Unmanaged { on: scene.shown.id(resource).to_owned(), setting: setting.to_owned() };
            let is_set = scene.shown.meta(resource, setting).and_then(|it| cib::value::parse_boolean(&it))
                == Some(value);
            if is_set && !scene.health.wished.iter().any(|it| it.cause == cause) {
                all.push(finding(
                    &Finding { cause, resources: vec![scene.shown.id(resource).to_owned()] },
                    scene,
                ));
            }
        }
    }
    if scene.status.maintenance_mode
        && !scene.health.wished.iter().any(|it| it.cause == Cause::ClusterMaintenance)
    {
        all.push(Attention::of(&Cause::ClusterMaintenance, scene));
    }
    let moves = section(&scene.shown, "constraints")
        .filter(|it| it.attr("id").is_some_and(|id| id.starts_with("cli-")));
    all.extend(moves.map(|element| {
        let it = constraints::sentence(element);
        let state = if commands::lifetime::is_over(element) { "Expired" } else { "Move or ban" };
        let state =
            if it.id.starts_with(cib::temporary::PREFIX) { "Move or restart in progress" } else { state };
        let bans_promotion =
            checkup::bans_promotion(&scene.shown, element.id()) && !commands::lifetime::is_over(element);
        Attention {
            author: author(scene, &it.id, ""),
            offer: offer(Remedy::RemoveConstraint { constraint: it.id, ban: None })
                .filter(|_| !bans_promotion),
            explanation: bans_promotion.then(|| checkup::CHECK_REPLICATION.to_owned()),
            risk: if bans_promotion { Risk::DataLoss } else { Risk::Interrupts },
            resources: it.resources,
            ..Attention::new(format!("{state}: {}", it.text))
        }
    }));
    all
}

/// What `systole doctor` says about constraints.
pub fn advice(scene: &Scene) -> Vec<Attention> {
    let about_placement = |topic| matches!(topic, Topic::ApartThoughOrdered | Topic::MovesBack);
    commands::checkup::tried(&scene.configuration, scene.now, about_placement)
        .iter()
        .map(|(it, risk)| advised(it, *risk))
        .collect()
}

fn advised(advice: &Advice, risk: Risk) -> Attention {
    let pair = if let Fix::Colocate(then, first) = &advice.fix {
        Some((then.as_str(), first.as_str()))
    } else {
        None
    };
    let offer = pair.map(|(then, first)| Offer {
        label: "Colocate",
        title: format!("Colocate {then} with {first}"),
        wish: Wish::Write {
            text: format!("colocation {then}-with-{first} inf: {then} {first}"),
            replace: false,
            original: None,
        },
    });
    Attention {
        resources: pair.into_iter().flat_map(|(then, first)| [first, then]).map(str::to_owned).collect(),
        risk,
        command: offer.is_none().then(|| advice.fix.command()),
        offer,
        ..Attention::new(format!("{}: {}", advice.what, advice.topic.why()))
    }
}

fn author(scene: &Scene, id: &str, setting: &str) -> Option<(String, i64)> {
    let is_it = |it: &api::Difference| {
        it.id == id && it.setting.as_deref().is_none_or(|name| cib::maintenance::setting_of(name) == setting)
    };
    let change = scene.changes.iter().rfind(|change| change.differences.iter().any(is_it))?;
    Some((change.user.clone().unwrap_or_else(|| change.program.clone()), change.at))
}

fn offer(remedy: Remedy) -> Option<Offer> {
    let (label, title, wish) = match remedy {
        Remedy::Option { name, value } => (
            "Disable",
            format!("Disable {name}"),
            Wish::Set { of: Owner::Options, id: String::new(), values: vec![(name, value)] },
        ),
        Remedy::Enable { resource, .. } => ("Start", format!("Start {resource}"), Wish::Enable { resource }),
        Remedy::Manage { resource, .. } => {
            ("Manage", format!("Manage {resource}"), Wish::HandsOff { resource, on: false })
        }
        Remedy::Node { node, state: NodeTrouble::Standby } => {
            ("End standby", format!("End standby of {node}"), Wish::Standby { node, on: false })
        }
        Remedy::Node { node, state: NodeTrouble::Maintenance } => {
            ("End maintenance", format!("End maintenance of {node}"), Wish::Maintenance { node, on: false })
        }
        Remedy::Node { node, state: NodeTrouble::StandbyOnFail } => (
            "Clean up",
            format!("Clean up all resources on {node}"),
            Wish::ForgetFailures { resource: None, node: Some(node) },
        ),
        Remedy::Cleanup { resource, .. } => (
            "Clean up",
            format!("Clean up {resource}"),
            Wish::ForgetFailures { resource: Some(resource), node: None },
        ),
        Remedy::RemoveConstraint { constraint: id, .. } => {
            ("Delete constraint", format!("Delete {id}"), Wish::Remove { id })
        }
        Remedy::Allow { resource, node, exclusive: false } => (
            "Allow",
            format!("Allow {resource} on {node}"),
            Wish::Location { id: None, resource, node, score: "0".to_owned() },
        ),
        _ => return None,
    };
    Some(Offer { label, title, wish })
}
