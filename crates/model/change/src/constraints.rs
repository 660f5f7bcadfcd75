//! Location, order, colocation and ticket constraints (rule 5d.5).

use xml::NodeId;

use crate::operations::modern_role;
use crate::{Configuration, Note, Pair, Refusal, Review};

/// A resource's score on one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// Made of the rest if it is not given.
    pub id: Option<String>,
    pub subject: Subject,
    pub node: String,
    /// An integer or `INFINITY`, with or without a sign.
    pub score: String,
    /// `always`, `never` or `exclusive`.
    pub resource_discovery: Option<String>,
}

/// What a location constraint is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    Resource(String),
    /// All resources whose ids match a regular expression.
    Pattern(String),
}

impl Subject {
    /// The attribute that names it, and its value.
    pub fn attribute(&self) -> (&'static str, &str) {
        match self {
            Subject::Resource(id) => ("rsc", id),
            Subject::Pattern(pattern) => ("rsc-pattern", pattern),
        }
    }
}

/// One action of a resource after one of another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    pub id: Option<String>,
    pub first: String,
    pub first_action: String,
    pub then: String,
    pub then_action: String,
    /// `Mandatory`, `Optional` or `Serialize`.
    pub kind: Option<String>,
    /// `symmetrical` and `require-all`.
    pub options: Vec<Pair>,
}

/// A resource with another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Colocation {
    pub id: Option<String>,
    pub dependent: String,
    pub dependent_role: Option<String>,
    pub primary: String,
    pub primary_role: Option<String>,
    /// An integer or `INFINITY`, with or without a sign.
    pub score: String,
    /// `influence` and `node-attribute`.
    pub options: Vec<Pair>,
}

/// A resource that needs a ticket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TicketConstraint {
    pub id: Option<String>,
    pub ticket: String,
    pub resource: String,
    pub role: Option<String>,
    /// `stop`, `demote`, `fence` or `freeze`.
    pub loss_policy: Option<String>,
}

fn is_database(configuration: &Configuration, id: &str) -> bool {
    let primitives = configuration.resource(id).map(|it| configuration.primitives(it)).unwrap_or_default();
    primitives.into_iter().any(|it| {
        ["provider", "type"].map(|name| configuration.attribute(it, name)) == ["systole", "postgresql"]
    })
}

/// The same resource and node again replace the old constraint, unless it has rules, so that scores never add up. A constraint
/// that makes the node a member of a replicated database stays beside a mere preference, because its copy would stop without it.
pub(crate) fn add_location(
    configuration: &mut Configuration,
    location: &Location,
    review: &mut Review,
) -> Result<(), Refusal> {
    if let Subject::Resource(id) = &location.subject {
        check_resource(configuration, id, review);
    }
    let is_location = |id: &str| {
        constraint_or_rule(configuration, id).is_some_and(|it| configuration.name(it) == "rsc_location")
    };
    if let Some(id) = location.id.as_ref().filter(|id| configuration.defines(id) && !is_location(id)) {
        review.object(Note::IdTaken { id: id.clone(), kind: crate::note::IdKind::Constraint });
    }
    review.passed()?;
    let Location { node, score, .. } = location;
    let (attribute, subject) = location.subject.attribute();
    let section = configuration.section_or_new("constraints");
    for old in configuration.children(section) {
        let same_pair = configuration.name(old) == "rsc_location"
            && configuration.attribute(old, attribute) == subject
            && configuration.attribute(old, "node").eq_ignore_ascii_case(node)
            && configuration.child(old, "rule").is_none();
        let is_membership = || {
            location.resource_discovery.is_none()
                && configuration.attribute(old, "resource-discovery") == "exclusive"
                && is_database(configuration, subject)
        };
        if same_pair && !is_membership() || location.id.as_deref() == Some(configuration.id(old)) {
            configuration.document.remove(old);
        }
    }
    let id = location
        .id
        .clone()
        .unwrap_or_else(|| configuration.free_id(&format!("location-{subject}-{node}-{score}")));
    let mut attributes = vec![("id", &*id), (attribute, subject), ("node", node), ("score", score)];
    attributes.extend(location.resource_discovery.as_deref().map(|value| ("resource-discovery", value)));
    append(configuration, "rsc_location", &attributes);
    Ok(())
}

