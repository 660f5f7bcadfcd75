//! Mistakes around DRBD and cluster file systems.

use std::collections::{BTreeMap, BTreeSet};

use xml::NodeId;

use super::{Advice, Remedy, Topic, constraints, primitives};
use change::Configuration;

pub(super) fn advice(configuration: &Configuration) -> Vec<Advice> {
    let of_type = |kind: &'static str| {
        primitives(configuration).filter(move |it| configuration.agent(*it).kind == kind)
    };
    let top =
        |it: NodeId| std::iter::successors(Some(it), |it| configuration.container(*it)).last().unwrap_or(it);
    let clones = Vec::from_iter(
        of_type("drbd").map(top).filter(|it| ["clone", "master"].contains(&configuration.name(*it))),
    );
    let mut found = Vec::new();
    for clone in &clones {
        let mut sets = configuration.descendants(*clone).into_iter().chain(
            configuration.section("rsc_defaults").into_iter().flat_map(|it| configuration.descendants(it)),
        );
        if !sets.any(|it| {
            configuration.attribute(it, "name") == "notify"
                && cib::value::is_true(Some(configuration.attribute(it, "value")))
        }) {
            let id = configuration.id(*clone);
            let fix = Remedy::Meta(id.to_owned(), "notify", "true".to_owned());
            found.push(
                Advice::new(Topic::DrbdWithoutNotify, format!("the DRBD clone {id} lacks notify=true"), fix)
                    .of(id),
            );
        }
    }
    let after_promotion = after_promotion(configuration, &clones, &|id| configuration.resource(id).map(top));
    let has_dlm = of_type("controld").chain(of_type("dlm")).chain(of_type("o2cb")).next().is_some();
    for it in of_type("Filesystem") {
        let (id, value) =
            (configuration.id(it), |name| configuration.parameter(it, name).unwrap_or_default());
        if value("device").starts_with("/dev/drbd")
            && !clones.is_empty()
            && !after_promotion.contains(&top(it))
        {
            let then = configuration.id(top(it)).to_owned();
            let fix = match clones[..] {
                [clone] => Remedy::AfterPromotion(configuration.id(clone).to_owned(), then),
                _ => {
                    Remedy::Steps(format!("order the start of {then} after the promotion of its DRBD clone"))
                }
            };
            found.push(
                Advice::new(
                    Topic::MountBeforePromotion,
                    format!("{id} is not ordered after the promotion of DRBD"),
                    fix,
                )
                .of(id),
            );
        }
        if value("fstype") == "gfs2" && !value("options").contains("lock_nolock") && !has_dlm {
            let fix = Remedy::Steps(
                "add a clone of ocf:pacemaker:controld before it (docs/guides/gfs2.md)".to_owned(),
            );
            found.push(
                Advice::new(
                    Topic::WithoutDlm,
                    format!("{id} is a GFS2 file system, but no resource runs DLM"),
                    fix,
                )
                .of(id),
            );
        }
    }
    found
}

/// The outermost resources that come after the promotion of one of these clones, directly or not.
fn after_promotion(
    configuration: &Configuration,
    clones: &[NodeId],
    top: &dyn Fn(&str) -> Option<NodeId>,
) -> BTreeSet<NodeId> {
    let mut later: BTreeMap<NodeId, Vec<NodeId>> = BTreeMap::new();
    for order in constraints(configuration, "rsc_order").into_iter().filter(|_| !clones.is_empty()) {
        let value = |it, name| configuration.attribute(it, name);
        let sets = configuration.children(order).into_iter();
        let members = sets.flat_map(|set| {
            configuration
                .children(set)
                .into_iter()
                .map(move |it| (configuration.id(it), value(set, "action")))
        });
        let plain = [(value(order, "first"), value(order, "first-action")), (value(order, "then"), "")];
        let chain = Vec::from_iter(
            plain.into_iter().chain(members).filter_map(|(id, action)| Some((top(id)?, action))),
        );
        for (at, (first, action)) in chain.iter().enumerate() {
            if *action == "promote" || !clones.contains(first) {
                later.entry(*first).or_default().extend(chain[at + 1..].iter().map(|it| it.0));
            }
        }
    }
    let (mut found, mut open) = (BTreeSet::new(), clones.to_vec());
    while let Some(next) = open.pop() {
        open.extend(later.get(&next).into_iter().flatten().filter(|it| found.insert(**it)));
    }
    found
}
