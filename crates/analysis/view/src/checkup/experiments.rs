//! Advice that the scheduler confirms in an experiment: a node leaves and returns, or a resource is banned from its node.

use std::collections::{BTreeMap, BTreeSet};

use change::Configuration;
use cib::Cib;
use cib::config::{Constraint, OrderConstraint};
use cib::iso8601::Clock;
use cib::value::{Score, ScoreText};
use scheduler::model::{Location, Model, NodeId, PlanOptions, ResourceId};
use scheduler::state::resource_by_id;

use super::placement::places;
use super::{Advice, Remedy, Topic};
use crate::preview::Trial;
use crate::simulation::Injections;
use crate::why::run::leaves;

const STICKINESS: &str = "resource-stickiness";

/// The stickiness that is recommended as a default.
const USUAL_STICKINESS: i32 = 100;

/// Of each kind. Each takes two more transitions.
const MAX_EXPERIMENTS: usize = 16;

/// The hosts of a resource after the next transition; of a promotable one, those where it is promoted.
fn hosts(model: &Model, id: &str) -> BTreeSet<String> {
    let all = resource_by_id(model, id).map(|it| places(model, it, model.resources[it].promotable));
    all.into_iter().flatten().map(|it| model.nodes[it].name.to_string()).collect()
}

fn planned(cib: &Cib, now: Clock) -> Model<'_> {
    scheduler::plan(cib, now, PlanOptions::default()).model
}

/// The sum of the location constraints for each outermost resource and node. Moves and bans have a finding of their own.
fn preferences(model: &Model) -> BTreeMap<(ResourceId, NodeId), Score> {
    let is_lasting = |it: &&Location| it.source.is_some() && change::moves::Way::of(&it.id).is_none();
    let mut sums = BTreeMap::new();
    for it in model.locations.values().filter(is_lasting) {
        for (node, score) in &it.nodes {
            *sums.entry((model.root_of(it.resource), *node)).or_insert(Score::ZERO) += *score;
        }
    }
    sums
}

/// Whoever has set a stickiness has decided whether the resource moves back, and a live migration interrupts nothing.
/// `model` is scheduled.
pub(super) fn moves_back(configuration: &Configuration, model: &Model, now: Clock) -> Vec<Advice> {
    let has_stickiness = BTreeSet::from_iter(
        model.resources.iter().filter(|it| it.1.meta.get(STICKINESS).is_some()).map(|it| model.root_of(it.0)),
    );
    let mut wishes = BTreeMap::<NodeId, Vec<(ResourceId, Score)>>::new();
    let preferences = preferences(model);
    for (&(id, node), &score) in &preferences {
        if score > Score::ZERO && !has_stickiness.contains(&id) && !model.resources[id].is_fence_device {
            wishes.entry(node).or_default().push((id, score));
        }
    }
    let mut scores = BTreeMap::<&str, i32>::new();
    for (node, wishes) in wishes.into_iter().take(MAX_EXPERIMENTS) {
        let node = &model.nodes[node];
        let up = Vec::from_iter((!node.online && !node.is_pacemaker_remote()).then(|| node.name.to_string()));
        let mut trial = Trial::new(configuration.document.clone(), now);
        if !up.is_empty() && trial.inject(&Injections { up, ..Injections::default() }).is_err() {
            continue;
        }
        trial.set_transient(&node.name, "standby", Some("on"));
        trial.settle();
        let without = Cib::from_document(trial.document()).0;
        let mut trial = Trial::new(trial.document().clone(), now);
        trial.set_transient(&node.name, "standby", None);
        trial.settle();
        let with = Cib::from_document(trial.document()).0;
        let [without, with] = [&without, &with].map(|it| planned(it, now));
        let migrated = trial.migrated();
        for (resource, score) in wishes {
            let id = &*model.resources[resource].configured_id;
            let (away, back) = (hosts(&without, id), hosts(&with, id));
            // between equal preferences, something else has moved it, such as a promotion score that an agent would change
            let mut left =
                model.nodes.iter().filter(|it| away.contains(&*it.1.name) && !back.contains(&*it.1.name));
            let is_live = || {
                leaves(model, resource)
                    .iter()
                    .all(|it| migrated.contains(&*model.resources[*it].configured_id))
            };
            if back.contains(&*node.name)
                && !is_live()
                && left.any(|it| preferences.get(&(resource, it.0)).is_none_or(|it| *it < score))
            {
                scores.entry(id).and_modify(|it| *it = score.value().max(*it)).or_insert(score.value());
            }
        }
    }
    let advice = |id: &str, fix| {
        Advice::new(Topic::MovesBack, format!("{id} prefers a node and has no resource-stickiness"), fix)
            .of(id)
    };
    if scores.values().all(|it| *it < USUAL_STICKINESS) {
        let fix = Remedy::ResourceDefault(STICKINESS, USUAL_STICKINESS.to_string());
        return Vec::from_iter(scores.keys().next().map(|id| advice(id, fix)));
    }
    let stickiness = |score: i32| Score::new(i64::from(score.max(USUAL_STICKINESS - 1)) + 1).to_string();
    scores
        .into_iter()
        .map(|(id, it)| advice(id, Remedy::Meta(id.to_owned(), STICKINESS, stickiness(it))))
        .collect()
}

