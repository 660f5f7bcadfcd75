//! Timeouts and votes from `corosync.conf`.

use std::collections::BTreeSet;
use std::path::Path;

use change::corosync::{Item, Section};
use commands::{Problem, exit};

/// Corosync's defaults, in milliseconds.
const TOKEN: u64 = 3000;
const TOKEN_OF_COROSYNC_2: &str = "1000";
const TOKEN_COEFFICIENT: u64 = 650;

/// Larger values count as this.
const LONGEST_TIMEOUT: u64 = 600_000;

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

/// The token, and the time until there is a membership without a lost host (`docs/install/corosync.md`), in milliseconds.
pub fn timeouts(conf: Option<&Section>, nodes: usize, given_token: Option<u64>) -> (u64, u64) {
    let totem = |name| Some(number(conf?.section("totem")?, name)?.min(LONGEST_TIMEOUT));
    let token = given_token.or(totem("token")).unwrap_or(TOKEN);
    let in_force =
        token + nodes.saturating_sub(2) as u64 * totem("token_coefficient").unwrap_or(TOKEN_COEFFICIENT);
    (token, in_force + totem("consensus").filter(|_| given_token.is_none()).unwrap_or(in_force * 6 / 5))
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
}
