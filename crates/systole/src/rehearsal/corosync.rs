//! Timeouts and votes from `corosync.conf`.

use std::collections::BTreeSet;
use std::path::Path;

use change::corosync::{Item, Section};
use commands::{Problem, exit};
use simulator::rehearsal::Quorum;

/// Corosync's defaults, in milliseconds.
const TOKEN: u64 = 3000;
const TOKEN_OF_COROSYNC_2: &str = "1000";
const TOKEN_COEFFICIENT: u64 = 650;

/// Larger values count as these.
const LONGEST_TIMEOUT: u64 = 600_000;
const MOST_VOTES: u64 = 65_535;

/// The given file, or else this host's if it is of the same cluster.
pub fn read(file: Option<&Path>, nodes: &BTreeSet<String>, cib: &str) -> Result<Option<Section>, Problem> {
    let Some(path) = file else {
        let own = host::Places::system().read_corosync_conf().ok();
        return Ok(own.and_then(|conf| with_names(conf, nodes, cib).ok()).map(with_installed_token));
    };
    let invalid = |why: String| Problem::new(exit::DATA, format!("{}: {why}", path.display()));
    let conf = change::corosync::parse(&super::read(file)?).map_err(invalid)?;
    with_names(conf, nodes, cib).map(Some).map_err(|node| {
        invalid(format!("its nodelist has no node {node}: use the file of the CIB's cluster"))
    })
}

/// The file with the names of the CIB's nodes. The error is a node that the file does not have.
fn with_names(mut conf: Section, nodes: &BTreeSet<String>, cib: &str) -> Result<Section, String> {
    if let Ok(document) = xml::Document::parse(cib) {
        add_names(&mut conf, nodes, document.element(document.root()));
    }
    let members = conf.members();
    match nodes.iter().find(|node| !members.iter().any(|it| it.name == **node)) {
        Some(node) => Err(node.clone()),
        None => Ok(conf),
    }
}

/// Entries without a name are found by their id. Corosync 2 with multicast needs no node list at all.
fn add_names(conf: &mut Section, nodes: &BTreeSet<String>, cib: xml::Element<'_>) {
    let cluster =
        cib.descendants().find(|it| it.attr("name") == Some("cluster-name")).and_then(|it| it.attr("value"));
    if cluster.zip(conf.cluster_name()).is_some_and(|(one, other)| one != other) {
        return;
    }
    let in_cib = cib
        .descendants()
        .filter(|it| it.name() == "node")
        .filter_map(|it| it.attr("id").zip(it.attr("uname")));
    let in_cib: Vec<_> = in_cib.filter(|(_, name)| nodes.contains(*name)).collect();
    let list = conf.section_mut("nodelist");
    if list.items.is_empty() && cluster.is_some() {
        for (id, _) in &in_cib {
            let mut node = Section::named("node");
            node.set("nodeid", id);
            list.items.push(Item::Section(node));
        }
    }
    for item in &mut list.items {
        if let Item::Section(node) = item
            && node.get("name").is_none()
            && let Some(id) = node.get("nodeid").map(str::to_owned).or_else(|| generated_id(node))
            && let Some((_, name)) = in_cib.iter().find(|(it, _)| same_id(it, &id))
        {
            node.set("name", name);
        }
    }
}

/// Without a `nodeid`, Corosync 2 takes the node's IPv4 address.
fn generated_id(node: &Section) -> Option<String> {
    Some(node.get("ring0_addr")?.parse::<std::net::Ipv4Addr>().ok()?.to_bits().to_string())
}

/// `clear_node_high_bit` drops the highest bit.
fn same_id(one: &str, other: &str) -> bool {
    let low_bits = |id: &str| id.parse::<u32>().ok().map(|id| id << 1);
    low_bits(one).is_some() && low_bits(one) == low_bits(other)
}

fn with_installed_token(mut conf: Section) -> Section {
    if conf.values("totem.token").is_empty() && host::facts::corosync_major() == Some(2) {
        conf.section_mut("totem").set("token", TOKEN_OF_COROSYNC_2);
    }
    conf
}

