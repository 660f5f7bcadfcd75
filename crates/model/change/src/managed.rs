//! Whether the cluster takes care of resources (rule 5d.3).

use xml::NodeId;

use crate::configuration::RESOURCE_TAGS;
use crate::resources::{META, pair, with_members_of_tags};
use crate::sets::Place;
use crate::{Configuration, Note, Refusal, Review};

/// Every primitive inside the named elements, and bundles themselves.
pub(crate) fn set(
    configuration: &mut Configuration,
    ids: &[String],
    managed: bool,
    with_monitors: bool,
    review: &mut Review,
) -> Result<(), Refusal> {
    for (_, element) in with_members_of_tags(configuration, ids, review)? {
        let value = pair("is-managed", if managed { "" } else { "false" });
        for meant in meant(configuration, element, managed) {
            configuration.put_values(meant, META, Place::First, &value);
        }
        for primitive in configuration.primitives(element) {
            if with_monitors {
                set_monitors(configuration, primitive, managed);
            } else if managed && has_only_disabled_monitors(configuration, primitive) {
                review.tell(Note::Unmonitored { id: configuration.id(primitive).to_owned() });
            }
        }
    }
    Ok(())
}

/// What the setting belongs on, or whatever could have it.
fn meant(configuration: &Configuration, element: NodeId, managed: bool) -> Vec<NodeId> {
    if !managed {
        return inside(configuration, element, &["primitive", "bundle"]);
    }
    let around = std::iter::successors(configuration.container(element), |it| configuration.container(*it));
    inside(configuration, element, &RESOURCE_TAGS).into_iter().chain(around).collect()
}

fn inside(configuration: &Configuration, element: NodeId, tags: &[&str]) -> Vec<NodeId> {
    let all = configuration.descendants(element).into_iter();
    all.filter(|below| tags.contains(&configuration.name(*below))).collect()
}

fn monitors(configuration: &Configuration, primitive: NodeId) -> Vec<NodeId> {
    let all = crate::operations::elements(configuration, primitive).into_iter();
    all.filter(|operation| configuration.attribute(*operation, "name") == "monitor").collect()
}

fn set_monitors(configuration: &mut Configuration, primitive: NodeId, enabled: bool) {
    for monitor in monitors(configuration, primitive) {
        if enabled {
            configuration.document.remove_attribute(monitor, "enabled");
        } else {
            configuration.document.set_attribute(monitor, "enabled", "false");
        }
    }
}

fn has_only_disabled_monitors(configuration: &Configuration, primitive: NodeId) -> bool {
    let is_on = |monitor: &NodeId| {
        cib::value::parse_boolean(configuration.attribute(*monitor, "enabled")) != Some(false)
    };
    let monitors = monitors(configuration, primitive);
    !monitors.is_empty() && !monitors.iter().any(is_on)
}
