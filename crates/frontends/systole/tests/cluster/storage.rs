//! Mistakes in the configuration that defeat a failover: `doctor`, `status`, `why`, `survive` and the metrics agree on them.

use serde_json::Value;

use crate::changes::says;
use crate::remedies::{DELAY, Saved};

/// The command, the file in `../field`, and parts of the answer. A part that begins with `!` must be missing.
const ANSWERS: [(&str, &str, &[&str]); 17] = [
    (
        "doctor",
        "one-disk-twice",
        &["[70] critical", "exports on n2 and pages on n3", "xfs file system on /dev/mapper/mpatha"],
    ),
    ("status", "one-disk-twice", &["1 problem: exports on n2 and pages on n3"]),
    ("survive", "one-disk-twice", &["DATA IS IN DANGER", "Verdict: fails"]),
    (
        "doctor",
        "mount-on-secondary",
        &[
            "[71] critical",
            "fs is placed on n2, and disk is promoted on n1",
            "colocation add fs with Promoted disks",
        ],
    ),
    ("status", "mount-on-secondary", &["Warning: fs cannot fail over: fs needs /dev/drbd0"]),
    ("survive", "mount-on-secondary", &["Verdict: unknown", "not colocated with its promoted role"]),
    (
        "doctor",
        "volume-apart",
        &["[71] critical", "of vg, but is neither with it nor after it", "1 critical"],
    ),
    ("status", "volume-apart", &["Warning: fs cannot fail over"]),
    ("why fs", "volume-apart", &["it cannot fail over: fs needs /dev/data/lv"]),
    ("status", "against-group", &["the order o1 contradicts the group g", "Down: fs, vg", "!starting"]),
    (
        "why fs",
        "against-group",
        &["will not be started", "pcs constraint delete o1", "!next: start", "!starting"],
    ),
    ("why vg", "against-group", &["the order o1 contradicts the group g", "after that it would be started"]),
    (
        "doctor",
        "against-group",
        &["[ 1] critical", "the order o1 contradicts the group g", "!starting", "!ignores"],
    ),
    ("doctor", "migrates-back", &["!interruption", "![34]"]),
    ("status", "same-bmc", &["Warning: web cannot fail over", "same BMC address"]),
    ("doctor", "same-bmc", &["[30] critical", "1 critical"]),
    ("metrics", "same-bmc", &["systole_failover_blocked 1"]),
];

#[test]
fn each_saved_cluster_has_its_answer() {
    for (command, file, parts) in ANSWERS {
        let path = format!("{}/tests/field/{file}.xml", env!("CARGO_MANIFEST_DIR"));
        let mut program = std::process::Command::new(env!("CARGO_BIN_EXE_systole"));
        program.args(command.split(' '));
        let program = if command.starts_with("metrics") {
            program.env("CIB_file", &path)
        } else {
            program.args(["-x", &path])
        };
        let output = program.output().unwrap();
        let answer = String::from_utf8(output.stdout).unwrap();
        assert!(!answer.is_empty(), "{command} {file}: {}", String::from_utf8_lossy(&output.stderr));
        for part in parts {
            let (text, is_wanted) = part.strip_prefix('!').map_or((*part, true), |it| (it, false));
            assert_eq!(answer.contains(text), is_wanted, "{command} {file}: {part}\n{answer}");
        }
    }
}

const VG: &str = "primitive vg LVM-activate params vgname=data vg_access_mode=system_id";

const FS: &str = "primitive fs Filesystem params device=/dev/data/lv directory=/srv fstype=xfs";

const EXPORT: &str = "primitive export exportfs params directory=/srv/www clientspec=192.0.2.0/24 fsid=1";

const FOLLOWS_DRBD: &str = "colocation c inf: fs r0s:Promoted; order o r0s:promote fs:start";

fn mount(id: &str, device: &str) -> String {
    format!("primitive {id} Filesystem params device=\"{device}\" directory=/{id} fstype=ext4")
}

/// It is promoted on node1, and could be on node2.
fn drbd(id: &str) -> String {
    format!(
        "primitive {id} ocf:linbit:drbd params drbd_resource={id}; clone {id}s {id} meta promotable=true notify=true; \
         location {id}-1 {id}s role=Promoted 200: node1; location {id}-2 {id}s role=Promoted 100: node2"
    )
}

/// The findings about storage, such as `71 critical`, each with its command.
fn storage_findings(saved: &Saved) -> Vec<(String, String)> {
    let all: Vec<Value> = serde_json::from_str(&saved.run("systole doctor --json").out).unwrap();
    let own = all.iter().filter(|it| matches!(it["number"].as_u64().unwrap(), 39 | 70..=73));
    let text = |it: &Value, name: &str| it[name].as_str().unwrap().to_owned();
    own.map(|it| (format!("{} {}", it["number"], text(it, "severity")), text(it, "command"))).collect()
}

