//! Asks systemd-logind to delay the host's shutdown, and to announce it.

use zbus::{Message, OwnedFd};

use super::sender::{ServiceSignals, add_match, connect};

const LOGIN: &str = "org.freedesktop.login1";
const ROOT: &str = "/org/freedesktop/login1";
const MANAGER: &str = "org.freedesktop.login1.Manager";

/// Shown by `systemd-inhibit --list`.
const LOCK: (&str, &str, &str, &str) =
    ("shutdown", "Systole", "its services move to other nodes first", "delay");

/// Waits until logind announces a shutdown or reboot, which is then delayed until the returned lock is dropped.
/// `address`: the bus, if not the system bus.
///
/// # Errors
/// There is no bus or no logind, or the connection was closed.
pub async fn wait_for_shutdown(address: Option<&str>) -> zbus::Result<OwnedFd> {
    let connection = connect(address).await?;
    let mut signals = ServiceSignals::new(&connection, LOGIN).await?;
    let inhibit = async {
        let rule =
            format!("type='signal',sender='{LOGIN}',interface='{MANAGER}',member='PrepareForShutdown'");
        add_match(&connection, &rule).await?;
        let answer = connection.call_method(Some(LOGIN), ROOT, Some(MANAGER), "Inhibit", &LOCK).await?;
        let lock: OwnedFd = answer.body().deserialize()?;
        Ok(lock)
    };
    let announcement = async move {
        while let Some(signal) = signals.next().await {
            if is_shutdown(&signal) {
                return Ok(());
            }
        }
        Err(zbus::Error::from(std::io::Error::other("the bus closed the connection")))
    };
    tokio::try_join!(inhibit, announcement).map(|(lock, ())| lock)
}

fn is_shutdown(signal: &Message) -> bool {
    signal.header().member().is_some_and(|member| member.as_str() == "PrepareForShutdown")
        && signal.body().deserialize::<bool>().unwrap_or(false)
}
