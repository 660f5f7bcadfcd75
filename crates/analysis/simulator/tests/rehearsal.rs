//! What a cluster survives, with configurations of which the answer is plain.

#![allow(clippy::unwrap_used)]

use cib::iso8601::DateTime;
use simulator::rehearsal::Failure::{self, Carrier, Cut, Device, Link, Power, QuorumDevice, Service};
use simulator::rehearsal::Verdict::{Fails, Survives, Unknown};
use simulator::rehearsal::{Conditions, Outcome, Quorum, Rehearsal, Start};

/// Milliseconds until a lost host is noticed, of a fencing, and by which two runs may differ.
const NOTICED: u64 = 4000;
const FENCING: u64 = 2000;
const SLACK: u64 = 300;

const FENCE: &str = "primitive fence stonith:fence_demo";
const WEB: &str = "primitive web Dummy op monitor interval=10s";
const PREFERS: &str = "location l web 50: n1";
const STICKY: &str = "rsc_defaults resource-stickiness=100";
const WATCHDOG: &str = "property have-watchdog=true stonith-watchdog-timeout=20s";
const DB: &str =
    "primitive db Dummy op monitor interval=10s role=Promoted\nclone dbs db meta promotable=true";

struct Heartbeat;

impl language::Agents for Heartbeat {
    fn find(&self, _: &str) -> Option<(String, Option<String>)> {
        Some(("ocf".to_owned(), Some("heartbeat".to_owned())))
    }
}

/// `words`: resources that run (`*` if promoted), `NAME=VALUE` or `offline`.
fn node_state(id: usize, words: &str) -> String {
    if words == "offline" {
        return format!(
            "<node_state id='{id}' uname='n{id}' in_ccm='false' crmd='offline' join='down' expected='down'/>"
        );
    }
    let (mut pairs, mut history) = (String::new(), String::new());
    for word in words.split_whitespace() {
        if let Some((name, value)) = word.split_once('=') {
            pairs += &format!("<nvpair id='s{id}-{}' name='{name}' value='{value}'/>", pairs.len());
            continue;
        }
        let (name, task) = word.strip_suffix('*').map_or((word, "start"), |name| (name, "promote"));
        history += &format!(
            "<lrm_resource id='{name}' class='ocf' provider='heartbeat' type='Dummy'><lrm_rsc_op id='{name}_last_0' \
             operation='{task}' call-id='1' rc-code='0' op-status='0' interval='0' transition-key='1:1:0:x'/></lrm_resource>"
        );
    }
    format!(
        "<node_state id='{id}' uname='n{id}' in_ccm='true' crmd='online' join='member' expected='member'><transient_attributes \
         id='{id}'><instance_attributes id='s{id}'>{pairs}</instance_attributes></transient_attributes><lrm id='{id}'>\
         <lrm_resources>{history}</lrm_resources></lrm></node_state>"
    )
}

/// `states`: one for each node, separated by `|`. The ticket `site` is granted.
fn begin(lines: &[&str], states: &str, quorum: Option<Quorum>) -> (Rehearsal, Start) {
    let numbered = || (1..).zip(states.split('|'));
    let nodes: String = numbered().map(|(id, _)| format!("<node id='{id}' uname='n{id}'/>")).collect();
    let status: String = numbered().map(|(id, words)| node_state(id, words)).collect();
    let text = format!(
        "<cib validate-with='pacemaker-4.0' admin_epoch='0' epoch='1' num_updates='0' have-quorum='1' dc-uuid='1'><configuration>\
         <crm_config/><nodes>{nodes}</nodes><resources/><constraints/></configuration>\
         <status>{status}<tickets><ticket_state id='site' granted='true'/></tickets></status></cib>"
    );
    let mut cib = xml::Document::parse(&text).unwrap();
    for statement in
        language::statements(&format!("property interlock=enforce\n{}", lines.join("\n"))).unwrap()
    {
        language::put(&mut cib, language::object(&statement, &Heartbeat).unwrap(), language::Existing::Merge)
            .unwrap();
    }
    load(&cib.to_string(), quorum)
}

fn load(cib: &str, quorum: Option<Quorum>) -> (Rehearsal, Start) {
    let now = DateTime::from_timestamp(1_700_000_000, 0);
    Rehearsal::begin(cib, Conditions { now, noticed_after: NOTICED, fence_time: Some(FENCING), quorum })
        .unwrap()
}

