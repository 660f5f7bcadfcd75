//! A host's part in a copy. `service.rs` has made sure that root on a member asks for it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use api::{HostIssue, Impact};
use checks::files::{Service, policy};
use serde::{Deserialize, Serialize};

use super::changes::Plan;
use super::memory::{Memory, Synced};
use super::reload::{self, Reloaded};
use super::tree::Tree;
use super::{File, Job, Local, Order, Report, Step, approvals, failures, own_lines, turn};
use crate::wire::{Answer, Reply};
use crate::{Places, files};

/// The replaced files of so many copies are kept.
const KEPT: usize = 10;

/// Lists the replaced files of one copy. The number is the version of its format.
const UNDO_FILE: &str = "undo-1.json";

/// How to undo a copy.
#[derive(Default, Serialize, Deserialize)]
struct Undo {
    /// `None` for a path that did not exist.
    files: BTreeMap<PathBuf, Option<File>>,
    directories: Vec<PathBuf>,
    /// What the host has remembered of those files.
    #[serde(default)]
    synced: BTreeMap<PathBuf, Synced>,
}

pub(crate) fn perform(places: &Places, job: Job) -> Reply {
    let service = |subject| Local::connect(places)?.service(subject);
    let report = match &job {
        Job::Compare { subject, digests, with_memory } => {
            let service = service(subject)?;
            let mut memory = if *with_memory { Memory::load(places)?.files } else { BTreeMap::new() };
            memory.retain(|path, _| digests.contains_key(path) || service.files.entries.contains_key(path));
            Report { memory, ..compare(&Tree::of(places), &service, digests) }
        }
        Job::Plan(order) => {
            let mut local = Local::connect(places)?;
            let Plan { mut report, .. } = Plan::of(places, &local.service(&order.subject)?, order)?;
            let reasons = report
                .steps
                .values_mut()
                .filter_map(|it| if let Step::Refuse(text) = it { Some(text) } else { None });
            reasons.chain(&mut report.notes).for_each(|text| *text = local.masked(text));
            report
        }
        // release 0.6.0 does not wait for its turn
        Job::Apply { order, .. } if order.knowledge.is_none() && turn::is_sending(places) => {
            return Err(io::Error::other("another sync is running: try again when it has ended").into());
        }
        Job::Apply { id, order } => {
            // a test needs a search of the files as they are then
            apply(places, &service(&order.subject)?, id, order, || test(&service(&order.subject)?))?
        }
        Job::Restore { id } => restore(places, id).map(|()| Report::default())?,
        Job::Reload { subject, tests_first } => {
            let mut local = Local::connect(places)?;
            reload(&local.service_without_files(subject)?, &local.status.node, *tests_first)?
        }
        Job::Approve { subject, paths } => {
            approvals::add(places, subject, paths).map(|()| Report::default())?
        }
        Job::Record { files, synced, whole, kept } => {
            Memory::change(places, |memory| memory.record(synced, whole.as_ref(), kept))?;
            own_lines::store(places, files).map(|()| Report::default())?
        }
        Job::Resolve(done) => failures::clear(places, done).map(|()| Report::default())?,
        Job::IsBusy => Report { is_busy: turn::is_busy(places), ..Report::default() },
    };
    Ok(Answer::Content(serde_json::to_vec(&report).map_err(io::Error::other)?.into()))
}

fn compare(tree: &Tree, service: &Service, digests: &BTreeMap<PathBuf, String>) -> Report {
    // the answer would confirm a guess at any file's content
    let is_of_service = |path: &Path| {
        service.ban(path, true).is_none()
            || policy::ban(path, true).is_none() && service.files.entries.contains_key(path)
    };
    let differing = digests
        .iter()
        .filter(|(path, digest)| !is_of_service(path) || tree.digest(path).as_ref() != Some(digest));
    Report {
        is_banned: !service.is_allowed,
        steps: differing.map(|(path, _)| (path.clone(), Step::Replace)).collect(),
        words: Some(service.own_words.clone()),
        is_cut_short: service.files.is_cut_short,
        ..Report::default()
    }
}

pub(super) fn backups(places: &Places) -> PathBuf {
    places.state().join("replaced")
}

fn backup(places: &Places, id: &str) -> io::Result<PathBuf> {
    match change::service_check::is_plain_name(id) {
        true => Ok(backups(places).join(id)),
        false => Err(io::Error::other("the copy has an invalid id")),
    }
}