fn is_blocked(saved: &Saved) -> bool {
    serde_json::from_str::<Value>(&saved.run("systole status --json").out).unwrap()["can_fail_over"] == false
}

/// Checks the findings, that `status` agrees with them, and that a printed command cures them.
#[track_caller]
fn assert_findings(text: &str, expected: &[&str]) {
    let saved = Saved::new(DELAY, text);
    let found = storage_findings(&saved);
    assert_eq!(Vec::from_iter(found.iter().map(|it| &*it.0)), expected, "{text}: {found:?}");
    assert_eq!(is_blocked(&saved), expected.iter().any(|it| it.ends_with("critical")), "{text}");
    if let [(_, command)] = &found[..]
        && command.starts_with("pcs ")
    {
        says(&saved.run(command), 0, "");
        assert_eq!(storage_findings(&saved), [], "{text}: {command}");
        assert!(!is_blocked(&saved), "{text}: {command}");
    }
}

#[test]
fn sound_storage_gets_no_finding() {
    let (r0, on_drbd) = (drbd("r0"), mount("fs", "/dev/drbd0"));
    for text in [
        format!("{}; {}", mount("a", "/dev/sdb1"), mount("b", "LABEL=b")),
        format!("{VG}; {FS}; {EXPORT}; group g vg fs export"),
        format!("{VG}; {FS}; {EXPORT}; colocation c inf: vg fs export; order o vg fs export"),
        // both are with a third resource, and ordered through it
        format!(
            "{VG}; {FS}; primitive x DUMMY; colocation c inf: vg x; colocation d inf: fs x; order o vg x fs"
        ),
        format!("{VG}; {FS}; order o vg fs; location l vg -inf: node2; location m fs -inf: node2"),
        format!("{r0}; {on_drbd}; {FOLLOWS_DRBD}"),
        format!("{r0}; {VG}; {FS}; group g vg fs; {}", FOLLOWS_DRBD.replace("fs", "g")),
        format!("{VG} activation_mode=shared; {}; group g vg fs; clone all g", FS.replace("xfs", "gfs2")),
        format!("{}; {}; group g a b", mount("a", "/dev/sdb1"), mount("b", "/dev/sdb1")),
        format!("{} force_clones=true; clone all a", mount("a", "/dev/sdb1")),
    ] {
        assert_findings(&text, &[]);
    }
}

#[test]
fn a_user_must_be_with_its_provider() {
    let unit = "primitive lun iSCSILogicalUnit params target_iqn=iqn.a lun=1 path=/dev/sdb";
    for (provider, user) in [
        (VG, FS.replace("/dev/data/lv", "/dev/mapper/data-lv")),
        (VG, mount("fs", "LABEL=data")),
        ("primitive vg ZFS params pool=tank", mount("fs", "/dev/zvol/tank/a")),
        ("primitive vg mdraid params md_dev=/dev/md0 mdadm_conf=/etc/md", mount("fs", "/dev/md0p1")),
        (&FS.replace(" fs ", " vg "), EXPORT.replace(" export ", " fs ")),
        ("primitive vg iSCSITarget params iqn=iqn.a", unit.replace(" lun ", " fs ")),
    ] {
        assert_findings(&format!("{provider}; {user}; order o vg fs"), &["71 critical"]);
    }
    let on_drbd =
        format!("{}; {}; order o r0s:promote fs:start", drbd("r0"), mount("fs", "/dev/drbd/by-res/r0/0"));
    assert_findings(
        &format!("{on_drbd}; colocation c inf: fs r0s; location l fs 50: node2"),
        &["71 critical"],
    );
}

#[test]
fn a_pair_that_only_a_failed_resource_separates_is_a_warning() {
    let optional = format!("{VG}; {FS}; order o vg fs; colocation c 500: fs vg");
    assert_findings(&optional, &[]);
    // now one stays when the other has to leave
    let sticky = format!("{optional}; rsc_defaults resource-stickiness=1000");
    assert_findings(&sticky, &["71 warning"]);
    says(&Saved::new(DELAY, &sticky).run("systole doctor | tr -s ' \\n' ' '"), 0, "change the colocation c");
    assert_findings(&sticky.replace("500:", "inf:"), &[]);
}

#[test]
fn a_pair_that_a_failover_separates_is_critical() {
    let text = format!(
        "node 3: node3; {VG}; {FS}; order o vg fs; location a vg 90: node1; location b fs 90: node1; \
         location c vg 50: node2; location d fs 50: node3"
    );
    let saved = Saved::new(DELAY, &text);
    let answer = saved.run("crm_simulate -x cib.xml -S -u node3 -O new.xml && systole doctor -x new.xml");
    says(&answer, 2, "after the loss of node1, they go to different nodes");
}

