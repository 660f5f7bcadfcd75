//! `SBD_DELAY_START` where the daemon feeds the watchdog (rule 4.60.11). With disks, sbd itself delays the start.

use std::time::Duration;

use super::sbd;

/// The delay for a setting. `timeout` is the watchdog timeout in milliseconds.
///
/// # Errors
/// It is neither a boolean nor a time.
pub fn parse(text: &str, timeout: u64) -> Result<Duration, String> {
    let milliseconds = match cib::value::parse_boolean(text) {
        Some(is_on) => Some(if is_on { timeout.saturating_mul(2) } else { 0 }),
        None => cib::value::parse_with_unit(text).and_then(|time| u64::try_from(time).ok()),
    };
    milliseconds
        .map(Duration::from_millis)
        .ok_or_else(|| format!("'{text}' is not a valid SBD_DELAY_START value, use 'yes', 'no' or seconds"))
}

/// Waits for the delay. It counts from the start of Corosync, as sbd's does, so a restart of the daemon is not delayed.
pub fn wait() {
    // an armed watchdog would fire meanwhile
    if super::own_device().is_none_or(|device| super::port(&device).is_armed() == Some(true)) {
        return;
    }
    let delay = configured().inspect_err(|problem| tracing::warn!("{problem}; the start is not delayed"));
    let left = delay.unwrap_or_default().saturating_sub(corosync_age().unwrap_or_default());
    if !left.is_zero() {
        tracing::info!("waiting {:.0} s before joining the cluster (SBD_DELAY_START)", left.as_secs_f64());
        std::thread::sleep(left);
    }
}

fn configured() -> Result<Duration, String> {
    let Some(text) = sbd::setting("SBD_DELAY_START")? else { return Ok(Duration::ZERO) };
    parse(text.trim(), sbd::watchdog_timeout(sbd::setting("SBD_WATCHDOG_TIMEOUT")?.as_deref())?)
}

fn corosync_age() -> Option<Duration> {
    sbd::living("corosync").into_iter().filter_map(crate::process::age).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_read_as_sbd_reads_it() {
        let seconds = |text| parse(text, 5000).ok().map(|delay| delay.as_secs());
        assert_eq!(["no", "0", "yes", "1", "71", "2min"].map(seconds), [0, 0, 10, 10, 71, 120].map(Some));
        assert_eq!(["soon", "-3"].map(seconds), [None; 2]);
    }
}
