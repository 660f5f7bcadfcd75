//! Related resources have the operations of one transition at a time.

use super::operation::Operation;

/// `beside`: the operations that are running as `new` begins.
pub(super) fn broken_by(new: &Operation, beside: &[&Operation]) -> Option<String> {
    let other = beside.iter().find(|other| {
        let is_related = |it: &Operation| {
            let [one, two] = [new, other].map(|own| it.transition.top_of(&own.job.resource));
            one == two || it.transition.relations().any(|pair| pair == [one, two] || pair == [two, one])
        };
        other.transition != new.transition && is_related(new) && is_related(other)
    })?;
    Some(format!("two transitions overlap: {new} begins during {other}"))
}
