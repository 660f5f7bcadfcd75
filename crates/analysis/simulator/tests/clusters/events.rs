//! The data from which incidents are reconstructed: how members ended, and what forced each change.

use cluster::event::{CauseKind, DaemonEnd, Departure};
use cluster::{EventKind, Input, Request};
use simulator::World;

use super::{change, demo_cluster, modify, settled};

/// What node3, which is not the DC, records from then on. The group of VIP and WEB runs on node1.
fn recorded(act: fn(&mut World)) -> Vec<EventKind> {
    let mut world = demo_cluster(7);
    let (known, witness) = (world.events.len(), world.id("node3"));
    act(&mut world);
    world.run(60_000);
    world.power_on("node1");
    world.start("node1");
    settled(&mut world, 60_000);
    world.events[known..].iter().filter(|it| it.1 == witness).map(|it| it.2.kind.clone()).collect()
}

fn shut_down(world: &mut World) {
    world.step(world.id("node1"), Input::Shutdown { escalate: false });
}

#[test]
fn each_member_records_how_another_has_ended() {
    let check = |act, how, previous, rebooted| {
        let (mut ends, mut starts, mut copies) = (Vec::new(), Vec::new(), 0);
        for event in recorded(act) {
            match event {
                EventKind::View { ends: new, .. } => ends.extend(new.iter().map(|it| it.how)),
                EventKind::Joined { starts: new, running, .. } => {
                    starts.extend(new.iter().map(|it| (it.start.previous, it.start.rebooted)));
                    copies = running.iter().flatten().filter(|it| it.resource == "WEB").count();
                }
                _ => {}
            }
        }
        assert_eq!((ends, starts, copies), (vec![how], vec![(previous, Some(rebooted))], 1));
    };
    check(shut_down, Departure::Left, DaemonEnd::Left, false);
    check(|it| it.kill("node1"), Departure::Host, DaemonEnd::Abrupt, true);
    let restart = |it: &mut World| {
        it.crash("node1");
        it.run(500);
        it.start("node1");
    };
    check(restart, Departure::Daemon, DaemonEnd::Abrupt, false);
}

#[test]
fn a_start_reaches_the_others_after_a_first_round_alone() {
    let events = recorded(|world| {
        ["node1", "node2", "node3"].into_iter().for_each(|name| world.power_off(name));
        world.run(20_000);
        for name in ["node2", "node3"] {
            world.power_on(name);
            world.start(name);
            world.run(10_000);
        }
    });
    let starts = events.into_iter().flat_map(|it| match it {
        EventKind::Joined { starts, .. } => starts,
        _ => Vec::new(),
    });
    assert_eq!(starts.filter(|it| it.node == "node2" && it.start.rebooted == Some(true)).count(), 1);
}

#[test]
fn a_change_has_its_own_cause_or_that_of_a_related_resource() {
    const BAN: &str = "<constraints><rsc_location id='site-node1' score='-INFINITY'/></constraints>";
    const PREFER: &str = "<constraints><rsc_location id='site-node2' score='INFINITY'/></constraints>";
    const SCORE: &str = "<constraints><rsc_location id='site-node2' score='999'/></constraints>";
    const DISABLE: &str = "<primitive id='VIP'><meta_attributes id='m'>\
                           <nvpair id='n' name='target-role' value='Stopped'/></meta_attributes></primitive>";
    let cause = |act| {
        let plans = recorded(act).into_iter().filter_map(|it| match it {
            EventKind::Planned { changes, .. } => changes,
            _ => None,
        });
        let cause = plans.flatten().find(|it| it.resource == "WEB").unwrap().cause?;
        Some((cause.kind, cause.name.or(cause.resource).or(cause.node)?))
    };
    let is = |kind, subject: &str| Some((kind, subject.to_owned()));
    let standby = |it: &mut World| {
        it.request("node2", Request::Standby { node: "node1".into(), on: true, until_restart: false });
    };
    assert_eq!(cause(shut_down), is(CauseKind::Shutdown, "node1"));
    assert_eq!(cause(standby), is(CauseKind::Standby, "node1"));
    assert_eq!(cause(|it| it.kill("node1")), is(CauseKind::NodeLost, "node1"));
    assert_eq!(cause(|it| it.break_resource("node1", "VIP")), is(CauseKind::Failure, "VIP"));
    assert_eq!(cause(|it| _ = change(it, "node2", modify(DISABLE))), is(CauseKind::Disabled, "VIP"));
    assert_eq!(cause(|it| _ = change(it, "node2", modify(BAN))), is(CauseKind::Constraint, "site-node1"));
    assert_eq!(cause(|it| _ = change(it, "node2", modify(PREFER))), is(CauseKind::Constraint, "site-node2"));
    assert_eq!(cause(|it| _ = change(it, "node2", modify(SCORE))), None);
}
