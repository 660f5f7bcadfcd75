//! The server's settings. The user's files stay as they are: the agent's own file includes them, so that a restored backup is a plain
//! server.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use postgresql_rule::{Quorum, Rule};

use crate::instance::Instance;
use crate::notes::{self, Volatile};
use crate::process::{self, seconds};
use crate::psql::quoted;
use crate::query::{Access, Server};

pub const SYNCHRONOUS: &str = "synchronous_standby_names";

/// The user's configuration can change these. `wal_keep_size` takes the place of slots, so that an absent standby fills no disk.
const DEFAULTS: &str = "wal_keep_size = 1GB\nmax_wal_senders = 20\nmax_replication_slots = 20\n";

/// On the command line, where nothing overrides them.
const FORCED: [&str; 17] = [
    "hot_standby=on",
    "wal_log_hints=on",
    "full_page_writes=on",
    "restart_after_crash=off",
    "wal_retrieve_retry_interval=500ms",
    "recovery_min_apply_delay=0",
    "recovery_target_timeline=latest",
    "recovery_target=",
    "recovery_target_name=",
    "recovery_target_time=",
    "recovery_target_xid=",
    "recovery_target_lsn=",
    "restore_command=",
    "recovery_end_command=",
    "archive_cleanup_command=",
    "primary_slot_name=",
    "wal_receiver_create_temp_slot=off",
];

impl Instance {
    pub fn settings_file(&self) -> PathBuf {
        self.durable.directory.join("server.conf")
    }

    pub fn quorum(&self) -> Quorum {
        Rule::COMPLETE.quorum(&self.name, &self.database.names())
    }

    /// `postgres` with all settings. `first` has the options that must come before the others.
    pub fn postgres(&self, first: &[&str]) -> Command {
        let (mut command, layout) = (self.program("postgres"), self.layout());
        command.env_remove("LC_ALL").envs(self.environment()).args(first).arg("-D").arg(&layout.datadir);
        let own = [
            format!("config_file={}", self.settings_file().display()),
            format!("data_directory={}", layout.datadir.display()),
            format!("port={}", layout.port),
            format!("systole.member={}", self.label(&self.name)),
        ];
        for setting in own.iter().map(String::as_str).chain(FORCED) {
            command.args(["-c", setting]);
        }
        command
    }

    /// Debian keeps the server's variables beside its configuration. `archive_command` may need them.
    pub fn environment(&self) -> Vec<(String, String)> {
        variables(&fs::read_to_string(self.layout().config.with_file_name("environment")).unwrap_or_default())
    }

    /// The value that a server would have after a start.
    pub fn configured(&self, name: &str) -> io::Result<String> {
        Ok(process::text(&mut self.postgres(&["-C", name]), seconds(60))?.trim_end().to_owned())
    }

    pub fn write_settings(&self, quorum: Option<&Quorum>) -> io::Result<()> {
        let text = format!(
            "# Written by ocf:systole:postgresql. Make your changes in the included file.\n{DEFAULTS}include {}\n\
             listen_addresses = '*'\nprimary_conninfo = ''\n{SYNCHRONOUS} = {}\n",
            quoted(&self.layout().config.to_string_lossy()),
            quoted(&quorum.map(Quorum::setting).unwrap_or_default()),
        );
        let text = text + &self.retention_line();
        match fs::read_to_string(self.settings_file()) {
            Ok(old) if old == text => Ok(()),
            _ => notes::write(&self.settings_file(), text.as_bytes(), true),
        }
    }

