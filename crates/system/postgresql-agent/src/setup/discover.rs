//! Finds the server that is to be replicated, and what stands in the way.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use postgresql_types::Layout;
use postgresql_types::jobs::Origin;

use super::{check, join, random_hex, reproduce, superuser, volumes};
use crate::instance::Membership;
use crate::notes::{Durable, Notes};
use crate::process::{self, User, seconds};
use crate::psql::Session;
use crate::query::ROLE;
use crate::role::COMMENT;
use crate::server::{self, Process};
use crate::subscriptions;

/// The agent's marks and sessions need so many slots and WAL senders.
const SPARE: u32 = 8;

/// Each is a query that gives a row if the server has this fault, and what to say then. `{}` is the row.
const ERRORS: [(&str, &str); 9] = [
    ("SELECT 1 WHERE pg_is_in_recovery()", "this server is a standby: run the command on the primary"),
    ("SELECT 1 WHERE current_setting('fsync') = 'off'", "fsync is off, so a power loss would damage the data: turn it on"),
    (
        "SELECT 1 FROM (SELECT setting FROM pg_file_settings WHERE name = 'synchronous_commit' ORDER BY seqno DESC LIMIT 1) last
            WHERE lower(setting) NOT IN ('on', 'remote_apply', 'true', 'yes', '1')",
        "synchronous_commit is not 'on', so a failover could lose commits: change it, and reload the server",
    ),
    (
        "SELECT 1 WHERE current_setting('synchronous_standby_names') <> ''",
        "synchronous_standby_names is set: empty it and reload the server, since the cluster chooses the standbys",
    ),
    ("SELECT 1 WHERE current_setting('wal_level') = 'minimal'", "wal_level is minimal: set it to replica, and restart the server"),
    (
        "SELECT sourcefile || ':' || sourceline FROM pg_file_settings WHERE error IS NOT NULL AND error <> 'setting could not be applied' LIMIT 1",
        "the server would not start again: its configuration has an error at {}",
    ),
    ("SELECT line_number FROM pg_hba_file_rules WHERE error IS NOT NULL LIMIT 1", "line {} of pg_hba.conf has an error"),
    (
        "SELECT setting FROM pg_file_settings WHERE name = 'listen_addresses' AND sourcefile LIKE '%.auto.conf' AND setting <> '*'",
        "listen_addresses is '{}' in postgresql.auto.conf, which would leave out the floating address: run ALTER SYSTEM RESET listen_addresses",
    ),
    (
        "SELECT 1 WHERE current_setting('allow_alter_system', true) = 'off'",
        "allow_alter_system is off, and the members use ALTER SYSTEM to point each other to the primary: turn it on",
    ),
];

const WARNINGS: [(&str, &str); 8] = [
    (
        "SELECT 1 FROM pg_file_settings WHERE name = 'wal_keep_size' AND sourcefile LIKE '%.auto.conf'",
        "ALTER SYSTEM has set wal_keep_size, so the agent cannot keep more WAL for an absent standby: set it in postgresql.conf instead",
    ),
    (
        "SELECT string_agg(slot_name, ', ') FROM pg_replication_slots WHERE slot_name NOT LIKE 'systole\\_%' AND NOT temporary HAVING count(*) > 0",
        "replication slots do not fail over, and keep WAL on this host after a failover: {}",
    ),
    (
        "SELECT 1 FROM pg_db_role_setting, unnest(setconfig) entry WHERE entry ~ '^synchronous_commit=(off|local|remote_write|false)'
            AND setrole NOT IN (SELECT oid FROM pg_roles WHERE rolname = 'systole') LIMIT 1",
        "a role or database has a weaker synchronous_commit: a failover can lose its last commits",
    ),
    (
        "SELECT 1 WHERE current_setting('archive_library') <> ''",
        "with archive_library, the archive can have a gap after a failover: take a new base backup after each one",
    ),
    (
        "SELECT 1 WHERE current_setting('archive_mode') <> 'off'",
        "whichever member is the primary runs archive_command: it must reach the same archive from all of them",
    ),
    (
        "SELECT 1 WHERE current_setting('archive_mode') = 'always'",
        "with archive_mode = always, all members archive the same WAL: if archive_command refuses a file that the archive has, set archive_mode = on",
    ),
    (
        "SELECT string_agg(name, ', ') FROM pg_settings WHERE pending_restart HAVING count(*) > 0",
        "the restart also applies your pending changes of {}",
    ),
    ("SELECT 1 WHERE current_setting('ssl') = 'off'", "ssl is off, so the replication is not encrypted"),
];

