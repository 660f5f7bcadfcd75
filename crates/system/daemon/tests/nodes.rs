//! Whole daemons as processes on the embedded bus, used through their API as commands do. This program also
//! plays the daemon and the `systole` binary for its agents.
//!
//! `cargo test -p daemon --test nodes -- NAME` runs the scenarios whose name contains NAME.

#![allow(clippy::unwrap_used)] // a test may

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode};
use std::time::{Duration, Instant};

use api::{
    AttributeChange, AttributeQuery, CibChange, CibOperation, CibQuery, EventQuery, Operation, Status,
};
use client::{Client, Error};
use daemon::{Choice, DaemonConfig, Log, PanicAction, Paths, StartState};
use test_support::daemons::{self, wait};
use test_support::{guard, harness};

// files beside this one would be test programs of their own
#[path = "nodes/alerts.rs"]
mod alerts;
#[path = "nodes/disks.rs"]
mod disks;
#[path = "nodes/fencing.rs"]
mod fencing;
#[path = "nodes/kills.rs"]
mod kills;
#[path = "nodes/agents.rs"]
mod odd_agents;
#[path = "nodes/records.rs"]
mod records;
#[path = "nodes/restarts.rs"]
mod restarts;
#[path = "nodes/rubbish.rs"]
mod rubbish;
#[path = "nodes/sbd.rs"]
mod sbd;
#[path = "nodes/users.rs"]
mod users;

const PATIENT: Duration = Duration::from_secs(60);

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().collect();
    if words.get(1).is_some_and(|word| word == agents::shim::ARGUMENT) {
        agents::shim::serve();
    }
    if words.get(1).is_some_and(|word| word == "dies") {
        // a daemon, as its supervisor calls it
        die(Path::new(&words[2]));
    }
    if words.get(1).is_some_and(|word| word == "waits") {
        wait_for_corosync(Path::new(&words[2]));
    }
    if words.get(1).is_some_and(|word| word == "daemon") {
        run_daemon(Path::new(&words[2]), Path::new(&words[3]), &words[4]);
    }
    if words.get(1).is_some_and(|word| word == "end") {
        words[2..].iter().for_each(|state| drop(daemon::cut_power(Path::new(state))));
        return ExitCode::SUCCESS;
    }
    if !words[0].contains("nodes") {
        // called by an agent under a tool's name
        return ExitCode::SUCCESS;
    }
    match words.get(1).map(String::as_str) {
        Some("internal") if words[2] == "check-password" => users::check_password(),
        Some("internal") => std::process::exit(agents::webserver::internal(&words[2..]).into()),
        Some("supervisor") => supervise(&words[2], &words[3..]),
        _ => return scenarios(),
    }
    ExitCode::SUCCESS
}

fn run_daemon(state: &Path, bus: &Path, node: &str) -> ! {
    let config = DaemonConfig {
        paths: Paths::below(state),
        messaging: Some(Choice::Embedded { bus: bus.into(), node: node.into() }),
        start_state: StartState::Default,
        action_limit: None,
        log: match std::env::var_os("PCMK_logfile") {
            Some(_) => Log::Stderr,
            None => Log::File(state.join("daemon.log")),
        },
        panic: PanicAction::Node,
    };
    match daemon::run(config) {
        Ok(code) => std::process::exit(code),
        Err(error) => {
            eprintln!("{error}");
            std::process::exit(1);
        }
    }
}

/// A daemon that notes that it was started, and dies.
fn die(state: &Path) -> ! {
    note_start(state);
    std::process::exit(3);
}

/// A daemon that notes that it was started, and does not come further.
fn wait_for_corosync(state: &Path) -> ! {
    note_start(state);
    loop {
        std::thread::park();
    }
}

fn note_start(state: &Path) {
    let file = std::fs::File::options().create(true).append(true).open(state.join("starts"));
    std::io::Write::write_all(&mut file.unwrap(), b"x").unwrap();
}

fn starts(state: &Path) -> usize {
    std::fs::read(state.join("starts")).unwrap_or_default().len()
}

/// By the shell: a minimal Debian has no program `kill`.
fn signal(name: &str, process: &str) {
    assert!(Command::new("sh").args(["-c", "kill \"$@\"", "sh", name, process]).status().unwrap().success());
}

fn a_daemon_that_still_waits_is_ended_at_once() {
    stop_while_waiting(tempfile::tempdir().unwrap());
}