fn cluster(lines: &[&str], states: &str) -> Rehearsal {
    let (cluster, start) = begin(lines, states, None);
    assert!(start.down.is_empty() && start.doubts.is_empty(), "{start:#?}");
    cluster
}

fn after(cluster: &Rehearsal, failure: fn(String) -> Failure, name: &str) -> Outcome {
    cluster.clone().suffer(&failure(name.to_owned()))
}

/// Each interrupted service with its new hosts, or with why it stays down.
fn ends(outcome: &Outcome) -> String {
    let all = outcome
        .outages
        .iter()
        .map(|it| format!("{}: {}", it.service, it.why.clone().unwrap_or(it.nodes.join(" "))));
    Vec::from_iter(all).join("; ")
}

#[track_caller]
fn assert_down_for(outcome: &Outcome, milliseconds: u64) {
    assert_eq!(outcome.verdict, Survives, "{outcome:#?}");
    assert!(outcome.outages[0].time.unwrap().abs_diff(milliseconds) <= SLACK, "{outcome:#?}");
}

#[test]
fn a_service_is_down_until_its_present_host_is_fenced_and_it_has_started_elsewhere() {
    let cluster = cluster(&[FENCE, WEB, PREFERS, STICKY], "||web");
    for failure in [Power, Cut] {
        let outcome = after(&cluster, failure, "n3");
        assert_down_for(&outcome, NOTICED + FENCING + 1000);
        assert_eq!((&*ends(&outcome), &*outcome.fencings[0].target), ("web: n1", "n3"));
    }
    assert_eq!(after(&cluster, Power, "n1").outages, []);
}

#[test]
fn offline_nodes_tickets_and_fail_counts_are_those_of_the_present() {
    let degraded = cluster(&[FENCE, WEB, STICKY, "rsc_ticket t site: web"], "web||offline");
    assert!(!degraded.failures().contains(&Power("n3".into())));
    assert_eq!(ends(&after(&degraded, Power, "n2")), "web: the remaining nodes have no quorum");
    for other in ["fail-count-web#start_0=INFINITY", "standby=on"] {
        assert_eq!(after(&cluster(&[FENCE, WEB], &format!("web|{other}")), Power, "n1").verdict, Fails);
    }
}

#[test]
fn a_service_that_should_run_and_does_not_is_never_a_pass() {
    let verdict = |lines: &[&str], states| begin(lines, states, None).1.verdict();
    let health = "property node-health-strategy=custom";
    assert_eq!(verdict(&[FENCE, WEB, health], "#health-x=-1000000|#health-x=-1000000"), Fails);
    assert_eq!(verdict(&[FENCE, WEB], "|"), Unknown, "its start has yet to succeed");
    let failed = "fail-count-fence#start_0=INFINITY";
    assert_eq!(begin(&[FENCE, WEB], &format!("web {failed}|{failed}"), None).1.verdict(), Unknown);
    assert_eq!(verdict(&[FENCE, "primitive web Dummy meta target-role=Stopped"], "|"), Survives);
}

#[test]
fn without_working_fencing_nothing_is_started_elsewhere() {
    let mut broken = cluster(&[FENCE, WEB, STICKY], "web||");
    assert_eq!(broken.suffer(&Device("fence".into())).outages, []);
    let useless = [
        "primitive k stonith:fence_kdump",
        "primitive s stonith:external/ssh",
        "property have-watchdog=true",
    ];
    for cluster in useless.map(|it| cluster(&[it, WEB, STICKY], "web||")).iter().chain([&broken]) {
        let outcome = after(cluster, Power, "n1");
        assert!(
            outcome.verdict == Fails && ends(&outcome).starts_with("web: fencing of n1 fails"),
            "{outcome:#?}"
        );
    }
}

#[test]
fn the_second_of_three_hosts_takes_the_quorum_with_it() {
    let mut cluster = cluster(&[FENCE, WEB, PREFERS], "web||");
    assert_eq!(["n2", "n3"].map(|host| cluster.suffer(&Power(host.into())).verdict), [Survives, Fails]);
}

