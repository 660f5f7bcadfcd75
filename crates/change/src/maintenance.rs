//! Leaving a node or a resource alone for a while, with a reason. The end is a rule, so that the cluster itself goes back
//! to work when it has come.

use xml::NodeId;

use crate::Configuration;
use crate::configuration::check_id;

/// The attribute that says why.
pub const REASON: &str = "maintenance-reason";

/// Somebody wants something to be left alone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rest {
    /// Name of the node, or id of the resource.
    pub of: String,
    pub is_node: bool,
    pub reason: Option<String>,
    /// As it stands in the rule.
    pub until: Option<String>,
    /// The set of values that says so.
    pub set: NodeId,
}

/// The element with its kind of values, and what its sets are called after.
fn subject(configuration: &Configuration, name: &str) -> Result<(NodeId, &'static str, String), String> {
    if let Some(node) = configuration.node(name) {
        return Ok((node, "instance_attributes", format!("nodes-{}", configuration.id(node))));
    }
    let found = configuration.resource(name).map(|it| (it, "meta_attributes", name.to_owned()));
    found.ok_or_else(|| {
        let resources = configuration.resources();
        let ids = resources.iter().map(|it| configuration.id(*it).to_owned());
        let names: Vec<String> = configuration.node_names().into_iter().chain(ids).collect();
        let near = cib::options::closest(names.iter().map(String::as_str), name);
        let hint = near.map(|it| format!(" (did you mean '{it}'?)")).unwrap_or_default();
        format!("there is no node or resource '{name}'{hint}")
    })
}

/// From now on it is left alone, until then if an end is given (`YYYY-MM-DD HH:MM:SSZ`).
///
/// # Errors
/// There is nothing of this name.
pub fn begin(
    configuration: &mut Configuration,
    name: &str,
    reason: &str,
    until: Option<&str>,
) -> Result<(), String> {
    configuration.node_or_new(name);
    let (element, tag, prefix) = subject(configuration, name)?;
    end(configuration, name)?;
    let id = configuration.free_id(&format!("{prefix}-maintenance"));
    check_id(&id, "id")?;
    // other commands write into the first set, and must not find one there that ends
    let usual = if tag == "meta_attributes" { format!("{prefix}-{tag}") } else { prefix };
    let first = configuration.set_or_new(element, tag, &usual);
    let position = configuration.children(element).iter().position(|it| *it == first).unwrap_or(0);
    let set = configuration.document.insert_element(element, position + 1, tag);
    let document = &mut configuration.document;
    document.set_attribute(set, "id", &id);
    // over what the others say
    document.set_attribute(set, "score", "INFINITY");
    match until {
        None => {}
        Some(until) => {
            let rule = document.append_element(set, "rule");
            document.set_attribute(rule, "id", &format!("{id}-rule"));
            document.set_attribute(rule, "score", "INFINITY");
            let date = document.append_element(rule, "date_expression");
            document.set_attribute(date, "id", &format!("{id}-end"));
            document.set_attribute(date, "operation", "lt");
            document.set_attribute(date, "end", until);
        }
    }
    let values = [("maintenance", "true"), (REASON, reason)];
    configuration.set_pairs(set, &values.map(|(name, value)| (name.to_owned(), value.to_owned())));
    Ok(())
}

/// It is looked after again; whether it was left alone before.
///
/// # Errors
/// There is nothing of this name.
pub fn end(configuration: &mut Configuration, name: &str) -> Result<bool, String> {
    let (element, tag, _) = subject(configuration, name)?;
    let mut was = false;
    for set in configuration
        .children(element)
        .into_iter()
        .filter(|set| configuration.name(*set) == tag)
        .collect::<Vec<_>>()
    {
        let pairs = configuration.pairs(set);
        if !pairs.iter().any(|(name, value)| name == "maintenance" && is_true(value)) {
            continue;
        }
        was = true;
        let is_own =
            configuration.child(set, "rule").is_some() || pairs.iter().any(|(name, _)| name == REASON);
        if is_own && pairs.iter().all(|(name, _)| name == "maintenance" || name == REASON) {
            configuration.document.remove(set);
        } else {
            configuration
                .set_pairs(set, &["maintenance", REASON].map(|name| (name.to_owned(), String::new())));
        }
    }
    Ok(was)
}

