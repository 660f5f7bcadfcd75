//! What a cluster survives, with configurations of which the answer is plain.

use simulator::rehearsal::{Conditions, Failure, Outage, Rehearsal};

/// Milliseconds until a lost host is noticed, and by which two runs may differ.
const NOTICED: u64 = 4000;
const SLICE: u64 = 200;

fn monitored(id: &str) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='heartbeat' type='Dummy'><operations>\
         <op id='{id}-m' name='monitor' interval='10s'/></operations></primitive>"
    )
}

fn cluster(nodes: u32, resources: &str, constraints: &str) -> Rehearsal {
    let nodes: String = (1..=nodes).map(|id| format!("<node id='{id}' uname='n{id}'/>")).collect();
    let cib = format!(
        "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'><configuration><crm_config/><nodes>{nodes}</nodes>\
         <resources>{resources}</resources><constraints>{constraints}</constraints></configuration><status/></cib>"
    );
    let durations = [("fence:reboot".to_owned(), 2000)].into();
    Rehearsal::begin(&cib, Conditions { noticed_after: NOTICED, durations }).expect("the cluster starts")
}

const PREFERS: &str = "<rsc_location id='l' rsc='web' node='n1' score='50'/>";

const FENCE: &str = "<primitive id='fence' class='stonith' type='fence_demo'/>";

fn after(cluster: &Rehearsal, failure: Failure) -> Vec<Outage> {
    cluster.clone().suffer(&failure)
}

fn power(host: &str) -> Failure {
    Failure::Power(host.to_owned())
}

#[test]
fn a_service_is_down_until_its_host_is_fenced_and_it_has_started_elsewhere() {
    let cluster = cluster(3, &format!("{FENCE}{}", monitored("web")), PREFERS);
    let outages = after(&cluster, power("n1"));
    let [outage] = outages.as_slice() else { panic!("{outages:?}") };
    // the fence device was there too: it is started elsewhere first
    let expected = NOTICED + 1000 + 2000 + 1000;
    assert!(outage.time.unwrap().abs_diff(expected) <= SLICE, "{outage:?}");
    assert_eq!((outage.service.as_str(), outage.nodes.len()), ("web", 1));
    assert_ne!(outage.nodes[0], "n1");
    assert_eq!(after(&cluster, power("n3")), []);
}

#[test]
fn without_a_fence_device_nothing_is_started_elsewhere() {
    let web = monitored("web");
    let device = Failure::Device("fence".to_owned());
    let mut broken = cluster(3, &format!("{FENCE}{web}"), PREFERS);
    assert_eq!(broken.suffer(&device), [], "nobody misses a fence device until it is needed");
    let [outage] = &broken.suffer(&power("n1"))[..] else { panic!("web is missed") };
    assert_eq!((outage.time, &outage.missing[..]), (None, &["web".to_owned()][..]));
}

#[test]
fn the_second_of_three_hosts_takes_the_quorum_with_it() {
    let mut cluster = cluster(3, &format!("{FENCE}{}", monitored("web")), PREFERS);
    assert!(cluster.suffer(&power("n2")).is_empty());
    let outages = cluster.suffer(&power("n3"));
    assert_eq!(outages.iter().map(|outage| outage.time).collect::<Vec<_>>(), [None]);
}

#[test]
fn a_failure_is_noticed_by_the_next_monitor_or_never() {
    let silent = "<primitive id='silent' class='ocf' provider='heartbeat' type='Dummy'/>";
    let cluster = cluster(2, &format!("{FENCE}{}{silent}", monitored("web")), "");
    let of = |name: &str| after(&cluster, Failure::Service(name.to_owned()))[0].time;
    // until the monitor comes and has looked, and a stop and a start
    assert!(of("web").unwrap().abs_diff(13_000) <= 1000, "{:?}", of("web"));
    assert_eq!(of("silent"), None);
    assert!(!cluster.is_watched("silent"));
}

