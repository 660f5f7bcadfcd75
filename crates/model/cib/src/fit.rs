//! What a command has written into a configuration, made to fit: values as the cluster reads them, names of roles as
//! the schema has them. For commands that people type; whoever sends XML gets what the XML says.

use rustc_hash::FxHashMap;
use xml::{Document, NodeId};

use crate::options::{
    CLUSTER_OPTIONS, FENCING_PARAMETERS, Meant, OPERATION_ATTRIBUTES, OptionInfo, RESOURCE_META_ATTRIBUTES,
    find, without_strays,
};
use crate::schema;

/// Changes in `after` what is not in `before` and says something else than was surely meant. Returns what was
/// changed, in words.
pub fn fit(before: &Document, after: &mut Document) -> Vec<String> {
    let Some(configuration) = after.child(after.root(), "configuration") else { return Vec::new() };
    let wrong: Vec<Wrong> =
        after.descendants(configuration).flat_map(|element| wrongs(after, element)).collect();
    if wrong.is_empty() {
        return Vec::new();
    }
    let known = by_id(before);
    let is_old = |wrong: &Wrong| {
        let twin = after.attribute(wrong.element, "id").and_then(|id| known.get(id));
        twin.is_some_and(|twin| {
            before.attribute(*twin, wrong.attribute) == after.attribute(wrong.element, wrong.attribute)
        })
    };
    let new: Vec<Wrong> = wrong.into_iter().filter(|wrong| !is_old(wrong)).collect();
    let mut told = Vec::new();
    for wrong in new {
        after.set_attribute(wrong.element, wrong.attribute, &wrong.instead);
        told.extend(wrong.text);
    }
    told
}

/// An attribute that should say something else.
struct Wrong {
    element: NodeId,
    attribute: &'static str,
    instead: String,
    /// Nothing where only the word is another one.
    text: Option<String>,
}

fn by_id(document: &Document) -> FxHashMap<&str, NodeId> {
    let elements = document.descendants(document.root());
    elements.filter_map(|element| Some((document.attribute(element, "id")?, element))).collect()
}

fn wrongs(document: &Document, element: NodeId) -> Vec<Wrong> {
    match document.name(element) {
        "nvpair" => pair(document, element).into_iter().collect(),
        "op" => OPERATION_ATTRIBUTES
            .iter()
            .filter_map(|info| value(document, element, info.name, info.name, Some(info)))
            .chain(roles(document, element))
            .collect(),
        "rsc_location" | "rsc_colocation" | "rsc_ticket" | "resource_set" | "rule" => {
            roles(document, element).collect()
        }
        _ => Vec::new(),
    }
}

fn pair(document: &Document, pair: NodeId) -> Option<Wrong> {
    let set = document.parent(pair)?;
    let owner = document.parent(set).map_or("", |owner| document.name(owner));
    let name = document.attribute(pair, "name")?;
    let table: &[OptionInfo] = match (document.name(set), owner) {
        ("cluster_property_set", _) => CLUSTER_OPTIONS,
        ("meta_attributes", "op" | "op_defaults") => OPERATION_ATTRIBUTES,
        ("meta_attributes", _) => RESOURCE_META_ATTRIBUTES,
        // agents have parameters of their own
        ("instance_attributes", _) if name.starts_with("pcmk_") => FENCING_PARAMETERS,
        _ => &[],
    };
    value(document, pair, "value", name, find(table, name))
}

/// An attribute that holds the value of an option; without an option, anything goes but what came by accident.
fn value(
    document: &Document,
    element: NodeId,
    attribute: &'static str,
    name: &str,
    info: Option<&OptionInfo>,
) -> Option<Wrong> {
    let text = document.attribute(element, attribute)?;
    let (instead, said) = match info.map(|info| info.meant(text)) {
        Some(Meant::Instead(instead)) => {
            let said = format!("{name}={text:?} is written as '{instead}'");
            (instead, said)
        }
        // what agents are given may be a password
        _ => {
            let instead = without_strays(text)?;
            (
                instead,
                format!("{name} is written without the carriage return or the typographic quotes around it"),
            )
        }
    };
    Some(Wrong { element, attribute, instead, text: Some(said) })
}

fn roles(document: &Document, element: NodeId) -> impl Iterator<Item = Wrong> {
    ["role", "rsc-role", "with-rsc-role"].into_iter().filter_map(move |attribute| {
        let role = document.attribute(element, attribute)?;
        let instead = schema::role_name(document, role);
        (instead != role).then(|| Wrong { element, attribute, instead: instead.to_owned(), text: None })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(schema: &str, resources: &str, constraints: &str) -> Document {
        let text = format!(
            "<cib validate-with=\"{schema}\"><configuration><resources>{resources}</resources>\
             <constraints>{constraints}</constraints></configuration></cib>"
        );
        Document::parse(&text).unwrap()
    }

    #[test]
    fn what_is_new_is_written_as_it_is_meant() {
        let operation =
            |id: &str, interval: &str| format!("<op id=\"{id}\" name=\"monitor\" interval=\"{interval}\"/>");
        let before = document("pacemaker-3.2", &operation("a", "1d"), "");
        let mut after = document("pacemaker-3.2", &(operation("a", "1d") + &operation("b", "1d")), "");
        assert_eq!(fit(&before, &mut after), ["interval=\"1d\" is written as '24h'"]);
        assert_eq!(after, document("pacemaker-3.2", &(operation("a", "1d") + &operation("b", "24h")), ""));
    }

    #[test]
    fn a_value_that_is_read_rightly_loses_its_carriage_return_too() {
        let with = |interval: &str| {
            document("pacemaker-3.2", &format!("<op id=\"a\" name=\"monitor\" interval=\"{interval}\"/>"), "")
        };
        let mut after = with("10s&#13;");
        assert_eq!(fit(&document("pacemaker-3.2", "", ""), &mut after).len(), 1);
        assert_eq!(after, with("10s"));
    }

    #[test]
    fn roles_have_the_names_of_the_schema() {
        let constraint = |role: &str| format!("<rsc_location id=\"l\" rsc=\"a\" role=\"{role}\"/>");
        for (schema, role) in
            [("pacemaker-3.6", "Master"), ("pacemaker-3.7", "Promoted"), ("none", "Promoted")]
        {
            let mut after = document(schema, "", &constraint("Promoted"));
            assert_eq!(fit(&document(schema, "", ""), &mut after), [] as [&str; 0]);
            assert_eq!(after, document(schema, "", &constraint(role)), "{schema}");
        }
    }
}
