//! What an administrator was told is done is not lost while more than half of the disks have it. A disk that loses what was
//! written to it has it no more; one on which something else was written later has had it.

use std::collections::{BTreeMap, BTreeSet};

use cluster::{NodeId, Reply, RequestId, ViewId};

use crate::world::World;

/// Marks that administrators have put into the configuration.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    asked: Vec<Asked>,
    /// Known to all members of a partition with quorum.
    pub kept: Vec<String>,
    /// The disks that have had each mark, and have not lost it by themselves.
    disks: BTreeMap<String, BTreeSet<NodeId>>,
    /// Somebody has changed the configuration without quorum: whichever side has more changes wins (rule 4.23.7).
    pub is_void: bool,
}

#[derive(Clone, Debug)]
struct Asked {
    mark: String,
    request: RequestId,
    node: NodeId,
    view: ViewId,
}

impl World {
    /// Notes that a mark was asked for at a node.
    pub fn watch_change(&mut self, name: &str, mark: String, request: RequestId) {
        let id = self.id(name);
        let Some(node) = self.host(name).node.as_ref() else { return };
        let view = node.status().view.id;
        self.watch.changes.disks.insert(mark.clone(), BTreeSet::new());
        self.watch.changes.asked.push(Asked { mark, request, node: id, view });
    }

    /// Notes which marks are on a disk after something was written there, or was lost.
    pub(crate) fn look_at_disk(&mut self, id: NodeId, is_damaged: bool) {
        let Some(text) = self.hosts.get(&id).map(|host| host.disk.cib.as_deref().unwrap_or_default()) else {
            return;
        };
        for (mark, disks) in &mut self.watch.changes.disks {
            if text.contains(&format!("\"{mark}\"")) {
                disks.insert(id);
            } else if is_damaged {
                disks.remove(&id);
            }
        }
    }

    /// Whether a node is still in this view, with quorum, and no member hangs.
    pub(super) fn is_still_together(&self, node: NodeId, view: ViewId) -> bool {
        let now = self.hosts.get(&node).and_then(|host| Some(host.node.as_ref()?.status().view));
        now.is_some_and(|now| {
            now.id == view && now.quorate && !now.members.iter().any(|id| self.bus.frozen.contains(id))
        })
    }

    /// Looks which of them are settled: answered, and the members still together.
    pub fn settle_changes(&mut self) {
        let asked = std::mem::take(&mut self.watch.changes.asked);
        for one in asked {
            let is_told = matches!(self.replies.get(&one.request), Some(Reply::Changed { .. }));
            if is_told && self.is_still_together(one.node, one.view) {
                self.watch.changes.kept.push(one.mark);
            }
        }
    }
}

/// In a settled whole cluster all of them are there.
pub fn changes_are_kept(world: &World) -> Result<(), String> {
    let Some(node) = world.hosts.values().find_map(|host| host.node.as_ref()) else { return Ok(()) };
    let cib = node.cib();
    let is_there = |mark: &&String| cib.configuration.tags.iter().any(|tag| *tag.id == ***mark);
    let changes = &world.watch.changes;
    let is_on_most =
        |mark: &&String| changes.disks.get(*mark).is_some_and(|disks| disks.len() * 2 > world.hosts.len());
    let mut kept = changes.kept.iter().filter(|mark| !changes.is_void && is_on_most(mark));
    let lost = kept.find(|mark| !is_there(mark));
    match lost {
        Some(lost) => Err(format!("the change {lost} was acknowledged, and is lost")),
        None => Ok(()),
    }
}
