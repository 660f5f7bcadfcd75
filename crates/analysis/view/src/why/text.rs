//! The answer as text.

use std::collections::{BTreeMap, BTreeSet};

use cib::value::Role;

use super::{Contribution, Manager, Obstacle, Readiness, ResourceWhy, Shortfall, Why};

/// What a line is, for a terminal's colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    Title,
    Plain,
    Good,
    Notable,
    Bad,
    Command,
    Detail,
}

type Lines = Vec<(Style, String)>;

/// `started on node1`, or that it is active nowhere.
pub(super) fn state_text(role: Role, nodes: &[String]) -> String {
    match nodes {
        [] => "stopped".to_owned(),
        nodes => format!("{} on {}", role.name().to_lowercase(), nodes.join(", ")),
    }
}

/// The answer as text.
pub fn text(why: &Why) -> String {
    lines(why).into_iter().map(|(_, line)| line + "\n").collect()
}

/// The same line by line.
pub fn lines(why: &Why) -> Lines {
    let mut said = Vec::new();
    let mut instances = BTreeMap::<&str, Vec<&ResourceWhy>>::new();
    why.parts.iter().for_each(|it| instances.entry(&it.name).or_default().push(it));
    instances.retain(|_, all| {
        all.len() > 1 && all.iter().all(|it| is_plain(it)) && all.iter().any(|it| it.shortfall.is_none())
    });
    let mut out = Vec::new();
    for it in &why.parts {
        match instances.get(&*it.name) {
            Some(all) if std::ptr::eq(all[0], it) => out.extend(healthy_clone(all, why.manager)),
            Some(_) => {}
            None => out.extend(part(it, why.manager, &mut said)),
        }
    }
    out
}

/// An instance without a role, about which there is nothing to say but where it runs. A spare one runs nowhere.
fn is_plain(it: &ResourceWhy) -> bool {
    let is_spare = it.active_on.is_empty() && it.obstacles.iter().any(Obstacle::is_surplus);
    let stays =
        it.next_role == Role::Started && it.active_on == it.planned_on.as_slice() && it.actions.is_empty();
    is_spare
        || stays
            && it.shortfall.is_none()
            && it.obstacles.is_empty()
            && !it.is_failed
            && it.in_progress.is_none()
}

fn healthy_clone(all: &[&ResourceWhy], manager: Manager) -> Lines {
    let nodes = Vec::from_iter(BTreeSet::from_iter(all.iter().flat_map(|it| it.active_on.clone())));
    let title =
        format!("{}: {}, and that is where it should be", all[0].name, state_text(Role::Started, &nodes));
    let notes =
        BTreeSet::from_iter(all.iter().flat_map(|it| it.whereabouts.iter().chain(&it.fast_detection)));
    let remarks = BTreeSet::from_iter(all.iter().flat_map(|it| &it.remarks));
    let mut out = vec![(Style::Title, title)];
    out.extend(notes.into_iter().map(|it| (Style::Plain, format!("  {it}"))));
    out.extend(remarks.into_iter().map(|it| (Style::Notable, format!("  ! {it}"))));
    all.iter().for_each(|it| failover(&it.failover, manager, &mut out));
    out
}

/// `said` are the obstacles of the parts before: instances of a clone mostly share them.
fn part<'w>(part: &'w ResourceWhy, manager: Manager, said: &mut Vec<&'w [Obstacle]>) -> Lines {
    let mut out = vec![(Style::Title, format!("{}: {}", part.name, verdict(part)))];
    out.extend(
        part.whereabouts.iter().chain(&part.fast_detection).map(|line| (Style::Plain, format!("  {line}"))),
    );
    if part.obstacles.is_empty() || !said.contains(&part.obstacles.as_slice()) {
        said.push(&part.obstacles);
        obstacles(part, manager, &mut out);
    } else {
        out.push((Style::Notable, "  ! for the same reason".to_owned()));
    }
    elsewhere(part, manager, &mut out);
    for remark in &part.remarks {
        out.push((Style::Notable, format!("  ! {remark}")));
    }
    failover(&part.failover, manager, &mut out);
    actions(part, &mut out);
    nodes(part, &mut out);
    if !part.outlook.is_empty() {
        out.push((Style::Plain, format!("  {}", part.outlook)));
    }
    out
}