pub(super) fn apply(
    places: &Places,
    service: &Service,
    id: &str,
    order: &Order,
    test: impl Fn() -> io::Result<Report>,
) -> io::Result<Report> {
    let _lock = files::lock(&backups(places))?;
    let (tree, directory) = (Tree::of(places), backup(places, id)?);
    let Plan { report: Report { steps, .. }, changes } = Plan::of(places, service, order)?;
    if let Some((path, Step::Refuse(reason))) = steps.iter().find(|it| matches!(it.1, Step::Refuse(_))) {
        // this error is logged, and the further lines quote the file
        let reason = reason.lines().next().unwrap_or_default().trim_end_matches(':');
        return Err(io::Error::other(format!("{} {reason}", path.display())));
    }
    if changes.is_empty() {
        return Ok(Report { steps, ..Report::default() });
    }
    let was_broken = order.only_certificates && test()?.failure.is_some();
    let mut undo = Undo { synced: Memory::load(places)?.files, ..Undo::default() };
    undo.synced.retain(|path, _| changes.contains_key(path));
    for path in changes.keys() {
        undo.files.insert(path.clone(), tree.read(path)?);
    }
    keep(&directory, &undo)?;
    // a link follows its target, and a deletion comes last
    let mut ordered = Vec::from_iter(&changes);
    ordered.sort_by_key(|it| it.1.as_ref().map_or(2, |it| u8::from(it.is_link)));
    let written = ordered.into_iter().try_for_each(|(path, file)| match file {
        Some(file) => tree.write(path, file, &order.directories, &mut undo.directories),
        None => tree.remove(path, false),
    });
    let tested = written
        .and_then(|()| {
            if undo.directories.is_empty() { Ok(()) } else { files::save(&directory.join(UNDO_FILE), &undo) }
        })
        .and_then(|()| read_units(&undo))
        .and_then(|()| test())
        .and_then(|mut report| {
            let excused = report.failure.take_if(|_| was_broken);
            report.notes.extend(excused.map(|it| format!("warning: also with the old certificates, {it}")));
            if report.failure.is_none() {
                remember(places, &changes)?;
            }
            Ok(report)
        });
    let mut report = Report {
        steps,
        ..tested.unwrap_or_else(|it| Report { failure: Some(it.to_string()), ..Report::default() })
    };
    if report.failure.is_some() {
        // the sender asks for it again, and then reports an error
        let _ = put_back(&tree, &undo);
    } else if undo.files.values().any(Option::is_some) {
        report.notes.push(format!("the replaced files are in {}", directory.join("files").display()));
    }
    prune(places);
    Ok(report)
}

/// These files are no edits of this host, also if the sender is killed before its record, or has release 0.6.0.
fn remember(places: &Places, changes: &BTreeMap<PathBuf, Option<File>>) -> io::Result<()> {
    Memory::change(places, |memory| {
        for (path, file) in changes {
            memory.files.entry(path.clone()).or_default().digest = file.as_ref().map(File::digest);
        }
    })
}

fn keep(directory: &Path, undo: &Undo) -> io::Result<()> {
    files::save(&directory.join(UNDO_FILE), undo)?;
    for (path, file) in
        undo.files.iter().filter_map(|it| Some((it.0, it.1.as_ref().filter(|it| !it.is_link)?)))
    {
        let copy = directory.join("files").join(path.strip_prefix("/").unwrap_or(path));
        // these are for people, and the undo file is already on the disk
        fs::create_dir_all(copy.parent().unwrap_or(directory))?;
        platform::atomic_file::replace(&copy, file.bytes(), files::PRIVATE, |_| Ok(()))?;
    }
    Ok(())
}

/// Ids begin with the time.
fn prune(places: &Places) {
    let mut all = Vec::from_iter(
        fs::read_dir(backups(places))
            .into_iter()
            .flatten()
            .flatten()
            .map(|it| it.path())
            .filter(|it| it.is_dir()),
    );
    all.sort();
    // one that stays costs only space
    all.iter().rev().skip(KEPT).for_each(|it| _ = fs::remove_dir_all(it));
}

fn read_units(undo: &Undo) -> io::Result<()> {
    if undo.files.keys().any(|it| it.starts_with("/etc/systemd")) {
        platform::unit_guard::reload()
    } else {
        Ok(())
    }
}

/// Goes on after an error, and returns the first.
fn put_back(tree: &Tree, undo: &Undo) -> io::Result<()> {
    let results = Vec::from_iter(undo.files.iter().map(|(path, old)| match old {
        Some(old) if tree.read(path).is_ok_and(|it| it.as_ref() == Some(old)) => Ok(()),
        Some(old) => tree.write(path, old, &BTreeMap::new(), &mut Vec::new()),
        None => tree.remove(path, false),
    }));
    // something else may have put a file there
    undo.directories.iter().rev().for_each(|it| _ = tree.remove(it, true));
    results.into_iter().chain([read_units(undo)]).collect()
}

pub(super) fn restore(places: &Places, id: &str) -> io::Result<()> {
    let _lock = files::lock(&backups(places))?;
    let Some(undo) = files::load::<Undo>(&backup(places, id)?.join(UNDO_FILE))? else { return Ok(()) };
    put_back(&Tree::of(places), &undo)?;
    Memory::change(places, |memory| {
        memory.files.retain(|path, _| !undo.files.contains_key(path));
        memory.files.extend(undo.synced.clone());
    })
}

pub(super) fn test(service: &Service) -> io::Result<Report> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (failures, notes): (Vec<HostIssue>, _) =
        runtime.block_on(service.test()).into_iter().partition(|it| it.impact != Impact::Elsewhere);
    let texts = |all: Vec<HostIssue>| Vec::from_iter(all.into_iter().map(|it| it.text));
    Ok(Report {
        failure: (!failures.is_empty()).then(|| texts(failures).join("; ")),
        notes: texts(notes),
        ..Report::default()
    })
}

/// With `tests_first`, a service is not reloaded with a configuration that somebody has left broken.
fn reload(service: &Service, node: &str, tests_first: bool) -> io::Result<Report> {
    let failure = if tests_first && service.active_on.contains(node) { test(service)?.failure } else { None };
    match failure {
        Some(failure) => {
            Ok(Report { notes: vec![failure], reloaded: Some(Reloaded::Withheld), ..Report::default() })
        }
        None => reload::run(service, node),
    }
}
