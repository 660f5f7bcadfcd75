//! What takes this host down when it is not healthy any more, as far as that can be relied on (rules 4.59, 4.60).

use std::path::PathBuf;

use super::{Watchdog, sbd};

/// sbd feeds its watchdog as long as it reads its disks, whatever the node's health (its `inquisitor_child`).
const ONLY_MESSAGES: &str = "sbd with disks resets it on a poison pill, but not when it loses quorum: fence it with a fence_sbd device";

/// What this host has. It is believed for what it does, not for what runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SelfFencing {
    /// A watchdog for the daemon to feed, and the milliseconds within which an unhealthy host is to be dead.
    Own { device: PathBuf, bound: u64 },
    /// sbd with disks, and its time in milliseconds.
    Disks { bound: u64 },
    /// Nothing: why, and what to do.
    Nothing(String),
}

/// What the node is told of it, and the watchdog that this daemon feeds.
pub struct Protection {
    pub watchdog: Option<Watchdog>,
    /// Something takes this host down: by itself, or when the node wants it.
    pub is_there: bool,
    /// Milliseconds within which an unhealthy host is dead.
    pub bound: Option<u64>,
    /// Why the others must not take this host for dead after a while.
    pub problem: Option<String>,
}

impl SelfFencing {
    /// Looks at the environment, at sbd's settings and at its processes.
    pub fn of_host() -> SelfFencing {
        SelfFencing::read(super::own_device(), sbd::setting, !sbd::processes().is_empty())
            .unwrap_or_else(SelfFencing::Nothing)
    }

    /// Arms the daemon's own watchdog, if that is what this host has. One that cannot be used keeps the node out only
    /// where others would rely on it. `inherited`: see [`Watchdog::arm`].
    pub fn begin(self, inherited: Option<u64>) -> Protection {
        let nothing =
            |bound, problem| Protection { watchdog: None, is_there: false, bound, problem: Some(problem) };
        match self {
            SelfFencing::Own { device, bound } => match Watchdog::arm(&device, bound, inherited) {
                Ok(watchdog) => {
                    Protection { watchdog: Some(watchdog), is_there: true, bound: Some(bound), problem: None }
                }
                Err(problem) => {
                    tracing::error!("this host is not protected by a watchdog: {problem}");
                    nothing(Some(bound), problem)
                }
            },
            SelfFencing::Disks { bound } => {
                Protection { is_there: true, ..nothing(Some(bound), ONLY_MESSAGES.to_owned()) }
            }
            SelfFencing::Nothing(problem) => nothing(sbd::declared_timeout(), problem),
        }
    }

    fn read(
        own: Option<PathBuf>,
        setting: impl Fn(&str) -> Result<Option<String>, String>,
        sbd_runs: bool,
    ) -> Result<SelfFencing, String> {
        let disks = sbd::configured_disks(&setting)?;
        let bound = || sbd::watchdog_timeout(setting("SBD_WATCHDOG_TIMEOUT")?.as_deref());
        Ok(match (own, sbd_runs) {
            (_, true) if !disks.is_empty() => {
                SelfFencing::Disks { bound: sbd::stored_timeout(&disks).map_or_else(bound, Ok)? }
            }
            (Some(device), _) => SelfFencing::Own { device, bound: bound()? },
            (None, true) => SelfFencing::Nothing(
                "sbd runs without disks, waits for Pacemaker and never resets this host: 'pcs stonith sbd \
                 enable' makes Systole feed the watchdog instead, after the next cluster start"
                    .to_owned(),
            ),
            (None, false) if !disks.is_empty() => SelfFencing::Nothing(
                "sbd, which must watch the disks of SBD_DEVICE, is not running: 'systemctl status sbd' shows why"
                    .to_owned(),
            ),
            (None, false) => SelfFencing::Nothing(
                "nothing feeds a watchdog here: 'pcs stonith sbd enable' makes Systole do it after the next \
                 cluster start"
                    .to_owned(),
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(own: Option<&str>, settings: &[(&str, &str)], sbd_runs: bool) -> Result<SelfFencing, String> {
        let value = |name: &str| settings.iter().find(|(known, _)| *known == name);
        let setting = |name: &str| Ok(value(name).map(|(_, value)| (*value).to_owned()));
        SelfFencing::read(own.map(PathBuf::from), setting, sbd_runs)
    }

    #[test]
    fn sbd_counts_only_alive_and_with_disks() {
        let disks = [("SBD_DEVICE", "/nonexistent/disk"), ("SBD_WATCHDOG_TIMEOUT", "10s")];
        let own = Some("/dev/watchdog");
        let fed = |bound| Ok(SelfFencing::Own { device: "/dev/watchdog".into(), bound });
        assert_eq!(read(own, &disks, true), Ok(SelfFencing::Disks { bound: 10_000 }));
        assert_eq!(read(own, &disks, false), fed(10_000));
        assert_eq!(read(own, &[], true), fed(if cfg!(target_arch = "s390x") { 15_000 } else { 5000 }));
        for (settings, sbd_runs, told) in [
            (&[][..], true, "sbd runs without disks"),
            (&disks[..], false, "is not running"),
            (&[][..], false, "nothing feeds a watchdog"),
        ] {
            let found = read(None, settings, sbd_runs);
            assert!(matches!(&found, Ok(SelfFencing::Nothing(why)) if why.contains(told)), "{found:?}");
        }
        assert!(read(own, &[("SBD_WATCHDOG_TIMEOUT", "soon")], false).is_err());
    }
}
