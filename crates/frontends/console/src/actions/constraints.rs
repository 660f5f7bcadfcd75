//! Constraints from forms. `pages::constraints` reads them back.

use std::collections::BTreeSet;

use change::constraints::Subject;
use change::{Change, Configuration, Location};
use commands::Problem;
use xml::NodeId;

use super::edit::{Notes, append, apply};
use super::refusal;
use super::wish::Chain;

/// With an `id` it replaces that constraint.
pub fn location(
    configuration: &mut Configuration,
    id: Option<&str>,
    resource: &str,
    node: &str,
    score: &str,
) -> Notes {
    id.into_iter().for_each(|id| _ = change::moves::remove(configuration, id));
    let location = Location {
        id: id.map(str::to_owned),
        subject: Subject::Resource(resource.to_owned()),
        node: node.to_owned(),
        score: score.to_owned(),
        resource_discovery: None,
    };
    apply(configuration, &Change::AddLocation(location))
}

/// Two resources become a plain constraint, more become one resource set for each stage.
pub fn chain(configuration: &mut Configuration, chain: &Chain) -> Result<(), Problem> {
    let names = chain.stages.concat();
    check(configuration, chain, &names)?;
    let (tag, kind, strength) = if chain.together {
        ("rsc_colocation", "colocation", "score")
    } else {
        ("rsc_order", "order", "kind")
    };
    let id = chain
        .id
        .clone()
        .unwrap_or_else(|| configuration.free_id(&format!("{kind}-{}-{}", names[0], names[1])));
    change::moves::remove(configuration, &id);
    let section = configuration.section_or_new("constraints");
    let promoted = |word| if chain.promoted { word } else { "" };
    let mut attributes = vec![("id", id.as_str()), (strength, &chain.strength)];
    match (&names[..], chain.together) {
        ([first, then], true) => attributes.extend([
            ("rsc", &**then),
            ("with-rsc", first),
            ("with-rsc-role", promoted("Promoted")),
        ]),
        ([first, then], false) => attributes.extend([
            ("first", &**first),
            ("first-action", promoted("promote")),
            ("then", then),
            ("then-action", promoted("start")),
        ]),
        _ => {}
    }
    let constraint = append(configuration, section, tag, &attributes);
    if names.len() > 2 {
        append_sets(configuration, constraint, chain);
    }
    Ok(())
}

fn check(configuration: &Configuration, chain: &Chain, names: &[String]) -> Result<(), Problem> {
    if chain.stages.len() < 2 || chain.stages.iter().any(Vec::is_empty) {
        return Err(refusal("A constraint needs at least two steps, each with a resource."));
    }
    if names.iter().collect::<BTreeSet<_>>().len() < names.len() {
        return Err(refusal("A resource can appear only once in a constraint."));
    }
    match names.iter().find(|name| configuration.by_id(name).is_none()) {
        Some(name) => Err(refusal(format!("There is no resource '{name}'."))),
        None => Ok(()),
    }
}

fn append_sets(configuration: &mut Configuration, constraint: NodeId, chain: &Chain) {
    let mut stages: Vec<(usize, &Vec<String>)> = chain.stages.iter().enumerate().collect();
    // in a colocation each set depends on the one after it
    if chain.together {
        stages.reverse();
    }
    for (index, stage) in stages {
        let id = configuration.free_id(&format!("{}-set", configuration.id(constraint)));
        let mut attributes =
            vec![("id", id.as_str()), ("sequential", if stage.len() > 1 { "false" } else { "" })];
        if index == 0 && chain.promoted {
            attributes.push(if chain.together { ("role", "Promoted") } else { ("action", "promote") });
        }
        let set = append(configuration, constraint, "resource_set", &attributes);
        stage.iter().for_each(|member| _ = append(configuration, set, "resource_ref", &[("id", member)]));
    }
}
