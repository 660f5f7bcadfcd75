//! Why a resource runs where it does, or nowhere: the answer of `systole why`, with buttons instead of commands.

use serde::Serialize;
use view::why::{Contribution, NodeWhy, Readiness, ResourceWhy};

use super::attention::{Attention, CANNOT_FAIL_OVER, NOT_VERIFIED};
use crate::picture::Scene;

/// Of one primitive or instance.
#[derive(Debug, Serialize)]
pub struct Why {
    id: String,
    active_on: Vec<String>,
    obstacles: Vec<Attention>,
    /// Why it cannot fail over, or may not.
    failover: Vec<Attention>,
    remarks: Vec<String>,
    /// The chosen node first, then by score.
    nodes: Vec<Sum>,
    /// What would make it move.
    outlook: String,
}

#[derive(Debug, Serialize)]
struct Sum {
    name: String,
    score: String,
    chosen: bool,
    unavailable: Option<String>,
    /// Amount and cause.
    parts: Vec<[String; 2]>,
    promotion: Vec<[String; 2]>,
}

pub fn why(scene: &Scene, id: &str) -> Vec<Why> {
    let why = view::health::explain(&scene.cib, scene.clock(), id, None, &scene.health.facts);
    why.into_iter().flat_map(|why| why.parts).map(|it| part(it, scene)).collect()
}

fn part(mut it: ResourceWhy, scene: &Scene) -> Why {
    it.nodes.sort_by_key(|node| std::cmp::Reverse((node.chosen, node.score)));
    let obstacles = it.obstacles.iter().filter(|it| !it.is_surplus());
    let title = if matches!(it.failover, Readiness::Blocked(_)) { CANNOT_FAIL_OVER } else { NOT_VERIFIED };
    let failover = it.failover.obstacles().iter().map(|it| Attention::of(&it.cause, scene).titled(title));
    let next = it
        .actions
        .iter()
        .map(|action| format!("Next: {}", [&[action.what.clone()][..], &action.causes].concat().join("; ")));
    Why {
        obstacles: obstacles
            .map(|it| Attention { text: scene.mask.text(&it.sentence()), ..Attention::of(&it.cause, scene) })
            .collect(),
        remarks: it
            .remarks
            .into_iter()
            .chain(next)
            .chain(it.fast_detection)
            .map(|text| scene.mask.text(&text))
            .collect(),
        failover: failover.collect(),
        id: it.id,
        active_on: it.active_on,
        nodes: it.nodes.into_iter().map(sum).collect(),
        outlook: it.outlook,
    }
}

fn sum(node: NodeWhy) -> Sum {
    let parts = |all: Vec<Contribution>| all.into_iter().map(|it| [it.change, it.cause]).collect();
    Sum {
        name: node.name,
        score: node.score.to_string(),
        chosen: node.chosen,
        unavailable: node.unavailable,
        parts: parts(node.contributions),
        promotion: parts(node.promotion),
    }
}
