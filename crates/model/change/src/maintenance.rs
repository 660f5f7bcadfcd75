//! Leaving a node or a resource alone for a while, with a reason. The end is a rule, so that the cluster itself goes back
//! to work when it has come.

use cib::iso8601::Clock;
use cib::maintenance::{NAME, REASON, cover_id, end_sessions, is_cover, is_inactive, ordinary_id, tag};
use cib::mask::Mask;
use xml::{Element, NodeId};

use crate::configuration::{RESOURCE_TAGS, check_id};
use crate::{Configuration, Pair};

/// Somebody wants something to be left alone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rest {
    /// Name of the node, or id of the resource.
    pub of: String,
    pub is_node: bool,
    pub reason: Option<String>,
    /// As it stands in the rule.
    pub until: Option<String>,
}

/// The node with this name, or else the resource.
fn subject(configuration: &Configuration, name: &str) -> Result<NodeId, String> {
    let found = configuration.node(name).or_else(|| configuration.resource(name));
    found.ok_or_else(|| {
        let resources = configuration.resources();
        let ids = resources.iter().map(|it| configuration.id(*it).to_owned());
        let names: Vec<String> = configuration.node_names().into_iter().chain(ids).collect();
        let near = cib::options::closest(names.iter().map(String::as_str), name);
        let hint = near.map(|it| format!(" (did you mean '{it}'?)")).unwrap_or_default();
        format!("there is no node or resource '{name}'{hint}")
    })
}

/// From now on it is left alone with all its members, until then if an end is given (`YYYY-MM-DD HH:MM:SSZ`).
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
    let element = subject(configuration, name)?;
    // a maintenance window with a rule of the user's stays
    switch_off(configuration, element, |set| set.child("rule").is_none());
    let owner = configuration.document.element(element);
    let prefix = if owner.name() == "node" { ordinary_id(owner) } else { name.to_owned() };
    let members = owner.descendants().skip(1).filter(|it| RESOURCE_TAGS.contains(&it.name()));
    let members: Vec<NodeId> = members.filter(|it| opts_out(configuration, *it)).map(Element::id).collect();
    add_session(configuration, element, &format!("{prefix}-maintenance"), reason, until)?;
    members.into_iter().try_for_each(|member| {
        let id = cover_id(configuration.id(member), name);
        add_session(configuration, member, &id, reason, until)
    })
}

/// Whether a member or its template has a value other than `maintenance=true`, whatever the rules say.
fn opts_out(configuration: &Configuration, member: Element<'_>) -> bool {
    let by_id = |id| Some(configuration.document.element(configuration.by_id(id)?));
    let owners = std::iter::once(member).chain(member.attr("template").and_then(by_id));
    let sets = owners.flat_map(|it| it.children_named("meta_attributes"));
    let mut pairs = sets.flat_map(|set| set.attr("id-ref").and_then(by_id).unwrap_or(set).children());
    pairs.any(|pair| {
        let target = pair.attr("id-ref").and_then(by_id).unwrap_or(pair);
        pair.attr("name").or(target.attr("name")) == Some(NAME) && !cib::value::is_true(target.attr("value"))
    })
}

