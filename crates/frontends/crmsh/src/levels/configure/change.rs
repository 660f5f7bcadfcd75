//! Removing, renaming and regrouping objects, and single values.

use change::groups::Beside;
use change::{Change, Configuration, Finding, Note, Review};
use commands::Session;
use xml::{Document, NodeId};

use super::with_work;
use crate::checks::severity;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Work;
use language::Listed;

/// Whether removing the resource would leave it running: it is active in the cluster, which takes care of it.
pub fn is_running(document: &Document, id: &str) -> bool {
    if !Session::open(None).is_ok_and(|session| session.is_live()) {
        return false;
    }
    let Ok(outlook) = commands::outlook::Outlook::current(document) else { return false };
    let is_managed = commands::outlook::Outlook::effective(document, id, true, "is-managed");
    !outlook.active_on(id).is_empty() && is_managed.as_deref() != Some("false")
}

pub fn delete(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let is_flag = |word: &&str| matches!(*word, "-f" | "--force");
    let force = words.iter().any(is_flag) || shell.settings.force();
    let ids: Vec<&str> = words.into_iter().filter(|word| !is_flag(word)).collect();
    if force {
        stop(shell, &ids)?;
    }
    with_work(shell, |work, shell| {
        let objects = language::objects(&work.edited);
        let missing: Vec<&&str> =
            ids.iter().filter(|id| !objects.iter().any(|one| one.is_named(id))).collect();
        if !force && !missing.is_empty() {
            missing.iter().for_each(|id| shell.say.error(format!("object {id} does not exist")));
            return Err(Trouble::told());
        }
        if let Some(id) = ids.iter().find(|id| !force && is_running(&work.edited, id)) {
            shell.say.error(format!("resource {id} is running, can't delete it"));
            return Err(Trouble::told());
        }
        // a node's name may also be the id of a resource, which is meant then
        let is_meant = |object: &Listed, word: &str| {
            let is_taken = || objects.iter().any(|other| other.name.is_none() && other.id == word);
            object.is_named(word) && (object.name.is_none() || !is_taken())
        };
        let chosen: Vec<&Listed> =
            objects.iter().filter(|it| ids.iter().any(|id| is_meant(it, id))).collect();
        work.delete(&chosen, shell)
    })
}

/// Stops what runs, and waits for it.
fn stop(shell: &mut Shell, ids: &[&str]) -> Done {
    let running = with_work(shell, |work, _| {
        Ok(ids
            .iter()
            .filter(|id| is_running(&work.edited, id))
            .map(|id| (*id).to_owned())
            .collect::<Vec<_>>())
    })?;
    if running.is_empty() {
        return Ok(());
    }
    with_work(shell, |work, shell| {
        for id in &running {
            crate::meta::set(&mut work.edited, shell, id, "target-role", "Stopped")?;
        }
        work.commit(shell)?;
        shell.say.info(format!("Stopping {}", running.join(", ")));
        crate::own::run("crm_resource", &["--wait"]);
        *work = Work::open()?;
        Ok(())
    })
}

pub fn rename(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (old, new) = (words[0], words[1]);
    with_work(shell, |work, shell| {
        if is_running(&work.edited, old) {
            return Err(Trouble::new(format!("cannot rename a running resource ({old})")));
        }
        let notes = language::rename(&mut work.edited, old, new).map_err(Trouble::general)?;
        notes.iter().for_each(|note| shell.say.info(&note.0));
        Ok(())
    })
}

pub fn modgroup(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    with_work(shell, |work, _| {
        let (group, member) = (words[0], words[2]);
        let (id, members) = (group.to_owned(), vec![member.to_owned()]);
        let change = match words[1..] {
            ["remove", _] => Change::Ungroup { id, members },
            ["add", _] => Change::Group { id, members, beside: None },
            ["add", _, side @ ("before" | "after"), other] => {
                let beside = Some(Beside { member: other.to_owned(), before: side == "before" });
                Change::Group { id, members, beside }
            }
            _ => {
                return Err(Trouble::new("GROUP add RSC [before|after RSC] or GROUP remove RSC is expected"));
            }
        };
        let mut copy = Configuration::new(work.edited.clone());
        match copy.resource(group).map(|it| copy.name(it)) {
            Some("group") => {
                change::apply_with(&mut copy, &change, &mut Review::with_policy(severity, false))
                    .map_err(|refusal| regroup_error(group, member, &refusal.0[0]))
            }
            Some(_) => Err(format!("element {group} is not a group")),
            None => Err(format!("group {group} does not exist")),
        }
        .map_err(Trouble::new)?;
        work.edited = copy.document;
        Ok(())
    })
}

