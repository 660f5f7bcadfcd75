//! Whether the others may wait for this cluster's watchdogs (rule 4.59.3).

use change::Configuration;
use commands::Session;

use super::settings::{read, value_of};
use crate::wording::Told;
use crate::words::Result;

/// Refuses to have the others wait for watchdogs that would not fire: with that property each host that has none leaves
/// the cluster (rule 4.59.3).
pub fn check_property(session: &mut Session, words: &[&str], force: bool) -> Result<()> {
    if let Some(value) = words.iter().find_map(|word| wrong_time(word)) {
        return Err(Told::default().refuse(format!(
            "'{value}' is not a valid stonith-watchdog-timeout value, use time interval (e.g. 1, 2s, 3m, 4h, ...)"
        )));
    }
    if !words.iter().any(|word| turns_waiting_on(word)) {
        return Ok(());
    }
    let properties = change::properties::of_all_sets(&Configuration::new(session.cib()?));
    let is_fed = properties.iter().any(|(name, value)| name == "have-watchdog" && value == "true");
    if !session.is_live() {
        let text = "stonith-watchdog-timeout can only be unset or set to 0 while SBD is disabled";
        return if is_fed { Ok(()) } else { Err(Told::default().refuse(text)) };
    }
    let has_disks =
        value_of(&read()?.1, "SBD_DEVICE").is_some() && !platform::watchdog::sbd::processes().is_empty();
    let reason = match (is_fed, has_disks) {
        (true, false) => return Ok(()),
        (false, _) => "no watchdog is fed; run 'pcs stonith sbd enable' on each host and restart the cluster",
        (true, true) => {
            "SBD is enabled with devices: it does not reset a host that has lost quorum; add a fence_sbd device \
             with 'pcs stonith create'"
        }
    };
    let text = format!("stonith-watchdog-timeout can only be unset or set to 0 while {reason}");
    if !force {
        return Err(format!("{text}, use --force to override").into());
    }
    eprintln!("Warning: {text}");
    Ok(())
}

fn wrong_time(word: &str) -> Option<&str> {
    let value = word.strip_prefix("stonith-watchdog-timeout=").filter(|value| !value.is_empty())?;
    (value.starts_with('-') || cib::value::parse_with_unit(value).is_none()).then_some(value)
}

fn turns_waiting_on(word: &str) -> bool {
    let Some(("stonith-watchdog-timeout" | "fencing-watchdog-timeout", value)) = word.split_once('=') else {
        return false;
    };
    cib::value::parse_with_unit(value).is_some_and(|time| time != 0)
}

/// Whether the cluster, if it runs, takes lost hosts for dead after a while.
pub fn others_wait() -> bool {
    let document = Session::open(None).and_then(|mut session| session.cib());
    let properties = document.map(|document| change::properties::of_all_sets(&Configuration::new(document)));
    properties.is_ok_and(|all| all.iter().any(|(name, value)| turns_waiting_on(&format!("{name}={value}"))))
}

/// Stops the cluster from relying on watchdogs. `keep_fencing`: not if that is its only way to fence.
pub fn turn_off(keep_fencing: bool) -> Result<()> {
    if !others_wait() {
        return Ok(());
    }
    Session::open(None)?.edit("pcs", |configuration| -> Result<()> {
        if keep_fencing && !configuration.resources().into_iter().any(|it| configuration.is_fence_device(it)) {
            return Err("Requested action leaves the cluster with no enabled means to fence nodes, use --force to override".into());
        }
        let properties = configuration.section_or_new("crm_config");
        for pair in configuration.descendants(properties) {
            if configuration.attribute(pair, "name").ends_with("-watchdog-timeout") {
                configuration.document.set_attribute(pair, "value", "0");
            }
        }
        Ok(())
    })?;
    eprintln!("stonith-watchdog-timeout was set to 0");
    Ok(())
}
