//! Parameters, meta-attributes, utilization and element attributes (rule 5a.5.4).

use api::{CibChange, CibOperation};
use commands::outlook::{Outlook, Side};
use commands::output::Output;
use commands::{Problem, usage};
use xml::{Document, Element};

use super::moves::active_nodes;
use super::{Call, verdict_alone};
use crate::target::{clean_id, free_id};

/// More than one attribute is meant.
const MULTIPLE: u8 = 109;

/// Which set of a resource is meant; none for attributes of the element itself.
fn tag(call: &Call<'_>) -> Option<&'static str> {
    Some(match call.given.last_of(&["meta", "utilization", "element", "get-property", "set-property"]) {
        Some("meta") => "meta_attributes",
        Some("utilization") => "utilization",
        Some(_) => return None,
        None => "instance_attributes",
    })
}

/// Names and values of a resource's sets, the template's first.
pub fn values(call: &Call<'_>, id: &str, tag: &str) -> Vec<(String, String)> {
    let base = cib::base_name(id);
    let element = call.element(id).or_else(|| call.element(base));
    let template = element.and_then(|element| call.element(element.attr("template")?));
    let mut found: Vec<(String, String)> = Vec::new();
    for element in template.into_iter().chain(element) {
        for pair in commands::lifetime::current_sets(element, tag).into_iter().flat_map(Element::children) {
            if let (Some(name), Some(value)) = (pair.attr("name"), pair.attr("value")) {
                found.retain(|(known, _)| known != name);
                found.push((name.to_owned(), value.to_owned()));
            }
        }
    }
    found
}

/// Rule 5a.5.2, `-g`.
pub fn get(call: &Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let id = call.resource()?;
    let name = call.given.value("get-parameter").or(call.given.value("get-property")).unwrap_or_default();
    let instance = call.instance(id);
    if active_nodes(call, id).len() > 1 {
        out.error(format!(
            "{instance} is active on more than one node, returning the default value for {name}"
        ));
    }
    let value = match tag(call) {
        None => call.element(call.base(id)).and_then(|element| element.attr(name)).map(str::to_owned),
        Some(tag) => {
            let is_meta = tag == "meta_attributes";
            let effective = (tag != "utilization")
                .then(|| Outlook::effective(&call.document, id, is_meta, name))
                .flatten();
            let configured = || values(call, id, tag).into_iter().find(|(known, _)| known == name);
            effective.or_else(|| configured().map(|(_, value)| value))
        }
    };
    let Some(value) = value else {
        out.error(format!("Attribute '{name}' not found for '{instance}'"));
        return Ok(0);
    };
    out.line(&value);
    out.xml.open("list", &[("name", "attributes"), ("count", "1")]);
    out.xml.text("item", &[("name", name)], &value);
    out.xml.close();
    Ok(0)
}

pub fn set(call: &mut Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let id = call.resource()?.to_owned();
    let name =
        call.given.value("set-parameter").or(call.given.value("set-property")).unwrap_or_default().to_owned();
    let value = call.given.value("parameter-value").filter(|value| !value.is_empty()).map(str::to_owned);
    let value = value.ok_or_else(|| usage("You need to supply a value with the -v option"))?;
    let Some(tag) = tag(call) else {
        set_element(call, &id, &name, Some(&value))?;
        out.info(format!("Set attribute: name={name} value={value}"));
        return Ok(0);
    };
    let request = Request::new(call, &name, tag);
    let mut made = Made::default();
    let outcome = request.set(call, &id, &value, &mut made, out);
    match outcome {
        Ok(0) if !made.settings.is_empty() => made.tell(&name, &value, out),
        _ => {}
    }
    outcome
}

pub fn delete(call: &mut Call<'_>, out: &mut Output) -> Result<u8, Problem> {
    let id = call.resource()?.to_owned();
    let name = call.given.value("delete-parameter").unwrap_or_default().to_owned();
    if !call.given.has("force") && !call.given.has("nvpair") {
        tell_multiples(
            &pairs(&call.document, &call.top(call.base(&id)), None, None, None, &name),
            &name,
            out,
        );
    }
    let Some(tag) = tag(call) else {
        set_element(call, &id, &name, None)?;
        out.info(format!("Deleted attribute: {name}"));
        return Ok(0);
    };
    Request::new(call, &name, tag).delete(call, &id, out)
}

/// Writes the whole element anew.
fn set_element(call: &mut Call<'_>, id: &str, name: &str, value: Option<&str>) -> Result<(), Problem> {
    let element = call.element(call.base(id)).ok_or_else(|| Problem::new(crate::target::NO_SUCH, ""))?;
    let mut copy = element.doc.extract(element.id());
    let root = copy.root();
    match value {
        Some(value) => copy.set_attribute(root, name, value),
        None => _ = copy.remove_attribute(root, name),
    }
    send(call, CibOperation::Replace, copy.to_string())
}

fn send(call: &mut Call<'_>, operation: CibOperation, xml: String) -> Result<(), Problem> {
    request(call, operation, xml).map_err(verdict_alone)
}

fn request(call: &mut Call<'_>, operation: CibOperation, xml: String) -> Result<(), Problem> {
    let mut change = CibChange::new(operation);
    change.section = Some("resources".to_owned());
    change.xml = Some(xml);
    change.client = "crm_resource".to_owned();
    call.session.checking(|session| session.change_and_tell(&change))
}

/// A pair of a set.
#[derive(Debug, Clone)]
struct Pair {
    id: String,
    value: String,
}

/// The pairs of one name below the element with an id, of the sets that are meant.
fn pairs(
    document: &Document,
    id: &str,
    tag: Option<&str>,
    set: Option<&str>,
    pair: Option<&str>,
    name: &str,
) -> Vec<Pair> {
    let is =
        |element: &Element<'_>, wanted: Option<&str>| wanted.is_none_or(|id| element.attr("id") == Some(id));
    let resources = document.root_element().child("configuration").and_then(|it| it.child("resources"));
    let owner = resources.and_then(|it| it.descendants().find(|it| it.attr("id") == Some(id)));
    let Some(owner) = owner else { return Vec::new() };
    let sets: Vec<Element<'_>> = match tag {
        Some(tag) => owner.children_named(tag).filter(|it| is(it, set)).collect(),
        None => vec![owner],
    };
    let below = sets.into_iter().flat_map(|set| set.descendants().collect::<Vec<_>>());
    below
        .filter(|it| it.name() == "nvpair" && it.attr("name") == Some(name) && is(it, pair))
        .map(|it| Pair {
            id: it.attr("id").unwrap_or_default().to_owned(),
            value: it.attr("value").unwrap_or_default().to_owned(),
        })
        .collect()
}

