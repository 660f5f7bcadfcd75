//! Asks systemd about a unit, for `service add`, the host checks, `roll` and the console. Unit files are no source of settings: only systemd
//! knows the result of generators, drop-ins, aliases and specifiers. All calls block.

mod conditions;
mod control;
mod data;
mod processes;
mod pulled;
mod servers;
mod starters;
mod stop;
#[cfg(test)]
mod tests;
mod values;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

pub use control::{Fault, MAX_TIMEOUT};
pub use data::is_shared;
pub use processes::{in_group as processes_in, is_listening};
pub use pulled::{mount_point, unescape};
pub use servers::Sockets;
pub use stop::{Location, Service};
pub use values::Command;

/// The properties of a unit at one moment.
#[derive(Clone, Debug, Default)]
pub struct Unit(Vec<(String, String)>);

/// Whether this host was booted with systemd.
pub fn has_systemd() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

fn output(program: &str, arguments: &[&str]) -> io::Result<String> {
    // the host checks ask about all units at once, but systemd and D-Bus limit their connections
    static SLOTS: [Mutex<()>; 8] = [const { Mutex::new(()) }; 8];
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    let _slot = SLOTS[CALLS.fetch_add(1, Ordering::Relaxed) % SLOTS.len()].lock();
    let failed = |reason: &str| io::Error::other(format!("{program}: {reason}"));
    let output = std::process::Command::new(program).args(arguments).stdin(Stdio::null()).output();
    let output = output.map_err(|error| failed(&error.to_string()))?;
    if !output.status.success() {
        return Err(failed(
            String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or("it has failed"),
        ));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// One for each name, in their order.
fn ask(options: &[&str], units: &[impl AsRef<str>]) -> io::Result<Vec<Unit>> {
    if units.is_empty() {
        return Ok(Vec::new());
    }
    let units = Vec::from_iter(units.iter().map(AsRef::as_ref));
    let text = output("systemctl", &[&["show"], options, &["--"], &units].concat())?;
    Ok(text.split("\n\n").map(Unit::parse).collect())
}

/// Some properties of a unit. `names` has commas between them.
pub fn show(unit: &str, names: &str) -> io::Result<BTreeMap<String, String>> {
    Ok(ask(&["--property", names], &[unit])?.into_iter().flat_map(|it| it.0).collect())
}

/// Those of the units that are up, and neither starting nor stopping.
pub fn running(units: Vec<String>) -> io::Result<Vec<String>> {
    let states = ask(&["--property=ActiveState"], &units)?;
    Ok(units
        .into_iter()
        .zip(states)
        .filter(|it| it.1.get("ActiveState") == "active")
        .map(|it| it.0)
        .collect())
}

impl Unit {
    /// `name` includes the type. A missing unit is not an error: see [`Unit::load`].
    ///
    /// # Errors
    /// systemd cannot be asked.
    pub fn inspect(name: &str) -> io::Result<Unit> {
        Ok(ask(&[], &[name])?.pop().unwrap_or_default())
    }

    /// From the output of `systemctl show`.
    pub fn parse(text: &str) -> Unit {
        let pairs = text.lines().filter_map(|line| line.split_once('='));
        Unit(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
    }

    /// The values of a property that has a line for each, such as `Listen`.
    pub fn lines(&self, property: &str) -> Vec<&str> {
        self.0.iter().filter(|it| it.0 == property).map(|it| &*it.1).collect()
    }

    /// Empty if it is not set.
    pub fn get(&self, property: &str) -> &str {
        self.0.iter().find(|it| it.0 == property).map_or("", |it| &it.1)
    }

    /// A property that is a list of names, paths or variables.
    pub fn list(&self, property: &str) -> Vec<String> {
        values::words(self.get(property))
    }

    fn lists(&self, properties: &[&str]) -> Vec<String> {
        let all = std::collections::BTreeSet::from_iter(properties.iter().flat_map(|it| self.list(it)));
        all.into_iter().collect()
    }

    /// The units that these properties name.
    fn related(&self, properties: &[&str]) -> io::Result<Vec<Unit>> {
        ask(&[], &self.lists(properties))
    }

    /// Its own name, also if it was asked for by an alias.
    pub fn name(&self) -> &str {
        self.get("Id")
    }

    /// Without the instance and the type.
    fn stem(&self) -> &str {
        let name = self.name();
        name.split_once('@').or(name.rsplit_once('.')).map_or(name, |it| it.0)
    }

    /// `loaded`, `not-found`, `masked`, `bad-setting` or `error`.
    pub fn load(&self) -> &str {
        self.get("LoadState")
    }

    /// It runs, or is starting or stopping.
    pub fn is_active(&self) -> bool {
        !matches!(self.get("ActiveState"), "inactive" | "failed" | "")
    }

    /// Whether `systemctl disable` has something to do.
    pub fn is_enabled(&self) -> bool {
        self.get("UnitFileState") == "enabled"
            || self.init_script().is_some() && self.list("WantedBy").iter().any(|it| it.ends_with(".target"))
    }

    fn init_script(&self) -> Option<&str> {
        Some(self.get("SourcePath")).filter(|it| it.contains("/init.d/"))
    }

    /// Its unit file or init script, and then its drop-ins.
    pub fn files(&self) -> Vec<PathBuf> {
        let own = self.init_script().unwrap_or(self.get("FragmentPath")).to_owned();
        [own]
            .into_iter()
            .chain(self.list("DropInPaths"))
            .filter(|it| !it.is_empty())
            .map(PathBuf::from)
            .collect()
    }

    /// Of a property such as `ExecStart`.
    pub fn commands(&self, property: &str) -> Vec<Command> {
        self.lines(property).into_iter().filter_map(Command::parse).collect()
    }

    /// The absolute paths in the arguments and the environment of its start.
    pub fn mentioned_paths(&self) -> Vec<String> {
        let commands = [self.commands("ExecStartPre"), self.commands("ExecStart")].concat();
        let texts =
            Vec::from_iter(commands.into_iter().flat_map(|it| it.arguments).chain(self.list("Environment")));
        let words = texts.iter().flat_map(|it| it.split([' ', '=', '"', '\'', ';']));
        words.filter(|it| it.starts_with('/') && !it.contains('$')).map(str::to_owned).collect()
    }

    /// Each with whether it may be missing.
    pub fn environment_files(&self) -> Vec<(String, bool)> {
        let all =
            self.lines("EnvironmentFiles").into_iter().filter_map(|it| it.rsplit_once(" (ignore_errors="));
        all.map(|(path, flag)| (path.to_owned(), flag == "yes)")).collect()
    }

    /// The paths that its conditions and assertions require.
    pub fn required_paths(&self) -> io::Result<Vec<String>> {
        Ok(self.conditions()?.lines().flat_map(values::required_paths).collect())
    }

    /// A line with its conditions, and one with its assertions. `systemctl show` cannot print these.
    fn conditions(&self) -> io::Result<String> {
        let name = String::from_iter(self.name().bytes().map(|it| format!("_{it:02x}")));
        let object = format!("/org/freedesktop/systemd1/unit/{name}");
        let (service, interface) = ("org.freedesktop.systemd1", "org.freedesktop.systemd1.Unit");
        output(
            "busctl",
            &["--timeout=2", "get-property", service, &object, interface, "Conditions", "Asserts"],
        )
    }

    /// The units that it cannot start without, and that cannot be loaded.
    pub fn broken_requirements(&self) -> io::Result<Vec<Unit>> {
        let mut names = self.lists(&["Requires", "Requisite", "BindsTo"]);
        // a mount's unit may exist only where the cluster has mounted it
        names.retain(|it| !it.ends_with(".slice") && !it.ends_with(".mount") && it != "sysinit.target");
        let all = ask(&["--property=Id,LoadState"], &names)?;
        Ok(all.into_iter().filter(|it| it.load() != "loaded").collect())
    }

    /// `None` for infinity.
    pub fn start_timeout(&self) -> Option<Duration> {
        self.timeout("TimeoutStartUSec")
    }

    /// For each step of a stop; `None` for infinity.
    pub fn stop_timeout(&self) -> Option<Duration> {
        self.timeout("TimeoutStopUSec")
    }

    /// Sockets and mounts have one for both, and timers have none.
    fn timeout(&self, property: &str) -> Option<Duration> {
        values::duration(self.get(if self.get(property).is_empty() { "TimeoutUSec" } else { property }))
    }
}
