//! What a change or a failure does to services, sorted by how much their users notice.

use std::collections::{BTreeMap, BTreeSet};

use cib::value::Role;
use serde::Serialize;
use view::preview::{Moment, Preview, Service, Task, duration, upper_bound};

use crate::picture::Picture;

#[derive(Clone, Debug, Serialize)]
pub struct Effects {
    pub services: Vec<Effect>,
    /// Running resources to which nothing happens.
    pub untouched: usize,
    pub fenced: Vec<String>,
    /// Nodes that are fenced if a stop fails there.
    pub at_risk: BTreeSet<String>,
    /// `stop web on node1`, in an order in which they can be done.
    pub steps: Vec<String>,
    /// The cluster would not come to rest.
    pub endless: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct Effect {
    pub resource: String,
    pub kind: Kind,
    /// `moves from node1 to node2`.
    pub text: String,
    /// How long it is interrupted, or why it stays down.
    pub detail: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    Down,
    Interrupted,
    Starts,
    /// Nobody who uses it notices.
    Unnoticed,
    /// It happens without the change as well.
    Anyway,
}

impl Effects {
    pub fn of(preview: &Preview, picture: &Picture) -> Effects {
        let reason = |id: &str| {
            let own = preview.down.iter().filter(|it| cib::base_name(&it.id) == id);
            let causes: BTreeSet<String> = own.flat_map(|it| &it.obstacles).map(|it| it.short()).collect();
            (!causes.is_empty()).then(|| picture.mask.text(&Vec::from_iter(causes).join("; ")))
        };
        let effect = |it: &Service| Effect {
            resource: it.resource.clone(),
            kind: kind(it),
            text: text(it, preview),
            detail: if kind(it) == Kind::Interrupted {
                it.interruption.map(time)
            } else {
                reason(&it.resource)
            },
        };
        let mut services: Vec<Effect> = preview.services.iter().map(effect).collect();
        for short in &preview.down {
            let id = cib::base_name(&short.id);
            if !services.iter().any(|it| it.resource == id) {
                let text =
                    if preview.degraded.contains(&short.id) { "will be degraded" } else { "will be down" }
                        .to_owned();
                let kind = if preview.degraded.contains(&short.id) { Kind::Unnoticed } else { Kind::Down };
                services.push(Effect { resource: id.to_owned(), kind, text, detail: reason(id) });
            }
        }
        services.sort_by_key(|it| it.kind);
        let running = picture.status.nodes.iter().flat_map(|node| &node.running);
        let mut untouched: BTreeSet<&str> = running.map(|id| cib::base_name(id)).collect();
        untouched.retain(|id| !services.iter().any(|it| it.resource == *id));
        let stops = preview
            .steps
            .iter()
            .filter(|step| step.task == Task::Stop && picture.status.options.fencing_enabled);
        let step =
            |it: &view::preview::Step| super::graph::label(it.task.name(), it.resource.as_deref(), &it.node);
        Effects {
            untouched: untouched.len(),
            services,
            fenced: preview.fenced.iter().map(|it| it.node.clone()).collect(),
            at_risk: stops.map(|step| step.node.clone()).collect(),
            steps: preview.steps.iter().map(step).collect(),
            endless: preview.endless,
        }
    }
}

/// Instances of a clone that stay as they are go unmentioned.
fn text(it: &Service, preview: &Preview) -> String {
    let gone =
        Vec::from_iter(it.before.keys().filter(|node| !it.after.contains_key(*node)).map(String::as_str));
    let [was, is] = [&it.before, &it.after].map(promoted);
    if !was.is_empty() && !is.is_empty() && was != is {
        format!("is promoted on {} instead of {}", is.join(", "), was.join(", "))
    } else if !gone.is_empty()
        && it.before.len() == it.after.len() + gone.len()
        && (was == is || it.after.is_empty())
    {
        format!("stops on {}", gone.join(", "))
    } else {
        view::preview::change(it, preview)[it.resource.len()..].trim_start().to_owned()
    }
}

fn promoted(roles: &BTreeMap<String, Role>) -> Vec<&str> {
    roles.iter().filter(|(_, role)| **role == Role::Promoted).map(|(node, _)| node.as_str()).collect()
}

fn kind(it: &Service) -> Kind {
    let [was_promoted, is_promoted] = [&it.before, &it.after].map(|roles| !promoted(roles).is_empty());
    match it {
        _ if it.anyway => Kind::Anyway,
        _ if it.is_replica_helper && it.after.is_empty() => Kind::Unnoticed,
        _ if it.after.is_empty() || was_promoted && !is_promoted => Kind::Down,
        _ if it.before.is_empty() => Kind::Starts,
        _ if it.interruption.is_some() && !it.live && !it.is_fence_device => Kind::Interrupted,
        _ => Kind::Unnoticed,
    }
}

fn time(it: Moment) -> String {
    match (duration(it.measured), upper_bound(it.at_most)) {
        (_, None) if it.measured == 0 => "a time that has not been measured yet".to_owned(),
        (_, Some(at_most)) if it.measured == 0 => format!("at most {at_most}"),
        (measured, None) => format!("about {measured}"),
        (measured, Some(at_most)) => format!("about {measured}, at most {at_most}"),
    }
}
