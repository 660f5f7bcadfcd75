//! Where the configuration refers to a node by its name.

use xml::NodeId;

use crate::Configuration;

/// Renames a node in location constraints, rules, fencing levels and fence devices; gives the ids of what changed.
pub fn rename(configuration: &mut Configuration, old: &str, new: &str) -> Vec<String> {
    let (root, mut changed) = (configuration.configuration(), Vec::new());
    for element in configuration.descendants(root) {
        let Some((attribute, value)) = renamed(configuration, element, old, new) else { continue };
        if value != configuration.attribute(element, attribute) {
            configuration.document.set_attribute(element, attribute, &value);
            changed.push(configuration.id(element).to_owned());
        }
    }
    changed
}

fn renamed(
    configuration: &Configuration,
    element: NodeId,
    old: &str,
    new: &str,
) -> Option<(&'static str, String)> {
    let get = |name| configuration.attribute(element, name);
    let whole = |attribute| (get(attribute) == old).then(|| (attribute, new.to_owned()));
    match (configuration.name(element), get("name")) {
        ("rsc_location", _) => whole("node"),
        ("fencing-level", _) => whole("target"),
        ("expression", _) if get("attribute") == "#uname" => whole("value"),
        ("nvpair", "pcmk_host_list") => Some(("value", in_list(get("value"), &[' ', ';', ','], old, new))),
        ("nvpair", "pcmk_host_map" | "pcmk_delay_base") => {
            Some(("value", in_list(get("value"), &[' ', ';'], old, new)))
        }
        _ => None,
    }
}

/// Entries are `NODE` or `NODE:VALUE`; a value stays, also one that looks like the name.
fn in_list(list: &str, separators: &[char], old: &str, new: &str) -> String {
    let entry = |entry: &str| match entry.strip_prefix(old) {
        Some(rest) if rest.is_empty() || rest.starts_with(separators) || rest.starts_with([':', '=']) => {
            format!("{new}{rest}")
        }
        _ => entry.to_owned(),
    };
    list.split_inclusive(separators).map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_the_node_change() {
        let cib = |name: &str| {
            let text = format!(
                "<cib><configuration><rsc_location id='a' rsc='n1' node='{name}'/><fencing-level id='b' target='{name}'/>\
                 <expression id='c' attribute='#uname' value='{name}'/><expression id='x' attribute='site' value='n1'/>\
                 <nvpair id='d' name='pcmk_host_map' value='n10:1;{name}:n1,n1'/>\
                 <nvpair id='e' name='pcmk_host_list' value='n10,{name}'/></configuration></cib>"
            );
            Configuration::new(xml::Document::parse(&text).unwrap())
        };
        let mut configuration = cib("n1");
        assert_eq!(rename(&mut configuration, "n1", "new"), ["a", "b", "c", "d", "e"]);
        assert_eq!(configuration.document.to_pretty(), cib("new").document.to_pretty());
    }
}
