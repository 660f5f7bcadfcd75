//! What a host stores, and how disks fail.

use cluster::{CibWriteError, NodeId};

use super::World;
use crate::sabotage::Sabotage;

/// So many earlier states of a disk are kept.
const KEPT: usize = 6;

/// How a disk loses what was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// The last write never reached the medium, though the disk said so.
    LastWriteLost,
    /// The file is cut off in the middle.
    Torn,
    /// It is as it was so many writes ago, as from a snapshot.
    Old(usize),
}

/// What the disk of a host has.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    /// The CIB.
    pub cib: Option<String>,
    /// The configurations that have lost a join round.
    pub discarded: Vec<String>,
    /// Nothing more can be stored.
    pub is_full: bool,
    /// The CIBs before, oldest first.
    earlier: Vec<Option<String>>,
}

impl Disk {
    /// Whether it has a whole CIB with resources.
    #[must_use]
    pub fn has_resources(&self) -> bool {
        self.cib
            .as_ref()
            .is_some_and(|text| text.contains("<primitive") && text.trim_end().ends_with("</cib>"))
    }
}

impl World {
    /// Lets a host be unable to store anything, or able again.
    pub fn set_disk_full(&mut self, name: &str, full: bool) {
        let id = self.id(name);
        if let Some(host) = self.hosts.get_mut(&id) {
            host.disk.is_full = full;
        }
    }

    /// Puts another CIB on a host's disk.
    pub fn set_disk(&mut self, name: &str, text: &str) {
        let id = self.id(name);
        if let Some(host) = self.hosts.get_mut(&id) {
            host.disk.cib = Some(text.to_owned());
        }
    }

    /// Damages the disk of a host whose daemon does not run. False if there is nothing to lose.
    pub fn damage(&mut self, name: &str, damage: Damage) -> bool {
        let id = self.id(name);
        let Some(host) = self.hosts.get_mut(&id) else { return false };
        let disk = &mut host.disk;
        match damage {
            Damage::Torn => {
                let Some(text) = &mut disk.cib else { return false };
                let half = (0..=text.len() / 2).rev().find(|at| text.is_char_boundary(*at));
                text.truncate(half.unwrap_or(0));
            }
            Damage::LastWriteLost | Damage::Old(_) => {
                let back = if let Damage::Old(writes) = damage { writes } else { 1 };
                let Some(at) = disk.earlier.len().checked_sub(back) else { return false };
                disk.cib = disk.earlier.drain(at..).next().flatten();
            }
        }
        self.look_at_disk(id, true);
        true
    }

    pub(super) fn store(&mut self, id: NodeId, text: String) -> Result<(), CibWriteError> {
        let Some(host) = self.hosts.get_mut(&id) else { return Ok(()) };
        if host.disk.is_full {
            return Err(CibWriteError::Failed("no space left".to_owned()));
        }
        if self.planted == Some(Sabotage::NothingIsStored) {
            return Ok(());
        }
        let before = host.disk.cib.replace(text);
        host.disk.earlier.push(before);
        if host.disk.earlier.len() > KEPT {
            host.disk.earlier.remove(0);
        }
        self.look_at_disk(id, false);
        Ok(())
    }
}
