//! Whether a service's user can reach its files. Only owners and modes are read, so a result counts only in comparison with
//! the active node.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use api::ComparedItem;
use platform::unit::Unit;
use platform::users::Users;

use crate::Found;
use crate::needs::Need;
use crate::table::Kind;

const READ: u32 = 4;
const WRITE: u32 = 2;
const ENTER: u32 = 1;

/// What the processes of a unit run with.
#[derive(Clone, Debug, Default)]
pub(crate) struct Context {
    /// The unit's full name, also for an alias.
    pub name: String,
    pub user: Option<String>,
    writable: Vec<String>,
    /// systemd reads these itself.
    environment_files: Vec<String>,
    /// `None` if an environment file may set it.
    pub library_path: Option<String>,
}

impl Context {
    /// `read` gives the text of a file, or `None` if that is unknown.
    pub fn of(unit: &Unit, read: impl Fn(&Path) -> Option<String>) -> Context {
        const VARIABLE: &str = "LD_LIBRARY_PATH=";
        let environment_files = Vec::from_iter(unit.environment_files().into_iter().map(|it| it.0));
        let is_known =
            environment_files.iter().all(|it| read(Path::new(it)).is_some_and(|it| !it.contains(VARIABLE)));
        let own =
            unit.list("Environment").iter().rev().find_map(|it| Some(it.strip_prefix(VARIABLE)?.to_owned()));
        // systemd gives these to the user at each start
        let prepared =
            [("/var/lib", "StateDirectory"), ("/var/log", "LogsDirectory"), ("/var/cache", "CacheDirectory")]
                .into_iter()
                .flat_map(|(base, name)| unit.list(name).into_iter().map(move |it| Path::new(base).join(it)));
        let prepared = Vec::from_iter(prepared.chain(["/run".into(), "/var/run".into()]));
        let writable =
            unit.list("ReadWritePaths").into_iter().map(|it| it.trim_start_matches(['-', '+']).to_owned());
        Context {
            name: unit.name().to_owned(),
            user: Some(unit.get("User").to_owned()).filter(|it| !it.is_empty()),
            writable: writable
                .filter(|it| !prepared.iter().any(|base| Path::new(it).starts_with(base)))
                .collect(),
            environment_files,
            library_path: is_known.then(|| own.unwrap_or_default()),
        }
    }
}

/// The access that a resource needs to the paths that were found for it.
pub(crate) fn needs<'f>(results: impl Iterator<Item = (&'f Need, &'f Found)> + Clone) -> Vec<Need> {
    let context = results.clone().find_map(|it| it.1.context.clone()).unwrap_or_default();
    let mut all = Vec::new();
    let mut add = |kind, path: &str, user: &Option<String>| {
        let user = user.clone().or_else(|| context.user.clone());
        all.extend(user.is_some().then(|| Need { user, ..Need::new(kind, path, true) }));
    };
    context.writable.iter().for_each(|path| add(Kind::Writable, path, &None));
    for (need, found) in results {
        match need.kind {
            Kind::Writable if need.user.is_none() => add(Kind::Writable, &need.subject, &None),
            Kind::File | Kind::Directory => add(Kind::Readable, &need.subject, &need.user),
            _ => {}
        }
        let files = found
            .items
            .iter()
            .map(|it| &it.0)
            .filter(|it| matches!(&*it.kind, "config" | "file") && !it.missing);
        for it in
            files.filter(|it| !it.subject.contains('*') && !context.environment_files.contains(&it.subject))
        {
            add(Kind::Readable, &it.subject, &need.user);
        }
    }
    all
}

/// The item is missing if the user lacks that access. `path` has no links. `None` for a user who is not in `/etc/passwd`.
pub(crate) fn item(need: &Need, path: &Path) -> Option<ComparedItem> {
    let (users, user) = (Users::now(), need.user.as_ref()?);
    let (id, groups) = (users.ids(user)?.0, users.groups_of(user));
    let allows = |path: &Path, bit: u32| {
        let Ok(data) = fs::metadata(path) else { return true };
        let is_member = || users.groups(None, &[data.gid()]).iter().any(|it| groups.contains(it));
        let shift = if data.uid() == id {
            6
        } else if is_member() {
            3
        } else {
            0
        };
        id == 0 || (data.mode() >> shift) & bit != 0
    };
    let has_access = allows(path, if need.kind == Kind::Writable { WRITE } else { READ })
        && path.ancestors().skip(1).all(|it| allows(it, ENTER));
    Some(crate::host::item(need, !has_access))
}
