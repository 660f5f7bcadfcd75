//! What this node remembers of quorum.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Quorum {
    /// The cluster had it in the last join round that was completed, or has gained it since.
    is_there: bool,
    /// This node had it once since its start.
    had: bool,
    /// All members had: only then have they lost it together. One that lost it and cannot be fenced must not keep
    /// those from coming back who would give it quorum again.
    all_had: bool,
    /// It has been without quorum since the last round with it.
    #[serde(default)]
    was_cut_off: bool,
    /// Number of the last round with quorum that this node took part in, also before its start.
    round: u64,
}

impl Quorum {
    /// `round`: the number that an earlier run has kept.
    pub fn new(round: u64) -> Quorum {
        Quorum { round, ..Quorum::default() }
    }

    pub fn was_there(&self) -> bool {
        self.is_there
    }

    pub fn had(&self) -> bool {
        self.had
    }

    pub fn all_had(&self) -> bool {
        self.all_had
    }

    pub fn was_cut_off(&self) -> bool {
        self.was_cut_off
    }

    pub fn round(&self) -> u64 {
        self.round
    }

    /// Quorum changed between two rounds. Returns the number that is to be kept, if it is another.
    pub fn change(&mut self, is_there: bool, gained: bool) -> Option<u64> {
        self.had |= is_there;
        self.is_there = is_there;
        self.all_had |= gained;
        self.was_cut_off |= !is_there;
        if gained { self.set_round(self.round + 1) } else { None }
    }

    /// A join round was completed. `is_there`: it had quorum; `seen`: by this node now; `all_had`: each member had it
    /// before; `number`: of the last round with quorum. Returns the number that is to be kept, if it is another.
    pub fn join(&mut self, is_there: bool, seen: bool, all_had: bool, number: u64) -> Option<u64> {
        self.is_there = is_there;
        self.had |= seen;
        self.was_cut_off = !is_there;
        self.all_had = is_there || all_had;
        // from now on the cluster may order anything again; without quorum only what the others know of it is new
        self.set_round(number)
    }

    fn set_round(&mut self, number: u64) -> Option<u64> {
        debug_assert!(number >= self.round, "rounds with quorum are counted upwards");
        let is_other = number != self.round;
        self.round = number;
        is_other.then_some(number)
    }
}