fn tell_multiples(found: &[Pair], name: &str, out: &mut Output) {
    if found.len() < 2 {
        return;
    }
    out.info(format!("Multiple attributes match name={name}"));
    for pair in found {
        out.info(format!("  Value: {} \t(id={})", pair.value, pair.id));
    }
    out.line("");
}

/// What was set, to be told once all is done.
#[derive(Default)]
struct Made {
    settings: Vec<Setting>,
    /// Resources that are done: colocations may go in a circle.
    seen: Vec<String>,
}

struct Setting {
    resource: String,
    instance: String,
    kind: String,
    tag: &'static str,
    set: Option<String>,
    pair: String,
}

impl Made {
    fn tell(&self, name: &str, value: &str, out: &mut Output) {
        out.xml.open("resource-settings", &[]);
        for it in &self.settings {
            let set = it.set.as_ref().map(|set| format!(" set={set}")).unwrap_or_default();
            out.info(format!("Set '{}' option: id={}{set} name={name} value={value}", it.resource, it.pair));
            out.xml.open(&it.kind, &[("id", &it.instance)]);
            let set: Vec<(&str, &str)> = it.set.iter().map(|set| ("id", &**set)).collect();
            out.xml.open(it.tag, &set);
            out.xml.leaf("nvpair", &[("id", &it.pair), ("value", value), ("name", name)]);
            out.xml.close();
            out.xml.close();
        }
        out.xml.close();
    }
}

/// Which attribute is meant, and where.
struct Request<'r> {
    name: &'r str,
    tag: &'static str,
    set: Option<&'r str>,
    pair: Option<&'r str>,
    force: bool,
    recursive: bool,
}

