//! What `systole fence test` proves, and for how long.

#![allow(clippy::unwrap_used)]

mod three_nodes;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use three_nodes::{Cluster, PROGRAM, wait};

/// Its reboot is done by the test, which then removes the file `rebooting`. While the file `lying` exists, it does nothing, and
/// with `failing` it fails.
const AGENT: &str = r#"#!/bin/sh
file=$(dirname "$0")/rebooting
case "$* $(cat)" in
*metadata*) echo '<resource-agent name="fence_slow"><parameters/><actions><action name="reboot"/></actions></resource-agent>' ;;
*action=reboot*) [ -e "$(dirname "$0")/failing" ] && exit 1; [ -e "$(dirname "$0")/lying" ] && exit; touch "$file"; while [ -e "$file" ]; do sleep 0.05; done ;;
esac
"#;

/// It runs on a node while the file of that name exists beside it.
const SERVICE: &str = r#"#!/bin/sh
file=$(dirname "$0")/$OCF_RESKEY_CRM_meta_on_node
case $1 in
meta-data) echo '<resource-agent name="file"><parameters/><actions/></resource-agent>' ;;
start) touch "$file" ;;
stop) rm -f "$file" ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
"#;

fn cluster(directory: &Path) -> Cluster {
    for (name, text) in [("sbin/fence_slow", AGENT), ("ocf/resource.d/test/file", SERVICE)] {
        let agent = directory.join("agents").join(name);
        fs::create_dir_all(agent.parent().unwrap()).unwrap();
        fs::write(&agent, text).unwrap();
        fs::set_permissions(&agent, fs::Permissions::from_mode(0o755)).unwrap();
    }
    let bus = Command::new(PROGRAM)
        .args("bus create bus test node1 node2 node3".split(' '))
        .current_dir(directory)
        .status();
    assert!(bus.unwrap().success());
    let cluster = Cluster::start(directory);
    cluster.run("pcs stonith create pdu fence_slow pcmk_host_map=node1:1;node2:2;node3:3");
    cluster
}

fn is_proven(cluster: &Cluster) -> bool {
    let status: serde_json::Value = serde_json::from_str(&cluster.run("fence status --json")).unwrap();
    status["nodes"].as_array().unwrap().iter().any(|one| one["node"] == "node3" && one["proven"].is_i64())
}

#[test]
fn a_node_that_is_back_before_its_agent_returns_is_proven_until_its_outlet_changes() {
    let directory = tempfile::tempdir().unwrap();
    let mut cluster = cluster(directory.path());
    let mut test = cluster.command("fence test node3 --yes").spawn().unwrap();
    let rebooting = directory.path().join("agents/sbin/rebooting");
    wait("the fence agent", || rebooting.exists());
    cluster.kill_node(3);
    cluster.wait_for_members(1, 2);

    let offline = cluster.command("fence test node3 --yes").output().unwrap();
    assert!(String::from_utf8_lossy(&offline.stderr).contains("node3 is offline"), "{offline:?}");

    cluster.start_node(3);
    let log = directory.path().join("node3.log");
    wait("node3 to stay out", || fs::read_to_string(&log).unwrap().contains("stays out of the cluster"));
    fs::remove_file(rebooting).unwrap();
    assert!(test.wait().unwrap().success() && is_proven(&cluster));
    cluster.wait_for_members(1, 3);

    cluster.run("pcs stonith update pdu pcmk_host_map=node1:1;node2:2;node3:4");
    assert!(!is_proven(&cluster));
    assert!(cluster.run("fence status").contains("not tested since its devices were changed"));
    cluster.run("pcs stonith update pdu pcmk_host_map=node1:8;node2:9;node3:3");
    assert!(is_proven(&cluster), "the stored result holds for the outlet that was tested");
}

