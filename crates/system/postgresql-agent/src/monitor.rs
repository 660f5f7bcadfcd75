//! The action `monitor`. It asks only the local server, and leaves the rest to the job.

use std::io;
use std::time::Duration;

use postgresql_types::{PRIMARY_SCORE, Problem, Report, State};

use crate::actions::{ERROR, FAILED_PROMOTED, Failure, NOT_RUNNING, PROMOTED, SUCCESS};
use crate::instance::{Instance, Role};
use crate::notes::{Durable, Volatile};
use crate::query::ROLE;
use crate::{busy, job, server, stray};

pub fn monitor(instance: &Instance, is_probe: bool, timeout: Duration) -> Result<u8, Failure> {
    if !instance.is_handed_over() {
        return Ok(NOT_RUNNING);
    }
    let has_rejoined = is_probe && !instance.is_published();
    if has_rejoined && instance.role().is_some() {
        instance.volatile.set(Volatile::NoHeir, "")?;
        instance.forget_published()?;
    }
    match examine(instance, timeout) {
        // without its score, the cluster would demote it before the next monitor
        Ok(PROMOTED) if has_rejoined => {
            instance.publish(&Report::new(State::Primary), Some(PRIMARY_SCORE));
            Ok(PROMOTED)
        }
        Ok(code) if is_probe || code == NOT_RUNNING => Ok(code),
        Ok(code) => {
            // a missing job costs no service, and the next monitor tries again
            job::keep_running(instance)
                .unwrap_or_else(|error| instance.log(format!("cannot start the job: {error}")));
            Ok(code)
        }
        Err(_) if job::takes_over_standby(instance) => Ok(SUCCESS),
        Err(error) => {
            // the demotion or the stop withdraws the score, so that the cluster records the failure before its effects
            let _ = job::end(instance);
            stray::announce(instance);
            instance.publish_report(&Report { votes: false, ..Report::new(State::Waiting) });
            Err(Failure(
                if instance.role() == Some(Role::Primary) { FAILED_PROMOTED } else { ERROR },
                error.to_string(),
            ))
        }
    }
}

/// The server is alive, but a change of the role or of `pg_hba.conf` keeps the agent out. Its messages may be in any language.
pub fn is_locked_out(error: &io::Error) -> bool {
    let text = error.to_string();
    let reason = text.split_once(" failed: ").map_or("", |it| it.1);
    let mut words = reason.split(|it: char| !it.is_alphanumeric() && !"_./".contains(it));
    error.kind() == io::ErrorKind::NotFound
        || words.any(|it| [ROLE, "fe_sendauth", "max_wal_senders"].contains(&it))
}

pub fn locked_out(state: State, error: &io::Error) -> Report {
    Report { votes: false, ..Report::new(state) }
        .with_problem(Problem::LockedOut, format!("the agent cannot log in: {error}"))
}

fn examine(instance: &Instance, timeout: Duration) -> io::Result<u8> {
    let (role, datadir) = (instance.role(), &instance.layout().datadir);
    let failed = |text: &str| Err(io::Error::other(text.to_owned()));
    // the job may stop the server at any time
    let is_with_job = || matches!(instance.role(), Some(Role::Starting | Role::Repair));
    let Some(postmaster) = server::postmaster(datadir) else {
        return match role {
            _ if is_with_job() || matches!(role, Some(Role::Starting | Role::Repair)) => Ok(SUCCESS),
            None if server::processes(datadir).is_empty() => Ok(NOT_RUNNING),
            _ => failed("the server has exited"),
        };
    };
    if role == Some(Role::Repair) || postmaster.status != "ready" && is_with_job() {
        return Ok(SUCCESS);
    }
    if !postmaster.process.command().contains(&instance.label(&instance.name)) {
        return if is_with_job() && instance.durable.has(Durable::Signal) {
            Ok(SUCCESS)
        } else {
            failed("the server was started outside the cluster")
        };
    }
    let is_primary = role == Some(Role::Primary);
    let Some(asked) = busy::status(instance, timeout).transpose() else {
        return match instance.data("standby.signal").exists() {
            true => Ok(if is_primary { PROMOTED } else { SUCCESS }),
            false => failed("the server was promoted outside the cluster"),
        };
    };
    match asked {
        Ok(status) if status.timeline.is_none() && is_primary => {
            failed("the primary was restarted outside the cluster")
        }
        Ok(status) if status.timeline.is_none() => {
            role.map_or_else(|| instance.set_role(Role::Standby), |_| Ok(())).map(|()| SUCCESS)
        }
        Ok(status) if status.leads() && (is_primary || role.is_none()) => {
            instance.set_role(Role::Primary).map(|()| PROMOTED)
        }
        // somebody has dropped its mark, which the job restores
        Ok(_) if is_primary && instance.data("standby.signal").exists() => Ok(PROMOTED),
        Ok(_) => failed("the server was promoted outside the cluster"),
        Err(error) if error.kind() == io::ErrorKind::TimedOut && instance.role() != Some(Role::Repair) => {
            instance.volatile.set(Volatile::Hung, "")?;
            failed(&format!("the server hangs: {error}"))
        }
        Err(_) if is_with_job() => Ok(SUCCESS),
        Err(error) if is_locked_out(&error) && instance.data("standby.signal").exists() => {
            // otherwise the job notices it at its next check
            let _ = instance.volatile.set(Volatile::Refused, "");
            Ok(if is_primary { PROMOTED } else { SUCCESS })
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refused_login_is_no_failure_of_the_server() {
        let is_out = |reason: &str| {
            is_locked_out(&io::Error::other(format!(
                r#"connection to server on socket "/run/systole/.s.PGSQL.5432" failed: {reason}"#
            )))
        };
        assert!(is_out(r#"FATAL:  password authentication failed for user "systole""#));
        assert!(is_out("FATAL:  kein pg_hba.conf-Eintrag für Host »[local]«, Benutzer »systole«"));
        assert!(is_out("fe_sendauth: no password supplied"));
        assert!(!is_out(
            r#"FATAL:  could not open file "/srv/main.systole/global/1260": Input/output error"#
        ));
        assert!(!is_out("Connection refused") && !is_out("FATAL:  the database system is shutting down"));
    }
}
