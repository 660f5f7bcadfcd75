//! Constraints, templates, tags and alerts as trees. A form edits the parts that it knows, and the others stay.

use std::collections::BTreeMap;

use change::configuration::check_id;
use change::{Configuration, Review, definitions};
use commands::Problem;
use serde::{Deserialize, Serialize};
use xml::{Document, Element, NodeId};

use super::{checks, refusal};

/// Elements of one definition.
const MAX_ELEMENTS: usize = 2000;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Definition {
    tag: String,
    attributes: BTreeMap<String, String>,
    children: Vec<Definition>,
}

impl Definition {
    pub fn of(it: Element<'_>) -> Definition {
        Definition {
            tag: it.name().to_owned(),
            attributes: it.attributes().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            children: it.children().map(Definition::of).collect(),
        }
    }

    fn size(&self) -> usize {
        1 + self.children.iter().map(Definition::size).sum::<usize>()
    }

    fn append_to(&self, document: &mut Document, parent: NodeId) -> Result<NodeId, Problem> {
        self.attributes.keys().chain([&self.tag]).try_for_each(|it| check_id(it, "name")).map_err(refusal)?;
        let element = document.append_element(parent, &self.tag);
        self.attributes.iter().for_each(|(name, value)| document.set_attribute(element, name, value));
        self.children.iter().try_for_each(|it| it.append_to(document, element).map(drop))?;
        Ok(element)
    }
}

/// `shown` is the configuration as forms see it.
pub fn put(
    configuration: &mut Configuration,
    shown: &Configuration,
    new: &Definition,
    original: Option<&Definition>,
) -> Result<(), Problem> {
    if new.size() > MAX_ELEMENTS {
        return Err(refusal(format!("A definition can have at most {MAX_ELEMENTS} elements.")));
    }
    let id = original.and_then(|it| it.attributes.get("id"));
    if let Some(id) = id {
        checks::unchanged(
            id,
            original,
            &definitions::find(shown, id).map(Definition::of).unwrap_or_default(),
        )?;
    }
    let existing = id.and_then(|id| definitions::find(configuration, id)).map(Element::id);
    let mut document = Document::new("form");
    let root = document.root();
    let element = new.append_to(&mut document, root)?;
    Ok(definitions::put(configuration, document.element(element), existing, &mut Review::new(false))?)
}
