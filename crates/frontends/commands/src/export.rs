//! A CIB without secrets that still gives the same transition.

use std::collections::BTreeMap;

use cib::mask::Mask;
use xml::Document;

/// Masks a CIB for use elsewhere. The digests in its status become those of the masked parameters: otherwise
/// `crm_simulate` would restart their resources, and a guessed password could be checked against them.
pub fn mask(mask: &mut Mask, document: &mut Document) {
    let original = document.clone();
    mask.export(document);
    if *document == original {
        return;
    }
    let (old, new) = (digests(&original), digests(document));
    if old.len() != new.len() {
        return;
    }
    let changed: BTreeMap<&str, &str> = old.iter().zip(&new).map(|(old, new)| (&**old, &**new)).collect();
    let mut edits = Vec::new();
    for element in document.root_element().child("status").into_iter().flat_map(|it| it.descendants()) {
        let is_list = element.attr("name").is_some_and(|name| name.starts_with("#digests-"));
        let holds_digests = |name: &str| name.ends_with("-digest") || is_list && name == "value";
        for (name, value) in element.attributes().filter(|(name, _)| holds_digests(name)) {
            let known = value.split([':', ',']).filter_map(|word| changed.get_key_value(word));
            let value = known.fold(value.to_owned(), |value, (old, new)| value.replace(old, new));
            edits.push((element.id(), name.to_owned(), value));
        }
    }
    edits.iter().for_each(|(element, name, value)| document.set_attribute(*element, name, value));
}

fn digests(document: &Document) -> Vec<String> {
    let (cib, _) = cib::Cib::from_document(document);
    let saved_at = document.root_element().attr("execution-date").and_then(|text| text.parse().ok());
    let now = saved_at.map_or_else(crate::clock::now, |at| crate::clock::LOCAL.at(at));
    let mut model = scheduler::state::build(&cib, now.into(), scheduler::model::PlanOptions::default());
    scheduler::model::book::configured_digests(&mut model)
}
