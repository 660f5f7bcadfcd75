//! Chooses the way to systemd: the system bus while that answers, and otherwise the private socket (rule 4.6.8).

use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use zbus::Connection;

use super::bus::{Bus, BusError};
use super::sender::{DBUS, DBUS_PATH};
use super::{Inner, QUESTION, Systemd, units};

const PRIVATE_SOCKET: &str = "/run/systemd/private";

/// A bus that has not accepted a connection after so long races with the private socket.
const HEAD_START: Duration = Duration::from_millis(500);

/// The bus is pinged at this interval, and has as long to answer.
const PING: Duration = Duration::from_secs(2);

/// Pause between two attempts to return to the bus.
const RETRY: Duration = Duration::from_secs(1);

/// Whether systemd answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Contact {
    /// In the usual way.
    Works,
    /// Only on its private socket, although the host has a bus.
    WithoutBus,
    /// Not within ten seconds.
    None,
}

impl Systemd {
    /// Asks systemd something that changes nothing.
    pub async fn contact(&self) -> Contact {
        let ask = self.retry(|bus| async move { bus.version().await.map(|_| bus.is_direct()) });
        match tokio::time::timeout(QUESTION, ask).await {
            Ok(Ok(true)) if self.0.address.is_some() || units::host_has_bus() => Contact::WithoutBus,
            Ok(Ok(_) | Err(BusError::Refused { .. })) => Contact::Works,
            _ => Contact::None,
        }
    }

    pub(super) async fn connect(&self) -> Result<Bus, BusError> {
        let mut on_bus = std::pin::pin!(Bus::connect(self.0.address.as_deref()));
        let Some(socket) = self.private_socket() else { return on_bus.await };
        let direct = async {
            let bus = Bus::connect_directly(&socket).await?;
            tracing::debug!("D-Bus does not answer: using systemd's private socket");
            Ok::<_, BusError>(bus.with_task(return_to_bus(Arc::downgrade(&self.0), self.0.address.clone())))
        };
        match tokio::time::timeout(HEAD_START, &mut on_bus).await {
            Ok(Ok(bus)) => Ok(with_pings(bus)),
            Ok(Err(error)) => direct.await.map_err(|_| error),
            Err(_) => tokio::select! {
                Ok(bus) = direct => Ok(bus),
                connected = on_bus => connected.map(with_pings),
            },
        }
    }

    /// Another bus than the host's own may lead to another systemd.
    fn private_socket(&self) -> Option<PathBuf> {
        let is_usual = self.0.address.is_none() && std::env::var_os("DBUS_SYSTEM_BUS_ADDRESS").is_none();
        let usual = (is_usual && rustix::process::geteuid().is_root()).then(|| PRIVATE_SOCKET.into());
        self.0.private_socket.clone().or(usual).filter(|path| path.exists())
    }
}

fn with_pings(bus: Bus) -> Bus {
    let connection = bus.connection();
    bus.with_task(close_when_silent(connection))
}

/// All that wait for a reply or a signal then connect again. If the bus delivers their old calls later, systemd cannot look up the
/// sender's permissions, and starts no job.
async fn close_when_silent(connection: Connection) {
    while !connection.is_closed() {
        tokio::time::sleep(PING).await;
        let ping = connection.call_method(Some(DBUS), DBUS_PATH, Some(DBUS), "GetId", &());
        if tokio::time::timeout(PING, ping).await.is_err() {
            // it counts as closed in any case
            let _ = connection.clone().close().await;
        }
    }
}

/// Replaces the direct connection as soon as the bus answers. An attempt has no timeout, so that only one waits for a bus that hangs.
async fn return_to_bus(systemd: Weak<Inner>, address: Option<String>) {
    loop {
        tokio::time::sleep(RETRY).await;
        if let Ok(bus) = Bus::connect(address.as_deref()).await {
            let Some(systemd) = systemd.upgrade() else { return };
            *systemd.bus.lock().await = Some(Arc::new(with_pings(bus)));
            return;
        }
    }
}
