//! What can be wrong with one copy of a replicated disk.

use serde::{Serialize, Serializer};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CopyTrouble {
    /// The copies have diverged, and do not connect.
    SplitBrain,
    NoDisk,
    /// A host no longer tries to connect, and no split brain is on record.
    StandAlone,
    /// The hosts try to connect.
    Disconnected,
    Resyncing,
    /// Without its peer, it cannot know whether it has the newest data.
    Waiting,
    /// It is known to lack data, and nothing sends it.
    Outdated,
    /// Its host does not report, and its promotion score says that it has no disk or no current data.
    NotCurrent,
}

impl CopyTrouble {
    /// For JSON and metrics.
    pub fn name(self) -> &'static str {
        match self {
            CopyTrouble::SplitBrain => "split-brain",
            CopyTrouble::NoDisk => "no-disk",
            CopyTrouble::StandAlone => "standalone",
            CopyTrouble::Disconnected => "disconnected",
            CopyTrouble::Resyncing => "resyncing",
            CopyTrouble::Waiting => "waiting",
            CopyTrouble::Outdated => "outdated",
            CopyTrouble::NotCurrent => "not-current",
        }
    }

    /// They follow "the copy is".
    pub fn words(self) -> &'static str {
        match self {
            CopyTrouble::SplitBrain => "in a split brain",
            CopyTrouble::NoDisk => "without its disk",
            CopyTrouble::StandAlone => "disconnected for good",
            CopyTrouble::Disconnected => "disconnected",
            CopyTrouble::Resyncing => "resynchronising",
            CopyTrouble::Waiting => "waiting for its peer",
            CopyTrouble::Outdated => "out of date",
            CopyTrouble::NotCurrent => "without current data",
        }
    }

    /// It does not end by itself. The others also follow a restart or a switchover.
    pub fn needs_administrator(self) -> bool {
        matches!(self, CopyTrouble::SplitBrain | CopyTrouble::NoDisk | CopyTrouble::StandAlone)
    }
}

impl Serialize for CopyTrouble {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
