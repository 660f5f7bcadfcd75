//! What `pcs stonith sbd enable` writes.

use host::self_fencing::OPTIONS as OPEN;
use platform::watchdog::{OWN_DEVICE, TimeoutAction, start_delay};

use super::{CLOSED, MOST_DEVICES, WATCHDOG};
use crate::words::Result;

/// Whether the cluster's start waits for sbd, and sbd for the cluster; it follows from `SBD_PACEMAKER`.
const SYNC: &str = "SBD_SYNC_RESOURCE_STARTUP";

/// What `enable` is to write.
#[derive(Debug, Default, PartialEq)]
pub struct Wanted {
    pub watchdog: Option<String>,
    pub devices: Vec<String>,
    settings: Vec<(String, String)>,
}

impl Wanted {
    /// `watchdog=PATH[@NODE]`, `device=PATH[@NODE]` (repeated), `SBD_…=VALUE`; of those for nodes only this one's.
    pub fn read(words: &[&str], host: &str, force: bool) -> Result<Wanted> {
        let (mut own, mut general) = (Wanted::default(), Wanted::default());
        for word in words {
            let (name, value) = word
                .split_once('=')
                .filter(|(_, value)| !value.is_empty())
                .ok_or_else(|| format!("missing value of '{word}' option; write name=value"))?;
            let (value, node) = match (name, value.rsplit_once('@')) {
                ("watchdog" | "device", Some((value, node))) => (value, Some(node)),
                _ => (value, None),
            };
            let wanted = if node.is_none() { &mut general } else { &mut own };
            match name {
                _ if node.is_some_and(|node| node != host) => {}
                "watchdog" | "device" if !value.starts_with('/') => {
                    return Err(format!("{name} path '{value}' is invalid: it must be absolute").into());
                }
                "watchdog" => wanted.watchdog = Some(value.to_owned()),
                "device" => wanted.devices.push(value.to_owned()),
                name => {
                    check(name, value, force)?;
                    general.settings.push((name.to_owned(), value.to_owned()));
                }
            }
        }
        general.watchdog = own.watchdog.or(general.watchdog);
        if !own.devices.is_empty() {
            general.devices = own.devices;
        }
        if general.devices.len() > MOST_DEVICES {
            return Err(
                format!("{} devices are too many: at most {MOST_DEVICES}", general.devices.len()).into()
            );
        }
        Ok(general)
    }

    /// All settings that are to change; none: the setting goes.
    pub fn changes(&self) -> Vec<(String, Option<String>)> {
        let watchdog = self.watchdog.clone().unwrap_or_else(|| WATCHDOG.to_owned());
        let disks = (!self.devices.is_empty()).then(|| format!("\"{}\"", self.devices.join(";")));
        let without_disks = disks.is_none().then(|| watchdog.clone());
        let mut changes = vec![
            ("SBD_WATCHDOG_DEV".to_owned(), Some(watchdog)),
            ("SBD_PACEMAKER".to_owned(), Some("yes".to_owned())),
            (SYNC.to_owned(), Some("yes".to_owned())),
            ("SBD_DEVICE".to_owned(), disks),
            (OWN_DEVICE.to_owned(), without_disks),
        ];
        changes.extend(self.settings.iter().map(|(name, value)| (name.clone(), Some(value.clone()))));
        changes
    }
}

fn check(name: &str, value: &str, force: bool) -> Result<()> {
    if CLOSED.contains(&name) || name == SYNC {
        return Err(format!("Cannot set option '{name}'; allowed are: {}", OPEN.join(", ")).into());
    }
    if !OPEN.contains(&name) && !force {
        let allowed = OPEN.join(", ");
        return Err(format!(
            "invalid option '{name}', allowed options are: {allowed}, use --force to override"
        )
        .into());
    }
    if name == "SBD_WATCHDOG_TIMEOUT" && value.parse::<u32>().is_err() {
        return Err(format!(
            "'{value}' is not a valid SBD_WATCHDOG_TIMEOUT value, use a non-negative integer"
        )
        .into());
    }
    let checked = match name {
        "SBD_TIMEOUT_ACTION" if !force => TimeoutAction::parse(value).map(drop),
        "SBD_DELAY_START" if !force => start_delay::parse(value, 0).map(drop),
        _ => Ok(()),
    };
    checked.map_err(|problem| format!("{problem}, use --force to override").into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sbd::{settings::changed, shown};

    fn read(words: &[&str]) -> std::result::Result<Wanted, String> {
        Wanted::read(words, "n1", false).map_err(|failure| failure.message)
    }

    #[test]
    fn own_values_go_before_general_ones() {
        let wanted =
            read(&["watchdog=/dev/w", "watchdog=/dev/w1@n1", "device=/dev/a", "device=/dev/b@n2"]).unwrap();
        assert_eq!(wanted.watchdog.as_deref(), Some("/dev/w1"));
        assert_eq!(wanted.devices, ["/dev/a"]);
    }

    #[test]
    fn mistakes_are_refused_with_the_way_out() {
        for (word, told) in [
            ("SBD_PACEMAKER=yes", "Cannot set option 'SBD_PACEMAKER'"),
            ("SBD_SYNC_RESOURCE_STARTUP=yes", "Cannot set option 'SBD_SYNC_RESOURCE_STARTUP'"),
            ("SBD_WATCHDOG_TIMEOT=5", "invalid option 'SBD_WATCHDOG_TIMEOT'"),
            ("SBD_WATCHDOG_TIMEOUT=5s", "non-negative integer"),
            ("SBD_TIMEOUT_ACTION=halt", "not a valid SBD_TIMEOUT_ACTION"),
            ("SBD_DELAY_START=soon", "not a valid SBD_DELAY_START"),
            ("device=disk", "must be absolute"),
            ("watchdog", "write name=value"),
        ] {
            let error = read(&[word]).unwrap_err();
            assert!(error.contains(told), "{word}: {error}");
        }
        assert!(
            read(&["device=/1", "device=/2", "device=/3", "device=/4"]).unwrap_err().contains("at most 3")
        );
    }

    #[test]
    fn with_disks_sbd_feeds_and_without_them_the_daemon_feeds() {
        let before = "# a comment\nSBD_PACEMAKER=no\nSBD_SYNC_RESOURCE_STARTUP=no\nSBD_WATCHDOG_TIMEOUT=5\n";
        let disks = changed(before, &read(&["device=/dev/a", "device=/dev/b"]).unwrap().changes());
        assert_eq!(
            disks,
            "# a comment\nSBD_PACEMAKER=yes\nSBD_SYNC_RESOURCE_STARTUP=yes\nSBD_WATCHDOG_TIMEOUT=5\n\
             SBD_WATCHDOG_DEV=/dev/watchdog\nSBD_DEVICE=\"/dev/a;/dev/b\"\n"
        );
        let none = changed(&disks, &read(&["SBD_WATCHDOG_TIMEOUT=10"]).unwrap().changes());
        assert_eq!(
            none,
            "# a comment\nSBD_PACEMAKER=yes\nSBD_SYNC_RESOURCE_STARTUP=yes\nSBD_WATCHDOG_TIMEOUT=10\n\
             SBD_WATCHDOG_DEV=/dev/watchdog\nSYSTOLE_WATCHDOG_DEVICE=/dev/watchdog\n"
        );
        assert_eq!(
            shown(&disks, "n1"),
            "SBD_SYNC_RESOURCE_STARTUP=yes\nSBD_WATCHDOG_TIMEOUT=5\n\nWatchdogs:\n  n1: /dev/watchdog\n\nDevices:\n  n1: /dev/a;/dev/b\n"
        );
    }
}
