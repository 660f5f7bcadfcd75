//! What a systemd unit needs, and whether it starts at boot. Its files are read, because asking systemd would load it.

use std::fs;
use std::path::{Path, PathBuf};

use agents::systemd::units::{DIRECTORIES, Unit, file_of};
use api::{ComparedItem, HostIssue, Impact};

use crate::Found;
use crate::config::{self, MAX_BYTES};
use crate::host::Host;
use crate::needs::Need;
use crate::table::Kind;

const CONFIG_ENDINGS: [&str; 9] =
    [".conf", ".cfg", ".cnf", ".ini", ".yaml", ".yml", ".toml", ".json", ".properties"];
const SCRIPT_ENDINGS: [&str; 6] = [".py", ".sh", ".pl", ".rb", ".js", ".jar"];

/// `None` if there is no such unit.
pub(crate) fn check(host: &Host, kind: &str) -> Option<Found> {
    let unit = Unit::of(kind)?;
    let name = unit.name();
    let is_masked = |directory: &&str| {
        fs::read_link(Path::new(directory).join(name)).is_ok_and(|it| it == Path::new("/dev/null"))
    };
    if DIRECTORIES.iter().any(is_masked) {
        let fix = format!("systemctl unmask {}", api::shell_word(name));
        return Some(Found::issue(HostIssue::new(
            "agent",
            name,
            Impact::Failed,
            format!("the unit {name} is masked"),
            fix,
        )));
    }
    let file = file_of(&unit)?;
    let mut found = at_boot(kind);
    let files = std::iter::once(file.clone()).chain(drop_ins(name, &file));
    let contents = Vec::from_iter(files.filter_map(|it| config::read(&it, MAX_BYTES).ok()));
    let item = ComparedItem { kind: "unit".to_owned(), subject: name.to_owned(), ..ComparedItem::default() };
    found.items.push((item, host.filter.digests(&contents, &[])));
    let instance = name.split_once('@').and_then(|it| it.1.rsplit_once('.')).map_or("", |it| it.0);
    for need in needs(&String::from_utf8_lossy(&contents.join(&b'\n')), instance) {
        found.add(host.check(&need));
    }
    Some(found)
}

/// Without those in `/run`, which the cluster writes where the unit runs.
fn drop_ins(name: &str, file: &Path) -> Vec<PathBuf> {
    let template = file.file_name().and_then(|it| it.to_str()).filter(|it| *it != name);
    let mut found = std::collections::BTreeMap::new();
    for directory in DIRECTORIES.iter().filter(|it| !it.starts_with("/run")) {
        for unit in [Some(name), template].into_iter().flatten() {
            for path in config::matching(&Path::new(directory).join(format!("{unit}.d")), "*.conf") {
                found.entry(path.file_name().map(std::ffi::OsStr::to_owned)).or_insert(path);
            }
        }
    }
    found.into_values().collect()
}

/// An issue if the unit is enabled.
pub(crate) fn at_boot(kind: &str) -> Found {
    let Some(unit) = Unit::of(kind).filter(|it| file_of(it).is_some()) else { return Found::default() };
    let name = unit.name();
    let is_masked =
        fs::read_link(Path::new(DIRECTORIES[0]).join(name)).is_ok_and(|it| it == Path::new("/dev/null"));
    let targets = ["*.target.wants", "*.target.requires"]
        .into_iter()
        .flat_map(|it| config::matching(Path::new(DIRECTORIES[0]), it));
    if is_masked || !targets.into_iter().any(|it| it.join(name).is_symlink()) {
        return Found::default();
    }
    let text = format!("{name} is enabled, so it also starts at boot");
    Found::issue(HostIssue::new(
        "boot",
        name,
        Impact::Risk,
        text,
        format!("systemctl disable {}", api::shell_word(name)),
    ))
}

/// The values of a setting. An empty one resets the list.
fn values<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    let mut all = Vec::new();
    for (_, value) in text.lines().filter_map(|it| it.split_once('=')).filter(|it| it.0.trim() == name) {
        match value.trim() {
            "" => all.clear(),
            value => all.push(value),
        }
    }
    all
}

fn needs(text: &str, instance: &str) -> Vec<Need> {
    let text = text.replace("\\\r\n", " ").replace("\\\n", " ").replace("%i", instance);
    let last = |name| values(&text, name).pop();
    let mut all = Vec::new();
    let mut add =
        |kind, value: &str| all.push(Need::new(kind, value.trim_start_matches('-'), value.starts_with('-')));
    let commands = [values(&text, "ExecStartPre"), values(&text, "ExecStart")].concat();
    // its paths are those of another root
    if last("RootDirectory").or(last("RootImage")).is_some() {
        return Vec::new();
    }
    for program in commands.iter().filter_map(|it| it.split_whitespace().next()) {
        add(Kind::Program, program.trim_start_matches(['@', '+', '!', ':']).trim_matches('"'));
    }
    if !cib::value::is_true(last("DynamicUser")) {
        last("User").into_iter().for_each(|it| add(Kind::User, it));
        last("Group").into_iter().for_each(|it| add(Kind::Group, it));
    }
    last("WorkingDirectory")
        .into_iter()
        .filter(|it| !is_volatile(it))
        .for_each(|it| add(Kind::Directory, it));
    values(&text, "EnvironmentFile")
        .into_iter()
        .filter(|it| !is_volatile(it))
        .for_each(|it| add(Kind::Config, it));
    let conditions = [values(&text, "ConditionPathExists"), values(&text, "AssertPathExists")].concat();
    let arguments = commands.into_iter().chain(values(&text, "Environment")).chain(conditions);
    for word in arguments
        .flat_map(|it| it.split([' ', '\t', '=', '"', '\'', ';']))
        .filter(|it| it.starts_with('/') && !is_volatile(it))
    {
        let is_key = [".key", ".pem", ".crt"].iter().any(|it| word.ends_with(it));
        if CONFIG_ENDINGS.iter().any(|it| word.ends_with(it)) || word.starts_with("/etc/") && !is_key {
            all.push(Need::new(Kind::Config, word, true));
        } else if is_key || SCRIPT_ENDINGS.iter().any(|it| word.ends_with(it)) {
            all.push(Need::new(Kind::File, word, true));
        }
    }
    all.retain(|it| !it.subject.contains(['%', '$', '~']));
    all
}

/// Whether the service or systemd may create it at the start.
fn is_volatile(path: &str) -> bool {
    ["/run/", "/var/run/", "/tmp/", "/var/lib/", "/var/cache/", "/var/log/"]
        .iter()
        .any(|it| path.trim_start_matches('-').starts_with(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_names_its_programs_users_and_files() {
        let text = "[Service]\nUser=web\nEnvironment=\"CONFIG=/etc/%i/a.cfg\" PID=/run/a.pid\nEnvironmentFile=-/etc/default/a\n\
            ExecStart=/old\nExecStart=\nExecStart=+/usr/bin/python3 \\\n /opt/a.py --log /opt/a.log %t/x.conf\nExecStartPre=-/bin/try";
        let found = needs(text, "one")
            .into_iter()
            .map(|it| format!("{} {}{}", it.kind.name(), it.subject, if it.optional { "?" } else { "" }));
        let wanted = [
            "program /bin/try?",
            "program /usr/bin/python3",
            "user web",
            "config /etc/default/a?",
            "file /opt/a.py?",
            "config /etc/one/a.cfg?",
        ];
        assert_eq!(Vec::from_iter(found), wanted);
    }
}
