//! Logs and state files that hang or cannot be written. A FIFO that nobody opens stands in for a file on a frozen disk.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::process::Stdio;

use super::*;

fn make_fifo(path: &Path) {
    assert!(Command::new("mkfifo").arg(path).status().unwrap().success());
}

fn set_note(client: &mut Client, value: &str) {
    let xml = format!(
        r#"<rsc_defaults><meta_attributes id="m"><nvpair id="n" name="note" value="{value}"/></meta_attributes></rsc_defaults>"#
    );
    change(client, CibOperation::Modify, "configuration", &format!("<configuration>{xml}</configuration>"));
}

fn wait_for_problem(client: &mut Client, text: &str) {
    wait(text, || client.status().unwrap().problems.concat().contains(text).then_some(()));
}

fn threads(daemon: &Child) -> BTreeSet<PathBuf> {
    fs::read_dir(format!("/proc/{}/task", daemon.id())).unwrap().map(|it| it.unwrap().path()).collect()
}

/// Without a free process id, Tokio queues a blocking call for one of these, as long as there is one.
fn is_pooled(thread: &Path) -> bool {
    fs::read_to_string(thread.join("comm")).is_ok_and(|name| name.starts_with("tokio-"))
}

pub fn logs_that_hang_or_close_hold_up_nothing() {
    let mut cluster = Cluster::without(1, &[1]);
    let (state, log) = (cluster.state(1), cluster.directory.path().join("pacemaker.log"));
    fs::create_dir_all(&state).unwrap();
    make_fifo(&log);
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.arg("daemon").arg(&state).arg(cluster.directory.path().join("bus")).arg("node1");
    command.env("SYSTOLE_STATE_DIR", &state).env("PCMK_logfile", &log).stderr(Stdio::piped());
    let mut daemon = command.spawn().unwrap();
    cluster.settle(&[1]);
    let mut client = cluster.client(1);
    let mut log_value = |value: String| {
        client.change_attribute(&AttributeChange {
            name: "a".into(),
            value: Some(value),
            ..Default::default()
        })
    };
    // more than the pipe and the queues hold
    (0..100).for_each(|number| drop(log_value(format!("{number}{}", "x".repeat(50_000))).unwrap()));

    // standard error recovers while the file still hangs
    let mut stderr = BufReader::new(daemon.stderr.take().unwrap()).lines();
    assert!(stderr.any(|line| line.unwrap().contains("log lines were dropped")));
    drop(stderr);
    log_value("after standard error was closed".to_owned()).unwrap();
    wait_for_problem(&mut client, &format!("a write to {} has been hanging", log.display()));

    // a host without free process ids could not create threads for these
    let before = threads(&daemon);
    assert!(before.iter().any(|it| is_pooled(it)));
    without_fencing(&mut client);
    let is_change = |event: &api::Event| event.message.contains("configuration changed");
    wait("a stored event", || client.stored_events().unwrap().iter().any(is_change).then_some(()));
    // the change also starts the host's checks, whose brief threads are optional
    wait("no new thread", || threads(&daemon).difference(&before).all(|it| is_pooled(it)).then_some(()));
    assert!(before.iter().any(|it| is_pooled(it)));

    let reader = std::thread::spawn(move || fs::read_to_string(log).unwrap());
    wait("the log to recover", || client.status().unwrap().problems.is_empty().then_some(()));
    client.operate(&Operation::Shutdown { now: false }).unwrap();
    assert_eq!(end(cluster.daemons[0].insert(daemon)), Some(0));
    let text = reader.join().unwrap();
    assert!(text.contains("log lines were dropped") && text.contains("the daemon stops with exit code 0"));
}

pub fn a_change_that_is_not_stored_gets_a_warning() {
    let cluster = Cluster::new(2);
    cluster.settle(&[1, 2]);
    let (mut client, directory) = (cluster.client(1), cluster.state(1).join("cib"));
    let is_stored = |value| fs::read_to_string(directory.join("cib.xml")).unwrap().contains(value);
    without_fencing(&mut client);
    set_note(&mut client, "first");
    assert!(client.not_stored().is_none() && is_stored("first"));

    let (counter, moved) = (directory.join("cib.last"), directory.join("moved"));
    fs::remove_file(&counter).unwrap();
    make_fifo(&counter);
    set_note(&mut client, "second");
    assert!(client.not_stored().unwrap().contains("in effect, but is not stored on this node"));
    let hanging = format!("a write to {} has been hanging", directory.display());
    wait_for_problem(&mut client, &hanging);
    wait_for_problem(&mut cluster.client(2), &hanging);
    // the known problem is reported, not a new timeout
    client.operate(&Operation::Maintenance { node: None, on: true }).unwrap();
    assert!(client.not_stored().unwrap().contains(&hanging));
    client.operate(&Operation::Standby { node: None, on: true, until_restart: true }).unwrap();
    assert_eq!(client.not_stored(), None);

    fs::rename(&counter, &moved).unwrap();
    drop(File::create(&moved).unwrap());
    wait("the disk to recover", || client.status().unwrap().problems.is_empty().then_some(()));
    set_note(&mut client, "third");
    assert!(client.not_stored().is_none() && is_stored("third"));

    fs::remove_file(&counter).unwrap();
    fs::create_dir(&counter).unwrap();
    set_note(&mut client, "fourth");
    assert!(client.not_stored().unwrap().contains("Is a directory") && !is_stored("fourth"));
}

pub fn the_history_survives_a_kill_and_is_folded() {
    let mut cluster = Cluster::new(1);
    let [snapshot, log] = ["changes.json", "changes.jsonl"].map(|name| cluster.state(1).join(name));
    let has = |file: &Path, text| fs::read_to_string(file).is_ok_and(|it| it.contains(text));
    let history = |cluster: &Cluster| cluster.client(1).changes(&Default::default()).unwrap();
    let change_twice = |cluster: &Cluster, first, second| {
        cluster.settle(&[1]);
        set_note(&mut cluster.client(1), first);
        wait("the snapshot", || (has(&snapshot, first) || has(&log, first)).then_some(()));
        set_note(&mut cluster.client(1), second);
        wait("the log", || has(&log, second).then_some(()));
        assert!(!has(&snapshot, second));
    };
    change_twice(&cluster, "note-1", "note-2");
    let before = history(&cluster);
    cluster.kill(1);
    cluster.start(1);
    cluster.settle(&[1]);
    assert_eq!(history(&cluster), before);

    change_twice(&cluster, "note-3", "note-4");
    cluster.client(1).operate(&Operation::Shutdown { now: false }).unwrap();
    assert_eq!(end(cluster.daemons[0].as_mut().unwrap()), Some(0));
    assert!(has(&snapshot, "note-1") && has(&snapshot, "note-4") && !log.exists());
}
