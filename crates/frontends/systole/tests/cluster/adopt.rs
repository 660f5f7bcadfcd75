//! The assessment of a Pacemaker cluster. `machines::adopt` runs it with the real Pacemaker.

use crate::changes::says;
use crate::host::{Tools, answer};

const CIB: &str = "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0' have-quorum='1' remote-tls-port='9'>
<configuration><crm_config><cluster_property_set id='o'><nvpair id='f' name='stonith-enabled' value='false'/>
<nvpair id='e' name='election-timeout' value='5s'/></cluster_property_set></crm_config><nodes><node id='1' uname='n1'/></nodes>
<resources><primitive id='A' class='lsb' type='a'/><primitive id='F' class='stonith' type='fence_x'>
<instance_attributes id='i'><nvpair id='a' name='action' value='status'/></instance_attributes></primitive></resources><constraints/></configuration>
<status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'/></status></cib>";

#[test]
fn settings_without_effect_and_other_plans_are_named() {
    let tools = Tools::new();
    tools.write("cib.xml", CIB);
    let run = |line: &str| answer(tools.command(line));
    says(&run("SYSTOLE_HINTS= crm_verify -x cib.xml"), 0, "warning: remote-tls-port has no effect");
    says(&run("crm_verify -x cib.xml"), 0, "action in 'a' has no effect: use pcmk_off_action");
    let assess =
        format!("PATH=$PWD:$PATH CIB_file=cib.xml '{}' adopt --assess", env!("CARGO_BIN_EXE_systole"));
    says(&run(&assess), 2, "nothing to compare with");
    let with_scheduler = |script: &str| {
        tools.write("script", &format!("#!/bin/sh\n[ $1 != --help ] || exit 0\n{script}\n"));
        run(&format!("install script crm_simulate; {assess}"))
    };
    says(&with_scheduler("exit 1"), 2, "each node): unknown");
    let idle = with_scheduler("for graph; do :; done; echo '<transition_graph/>' >$graph");
    for text in ["now: only Systole would start A on n1", "election-timeout in 'e' has no effect"] {
        assert!(idle.code > 0 && idle.out.contains(text), "{idle:#?}");
    }
    assert_eq!(crate::host::read(&tools.path("cib.xml")), CIB);
}
