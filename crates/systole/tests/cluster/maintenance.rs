//! Timed maintenance: it leaves nothing behind, and no other command's value expires with it.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, wait};

/// An expired set into which an earlier release has written another value.
fn expired(tag: &str, owner: &str, name: &str, value: &str) -> String {
    let id = format!("{owner}-maintenance");
    format!(
        "<{tag} id='{id}' score='INFINITY'><rule id='{id}-rule' score='INFINITY'>\
         <date_expression id='{id}-end' operation='lt' end='2020-01-01 00:00:00Z'/></rule>\
         <nvpair id='{id}-maintenance' name='maintenance' value='true'/>\
         <nvpair id='{id}-maintenance-reason' name='maintenance-reason' value='x'/>\
         <nvpair id='{id}-{name}' name='{name}' value='{value}'/></{tag}>"
    )
}

fn running() -> String {
    CONFIGURATION.replace(r#"value="true""#, r#"value="false""#)
}

fn with_leftovers() -> String {
    let meta = expired("meta_attributes", "A", "target-role", "Stopped");
    let attributes = expired("instance_attributes", "nodes-1", "rack", "7");
    running()
        .replace(r#""Dummy"/>"#, &format!(r#""Dummy">{meta}</primitive>"#))
        .replace(r#""node1"/>"#, &format!(r#""node1">{attributes}</node>"#))
}

#[test]
fn the_cluster_removes_expired_maintenance_and_keeps_other_values() {
    let host = Host::start(&with_leftovers());
    assert!(!host.cib().contains("maintenance"), "{}", host.cib());
    says(
        &run(&host, "crm_resource -r A --meta -g target-role; crm_attribute -N node1 -n rack -Gq"),
        0,
        "Stopped\n7",
    );
    assert!(!run(&host, "systole events").out.contains("start A"));
    for name in ["A", "node1"] {
        says(&run(&host, &format!("systole maintenance on {name} --reason x --for 1")), 0, "has no unit");
        wait("the set to be removed", || (!host.cib().contains("-maintenance")).then_some(()));
    }
}

#[test]
fn commands_neither_read_nor_write_an_expired_set() {
    let host = Host::start(CONFIGURATION);
    let root = "cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'";
    let list = "systole maintenance list";
    for (change, query, answer) in [
        ("true", "crm_resource -r A --meta -g maintenance", "not found"),
        ("true", "crm_attribute -N node1 -n maintenance -Gq -d unset", "unset"),
        (
            "true",
            "! (pcs node attribute; pcs resource config --output-format=cmd; systole crm node show) | grep maintenance",
            "",
        ),
        ("systole crm resource maintenance A on", list, "A: no reason"),
        ("pcs resource meta A maintenance=true", list, "A: no reason"),
        ("crm_resource -r A --meta -p maintenance -v true", list, "A: no reason"),
        ("systole crm node maintenance node1", list, "node1: no reason"),
        ("pcs node maintenance node1", list, "node1: no reason"),
        ("systole crm resource stop A", "systole status", "disabled"),
        ("pcs resource disable A", "systole status", "disabled"),
        ("systole maintenance off A", "! grep A-maintenance cib.xml && systole status", "disabled"),
        ("crm_attribute -N node1 -n rack -v 8", "pcs node attribute", "node1: rack=8"),
    ] {
        host.tools.write("cib.xml", &format!("<{root}>{}<status/></cib>", with_leftovers()));
        says(&run(&host, &format!("export CIB_file=cib.xml; {change} && {query}")), 0, answer);
    }
}

#[test]
fn maintenance_is_reported_and_every_dialect_ends_it() {
    let host = Host::start(&running());
    for end in [
        "pcs resource meta A maintenance=",
        "systole crm resource maintenance A off",
        "crm_resource -r A --meta -d maintenance",
    ] {
        says(&run(&host, "systole maintenance on A --reason x --for 1h"), 0, "");
        says(
            &run(&host, "systole maintenance on A --reason x --for 2h; systole maintenance list"),
            0,
            "--for 2h",
        );
        says(&run(&host, "systole status"), 0, "Maintenance is on: A in maintenance");
        says(
            &run(&host, &format!("{end} && systole status")),
            0,
            "Warning: A cannot fail over: no other node can take over",
        );
        assert!(!host.cib().contains("A-maintenance"), "{end}");
    }
}
