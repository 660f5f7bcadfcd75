//! The recorded cases in the cluster's mode. `differences.txt` lists each case whose graph is not Pacemaker's, with the
//! differences that cause it.

use std::collections::BTreeSet;

use cib::iso8601::Zone;
use scheduler::model::{Difference, Mode, PlanOptions};
use test_data::scheduler::Input;
use transition::Graph;

use super::input;

mod promotions;

test_data::needs_shared!(
    "needs ../shared: Pacemaker's scheduler cases",
    #[test]
    fn the_cluster_differs_from_pacemaker_only_in_the_listed_cases() {
        let found: Vec<String> = test_data::scheduler::upstream().iter().filter_map(difference).collect();
        test_data::assert_known_differences(&found, include_str!("differences.txt"));
    }
);

/// The case's line in the list, if its two graphs differ.
fn difference(Input { name, text }: &Input) -> Option<String> {
    let (document, now) = input(text);
    let (cib, _) = cib::Cib::from_document(&document);
    let graph = |mode| {
        let options = PlanOptions { mode, sanitized_input: true, ..PlanOptions::default() };
        let plan = scheduler::plan(&cib, Zone::UTC.at(now).into(), options);
        assert!(plan.cuts.is_empty() && plan.violations().is_empty(), "{name} is unsound in mode {mode:?}");
        plan.graph
    };
    let (cluster, pacemaker) = (graph(Mode::Cluster), graph(Mode::Pacemaker));
    if cluster == pacemaker {
        return None;
    }
    let kinds = Difference::ALL.iter().filter(|kind| graph(Mode::Only(**kind)) != pacemaker);
    let kinds: Vec<&str> = kinds.map(|kind| kind.name()).collect();
    assert!(!kinds.is_empty(), "no single difference explains {name}");
    let effect = if actions(&cluster) == actions(&pacemaker) { "same actions" } else { "other actions" };
    Some(format!("{name}: {} ({effect})", kinds.join(", ")))
}

fn actions(graph: &Graph) -> BTreeSet<(&str, Option<&str>)> {
    let real = graph.actions().filter(|action| !action.is_pseudo());
    real.map(|action| (&*action.key, action.node.as_ref().map(|node| &*node.name))).collect()
}

#[test]
fn the_manual_lists_exactly_the_differences_in_the_code() {
    let page = include_str!("../../../../../docs/pacemaker/differences.md");
    let table = page.split("\n## ").find(|section| section.starts_with("Scheduler\n")).unwrap();
    let listed: Vec<&str> =
        table.lines().filter_map(|row| row.strip_prefix("| `")?.split('`').next()).collect();
    assert_eq!(listed, Difference::ALL.iter().map(|kind| kind.name()).collect::<Vec<_>>());
}
