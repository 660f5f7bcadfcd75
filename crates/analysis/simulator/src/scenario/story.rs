//! A story is a short scenario whose last event is interrupted: by every single fault, at every message delivery.

use language::Fault;

use super::line::{Step, When};
use super::play::{Player, QUIET};
use super::{Beginning, Failure, no_files, parse};
use crate::sabotage::Sabotage;

/// What may happen to a cluster node, written `@`.
const NODE_FAULTS: [&str; 11] = [
    "restart unnoticed @\nrecover",
    "power off @\nrecover without @",
    "messages get lost\nafter 0s power off @\nrecover",
    "messages get lost\nafter 0s kill @\nrecover",
    "kill @\nafter 0s start @\nrecover",
    "crash @\nafter 2s try start @\nrecover",
    "split @\nrecover",
    "messages get lost\nafter 0s split @\nafter 500ms heal\nrecover",
    "hang @\nafter 3m recover",
    "stop @\nrecover without @",
    "fence @\nrecover",
];

/// What may happen to a remote or guest node.
const REMOTE_FAULTS: [&str; 4] =
    ["power off @\nrecover", "kill @\nrecover", "cut @\nafter 3m recover", "stop @\nrecover"];

/// A story, played up to some delivery after its last event.
pub struct Story {
    text: String,
    player: Player,
    deliveries: u64,
    /// When the cluster was last seen with something to do.
    busy_at: u64,
    /// Each as text and as steps.
    faults: Vec<(String, Vec<Step>)>,
}

impl Story {
    /// Plays the scenario up to its last event.
    pub fn begin(text: &str, bug: Option<Sabotage>) -> Result<Story, Fault> {
        let (beginning, steps) = parse(text, &no_files)?;
        let mut player = Player::new(&beginning, bug);
        player.play_events(&steps)?;
        let text = text.trim_end().to_owned();
        let mut parsed = Vec::new();
        for fault in faults(&text, &beginning, &player) {
            let mut ending = parse(&format!("{text}\n{fault}\n"), &no_files)?.1.split_off(steps.len());
            ending[0].when = When::After(0);
            parsed.push((fault, ending));
        }
        Ok(Story { text, busy_at: player.world.time, player, deliveries: 0, faults: parsed })
    }

    /// Leaves out the faults that do not begin with this word.
    #[must_use]
    pub fn only(mut self, word: &str) -> Story {
        self.faults.retain(|(fault, _)| fault.starts_with(word));
        self
    }

    /// Goes on to the next delivery. False if the story is over.
    pub fn advance(&mut self) -> bool {
        self.deliveries += 1;
        let is_delivered = self.player.await_delivery();
        let world = &self.player.world;
        if !world.is_settled() {
            self.busy_at = world.time;
        }
        // the monitors of remote connections never stop sending
        is_delivered && world.time < self.busy_at + QUIET
    }

    /// Tries each fault that is possible now on a copy of the world: the equivalent scenario, and how it failed.
    pub fn interruptions(&self) -> impl Iterator<Item = (String, Option<Failure>)> {
        self.faults.iter().filter_map(|(fault, steps)| {
            let mut player = self.player.clone();
            let failure =
                Failure::of_run(|| player.play(steps).map(|_| player.violations().to_vec())).ok()?;
            Some((format!("{}\nafter {} deliveries {fault}\n", self.text, self.deliveries), failure))
        })
    }
}

fn faults(text: &str, beginning: &Beginning, player: &Player) -> Vec<String> {
    let world = &player.world;
    let all = beginning.nodes.join(" ");
    let mut faults = vec!["refresh\nrecover".to_owned(), format!("restart unnoticed {all}\nrecover")];
    faults.extend(beginning.nodes.iter().flat_map(|name| NODE_FAULTS.map(|fault| fault.replace('@', name))));
    faults.extend(world.remotes.keys().flat_map(|name| REMOTE_FAULTS.map(|fault| fault.replace('@', name))));
    let mut services: Vec<&str> =
        world.services().flat_map(|(_, active, _)| active).map(|id| cib::base_name(id)).collect();
    services.sort_unstable();
    services.dedup();
    // a scenario cannot name the parts of a bundle
    services.retain(|id| text.contains(&format!("primitive {id} ")));
    faults.extend(services.iter().map(|id| format!("fail {id}\nrecover")));
    faults
}
