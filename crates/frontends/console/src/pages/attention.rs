//! What needs an administrator, each with the change that fixes it: problems, risks, and leftovers of earlier work.

use serde::Serialize;
use view::checkup::{self, Topic};
use view::findings::{self, Problem};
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
    /// What follows from it, a sentence each.
    pub details: Vec<String>,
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
        Attention {
            text: scene.mask.text(&cause.sentence()),
            nodes: Vec::from_iter(cause.node().map(str::to_owned)),
            risk: cause.risk(),
            ..Attention::with_remedy(&cause.offered_remedy(scene.health.facts.manager), Some(cause), scene)
        }
    }

    /// The remedy as a button, an explanation or a command.
    fn with_remedy(remedy: &Remedy, cause: Option<&Cause>, scene: &Scene) -> Attention {
        let explanation = if let Remedy::Steps(text) = remedy { Some(scene.mask.text(text)) } else { None };
        let offer = offer(remedy.clone(), scene);
        let needs_device = matches!(
            cause,
            Some(
                Cause::NoFenceDevice { .. } | Cause::Fencing { trouble: FenceTrouble::Impossible { .. }, .. }
            )
        );
        // a saved CIB has no buttons
        let has_button = scene.live.is_some() && (offer.is_some() || needs_device);
        let is_answered = has_button || explanation.is_some() || *remedy == Remedy::Wait;
        Attention {
            author: cause.and_then(Cause::set_by).and_then(|(id, setting)| author(scene, &id, &setting)),
            command: (!is_answered).then(|| remedy.command(scene.health.facts.manager)),
            explanation,
            offer,
            needs_device,
            ..Attention::default()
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
    scene.problems().iter().filter(|it| it.is_active).map(|it| problem(it, scene)).collect()
}

/// What will hurt at the next failure. Overrides and running operations are shown elsewhere.
pub fn risks(scene: &Scene) -> Vec<Attention> {
    let operations = || scene.health.facts.waiting.iter().filter(|it| it.kind == "operation");
    let is_shown = |cause: &Cause| cause.is_requested() || operations().any(|it| it.cause() == *cause);
    let is_risk = |it: &&Problem| !it.is_active && !it.root.cause.as_ref().is_some_and(is_shown);
    scene.problems().iter().filter(is_risk).map(|it| problem(it, scene)).collect()
}

fn problem(it: &Problem, scene: &Scene) -> Attention {
    let mut root = listed(&it.root, scene);
    // a host's finding has no button, but the fail count that it stands for has
    if it.root.cause.as_ref().is_some_and(|it| it.issue().is_some() && !it.is_second_copy()) {
        let failed = scene.fail_counts.iter().find(|count| it.resources.contains(&count.resource));
        root.offer = failed.and_then(|count| offer(Remedy::ReviewFailures(count.resource.clone()), scene));
    }
    let alternatives = it.alternatives.iter().map(|text| format!("; or {text}"));
    let details = it.consequences(&scene.health).into_iter().chain(it.root.caution.clone());
    Attention {
        nodes: root.nodes.into_iter().chain(it.also_on.clone()).collect(),
        resources: Vec::from_iter(it.resources.clone()),
        details: details.map(|text| scene.mask.text(&text)).collect(),
        explanation: root.explanation.map(|text| text + &String::from_iter(alternatives)),
        ..root
    }
}

fn listed(it: &findings::Finding, scene: &Scene) -> Attention {
    let mut found = Attention {
        text: scene.mask.text(&it.what),
        resources: it.resources.clone(),
        nodes: Vec::from_iter(it.node.clone()),
        risk: it.risk,
        ..Attention::with_remedy(&it.remedy, it.cause.as_ref(), scene)
    };
    if it.number == findings::NO_FENCING {
        found.offer = enable_fencing(scene);
        (found.needs_device, found.command) = (found.offer.is_none(), None);
    }
    found
}

/// If it is disabled although there is a device.
fn enable_fencing(scene: &Scene) -> Option<Offer> {
    let values = change::properties::of_all_sets(&scene.shown).into_iter();
    let values = values.filter(|(name, _)| ["stonith-enabled", "fencing-enabled"].contains(&&**name));
    let wish = Wish::Set {
        of: Owner::Options,
        id: String::new(),
        values: values.map(|(name, _)| (name, "true".to_owned())).collect(),
    };
    let is_possible =
        !scene.status.options.fencing_enabled && scene.fencing.values().any(|it| !it.devices.is_empty());
    is_possible.then(|| Offer { label: "Enable", title: "Enable fencing".to_owned(), wish })
}

/// What somebody set for a while, and may have forgotten.
pub fn leftovers(scene: &Scene) -> Vec<Attention> {
    let mut all: Vec<Attention> = scene.health.wished.iter().map(|it| finding(it, scene)).collect();
    for resource in scene.shown.resources() {
        for (setting, value) in [("is-managed", false), ("maintenance", true)] {
            let cause = Cause::Unmanaged {
                on: scene.shown.id(resource).to_owned(),
                setting: setting.to_owned(),
                is_default: false,
            };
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
            offer: offer(Remedy::RemoveConstraint { constraint: it.id, ban: None }, scene)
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
    let all = findings::advice(&scene.configuration, scene.now, about_placement);
    all.iter().map(|it| Attention { text: format!("{}: {}", it.what, it.why), ..listed(it, scene) }).collect()
}

fn author(scene: &Scene, id: &str, setting: &str) -> Option<(String, i64)> {
    let is_it = |it: &api::Difference| {
        it.id == id && it.setting.as_deref().is_none_or(|name| cib::maintenance::setting_of(name) == setting)
    };
    let change = scene.changes.iter().rfind(|change| change.differences.iter().any(is_it))?;
    Some((change.user.clone().unwrap_or_else(|| change.program.clone()), change.at))
}

fn offer(remedy: Remedy, scene: &Scene) -> Option<Offer> {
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
        Remedy::Node { node, state: NodeTrouble::Standby }
            if commands::drain::mark::Mark::of(&scene.shown, &node).is_some() =>
        {
            ("Undrain", format!("Undrain {node}"), Wish::Drain { node, on: false })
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
        Remedy::Cleanup { resource, .. } | Remedy::ReviewFailures(resource) => (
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
        Remedy::Colocate(then, first) => (
            "Colocate",
            format!("Colocate {then} with {first}"),
            Wish::Write {
                text: format!("colocation {then}-with-{first} inf: {then} {first}"),
                replace: false,
                original: None,
            },
        ),
        _ => return None,
    };
    Some(Offer { label, title, wish })
}
