//! Statements that schema 4.0 cannot hold as they are typed are written as an upgrade would write them.

use crate::parse::{Object, Target};

/// The objects that stand for this one in schema 4.0.
pub(super) fn convert(mut object: Object) -> Vec<Object> {
    if object.target == Target::Settings {
        drop_bare_names(&mut object);
    }
    let root = object.element.root_element();
    let rules: Vec<_> = root.children_named("rule").map(|it| it.id()).collect();
    if root.name() != "rsc_location" || rules.len() < 2 {
        return vec![object];
    }
    let id = object.id().unwrap_or_default();
    let part = |(number, kept): (u32, &xml::NodeId)| {
        let mut part = object.clone();
        rules.iter().filter(|it| *it != kept).for_each(|it| part.element.remove(*it));
        if number > 1 {
            let own = format!("{id}-part-{number}");
            part.element.set_attribute(root.id(), "id", &own);
            part.notes =
                vec![format!("rule {number} of {id} is the location {own}: the schema allows only one rule")];
        }
        part
    };
    (1..).zip(&rules).map(part).collect()
}

fn drop_bare_names(object: &mut Object) {
    let pairs = object.element.root_element().children_named("nvpair");
    let (bare, others): (Vec<_>, Vec<_>) =
        pairs.partition(|it| it.attr("value").or(it.attr("id-ref")).is_none());
    // `property NAME VALUE` stays an error
    if others.is_empty() {
        return;
    }
    object.notes.extend(
        bare.iter().filter_map(|it| it.attr("name")).map(|it| format!("{it} has no value and is ignored")),
    );
    let bare: Vec<_> = bare.iter().map(|it| it.id()).collect();
    bare.into_iter().for_each(|it| object.element.remove(it));
}
