//! The socket file by which Checkmk's agent recognises a running cluster. Nothing listens on it, so a client is refused
//! at once.

use std::io::ErrorKind;
use std::os::unix::net::UnixDatagram;

use crate::Paths;

const SOCKET: &str = "/run/crm/cib_ro";

pub(crate) fn announce(paths: &Paths) {
    if !paths.shared
        && let Err(error) = UnixDatagram::bind(SOCKET)
        && error.kind() != ErrorKind::AddrInUse
    {
        tracing::warn!("cannot create {SOCKET}, so Checkmk will not find this cluster: {error}");
    }
}

pub(crate) fn withdraw(paths: &Paths) {
    if !paths.shared {
        // if it stays, Checkmk runs crm_mon and reports that the cluster is down
        let _ = std::fs::remove_file(SOCKET);
    }
}
