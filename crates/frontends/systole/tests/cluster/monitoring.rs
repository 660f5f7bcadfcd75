//! What monitoring agents and log filters read.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, read, wait};

#[test]
fn attributes_are_where_pcp_reads_them() {
    let host = Host::start(CONFIGURATION);
    for command in ["cibadmin --query --local", "cibadmin -Q --no-children"] {
        let text = run(&host, command).out;
        assert!(text.split(' ').nth(6).unwrap().starts_with("cib-last-written="), "{text}");
        xml::Document::parse(&text).unwrap();
    }
    let old = r#"orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0""#;
    says(&run(&host, "crm_mon -X --inactive"), 0, &format!(r#"{old} removed="false" maintenance="false"/>"#));
    let for_pcp = run(&host, "PCP_VERSION=6.3.8 crm_mon -X --inactive");
    says(&for_pcp, 0, &format!(r#"{old} removed="false"/>"#));
    says(&for_pcp, 0, r#"<cluster_options stonith-enabled="false" "#);
}

#[test]
fn a_failure_is_logged_in_both_wordings() {
    let host = Host::start(CONFIGURATION);
    let fail =
        "crm_attribute -n stop-all-resources -D && crm_resource --wait && crm_resource --fail -r A -N node1";
    says(&run(&host, fail), 0, "");
    let log = wait("the recovery", || {
        Some(read(&host.tools.path("daemon.log")))
            .filter(|it| it.contains("Actions: Recover    A   ( node1 )"))
    });
    for (start, end) in [
        ("info: start A on node1: ok", r#" kind="operation""#),
        ("notice: Result of start operation for A on node1: ok", " | systole"),
        ("warning: Unexpected result (error", " of A on node1 | systole"),
    ] {
        assert!(log.lines().any(|it| it.contains(start) && it.ends_with(end)), "{start}: {log}");
    }
}
