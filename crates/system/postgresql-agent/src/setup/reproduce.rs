//! What the original server has that a copy would lack, or that the agent's start of it would drop.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use postgresql_types::jobs::Origin;

use crate::psql::Session;
use crate::settings;
use crate::storage::layout::{has_access, shell_word};

/// So many findings of one kind are listed.
const LISTED: usize = 5;

/// `pg_basebackup` and `pg_rewind` leave out what these contain.
const NOT_COPIED: [&str; 7] =
    ["pg_dynshmem", "pg_notify", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat_tmp", "pg_subtrans"];

/// Variables that begin like this are for an archiving tool, or for a library of the server.
const NEEDED: [&str; 15] = [
    "WALG_",
    "WALE_",
    "PGBACKREST_",
    "BARMAN_",
    "AWS_",
    "AZURE_",
    "GOOGLE_",
    "GS_",
    "S3_",
    "SWIFT_",
    "LD_",
    "KRB5",
    "LDAP",
    "PYTHONPATH",
    "PERL5LIB",
];

/// Those that begin like this come from a shell, systemd or `pg_ctl`, and mean nothing to the server.
const USUAL: [&str; 36] = [
    "_",
    "PATH",
    "HOME",
    "USER",
    "LOGNAME",
    "SHELL",
    "SHLVL",
    "PWD",
    "OLDPWD",
    "LANG",
    "LC_",
    "LS_",
    "LESS",
    "TERM",
    "MAIL",
    "HIST",
    "HOSTNAME",
    "XDG_",
    "DBUS_",
    "SSH_",
    "SUDO_",
    "INVOCATION_ID",
    "JOURNAL_STREAM",
    "NOTIFY_SOCKET",
    "SYSTEMD_",
    "MEMORY_PRESSURE_",
    "RUNTIME_DIRECTORY",
    "LOGS_DIRECTORY",
    "PGDATA",
    "PGPORT",
    "PGLOCALEDIR",
    "PGSYSCONFDIR",
    "PG_OOM_",
    "PG_GRANDPARENT_PID",
    "PGSTARTTIMEOUT",
    "container",
];

#[derive(Default)]
struct Odd {
    links: Vec<PathBuf>,
    unreadable: Vec<PathBuf>,
    unwritable: Vec<PathBuf>,
}

fn walk(directory: &Path, datadir: &Path, odd: &mut Odd) {
    // the server creates and deletes files meanwhile
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let (path, Ok(kind)) = (entry.path(), entry.file_type()) else { continue };
        let below = path.strip_prefix(datadir).unwrap_or(&path);
        let lacks = |access| !has_access(&path, access) && path.exists();
        if NOT_COPIED.iter().any(|it| below == Path::new(it)) {
            continue;
        }
        if kind.is_symlink() {
            let is_volume = below == Path::new("pg_wal") || below.parent() == Some(Path::new("pg_tblspc"));
            odd.links.extend((!is_volume).then_some(path));
        } else if (kind.is_dir() || kind.is_file()) && lacks(libc::R_OK) {
            odd.unreadable.push(path);
        } else if kind.is_dir() {
            walk(&path, datadir, odd);
        } else if kind.is_file() && lacks(libc::W_OK) {
            odd.unwritable.push(path);
        }
    }
}

/// `used`: the files that the server's settings name.
pub fn check_files(origin: &mut Origin, used: &[PathBuf]) {
    let (datadir, user, mut odd) = (&origin.layout.datadir, &origin.layout.user, Odd::default());
    walk(datadir, datadir, &mut odd);
    origin.errors.extend(odd.unreadable.iter().take(LISTED).map(|it| {
        format!(
            "{user} cannot read {}, so every copy would fail: move it out of the data directory",
            it.display()
        )
    }));
    origin.warnings.extend(odd.unwritable.iter().take(LISTED).map(|it| {
        format!(
            "{user} cannot write {}, so a rewind would fail and need a whole copy: move it out of the data directory",
            it.display()
        )
    }));
    let is_needed = |link: &&PathBuf| {
        let first =
            link.strip_prefix(datadir).ok().and_then(|it| it.iter().next()?.to_str()).unwrap_or_default();
        used.iter().any(|it| it.starts_with(link))
            || ["base", "global"].contains(&first)
            || first.starts_with("pg_") && first != "pg_log"
    };
    let (needed, others): (Vec<_>, Vec<_>) = odd.links.iter().partition(is_needed);
    origin.errors.extend(needed.iter().take(LISTED).map(|link| {
        format!(
            "{} is a symbolic link, which no copy would have. Put {} in its place, or name that path in the server's settings",
            link.display(),
            shell_word(&link.canonicalize().unwrap_or_default())
        )
    }));
    origin.warnings.extend(
        others.iter().take(LISTED).map(|it| {
            format!("no copy gets the symbolic link {}, and a rewind may fail on it", it.display())
        }),
    );
}

