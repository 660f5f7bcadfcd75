//! Settings that DRBD and cluster file systems need. [`super::stack`] checks their constraints.

use xml::NodeId;

use super::{Advice, Remedy, Topic, primitives};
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
    let has_dlm = of_type("controld").chain(of_type("dlm")).chain(of_type("o2cb")).next().is_some();
    for it in of_type("Filesystem") {
        let (id, value) =
            (configuration.id(it), |name| configuration.parameter(it, name).unwrap_or_default());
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