    /// Makes commits wait for these standbys, or for none, and returns when that is in effect.
    pub fn replicate(&self, server: &mut Server, quorum: Option<&Quorum>) -> io::Result<()> {
        self.volatile.clear(Volatile::Synchronous)?;
        self.write_settings(quorum)?;
        if fs::read_to_string(self.data("postgresql.auto.conf"))
            .is_ok_and(|it| it.lines().any(|it| sets(it, SYNCHRONOUS)))
        {
            server.session.run(&format!("ALTER SYSTEM RESET {SYNCHRONOUS}"))?;
        }
        server.session.run("SELECT pg_reload_conf()")?;
        let wanted = quorum.map(Quorum::setting).unwrap_or_default();
        process::wait_for(
            seconds(10),
            || Ok((server.session.setting(SYNCHRONOUS)? == wanted).then_some(())),
        )?
        .ok_or_else(|| {
            io::Error::other(format!(
                "the server does not apply {SYNCHRONOUS}: its configuration has an error"
            ))
        })?;
        if quorum.is_none() {
            return Ok(());
        }
        // The checkpointer applies this setting. The postmaster has signalled it before it accepts the next connection, and the
        // checkpointer reads its signals between two checkpoints at the latest.
        let mut later = self.connect(&self.name, Access::Plain, seconds(10))?;
        later.checkpoint(seconds(600)).and_then(|()| later.checkpoint(seconds(600)))
    }
}

/// Lines of `NAME = value` or `NAME = 'value'`.
pub fn variables(text: &str) -> Vec<(String, String)> {
    let variable = |line: &str| {
        let (name, value) = line.split_once('=').map(|(name, value)| (name.trim(), value.trim()))?;
        let value = match value.strip_prefix('\'') {
            Some(rest) => {
                rest.replace("''", "\0").replace("\\'", "\0").split('\'').next()?.replace('\0', "'")
            }
            None => value.split('#').next()?.trim().to_owned(),
        };
        let is_name = !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
        (is_name && !value.contains('\0')).then(|| (name.to_owned(), value))
    };
    text.lines().filter_map(variable).collect()
}

fn sets(line: &str, name: &str) -> bool {
    line.trim_start().split([' ', '\t', '=']).next().is_some_and(|it| it.eq_ignore_ascii_case(name))
}

fn edited(text: &str, values: &[(&str, Option<&str>)]) -> String {
    let kept =
        text.lines().filter(|line| values.iter().all(|it| !sets(line, it.0))).map(|it| format!("{it}\n"));
    kept.chain(values.iter().filter_map(|(name, value)| Some(format!("{name} = {}\n", quoted((*value)?)))))
        .collect()
}

/// `ALTER SYSTEM` for a server that accepts no connections. `None` resets a setting.
pub fn alter_system(datadir: &Path, values: &[(&str, Option<&str>)]) -> io::Result<()> {
    let path = datadir.join("postgresql.auto.conf");
    // any byte is a character in Latin-1, so other lines stay as they are
    let old: String = match fs::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
        bytes => bytes.map_err(notes::named(&path))?.into_iter().map(char::from).collect(),
    };
    let latin = Vec::from_iter(
        values
            .iter()
            .map(|(name, value)| (*name, value.map(|it| String::from_iter(it.bytes().map(char::from))))),
    );
    let new = edited(&old, &Vec::from_iter(latin.iter().map(|(name, value)| (*name, value.as_deref()))));
    if new == old {
        Ok(())
    } else {
        notes::write(&path, &Vec::from_iter(new.chars().map(|it| it as u8)), true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debians_environment_file_is_read() {
        let found = variables("# A = 1\nKEY = 'it''s # not' # a comment\r\nPLAIN=2 # two\nno value\n");
        assert_eq!(
            found,
            [("KEY", "it's # not"), ("PLAIN", "2")].map(|it| (it.0.to_owned(), it.1.to_owned()))
        );
    }

    #[test]
    fn other_settings_keep_their_bytes() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("postgresql.auto.conf");
        fs::write(&file, b"# caf\xe9\nPrimary_Conninfo='old'\nprimary_conninfo_x = 1\n port = 1").unwrap();
        alter_system(folder.path(), &[("primary_conninfo", Some("passfile='/ü'")), ("port", None)]).unwrap();
        assert_eq!(
            fs::read(&file).unwrap(),
            b"# caf\xe9\nprimary_conninfo_x = 1\nprimary_conninfo = 'passfile=''/\xc3\xbc'''\n"
        );
    }
}
