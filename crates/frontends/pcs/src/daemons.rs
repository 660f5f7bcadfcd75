//! The sections of `pcs status` about services. A file or the demo has none.

use commands::Session;
use host::Places;
use host::fleet::Fleet;

fn is_of_this_host(session: &Session) -> bool {
    session.is_live() && client::Client::default_socket() == std::path::Path::new(client::DEFAULT_SOCKET)
}

/// Whether the host service of each node answers. Only root can ask.
pub fn print_hosts(session: &Session) {
    let nodes = if is_of_this_host(session) { host::facts::nodes(&Places::system()) } else { Vec::new() };
    if !nodes.is_empty()
        && let Ok(fleet) = Fleet::open(&Places::system())
    {
        println!("\nPCSD Status:");
        _ = crate::hosts::auth::print_states(&fleet, &nodes);
    }
}

pub fn print_local(session: &Session) {
    let daemons = if is_of_this_host(session) { host::daemons() } else { Vec::new() };
    if !daemons.is_empty() {
        println!("\nDaemon Status:");
    }
    for (name, state) in daemons {
        let active = if state.is_active { "active" } else { "inactive" };
        println!("  {name}: {active}/{}", if state.is_enabled { "enabled" } else { "disabled" });
    }
}
