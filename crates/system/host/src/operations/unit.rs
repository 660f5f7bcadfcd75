//! A user's systemd unit, before the cluster takes it over.

use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::{fs, io};

use api::{UnitAction, UnitDetails, UnitOnHost};
use platform::drop_in;
use platform::unit::{Fault, Location, Unit};
use platform::unit_guard::{Guards, reload};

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
        UnitAction::Stop => stop(&unit)?,
    }
    let unit = Unit::inspect(&unit)?;
    full_name(unit.name())?;
    let details = (unit.load() == "loaded").then(|| details(&unit)).transpose()?;
    let mut triggers = unit.list("TriggeredBy");
    triggers.retain(|name| details.iter().any(|it| it.starters.contains(name)));
    Ok(UnitOnHost {
        name: unit.name().to_owned(),
        load: unit.load().to_owned(),
        active: unit.is_active(),
        enabled: unit.is_enabled(),
        triggers,
        details: details.map(Box::new),
        ..UnitOnHost::default()
    })
}

fn details(unit: &Unit) -> io::Result<UnitDetails> {
    let names = |units: Vec<Unit>| units.iter().map(|it| it.name().to_owned()).collect();
    let [start_timeout_s, stop_timeout_s] = unit.operation_timeouts().map(|it| it.as_secs());
    let fault = unit.fault();
    Ok(UnitDetails {
        instances: if unit.get("Accept") == "no" { unit.list("Triggers") } else { unit.instances() },
        wrappers: names(unit.wrappers()?),
        sockets: names(unit.sockets()?),
        starters: unit.starters()?,
        guarded: Guards::system().holds(unit.name()),
        needs_check: fault.as_ref().map_or(unit.is_oneshot(), |it| *it == Fault::Untracked),
        fault: fault.map(|it| format!("{}; {}", it.text(), it.fix())).or_else(|| {
            let text = "is mounted at boot or on access; give its line in /etc/fstab the option noauto, and no automount";
            unit.is_mounted_at_boot().then(|| text.to_owned())
        }),
        pulled_in: names(unit.pulled_in(&|_| false)?),
        needed_by: unit.needed_by(),
        after: unit.list("After"),
        stops_with: unit.stops_with(),
        job: unit.job(),
        persistent: unit.get("Persistent") == "yes",
        lacks_drop_in: unit.is_active() && !drop_in::exists(unit.name()),
        false_condition: unit.false_condition(),
        start_timeout_s,
        stop_timeout_s,
        stop_risk: unit.stop_risk(None),
        local_data: unit.local_data(&|_| false).iter().map(|it| it.display().to_string()).collect(),
    })
}

/// Whether systemd has given up on its stop, and nothing shows that the service has ended.
pub(super) fn may_have_survived(unit: &Unit, location: &Location) -> bool {
    unit.get("Result") == "timeout"
        && (location.doubt().is_some() || !unit.service().processes().is_ok_and(|it| it.is_empty()))
}

/// `systemctl stop` succeeds also after a timeout.
fn stop(unit: &str) -> io::Result<()> {
    let before = Unit::inspect(unit)?;
    let location = before.service().locate(None);
    run_stop(unit, before.is_init_script())?;
    if may_have_survived(&Unit::inspect(unit)?, &location) {
        return Err(io::Error::other(format!(
            "the stop of {unit} has timed out, and its service may still be running: end it, then run 'systemctl reset-failed {}'",
            api::shell_word(unit)
        )));
    }
    Ok(())
}

/// systemd also ends the processes that an init script leaves running, as it does under the guard.
fn run_stop(unit: &str, is_init_script: bool) -> io::Result<()> {
    let stop = || output(&["systemctl", "stop", "--", unit]).map(drop);
    if !is_init_script {
        return stop();
    }
    let directory = Path::new(drop_in::DIRECTORY).join(format!("{unit}.d"));
    let file = directory.join("zz-systole-stop.conf");
    fs::DirBuilder::new().recursive(true).mode(0o755).create(&directory)?;
    fs::write(&file, "[Service]\nKillMode=control-group\n")?;
    let stopped = reload().and_then(|()| stop());
    stopped.and(fs::remove_file(file).and_then(|()| reload()))
}

/// `systemctl disable` also removes the link to a unit file outside systemd's directories, so that is put back.
fn disable(unit: &str) -> io::Result<()> {
    let directory = Path::new("/etc/systemd/system");
    let file = directory.join(unit).read_link().ok().map(|it| directory.join(it));
    output(&["systemctl", "disable", "--", unit])?;
    if let Some(file) = file.filter(|_| Unit::inspect(unit).is_ok_and(|it| it.load() == "not-found")) {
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
