//! Options that promise to change nothing keep that promise, with every command that changes something.

#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

fn golden() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden")
}

/// Runs a command line of pcs, as typed in a shell, on this CIB; gives what it answers and the CIB afterwards.
fn run(command: &str, cib: &str) -> (Output, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("cib.xml");
    fs::write(&path, cib).unwrap();
    let program = env!("CARGO_BIN_EXE_systole");
    let output = Command::new("/bin/sh")
        .args(["-c", &format!("{program} {command}")])
        .current_dir(folder.path())
        .env_clear()
        .env("PATH", "/usr/bin:/bin")
        .env("HOME", folder.path())
        .env("CIB_file", "cib.xml")
        .env("SYSTOLE_AGENTS", golden().join("inputs/agents"))
        .env("SYSTOLE_SOCKET", "/nonexistent/api.sock")
        .stdin(Stdio::null())
        .output()
        .unwrap();
    (output, fs::read_to_string(&path).unwrap())
}

/// Of the recorded command lines that change the CIB, one for each beginning, with the name of its input.
fn changing() -> BTreeMap<String, (String, String)> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(golden().join("pcs")).unwrap().map(|entry| entry.unwrap().path()) {
        let text = fs::read_to_string(path).unwrap();
        let (mut input, mut command) = (String::new(), None);
        for line in text.lines() {
            if let Some(name) = line.strip_prefix("each ") {
                name.clone_into(&mut input);
            } else if let Some(line) = line.strip_prefix("$ ") {
                command = (line.starts_with("pcs ") && !line.contains("; ")).then(|| line.to_owned());
            } else if line.starts_with(['+', '-']) {
                let Some(command) = command.take() else { continue };
                let beginning: Vec<&str> = command.split(' ').take(4).collect();
                found.insert(beginning.join(" "), (command, input.clone()));
            }
        }
    }
    found
}

#[test]
fn what_is_only_tried_changes_nothing() {
    let changing = changing();
    assert!(changing.len() > 50, "{} commands", changing.len());
    for (command, input) in changing.values() {
        let cib = fs::read_to_string(golden().join("inputs").join(input)).unwrap();
        let (output, after) = run(&command.replacen("pcs ", "pcs --dry-run ", 1), &cib);
        let is_unsupported = command.contains(" cluster node ")
            && String::from_utf8_lossy(&output.stderr).contains("does not support --dry-run");
        let code = if is_unsupported { 64 } else { 0 };
        assert_eq!(output.status.code(), Some(code), "{command} --dry-run: {output:?}");
        assert_eq!(after, cib, "{command} --dry-run");
        let (output, after) = run(&format!("{command} --simulate"), &cib);
        assert_eq!(after, cib, "{command} --simulate");
        let is_taken = command.contains("resource disable") || command.contains("safe-disable");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(is_taken || error.contains("'--simulate'"), "{command}: {error}");
        assert_eq!(output.status.success(), is_taken, "{command}: {error}");
    }
}

/// Two resources on one node, the second only beside the first.
const PAIR: &str = r#"<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="o-f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes><resources><primitive id="disk" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="site" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints><rsc_colocation id="c" rsc="site" with-rsc="disk" score="INFINITY"/></constraints></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources><lrm_resource id="disk" type="Dummy" class="ocf" provider="pacemaker"><lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-magic="0:0;1:1:0:a" transition-key="1:1:0:a"/></lrm_resource><lrm_resource id="site" type="Dummy" class="ocf" provider="pacemaker"><lrm_rsc_op id="site_last_0" operation_key="site_start_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0" transition-magic="0:0;2:1:0:a" transition-key="2:1:0:a"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>"#;

#[test]
fn safe_disabling_spares_what_depends_on_it() {
    for command in ["pcs resource disable disk --safe", "pcs resource safe-disable disk"] {
        let (output, after) = run(command, PAIR);
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{command}: {error}");
        assert!(error.contains("'site'"), "{command}: {error}");
        assert_eq!(after, PAIR, "{command}");
    }
    let (output, after) = run("pcs resource disable site --safe", PAIR);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(after.contains("site-meta_attributes-target-role"), "{after}");
}

#[test]
fn a_simulation_tells_what_would_stop() {
    let (output, after) = run("pcs resource disable disk --simulate", PAIR);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("stop disk on n1") && text.contains("stop site on n1"), "{text}");
    assert_eq!(after, PAIR);
    let (output, _) = run("pcs resource disable disk --simulate --brief", PAIR);
    assert_eq!(String::from_utf8_lossy(&output.stdout), "site\n");
}

#[test]
fn a_dry_run_writes_no_corosync_conf() {
    let program = env!("CARGO_BIN_EXE_systole");
    let setup = "pcs cluster setup c a addr=192.0.2.1 --corosync_conf new";
    for command in [
        format!("{setup} --dry-run && test ! -e new"),
        format!(
            "{setup} && cp new old && {program} pcs cluster config update totem token=5000 --corosync_conf new --dry-run \
             && cmp new old"
        ),
    ] {
        let (output, _) = run(&command, PAIR);
        let said = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && said.contains("totem {"), "{command}: {output:?}");
    }
}
