//! How a copy gets back to streaming from the primary.

use crate::{Answer, Mark, Position, Rule, Safeguard, majority};

/// The server from which a copy would be repaired.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    pub answer: &'a Answer,
    pub members: usize,
    /// How many other members have received WAL of its timeline.
    pub followers: usize,
}

/// The gentlest way. If it fails, or WAL is missing, a new copy is allowed too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repair {
    Follow,
    Rewind,
    Copy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyStep {
    StopServer,
    /// Into a directory beside the data.
    Fetch,
    /// The old data is no longer used.
    SetAside,
    Install,
}

impl Rule {
    /// `own` is `None` for a copy without usable data. `None`: nothing may be taken from this source.
    pub fn repair(self, own: Option<Position>, source: Source<'_>) -> Option<Repair> {
        let primary = source.answer;
        if !primary.leads() && self.has(Safeguard::CopyFromPrimary) {
            return None;
        }
        let has_spare = primary.marks.has(Mark::Alone) || source.followers + 1 >= majority(source.members);
        match own {
            Some(own) if own.timeline > primary.history.timeline => None,
            Some(own) if primary.history.contains(own) => Some(Repair::Follow),
            Some(_) if has_spare || !self.has(Safeguard::SpareToRewind) => Some(Repair::Rewind),
            _ => Some(Repair::Copy),
        }
    }

    /// In this order.
    pub fn copy_steps(self) -> [CopyStep; 4] {
        use CopyStep::{Fetch, Install, SetAside, StopServer};
        match (self.has(Safeguard::StoppedForCopy), self.has(Safeguard::CopyBeside)) {
            (true, true) => [StopServer, Fetch, SetAside, Install],
            (false, _) => [Fetch, StopServer, SetAside, Install],
            (_, false) => [StopServer, SetAside, Fetch, Install],
        }
    }
}