impl<'r> Request<'r> {
    fn new(call: &Call<'r>, name: &'r str, tag: &'static str) -> Request<'r> {
        let given = call.given;
        Request {
            name,
            tag,
            set: given.value("set-name"),
            pair: given.value("nvpair"),
            force: given.has("force"),
            recursive: given.has("recursive"),
        }
    }

    fn set(
        &self,
        call: &mut Call<'_>,
        id: &str,
        value: &str,
        made: &mut Made,
        out: &mut Output,
    ) -> Result<u8, Problem> {
        let top = call.top(call.base(id));
        if self.pair.is_none() && !self.force {
            tell_multiples(&pairs(&call.document, &top, None, None, None, self.name), self.name, out);
        }
        if self.tag == "instance_attributes" && !self.force && self.is_meta_already(call, &top, out) {
            return Ok(MULTIPLE);
        }
        let mut targets = match self.tag {
            "instance_attributes" => vec![call.base(id).to_owned()],
            _ => self.targets(call, id, "update", out),
        };
        if self.set.is_some() || self.pair.is_some() {
            // a set or a pair is one resource's
            targets = targets.split_off(targets.len().saturating_sub(1));
        }
        for target in targets {
            if !self.set_one(call, &target, value, made, out)? {
                return Ok(MULTIPLE);
            }
            if self.recursive && self.tag == "meta_attributes" {
                self.set_dependents(call, &target, value, made, out)?;
            }
        }
        Ok(0)
    }

    /// What is a meta-attribute already is hardly meant as a parameter.
    fn is_meta_already(&self, call: &Call<'_>, top: &str, out: &mut Output) -> bool {
        let found = pairs(&call.document, top, Some("meta_attributes"), self.set, self.pair, self.name);
        tell_multiples(&found, self.name, out);
        let Some(first) = found.first() else { return false };
        let id = if found.len() == 1 { &*first.id } else { "(null)" };
        if !out.quiet {
            out.error(format!(
                "WARNING: There is already a meta attribute for '{top}' called '{}' (id={id})",
                self.name
            ));
            out.error(format!("         Delete '{id}' first or use the force option to override"));
        }
        true
    }

    /// The resources that a meta-attribute is set on or deleted from: of a clone and its resource one, of a group also
    /// the members that have it.
    fn targets(&self, call: &Call<'_>, id: &str, verb: &str, out: &mut Output) -> Vec<String> {
        let base = call.base(id).to_owned();
        if self.force {
            return vec![base];
        }
        let search = |id: &str, out: &mut Output| {
            let found = pairs(&call.document, id, Some(self.tag), self.set, self.pair, self.name);
            tell_multiples(&found, self.name, out);
            found.len()
        };
        let is_clone = |element: &Element<'_>| matches!(element.name(), "clone" | "master");
        if let Some(clone) = call.parent(&base).filter(is_clone) {
            if search(id, out) == 1 {
                return vec![base];
            }
            let clone = clone.attr("id").unwrap_or_default().to_owned();
            out.info(format!("Performing {verb} of '{}' on '{clone}', the parent of '{id}'", self.name));
            return vec![clone];
        }
        let Some(element) = call.element(&base) else { return vec![base] };
        if is_clone(&element) {
            let child = element.children().find(|it| it.name() == "primitive").and_then(|it| it.attr("id"));
            let child = child.filter(|child| search(child, out) == 1);
            let Some(child) = child else { return vec![base] };
            out.info(format!(
                "A value for '{}' already exists in child '{child}', performing {verb} on that instead of '{id}'",
                self.name
            ));
            return vec![child.to_owned()];
        }
        let members = element.children().filter(|it| it.name() == "primitive").filter_map(|it| it.attr("id"));
        let mut targets: Vec<String> =
            members.filter(|member| search(member, out) == 1).map(str::to_owned).collect();
        search(&base, out);
        targets.push(base);
        targets
    }

    /// Sets it on one resource; false if several pairs could be meant.
    fn set_one(
        &self,
        call: &mut Call<'_>,
        target: &str,
        value: &str,
        made: &mut Made,
        out: &mut Output,
    ) -> Result<bool, Problem> {
        made.seen.push(target.to_owned());
        if self.write_outside_maintenance(call, target, value)? {
            // what follows finds the new pair and reports it
            call.document = call.session.cib()?;
        }
        let found = pairs(&call.document, target, Some(self.tag), self.set, self.pair, self.name);
        tell_multiples(&found, self.name, out);
        let kind = call.element(target).map_or("primitive", |it| it.name()).to_owned();
        let (set, pair) = match &found[..] {
            [] => {
                let is_own = |it: Element<'_>| {
                    it.name() == self.tag && it.parent().and_then(|it| it.attr("id")) == Some(target)
                };
                let set = self.set.map_or_else(
                    || free_id(&call.document, &format!("{target}-{}", self.tag), is_own),
                    str::to_owned,
                );
                let usual = clean_id(&format!("{set}-{}", self.name));
                let pair =
                    self.pair.map_or_else(|| free_id(&call.document, &usual, |_| false), str::to_owned);
                (Some(set), pair)
            }
            [only] => (self.set.map(str::to_owned), only.id.clone()),
            _ => return Ok(false),
        };
        let is_new = found.is_empty();
        let xml =
            self.xml(is_new.then_some((&*kind, target, set.as_deref().unwrap_or_default())), &pair, value);
        send(call, CibOperation::Modify, xml)?;
        let instance = call.instance(target);
        made.settings.push(Setting { resource: target.to_owned(), instance, kind, tag: self.tag, set, pair });
        Ok(true)
    }

