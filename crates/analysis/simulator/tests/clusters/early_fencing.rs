//! Early fencing and the hurried ring (rule 4.64), by hand and under random faults. That nothing runs twice is checked
//! by the world at every start.

use std::collections::BTreeSet;

use cluster::fencing::devices::Devices;
use cluster::ring::RingTimes;
use cluster::{EventKind, FenceState, NodeId, Request};
use simulator::{Random, World, demo};

use super::{active, change, modify, property, settled, started};

/// The site runs on node1. Its switch takes 0.3 s to answer, and is proven but not checked yet.
fn unchecked(hosts: u32, seed: u64, token: u64) -> (World, RingTimes) {
    let mut world = started(hosts, seed);
    let options = "<nvpair id='p-early-fencing' name='early-fencing' value='if-off'/>\
                   <nvpair id='p-early-fencing-hurry' name='early-fencing-hurry' value='true'/></cluster_property_set>";
    let text = demo::CONFIGURATION.replace("</cluster_property_set>", options);
    world.request("node1", demo::load(&text.replace("fence_demo", "fence_apc")));
    settled(&mut world, 60_000);
    for id in 1..=hosts {
        let xml = format!(
            "<node id='{id}'><instance_attributes id='n{id}'><nvpair id='proof{id}' name='fence-proven' \
             value='2027-01-01T00:00:00Z {}'/></instance_attributes></node>",
            proof(&world, &format!("node{id}"), "fence")
        );
        change(&mut world, "node1", modify(&xml));
    }
    settled(&mut world, 60_000);
    world.agents.durations.insert("fence:status".to_owned(), 300);
    let times = world.use_ring(token);
    (world, times)
}

/// What a fence test with these devices (`a+b`) records after its time.
fn proof(world: &World, target: &str, devices: &str) -> String {
    let input = cib::rule::RuleInput::at(cib::iso8601::DateTime::EPOCH);
    let ids: Vec<String> = devices.split('+').map(str::to_owned).collect();
    let digest = Devices::read(&world.node("node2").cib(), &input).digest(target, &ids);
    format!("off by {devices} on node2 digest={digest}")
}

fn three(token: u64) -> (World, RingTimes) {
    let (mut world, times) = unchecked(3, 1, token);
    world.run_ring(3000);
    (world, times)
}

#[track_caller]
fn ensure(world: &World, holds: bool, what: &str) {
    assert!(
        holds && world.violations.is_empty(),
        "{}\n{what}\n{:#?}",
        world.timeline_text(),
        world.violations
    );
}

fn actions(world: &World) -> Vec<&str> {
    world.ring.switched.iter().map(|(_, action, ..)| action.as_str()).collect()
}

fn forecast(world: &World) -> (u64, String) {
    let first = world.node("node3").status().failover.expect("there is a ring").forecasts.remove(0);
    (first.noticed_after, first.reason)
}

#[test]
fn a_host_without_power_is_replaced_as_soon_with_any_token() {
    for token in [1650, 10_650] {
        let (mut world, _) = three(token);
        assert_eq!(forecast(&world), (1000, "node2 queries fence as soon as the host is silent".to_owned()));
        world.power_off("node1");
        world.run_ring(1400);
        active(&world, "WEB", &["node2"]);
        assert_eq!(actions(&world), ["on"], "the second half of the reboot");
        let loss = &world.node("node3").status().failover.expect("there is a ring").losses[0];
        let timeline = loss.timeline(loss.resources["WEB"]);
        assert!(
            timeline
                .contains("silence 0.45 s, status check (fence: off) 0.30 s, ring 0.20 s, join round 0.0")
                && timeline.contains("fence (already off)"),
            "{timeline}"
        );
    }
}

#[test]
fn a_slow_join_round_is_not_blamed_on_the_fence_device() {
    let mut world = started(3, 1);
    world.request("node1", demo::load(demo::CONFIGURATION));
    settled(&mut world, 60_000);
    world.use_ring(1650);
    world.run_ring(3000);
    world.freeze("node2");
    world.power_off("node1");
    world.run_ring(15_000);
    world.thaw("node2");
    world.run_ring(30_000);
    let loss = &world.node("node3").status().failover.expect("there is a ring").losses[0];
    let (round, timeline) = (loss.joined.unwrap() - loss.ring, loss.timeline(None));
    assert!(round > 10_000 && loss.fenced.unwrap() - loss.requested.unwrap() < 5000, "{timeline}");
    let steps = format!("join round {}, fencing decision", cluster::ring::seconds(round));
    assert!(timeline.contains(&steps), "{timeline}");
}

