//! The part of `systole database` that runs on each host. Every job can be repeated after an interruption.

mod access;
mod check;
mod discover;
mod join;
mod leave;
mod reproduce;
mod volumes;

use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use postgresql_types::jobs::{Job, Outcome};
use postgresql_types::{Database, Layout};

use crate::instance::{Instance, Membership};
use crate::process::{self, User, seconds};
use crate::psql::{Session, conninfo};
use crate::{mirror, password, role, server};

/// Of a job, in bytes.
const MAX_JOB: u64 = 4 << 20;

/// Reads a job from standard input, and gives its outcome.
pub fn serve() -> io::Result<String> {
    let job = serde_json::from_reader(io::stdin().take(MAX_JOB));
    let job = job.map_err(|error| {
        io::Error::other(format!("install the same release of systole and systole-postgresql ({error})"))
    })?;
    let open = |database: Database, name| {
        database.check().map_err(io::Error::other).and_then(|()| Instance::open(database, name))
    };
    let locked = |database, name| open(database, name).and_then(|it| it.lock().map(|()| it));
    let outcome = match job {
        Job::Discover { port } => Outcome::Origin(Box::new(discover::discover(port)?)),
        Job::Check { origin, is_first, hosts, .. } => {
            Outcome::Checked(check::check(&origin, is_first, &hosts)?)
        }
        Job::Prepare { database, name, sources } => {
            Outcome::Done(access::prepare(&locked(database, Some(name))?, &sources)?)
        }
        Job::Export { database } => Outcome::Bundle(join::export(&open(database, None)?)?),
        Job::Join { database, name, replaces, bundle, .. } => {
            let bundle = bundle.ok_or_else(|| io::Error::other("the password is missing"))?;
            Outcome::Done(join::join(&locked(database, Some(name))?, replaces, &bundle)?)
        }
        Job::Describe { database } => Outcome::Done(leave::describe(&open(database, None)?)?),
        Job::Retire { database } => Outcome::Done(leave::retire(&locked(database, None)?)?),
        Job::Release { database, keeps_access } => {
            Outcome::Done(leave::release(&locked(database, None)?, keeps_access)?)
        }
        Job::Rotate { database, step } => {
            password::rotate(&locked(database, None)?, step)?;
            Outcome::Done(Vec::new())
        }
        Job::Mirror { database, is_on } => {
            let mut session = role::superuser(&locked(database, None)?)?;
            role::grant(&mut session).and_then(|()| mirror::turn(&mut session, is_on))?;
            Outcome::Done(Vec::new())
        }
    };
    Ok(serde_json::to_string(&outcome)?)
}

/// The member whose data is in this directory, according to its own files.
pub fn stored_instance(datadir: &Path) -> io::Result<Instance> {
    let datadir = std::path::absolute(datadir)?.components().collect();
    let layout = Layout { datadir, ..Layout::default() };
    let no_member =
        || io::Error::other(format!("{} is not a member of a replicated database", layout.datadir.display()));
    let mut stored = Membership::read(&layout.state()).ok_or_else(no_member)?;
    // the owner can write that file, and so must not choose another user or directory with it
    stored.database.layout.user = User::numbered(layout.state().symlink_metadata()?.uid())?.name;
    stored.database.layout.datadir = layout.datadir;
    stored.database.check().map_err(io::Error::other)?;
    Instance::open(stored.database, Some(stored.name))
}

pub fn retire_by_hand(datadir: &Path) -> io::Result<String> {
    if !process::is_root() {
        return Err(io::Error::other("only root can retire a copy"));
    }
    let instance = stored_instance(datadir)?;
    instance.lock()?;
    Ok(leave::retire(&instance)?.join("\n"))
}

/// A session of the system user with the server in this directory, as `psql` has one after `su - postgres`.
pub fn superuser(bindir: &Path, datadir: &Path, database: &str) -> io::Result<Session> {
    let found = server::postmaster(datadir).filter(|it| !it.socket.is_empty());
    let found = found.ok_or_else(|| {
        io::Error::other(format!("no server with a Unix socket is running in {}", datadir.display()))
    })?;
    let options = "-csynchronous_commit=local -csearch_path=pg_catalog -cstatement_timeout=0 -cdefault_transaction_read_only=off";
    let pairs = [("host", &*found.socket), ("port", &found.port), ("dbname", database), ("options", options)];
    Session::open(bindir, &conninfo(&pairs), seconds(300))
}

pub fn random_hex<const BYTES: usize>() -> io::Result<String> {
    let mut bytes = [0; BYTES];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut bytes).map(|()| hex::encode(bytes))
}
