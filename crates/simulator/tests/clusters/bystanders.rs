//! The first plan after the loss of a remote node, in a cluster with many services on other remote nodes (rule 4.73.12).

use std::cell::RefCell;

use cib::iso8601::DateTime;
use cluster::planner::Planned;
use cluster::{EventKind, Planner, SchedulerPlanner};
use simulator::invariants::is_at_fixed_point;
use simulator::{World, demo};

use super::{dummies, settled, wait};

const ALL: usize = 105;

thread_local! {
    /// How many resources each plan was made for.
    static SIZES: RefCell<Vec<usize>> = const { RefCell::new(Vec::new()) };
}

#[derive(Debug)]
struct Counting;

impl Planner for Counting {
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned {
        SIZES.with_borrow_mut(|sizes| sizes.push(cib.configuration.resources.len()));
        SchedulerPlanner.plan(cib, now)
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(Counting)
    }
}

/// `web` on the remote node `far`, else on node1; a hundred services that are bound to `near`.
fn cluster(constraints: &str) -> World {
    let bound = |id: &str, node: &str, score: u32| {
        format!(
            "<rsc_location id='{id}-{node}' rsc='{id}' node='{node}' score='{score}' resource-discovery='exclusive'/>"
        )
    };
    let connection = |id: &str| {
        format!(
            "<primitive id='{id}' class='ocf' provider='pacemaker' type='remote'><operations>\
             <op id='{id}-m' name='monitor' interval='30s' timeout='10s'/></operations></primitive>"
        )
    };
    let device = "<primitive id='pdu' class='stonith' type='fence_pdu'><instance_attributes id='pdu-p'>\
                  <nvpair id='pdu-h' name='pcmk_host_list' value='far near node1 node2'/></instance_attributes></primitive>";
    let services: Vec<String> = (0..101).map(|number| format!("s{number}")).collect();
    let mut constraints = bound("web", "far", 100) + &bound("web", "node1", 10) + constraints;
    constraints.extend(services.iter().map(|id| bound(id, "near", 100)));
    let names: Vec<&str> = services.iter().map(String::as_str).chain(["web"]).collect();
    let more = connection("far") + &connection("near") + device + "</resources>";
    let text =
        dummies(&names, &constraints).replace("value='false'", "value='true'").replace("</resources>", &more);
    let mut world = World::new(2, 1100, || Box::new(Counting));
    ["node1", "node2"].into_iter().for_each(|name| world.start(name));
    settled(&mut world, 60_000);
    ["far", "near"].into_iter().for_each(|name| world.add_remote(name));
    world.request("node1", demo::load(&text));
    settled(&mut world, 120_000);
    assert_eq!(world.active_anywhere("web"), ["far"]);
    world
}

/// Takes the power of `far`. Gives the sizes of the plans until its fencing began; then all comes to rest.
fn lose_far(world: &mut World, meanwhile: impl FnOnce(&mut World)) -> Vec<usize> {
    SIZES.take();
    world.power_off_remote("far");
    let is_fencing =
        |world: &World| world.events.iter().any(|(.., it)| matches!(it.kind, EventKind::FenceStarted(_)));
    wait(world, 60_000, is_fencing);
    let sizes = SIZES.take();
    meanwhile(world);
    wait(world, 60_000, |world| world.active_anywhere("web") == ["node1"]);
    world.run(30_000);
    settled(world, 600_000);
    is_at_fixed_point(world).expect("nothing is left to do");
    assert_eq!(world.remotes["near"].active.len(), 101);
    sizes
}

#[test]
fn a_whole_plan_follows_the_quick_one_also_while_fencing_takes_long() {
    let mut world = cluster("");
    world.agents.fence_lag = 20_000;
    let sizes = lose_far(&mut world, |world| {
        world.run(2100);
        assert_eq!(SIZES.take().first(), Some(&ALL));
    });
    assert_eq!((sizes, world.remotes["near"].starts), (vec![4], 101));
}

#[test]
fn a_service_that_needs_the_lost_one_is_restarted_by_the_whole_plan() {
    let mut world = cluster("<rsc_order id='o' first='web' then='s0'/>");
    let sizes = lose_far(&mut world, |_| {});
    assert_eq!((sizes, world.remotes["near"].starts), (vec![5, ALL], 102));
}

#[test]
fn a_connection_is_not_stopped_under_services_that_were_left_out() {
    let mut world = cluster("<rsc_order id='o' first='web' then='near'/>");
    assert_eq!(lose_far(&mut world, |_| {}), [4, ALL]);
}
