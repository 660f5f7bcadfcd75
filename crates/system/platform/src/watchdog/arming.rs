//! Opening a watchdog, and setting it so that an unhealthy host is dead in time. One that cannot do that is disarmed
//! again: left alone it would reset a healthy host, at each boot.

use cluster_types::WatchdogTiming;

use super::device::{Device, Port};

/// The longest time that is asked of a device to find out what it can do: ten minutes.
const LONGEST: u64 = 600;

/// A watchdog that is armed and set.
pub(super) struct Armed {
    pub device: Box<dyn Device>,
    pub timing: WatchdogTiming,
}

/// Arms a watchdog. `bound`: milliseconds within which this host must be dead when it is not healthy. `taken_over`: a daemon has
/// ended without disarming it.
///
/// # Errors
/// Why it cannot be relied on, and what to do. It is disarmed then, unless it was armed before.
pub(super) fn arm(port: &dyn Port, bound: u64, taken_over: bool) -> Result<Armed, String> {
    WatchdogTiming::check_bound(bound)?;
    if port.stays_armed() {
        return Err(
            "it cannot be disarmed (nowayout), so stopping the cluster would reset the host: load its driver \
                    with nowayout=0"
                .to_owned(),
        );
    }
    let mut device = port.open()?;
    match is_reliable(&*device).and_then(|()| fit(&*device, bound)) {
        Ok(timing) => Ok(Armed { device, timing }),
        // whoever armed it left this host unwatched with all that runs on it: it may fire
        Err(problem) if taken_over => Err(problem),
        Err(problem) => Err(match device.disarm() {
            Ok(()) => problem,
            Err(error) => format!("{problem}; nor can it be disarmed ({error}): it may reset this host"),
        }),
    }
}

/// Whether it resets the host whatever becomes of the daemon.
fn is_reliable(device: &dyn Device) -> Result<(), String> {
    let abilities = device.abilities().map_err(|error| format!("not a watchdog device ({error})"))?;
    if abilities.alarm_only {
        return Err("it only raises an alarm and never resets the host: choose another device".to_owned());
    }
    if !abilities.outlives_daemon {
        return Err(
            "it is disarmed when its program is killed (no magic close), so the host would not be reset: choose \
                    another device"
                .to_owned(),
        );
    }
    Ok(())
}

/// Sets the best time within the bound that the device takes.
fn fit(device: &dyn Device, bound: u64) -> Result<WatchdogTiming, String> {
    let set = |seconds| WatchdogTiming::with_device(bound, device.set_timeout(seconds).ok()?);
    let fixed = || WatchdogTiming::with_device(bound, device.timeout().ok()?);
    WatchdogTiming::device_seconds(bound).find_map(set).or_else(fixed).ok_or_else(|| what_fits(device, bound))
}

/// What to declare so that the device can be used.
fn what_fits(device: &dyn Device, bound: u64) -> String {
    let longer = (bound / 1000..=LONGEST).find_map(|seconds| device.set_timeout(seconds).ok());
    match longer.or_else(|| device.timeout().ok()) {
        Some(seconds) => format!(
            "its minimum timeout is {seconds} s, too long for SBD_WATCHDOG_TIMEOUT={}: set \
             SBD_WATCHDOG_TIMEOUT={} or more, and stonith-watchdog-timeout to twice that",
            bound / 1000,
            seconds + 1
        ),
        None => "its timeout cannot be set: choose another device".to_owned(),
    }
}

/// Arms a watchdog and lets it starve, which resets this host: returns only if that fails. `tell` is given the seconds
/// left, each second.
///
/// # Errors
/// It cannot be opened or set, or it has not fired.
pub(super) fn starve(port: &dyn Port, seconds: u64, tell: &mut dyn FnMut(u64)) -> Result<(), String> {
    /// Seconds that a device may take longer than it was told.
    const GRACE: u64 = 5;
    let mut device = port.open()?;
    let set = (seconds..=LONGEST).find_map(|seconds| device.set_timeout(seconds).ok());
    let outcome = match set.or_else(|| device.timeout().ok()) {
        None => "not a watchdog device, or its timeout cannot be set".to_owned(),
        Some(seconds) => {
            for left in (0..=seconds + GRACE).rev() {
                tell(left);
                std::thread::sleep(std::time::Duration::from_secs(1));
            }
            format!("it did not reset this host within {} s: do not rely on it", seconds + GRACE)
        }
    };
    let disarmed = device.disarm();
    Err(disarmed
        .err()
        .map_or(outcome.clone(), |error| format!("{outcome}; nor can it be disarmed ({error})")))
}