#[test]
fn a_failure_is_noticed_by_the_next_monitor_of_its_role_or_never() {
    let db = DB.replace(" role=Promoted", "");
    let cluster = cluster(&[FENCE, WEB, "primitive silent Dummy", &db], "|");
    assert_down_for(&after(&cluster, Service, "web"), 10_000 + 2000);
    assert!(ends(&after(&cluster, Service, "silent")).contains("has no monitor,"));
    assert!(ends(&after(&cluster, Service, "db")).contains("has no monitor for the promoted role"));
}

#[test]
fn what_prefers_a_host_is_down_again_when_that_is_back() {
    let (mut restless, failure) = (cluster(&[FENCE, WEB, PREFERS], "web||"), Power("n1".into()));
    restless.suffer(&failure);
    assert_eq!(ends(&restless.repair(&failure).unwrap()), "web: n1");
}

#[test]
fn a_failover_needs_a_replica_that_its_agent_would_promote() {
    let with = |score| cluster(&[FENCE, DB], &format!("db {score}|db* master-db=1000"));
    let verdicts =
        ["master-db=100", "master-db=-INFINITY", ""].map(|it| after(&with(it), Power, "n2").verdict);
    assert_eq!(verdicts, [Survives, Fails, Unknown]);
    let (mut cluster, failure) = (with("master-db=100"), Power("n2".into()));
    assert_eq!(ends(&cluster.suffer(&failure)), "dbs: n1");
    assert_eq!(cluster.repair(&failure).unwrap().outages, [], "the former primary returns as a replica");
}

#[test]
fn an_attribute_may_follow_its_service_but_connectivity_does_not() {
    for (name, verdict) in [("readable", Unknown), ("pingd", Fails)] {
        let rule = format!("location l web rule -inf: {name} ne 1");
        assert_eq!(
            after(&cluster(&[FENCE, WEB, &rule], &format!("web {name}=1|{name}=0")), Power, "n1").verdict,
            verdict
        );
    }
}

#[test]
fn a_crash_with_on_fail_demote_is_recovered() {
    let db = DB.replace("role=Promoted", "role=Promoted on-fail=demote");
    assert_eq!(after(&cluster(&[FENCE, &db], "|"), Service, "db").verdict, Survives);
}

#[test]
fn delays_decide_the_fence_race_of_two_nodes() {
    let priority = "\nproperty priority-fencing-delay=30s";
    let cases = [
        ("pcmk_delay_base=\"n1:3s;n2:0s\"", "", Survives, ""),
        ("pcmk_delay_base=\"n1:0s;n2:3s\"", "", Survives, "web: n2"),
        ("pcmk_delay_max=15s", priority, Survives, ""),
        ("pcmk_delay_max=15s", "", Survives, "web: n2"),
        ("pcmk_delay_base=5s", "", Unknown, "web: n2"),
    ];
    for (delay, more, verdict, end) in cases {
        let cluster = cluster(
            &[&format!("{FENCE} params {delay}{more}"), &format!("{WEB} meta priority=1"), STICKY],
            "web|",
        );
        let outcome = after(&cluster, Link, "n2");
        assert_eq!((outcome.verdict, &*ends(&outcome)), (verdict, end), "{delay}{more}");
        let outcome = after(&cluster, Cut, "n1");
        assert_eq!(
            (outcome.verdict, &*ends(&outcome)),
            (Survives, "web: n2"),
            "no network, no race: {delay}"
        );
    }
}

#[test]
fn a_host_without_a_network_may_still_reach_the_sbd_disk() {
    let sbd = "primitive sbd stonith:fence_sbd params pcmk_delay_base=\"n1:15s;n2:0s\"";
    let mut cluster = cluster(&[sbd, WEB, STICKY], "web|");
    assert_eq!(["n1", "n2"].map(|host| after(&cluster, Cut, host).verdict), [Unknown, Survives]);
    assert_eq!(cluster.suffer(&Device("sbd".into())).verdict, Survives);
    assert_eq!(ends(&after(&cluster, Power, "n2")), "web: no node is left");
}

