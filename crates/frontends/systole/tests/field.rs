//! Logs and configurations in the shape of those that users have published, with what the answers must and must not say.
//! The files are in `field/`. `cluster/storage.rs` has the answers for the other CIBs there.

#![allow(clippy::unwrap_used)]

use std::path::Path;
use std::process::Command;

/// The command, the file, and parts of the answer. A part that begins with `!` must be missing.
const CASES: [(&str, &str, &[&str]); 27] = [
    ("incidents", "device-twice.log", &["might be active on 2 nodes", "!second copy", "!Downtime"]),
    ("incidents", "hidden-cause.log", &["followed from this: the attribute pingd of n2 changed"]),
    ("incidents", "hung-monitor.log", &["db was down for 0.2 s to 13 min"]),
    ("incidents", "link-monitor.log", &["Monitoring of uplink failed"]),
    ("incidents", "no-device.log", &["no STONITH resources have been defined  (2 times"]),
    ("incidents", "old-failure.log", &["Nov 5 03:10:07 2026", "!Unknown: when db failed"]),
    ("incidents", "other-hostname.log", &["1 incident.", "n2 was lost", "!what n2 logged"]),
    ("incidents", "planned-move.log", &["1 incident.", "whether web stopped on n1"]),
    ("incidents", "same-second.log", &["0 incidents.", "!Downtime"]),
    ("incidents", "terminal-wrap.log", &["n2 fenced by n1", "from n2 to n1", "!what n logged"]),
    ("incidents", "pacemaker-3.0.0.log", TWO_MOVES),
    ("incidents", "pacemaker-3.0.1.log", TWO_MOVES),
    (
        "incidents",
        "after-cleanup.log",
        &["1 incident.", "10:00:40  the cluster decided to move fs", "cause is unknown", "!cleared"],
    ),
    (
        "incidents",
        "first-standby.log",
        &["1 incident.", "standby=on", "with crm_attribute on n1", "!cause is unknown"],
    ),
    (
        "incidents",
        "failed-migration.log",
        &["1 incident.", "vm failed on n1 (migrate_to", "vm started on n2", "!second copy"],
    ),
    ("incidents", "lines-twice.log", &["0 incidents.", "!Downtime"]),
    ("doctor -x", "false-warnings.xml", &["No problems found"]),
    ("survive -x", "gfs2-unfenced.xml", &["n1 loses power: shared STAYS DOWN", "Verdict: fails"]),
    ("why fs -x", "gfs2-unfenced.xml", &["fs: started on n1, n2, n3", "!would be stopped"]),
    ("why fs -x", "not-promotable.xml", &["waits for the promote of disks (disk-fs)"]),
    ("doctor -x", "not-promotable.xml", &["pcs resource meta disks promotable=true", "!unknown reason"]),
    ("doctor -x", "same-bmc.xml", &["[30] critical", "same BMC address"]),
    ("survive -x", "same-bmc.xml", &["same BMC address", "Verdict: unknown"]),
    ("why fs -x", "two-anchors.xml", &["no node is left for fs", "fs-disk", "fs-vip"]),
    ("doctor -x", "two-anchors.xml", &["no node is left for fs", "1 critical", "!unknown reason"]),
    ("why web -x", "two-rules.xml", &["<rule id=\"web-place-rule\"/>", "!pcmk__"]),
    ("doctor -x", "two-rules.xml", &["rule web-place-rule-0 of constraint web-place", "!pcmk__"]),
];

const TWO_MOVES: &[&str] = &[
    "2 incidents.",
    "down for up to 4.0 s, and went from n1 to n2",
    "down for up to 4.0 s, and went from n2 to n1",
];

const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/field");

#[track_caller]
fn check(answer: &str, parts: &[&str], case: &str) {
    for part in parts {
        let (text, is_wanted) = part.strip_prefix('!').map_or((*part, true), |it| (it, false));
        assert_eq!(answer.contains(text), is_wanted, "{case}: {part}\n{answer}");
    }
}

#[test]
fn each_case_has_its_answer() {
    for (command, file, parts) in CASES {
        let mut program = Command::new(env!("CARGO_BIN_EXE_systole"));
        program.args(command.split(' ')).arg(Path::new(FILES).join(file));
        let answer = String::from_utf8(program.env("TZ", "UTC").output().unwrap().stdout).unwrap();
        check(&answer, parts, &format!("{command} {file}"));
    }
}

