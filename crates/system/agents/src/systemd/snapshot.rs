//! What systemd knows about a service's last run and its stop.

use std::collections::HashMap;

use platform::unit::Service;
use zbus::Variant;

use super::bus::{Bus, BusError};

pub(super) struct Snapshot {
    pub service: Service,
    /// `SubState`.
    pub stage: String,
    /// A command such as `ExecStop` is running.
    pub runs_command: bool,
    /// Its last start was completed. Otherwise systemd does not run `ExecStop`.
    pub was_active: bool,
    /// systemd has given up on a start or stop, or a stop command was killed.
    pub is_cut_short: bool,
    /// It has stop commands, and all are known to have succeeded in time.
    pub has_finished_commands: bool,
}

/// One line of a property such as `ExecStop`. Times are monotonic microseconds; a reload resets them to 0.
struct Command {
    words: Vec<String>,
    began: u64,
    ended: u64,
    /// As `waitid` reports them.
    code: i32,
    status: i32,
}

fn text(value: &Variant<'_>) -> String {
    match value {
        Variant::Str(it) => it.to_string(),
        Variant::Bool(it) => if *it { "yes" } else { "no" }.to_owned(),
        Variant::U32(it) => it.to_string(),
        Variant::U64(it) => it.to_string(),
        _ => String::new(),
    }
}

impl Command {
    fn of(value: &Variant<'_>) -> Option<Command> {
        use Variant::{Array, I32, Structure, U64};
        let Structure(it) = value else { return None };
        let [program, Array(words), _, _, U64(began), _, U64(ended), _, I32(code), I32(status)] = it.fields()
        else {
            return None;
        };
        let words = [program].into_iter().chain(words.iter().skip(1)).map(text).collect();
        Some(Command { words, began: *began, ended: *ended, code: *code, status: *status })
    }

    /// A command such as `pkill -f` may send `SIGTERM` to its own shell, so that signal alone does not count.
    fn is_cut_short(&self, timeout: u64) -> bool {
        // systemd sets its timer just before it starts the command
        let is_late = self.began != 0 && self.ended.saturating_sub(self.began) >= timeout - timeout / 50;
        is_late || self.code != libc::CLD_EXITED && self.status != libc::SIGTERM
    }
}

impl Snapshot {
    pub async fn take(bus: &Bus, unit: &str) -> Result<Snapshot, BusError> {
        let path = bus.load(unit).await?;
        let started = bus.unit_time(&path, "InactiveExitTimestampMonotonic").await?;
        let was_active = bus.unit_time(&path, "ActiveEnterTimestampMonotonic").await? >= started;
        let stage = bus.unit_text(&path, "SubState").await?;
        let body = bus.service_properties(&path).await?.body();
        let all: HashMap<&str, Variant<'_>> = body.deserialize()?;
        let get = |name: &str| all.get(name).map(text).unwrap_or_default();
        let commands = |name: &str| match all.get(name) {
            Some(Variant::Array(lines)) => Vec::from_iter(lines.iter().filter_map(Command::of)),
            _ => Vec::new(),
        };
        let timeout = get("TimeoutStopUSec").parse().unwrap_or(u64::MAX);
        let stops = Vec::from_iter(["ExecStop", "ExecStopPost"].into_iter().flat_map(commands));
        let is_finished = |it: &Command| {
            it.began > started && (it.code, it.status) == (libc::CLD_EXITED, 0) && !it.is_cut_short(timeout)
        };
        Ok(Snapshot {
            service: Service::new(get, |name| commands(name).into_iter().map(|it| it.words).collect()),
            runs_command: get("ControlPID") != "0",
            // the result is that of the first failure, which may be an earlier crash
            is_cut_short: stage == "failed"
                && (get("Result") == "timeout"
                    || stops.iter().any(|it| it.ended > started && it.is_cut_short(timeout))),
            has_finished_commands: !commands("ExecStop").is_empty() && stops.iter().all(is_finished),
            stage,
            was_active,
        })
    }
}