/// Rule 4.34.7.
fn a_stop_ends_if_the_successor_finds_no_corosync() {
    let state = tempfile::tempdir().unwrap();
    let running = Paths::below(state.path()).running;
    std::fs::create_dir(&running).and_then(|()| std::fs::write(running.join("unfinished"), "")).unwrap();
    stop_while_waiting(state);
}

fn stop_while_waiting(state: tempfile::TempDir) {
    let _guard = guard(&[state.path().to_path_buf()]);
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.arg("supervisor").arg(state.path()).arg("waits").arg(state.path());
    command.env("SYSTOLE_STATE_DIR", state.path());
    let mut supervisor = command.spawn().unwrap();
    wait("its start", || (starts(state.path()) > 0).then_some(()));
    signal("-TERM", &supervisor.id().to_string());
    assert_eq!(end(&mut supervisor), Some(0));
    assert_eq!(starts(state.path()), 1);
}

/// Another file takes the program's place, as packages do it, while all runs on. A daemon that dies then is started
/// again as it was, and agents call the new program.
fn an_upgrade_of_the_program_stops_nothing() {
    let cluster = Cluster::without(1, &[1]);
    let (state, directory) = (cluster.state(1), cluster.directory.path());
    let (program, new) = (directory.join("nodes"), directory.join("new"));
    std::fs::create_dir_all(&state).unwrap();
    std::fs::copy(std::env::current_exe().unwrap(), &program).unwrap();
    let mut supervisor = cluster.supervisor(&program).spawn().unwrap();
    cluster.settle(&[1]);
    let mut client = cluster.client(1);
    without_fencing(&mut client);
    change(&mut client, CibOperation::Create, "resources", &dummy("D", ""));
    wait("D to run", || cluster.host_of("D"));
    client.operate(&Operation::WaitSettled).unwrap();
    let started = || std::fs::metadata(state.join("scratch/Dummy-D.state")).unwrap().modified().unwrap();
    let process = || std::fs::read_to_string(state.join("daemon.pid")).unwrap_or_default().trim().to_owned();
    let (before, first) = (started(), process());

    std::fs::copy(&program, &new).unwrap();
    std::fs::rename(&new, &program).unwrap();
    assert_eq!((cluster.settle(&[1]).as_str(), process()), ("node1", first.clone()));
    signal("-KILL", &first);
    let second = wait("another daemon", || Some(process()).filter(|now| !now.is_empty() && *now != first));
    cluster.settle(&[1]);
    cluster.client(1).operate(&Operation::WaitSettled).unwrap();
    let running = std::fs::read_link(format!("/proc/{second}/exe")).unwrap();
    assert_eq!(running, directory.join("nodes (deleted)"), "another version than before");
    assert_eq!(std::fs::read_to_string(format!("/proc/{second}/comm")).unwrap(), "systole\n");
    assert_eq!(std::fs::read_link(state.join("bin/crm_mon")).unwrap(), program);
    assert_eq!(started(), before, "D was started again");
    signal("-TERM", &supervisor.id().to_string());
    assert_eq!(end(&mut supervisor), Some(0));
}

fn supervise(state: &str, arguments: &[String]) {
    let dies = vec!["dies".to_owned(), state.to_owned()];
    let arguments = if arguments.is_empty() { dies } else { arguments.to_vec() };
    let fail_fast = std::env::var_os("PCMK_fail_fast").map(|_| PanicAction::Node);
    let ended = daemon::Supervision {
        paths: Paths::below(Path::new(state)),
        arguments,
        fail_fast,
        finishes_stop: false,
    }
    .run();
    std::process::exit(ended.unwrap());
}

/// Rule 4.38.2.
fn a_daemon_that_dies_is_started_again_or_brings_its_host_down() {
    let supervisor = |state: &Path, fail_fast: &str| {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.arg("supervisor").arg(state).env("SYSTOLE_STATE_DIR", state);
        if !fail_fast.is_empty() {
            command.env("PCMK_fail_fast", fail_fast);
        }
        command.spawn().unwrap()
    };
    let again = tempfile::tempdir().unwrap();
    let _guard = guard(&[again.path().to_path_buf()]);
    let mut child = supervisor(again.path(), "");
    wait("a third start", || (starts(again.path()) >= 3).then_some(()));
    child.kill().unwrap();
    child.wait().unwrap();
    let once = tempfile::tempdir().unwrap();
    let mut child = supervisor(once.path(), "yes");
    // all that belongs to the node is killed, its supervisor too
    assert_eq!(end(&mut child), None);
    assert_eq!(starts(once.path()), 1);
}

