//! A restart that the cluster finishes by itself: a ban from all nodes, which the DC removes once the resource has stopped.

use crate::configuration::RESOURCE_TAGS;
use crate::{Configuration, Refusal, Review, constraints, moves};

/// The id of the ban.
pub fn id(resource: &str) -> String {
    format!("{}{resource}-restart", cib::temporary::PREFIX)
}

/// # Errors
/// There is no such resource, or it is inside a clone or bundle.
pub fn begin(configuration: &mut Configuration, resource: &str, review: &mut Review) -> Result<(), Refusal> {
    configuration.resource_of_kind(resource, &RESOURCE_TAGS, review)?;
    constraints::check_resource(configuration, resource, review);
    review.passed()?;
    let id = id(resource);
    moves::remove(configuration, &id);
    let [rule, everywhere] = ["rule", "expr"].map(|part| configuration.free_id(&format!("{id}-{part}")));
    let section = configuration.section_or_new("constraints");
    let ban = configuration.append(section, "rsc_location", &[("id", &id), ("rsc", resource)]);
    let rule = configuration.append(ban, "rule", &[("id", &rule), ("score", "-INFINITY")]);
    let expression = [("id", &*everywhere), ("attribute", "#uname"), ("operation", "defined")];
    configuration.append(rule, "expression", &expression);
    Ok(())
}