pub(crate) fn add_order(
    configuration: &mut Configuration,
    order: &Order,
    review: &mut Review,
) -> Result<(), Refusal> {
    let Order { first, first_action, then, then_action, .. } = order;
    check_resource(configuration, first, review);
    check_resource(configuration, then, review);
    if are_in_one_group(configuration, first, then) {
        review.object(Note::SameGroup);
    }
    let ends =
        [("first", &**first), ("then", then), ("first-action", first_action), ("then-action", then_action)];
    refuse_duplicate(configuration, "rsc_order", &ends, review);
    review.passed()?;
    let kind = order.kind.as_deref();
    let score = order.options.iter().find(|(name, _)| name == "score").map(|(_, score)| score.as_str());
    let id = order.id.clone().unwrap_or_else(|| {
        configuration.free_id(&format!("order-{first}-{then}-{}", kind.or(score).unwrap_or("mandatory")))
    });
    let mut attributes = ends.to_vec();
    attributes.push(("id", &id));
    attributes.extend(kind.map(|kind| ("kind", kind)));
    attributes.extend(named(&order.options, &["symmetrical", "require-all", "score"]));
    append(configuration, "rsc_order", &attributes);
    Ok(())
}

pub(crate) fn add_colocation(
    configuration: &mut Configuration,
    colocation: &Colocation,
    review: &mut Review,
) -> Result<(), Refusal> {
    let Colocation { dependent, primary, score, .. } = colocation;
    check_resource(configuration, dependent, review);
    check_resource(configuration, primary, review);
    let ends = [("rsc", &**dependent), ("with-rsc", primary)];
    let given = [&colocation.dependent_role, &colocation.primary_role].map(Option::as_deref);
    let roles =
        [("rsc-role", given[0].unwrap_or("Started")), ("with-rsc-role", given[1].unwrap_or("Started"))];
    refuse_duplicate(configuration, "rsc_colocation", &[ends, roles].concat(), review);
    review.passed()?;
    let id = colocation
        .id
        .clone()
        .unwrap_or_else(|| configuration.free_id(&format!("colocation-{dependent}-{primary}-{score}")));
    let mut attributes = ends.to_vec();
    attributes.extend([("score", &**score), ("id", &id)]);
    if given != [None, None] {
        attributes.extend(roles);
    }
    attributes.extend(named(&colocation.options, &["influence", "node-attribute"]));
    append(configuration, "rsc_colocation", &attributes);
    Ok(())
}

pub(crate) fn add_ticket(
    configuration: &mut Configuration,
    constraint: &TicketConstraint,
    review: &mut Review,
) -> Result<(), Refusal> {
    let TicketConstraint { ticket, resource, role, .. } = constraint;
    check_resource(configuration, resource, review);
    let mut same = vec![("ticket", &**ticket), ("rsc", resource)];
    same.extend(role.as_deref().map(|role| ("rsc-role", role)));
    refuse_duplicate(configuration, "rsc_ticket", &same, review);
    review.passed()?;
    let suffix = role.as_deref().map(|role| cib::schema::role_name(&configuration.document, role));
    let suffix = suffix.map(|role| format!("-{role}")).unwrap_or_default();
    let id = constraint
        .id
        .clone()
        .unwrap_or_else(|| configuration.free_id(&format!("ticket-{ticket}-{resource}{suffix}")));
    let mut attributes = vec![("rsc", &**resource)];
    attributes.extend(role.as_deref().map(|role| ("rsc-role", role)));
    attributes.extend([("ticket", &**ticket), ("id", &id)]);
    attributes.extend(constraint.loss_policy.as_deref().map(|policy| ("loss-policy", policy)));
    append(configuration, "rsc_ticket", &attributes);
    Ok(())
}

