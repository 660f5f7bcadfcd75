//! What the commands say about disks. `test-data/drbd` has what a real DRBD 8.4 pair has reported in each state. In the recorded
//! CIBs, node1 is the primary of `disk`, and mounts it on /srv/nfs.

use std::collections::BTreeMap;

use api::{Checks, DiskReport, DiskSpace, HostChecks, ResourceChecks, Visibility};
use change::Configuration;
use checks::disks::{Source, drbd};
use commands::drain::judge::{self, Hosts};
use commands::watch::Snapshot;
use host::notify::incidents::{Condition, Observed};
use view::health::{Health, Level, State};
use view::why::{Facts, Manager, Readiness};

use crate::changes::CONFIGURATION;
use crate::host::Host;

const NODES: [&str; 2] = ["node1", "node2"];
const FILES: &str = "nfs-files";

fn recorded(name: &str) -> String {
    std::fs::read_to_string(format!("{}/../../dev/test-data/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// Without Corosync's figures, quorum would leave each failover open.
fn cib(name: &str) -> String {
    let mut configuration =
        Configuration::new(xml::Document::parse(&recorded(&format!("reference/drbd-{name}.xml"))).unwrap());
    let values = vec![("no-quorum-policy".to_owned(), "ignore".to_owned())];
    change::apply(&mut configuration, &change::Change::SetProperties { values }, true).unwrap();
    configuration.document.to_string()
}

/// A CIB with the reports of its hosts, which have passed all other checks.
struct Cluster {
    configuration: Configuration,
    hosts: Vec<HostChecks>,
}

impl Cluster {
    fn in_state(state: &str) -> Cluster {
        let has_constraint = matches!(state, "link-cut" | "split-brain" | "resync");
        Cluster::new(&cib(if has_constraint { "link-cut" } else { "healthy" }), state)
    }

    fn new(cib: &str, state: &str) -> Cluster {
        let host = |node: &str| {
            let text = recorded(&format!("drbd/{state}-{node}.txt"));
            let (events, log) = text.split_once("\n\n").unwrap();
            let drbd = drbd::parse(events, log, &BTreeMap::new()).unwrap();
            let input =
                checks::Input { node: node.to_owned(), cib: cib.to_owned(), ..checks::Input::default() };
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            let resource = |it: checks::Checked| ResourceChecks {
                disk: it.disk.map(|source| match source {
                    Source::Drbd(name) => {
                        DiskReport { drbd: drbd.get(&name).cloned(), ..DiskReport::default() }
                    }
                    _ => DiskReport::default(),
                }),
                id: it.id,
                definition: it.definition,
                last_ran: Some(1),
                ..ResourceChecks::default()
            };
            let resources = runtime.block_on(checks::run(input)).unwrap().resources;
            let resources = resources.into_iter().map(resource).collect();
            HostChecks { node: node.to_owned(), resources, ..HostChecks::default() }
        };
        Cluster {
            configuration: Configuration::new(xml::Document::parse(cib).unwrap()),
            hosts: NODES.map(host).into(),
        }
    }

    fn report(&mut self, node: usize, id: &str) -> &mut Option<DiskReport> {
        &mut self.hosts[node].resources.iter_mut().find(|it| it.id == id).unwrap().disk
    }

    fn checks(&self) -> Option<Checks> {
        Some(Checks { unavailable: None, hosts: self.hosts.clone() })
    }

    fn cib(&self) -> cib::Cib {
        cib::Cib::from_document(&self.configuration.document).0
    }

    fn health(&self) -> Health {
        let facts = Facts { hosts: self.checks(), ..Facts::default() };
        view::health::assess(&self.cib(), commands::clock::now().into(), &facts)
    }

    /// The root causes of `status`, each with its advice.
    fn problems(&self) -> Vec<String> {
        let (cib, health, now) = (&self.cib(), &self.health(), commands::clock::now().into());
        let cluster = view::findings::Cluster {
            configuration: &self.configuration,
            cib,
            health,
            now,
            has_status: true,
        };
        let all = view::findings::problems(cluster).into_iter().filter(|it| it.root.cause.is_some());
        all.map(|it| {
            format!("{} -> {}", it.root.what, it.root.risk.label(&it.root.remedy.command(Manager::Systole)))
        })
        .collect()
    }

    fn why(&self, id: &str) -> String {
        let facts = Facts { hosts: self.checks(), ..Facts::default() };
        view::why::text(
            &view::health::explain(&self.cib(), commands::clock::now().into(), id, None, &facts).unwrap(),
        )
    }

    /// The samples about disks.
    fn metrics(&self) -> String {
        let (health, status) = view::health::assess_with_status(
            &self.cib(),
            commands::clock::now().into(),
            &Facts { hosts: self.checks(), ..Facts::default() },
        );
        let sources = commands::metrics::Sources {
            configuration: &self.configuration,
            status: &status,
            history: &[],
            health: &health,
            live: None,
        };
        let text = commands::metrics::text(&sources);
        text.lines()
            .filter_map(|it| it.strip_prefix("systole_disk_"))
            .map(|it| format!("{it}\n").replace('"', ""))
            .collect()
    }

    /// The status of a daemon, with both nodes as members.
    fn live(&self) -> api::Status {
        let host = Host::start(CONFIGURATION);
        let mut live = client::Client::connect(host.socket()).unwrap().status().unwrap();
        let member = |name: &str| api::Member { name: name.to_owned(), ..live.members[0].clone() };
        live.members = NODES.map(member).into();
        api::Status { checks: self.checks(), ..live }
    }

    /// The warnings of a drain, or its refusal.
    fn drain(&self, node: &str) -> Result<Vec<String>, String> {
        let configuration = self.configuration.clone();
        let trial = view::preview::Trial::new(configuration.document.clone(), commands::clock::now().into());
        let hosts = Hosts { table: &self.health().hosts.unwrap(), allow_differences: false };
        let verdict = judge::drain(&Snapshot::with(self.live(), configuration), trial, hosts, node);
        verdict.map(|it| it.warnings).map_err(|it| it.to_string())
    }

    fn observed(&self, name: &str) -> Observed {
        let view = commands::observer::Local::default().view_of(&self.configuration, &self.live());
        view.services.into_iter().find(|it| it.name == name).unwrap()
    }
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

fn failover(health: &Health) -> &Readiness {
    &health.service(FILES).unwrap().failover
}

#[test]
fn a_healthy_pair_has_two_current_copies() {
    let cluster = Cluster::in_state("healthy");
    assert_eq!(cluster.health().level(), Level::Ok, "{}", cluster.health().verdict());
    has(&cluster.why("disk"), &["its copy on node1 is the primary", "its copy on node2 is up to date"]);
    has(&cluster.metrics(), &["current_copies{service=disk} 2", "writes_frozen{service=disk} 0"]);
    assert_eq!(cluster.drain("node1").unwrap(), ["disk has only one copy while node1 is out"]);
}

#[test]
fn a_standby_without_current_data_blocks_the_failover_and_the_drain() {
    for (state, word, parts) in [
        ("resync", "resyncing", ["disk is resynchronising on node2, ", "-> wait"]),
        ("diskless", "no-disk", ["disk has lost its disk on node2", "drbdadm attach r0"]),
        ("link-cut", "disconnected", ["disk is not replicated to node2", "check the replication link"]),
        ("split-brain", "split-brain", ["disk has a split brain", "[risk of data loss] choose the copy"]),
    ] {
        let cluster = Cluster::in_state(state);
        let problems = cluster.problems();
        assert_eq!(problems.len(), 1, "{problems:#?}");
        has(&problems[0], &[parts[0], parts[1], "Only node1 has the current data"]);
        assert!(matches!(failover(&cluster.health()), Readiness::Blocked(_)), "{state}");
        has(&cluster.why(FILES), &[parts[0]]);
        has(&cluster.metrics(), &[&format!("node=node2,state={word}}} 1"), "current_copies{service=disk} 1"]);
        has(&cluster.drain("node1").unwrap_err(), &[parts[0]]);
        assert!(cluster.drain("node2").is_ok(), "{state}");
        let observed = cluster.observed("nfs");
        assert_eq!((observed.condition, observed.is_fault), (Condition::NoFailover, true), "{state}");
        has(&observed.trouble.unwrap().text, &[parts[0]]);
    }
}

#[test]
fn one_report_is_enough_for_bad_news_whatever_the_scores_say() {
    for state in ["resync", "diskless", "link-cut"] {
        for silent in [0, 1] {
            let mut cluster = Cluster::new(&cib("healthy"), state);
            *cluster.report(silent, "disk") = None;
            assert!(matches!(failover(&cluster.health()), Readiness::Blocked(_)), "{state} {silent}");
            assert!(cluster.drain("node1").is_err(), "{state} {silent}");
        }
    }
}

#[test]
fn a_resynchronisation_has_its_progress() {
    let cluster = Cluster::in_state("resync");
    let (health, metrics) = (cluster.health(), cluster.metrics());
    let copy = health.copy("disk", "node2").unwrap();
    assert_eq!((copy.progress, copy.lag), (Some(5), Some(256 << 20)));
    has(&cluster.problems()[0], &["resynchronising on node2, 5 %"]);
    has(&metrics, &["resync_ratio{service=disk,node=node2} 0.05"]);
}

#[test]
fn a_split_brain_is_named_only_on_the_word_of_the_kernel() {
    let text = recorded("drbd/split-brain-node1.txt");
    let (events, log) = text.split_once("\n\n").unwrap();
    let is_split = |log: &str, before: &_| drbd::parse(events, log, before).unwrap()["r0"].split_brain;
    let (none, known) = (BTreeMap::new(), drbd::parse(events, log, &BTreeMap::new()).unwrap());
    assert!(is_split(log, &none) && !is_split("", &none));
    assert!(is_split("", &known), "the log has wrapped");
    assert!(!is_split(&format!("{log}drbd r0: conn( StandAlone -> Unconnected )\n"), &known));
    assert!(!is_split(&log.replace("drbd0", "drbd1"), &none), "it is about another device");
    assert!(drbd::parse(events.rsplit_once('\n').unwrap().0, log, &none).is_err(), "the answer is cut off");
}

#[test]
fn frozen_writes_take_the_service_down() {
    let cluster = Cluster::in_state("frozen");
    let (health, text) = (cluster.health(), "writes to disk are frozen on node1 until node2 is fenced");
    assert_eq!([FILES, "nfs-address", "disk"].map(|id| health.service(id).unwrap().state), [State::Down; 3]);
    assert!(health.is_critical());
    has(&cluster.problems()[0], &[text]);
    has(&cluster.why(FILES), &[text]);
    has(&cluster.metrics(), &["writes_frozen{service=disk} 1"]);
    let observed = cluster.observed("nfs");
    assert_eq!((observed.condition, observed.is_fault), (Condition::Down, true));
    has(&cluster.drain("node2").unwrap_err(), &[text]);
}

#[test]
fn a_primary_without_its_disk_keeps_its_peer_in_service() {
    let mut cluster = Cluster::in_state("diskless");
    let [first, second] = [0, 1].map(|node| cluster.report(node, "disk").clone());
    *cluster.report(0, "disk") = second;
    *cluster.report(1, "disk") = first;
    has(&cluster.problems()[0], &["disk has lost its disk on node1", "Only node2 has the current data"]);
    assert_eq!(*failover(&cluster.health()), Readiness::Ready);
    assert!(cluster.drain("node1").is_ok() && cluster.drain("node2").is_err());
    assert_eq!(cluster.observed("disk/primary-disk").condition, Condition::Down);
}

#[test]
fn a_host_of_an_earlier_release_is_unknown_and_does_not_stop_its_upgrade() {
    let mut cluster = Cluster::in_state("healthy");
    *cluster.report(1, "disk") = None;
    let (health, metrics) = (cluster.health(), cluster.metrics());
    assert!(matches!(failover(&health), Readiness::Unknown(_)));
    has(&health.verdict(), &["failover is not verified", "its release does not report disks"]);
    assert!(
        metrics.contains("node=node2,state=unknown} 1") && !metrics.contains("current_copies"),
        "{metrics}"
    );
    assert!(cluster.drain("node1").is_ok() && cluster.drain("node2").is_ok());

    *cluster.report(0, "disk") = None;
    assert!(!cluster.metrics().contains("writes_frozen"));
    // the promotion score still counts
    let stale = cib("healthy").replace(
        r#"2-master-disk" name="master-disk" value="10000""#,
        r#"2-master-disk" name="master-disk" value="10""#,
    );
    cluster.configuration = Configuration::new(xml::Document::parse(&stale).unwrap());
    has(&cluster.drain("node1").unwrap_err(), &["no current DRBD data on node2"]);
}

#[test]
fn a_disk_whose_peer_is_away_has_one_copy() {
    let mut document = xml::Document::parse(&cib("healthy")).unwrap();
    let on_node2 = |it: &xml::Element<'_>| it.name() == "lrm" && it.attr("id") == Some("2");
    let history = document.root_element().descendants().find(on_node2).unwrap().id();
    document.remove(history);
    let mut cluster = Cluster::new(&document.to_string(), "link-cut");
    assert_eq!(cluster.health().copy("disk", "node2").unwrap().state, "unknown", "DRBD is still up there");
    *cluster.report(1, "disk") = Some(DiskReport::default());
    assert_eq!(cluster.health().lone_copies(), ["disk has only one copy, on node1"]);
    has(&cluster.why("disk"), &["its copy on node2 is stopped, over 2 MiB behind"]);
}

#[test]
fn a_lone_copy_says_which_host_it_waits_for() {
    let mut cluster = Cluster::new(&cib("outdated-only"), "link-cut");
    has(&cluster.problems().join("\n"), &["disk on node2 waits for node1"]);
    cluster.report(1, "disk").as_mut().unwrap().drbd.as_mut().unwrap().disk = "Consistent".to_owned();
    has(&cluster.why("nfs"), &["disk on node2 waits for node1: that host may have newer data"]);
}

#[test]
fn a_file_system_is_nearly_full_at_ninety_percent_of_its_blocks_or_inodes() {
    for (used_percent, inodes_used_percent, text) in [
        (89, 89, None),
        (90, 1, Some("/srv/nfs is 90 % full")),
        (1, 97, Some("/srv/nfs has used 97 % of its inodes")),
    ] {
        let mut cluster = Cluster::in_state("healthy");
        let space = Some(DiskSpace { size_bytes: 1 << 30, used_percent, inodes_used_percent });
        *cluster.report(0, FILES) = Some(DiskReport { space, ..DiskReport::default() });
        let (health, observed) = (cluster.health(), cluster.observed(&format!("{FILES}/disk-space")));
        assert_eq!(health.level(), if text.is_some() { Level::Warning } else { Level::Ok });
        assert_eq!(observed.condition, if text.is_some() { Condition::Down } else { Condition::Up });
        has(&health.verdict(), &Vec::from_iter(text));
        has(&cluster.metrics(), &[&format!("unit=bytes}} {}", f64::from(used_percent) / 100.0)]);
        assert_eq!((health.can_fail_over(), cluster.drain("node1").is_ok()), (Some(true), true));
    }
}

/// The recorded cluster with a volume group in place of its file system, on top of DRBD or not.
fn with_volume_group(is_on_drbd: bool) -> Cluster {
    let cib = cib("healthy")
        .replace("\"Filesystem\"", "\"LVM-activate\"")
        .replace("name=\"fstype\"", "name=\"vgname\"");
    let mut configuration = Configuration::new(xml::Document::parse(&cib).unwrap());
    let constraints = configuration.children(configuration.section("constraints").unwrap());
    for constraint in constraints.into_iter().filter(|_| !is_on_drbd) {
        configuration.document.remove(constraint);
    }
    Cluster::new(&configuration.document.to_string(), "healthy")
}

#[test]
fn a_standby_has_to_see_a_shared_volume_group() {
    for (visibility, expected, text) in [
        (Some(Visibility::Visible), "ready", ""),
        (Some(Visibility::Missing), "blocked", "on node2, the disk of the volume group ext4 is not visible"),
        (Some(Visibility::Partial), "blocked", "on node2, a disk of the volume group ext4 is not visible"),
        (Some(Visibility::TooSmall), "unknown", "still has its old size"),
        (None, "unknown", "its release does not report disks"),
    ] {
        let mut cluster = with_volume_group(false);
        assert!(cluster.report(1, FILES).is_some());
        *cluster.report(1, FILES) = visibility.map(|_| DiskReport { visibility, ..DiskReport::default() });
        assert_eq!(failover(&cluster.health()).name(), Some(expected), "{visibility:?}");
        has(&cluster.why(FILES), &[text]);
        let may_drain = matches!(visibility, None | Some(Visibility::Visible));
        assert_eq!(cluster.drain("node1").is_ok(), may_drain, "{visibility:?}");
    }
    let mut layered = with_volume_group(true);
    assert_eq!(*layered.report(1, FILES), None, "a secondary cannot read DRBD's device");
    assert_eq!(*failover(&layered.health()), Readiness::Ready);
}
