//! Databases: on one node at a time, or on several that copy from the promoted one.

use change::{Change, Order};

use crate::parts::{
    DEVICE, FSTYPE, ID, IP, NETMASK, NOTIFY, optional, primitive, promotable, required, service, usual,
};
use crate::{Category, Kind, Wizard};

pub(super) const POSTGRESQL: Wizard = Wizard {
    name: "postgresql",
    other_names: &["pgsql", "postgres"],
    category: Category::Database,
    title: "PostgreSQL",
    about: "PostgreSQL on one node at a time, with its data on a shared file system.",
    parameters: &[
        ID,
        DEVICE,
        usual("directory", Kind::Path, "/var/lib/postgresql", "where the file system is mounted"),
        FSTYPE,
        usual("pgdata", Kind::Path, "/var/lib/postgresql/data", "data directory"),
        usual("config", Kind::Path, "/var/lib/postgresql/data/postgresql.conf", "configuration file"),
        usual("pgctl", Kind::Path, "/usr/bin/pg_ctl", "path of pg_ctl for the version in use"),
        IP,
        NETMASK,
    ],
    example: &[("id", "orders"), ("device", "/dev/vg0/orders"), ("ip", "192.0.2.30")],
    make: |answers| {
        let server = primitive(answers.get("id"), "ocf:heartbeat:pgsql")
            .answers(answers, &["pgctl", "pgdata", "config"])
            .times("120s", "120s", "30s", "30s");
        service(answers, server)
    },
};

pub(super) const POSTGRESQL_PAF: Wizard = Wizard {
    name: "postgresql-paf",
    other_names: &["paf", "pgsqlms"],
    category: Category::Database,
    title: "PostgreSQL with replication",
    about: "A PostgreSQL primary with standbys, and an address on the primary. Install resource-agents-paf and set up \
            replication from that address first (docs/guides/postgresql-paf.md). The default paths are those of Debian 12.",
    parameters: &[
        ID,
        required("ip", Kind::Address, "address of the primary, for clients and standbys"),
        NETMASK,
        usual("bindir", Kind::Path, "/usr/lib/postgresql/15/bin", "directory of pg_ctl"),
        usual("pgdata", Kind::Path, "/etc/postgresql/15/main", "directory of postgresql.conf"),
        usual("datadir", Kind::Path, "/var/lib/postgresql/15/main", "data directory"),
        usual("pghost", Kind::Path, "/var/run/postgresql", "directory of the server's socket"),
    ],
    example: &[("id", "accounts"), ("ip", "192.0.2.34")],
    make: |answers| {
        let server = primitive(answers.get("id"), "ocf:heartbeat:pgsqlms")
            .answers(answers, &["bindir", "pgdata", "datadir", "pghost"])
            .role_times("120s", ["10s", "16s"], "30s")
            .operation("notify", &[("timeout", "60s")]);
        let changes = promotable(answers, server, &[NOTIFY, ("resource-stickiness", "10")]);
        changes.into_iter().flat_map(stop_after_demotion).collect()
    },
};

/// Standbys receive the primary's last changes through its address, so the address must outlast the demotion.
pub(super) fn stop_after_demotion(change: Change) -> Vec<Change> {
    let Change::AddOrder(order) = change else { return vec![change] };
    let start = Order { options: vec![("symmetrical".to_owned(), "false".to_owned())], ..order };
    let stop = Order {
        id: Some(format!("{}-stop-after-{}", start.then, start.first)),
        first_action: "demote".to_owned(),
        then_action: "stop".to_owned(),
        ..start.clone()
    };
    vec![Change::AddOrder(start), Change::AddOrder(stop)]
}

pub(super) const MARIADB: Wizard = Wizard {
    name: "mariadb",
    other_names: &["mysql"],
    category: Category::Database,
    title: "MariaDB with replication",
    about: "MariaDB on several nodes: a writable primary, replicas, and an address on the primary. GTID replication and \
            the replication user must be set up. \
            On Debian, the agent needs the directory /var/log/mysql, owned by mysql.",
    parameters: &[
        ID,
        required("node_list", Kind::Names, "names of the nodes"),
        usual("config", Kind::Path, "/etc/mysql/my.cnf", "configuration file"),
        usual("datadir", Kind::Path, "/var/lib/mysql", "data directory"),
        required("replication_user", Kind::Text, "user for replication"),
        required("replication_passwd", Kind::Text, "its password"),
        IP,
        NETMASK,
    ],
    example: &[
        ("id", "shop"),
        ("node_list", "node1 node2"),
        ("replication_user", "copier"),
        ("replication_passwd", "change me"),
        ("ip", "192.0.2.31"),
    ],
    make: |answers| {
        let server = primitive(answers.get("id"), "ocf:heartbeat:mariadb")
            .with("node_list", &answers.names("node_list").join(" "))
            .answers(answers, &["config", "datadir", "replication_user", "replication_passwd"])
            .role_times("120s", ["10s", "30s"], "30s");
        promotable(answers, server, &[NOTIFY])
    },
};

pub(super) const GALERA: Wizard = Wizard {
    name: "galera",
    other_names: &[],
    category: Category::Database,
    title: "Galera cluster",
    about: "MariaDB or MySQL with Galera on each node, all of which are writable. The wsrep provider must be configured \
            (docs/guides/galera.md).",
    parameters: &[
        ID,
        required("nodes", Kind::Names, "names of the nodes"),
        optional("check_user", Kind::Text, "database user for the monitor"),
        optional("check_passwd", Kind::Text, "its password"),
    ],
    example: &[("id", "store"), ("nodes", "node1,node2,node3")],
    make: |answers| {
        let nodes = answers.names("nodes");
        let server = primitive(answers.get("id"), "ocf:heartbeat:galera")
            .with("wsrep_cluster_address", &format!("gcomm://{}", nodes.join(",")))
            .answers(answers, &["check_user", "check_passwd"])
            .role_times("300s", ["10s", "30s"], "30s");
        promotable(answers, server, &[("promoted-max", &nodes.len().to_string())])
    },
};

pub(super) const REDIS: Wizard = Wizard {
    name: "redis",
    other_names: &["valkey"],
    category: Category::Database,
    title: "Redis with replication",
    about: "Redis on several nodes: a writable primary, replicas, and an address on the primary.",
    parameters: &[
        ID,
        usual("config", Kind::Path, "/etc/redis/redis.conf", "configuration file"),
        usual("port", Kind::Number(1, 65535), "6379", "port"),
        IP,
        NETMASK,
    ],
    example: &[("id", "cache"), ("ip", "192.0.2.33")],
    make: |answers| {
        let server = primitive(answers.get("id"), "ocf:heartbeat:redis")
            .answers(answers, &["config", "port"])
            .role_times("120s", ["20s", "60s"], "60s");
        promotable(answers, server, &[NOTIFY])
    },
};
