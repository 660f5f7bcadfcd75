//! Constraints and their rules as statements.

use xml::NodeId;

use super::Shown;
use super::text::{Statement, assignment, attributes, compared, quoted, score};

pub(super) fn location(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name);
    let mut head = vec!["location".to_owned(), attribute("id").unwrap_or_default().to_owned()];
    let sets: Vec<String> = references(shown, element);
    match (attribute("rsc"), attribute("rsc-pattern")) {
        (Some(resource), _) => head.push(resource.to_owned()),
        (None, Some(pattern)) => head.push(format!("/{pattern}/")),
        (None, None) => head.push(format!("{{ {} }}", sets.join(" "))),
    }
    for option in ["role", "resource-discovery"] {
        head.extend(attribute(option).map(|value| format!("{option}={value}")));
    }
    if let Some(node) = attribute("node") {
        head.push(format!("{}: {node}", score(attribute("score").unwrap_or_default())));
    }
    let mut statement = Statement::new(head.join(" "));
    for child in document.children(element).filter(|child| document.name(*child) == "rule") {
        statement.part(rule(shown, child));
    }
    statement
}

/// The resources of all sets.
fn references(shown: &Shown<'_>, element: NodeId) -> Vec<String> {
    let document = shown.document;
    let sets = document.children(element).filter(|child| document.name(*child) == "resource_set");
    sets.flat_map(|set| one_set(shown, set, "role")).collect()
}

/// `rule …`; that it holds without exception is what a rule without a score says.
pub(super) fn rule(shown: &Shown<'_>, rule: NodeId) -> String {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(rule, name);
    let mut words = vec!["rule".to_owned()];
    if let Some(reference) = attribute("id-ref") {
        words.push(assignment("$id-ref", reference));
        return words.join(" ");
    }
    if let Some(id) = attribute("id").filter(|id| shown.referred.contains(*id)) {
        words.push(assignment("$id", id));
    }
    words.extend(attribute("role").map(|role| assignment("$role", role)));
    match (attribute("score"), attribute("score-attribute")) {
        (Some("INFINITY"), _) => {}
        (Some(value), _) => words.push(format!("{}:", score(value))),
        (None, Some(name)) => words.push(format!("{name}:")),
        (None, None) => {}
    }
    let joined = format!(" {} ", attribute("boolean-op").unwrap_or("and"));
    let expressions: Vec<String> = document.children(rule).map(|one| expression(shown, one)).collect();
    words.push(expressions.join(&joined));
    words.join(" ")
}

fn expression(shown: &Shown<'_>, element: NodeId) -> String {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name).unwrap_or_default();
    if document.name(element) == "date_expression" {
        return date(shown, element);
    }
    let operation = attribute("operation");
    if matches!(operation, "defined" | "not_defined") {
        return format!("{operation} {}", compared(attribute("attribute")));
    }
    let kind = document.attribute(element, "type").map(|kind| format!("{kind}:")).unwrap_or_default();
    let value = compared(attribute("value"));
    let value = match document.attribute(element, "value-source").filter(|source| *source != "literal") {
        Some(source) => format!("{source}{{{value}}}"),
        None => value,
    };
    format!("{} {kind}{operation} {value}", compared(attribute("attribute")))
}

fn date(shown: &Shown<'_>, element: NodeId) -> String {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name).unwrap_or_default();
    let inner = document.children(element).next();
    let fields = inner.map(|inner| attributes(document, inner, &["id"])).unwrap_or_default();
    let words = match attribute("operation") {
        "lt" => vec!["lt".to_owned(), quoted(attribute("end"))],
        "gt" => vec!["gt".to_owned(), quoted(attribute("start"))],
        "date_spec" => [vec!["spec".to_owned()], fields].concat(),
        _ => [vec!["in".to_owned()], attributes(document, element, &["id", "operation"]), fields].concat(),
    };
    format!("date {}", words.join(" "))
}

pub(super) fn colocation(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name);
    let strength = attribute("score").map(score).or(attribute("score-attribute").map(str::to_owned));
    let strength = strength.map(|strength| format!(" {strength}:")).unwrap_or_default();
    let head = format!("colocation {}{strength}", attribute("id").unwrap_or_default());
    let resources = listed(shown, element, [("rsc", "rsc-role"), ("with-rsc", "with-rsc-role")], "role");
    finish(shown, element, head, resources, &["node-attribute"])
}

pub(super) fn order(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name);
    let kind = attribute("kind").map(str::to_owned).or(attribute("score").map(score));
    let kind = kind.map(|kind| format!(" {kind}:")).unwrap_or_default();
    let head = format!("order {}{kind}", attribute("id").unwrap_or_default());
    let resources = listed(shown, element, [("first", "first-action"), ("then", "then-action")], "action");
    finish(shown, element, head, resources, &["symmetrical"])
}

pub(super) fn ticket(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name).unwrap_or_default();
    let head = format!("rsc_ticket {} {}:", attribute("id"), attribute("ticket"));
    let resources = listed(shown, element, [("rsc", "rsc-role"), ("", "")], "role");
    finish(shown, element, head, resources, &["loss-policy"])
}

fn finish(
    shown: &Shown<'_>,
    element: NodeId,
    head: String,
    resources: Vec<String>,
    options: &[&str],
) -> Statement {
    let told = |name: &&str| shown.document.attribute(element, name).map(|value| assignment(name, value));
    Statement::new([vec![head], resources, options.iter().filter_map(told).collect()].concat().join(" "))
}

/// The resources of a constraint: its attributes, or its sets in brackets.
fn listed(shown: &Shown<'_>, element: NodeId, names: [(&str, &str); 2], detail: &str) -> Vec<String> {
    let document = shown.document;
    let sets: Vec<NodeId> =
        document.children(element).filter(|child| document.name(*child) == "resource_set").collect();
    if sets.is_empty() {
        let item = |(name, told): &(&str, &str)| {
            let resource = document.attribute(element, name)?;
            Some(with_detail(resource, document.attribute(element, told)))
        };
        return names.iter().filter_map(item).collect();
    }
    let mut words: Vec<String> = sets.iter().flat_map(|set| one_set(shown, *set, detail)).collect();
    // so few members would be read as a constraint without sets
    let members = sets.iter().flat_map(|set| document.children(*set)).count();
    let is_off = |name: &str| sets.last().is_some_and(|set| document.attribute(*set, name) == Some("false"));
    let most = if document.name(element) == "rsc_ticket" { 1 } else { 2 };
    if members <= most && !is_off("sequential") && !is_off("require-all") {
        words.insert(0, "_rsc_set_".to_owned());
    }
    words
}

fn with_detail(resource: &str, detail: Option<&str>) -> String {
    detail.map_or(resource.to_owned(), |detail| format!("{resource}:{detail}"))
}

fn one_set(shown: &Shown<'_>, set: NodeId, detail: &str) -> Vec<String> {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(set, name);
    let told = attribute(detail);
    let resources = document.children(set).filter_map(|child| document.attribute(child, "id"));
    let mut words: Vec<String> = resources.map(|resource| with_detail(resource, told)).collect();
    let is = |name: &str, value: &str| attribute(name) == Some(value);
    let brackets = match (is("sequential", "false"), is("require-all", "false")) {
        (sequential_off, true) => {
            if !sequential_off {
                words.push("sequential=true".to_owned());
            }
            Some(("[", "]"))
        }
        (true, false) => Some(("(", ")")),
        (false, false) => None,
    };
    if let Some((open, close)) = brackets {
        words.insert(0, open.to_owned());
        words.push(close.to_owned());
    }
    words
}