    /// If a maintenance set holds the attribute, replaces it by an ordinary one (none for an empty value); whether it did.
    fn write_outside_maintenance(&self, call: &mut Call<'_>, id: &str, value: &str) -> Result<bool, Problem> {
        let is_held = self.tag == "meta_attributes"
            && self.set.or(self.pair).is_none()
            && call.element(id).is_some_and(|it| cib::maintenance::holds(it, self.name));
        if is_held {
            call.session.edit("crm_resource", |it: &mut change::Configuration| -> Result<(), Problem> {
                let resource = it.resource(id).ok_or_else(|| Problem::new(crate::target::NO_SUCH, ""))?;
                change::maintenance::set_outside(it, resource, self.name, value);
                Ok(())
            })?;
        }
        Ok(is_held)
    }

    /// The pair, for a new one within its resource and set.
    fn xml(&self, place: Option<(&str, &str, &str)>, id: &str, value: &str) -> String {
        let mut document = Document::new(place.map_or("nvpair", |(kind, _, _)| kind));
        let mut pair = document.root();
        if let Some((_, resource, set_id)) = place {
            document.set_attribute(pair, "id", resource);
            let set = document.append_element(pair, self.tag);
            document.set_attribute(set, "id", set_id);
            pair = document.append_element(set, "nvpair");
        }
        for (name, text) in [("id", id), ("name", self.name), ("value", value)] {
            document.set_attribute(pair, name, text);
        }
        document.to_string()
    }

    /// On all that must be where this resource is.
    fn set_dependents(
        &self,
        call: &mut Call<'_>,
        id: &str,
        value: &str,
        made: &mut Made,
        out: &mut Output,
    ) -> Result<(), Problem> {
        let wanted = call.outlook.colocations(id, Side::Dependents).filter(|it| it.score > 0);
        let dependents: Vec<String> = wanted.map(|it| it.dependent.clone()).collect();
        for dependent in dependents {
            if !made.seen.contains(&dependent) {
                let plain = Request { set: None, pair: None, ..*self };
                plain.set(call, &dependent, value, made, out)?;
            }
        }
        Ok(())
    }

    fn delete(&self, call: &mut Call<'_>, id: &str, out: &mut Output) -> Result<u8, Problem> {
        let targets = match self.tag {
            "meta_attributes" => self.targets(call, id, "delete", out),
            _ => vec![call.base(id).to_owned()],
        };
        let mut outcome = 0;
        for target in targets {
            let found = pairs(&call.document, &target, Some(self.tag), self.set, self.pair, self.name);
            let is_deleted = self.write_outside_maintenance(call, &target, "")?;
            tell_multiples(&found, self.name, out);
            let pair = match &found[..] {
                [first, ..] if is_deleted => first.id.clone(),
                [] => {
                    outcome = crate::target::NO_SUCH;
                    continue;
                }
                [only] => only.id.clone(),
                _ => return Ok(MULTIPLE),
            };
            let mut document = Document::new("nvpair");
            let root = document.root();
            document.set_attribute(root, "id", &pair);
            document.set_attribute(root, "name", self.name);
            if !is_deleted {
                send(call, CibOperation::Delete, document.to_string())?;
            }
            let set = self.set.map(|set| format!(" set={set}")).unwrap_or_default();
            out.info(format!("Deleted '{target}' option: id={pair}{set} name={}", self.name));
            outcome = 0;
        }
        Ok(outcome)
    }
}

/// `-D -t TYPE`.
pub fn delete_resource(call: &mut Call<'_>) -> Result<u8, Problem> {
    let id = call.resource()?.to_owned();
    let kind = call.given.value("resource-type");
    let kind = kind.ok_or_else(|| usage("You need to specify a resource type with -t"))?;
    let known = ["primitive", "group", "clone", "master", "bundle", "template"];
    if !known.contains(&kind) {
        return Err(usage(format!("Invalid value '{kind}' for -t: one of {} is needed", known.join(", "))));
    }
    let mut document = Document::new(kind);
    let root = document.root();
    document.set_attribute(root, "id", &id);
    request(call, CibOperation::Delete, document.to_string())
        .map_err(|problem| problem.context(format!("Could not delete resource {id}")))?;
    Ok(0)
}
