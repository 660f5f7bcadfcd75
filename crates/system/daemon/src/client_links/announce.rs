//! Tells the network where an address is, with the programs that `IPaddr2` uses at its start.

use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use agents::process::{self, Control, Environment, Spec};

/// Where distributions install the helpers of `resource-agents`.
const FOLDERS: [&str; 3] = ["/usr/libexec/heartbeat", "/usr/lib/heartbeat", "/usr/lib64/heartbeat"];

const TIMEOUT: Duration = Duration::from_secs(5);

/// Sends one gratuitous ARP or neighbour advertisement, if this host still has the address. A series could outlast the address's
/// move to another node.
pub(super) async fn announce(address: IpAddr) {
    let host = agents::worker::run(super::netlink::read).await;
    let Some((interface, prefix)) = host.ok().and_then(|it| it.place_of(address)) else { return };
    let pid_file = format!("/run/systole/send_arp-{address}.pid");
    let (name, arguments) = match address {
        IpAddr::V4(_) => {
            ("send_arp", format!("-i 200 -r 1 -p {pid_file} {interface} {address} auto not_used not_used"))
        }
        IpAddr::V6(_) => ("send_ua", format!("-i 200 -c 1 {address} {prefix} {interface}")),
    };
    let prepare = move || {
        // send_arp would kill whichever process has the id in a file that is left over
        let _ = std::fs::remove_file(pid_file);
        FOLDERS.iter().map(|it| Path::new(it).join(name)).find(|it| it.is_file())
    };
    let Ok(Some(program)) = tokio::time::timeout(TIMEOUT, agents::worker::run(prepare)).await else {
        return tracing::warn!("cannot announce {address}: {name} of resource-agents was not found");
    };
    let spec = Spec {
        program,
        arguments: arguments.split(' ').map(Into::into).collect(),
        environment: Environment::default(),
        input: None,
        timeout: TIMEOUT,
        spare_group: false,
        identity: None,
    };
    let ended = process::execute(&spec, Control::default()).await;
    tracing::debug!(end = ?ended.end, "announced {address} on {interface}");
}
