//! Changes of the configuration from their preview to their end: tried, made, on record, taken back.

mod guards;

use crate::host::{Answer, Host};

pub const CONFIGURATION: &str = r#"<configuration>
  <crm_config><cluster_property_set id="options">
    <nvpair id="fencing" name="stonith-enabled" value="false"/>
    <nvpair id="stopped" name="stop-all-resources" value="true"/>
  </cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/></nodes>
  <resources><primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></resources>
  <constraints/>
</configuration>"#;

/// Runs a command line; the links are those of the classic names only.
pub fn run(host: &Host, line: &str) -> Answer {
    host.run(&line.replace("systole ", concat!(env!("CARGO_BIN_EXE_systole"), " ")))
}

#[track_caller]
pub fn says(answer: &Answer, code: i32, text: &str) {
    let said = format!("{}{}", answer.out, answer.err);
    assert!(answer.code == code && said.contains(text), "{code} and {text:?} expected: {answer:#?}");
}

#[test]
fn a_change_is_tried_made_remembered_and_taken_back() {
    let host = Host::start(CONFIGURATION);
    let before = host.cib();
    says(&run(&host, "pcs resource disable A --dry-run"), 0, "[A: target-role=Stopped]");
    assert_eq!(host.cib(), before);
    says(&run(&host, "pcs resource disable A"), 0, "");
    says(&run(&host, "systole history A"), 0, "pcs resource disable A");
    says(&run(&host, "pcs property set batch-limit=7"), 0, "");
    says(&run(&host, "systole diff 1"), 0, "cluster options: batch-limit=7");
    says(&run(&host, "systole undo 2 --dry-run"), 0, "[A: target-role removed (was Stopped)]");
    says(&run(&host, "systole undo 2"), 0, "Undone: change 2");
    let after = host.cib();
    assert!(after.contains("batch-limit") && !after.contains("target-role"), "{after}");
    says(&run(&host, "pcs property set batch-limit=8"), 0, "");
    says(&run(&host, "systole undo 3"), 1, "'batch-limit' was changed again");
    says(&run(&host, "systole undo 99"), 105, "the history has no change 99");
}

#[test]
fn who_waits_is_told_whether_it_came_about() {
    let host = Host::start(
        &CONFIGURATION.replace(r#"all-resources" value="true""#, r#"all-resources" value="false""#),
    );
    let bad = "pcs resource create B ocf:pacemaker:Dummy state=/nowhere/at/all";
    says(&run(&host, &format!("{bad} --wait=30")), 1, "Error: resource 'B' is not running on any node");
    says(&run(&host, "pcs resource disable A --wait=30"), 0, "Resource 'A' is not running on any node");
    says(&run(&host, "pcs resource enable A --wait=30"), 0, "Resource 'A' is running on node 'node1'");
}

#[test]
fn the_journal_names_the_tool_by_whatever_name_it_was_called() {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, "systole crm_attribute -N node1 -n x -v 1 -l reboot"), 0, "");
    let user = run(&host, "id -un").out;
    let event = format!("x=1 on node1, by {} with crm_attribute on node1", user.trim());
    says(&run(&host, "systole events"), 0, &event);
}

