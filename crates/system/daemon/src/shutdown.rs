//! When the host goes down, the node leaves first: its services move while everything that they need is still up. The
//! host's login manager waits for that, since the daemon holds a lock until it ends.

use tokio::sync::mpsc;

use crate::driver::Command;

/// Has the node leave as soon as a shutdown or reboot was asked for. Without a login manager it hears of that when systemd
/// stops its unit.
pub(crate) async fn watch(commands: mpsc::Sender<Command>) {
    match agents::systemd::logind::wait_for_shutdown(None).await {
        Ok(_lock) => {
            tracing::info!("systemd-logind announced that the host is shutting down");
            // the driver may have ended already
            let _ = commands.send(Command::Shutdown).await;
            // the lock goes with this process
            std::future::pending::<()>().await;
        }
        Err(error) => {
            tracing::info!(%error, "the host's shutdown is noticed only when this service is stopped")
        }
    }
}
