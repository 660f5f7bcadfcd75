//! Node attributes converge, failure counts among them: all members have the same, and each update counts exactly once.

use std::collections::BTreeMap;

use cluster::{AttributeUpdate, AttributeValue, Checkpoint, NodeId, Reply, Request};

use crate::world::World;

/// The attribute that hosts count up.
const COUNTER: &str = "counter";

/// For each run of a host's daemon: the count that it found in the checkpoint, and how often it has counted.
#[derive(Clone, Debug, Default)]
pub struct Counters(BTreeMap<(NodeId, u32), (u64, u64)>);

impl Counters {
    pub(crate) fn restore(&mut self, run: (NodeId, u32), node: &str, checkpoint: Option<&Checkpoint>) {
        let count = checkpoint.and_then(|it| it.attributes(node).get(COUNTER, node)?.parse().ok());
        self.0.extend(count.map(|count| (run, (count, 0))));
    }
}

impl World {
    /// An agent on a host counts an attribute of that node up.
    pub fn count_attribute(&mut self, name: &str) {
        let run = (self.id(name), self.host(name).runs);
        self.watch.counters.0.entry(run).or_default().1 += 1;
        self.request(name, Request::UpdateAttribute(AttributeUpdate::set(name, COUNTER, "value++")));
    }

    fn attributes_at(&mut self, name: &str) -> Vec<AttributeValue> {
        let request = self.request(name, Request::QueryAttribute { name: None, node: None });
        match self.replies.remove(&request) {
            Some(Reply::Attributes(all)) => all,
            _ => Vec::new(),
        }
    }
}

/// Asks every node of a settled whole cluster.
pub fn attributes_converge(world: &mut World) -> Result<(), String> {
    let hosts = world.hosts.values().filter(|host| host.node.is_some());
    let hosts: Vec<_> = hosts.map(|host| (host.name.clone(), (host.id, host.runs))).collect();
    let mut first = None;
    for (name, run) in hosts {
        let all = world.attributes_at(&name);
        let shown =
            all.iter().find(|one| one.name == COUNTER && one.node == name).map_or("0", |one| &one.value);
        let (restored, counted) = world.watch.counters.0.get(&run).copied().unwrap_or_default();
        // a checkpoint does not count after a fencing, or a minute without a daemon
        if shown != counted.to_string() && shown != (restored + counted).to_string() {
            return Err(format!("{name} has counted {counted} times, and its attribute says {shown}"));
        }
        if *first.get_or_insert_with(|| all.clone()) != all {
            return Err(format!("{name} has other node attributes than the first node"));
        }
    }
    Ok(())
}
