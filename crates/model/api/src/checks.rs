//! What each host says about its readiness to run the resources.

use serde::{Deserialize, Serialize};

use crate::IssueKind;

/// Query of `GET /v1/status`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct StatusQuery {
    /// Include the host checks.
    #[serde(default)]
    pub checks: bool,
}

/// The latest reports of all hosts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Checks {
    /// Why there are none, such as a missing permission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unavailable: Option<String>,
    /// A host that has not reported in the last minutes is missing.
    pub hosts: Vec<HostChecks>,
}

/// The report of one host.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct HostChecks {
    /// Its node.
    pub node: String,
    /// When it was checked, in seconds since the epoch on its own clock.
    pub at: i64,
    /// The latest requests of `POST /v1/checks` that it has finished.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub done: Vec<u64>,
    /// Information about the host that is not a problem.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Its listening sockets, if any resource is a systemd unit.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub listeners: Vec<Listener>,
    /// About the host as a whole.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub issues: Vec<HostIssue>,
    /// Whether the quorum device votes for it. Absent without one, and before 0.6.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum_device_votes: Option<bool>,
    /// One for each service and fence device.
    pub resources: Vec<ResourceChecks>,
    /// The systemd units that it guards. Absent before 0.5.0, which has brought guards and service checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guards: Option<Vec<String>>,
    /// The results of the requests in `done` with the action `service`, and of validations.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trials: Vec<CheckTrial>,
    /// The scripts of alerts and rolls. Absent before 0.6.0.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub scripts: Vec<ComparedItem>,
}

/// One run of a service check or of an agent's validation, on request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CheckTrial {
    /// Of the request.
    pub id: u64,
    /// The subject of a validation.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub resource: String,
    /// How it has ended.
    pub result: TrialResult,
    /// Why it has failed, or cannot run.
    pub reason: String,
}

/// How a [`CheckTrial`] has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "kebab-case")]
pub enum TrialResult {
    /// The service has answered well.
    Passed,
    /// It has answered badly, or not at all.
    Failed,
    /// The check cannot run on this host.
    Unusable,
    /// The unit is not active on this host.
    Inactive,
}

/// `POST /v1/cib/validate`: what the agent of a new or changed resource says about its parameters on one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Validation {
    /// The id of the primitive.
    pub resource: String,
    /// A node that may run it.
    pub node: String,
    /// `passed` also if the agent has no validation; `unusable` if the result is unknown.
    pub result: TrialResult,
    /// Why it has not passed.
    pub reason: String,
}

/// One resource on one host.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct ResourceChecks {
    /// The id of the primitive, without an instance number.
    pub id: String,
    /// Changes with the agent and the parameters that were checked.
    pub definition: String,
    /// What the host has found by itself.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub issues: Vec<HostIssue>,
    /// What has to be as on the active node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub items: Vec<ComparedItem>,
    /// The files and directories that a search has found. Absent before 0.6.0.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<ComparedItem>,
    /// Its configuration files have changed since it last started here.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub files_changed: bool,
    /// With `files_changed`: whether more than certificates and keys have changed. Absent if that is unknown, and before 0.7.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config_changed: Option<bool>,
    /// The name and version of each package of its programs, as the last `systole verify` has found them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub packages: Vec<(String, String)>,
    /// When it last started or stopped cleanly here, in seconds since the epoch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_ran: Option<i64>,
    /// When its agent was last called by `systole verify`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verified: Option<i64>,
    /// The interval of each recurring monitor, and the duration of its last run, in milliseconds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub monitors: Vec<(u64, u64)>,
    /// Of DRBD, a shared volume group or a file system. Absent before 0.7.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<crate::DiskReport>,
}

/// A listening socket of a host.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct Listener {
    /// With its protocol, such as `80/tcp`.
    pub port: String,
    /// An IP address, or `host` for one of the host's permanent addresses.
    pub address: String,
    /// The name of its process; empty if that is unknown.
    pub program: String,
    /// The resource whose unit has that process.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
}

/// A file, program or the like that is compared between hosts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct ComparedItem {
    /// As in [`HostIssue`].
    pub kind: String,
    /// Its path or name.
    pub subject: String,
    /// It does not exist.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub missing: bool,
    /// Arbitrary numbers for its content: as it is, and with less and less of its layout, comments and lines about single hosts.
    /// Two copies are the same if the numbers at any position are. If both have more than three, only the first and the last
    /// two positions count; the others are for older releases. Empty if the content is not compared.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<u32>,
}

/// Something that is wrong on a host, or that could not be checked.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HostIssue {
    /// Such as `program`, `config` or `boot`. Later releases may add kinds.
    pub kind: String,
    /// A path or name; may be empty.
    pub subject: String,
    /// What it means for the resource.
    pub impact: Impact,
    /// What was found, without the name of the node.
    pub text: String,
    /// What to do on that host.
    pub fix: String,
}

/// What an issue means, from least to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Impact {
    /// It is on storage that moves with the service, so it cannot be checked in advance.
    Elsewhere,
    /// A check did not finish.
    Unknown,
    /// It can cause an outage, but does not keep the resource from starting.
    Risk,
    /// The resource may not start.
    Doubt,
    /// The resource would not start.
    Failed,
    /// The service is being interrupted now.
    Outage,
}

impl HostIssue {
    /// With all its fields.
    pub fn new(
        kind: IssueKind,
        subject: &str,
        impact: Impact,
        text: impl Into<String>,
        fix: impl Into<String>,
    ) -> HostIssue {
        HostIssue::of_item(kind.name(), subject, impact, text, fix)
    }

    /// An issue with the kind of a [`ComparedItem`], which may come from a later release.
    pub fn of_item(
        kind: &str,
        subject: &str,
        impact: Impact,
        text: impl Into<String>,
        fix: impl Into<String>,
    ) -> HostIssue {
        HostIssue {
            kind: kind.to_owned(),
            subject: subject.to_owned(),
            impact,
            text: text.into(),
            fix: fix.into(),
        }
    }

    /// `None` for a kind of a later release.
    pub fn known_kind(&self) -> Option<IssueKind> {
        IssueKind::named(&self.kind)
    }

    /// Whether it has this kind.
    pub fn is(&self, kind: IssueKind) -> bool {
        self.kind == kind.name()
    }

    /// Its name in the meta attribute `accepted-findings`, which is a list of words.
    pub fn key(&self) -> String {
        let key = if self.subject.is_empty() {
            self.kind.clone()
        } else {
            format!("{}:{}", self.kind, self.subject)
        };
        key.replace(|it: char| !it.is_alphanumeric() && !"/:.@_-".contains(it), "_")
    }
}

/// `POST /v1/checks`: all hosts repeat their checks now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CheckOrder {
    /// What they do in addition.
    pub action: CheckAction,
    /// Ids of primitives, or of alerts; none: all.
    #[serde(default)]
    pub subjects: Vec<String>,
}

/// What a [`CheckOrder`] asks for besides the passive checks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "kebab-case")]
pub enum CheckAction {
    /// Nothing.
    Passive,
    /// Run `validate-all`, the configuration tests, and a probe where the resource is not active.
    Agents,
    /// Forget failed starts, migrations and second copies.
    Clear,
    /// Send a test event to the alerts.
    Alerts,
    /// Run a service check once where a unit is active. The two subjects are the unit and the check.
    Service,
}

/// The answer to a [`CheckOrder`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CheckOrdered {
    /// Each host lists it in `done` when it has finished.
    pub id: u64,
}