fn regroup_error(group: &str, member: &str, note: &Note) -> String {
    let held =
        |kind, id| format!("Cannot create group:{group}: Child primitive:{member} already in {kind}:{id}");
    match note {
        Note::HasParent { parent, kind, .. } => held(*kind, parent),
        Note::AlreadyMembers { group, .. }
        | Note::Finding { finding: Finding::InOtherGroup { group }, .. } => held("group", group),
        Note::Finding { finding: Finding::GroupDissolved, .. } => {
            format!("{member} is the only member of {group}: delete the group")
        }
        Note::NotMember { id, .. } => format!("{id} is not member of {group}"),
        Note::NoSuchId { id } if id != member => format!("{id} is not member of {group}"),
        Note::NoSuchId { .. } | Note::NotGroupable { .. } | Note::WrongKind { .. } => {
            format!("{group} refers to missing object {member}")
        }
        _ => note.to_string(),
    }
}

/// `ID.NAME`, `ID.OPERATION.NAME` or `ID.OPERATION.INTERVAL.NAME`.
pub fn set(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (path, value) = (words[0], words[1]);
    let parts: Vec<&str> = path.split('.').collect();
    if !(2..=4).contains(&parts.len()) {
        let form = "id.[op_type.][interval.]name";
        return Err(Trouble::new(format!("Invalid path: \"{path}\"; Valid path: \"{form}\"")));
    }
    with_work(shell, |work, _| {
        let objects = language::objects(&work.edited);
        let object = objects.iter().find(|object| object.is_named(parts[0]));
        let object = object.ok_or_else(|| Trouble::new(format!("Object {} not found", parts[0])))?;
        let (element, name) = match parts[1..] {
            [name] => (pair(&work.edited, object, name, path)?, "value"),
            [operation, name] => (one_operation(&work.edited, object, operation, None)?, name),
            [operation, interval, name] => {
                (one_operation(&work.edited, object, operation, Some(interval))?, name)
            }
            _ => return Ok(()),
        };
        work.edited.set_attribute(element, name, value);
        Ok(())
    })
}

fn pair(document: &Document, object: &Listed, name: &str, path: &str) -> Result<NodeId, Trouble> {
    let elements = document.descendants(object.element);
    let pairs = elements.filter(|one| document.name(*one) == "nvpair");
    let named: Vec<NodeId> = pairs.filter(|pair| document.attribute(*pair, "name") == Some(name)).collect();
    match named[..] {
        [] => Err(Trouble::new(format!("Attribute not found: {path}"))),
        [pair] => Ok(pair),
        _ => Err(Trouble::new(format!("Expected 1 attribute named {name}, found {}", named.len()))),
    }
}

fn one_operation(
    document: &Document,
    object: &Listed,
    name: &str,
    interval: Option<&str>,
) -> Result<NodeId, Trouble> {
    let of_name =
        |one: &NodeId| document.name(*one) == "op" && document.attribute(*one, "name") == Some(name);
    let elements = document.descendants(object.element).filter(of_name);
    let same =
        |one: &NodeId| interval.is_none_or(|wanted| document.attribute(*one, "interval") == Some(wanted));
    let found: Vec<NodeId> = elements.filter(same).collect();
    let told = interval.map(|interval| format!(" interval \"{interval}\"")).unwrap_or_default();
    match found[..] {
        [] => Err(Trouble::new(format!("Operation \"{name}\"{told} not found for resource {}", object.id))),
        [operation] => Ok(operation),
        _ => Err(Trouble::new(format!("Should specify interval of {name}"))),
    }
}

pub fn erase(shell: &mut Shell, given: &Given<'_>) -> Done {
    let nodes = match given.word(0) {
        None => false,
        Some("nodes") => true,
        Some(other) => return Err(Trouble::new(format!("Expected 'nodes' (found '{other}')"))),
    };
    with_work(shell, |work, shell| {
        let objects = language::objects(&work.edited);
        let running: Vec<&str> = objects
            .iter()
            .filter(|object| !nodes && object.kind == "primitive" && is_running(&work.edited, &object.id))
            .map(|object| object.id.as_str())
            .collect();
        if !running.is_empty() {
            running
                .iter()
                .for_each(|id| shell.say.warning(format!("resource {id} is running, can't delete it")));
            return Err(Trouble::new("CIB erase aborted (nothing was deleted)"));
        }
        if nodes {
            language::erase_nodes(&mut work.edited)
        } else {
            language::erase(&mut work.edited)
        }
        Ok(())
    })
}
