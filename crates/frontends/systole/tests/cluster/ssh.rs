//! `crm cluster run`, `copy` and `diff`, with an ssh whose hosts are folders.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::host::{Answer, Tools, answer};

/// On the host `one`, the folder `here` is `one`; the host `gone` does not answer.
const SSH: &str = r#"#!/bin/sh
while [ "$1" != -- ]; do shift; done
[ "$2" != gone ] || { echo "no route" >&2; exit 255; }
HOST=$2 exec sh -c "$(printf %s "$3" | sed "s,/here/,/$2/,g")"
"#;

fn hosts() -> Tools {
    let tools = Tools::new();
    tools.write("links/ssh", SSH);
    fs::set_permissions(tools.path("links/ssh"), fs::Permissions::from_mode(0o755)).unwrap();
    ["here", "one", "two"].iter().for_each(|host| fs::create_dir(tools.path(host)).unwrap());
    tools
}

fn crm(tools: &Tools, words: &str) -> Answer {
    answer(tools.command(&format!("{} crm cluster {words} 2>&1", env!("CARGO_BIN_EXE_systole"))))
}

#[test]
fn a_command_runs_on_all_hosts_though_one_fails() {
    let ended = crm(&hosts(), "run 'echo on $HOST' one gone two");
    let failure = "ERROR: [gone]: Exited with error code 255. Error output: no route";
    assert_eq!(ended.out, format!("INFO: [one]\non one\n{failure}\nINFO: [two]\non two\n"));
    assert_eq!(ended.code, 1);
}

#[test]
fn a_file_is_copied_with_its_mode_and_compared() {
    let tools = hosts();
    tools.write("here/it's a key", "new\n");
    tools.write("two/it's a key", "old\n");
    fs::set_permissions(tools.path("here/it's a key"), fs::Permissions::from_mode(0o640)).unwrap();
    assert_eq!(crm(&tools, "copy \"here/it's a key\" one").code, 0);
    assert_eq!(fs::metadata(tools.path("one/it's a key")).unwrap().permissions().mode() & 0o777, 0o640);
    assert_eq!(crm(&tools, "diff \"here/it's a key\" one").out, "");
    assert_eq!(
        crm(&tools, "diff \"here/it's a key\" one two").out,
        "--- one\n+++ two\n@@ -1 +1 @@\n-new\n+old\n"
    );
}

#[test]
fn a_dry_run_runs_nothing() {
    let tools = hosts();
    assert_ne!(crm(&tools, "run 'touch ran' one --dry-run").code, 0);
    assert!(!tools.path("ran").exists());
}