/// The rules of `pg_hba.conf` that admit other hosts, and whether each is for ordinary clients. Replication can read all data too.
const REMOTE_RULES: &str =
    "SELECT line_number, auth_method, database <> '{replication}' FROM pg_hba_file_rules
    WHERE type LIKE 'host%' AND auth_method <> 'reject' AND user_name <> '{systole}'
    AND address NOT IN ('::1', 'localhost', 'samehost') AND address NOT LIKE '127.%'";

/// Each with its data directory.
pub fn postmasters() -> Vec<(Process, PathBuf)> {
    let all = Process::all();
    let parents = BTreeSet::from_iter(all.iter().map(|it| it.pid));
    let first = all.into_iter().filter(|it| !parents.contains(&it.parent) && it.is_of_this_host());
    first
        .filter_map(|it| fs::read_link(format!("/proc/{}/cwd", it.pid)).ok().map(|datadir| (it, datadir)))
        .collect()
}

fn choose(port: Option<u16>) -> io::Result<(Process, PathBuf, u16)> {
    let with_port = |(process, datadir): (Process, PathBuf)| {
        let port: u16 = server::postmaster(&datadir)?.port.parse().ok()?;
        Some((process, datadir, port))
    };
    let mut all = Vec::from_iter(
        postmasters().into_iter().filter_map(with_port).filter(|it| port.is_none_or(|port| port == it.2)),
    );
    let ports = Vec::from_iter(all.iter().map(|it| it.2.to_string())).join(", ");
    match (all.pop(), all.is_empty()) {
        (Some(found), true) => Ok(found),
        (Some(_), false) => Err(io::Error::other(format!(
            "PostgreSQL servers run on the ports {ports}: choose one with --port"
        ))),
        (None, _) => Err(io::Error::other(format!(
            "no PostgreSQL server is running{}: start it, or run this command on the host that has the data",
            port.map(|it| format!(" on port {it}")).unwrap_or_default()
        ))),
    }
}

/// That of its control group, or the one that Debian has for its configuration.
fn unit_of(cgroup: &str, config: &Path) -> Option<String> {
    let mut units = cgroup.lines().filter_map(|it| it.rsplit('/').next());
    let own = units.find(|it| it.ends_with(".service") && (it.contains("postgres") || it.contains("pgsql")));
    own.map(str::to_owned).or_else(|| {
        let (version, name) =
            config.parent()?.strip_prefix("/etc/postgresql").ok()?.to_str()?.split_once('/')?;
        Some(format!("postgresql@{version}-{name}.service"))
    })
}

pub fn discover(port: Option<u16>) -> io::Result<Origin> {
    let (postmaster, datadir, port) = choose(port)?;
    let own = |file: &str| PathBuf::from(format!("/proc/{}/{file}", postmaster.pid));
    if postmaster.command().contains("systole.member=") {
        return Err(io::Error::other(format!(
            "the server in {} is a member of a replicated database already",
            datadir.display()
        )));
    }
    let bindir = fs::read_link(own("exe"))?.parent().map(Path::to_owned).unwrap_or_default();
    let logfile = fs::read_link(own("fd/2")).ok().filter(|it| it.is_file() && !it.starts_with(&datadir));
    let (cgroup, user) = (
        fs::read_to_string(own("cgroup")).unwrap_or_default(),
        User::numbered(own("cwd").metadata()?.uid())?,
    );
    let environ = fs::read(own("environ"))?;
    user.switch()?;
    let mut session = superuser(&bindir, &datadir, "postgres").map_err(|error| {
        io::Error::other(format!(
            "the user {} must be able to run psql on the database postgres without a password: {error}",
            user.name
        ))
    })?;
    let major = session.setting("server_version_num")?.parse::<u32>().map_err(io::Error::other)? / 10000;
    if major < 15 {
        return Err(io::Error::other(format!(
            "the server is PostgreSQL {major}, and the agent needs 15 or newer"
        )));
    }
    let config = PathBuf::from(session.setting("config_file")?);
    let layout =
        Layout { unit: unit_of(&cgroup, &config), bindir, datadir, config, logfile, port, user: user.name };
    layout.check().map_err(io::Error::other)?;
    let is_prepared = Notes::new(layout.state()).has(Durable::Original);
    let id = Membership::read(&layout.state())
        .filter(|_| is_prepared)
        .map_or_else(random_hex::<8>, |it| Ok(it.database.id))?;
    let [bytes] = session.row("SELECT sum(pg_database_size(oid))::bigint FROM pg_database")?;
    let mut origin =
        Origin { layout, id, major, bytes: bytes.parse().map_err(io::Error::other)?, ..Origin::default() };
    find_faults(&mut session, &mut origin)?;
    volumes::describe(&mut session, &mut origin)?;
    reproduce::check_environment(&mut session, &mut origin, &environ)?;
    find_needs(&mut session, &mut origin)?;
    Ok(origin)
}

