//! `fast-detection` with real processes. The monitor's interval is an hour, so only an event can make it run.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::host::{Host, read, wait};

const CONFIGURATION: &str = r#"<configuration>
  <crm_config><cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes/><resources/><constraints/>
</configuration>"#;

/// Its workers come and go. It exits or replaces itself on request, and ends with the test's directory.
const SERVICE: &str = r#"while [ -e pid ]; do
    [ -e crash ] && rm crash pid && exit
    if [ -e replace ]; then rm replace; sh service "$1" & echo $! >pid; exit; fi
    sleep 0.1
done"#;

const AGENT: &str = r#"#!/bin/sh
[ "$1" = meta-data ] && exec echo '<resource-agent name="daemon"><parameters><parameter name="level"/></parameters>
    <actions><action name="reload" timeout="20s"/></actions></resource-agent>'
cd "${0%/agents/*}"
echo "$1" >>calls
case $1 in
start) [ -e signal ] && kill -TERM $$; : >pid; $OCF_RESKEY_launcher sh service "$PWD" >/dev/null 2>&1 & echo $! >pid ;;
stop) rm -f pid ;;
monitor) [ -e pid ] || exit 7 ;;
esac"#;

/// Each test needs its own `id`: processes are recognised by resource and node, on the whole machine.
fn start(id: &str, settings: &str) -> Host {
    let host = Host::start(CONFIGURATION);
    let agent = "agents/ocf/resource.d/test/daemon";
    fs::create_dir_all(host.tools.path(agent).parent().unwrap()).unwrap();
    host.tools.write(agent, AGENT);
    fs::set_permissions(host.tools.path(agent), fs::Permissions::from_mode(0o755)).unwrap();
    host.tools.write("service", SERVICE);
    run(
        &host,
        &format!(
            "pcs resource create {id} ocf:test:daemon {settings} op monitor interval=1h --force --wait=60"
        ),
    );
    host
}

fn run(host: &Host, line: &str) -> String {
    let answer = host.run(&format!("'{}' {line}", env!("CARGO_BIN_EXE_systole")));
    assert_eq!(answer.code, 0, "{line}: {answer:?}");
    answer.out
}

/// Waits until the service's main process, and nothing else, is watched.
fn watched_process(host: &Host, other_than: &str) -> String {
    wait("the main process to be watched", || {
        let pid = fs::read_to_string(host.tools.path("pid")).ok()?.trim().to_owned();
        let cib = host.cib();
        let (subject, _) = cib.split_once(&format!("watched=\"process {pid} "))?.1.split_once('"')?;
        (pid != other_than && !subject.contains(',')).then_some(pid)
    })
}

#[test]
fn a_daemon_without_session_and_environment_is_followed() {
    let host = start("app", "launcher='setsid env -i' meta fast-detection=true");
    let first = watched_process(&host, "");
    assert!(run(&host, "why app").contains(&format!("fast detection watches process {first} ")));
    host.tools.write("calls", "");
    host.tools.write("replace", "");
    let second = watched_process(&host, &first);
    assert_eq!(read(&host.tools.path("calls")), "monitor\n");
    host.tools.write("crash", "");
    watched_process(&host, &second);
    assert_eq!(read(&host.tools.path("calls")), "monitor\nmonitor\nstop\nstart\nmonitor\n");
    assert!(run(&host, "events").contains(&format!("process {second} (sh) exited")));
    assert_eq!(run(&host, "crm_failcount -r app -G -q"), "1\n");
}

#[test]
fn a_running_service_is_found_and_an_agents_signal_is_reported() {
    let host = start("running", "");
    assert!(!run(&host, "why running").contains("fast detection"));
    run(&host, "pcs resource defaults update fast-detection=true");
    watched_process(&host, "");
    host.tools.write("signal", "");
    host.tools.write("crash", "");
    wait("the failed start", || host.cib().contains("interrupted by Terminated signal").then_some(()));
}

#[test]
fn a_running_service_is_found_after_a_reload() {
    let host = start("reloaded", "level=1");
    host.tools.write("calls", "");
    run(&host, "pcs resource update reloaded level=2 meta fast-detection=true --force --wait=60");
    watched_process(&host, "");
    let calls = read(&host.tools.path("calls"));
    assert!(calls.contains("reload") && !calls.contains("start"), "{calls}");
}
