//! What DRBD's fence handler relies on: a ping of the peer, and the write of its constraint (rules 5a.12 and 5c.9.6).

use cluster::{CibChange, Client, Edit, RefusalCode, Reply, Request, RequestId};
use simulator::{World, demo};

use super::{loaded, planner, property, settled, wait};

/// The oldest level with acknowledgements, and the newest.
const LEVELS: [u16; 2] = [3, cluster::Levels::OWN.newest];

const ID: &str = "drbd-fence-by-handler-r0-site";

fn pair(level: u16) -> World {
    let mut world = World::new(2, 107, planner);
    (world.level, world.bus.two_node) = (Some(level), true);
    world.start("node1");
    world.start("node2");
    settled(&mut world, 60_000);
    loaded(world, demo::CONFIGURATION)
}

fn create(id: &str) -> Edit {
    let xml = format!("<rsc_location id='{id}' rsc='site' node='node2' role='Master' score='-INFINITY'/>");
    Edit::Create { scope: Some("constraints".to_owned()), xpath: None, xml }
}

fn write(world: &mut World, agent: Option<&str>, operation: Edit) -> RequestId {
    let client =
        Client { program: "cibadmin".to_owned(), agent: agent.map(str::to_owned), ..Client::default() };
    world.request_as(client, "node1", Request::Change(CibChange { operation, dry_run: false }))
}

fn as_handler(world: &mut World, operation: Edit) -> RequestId {
    write(world, Some("DRBD's fence-peer handler"), operation)
}

fn ping(world: &mut World, node: &str) -> Result<(), RefusalCode> {
    let id = world.request("node1", Request::Ping { node: node.to_owned(), timeout: 2000 });
    world.run(2001);
    match &world.replies[&id] {
        Reply::Refused(refusal) => Err(refusal.code),
        _ => Ok(()),
    }
}

#[track_caller]
fn succeeds(world: &mut World, id: RequestId, within: u64) {
    wait(world, within, |world| world.replies.contains_key(&id));
    assert!(matches!(world.replies[&id], Reply::Changed { .. }), "{:?}", world.replies[&id]);
}

/// The handler's message reaches only its sender; then the membership splits, and no fencing works.
fn write_into_split(world: &mut World) -> RequestId {
    world.agents.fence_fails = 100;
    world.freeze("node2");
    let id = as_handler(world, create(ID));
    world.run(100);
    world.bus.loss = simulator::bus::Loss::All;
    world.split(&[&["node1"], &["node2"]]);
    world.thaw("node2");
    world.run(100);
    assert!(world.node("node1").cib_text().contains(ID) && !world.node("node2").cib_text().contains(ID));
    id
}

#[test]
fn a_ping_needs_an_answer() {
    for level in LEVELS {
        let mut world = pair(level);
        assert_eq!(["node1", "node2", "NODE2"].map(|it| ping(&mut world, it)), [Ok(()); 3]);
        assert_eq!(ping(&mut world, "node3"), Err(RefusalCode::Failed));
        world.freeze("node2");
        assert_eq!(ping(&mut world, "node2"), Err(RefusalCode::TimedOut));
        world.thaw("node2");
        assert_eq!(ping(&mut world, "node2"), Ok(()));
        world.bus.stand_still(world.id("node2"));
        assert_eq!(ping(&mut world, "node2"), Err(RefusalCode::TimedOut));
    }
    assert_eq!(ping(&mut pair(2), "node2"), Err(RefusalCode::NotFound));
}

#[test]
fn the_constraint_is_confirmed_once_the_peer_has_it() {
    for level in LEVELS {
        let mut world = pair(level);
        let id = as_handler(&mut world, create(ID));
        succeeds(&mut world, id, 1000);
        assert!(world.node("node2").cib_text().contains(ID));
    }
}

#[test]
fn a_constraint_that_the_peer_has_missed_waits_for_its_fencing() {
    for level in LEVELS {
        let mut world = pair(level);
        let id = write_into_split(&mut world);
        world.run(3_600_000);
        assert!(!world.replies.contains_key(&id), "{}", world.timeline_text());
        assert_eq!(world.timeline_text().matches("waits for the fencing or return of node2").count(), 1);
        world.power_off("node2");
        world.agents.fence_fails = 0;
        world.request("node1", Request::Fence(demo::fence("node2", "off")));
        succeeds(&mut world, id, 60_000);
    }
}

#[test]
fn a_constraint_that_the_peer_has_missed_waits_for_its_return() {
    let mut world = pair(LEVELS[1]);
    let id = write_into_split(&mut world);
    world.heal();
    succeeds(&mut world, id, 60_000);
    assert!(world.node("node2").cib_text().contains(ID));
}

#[test]
fn a_constraint_that_loses_the_join_round_is_refused() {
    let mut world = pair(LEVELS[1]);
    let id = write_into_split(&mut world);
    for other in ["a", "b"] {
        super::change(&mut world, "node2", create(other));
    }
    world.run(100);
    world.heal();
    wait(&mut world, 60_000, |world| world.replies.contains_key(&id));
    assert!(matches!(world.replies[&id], Reply::Refused(_)), "{:?}", world.replies[&id]);
}

#[test]
fn nothing_waits_for_a_node_that_will_not_be_fenced() {
    let mut world = pair(LEVELS[1]);
    property(&mut world, "stonith-enabled", "false");
    super::change(
        &mut world,
        "node1",
        Edit::DeleteXpath { xpath: "//*[@id='opt-fencing']".to_owned(), all: true },
    );
    settled(&mut world, 60_000);
    world.kill("node2");
    let id = as_handler(&mut world, create(ID));
    succeeds(&mut world, id, 60_000);
}

/// DRBD 9's handler patches an existing constraint, and `--id-prefix` changes the id.
#[test]
fn only_the_handlers_new_or_changed_constraints_wait() {
    let mut world = pair(LEVELS[1]);
    for id in ["changed", "removed"] {
        let id = as_handler(&mut world, create(id));
        succeeds(&mut world, id, 1000);
    }
    world.freeze("node2");
    let removal = Edit::DeleteXpath { xpath: "//*[@id='removed']".to_owned(), all: true };
    let prompt = [
        write(&mut world, None, create(ID)),
        write(&mut world, Some("the agent of db"), create("ban")),
        as_handler(&mut world, removal),
    ];
    let change = super::modify("<constraints><rsc_location id='changed' score='-5'/></constraints>");
    let waiting = [as_handler(&mut world, create("own-prefix")), as_handler(&mut world, change)];
    prompt.into_iter().for_each(|id| succeeds(&mut world, id, 1000));
    world.run(1000);
    assert!(waiting.iter().all(|id| !world.replies.contains_key(id)));
    world.thaw("node2");
    waiting.into_iter().for_each(|id| succeeds(&mut world, id, 1000));
}