#[test]
fn the_ring_is_not_hurried_with_dlm() {
    let (mut world, times) = three(1650);
    let dlm = "<resources><clone id='locking'>\
               <primitive id='dlm' class='ocf' provider='pacemaker' type='controld'/></clone></resources>";
    change(&mut world, "node1", modify(dlm));
    world.run_ring(5000);
    let reason =
        "node2 queries fence meanwhile, but Corosync's timeout is not shortened in a cluster with DLM";
    assert_eq!(forecast(&world), (times.timeout(), reason.to_owned()));
    world.power_off("node1");
    world.run_ring(times.timeout() + 2000);
    active(&world, "WEB", &["node2"]);
    assert_eq!((actions(&world), world.ring.hurried.len()), (vec!["on"], 0));
}

#[test]
fn two_askers_make_one_operation_and_the_second_stands_in_for_the_first() {
    for first_dies in [false, true] {
        let (mut world, times) = three(1650);
        property(&mut world, "early-fencing-hurry", "false");
        world.power_off("node1");
        world.run_ring(times.timeout() - 500);
        if first_dies {
            world.crash("node2");
            world.start("node2");
        }
        world.run_ring(2000);
        active(&world, "WEB", &["node2"]);
        let records = world.node("node3").status().fencing;
        let askers: Vec<&str> = records.iter().map(|record| record.origin.as_str()).collect();
        assert_eq!(askers, [if first_dies { "node3" } else { "node2" }]);
        assert_eq!((actions(&world), world.ring.hurried.len()), (vec!["on"], 0));
    }
}

#[test]
fn a_question_that_hangs_does_not_delay_ordinary_fencing() {
    let (mut world, times) = three(1650);
    world.agents.durations.insert("fence:status".to_owned(), 600_000);
    world.power_off("node1");
    world.run_ring(times.timeout() + 300);
    active(&world, "WEB", &["node2"]);
}

#[test]
fn a_switch_that_was_wrong_is_not_believed_until_it_is_proven_again() {
    let (mut world, _) = unchecked(3, 1, 1650);
    world.ring.said_off.insert(NodeId(1));
    world.run_ring(6000);
    world.ring.said_off.clear();
    for name in ["node2", "node3"] {
        world.crash(name);
        world.start(name);
        world.run_ring(3000);
    }
    assert!(world.node("node3").status().problems[0].starts_with("fence reported that node1 is off"));
    let prove = |world: &mut World, device: &str| {
        let xml =
            format!("<nvpair id='proof1' value='2027-02-02T00:00:00Z {}'/>", proof(world, "node1", device));
        change(world, "node2", modify(&xml));
        world.run_ring(3000);
        forecast(world)
    };
    for devices in ["other", "fence+other"] {
        assert_eq!(
            prove(&mut world, devices),
            (3630, "the last test used other devices: systole fence test node1".to_owned())
        );
    }
    assert_eq!(prove(&mut world, "fence").0, 1000);
}

#[test]
fn a_switch_is_not_asked_unless_its_settings_are_those_of_the_test() {
    let other_outlet = "<instance_attributes id='fence-params'><nvpair id='map' name='pcmk_host_map' value='node1:7'/>\
                        </instance_attributes>";
    let older_release = "<nvpair id='proof1' value='2027-01-01T00:00:00Z off by fence on node2'/>";
    for (xml, reason) in [(other_outlet, "devices were changed"), (older_release, "did not record")] {
        let (mut world, times) = three(1650);
        change(&mut world, "node2", modify(xml));
        world.run_ring(3000);
        let (after, said) = forecast(&world);
        ensure(&world, after == times.timeout() && said.contains(reason), &said);
        world.ring.said_off.insert(NodeId(1));
        world.begin_pause("node1", 1500);
        world.run_ring(6000);
        ensure(&world, world.ring.hurried.is_empty(), "a wrong answer has no effect");
        active(&world, "WEB", &["node1"]);
    }
}

#[test]
fn an_off_is_void_once_the_host_is_heard_again() {
    let (mut world, times) = three(1650);
    property(&mut world, "early-fencing-hurry", "false");
    world.ring.said_off.insert(NodeId(1));
    world.begin_pause("node1", 2000);
    world.run_ring(2500);
    world.begin_pause("node1", 60_000);
    world.run_ring(times.timeout() + 500);
    ensure(&world, actions(&world) == ["off", "on"], "it is really fenced");
}