pub(crate) fn delete(
    configuration: &mut Configuration,
    ids: &[String],
    review: &mut Review,
) -> Result<(), Refusal> {
    let found: Vec<Option<NodeId>> = ids.iter().map(|id| constraint_or_rule(configuration, id)).collect();
    let missing = ids.iter().zip(&found).filter(|(_, found)| found.is_none());
    let missing: Vec<String> = missing.map(|(id, _)| id.clone()).collect();
    if !missing.is_empty() {
        return Err(review.refuse(Note::NoSuchConstraints { ids: missing }));
    }
    for element in found.into_iter().flatten() {
        let parent = configuration.document.parent(element);
        let is_rule = configuration.name(element) == "rule";
        configuration.document.remove(element);
        // a constraint without its last rule would hold everywhere
        let emptied = parent.filter(|parent| is_rule && configuration.child(*parent, "rule").is_none());
        if let Some(constraint) = emptied {
            configuration.document.remove(constraint);
        }
    }
    crate::references::remove_dangling_permissions(configuration);
    Ok(())
}

fn constraint_or_rule(configuration: &Configuration, id: &str) -> Option<NodeId> {
    let section = configuration.section("constraints")?;
    configuration.children(section).into_iter().find_map(|constraint| {
        if configuration.id(constraint) == id {
            return Some(constraint);
        }
        let is_meant = |rule: &NodeId| configuration.name(*rule) == "rule" && configuration.id(*rule) == id;
        configuration.children(constraint).into_iter().find(is_meant)
    })
}

/// Objects to resources that are not there, or that a constraint should name by their clone (rule 5d.5.1).
pub fn check_resource(configuration: &Configuration, id: &str, review: &mut Review) {
    let Some(element) = configuration.resource(id) else {
        let tags = configuration.section("tags").map(|tags| configuration.children(tags));
        if !tags.unwrap_or_default().iter().any(|tag| configuration.id(*tag) == id) {
            review.object(Note::NoSuchResource { id: id.to_owned() });
        }
        return;
    };
    let containers =
        std::iter::successors(configuration.container(element), |above| configuration.container(*above));
    let whole = containers.into_iter().find(|container| configuration.name(*container) != "group");
    if let Some(container) = whole {
        review.object(Note::InsideContainer {
            id: id.to_owned(),
            kind: if configuration.name(container) == "bundle" { "bundle" } else { "clone" },
            container: configuration.id(container).to_owned(),
        });
    }
}

pub fn are_in_one_group(configuration: &Configuration, first: &str, second: &str) -> bool {
    let group = |id: &str| {
        let container = configuration.container(configuration.resource(id)?)?;
        (configuration.name(container) == "group").then_some(container)
    };
    group(first).is_some() && group(first) == group(second)
}

fn refuse_duplicate(
    configuration: &Configuration,
    tag: &str,
    attributes: &[(&str, &str)],
    review: &mut Review,
) {
    let section = configuration.section("constraints");
    let all = section.map(|section| configuration.children(section)).unwrap_or_default();
    let says_the_same = |element: &NodeId| {
        configuration.name(*element) == tag
            && attributes.iter().all(|(name, value)| {
                let actual = configuration.document.attribute(*element, name);
                match *name {
                    "first-action" | "then-action" => actual.unwrap_or("start") == *value,
                    "rsc-role" | "with-rsc-role" => {
                        modern_role(actual.unwrap_or("Started")) == modern_role(value)
                    }
                    _ => actual == Some(value),
                }
            })
    };
    if let Some(old) = all.into_iter().find(says_the_same) {
        review.object(Note::DuplicateConstraint { id: configuration.id(old).to_owned() });
    }
}

/// The options with these names, in their order.
fn named<'o>(
    options: &'o [Pair],
    names: &'o [&'static str],
) -> impl Iterator<Item = (&'static str, &'o str)> {
    names.iter().filter_map(|name| {
        let (_, value) = options.iter().find(|(known, _)| known == name)?;
        Some((*name, value.as_str()))
    })
}

fn append(configuration: &mut Configuration, tag: &str, attributes: &[(&str, &str)]) {
    let section = configuration.section_or_new("constraints");
    configuration.append(section, tag, attributes);
}
