//! Masks in input (rule 5c.9.4): a value `******` keeps the stored value of the same parameter of the same object, and
//! is refused if there is none. It never takes a value from another name or object, or one that the user may not read.

use std::collections::BTreeMap;

use xml::{Document, Element};

use crate::acl::{self, User};
use crate::mask::MASKED;
use crate::operation::Prepared;
use crate::{Edit, Refusal, RefusalCode, Version, difference, edit};

/// The error message for a mask that has no stored value.
#[must_use]
pub fn no_stored_value(name: &str, owner: &str) -> String {
    format!(
        "{name} of {owner} is the mask {MASKED}, and there is no stored value to keep: give the real value"
    )
}

/// Replaces the masks in an edited CIB with the values of `stored`.
///
/// # Errors
/// A mask has no stored value, or several. `edited` is unchanged then.
pub fn document(stored: &Document, edited: &mut Document) -> Result<(), Refusal> {
    let masked: Vec<Element<'_>> = pairs(edited).filter(|pair| value(*pair) == MASKED).collect();
    if masked.is_empty() {
        return Ok(());
    }
    let stored = Stored::of(stored);
    let values = masked.into_iter().map(|pair| Ok((pair.id(), stored.value_for(pair)?)));
    for (pair, value) in values.collect::<Result<Vec<_>, Refusal>>()? {
        edited.set_attribute(pair, "value", &value);
    }
    Ok(())
}

/// The request with stored values in place of its masks. If it took any, it is valid only for this version of the
/// configuration, so it cannot bring back a password that has been changed in the meantime.
///
/// # Errors
/// A mask has no stored value that `user` may read, or a request with masks does not fit the CIB.
pub fn request(cib: &Document, mut request: Edit, user: Option<&User>) -> Result<Edit, Refusal> {
    if !inputs(&mut request).any(|xml| has_mask(xml)) {
        return Ok(request);
    }
    request.check_version(Version::of(cib).into())?;
    let readable = user.map(|user| acl::readable(cib, user)).transpose()?;
    let stored = Stored::of(readable.as_ref().unwrap_or(cib));
    // checks the digest of a patch, which `substitute` has to drop
    result_of(cib, &request, user)?;
    // a fragment does not name its owner: number the masks, and see where each one ends up
    let numbered =
        result_of(cib, &substitute(&request, |number| format!("{MASKED}{number}{MASKED}"))?, user)?;
    let mut values = BTreeMap::new();
    for pair in pairs(&numbered) {
        let number = value(pair).strip_prefix(MASKED).and_then(|rest| rest.strip_suffix(MASKED));
        if let Some(number) = number.and_then(|number| number.parse::<usize>().ok()) {
            values.insert(number, xml::escape_attribute(&stored.value_for(pair)?).replace('\'', "&apos;"));
        }
    }
    if values.values().all(|value| value == MASKED) {
        return Ok(request);
    }
    let resolved =
        substitute(&request, |number| values.remove(&number).unwrap_or_else(|| MASKED.to_owned()))?;
    Ok(Edit::Expecting(Version::of(cib).into(), Box::new(resolved)))
}

/// The XML texts that a request stores.
fn inputs(request: &mut Edit) -> impl Iterator<Item = &mut String> {
    request.steps_mut().into_iter().filter_map(|step| match step {
        Edit::Create { xml, .. }
        | Edit::Modify { xml, .. }
        | Edit::Replace { xml, .. }
        | Edit::Patch { xml } => Some(xml),
        _ => None,
    })
}

/// Character references may spell a mask too.
fn has_mask(xml: &str) -> bool {
    xml.contains(MASKED)
        || xml.contains("&#") && Document::parse(xml).is_ok_and(|it| pairs(&it).any(|it| value(it) == MASKED))
}

/// Replaces the masks, numbered from 1. It works on the text, so that errors keep the line numbers of the user's file.
fn substitute(request: &Edit, mut replacement: impl FnMut(usize) -> String) -> Result<Edit, Refusal> {
    let mut request = request.clone();
    let mut number = 0;
    for xml in inputs(&mut request) {
        let mut document = Document::parse(xml)?;
        let is_patch = document.root_element().name() == "diff";
        if is_patch {
            document.remove_attribute(document.root(), "digest");
        }
        let text = if is_patch || xml.contains("&#") { document.to_string() } else { xml.clone() };
        let mut pieces = text.split(MASKED);
        *xml = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            number += 1;
            xml.push_str(&replacement(number));
            xml.push_str(piece);
        }
    }
    Ok(request)
}

fn result_of(cib: &Document, request: &Edit, user: Option<&User>) -> Result<Document, Refusal> {
    let mut result = cib.clone();
    edit::perform(&mut result, &Prepared::new(request)?, user, &mut Vec::new())?;
    Ok(result)
}

