//! The votes of a cluster, from Corosync's figures and its configuration.

use change::corosync::Section;
use quorum::{Count, Settings, Votes};

/// Larger values count as this.
const MOST_VOTES: u64 = 65_535;

/// Corosync's default for `quorum.device.sync_timeout`, in milliseconds.
const DEVICE_TIMEOUT: u64 = 30_000;

/// This host's settings, if it runs on Corosync and they can be read.
pub fn own_settings(status: &api::Status) -> Option<Settings> {
    status
        .quorum
        .as_ref()
        .and_then(|_| crate::Places::system().read_corosync_conf().ok())
        .as_ref()
        .map(settings)
}

/// Of the partition of the node that has answered.
pub fn of_status(status: &api::Status) -> Votes {
    let present = status.members.iter().filter(|it| it.member).map(|it| &*it.name);
    // the embedded bus goes by the majority
    let Some(quorum) = &status.quorum else { return Votes::of_majority(present, status.members.len()) };
    let count = Count {
        present: quorum.total_votes,
        needed: quorum.needed_votes,
        expected: quorum.expected_votes,
        has_tie_breaker: quorum.modes.iter().any(|it| it == "auto_tie_breaker"),
        has_device: quorum.device.is_some(),
    };
    Votes::counted(present, count, own_settings(status).as_ref())
}

/// The guard of a stop: whether other nodes go on without these, and may lack quorum.
pub fn stop_loses_quorum(votes: &Votes, stopping: &[String]) -> bool {
    let stopping = || stopping.iter().map(String::as_str);
    votes.has_others(stopping()) && !votes.after_losing(stopping()).is_kept()
}

/// Of a `corosync.conf`.
pub fn settings(conf: &Section) -> Settings {
    let votes = |section: &Section, name| number(section, name).map(|it| it.min(MOST_VOTES) as u32);
    let is_on = |name| conf.section("quorum").and_then(|it| number(it, name)).is_some_and(|it| it > 0);
    let (members, device) = (conf.members(), conf.quorum_device());
    let net = |name| device?.section("net")?.get(name);
    let favoured = match device {
        Some(_) => Some(net("tie_breaker")),
        None => is_on("auto_tie_breaker").then(|| conf.section("quorum")?.get("auto_tie_breaker_node")),
    };
    let tie_breaker = favoured.and_then(|choice| match choice.and_then(|it| it.split_whitespace().next()) {
        None | Some("lowest") => members.iter().min_by_key(|it| it.id),
        Some("highest") => members.iter().max_by_key(|it| it.id),
        Some(id) => members.iter().find(|it| id.parse() == Ok(it.id)),
    });
    let nodes = conf.section("nodelist").into_iter().flat_map(Section::sections).zip(&members);
    let usual_votes =
        if net("algorithm") == Some("lms") { members.len().saturating_sub(1) as u32 } else { 1 };
    let unsupported = [
        ("last_man_standing", is_on("last_man_standing")),
        (
            "the quorum device's heuristics",
            conf.values("quorum.device.heuristics.mode").iter().any(|it| *it != "off"),
        ),
    ];
    Settings {
        votes: nodes.filter_map(|(node, it)| Some((it.name.clone(), votes(node, "quorum_votes")?))).collect(),
        two_node: is_on("two_node") && members.len() == 2 && favoured.is_none(),
        tie_breaker: tie_breaker.map(|it| it.name.clone()),
        device_votes: device.map(|it| votes(it, "votes").unwrap_or(usual_votes)),
        device_timeout: device
            .map_or(0, |it| number(it, "sync_timeout").map_or(DEVICE_TIMEOUT, |it| it.min(u32::MAX.into()))),
        unsupported: unsupported
            .into_iter()
            .filter(|(_, is_set)| *is_set)
            .map(|(name, _)| name.to_owned())
            .collect(),
    }
}

fn number(section: &Section, name: &str) -> Option<u64> {
    section.get(name)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conf(rest: &str) -> Section {
        let nodes = "nodelist {;node {;name: a;nodeid: 7;};node {;name: b;nodeid: 3;quorum_votes: 2;};};";
        change::corosync::parse(&format!("{nodes}{rest};").replace(';', "\n")).unwrap()
    }

    #[test]
    fn a_device_or_tie_breaker_replaces_two_node() {
        let plain = settings(&conf("quorum {;two_node: 1;}"));
        assert_eq!(
            plain,
            Settings { votes: [("b".to_owned(), 2)].into(), two_node: true, ..Settings::default() }
        );
        let tied = settings(&conf("quorum {;two_node: 1;auto_tie_breaker: 1;}"));
        assert_eq!((tied.two_node, tied.tie_breaker.as_deref()), (false, Some("b")));
        let device = settings(&conf(
            "quorum {;device {;model: net;net {;tie_breaker: 7;};heuristics {;mode: on;};};}",
        ));
        assert_eq!(
            (device.device_votes, device.tie_breaker.as_deref(), device.unsupported.len()),
            (Some(1), Some("a"), 1)
        );
    }
}