/// `node2` finds `node1` off and is cut off. The others go on without it, and `node3` restarts before they meet again.
#[test]
fn an_off_is_void_for_who_has_missed_a_round() {
    let (mut world, times) = three(1650);
    property(&mut world, "early-fencing-hurry", "false");
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    world.agents.codes.insert("fence:off".to_owned(), 1);
    world.power_off("node1");
    world.run_ring(1200);
    world.ring.cut_off = [NodeId(2)].into();
    world.run_ring(times.timeout() + 1000);
    world.power_on("node1");
    world.start("node1");
    world.run_ring(5000);
    world.crash("node3");
    world.ring.cut_off = [NodeId(1)].into();
    world.run_ring(times.timeout() + 1000);
    world.start("node3");
    world.run_ring(30_000);
    let is_taken =
        |record: &cluster::FenceRecord| record.origin == "node2" && record.state == FenceState::Done;
    ensure(&world, !world.node("node2").status().fencing.iter().any(is_taken), "node1 counts as fenced");
}

#[test]
fn a_living_host_that_a_hurried_ring_leaves_out_loses_nothing() {
    for (hosts, paused) in [(3, "node2"), (5, "node4")] {
        let (mut world, _) = unchecked(hosts, 1, 1650);
        world.ring.is_hasty = true;
        world.run_ring(4000);
        let starts = world.started;
        world.power_off("node3");
        world.run_ring(800);
        world.begin_pause(paused, 2000);
        world.run_ring(1000);
        assert_eq!(world.node("node1").status().view.hosts.len(), hosts as usize - 2);
        world.run_ring(8000);
        ensure(
            &world,
            actions(&world) == ["on"] && world.started == starts,
            "nothing is fenced or restarted",
        );
    }
}

#[test]
fn recovery_begins_between_off_and_on() {
    let (mut world, _) = three(1650);
    world.agents.durations.insert("fence:on".to_owned(), 20_000);
    world.agents.codes.insert("fence:on".to_owned(), 1);
    world.request("node3", Request::Fence(demo::fence("node1", "reboot")));
    world.run_ring(5000);
    active(&world, "WEB", &["node2"]);
    assert_eq!(actions(&world), ["off"]);
    world.run_ring(45_000);
    ensure(
        &world,
        world.timeline_text().contains("node1 was fenced and stays off"),
        "the failure is reported",
    );
}

#[test]
fn a_host_that_an_administrator_switches_off_stays_off() {
    let (mut world, _) = three(10_650);
    world.request("node3", Request::Fence(demo::fence("node1", "off")));
    world.run_ring(2000);
    active(&world, "WEB", &["node2"]);
    assert_eq!(actions(&world), ["off"]);
}

#[test]
fn a_new_run_has_to_be_checked_anew() {
    let (mut world, _) = three(1650);
    world.power_off("node1");
    world.run_ring(2000);
    world.agents.durations.insert("fence:status".to_owned(), 2000);
    world.power_on_after("node1", 10);
    world.run_ring(1000);
    assert_eq!(forecast(&world), (3630, "fence has not reported \"on\" yet".to_owned()));
    world.run_ring(2000);
    assert_eq!(forecast(&world).0, 2700);
}

#[test]
fn only_silences_of_living_hosts_are_counted() {
    let (mut world, _) = three(1650);
    world.begin_pause("node1", 900);
    world.run_ring(6000);
    world.reboot_after = Some(2000);
    world.power_off("node1");
    world.run_ring(12_000);
    let silences = world.node("node2").status().failover.expect("there is a ring").silences;
    assert_eq!(silences.longest().map(|one| (one.node.as_str(), one.milliseconds)), Some(("node1", 900)));
}

/// One or two faults close together, and the time to recover.
struct Episode {
    begun: u64,
    times: RingTimes,
    /// Hosts that were silent at some time.
    silent: BTreeSet<NodeId>,
    killed_daemon: bool,
}

impl Episode {
    fn strike(&mut self, world: &mut World, random: &mut Random) {
        let id = NodeId(random.between(1, world.hosts.len() as u64) as u32);
        let (name, timeout) = (format!("node{id}"), self.times.timeout());
        match random.between(0, 9) {
            _ if self.silent.contains(&id) => return,
            0..=3 => {
                world.power_off(&name);
                if random.chance(30) {
                    world.power_on_after(&name, random.between(500, timeout));
                }
            }
            4..=6 => world.begin_pause(&name, random.between(100, timeout * 3 / 2)),
            7 => {
                world.note(&name, "cable cut");
                world.ring.cut_off.insert(id);
            }
            _ => {
                self.killed_daemon = true;
                world.crash(&name);
                return world.start(&name);
            }
        }
        self.silent.insert(id);
    }

