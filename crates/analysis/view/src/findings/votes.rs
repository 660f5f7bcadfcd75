//! Mistakes in the `quorum` section of a `corosync.conf`. Corosync ignores a key that it does not know.

use change::corosync::Section;

use super::{Finding, Severity};
use crate::why::Remedy;

/// Those of votequorum(5).
const KEYS: [&str; 11] = [
    "provider",
    "expected_votes",
    "votes",
    "two_node",
    "wait_for_all",
    "last_man_standing",
    "last_man_standing_window",
    "auto_tie_breaker",
    "auto_tie_breaker_node",
    "allow_downscale",
    "expected_votes_tracking",
];

pub(super) fn findings(conf: &Section) -> Vec<Finding> {
    let finding = |what: String, why, fix: &str| {
        let fix = Remedy::Steps(format!("{fix} in the quorum section on all nodes, and restart the cluster"));
        Finding::new(29, Severity::Warning, what, why, fix)
    };
    let settings = || conf.section("quorum").into_iter().flat_map(Section::settings);
    let mut found = Vec::from_iter(settings().filter(|it| !KEYS.contains(&it.0)).map(|(key, _)| {
        finding(
            format!("corosync.conf has the unknown key quorum.{key}"),
            "Corosync ignores it",
            &format!("correct {key}"),
        )
    }));
    let is_on = |name| settings().any(|it| it.0 == name && it.1 != "0");
    let has_equal_votes = conf.values("nodelist.node.quorum_votes").iter().all(|it| *it == "1");
    let is_tied = conf.members().len() == 2 && conf.quorum_device().is_none() && has_equal_votes;
    if is_tied && !is_on("two_node") && !is_on("auto_tie_breaker") {
        let what = "corosync.conf has two nodes, but neither quorum.two_node nor a quorum device".to_owned();
        found.push(finding(
            what,
            "each node loses quorum with the other",
            "set 'provider: corosync_votequorum' and 'two_node: 1'",
        ));
    }
    found
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_missing_or_misspelt_key_is_named() {
        let titles = |quorum: &str| {
            let node = |id| format!("node {{\nname: n{id}\nring0_addr: n{id}\nnodeid: {id}\n}}\n");
            let conf =
                change::corosync::parse(&format!("nodelist {{\n{}{}}}\n{quorum}", node(1), node(2))).unwrap();
            Vec::from_iter(super::findings(&conf).iter().map(super::Finding::title)).join("; ")
        };
        assert_eq!(titles("quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}\n"), "");
        assert!(titles("").contains("neither quorum.two_node"));
        assert!(titles("quorum {\ntwo_nodes: 1\n}\n").contains("unknown key quorum.two_nodes"));
    }
}
