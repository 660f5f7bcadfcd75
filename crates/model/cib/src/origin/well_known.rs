//! The names that well-known agents and hooks write.

use super::Item;

/// Names that one agent or hook writes for one purpose.
#[derive(Debug, PartialEq, Eq)]
pub struct WellKnown {
    place: Place,
    /// `*` stands for any text and `?` for one character.
    patterns: &'static [&'static str],
    /// Who writes them, worded to fit in a sentence.
    pub writer: &'static str,
    /// Whether they say which copy of the data is current, so that changing one by hand can lose data.
    pub protects_data: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    NodeAttribute,
    Property,
    /// The id of a location constraint.
    Location,
}

use Place::{Location, NodeAttribute, Property};

const fn data(place: Place, writer: &'static str, patterns: &'static [&'static str]) -> WellKnown {
    WellKnown { place, patterns, writer, protects_data: true }
}

const fn state(place: Place, writer: &'static str, patterns: &'static [&'static str]) -> WellKnown {
    WellKnown { place, patterns, writer, protects_data: false }
}

const TABLE: &[WellKnown] = &[
    data(Location, "DRBD's fence-peer handler", &["drbd-fence-*"]),
    data(NodeAttribute, "the resource's agent", &["master-*"]),
    data(
        NodeAttribute,
        "the pgsql agent",
        &["*-data-status", "*-master-baseline", "*-xlog-loc", "*-receiver-status"],
    ),
    data(
        NodeAttribute,
        "the galera agent",
        &["*-last-committed", "*-safe-to-bootstrap", "*-no-grastate", "*-sync-needed"],
    ),
    data(NodeAttribute, "the SAP HANA agent", &["hana_???_*", "lpa_???_lpt"]),
    data(Property, "the SAP HANA agent or hook", &["hana_???_*"]),
    data(Property, "the database's agent", &["*_REPL_INFO"]),
    data(NodeAttribute, "the db2 agent", &["db2hadr_*", "db2hadr-*"]),
    data(NodeAttribute, "DRBD's fence-peer handler", &["drbd-fenced_*"]),
    data(NodeAttribute, "IBM MQ", &["*-dr-role"]),
    data(Property, "IBM MQ", &["*-dr-role"]),
    data(NodeAttribute, "the SQL Server agent", &["*-sequence-number"]),
    data(NodeAttribute, "the rabbitmq-cluster agent", &["rmq-node-attr-*"]),
    state(NodeAttribute, "the SAPInstance agent", &["runs_ers_*"]),
    state(NodeAttribute, "the azure-events agent", &["#health-azure", "azName", "azure-events*"]),
    state(Property, "the azure-events agent", &["azure-events*", "hostName_*"]),
    state(
        NodeAttribute,
        "the openstack-info agent",
        &["openstack_id", "openstack_az", "openstack_flavor", "openstack_ports"],
    ),
    state(
        NodeAttribute,
        "a health agent",
        &["#health-cpu", "#health-iowait", "#health-smart", "#health_disk"],
    ),
    state(Property, "a roll", &["systole-roll*"]),
    state(NodeAttribute, "a drain", &["systole-drained"]),
    state(NodeAttribute, "the ping agent", &["pingd"]),
    state(NodeAttribute, "the ethmonitor agent", &["ethmonitor-*"]),
];

pub(super) fn find(item: Item<'_>) -> Option<&'static WellKnown> {
    let (place, name) = match item.kind {
        "node" => (NodeAttribute, item.setting?),
        "crm_config" => (Property, item.setting?),
        "rsc_location" => (Location, item.id),
        _ => return None,
    };
    let covers = |row: &WellKnown| row.patterns.iter().any(|it| matches(it, name));
    TABLE.iter().find(|row| row.place == place && covers(row))
}

/// A pattern has at most one `*`.
pub(super) fn matches(pattern: &str, name: &str) -> bool {
    let starts_with =
        |head: &str| head.bytes().zip(name.bytes()).all(|(wanted, it)| wanted == b'?' || wanted == it);
    match pattern.split_once('*') {
        Some((head, tail)) => {
            name.len() >= head.len() + tail.len() && starts_with(head) && name.ends_with(tail)
        }
        None => name.len() == pattern.len() && starts_with(pattern),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_known_only_in_its_place() {
        for name in ["master-db", "lpa_prd_lpt", "hana_ha1_roles", "res_pgsql-data-status"] {
            assert!(
                Item::node_attribute("n1", name).well_known().is_some_and(|it| it.protects_data),
                "{name}"
            );
        }
        for name in ["standby", "master", "hana_site", "lpa_prd_lpt2", "db_REPL_INFO", ""] {
            assert_eq!(Item::node_attribute("n1", name).well_known(), None, "{name}");
        }
        assert!(Item::property("hana_ha1_site_srHook_S2").well_known().is_some());
        assert!(Item::location("drbd-fence-by-handler-r0-db").well_known().is_some());
        assert_eq!(Item { kind: "clone", id: "db", setting: Some("master-max") }.well_known(), None);
    }
}
