//! Statements that schema 4.0 cannot hold as they are typed are written as an upgrade would write them.

use crate::Fault;
use crate::parse::{Object, Target};

/// The objects that stand for this one in schema 4.0.
pub(super) fn convert(object: Object) -> Vec<Object> {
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

pub(super) fn drop_bare_names(object: &mut Object) -> Result<(), Fault> {
    if object.target != Target::Settings {
        return Ok(());
    }
    let pairs = object.element.root_element().children_named("nvpair");
    let (bare, others): (Vec<_>, Vec<_>) =
        pairs.partition(|it| it.attr("value").or(it.attr("id-ref")).is_none());
    // `property NAME VALUE` stays an error
    if let Some(name) = bare.first().and_then(|it| it.attr("name")).filter(|_| others.is_empty()) {
        return Err(Fault::new(object.place, format!("{name} has no value: write {name}=VALUE")));
    }
    object.notes.extend(
        bare.iter().filter_map(|it| it.attr("name")).map(|it| format!("{it} has no value and is ignored")),
    );
    let bare: Vec<_> = bare.iter().map(|it| it.id()).collect();
    bare.into_iter().for_each(|it| object.element.remove(it));
    Ok(())
}