#[test]
fn watchdogs_need_a_true_majority() {
    let lines = [WATCHDOG, WEB, STICKY];
    assert_down_for(&after(&cluster(&lines, "web||"), Cut, "n1"), NOTICED + 20_000 + 1000);
    assert_eq!(after(&cluster(&lines, "web|"), Link, "n2").verdict, Unknown);
    let with = |quorum| begin(&lines, "web|", Some(quorum)).0;
    assert!(after(&with(Quorum { two_node: true, ..Quorum::default() }), Link, "n2").runs_twice.is_some());
    let tie_breaker = Quorum { tie_breaker: Some("n1".into()), ..Quorum::default() };
    assert_eq!(
        ["n1", "n2"].map(|host| after(&with(tie_breaker.clone()), Power, host).verdict),
        [Fails, Survives]
    );
    let mut device = with(Quorum { device_votes: Some(1), ..tie_breaker });
    assert_eq!([Power, Cut, Link].map(|it| ends(&after(&device, it, "n1"))), ["web: n2", "web: n2", ""]);
    assert_eq!(device.suffer(&QuorumDevice).verdict, Survives);
    assert_eq!(after(&device, Power, "n2").verdict, Fails);
}

#[test]
fn a_cluster_file_system_blocks_until_the_fencing_is_done() {
    let mut cluster = cluster(&[FENCE, "primitive fs Filesystem params fstype=gfs2\nclone all fs"], "||");
    assert_down_for(&after(&cluster, Power, "n3"), NOTICED + FENCING);
    cluster.suffer(&Device("fence".into()));
    assert_eq!(after(&cluster, Power, "n3").verdict, Fails);
}

#[test]
fn a_cluster_file_system_also_blocks_when_a_member_is_fenced() {
    let files =
        "primitive files Dummy params fstype=gfs2 op monitor interval=10s on-fail=fence\nclone all files";
    assert_down_for(&after(&cluster(&[FENCE, files], "files|files"), Service, "files"), NOTICED);
}

#[test]
fn the_instance_crashes_that_others_depend_on() {
    let base = "primitive base Dummy op monitor interval=10s\nclone all base";
    let ties = "colocation c inf: web all\norder o Mandatory: all web";
    let outcome = after(&cluster(&[FENCE, WEB, STICKY, base, ties], "base|base web"), Service, "base");
    assert_eq!(ends(&outcome), "web: n2");
}

#[test]
fn postgresql_may_not_commit_without_its_last_standby() {
    let cluster = cluster(&[FENCE, &DB.replace("Dummy", "pgsqlms")], "master-db=1001|master-db=1000");
    let outcome = after(&cluster, Power, "n2");
    assert!(outcome.verdict == Unknown && outcome.unknown_because.unwrap().contains("without a standby"));
}

#[test]
fn a_remote_node_is_a_host_like_others() {
    let far = "primitive far ocf:pacemaker:remote params server=192.0.2.7 op monitor interval=10s";
    let cluster = cluster(&[FENCE, far, WEB, "location far-web web 90: far", PREFERS], "||");
    assert!(cluster.failures().contains(&Power("far".into())));
    assert_eq!(ends(&after(&cluster, Power, "far")), "web: n1");
}

#[test]
fn without_fencing_what_is_cut_off_runs_twice() {
    let cluster = cluster(&["property stonith-enabled=false", WEB, PREFERS], "web||");
    assert_eq!(after(&cluster, Cut, "n1").runs_twice.unwrap(), "web is active on n1 and n2: fencing is off");
}

#[test]
fn a_split_names_all_that_would_run_twice() {
    let other = "primitive address Dummy op monitor interval=10s\nlocation a address 50: n1";
    let cluster = cluster(
        &["property stonith-enabled=false no-quorum-policy=ignore", WEB, PREFERS, other],
        "web address||",
    );
    let text = after(&cluster, Cut, "n1").runs_twice.unwrap();
    assert!(text.contains("web") && text.contains("address"), "{text}");
}

#[test]
fn a_cluster_file_system_without_fencing_stays_down() {
    let lines =
        ["property stonith-enabled=false", "primitive fs Filesystem params fstype=gfs2\nclone all fs"];
    let outcome = after(&cluster(&lines, "fs|fs|fs"), Power, "n3");
    assert!(outcome.verdict == Fails && ends(&outcome).contains("locks of n3"), "{outcome:#?}");
}