fn a_handover_is_no_failure_even_with_fail_fast() {
    let state = tempfile::tempdir().unwrap();
    let _guard = guard(&[state.path().to_path_buf()]);
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.arg("supervisor").arg(state.path()).arg("waits").arg(state.path());
    let mut supervisor =
        command.env("SYSTOLE_STATE_DIR", state.path()).env("PCMK_fail_fast", "yes").spawn().unwrap();
    for (count, name) in [(1, "-USR2"), (2, "-USR2"), (3, "-TERM")] {
        wait("the next daemon", || (starts(state.path()) == count).then_some(()));
        assert_eq!(daemon::processes(state.path()).len(), 2, "the supervisor and one daemon");
        signal(name, &supervisor.id().to_string());
    }
    assert_eq!(end(&mut supervisor), Some(0));
}

/// Rule 4.38.4.
fn a_daemon_that_hangs_is_killed_and_started_again() {
    let cluster = Cluster::without(1, &[1]);
    let state = cluster.state(1);
    std::fs::create_dir_all(&state).unwrap();
    let mut command = cluster.supervisor(&std::env::current_exe().unwrap());
    // rule 4.40.1: beside standard error
    let log = state.join("pacemaker.log");
    command.env("PCMK_logfile", &log).stderr(std::process::Stdio::null());
    let mut supervisor = command.spawn().unwrap();
    cluster.settle(&[1]);
    let process = || std::fs::read_to_string(state.join("daemon.pid")).unwrap_or_default().trim().to_owned();
    let first = process();
    signal("-STOP", &first);
    wait("another daemon", || Some(process()).filter(|now| !now.is_empty() && *now != first));
    assert!(!Path::new("/proc").join(&first).exists(), "the first has not been killed");
    cluster.settle(&[1]);
    signal("-TERM", &supervisor.id().to_string());
    assert_eq!(end(&mut supervisor), Some(0));
    let text = std::fs::read_to_string(log).unwrap();
    assert!(text.contains("the daemon stops with exit code 0"), "{text}");
}

