//! The health assessment against what really runs, and fencing loops.

use cluster::Request;
use simulator::{Random, World, demo};
use view::health::{Health, Level, Service, assess};
use view::why::{Facts, Readiness};

use super::{active, configured, demo_cluster, property, settled, varied_clusters, wait};

fn health(world: &World) -> Health {
    let node = world.hosts.values().find_map(|host| host.node.as_ref()).expect("a node is left");
    let now = cib::iso8601::Zone::UTC.at(simulator::world::START + world.time.cast_signed() / 1000);
    assess(&node.cib(), now.into(), &Facts::default())
}

fn really_runs(world: &World, service: &Service) -> bool {
    let nodes = world.hosts.values().map(|host| (&host.active, &host.promoted));
    let hosts = nodes.chain(world.remotes.values().map(|host| (&host.active, &host.promoted)));
    let mut all = hosts.flat_map(|(active, promoted)| if service.promotable { promoted } else { active });
    all.any(|id| cib::base_name(id) == service.id)
}

fn set_promotion_scores(world: &mut World) {
    for node in ["node1", "node2", "node3"] {
        world.request(
            "node1",
            Request::UpdateAttribute(cluster::AttributeUpdate::set(node, "master-db", "10")),
        );
    }
    world.run(1_000);
    settled(world, 60_000);
}

/// The cluster, weakened by standby, lost nodes, exhausted fail counts and refused promotions.
fn weakened(mut world: World, random: &mut Random) -> World {
    let hosts = world.hosts.len();
    world.reboot_after = None;
    set_promotion_scores(&mut world);
    for node in (2..=hosts).map(|number| format!("node{number}")) {
        let all = [("standby", "on"), ("fail-count-WEB#start_0", "INFINITY"), ("master-db", "-INFINITY")];
        for (name, value) in all.into_iter().filter(|_| random.chance(35)) {
            world.request(
                "node1",
                Request::UpdateAttribute(cluster::AttributeUpdate::set(&node, name, value)),
            );
        }
    }
    if random.chance(20) {
        world.power_off("node3");
    }
    world.run(5_000);
    settled(&mut world, 600_000);
    world
}

/// `SEEDS=n` tries more.
#[test]
fn a_service_that_is_said_to_be_ready_survives_the_loss_of_its_host() {
    let seeds = std::env::var("SEEDS").ok().and_then(|text| text.parse().ok()).unwrap_or(12);
    let (mut survived, mut lost) = (0, 0);
    let clusters = varied_clusters(|text| text.contains("node2 node3") && !text.contains("node4 node5"));
    for (seed, world) in (0..seeds).zip(clusters) {
        let mut world = weakened(world, &mut Random::new(seed));
        let before = health(&world);
        for service in &before.services {
            assert_eq!(service.is_up(), really_runs(&world, service), "seed {seed}: {service:?}");
        }
        let hosts: Vec<&String> = before.services.iter().flat_map(|it| &it.hosts).collect();
        let host = hosts[seed as usize % hosts.len()];
        if world.remotes.contains_key(host) {
            world.power_off_remote(host)
        } else {
            world.power_off(host)
        }
        let ready =
            || before.services.iter().filter(|it| it.hosts.contains(host) && it.failover == Readiness::Ready);
        world.run(30_000);
        world.run_while(270_000, |world| ready().all(|it| really_runs(world, it)));
        for service in before.services.iter().filter(|it| it.hosts.contains(host)) {
            let runs = really_runs(&world, service);
            match service.failover {
                Readiness::Ready => assert!(runs, "seed {seed}: {service:?}\n{}", world.timeline_text()),
                Readiness::Blocked(_) if service.hosts.len() == 1 => {
                    assert!(!runs, "seed {seed}: {service:?}")
                }
                _ => continue,
            }
            *(if runs { &mut survived } else { &mut lost }) += 1;
        }
    }
    assert!(survived >= 5 && lost >= 5, "both answers are tested: {survived} and {lost}");
}

