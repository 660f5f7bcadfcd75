//! What nodes have and resources need.

use crate::nodes::node;
use crate::properties::of_all_sets;
use crate::{Configuration, Note, Pair, Refusal, Review};

pub(crate) fn set_of_node(
    configuration: &mut Configuration,
    name: &str,
    values: &[Pair],
    review: &mut Review,
) -> Result<(), Refusal> {
    if configuration.has_node(name) {
        // before a remote node gets its entry
        check(configuration, values, review)?;
    }
    let node = node(configuration, name, review)?;
    let id = format!("nodes-{}-utilization", configuration.id(node));
    configuration.set_values(node, "utilization", &id, values);
    Ok(())
}

pub(crate) fn set_of_resource(
    configuration: &mut Configuration,
    id: &str,
    values: &[Pair],
    review: &mut Review,
) -> Result<(), Refusal> {
    let resource = configuration.resource_of_kind(id, &["primitive"], review)?;
    check(configuration, values, review)?;
    configuration.set_values(resource, "utilization", &format!("{id}-utilization"), values);
    Ok(())
}

fn check(configuration: &Configuration, values: &[Pair], review: &mut Review) -> Result<(), Refusal> {
    for (name, value) in values {
        if !value.is_empty() && value.parse::<i64>().is_err() {
            review.object(Note::NoWholeNumber { name: name.clone(), value: value.clone() });
        }
    }
    review.passed()?;
    let strategy = of_all_sets(configuration).into_iter().find(|(name, _)| name == "placement-strategy");
    if strategy.is_none_or(|(_, value)| value == "default") {
        review.tell(Note::UtilizationIgnored);
    }
    Ok(())
}
