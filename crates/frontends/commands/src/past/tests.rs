use proptest::prelude::*;

use super::*;

/// `db` runs on node1. `state` are the attributes of that node, and `history` its further operations.
fn input(time: u64, state: &str, history: &str, on_node2: &str) -> String {
    let member = "in_ccm='true' crmd='online' join='member' expected='member'";
    let resource = |operations: &str| {
        format!(
            "<lrm><lrm_resources><lrm_resource id='db' class='ocf' provider='a' type='b'>{operations}</lrm_resource></lrm_resources></lrm>"
        )
    };
    let started = if state.contains("down") {
        String::new()
    } else {
        resource(&(operation("start", 1, 0, 1000) + history))
    };
    format!(
        "<cib validate-with='pacemaker-3.9' epoch='1' num_updates='{}' admin_epoch='0' have-quorum='1' dc-uuid='2' execution-date='{time}'>\
         <configuration><crm_config/><nodes><node id='1' uname='node1'/><node id='2' uname='node2'/></nodes><resources>\
         <primitive id='pdu' class='stonith' type='fence_x'/><primitive id='db' class='ocf' provider='a' type='b'/></resources>\
         <constraints><rsc_location id='home' rsc='db' node='node1' score='9'/></constraints></configuration><status>\
         <node_state id='1' uname='node1' {}>{started}</node_state><node_state id='2' uname='node2' {member}>{}</node_state></status></cib>",
        time - T,
        if state.is_empty() { member } else { state },
        resource(on_node2),
    )
}

fn operation(action: &str, call: u32, code: u32, time: u64) -> String {
    let (id, interval) = if action == "monitor" { ("last_failure", 10_000) } else { (action, 0) };
    format!(
        "<lrm_rsc_op id='db_{id}_0' operation_key='db_{action}_{interval}' operation='{action}' call-id='{call}' rc-code='{code}' op-status='0' \
         interval='{interval}' last-rc-change='{time}' exit-reason='disk is full' transition-key='1:1:0:x' transition-magic='0:{code};1:1:0:x' \
         op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/>"
    )
}

/// 2023-11-14 22:13:20 UTC.
const T: u64 = 1_700_000_000;
const LOST: &str = "in_ccm='false' crmd='offline' join='member' expected='member'";
const FENCED: &str = "in_ccm='false' crmd='offline' join='down' expected='down'";

/// Each cause with its outages.
fn causes(files: &[(&str, String)]) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    files.iter().for_each(|(name, text)| std::fs::write(folder.path().join(name), text).unwrap());
    let past = Past::of_report(Report::open(folder.path()).unwrap(), None);
    let line = |it: Incident| {
        it.cause + &String::from_iter(it.outages.iter().map(|it| format!("; {} {}", it.service, it.length)))
    };
    past.incidents(&(0..=u64::MAX)).into_iter().map(line).collect()
}

fn lost_host() -> Vec<(&'static str, String)> {
    vec![
        ("pe-warn-0.xml", input(T + 10, LOST, "", "")),
        ("pe-input-7.xml", input(T + 900, FENCED, "", &operation("start", 5, 0, T + 30))),
    ]
}

#[test]
fn inputs_alone_show_a_lost_host_but_not_since_when() {
    assert_eq!(causes(&lost_host()), ["node1 was lost; db down for an unknown time"]);
}

#[test]
fn inputs_alone_show_whether_a_shutdown_was_completed() {
    let request = "<transient_attributes id='1'><instance_attributes id='s'><nvpair id='p' name='shutdown' value='1'/>\
                   </instance_attributes></transient_attributes><lrm>";
    let leaving = ("pe-input-1.xml", input(T + 10, "", "", "").replacen("<lrm>", request, 1));
    let lost = input(T + 20, LOST, "", "").replace(LOST, FENCED);
    let found = causes(&[leaving.clone(), ("pe-warn-0.xml", lost)]);
    assert!(found[1].starts_with("node1 was lost"), "{found:?}");

    let (moved, only_corosync) = (operation("start", 5, 0, T + 12), FENCED.replace("false", "true"));
    let left = input(T + 20, &only_corosync, "", &moved);
    let back = input(T + 900, FENCED, "", &moved)
        .replace(FENCED, "in_ccm='true' crmd='online' join='member' expected='member'");
    let found = causes(&[leaving, ("pe-input-2.xml", left), ("pe-input-3.xml", back)]);
    assert!(found[1].starts_with("node1 joined"), "{found:?}");
}

