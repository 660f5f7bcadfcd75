//! What `systole service test` moves, reports and leaves behind.

#![allow(clippy::unwrap_used)]

mod three_nodes;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use three_nodes::{Cluster, PROGRAM, wait};

/// Files beside it decide what it does: `RESOURCE-NODE.hold` delays a start, and `.start` or `.stop` has the exit code of that action.
const AGENT: &str = r#"#!/bin/sh
cd "$(dirname "$0")"; copy=$OCF_RESOURCE_INSTANCE-$OCF_RESKEY_CRM_meta_on_node
case $1 in
meta-data) echo '<resource-agent name="file"><parameters/><actions/></resource-agent>' ;;
start) echo "$copy" >>starts; while [ -e "$copy.hold" ]; do sleep 0.05; done
    if [ -e "$copy.start" ]; then echo 'line 3: unknown directive' >&2; echo 'ocf-exit-reason:bad file' >&2; exit "$(cat "$copy.start")"; fi
    touch "$copy" ;;
stop) if [ -e "$copy.stop" ]; then exit 1; fi; rm -f "$copy" ;;
monitor) [ -e "$copy" ] || exit 7 ;;
esac
"#;

/// The group `site` of `address` and `web` runs on node1.
struct Site {
    cluster: Cluster,
    files: PathBuf,
    _directory: tempfile::TempDir,
}

impl Site {
    fn new() -> Site {
        let directory = tempfile::tempdir().unwrap();
        let files = directory.path().join("agents/ocf/resource.d/test");
        fs::create_dir_all(&files).unwrap();
        fs::write(files.join("file"), AGENT).unwrap();
        fs::set_permissions(files.join("file"), fs::Permissions::from_mode(0o755)).unwrap();
        let mut bus = Command::new(PROGRAM);
        bus.args("bus create bus test node1 node2 node3".split(' ')).current_dir(directory.path());
        assert!(bus.status().unwrap().success());
        let site = Site { cluster: Cluster::start(directory.path()), files, _directory: directory };
        site.change("property set stonith-enabled=false load-threshold=2000%");
        site.change("resource defaults update resource-stickiness=100");
        for id in ["address", "web"] {
            site.change(&format!("resource create {id} ocf:test:file op start timeout=300s --group site"));
        }
        assert_eq!(site.starts(), "node1");
        site
    }

    fn change(&self, arguments: &str) {
        self.cluster.run(&format!("pcs {arguments}"));
        self.cluster.run("crm_resource --wait");
    }

    fn set(&self, file: &str, text: &str) {
        fs::write(self.files.join(file), text).unwrap();
    }

    fn unset(&self, file: &str) {
        fs::remove_file(self.files.join(file)).unwrap();
    }

    /// The nodes on which a start of `web` has begun since the last call.
    fn starts(&self) -> String {
        let all = fs::read_to_string(self.files.join("starts")).unwrap();
        self.set("starts", "");
        Vec::from_iter(all.lines().filter_map(|it| it.strip_prefix("web-"))).join(" ")
    }

    #[track_caller]
    fn test(&self, arguments: &str, code: i32, expected: &[&str]) {
        let output = self.cluster.command(&format!("service test {arguments}")).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.code() == Some(code) && expected.iter().all(|it| text.contains(it)),
            "{}: {text}",
            output.status
        );
    }

    /// A test whose start of `web` on node2 is running, and will fail.
    fn held_test(&self) -> Child {
        self.set("web-node2.hold", "");
        self.set("web-node2.start", "1");
        let child = self.cluster.command("service test web").stdout(Stdio::null()).spawn().unwrap();
        wait("the start", || fs::read_to_string(self.files.join("starts")).unwrap().contains("web-node2"));
        child
    }

    fn cib(&self) -> String {
        self.cluster.run("cibadmin -Q")
    }

    #[track_caller]
    fn is_clean_on(&self, node: &str) {
        let cib = self.cib();
        assert!(!cib.contains("cli-moving") && !cib.contains("fail-count"), "{cib}");
        assert!(self.files.join(format!("web-{node}")).exists(), "{cib}");
    }
}

#[test]
fn the_service_visits_each_node_that_can_take_it_and_constraints_of_users_stay() {
    let site = Site::new();
    site.test(
        "web --dry-run",
        0,
        &["Nothing was done.", "The test moves web from node1 to node2, node3 and back"],
    );
    assert_eq!(site.starts(), "");
    site.test(
        "web",
        0,
        &["node1 -> node2: down for", "node3 -> node1", "has worked on node2, node3, and is back on node1"],
    );
    assert_eq!(site.starts(), "node2 node3 node1");
    site.is_clean_on("node1");

    site.change("resource ban site node2");
    site.test("web", 0, &["node2 cannot be tested: a constraint keeps web off it", "has worked on node3,"]);
    assert_eq!(site.starts(), "node3 node1");
    assert!(site.cib().contains("cli-ban-site-on-node2"));
    site.test("web node2 node3", 1, &["node2 cannot be tested", "Nothing was moved"]);
    site.change("node standby node3");
    site.test("web", 1, &["node3 cannot be tested: it is in standby"]);
    assert_eq!(site.starts(), "");
}

