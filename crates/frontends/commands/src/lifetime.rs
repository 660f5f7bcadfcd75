//! Constraints and sets that end by themselves: when, and whether they have.

use cib::iso8601::Duration;

use crate::{Problem, clock};

/// When a lifetime that begins now is over.
///
/// # Errors
/// It is no ISO 8601 duration.
pub fn end_of(lifetime: &str) -> Result<String, Problem> {
    let duration = Duration::parse(lifetime).map_err(|error| {
        Problem::new(
            2,
            format!("Invalid duration specified: {lifetime} ({error}); an ISO 8601 duration such as PT1H is needed"),
        )
    })?;
    let end = clock::now().plus(&duration);
    let (month, day) = end.month_and_day();
    let (hour, minute, second) = end.time_of_day();
    Ok(format!("{:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}Z", end.year))
}

/// Whether a constraint that ends by itself has ended.
pub fn is_over(constraint: xml::Element<'_>) -> bool {
    view::checkup::is_over(constraint, clock::now())
}

/// The owner's sets with this tag, without maintenance sets whose rule does not apply now.
pub fn current_sets<'d>(owner: xml::Element<'d>, tag: &str) -> Vec<xml::Element<'d>> {
    let now = clock::now().into();
    owner.children_named(tag).filter(|set| !cib::maintenance::is_inactive(*set, now)).collect()
}