fn add_session(
    configuration: &mut Configuration,
    element: NodeId,
    id: &str,
    reason: &str,
    until: Option<&str>,
) -> Result<(), String> {
    let owner = configuration.document.element(element);
    let (tag, usual) = (tag(owner), ordinary_id(owner));
    let id = configuration.free_id(id);
    check_id(&id, "id")?;
    // other programs write into the first set, and must not find one there that ends
    configuration.set_or_new(element, tag, &usual);
    // of two sets with the same score, the later one wins
    let last = configuration.children(element).into_iter().rfind(|it| configuration.name(*it) == tag);
    let position = last.map_or(0, |it| configuration.document.position(it) + 1);
    let set = configuration.document.insert_element(element, position, tag);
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

/// It is looked after again; whether it was left alone before. Maintenance windows that do not apply now stay.
///
/// # Errors
/// There is nothing of this name.
pub fn end(configuration: &mut Configuration, name: &str, now: Clock) -> Result<bool, String> {
    let element = subject(configuration, name)?;
    let applies = |set: Element<'_>| !is_inactive(set, now);
    // a remote node has the name of its connection resource
    Ok(switch_off(configuration, element, applies)
        || configuration.resource(name).is_some_and(|it| switch_off(configuration, it, applies)))
}

/// Ends the maintenance of a node or resource, however it was set; whether it had any.
pub(crate) fn end_of(configuration: &mut Configuration, owner: NodeId) -> bool {
    switch_off(configuration, owner, |_| true)
}

/// Ends the owner's sessions, and removes `maintenance=true` from the chosen sets; whether a chosen set had it.
fn switch_off(
    configuration: &mut Configuration,
    owner: NodeId,
    is_chosen: impl Fn(Element<'_>) -> bool,
) -> bool {
    let chosen = |configuration: &Configuration| -> Vec<NodeId> {
        let all = switched_on(configuration, owner).into_iter();
        all.filter(|set| is_chosen(configuration.document.element(*set))).collect()
    };
    let was = !chosen(configuration).is_empty();
    end_sessions(&mut configuration.document, owner);
    for set in chosen(configuration) {
        configuration.set_pairs(set, &[NAME, REASON].map(|name| (name.to_owned(), String::new())));
        if configuration.child(set, "rule").is_some() && configuration.pairs(set).is_empty() {
            configuration.document.remove(set);
        }
    }
    was
}

/// The sets of a node or resource that have `maintenance=true`, whatever their rules say. Covers are left out.
fn switched_on(configuration: &Configuration, owner: NodeId) -> Vec<NodeId> {
    let owner = configuration.document.element(owner);
    let is_on = |(name, value): &Pair| name == NAME && cib::value::parse_boolean(value) == Some(true);
    let sets = owner.children_named(tag(owner)).filter(|set| !is_cover(*set)).map(|set| set.id());
    sets.filter(|set| configuration.pairs(*set).iter().any(is_on)).collect()
}

/// All that is in maintenance now. Secrets in the reasons are masked.
pub fn all(configuration: &Configuration, now: Clock) -> Vec<Rest> {
    let nodes =
        configuration.section("nodes").map(|section| configuration.children(section)).unwrap_or_default();
    let owners = nodes.into_iter().chain(configuration.resources());
    let mut all = Vec::from_iter(owners.filter_map(|it| of(configuration, it, now)));
    if all.iter().any(|it| it.reason.is_some()) {
        let mut mask = Mask::default();
        mask.learn(&configuration.document);
        all.iter_mut().filter_map(|it| it.reason.as_mut()).for_each(|reason| *reason = mask.text(reason));
    }
    all
}

/// The maintenance that is set on this node or resource and applies now.
pub fn of(configuration: &Configuration, owner: NodeId, now: Clock) -> Option<Rest> {
    let mut sets = switched_on(configuration, owner).into_iter().map(|it| configuration.document.element(it));
    let set = sets.find(|set| !is_inactive(*set, now))?;
    let reason =
        configuration.pairs(set.id()).into_iter().find(|(name, _)| name == REASON).map(|(_, value)| value);
    let until = set.descendants().find_map(|it| it.attr("end")).map(str::to_owned);
    let is_node = configuration.name(owner) == "node";
    let of = configuration.attribute(owner, if is_node { "uname" } else { "id" }).to_owned();
    Some(Rest { of, is_node, reason, until })
}

/// Sets a node attribute or meta attribute outside of any maintenance set; an empty value removes it.
pub fn set_outside(configuration: &mut Configuration, owner: NodeId, name: &str, value: &str) {
    let element = configuration.document.element(owner);
    let (tag, id) = (tag(element), ordinary_id(element));
    configuration.set_values(owner, tag, &id, &[(name.to_owned(), value.to_owned())]);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn now() -> Clock {
        cib::iso8601::Zone::UTC.at(0).into()
    }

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
            let rest = all(&configuration, now()).pop().expect("it is left alone");
            assert_eq!(
                (&*rest.of, rest.reason.as_deref(), rest.until.as_deref()),
                (name, Some("disk"), until)
            );
            assert_eq!(end(&mut configuration, name, now()), Ok(true));
        }
        assert!(!configuration.document.to_string().contains("name=\"maintenance"));
        assert_eq!(end(&mut configuration, "db", now()), Ok(false));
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
        assert_eq!(end(&mut configuration, "db", now()), Ok(true));
        assert_eq!(configuration.meta(db, "target-role").as_deref(), Some("Stopped"));
    }

    #[test]
    fn a_setting_of_somebody_else_is_taken_out_alone() {
        let mut configuration = configuration();
        let node = configuration.node("n1").expect("there");
        let on = [("maintenance".to_owned(), "true".to_owned())];
        configuration.set_values(node, "instance_attributes", "nodes-1", &on);
        assert_eq!(end(&mut configuration, "n1", now()), Ok(true));
        assert!(configuration.document.to_string().contains("standby"));
    }
}
