//! The user, groups and capabilities with which systemd would start a service.

use std::path::Path;
use std::process::Command;
use std::{fs, io};

use platform::unit::Unit;

use crate::active::Test;

/// systemd creates these at each start.
const DIRECTORIES: [(&str, &str); 4] = [
    ("/run", "RuntimeDirectory"),
    ("/var/lib", "StateDirectory"),
    ("/var/log", "LogsDirectory"),
    ("/var/cache", "CacheDirectory"),
];

pub(super) struct Identity {
    name: String,
    home: String,
    user: u32,
    group: u32,
    groups: Vec<String>,
    /// As `setpriv` takes them.
    capabilities: Vec<String>,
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

/// One with which the service has a user or files that exist only while it runs.
fn unsupported_setting(unit: &Unit) -> Option<&'static str> {
    // not a device, such as the /dev/log in HAProxy's chroot
    let moves_files = |bind: &String| matches!(Vec::from_iter(bind.trim_start_matches('-').split(':'))[..], [from, to, ..] if from != to && !from.starts_with("/dev/"));
    let binds =
        ["BindPaths", "BindReadOnlyPaths"].into_iter().find(|it| unit.list(it).iter().any(moves_files));
    let root = ["RootDirectory", "RootImage"].into_iter().find(|it| !unit.get(it).is_empty());
    (unit.get("DynamicUser") == "yes").then_some("DynamicUser").or(root).or(binds)
}

impl Identity {
    /// The user of an administrator's row goes before the unit's, and that before the user of a built-in row.
    pub fn of(test: &Test, unit: &Unit) -> io::Result<Identity> {
        if let Some(user) = test.user.as_ref().filter(|it| !test.is_built_in && *it != unit.get("User")) {
            return Identity::of_user(user);
        }
        if let Some(setting) = unsupported_setting(unit) {
            return Err(io::Error::other(format!("the unit's {setting}= cannot be applied to a test")));
        }
        // the prefixes `+` and `!` of the command
        let flags =
            unit.get("ExecStartEx").split(" ; ").find_map(|it| it.strip_prefix("flags=")).unwrap_or_default();
        let fallback = test.user.as_deref().unwrap_or("0");
        if flags.contains("privileged") || flags.contains("no-setuid") {
            return Identity::of_user(fallback);
        }
        let mut identity =
            Identity::of_user(Some(unit.get("User")).filter(|it| !it.is_empty()).unwrap_or(fallback))?;
        if !unit.get("Group").is_empty() {
            identity.groups.retain(|it| *it != identity.group.to_string());
            identity.group = group_id(unit.get("Group"))?;
        }
        for name in unit.list("SupplementaryGroups") {
            identity.groups.push(group_id(&name)?.to_string());
        }
        identity.capabilities =
            unit.list("AmbientCapabilities").iter().map(|it| it.replacen("cap_", "+", 1)).collect();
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
        })
    }

    /// A test that needs one of them reports it if that fails.
    pub fn create_directories(&self, unit: &Unit) {
        for (base, property) in DIRECTORIES {
            unit.list(property).iter().for_each(|it| _ = self.take_over(&Path::new(base).join(it)));
        }
    }

    /// As systemd does, it also gives the user the content of a directory that has another owner.
    fn take_over(&self, path: &Path) -> io::Result<()> {
        use std::os::unix::fs::MetadataExt;
        fs::create_dir_all(path)?;
        if path.metadata()?.uid() != self.user {
            Command::new("chown")
                .args(["-R", &format!("{}:{}", self.user, self.group)])
                .arg(path)
                .output()?;
        }
        Ok(())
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
