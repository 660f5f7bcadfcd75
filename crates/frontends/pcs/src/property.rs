//! `pcs property …`, `pcs node …` and utilization: settings outside resources (rule 5d.6).

use change::{Change, Configuration, Note};
use xml::NodeId;

use super::given::{repeated, shorten_ids};
use super::wording::unknown_names;
use super::wording::{PROPERTIES, Told, apply, apply_until_refused, quoted};
use super::words::{Failure, Result, pairs};

/// `property set n=v…`.
pub fn set(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let mut values = pairs(words)?;
    // as they were given
    let place = |name: &str| words.iter().position(|word| word.split('=').next() == Some(name));
    values.sort_by_key(|(name, _)| place(name));
    // the cluster writes these itself
    let is_own = |name: &str| {
        let option = cib::options::find(cib::options::CLUSTER_OPTIONS, name);
        option.is_some_and(|option| !change::properties::for_users().contains(&option.name))
    };
    let own: Vec<&str> = values.iter().map(|(name, _)| name.as_str()).filter(|name| is_own(name)).collect();
    if let Some(text) = unknown_names(own.into_iter(), &PROPERTIES, "cluster property ") {
        return Err(Told::default().refuse(text));
    }
    let set = |configuration: &Configuration| {
        let section = configuration.section("crm_config")?;
        configuration.child(section, "cluster_property_set")
    };
    let before = set(configuration).map(|set| configuration.children(set)).unwrap_or_default();
    let told = apply(configuration, &Change::SetProperties { values }, force)?;
    if let Some(set) = set(configuration) {
        shorten_ids(configuration, set, &before);
    }
    Ok(told)
}

/// `property unset n…`.
pub fn unset(configuration: &mut Configuration, names: &[String], force: bool) -> Result<Told> {
    let again = repeated(&names.iter().map(String::as_str).collect::<Vec<_>>());
    if !again.is_empty() && !force {
        let arguments = if again.len() == 1 { "argument" } else { "arguments" };
        return Err(format!("duplicate {arguments}: {}", quoted(again)).into());
    }
    let words: Vec<String> = names.iter().map(|name| format!("{name}=")).collect();
    set(configuration, &words, force)
}

/// `node standby|unstandby|maintenance|unmaintenance`: a permanent node attribute on each node (rule 5d.6).
pub fn set_node_mode(
    configuration: &mut Configuration,
    nodes: &[String],
    name: &str,
    value: &str,
) -> Result<Told> {
    let mut told = Told::default();
    for node in nodes.iter().filter(|node| !configuration.has_node(node)) {
        told.object(format!("Node '{node}' does not appear to exist in configuration"));
    }
    told.passed_without_end()?;
    for node in nodes {
        let values = vec![(name.to_owned(), value.to_owned())];
        told.add(apply(configuration, &Change::SetNodeAttributes { node: node.clone(), values }, false)?);
    }
    Ok(told)
}

/// `node attribute N n=v…`.
pub fn node_attribute(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let [node, rest @ ..] = words else { return Err(Failure::words()) };
    let values = pairs(rest)?;
    let has = |name: &str| {
        let Some(node) = configuration.node(node) else { return false };
        let set = configuration.first_set(node, "instance_attributes");
        set.is_some_and(|set| configuration.pairs(set).iter().any(|(known, _)| known == name))
            || cib::maintenance::holds(configuration.document.element(node), name)
    };
    if let Some((name, _)) = values.iter().find(|(name, value)| value.is_empty() && !has(name) && !force) {
        let text = format!("attribute: '{name}' doesn't exist for node: '{node}'");
        return Err(Failure::from(text).with_code(2));
    }
    let change = Change::SetNodeAttributes { node: node.clone(), values };
    apply_until_refused(configuration, &change, false, no_such_node)
}

/// What the commands about one node say.
fn no_such_node(note: &Note) -> Option<String> {
    match note {
        Note::NoSuchNode { node } => Some(format!("Unable to find a node: {node}")),
        _ => None,
    }
}

/// `resource utilization R n=v…`.
pub fn resource_utilization(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [id, rest @ ..] = words else { return Ok(Told::default()) };
    let change = Change::SetResourceUtilization { resource: id.clone(), values: pairs(rest)? };
    apply_until_refused(configuration, &change, false, |note| match note {
        Note::NoSuchResource { id } => Some(format!("Unable to find a resource: {id}")),
        _ => None,
    })
}

/// `node utilization N n=v…`.
pub fn node_utilization(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [node, rest @ ..] = words else { return Ok(Told::default()) };
    let values = pairs(rest)?;
    let change = Change::SetNodeUtilization { node: node.clone(), values };
    apply_until_refused(configuration, &change, false, no_such_node)
}

/// `resource utilization [R]`: of all primitives that have any, or of one.
///
/// # Errors
/// The one that is named is not there.
pub fn show_resource_utilization(configuration: &Configuration, only: Option<&str>) -> Result<Vec<String>> {
    let all = configuration.resources().into_iter();
    let mut primitives: Vec<NodeId> = all.filter(|it| configuration.name(*it) == "primitive").collect();
    if let Some(only) = only {
        primitives.retain(|element| configuration.id(*element) == only);
        if primitives.is_empty() {
            return Err(format!("Unable to find a resource: {only}").into());
        }
    }
    let mut lines = vec!["Resource Utilization:".to_owned()];
    for element in primitives {
        let mut pairs: Vec<(String, String)> =
            utilization_sets(configuration, element).flat_map(|set| configuration.pairs(set)).collect();
        pairs.sort();
        let words: Vec<String> = pairs.iter().map(|(name, value)| format!("{name}={value}")).collect();
        if !words.is_empty() || only.is_some() {
            lines.push(format!(" {}: {}", configuration.id(element), words.join(" ")));
        }
    }
    Ok(lines)
}

fn utilization_sets(configuration: &Configuration, owner: NodeId) -> impl Iterator<Item = NodeId> {
    configuration.children(owner).into_iter().filter(|set| configuration.name(*set) == "utilization")
}
