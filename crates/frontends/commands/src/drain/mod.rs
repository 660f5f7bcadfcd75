//! Taking a node out of service and putting it back, for `systole drain`, `systole roll` and the console.

pub mod judge;
pub mod mark;
pub mod steps;

use change::Configuration;

use crate::roll::Roll;
use crate::{Problem, exit};

/// The guard of a drain that is not part of a roll.
pub fn no_roll(configuration: &Configuration) -> Result<(), Problem> {
    Roll::of(configuration)?.map_or(Ok(()), |roll| Err(Problem::new(exit::UNSAFE, roll.summary(|_| true))))
}
