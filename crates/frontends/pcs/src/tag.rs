//! `pcs tag …`: names for several resources at once (rule 5d.7).

use std::collections::BTreeSet;

use change::Configuration;
use xml::NodeId;

use super::given::{check_new_id, not_found, repeated};
use super::strs;
use super::wording::{Told, quoted};
use super::words::{Failure, Options, Result, keyword_groups};

/// `tag create T ID…`.
pub fn create(configuration: &mut Configuration, id: &str, members: &[&str]) -> Result<Told> {
    Told::of(|told| {
        check_new_id(configuration, id, "id", told);
        if members.contains(&id) {
            told.object("Tag cannot contain itself");
        }
        check_existing(configuration, members.iter().copied(), told);
        refuse_repeated("add", members, told);
        told.passed()?;
        let section = configuration.section_or_new("tags");
        let tag = configuration.document.append_element(section, "tag");
        configuration.document.set_attribute(tag, "id", id);
        for (place, member) in members.iter().enumerate() {
            refer(configuration, tag, place, member);
        }
        Ok(())
    })
}

fn refer(configuration: &mut Configuration, tag: NodeId, place: usize, member: &str) {
    let reference = configuration.document.insert_element(tag, place, "obj_ref");
    configuration.document.set_attribute(reference, "id", member);
}

fn refuse_repeated(verb: &str, members: &[&str], told: &mut Told) {
    let twice = repeated(members);
    if !twice.is_empty() {
        told.object(format!("Ids to {verb} must be unique, duplicate ids: {}", quoted(twice)));
    }
}

/// What `tag update` is to do.
struct Update<'w> {
    add: Vec<&'w str>,
    remove: Vec<&'w str>,
    /// Beside which member the new ones go, and whether before it.
    beside: Option<(&'w str, bool)>,
}

impl<'w> Update<'w> {
    fn read(words: &'w [String], options: &'w Options) -> Result<Update<'w>> {
        let (head, groups) = keyword_groups(words, &["add", "remove"])?;
        if !head.is_empty() {
            return Err(Failure::words());
        }
        if groups.is_empty() || groups.values().any(|ids| ids.is_empty()) {
            let hint = "Specify at least one id for 'add' or 'remove' arguments.";
            return Err(Failure::words().with_hint(hint));
        }
        let beside = match (options.value("before"), options.value("after")) {
            (Some(_), Some(_)) => return Err("Cannot specify both --before and --after".into()),
            (before, after) => before.map(|id| (id, true)).or(after.map(|id| (id, false))),
        };
        let ids = |keyword: &str| strs(groups.get(keyword).copied().unwrap_or_default());
        Ok(Update { add: ids("add"), remove: ids("remove"), beside })
    }

    fn check(&self, configuration: &Configuration, id: &str, told: &mut Told) -> Option<NodeId> {
        let tag = find(configuration, id);
        if tag.is_none() {
            told.object(not_found(configuration, id, "tag", &["tag"], "tags"));
        }
        if let (true, Some((beside, _))) = (self.add.is_empty(), self.beside) {
            told.object(format!("Cannot specify adjacent id '{beside}' without ids to add"));
        }
        let both: BTreeSet<_> = self.add.iter().filter(|id| self.remove.contains(id)).collect();
        if !both.is_empty() {
            told.object(format!("Ids cannot be added and removed at the same time: {}", quoted(both)));
        }
        if !self.add.is_empty() {
            refuse_repeated("add", &self.add, told);
            let mut seen = BTreeSet::new();
            check_existing(configuration, self.add.iter().copied().filter(|id| seen.insert(*id)), told);
        }
        let inside = members(configuration, tag?);
        self.check_added(&inside, id, told);
        self.check_removed(&inside, id, told);
        self.check_beside(&inside, id, told);
        tag
    }

    fn check_added(&self, inside: &[String], id: &str, told: &mut Told) {
        let known: BTreeSet<_> =
            self.add.iter().filter(|it| inside.iter().any(|known| known == *it)).collect();
        if self.beside.is_none() && !known.is_empty() {
            let ids = if known.len() == 1 { "id" } else { "ids" };
            told.object(format!("Cannot add reference {ids} already in the tag '{id}': {}", quoted(known)));
        }
    }

    fn check_removed(&self, inside: &[String], id: &str, told: &mut Told) {
        if self.remove.is_empty() {
            return;
        }
        refuse_repeated("remove", &self.remove, told);
        let stays = |it: &&&str| !inside.iter().any(|known| known == **it);
        let missing: BTreeSet<_> = self.remove.iter().filter(stays).collect();
        if !missing.is_empty() {
            let ids = if missing.len() == 1 { "id" } else { "ids" };
            told.object(format!("Tag '{id}' does not contain {ids}: {}", quoted(missing)));
        } else if self.add.is_empty()
            && repeated(&self.remove).is_empty()
            && inside.iter().all(|known| self.remove.contains(&known.as_str()))
        {
            told.object(format!(
                "There would be no references left in the tag '{id}', please remove the whole tag using the 'pcs tag remove {id}' command"
            ));
        }
    }

    fn check_beside(&self, inside: &[String], id: &str, told: &mut Told) {
        let Some((beside, _)) = self.beside else { return };
        if !inside.iter().any(|known| known == beside) {
            told.object(format!(
                "There is no reference id '{beside}' in the tag '{id}', cannot put reference ids next to it in the tag"
            ));
            return;
        }
        if self.add.contains(&beside) {
            told.object(format!("Cannot put id '{beside}' next to itself."));
        }
        if self.remove.contains(&beside) {
            told.object(format!("Cannot remove id '{beside}' next to which ids are being added"));
        }
    }

    fn make(&self, configuration: &mut Configuration, tag: NodeId) {
        for reference in configuration.children(tag) {
            let id = configuration.id(reference);
            if self.remove.contains(&id) || self.add.contains(&id) {
                configuration.document.remove(reference);
            }
        }
        let inside = members(configuration, tag);
        let place = self.beside.and_then(|(beside, before)| {
            Some(inside.iter().position(|id| id == beside)? + usize::from(!before))
        });
        for (index, member) in (place.unwrap_or(inside.len())..).zip(&self.add) {
            refer(configuration, tag, index, member);
        }
    }
}