fn scenarios() -> ExitCode {
    let all: &[(&str, fn())] = &[
        ("rubbish_on_the_api_harms_nobody", rubbish::rubbish_on_the_api_harms_nobody),
        ("rubbish_on_the_bus_harms_nobody", rubbish::rubbish_on_the_bus_harms_nobody),
        ("who_signs_in_is_that_user", users::who_signs_in_is_that_user),
        (
            "agents_that_misbehave_are_handled_and_shown",
            odd_agents::agents_that_misbehave_are_handled_and_shown,
        ),
        (
            "killed_at_any_moment_the_old_or_the_new_state_is_there",
            kills::killed_at_any_moment_the_old_or_the_new_state_is_there,
        ),
        ("alert_agents_are_told_and_waited_for", alerts::alert_agents_are_told_and_waited_for),
        (
            "a_daemon_that_dies_is_started_again_or_brings_its_host_down",
            a_daemon_that_dies_is_started_again_or_brings_its_host_down,
        ),
        ("a_daemon_that_hangs_is_killed_and_started_again", a_daemon_that_hangs_is_killed_and_started_again),
        ("a_handover_is_no_failure_even_with_fail_fast", a_handover_is_no_failure_even_with_fail_fast),
        ("a_daemon_that_still_waits_is_ended_at_once", a_daemon_that_still_waits_is_ended_at_once),
        ("an_upgrade_of_the_program_stops_nothing", an_upgrade_of_the_program_stops_nothing),
        ("logs_that_hang_or_close_hold_up_nothing", disks::logs_that_hang_or_close_hold_up_nothing),
        ("a_change_that_is_not_stored_gets_a_warning", disks::a_change_that_is_not_stored_gets_a_warning),
        ("the_history_survives_a_kill_and_is_folded", disks::the_history_survives_a_kill_and_is_folded),
        ("operations_outlive_a_crash_and_an_upgrade", restarts::operations_outlive_a_crash_and_an_upgrade),
        (
            "a_stop_during_a_restart_stops_the_resources",
            restarts::a_stop_during_a_restart_stops_the_resources,
        ),
        ("each_node_gives_the_events_of_all", records::each_node_gives_the_events_of_all),
        ("further_signals_do_not_cut_a_stop_short", restarts::further_signals_do_not_cut_a_stop_short),
        ("a_stop_outlives_a_crash", restarts::a_stop_outlives_a_crash),
        ("a_stop_ends_if_the_successor_finds_no_corosync", a_stop_ends_if_the_successor_finds_no_corosync),
        (
            "without_a_record_a_stop_runs_and_a_start_is_refused",
            restarts::without_a_record_a_stop_runs_and_a_start_is_refused,
        ),
        ("a_failure_during_a_restart_counts", restarts::a_failure_during_a_restart_counts),
        (
            "an_operation_whose_shim_is_killed_is_not_trusted",
            restarts::an_operation_whose_shim_is_killed_is_not_trusted,
        ),
        ("tools_get_their_answer_during_restarts", restarts::tools_get_their_answer_during_restarts),
        ("one_node_starts_and_stops", one_node_starts_and_stops),
        ("three_nodes_run_a_resource_and_survive", three_nodes_run_a_resource_and_survive),
        ("a_damaged_file_is_replaced", a_damaged_file_is_replaced),
        ("agents_of_a_killed_daemon_are_waited_for", agents_of_a_killed_daemon_are_waited_for),
        ("attributes_are_everywhere", attributes_are_everywhere),
        ("a_second_daemon_is_refused", a_second_daemon_is_refused),
        ("fence_devices_that_hang_fail_and_lie", fencing::fence_devices_that_hang_fail_and_lie),
        (
            "a_manager_that_hangs_is_fenced_during_the_join_round",
            fencing::a_manager_that_hangs_is_fenced_during_the_join_round,
        ),
        (
            "a_node_that_fences_itself_does_not_merely_exit",
            fencing::a_node_that_fences_itself_does_not_merely_exit,
        ),
        (
            "a_node_that_lost_quorum_starves_its_watchdog",
            fencing::a_node_that_lost_quorum_starves_its_watchdog,
        ),
        (
            "a_restarted_daemon_feeds_its_watchdog_only_if_its_predecessor_would",
            fencing::a_restarted_daemon_feeds_its_watchdog_only_if_its_predecessor_would,
        ),
        (
            "a_node_that_may_not_take_part_disarms_its_watchdog",
            fencing::a_node_that_may_not_take_part_disarms_its_watchdog,
        ),
    ];
    let as_others: [(&str, fn(String)); 4] = [
        ("strangers_keep_nobody_out", users::strangers_keep_nobody_out),
        (
            "a_user_with_many_connections_keeps_nobody_out",
            users::a_user_with_many_connections_keeps_nobody_out,
        ),
        ("users_may_do_what_their_roles_say", users::users_may_do_what_their_roles_say),
        ("the_journal_hides_what_the_cib_hides", users::the_journal_hides_what_the_cib_hides),
    ];
    let as_others = as_others.map(|(name, scenario)| harness::test_if(name, users::members, scenario));
    let sbd = harness::test_if(
        "sbd_learns_the_health_of_its_node",
        sbd::requirements,
        sbd::sbd_learns_the_health_of_its_node,
    );
    harness::run_in_order(
        all.iter()
            .map(|&(name, scenario)| harness::test(name, scenario))
            .chain(as_others)
            .chain([sbd])
            .collect(),
    )
}

/// Ends all that belongs to these nodes when it is dropped or this program ends, also by a signal.
fn guard(states: &[PathBuf]) -> guard::Guard {
    let program = std::env::current_exe().unwrap();
    guard::Guard::new("program=$1; shift; \"$program\" end \"$@\"", [&program].into_iter().chain(states))
        .unwrap()
}

/// A cluster on this machine.
struct Cluster {
    /// Goes first: with it all that still uses the directory.
    _guard: guard::Guard,
    directory: tempfile::TempDir,
    daemons: Vec<Option<Child>>,
    /// Seconds within which the watchdog of each node, a file, resets it.
    watchdog: Option<u32>,
}

impl Cluster {
    fn new(size: usize) -> Cluster {
        Cluster::with_watchdog(size, None)
    }

