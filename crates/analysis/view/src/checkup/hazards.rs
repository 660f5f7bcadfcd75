//! Mistakes in the configuration that would defeat a failover. `doctor`, the health assessment and `survive` all get them here,
//! so that none of them knows less than another. A new kind needs only an [`Advice`] with a [`Harm`].
//!
//! Every `status` runs these checks. A configuration without such a mistake must cost no further run of the scheduler.

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::model::{Model, PlanOptions};

use super::stack::{self, Depth};
use super::{Advice, Topic, fencing};
use crate::health::subjects::{self, Subjects};

/// The topics that [`with_lesser`] can find.
pub(super) const TOPICS: [Topic; 6] = [
    Topic::SameMachine,
    Topic::DiskTwice,
    Topic::AwayFromStorage,
    Topic::MountBeforePromotion,
    Topic::BeforeStorage,
    Topic::UnknownDevice,
];

/// How a mistake defeats a failover.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Harm {
    /// The fencing of these nodes cannot be trusted, so no service can leave them safely.
    Fencing(Vec<String>),
    /// These primitives, and all that run with them, would not work after a move.
    Failover(Vec<String>),
    /// These primitives damage their data even without a failure.
    Data(Vec<String>),
}

/// The advice that has a [`Harm`] and was not accepted. `model` is scheduled.
pub(crate) fn all(model: &mut Model<'_>, subjects: &Subjects, now: Clock) -> Vec<Advice> {
    let mut found = find(model, subjects, now, Depth::Failover);
    found.retain(|it| it.harm.is_some() && !is_accepted(model, subjects, it));
    found
}

/// Those of [`all`] that are about storage.
pub fn storage_hazards(cib: &Cib, now: Clock) -> Vec<Advice> {
    let mut model = scheduler::state::build(cib, now, PlanOptions::default());
    if !stack::has_storage(&model) {
        return Vec::new();
    }
    scheduler::schedule(&mut model);
    let subjects = Subjects::of(&model);
    let mut found = all(&mut model, &subjects, now);
    found.retain(|it| !matches!(it.harm, Some(Harm::Fencing(_))));
    found
}

/// The hazards, with the warnings and notes of the same checks.
pub(super) fn with_lesser(model: &mut Model<'_>, subjects: &Subjects, now: Clock) -> Vec<Advice> {
    find(model, subjects, now, Depth::Everything)
}

fn find(model: &mut Model<'_>, subjects: &Subjects, now: Clock, depth: Depth) -> Vec<Advice> {
    let mut found = stack::advice(model, subjects, now, depth);
    if model.options.fencing_enabled {
        found.extend(fencing::mixups(model.cib, now));
    }
    found
}

fn is_accepted(model: &Model<'_>, subjects: &Subjects, advice: &Advice) -> bool {
    let subject = subjects.all.iter().find(|it| Some(&it.id) == advice.resource.as_ref());
    subject.is_some_and(|it| subjects::accepts(model, it.instances[0], &advice.topic.number().to_string()))
}
