//! A typo in a resource's parameters is caught before the cluster tries to start it.

#![allow(clippy::unwrap_used)]

mod three_nodes;

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};

use three_nodes::{Cluster, PROGRAM, wait};

/// It accepts `config=good`, and `config=NODE` on that node. Each validation adds a line to the file `calls` beside it.
const AGENT: &str = r#"#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Strict"><version>1.0</version><parameters><parameter name="config"/>
    <parameter name="passwd"/><parameter name="pin" private="1"/></parameters>
    <actions><action name="validate-all" timeout="20s"/></actions></resource-agent>' ;;
monitor) exit 7 ;;
validate-all)
    echo "$OCF_RESKEY_config" >>"$(dirname "$0")/calls"
    case $OCF_RESKEY_config in
    good | "$OCF_RESKEY_CRM_meta_on_node") ;;
    slow) sleep 60 ;;
    *) echo "ocf-exit-reason:$OCF_RESKEY_config does not exist $OCF_RESKEY_passwd $OCF_RESKEY_pin" >&2; exit 5 ;;
    esac ;;
esac
"#;

const QUESTION: &str = "Commit the change anyway?";

struct Setup {
    cluster: Cluster,
    directory: tempfile::TempDir,
}

impl Setup {
    /// It has the disabled resource `vm`, with valid parameters.
    fn new() -> Setup {
        let directory = tempfile::tempdir().unwrap();
        let agent = directory.path().join("agents/ocf/resource.d/test/Strict");
        fs::create_dir_all(agent.parent().unwrap()).unwrap();
        fs::write(&agent, AGENT).unwrap();
        fs::set_permissions(&agent, fs::Permissions::from_mode(0o755)).unwrap();
        let bus = "bus create bus test node1 node2 node3".split(' ');
        assert!(Command::new(PROGRAM).args(bus).current_dir(&directory).status().unwrap().success());
        let cluster = Cluster::start(directory.path());
        cluster.run("pcs property set stonith-enabled=false");
        cluster.run("pcs resource create vm ocf:test:Strict config=good --disabled");
        cluster.run("verify --passive");
        Setup { cluster, directory }
    }

    fn path(&self) -> &Path {
        self.directory.path()
    }

    /// Runs `systole` at a terminal, where `answer` is typed. Gives whether it has succeeded, and the screen.
    fn typed(&self, user: &str, arguments: &str, answer: &str) -> (bool, String) {
        let model = self.cluster.command("");
        let mut script = Command::new("script");
        script.args(["-qec", &format!("{PROGRAM} {arguments}"), "/dev/null"]).current_dir(self.path());
        script.envs(model.get_envs().filter_map(|(name, value)| Some((name, value?)))).env("CIB_user", user);
        let mut child = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut keys = child.stdin.take().unwrap();
        // it may have ended already
        let _ = writeln!(keys, "{answer}");
        let output = child.wait_with_output().unwrap();
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    }

    fn configuration(&self) -> String {
        self.cluster.run("cibadmin -Q -o resources")
    }

    fn calls(&self) -> String {
        fs::read_to_string(self.path().join("agents/ocf/resource.d/test/calls")).unwrap_or_default()
    }
}

#[test]
fn every_front_end_asks_before_it_commits_what_fails_on_all_nodes() {
    let it = Setup::new();
    fs::write(it.path().join("new.crm"), "primitive new ocf:test:Strict params config=typo\n").unwrap();
    let before = it.configuration();
    for command in [
        "pcs resource create new ocf:test:Strict config=typo",
        "resource create new ocf:test:Strict config=typo clone",
        "resource update vm config=typo",
        "crm configure primitive new ocf:test:Strict params config=typo",
        "crm resource param vm set config typo",
        "apply new.crm",
    ] {
        let (is_done, screen) = it.typed("root", command, "n");
        assert!(!is_done && screen.contains(QUESTION), "{command}: {screen}");
        assert!(screen.contains("fails on node1, node2, node3: typo does not exist"), "{command}: {screen}");
        assert_eq!(it.configuration(), before, "{command}");
    }
    let (is_done, screen) = it.typed("root", "resource update vm config=meant", "y");
    assert!(is_done && screen.contains(QUESTION) && it.configuration().contains("meant"), "{screen}");
}

