//! The search itself. All calls block.

use std::collections::{BTreeSet, VecDeque};
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use platform::unit::{self, Unit};
use platform::users::Users;

use super::policy::{self, ending, name};
use super::{Entry, Files, Role, Seeds, document_root, identity, listen, names, packages};
use crate::config::{self, MAX_BYTES};
use crate::host::{Host, Place};

/// Limits for one resource: its entries, the entries of directories that are read, and the bytes that are read.
const MAX_ENTRIES: usize = 20_000;
const MAX_LISTED: usize = 100_000;
const MAX_READ: usize = 128 << 20;

/// The entries of a document root that are looked at.
const MAX_IN_ROOT: usize = 2000;

const TABLE_ENDINGS: [&str; 5] = ["cdb", "db", "lmdb", "sqlite", "sqlite3"];

/// Why a path is looked at.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Origin {
    /// It is in a directory of the service, or a user has added it.
    Own,
    Named,
    /// This link leads to it.
    Target(PathBuf),
}

struct Search<'a> {
    host: &'a Host,
    seeds: &'a Seeds,
    mounts: String,
    /// What its start creates.
    prepared: Vec<PathBuf>,
    open: VecDeque<(PathBuf, Origin)>,
    /// The paths that the unit itself names.
    mentioned: BTreeSet<PathBuf>,
    /// The document roots that were followed.
    roots: BTreeSet<PathBuf>,
    listed: usize,
    read: usize,
    files: Files,
}

/// `unit` is that of the seeds, if it is loaded.
pub(super) fn run(host: &Host, seeds: &Seeds, unit: Option<&Unit>) -> Files {
    let mut search = Search {
        host,
        seeds,
        mounts: fs::read_to_string("/proc/self/mounts").unwrap_or_default(),
        prepared: Vec::new(),
        open: seeds.added.iter().map(|it| (it.into(), Origin::Own)).collect(),
        mentioned: BTreeSet::new(),
        roots: BTreeSet::new(),
        listed: 0,
        read: 0,
        files: Files { data_elsewhere: seeds.data.clone(), ..Files::default() },
    };
    if let Some(unit) = unit {
        search.begin_with(unit);
        search.files.of_unit = unit.files().into_iter().collect();
        unit.job().and_then(|it| Unit::inspect(&it).ok()).iter().for_each(|job| search.begin_with(job));
    }
    while let Some((path, origin)) = search.open.pop_front() {
        if search.files.entries.len() >= MAX_ENTRIES || search.read > MAX_READ {
            search.files.is_cut_short = true;
            break;
        }
        search.visit(path, &origin);
    }
    for directory in &search.files.data.clone() | &seeds.data {
        search.require_directory(&directory);
    }
    let mut files = search.files;
    if files.is_cut_short {
        files.untested.insert("it has too many files, so only some were found; 'systole service files --exclude' leaves some out".to_owned());
    }
    identity::exempt(&mut files, &host.node, &host.nodes, &seeds.added);
    files
}

/// The sentence for a unit whose paths are not those of the host.
pub(super) fn own_root(unit: &Unit) -> Option<String> {
    (!unit.get("RootDirectory").is_empty() || !unit.get("RootImage").is_empty())
        .then(|| format!("{} has a root directory of its own, which was not searched", unit.name()))
}

/// The unit of the seeds, if systemd has it.
pub(super) fn unit_of(seeds: &Seeds) -> Option<Unit> {
    let name = seeds.unit.as_ref().filter(|_| unit::has_systemd())?;
    Unit::inspect(name).ok().filter(|it| it.load() == "loaded")
}

