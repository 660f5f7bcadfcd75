//! Two nodes with the tie-breaker whose ring and fence devices share a switch (rule 4.54.5).

use simulator::World;
use simulator::scenario::world_after;

const BMCS: &str = "primitive bmc1 stonith:fence_ipmilan params ip=192.0.2.1 pcmk_host_list=node1
                    primitive bmc2 stonith:fence_ipmilan params ip=192.0.2.2 pcmk_host_list=node2";

/// One level of two power switches, after a crash kernel's message that never comes.
const LEVELS: &str = "primitive pdu1 stonith:fence_apc params ip=192.0.2.1 pcmk_host_list=node1,node2
                      primitive pdu2 stonith:fence_apc params ip=192.0.2.2 pcmk_host_list=node1,node2
                      primitive kdump stonith:fence_kdump params pcmk_host_list=node1,node2
                      fencing_topology node1: kdump pdu1,pdu2 node2: kdump pdu1,pdu2
                      supplies pdu1 pdu2
                      agent kdump reboot takes 10s
                      agent kdump reboot fails";

/// The device's own delay favours node2, as the tie-breaker would.
const OWN_DELAY: &str =
    "primitive pdu stonith:fence_apc params pcmk_host_list=node1,node2 pcmk_delay_base=node2:5s";

/// The service runs on node2. `events` follow `start`.
fn play(devices: &str, events: &str) -> World {
    let text = format!(
        "nodes node1 node2\ncheck copies\nproperty fencing-tie-breaker=true\n{devices}\n\
         primitive app Dummy op monitor interval=10s\nlocation home app 100: node2\nstart\n{events}\nwait 5m\n"
    );
    let world = world_after(&Vec::from_iter(text.lines().map(str::trim)).join("\n")).expect("it plays");
    assert!(world.violations.is_empty(), "{text}\n{:#?}", world.violations);
    world
}

/// The hosts that have lost their power at some time.
fn reset_hosts(world: &World) -> Vec<&'static str> {
    let timeline = world.timeline_text();
    let was_reset = |name: &&str| timeline.lines().any(|it| it.contains(*name) && it.ends_with("power off"));
    ["node1", "node2"].into_iter().filter(was_reset).collect()
}

fn serves(world: &World, name: &str) -> bool {
    world.host(name).active.iter().any(|it| it == "app")
}

/// The switch is away from second 0. Each of the events then comes at its second.
fn outage(mut returns: Vec<(u64, &str)>) -> String {
    returns.sort_unstable();
    let mut last = 0;
    let lines = returns
        .into_iter()
        .map(|(at, event)| format!("after {}s {event}\n", at - std::mem::replace(&mut last, at)));
    format!("fence-network fails\nafter 0s split node2\n{}", String::from_iter(lines))
}

#[track_caller]
fn assert_resets(devices: &str, events: &str, expected: &[&str]) {
    let world = play(devices, events);
    assert!(
        reset_hosts(&world) == expected && serves(&world, "node2"),
        "{events}\n{}",
        world.timeline_text()
    );
}

#[test]
fn nobody_is_reset_if_the_ring_returns_about_when_the_devices_do() {
    for (devices, lengths) in [(BMCS, &[6, 19, 45, 180][..]), (LEVELS, &[17, 45]), (OWN_DELAY, &[17, 45])] {
        for (length, ring_later) in lengths.iter().flat_map(|it| [(*it, 0), (*it, 8)]) {
            let events = outage(vec![(length, "fence-network works"), (length + ring_later, "heal")]);
            assert_resets(devices, &events, &[]);
        }
    }
    assert_resets(BMCS, &outage(vec![(25, "heal"), (45, "fence-network works")]), &[]);
}

#[test]
fn only_the_standby_is_reset_if_the_ring_stays_down() {
    for devices in [BMCS, LEVELS, OWN_DELAY] {
        // the serving host gets through first, at the same time, or last
        for serving_host in [40, 45, 50, 63] {
            let returns =
                vec![(45, "fence-network works on node1"), (serving_host, "fence-network works on node2")];
            assert_resets(devices, &outage(returns), &["node1"]);
        }
        assert_resets(devices, "split node2", &["node1"]);
    }
}

#[test]
fn devices_that_fail_at_once_do_not_use_up_the_attempts_within_a_minute() {
    let events = "agent bmc1 status fails\nagent bmc2 status fails\nsplit node2\nafter 80s wait 0s\n\
                  agent bmc1 status works\nagent bmc2 status works\nafter 0s wait 0s";
    assert_resets(BMCS, events, &["node1"]);
}

/// It shows that the simulated switch has the fault that the rule prevents.
#[test]
fn exempt_devices_can_leave_both_hosts_off() {
    let without_status = BMCS.replace("fence_ipmilan", "fence_own");
    let never_worked = format!("{BMCS}\nagent bmc1 status fails\nagent bmc2 status fails");
    let other_word = BMCS.replace("params", "params pcmk_status_action=monitor");
    for devices in [without_status, never_worked, other_word] {
        let world = play(&devices, &outage(vec![(15, "fence-network works"), (17, "heal")]));
        assert!(!world.host("node1").powered && !world.host("node2").powered, "{}", world.timeline_text());
    }
}

#[test]
fn a_device_whose_status_has_never_worked_still_fences() {
    let world = play(&format!("{BMCS}\nagent bmc2 status fails\nboot takes 1h"), "power off node2");
    assert!(serves(&world, "node1"), "{}", world.timeline_text());
}

#[test]
fn off_is_no_fencing() {
    let world = play(&format!("{BMCS}\nagent bmc2 reboot fails"), "power off node2");
    let timeline = world.timeline_text();
    assert!(timeline.contains("bmc2 reports that node2 is off") && !serves(&world, "node1"), "{timeline}");
}

#[test]
fn a_host_that_has_lost_one_of_two_supplies_keeps_its_head_start() {
    let mut world = play(&LEVELS.replace("kdump pdu1", "pdu1"), "");
    world.switch(world.id("node1"), "pdu1", "off", "node2");
    world.split(&[&["node2"]]);
    world.run(20_000);
    assert!(reset_hosts(&world) == ["node1"] && serves(&world, "node2"), "{}", world.timeline_text());
}