    fn with_watchdog(size: usize, watchdog: Option<u32>) -> Cluster {
        Cluster::configured(size, watchdog, &[])
    }

    /// With nodes that are configured and do not run.
    fn without(size: usize, absent: &[usize]) -> Cluster {
        Cluster::configured(size, None, absent)
    }

    fn configured(size: usize, watchdog: Option<u32>, absent: &[usize]) -> Cluster {
        let directory = tempfile::tempdir().unwrap();
        let names: Vec<String> = (1..=size).map(|id| format!("node{id}")).collect();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        messaging::embedded::create(&directory.path().join("bus"), "test", &names).unwrap();
        let states: Vec<PathBuf> = names.iter().map(|name| directory.path().join(name)).collect();
        let (guard, daemons) = (guard(&states), (0..size).map(|_| None).collect());
        let mut cluster = Cluster { _guard: guard, directory, daemons, watchdog };
        (1..=size).filter(|id| !absent.contains(id)).for_each(|id| cluster.start(id));
        cluster
    }

    fn state(&self, id: usize) -> PathBuf {
        self.directory.path().join(format!("node{id}"))
    }

    fn start(&mut self, id: usize) {
        self.start_with(id, &[]);
    }

    fn start_with(&mut self, id: usize, environment: &[(&str, &str)]) {
        let state = self.state(id);
        std::fs::create_dir_all(&state).unwrap();
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.arg("daemon").arg(&state).arg(self.directory.path().join("bus")).arg(format!("node{id}"));
        command
            .env("SYSTOLE_STATE_DIR", &state)
            .env("SYSTOLE_LOG", "debug")
            .envs(environment.iter().copied())
            .env("SYSTOLE_AGENTS", self.directory.path().join("agents"))
            .process_group(0);
        if let Some(seconds) = self.watchdog {
            command
                .env("SYSTOLE_WATCHDOG_DEVICE", state.join("watchdog"))
                .env("SBD_WATCHDOG_TIMEOUT", seconds.to_string());
        }
        self.daemons[id - 1] = Some(command.spawn().unwrap());
    }

    /// The daemon of node1 under a supervisor.
    fn supervisor(&self, program: &Path) -> Command {
        let (state, mut command) = (self.state(1), Command::new(program));
        command.arg("supervisor").arg(&state).env("SYSTOLE_STATE_DIR", &state);
        command.arg("daemon").arg(&state).arg(self.directory.path().join("bus")).arg("node1");
        command
    }

    fn client(&self, id: usize) -> Client {
        let socket = self.state(id).join("api.sock");
        wait(&format!("node{id} to answer"), || Client::connect(&socket).ok())
    }

    fn status(&self, id: usize) -> Option<Status> {
        Client::connect(self.state(id).join("api.sock")).ok()?.status().ok()
    }

    fn kill(&mut self, id: usize) {
        let mut daemon = self.daemons[id - 1].take().unwrap();
        daemon.kill().unwrap();
        daemon.wait().unwrap();
    }

    /// Waits until these nodes agree on a DC and on who is there.
    fn settle(&self, ids: &[usize]) -> String {
        wait(&format!("{ids:?} to agree"), || {
            let states: Vec<Status> = ids.iter().map(|id| self.status(*id)).collect::<Option<_>>()?;
            let dc = states[0].dc.clone()?;
            let joined = |status: &Status| status.members.iter().filter(|member| member.joined).count();
            let agreed =
                states.iter().all(|status| status.dc.as_ref() == Some(&dc) && joined(status) == ids.len());
            agreed.then_some(dc)
        })
    }

    /// Node on which a Dummy's state file is.
    fn host_of(&self, resource: &str) -> Option<usize> {
        let hosts: Vec<usize> = (1..=self.daemons.len())
            .filter(|id| self.state(*id).join(format!("scratch/Dummy-{resource}.state")).exists())
            .collect();
        assert!(hosts.len() < 2, "{resource} runs on {hosts:?}");
        hosts.first().copied()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        (1..=self.daemons.len()).for_each(|id| daemons::show_on_failure(&self.state(id).join("daemon.log")));
        self.daemons.iter_mut().flatten().for_each(daemons::kill);
    }
}

/// Exit code of a daemon that is about to end.
fn end(daemon: &mut Child) -> Option<i32> {
    wait("the end of a daemon", || daemon.try_wait().unwrap()).code()
}

