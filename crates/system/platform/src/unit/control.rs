//! Whether the cluster can start, monitor and stop a unit, and how long that may take.

use std::io;
use std::time::Duration;

use super::Unit;

/// A unit's timeouts count up to this. Without a limit, a start or stop that hangs would block the failover forever.
pub const MAX_TIMEOUT: Duration = Duration::from_secs(3600);

/// Lets systemd act on its own timeout first.
const MARGIN: Duration = Duration::from_secs(10);

/// Why the cluster cannot control a unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Such as `target`.
    Type(String),
    /// With its instances.
    Wrapper(Vec<String>),
    NoProgram,
    Job,
    RefusesStart,
    RefusesStop,
    StopsItself,
    LeavesProcesses,
    /// A check of the service makes up for this one.
    Untracked,
}

impl Fault {
    /// Follows the name of the unit in a sentence.
    pub fn text(&self) -> String {
        match self {
            Fault::Type(kind) => return format!("is a {kind} unit, which the cluster cannot start"),
            Fault::Wrapper(instances) => return format!("only starts other units: {}", instances.join(", ")),
            Fault::NoProgram => "runs no program of its own, so there is nothing to monitor",
            Fault::Job => "is a job that ends (Type=oneshot), which counts as a failure",
            Fault::RefusesStart => "refuses to be started (RefuseManualStart=yes)",
            Fault::RefusesStop => "refuses to be stopped (RefuseManualStop=yes), which gets its node fenced",
            Fault::StopsItself => "is stopped by systemd when no other unit needs it (StopWhenUnneeded=yes)",
            Fault::LeavesProcesses => "leaves its processes running after a stop (KillMode=none)",
            Fault::Untracked => "stays active after a crash, because systemd does not track the process of such an init script",
        }
        .to_owned()
    }

    pub fn fix(&self) -> &'static str {
        match self {
            Fault::Type(_) | Fault::Wrapper(_) | Fault::NoProgram => {
                "use the unit that runs the server instead"
            }
            Fault::Job => "use its timer instead, or set RemainAfterExit=yes",
            Fault::Untracked => "give it a check with 'systole service add --check'",
            _ => "change that setting with 'systemctl edit' on each node",
        }
    }
}

impl Unit {
    /// systemd only runs its commands, and does not watch a process afterwards.
    pub fn is_oneshot(&self) -> bool {
        self.get("Type") == "oneshot"
    }

    /// systemd has generated it from an init script, and by default leaves the processes that the script has not stopped.
    pub fn is_init_script(&self) -> bool {
        self.init_script().is_some()
    }

    fn does_nothing(&self) -> bool {
        let mut commands = ["ExecStartPre", "ExecStart", "ExecStartPost", "ExecStop"]
            .into_iter()
            .flat_map(|it| self.commands(it));
        self.is_oneshot() && commands.all(|it| matches!(it.program.rsplit('/').next(), Some("true" | "echo")))
    }

    /// The services that do the work of a wrapper such as Debian's `postgresql`, or of a target. Other units have none.
    pub fn instances(&self) -> Vec<String> {
        let is_empty = self.does_nothing() || self.name().ends_with(".target");
        let (parts, prefix) = (self.list("ConsistsOf"), format!("{}@", self.stem()));
        let is_own = |it: &str| self.is_oneshot() && !self.name().contains('@') && it.starts_with(&prefix);
        let mut all = self.lists(&["ConsistsOf", "Wants", "Requires"]);
        all.retain(|it| it.ends_with(".service") && (is_own(it) || is_empty && parts.contains(it)));
        all
    }

    /// The wrappers whose only instance it is.
    pub fn wrappers(&self) -> io::Result<Vec<Unit>> {
        let mut all = self.related(&["PartOf"])?;
        all.retain(|it| it.is_oneshot() && it.instances() == [self.name()]);
        Ok(all)
    }

    /// The worst, if it has several.
    pub fn fault(&self) -> Option<Fault> {
        let has = |property| self.get(property) == "yes";
        let (kind, instances) = (self.name().rsplit('.').next().unwrap_or_default(), self.instances());
        let has_no_main_process =
            self.get("Type") == "forking" && self.get("PIDFile").is_empty() && !has("GuessMainPID");
        let all = [
            (matches!(kind, "target" | "automount" | "swap"), Fault::Type(kind.to_owned())),
            (!instances.is_empty(), Fault::Wrapper(instances)),
            (self.is_oneshot() && !has("RemainAfterExit"), Fault::Job),
            (has("RefuseManualStop"), Fault::RefusesStop),
            (has("RefuseManualStart"), Fault::RefusesStart),
            (self.does_nothing(), Fault::NoProgram),
            (has("StopWhenUnneeded"), Fault::StopsItself),
            (
                self.get("KillMode") == "none" && !self.is_oneshot() && self.get("ExecStop").is_empty(),
                Fault::LeavesProcesses,
            ),
            (has_no_main_process && has("RemainAfterExit"), Fault::Untracked),
        ];
        all.into_iter().find(|it| it.0).map(|it| it.1)
    }

    /// The timeouts that the cluster's start and stop need. In a stop, systemd applies the unit's timeout to each command, and
    /// then to the signal.
    pub fn operation_timeouts(&self) -> [Duration; 2] {
        let commands = self.lines("ExecStop").len() + self.lines("ExecStopPost").len();
        let stop = self.stop_timeout().and_then(|it| it.checked_mul(u32::try_from(commands + 1).ok()?));
        [self.start_timeout(), stop].map(|it| it.unwrap_or(MAX_TIMEOUT).min(MAX_TIMEOUT) + MARGIN)
    }
}
