//! Whether the server would start with its configuration files as they are now.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;

use crate::instance::Instance;
use crate::process::{self, seconds};
use crate::psql::Session;

/// The last value in the files of each setting that the checks need. The server reads the files for this.
const VALUES: &str = r"SELECT DISTINCT ON (lower(name)) lower(name), setting FROM pg_show_all_file_settings()
    WHERE name ~* '^(ssl|ssl_.*_file|.*_preload_libraries|dynamic_library_path|fsync|allow_alter_system)$' ORDER BY lower(name), seqno DESC";

pub type Values = BTreeMap<String, String>;

/// The value of `synchronous_commit` after a start, or why the settings do not load. It needs no login.
pub fn parse_settings(instance: &Instance) -> io::Result<Result<String, String>> {
    let mut command = instance.postgres(&["-C", "synchronous_commit"]);
    let output = process::output(command.args(["-c", "lc_messages=C"]), seconds(20))?;
    match output.status.code() {
        Some(0) => Ok(Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())),
        Some(_) => Ok(Err(first_error(&String::from_utf8_lossy(&output.stderr)))),
        None => Err(io::Error::other("the test of the configuration was killed")),
    }
}

/// Without the time and the process id, which would change the report at each test.
fn first_error(said: &str) -> String {
    let message = |line| ["LOG:  ", "FATAL:  ", "postgres: "].iter().find_map(|it| str::split_once(line, it));
    let mut messages = said.lines().filter_map(|line| Some(message(line)?.1));
    messages.find(|it| !it.starts_with("skipping")).unwrap_or("'postgres -C' fails").to_owned()
}

/// Needs [`crate::role::Rights::sees_files`].
pub fn values(session: &mut Session) -> io::Result<Values> {
    let rows = session.rows(VALUES)?.into_iter().filter_map(|it| <[String; 2]>::try_from(it).ok());
    Ok(rows.map(|[name, value]| (name, value)).collect())
}

/// The same. A reload keeps the old rules after such an error, but a start fails.
pub fn hba_error(session: &mut Session) -> io::Result<Option<String>> {
    let query = "SELECT 'line ' || line_number || ' of pg_hba.conf: ' || error FROM pg_hba_file_rules() WHERE error IS NOT NULL";
    Ok(session.column(query)?.into_iter().next())
}

pub fn is_off(value: &str) -> bool {
    ["off", "of", "false", "f", "no", "n", "0"].contains(&&*value.to_lowercase())
}

/// A certificate or key that the server could not read at its start.
pub fn missing_certificate(instance: &Instance, values: &Values) -> Option<String> {
    values.get("ssl").filter(|it| !is_off(it))?;
    let defaults = [
        ("ssl_cert_file", "server.crt"),
        ("ssl_key_file", "server.key"),
        ("ssl_ca_file", ""),
        ("ssl_crl_file", ""),
    ];
    defaults.into_iter().find_map(|(name, default)| {
        let file = Some(values.get(name).map_or(default, String::as_str)).filter(|it| !it.is_empty())?;
        File::open(instance.data(file)).err().map(|error| format!("{name} {file}: {error}"))
    })
}

/// A preloaded library that is not installed. `None` also if it is unknown where the libraries are.
pub fn missing_library(instance: &Instance, values: &Values) -> Option<String> {
    let places =
        ["../lib", "../lib/postgresql", "../lib64/pgsql"].map(|it| instance.layout().bindir.join(it));
    let directory = places.into_iter().find(|it| it.join("plpgsql.so").exists())?;
    if values.get("dynamic_library_path").is_some_and(|it| it != "$libdir") {
        return None;
    }
    ["shared_preload_libraries", "session_preload_libraries"].into_iter().find_map(|setting| {
        let names = values.get(setting)?.split(',').map(|it| it.trim().trim_matches('"'));
        let is_missing = |name: &&str| {
            let file = name.trim_start_matches("$libdir/");
            !file.is_empty()
                && [file.to_owned(), format!("{file}.so")].iter().all(|it| !directory.join(it).exists())
        };
        names
            .into_iter()
            .find(is_missing)
            .map(|name| format!("the library {name} of {setting} is not installed"))
    })
}

/// What only a running server can tell, or what `postgres -C` does not try.
pub fn other_error(
    instance: &Instance,
    session: &mut Session,
    values: &Values,
) -> io::Result<Option<String>> {
    Ok(hba_error(session)?
        .or_else(|| missing_certificate(instance, values))
        .or_else(|| missing_library(instance, values)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_is_the_same_at_each_test() {
        let said = "2027-01-05 02:55:16.484 GMT [1] LOG:  skipping missing configuration file \"/b\"\n\
            2027-01-05 02:55:16.484 GMT [1] LOG:  unrecognized configuration parameter \"foo\" in file \"/a\" line 8\n\
            2027-01-05 02:55:16.484 GMT [1] FATAL:  configuration file \"/a\" contains errors\n";
        assert_eq!(first_error(said), "unrecognized configuration parameter \"foo\" in file \"/a\" line 8");
        assert_eq!(first_error("postgres: could not access \"/a\""), "could not access \"/a\"");
    }
}
