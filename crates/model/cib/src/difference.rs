//! What differs between two configurations, as administrators think of it: resources, constraints and settings come, go
//! and change; sets, ids and the order of elements are how the document says so.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use xml::{Document, NodeId};

use crate::mask::{Mask, SECRET, is_masked, mask_urls, sounds_secret};

/// One difference.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// `primitive`, `rsc_location`, `node`, … or a section with settings of its own, such as `crm_config`.
    pub kind: String,
    /// Its id; of a node its name, of a section nothing.
    pub id: String,
    pub what: What,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum What {
    Added,
    Removed,
    /// One of its settings; nothing where it has none.
    Setting {
        name: String,
        before: Option<String>,
        after: Option<String>,
    },
}

/// Elements that have a name of their own for people.
pub(crate) const OBJECTS: [&str; 17] = [
    "primitive",
    "template",
    "group",
    "clone",
    "master",
    "bundle",
    "node",
    "tag",
    "alert",
    "rsc_location",
    "rsc_order",
    "rsc_colocation",
    "rsc_ticket",
    "fencing-level",
    "acl_role",
    "acl_target",
    "acl_group",
];

/// Sections that are settings and nothing else.
const SETTINGS: [(&str, &str); 3] = [
    ("crm_config", "cluster options"),
    ("rsc_defaults", "resource defaults"),
    ("op_defaults", "operation defaults"),
];

/// An object's kind and id, and its settings by name. A name may occur several times: in several sets, or as several monitors.
type Objects = BTreeMap<(String, String), BTreeMap<String, Vec<String>>>;

/// All differences between the configurations of two CIBs: what went, what came, what changed.
pub fn differences(before: &Document, after: &Document) -> Vec<Difference> {
    let mut mask = Mask::default();
    mask.add_recorded_private(before);
    let mut found = stored_differences(before, after);
    if found.iter().any(Difference::is_prose) {
        [before, after].into_iter().for_each(|document| mask.learn(document));
    }
    found.iter_mut().for_each(|it| it.mask(&mask));
    found
}

/// The differences as the history stores them. Private parameters and secrets within a value are hidden only when it is read.
pub fn stored_differences(before: &Document, after: &Document) -> Vec<Difference> {
    let (old, new) = (objects(before, after), objects(after, before));
    let only_in = |these: &Objects, others: &Objects, what: What| -> Vec<Difference> {
        let keys = these.keys().filter(|key| !others.contains_key(*key) && !key.1.is_empty());
        keys.map(|(kind, id)| Difference { kind: kind.clone(), id: id.clone(), what: what.clone() }).collect()
    };
    let mut found = only_in(&old, &new, What::Removed);
    found.extend(only_in(&new, &old, What::Added));
    let none = BTreeMap::new();
    // sections are always there, as far as anybody is concerned
    let stays =
        |key: &&(String, String)| key.1.is_empty() || old.contains_key(*key) && new.contains_key(*key);
    let both: BTreeSet<&(String, String)> = old.keys().chain(new.keys()).filter(stays).collect();
    for key in both {
        let (was, is) = (old.get(key).unwrap_or(&none), new.get(key).unwrap_or(&none));
        let names = was.keys().chain(is.keys().filter(|name| !was.contains_key(*name)));
        for name in names.filter(|name| was.get(*name) != is.get(*name)) {
            let [was, is] = [was, is].map(|it| it.get(name).map_or(&[][..], Vec::as_slice));
            for (before, after) in changed_values(was, is) {
                let what = What::Setting { name: name.clone(), before, after };
                found.push(Difference { kind: key.0.clone(), id: key.1.clone(), what });
            }
        }
    }
    found.iter_mut().for_each(|it| it.hide_values(sounds_secret));
    found
}

/// The values of one name that differ, each before and after.
fn changed_values(was: &[String], is: &[String]) -> Vec<(Option<String>, Option<String>)> {
    let (mut was, mut is) = (was.to_vec(), is.to_vec());
    if was.len() != is.len() {
        was.retain(|old| is.iter().position(|new| new == old).map(|index| is.remove(index)).is_none());
    }
    let all = (0..was.len().max(is.len())).map(|index| (was.get(index).cloned(), is.get(index).cloned()));
    all.filter(|(before, after)| before != after).collect()
}

