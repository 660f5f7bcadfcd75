//! Changes of node attributes and of the configuration, and cleanups.

use std::collections::{BTreeMap, BTreeSet};

use cib::difference::Difference;
use view::incidents::record::What;
use view::incidents::{Context, configured};

use super::entry::{ECHO, Entry, Placed, near};
use super::sides::AT_ONCE;
use crate::past::inputs::{Digest, Snapshot};
use crate::past::messages::Message;
use crate::past::pattern::Program;

/// Admin epoch and epoch.
type Version = (u32, u32);

/// The first line with a version.
struct Commit<'e> {
    position: usize,
    program: &'e str,
    origin: &'e str,
}

pub(super) fn facts(entries: &[Entry], digest: &Digest, context: &Context) -> Vec<Placed> {
    let mut commits = BTreeMap::new();
    for (position, entry) in entries.iter().enumerate() {
        if let Message::Committed { version, program, origin } = &entry.message {
            commits.entry(*version).or_insert(Commit {
                position,
                program,
                origin: if origin == "local" { &entry.host } else { origin },
            });
        }
    }
    // from the most detailed source to the least
    let mut all = of_inputs(entries, digest, &mut commits, context);
    let mut known = BTreeSet::from_iter(all.iter().map(|it| entries[it.0].time_ms));
    let is_known = |known: &BTreeSet<u64>, position: usize| {
        let now = entries[position].time_ms;
        known.range(now.saturating_sub(AT_ONCE)..=now + AT_ONCE).next().is_some()
    };
    let edits = Vec::from_iter(of_edits(entries, context).filter(|it| !is_known(&known, it.0)));
    known.extend(edits.iter().map(|it| entries[it.0].time_ms));
    all.extend(edits);
    let bare = commits.into_values().filter(|it| is_tool(it.program) && !is_known(&known, it.position));
    all.extend(bare.map(|it| (it.position, unspecified(author("", it.program, it.origin)))));
    all.extend(of_status(entries, context));
    all.into_iter().map(|(position, what)| (position, entries[position].fact(what))).collect()
}

/// Agents write time stamps with `crm_attribute`, so its changes count only if their content is known.
fn is_tool(program: &str) -> bool {
    Program::of(program).is_none()
        && ["cibadmin", "crm", "pcs", "systole"].iter().any(|it| program.starts_with(it))
        && program != "crm_attribute"
}

fn author(user: &str, program: &str, origin: &str) -> String {
    let known = [("by", user), ("with", program), ("on", origin)].into_iter().filter(|it| !it.1.is_empty());
    Vec::from_iter(known.map(|(word, name)| format!("{word} {name}"))).join(" ")
}

fn unspecified(by: String) -> What {
    What::Configured { differences: Vec::new(), subjects: Vec::new(), by }
}

/// The differences between successive inputs, at the time of their first commit. Takes out the commits that they explain.
fn of_inputs(
    entries: &[Entry],
    digest: &Digest,
    commits: &mut BTreeMap<Version, Commit<'_>>,
    context: &Context,
) -> Vec<(usize, What)> {
    let version = |it: &Snapshot| (it.rank.1.admin_epoch, it.rank.1.epoch);
    let (mut all, mut previous) = (Vec::new(), None);
    for (position, entry) in entries.iter().enumerate() {
        let Message::Snapshot { position: index, is_next } = entry.message else { continue };
        let now = &digest.snapshots[index];
        let [user, program, origin] = &now.author;
        let Some(before) =
            previous.replace(now).filter(|it| is_next && (it.dc == now.dc || commits.is_empty()))
        else {
            let is_trigger = now.rank.1.num_updates == 0
                && now.input.is_some()
                && is_tool(program)
                && !commits.contains_key(&version(now));
            all.extend(is_trigger.then(|| (position, unspecified(author(user, program, origin)))));
            continue;
        };
        let Some(differences) = differences(before, now, digest) else { continue };
        let between = Vec::from_iter(
            commits.range(..=version(now)).rev().map(|it| *it.0).take_while(|it| *it > version(before)),
        );
        let own = Vec::from_iter(between.iter().rev().filter_map(|it| commits.remove(it)));
        let commit = own.iter().find(|it| is_tool(it.program)).or(own.first());
        let by = match commit {
            Some(it) if it.program != program || it.origin != origin => author("", it.program, it.origin),
            _ => author(user, program, origin),
        };
        all.extend(
            configured(&differences, by, context)
                .into_iter()
                .map(|what| (commit.map_or(position, |it| it.position), what)),
        );
    }
    all
}

fn differences(before: &Snapshot, after: &Snapshot, digest: &Digest) -> Option<Vec<Difference>> {
    if before.configuration == after.configuration {
        return None;
    }
    digest.differences.get(&(before.configuration, after.configuration)).cloned().or_else(|| {
        let (old, new) = (before.input.as_ref()?.read().ok()?, after.input.as_ref()?.read().ok()?);
        Some(cib::difference::differences(&old, &new))
    })
}

/// The entries that do not repeat a recent one of the same message.
fn first_reports(
    entries: &[Entry],
    is_wanted: fn(&Message) -> bool,
) -> impl Iterator<Item = (usize, &Entry)> {
    entries.iter().enumerate().filter(move |it| is_wanted(&it.1.message)).filter(|(position, entry)| {
        let first = near(entries, *position, ECHO, 0).iter().find(|it| it.message == entry.message);
        first.is_none_or(|it| std::ptr::eq(it, *entry))
    })
}

fn of_edits(entries: &[Entry], context: &Context) -> impl Iterator<Item = (usize, What)> {
    first_reports(entries, |it| matches!(it, Message::Edited(_))).flat_map(move |(position, entry)| {
        let Message::Edited(difference) = &entry.message else { return Vec::new() };
        let by = near(&entries[position..], 0, 0, AT_ONCE / 4).iter().find_map(|it| match &it.message {
            Message::Committed { program, origin, .. } if it.host == entry.host && origin != "local" => {
                Some(author("", program, origin))
            }
            _ => None,
        });
        let mut all = configured(std::slice::from_ref(difference), by.unwrap_or_default(), context);
        // a line has only an id, which need not be the name of a node or a resource
        for what in &mut all {
            if let What::Configured { subjects, .. } = what {
                subjects.clear();
            }
        }
        all.into_iter().map(|it| (position, it)).collect()
    })
}

fn of_status(entries: &[Entry], context: &Context) -> Vec<(usize, What)> {
    let mut values = BTreeMap::new();
    let reports = first_reports(entries, |it| matches!(it, Message::Attribute { .. } | Message::Fact(_)));
    Vec::from_iter(reports.filter_map(|(position, entry)| match &entry.message {
        Message::Attribute { name, before, value, .. }
            if name != "shutdown" && !name.starts_with("last-failure-") =>
        {
            let known = values.insert((entry.node(), name), value);
            let before = before.as_ref().or(known).map_or("", |it| it);
            let is_new = before != value && (entry.is_logged || known != Some(value));
            let [before, value] = [before, value].map(|it| context.mask.value(name, it).into_owned());
            is_new.then(|| {
                (position, What::Attribute { node: entry.node().into(), name: name.clone(), before, value })
            })
        }
        Message::Fact(what) => Some((position, (**what).clone())),
        _ => None,
    }))
}
