//! The copies of the cluster's services that run on a host before it joins. The cluster would stop both copies, and might then
//! start the new host's, which lacks the data.

use std::io;

use api::UnitAction;
use platform::unit::{Unit, has_systemd};

use super::{admission, unit};
use crate::{Places, now, units};

/// Bytes of stack that the scheduler needs.
const STACK: usize = 16 << 20;

/// On a member: the units that must not run on this new node.
pub(super) fn exclusive(places: &Places, node: &str) -> io::Result<Vec<String>> {
    let (Some(text), node) = (admission::cib(places)?, node.to_owned()) else { return Ok(Vec::new()) };
    let work = move || {
        Ok(checks::exclusive_units(
            xml::Document::parse(&text).map_err(io::Error::other)?,
            &node,
            now() / 1000,
        ))
    };
    let thread = std::thread::Builder::new().stack_size(STACK).spawn(work)?;
    thread.join().map_err(|_| io::Error::other("the configuration cannot be evaluated"))?
}

/// Those that run here, each after the sockets that would start it again.
pub(crate) fn find(units: &[String]) -> io::Result<Vec<String>> {
    let mut found = Vec::new();
    for name in units.iter().filter(|_| has_systemd()).filter_map(|it| unit::full_name(it).ok()) {
        let unit = Unit::inspect(&name)?;
        for it in unit.sockets()?.iter().chain([&unit]) {
            let (name, runs) = (
                it.name().to_owned(),
                it.is_active() || unit::may_have_survived(it, &it.service().locate(None)),
            );
            if runs && !found.contains(&name) {
                found.push(name);
            }
        }
    }
    Ok(found)
}

/// Also disables them, because the host may boot before it joins.
pub(super) fn stop(copies: &[String]) -> io::Result<()> {
    if units::running().1 {
        return Err(io::Error::other("the cluster manager runs here, so only it may stop services"));
    }
    for name in copies {
        if unit::perform(name, UnitAction::Stop)?.enabled {
            unit::perform(name, UnitAction::Disable)?;
        }
    }
    match &find(copies)?[..] {
        [] => Ok(()),
        left => {
            Err(io::Error::other(format!("something has started {} again: stop that first", left.join(", "))))
        }
    }
}
