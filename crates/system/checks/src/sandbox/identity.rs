//! The user, groups and capabilities with which systemd would start a service.

use std::ops::RangeInclusive;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use platform::unit::Unit;
use rustix::thread::{CapabilitySet, capability_is_in_bounding_set};

use crate::active::Test;

/// systemd creates these at each start.
const DIRECTORIES: [(&str, &str); 4] = [
    ("/run", "RuntimeDirectory"),
    ("/var/lib", "StateDirectory"),
    ("/var/log", "LogsDirectory"),
    ("/var/cache", "CacheDirectory"),
];

/// The numbers that systemd gives to dynamic users.
const DYNAMIC_IDS: RangeInclusive<u32> = 61184..=65519;

pub(super) struct Identity {
    name: String,
    home: String,
    user: u32,
    group: u32,
    groups: Vec<String>,
    /// As `setpriv` takes them.
    capabilities: Vec<String>,
    /// The host has no such user.
    is_invented: bool,
}

/// The fields of the first line. Users and groups may come from a directory service, so the files are not enough.
fn ask(words: &[&str], separator: char) -> io::Result<Vec<String>> {
    let output = Command::new(words[0]).args(&words[1..]).output();
    let output = output.map_err(|it| io::Error::other(format!("{}: {it}", words[0])))?.stdout;
    let text = String::from_utf8_lossy(&output);
    Ok(text.lines().take(1).flat_map(|it| it.split(separator)).map(str::to_owned).collect())
}

fn group_id(name: &str) -> io::Result<u32> {
    let entry = ask(&["getent", "group", "--", name], ':')?;
    entry
        .get(2)
        .map_or(name, String::as_str)
        .parse()
        .map_err(|_| io::Error::other(format!("there is no group {name}")))
}

pub(super) fn is_dynamic(unit: &Unit) -> bool {
    unit.get("DynamicUser") == "yes"
}

/// The directories that systemd gives to the unit's user.
pub(super) fn directories(unit: &Unit) -> Vec<PathBuf> {
    let of_kind = |(base, property): (&'static str, &'static str)| {
        unit.list(property).into_iter().map(move |it| Path::new(base).join(it))
    };
    DIRECTORIES.into_iter().flat_map(of_kind).collect()
}

/// Whether the unit's command has a prefix: `privileged` for `+`, and `no-setuid` for `!`.
pub(super) fn has_flag(unit: &Unit, flag: &str) -> bool {
    unit.get("ExecStartEx")
        .split(" ; ")
        .find_map(|it| it.strip_prefix("flags="))
        .is_some_and(|it| it.contains(flag))
}

/// The user of an administrator's row, unless that is the unit's own.
pub(super) fn other_user<'t>(test: &'t Test, unit: &Unit) -> Option<&'t str> {
    test.user.as_deref().filter(|it| !test.is_built_in && *it != unit.get("User"))
}

impl Identity {
    /// The user of an administrator's row goes before the unit's, and that before the user of a built-in row.
    pub fn of(test: &Test, unit: &Unit) -> io::Result<Identity> {
        if let Some(user) = other_user(test, unit) {
            return Identity::of_user(user);
        }
        let fallback = test.user.as_deref().unwrap_or("0");
        if has_flag(unit, "privileged") || has_flag(unit, "no-setuid") {
            return Identity::of_user(fallback);
        }
        let mut identity = match unit.get("User") {
            user if is_dynamic(unit) => Identity::of_user(user).or_else(|_| Identity::invent(unit))?,
            "" => Identity::of_user(fallback)?,
            user => Identity::of_user(user)?,
        };
        match Some(unit.get("Group")).filter(|it| !it.is_empty()).map(group_id) {
            Some(Ok(group)) => {
                identity.groups.retain(|it| *it != identity.group.to_string());
                identity.group = group;
            }
            // systemd would create the group together with the user
            Some(Err(error)) if !is_dynamic(unit) => return Err(error),
            _ => {}
        }
        for name in unit.list("SupplementaryGroups") {
            identity.groups.push(group_id(&name)?.to_string());
        }
        let ambient = unit.list("AmbientCapabilities").into_iter().filter(|it| is_obtainable(it));
        identity.capabilities = ambient.map(|it| it.replacen("cap_", "+", 1)).collect();
        Ok(identity)
    }