impl Search<'_> {
    fn begin_with(&mut self, unit: &Unit) {
        let own = unit.files().into_iter().filter(|it| policy::ban(it, false).is_none());
        self.open.extend(own.map(|it| (it, Origin::Own)));
        let drop_ins = Path::new("/etc/systemd/system").join(format!("{}.d", unit.name()));
        self.files.trees.insert(drop_ins);
        if let Some(text) = own_root(unit) {
            self.files.untested.insert(text);
            return;
        }
        self.files.written.extend(unit.written_files());
        self.files.written.extend(Some(PathBuf::from(unit.get("PIDFile"))).filter(|it| it.is_absolute()));
        self.files.data.extend(unit.open_data());
        for (base, property) in
            policy::STATE.into_iter().zip(["CacheDirectory", "StateDirectory", "LogsDirectory"])
        {
            self.prepared.extend(unit.list(property).iter().map(|it| Path::new(base).join(it)));
        }
        let commands = unit.commands("ExecStartPre").into_iter();
        let creating = commands.filter(|it| ["mkdir", "install"].contains(&name(Path::new(&it.program))));
        self.prepared
            .extend(creating.flat_map(|it| it.arguments).filter(|it| it.starts_with('/')).map(PathBuf::from));
        let places = packages::places(unit.name());
        let instance = unit.name().split_once('@').and_then(|it| Some(it.1.rsplit_once('.')?.0));
        let of_instance = instance.map(|it| self.of_instance(&places, it)).filter(|it| !it.is_empty());
        self.open.extend(of_instance.unwrap_or(places).into_iter().map(|it| (it, Origin::Own)));
        self.open.extend(unit.environment_files().into_iter().map(|it| (it.0.into(), Origin::Own)));
        for path in unit.mentioned_paths().iter().map(|it| PathBuf::from_iter(Path::new(it))) {
            self.mentioned.insert(path.clone());
            let is_setting = ending(&path) == "json" && policy::ban(&path, false).is_none();
            self.open.push_back((path, if is_setting { Origin::Own } else { Origin::Named }));
        }
    }

    /// What is named after an instance, in the places of its template and one level below.
    fn of_instance(&mut self, places: &BTreeSet<PathBuf>, instance: &str) -> BTreeSet<PathBuf> {
        let mut found = BTreeSet::new();
        for place in places.iter().filter(|_| instance != "-") {
            let below = self.list(place);
            let further = Vec::from_iter(below.iter().flat_map(|it| self.list(it)));
            let is_own = |path: &PathBuf| {
                let stem = path.file_stem().unwrap_or_default().to_string_lossy();
                path.ends_with(unit::unescape(instance).trim_start_matches('/'))
                    || stem == instance
                    || stem.ends_with(&format!("-{instance}"))
            };
            found.extend(below.into_iter().chain(further).filter(is_own));
        }
        found
    }

    /// Sorted; empty for anything but a local directory.
    fn list(&mut self, directory: &Path) -> Vec<PathBuf> {
        if !matches!(self.place(directory), Some(Place::Here(_, data)) if data.is_dir()) {
            return Vec::new();
        }
        let room = MAX_LISTED.saturating_sub(self.listed);
        let listed = fs::read_dir(directory)
            .and_then(|entries| entries.take(room).map(|it| Ok(it?.path())).collect::<io::Result<Vec<_>>>());
        let mut all = listed.unwrap_or_else(|error| {
            self.skip(directory, format!("cannot be read ({error})"));
            Vec::new()
        });
        self.listed += all.len();
        self.files.is_cut_short |= self.listed >= MAX_LISTED;
        all.retain(|it| !policy::is_backup(it) && ![".git", ".svn", ".hg"].contains(&name(it)));
        for path in Vec::from_iter(all.extract_if(.., |it| !policy::is_plain(it))) {
            if !policy::is_covered(&path, &self.seeds.excluded) {
                self.skip(&path, "has a name that is not plain UTF-8".to_owned());
            }
        }
        all.sort();
        all
    }

    fn skip(&mut self, path: &Path, reason: String) {
        let shown = path.to_string_lossy().replace(char::is_control, "?");
        self.files.untested.insert(format!("{shown} {reason}, and is neither compared nor copied"));
        self.files.skipped.insert(path.to_owned(), reason);
    }

    /// `None` for a path that is not looked at.
    fn place(&mut self, path: &Path) -> Option<Place> {
        if !policy::is_plain(path)
            || policy::is_volatile(&self.judged(path))
            || policy::is_covered(path, &self.seeds.excluded)
        {
            return None;
        }
        if unit::is_shared(&self.mounts, path) {
            self.files
                .untested
                .insert(format!("{} is on a shared file system, and was not checked", path.display()));
            return None;
        }
        match self.host.find(path) {
            Place::Storage => None,
            // a long word of a file only looks like a path
            Place::Unreadable(error) if error.kind() == io::ErrorKind::InvalidFilename => None,
            Place::Unreadable(error) => {
                self.skip(path, format!("cannot be read ({error})"));
                None
            }
            place => Some(place),
        }
    }

    fn judged(&self, path: &Path) -> PathBuf {
        Path::new("/").join(path.strip_prefix(&self.seeds.root).unwrap_or(path))
    }

    fn ban(&self, path: &Path, is_certificate: bool) -> Option<&'static str> {
        policy::ban(&self.judged(path), is_certificate)
    }

    fn add(&mut self, path: &Path, role: Role) {
        self.files.entries.insert(path.to_owned(), Entry { role, links: BTreeSet::new() });
    }

    fn visit(&mut self, path: PathBuf, origin: &Origin) {
        if name(&path).contains('*') {
            let matching = path.parent().map(|it| self.list(it)).unwrap_or_default().into_iter();
            let matching = matching.filter(|it| crate::table::matches(name(&path), name(it)));
            return self.open.extend(matching.map(|it| (it, origin.clone())));
        }
        if !self.files.entries.get(&path).is_some_and(|it| it.role.is_copied())
            && !self.files.trees.contains(&path)
        {
            self.examine(&path, origin);
        }
        if let (Origin::Target(link), Some(entry)) = (origin, self.files.entries.get_mut(&path)) {
            entry.links.insert(link.clone());
        }
    }

    fn examine(&mut self, path: &Path, origin: &Origin) {
        let Some(place) = self.place(path) else { return };
        let (real, is_directory) = match &place {
            Place::Here(_, data) if !data.is_dir() && !data.is_file() => return,
            Place::Here(real, data) => (Some(real.as_path()), data.is_dir()),
            _ => (None, false),
        };
        let is_certificate = policy::has_certificate_name(path) && !is_directory;
        let is_setting = *origin == Origin::Own
            || *origin != Origin::Named && !is_directory
            || is_certificate
            || ["/etc", "/usr/local/etc"].iter().any(|it| path.starts_with(it))
            || policy::has_config_name(path);
        if !is_setting || self.ban(path, is_certificate).is_some() || self.files.is_data(path) {
            return self.require(path, &place);
        }
        if let Ok(target) = fs::read_link(path) {
            self.open.push_back((joined(path, &target), Origin::Target(path.to_owned())));
            if is_directory || real.is_some_and(|it| self.ban(it, is_certificate).is_some()) {
                return self.add(path, Role::Link);
            }
        }
        if real.is_none() && *origin == Origin::Own || is_directory {
            self.files.trees.insert(path.to_owned());
        }
        if is_directory {
            let below = self.list(path);
            return self.open.extend(below.into_iter().map(|it| (it, Origin::Own)));
        }
        match real {
            Some(real) => self.read_file(path, real),
            None => self.add(path, if is_certificate { Role::Certificate } else { Role::Config }),
        }
    }

    fn read_file(&mut self, path: &Path, real: &Path) {
        let content = match config::read(real, MAX_BYTES + 1) {
            Ok(content) if content.len() as u64 <= MAX_BYTES => content,
            result => {
                let reason = result.map_or_else(
                    |it| format!("cannot be read ({it})"),
                    |_| "is larger than 1 MiB".to_owned(),
                );
                self.skip(path, reason);
                // a table without a source is data at any size
                if TABLE_ENDINGS.contains(&ending(path)) && !path.with_extension("").exists() {
                    self.files.skipped.remove(path);
                }
                return self.add(path, Role::Other);
            }
        };
        self.read += content.len();
        let (is_binary, text) = (content.contains(&0), String::from_utf8_lossy(&content));
        let role =
            match () {
                // packages generate them on each host, and any will do
                () if text.starts_with("-----BEGIN DH PARAMETERS")
                    && text.matches("-----BEGIN").count() == 1 =>
                {
                    Role::Compiled
                }
                () if policy::is_pem(&content) => Role::Certificate,
                () if policy::is_state(real) && policy::ban(real, false).is_some() => return,
                () if policy::has_certificate_name(path) && is_binary => Role::Certificate,
                () if is_binary && TABLE_ENDINGS.contains(&ending(path)) => {
                    if path.with_extension("").exists() { Role::Compiled } else { Role::Other }
                }
                // OpenLDAP's database of settings
                () if text.starts_with("# AUTO-GENERATED FILE") && ending(path) == "ldif" => Role::Other,
                () => Role::Config,
            };
        self.add(path, role);
        let is_unit = path.starts_with("/etc/systemd");
        if !policy::is_pem(&content)
            && !is_binary
            && !is_unit
            && !self.seeds.is_literal
            && names::is_worth_reading(path, &text)
        {
            let mut named = names::in_text(&text, path.parent().unwrap_or(path));
            named.extend((ending(path) == "ini").then(|| names::php_extensions(&text)).into_iter().flatten());
            self.open.extend(named.into_iter().map(|it| (it, Origin::Named)));
            self.files.issues.extend(listen::issues(self.host, path, &text));
            document_root::in_text(&text).iter().for_each(|it| self.follow_root(it));
        }
    }

    /// Pages are not compared, so a root with many of them does not count against the limits.
    fn follow_root(&mut self, root: &Path) {
        if !self.roots.insert(root.to_owned()) {
            return;
        }
        let Some(Place::Here(real, data)) = self.place(root) else { return };
        let Ok(entries) = fs::read_dir(&real) else { return };
        if let Some(application) = document_root::application(&self.judged(&real)) {
            let [settings, state] =
                ["etc", "var/lib"].map(|it| Path::new("/").join(&self.seeds.root).join(it).join(application));
            self.open.extend(
                (settings.is_dir() && self.ban(&settings, false).is_none())
                    .then_some((settings, Origin::Own)),
            );
            Some(state).filter(|it| it.is_dir()).iter().for_each(|it| self.follow_root(it));
        }
        let users = Users::now();
        let is_root_writable = document_root::is_writable(&data, &users);
        for entry in entries.flatten().take(MAX_IN_ROOT) {
            let path = entry.path();
            let is_page =
                entry.file_type().is_ok_and(|it| it.is_file()) && !document_root::is_settings_file(&path);
            if is_page || policy::is_backup(&path) {
                continue;
            }
            let Some(Place::Here(target, data)) = self.place(&path) else { continue };
            let is_setting = self.judged(&target).starts_with("/etc")
                || data.is_file() && document_root::is_settings_file(&path);
            if is_setting && self.ban(&target, false).is_none() {
                self.open.push_back((target, Origin::Own));
            } else if data.is_dir()
                && document_root::is_writable(&data, &users)
                && document_root::has_uploads(&target, is_root_writable)
                && !["/var/cache", "/var/log"].iter().any(|it| self.judged(&target).starts_with(it))
                && self.place(&target).is_some()
            {
                self.files.local_data.insert(target);
            }
        }
    }

    /// A path that only has to exist. The service creates its logs and its data, but not their directories.
    fn require(&mut self, path: &Path, place: &Place) {
        let is_file = matches!(place, Place::Here(_, data) if data.is_file());
        if self.seeds.added.iter().any(|it| path == Path::new(it)) {
            let reason = self.ban(path, false).unwrap_or("is data");
            self.files
                .untested
                .insert(format!("{} {reason}, and is neither compared nor copied", path.display()));
        }
        if matches!(place, Place::Here(_, data) if self.seems_to_be_data(path, data)) {
            self.files.local_data.retain(|it| !it.starts_with(path));
            self.files.local_data.insert(path.to_owned());
        }
        let last_word = name(path).rsplit(['.', '_', '-']).next().unwrap_or_default();
        // a plain 'log' is usually a directory
        let is_created =
            name(path) != "log" && ["log", "pid", "pidfile", "lock", "lockfile"].contains(&last_word);
        if policy::is_state(path) {
            self.require_directory(&PathBuf::from_iter(path.iter().take(4)));
        }
        if is_created || self.files.written.contains(path) {
            path.parent().iter().for_each(|it| self.require_directory(it));
        } else if !(policy::is_state(path)
            || policy::is_container(path)
            || is_file && self.files.is_data(path))
        {
            self.add(path, Role::Other);
        }
    }

    /// As with `mail_location = maildir:/srv/vmail/%u`. The unit's own check judges the paths that the unit names, and those below
    /// `/var/lib` and `/var/spool`.
    fn seems_to_be_data(&self, path: &Path, data: &fs::Metadata) -> bool {
        let judged = self.judged(path);
        let is_known = self.roots.iter().chain(&self.files.local_data).any(|it| path.starts_with(it));
        data.is_dir()
            && (data.uid() != 0 || data.gid() != 0 && data.mode() & 0o020 != 0)
            && !is_known
            && !self.mentioned.contains(path)
            && !policy::is_state(&judged)
            && !["/etc", "/usr", "/home"].iter().any(|it| judged.starts_with(it))
            && document_root::has_uploads(path, ["/opt", "/var/www"].iter().any(|it| judged.starts_with(it)))
    }

    fn require_directory(&mut self, path: &Path) {
        let is_general = policy::is_container(path) || policy::STATE.iter().any(|it| path == Path::new(it));
        if is_general
            || self.prepared.iter().any(|it| path.starts_with(it))
            || self.files.trees.contains(path)
        {
            return;
        }
        match self.place(path) {
            Some(Place::Here(_, data)) if !data.is_dir() => {}
            Some(_) => self.add(path, Role::Directory),
            None => {}
        }
    }
}

/// Where a link leads, without following further links.
fn joined(link: &Path, target: &Path) -> PathBuf {
    let mut path = link.parent().unwrap_or(link).to_owned();
    for part in target.components() {
        match part {
            Component::ParentDir => _ = path.pop(),
            Component::CurDir => {}
            other => path.push(other),
        }
    }
    path
}
