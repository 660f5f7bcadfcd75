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

/// The ids of the constraints, fencing levels and resources that name a node.
pub fn references(configuration: &Configuration, node: &str) -> Vec<String> {
    let names_it = |element: &NodeId| {
        renamed(configuration, *element, node, "")
            .is_some_and(|(attribute, value)| value != configuration.attribute(*element, attribute))
    };
    let owner = |element| {
        let mut above = configuration.document.ancestors(element);
        above.find(|it| matches!(configuration.name(*it), "primitive" | "rsc_location")).unwrap_or(element)
    };
    let all = configuration.descendants(configuration.document.root()).into_iter();
    let mut ids: Vec<String> =
        all.filter(names_it).map(|it| configuration.id(owner(it)).to_owned()).collect();
    ids.dedup();
    ids
}

/// What is useless without a node: its fencing levels, preferences for it, and the device that `systole fence setup` made
/// for it. Bans are left, because they may protect data if the node joins again.
pub fn only_for(configuration: &Configuration, node: &str) -> Vec<NodeId> {
    let get = |element, name| configuration.attribute(element, name);
    let section = |name| configuration.section(name).map(|it| configuration.children(it)).unwrap_or_default();
    let device = section("resources").into_iter().find(|it| {
        configuration.id(*it) == format!("fence-{node}")
            && configuration.parameter(*it, "pcmk_host_list").as_deref() == Some(node)
            && configuration.parameter(*it, "pcmk_host_map").is_none()
    });
    let is_useless = |it: &NodeId| {
        let is_preference = get(*it, "node") == node
            && !get(*it, "score").starts_with('-')
            && get(*it, "resource-discovery").is_empty();
        is_preference || device.is_some_and(|device| configuration.id(device) == get(*it, "rsc"))
    };
    let levels = section("fencing-topology").into_iter().filter(|it| get(*it, "target") == node);
    levels.chain(section("constraints").into_iter().filter(is_useless)).chain(device).collect()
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