#[test]
fn a_fencing_through_the_bmc_of_another_host_is_no_pass() {
    let bmc = |host: &str, address: &str| {
        format!("primitive bmc-{host} stonith:fence_ipmilan params ip={address} pcmk_host_list={host}")
    };
    let devices = [bmc("n1", "192.0.2.1"), bmc("n2", "192.0.2.1"), bmc("n3", "192.0.2.3")].join("\n");
    let cluster = cluster(&[&devices, WEB], "web||");
    assert_eq!(["n1", "n3"].map(|it| after(&cluster, Power, it).verdict), [Unknown, Survives]);
}

#[test]
fn a_guest_fails_and_comes_back_with_its_machine() {
    let vm = "primitive vm Dummy meta remote-node=guest remote-addr=192.0.2.8 op monitor interval=10s";
    let cluster = cluster(&[FENCE, vm, WEB, STICKY, "location l web inf: guest"], "||vm");
    assert_eq!(ends(&after(&cluster, Service, "vm")), "vm: n3; web: guest");
}

#[test]
fn a_bundle_is_up_while_one_of_its_primaries_is() {
    for (primaries, interrupted) in [(3, 0), (1, 1)] {
        let bundle = format!(
            "xml <bundle id=\"box\"><podman image=\"i\" replicas=\"3\" promoted-max=\"{primaries}\"/><network control-port=\"3123\"/>\
             <primitive id=\"db\" class=\"ocf\" provider=\"heartbeat\" type=\"galera\"/></bundle>"
        );
        let cluster = cluster(&[FENCE, &bundle], "||");
        let outcomes = ["n1", "n2", "n3"].map(|host| after(&cluster, Power, host));
        assert!(outcomes.iter().all(|it| it.verdict == Survives), "{outcomes:#?}");
        assert_eq!(outcomes.iter().flat_map(|it| &it.outages).count(), interrupted, "{outcomes:#?}");
    }
}

#[test]
fn crashes_in_one_run_end_as_they_do_alone() {
    let others =
        "primitive a Dummy op monitor interval=30s\nprimitive b Dummy op monitor interval=5s\ngroup g a b
primitive silent Dummy\nprimitive once Dummy op monitor interval=7s on-fail=stop
primitive fatal Dummy op monitor interval=9s on-fail=fence\norder o Mandatory: dbs:promote web:start";
    let cluster = cluster(&[FENCE, WEB, DB, STICKY, others], "||");
    let shared = Vec::from_iter(cluster.batches().into_iter().filter(|batch| batch.len() > 1));
    assert_eq!(Vec::from_iter(shared.iter().map(Vec::len)), [4, 2]);
    for (failure, together) in shared.iter().flat_map(|batch| batch.iter().zip(cluster.suffer_each(batch))) {
        let alone = cluster.clone().suffer(failure);
        assert_eq!((together.verdict, ends(&together)), (alone.verdict, ends(&alone)), "{failure}");
        for (one, other) in together.outages.iter().zip(&alone.outages) {
            assert!(one.time.unwrap_or(0).abs_diff(other.time.unwrap_or(0)) <= SLACK, "{one:?} {other:?}");
        }
    }
}

#[test]
fn a_sound_cluster_survives_storms_and_each_seed_is_one_story() {
    let cluster = cluster(&[FENCE, WEB, PREFERS], "web||");
    for seed in 1..=5 {
        let end = cluster.weather(&cluster.storm(seed));
        assert!(end.is_survived(), "seed {seed}: {end:#?}");
        assert_eq!(end.timeline, cluster.weather(&cluster.storm(seed)).timeline);
    }
}

#[test]
fn a_storm_that_is_not_survived_shrinks_to_its_cause() {
    let cluster = cluster(&[FENCE, "primitive batch Dummy"], "||");
    let mut storms = (1..20).map(|seed| cluster.storm(seed));
    let storm = storms.find(|storm| !cluster.weather(storm).is_survived()).expect("batch has no monitor");
    let fewest: Vec<String> = cluster.minimise(&storm).iter().map(ToString::to_string).collect();
    assert_eq!(fewest, ["batch fails"]);
}