/// The names of the variables that the server would lose: those that it needs, and those that it may need.
fn lost(environ: &[u8], kept: &[(String, String)], commands: &str) -> (Vec<String>, Vec<String>) {
    let text = String::from_utf8_lossy(environ);
    let all = text.split('\0').filter_map(|it| it.split_once('='));
    let words = Vec::from_iter(commands.split(|it: char| !it.is_alphanumeric() && !"_$-.".contains(it)));
    let (mut needed, mut others) = (Vec::new(), Vec::new());
    for (name, value) in all.filter(|it| kept.iter().all(|own| own.0 != it.0)) {
        let begins = |list: &[&str]| list.iter().any(|it| name.starts_with(it));
        let is_named = [format!("${name}"), format!("${{{name}")].iter().any(|start| {
            commands
                .split(start)
                .skip(1)
                .any(|rest| !rest.starts_with(|it: char| it.is_alphanumeric() || it == '_'))
        });
        let is_found_in =
            |path: &str, word: &str| path.split(':').any(|it| Path::new(it).join(word).is_file());
        let has_program =
            || words.iter().any(|it| is_found_in(value, it) && !is_found_in(crate::process::PATH, it));
        // the agent sets the first three, and the server the last
        let is_set = ["PATH", "HOME", "USER", "PWD"].contains(&name);
        if begins(&NEEDED) || is_named && !is_set || name == "PATH" && has_program() {
            needed.push(name.to_owned());
        } else if !begins(&USUAL) {
            others.push(name.to_owned());
        }
    }
    (needed, others)
}

/// `environ`: that of the postmaster. Its values may be secrets, and are not shown.
pub fn check_environment(session: &mut Session, origin: &mut Origin, environ: &[u8]) -> io::Result<()> {
    let commands = session.column(
        "SELECT setting FROM pg_settings WHERE name IN ('archive_command', 'ssl_passphrase_command')",
    )?;
    let file = origin.layout.config.with_file_name("environment");
    let kept = settings::variables(&fs::read_to_string(&file).unwrap_or_default());
    let (needed, others) = lost(environ, &kept, &commands.join(" "));
    let text = |names: &[String]| {
        format!("the cluster would start the server without the variables {}", names.join(", "))
    };
    let remedy = format!(
        "as lines NAME = 'value' to {}, which {} must be able to read",
        file.display(),
        origin.layout.user
    );
    origin.errors.extend((!needed.is_empty()).then(|| format!("{}: add them {remedy}", text(&needed))));
    origin.warnings.extend(
        (!others.is_empty()).then(|| format!("{}. If it needs them, add them {remedy}", text(&others))),
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_for_the_archive_are_needed() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("wal-push"), "").unwrap();
        let environ = format!(
            "PATH={}:/usr/bin\0HOME=/h\0LANG=C\0WALG_S3_PREFIX=s3://x\0AWS_KEY=a=b\0TARGET=/a\0TAR=1\0BRACED=1\0PG_OOM_ADJUST_VALUE=0\0",
            folder.path().display()
        );
        let kept = [("AWS_KEY".to_owned(), "x".to_owned())];
        let (needed, others) = lost(environ.as_bytes(), &kept, "wal-push %p $TARGET/%f ${BRACED} $HOME");
        assert_eq!(
            (needed.join(" "), others.join(" ")),
            ("PATH WALG_S3_PREFIX TARGET BRACED".to_owned(), "TAR".to_owned())
        );
        assert_eq!(lost(environ.as_bytes(), &kept, "cp %p /a/%f").0, ["WALG_S3_PREFIX"]);
    }
}