#[test]
fn logs_in_another_zone_give_the_last_sign_of_life_and_show_a_split() {
    let mut files = lost_host();
    let log = "Nov 15 03:43:22.000 [7] node2 corosync notice  [TOTEM ] A processor failed, forming new configuration: token timed out (3000ms), waiting
Nov 15 03:43:28.000 node2 pacemaker-controld [9] (f) notice: Node node1 state is now lost | nodeid=1
Nov 15 03:43:30.100 node2 pacemaker-schedulerd[8] (f) warning: Calculated transition 1 (with warnings), saving inputs in /p/pe-warn-0.bz2
Nov 15 03:43:49.000 node2 pacemaker-controld [9] (f) notice: Peer node1 was terminated (reboot) by node2 on behalf of x: OK
Nov 15 03:43:50.000 node2 pacemaker-controld [9] (f) notice: Result of start operation for db on node2: ok | call=5 key=db_start_0 rc=0
Nov 15 03:43:50.100 node2 pacemaker-controld [9] (f) notice: State transition S_TRANSITION_ENGINE -> S_IDLE
Nov 15 03:58:20.100 node2 pacemaker-schedulerd[8] (f) notice: Calculated transition 2, saving inputs in /p/pe-input-7.bz2";
    files.push(("pacemaker.log.1", log.to_owned()));
    // it may have kept running until it was fenced
    assert_eq!(causes(&files), ["node1 was lost; db down for 1.0 s to 31 s"]);
    files.push((
        "journal.log",
        "2023-11-14T22:13:28+0000 node1 pacemaker-controld[4]:  notice: Node node2 state is now lost"
            .to_owned(),
    ));
    assert_eq!(
        causes(&files),
        ["the network was split: node1 was cut off, and kept running; db down for 1.0 s to 31 s"]
    );
}

#[test]
fn a_failure_counts_only_if_the_first_plan_reacts_to_it() {
    let failed = operation("monitor", 2, 1, T + 9);
    let recovered = failed.clone()
        + &operation("stop", 3, 0, T + 10)
        + &operation("promote", 4, 0, T + 10).replace("promote'", "start'");
    assert_eq!(causes(&[("pe-input-1.xml", input(T + 20, "", &recovered, ""))]), [""; 0]);
    let found = causes(&[
        ("pe-input-1.xml", input(T + 10, "", &failed, "")),
        ("cib.xml", input(T + 70, "", &failed, "")),
    ]);
    assert_eq!(found, ["db failed on node1 (monitor: disk is full); db still down after 60 s"]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn no_log_and_no_input_makes_the_reader_panic(
        words in proptest::collection::vec(proptest::sample::select(&WORDS[..]), 0..120),
        (cut, number) in (0_usize..2000, "[0-9]{0,20}"),
    ) {
        let mut files = lost_host();
        let text = files[1].1.replace("1700000030", &number);
        files.push(("pe-input-8.xml", text[..cut.min(text.len())].to_owned()));
        files.push(("pe-input-9.xml", text.replace("1700000900", &number)));
        files.push(("pacemaker.log", words.concat().replace('#', &number)));
        prop_assert!(causes(&files).iter().all(|it| !it.is_empty()));
    }
}

const WORDS: [&str; 26] = [
    "\nNov 14 22:13:31.5 node2 crmd notice: ",
    "\n9999-12-31T23:59:59+1400 node1 pacemaker-controld: error: ",
    "\n0001-01-01T00:00:00Z ü notice: ",
    "Result of stop operation for db on node1: ",
    "Result of monitor operation for db on node1: Timed Out (did not complete within #s)",
    "Transition 1 action 2 (db_monitor_# on node1): expected 'ok' but got 'error'",
    "Initiating stop operation db_stop_0 on node1",
    "Setting shutdown[node1]: 0 -> #",
    "Setting master-db[node1]: ",
    "Node node1 state is now lost",
    "Node node2 state is now ",
    "Quorum lost",
    "A processor: token timed out (#ms)",
    "Peer node1 was not terminated (off)",
    "Client a wants to fence (off) node1",
    "Completed x (rc=0, origin=a/b/1, version=0.#.0)",
    "Calculated transition 1, saving inputs in pe-warn-0.bz2",
    "Actions: Move db ( node1 -> node2 )",
    "State transition -> S_IDLE",
    " | call=# key=db_monitor_# rc=#",
    "(",
    ")",
    " -> ",
    ": ",
    "ü",
    "#",
];

#[test]
fn old_events_do_not_hide_what_happened_after_the_way_back_to_pacemaker() {
    let version = "<crm_config><cluster_property_set id='s'><nvpair id='v' name='dc-version' value='2.1.5'/></cluster_property_set></crm_config>";
    let mut files = lost_host();
    files.iter_mut().for_each(|it| it.1 = it.1.replace("<crm_config/>", version));
    let expected = causes(&files);
    let event = r#"{"sequence":1,"time_ms":1600000000000,"node":"node1","severity":"notice","kind":"daemon","message":"m","fields":{}}"#;
    files.push(("events.jsonl", format!("{{\"format\":1}}\n{event}\n")));
    assert!(!expected.is_empty());
    assert_eq!(causes(&files), expected);
}