fn find_faults(session: &mut Session, origin: &mut Origin) -> io::Result<()> {
    for (checks, found) in [(&ERRORS[..], &mut origin.errors), (&WARNINGS[..], &mut origin.warnings)] {
        for (query, text) in checks {
            found.extend(session.column(query)?.first().map(|it| text.replace("{}", it)));
        }
    }
    origin.warnings.extend(crate::consumers::warnings(session)?);
    origin.warnings.extend(subscriptions::unsafe_ones(session)?.iter().map(|it| {
        format!("a failover can lose rows of the subscription {}. To prevent that, {}", it.name, it.remedy())
    }));
    let layout = &origin.layout;
    let roles = session.column(&format!(
        "SELECT shobj_description(oid, 'pg_authid') FROM pg_roles WHERE rolname = '{ROLE}'"
    ))?;
    origin.errors.extend(
        roles
            .iter()
            .find(|it| *it != COMMENT)
            .map(|_| format!("the agent needs the role name {ROLE}: rename yours")),
    );
    for (name, table) in
        [("max_wal_senders", "pg_stat_replication"), ("max_replication_slots", "pg_replication_slots")]
    {
        let query = format!(
            "SELECT {SPARE} + (SELECT count(*) FROM {table})
             FROM (SELECT setting FROM pg_file_settings WHERE lower(name) = '{name}' ORDER BY seqno DESC LIMIT 1) last
             WHERE setting::int < {SPARE} + (SELECT count(*) FROM {table})"
        );
        origin.errors.extend(
            session.column(&query)?.first().map(|it| format!("{name} is too low: set it to at least {it}")),
        );
    }
    origin.errors.extend(join::config_files(layout).err().map(|it| it.to_string()));
    let hba = PathBuf::from(session.setting("hba_file")?);
    if ![layout.config.parent(), Some(&layout.datadir)].into_iter().flatten().any(|it| hba.starts_with(it)) {
        origin
            .errors
            .push(format!("{} must be beside postgresql.conf, so that the copies get it", hba.display()));
    }
    let rules = session.rows(REMOTE_RULES)?;
    origin.has_client_rules = rules.iter().any(|it| it.get(2).is_some_and(|it| it == "t"));
    let listens = session.setting("listen_addresses")?;
    if !["*", "0.0.0.0", "0.0.0.0,::"].contains(&&*listens.replace(' ', "")) && !rules.is_empty() {
        let lines = |is_meant: fn(&str) -> bool| {
            Vec::from_iter(
                rules.iter().filter(|it| it.get(1).is_some_and(|it| is_meant(it))).map(|it| &*it[0]),
            )
            .join(", ")
        };
        let opened = format!("the server listens on '{listens}' now, and will listen on all addresses");
        match lines(|method| method == "trust") {
            open if open.is_empty() => {
                origin.warnings.push(format!("{opened}: check line {} of pg_hba.conf", lines(|_| true)))
            }
            open => origin.errors.push(format!(
                "{opened}, where line {open} of pg_hba.conf needs no password: change that line"
            )),
        }
    }
    Ok(())
}

