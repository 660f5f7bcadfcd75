//! Agents and fence devices that misbehave on one host.

/// How the agents of a host misbehave.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Quirk {
    #[default]
    None,
    /// A start reports success, and the service does not run.
    StartsLie,
    /// A start reports a failure, and leaves the service's processes behind.
    StartsLeaveProcesses,
    StopsFail,
    /// A monitor reports a failure of a service that runs well.
    MonitorsLie,
    MonitorsHang,
    /// Starts and stops take most of their time limit.
    Slow,
    /// Fence devices do not answer this host.
    DevicesOutOfReach,
    /// A fence device switches the target off and reports a failure.
    DevicesLie,
}

impl Quirk {
    /// Milliseconds that an action takes, unless it takes as long as usual.
    pub(super) fn duration(self, action: &str) -> Option<u64> {
        match (self, action) {
            (Quirk::Slow, "start" | "stop") => Some(15_000),
            (Quirk::MonitorsHang, "monitor") | (Quirk::DevicesOutOfReach, "off" | "reboot" | "on") => {
                Some(FOR_EVER)
            }
            _ => None,
        }
    }

    /// The exit code of an action whose true one is `code`.
    pub(super) fn code(self, action: &str, code: i32) -> i32 {
        match (self, action, code) {
            (Quirk::StartsLeaveProcesses, "start", 0)
            | (Quirk::MonitorsLie, "monitor", 0)
            | (Quirk::DevicesLie, "off" | "reboot", 0) => 1,
            _ => code,
        }
    }
}

/// The duration of an agent that hangs.
pub(super) const FOR_EVER: u64 = u64::MAX / 4;
