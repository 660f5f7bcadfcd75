//! A user's systemd unit, before the cluster takes it over.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use api::{UnitAction, UnitOnHost};
use platform::drop_in;

use crate::program::output;

const TYPES: [&str; 8] = ["service", "socket", "mount", "timer", "path", "target", "automount", "swap"];

/// The cluster cannot manage what it consists of.
const OWN: [&str; 8] = [
    "corosync",
    "corosync-qdevice",
    "pacemaker",
    "pacemaker_remote",
    "sbd",
    "systole",
    "systole-host",
    "systole-remote",
];

/// The name with its type.
///
/// # Errors
/// It is not the name of one unit, or is one of the cluster's own.
pub fn full_name(unit: &str) -> io::Result<String> {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || ":-_.@\\".contains(it);
    if unit.is_empty() || unit.len() > 240 || unit.starts_with(['-', '.']) || !unit.chars().all(is_plain) {
        let text = format!("'{}' is not the name of a systemd unit, such as postfix", unit.escape_default());
        return Err(io::Error::other(text));
    }
    let typed = unit.rsplit_once('.').filter(|(_, kind)| TYPES.contains(kind));
    let (name, kind) = typed.unwrap_or((unit, "service"));
    if OWN.contains(&name) {
        return Err(io::Error::other(format!("{name} is a part of the cluster itself")));
    }
    if name.ends_with('@') {
        return Err(io::Error::other(format!("{name} is a template: name an instance, such as {name}main")));
    }
    Ok(format!("{name}.{kind}"))
}

/// Properties of a unit.
pub(crate) fn show(unit: &str, names: &str) -> io::Result<BTreeMap<String, String>> {
    let text = output(&["systemctl", "show", "--property", names, "--", unit])?;
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    Ok(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
}

/// Does it, and gives the state afterwards.
pub(super) fn perform(unit: &str, action: UnitAction) -> io::Result<UnitOnHost> {
    let unit = full_name(unit)?;
    match action {
        UnitAction::Inspect => {}
        UnitAction::Disable => disable(&unit)?,
        UnitAction::Enable => _ = output(&["systemctl", "enable", "--", &unit])?,
        UnitAction::Keep => {
            drop_in::write(Path::new(drop_in::DIRECTORY), &unit)?;
            output(&["systemctl", "daemon-reload"])?;
        }
        UnitAction::Stop => _ = output(&["systemctl", "stop", "--", &unit])?,
    }
    let mut state = inspect(&unit)?;
    full_name(&state.name)?;
    let triggers = show(&unit, "TriggeredBy")?.remove("TriggeredBy").unwrap_or_default();
    let is_armed = |it: &&str| inspect(it).is_ok_and(|it| it.active || it.enabled);
    state.triggers = triggers.split_whitespace().filter(is_armed).map(str::to_owned).collect();
    Ok(state)
}

fn inspect(unit: &str) -> io::Result<UnitOnHost> {
    let mut found = show(unit, "Id,LoadState,ActiveState")?;
    let mut take = |name: &str| found.remove(name).unwrap_or_default();
    let name = take("Id");
    // unlike the property, this knows about init scripts; of an alias it says only that it is one
    let at_boot = output(&["systemctl", "is-enabled", "--", &name]).unwrap_or_default();
    Ok(UnitOnHost {
        name,
        load: take("LoadState"),
        active: !matches!(&*take("ActiveState"), "inactive" | "failed" | ""),
        enabled: at_boot.lines().any(|line| line == "enabled"),
        ..UnitOnHost::default()
    })
}

/// `systemctl disable` also removes the link to a unit file outside systemd's directories, so that is put back.
fn disable(unit: &str) -> io::Result<()> {
    let directory = Path::new("/etc/systemd/system");
    // the file itself may be hidden from this service, in a home directory
    let file = directory.join(unit).read_link().ok().map(|it| directory.join(it));
    output(&["systemctl", "disable", "--", unit])?;
    if let Some(file) = file.filter(|_| inspect(unit).is_ok_and(|it| it.load == "not-found")) {
        output(&["systemctl", "link", "--", &file.to_string_lossy()])?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_name_of_one_unit_is_accepted() {
        for (given, full) in
            [("web", "web.service"), ("php8.2-fpm", "php8.2-fpm.service"), ("a@b.timer", "a@b.timer")]
        {
            assert_eq!(full_name(given).unwrap(), full);
        }
        for given in [
            "",
            "*",
            "--now",
            "a b",
            "../a",
            "/etc/a.service",
            "getty@",
            "corosync",
            "pacemaker.service",
            "a\n",
        ] {
            assert!(full_name(given).is_err(), "{given}");
        }
    }
}