#[test]
fn a_test_that_would_do_harm_or_prove_nothing_is_refused() {
    let site = Site::new();
    site.test("nothing", 105, &["there is no service 'nothing'"]);
    site.test("web node9", 105, &["there is no node 'node9'"]);
    for (change, undo, expected) in [
        ("property set maintenance-mode=true", "property set maintenance-mode=false", "in maintenance"),
        ("resource unmanage address", "resource manage address", "unmanaged"),
        ("constraint location add p site node1 INFINITY", "constraint delete p", "would not move web there"),
        ("constraint location add p site node1 5000", "constraint delete p", "would leave it again at once"),
    ] {
        site.change(change);
        site.test("web", 1, &[expected]);
        site.change(undo);
    }
    assert_eq!(site.starts(), "");
    site.change("resource create everywhere ocf:test:file clone");
    site.test("everywhere", 1, &["is cloned"]);
    site.change("resource move-with-constraint site node2");
    site.test("web", 1, &["an earlier move ties web to node2"]);
    assert!(site.cib().contains("cli-prefer-site"));
    site.change("resource disable web");
    site.test("web", 1, &["web is not running"]);
}

#[test]
fn a_failed_start_returns_the_service_to_the_last_good_node_and_stays_a_finding() {
    let site = Site::new();
    site.set("web-node3.start", "1");
    let failure = "the start of web has failed on node3: bad file";
    site.test(
        "web",
        1,
        &[failure, "| line 3: unknown directive", "web is back on node2", "service move web node1"],
    );
    assert_eq!(site.starts(), "node2 node3 node2");
    site.is_clean_on("node2");
    assert!(site.cluster.run("status").contains("the last start of web failed"));

    // "not configured" keeps a resource off all nodes until its cleanup
    site.set("web-node3.start", "6");
    site.test("web node3", 1, &["Warning: on node3, the last start of web failed", "web is back on node2"]);
    site.is_clean_on("node2");

    site.unset("web-node3.start");
    site.test("web node3", 0, &[]);
    assert!(!site.cluster.run("status").contains("the last start of web failed"));
}

#[test]
fn a_colocated_service_is_tested_too_and_never_left_stopped() {
    let site = Site::new();
    site.change("resource create worker ocf:test:file --disabled");
    site.change("constraint colocation add worker with site");
    site.change("resource enable worker");
    site.set("worker-node2.start", "1");
    site.test(
        "web",
        1,
        &["It also interrupts worker.", "the start of worker has failed on node2", "back on node1"],
    );
    site.is_clean_on("node1");
    assert!(site.files.join("worker-node1").exists());

    site.change("resource meta worker critical=false");
    site.change("resource ban worker node2");
    site.test("web node2", 1, &["node2 cannot be tested", "Nothing was moved"]);
}

#[test]
fn a_failed_stop_is_never_cleared() {
    let site = Site::new();
    site.set("web-node2.start", "1");
    site.set("web-node2.stop", "");
    site.test("web", 1, &["the stop of web has failed on node2", "IS NOT RUNNING"]);
    let cib = site.cib();
    assert!(cib.contains("fail-count-web#stop_0") && !cib.contains("cli-moving"), "{cib}");
    assert_eq!(site.starts(), "node2");
}

#[test]
fn an_interrupted_test_cleans_up_and_a_killed_one_leaves_no_constraint() {
    let site = Site::new();
    let mut test = site.held_test();
    kill_process(Pid::from_child(&test), Signal::INT).unwrap();
    site.unset("web-node2.hold");
    assert_eq!(test.wait().unwrap().code(), Some(1));
    assert_eq!(site.starts(), "node2 node1");
    site.is_clean_on("node1");

    let mut test = site.held_test();
    kill_process(Pid::from_child(&test), Signal::INT).unwrap();
    site.unset("web-node2.start");
    site.unset("web-node2.hold");
    assert_eq!(test.wait().unwrap().code(), Some(130));
    assert_eq!(site.starts(), "node2");
    site.is_clean_on("node2");

    // without the test's own preference, the cluster would choose node1
    site.change("resource move site node3");
    site.starts();
    site.set("web-node2.hold", "");
    site.set("web-node2.start", "1");
    let mut test = site.cluster.command("service test web node2").spawn().unwrap();
    wait("the start", || fs::read_to_string(site.files.join("starts")).unwrap().contains("web-node2"));
    test.kill().unwrap();
    test.wait().unwrap();
    site.unset("web-node2.hold");
    wait("the end of the move", || !site.cib().contains("cli-moving"));
    assert_eq!(site.starts(), "node2 node3");
}
