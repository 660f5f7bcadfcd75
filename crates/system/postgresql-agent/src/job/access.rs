//! Keeps the agent's way into its own server open: the lines in `pg_hba.conf` on every member, and the role on the primary.

use std::io;
use std::thread;
use std::time::{Duration, Instant};

use postgresql_rule::Position;
use postgresql_types::{Flaw, FlawKind};

use crate::hba::Hba;
use crate::instance::{Instance, Role};
use crate::monitor::is_locked_out;
use crate::notes::Volatile;
use crate::process::{self, seconds};
use crate::query::Server;
use crate::role::{self, Rights};
use crate::settings::alter_system;
use crate::{password, server};

const PAUSED: &str = "repairs pause during maintenance";

/// For the server to act on a signal.
const RELOAD: Duration = Duration::from_millis(200);

/// Spaces out repairs that do not help, so that they do not fill the log.
#[derive(Default)]
struct Attempts(Option<(u32, Instant)>);

impl Attempts {
    /// The pause doubles from 2 s to about a minute.
    fn is_due(&mut self) -> bool {
        let is_due = self.0.is_none_or(|(count, last)| last.elapsed() > seconds(1 << count.min(6)));
        if is_due {
            self.0 = Some((self.0.map_or(1, |it| it.0 + 1), Instant::now()));
        }
        is_due
    }
}

#[derive(Default)]
pub struct Keeper {
    attempts: Attempts,
    /// Why the last attempt has not restored the role.
    failure: Option<String>,
}

fn reload(instance: &Instance) {
    server::postmaster(&instance.layout().datadir)
        .inspect(|it| process::signal(it.process.pid, libc::SIGHUP));
    thread::sleep(RELOAD);
}

pub fn keep_rules(instance: &Instance, hba: &Hba) -> Option<Flaw> {
    let repair = || match hba.is_intact(instance)? {
        true => Ok(()),
        false if !instance.is_managed() => Err(io::Error::other(PAUSED)),
        false => {
            if hba.restore(instance)? {
                reload(instance);
            }
            Ok(())
        }
    };
    repair().err().map(|it| Flaw::new(FlawKind::Rules, it))
}

/// A standby gets the restored role with the WAL. After its start it is detached, and the job cannot log in to attach it.
fn follow_primary(instance: &Instance) -> io::Result<()> {
    let Some(primary) = instance.survey(super::ASK).into_iter().find(|it| it.leads()) else { return Ok(()) };
    if !primary.history.contains(Position { timeline: instance.stored_timeline()?, lsn: 0 }) {
        return Ok(());
    }
    let conninfo = instance.stream_from(&primary.name, &instance.name, true);
    alter_system(&instance.layout().datadir, &[("primary_conninfo", Some(&conninfo))])
}

fn log_in(instance: &Instance) -> io::Result<(Server, Rights)> {
    password::log_in(instance).and_then(|mut it| Rights::of(&mut it.session).map(|rights| (it, rights)))
}

impl Keeper {
    /// A fresh session, after the repairs that it needs. The flaw is a role that is not restored.
    pub fn enter(
        &mut self,
        instance: &Instance,
        has_rules: bool,
    ) -> (io::Result<(Server, Rights)>, Option<Flaw>) {
        let is_primary = instance.role() == Some(Role::Primary);
        let is_refused = |it: &io::Result<(Server, Rights)>| it.as_ref().is_err_and(is_locked_out);
        let needs_repair = |it: &io::Result<(Server, Rights)>| {
            is_refused(it) || is_primary && it.as_ref().is_ok_and(|it| !it.1.suffice || !it.1.sees_files)
        };
        let mut entered = log_in(instance);
        if has_rules && needs_repair(&entered) && !instance.is_managed() {
            self.failure = Some(PAUSED.to_owned());
        } else if has_rules && needs_repair(&entered) && self.attempts.is_due() {
            // the server may have loaded an earlier pg_hba.conf
            if is_refused(&entered) {
                if !is_primary {
                    follow_primary(instance).unwrap_or_else(|error| instance.log(error));
                }
                reload(instance);
                entered = log_in(instance);
            }
            if is_primary && needs_repair(&entered) {
                self.failure = role::restore(instance).err().map(|it| it.to_string());
                entered = log_in(instance);
            }
        }
        if !needs_repair(&entered) {
            *self = Keeper::default();
        }
        let noted = match &entered {
            Err(error) if is_locked_out(error) => {
                instance.volatile.set(Volatile::LockedOut, &format!("the agent cannot log in: {error}"))
            }
            _ => instance.volatile.clear(Volatile::LockedOut),
        };
        let is_broken = is_refused(&entered) || entered.as_ref().is_ok_and(|it| !it.1.suffice);
        let flaw =
            self.failure.as_ref().filter(|_| is_primary && is_broken).map(|it| Flaw::new(FlawKind::Role, it));
        (noted.and(entered), flaw)
    }
}
