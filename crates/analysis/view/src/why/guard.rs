//! Location constraints that protect data or react to what agents report. Deleting one is never the fix.

use std::collections::BTreeMap;

use cib::config::{Constraint, LocationConstraint};
use cib::rule::{AttributeCondition, Comparison, Condition, Rule};
use cib::value::{Role, Score};
use scheduler::model::{Location, Model, NodeId};
use serde::Serialize;

use super::Cause;

/// What makes a location constraint apply.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Guard {
    /// DRBD's fence-peer handler wrote it: only the nodes or sites in `current` have up-to-date data.
    Drbd { current: Vec<String> },
    /// Its rule reads these node attributes. `reported`: one of them is transient, so an agent maintains it.
    Attributes { values: BTreeMap<String, Option<String>>, reported: bool },
    /// It keeps a replica from running, and was not made by a move or ban: the data there may be stale.
    Replica,
}

/// Attributes that say which node it is, not what state it is in.
const IDENTITY: [&str; 5] = ["#uname", "#id", "#kind", "#cluster-name", "#site-name"];

/// The cause for a location that keeps its resource off the node; `None` if no constraint made it.
pub(super) fn ban(model: &Model, location: &Location, node: NodeId) -> Option<Cause> {
    let constraint = source(model, location)?;
    if let Some(mark) = change::disks::Mark::read(constraint) {
        return Some(crate::health::disks::unfinished(&model.cib.configuration, &mark));
    }
    let is_replica =
        model.resources[model.top_of(location.resource)].promotable && location.role != Role::Promoted;
    let guard = of(model, location, node)
        .or((is_replica && !constraint.id().starts_with("cli-")).then_some(Guard::Replica));
    let (stored, rule) = stored_ids(model.cib, constraint);
    Some(Cause::Banned {
        resource: model.resources[location.resource].configured_id.to_string(),
        node: model.nodes[node].name.to_string(),
        constraint: stored.to_owned(),
        rule: rule.map(str::to_owned),
        promoted: location.role == Role::Promoted,
        guard,
    })
}

/// The id that a constraint has in the stored configuration. If the upgrade in memory has split that constraint into one for each
/// rule (rule 1.2.9), also the id of this rule.
pub(super) fn stored_ids<'c>(cib: &cib::Cib, constraint: &'c Constraint) -> (&'c str, Option<&'c str>) {
    let split = || {
        let Constraint::Location(it) = constraint else { return None };
        let id = it.id.strip_prefix("pcmk__3_10_upgrade-")?.rsplit_once('-')?.0;
        // after an upgrade of the stored configuration, the parts have lines of their own
        let is_part =
            |other: &Constraint| other.line() == it.line && *other.id() != it.id && other.id().contains(id);
        cib.configuration
            .constraints
            .iter()
            .any(is_part)
            .then_some((id, Some(it.rule.as_ref()?.id.as_deref()?)))
    };
    split().unwrap_or((&**constraint.id(), None))
}

/// What makes the rule of a location apply to the node.
pub(super) fn of(model: &Model, location: &Location, node: NodeId) -> Option<Guard> {
    let Constraint::Location(it) = source(model, location)? else { return None };
    drbd(it).or_else(|| attributes(model, it, node))
}

/// The copies that DRBD has marked as out of date. They cannot take over, even if no service is down yet.
pub(crate) fn outdated_copies(model: &Model) -> Vec<Cause> {
    let is_drbd =
        |it: &Location| matches!(source(model, it), Some(Constraint::Location(it)) if drbd(it).is_some());
    let bans = |it: &Location, node| it.nodes.iter().any(|(at, score)| *at == node && *score < Score::ZERO);
    let mut found = Vec::new();
    for location in model.locations.values().filter(|it| is_drbd(it)) {
        let resource = &model.resources[location.resource];
        let has_copy = |node: NodeId| {
            let mut others = resource.locations.iter().map(|id| &model.locations[*id]);
            let excludes =
                |it: &Location| it.nodes.iter().any(|(at, score)| *at == node && score.is_minus_infinite());
            resource.allowed.contains(node)
                && !others.any(|it| it.role != Role::Promoted && !is_drbd(it) && excludes(it))
        };
        let nodes = model.node_order.iter().filter(|node| bans(location, **node) && has_copy(**node));
        found.extend(nodes.filter_map(|node| ban(model, location, *node)));
    }
    found
}

/// Whether a location holds until somebody changes the constraint: it is no move or ban, and reads no attribute or date.
pub(crate) fn is_permanent(model: &Model, location: &Location) -> bool {
    fn is_fixed(rule: &Rule) -> bool {
        rule.conditions.iter().all(|condition| match condition {
            Condition::Rule(inner) => is_fixed(inner),
            Condition::Attribute(it) => IDENTITY.contains(&&*it.attribute),
            _ => false,
        })
    }
    let Some(Constraint::Location(it)) = source(model, location) else { return false };
    !it.id.starts_with("cli-") && drbd(it).is_none() && it.rule.as_deref().is_none_or(is_fixed)
}

fn source<'c>(model: &Model<'c>, location: &Location) -> Option<&'c Constraint> {
    model.cib.configuration.constraints.get(location.source? as usize)
}

/// The handler names its constraint `PREFIX-RESOURCE` and the rule `PREFIX-rule-RESOURCE`; the prefix is an option.
fn drbd(it: &LocationConstraint) -> Option<Guard> {
    let (rule, resource) = (it.rule.as_deref()?, it.rsc.as_deref()?);
    let has_its_ids = || {
        let rule_id = it.id.strip_suffix(resource).map(|prefix| format!("{prefix}rule-{resource}"));
        rule_id.is_some() && rule_id.as_deref() == rule.id.as_deref() && rule.role.is_some()
    };
    let spared = expressions(rule).into_iter().filter(|it| it.comparison == Comparison::NotEqual);
    let current: Vec<String> = spared.filter_map(|it| Some(it.value.as_deref()?.to_owned())).collect();
    (!current.is_empty() && (it.id.starts_with("drbd-fence-") || has_its_ids()))
        .then_some(Guard::Drbd { current })
}

fn attributes(model: &Model, it: &LocationConstraint, node: NodeId) -> Option<Guard> {
    let rule = it.rule.as_deref()?;
    let names = expressions(rule).into_iter().map(|it| &*it.attribute).chain(rule.score_attribute.as_deref());
    let value = |name: &str| {
        let text = model.nodes[node].attributes.get(name)?;
        Some(cib::mask::Mask::default().value(name, text).into_owned())
    };
    let values: BTreeMap<_, _> =
        names.filter(|name| !IDENTITY.contains(name)).map(|name| (name.to_owned(), value(name))).collect();
    let transient = model.cib.status.nodes.iter().flat_map(|it| &it.transient_attributes);
    let reported = transient.flat_map(|set| &set.pairs).any(|pair| values.contains_key(&*pair.name));
    (!values.is_empty()).then_some(Guard::Attributes { values, reported })
}

fn expressions(rule: &Rule) -> Vec<&AttributeCondition> {
    let nested = rule.conditions.iter().map(|condition| match condition {
        Condition::Rule(inner) => expressions(inner),
        Condition::Attribute(it) => vec![it],
        _ => Vec::new(),
    });
    nested.flatten().collect()
}
