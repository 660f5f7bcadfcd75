//! Matches a `corosync.conf` with the nodes of a CIB.

use std::collections::BTreeSet;

use change::corosync::{Item, Section};
use xml::Document;

/// The configuration of the cluster that a CIB is from.
#[derive(Clone, Debug)]
pub struct Fitted {
    /// With the CIB's names for its nodes.
    pub conf: Section,
    /// Nodes that only the CIB has. They have no vote, and cannot join.
    pub leftovers: Vec<String>,
}

/// # Errors
/// A node that the file lacks, if the file is of another cluster or may have that node under another name.
pub fn fit(mut conf: Section, document: &Document) -> Result<Fitted, String> {
    let root = document.root_element();
    let nodes = root.descendants().filter(|it| it.name() == "node" && it.attr("type") != Some("remote"));
    let nodes = BTreeSet::from_iter(nodes.filter_map(|it| it.attr("uname")).map(str::to_owned));
    let is_other = cluster_name(root).zip(conf.cluster_name()).is_some_and(|(one, other)| one != other);
    if !is_other {
        add_names(&mut conf, &nodes, root);
    }
    let listed = BTreeSet::from_iter(conf.members().into_iter().map(|it| it.name));
    let leftovers = Vec::from_iter(nodes.difference(&listed).cloned());
    let is_doubtful = is_other || listed.is_empty() || !listed.is_subset(&nodes);
    let is_member = |name: &str| {
        let mut states = root.child("status").into_iter().flat_map(|it| it.children_named("node_state"));
        states.any(|it| {
            it.attr("uname") == Some(name) && !matches!(it.attr("in_ccm"), None | Some("false" | "0"))
        })
    };
    match leftovers.iter().find(|it| is_doubtful || is_member(it)) {
        Some(node) => Err(node.clone()),
        None => Ok(Fitted { conf, leftovers }),
    }
}

/// Removes these nodes and their status.
pub fn remove_nodes(document: &mut Document, names: &[String]) {
    let entries =
        document.root_element().descendants().filter(|it| matches!(it.name(), "node" | "node_state"));
    let named = entries.filter(|it| names.iter().any(|name| it.attr("uname") == Some(name)));
    for entry in Vec::from_iter(named.map(|it| it.id())) {
        document.remove(entry);
    }
}

fn cluster_name(cib: xml::Element<'_>) -> Option<&str> {
    cib.descendants().find(|it| it.attr("name") == Some("cluster-name"))?.attr("value")
}

/// Entries without a name are found by their id. Corosync 2 with multicast needs no node list at all.
fn add_names(conf: &mut Section, nodes: &BTreeSet<String>, cib: xml::Element<'_>) {
    let in_cib = cib
        .descendants()
        .filter(|it| it.name() == "node")
        .filter_map(|it| it.attr("id").zip(it.attr("uname")));
    let in_cib: Vec<_> = in_cib.filter(|(_, name)| nodes.contains(*name)).collect();
    let list = conf.section_mut("nodelist");
    if list.items.is_empty() && cluster_name(cib).is_some() {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn fitted(conf: &str, cib: &str) -> Result<Fitted, String> {
        fit(change::corosync::parse(&conf.replace(';', "\n")).unwrap(), &Document::parse(cib).unwrap())
    }

    #[test]
    fn only_an_absent_node_of_the_same_cluster_is_a_leftover() {
        let leftovers = |cluster: &str, member: &str| {
            let conf =
                format!("totem {{;cluster_name: {cluster};}};nodelist {{;node {{;name: a;nodeid: 1;}};}};");
            let cib = format!(
                "<cib><nvpair name='cluster-name' value='c'/><node id='1' uname='a'/><node id='2' uname='old'/>\
                 <status><node_state uname='old' in_ccm='{member}'/></status></cib>"
            );
            fitted(&conf, &cib).map(|it| it.leftovers.concat())
        };
        assert_eq!(leftovers("c", "false"), Ok("old".to_owned()));
        assert_eq!(leftovers("c", "1700000000"), Err("old".to_owned()));
        assert_eq!(leftovers("other", "false"), Err("old".to_owned()));
    }

    #[test]
    fn entries_without_names_are_found_by_their_ids() {
        let text = "nodelist {;node {;ring0_addr: 10.0.0.1;nodeid: 1;};node {;ring0_addr: 192.168.0.2;};};";
        let names = |id_of_b: &str| {
            let cib =
                format!("<cib><nodes><node id='1' uname='a'/><node id='{id_of_b}' uname='b'/></nodes></cib>");
            Ok(fitted(text, &cib)?.conf.members().into_iter().map(|it| it.name).collect::<String>())
        };
        let (found, missing) = (Ok("ab".to_owned()), Err("b".to_owned()));
        assert_eq!(["3232235522", "1084751874", "2"].map(names), [found.clone(), found, missing]);
    }

    #[test]
    fn a_file_without_a_node_list_is_known_by_the_clusters_name() {
        let conf = "totem {;cluster_name: c;}";
        let fits = |name: &str| {
            let cib =
                format!("<cib><nvpair name='cluster-name' value='{name}'/><node id='1' uname='a'/></cib>");
            fitted(conf, &cib).is_ok()
        };
        assert_eq!(["c", "other"].map(fits), [true, false]);
    }
}