fn change(client: &mut Client, operation: CibOperation, section: &str, xml: &str) {
    let mut change = CibChange::new(operation);
    change.section = Some(section.into());
    change.xml = Some(xml.into());
    change.client = "test".into();
    change.allow_create = true;
    client.change_cib(&change).unwrap();
}

/// Turns fencing off, which these clusters have none of.
fn without_fencing(client: &mut Client) {
    let xml = r#"<crm_config><cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
        </cluster_property_set></crm_config>"#;
    change(client, CibOperation::Modify, "crm_config", xml);
}

fn dummy(id: &str, extra: &str) -> String {
    format!(
        r#"<primitive id="{id}" class="ocf" provider="pacemaker" type="Dummy">{extra}
           <operations><op id="{id}-monitor-10s" name="monitor" interval="10s"/></operations></primitive>"#
    )
}

fn one_node_starts_and_stops() {
    let mut cluster = Cluster::new(1);
    let mut client = cluster.client(1);
    assert_eq!(cluster.settle(&[1]), "node1");
    let status = client.status().unwrap();
    assert!(status.quorate && status.state == "dc", "{status:?}");
    let text = client.cib(&CibQuery { section: Some("crm_config".into()), ..CibQuery::default() }).unwrap();
    assert!(text.contains("dc-version"), "{text}");
    match client.cib(&CibQuery { xpath: Some("//nothing".into()), ..CibQuery::default() }) {
        Err(Error::Refused(problem)) => assert_eq!(problem.exit_code, 105),
        other => panic!("{other:?}"),
    }
    let events = cluster.client(1).events(&EventQuery { after: Some(0), no_follow: true }).unwrap();
    let kinds: Vec<String> = events.map(|event| event.unwrap().kind).collect();
    assert!(kinds.contains(&"membership".to_owned()) && kinds.contains(&"join".to_owned()), "{kinds:?}");
    client.operate(&Operation::Shutdown { now: false }).unwrap();
    assert_eq!(end(cluster.daemons[0].as_mut().unwrap()), Some(0));
    assert!(!cluster.state(1).join("api.sock").exists());
}

fn three_nodes_run_a_resource_and_survive() {
    let began = Instant::now();
    let mut cluster = Cluster::new(3);
    cluster.settle(&[1, 2, 3]);
    println!("  three nodes agree after {} ms", began.elapsed().as_millis());
    let mut client = cluster.client(1);
    without_fencing(&mut client);
    change(&mut client, CibOperation::Create, "resources", &dummy("D", ""));
    let host = wait("D to run", || cluster.host_of("D"));
    println!("  D runs on node{host} after {} ms", began.elapsed().as_millis());
    client.operate(&Operation::WaitSettled).unwrap();
    for id in 1..=3 {
        let text = cluster.client(id).cib(&CibQuery::default()).unwrap();
        assert!(text.contains("D_monitor_10000"), "node{id}: {text}");
    }
    // rules 4.39.1 and 4.39.3: the DC has saved what it planned from, and only it
    let inputs = |id: usize| std::fs::read_dir(cluster.state(id).join("pengine")).unwrap().count();
    let saved = wait("a saved input", || {
        (1..=3).map(|id| cluster.state(id).join("pengine/pe-input-0.bz2")).find(|path| path.exists())
    });
    wait("its text", || {
        let text = std::io::read_to_string(bzip2::read::BzDecoder::new(std::fs::File::open(&saved).unwrap()));
        text.ok().filter(|text| text.contains("execution-date"))
    });
    assert_eq!((1..=3).filter(|id| inputs(*id) > 0).count(), 1);

    // death of the node that runs it; its file stays, as on a dead machine's disk
    cluster.kill(host);
    std::fs::remove_file(cluster.state(host).join("scratch/Dummy-D.state")).unwrap();
    let others: Vec<usize> = (1..=3).filter(|id| *id != host).collect();
    cluster.settle(&others);
    let next = wait("D to run again", || cluster.host_of("D"));
    assert_ne!(next, host);
    cluster.start(host);
    cluster.settle(&[1, 2, 3]);
    cluster.client(next).operate(&Operation::WaitSettled).unwrap();

    // a daemon's death and return disturb no running service: here of the node where it runs, cut short
    let file = cluster.state(next).join("scratch/Dummy-D.state");
    let now = wait("D to be settled", || cluster.host_of("D"));
    assert!(now == next && file.exists());

    // standby moves it
    let mut client = cluster.client(host);
    client
        .operate(&Operation::Standby { node: Some(format!("node{next}")), on: true, until_restart: false })
        .unwrap();
    wait("D to move", || cluster.host_of("D").filter(|id| *id != next));

    // an orderly end of all
    for daemon in cluster.daemons.iter_mut().flatten() {
        let pid = rustix::process::Pid::from_raw(i32::try_from(daemon.id()).unwrap()).unwrap();
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).unwrap();
    }
    for daemon in cluster.daemons.iter_mut().flatten() {
        assert_eq!(end(daemon), Some(0));
    }
}

