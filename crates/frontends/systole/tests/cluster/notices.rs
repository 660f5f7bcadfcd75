//! The events that the host service adds.

use client::Client;

use crate::host::{Host, answer};

#[test]
fn a_notice_is_among_the_events() {
    let host = Host::start("<configuration><crm_config/><nodes/><resources/><constraints/></configuration>");
    Client::connect(host.socket()).unwrap().record_notice("host n4 is now trusted").unwrap();
    let events = answer(host.tools.command(&format!("{} events", env!("CARGO_BIN_EXE_systole"))));
    assert!(events.out.contains("host n4 is now trusted"), "{events:?}");
}
