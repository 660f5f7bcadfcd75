//! `role`, `acl_target`, `acl_group`, `user`: who may do what.

use xml::NodeId;

use super::{Parsed, Parser};
use crate::{Fault, Word};

/// `role ID {(read|write|deny) WHAT}`.
pub(super) fn role(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.element.set_name(root, "acl_role");
    parser.id()?;
    if let Some(description) = parser.option("description") {
        parser.set(root, "description", description);
    }
    if parser.peek().is_none() {
        return Err(Fault::new(parser.here(), "Expected (read|write|deny)"));
    }
    while parser.peek().is_some() {
        permission(parser, root, "acl_permission")?;
    }
    Ok(())
}

fn permission(parser: &mut Parser<'_>, root: NodeId, tag: &str) -> Parsed<()> {
    let right = parser.expect("read, write or deny")?;
    let Some(kind) = ["read", "write", "deny"].into_iter().find(|kind| right.is(kind)) else {
        return Err(Fault::new(right.place, "Expected (read|write|deny)"));
    };
    let permission = parser.child(root, if tag.is_empty() { kind } else { tag });
    if !tag.is_empty() {
        parser.set(permission, "kind", kind);
    }
    let first = parser.expect("what the right is for: xpath:…, ref:…, tag:… or a word such as status")?;
    match scope(first) {
        Some((name, value)) => {
            parser.set(permission, name, value);
            while let Some((name, value)) = parser.peek().and_then(scope) {
                parser.take();
                parser.set(permission, name, value);
            }
            let has = |name: &str| parser.element.attribute(permission, name).is_some();
            if !tag.is_empty() && has("attribute") && !has("object-type") {
                return Err(Fault::new(
                    first.place,
                    "attribute is only valid in combination with tag/object-type",
                ));
            }
        }
        None => {
            let path = shortcut(&first.text).ok_or_else(|| {
                Fault::new(first.place, format!("'{}' is not a valid target for a permission", first.text))
            })?;
            parser.set(permission, "xpath", &path);
        }
    }
    Ok(())
}

/// The attribute that a word such as `ref:a` gives a permission.
fn scope(word: &Word) -> Option<(&'static str, &str)> {
    let (kind, value) = word.text.split_once(':')?;
    let name = match kind {
        "xpath" => "xpath",
        "tag" | "type" => "object-type",
        "ref" => "reference",
        "attr" | "attribute" => "attribute",
        _ => return None,
    };
    Some((name, value))
}

/// The short word for a path, if there is one.
pub fn short(path: &str) -> Option<String> {
    const KINDS: [&str; 10] = [
        "cib",
        "status",
        "meta",
        "params",
        "utilization",
        "location",
        "property",
        "nodeattr",
        "nodeutil",
        "node",
    ];
    let names: Vec<&str> = path.split('\'').skip(1).step_by(2).collect();
    let last = names.last().map(|name| vec![*name]).unwrap_or_default();
    let words = KINDS.iter().flat_map(|kind| {
        [vec![], last.clone(), names.clone()].map(|names| [vec![*kind], names].concat().join(":"))
    });
    words.into_iter().find(|word| shortcut(word).as_deref() == Some(path))
}

/// The path behind a short word (rule 5e.4.2).
fn shortcut(text: &str) -> Option<String> {
    let mut parts = text.splitn(3, ':');
    let (kind, object, attribute) = (parts.next()?, parts.next(), parts.next());
    let pair = |name: Option<&str>| name.map(|name| format!("/nvpair[@name='{name}']")).unwrap_or_default();
    Some(match (kind, object) {
        ("cib", None) => "/cib".to_owned(),
        ("status", None) => "/cib/status".to_owned(),
        ("meta", Some(id)) => format!("//primitive[@id='{id}']/meta_attributes{}", pair(attribute)),
        ("params", Some(id)) => format!("//primitive[@id='{id}']/instance_attributes{}", pair(attribute)),
        ("utilization", Some(id)) => format!("//primitive[@id='{id}']/utilization"),
        ("location", Some(id)) => format!("//rsc_location[@id='cli-prefer-{id}' and @rsc='{id}']"),
        ("property", name) => format!("//crm_config/cluster_property_set{}", pair(name)),
        ("nodeattr", name) => format!("//nodes/node/instance_attributes{}", pair(name)),
        ("nodeutil", Some(node)) => format!("//nodes/node/utilization[@uname='{node}']"),
        ("nodeutil", None) => "//nodes/node/utilization".to_owned(),
        ("node", Some(node)) => format!("//nodes/node[@uname='{node}']"),
        ("node", None) => "//nodes/node".to_owned(),
        _ => return None,
    })
}

pub(super) fn target(parser: &mut Parser<'_>) -> Parsed<()> {
    parser.id()?;
    roles(parser, "role")
}

pub(super) fn group(parser: &mut Parser<'_>) -> Parsed<()> {
    target(parser)
}

fn roles(parser: &mut Parser<'_>, tag: &str) -> Parsed<()> {
    let root = parser.root();
    while let Some(word) = parser.take() {
        let role = parser.child(root, tag);
        parser.set(role, "id", word.text.trim_start_matches("role:"));
    }
    Ok(())
}

/// The old form: roles, or rights of its own.
pub(super) fn user(parser: &mut Parser<'_>) -> Parsed<()> {
    let root = parser.root();
    parser.element.set_name(root, "acl_user");
    parser.id()?;
    if parser.peek().is_some_and(|word| word.text.starts_with("role:")) {
        return roles(parser, "role_ref");
    }
    while parser.peek().is_some() {
        permission(parser, root, "")?;
    }
    Ok(())
}
