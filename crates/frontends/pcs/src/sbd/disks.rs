//! `pcs stonith sbd device setup`: disks get their header and times.

use std::process::Command;

use super::{MOST_DEVICES, PROGRAM};
use crate::words::{Options, Result};

/// Disks that are to be set up for sbd.
#[derive(Debug, Default, PartialEq)]
pub struct Setup {
    devices: Vec<String>,
    /// sbd's options and their seconds.
    times: Vec<(&'static str, u32)>,
}

/// Times of a disk, and sbd's options for them.
const TIMES: [(&str, &str); 4] = [
    ("watchdog-timeout", "-1"),
    ("allocate-timeout", "-2"),
    ("loop-timeout", "-3"),
    ("msgwait-timeout", "-4"),
];

impl Setup {
    /// `device=PATH` (repeated) and times.
    pub fn read(words: &[&str]) -> Result<Setup> {
        let mut setup = Setup::default();
        for word in words {
            let (name, value) = word
                .split_once('=')
                .filter(|(_, value)| !value.is_empty())
                .ok_or_else(|| format!("missing value of '{word}' option; write name=value"))?;
            if name == "device" {
                setup.devices.push(value.to_owned());
                continue;
            }
            let Some((_, option)) = TIMES.iter().find(|(known, _)| *known == name) else {
                let known = TIMES.map(|(name, _)| name).join(", ");
                return Err(format!("invalid option '{name}', allowed options are: device, {known}").into());
            };
            let seconds = value
                .parse()
                .map_err(|_| format!("'{value}' is not a valid {name} value, use a non-negative integer"))?;
            setup.times.push((option, seconds));
        }
        match setup.devices.len() {
            0 => Err("No device defined".into()),
            1..=MOST_DEVICES => Ok(setup),
            more => Err(format!("{more} devices are too many: at most {MOST_DEVICES}").into()),
        }
    }

    /// A message must be read, and a watchdog fire, before others rely on it.
    fn is_tight(&self) -> bool {
        let time =
            |option| self.times.iter().rfind(|(known, _)| *known == option).map(|(_, seconds)| *seconds);
        // what sbd takes when nothing is given
        time("-4").unwrap_or(10) < time("-1").unwrap_or(5).saturating_mul(2)
    }

    /// Overwrites them, after a question.
    pub fn run(&self, options: &Options) -> Result<()> {
        let all = self.devices.join("', '");
        host::guard::check(format_args!("overwrite '{all}'"))?;
        options.confirm(&format!("All current content on device(s) '{all}' will be overwritten"))?;
        if self.is_tight() {
            eprintln!("Warning: msgwait-timeout should be at least twice watchdog-timeout");
        }
        for device in &self.devices {
            eprintln!("Initializing device '{device}'...");
            let mut command = Command::new(PROGRAM);
            command.args(["-d", device]);
            for (option, seconds) in &self.times {
                command.args([*option, &seconds.to_string()]);
            }
            let output = command.arg("create").output();
            let output =
                output.map_err(|error| format!("{PROGRAM}: {error}; is the package sbd installed?"))?;
            if !output.status.success() {
                let said = String::from_utf8_lossy(&output.stderr);
                return Err(format!("Initialization of device '{device}' failed: {}", said.trim()).into());
            }
            eprintln!("Device '{device}' initialized successfully");
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disks_are_set_up_with_the_times_given() {
        let read = |words: &[&str]| Setup::read(words).map_err(|failure| failure.message);
        let setup =
            read(&["device=/dev/a", "msgwait-timeout=20", "device=/dev/b", "watchdog-timeout=10"]).unwrap();
        assert_eq!(setup.devices, ["/dev/a", "/dev/b"]);
        assert_eq!(setup.times, [("-4", 20), ("-1", 10)]);
        assert!(!setup.is_tight());
        assert!(read(&["device=/dev/a", "watchdog-timeout=10"]).unwrap().is_tight());
        for (word, told) in [
            ("watchdog-timeout=5", "No device defined"),
            ("device=", "write name=value"),
            ("loop-timeout=1s", "'1s' is not a valid loop-timeout value"),
            ("msgwait=5", "allowed options are: device, watchdog-timeout"),
        ] {
            let error = read(&[word]).unwrap_err();
            assert!(error.contains(told), "{word}: {error}");
        }
    }
}
