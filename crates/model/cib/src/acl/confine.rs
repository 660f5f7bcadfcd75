//! The XPath of a change must not test hidden values: the difference between "no match" and "permission denied" would
//! give a password away, one character at a time (rule 5c.10.9).

use xml::xpath::{Hit, XPath, literal};
use xml::{Document, NodeId, NodeKind};

use super::{User, readable};
use crate::operation::Prepared;
use crate::{Edit, Refusal, edit};

/// Matches nothing in a CIB.
const NO_MATCH: &str = "/none";

/// Replaces each XPath that tests values with the paths of its matches in the readable part of the CIB.
///
/// # Errors
/// Such an XPath is invalid, or the user may read nothing.
pub fn confine(cib: &Document, request: &mut Edit, user: &User) -> Result<(), Refusal> {
    let mut steps = request.steps_mut();
    if !steps.iter_mut().any(|step| value_test(step).is_some()) {
        return Ok(());
    }
    let mut visible = readable(cib, user)?;
    for step in steps {
        if let Some(xpath) = value_test(step) {
            *xpath = matches(&visible, xpath)?;
        }
        // later steps see the result of this one; whether it fails is decided on the real CIB
        let _ = edit::perform(&mut visible, &Prepared::new(step)?, None, &mut Vec::new());
    }
    Ok(())
}

/// The XPath of a step, if it looks at more than names and ids.
fn value_test(step: &mut Edit) -> Option<&mut String> {
    let xpath = match step {
        Edit::Create { xpath, .. } | Edit::Modify { xpath, .. } | Edit::Replace { xpath, .. } => {
            xpath.as_mut()?
        }
        Edit::DeleteXpath { xpath, .. } => xpath,
        _ => return None,
    };
    let is_identifier = |rest: &str| ["id=", "name=", "uname="].iter().any(|name| rest.starts_with(name));
    let is_plain = !xpath.contains(['(', ':']) && xpath.split('@').skip(1).all(is_identifier);
    (!is_plain).then_some(xpath)
}

fn matches(visible: &Document, xpath: &str) -> Result<String, Refusal> {
    let hits = XPath::compile(xpath)?.hits(visible)?;
    let paths = hits.into_iter().map(|hit| match hit {
        Hit::Node(node) => path(visible, node),
        Hit::Attribute(node, ..) => path(visible, node) + "/@*",
        Hit::Document => "/".to_owned(),
    });
    Ok(paths.reduce(|all, path| all + "|" + &path).unwrap_or_else(|| NO_MATCH.to_owned()))
}

/// Hidden siblings shift positions, so steps go by id, or by content where there is none.
fn path(document: &Document, node: NodeId) -> String {
    let Some(parent) = document.parent(node) else { return "/cib".to_owned() };
    let step = match document.kind(node) {
        NodeKind::Element => {
            let has_id = document.attribute(node, "id").is_some();
            let tested = document.attributes(node).filter(|(name, _)| !has_id || *name == "id");
            tested.fold(document.name(node).to_owned(), |step, (name, value)| {
                format!("{step}[@{name}={}]", literal(value))
            })
        }
        NodeKind::Comment => format!("comment()[.={}]", literal(&document.text(node))),
        NodeKind::Text => "text()".to_owned(),
    };
    format!("{}/{step}", path(document, parent))
}