fn check_existing<'w>(
    configuration: &Configuration,
    members: impl Iterator<Item = &'w str>,
    told: &mut Told,
) {
    for id in members.filter(|id| configuration.resource(id).is_none()) {
        told.object(match configuration.by_id(id) {
            Some(_) => format!("'{id}' is not a bundle/clone/group/resource"),
            None => format!("bundle/clone/group/resource '{id}' does not exist"),
        });
    }
}

/// `tag update T [add ID… [--before X|--after X]] [remove ID…]`.
pub fn update(
    configuration: &mut Configuration,
    id: &str,
    words: &[String],
    options: &Options,
) -> Result<Told> {
    let update = Update::read(words, options)?;
    Told::of(|told| {
        let tag = update.check(configuration, id, told);
        told.passed()?;
        if let Some(tag) = tag {
            update.make(configuration, tag);
        }
        Ok(())
    })
}

fn find(configuration: &Configuration, id: &str) -> Option<NodeId> {
    all(configuration).into_iter().find(|tag| configuration.id(*tag) == id)
}

fn all(configuration: &Configuration) -> Vec<NodeId> {
    configuration.section("tags").map(|section| configuration.children(section)).unwrap_or_default()
}

fn members(configuration: &Configuration, tag: NodeId) -> Vec<String> {
    configuration.children(tag).into_iter().map(|member| configuration.id(member).to_owned()).collect()
}

/// `tag delete T…`.
pub fn delete(configuration: &mut Configuration, ids: &[&str]) -> Result<Told> {
    Told::of(|told| {
        for id in ids {
            let constraints = constraints_with(configuration, id);
            if !constraints.is_empty() {
                let noun = if constraints.len() == 1 { "constraint" } else { "constraints" };
                told.object(format!(
                    "Tag '{id}' cannot be removed because it is referenced in {noun} {}",
                    quoted(constraints)
                ));
            }
        }
        for tag in known(configuration, ids, told)? {
            configuration.document.remove(tag);
        }
        Ok(())
    })
}

/// The constraints that are about a tag, sorted.
fn constraints_with<'c>(configuration: &'c Configuration, tag: &str) -> BTreeSet<&'c str> {
    let section = configuration.section("constraints").map(|section| configuration.children(section));
    let is_about = |constraint: &NodeId| {
        let names = ["rsc", "with-rsc", "first", "then"];
        names.iter().any(|name| configuration.document.attribute(*constraint, name) == Some(tag))
            || (configuration.descendants(*constraint).into_iter())
                .any(|it| configuration.name(it) == "resource_ref" && configuration.id(it) == tag)
    };
    let found = section.unwrap_or_default().into_iter().filter(is_about);
    found.map(|constraint| configuration.id(constraint)).collect()
}

fn known(configuration: &Configuration, ids: &[&str], told: &mut Told) -> Result<Vec<NodeId>> {
    let mut found = Vec::new();
    for id in ids {
        match find(configuration, id) {
            Some(tag) => found.push(tag),
            None => told.object(not_found(configuration, id, "tag", &["tag"], "tags")),
        }
    }
    told.passed()?;
    Ok(found)
}

/// `tag [config]`: each tag with its members.
pub fn list(configuration: &Configuration, names: &[&str]) -> Result<Vec<String>> {
    let tags = if names.is_empty() {
        all(configuration)
    } else {
        known(configuration, names, &mut Told::default())?
    };
    let lines = tags.into_iter().flat_map(|tag| {
        let inside = members(configuration, tag).into_iter().map(|member| format!("  {member}"));
        std::iter::once(configuration.id(tag).to_owned()).chain(inside)
    });
    Ok(lines.collect())
}
