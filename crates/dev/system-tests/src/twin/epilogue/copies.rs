//! The real copies of the recording agents' services.

use std::collections::{BTreeMap, BTreeSet};

use crate::twin::calls::Call;

/// The nodes on which each service is active (`false`) or promoted (`true`).
#[derive(Debug, Default)]
pub struct Copies(BTreeMap<(String, bool), BTreeSet<String>>);

impl Copies {
    /// Adds the lines `NAME:started` and `NAME:promoted` of a node.
    pub fn add(&mut self, node: &str, lines: &str) {
        for (name, state) in lines.lines().filter_map(|line| line.rsplit_once(':')) {
            self.nodes(name, false).insert(node.to_owned());
            self.nodes(name, true).extend((state == "promoted").then(|| node.to_owned()));
        }
    }

    fn nodes(&mut self, name: &str, is_promoted: bool) -> &mut BTreeSet<String> {
        self.0.entry((name.to_owned(), is_promoted)).or_default()
    }

    /// The most that there are at a time during these calls. A copy counts from the beginning of its start to the end of its stop,
    /// or of the fencing of its node.
    pub fn peaks(mut self, calls: &[Call]) -> BTreeMap<(String, bool), usize> {
        let mut changes = Vec::new();
        for call in calls {
            let success = call.end.as_ref().filter(|end| end.code == "0").map(|end| end.record);
            match call.op.as_str() {
                "start" | "migrate_from" | "promote" => changes.push((call.begun, call)),
                "stop" | "migrate_to" | "demote" | "off" | "reboot" => {
                    changes.extend(success.map(|record| (record, call)));
                }
                _ => {}
            }
        }
        changes.sort_by_key(|(record, _)| *record);
        let mut peaks: BTreeMap<_, _> =
            self.0.iter().map(|(key, nodes)| (key.clone(), nodes.len())).collect();
        for (_, call @ Call { name, node, op, .. }) in changes {
            if matches!(op.as_str(), "off" | "reboot") {
                for nodes in self.0.values_mut() {
                    nodes.remove(call.field("stdin.nodename"));
                }
            } else if matches!(op.as_str(), "stop" | "migrate_to" | "demote") {
                self.nodes(name, true).remove(node);
                self.nodes(name, false).retain(|other| other != node || op == "demote");
            } else {
                let nodes = self.nodes(name, op == "promote");
                nodes.insert(node.clone());
                let peak = peaks.entry((name.clone(), op == "promote")).or_default();
                *peak = nodes.len().max(*peak);
            }
        }
        peaks
    }
}