fn pairs(document: &Document) -> impl Iterator<Item = Element<'_>> {
    document.root_element().descendants().filter(|it| it.name() == "nvpair" && it.attr("value").is_some())
}

fn value(pair: Element<'_>) -> &str {
    pair.attr("value").unwrap_or_default()
}

/// Identifies a parameter without the ids of its pair and set, which the crm language and pcs generate differently.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Parameter {
    name: String,
    /// The resource, node, alert or section.
    owner: String,
    /// The elements from the pair up to the owner.
    tags: Vec<String>,
}

impl Parameter {
    fn of(pair: Element<'_>) -> Parameter {
        let (mut owner, mut tags) = ("", Vec::new());
        for above in std::iter::successors(pair.parent(), |it| it.parent()) {
            if above.name() == "configuration" {
                break;
            }
            tags.push(above.name().to_owned());
            owner = above.attr("uname").or(above.attr("id")).unwrap_or(above.name());
            if above.name() == "node_state" || difference::OBJECTS.contains(&above.name()) {
                break;
            }
        }
        Parameter { name: pair.attr("name").unwrap_or_default().to_owned(), owner: owner.to_owned(), tags }
    }
}

/// The pairs of a CIB. A parameter has several if it is in several sets, operations or recipients.
struct Stored<'d>(BTreeMap<Parameter, Vec<Element<'d>>>);

impl<'d> Stored<'d> {
    fn of(document: &'d Document) -> Stored<'d> {
        let mut all: BTreeMap<Parameter, Vec<Element<'d>>> = BTreeMap::new();
        pairs(document).for_each(|pair| all.entry(Parameter::of(pair)).or_default().push(pair));
        Stored(all)
    }

    fn value_for(&self, pair: Element<'_>) -> Result<String, Refusal> {
        let parameter = Parameter::of(pair);
        let Parameter { name, owner, .. } = &parameter;
        let mut candidates = self.0.get(&parameter).cloned().unwrap_or_default();
        // content goes before ids: generated ids shift when a set or recipient is removed
        if !narrow(&mut candidates, pair, holder) && !narrow(&mut candidates, pair, holder_id) {
            return Err(Refusal::new(RefusalCode::MaskedValue, no_stored_value(name, owner)));
        }
        for property in [conditions, interval, holder_id, set_id, pair_id] {
            narrow(&mut candidates, pair, property);
        }
        match candidates.split_first() {
            Some((first, others)) if others.iter().all(|it| value(*it) == value(*first)) => {
                Ok(value(*first).to_owned())
            }
            _ => Err(Refusal::new(
                RefusalCode::MaskedValue,
                format!(
                    "{name} of {owner} is the mask {MASKED}, and several stored values match: give the real value"
                ),
            )),
        }
    }
}

/// Keeps the candidates that share a property with `pair`. If none does, all stay and the result is false.
fn narrow(
    candidates: &mut Vec<Element<'_>>,
    pair: Element<'_>,
    property: fn(Element<'_>) -> Vec<&str>,
) -> bool {
    let wanted = property(pair);
    let is_found = candidates.iter().any(|it| property(*it) == wanted);
    candidates.retain(|it| !is_found || property(*it) == wanted);
    is_found
}

/// Attributes of the operation or alert recipient that a pair belongs to, if it does.
fn holder_attributes<'d>(pair: Element<'d>, names: &[&str]) -> Vec<&'d str> {
    let holder =
        pair.parent().and_then(Element::parent).filter(|it| ["op", "recipient"].contains(&it.name()));
    names.iter().filter_map(|name| holder?.attr(name)).collect()
}

fn holder(pair: Element<'_>) -> Vec<&str> {
    holder_attributes(pair, &["name", "value"])
}

fn interval(pair: Element<'_>) -> Vec<&str> {
    holder_attributes(pair, &["interval"])
}

fn holder_id(pair: Element<'_>) -> Vec<&str> {
    holder_attributes(pair, &["id"])
}

/// The score and rule that select the pair's set.
fn conditions(pair: Element<'_>) -> Vec<&str> {
    let Some(set) = pair.parent() else { return Vec::new() };
    let parts = set.children_named("rule").flat_map(Element::descendants).flat_map(Element::attributes);
    let parts =
        parts.filter(|(name, _)| !["id", "score", "boolean-op"].contains(name)).map(|(_, value)| value);
    let mut conditions: Vec<&str> = parts.chain(set.attr("score")).collect();
    conditions.sort_unstable();
    conditions
}

fn pair_id(pair: Element<'_>) -> Vec<&str> {
    Vec::from_iter(pair.attr("id"))
}

fn set_id(pair: Element<'_>) -> Vec<&str> {
    Vec::from_iter(pair.parent().and_then(|set| set.attr("id")))
}
