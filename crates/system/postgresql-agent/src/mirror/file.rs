//! The settings in `postgresql.auto.conf`, and which of them a standby takes from the primary.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::Path;

use crate::notes::{self, named};

pub const NAME: &str = "postgresql.auto.conf";

/// These belong to the agent, to recovery or to one host. So does all that begins with one of [`LOCAL_PREFIXES`].
const LOCAL: [&str; 13] = [
    "archive_cleanup_command",
    "cluster_name",
    "config_file",
    "data_directory",
    "external_pid_file",
    "hot_standby",
    "listen_addresses",
    "port",
    "primary_conninfo",
    "primary_slot_name",
    "promote_trigger_file",
    "restore_command",
    "synchronous_standby_names",
];
const LOCAL_PREFIXES: [&str; 3] = ["include", "recovery_", "systole."];

/// The mirrored settings by name. A value has its quotes, and each of its characters stands for a byte.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings(pub BTreeMap<String, String>);

fn latin(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

fn setting(line: &str) -> Option<(String, String)> {
    let line = line.trim_ascii_start();
    let (name, rest) = line.split_at(line.find([' ', '\t', '='])?);
    let (name, rest) = (name.to_ascii_lowercase(), rest.trim_start_matches([' ', '\t', '=']));
    let value = match rest.strip_prefix('\'') {
        Some(inside) => {
            &inside[..inside.replace(r"\\", "__").replace(r"\'", "__").replace("''", "__").find('\'')?]
        }
        None => rest.split(['#', ' ', '\t', '\r', '\n']).next()?,
    };
    let is_name = !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || "_.".contains(it));
    let is_local = LOCAL.contains(&&*name) || LOCAL_PREFIXES.iter().any(|it| name.starts_with(it));
    (is_name && !is_local).then(|| (name, format!("'{value}'")))
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        bytes => bytes.map_err(named(path)),
    }
}

impl Settings {
    pub fn parse(bytes: &[u8]) -> Settings {
        Settings(latin(bytes).lines().filter_map(setting).collect())
    }

    /// A missing file has none.
    pub fn read(path: &Path) -> io::Result<Settings> {
        read(path).map(|it| Settings::parse(&it))
    }

    /// Makes the file have these settings. Its comments and its other settings stay.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        let old = read(path)?;
        if Settings::parse(&old) == *self && path.exists() {
            return Ok(());
        }
        let old = latin(&old);
        let kept = old.lines().filter(|it| setting(it).is_none()).map(|it| format!("{it}\n"));
        let text =
            String::from_iter(kept.chain(self.0.iter().map(|(name, value)| format!("{name} = {value}\n"))));
        notes::write(path, &Vec::from_iter(text.chars().map(|it| it as u8)), true)
    }

    pub fn get(&self, name: &str) -> Option<&String> {
        self.0.get(name)
    }

    /// Takes over the value of one setting, or its absence.
    pub fn take(&mut self, name: &str, from: &Settings) {
        match from.get(name) {
            Some(value) => self.0.insert(name.to_owned(), value.clone()),
            None => self.0.remove(name),
        };
    }

    pub fn differences(&self, other: &Settings) -> BTreeSet<String> {
        self.0.keys().chain(other.0.keys()).filter(|it| self.get(it) != other.get(it)).cloned().collect()
    }
}

/// The settings that differ because they were changed on the standby since it last agreed with a primary. They stay: it may have been
/// the primary itself, and have restarted with a value that no other member has yet.
pub fn own_changes(own: &Settings, agreed: &Settings, primary: &Settings) -> BTreeSet<String> {
    own.differences(primary).into_iter().filter(|it| primary.get(it) == agreed.get(it)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_compared_as_postgresql_reads_them() {
        let written = Settings::parse(b"work_mem = '4MB'\na.b = 'it''s \\' #\\\\'\nc = ''\n");
        let by_hand = Settings::parse(
            b"# work_mem = 1\nwork_mem 2\n Work_Mem=4MB# x\r\na.b 'it''s \\' #\\\\' # 'y'\nc=''",
        );
        assert_eq!((written.0.len(), &written), (3, &by_hand));
        assert_eq!(written.get("a.b").unwrap(), r"'it''s \' #\\'");
    }

    #[test]
    fn recovery_settings_and_the_agents_own_are_never_mirrored() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(NAME);
        fs::write(&path, b"# caf\xe9\nprimary_conninfo = 'host=a'\nwork_mem = '1MB'\ngone = 1").unwrap();
        let primary =
            b"primary_conninfo = ''\nrecovery_target_name = 'x'\nrestore_command = 'cp'\ninclude 'x'\n\
            synchronous_standby_names = ''\nwork_mem = '2MB'\narchive_command = '\xc3\xbc\xa0'\n";
        Settings::parse(primary).write(&path).unwrap();
        assert_eq!(
            fs::read(&path).unwrap(),
            b"# caf\xe9\nprimary_conninfo = 'host=a'\narchive_command = '\xc3\xbc\xa0'\nwork_mem = '2MB'\n"
        );
    }

    #[test]
    fn a_change_of_the_primary_wins_and_one_of_the_standby_alone_stays() {
        let agreed = Settings::parse(b"both=1\nhere=1\nthere=1\nreset_here=1\nreset_there=1");
        let own = Settings::parse(b"both=2\nhere=2\nthere=1\nreset_there=1\nnew_here=1");
        let primary = Settings::parse(b"both=3\nhere=1\nthere=2\nreset_here=1\nnew_there=1");
        assert_eq!(Vec::from_iter(own_changes(&own, &agreed, &primary)), ["here", "new_here", "reset_here"]);
    }
}
