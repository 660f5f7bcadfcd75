//! Daemons that die or are replaced while an agent runs (rules 4.38.6 to 4.38.11).

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::*;

/// Logs its calls. An action waits while the file `hold-ACTION` exists, and fails if `fail-ACTION` does.
const AGENT: &str = r#"#!/bin/sh
here=$(dirname "$0")/../../../..
case "$1" in
    meta-data) exec echo '<resource-agent name="held"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
    monitor) [ -e "$here/runs" ] && exit 0 || exit 7 ;;
esac
echo $PPID > "$here/shim"
echo "$1" >> "$here/calls"
while [ -e "$here/hold-$1" ]; do sleep 0.02; done
echo "the pipes are open" && echo "both" >&2
if rm "$here/fail-$1" 2>/dev/null; then echo "ocf-exit-reason:told to fail" >&2; exit 1; fi
if [ "$1" = start ]; then : > "$here/runs"; else rm -f "$here/runs"; fi
echo "$1-done" >> "$here/calls"
"#;

/// One node under a supervisor, with the resource `R`.
struct Node {
    cluster: Cluster,
    supervisor: Child,
}

impl Node {
    /// The start of `R` has begun, and waits.
    fn starting() -> Node {
        let cluster = Cluster::without(1, &[1]);
        let directory = cluster.directory.path();
        let agent = directory.join("agents/ocf/resource.d/test/held");
        fs::create_dir_all(agent.parent().unwrap()).unwrap();
        fs::write(&agent, AGENT).unwrap();
        fs::set_permissions(&agent, fs::Permissions::from_mode(0o755)).unwrap();
        let mut command = cluster.supervisor(&std::env::current_exe().unwrap());
        command.env("SYSTOLE_AGENTS", directory.join("agents"));
        let node = Node { supervisor: command.spawn().unwrap(), cluster };
        node.cluster.settle(&[1]);
        without_fencing(&mut node.client());
        node.hold("start");
        let xml = r#"<primitive id="R" class="ocf" provider="test" type="held"><operations>
            <op id="R-start" name="start" interval="0" timeout="120s"/><op id="R-stop" name="stop" interval="0" timeout="120s"/>
            </operations></primitive>"#;
        change(&mut node.client(), CibOperation::Create, "resources", xml);
        node.await_calls("start");
        node
    }

    fn client(&self) -> Client {
        self.cluster.client(1)
    }

    fn file(&self, name: &str) -> PathBuf {
        self.cluster.directory.path().join(name)
    }

    fn hold(&self, action: &str) {
        fs::write(self.file(&format!("hold-{action}")), "").unwrap();
    }

    fn release(&self, action: &str) {
        fs::remove_file(self.file(&format!("hold-{action}"))).unwrap();
    }

    fn calls(&self) -> String {
        Vec::from_iter(fs::read_to_string(self.file("calls")).unwrap_or_default().lines()).join(" ")
    }

    fn await_calls(&self, calls: &str) {
        let found =
            wait(calls, || Some(self.calls()).filter(|found| !calls.starts_with(found) || found == calls));
        assert_eq!(found, calls);
    }

    fn settled_calls(&self) -> String {
        self.cluster.settle(&[1]);
        self.client().operate(&Operation::WaitSettled).unwrap();
        self.calls()
    }

    fn daemon(&self) -> String {
        fs::read_to_string(self.cluster.state(1).join("daemon.pid")).unwrap_or_default().trim().to_owned()
    }

    /// Sends a signal, and waits until the next daemon has joined.
    fn restart(&self, name: &str, process: &str) {
        let old = self.daemon();
        signal(name, process);
        wait("another daemon", || Some(self.daemon()).filter(|now| !now.is_empty() && *now != old));
        self.cluster.settle(&[1]);
    }

    fn kill_shim(&self) {
        signal("-KILL", fs::read_to_string(self.file("shim")).unwrap().trim());
    }

    fn standby(&self) {
        self.client().operate(&Operation::Standby { node: None, on: true, until_restart: true }).unwrap();
    }

    fn cib(&self) -> String {
        self.client().cib(&CibQuery::default()).unwrap()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = daemon::cut_power(&self.cluster.state(1));
        let _ = self.supervisor.wait();
    }
}

pub fn operations_outlive_a_crash_and_an_upgrade() {
    let node = Node::starting();
    node.restart("-KILL", &node.daemon());
    node.release("start");
    assert_eq!(node.settled_calls(), "start start-done");

    node.hold("stop");
    node.standby();
    node.await_calls("start start-done stop");
    node.restart("-USR2", &node.supervisor.id().to_string());
    node.release("stop");
    // the standby has survived too
    assert_eq!(node.settled_calls(), "start start-done stop stop-done");
    assert!(!node.cib().contains("fail-count"), "{}", node.cib());
    let records = || fs::read_dir(Paths::below(&node.cluster.state(1)).running).unwrap().flatten();
    wait("the records to go", || {
        records().all(|it| !it.file_name().to_string_lossy().starts_with("operation")).then_some(())
    });
}