#[test]
fn the_manual_shows_the_incident_that_the_program_prints() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::copy(Path::new(FILES).join("link-monitor.log"), folder.path().join("messages")).unwrap();
    let mut program = Command::new(env!("CARGO_BIN_EXE_systole"));
    program.args(["incidents", "messages"]).current_dir(folder.path()).env("TZ", "UTC");
    let answer = String::from_utf8(program.output().unwrap().stdout).unwrap();
    let incident = answer.split_once("\n\n").unwrap().0;
    assert!(incident.contains("Downtime"), "{answer}");
    for page in ["README.md", "docs/operate/incidents.md"] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(page);
        let text = std::fs::read_to_string(path).unwrap();
        assert!(text.contains(&format!("\n{incident}\n```")), "{page} has to show:\n{incident}");
    }
}

/// Runs commands on an empty CIB, and checks all that the last one prints. All others must succeed.
#[track_caller]
fn session(commands: &[&str], code: i32, parts: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    let (last, before) = commands.split_last().unwrap();
    let script = format!(
        "set -e; mkdir links; \"$0\" install-links links >log; ln -sf \"$0\" links/systole; PATH=$PWD/links:/usr/bin:/bin
        cibadmin --empty >cib.xml; export CIB_file=cib.xml; {{ :\n{}\n}} >log; exec 2>&1; {last}",
        before.join("\n")
    );
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_systole")]).current_dir(folder.path()).env_clear();
    shell.env("HOME", folder.path()).env("FILES", FILES).env("SYSTOLE_AGENTS", format!("{FILES}/agents"));
    let output = shell.env("SYSTOLE_SOCKET", folder.path().join("none")).output().unwrap();
    let answer = Vec::from_iter(String::from_utf8_lossy(&output.stdout).split_whitespace()).join(" ");
    assert_eq!(
        output.status.code(),
        Some(code),
        "{last}: {answer}\n{}",
        String::from_utf8_lossy(&output.stderr)
    );
    check(&answer, parts, last);
}

const LOADERS: [&str; 2] = ["systole crm configure load update", "systole apply"];

#[test]
fn the_old_names_of_required_parameters_are_only_deprecated() {
    for load in LOADERS {
        let loaded = format!("{load} \"$FILES/old-names.crm\" && cibadmin -Q");
        session(
            &[&loaded],
            0,
            &["'ipaddr' is deprecated", "'login' is deprecated", "!required", "vcenter.invalid"],
        );
        let without = "sed s/login=fence// \"$FILES/old-names.crm\" >text";
        session(&[without, &format!("{load} text || true")], 0, &["required parameter", "username"]);
    }
}

#[test]
fn a_misspelt_option_of_an_operation_gets_a_warning() {
    let warning: &[&str] = &["'timout' is not an option of an operation", "did you mean 'timeout'"];
    for load in LOADERS.map(|it| format!("{it} \"$FILES/timout.crm\"")) {
        session(&[&load], 0, warning);
        session(&[&load, "systole doctor || true"], 0, warning);
    }
    let with = |words: &str| {
        format!(
            "crm_attribute -n stonith-enabled -v false && systole crm configure primitive a ocf:pacemaker:Dummy op monitor interval=9 {words}"
        )
    };
    session(&[&with("on_fail=block")], 0, &["did you mean 'on-fail'"]);
    session(&[&with("op_meta enabeld=false")], 0, &["did you mean 'enabled'"]);
    session(&[&with("OCF_CHECK_LEVEL=10 ip=192.0.2.1 depth=0")], 0, &["!not an option"]);
    session(
        &["systole pcs -f cib.xml resource create a ocf:pacemaker:Dummy op stop timout=300s"],
        1,
        &["timout"],
    );
}

#[test]
fn a_property_has_its_value_under_each_of_its_names() {
    for (set, asked, value) in [
        ("fencing-enabled", "stonith-enabled", "false"),
        ("stonith-enabled", "fencing-enabled", "false"),
        ("fencing-timeout", "stonith-timeout", "77s"),
    ] {
        let (set, line) =
            (format!("systole pcs -f cib.xml property set {set}={value}"), format!("{asked}: {value}"));
        session(&[&set, &format!("systole pcs -f cib.xml property config {asked}")], 0, &[&line]);
        session(&[&set, &format!("systole crm configure get_property {asked}")], 0, &[value]);
        let defaults = ["!stonith-enabled: true", "!stonith-timeout: 60s"];
        session(
            &[&set, "systole pcs -f cib.xml property config --all"],
            0,
            &[defaults[usize::from(value != "false")], value],
        );
    }
    session(&["systole pcs -f cib.xml property config fencing-enabled"], 0, &["fencing-enabled: true"]);
}