#[test]
fn a_file_is_reached_once() {
    let host = Host::start(CONFIGURATION);
    host.tools.write(
        "wanted.crm",
        "primitive A ocf:pacemaker:Dummy op monitor interval=10s\nprimitive B ocf:pacemaker:Dummy\n",
    );
    says(&run(&host, "systole apply wanted.crm --dry-run"), 0, "[primitive B added]");
    says(&run(&host, "systole apply wanted.crm"), 0, "+ primitive B added");
    says(&run(&host, "systole apply wanted.crm --exit-code"), 3, "Nothing to do");
    host.tools.write(
        "wanted.yaml",
        "primitive:\n  A: {agent: 'ocf:pacemaker:Dummy', op: {monitor: {interval: 10s}}}\n  B: {agent: 'ocf:pacemaker:Dummy'}\n",
    );
    says(&run(&host, "systole apply wanted.yaml --exit-code"), 3, "Nothing to do");
    says(&run(&host, "cibadmin -Q | systole apply - --prune --exit-code"), 3, "Nothing to do");
    host.tools.write("part.crm", "group G A B\n");
    says(&run(&host, "systole apply part.crm --prune"), 65, "G refers to missing object A");
    says(&run(&host, "systole apply part.crm"), 0, "+ group G added");
    says(&run(&host, "systole apply wanted.yaml --exit-code"), 3, "Nothing to do");
    host.tools.write("part.crm", "primitive F stonith:fence_sample\nfencing_topology F\n");
    says(
        &run(&host, "systole apply part.crm --force && cibadmin -Q -o fencing-topology"),
        0,
        "target=\"node1\"",
    );
    // an option has the id that the level would get
    says(&run(&host, "systole apply part.crm --exit-code"), 3, "Nothing to do");
    let options = "property stonith-enabled=false stop-all-resources=true";
    let both = "primitive A ocf:pacemaker:Dummy\nprimitive B ocf:pacemaker:Dummy";
    host.tools.write("part.crm", &format!("{both}\n{options}\n"));
    says(&run(&host, "systole apply part.crm --prune"), 0, "- group G removed");
    host.tools.write("wanted.crm", &format!("primitive A ocf:pacemaker:Dummy\n{options}\n"));
    says(&run(&host, "systole apply wanted.crm --prune"), 0, "- primitive B removed");
    says(&run(&host, "systole apply /dev/null"), 0, "/dev/null is empty");
    says(&run(&host, "systole apply /dev/null --prune"), 65, "would remove everything");
    host.tools.write("bad.crm", "primitive C ocf:pacemaker:Dummy\nprimitve D x\n");
    says(&run(&host, "systole apply bad.crm"), 65, "line 2");
    assert!(!host.cib().contains("\"C\""));
}

#[test]
fn apply_removes_the_state_that_it_has_set_and_keeps_that_of_other_commands() {
    let host = Host::start(CONFIGURATION);
    host.tools.write("cib.xml", &host.cib());
    let plain = "primitive A ocf:pacemaker:Dummy\nprimitive B ocf:pacemaker:Dummy\n";
    host.tools.write("plain", plain);
    let states = [
        ("target-role=Stopped", "target-role=Started"),
        ("is-managed=false", "is-managed=true"),
        ("maintenance=true", "maintenance=false"),
    ];
    for place in ["", "export CIB_file=cib.xml;"] {
        let run = |line: &str| run(&host, &format!("{place} {line}"));
        for (state, other) in states {
            let name = state.split('=').next().unwrap();
            for (file, meta) in [("set", state), ("other", other)] {
                host.tools.write(file, &plain.replace('\n', &format!(" meta {meta}\n")));
            }
            says(&run("systole apply set && systole apply set --exit-code"), 3, "Nothing to do");
            says(&run("systole apply plain"), 0, &format!("B: {name} removed"));
            says(&run(&format!("cibadmin -Q -o resources | grep -c {name}")), 1, "0");
            says(&run(&format!("systole apply other && pcs resource meta A {state}")), 0, "");
            says(&run("systole apply plain"), 0, &format!("A: {state} is left unchanged"));
            says(&run(&format!("cibadmin -Q -o resources | grep -c {name}")), 0, "1");
            says(&run(&format!("pcs resource meta A {name}=")), 0, "");
        }
    }
}

#[test]
fn apply_refuses_a_doubtful_resource_only_when_strict_or_at_a_terminal() {
    let host = Host::start(CONFIGURATION);
    host.tools.write("new", "primitive B ocf:nobody:absent\n");
    says(&run(&host, "systole apply new --strict"), 78, "use --force");
    says(&run(&host, "script -qec 'systole apply new' /dev/null"), 78, "use --force");
    assert!(!host.cib().contains("absent"));
    says(&run(&host, "systole apply new"), 0, "Warning: ");
    assert!(host.cib().contains("absent"));
}