#[test]
fn one_node_that_accepts_it_or_an_unknown_result_gives_only_a_warning() {
    let it = Setup::new();
    for (value, warning) in
        [("node2", "fails on node1, node3: node2 does not exist"), ("slow", "vm was not validated on node1")]
    {
        let (is_done, screen) = it.typed("root", &format!("resource update vm config={value}"), "n");
        assert!(is_done && screen.contains(warning) && !screen.contains(QUESTION), "{screen}");
    }
    it.cluster.run("pcs constraint location vm avoids node3");
    let (is_done, screen) = it.typed("root", "resource update vm config=node3", "n");
    assert!(!is_done && screen.contains("fails on node1, node2:"), "it cannot run on node3: {screen}");
}

#[test]
fn no_agent_runs_without_a_terminal_with_force_or_for_other_changes() {
    let it = Setup::new();
    it.cluster.run("resource update vm config=piped");
    fs::write(it.path().join("new.crm"), "primitive new ocf:test:Strict params config=typo\n").unwrap();
    for command in [
        "resource update vm config=forced --force",
        "resource update vm config=tried --dry-run",
        "crm -F resource param vm set config forced-too",
        "crm --force configure primitive other ocf:test:Strict params config=typo",
        "apply new.crm --force",
        "resource meta vm priority=1",
    ] {
        let (is_done, screen) = it.typed("root", command, "n");
        assert!(is_done && it.calls().is_empty(), "{command}: {screen}");
    }
}

#[test]
fn only_a_user_who_may_make_the_change_runs_the_agent_and_secrets_are_masked() {
    let it = Setup::new();
    for command in [
        "role create r-operator read xpath /cib write xpath //status",
        "role create r-owner read xpath /cib write id vm",
        "user create operator r-operator",
        "user create owner r-owner",
        "enable",
    ] {
        it.cluster.run(&format!("pcs acl {command}"));
    }
    for (user, command) in [("operator", "update vm"), ("owner", "create new ocf:test:Strict")] {
        let (is_done, screen) = it.typed(user, &format!("resource {command} config=typo"), "y");
        assert!(!is_done && screen.contains("ermission denied") && it.calls().is_empty(), "{user}: {screen}");
    }
    let (_, screen) = it.typed("owner", "resource update vm config=typo passwd=S3CR-word pin=S3CR-pin", "n");
    assert!(screen.contains("typo does not exist ****** ******"), "{screen}");
    let mut client = client::Client::connect(it.cluster.socket(2)).unwrap();
    let published = format!("{:?}{}", client.status_with_checks().unwrap(), it.cluster.run("events"));
    assert!(published.contains("typo does not exist") && !published.contains("S3CR"), "{published}");
}

#[test]
fn a_preview_shows_the_failed_check_of_the_node_where_it_would_start() {
    let it = Setup::new();
    it.cluster.run("resource update vm config=typo");
    wait("the failed checks", || {
        let output = it.cluster.command("verify vm").output().unwrap().stdout;
        String::from_utf8_lossy(&output).matches("FAILED").count() == 3
    });
    let preview = it.cluster.run("resource enable vm --dry-run");
    assert!(preview.contains("Warning: vm is likely to fail on node1: the agent's validation"), "{preview}");
    fs::write(
        it.path().join("fixed.crm"),
        "primitive vm ocf:test:Strict params config=good meta target-role=Started\n",
    )
    .unwrap();
    let preview = it.cluster.run("apply fixed.crm --dry-run");
    assert!(preview.contains("vm starts on") && !preview.contains("to fail"), "{preview}");
}
