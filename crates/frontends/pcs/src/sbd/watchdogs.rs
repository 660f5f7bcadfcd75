//! `pcs stonith sbd watchdog …`: which there are, and whether one works.

use std::path::Path;

use platform::watchdog::sbd::watchdog_timeout;

use super::WATCHDOG;
use super::settings::{read, value_of};
use crate::words::{Options, Result};

/// All of this host; none is opened, which would arm it.
pub fn watchdogs() -> Vec<String> {
    let mut names: Vec<String> = std::fs::read_dir("/dev")
        .into_iter()
        .flatten()
        .flatten()
        .filter_map(|entry| entry.file_name().into_string().ok())
        .filter(|name| name.starts_with("watchdog"))
        .collect();
    names.sort();
    names.into_iter().map(|name| format!("/dev/{name}")).collect()
}

/// The one to be tested when none is named: the first goes by two names.
pub fn only_watchdog(all: &[String]) -> Result<&str> {
    let numbered: Vec<&String> = all.iter().filter(|path| *path != WATCHDOG).collect();
    match (&numbered[..], all) {
        ([one], _) => Ok(one),
        ([], [one]) => Ok(one),
        ([], _) => Err("No watchdog available".into()),
        _ => Err(format!(
            "Multiple watchdogs available, therefore, watchdog which should be tested has to be specified: {}",
            all.join(", ")
        )
        .into()),
    }
}

/// Resets this host, if the watchdog works.
pub fn test_watchdog(path: &str, options: &Options) -> Result<()> {
    host::guard::check("reset the host")?;
    options.confirm(
        "This operation is expected to force-reboot this system without following any shutdown procedures",
    )?;
    let bound = watchdog_timeout(value_of(&read()?.1, "SBD_WATCHDOG_TIMEOUT").as_deref())?;
    platform::watchdog::starve(Path::new(path), bound / 1000, &mut |left| {
        eprintln!("{path} is not fed any more: this host should be reset within {left} s");
    })
    .map_err(|error| format!("watchdog {path}: {error}").into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_only_watchdog_goes_by_two_names() {
        let all = |names: &[&str]| names.iter().map(|name| format!("/dev/{name}")).collect::<Vec<_>>();
        assert_eq!(only_watchdog(&all(&["watchdog", "watchdog0"])).unwrap(), "/dev/watchdog0");
        assert_eq!(only_watchdog(&all(&["watchdog"])).unwrap(), "/dev/watchdog");
        assert!(only_watchdog(&[]).unwrap_err().message.contains("No watchdog"));
        let several = all(&["watchdog", "watchdog0", "watchdog1"]);
        assert!(only_watchdog(&several).unwrap_err().message.contains("has to be specified"));
    }
}