#[test]
fn a_variable_makes_apply_behave_as_in_release_0_3_0() {
    let host = Host::start(CONFIGURATION);
    let apply =
        |modes: &str, words: &str| run(&host, &format!("SYSTOLE_APPLY={modes} systole apply {words}"));
    host.tools.write("typo", "primitive B ocf:pacemaker:Dummy params fkae=1\n");
    host.tools.write("stopped", "primitive B ocf:pacemaker:Dummy meta target-role=Stopped\n");
    host.tools.write("plain", "primitive B ocf:pacemaker:Dummy\n");
    says(&apply("strict", "typo"), 78, "use --force");
    says(&apply("strict,keep-state", "typo --dry-run"), 78, "use --force");
    says(&apply("strict", "typo --force --dry-run"), 0, "");
    says(&apply("strikt", "typo"), 64, "unknown word \"strikt\"");
    says(&apply("", "stopped"), 0, "");
    says(&apply("strict,keep-state", "plain"), 0, "target-role=Stopped is left unchanged");
    says(&apply("strict", "plain"), 0, "target-role removed");
}

#[test]
fn maintenance_has_a_reason_and_an_end() {
    let host = Host::start(CONFIGURATION);
    says(
        &run(&host, "systole maintenance on A --reason 'new disk' --for 2h"),
        0,
        "A is in maintenance; until",
    );
    says(&run(&host, "systole maintenance list"), 0, "A: new disk");
    says(&run(&host, "systole status"), 0, "new disk");
    says(&run(&host, "systole maintenance off A"), 0, "Maintenance of A has ended");
    says(
        &run(&host, "systole maintenance on --cluster --reason switches --for 1h"),
        64,
        "cannot be used with",
    );
    says(&run(&host, "systole maintenance on --cluster --reason switches"), 0, "is in maintenance");
    says(&run(&host, "systole maintenance list"), 0, "--reason switches");
    says(&run(&host, "systole maintenance off --cluster"), 0, "is off");
    says(&run(&host, "systole maintenance list"), 0, "Nothing is in maintenance");
    says(
        &run(&host, "systole maintenance on nothing --reason x"),
        105,
        "there is no node or resource 'nothing'",
    );
    says(&run(&host, "systole doctor"), 2, "fencing is turned off");
}

#[test]
fn the_cluster_ends_a_move_whose_command_is_gone() {
    let host = Host::start(CONFIGURATION);
    // all that such a command leaves
    says(&run(&host, "pcs constraint location add cli-moving-A-to-node1 A node1"), 0, "");
    crate::host::wait("the constraint to go", || (!host.cib().contains("cli-moving")).then_some(()));
    says(&run(&host, "systole history -n 1"), 0, "location add cli-moving-A-to-node1");
    says(
        &run(&host, "pcs resource ban A node1 lifetime=PT1H && systole status"),
        0,
        "A is banned from node1 until 2",
    );
}

#[test]
fn a_service_is_not_stopped_or_forgotten_in_vain() {
    let host = Host::start(&CONFIGURATION.replace("stop-all-resources", "symmetric-cluster"));
    let before = host.cib();
    says(&run(&host, "pcs resource move A"), 1, "Unable to move resource 'A'");
    assert_eq!(host.cib(), before);
    says(&run(&host, "pcs resource restart A"), 0, "A successfully restarted");
    // without a fence device nothing can be stopped
    says(
        &run(&host, "pcs property set stonith-enabled=true && systole status"),
        0,
        "1 problem: no fence device",
    );
    says(&run(&host, "pcs resource restart A"), 1, "Could not complete shutdown of A");
    assert!(!host.cib().contains("target-role"));
    says(&run(&host, "pcs resource delete A"), 1, "Unable to stop: A");
}