/// The CIBs are from the reference clusters, and so are the new primaries.
#[test]
fn the_reference_clusters_fail_over_as_they_did_on_real_hosts() {
    let after_loss = |name: &str, host| {
        #[allow(clippy::disallowed_methods, reason = "fixtures are files")]
        let cib = std::fs::read_to_string(format!("../../dev/test-data/reference/{name}.xml")).unwrap();
        let (cluster, start) = load(&cib, None);
        assert_eq!(start.verdict(), Survives, "{name}: {start:#?}");
        after(&cluster, Power, host)
    };
    assert_eq!(ends(&after_loss("postgresql-healthy", "node1")), "db-clone: node2; db-address: node2");
    assert_eq!(ends(&after_loss("drbd-healthy", "node1")), "disk-clone: node2; nfs-group: node2");
    assert_eq!(after_loss("postgresql-primary-lost", "node3").verdict, Fails);
}

#[test]
fn the_standby_of_a_pair_takes_over_only_if_it_has_all_commits() {
    let cib = include_str!("../../../dev/test-data/reference/database-pair-port-blocked.xml");
    let after_loss = |cib: &str| ends(&after(&load(cib, None).0, Power, "node1"));
    assert_eq!(after_loss(cib), "postgresql-clone: node2; postgresql-address: node2");
    let why = "only node1 is known to have all commits of postgresql: node2 is not streaming";
    assert_eq!(
        after_loss(&cib.replace(" stands-alone", "")),
        format!("postgresql-clone: {why}; postgresql-address: {why}")
    );
}

#[test]
fn fast_detection_takes_the_monitor_interval_out_of_a_crash() {
    let (cluster, start) = begin(&[FENCE, WEB, STICKY, "rsc_defaults fast-detection=true"], "web|", None);
    assert_down_for(&after(&cluster, Service, "web"), 200 + 2000);
    assert!(start.assumptions.iter().any(|it| it.contains("the status does not confirm")));
}

#[test]
fn a_very_long_monitor_interval_counts_in_full_without_being_simulated() {
    // simulating all runs of the other monitor would take minutes
    const INTERVAL: u64 = 1000 * 3_600_000;
    let lines =
        [FENCE, "primitive a Dummy op monitor interval=1s", "primitive b Dummy op monitor interval=1000h"];
    let cluster = cluster(&lines, "a b||");
    let quick = after(&cluster, Service, "a").outages[0].time.unwrap();
    assert_down_for(&after(&cluster, Service, "b"), quick - 1000 + INTERVAL);
    let together = cluster.suffer_each(&["a", "b"].map(|id| Service(id.to_owned())));
    assert_down_for(&together[1], quick - 1000 + INTERVAL);
}

const TIE_BREAKER: &str = "property fencing-tie-breaker=true";
const HEAD_START: u64 = 5000;
const VIP: &str = "primitive vip IPaddr2 params ip=192.0.2.1 op monitor interval=10s";
const FOLLOWS_LINK: &str = "location link vip rule 50000: not_defined systole-link-vip";

/// The host that is left after the link between two breaks.
#[track_caller]
fn survivor(lines: &[&str], states: &str) -> String {
    let outcome = after(&begin(&[&[FENCE, STICKY, TIE_BREAKER], lines].concat(), states, None).0, Link, "n2");
    assert_eq!((outcome.verdict, outcome.fencings.len()), (Survives, 1), "{outcome:#?}");
    outcome.fencings[0].by.clone().unwrap()
}

#[test]
fn the_tie_breaker_lets_the_host_that_serves_survive() {
    let other = "primitive other Dummy op monitor interval=10s";
    assert_eq!(survivor(&[WEB], "web|"), "n1");
    assert_eq!(survivor(&[WEB], "|web"), "n2");
    assert_eq!(survivor(&[WEB, other], "other|web"), "n1");
    assert_eq!(survivor(&[WEB, other], "web|other"), "n1");
    assert_eq!(survivor(&[&format!("{WEB} meta priority=5"), other], "other|web"), "n2");
    assert_eq!(survivor(&[DB], "db master-db=5|db* master-db=10"), "n2");
}

#[test]
fn a_host_without_its_clients_link_loses_the_race_but_still_fences() {
    let (down, stays) = ("systole-link-vip=down", "location stays web inf: n1");
    assert_eq!(survivor(&[WEB, stays], &format!("web {down}|")), "n2");
    assert_eq!(survivor(&[WEB], &format!("web {down}|{down}")), "n1");
    let time = |state: &str| {
        let outcome =
            after(&cluster(&[FENCE, WEB, STICKY, TIE_BREAKER], &format!("web|{state}")), Power, "n1");
        outcome.outages[0].time.unwrap()
    };
    assert!(time(down).abs_diff(time("") + 2 * HEAD_START) <= SLACK);
}