/// The objects of a configuration, but for those that the other one has in just the same way.
fn objects(document: &Document, other: &Document) -> Objects {
    fn sections(document: &Document) -> impl Iterator<Item = NodeId> {
        document.child(document.root(), "configuration").into_iter().flat_map(|top| document.children(top))
    }
    let in_other = sections(other).flat_map(|section| other.children(section));
    let in_other: BTreeMap<(&str, &str), NodeId> = in_other
        .filter_map(|element| Some(((other.name(element), other.attribute(element, "id")?), element)))
        .collect();
    let is_untouched = |element: NodeId| {
        let twin =
            document.attribute(element, "id").and_then(|id| in_other.get(&(document.name(element), id)));
        OBJECTS.contains(&document.name(element))
            && twin.is_some_and(|twin| document.same(element, other, *twin))
    };
    let mut objects = Objects::new();
    for section in sections(document) {
        let name = document.name(section);
        let owner =
            SETTINGS.iter().any(|(known, _)| *known == name).then(|| (name.to_owned(), String::new()));
        for element in document.children(section).filter(|element| !is_untouched(*element)) {
            gather(document, element, owner.as_ref(), &mut objects);
        }
    }
    objects
}

/// Notes the objects in and below an element, and the settings of their nearest owner.
fn gather(document: &Document, element: NodeId, owner: Option<&(String, String)>, objects: &mut Objects) {
    let name = document.name(element);
    if !OBJECTS.contains(&name) {
        // the score of a rule matters only in a constraint
        if let Some(owner) = owner.filter(|(kind, _)| name != "rule" || kind == "rsc_location") {
            note(document, element, owner, objects);
        }
        return document.children(element).for_each(|child| gather(document, child, owner, objects));
    }
    let id = document.attribute(element, if name == "node" { "uname" } else { "id" }).unwrap_or_default();
    let key = (name.to_owned(), id.to_owned());
    let settings = objects.entry(key.clone()).or_default();
    let own = document.attributes(element).filter(|(name, _)| *name != "id");
    settings.extend(own.map(|(name, value)| (name.to_owned(), vec![value.to_owned()])));
    let members: Vec<&str> = document
        .children(element)
        .filter(|inner| OBJECTS.contains(&document.name(*inner)))
        .filter_map(|inner| document.attribute(inner, "id"))
        .collect();
    if !members.is_empty() {
        settings.insert("members".to_owned(), vec![members.join(" ")]);
    }
    document.children(element).for_each(|child| gather(document, child, Some(&key), objects));
}

/// A setting of the owner: a name with its value, or an element with all that it says.
fn note(document: &Document, element: NodeId, owner: &(String, String), objects: &mut Objects) {
    let value = |name| document.attribute(element, name);
    let settings = objects.entry(owner.clone()).or_default();
    if let Some((name, text)) = value("name").zip(value("value")) {
        settings.entry(name.to_owned()).or_default().push(text.to_owned());
        return;
    }
    let said: Vec<String> = document
        .attributes(element)
        .filter(|(name, _)| !["id", "name"].contains(name))
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    let tag = document.name(element);
    // sets say nothing by themselves
    if !said.is_empty() || ["resource_ref", "obj_ref", "role"].contains(&tag) {
        let name = format!("{tag} {}", value("name").or(value("id")).unwrap_or_default());
        let said = if said.is_empty() { "there".to_owned() } else { said.join(" ") };
        settings.entry(name.trim_end().to_owned()).or_default().push(said);
    }
}

impl Difference {
    /// Some agents keep theirs in the configuration.
    pub fn is_promotion_score(&self) -> bool {
        self.kind == "node" && self.setting().is_some_and(|name| name.starts_with("master-"))
    }

    /// The name of the setting that differs, if it is one.
    pub fn setting(&self) -> Option<&str> {
        let What::Setting { name, .. } = &self.what else { return None };
        Some(name.as_str())
    }

    /// Hides both values if this is about a setting whose name `is_secret` accepts, and otherwise the passwords in URLs.
    pub fn hide_values(&mut self, is_secret: impl Fn(&str) -> bool) {
        if let What::Setting { name, before, after } = &mut self.what {
            for value in before.iter_mut().chain(after) {
                *value = if is_secret(name) { SECRET.to_owned() } else { mask_urls(value).into_owned() };
            }
        }
    }

    /// Whether its values are free text for people, which may quote any secret.
    pub fn is_prose(&self) -> bool {
        self.setting().is_some_and(|name| [crate::maintenance::REASON, "description"].contains(&name))
    }

    /// The values of a setting, before and after.
    pub fn values_mut(&mut self) -> Vec<&mut String> {
        match &mut self.what {
            What::Setting { before, after, .. } => before.iter_mut().chain(after).collect(),
            What::Added | What::Removed => Vec::new(),
        }
    }

    /// Prepares it for being shown: hides the values of a secret setting, and the secrets within those of any other.
    pub fn mask(&mut self, mask: &Mask) {
        self.hide_values(|name| mask.is_secret(name));
        // programs read these values, such as the state of a roll
        if self.kind == "crm_config" && self.setting().is_some_and(|name| name.starts_with("systole-")) {
            return;
        }
        let is_prose = self.is_prose();
        for value in self.values_mut() {
            *value = if is_prose { mask.text(value) } else { mask.named_values(value) };
        }
    }