/// Exit code and all output.
fn outcome(cluster: &Cluster, arguments: &str) -> (Option<i32>, String) {
    let output = cluster.command(arguments).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
fn fails_with(cluster: &Cluster, arguments: &str, expected: &str) {
    let (code, text) = outcome(cluster, arguments);
    assert!(code != Some(0) && text.contains(expected), "{arguments}: {code:?}: {text}");
}

#[test]
fn a_device_that_failed_its_test_is_skipped_until_it_passes_one() {
    let directory = tempfile::tempdir().unwrap();
    let mut cluster = cluster(directory.path());
    let (lying, rebooting) =
        (directory.path().join("agents/sbin/lying"), directory.path().join("agents/sbin/rebooting"));
    fs::write(&lying, "").unwrap();
    cluster.run("pcs cluster cib older.xml");
    fails_with(&cluster, "fence test node3 --yes", "The cluster does not use pdu for node3 until");
    fails_with(
        &cluster,
        "status --exit-code",
        "node3 cannot be fenced: pdu reported success while it kept running",
    );
    fails_with(&cluster, "doctor", "correct the address or plug of pdu");
    cluster.wait_for_members(1, 2);
    fails_with(&cluster, "fence test node2", "WARNING: without node2 the cluster loses quorum");

    cluster.run("pcs cluster cib-push older.xml --config");
    drop(cluster);
    cluster = Cluster::start(directory.path());
    fails_with(&cluster, "pcs stonith fence node3", "pdu reported success while node3 kept running");
    cluster.run("fence test node3 --status-only");
    fails_with(&cluster, "fence status", "node3: CANNOT BE FENCED");
    assert!(!outcome(&cluster, "fence test node2").1.contains("WARNING"));

    cluster.run("fence test node3 --dry-run");
    fs::remove_file(lying).unwrap();
    let mut test = cluster.command("fence test node3 --yes").spawn().unwrap();
    wait("the fence agent", || rebooting.exists());
    cluster.kill_node(3);
    cluster.wait_for_members(1, 2);
    fs::remove_file(rebooting).unwrap();
    assert!(test.wait().unwrap().success() && is_proven(&cluster));
}

fn copies(directory: &Path) -> Vec<&'static str> {
    let runs = |node: &&str| directory.join("agents/ocf/resource.d/test").join(node).exists();
    ["node1", "node2", "node3"].into_iter().filter(runs).collect()
}

fn with_service_on_node3(directory: &Path) -> Cluster {
    let cluster = cluster(directory);
    cluster.run("pcs resource create app ocf:test:file --disabled");
    cluster.run("pcs constraint location app prefers node3=100 node1=50");
    cluster.run("pcs resource enable app --wait");
    assert_eq!(copies(directory), ["node3"]);
    cluster
}

#[test]
fn a_test_moves_the_services_first_and_leaves_no_standby() {
    let directory = tempfile::tempdir().unwrap();
    let (path, mut cluster) = (directory.path(), with_service_on_node3(directory.path()));
    let (failing, rebooting) = (path.join("agents/sbin/failing"), path.join("agents/sbin/rebooting"));
    fs::write(&failing, "").unwrap();
    let (code, text) = outcome(&cluster, "fence test node3 --yes");
    assert!(code == Some(1) && text.contains("Moving the services off node3: app"), "{code:?}: {text}");
    wait("the service to return", || copies(path) == ["node3"]);
    fs::remove_file(failing).unwrap();

    cluster.run("crm_resource --wait");
    let mut test = cluster.command("fence test node3 --yes").spawn().unwrap();
    wait("the fence agent", || rebooting.exists());
    assert_eq!(copies(path), ["node1"]);
    cluster.kill_node(3);
    fs::remove_file(&rebooting).unwrap();
    assert!(test.wait().unwrap().success());
    cluster.start_node(3);
    wait("the service to return", || copies(path) == ["node3"]);

    cluster.run("pcs constraint location app avoids node1 node2 --force");
    let mut test = cluster.command("fence test node3 --yes").spawn().unwrap();
    wait("the fence agent", || rebooting.exists());
    assert!(copies(path).is_empty(), "a service that cannot move is stopped");
    cluster.kill_node(3);
    fs::remove_file(rebooting).unwrap();
    assert!(test.wait().unwrap().success());
}

#[test]
fn after_a_false_fencing_the_status_names_the_service_and_the_remedy() {
    let directory = tempfile::tempdir().unwrap();
    let cluster = with_service_on_node3(directory.path());
    fs::write(directory.path().join("agents/sbin/lying"), "").unwrap();
    cluster.run("crm_attribute --name stonith-timeout --update 10s");
    cluster.run("pcs stonith fence node3");
    wait("the wait for an administrator", || cluster.run("status").contains("-> bring node3 back"));
    let status = cluster.run("status");
    assert!(
        status.contains("node3 kept running after it was reported as fenced, and may still run app"),
        "{status}"
    );
    assert_eq!(copies(directory.path()), ["node3"]);
}

#[test]
fn a_device_that_points_at_another_nodes_machine_is_only_tested_by_force() {
    let directory = tempfile::tempdir().unwrap();
    let (path, cluster) = (directory.path(), with_service_on_node3(directory.path()));
    fs::write(path.join("agents/sbin/failing"), "").unwrap();
    cluster.run("pcs stonith update pdu pcmk_host_map=node1:1;node2:2;node3:2");
    for command in ["node3 --yes", "node2 --yes", "node3 --status-only", "node3 --dry-run"] {
        fails_with(
            &cluster,
            &format!("fence test {command}"),
            "was not tested, because pdu has for node3 and node2 the same plug, 2",
        );
    }
    assert_eq!(copies(path), ["node3"]);
    assert!(!cluster.run("stonith_admin --history *").contains("node"), "no device was used");

    cluster.run("fence test node1 --status-only");
    fails_with(&cluster, "fence test node2 --yes --force", "fencing of node2 failed");
}