/// Where it is, and what will become of it.
fn verdict(part: &ResourceWhy) -> String {
    let now = match &part.in_progress {
        Some(task) => format!("{task} in progress on {}", part.active_on.join(", ")),
        None if part.is_failed => format!("failed or lost on {}", part.active_on.join(", ")),
        // the history shows an instance that was never demoted as started
        None if (part.role, part.next_role) == (Role::Started, Role::Unpromoted) => {
            state_text(part.next_role, &part.active_on)
        }
        None => state_text(part.role, &part.active_on),
    };
    let then = state_text(part.next_role, part.planned_on.as_slice());
    match part.shortfall {
        Some(Shortfall::Blocked) => format!("{now}, and blocked"),
        Some(Shortfall::Stopped) if part.active_on.is_empty() => format!("{now}, and will not be started"),
        Some(Shortfall::Stopped) => format!("{now}, and has to stop"),
        Some(Shortfall::Unpromoted) => format!("{now}, and its clone has too few promoted instances"),
        Some(Shortfall::Waiting) => format!("{now}, and waits to be {then}"),
        None if !part.obstacles.is_empty() => format!("{now}, and not managed"),
        None if now == then => format!("{now}, and that is where it should be"),
        None => format!("{now}, and should be {then}"),
    }
}

/// What is in the way, each with what to do, and what comes of it.
fn obstacles(part: &ResourceWhy, manager: Manager, out: &mut Lines) {
    for it in &part.obstacles {
        obstacle(it, "", manager, out);
    }
    let Some(prospect) = &part.prospect else { return };
    for it in &prospect.more {
        obstacle(it, "then: ", manager, out);
    }
    if let Some(node) = &prospect.planned_on {
        let state = state_text(prospect.role, std::slice::from_ref(node));
        out.push((Style::Good, format!("  after that it would be {state}")));
    }
}

/// How many other nodes are explained one by one.
const MOST_NODES: usize = 4;

fn elsewhere(part: &ResourceWhy, manager: Manager, out: &mut Lines) {
    for other in part.elsewhere.iter().take(MOST_NODES) {
        for it in &other.obstacles {
            obstacle(it, &format!("or on {}: ", other.node), manager, out);
        }
    }
    let more = part.elsewhere.len().saturating_sub(MOST_NODES);
    if more > 0 {
        out.push((Style::Notable, format!("  ! {more} more nodes are no better")));
    }
}

fn obstacle(it: &Obstacle, before: &str, manager: Manager, out: &mut Lines) {
    out.push((Style::Notable, format!("  ! {before}{}", it.sentence())));
    out.push((Style::Command, format!("    -> {}", it.cause.labelled_advice(manager))));
}

fn failover(readiness: &Readiness, manager: Manager, out: &mut Lines) {
    match readiness {
        Readiness::NotApplicable | Readiness::Bound(_) => {}
        Readiness::Ready => out.push((Style::Good, "  it can fail over".to_owned())),
        Readiness::Unknown(all) => {
            all.iter().for_each(|it| obstacle(it, "failover is not verified: ", manager, out))
        }
        Readiness::Blocked(all) => {
            all.iter().for_each(|it| obstacle(it, "it cannot fail over: ", manager, out))
        }
    }
}

fn actions(part: &ResourceWhy, out: &mut Lines) {
    if !part.actions.is_empty() {
        out.push((
            Style::Plain,
            format!("  role: {}: {}", part.next_role.name().to_lowercase(), part.role_cause),
        ));
    }
    for action in &part.actions {
        out.push((Style::Notable, format!("  next: {}", action.what)));
        for cause in &action.causes {
            out.push((Style::Detail, format!("      because {cause}")));
        }
        for first in &action.waits_for {
            out.push((Style::Detail, format!("      after {first}")));
        }
    }
}

fn nodes(part: &ResourceWhy, out: &mut Lines) {
    for node in &part.nodes {
        let (mark, style) = match node.chosen {
            true => ('>', Style::Good),
            false if node.score.is_minus_infinite() => (' ', Style::Bad),
            false => (' ', Style::Plain),
        };
        let state = node.unavailable.as_ref().map(|state| format!("  ({state})")).unwrap_or_default();
        out.push((style, format!("  {mark} {}: {}{state}", node.name, node.score)));
        let line = |it: &Contribution| (Style::Detail, format!("      {:>9}  {}", it.change, it.cause));
        out.extend(node.contributions.iter().map(line));
        if !node.promotion.is_empty() {
            out.push((Style::Detail, "      for its promotion there:".to_owned()));
            out.extend(node.promotion.iter().map(line));
        }
    }
}
