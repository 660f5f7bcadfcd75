//! The answer as text.

use cib::value::Role;

use super::{Contribution, Obstacle, ResourceWhy, Shortfall, Why};

/// `started on node1`, or that it is active nowhere.
pub(super) fn state_text(role: Role, nodes: &[String]) -> String {
    match nodes {
        [] => "stopped".to_owned(),
        nodes => format!("{} on {}", role.name().to_lowercase(), nodes.join(", ")),
    }
}

/// The answer as text.
pub fn text(why: &Why) -> String {
    let mut said = Vec::new();
    why.parts.iter().map(|it| part(it, &mut said)).collect()
}

/// `said` are the obstacles of the parts before: instances of a clone mostly share them.
fn part<'w>(part: &'w ResourceWhy, said: &mut Vec<&'w [Obstacle]>) -> String {
    let mut out = format!("{}: {}\n", part.name, verdict(part));
    out.extend(part.whereabouts.iter().map(|line| format!("  {line}\n")));
    if part.obstacles.is_empty() || !said.contains(&part.obstacles.as_slice()) {
        said.push(&part.obstacles);
        obstacles(part, &mut out);
    } else {
        out.push_str("  ! for the same reason\n");
    }
    elsewhere(part, &mut out);
    for remark in &part.remarks {
        out.push_str(&format!("  ! {remark}\n"));
    }
    actions(part, &mut out);
    nodes(part, &mut out);
    if !part.outlook.is_empty() {
        out.push_str(&format!("  {}\n", part.outlook));
    }
    out
}

/// Where it is, and what will become of it.
fn verdict(part: &ResourceWhy) -> String {
    let now = state_text(part.role, &part.active_on);
    let then = state_text(part.next_role, part.planned_on.as_slice());
    match part.shortfall {
        Some(Shortfall::Blocked) => format!("{now}, and blocked"),
        Some(Shortfall::Stopped) if part.active_on.is_empty() => format!("{now}, and will not be started"),
        Some(Shortfall::Stopped) => format!("{now}, and cannot run on"),
        Some(Shortfall::Unpromoted) => format!("{now}, and its clone has too few promoted ones"),
        Some(Shortfall::Waiting) => format!("{now}, and waits to be {then}"),
        None if !part.obstacles.is_empty() => format!("{now}, and left alone"),
        None if now == then => format!("{now}, and that is where it should be"),
        None => format!("{now}, and should be {then}"),
    }
}

/// What is in the way, each with what to do, and what comes of it.
fn obstacles(part: &ResourceWhy, out: &mut String) {
    for it in &part.obstacles {
        obstacle(it, "", out);
    }
    let Some(prospect) = &part.prospect else { return };
    for it in &prospect.more {
        obstacle(it, "then: ", out);
    }
    if let Some(node) = &prospect.planned_on {
        let state = state_text(prospect.role, std::slice::from_ref(node));
        out.push_str(&format!("  after that it would be {state}\n"));
    }
}

/// How many other nodes are explained one by one.
const MOST_NODES: usize = 4;

fn elsewhere(part: &ResourceWhy, out: &mut String) {
    for other in part.elsewhere.iter().take(MOST_NODES) {
        for it in &other.obstacles {
            obstacle(it, &format!("or on {}: ", other.node), out);
        }
    }
    let more = part.elsewhere.len().saturating_sub(MOST_NODES);
    if more > 0 {
        out.push_str(&format!("  ! {more} more nodes are no better\n"));
    }
}

fn obstacle(it: &Obstacle, before: &str, out: &mut String) {
    out.push_str(&format!("  ! {before}{}\n", it.sentence()));
    out.push_str(&format!("    -> {}\n", it.cause.advice()));
}

fn actions(part: &ResourceWhy, out: &mut String) {
    if !part.actions.is_empty() {
        out.push_str(&format!("  role: {}: {}\n", part.next_role.name().to_lowercase(), part.role_cause));
    }
    for action in &part.actions {
        out.push_str(&format!("  next: {}\n", action.what));
        for cause in &action.causes {
            out.push_str(&format!("      because {cause}\n"));
        }
        for first in &action.waits_for {
            out.push_str(&format!("      after {first}\n"));
        }
    }
}

fn nodes(part: &ResourceWhy, out: &mut String) {
    for node in &part.nodes {
        let mark = if node.chosen { '>' } else { ' ' };
        let state = node.unavailable.as_ref().map(|state| format!("  ({state})")).unwrap_or_default();
        out.push_str(&format!("  {mark} {}: {}{state}\n", node.name, node.score));
        let line = |it: &Contribution| format!("      {:>9}  {}\n", it.change, it.cause);
        out.extend(node.contributions.iter().map(line));
        if !node.promotion.is_empty() {
            out.push_str("      for its promotion there:\n");
            out.extend(node.promotion.iter().map(line));
        }
    }
}
