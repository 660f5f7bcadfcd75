//! `kind=Serialize` and `ordered=true` keep agents from running at the same time.

use cib::config::{Constraint, OrderConstraint, Resource, ResourceKind};
use cib::value::is_true;

use super::operation::Operation;
use super::transition::Transition;
use crate::invariants::copies::{pairs, primitives};

/// `beside`: the operations that are running as `new` begins.
pub(super) fn broken_by(new: &Operation, beside: &[&Operation]) -> Option<String> {
    let rules: [(&str, fn(&Transition, &Operation, &Operation) -> bool); 2] = [
        ("serialized actions overlap", are_serialized),
        ("instances of an ordered clone overlap", are_ordered),
    ];
    rules.iter().find_map(|(problem, applies)| {
        let always = |other: &&&Operation| [new, other].iter().all(|it| applies(&it.transition, new, other));
        beside.iter().find(always).map(|other| format!("{problem}: {new} begins during {other}"))
    })
}

fn top<'a>(transition: &'a Transition, operation: &Operation) -> Option<&'a Resource> {
    let id = transition.top_of(&operation.job.resource);
    transition.cib.configuration.resources.iter().find(|it| *it.id == *id)
}

fn has_flag(resource: &Resource, flag: &str) -> bool {
    pairs(&resource.meta).any(|(name, value)| name == flag && is_true(Some(value)))
}

/// Promotions and demotions are left out: only those of neighbouring instances are ordered.
fn are_ordered(transition: &Transition, one: &Operation, other: &Operation) -> bool {
    let is_ordered = |top: &Resource| matches!(top.kind, ResourceKind::Clone(_)) && has_flag(top, "ordered");
    // each transition renumbers anonymous instances
    let is_same_instance =
        one.transition == other.transition && one.job.meta("clone") == other.job.meta("clone");
    // as in Pacemaker, the order is between the ends of the instances, and a disabled member keeps a group from getting there
    let has_disabled_member = || {
        let all = primitives(&transition.cib.configuration).into_iter();
        let mut members = all.filter(|(_, lineage)| {
            lineage.len() > 2 && lineage.last().is_some_and(|it| *it.id == *one.top())
        });
        members.any(|(_, lineage)| pairs(&lineage[0].meta).any(|it| it == ("target-role", "Stopped")))
    };
    matches!((one.action(), other.action()), ("start", "start") | ("stop", "stop"))
        && one.top() == other.top()
        && !is_same_instance
        && top(transition, one).is_some_and(is_ordered)
        && !(one.action() == "start" && has_disabled_member())
}

/// The lists of resources and actions that an order keeps apart.
fn serialized(order: &OrderConstraint) -> Vec<Vec<(&str, &str)>> {
    let is_serial = |kind: Option<&str>| kind.or(order.kind.as_deref()) == Some("Serialize");
    let sets = order.sets.iter().filter(|set| is_serial(set.kind.as_deref()));
    let mut lists: Vec<Vec<_>> = sets
        .map(|set| set.members.iter().map(|id| (&**id, set.action.as_deref().unwrap_or("start"))).collect())
        .collect();
    if let (Some(first), Some(then), true) = (&order.first, &order.then, is_serial(None)) {
        let action = order.first_action.as_deref().unwrap_or("start");
        lists.push(vec![(first, action), (then, order.then_action.as_deref().unwrap_or(action))]);
    }
    lists
}

fn are_serialized(transition: &Transition, one: &Operation, other: &Operation) -> bool {
    let position = |list: &[(&str, &str)], it: &Operation| {
        let lineage = transition.lineage(&it.job.resource);
        list.iter().position(|(id, action)| *action == it.action() && lineage.iter().any(|own| own == id))
    };
    let orders = transition.cib.configuration.constraints.iter().filter_map(|constraint| match constraint {
        Constraint::Order(order) => Some(order),
        _ => None,
    });
    let has_both =
        |list: Vec<_>| position(&list, one).zip(position(&list, other)).is_some_and(|(a, b)| a != b);
    // interleaved instances are ordered only on their own node
    let is_interleaved = |it: &&Operation| {
        let top = top(transition, it);
        top.is_some_and(|top| matches!(top.kind, ResourceKind::Bundle(_)) || has_flag(top, "interleave"))
    };
    let are_instances = [one, other].iter().all(|it| it.job.meta("clone").is_some());
    orders.flat_map(serialized).any(has_both)
        && !(are_instances && one.job.on_node != other.job.on_node && [one, other].iter().any(is_interleaved))
}
