//! `SBD_TIMEOUT_ACTION`: what happens to an unhealthy host just before its watchdog would reset it (rule 4.60.11).

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Reboot,
    Off,
    Crashdump,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeoutAction {
    flush: bool,
    end: End,
}

impl TimeoutAction {
    const DEFAULT: TimeoutAction = TimeoutAction { flush: true, end: End::Reboot };

    /// Leaves everything to the watchdog.
    pub(super) const NONE: TimeoutAction = TimeoutAction { flush: false, end: End::Reboot };

    /// # Errors
    /// sbd would not accept the text.
    pub fn parse(text: &str) -> Result<TimeoutAction, String> {
        text.splitn(2, ',').try_fold(TimeoutAction::DEFAULT, |action, word| match word {
            "flush" | "noflush" => Ok(TimeoutAction { flush: word == "flush", ..action }),
            "reboot" => Ok(TimeoutAction { end: End::Reboot, ..action }),
            "off" => Ok(TimeoutAction { end: End::Off, ..action }),
            "crashdump" => Ok(TimeoutAction { end: End::Crashdump, ..action }),
            _ => Err(format!(
                "'{text}' is not a valid SBD_TIMEOUT_ACTION value, use 'flush' or 'noflush', 'reboot', 'off' or \
                 'crashdump', or one of each, such as 'flush,reboot'"
            )),
        })
    }

    /// This host's setting. An invalid one is logged and ignored.
    pub fn of_host() -> TimeoutAction {
        let parse = |text: Option<String>| text.map(|text| TimeoutAction::parse(text.trim())).transpose();
        let action = super::sbd::setting("SBD_TIMEOUT_ACTION").and_then(parse);
        let action = action.inspect_err(|problem| tracing::warn!("{problem}; the host will be rebooted"));
        action.ok().flatten().unwrap_or(TimeoutAction::DEFAULT)
    }

    /// The key for `/proc/sysrq-trigger`.
    #[must_use]
    pub fn key(self) -> &'static str {
        match self.end {
            End::Reboot => "b",
            End::Off => "o",
            End::Crashdump => "c",
        }
    }

    /// Called when feeding stops. The flush has its own thread, because storage may hang.
    pub(super) fn prepare(self) {
        if self.flush {
            let _ = std::thread::Builder::new().name("flush".to_owned()).spawn(rustix::fs::sync);
        }
    }

    /// Called shortly before the watchdog fires. It still does if this fails.
    pub(super) fn perform(self, disarm: impl FnOnce()) {
        let Ok(mut trigger) = std::fs::File::options().write(true).open("/proc/sysrq-trigger") else {
            return;
        };
        let mut press = |key: &str| std::io::Write::write_all(&mut trigger, key.as_bytes());
        if self.end == End::Crashdump {
            // a reset would interrupt the dump
            disarm();
            let _ = press(self.key());
            let _ = press(TimeoutAction::DEFAULT.key());
        } else {
            let _ = press(self.key());
        }
    }

    /// Milliseconds after the last feeding at which to [`perform`](Self::perform), for a device with this timeout. A
    /// reboot is left to the device.
    pub(super) fn due_after(self, timeout: u64) -> Option<u64> {
        (self.end != End::Reboot).then_some(timeout / 2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_read_as_sbd_reads_it() {
        let read = |text| TimeoutAction::parse(text).map(|action| (action.flush, action.key())).ok();
        assert_eq!(
            ["off", "noflush", "crashdump,noflush", "flush,reboot"].map(read),
            [(true, "o"), (false, "b"), (false, "c"), (true, "b")].map(Some)
        );
        assert_eq!(["", "halt", "off,", "flush,off,reboot"].map(read), [None; 4]);
    }
}
