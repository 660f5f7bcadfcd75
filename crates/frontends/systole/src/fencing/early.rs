//! Offers early fencing once the devices of all nodes have passed their test.

use std::io::IsTerminal;

use change::{Change, Configuration};
use cluster::fencing::power::PowerLevel;
use commands::fencing::Fences;
use commands::{Problem, Session, clock};

const SETTINGS: [(&str, &str); 2] = [("early-fencing", "if-off"), ("early-fencing-hurry", "true")];

const OFFER: &str = "All nodes are tested, and their devices can report a power loss. With early fencing, services then move in about \
    a second, without waiting for Corosync.\nThe risk: if a device wrongly reports 'off' just while its host is stalled or cut \
    off, that host's services run twice.";

/// Without `may_ask` or a terminal, it prints the command.
pub(super) fn offer(session: &mut Session, may_ask: bool) -> Result<(), Problem> {
    let (cib, _) = cib::Cib::from_document(&session.cib()?);
    let options = cib.cluster_options(&cib::rule::RuleInput::at(clock::now())).options;
    let (live, fences) = (session.client()?.status()?, Fences::in_use(session)?);
    let is_possible = live.failover.is_some_and(|it| it.silence_ms.is_some())
        && live.members.iter().all(|it| PowerLevel::of(&it.name, &fences.devices).is_ok());
    if !is_possible || options.early_fencing || !options.fencing_enabled {
        return Ok(());
    }
    println!("\n{OFFER}");
    if !(may_ask && std::io::stdin().is_terminal() && crate::trial::agrees("Turn it on?")) {
        println!(
            "To turn it on: pcs property set {}",
            SETTINGS.map(|(name, value)| format!("{name}={value}")).join(" ")
        );
        return Ok(());
    }
    let change = Change::SetProperties {
        values: SETTINGS.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec(),
    };
    session.edit("systole", |it: &mut Configuration| Ok::<_, Problem>(change::apply(it, &change, false)?))?;
    println!("Early fencing is on. 'systole status' shows how soon a power loss is noticed.");
    Ok(())
}
