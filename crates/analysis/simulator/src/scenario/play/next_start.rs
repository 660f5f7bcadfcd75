//! `check next-start`: a cluster that has lost a proof looks healthy until it has to start something.

use language::Place;

use super::Player;
use crate::invariants::copies::{self, is_service, primitives};
use crate::world::World;

const NOWHERE: Place = Place { line: 0, column: 0 };

/// A service that runs, with the outermost resource around it and one of its hosts.
struct Running {
    service: String,
    top: String,
    host: String,
}

/// A promoted copy is preferred.
fn running(world: &World) -> Vec<Running> {
    let Some(cib) = world.quorate_node().map(cluster::Node::cib) else { return Vec::new() };
    let services = primitives(&cib.configuration).into_iter();
    let services = services.filter(|(it, _)| is_service(it.class.as_deref(), it.agent_type.as_deref()));
    let place = |lineage: Vec<&cib::config::Resource>| {
        let has = |all: &[String]| all.iter().any(|it| cib::base_name(it) == &*lineage[0].id);
        let hosts = world.services().filter(|(_, active, _)| has(active));
        let (host, ..) = hosts.min_by_key(|(.., promoted)| !has(promoted))?;
        Some(Running {
            service: lineage[0].id.to_string(),
            top: lineage.last()?.id.to_string(),
            host: host.to_owned(),
        })
    };
    services.filter_map(|(_, lineage)| place(lineage)).collect()
}

impl Player {
    /// In a copy of the recovered cluster, each service fails once, and is then banned from its host. All checks go on meanwhile.
    pub(in crate::scenario) fn check_next_start(&mut self) {
        if !self.checks.next_start || !self.world.stay_off.is_empty() || !self.violations().is_empty() {
            return;
        }
        let mut future = self.clone();
        let stages: [(&str, fn(&mut Player)); 2] =
            [("fails", Player::fail_each), ("is moved", Player::move_each)];
        for (what, stage) in stages {
            stage(&mut future);
            future.is_at_rest = false;
            copies::after_step(&mut future.world);
            future.settle();
            if let Some(violation) = future.violations().first() {
                self.world.violations.push(format!("{violation}: if each service {what} once more"));
                return self.tell();
            }
        }
    }

    fn fail_each(&mut self) {
        for it in running(&self.world) {
            // it has ended with its guest node
            let _ = self.fail(&it.service, Some(&it.host), false, NOWHERE);
        }
    }

    fn move_each(&mut self) {
        let mut all = running(&self.world);
        // a replica of a bundle moves with its container
        all.retain(|it| self.world.remotes.get(&it.host).is_none_or(|host| !host.is_guest()));
        all.dedup_by(|one, other| one.top == other.top);
        // the cluster may run nowhere after those failures
        let _ = self.change(NOWHERE, |cib| {
            let section = cib.descendants(cib.root()).find(|it| cib.name(*it) == "constraints");
            for (it, section) in all.iter().zip(section.into_iter().cycle()) {
                let (ban, id) =
                    (cib.append_element(section, "rsc_location"), format!("{}-next-start", it.service));
                for (name, value) in
                    [("id", &*id), ("rsc", &it.top), ("node", &it.host), ("score", "-INFINITY")]
                {
                    cib.set_attribute(ban, name, value);
                }
            }
            Ok(())
        });
    }
}