fn a_damaged_file_is_replaced() {
    let mut cluster = Cluster::new(1);
    cluster.settle(&[1]);
    let mut client = cluster.client(1);
    without_fencing(&mut client);
    let file = cluster.state(1).join("cib/cib.xml");
    wait("the first change to be on disk", || {
        std::fs::read_to_string(&file).ok().filter(|text| text.contains("stonith-enabled"))
    });
    change(
        &mut client,
        CibOperation::Create,
        "resources",
        &dummy(
            "D",
            r#"<meta_attributes id="m"><nvpair id="m-t" name="target-role" value="Stopped"/></meta_attributes>"#,
        ),
    );
    wait("the change to be on disk", || {
        std::fs::read_to_string(&file).ok().filter(|text| text.contains("\"D\""))
    });
    cluster.kill(1);
    // torn while it was written
    let text = std::fs::read(&file).unwrap();
    std::fs::write(&file, &text[..text.len() / 2]).unwrap();
    cluster.start(1);
    cluster.settle(&[1]);
    let status = cluster.client(1).status().unwrap();
    assert!(status.problems.iter().any(|line| line.contains("earlier copy")), "{:?}", status.problems);
    let text = cluster.client(1).cib(&CibQuery::default()).unwrap();
    assert!(text.contains("stonith-enabled"), "{text}");
}

fn agents_of_a_killed_daemon_are_waited_for() {
    let mut cluster = Cluster::new(1);
    cluster.settle(&[1]);
    let mut client = cluster.client(1);
    without_fencing(&mut client);
    let slow =
        r#"<instance_attributes id="D-i"><nvpair id="D-s" name="op_sleep" value="3"/></instance_attributes>"#;
    change(&mut client, CibOperation::Create, "resources", &dummy("D", slow));
    wait("the first probe to run", || cluster.status(1).filter(|status| !status.operations.is_empty()));
    let file = cluster.state(1).join("cib/cib.xml");
    wait("the change to be on disk", || {
        std::fs::read_to_string(&file).ok().filter(|text| text.contains("\"D\""))
    });
    cluster.kill(1);
    cluster.start(1);
    cluster.settle(&[1]);
    wait("D to run", || cluster.host_of("D"));
}

fn attributes_are_everywhere() {
    let cluster = Cluster::new(3);
    cluster.settle(&[1, 2, 3]);
    let set =
        AttributeChange { name: "colour".into(), value: Some("blue".into()), ..AttributeChange::default() };
    cluster.client(2).change_attribute(&set).unwrap();
    // visible at once where it was set (rule 4.14.3)
    let query = AttributeQuery { name: Some("colour".into()), ..AttributeQuery::default() };
    assert_eq!(cluster.client(2).attributes(&query).unwrap()[0].value, "blue");
    for id in 1..=3 {
        wait("the attribute", || {
            cluster
                .client(id)
                .attributes(&query)
                .ok()
                .filter(|list| list.len() == 1 && list[0].node == "node2")
        });
        wait("the attribute in the CIB", || {
            cluster.client(id).cib(&CibQuery::default()).ok().filter(|text| text.contains("status-2-colour"))
        });
    }
}

fn a_second_daemon_is_refused() {
    let mut cluster = Cluster::new(1);
    cluster.settle(&[1]);
    let first = cluster.daemons[0].take();
    cluster.start(1);
    assert_eq!(end(cluster.daemons[0].as_mut().unwrap()), Some(1));
    cluster.daemons[0] = first;
    assert!(cluster.client(1).status().is_ok());
}

impl Cluster {
    fn pid(&self, id: usize) -> u32 {
        self.daemons[id - 1].as_ref().unwrap().id()
    }
}