#[test]
fn it_is_never_ok_while_a_seen_failure_keeps_a_service_down() {
    let faults =
        [("WEB", ""), ("WEB", "WEB:start"), ("WEB", "WEB:stop:node1"), ("db", ""), ("db", "db:promote")];
    for (resource, failing) in faults {
        let mut world = configured(7, &demo::with_database());
        set_promotion_scores(&mut world);
        let before = health(&world);
        assert_eq!(before.level(), Level::Ok, "{}", before.verdict());
        let service = before.services.iter().find(|it| it.id == resource).expect("it is configured");
        world
            .agents
            .durations
            .extend(["start", "stop", "promote"].map(|action| (format!("{resource}:{action}"), 2_000)));
        world.agents.codes.insert(failing.to_owned(), 1);
        world.break_resource(&service.hosts[0], resource);
        wait(&mut world, 20_000, |world| world.node("node1").cib_text().contains("fail-count-"));
        let mut checked = 0;
        for _ in 0..40 {
            if !really_runs(&world, service) {
                let now = health(&world);
                let is_down = now.services.iter().any(|it| it.id == resource && it.is_down());
                assert!(
                    now.level() == Level::Problem && is_down,
                    "{failing}: {}\n{}",
                    now.verdict(),
                    world.timeline_text()
                );
                checked += 1;
            }
            world.run(400);
        }
        assert!(checked >= 5, "{resource} {failing}: it was down in only {checked} samples");
    }
}

/// node3 finds `WEB` failed whenever it boots, and cannot stop it.
fn looping(action: &str) -> World {
    let mut world = demo_cluster(5);
    property(&mut world, "fencing-loop-action", action);
    world.reboot_after = Some(20_000);
    world.agents.codes.extend(["WEB:monitor:node3", "WEB:stop:node3"].map(|key| (key.to_owned(), 1)));
    world.crash("node3");
    world.run(90_000);
    world
}

#[test]
fn a_fencing_loop_is_reported_until_the_node_stays() {
    let mut world = looping("report");
    let loops = world.node("node2").status().fencing_loops;
    assert!(
        matches!(&loops[..], [it] if it.times > 2 && !it.kept_out),
        "{loops:?}\n{}",
        world.timeline_text()
    );
    assert_eq!(loops[0].cause.reason, "stop of WEB failed there");
    world.agents.codes.clear();
    world.run(700_000);
    // an idle node reads the clock with its next input
    world.request("node2", Request::Status);
    world.run(100);
    assert_eq!(world.node("node2").status().fencing_loops, []);
}

#[test]
fn a_looping_node_is_kept_out_until_its_history_is_cleaned_up() {
    let mut world = looping("keep-out");
    let loops = world.node("node2").status().fencing_loops;
    assert!(
        matches!(&loops[..], [it] if it.times == 2 && it.kept_out),
        "{loops:?}\n{}",
        world.timeline_text()
    );
    assert!(matches!(world.host("node3").ended, Some((100, _))));
    // its Corosync keeps running, which must not hold up a recovery
    world.set_unmanned("node3", true);
    world.agents.codes = [("WEB:start:node1".to_owned(), 1)].into();
    world.break_resource("node1", "WEB");
    world.run(60_000);
    active(&world, "WEB", &["node2"]);
    world.request("node1", Request::ForgetFencing { target: Some("node3".to_owned()) });
    world.run(1_000);
    world.start("node3");
    settled(&mut world, 60_000);
    assert!(world.node("node1").status().peers.iter().all(|it| it.joined));
}

#[test]
fn a_full_disk_is_reported_on_the_other_nodes_while_it_lasts() {
    let mut world = demo_cluster(6);
    world.set_disk_full("node2", true);
    property(&mut world, "batch-limit", "7");
    world.run(1_000);
    let problems = world.node("node1").status().problems;
    assert!(
        matches!(&problems[..], [it] if it.starts_with("on node2, the CIB cannot be written")),
        "{problems:?}"
    );
    world.set_disk_full("node2", false);
    world.run(15_000);
    assert!(world.node("node1").status().problems.is_empty());
}
