//! The role, the password and the lines in `pg_hba.conf` with which the members reach each other.

use std::fs;
use std::io;
use std::net::IpAddr;
use std::path::Path;

use postgresql_rule::Mark;

use super::{random_hex, superuser};
use crate::data::create_directory;
use crate::instance::Instance;
use crate::notes::{self, Durable};
use crate::process::{seconds, wait_for};
use crate::psql::Session;
use crate::query::{Access, ROLE};

const BEGIN: &[u8] = b"# BEGIN systole: the members of the replicated database. Keep these lines first.\n";
const END: &[u8] = b"# END systole\n";

/// By this comment, a later `add` knows the role as ours.
pub const COMMENT: &str = "Replication and monitoring for ocf:systole:postgresql";

/// The role can read all data, as any replication role can. It can change only what a promotion needs.
const GRANTS: &str = "
    GRANT pg_monitor, pg_checkpoint TO systole;
    GRANT CONNECT ON DATABASE postgres TO systole;
    GRANT EXECUTE ON FUNCTION pg_reload_conf(), pg_promote(boolean, integer), pg_wal_replay_resume(), pg_ls_dir(text, boolean, boolean),
        pg_stat_file(text, boolean), pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO systole;
    GRANT ALTER SYSTEM ON PARAMETER primary_conninfo, synchronous_standby_names TO systole;
    GRANT SET ON PARAMETER systole.members TO systole;
    ALTER ROLE systole RESET ALL;
    ALTER ROLE systole SET synchronous_commit = local;
    ALTER ROLE systole SET search_path = pg_catalog;
    ALTER ROLE systole SET statement_timeout = 0;
    ALTER ROLE systole SET idle_session_timeout = 0;
    ALTER ROLE systole SET default_transaction_read_only = off;
    ALTER ROLE systole SET default_transaction_isolation = 'read committed';
    ALTER ROLE systole SET log_statement = none";

fn rules(sources: &[IpAddr]) -> String {
    let line = |place: &str| {
        let (kind, address) = place.split_once(' ').unwrap_or((place, ""));
        let databases = if kind == "local" { "postgres" } else { "postgres,replication" };
        format!("{kind} {databases} {ROLE} {address} scram-sha-256\n").replace("  ", " ")
    };
    let hosts = sources.iter().map(|it| line(&format!("host {it}/{}", if it.is_ipv4() { 32 } else { 128 })));
    // a later line for all users must not admit this role from elsewhere
    let others = ["local all,replication systole reject\n", "host all,replication systole all reject\n"]
        .map(str::to_owned);
    [line("local")].into_iter().chain(hosts).chain(others).collect()
}

/// The file with these rules as its block, or without a block.
fn with_block(file: &[u8], rules: Option<&str>) -> Vec<u8> {
    let lines = Vec::from_iter(file.split_inclusive(|it| *it == b'\n'));
    let find = |mark: &[u8]| lines.iter().position(|it| it.trim_ascii() == mark.trim_ascii());
    let rest = match find(BEGIN).zip(find(END)) {
        Some((begin, end)) if begin < end => [&lines[..begin], &lines[end + 1..]].concat().concat(),
        _ => file.to_vec(),
    };
    rules.map_or_else(|| rest.clone(), |rules| [BEGIN, rules.as_bytes(), END, &rest].concat())
}

fn write_rules(session: &mut Session, rules: Option<&str>) -> io::Result<()> {
    let path = Path::new(&session.setting("hba_file")?).canonicalize()?;
    notes::write(&path, &with_block(&fs::read(&path)?, rules), true)?;
    session.run("SELECT pg_reload_conf()")
}

/// The original server keeps running as before. The first start of the resource takes it over.
pub fn prepare(instance: &Instance, sources: &[String]) -> io::Result<Vec<String>> {
    if instance.is_handed_over() {
        return Ok(Vec::new());
    }
    let sources =
        sources.iter().map(|it| it.parse().map_err(io::Error::other)).collect::<io::Result<Vec<IpAddr>>>()?;
    let (layout, durable) = (instance.layout(), &instance.durable);
    let mut session = superuser(&layout.bindir, &layout.datadir, "postgres")?;
    create_directory(&durable.directory, &layout.user)?;
    if instance.membership().is_none() {
        [Durable::Signal, Durable::Broken, Durable::Unproven, Durable::EarlierSwap, Durable::Archived]
            .into_iter()
            .try_for_each(|it| durable.clear(it))?;
        durable.set(Durable::Password, &format!("*:*:*:{ROLE}:{}\n", random_hex::<24>()?))?;
        durable.set(Durable::Original, "")?;
        instance.set_membership(&instance.control()?.system_id)?;
    }
    let file = durable.get(Durable::Password).unwrap_or_default();
    let password = file.trim_end().rsplit(':').next().unwrap_or_default();
    if session.column(&format!("SELECT 1 FROM pg_roles WHERE rolname = '{ROLE}'"))?.is_empty() {
        session.run(&format!(
            "BEGIN; CREATE ROLE {ROLE} LOGIN REPLICATION; COMMENT ON ROLE {ROLE} IS '{COMMENT}'; COMMIT"
        ))?;
    }
    session.run(GRANTS)?;
    // psql sends only the SCRAM verifier, and the server does not log that either
    session.run("SET password_encryption = 'scram-sha-256'; SET log_statement = none; SET log_min_duration_statement = -1")?;
    session.send(&format!("\\password {ROLE}\n{password}\n{password}"))?;
    write_rules(&mut session, Some(&rules(&sources)))?;
    let mut last = None;
    let login = || {
        Ok(instance
            .connect(&instance.name, Access::Replication, seconds(10))
            .map_err(|it| last = Some(it))
            .ok())
    };
    let Some(mut own) = wait_for(seconds(5), login)? else {
        return Err(io::Error::other(format!(
            "the role {ROLE} cannot log in: {}",
            last.map(|it| it.to_string()).unwrap_or_default()
        )));
    };
    own.drop_marks_that(|_| true)?;
    own.set_mark(Mark::Founder)?;
    let [archived] = session.row("SELECT last_archived_wal FROM pg_stat_archiver")?;
    durable.set(Durable::Archived, &archived).map(|()| Vec::new())
}

pub fn withdraw(session: &mut Session) -> io::Result<()> {
    if !session.column(&format!("SELECT 1 FROM pg_roles WHERE rolname = '{ROLE}'"))?.is_empty() {
        session.run(&format!("DROP OWNED BY {ROLE}; DROP ROLE {ROLE}"))?;
    }
    write_rules(session, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_block_comes_first_and_leaves_no_trace() {
        let rules = rules(&["192.0.2.1".parse().unwrap(), "2001:db8::1".parse().unwrap()]);
        assert!(rules.starts_with("local postgres systole scram-sha-256\nhost postgres,replication systole 192.0.2.1/32 scram-sha-256\n"));
        assert!(rules.contains(" 2001:db8::1/128 "));
        for file in [&b""[..], b"# caf\xe9\r\nlocal all all peer", b"# END systole\nhost all all all trust\n"]
        {
            let once = with_block(file, Some(&rules));
            assert!(once.starts_with(BEGIN) && once.ends_with(file));
            assert_eq!(with_block(&once, Some(&rules)), once);
            assert_eq!(with_block(&once, None), file);
        }
    }
}
