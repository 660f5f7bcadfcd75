//! The names of the nodes that `corosync.conf` lists only by address, or not at all (rule 6.1.2). They come from the stored
//! CIB, which is also there while the cluster is stopped or runs on Pacemaker.

use std::net::{IpAddr, Ipv4Addr};

use change::corosync::{Member, Section};

use crate::facts::resolve;
use crate::hosts::Hosts;
use crate::identity::Identity;
use crate::{Places, files};

/// For a host that has a `corosync.conf`, and yet no nodes.
pub const UNKNOWN: &str = "the nodes are unknown, because corosync.conf has no node list and this host's CIB names none: \
    run 'systemctl start pacemaker' on each node, or add a node list";

pub(crate) fn is_incomplete(conf: &Section) -> bool {
    !conf.has_node_list() || conf.members().iter().any(Member::is_unnamed)
}

/// Supplies the names that this host's file lacks.
pub fn complete(places: &Places, conf: &mut Section) {
    if is_incomplete(conf) {
        complete_from(places, conf, &stored_cib(places));
    }
}

/// The same for a file that belongs to this CIB.
pub(crate) fn complete_from(places: &Places, conf: &mut Section, cib: &str) {
    // not `Identity::load`, which locks and creates the file
    let identity = files::load::<Identity>(&places.identity()).ok().flatten();
    identify(conf, cib, &identity.map(|it| it.hosts().clone()).unwrap_or_default());
}

fn identify(conf: &mut Section, cib: &str, hosts: &Hosts) {
    let nodes = cluster_nodes(conf, cib);
    if !conf.has_node_list() {
        return conf.identify_unlisted(nodes);
    }
    conf.identify(|member| {
        let name = name_in(&nodes, member).or_else(|| host_at(hosts, &member.name))?;
        // releases up to 0.4.0 authenticated such a host under its address, and commands must still reach it
        (hosts.get(&name).is_some() || hosts.get(&member.name).is_none()).then_some(name)
    });
}

/// The member's name in the CIB, even if its host is authenticated under its address.
pub fn in_cluster(places: &Places, conf: &Section, member: &Member) -> String {
    let stored = || name_in(&cluster_nodes(conf, &stored_cib(places)), member);
    member.is_unnamed().then(stored).flatten().unwrap_or_else(|| member.name.clone())
}

/// The node that a user means by a name or an address. Any other word is returned as it is.
pub fn meant_by(places: &Places, word: &str) -> String {
    let conf = places.read_corosync_conf().unwrap_or_default();
    let members = conf.members();
    let named = members.iter().find(|it| in_cluster(places, &conf, it) == word);
    let found = named.or_else(|| members.iter().find(|it| it.addresses.iter().any(|it| it == word)));
    found.map_or(word, |it| &it.name).to_owned()
}

fn stored_cib(places: &Places) -> String {
    std::fs::read_to_string(places.cib().join("cib.xml")).unwrap_or_default()
}

/// None if the CIB is left over from another cluster.
fn cluster_nodes(conf: &Section, cib: &str) -> Vec<Member> {
    let Ok(document) = xml::Document::parse(cib) else { return Vec::new() };
    let section = |name| document.element(document.root()).child("configuration")?.child(name);
    let mut options = section("crm_config").into_iter().flat_map(xml::Element::descendants);
    let cluster = options.find(|it| it.attr("name") == Some("cluster-name")).and_then(|it| it.attr("value"));
    if cluster.zip(conf.cluster_name()).is_some_and(|(one, other)| one != other) {
        return Vec::new();
    }
    let member = |node: xml::Element<'_>| {
        let (name, id) = (node.attr("uname")?.to_owned(), node.attr("id")?.parse().ok()?);
        (node.attr("type") != Some("remote")).then_some(Member { name, id, addresses: Vec::new() })
    };
    let mut nodes: Vec<Member> =
        section("nodes").into_iter().flat_map(xml::Element::children).filter_map(member).collect();
    nodes.sort_by_key(|it| it.id);
    nodes
}

fn name_in(nodes: &[Member], member: &Member) -> Option<String> {
    let is_it = |node: &&Member| match member.id {
        // Corosync 2 then takes the IPv4 address, and `clear_node_high_bit` drops its highest bit
        0 => member.name.parse::<Ipv4Addr>().is_ok_and(|it| it.to_bits() << 1 == node.id << 1),
        id => id == node.id,
    };
    nodes.iter().find(is_it).map(|it| it.name.clone())
}

/// For a node that has never joined.
fn host_at(hosts: &Hosts, address: &str) -> Option<String> {
    let wanted: IpAddr = address.parse().ok()?;
    let found = hosts
        .members()
        .find(|(name, host)| *name != address && resolve(&host.address).addresses.contains(&wanted));
    found.map(|(name, _)| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hosts::Host;

    const CIB: &str = "<cib><configuration><crm_config><s><nvpair name='cluster-name' value='c'/></s></crm_config><nodes>\
        <node id='1084751874' uname='b'/><node id='1' uname='a'/><node id='9' uname='9' type='remote'/></nodes></configuration></cib>";

    const LIST: &str = "nodelist {;node {;ring0_addr: 10.0.0.1;nodeid: 1;};node {;ring0_addr: 192.168.0.2;};\
        node {;ring0_addr: 10.0.0.3;nodeid: 3;};}";

    fn identified(text: &str, known: &[(&str, &str)]) -> Section {
        let mut hosts = Hosts::default();
        for (name, address) in known {
            let (address, key) = ((*address).to_owned(), String::new());
            hosts.add(name, Host { changed: 0, removed: false, address, port: 0, key, was_remote: false });
        }
        let mut conf = change::corosync::parse(&text.replace(';', "\n")).unwrap();
        let before = conf.to_string();
        identify(&mut conf, CIB, &hosts);
        assert_eq!(conf.to_string(), before);
        conf
    }

    fn names(conf: &Section) -> Vec<String> {
        conf.members().into_iter().map(|it| it.name).collect()
    }

    #[test]
    fn addresses_get_the_names_of_the_cib_or_of_known_hosts() {
        assert_eq!(names(&identified(LIST, &[])), ["a", "b", "10.0.0.3"]);
        let mut conf = identified(LIST, &[("c", "10.0.0.3")]);
        assert!(conf.remove_member("a") && !conf.to_string().contains("10.0.0.1"));
        assert_eq!(names(&conf), ["b", "c"]);
    }

    #[test]
    fn a_host_that_is_known_only_by_its_address_stays_reachable() {
        let by_address = ("10.0.0.1", "10.0.0.1");
        assert_eq!(names(&identified(LIST, &[by_address]))[0], "10.0.0.1");
        assert_eq!(names(&identified(LIST, &[by_address, ("a", "10.0.0.1")]))[0], "a");
    }

    #[test]
    fn without_a_list_the_nodes_are_those_of_the_same_cluster() {
        let mut conf = identified("quorum {;expected_votes: 2;two_node: 1;}", &[]);
        assert_eq!(names(&conf), ["a", "b"]);
        assert!(conf.add_member("c", &[]).unwrap_err().contains("no node list"));
        conf.fit_quorum();
        assert_eq!(conf.values("quorum.two_node"), ["1"]);
        assert!(identified("totem {;cluster_name: other;}", &[]).members().is_empty());
    }
}
