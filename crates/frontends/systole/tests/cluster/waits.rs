//! Every command shows the same wait with its remedy, and the remedy ends it.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, wait};

#[test]
fn a_node_that_cannot_be_fenced_is_a_wait_everywhere_until_it_is_confirmed() {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, "cibadmin -C -o nodes -X '<node id=\"2\" uname=\"node2\"/>'"), 0, "");
    says(&run(&host, "pcs stonith create F fence_none pcmk_host_list=node1 --force"), 0, "");
    says(&run(&host, "pcs property set stonith-enabled=true stop-all-resources=false"), 0, "");
    let counts = |count: u32| {
        let metrics = run(&host, "systole metrics").out;
        metrics.contains(&format!("\nsystole_waits_for_administrator {count}\n")).then_some(metrics)
    };
    let metrics = wait("the wait", || counts(1));
    assert!(metrics.contains("systole_waits{kind=\"fencing-failed\"} 1"), "{metrics}");
    for command in ["status", "why A", "why node2", "doctor"] {
        let text = run(&host, &format!("systole {command}")).out;
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        assert!(
            text.contains("node2 cannot be fenced") && text.contains("pcs stonith confirm node2"),
            "{text}"
        );
    }
    says(&run(&host, "pcs stonith confirm node2 --force"), 0, "");
    wait("the end of the wait", || counts(0));
    wait("the start", || run(&host, "crm_resource -W -r A").out.contains("running on: node1").then_some(()));
}

#[test]
fn a_restart_does_not_wait_for_an_unmanaged_member() {
    let host = Host::start(&CONFIGURATION.replace("stop-all-resources", "symmetric-cluster"));
    says(&run(&host, "pcs resource group add G A --wait && pcs resource meta A is-managed=false"), 0, "");
    for id in ["A", "G"] {
        says(
            &run(&host, &format!("pcs resource restart {id}")),
            1,
            "Unmanaged resources cannot be restarted",
        );
    }
}
