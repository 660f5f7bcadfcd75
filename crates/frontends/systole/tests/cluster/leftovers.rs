//! What a cleanup and the removal of a node leave in `systole status`.

use std::os::unix::fs::PermissionsExt;

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, wait};

/// It runs while the file `up` exists beside it, and does not start while `broken` does.
const AGENT: &str = r#"#!/bin/sh
cd "$(dirname "$0")"
case $1 in
meta-data) echo '<resource-agent name="file"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
start) [ ! -e broken ] && touch up ;;
stop) rm -f up ;;
monitor) [ -e up ] || exit 7 ;;
esac
"#;

const FILES: &str = "agents/ocf/resource.d/test";

fn with_service() -> Host {
    let host = Host::start(&CONFIGURATION.replace("stop-all-resources", "symmetric-cluster"));
    std::fs::create_dir_all(host.tools.path(FILES)).unwrap();
    host.tools.write(&format!("{FILES}/file"), AGENT);
    std::fs::set_permissions(host.tools.path(&format!("{FILES}/file")), PermissionsExt::from_mode(0o755))
        .unwrap();
    says(
        &run(
            &host,
            "pcs resource create web ocf:test:file op monitor interval=1s --group web-group --force --wait",
        ),
        0,
        "",
    );
    host
}

fn checks(host: &Host) -> String {
    run(host, "systole verify --passive web").out
}

#[test]
fn a_cleanup_restarts_the_count_for_a_restart_loop() {
    let host = with_service();
    let crash = || {
        let file = host.tools.path(&format!("{FILES}/up"));
        says(&run(&host, "crm_resource --wait"), 0, "");
        std::fs::remove_file(&file).unwrap();
        wait("the restart", || file.exists().then_some(()));
    };
    (0..2).for_each(|_| crash());
    says(&run(&host, "pcs resource cleanup"), 0, "");
    crash();
    assert!(!checks(&host).contains("restart loop"));
    (0..2).for_each(|_| crash());
    assert!(checks(&host).contains("restart loop (3 recent failures)"));
}

#[test]
fn the_cleanup_of_a_resource_clears_its_failed_start() {
    let host = with_service();
    host.tools.write(&format!("{FILES}/broken"), "");
    run(&host, "pcs resource restart web; crm_resource --wait");
    let screen = run(&host, "systole status --brief");
    says(&screen, 0, "CRITICAL: web is down");
    assert!(
        screen.out.contains("pcs resource cleanup web") && !screen.out.contains("web-group"),
        "{screen:?}"
    );
    says(&run(&host, "pcs resource cleanup web; crm_resource --wait"), 0, "");
    assert!(checks(&host).contains("the last start of web failed"), "it has failed again");
    says(&run(&host, "pcs resource disable web --wait; pcs resource cleanup"), 0, "");
    assert!(checks(&host).contains("then run 'pcs resource cleanup web'"));
    says(&run(&host, "pcs resource cleanup web && systole verify --passive web"), 0, "ready");
}

#[test]
fn no_row_is_more_alarming_than_the_verdict() {
    let screen = run(&with_service(), "systole status --brief").out;
    assert!(screen.starts_with("WARNING") && screen.contains("Warning   fencing is turned off"), "{screen}");
}

#[test]
fn a_removed_node_takes_its_failed_fencings_along() {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, "cibadmin -C -o nodes -X '<node id=\"2\" uname=\"node2\"/>'"), 0, "");
    let failures = || client::Client::connect(host.socket()).unwrap().status().unwrap().fencing.len();
    assert_ne!(run(&host, "pcs stonith fence node2").code, 0);
    assert_eq!(failures(), 1);
    says(&run(&host, "crm_node --force -R node2"), 0, "");
    assert_eq!(failures(), 0);
}
