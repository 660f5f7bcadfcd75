//! Commands in a terminal that is pointed at the demonstration.

use std::fs;

use crate::host::{Answer, Tools, answer};

/// The directories of a demonstration whose nodes do not run.
fn beside_demo() -> Tools {
    let tools = Tools::new();
    for folder in ["bus", "node1", "node2", "node3/cib"] {
        fs::create_dir_all(tools.path(folder)).unwrap();
    }
    for file in ["use", "node3/daemon.pid", "node3/cib/cib-7.raw"] {
        tools.write(file, "");
    }
    tools
}

fn run(tools: &Tools, line: &str) -> Answer {
    let mut command = tools.command(line);
    command.env("SYSTOLE_SOCKET", tools.path("node3/api.sock")).env("S", env!("CARGO_BIN_EXE_systole"));
    answer(command)
}

#[test]
fn the_real_host_is_not_changed() {
    let tools = beside_demo();
    // each would do no harm if it were carried out
    for line in [
        "pcs cluster uidgid delete uid=no-such-user",
        "pcs qdevice stop no-such-model",
        "$S crm corosync set no.such",
        "$S host forget no-such-host",
        "pcs cluster node add-remote",
        "$S crm corosync link add",
    ] {
        let answer = run(&tools, line);
        assert!(answer.code == 1 && answer.err.contains("would act on this real host"), "{line}: {answer:?}");
    }
    for line in ["pcs cluster config", "$S crm corosync get totem.token"] {
        assert!(run(&tools, line).err.contains("reads this real host"), "{line}");
    }
    let on_paper = run(&tools, "pcs cluster setup c a addr=127.0.0.1 --corosync_conf=c.conf");
    assert!(tools.path("c.conf").exists(), "{on_paper:?}");
}

#[test]
fn checkpoints_are_those_of_its_node() {
    let answer = run(&beside_demo(), "pcs config checkpoint");
    assert!(answer.out.starts_with("checkpoint 7:"), "{answer:?}");
}

#[test]
fn secrets_are_copied_to_its_other_nodes() {
    let tools = beside_demo();
    fs::create_dir_all(tools.path("node3/secrets/db")).unwrap();
    tools.write("node3/secrets/db/password", "kept");
    let answer = run(&tools, "cibsecret sync");
    let copy = fs::read_to_string(tools.path("node1/secrets/db/password"));
    assert_eq!(copy.ok().as_deref(), Some("kept"), "{answer:?}");
}

/// Commands that the demo lets through because they are declared to read.
#[test]
fn reading_commands_leave_the_cib_unchanged() {
    let tools = beside_demo();
    assert_eq!(run(&tools, "pcs -f cib.xml resource create web ocf:pacemaker:Dummy").code, 0);
    let cib = || fs::read_to_string(tools.path("cib.xml")).unwrap();
    let before = cib();
    let rows = pcs::GROUPS.iter().flat_map(|group| group.commands);
    // `list` runs every installed agent
    let reading = rows.filter(|row| row.effect == commands::Effect::Reads && row.words != "list");
    for help in reading.flat_map(|row| row.help) {
        let answer = run(&tools, &format!("{} -f cib.xml", help.example));
        assert!(answer.code <= 2 && cib() == before, "{}: {answer:?}", help.example);
    }
}
