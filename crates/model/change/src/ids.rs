//! The ids of new elements.

use crate::configuration::check_id;
use crate::note::IdKind;
use crate::{Configuration, Note, Refusal, Review};

/// The conventions of a shell for ids, default intervals and the order of elements.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Layout {
    #[default]
    Crm,
    Pcs,
}

pub(crate) fn check_syntax(id: &str, kind: IdKind, review: &mut Review) {
    if let Err(problem) = check_id(id, kind.name()) {
        review.object(Note::BadId { id: id.to_owned(), kind, problem });
    }
}

pub(crate) fn check_new_id(
    configuration: &Configuration,
    id: &str,
    kind: IdKind,
    review: &mut Review,
) -> Result<(), Refusal> {
    check_syntax(id, kind, review);
    review.passed()?;
    configuration.by_id(id).map_or(Ok(()), |_| Err(review.refuse(Note::IdTaken { id: id.to_owned(), kind })))
}
