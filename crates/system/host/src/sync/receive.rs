//! A host's part in a copy. `service.rs` has made sure that root on a member asks for it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use api::{HostIssue, Impact};
use checks::files::{Service, policy};
use platform::unit::Unit;
use serde::{Deserialize, Serialize};

use super::changes::Plan;
use super::tree::Tree;
use super::{File, Job, Local, Order, Report, Step, approvals, own_lines};
use crate::wire::{Answer, Reply};
use crate::{Places, files, program};

/// The replaced files of so many copies are kept.
const KEPT: usize = 10;

/// Lists the replaced files of one copy. The number is the version of its format.
const UNDO_FILE: &str = "undo-1.json";

/// A service that rejects its new files may end just after its reload has succeeded.
const SETTLING: Duration = Duration::from_secs(2);

/// How to undo a copy.
#[derive(Default, Serialize, Deserialize)]
struct Undo {
    /// `None` for a path that did not exist.
    files: BTreeMap<PathBuf, Option<File>>,
    directories: Vec<PathBuf>,
}

pub(crate) fn perform(places: &Places, job: Job) -> Reply {
    let service = |subject| Local::connect(places)?.service(subject);
    let report = match &job {
        Job::Compare { subject, digests } => compare(&Tree::of(places), &service(subject)?, digests),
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
        Job::Apply { id, order } => {
            let service = service(&order.subject)?;
            apply(places, &service, id, order, || test(&service))?
        }
        Job::Restore { id } => restore(places, id).map(|()| Report::default())?,
        Job::Reload { subject } => reload(&service(subject)?)?,
        Job::Approve { subject, paths } => {
            approvals::add(places, subject, paths).map(|()| Report::default())?
        }
        Job::Record { files } => own_lines::store(places, files).map(|()| Report::default())?,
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

fn backups(places: &Places) -> PathBuf {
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
    test: impl FnOnce() -> io::Result<Report>,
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
    let mut undo = Undo::default();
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
        .and_then(|()| files::save(&directory.join(UNDO_FILE), &undo))
        .and_then(|()| read_units(&undo))
        .and_then(|()| test());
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

fn keep(directory: &Path, undo: &Undo) -> io::Result<()> {
    files::save(&directory.join(UNDO_FILE), undo)?;
    for (path, file) in
        undo.files.iter().filter_map(|it| Some((it.0, it.1.as_ref().filter(|it| !it.is_link)?)))
    {
        let copy = directory.join("files").join(path.strip_prefix("/").unwrap_or(path));
        files::replace(&copy, file.bytes(), files::PRIVATE, None)?;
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
    files::load(&backup(places, id)?.join(UNDO_FILE))?
        .map_or(Ok(()), |undo| put_back(&Tree::of(places), &undo))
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

fn reload(service: &Service) -> io::Result<Report> {
    let mut report = Report::default();
    for (id, call) in &service.resources {
        let restart = format!("{id} has its old configuration until 'systole resource restart {id}'");
        let Some(name) = call.unit.as_ref() else {
            report.notes.extend(
                (!call.probe).then(|| format!("{restart}, because only a systemd unit can be reloaded")),
            );
            continue;
        };
        let before = Unit::inspect(name)?;
        if !name.ends_with(".service") || before.get("ActiveState") != "active" {
            continue;
        }
        if before.get("NeedDaemonReload") == "yes" {
            platform::unit_guard::reload()?;
        }
        if before.get("CanReload") != "yes" {
            report.notes.push(format!("{restart}, because its unit cannot reload"));
            continue;
        }
        let has_reloaded = program::output(&["systemctl", "reload", "--", name]).is_ok();
        std::thread::sleep(SETTLING);
        let after = Unit::inspect(name)?;
        if !has_reloaded || !after.is_active() || after.get("InvocationID") != before.get("InvocationID") {
            let what = if has_reloaded { "has ended after its reload" } else { "has failed to reload" };
            report.failure = Some(format!("{id} {what}: 'journalctl -u {name}' there shows why"));
            break;
        }
        report.notes.push(format!("{id} was reloaded"));
    }
    Ok(report)
}
