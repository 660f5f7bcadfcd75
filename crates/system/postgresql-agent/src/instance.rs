//! The database on this host.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use postgresql_types::{Database, Layout};
use serde::{Deserialize, Serialize};

use crate::notes::{Durable, Notes, Volatile, named};
use crate::process::{self, User};

pub const RUNTIME: &str = "/run/systole-postgresql";

#[derive(Clone)]
pub struct Instance {
    pub database: Database,
    /// This member.
    pub name: String,
    pub durable: Notes<Durable>,
    pub volatile: Notes<Volatile>,
    /// Root's files, which the owner of the data cannot write. Actions and setup jobs lock the first, and the job locks the second.
    action_lock: Arc<File>,
    pub job_lock: Arc<File>,
}

/// The version of [`Membership`], and of the other files in its directory.
const FORMAT: u32 = 1;

/// The content of [`Durable::Member`].
#[derive(Serialize, Deserialize)]
pub struct Membership {
    format: u32,
    pub database: Database,
    pub name: String,
    /// PostgreSQL's own id of the data.
    pub system_id: String,
}

/// What the cluster has started here. Without one, the resource is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The server has not answered since its start. If it exits, the job deals with that.
    Starting,
    /// The job has stopped the server.
    Repair,
    Standby,
    Primary,
}

const ROLES: [(Role, &str); 4] = [
    (Role::Starting, "starting"),
    (Role::Repair, "repair"),
    (Role::Standby, "standby"),
    (Role::Primary, "primary"),
];

impl Membership {
    pub fn read(state: &Path) -> Option<Membership> {
        let stored: Membership =
            serde_json::from_str(&Notes::new(state.to_owned()).get(Durable::Member)?).ok()?;
        (stored.format == FORMAT).then_some(stored)
    }
}

/// Whether the cluster has started this database here. It needs no owner, unlike [`Instance::role`].
pub fn is_started(database: &Database) -> bool {
    Notes::new(Path::new(RUNTIME).join(&database.id)).has(Volatile::Role)
}

impl Instance {
    /// Switches to the owner of the data. Without a name, it is that of the stored membership.
    pub fn open(database: Database, name: Option<String>) -> io::Result<Instance> {
        let user = User::named(&database.layout.user)?;
        let (runtime, id) = (Path::new(RUNTIME), &database.id);
        let notes = runtime.join(id);
        fs::create_dir_all(&notes).map_err(named(&notes))?;
        fs::set_permissions(runtime, fs::Permissions::from_mode(0o755))?;
        chown(&notes, Some(user.id), Some(user.group))?;
        let lock = |kind| {
            File::options()
                .create(true)
                .truncate(false)
                .read(true)
                .write(true)
                .open(runtime.join(format!("{id}.{kind}")))
        };
        let (action_lock, job_lock) = (Arc::new(lock("action")?), Arc::new(lock("job")?));
        user.switch()?;
        let state = database.layout.state();
        let name = name.or_else(|| Some(Membership::read(&state)?.name)).unwrap_or_default();
        Ok(Instance {
            database,
            name,
            durable: Notes::new(state),
            volatile: Notes::new(notes),
            action_lock,
            job_lock,
        })
    }

    /// Until this process ends.
    pub fn lock(&self) -> io::Result<()> {
        self.action_lock.lock()
    }

    pub fn layout(&self) -> &Layout {
        &self.database.layout
    }

    pub fn data(&self, file: &str) -> PathBuf {
        self.layout().datadir.join(file)
    }

    /// One of PostgreSQL's.
    pub fn program(&self, name: &str) -> Command {
        process::as_owner(self.layout().bindir.join(name))
    }

    /// `None` unless the data belongs to this member of this database.
    pub fn membership(&self) -> Option<Membership> {
        Membership::read(&self.durable.directory)
            .filter(|it| it.database.id == self.database.id && it.name == self.name)
    }

    pub fn set_membership(&self, system_id: &str) -> io::Result<()> {
        let membership = Membership {
            format: FORMAT,
            database: self.database.clone(),
            name: self.name.clone(),
            system_id: system_id.to_owned(),
        };
        self.durable.set(Durable::Member, &serde_json::to_string_pretty(&membership)?)
    }

    /// Whether a server in the data directory is the cluster's to stop.
    pub fn is_handed_over(&self) -> bool {
        self.role().is_some() || self.membership().is_some() && !self.durable.has(Durable::Original)
    }

    /// The value of the setting `systole.member`, by which a server shows who has started it.
    pub fn label(&self, member: &str) -> String {
        format!("{}/{member}", self.database.id)
    }

    pub fn role(&self) -> Option<Role> {
        let name = self.volatile.get(Volatile::Role)?;
        ROLES.iter().find(|it| it.1 == name).map(|it| it.0)
    }

    pub fn set_role(&self, role: Role) -> io::Result<()> {
        let name = ROLES.iter().find(|it| it.0 == role).map_or("", |it| it.1);
        if self.role() == Some(role) { Ok(()) } else { self.volatile.set(Volatile::Role, name) }
    }

    /// The server's log, and its path.
    pub fn log_file(&self) -> io::Result<(File, PathBuf)> {
        let open = |path: PathBuf| {
            Ok((File::options().create(true).append(true).open(&path).map_err(named(&path))?, path))
        };
        let own = || open(self.durable.directory.join("server.log"));
        self.layout().logfile.clone().map_or_else(own, |path| open(path).or_else(|_: io::Error| own()))
    }

    /// A full disk is no reason to fail.
    pub fn log(&self, text: impl std::fmt::Display) {
        let line = format!(
            "{} systole-postgresql: {text}\n",
            jiff::ZonedDateTime::now().strftime("%Y-%m-%d %H:%M:%S%.3f %Z")
        );
        let _ = self.log_file().and_then(|(mut file, _)| file.write_all(line.as_bytes()));
    }
}