fn is_true(value: &str) -> bool {
    cib::value::parse_boolean(value) == Some(true)
}

/// All that is left alone, or was until its end came.
pub fn all(configuration: &Configuration) -> Vec<Rest> {
    let nodes =
        configuration.section("nodes").map(|section| configuration.children(section)).unwrap_or_default();
    let nodes = nodes.into_iter().map(|node| (node, true, configuration.attribute(node, "uname").to_owned()));
    let resources = configuration.resources().into_iter();
    let resources = resources.map(|it| (it, false, configuration.id(it).to_owned()));
    nodes
        .chain(resources)
        .filter_map(|(element, is_node, of)| rest(configuration, element, is_node, of))
        .collect()
}

fn rest(configuration: &Configuration, element: NodeId, is_node: bool, of: String) -> Option<Rest> {
    let sets = configuration.children(element).into_iter();
    let (set, pairs) = sets
        .filter(|set| ["instance_attributes", "meta_attributes"].contains(&configuration.name(*set)))
        .map(|set| (set, configuration.pairs(set)))
        .find(|(_, pairs)| pairs.iter().any(|(name, value)| name == "maintenance" && is_true(value)))?;
    let reason = pairs.into_iter().find(|(name, _)| name == REASON).map(|(_, value)| value);
    let inside = configuration.descendants(set).into_iter();
    let until = inside
        .filter(|it| configuration.name(*it) == "date_expression")
        .find_map(|it| configuration.document.attribute(it, "end").map(str::to_owned));
    Some(Rest { of, is_node, reason, until, set })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configuration() -> Configuration {
        let text = "<cib><configuration><nodes><node id='1' uname='n1'><instance_attributes id='nodes-1'><nvpair id='s' \
                    name='standby' value='off'/></instance_attributes></node></nodes><resources><primitive id='db'/>\
                    </resources></configuration></cib>";
        Configuration::new(xml::Document::parse(text).expect("well-formed"))
    }

    #[test]
    fn what_begins_ends() {
        let mut configuration = configuration();
        for (name, until) in [("n1", None), ("db", Some("2030-01-01 00:00:00Z"))] {
            begin(&mut configuration, name, "disk", until).expect("it is there");
            let rest = all(&configuration).pop().expect("it is left alone");
            assert_eq!(
                (&*rest.of, rest.reason.as_deref(), rest.until.as_deref()),
                (name, Some("disk"), until)
            );
            assert_eq!(end(&mut configuration, name), Ok(true));
        }
        assert!(!configuration.document.to_string().contains("name=\"maintenance"));
        assert_eq!(end(&mut configuration, "db"), Ok(false));
        assert!(
            begin(&mut configuration, "dv", "x", None).expect_err("unknown").contains("did you mean 'db'")
        );
    }

    #[test]
    fn other_settings_do_not_end_with_it() {
        let mut configuration = configuration();
        begin(&mut configuration, "db", "disk", Some("2030-01-01 00:00:00Z")).expect("it is there");
        let db = configuration.resource("db").expect("there");
        configuration.set_meta(db, &[("target-role".to_owned(), "Stopped".to_owned())]);
        assert_eq!(end(&mut configuration, "db"), Ok(true));
        assert_eq!(configuration.meta(db, "target-role").as_deref(), Some("Stopped"));
    }

    #[test]
    fn a_setting_of_somebody_else_is_taken_out_alone() {
        let mut configuration = configuration();
        let node = configuration.node("n1").expect("there");
        let on = [("maintenance".to_owned(), "true".to_owned())];
        configuration.set_values(node, "instance_attributes", "nodes-1", &on);
        assert_eq!(end(&mut configuration, "n1"), Ok(true));
        assert!(configuration.document.to_string().contains("standby"));
    }
}