#[test]
fn a_user_must_start_after_its_provider() {
    let on_drbd = format!("{}; {}; colocation c inf: fs r0s:Promoted", drbd("r0"), mount("fs", "/dev/drbd0"));
    assert_findings(&format!("{VG}; {FS}; colocation c inf: fs vg"), &["72 critical"]);
    assert_findings(&format!("{VG}; {FS}; group g fs vg"), &["72 critical"]);
    assert_findings(&format!("{VG}; {FS}; group g vg fs meta ordered=false"), &["72 critical"]);
    assert_findings(&format!("{on_drbd}; order o r0s fs"), &["39 critical"]);
    let below = format!("{}; {VG}; {FS}; group g vg fs; colocation c inf: g r0s:Promoted", drbd("r0"));
    assert_findings(&below, &["39 critical"]);
    // the volume group is active on the other node already
    let shared = format!("{VG} activation_mode=shared; clone vgs vg; {FS}; colocation c inf: fs vgs");
    assert_findings(&shared, &["72 warning"]);
}

#[test]
fn what_only_one_host_may_open_is_on_one_node() {
    for text in [
        format!("{}; {}", mount("a", "/dev/sdb1"), mount("b", "/dev/sdb1")),
        format!("{}; {}; colocation c 500: a b", mount("a", "UUID=1"), mount("b", "/dev/disk/by-uuid/1")),
        format!("{}; clone all a", mount("a", "/dev/disk/by-id/wwn-0x5000")),
        format!("{VG}; {}", VG.replace(" vg ", " other ")),
        "primitive a ZFS params pool=tank; primitive b ZFS params pool=tank".to_owned(),
    ] {
        assert_findings(&text, &["70 critical"]);
    }
}

#[test]
fn a_change_that_mounts_a_disk_twice_is_worse() {
    let saved = Saved::new(DELAY, &format!("{}; {}", mount("a", "/dev/sdb1"), mount("b", "/dev/sdc1")));
    let answer = saved.run("sed s/sdc1/sdb1/ cib.xml >new.xml && systole survive cib.xml --against new.xml");
    says(&answer, 1, "both use the ext4 file system on /dev/sdb1");
}

#[test]
fn a_device_that_cannot_be_identified_is_unknown() {
    let pinned = "location l a -inf: node2; location m b -inf: node1";
    for text in [
        format!("{}; {}; {pinned}", mount("a", "/dev/sdb1"), mount("b", "/dev/sdb1")),
        format!("{}; clone all a", mount("a", "/dev/sdb1")),
        format!("{VG}; {}", mount("fs", "LABEL=data")),
        format!("{}; {}; {}; {FOLLOWS_DRBD}", drbd("r0"), drbd("r1"), mount("fs", "/dev/drbd1")),
    ] {
        assert_findings(&text, &["73 note"]);
    }
}

#[test]
fn an_accepted_finding_blocks_nothing() {
    assert_findings(&format!("{VG}; {FS} meta accepted-findings=72; colocation c inf: fs vg"), &[]);
}

#[test]
fn a_running_group_cannot_fail_over_against_its_order() {
    let saved = Saved::new(DELAY, "primitive a DUMMY; primitive b DUMMY; group g a b");
    let order = r#"cibadmin -C -o constraints -X '<rsc_order id="back" first="b" then="a"/>'"#;
    let answer = saved.run(&format!("{order} && systole status"));
    says(&answer, 0, "a, b cannot fail over: the order back contradicts the group g");
    says(&saved.run("systole doctor"), 2, "pcs constraint delete back");
}

const THREE: &str = "primitive a DUMMY; primitive b DUMMY; primitive c DUMMY; group g a b";

#[test]
fn what_waits_for_a_cycle_is_not_starting() {
    let saved = Saved::new(DELAY, &format!("{THREE}; order back b a; order o g c"));
    says(&saved.run("systole status"), 0, "1 problem: the order back contradicts the group g (a, b, c)");
}

/// The scheduler ignores one of these orders.
#[test]
fn a_cycle_that_the_cluster_breaks_is_no_obstacle() {
    let saved = Saved::new(DELAY, &format!("{THREE}; order o b c; order back c a"));
    says(&saved.run("systole status"), 0, "Services are up");
}

#[test]
fn a_resource_that_cannot_migrate_is_interrupted_by_its_return() {
    for (setting, is_reported) in [("true", false), ("false", true)] {
        let saved = Saved::new(
            DELAY,
            &format!("primitive a DUMMY meta allow-migrate={setting}; location l a 50: node1"),
        );
        assert_eq!(saved.run("systole doctor").out.contains("[34]"), is_reported);
    }
}
