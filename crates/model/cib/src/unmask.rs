//! Masks in input (rule 5c.9.4): a value `******` keeps the stored value of the same parameter of the same object, and
//! is refused if there is none. It never takes a value from another name or object, or one that the user may not read.
//! A URL with a masked password is treated alike, and must otherwise be unchanged.

use std::borrow::Cow;
use std::collections::BTreeMap;

use api::url_passwords;
use xml::{Document, Element};

use crate::acl::{self, User};
use crate::mask::{MASKED, is_masked, mask_urls, stands_for};
use crate::operation::Prepared;
use crate::{Edit, Refusal, RefusalCode, Version, difference, edit};

/// The error message for a masked value that has no stored one.
#[must_use]
pub fn no_stored_value(name: &str, owner: &str, value: &str) -> String {
    let what = if value == MASKED { "is" } else { "has a new or changed URL whose password is" };
    format!(
        "{name} of {owner} {what} the mask {MASKED}, and there is no stored value to keep: give the real value"
    )
}

/// Replaces the masks in an edited CIB with the values of `stored`.
///
/// # Errors
/// A mask has no stored value, or several. `edited` is unchanged then.
pub fn document(stored: &Document, edited: &mut Document) -> Result<(), Refusal> {
    let masked: Vec<Place<'_>> = places(edited).filter(|place| is_masked(place.value)).collect();
    if masked.is_empty() {
        return Ok(());
    }
    let stored = Stored::of(stored);
    let values =
        masked.iter().map(|it| Ok((it.element.id(), it.name.to_owned(), stored.value_for(*it, it.value)?)));
    for (element, name, value) in values.collect::<Result<Vec<_>, Refusal>>()? {
        edited.set_attribute(element, &name, &value);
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
    let escaped = |value: &str| xml::escape_attribute(value).replace('\'', "&apos;");
    for place in places(&numbered) {
        let numbers: Vec<_> = url_passwords(place.value).map(|at| number_of(&place.value[at])).collect();
        if let Some(number) = number_of(place.value).filter(|_| place.is_pair()) {
            values.insert(number, escaped(&stored.value_for(place, MASKED)?));
        } else if numbers.iter().any(Option::is_some) {
            let value = stored.value_for(place, &mask_urls(place.value))?;
            let passwords = numbers.into_iter().zip(url_passwords(&value));
            values.extend(passwords.filter_map(|(number, at)| Some((number?, escaped(&value[at])))));
        }
    }
    if values.values().all(|value| value == MASKED) {
        return Ok(request);
    }
    let resolved =
        substitute(&request, |number| values.remove(&number).unwrap_or_else(|| MASKED.to_owned()))?;
    Ok(Edit::Expecting(Version::of(cib).into(), Box::new(resolved)))
}

/// The number of a numbered mask.
fn number_of(text: &str) -> Option<usize> {
    text.strip_prefix(MASKED)?.strip_suffix(MASKED)?.parse().ok()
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
        || xml.contains("&#")
            && Document::parse(xml).is_ok_and(|it| places(&it).any(|it| is_masked(it.value)))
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

/// An attribute that can hold a secret.
#[derive(Clone, Copy)]
struct Place<'d> {
    element: Element<'d>,
    name: &'d str,
    value: &'d str,
}

impl Place<'_> {
    fn is_pair(self) -> bool {
        self.element.name() == "nvpair" && self.name == "value"
    }
}

/// The values of pairs, and other attributes with a password in a URL, such as the recipient of an alert. Exit reasons
/// are not input: their masks are meant as they are.
fn places(document: &Document) -> impl Iterator<Item = Place<'_>> {
    let all = document
        .root_element()
        .descendants()
        .flat_map(|element| element.attributes().map(move |(name, value)| Place { element, name, value }));
    all.filter(|it| it.is_pair() || it.name != "exit-reason" && url_passwords(it.value).next().is_some())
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
    fn of(place: Place<'_>) -> Parameter {
        let pair = place.element;
        let (mut owner, mut tags) = ("", Vec::new());
        for above in std::iter::successors(Some(pair), |it| it.parent()) {
            if above.name() == "configuration" {
                break;
            }
            tags.push(above.name().to_owned());
            owner = above.attr("uname").or(above.attr("id")).unwrap_or(above.name());
            if above.name() == "node_state" || difference::OBJECTS.contains(&above.name()) {
                break;
            }
        }
        let name = if place.is_pair() { pair.attr("name").unwrap_or_default() } else { place.name };
        Parameter { name: name.to_owned(), owner: owner.to_owned(), tags }
    }
}

/// The pairs of a CIB. A parameter has several if it is in several sets, operations or recipients.
struct Stored<'d>(BTreeMap<Parameter, Vec<Place<'d>>>);

impl<'d> Stored<'d> {
    fn of(document: &'d Document) -> Stored<'d> {
        let mut all: BTreeMap<Parameter, Vec<Place<'d>>> = BTreeMap::new();
        places(document).for_each(|it| all.entry(Parameter::of(it)).or_default().push(it));
        Stored(all)
    }

    /// The stored value for a place whose value is `masked`.
    fn value_for(&self, place: Place<'_>, masked: &str) -> Result<String, Refusal> {
        let (pair, parameter) = (place.element, Parameter::of(place));
        let Parameter { name, owner, .. } = &parameter;
        let mut candidates = self.0.get(&parameter).cloned().unwrap_or_default();
        candidates.retain(|it| stands_for(masked, it.value));
        if candidates.is_empty() && place.name == "description" {
            return Ok(masked.to_owned());
        }
        // content goes before ids: generated ids shift when a set or recipient is removed
        if !narrow(&mut candidates, pair, holder) && !narrow(&mut candidates, pair, holder_id) {
            return Err(Refusal::new(RefusalCode::MaskedValue, no_stored_value(name, owner, masked)));
        }
        for property in [conditions, interval, holder_id, set_id, pair_id] {
            narrow(&mut candidates, pair, property);
        }
        match candidates.split_first() {
            Some((first, others)) if others.iter().all(|it| it.value == first.value) => {
                Ok(first.value.to_owned())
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
    candidates: &mut Vec<Place<'_>>,
    pair: Element<'_>,
    property: fn(Element<'_>) -> Vec<&str>,
) -> bool {
    // a recipient may be a masked URL itself
    let wanted: Vec<Cow<'_, str>> = property(pair).into_iter().map(mask_urls).collect();
    let shares = |it: &Place<'_>| property(it.element).into_iter().map(mask_urls).eq(wanted.iter().cloned());
    let is_found = candidates.iter().any(shares);
    candidates.retain(|it| !is_found || shares(it));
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