/// Version, configuration, attributes and events stay the same, whichever way a command would change them.
#[test]
fn a_dry_run_leaves_a_live_cluster_as_it_is() {
    let host = Host::start(&CONFIGURATION.replace("stop-all-resources", "symmetric-cluster"));
    says(&run(&host, "pcs stonith fence node1 --dry-run"), 1, "node1 cannot be fenced");
    says(&run(&host, "stonith_admin -R d -a fence_none -o pcmk_host_list=node1 && pcs status wait"), 0, "");
    // events of what anybody asked for name the user
    let state = || (host.cib(), run(&host, "systole events | grep -c ' by '; attrd_updater -n a -Q").out);
    let before = state();
    for line in [
        "pcs resource delete A",
        "pcs resource restart A",
        "pcs resource refresh A",
        "pcs node standby node1",
        "pcs stonith fence node1",
        "systole fence test node1",
        "echo resource stop A --dry-run >script; systole crm -f script; :",
        "systole crm resource stop A",
        "systole crm node standby node1 reboot",
        "systole crm configure property batch-limit=1",
        "attrd_updater -n a -U 1",
        "crm_attribute -N node1 -n a -v 1 -l reboot",
        "crm_resource --fail -r A -N node1",
        "crm_ticket -t T --grant --force",
        "cibadmin --erase --force",
        "systole maintenance on A --reason x",
    ] {
        says(&run(&host, &format!("{line} --dry-run")), 0, "Nothing was done");
        assert_eq!(state(), before, "{line}");
    }
    for line in [
        "systole crm resource sec A set a b",
        "systole crm configure cib new x",
        "pcs resource --full debug-stop A",
    ] {
        let answer = run(&host, &format!("{line} --dry-run"));
        assert!(answer.code != 0 && answer.err.contains("does not support --dry-run"), "{line}: {answer:?}");
    }
}

#[test]
fn bash_completes_words_ids_agents_and_parameters() {
    let host = Host::start(CONFIGURATION);
    for (line, word, offered) in [
        ("pcs resource relo", "relo", "relocate"),
        ("pcs resource move A ", "", "node1"),
        ("pcs resource create B ocf:pacemaker:Du", "Du", "Dummy"),
        ("pcs resource update A fak", "fak", "fake="),
        ("pcs resource cleanup node=n", "n", "node1"),
        ("crm_resource -r ", "", "A"),
        ("systole maintenance on ", "", "A node1"),
        ("systole crm resource stop ", "", "A"),
    ] {
        let program = env!("CARGO_BIN_EXE_systole");
        let script = format!(
            "systole() {{ {program} \"$@\"; }}; eval \"$(systole completion)\"\n\
             COMP_LINE='{line}' COMP_POINT=99 _systole x '{word}'; echo ${{COMPREPLY[@]}}"
        );
        host.tools.write("script", &script);
        assert_eq!(host.run("bash script").out.trim(), offered, "{line}");
    }
}

#[test]
fn fencing_gets_another_disk_while_services_run_on() {
    let host = Host::start(CONFIGURATION);
    let metadata = r#"<resource-agent name="fence_scsi"><actions><action name="on" on_target="1" automatic="1"/></actions></resource-agent>"#;
    let calls = host.tools.path("calls");
    host.tools
        .write("fence_scsi", &format!("#!/bin/sh\nsort | xargs >>{}\necho '{metadata}'\n", calls.display()));
    says(&run(&host, "install -D fence_scsi agents/sbin/fence_scsi"), 0, "");
    says(
        &run(
            &host,
            "SYSTOLE_AGENTS=$PWD/agents pcs stonith create d fence_scsi devices=/a pcmk_host_list=node1",
        ),
        0,
        "",
    );
    says(&run(&host, "pcs property set stonith-enabled=true stop-all-resources=false --wait"), 0, "");
    says(&run(&host, "pcs stonith update d devices=/a,/b --force --dry-run"), 0, "A restarts");
    says(&run(&host, "pcs stonith update-scsi-devices d remove /a"), 1, "Cannot remove all devices");
    says(
        &run(&host, "pcs stonith update-scsi-devices d add /b && pcs status wait && cat calls"),
        0,
        "action=on devices=/a,/b",
    );
    assert!(!run(&host, "systole events").out.contains("stop A") && !host.cib().contains("maintenance"));
}

#[test]
fn pcs_debug_shows_what_is_sent() {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, "pcs --debug resource meta A priority=7 2>&1"), 0, "Sending: POST /v1/cib {");
}