/// What the other hosts must have too.
fn find_needs(session: &mut Session, origin: &mut Origin) -> io::Result<()> {
    let layout = origin.layout.clone();
    let [libraries, shared] = session.row(
        "SELECT (SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'), (SELECT setting FROM pg_config WHERE name = 'SHAREDIR')",
    )?;
    let preloaded = session.column(
        "SELECT unnest(string_to_array(setting, ',')) FROM pg_settings WHERE name LIKE '%preload_libraries'",
    )?;
    let mut modules = BTreeSet::from_iter(preloaded.iter().map(|it| it.trim().trim_matches('"').to_owned()));
    let mut files = BTreeSet::from_iter(session.column(
        "SELECT setting FROM pg_settings WHERE name ~ '^ssl_.*_file$' AND current_setting('ssl') = 'on' OR name IN ('hba_file', 'ident_file')
         UNION SELECT sourcefile FROM pg_file_settings",
    )?);
    let mut locales = BTreeSet::from_iter(session.column(
        "SELECT datcollate FROM pg_database UNION SELECT datctype FROM pg_database UNION SELECT setting FROM pg_settings WHERE name LIKE 'lc\\_%'",
    )?);
    let mut uses_icu = !session.column("SELECT 1 FROM pg_database WHERE datlocprovider = 'i'")?.is_empty();
    let mut sorts = BTreeSet::from_iter(session.column("SELECT datcollate FROM pg_database")?);
    let mut unlogged = Vec::new();
    for name in session.column("SELECT datname FROM pg_database WHERE datallowconn")? {
        let Ok(mut inside) = superuser(&layout.bindir, &layout.datadir, &name) else {
            origin
                .warnings
                .push(format!("the extensions and collations of the database {name} could not be checked"));
            continue;
        };
        modules.extend(inside.column("SELECT DISTINCT probin FROM pg_proc WHERE probin IS NOT NULL")?);
        files.extend(
            inside
                .column("SELECT extname FROM pg_extension")?
                .iter()
                .map(|it| format!("{shared}/extension/{it}.control")),
        );
        let used = "SELECT collprovider, collcollate FROM pg_collation WHERE oid IN (SELECT attcollation FROM pg_attribute) AND collprovider IN ('c', 'i')";
        for row in inside.rows(used)? {
            uses_icu |= row[0] == "i";
            sorts.extend(row.get(1).filter(|_| row[0] == "c").cloned());
        }
        unlogged.extend(inside.column(
            "SELECT current_database() FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r' LIMIT 1",
        )?);
    }
    if !unlogged.is_empty() {
        origin.warnings.push(format!(
            "the restart, and every later restart or failover, empties the unlogged tables in {}",
            unlogged.join(", ")
        ));
    }
    let library = |name: &String| {
        Path::new(&libraries)
            .join(name.trim_start_matches("$libdir/").trim_end_matches(".so").to_owned() + ".so")
    };
    let is_copied = |it: &PathBuf| {
        it.starts_with(&layout.datadir) || layout.config.parent().is_some_and(|config| it.starts_with(config))
    };
    let used = Vec::from_iter(files.iter().filter(|it| !it.is_empty()).map(|it| layout.datadir.join(it)));
    reproduce::check_files(origin, &used);
    // a link in the configuration directory is copied as a link
    let all = used
        .into_iter()
        .map(|it| if is_copied(&it) && it.is_symlink() { it.canonicalize().unwrap_or(it) } else { it });
    origin.files =
        all.chain(modules.iter().map(library)).filter(|it| it.exists() && !is_copied(it)).collect();
    locales.extend(sorts.iter().cloned());
    origin.locales = locales.into_iter().filter(|it| !it.is_empty()).collect();
    let uses_libc = sorts.iter().any(|it| !["C", "POSIX", ""].contains(&&**it) && !it.starts_with("C."));
    let mut platform: BTreeMap<String, String> = check::platform(&layout.bindir);
    platform.retain(|name, _| (uses_libc || name != check::LIBC) && (uses_icu || name != check::ICU));
    origin.platform = platform;
    let mut test = process::as_owner(layout.bindir.join("postgres"));
    test.args(["-C", "port", "-D"])
        .arg(&layout.datadir)
        .arg(format!("--config_file={}", layout.config.display()));
    origin.errors.extend(
        process::text(&mut test, seconds(60))
            .err()
            .map(|it| format!("the server would not start again: {it}")),
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_unit_is_never_that_of_a_login() {
        let debian = Path::new("/etc/postgresql/15/main/postgresql.conf");
        let other = Path::new("/var/lib/pgsql/data/postgresql.conf");
        assert_eq!(
            unit_of("0::/system.slice/postgresql-16.service\n", other).unwrap(),
            "postgresql-16.service"
        );
        assert_eq!(unit_of("0::/system.slice/ssh.service\n", debian).unwrap(), "postgresql@15-main.service");
        assert_eq!(unit_of("0::/system.slice/ssh.service\n", other), None);
    }
}
