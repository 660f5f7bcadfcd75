//! The history, `apply` and `undo` beside agents that write the configuration too.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, wait};

#[test]
fn an_agents_values_survive_apply_and_undo() {
    let host = Host::start(CONFIGURATION);
    let write = "OCF_RESOURCE_INSTANCE=A crm_attribute -N node1 -l forever -n position -v";
    says(
        &run(&host, &format!("{write} 1 && systole crm configure show >old && {write} 2 && {write} 3")),
        0,
        "",
    );
    let kept = "node node1: position is left unchanged (written by the agent of A)";
    says(&run(&host, "systole apply old --prune --exit-code"), 3, kept);
    says(&run(&host, "systole undo 4"), 1, kept);
    says(&run(&host, "systole history"), 0, "Changes by agents and hooks: 2");
    says(&run(&host, "systole history --all"), 0, "position=3 (was 1)");
    says(&run(&host, "systole apply old --overwrite-agent-values"), 0, "position=1 (was 3)");
}

#[test]
fn a_deleted_resource_comes_back_enabled() {
    let host = Host::start(&CONFIGURATION.replace("stop-all-resources", "symmetric-cluster"));
    says(&run(&host, "pcs status wait && pcs resource delete A && systole undo 2"), 0, "Undone");
    assert!(host.cib().contains("<primitive id=\"A\"") && !host.cib().contains("target-role"));
    let events = run(&host, "systole events --resource A --since '1h ago'").out;
    assert!(events.contains("stop A on node1") && !events.contains("members:"), "{events}");
    assert!(events.contains("transition "), "{events}");
    // words of other events than notices, which have only their text
    assert_eq!(run(&host, "systole events --resource came --resource plan --resource root").out, "");
    assert_eq!(run(&host, "systole events --until '1h ago'; systole events --node node10").out, "");
    wait("a saved input", || (host.run("find . -name 'pe-*.bz2' | grep .").code == 0).then_some(()));
    says(&run(&host, "crm_report -S -f 2020-01-01 --as-directory report && ls report/*/pengine"), 0, ".bz2");
}

#[test]
fn a_large_change_is_listed_and_undone() {
    let host = Host::start(CONFIGURATION);
    let constraint = |number| format!("location {}{number} A 1: node1\n", "l".repeat(300));
    host.tools.write("many", &(0..300).map(constraint).collect::<String>());
    says(&run(&host, "systole apply many && systole history"), 0, "and 292 more");
    says(&run(&host, "systole undo 2"), 0, "Undone");
    assert!(!host.cib().contains("rsc_location"));
}
