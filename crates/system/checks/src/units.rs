//! What a systemd unit needs on this host, and what else starts it.

use std::io;

use api::{ComparedItem, HostIssue, Impact, IssueKind, shell_word};
use platform::unit::{Unit, has_systemd};
use platform::unit_guard::{self, Guards};

use crate::access::Context;
use crate::config::{self, MAX_BYTES};
use crate::host::Host;
use crate::needs::Need;
use crate::table::Kind;
use crate::{Found, unit_resources};

const CONFIG_ENDINGS: [&str; 9] =
    [".conf", ".cfg", ".cnf", ".ini", ".yaml", ".yml", ".toml", ".json", ".properties"];
const SCRIPT_ENDINGS: [&str; 6] = [".py", ".sh", ".pl", ".rb", ".js", ".jar"];

/// Asks systemd, and examines the answer. `None` if there is no such unit.
fn with_unit(kind: &str, examine: impl FnOnce(&Unit) -> io::Result<Found>) -> Option<Found> {
    let name = unit_resources::full_name(kind).filter(|_| has_systemd())?;
    // until a reload, systemd may remember a unit whose file is gone
    let exists = |it: &Unit| it.load() != "not-found" && it.files().first().is_none_or(|it| it.exists());
    let found = Unit::inspect(&name).and_then(|it| exists(&it).then(|| examine(&it)).transpose());
    found.unwrap_or_else(|error| {
        let text = format!("systemd cannot be asked about {name} ({error})");
        Some(Found::issue(HostIssue::new(
            IssueKind::Unit,
            &name,
            Impact::Unknown,
            text,
            "run 'systole verify' again",
        )))
    })
}

/// `None` if there is no such unit.
pub(crate) fn check(host: &Host, kind: &str, excluded: &[String]) -> Option<Found> {
    with_unit(kind, |unit| {
        if unit.load() != "loaded" {
            return Ok(Found::issue(not_loaded(unit, "the unit")));
        }
        let mut found = starters(unit, |it| it.ends_with(".socket") || host.units.contains_key(it))?;
        found.issues.extend(unit.broken_requirements()?.iter().map(|it| not_loaded(it, "the required unit")));
        found.issues.extend(unit_resources::issues(host, kind, unit)?);
        found.items.push(definition(host, unit));
        found.context = Some(Context::of(unit, |path| host.text(path)));
        // without D-Bus the unit cannot be a resource, which its probe reports
        for need in needs(unit, unit.required_paths().unwrap_or_default()) {
            found.add(host.check(&Need { excluded: excluded.to_vec(), ..need }));
        }
        Ok(found)
    })
}

fn not_loaded(unit: &Unit, role: &str) -> HostIssue {
    let (name, word) = (unit.name(), shell_word(unit.name()));
    let (state, fix) = match unit.load() {
        "masked" => ("is masked", format!("systemctl unmask {word}")),
        "not-found" => ("is not installed", "install it, and run 'systemctl daemon-reload'".to_owned()),
        _ => ("cannot be loaded", format!("'systemctl status {word}' shows why")),
    };
    HostIssue::new(IssueKind::Agent, name, Impact::Failed, format!("{role} {name} {state}"), fix)
}

/// Its files, without the drop-ins that the cluster writes.
fn definition(host: &Host, unit: &Unit) -> (ComparedItem, Vec<Vec<u8>>) {
    let mut files = unit.files().into_iter();
    let files = files
        .next()
        .into_iter()
        .chain(files.filter(|it| !it.starts_with("/run") && !it.ends_with(unit_guard::FILE)));
    let contents =
        Vec::from_iter(files.filter_map(|it| config::read(&it, MAX_BYTES).ok().map(|content| (it, content))));
    let item =
        ComparedItem { kind: "unit".to_owned(), subject: unit.name().to_owned(), ..ComparedItem::default() };
    (item, host.filter.digests(&contents, &["Description", "Documentation"].map(str::to_owned)))
}

/// For a unit that runs the same server as an OCF agent.
pub(crate) fn at_boot(kind: &str) -> Found {
    let examine =
        |unit: &Unit| if unit.load() == "loaded" { starters(unit, |_| false) } else { Ok(Found::default()) };
    with_unit(kind, examine).unwrap_or_default()
}

fn starters(unit: &Unit, is_handled: impl Fn(&str) -> bool) -> io::Result<Found> {
    let (name, mut found) = (unit.name(), Found::default());
    for starter in unit.starters()? {
        let disable = format!("systemctl disable {}", shell_word(&starter));
        let (text, fix) = if starter == name {
            (format!("{name} is enabled, so it also starts at boot"), disable)
        } else if is_handled(&starter) || Guards::system().holds(name) {
            continue;
        } else {
            let or_disable =
                if starter.ends_with(".target") { String::new() } else { format!(", or run '{disable}'") };
            (
                format!("{starter} also starts {name}, at boot or later"),
                format!("remove that dependency{or_disable}"),
            )
        };
        found.issues.push(HostIssue::new(IssueKind::Boot, &starter, Impact::Risk, text, fix));
    }
    Ok(found)
}

fn needs(unit: &Unit, required_paths: Vec<String>) -> Vec<Need> {
    // its paths are those of another root
    if !unit.get("RootDirectory").is_empty() || !unit.get("RootImage").is_empty() {
        return Vec::new();
    }
    let commands = [unit.commands("ExecStartPre"), unit.commands("ExecStart")].concat();
    let mut all =
        Vec::from_iter(commands.into_iter().map(|it| Need::new(Kind::Program, it.program, it.may_fail)));
    if unit.get("DynamicUser") != "yes" {
        all.extend(
            [(Kind::User, "User"), (Kind::Group, "Group")].map(|it| Need::new(it.0, unit.get(it.1), false)),
        );
    }
    let directory = unit.get("WorkingDirectory");
    let mut files =
        vec![Need::new(Kind::Directory, directory.trim_start_matches('!'), directory.starts_with('!'))];
    files.extend(
        unit.environment_files().into_iter().map(|(path, optional)| Need::new(Kind::Config, path, optional)),
    );
    for path in unit.mentioned_paths().iter().chain(&required_paths) {
        let is_key = [".key", ".pem", ".crt"].iter().any(|it| path.ends_with(it));
        if CONFIG_ENDINGS.iter().any(|it| path.ends_with(it)) || path.starts_with("/etc/") && !is_key {
            files.push(Need::new(Kind::Config, path, true));
        } else if is_key
            || SCRIPT_ENDINGS.iter().any(|it| path.ends_with(it))
            || required_paths.contains(path)
        {
            files.push(Need::new(Kind::File, path, true));
        }
    }
    all.extend(files.into_iter().filter(|it| !is_volatile(&it.subject)));
    all.retain(|it| !matches!(&*it.subject, "" | "~"));
    all
}

/// Whether the service or systemd may create it at the start.
fn is_volatile(path: &str) -> bool {
    ["/run/", "/var/run/", "/tmp/", "/var/lib/", "/var/cache/", "/var/log/"]
        .iter()
        .any(|it| path.starts_with(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_names_its_programs_users_and_files() {
        let text = "User=web\nEnvironment=CONFIG=/etc/one/a.cfg PID=/run/a.pid\nEnvironmentFiles=/etc/default/a (ignore_errors=yes)\n\
            ExecStart={ path=/usr/bin/python3 ; argv[]=/usr/bin/python3 /opt/a.py --log /opt/a.log ; ignore_errors=no }\n\
            ExecStartPre={ path=/bin/try ; argv[]=/bin/try ; ignore_errors=yes }";
        let found = needs(&Unit::parse(text), Vec::new())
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
