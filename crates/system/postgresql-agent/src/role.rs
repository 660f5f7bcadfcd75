//! The database role of the agent: what it needs, and how the primary restores it.

use std::io;

use crate::instance::Instance;
use crate::monitor::is_locked_out;
use crate::notes::Durable;
use crate::process::seconds;
use crate::psql::Session;
use crate::query::{Access, ROLE};
use crate::{mirror, password, setup};

/// By this comment, a later `add` knows the role as ours.
pub const COMMENT: &str = "Replication and monitoring for ocf:systole:postgresql";

/// The role can read all data, as any replication role can. It can change only what a promotion needs.
const GRANTS: &str = "
    ALTER ROLE systole LOGIN REPLICATION INHERIT CONNECTION LIMIT -1 VALID UNTIL 'infinity';
    GRANT pg_monitor, pg_checkpoint TO systole;
    GRANT CONNECT ON DATABASE postgres TO systole;
    GRANT EXECUTE ON FUNCTION pg_reload_conf(), pg_promote(boolean, integer), pg_wal_replay_resume(), pg_ls_dir(text, boolean, boolean),
        pg_stat_file(text, boolean), pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO systole;
    GRANT EXECUTE ON FUNCTION pg_show_all_file_settings(), pg_hba_file_rules() TO systole;
    GRANT ALTER SYSTEM ON PARAMETER primary_conninfo, synchronous_standby_names TO systole;
    GRANT SET ON PARAMETER systole.members TO systole;
    ALTER ROLE systole SET synchronous_commit = local;
    ALTER ROLE systole SET search_path = pg_catalog;
    ALTER ROLE systole SET statement_timeout = 0;
    ALTER ROLE systole SET idle_session_timeout = 0;
    ALTER ROLE systole SET default_transaction_read_only = off;
    ALTER ROLE systole SET default_transaction_isolation = 'read committed';
    ALTER ROLE systole SET log_statement = none";

const RIGHTS: &str = "SELECT rolreplication AND rolconnlimit < 0 AND rolconfig @> '{synchronous_commit=local}'
        AND pg_has_role('pg_monitor', 'usage') AND pg_has_role('pg_checkpoint', 'usage')
        AND has_parameter_privilege('primary_conninfo', 'alter system') AND has_parameter_privilege('systole.members', 'set')
        AND has_parameter_privilege('synchronous_standby_names', 'alter system')
        AND (SELECT bool_and(has_function_privilege(name, 'execute')) FROM unnest(ARRAY['pg_reload_conf()', 'pg_wal_replay_resume()',
            'pg_promote(boolean, integer)', 'pg_ls_dir(text, boolean, boolean)', 'pg_stat_file(text, boolean)',
            'pg_read_binary_file(text)', 'pg_read_binary_file(text, bigint, bigint, boolean)']) name),
    has_function_privilege('pg_show_all_file_settings()', 'execute') AND has_function_privilege('pg_hba_file_rules()', 'execute')
    FROM pg_roles WHERE rolname = current_user";

pub struct Rights {
    /// All that votes, promotions and repairs need.
    pub suffice: bool,
    /// It can have the server parse its configuration files. Release 0.6.0 has not granted that.
    pub sees_files: bool,
}

impl Rights {
    pub fn of(session: &mut Session) -> io::Result<Rights> {
        session
            .row(RIGHTS)
            .map(|[suffice, files]| Rights { suffice: suffice == "t", sees_files: files == "t" })
    }
}

pub fn exists(superuser: &mut Session) -> io::Result<bool> {
    Ok(!superuser.column(&format!("SELECT 1 FROM pg_roles WHERE rolname = '{ROLE}'"))?.is_empty())
}

/// Also creates the role.
pub fn grant(superuser: &mut Session) -> io::Result<()> {
    if !exists(superuser)? {
        superuser
            .run(&format!("BEGIN; CREATE ROLE {ROLE}; COMMENT ON ROLE {ROLE} IS '{COMMENT}'; COMMIT"))?;
    }
    superuser.run(&format!("BEGIN; {GRANTS}; COMMIT"))
}

/// Its commits do not wait for the standbys, which may be locked out.
pub fn superuser(instance: &Instance) -> io::Result<Session> {
    let mut session = setup::superuser(&instance.layout().bindir, &instance.layout().datadir, "postgres")?;
    session.timeout = seconds(10);
    Ok(session)
}

/// On the primary. The password is set only if the stored one is still refused with the other attributes restored.
pub fn restore(instance: &Instance) -> io::Result<()> {
    let mut session = superuser(instance)?;
    let was_dropped = !exists(&mut session)?;
    grant(&mut session)?;
    if was_dropped && instance.durable.has(Durable::Mirrored) {
        mirror::turn(&mut session, true)?;
    }
    instance.log(format!("restored the attributes and privileges of the role {ROLE}"));
    if password::log_in(instance).is_err_and(|it| is_locked_out(&it)) {
        password::give(&mut session, instance, Durable::Password)?;
        instance.log(format!(
            "restored the password of the role {ROLE}. If it was changed because it has leaked, run 'systole database rotate-password'"
        ));
    }
    Ok(())
}

/// Before the primary stops. Afterwards, no server could change the role.
pub fn restore_if_refused(instance: &Instance) {
    if instance.connect(&instance.name, Access::Plain, seconds(2)).is_err_and(|it| is_locked_out(&it)) {
        restore(instance)
            .unwrap_or_else(|error| instance.log(format!("cannot restore the role {ROLE}: {error}")));
    }
}