    fn check(&self, world: &World) {
        let since = |at: &u64| *at >= self.begun;
        for (at, action, host, had_power) in world.ring.switched.iter().filter(|(at, ..)| since(at)) {
            let has_rebooted = self.rebooted(world, *host, *at);
            let is_early = *had_power && action != "on" && *at < self.begun + self.times.timeout();
            ensure(world, !is_early || has_rebooted, "no living host is fenced before Corosync's timeout");
        }
        for (at, _, without) in world.ring.hurried.iter().filter(|(at, ..)| since(at)) {
            let were_off = without.iter().all(|host| world.hosts[host].off_at.is_some_and(|off| since(&off)));
            ensure(world, were_off, &format!("the ring is hurried at {at} only for hosts that are off"));
        }
        for (_, id, event) in world.events.iter().filter(|(at, id, _)| since(at) && !self.silent.contains(id))
        {
            let lacks_quorum = matches!(event.kind, EventKind::View { quorate: false, .. });
            let has_excuse = self.silent.len() > 1 || self.killed_daemon;
            ensure(world, !lacks_quorum || has_excuse, &format!("node{id} keeps quorum"));
        }
    }

    /// Ordinary fencing of a host that has just come back may hit its new run.
    fn rebooted(&self, world: &World, host: NodeId, before: u64) -> bool {
        let is_first = |(at, id, event): &(u64, NodeId, cluster::Event)| {
            (self.begun..=before).contains(at) && *id == host && event.id.0 == 1
        };
        world.events.iter().any(is_first)
    }
}

/// Everything comes back, and all nodes agree on what happened.
fn recover(world: &mut World, times: RingTimes) {
    world.ring.cut_off.clear();
    world.agents.fence_lag = 0;
    world.agents.codes.clear();
    world.agents.durations.insert("fence:status".to_owned(), 300);
    let names: Vec<String> = world.hosts.values().map(|host| host.name.clone()).collect();
    for _ in 0..3 {
        for name in &names {
            if world.host(name).node.is_none() {
                world.power_on(name);
                world.start(name);
            }
        }
        world.run_ring(times.timeout() + 1000);
    }
    ensure(world, world.active_on("WEB").len() == 1, "the site runs again");
    let done = |name: &String| -> BTreeSet<String> {
        let records = world.node(name).status().fencing.into_iter();
        records.filter(|record| record.state == FenceState::Done).map(|record| record.id).collect()
    };
    ensure(world, names.iter().all(|name| done(name) == done(&names[0])), "all have the same operations");
    let survived = world.node("node1").status().fencing.iter().any(|record| record.survived);
    ensure(world, !survived, "no run that lives was reported as fenced");
}

/// Returns how many rings were hurried.
fn random_run(seed: u64) -> usize {
    let mut random = Random::new(seed);
    let token = if random.chance(70) { 1650 } else { 3650 };
    let (mut world, times) = unchecked(random.between(3, 5) as u32, seed, token);
    world.note("test", &format!("SEED={seed}"));
    world.ring.is_hasty = random.chance(50);
    if random.chance(25) {
        world.ring.said_off.insert(NodeId(random.between(1, 2) as u32));
    }
    world.run_ring(random.between(0, 5000));
    for _ in 0..4 {
        match random.between(0, 9) {
            0 => drop(world.agents.durations.insert("fence:status".to_owned(), random.between(1, 6000))),
            1 => drop(world.agents.codes.insert("fence:status".to_owned(), random.between(1, 2) as i32)),
            2 => world.agents.fence_lag = random.between(1, 3000),
            _ => {}
        }
        let mut episode = Episode { begun: world.time, times, silent: BTreeSet::new(), killed_daemon: false };
        for _ in 0..random.between(1, 3) {
            episode.strike(&mut world, &mut random);
            world.run_ring(random.between(0, 1200));
        }
        world.run_ring(2 * times.timeout());
        episode.check(&world);
        recover(&mut world, times);
    }
    world.ring.hurried.len()
}

/// `SEED=n` begins elsewhere, `SEEDS=n` runs so many.
#[test]
fn pauses_splits_and_bad_switches_do_no_harm() {
    let number = |name| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
    let (first, count) =
        (number("SEED").unwrap_or(0), number("SEEDS").unwrap_or(test_data::sample::size(3, 12)));
    let hurried: usize = (first..first.saturating_add(count)).map(random_run).sum();
    assert!(count < 12 || hurried > 0);
}
