//! The resources, templates and tags of the configuration as one tree.

use change::configuration::RESOURCE_TAGS;
use serde::Serialize;
use xml::Element;

use super::{section, text};
use crate::picture::Picture;

#[derive(Debug, Serialize)]
pub struct Object {
    pub id: String,
    /// `primitive`, `fence device`, `group`, `clone`, `promotable clone`, `bundle`, `template` or `tag`.
    pub kind: String,
    /// Its own, or that of its template.
    pub agent: Option<String>,
    /// The groups, clones and bundles around it, the innermost first.
    pub inside: Vec<String>,
    pub members: Vec<String>,
    /// Its own `target-role` is `Stopped`.
    pub disabled: bool,
}

/// Containers come before their members.
pub fn objects(picture: &Picture) -> Vec<Object> {
    let resources = picture.shown.resources().into_iter().map(|it| picture.shown.document.element(it));
    let templates = section(&picture.shown, "resources").filter(|it| it.name() == "template");
    resources.chain(templates).chain(section(&picture.shown, "tags")).map(|it| object(picture, it)).collect()
}

pub fn object(picture: &Picture, it: Element<'_>) -> Object {
    let template = it
        .attr("template")
        .and_then(|id| section(&picture.shown, "resources").find(|it| it.attr("id") == Some(id)));
    let agent = crate::secrets::agent_of(template.unwrap_or(it));
    let kind = match it.name() {
        "primitive" if agent.as_ref().is_some_and(|agent| agent.starts_with("stonith:")) => "fence device",
        "clone" if cib::value::is_true(picture.shown.meta(it.id(), "promotable").as_deref()) => {
            "promotable clone"
        }
        "master" => "promotable clone",
        other => other,
    };
    let is_resource = |it: &Element<'_>| RESOURCE_TAGS.contains(&it.name()) || it.name() == "obj_ref";
    let around = std::iter::successors(it.parent(), |it| it.parent()).filter(is_resource);
    Object {
        id: text(it, "id"),
        kind: kind.to_owned(),
        agent,
        disabled: picture
            .shown
            .meta(it.id(), "target-role")
            .is_some_and(|it| it.eq_ignore_ascii_case("stopped")),
        inside: around.map(|it| text(it, "id")).collect(),
        members: it.children().filter(is_resource).map(|it| text(it, "id")).collect(),
    }
}

/// For the search: resources, each with one `name=value`. Secrets are left out.
pub fn parameters(picture: &Picture) -> Vec<change::Pair> {
    let mut found = Vec::new();
    for resource in picture.shown.resources().into_iter().map(|it| picture.shown.document.element(it)) {
        let pairs = resource.children_named("instance_attributes").flat_map(Element::children);
        let pairs = pairs.filter_map(|it| it.attr("name").zip(it.attr("value")));
        let addresses = resource.children_named("network").flat_map(Element::attributes);
        let visible = pairs.chain(addresses).filter(|(_, value)| *value != api::MASKED);
        found.extend(visible.map(|(name, value)| (text(resource, "id"), format!("{name}={value}"))));
    }
    found
}
