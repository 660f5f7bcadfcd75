//! Exit codes of agents (rule 4.3.6).

use std::fmt;

use serde::{Deserialize, Serialize};

/// An agent may exit with any number, so this is not an enum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ExitCode(pub i32);

impl ExitCode {
    pub const OK: ExitCode = ExitCode(0);
    pub const ERROR: ExitCode = ExitCode(1);
    pub const INVALID_PARAMETER: ExitCode = ExitCode(2);
    pub const UNIMPLEMENTED: ExitCode = ExitCode(3);
    pub const NO_PERMISSION: ExitCode = ExitCode(4);
    pub const NOT_INSTALLED: ExitCode = ExitCode(5);
    pub const NOT_CONFIGURED: ExitCode = ExitCode(6);
    pub const NOT_RUNNING: ExitCode = ExitCode(7);
    pub const PROMOTED: ExitCode = ExitCode(8);
    pub const FAILED_PROMOTED: ExitCode = ExitCode(9);
    pub const DEGRADED: ExitCode = ExitCode(190);
    pub const DEGRADED_PROMOTED: ExitCode = ExitCode(191);
    /// Recorded while there is no result.
    pub const PENDING: ExitCode = ExitCode(193);
    /// A fence agent's answer to `status` for a host that is off (rule 4.7.4).
    pub const POWER_OFF: ExitCode = ExitCode(2);

    /// The code with "degraded" read as the state that it qualifies.
    #[must_use]
    pub fn plain(self) -> ExitCode {
        match self {
            ExitCode::DEGRADED => ExitCode::OK,
            ExitCode::DEGRADED_PROMOTED => ExitCode::PROMOTED,
            code => code,
        }
    }

    /// Whether a monitor reports with it that the resource runs, in any role.
    #[must_use]
    pub fn is_active(self) -> bool {
        matches!(self.plain(), ExitCode::OK | ExitCode::PROMOTED)
    }

    /// Whether it reports a state of the resource rather than an error.
    #[must_use]
    pub fn is_state(self) -> bool {
        self.is_active() || self == ExitCode::NOT_RUNNING
    }

    /// Its meaning, in lower case as alerts and `pcs` show it.
    #[must_use]
    pub fn text(self) -> &'static str {
        match self {
            ExitCode::OK => "ok",
            ExitCode::ERROR => "error",
            ExitCode::INVALID_PARAMETER => "invalid parameter",
            ExitCode::UNIMPLEMENTED => "unimplemented feature",
            ExitCode::NO_PERMISSION => "insufficient privileges",
            ExitCode::NOT_INSTALLED => "not installed",
            ExitCode::NOT_CONFIGURED => "not configured",
            ExitCode::NOT_RUNNING => "not running",
            ExitCode::PROMOTED => "promoted",
            ExitCode::FAILED_PROMOTED => "promoted (failed)",
            ExitCode::DEGRADED => "degraded",
            ExitCode::DEGRADED_PROMOTED => "promoted (degraded)",
            _ => "unknown",
        }
    }
}

/// The number.
impl fmt::Display for ExitCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