    fn of_user(user: &str) -> io::Result<Identity> {
        let [name, _, id, group, _, home, ..] = &ask(&["getent", "passwd", "--", user], ':')?[..] else {
            return Err(io::Error::other(format!("{}{user}", crate::active::NO_USER)));
        };
        Ok(Identity {
            name: name.clone(),
            home: home.clone(),
            user: id.parse().map_err(io::Error::other)?,
            group: group.parse().map_err(io::Error::other)?,
            groups: ask(&["id", "--groups", "--", name], ' ')?,
            capabilities: Vec::new(),
            is_invented: false,
        })
    }

    /// The user of `DynamicUser=` exists only while the unit runs. As in systemd, it gets the number that owns its directories.
    fn invent(unit: &Unit) -> io::Result<Identity> {
        let owners = directories(unit).into_iter().filter_map(|it| Some(it.metadata().ok()?.uid()));
        let is_free = |id: &u32| Identity::of_user(&id.to_string()).is_err();
        let id = owners.filter(|it| DYNAMIC_IDS.contains(it)).chain(DYNAMIC_IDS).find(is_free);
        let id = id.ok_or_else(|| io::Error::other("no number is free for the unit's dynamic user"))?;
        Ok(Identity {
            name: Some(unit.get("User")).filter(|it| !it.is_empty()).unwrap_or("dynamic").to_owned(),
            home: "/".to_owned(),
            user: id,
            group: id,
            groups: Vec::new(),
            capabilities: Vec::new(),
            is_invented: true,
        })
    }

    /// Creates what systemd would create for a start. It may be called only in the sandbox.
    pub fn prepare(&self, unit: &Unit) -> io::Result<()> {
        if self.is_invented {
            let Identity { name, user, .. } = self;
            add_account("passwd", &format!("{name}:x:{user}:{user}::/:/usr/sbin/nologin"))?;
            add_account("group", &format!("{name}:x:{user}:"))?;
        }
        for directory in directories(unit) {
            // a test that needs the directory reports it if this fails
            let _ = self.take_over(&directory);
        }
        // the directories of a dynamic user are links into these, which only root may enter on the host
        let real = Vec::from_iter(directories(unit).into_iter().filter_map(|it| it.canonicalize().ok()));
        for private in DIRECTORIES.map(|(base, _)| Path::new(base).join("private")) {
            if is_dynamic(unit) && real.iter().any(|it| it.starts_with(&private)) {
                fs::set_permissions(&private, fs::Permissions::from_mode(0o755)).map_err(|it| {
                    io::Error::other(format!("{} cannot be opened: {it}", private.display()))
                })?;
            }
        }
        Ok(())
    }

    /// As systemd does, it also gives the user the content of a directory that has another owner.
    fn take_over(&self, path: &Path) -> io::Result<()> {
        fs::create_dir_all(path)?;
        if path.metadata()?.uid() != self.user {
            Command::new("chown")
                .args(["-R", &format!("{}:{}", self.user, self.group)])
                .arg(path.canonicalize()?)
                .output()?;
        }
        Ok(())
    }

    /// `setpriv` is not in a unit's root directory, so the test enters that directory after it has changed its user.
    pub fn allow_chroot(&mut self) {
        self.capabilities.push("+sys_chroot".to_owned());
    }

    /// The words that run a program with this identity.
    pub fn command(&self) -> Vec<String> {
        let Identity { name, home, user, group, .. } = self;
        let groups = [&[group.to_string()], &self.groups[..]].concat().join(",");
        let mut words = vec![
            "setpriv".to_owned(),
            format!("--reuid={user}"),
            format!("--regid={group}"),
            format!("--groups={groups}"),
        ];
        if !self.capabilities.is_empty() {
            words.extend(
                ["inh", "ambient"].map(|set| format!("--{set}-caps={}", self.capabilities.join(","))),
            );
        }
        words.extend(["--", "/usr/bin/env", "--"].map(str::to_owned));
        words.extend([format!("USER={name}"), format!("LOGNAME={name}"), format!("HOME={home}")]);
        words
    }
}

/// A container may lack a capability such as `cap_ipc_lock`. systemd then starts the unit without it, and `setpriv` would fail.
fn is_obtainable(capability: &str) -> bool {
    let known = CapabilitySet::from_name(&capability.trim_start_matches("cap_").to_uppercase());
    known.is_none_or(|it| capability_is_in_bounding_set(it).unwrap_or(true))
}

/// Covers a file of `/etc` with a copy that has one more line.
fn add_account(file: &str, line: &str) -> io::Result<()> {
    let original = format!("/etc/{file}");
    let copy = format!("/dev/shm/.{file}");
    fs::write(&copy, [format!("{line}\n").into_bytes(), fs::read(&original)?].concat())?;
    super::mounts::mount(&copy, original, libc::MS_BIND, "")
}
