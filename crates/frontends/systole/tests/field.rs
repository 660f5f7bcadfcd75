//! Logs and configurations in the shape of those that users have published, with what the answers must and must not say.

#![allow(clippy::unwrap_used)]

use std::process::Command;

/// The command, the file, and parts of the answer. A part that begins with `!` must be missing.
const CASES: [(&str, &str, &[&str]); 21] = [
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

test_data::needs_shared!(
    "needs ../shared: the inputs of the field findings",
    #[test]
    fn each_case_has_its_answer() {
        for (command, file, parts) in CASES {
            let mut program = Command::new(env!("CARGO_BIN_EXE_systole"));
            program.args(command.split(' ')).arg(test_data::shared(&format!("findings/inputs/field-{file}")));
            let answer = String::from_utf8(program.env("TZ", "UTC").output().unwrap().stdout).unwrap();
            for part in parts {
                let (text, is_wanted) = part.strip_prefix('!').map_or((*part, true), |it| (it, false));
                assert_eq!(answer.contains(text), is_wanted, "{command} {file}: {part}\n{answer}");
            }
        }
    }
);
