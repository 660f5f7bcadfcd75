//! The units that start together with a unit, and the job of a timer.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use super::{Fault, Unit};

/// A start of the unit starts these, or its stop stops them.
const PULLS: [&str; 5] = ["Requires", "Wants", "BindsTo", "Upholds", "ConsistsOf"];

const NEEDED_BY: [&str; 5] = ["RequiredBy", "RequisiteOf", "WantedBy", "BoundBy", "UpheldBy"];

/// The search ends after so many units.
const MAX_UNITS: usize = 32;

const UNIT_DIRECTORIES: [&str; 3] = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

/// The directory of a mount unit, such as `/srv/data` for `srv-data.mount`.
pub fn mount_point(unit: &str) -> Option<PathBuf> {
    Some(Path::new("/").join(unescape(unit.strip_suffix(".mount")?)))
}

/// Undoes systemd's escaping of a path in a unit's name.
pub fn unescape(name: &str) -> String {
    let (mut rest, mut bytes) = (name.as_bytes(), Vec::new());
    while let Some(first) = rest.first() {
        let digits = rest.strip_prefix(b"\\x").and_then(|it| str::from_utf8(it.get(..2)?).ok());
        let (byte, length) = match digits.and_then(|it| u8::from_str_radix(it, 16).ok()) {
            Some(byte) => (byte, 4),
            None => (if *first == b'-' { b'/' } else { *first }, 1),
        };
        bytes.push(byte);
        rest = &rest[length..];
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

impl Unit {
    /// The unit that a timer or path unit starts.
    pub fn job(&self) -> Option<String> {
        let is_trigger = self.name().ends_with(".timer") || self.name().ends_with(".path");
        self.list("Triggers").into_iter().next().filter(|_| is_trigger)
    }

    /// The services that pull it in, as far as systemd has loaded them.
    pub fn needed_by(&self) -> Vec<String> {
        self.lists(&NEEDED_BY).into_iter().filter(|it| it.ends_with(".service")).collect()
    }

    /// The units whose stop also stops it.
    pub fn stops_with(&self) -> Vec<String> {
        self.lists(&["Requires", "Requisite", "BindsTo", "PartOf"])
    }

    /// A mount that `/etc/fstab` or a target asks for, and that `systemctl disable` cannot take out of the boot sequence.
    pub fn is_mounted_at_boot(&self) -> bool {
        self.name().ends_with(".mount")
            && (self.name() == "-.mount"
                || !self.get("TriggeredBy").is_empty()
                || !self.is_enabled() && self.lists(&NEEDED_BY).iter().any(|it| it.ends_with("-fs.target")))
    }

    /// Whether its file is that of a package.
    pub fn is_packaged(&self) -> bool {
        self.is_init_script()
            || ["/lib/", "/usr/lib/"].iter().any(|it| self.get("FragmentPath").starts_with(it))
    }

    /// The services and mounts that it or its job pulls in, also indirectly, and that could move with it. Left out are mounts that
    /// are made at boot, parts of the system, units whose start condition is false, and units that another service needs.
    /// `is_related` names the other units of the service.
    pub fn pulled_in(&self, is_related: &dyn Fn(&str) -> bool) -> io::Result<Vec<Unit>> {
        let mut family = BTreeSet::from_iter(self.list("Names").into_iter().chain(self.job()));
        family.extend(self.list("PartOf").into_iter().chain([self.name().to_owned()]));
        let mut open = [vec![self.clone()], super::ask(&[], &Vec::from_iter(self.job()))?].concat();
        let mut found = Vec::new();
        while let Some(unit) = open.pop().filter(|_| found.len() < MAX_UNITS) {
            let mut names = unit.lists(&PULLS);
            names.retain(|it| could_move(it) && !family.contains(it));
            for other in super::ask(&[], &names)?.into_iter().filter(Unit::can_join_a_group) {
                if family.insert(other.name().to_owned()) {
                    open.push(other.clone());
                    found.push(other);
                }
            }
        }
        let mut users = Vec::from_iter(found.into_iter().map(|it| (it.all_users(), it)));
        // what a shared unit needs is shared too
        while let Some(at) =
            users.iter().position(|it| it.0.iter().any(|user| !family.contains(user) && !is_related(user)))
        {
            family.remove(users.remove(at).1.name());
        }
        // a group would count the skipped start as a failure
        Ok(users.into_iter().map(|it| it.1).filter(|it| it.false_condition().is_none()).collect())
    }

    fn can_join_a_group(&self) -> bool {
        if self.load() != "loaded" || self.get("FragmentPath").is_empty() {
            return false;
        }
        if self.name().ends_with(".mount") {
            return !self.is_mounted_at_boot()
                && !self.is_enabled()
                && !["/proc", "/sys", "/dev", "/run", "/tmp", "/var/tmp"]
                    .iter()
                    .any(|it| Path::new(self.get("Where")).starts_with(it));
        }
        let is_system = self.is_packaged()
            && (self.get("DefaultDependencies") == "no"
                || self.list("WantedBy").iter().any(|it| it.starts_with("network"))
                || !self.get("TriggeredBy").is_empty());
        !is_system && !matches!(self.fault(), Some(Fault::Job | Fault::RefusesStart | Fault::RefusesStop))
    }

    /// systemd does not know the needs of a unit that is neither enabled nor running, so the files are searched too.
    fn all_users(&self) -> BTreeSet<String> {
        let mut users = BTreeSet::from_iter(self.needed_by());
        let entries = UNIT_DIRECTORIES.iter().flat_map(|it| Path::new(it).read_dir().into_iter().flatten());
        for entry in entries.flatten().filter(|it| it.file_type().is_ok_and(|it| !it.is_symlink())) {
            let name = entry.file_name().to_string_lossy().into_owned();
            let files = match name.strip_suffix(".d") {
                Some(_) => Vec::from_iter(
                    entry.path().read_dir().into_iter().flatten().flatten().map(|it| it.path()),
                ),
                None => vec![entry.path()],
            };
            let name = name.trim_end_matches(".d");
            let has_need = |file: &PathBuf| {
                std::fs::read_to_string(file)
                    .is_ok_and(|it| names_as_need(&it, self.name(), self.get("Where")))
            };
            // a template's instances are known only to systemd
            if name.ends_with(".service") && !name.contains("@.") && files.iter().any(has_need) {
                users.insert(name.to_owned());
            }
        }
        users
    }
}

fn could_move(name: &str) -> bool {
    (name.ends_with(".service") || name.ends_with(".mount"))
        && name != "-.mount"
        && !name.starts_with("systemd-")
}

/// `mount_point` is empty for other units than mounts.
fn names_as_need(text: &str, unit: &str, mount_point: &str) -> bool {
    text.lines().filter_map(|it| it.split_once('=')).any(|(key, value)| match key.trim() {
        "Requires" | "Requisite" | "Wants" | "BindsTo" => value.split_whitespace().any(|it| it == unit),
        "RequiresMountsFor" => {
            !mount_point.is_empty()
                && value.split_whitespace().any(|it| Path::new(it).starts_with(mount_point))
        }
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mount_unit_has_the_name_of_its_directory() {
        assert_eq!(mount_point(r"srv-my\x2dshop.mount"), Some("/srv/my-shop".into()));
        assert_eq!(mount_point("srv.service"), None);
    }

    #[test]
    fn mounts_of_the_boot_and_parts_of_the_system_join_no_group() {
        for (properties, expected) in [
            ("Id=srv.mount, FragmentPath=/run/x, Where=/srv, RequiredBy=shop.service", true),
            ("Id=srv.mount, FragmentPath=/run/x, Where=/srv, WantedBy=remote-fs.target", false),
            ("Id=srv.mount, FragmentPath=/run/x, Where=/srv, TriggeredBy=srv.automount", false),
            ("Id=srv.mount, FragmentPath=/etc/x, Where=/srv, UnitFileState=enabled", false),
            ("Id=srv.mount, Where=/srv", false),
            ("Id=a.service, FragmentPath=/etc/x, UnitFileState=enabled", true),
            ("Id=a.service, FragmentPath=/lib/x, DefaultDependencies=no", false),
            ("Id=a.service, FragmentPath=/etc/x, Type=oneshot", false),
        ] {
            let unit = Unit::parse(&format!("LoadState=loaded\n{}", properties.replace(", ", "\n")));
            assert_eq!(unit.can_join_a_group(), expected, "{properties}");
        }
    }

    #[test]
    fn a_unit_file_names_its_needs() {
        assert!(names_as_need("Wants = b.service a.service", "a.service", ""));
        assert!(names_as_need("RequiresMountsFor=/srv/a/b", "srv-a.mount", "/srv/a"));
        assert!(!names_as_need("After=a.service\n#Wants=a.service\nRequiresMountsFor=/srv", "a.service", ""));
    }
}
