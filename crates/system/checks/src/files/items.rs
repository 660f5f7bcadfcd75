//! From the found files to the items of a host's report. `view::health::files` compares them.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use api::ComparedItem;
use platform::users::Users;
use view::health::files::{
    BULK, CERTIFICATE, CONFIG, DATA, DIRECTORY, FILE, GENERATED, OWNER, READABLE, ROOT_ONLY, SEARCH, TREE,
};

use super::{Files, Role, Seeds, bulk, search};
use crate::config::{self, MAX_BYTES, STABLE_DIGESTS, digest};
use crate::host::{Host, Place};
use crate::needs::Need;
use crate::table::Kind;

/// What a search has found for one resource.
#[derive(Clone, Debug, Default)]
pub(crate) struct Report {
    /// With the SHA-256 digests of the content.
    pub items: Vec<(ComparedItem, Vec<Vec<u8>>)>,
    /// Of what the service reads at its start, without comments and layout.
    pub digest: String,
    /// The last change of that, in epoch milliseconds.
    pub changed_ms: i64,
    /// The same digest without certificates and keys.
    pub settings: String,
    /// Of the directories and their owners.
    pub directories: String,
    pub untested: BTreeSet<String>,
    /// What the content of the files shows.
    pub issues: BTreeSet<api::HostIssue>,
    /// Why none of its files are compared, and what to do.
    pub gap: Option<(String, &'static str)>,
    pub has_timed_out: bool,
    pub has_config: bool,
}

/// Whether `systole disk` has renamed this directory, as in `images.saved-20270105-103026`. No service uses it any more.
fn is_saved(path: &str) -> bool {
    let time = path.rsplit_once(".saved-").map(|(_, time)| time.trim_end_matches('+'));
    time.is_some_and(|it| it.len() == 15 && it.chars().all(|it| it.is_ascii_digit() || it == '-'))
}

pub(crate) fn report(host: &Host, seeds: &Seeds) -> Report {
    let unit = search::unit_of(seeds);
    if unit.is_none() && seeds.added.is_empty() {
        return Report::default();
    }
    let files = search::run(host, seeds, unit.as_ref());
    let user = unit.as_ref().map(|it| it.get("User")).filter(|it| !it.is_empty());
    let mut report = of_files(host, &files, user, &seeds.data);
    report.issues.clone_from(&files.issues);
    let name = seeds.unit.as_deref().unwrap_or_default().trim_end_matches(".service");
    let in_use = files.local_data.iter().map(|it| it.to_string_lossy()).filter(|it| !is_saved(it));
    let local_data = in_use.map(|it| view::health::hosts::local_data(name, &it));
    report.issues.extend(local_data.filter(|_| unit.is_some()));
    let own_root = unit.as_ref().and_then(search::own_root).and_then(|it| report.untested.take(&it));
    report.gap =
        own_root.map(|text| (text, "keep that directory equal on all hosts, and accept this finding"));
    report
}

fn item(kind: &str, path: &Path, missing: bool) -> ComparedItem {
    ComparedItem { kind: kind.to_owned(), subject: path.display().to_string(), missing, versions: Vec::new() }
}

pub(super) fn of_files(host: &Host, files: &Files, user: Option<&str>, data: &BTreeSet<PathBuf>) -> Report {
    let mut report = Report { untested: files.untested.clone(), ..Report::default() };
    let (users, mut contents) = (Users::now(), Vec::new());
    let mut settings: Vec<u8> = Vec::new();
    let owner = |data: &std::fs::Metadata| {
        users.name(data.uid()).map_or_else(|| data.uid().to_string(), str::to_owned)
    };
    let changed = |data: &std::fs::Metadata| data.ctime() * 1000 + data.ctime_nsec() / 1_000_000;
    report.items.push((item(SEARCH, Path::new(""), files.is_cut_short), vec![digest(ROOT_ONLY.as_bytes())]));
    let large = bulk::directories(files.entries.keys());
    for tree in files.trees.iter().filter(|it| !it.starts_with("/etc/systemd")) {
        let found = tree.metadata().ok();
        report.changed_ms = report.changed_ms.max(found.as_ref().map_or(0, changed));
        report.items.push((item(TREE, tree, found.is_none()), Vec::new()));
    }
    for (path, entry) in &files.entries {
        let found = match host.find(path) {
            Place::Here(real, data) => Some((real, data)),
            _ => None,
        };
        let content = || found.as_ref().and_then(|it| config::read(&it.0, MAX_BYTES).ok());
        let (kind, mut digests) = match (entry.role, &found) {
            (Role::Config, Some((real, _))) if bulk::above(path, &large).is_some() => {
                (CONFIG, Vec::from_iter(content().map(|it| host.filter.quick_digest(real, &it))))
            }
            (Role::Config, Some(_)) => {
                (CONFIG, host.filter.digests(&Vec::from_iter(content().map(|it| (path.clone(), it))), &[]))
            }
            // a file of variables that is absent equals one that has only comments
            (Role::Config, None)
                if path.starts_with("/etc/default") || path.starts_with("/etc/sysconfig") =>
            {
                (CONFIG, host.filter.digests(&[], &[]))
            }
            (Role::Config, None) => (CONFIG, Vec::new()),
            (Role::Certificate, _) => (CERTIFICATE, Vec::from_iter(content().map(|it| digest(&it)))),
            (Role::Link, _) => {
                (CONFIG, Vec::from_iter(path.read_link().map(|it| digest(it.as_os_str().as_encoded_bytes()))))
            }
            (Role::Compiled, _) => (GENERATED, Vec::new()),
            (Role::Other, _) => (FILE, Vec::new()),
            (Role::Directory, found) => {
                (DIRECTORY, Vec::from_iter(found.iter().map(|it| digest(owner(&it.1).as_bytes()))))
            }
        };
        let stable = digests.iter().take(STABLE_DIGESTS).next_back().cloned();
        if digests.len() >= STABLE_DIGESTS {
            digests.remove(1);
        }
        if entry.role.is_copied()
            && let Some((real, data)) = &found
        {
            let start = contents.len();
            // the service does not read the script of its check
            if !path.starts_with(change::service_check::SCRIPTS) {
                contents.extend(path.as_os_str().as_encoded_bytes().iter().chain(stable.iter().flatten()));
                report.changed_ms = report.changed_ms.max(changed(data));
                report.has_config |= !files.of_unit.contains(path);
            }
            if entry.role != Role::Certificate {
                settings.extend_from_slice(&contents[start..]);
            }
            let need = Need { user: user.map(str::to_owned), ..Need::new(Kind::Readable, "", true) };
            if user.is_some() && crate::access::item(&need, real).is_some_and(|it| it.missing) {
                report.items.push((item(READABLE, path, true), Vec::new()));
            }
        }
        // the others depend on whether the service runs
        if entry.role == Role::Directory && !data.contains(path) && !files.data.contains(path) {
            report.directories += &format!("{path:?}{digests:?}");
        }
        // its link stands for it
        if files.of_unit.contains(path)
            || !entry.links.is_empty() && entry.links.iter().all(|it| it.is_file() || !it.exists())
        {
            report.items.push((item("", path, found.is_none()), Vec::new()));
            continue;
        }
        if let Some((_, data)) =
            found.as_ref().filter(|it| entry.role == Role::Certificate && it.1.mode() & 0o004 == 0)
        {
            let group =
                users.groups(None, &[data.gid()]).into_iter().next().filter(|_| data.mode() & 0o040 != 0);
            report.items.push((
                item(OWNER, path, false),
                vec![digest(format!("{} {group:?}", owner(data)).as_bytes())],
            ));
        }
        if found.as_ref().is_some_and(|(_, data)| entry.role == Role::Config && is_root_only(data)) {
            report.items.push((item(ROOT_ONLY, path, false), Vec::new()));
        }
        report.items.push((item(kind, path, found.is_none()), digests));
    }
    sum_up(&mut report.items, &large);
    report.items.extend(files.data.iter().map(|it| (item(DATA, it, false), Vec::new())));
    report.digest = hex::encode(digest(&contents));
    report.settings = hex::encode(digest(&settings));
    report
}

fn is_root_only(file: &std::fs::Metadata) -> bool {
    file.uid() == 0 && file.mode() & 0o004 == 0 && (file.gid() == 0 || file.mode() & 0o040 == 0)
}

/// Replaces the items below each of the `large` directories with one item.
fn sum_up(items: &mut Vec<(ComparedItem, Vec<Vec<u8>>)>, large: &BTreeSet<&Path>) {
    let mut sums: BTreeMap<&Path, Vec<u8>> = BTreeMap::new();
    items.retain(|(item, digests)| {
        let directory = bulk::above(Path::new(&item.subject), large);
        let Some(directory) = directory.filter(|_| ![READABLE, DIRECTORY].contains(&&*item.kind)) else {
            return true;
        };
        let sum = sums.entry(directory).or_default();
        // an empty directory makes no difference
        if item.kind != TREE {
            sum.extend(format!("{}\0{}\0{}\0", item.kind, item.subject, item.missing).bytes());
            sum.extend(digests.concat());
        }
        false
    });
    items.extend(sums.into_iter().map(|(directory, sum)| (item(BULK, directory, false), vec![digest(&sum)])));
}
