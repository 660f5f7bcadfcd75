//! The role's password, and its rotation.
//!
//! A role has one password, and the standbys replay its change at different times. So all members store the next password before
//! the primary sets it, and keep the previous one for a while. A session tries all three, so a vote works at any point.

use std::fs;
use std::io;
use std::time::Duration;

use postgresql_types::jobs::Rotation;

use crate::instance::{Instance, Role};
use crate::monitor::is_locked_out;
use crate::notes::{self, Durable};
use crate::process::seconds;
use crate::psql::Session;
use crate::query::{Access, ROLE, Server};
use crate::{role, setup};

/// How long the previous password is kept for members that have not replayed the change.
const KEPT: Duration = seconds(600);

pub fn draw(instance: &Instance, note: Durable) -> io::Result<()> {
    instance.durable.set(note, &format!("*:*:*:{ROLE}:{}\n", setup::random_hex::<24>()?))
}

/// Gives the role the password in this note.
pub fn give(superuser: &mut Session, instance: &Instance, note: Durable) -> io::Result<()> {
    let file = instance.durable.get(note).unwrap_or_default();
    let password = file.trim_end().rsplit(':').next().unwrap_or_default();
    if password.is_empty() || !password.chars().all(|it| it.is_ascii_graphic()) {
        return Err(io::Error::other(format!(
            "{} has no password: run 'systole database rotate-password'",
            instance.durable.path(note).display()
        )));
    }
    // psql sends only the SCRAM verifier, and the server does not log that either
    superuser.run("SET password_encryption = 'scram-sha-256'; SET log_statement = none; SET log_min_duration_statement = -1")?;
    superuser.send(&format!("\\password {ROLE}\n{password}\n{password}")).map(drop)
}

/// Makes the next password the current one. It can be repeated.
fn advance(instance: &Instance) -> io::Result<()> {
    let (durable, current) = (&instance.durable, instance.durable.get(Durable::Password));
    let Some(next) = durable.get(Durable::NextPassword) else { return Ok(()) };
    current.filter(|it| *it != next).map_or(Ok(()), |it| durable.set(Durable::PreviousPassword, &it))?;
    match fs::rename(durable.path(Durable::NextPassword), durable.path(Durable::Password)) {
        // the job and the command may both get here
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        renamed => renamed.and_then(|()| notes::sync_parent(&durable.path(Durable::Password))),
    }
}

/// A fresh login to this member's server with the current password. It finishes a rotation that the role has gone through.
pub fn log_in(instance: &Instance) -> io::Result<Server> {
    let with = |note| instance.connect_with(note, &instance.name, Access::Plain, seconds(5));
    match with(Durable::Password) {
        Err(error) if is_locked_out(&error) && instance.durable.has(Durable::NextPassword) => {
            let server = with(Durable::NextPassword).map_err(|_| error)?;
            advance(instance).map(|()| server)
        }
        // a standby may not have replayed the change yet
        Err(error)
            if is_locked_out(&error)
                && instance.role() != Some(Role::Primary)
                && instance.durable.has(Durable::PreviousPassword) =>
        {
            with(Durable::PreviousPassword).map_err(|_| error)
        }
        Ok(server) if instance.durable.age(Durable::PreviousPassword).is_some_and(|it| it > KEPT) => {
            instance.durable.clear(Durable::PreviousPassword).map(|()| server)
        }
        other => other,
    }
}

/// A step of `systole database rotate-password`.
pub fn rotate(instance: &Instance, step: Rotation) -> io::Result<()> {
    if instance.membership().is_none() {
        return Err(io::Error::other("this host is not a member of the database"));
    }
    match step {
        Rotation::Draw | Rotation::Apply if instance.role() != Some(Role::Primary) => {
            Err(io::Error::other("this copy is no longer the primary"))
        }
        Rotation::Draw => role::superuser(instance).and_then(|_| draw(instance, Durable::NextPassword)),
        Rotation::Store { bundle, .. } => {
            // an earlier rotation may have been interrupted a moment ago
            let _ = log_in(instance);
            let next = bundle.and_then(|it| it.next_password_file);
            let next = next.ok_or_else(|| io::Error::other("the new password is missing"))?;
            instance.durable.set(Durable::NextPassword, &next)
        }
        Rotation::Apply => {
            give(&mut role::superuser(instance)?, instance, Durable::NextPassword)?;
            instance.log(format!("the role {ROLE} has a new password"));
            advance(instance)
        }
        Rotation::Finish => advance(instance),
    }
}
