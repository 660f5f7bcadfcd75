//! Whether a service could fail over. [`crate::health`] works it out.

use super::Obstacle;

/// What would happen if a host of the service were lost now.
#[derive(Clone, Debug, PartialEq)]
pub enum Readiness {
    /// It is not up, or was not assessed.
    NotApplicable,
    /// It belongs to its host on purpose, so its readiness is not a finding. Only JSON and metrics show it.
    Bound(Box<Readiness>),
    Ready,
    Unknown(Vec<Obstacle>),
    Blocked(Vec<Obstacle>),
}

impl Readiness {
    pub(crate) fn of(obstacles: impl IntoIterator<Item = Obstacle>) -> Readiness {
        let (doubts, certain): (Vec<_>, Vec<_>) =
            obstacles.into_iter().partition(|it| it.cause.is_uncertain());
        match (certain.is_empty(), doubts.is_empty()) {
            (false, _) => Readiness::Blocked(certain),
            (true, false) => Readiness::Unknown(doubts),
            (true, true) => Readiness::Ready,
        }
    }

    /// The readiness, whether or not the service is meant to fail over.
    pub fn actual(&self) -> &Readiness {
        if let Readiness::Bound(actual) = self { actual } else { self }
    }

    pub fn obstacles(&self) -> &[Obstacle] {
        match self {
            Readiness::Unknown(all) | Readiness::Blocked(all) => all,
            Readiness::NotApplicable | Readiness::Bound(_) | Readiness::Ready => &[],
        }
    }

    /// `ready`, `unknown` or `blocked`.
    pub fn name(&self) -> Option<&'static str> {
        match self {
            Readiness::NotApplicable | Readiness::Bound(_) => None,
            Readiness::Ready => Some("ready"),
            Readiness::Unknown(_) => Some("unknown"),
            Readiness::Blocked(_) => Some("blocked"),
        }
    }
}
