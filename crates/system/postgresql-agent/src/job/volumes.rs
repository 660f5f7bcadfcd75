//! The job watches the volumes, and creates the directories of the primary's new tablespaces.

use std::io;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use postgresql_types::{Problem, Root, RootKind, StorageRisk};

use super::{ASK, retention};
use crate::instance::{Instance, Role};
use crate::process::{seconds, wait_for};
use crate::promote::Obstacle;
use crate::query::{Access, Server};
use crate::server;
use crate::storage::layout;

/// How often new volumes are labelled, and the risks examined.
const EXAMINED: Duration = seconds(5);

#[derive(Default)]
pub struct Watch {
    examined: Option<Instant>,
    risks: Vec<StorageRisk>,
    last_error: String,
}

impl Watch {
    pub fn risks(&mut self, instance: &Instance) -> Vec<StorageRisk> {
        if self.examined.is_none_or(|it| it.elapsed() > EXAMINED) {
            self.examined = Some(Instant::now());
            let storage = instance.storage();
            let error = storage.adopt().err().map(|it| it.to_string()).unwrap_or_default();
            if !error.is_empty() && error != self.last_error {
                instance.log(format!("cannot label the volumes: {error}"));
            }
            self.last_error = error;
            let faults = layout::faults(&storage.roots().unwrap_or_default());
            let faults = faults.into_iter().map(|(root, fault)| StorageRisk::Irreplaceable(root, fault));
            self.risks =
                faults.chain(retention::is_fixed(instance).then_some(StorageRisk::FixedRetention)).collect();
        }
        self.risks.clone()
    }
}

/// What is wrong with a volume of the running server. For a moment, a tablespace that is being dropped looks like one.
pub fn fault(instance: &Instance) -> Option<String> {
    let look = || instance.storage().require_whole().err().map(|it| it.to_string());
    look()?;
    thread::sleep(Duration::from_millis(300));
    look()
}

pub struct Tablespace {
    pub oid: String,
    pub root: Root,
}

/// From the links, because the catalog does not show a tablespace whose commit waits for the standbys.
pub fn tablespaces(server: &mut Server) -> io::Result<Vec<Tablespace>> {
    let rows = server.session.rows(
        "SELECT name, pg_tablespace_location(name::oid) FROM pg_ls_dir('pg_tblspc', true, false) name WHERE name ~ '^[0-9]+$'",
    )?;
    let tablespace = |row: Vec<String>| {
        let [oid, path] = row.try_into().ok()?;
        // the others are directories in pg_tblspc
        let path = Some(Path::new(&path)).filter(|it| it.is_absolute())?.components().collect();
        Some(Tablespace { oid, root: Root { kind: RootKind::Tablespace, path } })
    };
    Ok(rows.into_iter().filter_map(tablespace).collect())
}

/// The primary's tablespaces whose creation this copy has not replayed.
pub fn awaited(instance: &Instance, primary: &mut Server) -> io::Result<Vec<Root>> {
    let is_awaited = |it: &Tablespace| instance.data("pg_tblspc").join(&it.oid).symlink_metadata().is_err();
    Ok(tablespaces(primary)?.into_iter().filter(is_awaited).map(|it| it.root).collect())
}

/// Without their directories, the server would exit.
pub fn provide(instance: &Instance, roots: &[Root]) -> Option<Obstacle> {
    roots.iter().find_map(|root| {
        let is_new = !root.path.exists();
        let outcome = instance.storage().provide(root).unwrap_or_else(|error| Err(error.to_string()));
        if is_new && outcome.is_ok() {
            instance.log(format!("created the directory for {}", root.name()));
        }
        Some((Problem::MissingDirectory, outcome.err()?))
    })
}

/// Whether a standby's server has exited for lack of a directory. That is no failure of the resource: the job deals with it.
pub fn explains_exit(instance: &Instance) -> bool {
    let awaits = |primary: &str| {
        let awaited =
            instance.connect(primary, Access::Plain, ASK).and_then(|mut it| awaited(instance, &mut it));
        awaited.is_ok_and(|it| !it.is_empty())
    };
    instance.storage().require_whole().is_err()
        || instance.survey(ASK).iter().any(|it| it.leads() && awaits(&it.name))
}

/// For a monitor that has failed. It may have met the server in the middle of such an exit.
pub fn takes_over_standby(instance: &Instance) -> bool {
    let has_exited = || Ok(server::postmaster(&instance.layout().datadir).is_none().then_some(()));
    instance.role() == Some(Role::Standby)
        && explains_exit(instance)
        && matches!(wait_for(seconds(3), has_exited), Ok(Some(())))
        && instance.set_role(Role::Repair).is_ok()
}