pub fn a_failure_during_a_restart_counts() {
    let node = Node::starting();
    fs::write(node.file("fail-start"), "").unwrap();
    node.restart("-KILL", &node.daemon());
    node.release("start");
    assert_eq!(node.settled_calls(), "start stop stop-done");
    assert!(node.cib().contains("told to fail"), "{}", node.cib());
}

/// A start without a result has failed, without a ban. A stop is repeated.
pub fn an_operation_whose_shim_is_killed_is_not_trusted() {
    let node = Node::starting();
    node.kill_shim();
    node.await_calls("start stop stop-done start");
    node.release("start");
    node.await_calls("start stop stop-done start start-done");

    fs::write(node.file("calls"), "").unwrap();
    node.hold("stop");
    node.standby();
    node.await_calls("stop");
    node.kill_shim();
    node.await_calls("stop stop");
    node.release("stop");
    assert_eq!(node.settled_calls(), "stop stop stop-done");
}

pub fn tools_get_their_answer_during_restarts() {
    let node = Node::starting();
    node.release("start");
    let socket = node.cluster.state(1).join("api.sock");
    wait("the supervisor's mark", || client::supervision_mark(&socket).exists().then_some(()));
    let set = |number: usize| {
        let change =
            AttributeChange { name: format!("a{number}"), value: Some("1".into()), ..Default::default() };
        Client::connect(&socket).unwrap().change_attribute(&change).unwrap();
    };
    let mut count = 0;
    std::thread::scope(|scope| {
        let restarts = scope.spawn(|| {
            for name in ["-KILL", "-USR2", "-KILL"] {
                node.restart(
                    name,
                    &if name == "-KILL" { node.daemon() } else { node.supervisor.id().to_string() },
                );
            }
        });
        while !restarts.is_finished() {
            set(count);
            count += 1;
            std::thread::sleep(Duration::from_millis(10));
        }
    });
    assert_eq!(node.settled_calls(), "start start-done");
    let found = node.client().attributes(&AttributeQuery::default()).unwrap();
    let lost =
        Vec::from_iter((0..count).filter(|number| !found.iter().any(|it| it.name == format!("a{number}"))));
    assert!(count > 0 && lost.is_empty(), "{lost:?} of {count}");
}

impl Node {
    fn running() -> Node {
        let node = Node::starting();
        node.release("start");
        assert_eq!(node.settled_calls(), "start start-done");
        node
    }

    fn stop(&self) {
        signal("-TERM", &self.supervisor.id().to_string());
    }
}

/// Rule 4.34.7.
pub fn a_stop_during_a_restart_stops_the_resources() {
    for is_upgrade in [true, false] {
        let mut node = Node::running();
        let old = node.daemon();
        let identity = platform::process::Identity::of(old.parse().unwrap()).unwrap();
        if is_upgrade {
            signal("-USR2", &node.supervisor.id().to_string())
        } else {
            signal("-KILL", &old)
        }
        // it may stay a zombie until the next restart
        wait("the old daemon to end", || (!identity.is_alive()).then_some(()));
        node.stop();
        assert_eq!(end(&mut node.supervisor), Some(0));
        assert_eq!(node.calls(), "start start-done stop stop-done");
    }
}

/// Rule 4.34.7.
pub fn a_stop_outlives_a_crash() {
    let mut node = Node::running();
    node.hold("stop");
    node.stop();
    node.await_calls("start start-done stop");
    node.restart("-KILL", &node.daemon());
    node.release("stop");
    assert_eq!(end(&mut node.supervisor), Some(0));
    assert_eq!(node.calls(), "start start-done stop stop-done");
}

/// Rule 4.34.3.
pub fn further_signals_do_not_cut_a_stop_short() {
    let mut node = Node::running();
    node.hold("stop");
    node.stop();
    node.await_calls("start start-done stop");
    let daemon = node.daemon();
    for name in ["-TERM", "-INT"] {
        signal(name, &node.supervisor.id().to_string());
        signal(name, &daemon);
    }
    std::thread::sleep(Duration::from_millis(500));
    assert_eq!(node.client().status().unwrap().pid.to_string(), daemon);
    node.restart("-KILL", &daemon);
    node.release("stop");
    assert_eq!(end(&mut node.supervisor), Some(0));
    assert_eq!(node.calls(), "start start-done stop stop-done");
}

/// Rule 4.38.8. No record can be created while the directory is away.
pub fn without_a_record_a_stop_runs_and_a_start_is_refused() {
    let node = Node::running();
    let (running, away) = (Paths::below(&node.cluster.state(1)).running, node.file("away"));
    fs::rename(&running, &away).unwrap();
    node.standby();
    node.await_calls("start start-done stop stop-done");
    assert_eq!(node.settled_calls(), "start start-done stop stop-done");
    node.client().operate(&Operation::Standby { node: None, on: false, until_restart: true }).unwrap();
    node.await_calls("start start-done stop stop-done stop stop-done");
    let reason = format!(
        "The start was not run, because it cannot be recorded in {}: No such file",
        running.display()
    );
    assert!(node.cib().contains(&reason), "{}", node.cib());
}