    /// The object or setting that differs.
    pub fn item(&self) -> crate::origin::Item<'_> {
        let setting = match &self.what {
            What::Setting { name, .. } => Some(name.as_str()),
            _ => None,
        };
        crate::origin::Item { kind: &self.kind, id: &self.id, setting }
    }
}

/// The owner of a setting, for people.
pub(crate) fn subject(kind: &str, id: &str) -> String {
    match SETTINGS.iter().find(|(known, _)| *known == kind) {
        Some((_, words)) => (*words).to_owned(),
        None if kind == "node" => format!("node {id}"),
        None => id.to_owned(),
    }
}

pub(crate) fn kind_in_words(kind: &str) -> &str {
    match kind {
        "rsc_location" => "location constraint",
        "rsc_order" => "order constraint",
        "rsc_colocation" => "colocation constraint",
        "rsc_ticket" => "ticket constraint",
        other => other,
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = kind_in_words(&self.kind);
        match &self.what {
            What::Added => write!(f, "{kind} {} added", self.id),
            What::Removed => write!(f, "{kind} {} removed", self.id),
            What::Setting { name, before, after } => {
                let subject = subject(&self.kind, &self.id);
                match (before, after) {
                    (Some(before), Some(after))
                        if before == after && (after == SECRET || is_masked(after)) =>
                    {
                        write!(f, "{subject}: {name}={after} (changed)")
                    }
                    (Some(before), Some(after)) => write!(f, "{subject}: {name}={after} (was {before})"),
                    (None, Some(after)) => write!(f, "{subject}: {name}={after}"),
                    (before, None) => {
                        write!(f, "{subject}: {name} removed (was {})", before.as_deref().unwrap_or_default())
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)] // a test

    use super::*;

    fn told(before: &str, after: &str) -> Vec<String> {
        let parse = |text: &str| {
            Document::parse(&format!("<cib><configuration>{text}</configuration></cib>")).unwrap()
        };
        differences(&parse(before), &parse(after)).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn differences_are_told_as_people_think_of_them() {
        let before = "<crm_config><cluster_property_set id='s'><nvpair id='a' name='maintenance-mode' value='false'/>\
                      </cluster_property_set></crm_config><resources><primitive id='db' class='ocf' type='T'><operations>\
                      <op id='m' name='monitor' interval='10s'/></operations></primitive><primitive id='old'/></resources>\
                      <constraints/>";
        let after = "<crm_config><cluster_property_set id='s'><nvpair id='a' name='maintenance-mode' value='true'/>\
                     </cluster_property_set></crm_config><resources><group id='g'><primitive id='db' class='ocf' type='T'>\
                     <meta_attributes id='x'><nvpair id='y' name='target-role' value='Stopped'/></meta_attributes>\
                     <operations><op id='m' name='monitor' interval='30s'/></operations></primitive></group></resources>\
                     <constraints><rsc_location id='ban' rsc='db' node='n1' score='-INFINITY'/></constraints>";
        assert_eq!(
            told(before, after),
            [
                "primitive old removed",
                "group g added",
                "location constraint ban added",
                "cluster options: maintenance-mode=true (was false)",
                "db: op monitor=interval=30s (was interval=10s)",
                "db: target-role=Stopped",
            ]
        );
        assert!(told(before, before).is_empty());
    }

    #[test]
    fn options_that_were_never_set_are_told_as_well() {
        let after = "<crm_config><cluster_property_set id='s'><nvpair id='a' name='x' value='1'/></cluster_property_set>\
                     </crm_config>";
        assert_eq!(told("<crm_config/>", after), ["cluster options: x=1"]);
        assert_eq!(told(after, "<crm_config/>"), ["cluster options: x removed (was 1)"]);
    }

    #[test]
    fn no_password_is_shown() {
        let with = |word: &str| {
            format!(
                "<resources><primitive id='f'><instance_attributes id='i'><nvpair id='p' name='passwd' value='{word}'/>\
                 </instance_attributes></primitive></resources>"
            )
        };
        assert_eq!(told("<resources><primitive id='f'/></resources>", &with("a")), ["f: passwd=(secret)"]);
        assert_eq!(told(&with("a"), &with("b")), ["f: passwd=(secret) (changed)"]);
    }

    #[test]
    fn a_user_may_have_the_id_of_a_resource() {
        let web = "<resources><primitive id='web'/></resources>";
        assert_eq!(told(web, &format!("{web}<acls><acl_target id='web'/></acls>")), ["acl_target web added"]);
    }
}
