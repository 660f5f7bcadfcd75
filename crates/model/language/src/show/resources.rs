//! Resources as statements.

use xml::NodeId;

use super::Shown;
use super::text::{Statement, assignment, attributes, pairs};
use crate::put::statement_of;

/// `primitive` and `rsc_template`.
pub(super) fn primitive(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name);
    let agent = match attribute("template") {
        Some(template) => format!("@{template}"),
        None => agent(attribute("class"), attribute("provider"), attribute("type")),
    };
    let keyword = statement_of(document.name(element));
    let mut statement = Statement::new(format!("{keyword} {} {agent}", attribute("id").unwrap_or_default()));
    statement.description(document, element);
    for child in document.children(element) {
        match document.name(child) {
            "operations" => operations(shown, child, &mut statement),
            tag => statement.part(set(shown, child, tag)),
        }
    }
    statement
}

fn agent(class: Option<&str>, provider: Option<&str>, kind: Option<&str>) -> String {
    let kind = kind.unwrap_or_default();
    match (class, provider) {
        (Some("ocf"), Some("heartbeat")) => kind.to_owned(),
        (Some(class), Some(provider)) => format!("{class}:{provider}:{kind}"),
        (class, _) => format!("{}:{kind}", class.unwrap_or_default()),
    }
}

/// A set with its keyword.
fn set(shown: &Shown<'_>, set: NodeId, tag: &str) -> String {
    let keyword = match tag {
        "instance_attributes" => "params",
        "meta_attributes" => "meta",
        other => other,
    };
    [vec![keyword.to_owned()], pairs(shown, set)].concat().join(" ")
}

fn operations(shown: &Shown<'_>, operations: NodeId, statement: &mut Statement) {
    let document = shown.document;
    for (attribute, option) in [("id", "$id"), ("id-ref", "$id-ref")] {
        if let Some(id) = document.attribute(operations, attribute) {
            // the crm shell leaves the place of the missing id
            let gap = if attribute == "id-ref" { " " } else { "" };
            statement.part(format!("operations {gap}{}", assignment(option, id)));
        }
    }
    for operation in document.children(operations) {
        let name = document.attribute(operation, "name").unwrap_or_default();
        let mut words = vec!["op".to_owned(), name.to_owned()];
        words.extend(attributes(document, operation, &["id", "name"]));
        statement.part(words.join(" "));
        for child in document.children(operation) {
            let keyword = if document.name(child) == "meta_attributes" { "op_meta" } else { "op_params" };
            statement.part([vec![keyword.to_owned()], pairs(shown, child)].concat().join(" "));
        }
    }
}

/// `group`, `clone` and `ms`.
pub(super) fn container(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let keyword = statement_of(document.name(element));
    let mut head = vec![keyword, document.attribute(element, "id").unwrap_or_default()];
    let is_member = |child: &NodeId| matches!(document.name(*child), "primitive" | "group");
    let members = document.children(element).filter(is_member);
    head.extend(members.filter_map(|member| document.attribute(member, "id")));
    let mut statement = Statement::new(head.join(" "));
    statement.description(document, element);
    for child in document.children(element).filter(|child| !is_member(child)) {
        statement.part(set(shown, child, document.name(child)));
    }
    statement
}

pub(super) fn bundle(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let mut statement =
        Statement::new(format!("bundle {}", document.attribute(element, "id").unwrap_or_default()));
    statement.description(document, element);
    for child in document.children(element) {
        statement.part(match document.name(child) {
            "meta_attributes" => set(shown, child, "meta_attributes"),
            "primitive" => format!("primitive {}", document.attribute(child, "id").unwrap_or_default()),
            keyword => part(shown, child, keyword),
        });
    }
    statement
}

/// The container's engine, its network or its storage, with its mappings.
fn part(shown: &Shown<'_>, element: NodeId, keyword: &str) -> String {
    let document = shown.document;
    let mut words = vec![keyword.to_owned()];
    words.extend(attributes(document, element, &[]));
    for mapping in document.children(element) {
        words.push(document.name(mapping).to_owned());
        words.extend(attributes(document, mapping, &[]));
    }
    words.join(" ")
}
