//! Commands in a terminal that is pointed at the demonstration.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use crate::changes::says;
use crate::host::{Answer, Tools, answer, wait};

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

/// With the usual directory in the folder of `tools`.
fn as_newcomer(tools: &Tools, line: &str) -> std::process::Command {
    let mut command = tools.command(line);
    command
        .env_remove("SYSTOLE_SOCKET")
        .env("TMPDIR", tools.path("R&D $x"))
        .env("S", env!("CARGO_BIN_EXE_systole"));
    command
}

#[test]
fn its_directory_is_private_and_both_ways_lead_a_terminal_to_it() {
    let tools = Tools::new();
    let mut demo = as_newcomer(&tools, "umask 0; exec $S demo").stdout(Stdio::null()).spawn().unwrap();
    let run = |line| answer(as_newcomer(&tools, line));
    let by_eval = r#"eval "$($S demo env)" && systole status"#;
    wait("the website", || {
        (run(by_eval).out.contains("Website") || demo.try_wait().unwrap().is_some()).then_some(())
    });
    let answers = [by_eval, r#". "$TMPDIR"/systole-demo-*/use && systole status"#].map(run);
    let modes = run(r#"stat -c %a "$TMPDIR"/systole-demo-* "$TMPDIR"/systole-demo-*/use"#);
    says(&run("$S demo stop"), 0, "");
    demo.wait().unwrap();
    answers.iter().for_each(|it| says(it, 0, "Website"));
    assert_eq!(modes.out, "700\n600\n");
}

#[test]
fn the_first_screen_has_the_addresses_and_the_status_and_later_events_follow() {
    let tools = Tools::new();
    let mut demo = as_newcomer(&tools, "exec $S demo >screen").spawn().unwrap();
    let shown =
        |text| wait(text, || fs::read_to_string(tools.path("screen")).ok().filter(|it| it.contains(text)));
    let first = shown("ends the demonstration");
    answer(as_newcomer(&tools, "$S demo kill node1"));
    let later = shown("start WEB on");
    says(&answer(as_newcomer(&tools, "$S demo stop")), 0, "");
    demo.wait().unwrap();
    for text in ["  Web console: http://", "/ answers: Hello from node1", "Website  up", "demo kill node1"] {
        assert!(first.lines().take(23).any(|line| line.contains(text)), "{text}: {first}");
    }
    assert!(!later.contains("start WEB on node1"), "{later}");
}

/// No command starts a demo in `directory`, writes there, or points a terminal at it.
fn assert_refused(tools: &Tools, directory: &str, reason: &str) {
    for command in ["--script", "stop", "start node1", "cut node1"] {
        says(&run(tools, &format!("$S demo --dir {directory} {command}")), 1, reason);
    }
    says(&run(tools, &format!(r#"eval "$($S demo env --dir {directory})""#)), 1, reason);
    assert_eq!(fs::read_dir(tools.path(directory)).unwrap().count(), 1);
}

#[test]
fn a_link_and_a_directory_that_others_can_write_to_are_refused() {
    let tools = Tools::new();
    says(&run(&tools, "mkdir -p real/bus && ln -s real link"), 0, "");
    assert_refused(&tools, "link", "is a symbolic link");
    assert_refused(&tools, "link/", "is a symbolic link");
    fs::set_permissions(tools.path("real"), fs::Permissions::from_mode(0o775)).unwrap();
    says(&run(&tools, "$S demo env --dir real"), 1, "other users can write");
}

#[test]
#[ignore = "needs root"]
fn the_directory_of_another_user_is_refused() {
    let tools = Tools::new();
    says(&run(&tools, "mkdir -p theirs/bus && chown 65534 theirs"), 0, "");
    assert_refused(&tools, "theirs", "belongs to another user");
}
