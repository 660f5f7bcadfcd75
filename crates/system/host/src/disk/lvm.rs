//! A shared disk: one volume group, which only the host with its system id can activate.

use std::io;
use std::path::Path;

use super::tools::{self, run};
use super::{Disk, Host, Record, device, refusal};
use crate::files;

/// The first with `--setautoactivation`.
const OLDEST: [u32; 3] = [2, 3, 12];

const LOCAL_FILE: &str = "etc/lvm/lvmlocal.conf";
const SETTING: &str = "\n# Added by 'systole disk add': a shared volume group belongs to one host at a time.\n\
    global {\n\tsystem_id_source = \"uname\"\n}\n";

/// `new_group` must not exist yet.
pub(super) fn obstacles(new_group: Option<&String>) -> Vec<String> {
    if let Some(missing) = tools::missing(&tools::LVM) {
        return vec![missing];
    }
    let said = tools::attempt(&["lvm", "version"]).map(|it| it.stdout).unwrap_or_default();
    let is_recent = version(&String::from_utf8_lossy(&said)).is_some_and(|it| it[..] >= OLDEST[..]);
    let mut all = Vec::from_iter((!is_recent).then(|| "LVM 2.03.12 or later is needed".to_owned()));
    if run(&["lvm", "config", "activation/volume_list"]).is_ok_and(|it| !it.is_empty()) {
        all.push("LVM has a volume_list, which would keep the new volume from starting".to_owned());
    }
    if setting("global/system_id_source") != "none" && system_id().is_none() {
        all.push("LVM's system_id_source gives no system id: set it to \"uname\"".to_owned());
    }
    let taken = new_group.filter(|name| run(&["lvm", "vgs", "--readonly", "--foreign", name]).is_ok());
    all.extend(taken.map(|name| format!("the volume group {name} exists already")));
    all
}

fn version(said: &str) -> Option<Vec<u32>> {
    let text = said.lines().find_map(|it| it.trim().strip_prefix("LVM version:"))?.trim();
    text.split(['.', '(']).take(3).map(|it| it.parse().ok()).collect()
}

fn setting(name: &str) -> String {
    let said = run(&["lvm", "config", "--typeconfig", "full", name]).unwrap_or_default();
    said.split_once('=').map(|(_, value)| value.trim_matches('"').to_owned()).unwrap_or_default()
}

pub(super) fn system_id() -> Option<String> {
    let said = run(&["lvm", "systemid"]).ok()?;
    Some(said.split_once("system ID:")?.1.trim().to_owned()).filter(|it| !it.is_empty())
}

/// Whether the device is the physical volume of this disk.
pub(super) fn is_ours(disk: &Disk, path: &str) -> io::Result<bool> {
    let found = device::signature(path, 0)?;
    Ok(found.is_some_and(|it| it.kind == "LVM2_member" && it.uuid.replace('-', "") == disk.digits()))
}

fn require_ours_or_blank(host: &Host<'_>, record: &Record) -> io::Result<bool> {
    let path = record.disk.device(host.node)?;
    if is_ours(&record.disk, path)? {
        return Ok(true);
    }
    if record.is_copied {
        return Err(refusal(format!("{path} is not the disk to which the data was copied")));
    }
    device::prove_blank(host.places, path, &record.overwrite, Path::new("")).map(|()| false)
}

/// Also confirms that this host has not begun to use the disk since the checks.
pub(super) fn configure(host: &Host<'_>, record: &Record) -> io::Result<()> {
    require_ours_or_blank(host, record)?;
    if system_id().is_some() {
        return Ok(());
    }
    let path = host.places.at(LOCAL_FILE);
    let old = files::read(&path)?.unwrap_or_default();
    files::replace(&path, &[&old, SETTING.as_bytes()].concat(), 0o644, None)?;
    if system_id().is_none() {
        files::replace(&path, &old, 0o644, None)?;
        return Err(refusal("LVM has no system id: set system_id_source = \"uname\" in /etc/lvm/lvm.conf"));
    }
    Ok(())
}

pub(super) fn create(host: &Host<'_>, record: &mut Record) -> io::Result<()> {
    let disk = record.disk.clone();
    let (path, group) = (disk.device(host.node)?, disk.name());
    if !require_ours_or_blank(host, record)? {
        run(&["lvm", "pvcreate", "--norestorefile", "--uuid", &disk.digits(), path])?;
    }
    record.overwrite.clear();
    host.store.save(record)?;
    admit(host, &disk)?;
    match &*run(&["lvm", "pvs", "--foreign", "--noheadings", "--options", "vg_name", path])? {
        "" => drop(run(&["lvm", "vgcreate", "--setautoactivation", "n", &group, path])?),
        name if name == group => {}
        name => return Err(refusal(format!("{path} belongs to the volume group {name}"))),
    }
    if run(&["lvm", "vgs", "--foreign", "--noheadings", "--options", "lv_count", &group])? == "0" {
        let options = "--activate n --zero n --setautoactivation n --extents 100%FREE --name data";
        run(&Vec::from_iter(["lvm", "lvcreate"].into_iter().chain(options.split(' ')).chain([&*group])))?;
    }
    Ok(())
}

/// Fails if LVM would not find the disk.
pub(super) fn admit(host: &Host<'_>, disk: &Disk) -> io::Result<()> {
    let path = disk.device(host.node)?;
    if !is_ours(disk, path)? {
        return Err(refusal(format!("{path} is not the disk of {}", disk.service)));
    }
    let list = host.places.at("etc/lvm/devices").join(setting("devices/devicesfile"));
    if setting("devices/use_devicesfile") == "1" && list.is_file() {
        run(&["lvm", "lvmdevices", "--yes", "--adddev", path])?;
    }
    // this also drops the hints, which hide a disk that another host has initialised
    run(&["lvm", "pvscan", "--cache"])?;
    let seen = run(&["lvm", "pvs", "--foreign", path]);
    seen.map(drop).map_err(|error| refusal(format!("LVM does not use {path}; check its filter: {error}")))
}

pub(super) fn grow(host: &Host<'_>, disk: &Disk) -> io::Result<()> {
    admit(host, disk)?;
    run(&["lvm", "pvresize", disk.device(host.node)?])?;
    if run(&["lvm", "vgs", "--noheadings", "--options", "vg_free_count", &disk.name()])? != "0" {
        run(&["lvm", "lvextend", "--extents", "+100%FREE", &format!("{}/data", disk.name())])?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_by_their_numbers() {
        let is_recent =
            |text: &str| version(&format!("  LVM version:     {text}\n")).unwrap()[..] >= OLDEST[..];
        assert!(is_recent("2.03.16(2) (2022-05-18)") && is_recent("2.03.12(2)-RHEL8 (2021-05-19)"));
        assert!(!is_recent("2.03.9(2) (2020-03-26)") && !is_recent("2.02.187(2)"));
        assert_eq!(version("lvm: not found"), None);
    }
}
