//! The log lines that may explain a failure.

use self::About::*;
use crate::past::log::Level;
use crate::past::pattern::Program::{self, *};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum About {
    /// The host that wrote it.
    Host,
    AnyNode,
    /// Any node, unless one has just shut down.
    Link,
    /// The resource in the agent's tag, as in `IPaddr2(vip)`.
    Tag,
    /// The first part of the pattern is the resource, an operation key, or a systemd unit.
    Resource,
    Operation,
    Unit,
    /// Such a unit, unless the cluster was stopping it.
    StoppedUnit,
    Nothing,
}

pub(super) struct Pattern {
    pub program: Program,
    /// As for [`crate::past::pattern::parts`].
    pub text: &'static str,
    pub about: About,
    pub least_level: Option<Level>,
    /// `HOST` stands for the host that wrote the line.
    pub advice: Option<&'static str>,
}

const fn row(program: Program, text: &'static str, about: About) -> Pattern {
    Pattern { program, text, about, least_level: None, advice: None }
}

impl Pattern {
    const fn at_least(self, level: Level) -> Pattern {
        Pattern { least_level: Some(level), ..self }
    }

    const fn advising(self, advice: &'static str) -> Pattern {
        Pattern { advice: Some(advice), ..self }
    }
}

/// The first row that matches counts.
pub(super) const PATTERNS: &[Pattern] = &[
    row(Agent, "*", Tag).at_least(Level::Warning),
    row(Executor, "*[ ocf-exit-reason:", Nothing),
    row(Executor, "%[%] error output [ %", Operation),
    row(Executor, "%:%:stderr [ %", Operation),
    row(Executor, "%[%] terminated with signal", Operation),
    row(Controller, "%@% output [ %", Operation),
    row(Controller, "High CPU load detected", Host),
    row(Controller, "We were % just fenced", Host),
    row(Controller, "Too many failures *to fence", AnyNode),
    row(Scheduler, "% cannot run on % due to reaching migration threshold", Resource),
    row(Scheduler, "Forcing % away from % after % failures", Resource),
    row(Scheduler, "Calculated ", Nothing),
    // each daemon does that once Corosync is gone
    row(Pacemakerd, "*exited with status 102", Nothing),
    row(Pacemakerd, "*", Host).at_least(Level::Error),
    row(Scheduler, "*", AnyNode).at_least(Level::Error),
    row(Fencer, "fence_%[%] stderr: [ %", AnyNode),
    row(Fencer, "fence_%[%] error output [ %", AnyNode),
    row(Fencer, "%:% [ %", AnyNode).at_least(Level::Warning),
    row(Fencer, "Couldn't find anyone to fence", AnyNode),
    row(Fencer, "Operation *[%] ", AnyNode).at_least(Level::Error),
    row(FenceAgent, "*", AnyNode).at_least(Level::Warning),
    row(FenceAgent, "Failed", AnyNode),
    row(FenceAgent, "Unable to ", AnyNode),
    row(FenceAgent, "*imed out", AnyNode),
    row(Corosync, "[MAIN*] Corosync main process was not scheduled", Host).advising(
        "Corosync got no CPU time on HOST. Look for a paused or overloaded host, or raise the token timeout",
    ),
    row(Corosync, "[MAIN*] Totem is unable to form a cluster", Host),
    row(Corosync, "[TOTEM ] A processor failed", AnyNode),
    row(Corosync, "[TOTEM ] Retransmit List", AnyNode),
    row(Corosync, "[TOTEM ] FAILED TO RECEIVE", AnyNode),
    row(Corosync, "[TOTEM ] Marking *FAULTY", AnyNode),
    row(Corosync, "[TOTEM ] The network interface is down", Host),
    row(Corosync, "[KNET*] link: host: % link: % is down", Link),
    row(Corosync, "[VOTEQ*] lost contact with quorum device", AnyNode),
    row(Corosync, "*", Host).at_least(Level::Error),
    row(Sbd, "*Received command % from", Host),
    row(Sbd, "*Rebooting system", Host),
    row(Sbd, "*", Host).at_least(Level::Warning),
    row(Systemd, "System is rebooting", Host),
    row(Systemd, "System is powering down", Host),
    row(Systemd, "Power key pressed", Host),
    row(Systemd, "Stopping %.service", StoppedUnit),
    row(Systemd, "Stopping Cluster Controlled %...", StoppedUnit),
    row(Systemd, "%.service: Sent signal ", Unit),
    row(Systemd, "%.service: % process exited", Unit),
    row(Systemd, "%.service: Failed ", Unit),
    row(Systemd, "%.service: Watchdog timeout", Unit),
    row(Systemd, "%.service*timed out", Unit),
    row(Systemd, "%.service: *OOM killer", Unit),
    row(Kernel, "*ut of memory: Kill", Host),
    row(Kernel, "*blocked for more than", Host),
    row(Kernel, "*soft lockup", Host),
    row(Kernel, "*hard LOCKUP", Host),
    row(Kernel, "*detected stall", Host),
    row(Kernel, "Kernel panic", Host),
    row(Kernel, "kernel BUG at", Host),
    row(Kernel, "BUG: ", Host),
    row(Kernel, "*Trigger a crash", Host),
    row(Kernel, "*Hardware Error", Host),
    row(Kernel, "*segfault at", Host),
    row(Kernel, "*I/O error", Host),
    row(Kernel, "*reservation conflict", Host),
    row(Kernel, "*Failing path", Host),
    row(Kernel, "*Remounting filesystem read-only", Host),
    row(Kernel, "*Shutting down filesystem", Host),
    row(Kernel, "nfs: server % not responding", Host),
    row(Kernel, "*Split-Brain detected", Host),
    row(Kernel, "*Link is Down", Host),
    row(Kernel, "*ink down", Host),
    row(Kernel, "*link status definitely down", Host),
    row(Kernel, "NETDEV WATCHDOG", Host),
];