/// The outermost resources of an order that makes one need the other.
fn mandatory(model: &Model, order: &OrderConstraint) -> Option<[ResourceId; 2]> {
    let is_mandatory = match &order.kind {
        Some(kind) => kind.eq_ignore_ascii_case("mandatory"),
        None => order.score != Some(ScoreText::Number(Score::ZERO)),
    };
    let [first, then] =
        [&order.first, &order.then].map(|id| Some(model.root_of(resource_by_id(model, id.as_deref()?)?)));
    Some([first?, then?]).filter(|[first, then]| is_mandatory && first != then)
}

/// `model` is scheduled.
pub(super) fn apart_though_ordered(model: &Model, now: Clock) -> Vec<Advice> {
    let orders = BTreeSet::from_iter(model.cib.configuration.constraints.iter().filter_map(|it| match it {
        Constraint::Order(order) => mandatory(model, order),
        _ => None,
    }));
    // any colocation of the two says what is meant
    let colocated = BTreeSet::from_iter(model.colocations.values().flat_map(|it| {
        let [one, other] = [it.dependent, it.primary].map(|it| model.root_of(it));
        [[one, other], [other, one]]
    }));
    let (preferences, mut experiments, mut found) = (preferences(model), 0..MAX_EXPERIMENTS, Vec::new());
    for pair in orders.difference(&colocated) {
        let [first, then] = pair.map(|it| &model.resources[it]);
        let ids = [&*first.configured_id, &*then.configured_id];
        let is_apart = |model: &Model| {
            let [first, then] = ids.map(|id| hosts(model, id));
            !first.is_empty() && !then.is_subset(&first)
        };
        let is_single =
            pair.iter().all(|it| model.resources[*it].is_primitive() || model.resources[*it].is_group());
        // an instance on a node without a replica never starts
        let is_interleaved =
            first.is_bundle() && cib::value::is_true(then.meta.get("interleave").map(|it| &**it));
        let can_part = match pair.map(|it| places(model, it, false).first().copied()) {
            _ if !is_single => {
                is_interleaved && then.children.iter().any(|it| places(model, *it, false).is_empty())
            }
            [Some(one), Some(other)] if one != other => {
                let score = |id, node| preferences.get(&(id, node)).copied().unwrap_or(Score::ZERO);
                // each is where its constraints want it
                !(score(pair[0], one) > score(pair[0], other) && score(pair[1], other) > score(pair[1], one))
            }
            [Some(node), Some(_)] if experiments.next().is_some() => ids.iter().any(|id| {
                let mut cib = model.cib.clone();
                Remedy::Avoid { resource: (*id).to_owned(), node: model.nodes[node].name.to_string() }
                    .apply(&mut cib);
                is_apart(&planned(&cib, now))
            }),
            _ => false,
        };
        let [first, then] = ids;
        found.extend(can_part.then(|| {
            let what = format!("{then} starts after {first}, but is not colocated with it");
            Advice::new(Topic::ApartThoughOrdered, what, Remedy::Colocate(then.to_owned(), first.to_owned()))
                .of(then)
        }));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const ORDER: &str = "<rsc_order id='o' first='db' then='web'/>";

    /// Of `db`, `web`, `vip` and these resources, on two nodes that are online.
    fn topics(resources: &str, constraints: &str) -> Vec<Topic> {
        let plain =
            ["db", "web", "vip"].map(|id| format!("<primitive id='{id}' class='lsb' type='x'/>")).concat();
        let [nodes, states] =
            ["node", "node_state in_ccm='true' crmd='online' join='member' expected='member'"]
                .map(|tag| format!("<{tag} id='1' uname='a'/><{tag} id='2' uname='b'/>"));
        let text = format!(
            "<cib validate-with='pacemaker-4.0' admin_epoch='0' epoch='1' num_updates='0' have-quorum='1' dc-uuid='1'>\
             <configuration><crm_config><cluster_property_set id='s'><nvpair id='f' \
             name='stonith-enabled' value='false'/></cluster_property_set></crm_config><nodes>{nodes}</nodes>\
             <resources>{plain}{resources}</resources><constraints>{constraints}</constraints></configuration>\
             <status>{states}</status></cib>"
        );
        let configuration = Configuration::new(xml::Document::parse(&text).expect("well-formed"));
        let (cib, now) = (
            Cib::from_document(&configuration.document).0,
            cib::iso8601::DateTime::from_timestamp(1_700_000_000, 0).into(),
        );
        let model = planned(&cib, now);
        let all =
            moves_back(&configuration, &model, now).into_iter().chain(apart_though_ordered(&model, now));
        all.map(|it| it.topic).collect()
    }

    fn prefers(id: &str, node: &str, score: &str) -> String {
        format!("<rsc_location id='{id}-{node}' rsc='{id}' node='{node}' score='{score}'/>")
    }

    #[test]
    fn an_order_is_no_colocation() {
        let with = |id, other| {
            format!("<rsc_colocation id='{id}-with' rsc='{id}' with-rsc='{other}' score='INFINITY'/>")
        };
        assert_eq!(topics("", ORDER), [Topic::ApartThoughOrdered]);
        for rest in [with("web", "db"), with("web", "vip") + &with("db", "vip")] {
            assert_eq!(topics("", &format!("{ORDER}{rest}")), [], "{rest}");
        }
        assert_eq!(topics("", &ORDER.replace("/>", " kind='Serialize'/>")), []);
        let apart = prefers("db", "a", "100") + &prefers("web", "b", "100");
        assert!(!topics("", &format!("{ORDER}{apart}")).contains(&Topic::ApartThoughOrdered));
    }

    #[test]
    fn an_interleaved_clone_needs_a_colocation_with_the_bundle_before_it() {
        for (interleave, expected) in [("true", true), ("false", false)] {
            let resources = format!(
                "<bundle id='box'><podman image='box'/></bundle><clone id='all'><meta_attributes id='m'><nvpair id='i' \
                 name='interleave' value='{interleave}'/></meta_attributes><primitive id='x' class='lsb' type='x'/></clone>"
            );
            let all = topics(&resources, "<rsc_order id='o' first='box' then='all'/>");
            assert_eq!(all.contains(&Topic::ApartThoughOrdered), expected, "{all:?}");
        }
    }

    #[test]
    fn only_a_preference_that_moves_a_resource_back_is_told() {
        assert_eq!(topics("", &prefers("vip", "a", "50")), [Topic::MovesBack]);
        assert_eq!(topics("", &(prefers("vip", "a", "50") + &prefers("vip", "b", "50"))), []);
        let anchor = "<primitive id='x' class='lsb' type='x'><meta_attributes id='m'>\
                      <nvpair id='k' name='resource-stickiness' value='0'/></meta_attributes></primitive>";
        let follows = "<rsc_colocation id='c' rsc='vip' with-rsc='x' score='INFINITY'/>".to_owned();
        let constraints =
            [follows, prefers("x", "a", "9"), prefers("vip", "a", "50"), prefers("vip", "b", "50")];
        assert_eq!(topics(anchor, &constraints.concat()), []);
    }
}
