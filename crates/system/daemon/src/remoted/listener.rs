//! The remote daemon's TCP port (rule 4.72.1). Only authenticated streams leave this module, so a port scan or a wrong
//! key does not disturb the cluster's connection.

use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use cluster::remote::LinkEnd;
use rustix::net::sockopt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};

use crate::DaemonError;
use crate::remote::{Credentials, Side, Stream, default_port, setting};

/// Time for a handshake (rule 4.91.6).
const HANDSHAKE: Duration = Duration::from_secs(10);

/// Most handshakes at once. The oldest makes room, so idle connections cannot lock the cluster out.
const MOST_HANDSHAKES: usize = 64;

/// After this much silence the kernel checks whether the cluster node is still there.
const KEEPALIVE: Duration = Duration::from_secs(120);

pub(super) async fn bind(port: Option<u16>) -> Result<TcpListener, DaemonError> {
    let port = port.map_or_else(default_port, Ok).map_err(DaemonError::Listen)?;
    let given = setting("remote_address");
    let bound = match TcpListener::bind((given.as_deref().unwrap_or("::"), port)).await {
        // a host without IPv6
        Err(_) if given.is_none() => TcpListener::bind(("0.0.0.0", port)).await,
        bound => bound,
    };
    let place = format!("{} port {port}", given.as_deref().unwrap_or("all addresses,"));
    let listener = bound.map_err(|error| DaemonError::Listen(format!("{place}: {error}")))?;
    tracing::info!("waiting for a cluster on {place}");
    Ok(listener)
}

pub(super) async fn serve(listener: TcpListener, streams: mpsc::Sender<Stream>) {
    let (mut handshakes, mut by_age) = (JoinSet::new(), VecDeque::<AbortHandle>::new());
    loop {
        let (socket, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        while handshakes.try_join_next().is_some() {}
        by_age.retain(|handshake| !handshake.is_finished());
        let excess = (by_age.len() + 1).saturating_sub(MOST_HANDSHAKES);
        by_age.drain(..excess).for_each(|oldest| oldest.abort());
        let streams = streams.clone();
        by_age.push_back(handshakes.spawn(async move {
            let peer = peer.ip().to_canonical();
            match tokio::time::timeout(HANDSHAKE, authenticate(socket)).await {
                Ok(Ok(stream)) => drop(streams.send(stream).await),
                Ok(Err(LinkEnd::Lost(_))) | Err(_) => tracing::debug!("{peer} did not finish the handshake"),
                Ok(Err(end)) => tracing::warn!("refused a connection from {peer}: {}", end.reason()),
            }
        }));
    }
}

async fn authenticate(socket: TcpStream) -> Result<Stream, LinkEnd> {
    if let Err(error) = detect_dead_peer(&socket) {
        tracing::warn!(%error, "cannot set the timeouts of a connection");
    }
    Credentials::of_host(Side::Server)?.authenticate(socket).await
}

fn detect_dead_peer(socket: &TcpStream) -> io::Result<()> {
    sockopt::set_socket_keepalive(socket, true)?;
    sockopt::set_tcp_keepidle(socket, KEEPALIVE)?;
    // rule 4.91.8
    if let Ok(text) = std::env::var("SBD_WATCHDOG_TIMEOUT") {
        let timeout = platform::watchdog::sbd::watchdog_timeout(Some(&text)).map_err(io::Error::other)?;
        sockopt::set_tcp_user_timeout(socket, u32::try_from(timeout / 2).unwrap_or(u32::MAX))?;
    }
    Ok(())
}
