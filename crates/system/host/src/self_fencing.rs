//! How a host fences itself, from the settings of sbd. A new node gets the same (rule 6.6.1).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::wire::Request;
use crate::{Places, units};

/// The settings that users choose.
pub const OPTIONS: [&str; 4] =
    ["SBD_DELAY_START", "SBD_STARTMODE", "SBD_WATCHDOG_TIMEOUT", "SBD_TIMEOUT_ACTION"];

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SelfFencing {
    pub watchdog: Option<String>,
    pub disks: Vec<String>,
    /// `NAME=VALUE`.
    pub options: Vec<String>,
}

impl SelfFencing {
    /// `None` where it is off.
    pub(crate) fn of_host(places: &Places) -> Option<SelfFencing> {
        let text = places.sbd_settings().iter().find_map(|path| std::fs::read_to_string(path).ok())?;
        SelfFencing::read(&text, units::is_enabled("sbd.service"))
    }

    fn read(text: &str, has_sbd: bool) -> Option<SelfFencing> {
        let mut set: BTreeMap<String, String> = change::environment::assignments(text).into_iter().collect();
        set.retain(|_, value| !value.is_empty());
        let watchdog = set.get("SBD_WATCHDOG_DEV").cloned();
        let disks = set.get("SBD_DEVICE").into_iter().flat_map(|all| all.split(';'));
        let disks: Vec<String> = disks.filter(|disk| !disk.is_empty()).map(str::to_owned).collect();
        // Debian enables sbd when it is installed, also where it has nothing to work with
        let is_usable =
            !disks.is_empty() || watchdog.as_ref().is_some_and(|path| std::path::Path::new(path).exists());
        let options = OPTIONS.iter().filter_map(|name| Some(format!("{name}={}", set.get(*name)?))).collect();
        (set.contains_key("SYSTOLE_WATCHDOG_DEVICE") || (has_sbd && is_usable)).then_some(SelfFencing {
            watchdog,
            disks,
            options,
        })
    }

    /// These settings, with the devices of `own` where it names any.
    pub(crate) fn with_devices(&self, own: &SelfFencing) -> SelfFencing {
        let disks = if own.disks.is_empty() { &self.disks } else { &own.disks }.clone();
        let options = [&self.options[..], &own.options].concat();
        SelfFencing { watchdog: own.watchdog.clone().or_else(|| self.watchdog.clone()), disks, options }
    }

    /// The request that sets this on a host, or only checks that it could.
    pub(crate) fn request(&self, check_only: bool) -> Request {
        let mut words = vec!["enable".to_owned()];
        words.extend(self.watchdog.iter().map(|path| format!("watchdog={path}")));
        words.extend(self.disks.iter().map(|path| format!("device={path}")));
        words.extend(self.options.iter().cloned());
        words.extend(check_only.then(|| "--dry-run".to_owned()));
        Request::SelfFencing { words }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_node_gets_the_settings_with_its_own_devices() {
        let text = "SBD_WATCHDOG_DEV=/none\nSBD_WATCHDOG_TIMEOUT=7\nSBD_OPTS=\"-n a\"\n";
        assert_eq!(SelfFencing::read(text, true), None);
        let text = format!("{text}SBD_DEVICE=\"/a;/b\"\n");
        assert_eq!(SelfFencing::read(&text, false), None);
        let own = SelfFencing { watchdog: Some("/w".to_owned()), ..SelfFencing::default() };
        let request = SelfFencing::read(&text, true).unwrap().with_devices(&own).request(false);
        let Request::SelfFencing { words } = request else { panic!("{request}") };
        assert_eq!(words.join(" "), "enable watchdog=/w device=/a device=/b SBD_WATCHDOG_TIMEOUT=7");
    }
}