#[test]
fn what_prefers_a_host_is_down_again_when_that_is_back() {
    let mut restless = cluster(3, &format!("{FENCE}{}", monitored("web")), PREFERS);
    restless.suffer(&power("n1"));
    let back = restless.repair(&power("n1")).unwrap();
    assert_eq!(back.iter().map(|outage| outage.nodes.concat()).collect::<Vec<_>>(), ["n1"]);
}

#[test]
fn a_host_that_is_cut_off_is_fenced() {
    let mut cluster = cluster(3, &format!("{FENCE}{}", monitored("web")), PREFERS);
    let outages = cluster.suffer(&Failure::Cut("n1".to_owned()));
    assert_eq!(outages.len(), 1);
    assert!(outages[0].time.is_some(), "{outages:?}");
    assert!(cluster.violations().is_empty());
}

#[test]
fn a_remote_node_is_a_host_like_others() {
    let far = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'><instance_attributes id='fi'>\
               <nvpair id='fs' name='server' value='192.0.2.7'/></instance_attributes><operations>\
               <op id='far-m' name='monitor' interval='10s'/></operations></primitive>";
    let there = "<rsc_location id='l' rsc='web' node='far' score='50'/>";
    let cluster = cluster(3, &format!("{FENCE}{far}{}", monitored("web")), there);
    assert!(cluster.failures().contains(&power("far")));
    let [outage] = &after(&cluster, power("far"))[..] else { panic!("web is missed") };
    assert!(outage.time.is_some() && outage.nodes != ["far"], "{outage:?}");
}

#[test]
fn without_fencing_what_is_cut_off_runs_twice() {
    let off = "<cluster_property_set id='o'><nvpair id='of' name='stonith-enabled' value='false'/></cluster_property_set>";
    let cib = format!(
        "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'><configuration><crm_config>{off}</crm_config>\
         <nodes><node id='1' uname='n1'/><node id='2' uname='n2'/><node id='3' uname='n3'/></nodes>\
         <resources>{}</resources><constraints>{PREFERS}</constraints></configuration><status/></cib>",
        monitored("web")
    );
    let mut cluster = Rehearsal::begin(&cib, Conditions::default()).unwrap();
    assert!(!cluster.is_fencing());
    cluster.suffer(&Failure::Cut("n1".to_owned()));
    assert!(cluster.violations()[0].contains("web is started on n2 while it may be active on n1"));
}

#[test]
fn a_guest_fails_and_comes_back_with_its_machine() {
    let node = "<meta_attributes id='vm-meta'><nvpair id='vm-n' name='remote-node' value='guest'/>\
                <nvpair id='vm-a' name='remote-addr' value='192.0.2.8'/></meta_attributes></primitive>";
    let resources = format!("{FENCE}{}{}", monitored("vm").replace("</primitive>", node), monitored("web"));
    let cluster = cluster(3, &resources, "<rsc_location id='l' rsc='web' node='guest' score='INFINITY'/>");
    let outages = after(&cluster, Failure::Service("vm".to_owned()));
    let web = outages.iter().find(|outage| outage.service == "web").expect("web is missed");
    assert!(web.time.is_some() && web.nodes == ["guest"], "{web:?}");
}

#[test]
fn a_sound_cluster_survives_storms_and_each_seed_is_one_story() {
    let cluster = cluster(3, &format!("{FENCE}{}", monitored("web")), PREFERS);
    for seed in 1..=5 {
        let end = cluster.weather(&cluster.storm(seed));
        assert!(end.is_survived(), "seed {seed}: {:#?}", end.timeline);
        assert_eq!(end.timeline, cluster.weather(&cluster.storm(seed)).timeline);
    }
}

#[test]
fn a_storm_that_is_not_survived_shrinks_to_its_cause() {
    let cluster =
        cluster(3, &format!("{FENCE}<primitive id='batch' class='ocf' provider='x' type='y'/>"), "");
    let mut storms = (1..20).map(|seed| cluster.storm(seed));
    let storm = storms.find(|storm| !cluster.weather(storm).is_survived()).expect("batch has no monitor");
    let fewest: Vec<String> = cluster.minimise(&storm).iter().map(ToString::to_string).collect();
    assert_eq!(fewest, ["batch fails"]);
}