/// The token, and the time until there is a membership without a lost host (`docs/corosync.md`), in milliseconds.
pub fn timeouts(conf: Option<&Section>, nodes: usize, given_token: Option<u64>) -> (u64, u64) {
    let totem = |name| Some(number(conf?.section("totem")?, name)?.min(LONGEST_TIMEOUT));
    let token = given_token.or(totem("token")).unwrap_or(TOKEN);
    let in_force =
        token + nodes.saturating_sub(2) as u64 * totem("token_coefficient").unwrap_or(TOKEN_COEFFICIENT);
    (token, in_force + totem("consensus").filter(|_| given_token.is_none()).unwrap_or(in_force * 6 / 5))
}

pub fn quorum(conf: &Section) -> Quorum {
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
    Quorum {
        votes: nodes.filter_map(|(node, it)| Some((it.name.clone(), votes(node, "quorum_votes")?))).collect(),
        two_node: is_on("two_node") && members.len() == 2 && favoured.is_none(),
        tie_breaker: tie_breaker.map(|it| it.name.clone()),
        device_votes: device.map(|it| votes(it, "votes").unwrap_or(usual_votes)),
        device_timeout: device.map_or(0, |_| commands::trial::quorum_device_timeout(conf)),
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
    fn a_configured_consensus_counts() {
        let conf = conf("totem {;token: 5000;consensus: 30000;}");
        assert_eq!(timeouts(Some(&conf), 3, None), (5000, 35_650));
        assert_eq!(timeouts(Some(&conf), 2, Some(1000)), (1000, 2200));
        assert_eq!(timeouts(None, 2, None), (3000, 6600));
    }

    #[test]
    fn entries_without_names_are_found_by_their_ids() {
        let text = "nodelist {;node {;ring0_addr: 10.0.0.1;nodeid: 1;};node {;ring0_addr: 192.168.0.2;};};";
        let names = |id_of_b: &str| {
            let cib =
                format!("<cib><nodes><node id='1' uname='a'/><node id='{id_of_b}' uname='b'/></nodes></cib>");
            let conf = change::corosync::parse(&text.replace(';', "\n")).unwrap();
            let conf = with_names(conf, &["a", "b"].map(str::to_owned).into(), &cib)?;
            Ok(conf.members().into_iter().map(|it| it.name).collect::<String>())
        };
        let (found, missing) = (Ok("ab".to_owned()), Err("b".to_owned()));
        assert_eq!(["3232235522", "1084751874", "2"].map(names), [found.clone(), found, missing]);
    }

    #[test]
    fn a_file_without_a_node_list_is_known_by_the_clusters_name() {
        let conf = change::corosync::parse("totem {\ncluster_name: c\n}").unwrap();
        let fits = |name: &str| {
            let cib =
                format!("<cib><nvpair name='cluster-name' value='{name}'/><node id='1' uname='a'/></cib>");
            with_names(conf.clone(), &["a".to_owned()].into(), &cib).is_ok()
        };
        assert_eq!(["c", "other"].map(fits), [true, false]);
    }

    #[test]
    fn a_device_or_tie_breaker_replaces_two_node() {
        let plain = quorum(&conf("quorum {;two_node: 1;}"));
        assert_eq!(
            plain,
            Quorum { votes: [("b".to_owned(), 2)].into(), two_node: true, ..Quorum::default() }
        );
        let tied = quorum(&conf("quorum {;two_node: 1;auto_tie_breaker: 1;}"));
        assert_eq!((tied.two_node, tied.tie_breaker.as_deref()), (false, Some("b")));
        let device =
            quorum(&conf("quorum {;device {;model: net;net {;tie_breaker: 7;};heuristics {;mode: on;};};}"));
        assert_eq!(
            (device.device_votes, device.tie_breaker.as_deref(), device.unsupported.len()),
            (Some(1), Some("a"), 1)
        );
    }
}
