//! Asks systemd-logind to delay the host's shutdown, and to announce it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use zbus::{Message, OwnedFd};

use super::sender::{ServiceSignals, add_match, connect};
use super::units::host_has_bus;

const LOGIN: &str = "org.freedesktop.login1";
const ROOT: &str = "/org/freedesktop/login1";
const MANAGER: &str = "org.freedesktop.login1.Manager";

/// Shown by `systemd-inhibit --list`.
const LOCK: (&str, &str, &str, &str) =
    ("shutdown", "Systole", "its services move to other nodes first", "delay");

/// The pause between two attempts doubles from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// Attempts at the first lock, which take about a minute. After them the host counts as one without logind.
const FIRST_ATTEMPTS: u32 = 16;

/// Waits until logind announces a shutdown or reboot, which is then delayed until the returned lock is dropped. The lock is
/// taken again after a restart of the bus or of logind. `address`: the bus, if not the system bus.
///
/// # Errors
/// The host has no bus or no logind.
pub async fn wait_for_shutdown(address: Option<&str>) -> zbus::Result<OwnedFd> {
    let mut attempts_left = Some(if address.is_none() && host_has_bus() { FIRST_ATTEMPTS } else { 1 });
    let mut pause = FIRST_PAUSE;
    loop {
        let is_held = AtomicBool::new(false);
        let error = match hold_lock(address, &is_held).await {
            Ok(lock) => return Ok(lock),
            Err(error) => error,
        };
        if is_held.into_inner() {
            tracing::info!(%error, "the lock that delays this host's shutdown is lost: taking it again");
            (attempts_left, pause) = (None, FIRST_PAUSE);
        }
        attempts_left = attempts_left.map(|left| left - 1);
        if attempts_left == Some(0) {
            return Err(error);
        }
        tokio::time::sleep(pause).await;
        pause = LONGEST_PAUSE.min(pause * 2);
    }
}

/// One connection, and one logind. The lock is released on an error: nobody would hear the announcement, and a shutdown would
/// wait in vain.
async fn hold_lock(address: Option<&str>, is_held: &AtomicBool) -> zbus::Result<OwnedFd> {
    let connection = connect(address).await?;
    let mut signals = ServiceSignals::new(&connection, LOGIN).await?;
    let inhibit = async {
        let rule =
            format!("type='signal',sender='{LOGIN}',interface='{MANAGER}',member='PrepareForShutdown'");
        add_match(&connection, &rule).await?;
        let answer = connection.call_method(Some(LOGIN), ROOT, Some(MANAGER), "Inhibit", &LOCK).await?;
        let lock: OwnedFd = answer.body().deserialize()?;
        is_held.store(true, Ordering::Relaxed);
        Ok(lock)
    };
    let announcement = async move {
        while let Some(signal) = signals.next().await {
            if is_shutdown(&signal) {
                return Ok(());
            }
            // not when it leaves: a call would start a logind that was stopped on purpose
            if is_member(&signal, "NameOwnerChanged") && signals.has_owner() {
                return Err(zbus::Error::from(std::io::Error::other("systemd-logind was started")));
            }
        }
        Err(zbus::Error::from(std::io::Error::other("the bus closed the connection")))
    };
    tokio::try_join!(inhibit, announcement).map(|(lock, ())| lock)
}

fn is_shutdown(signal: &Message) -> bool {
    is_member(signal, "PrepareForShutdown") && signal.body().deserialize::<bool>().unwrap_or(false)
}

fn is_member(signal: &Message, name: &str) -> bool {
    signal.header().member().is_some_and(|member| member.as_str() == name)
}