#[test]
fn the_tie_breaker_costs_nothing_with_a_third_vote() {
    let device = Quorum { device_votes: Some(1), device_timeout: 30_000, ..Quorum::default() };
    let ours = [TIE_BREAKER, "property priority-fencing-delay=5s", "rsc_defaults priority=1"];
    for (states, quorum, cost) in [("web|", None, HEAD_START), ("web||", None, 0), ("web|", Some(device), 0)]
    {
        let time = |settings: &[&str]| {
            let cluster = begin(&[&[FENCE, WEB, STICKY], settings].concat(), states, quorum.clone()).0;
            after(&cluster, Power, "n1").outages[0].time.unwrap()
        };
        assert!(time(&ours).abs_diff(time(&[]) + cost) <= SLACK, "{states} {quorum:?}");
    }
}

#[test]
fn a_power_loss_costs_no_head_start_with_a_switch_that_says_off() {
    let time = |settings: &[&str]| {
        let pdu = "primitive pdu stonith:fence_apc params pcmk_host_list=n1,n2";
        after(&cluster(&[&[pdu, WEB, STICKY], settings].concat(), "web|"), Power, "n1").outages[0]
            .time
            .unwrap()
    };
    assert!(time(&[TIE_BREAKER]).abs_diff(time(&[])) <= SLACK);
}

#[test]
fn a_delay_of_the_device_overrides_the_tie_breaker() {
    let device = format!("{FENCE} params pcmk_delay_base=n1:5s");
    let outcome = after(&cluster(&[&device, WEB, STICKY, TIE_BREAKER], "|web"), Link, "n2");
    assert_eq!((outcome.verdict, ends(&outcome).as_str()), (Survives, "web: n1"));
}

#[test]
fn an_address_leaves_a_link_without_a_carrier() {
    let lines = [FENCE, VIP, STICKY, FOLLOWS_LINK];
    let outcome = after(&cluster(&lines, "vip||"), Carrier, "n1");
    assert_eq!((outcome.verdict, outcome.fencings.len()), (Survives, 0));
    assert_eq!(after(&cluster(&lines, "vip||"), Carrier, "n2"), Outcome::default());
    assert_eq!(ends(&after(&cluster(&lines, "vip|systole-link-vip=down|"), Carrier, "n1")), "vip: n3");
    let nowhere = cluster(&lines, "vip|systole-link-vip=down");
    let outcome = after(&nowhere, Carrier, "n1");
    assert!(outcome.verdict == Fails && ends(&outcome).contains("vip stays on n1"), "{outcome:#?}");
    assert_eq!(after(&nowhere, Power, "n1").verdict, Fails);
}

#[test]
fn an_address_without_the_rule_depends_on_a_ping_resource() {
    let outcome = after(&cluster(&[FENCE, VIP, STICKY], "vip||"), Carrier, "n1");
    assert!(
        outcome.verdict == Unknown && ends(&outcome).contains("does not follow its link"),
        "{outcome:#?}"
    );
    let ping = "primitive ping ocf:pacemaker:ping op monitor interval=10s\nclone pings ping\nlocation l vip rule -inf: pingd lt 1";
    let outcome = after(&cluster(&[FENCE, VIP, STICKY, ping], "vip pingd=1|pingd=1"), Carrier, "n1");
    assert_eq!((outcome.verdict, ends(&outcome).as_str()), (Survives, "vip: n2"));
}

#[test]
fn a_primary_follows_its_address_only_to_a_replica_that_can_be_promoted() {
    let with = "colocation with inf: vip dbs:Promoted\norder after dbs:promote vip:start";
    let end = |score: &str| {
        let states = format!("db* vip master-db=1001|db master-db={score}");
        ends(&after(&cluster(&[FENCE, DB, VIP, STICKY, FOLLOWS_LINK, with], &states), Carrier, "n1"))
    };
    assert_eq!(end("1000"), "dbs: n2; vip: n2");
    // the database is not interrupted
    assert!(end("-1").starts_with("vip: vip stays on n1"), "{}", end("-1"));
    assert!(end("-1000").starts_with("vip: vip stays on n1"), "{}", end("-1000"));
}
