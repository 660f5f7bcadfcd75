//! Findings about the software and the settings of the hosts.

use std::collections::BTreeSet;

use super::{Finding, Severity};
use crate::why::Remedy;

/// The package's setting for logind, and its value in seconds.
pub const LOGIND_DROP_IN: &str = "/usr/lib/systemd/logind.conf.d/zz-systole.conf";
const SHUTDOWN_DELAY: u64 = 30 * 60;

/// What a command has found out on its own host.
pub struct Local {
    /// That of a report, or of a Pacemaker that runs here.
    pub corosync: Option<change::corosync::Section>,
    pub zone: cib::iso8601::Zone,
    /// Why the loss of the sbd disk would reset it, and what to do.
    pub disk_loss: Option<(String, String)>,
    /// Seconds for which logind lets the cluster delay a reboot.
    pub shutdown_delay: Option<u64>,
    /// Between resources, according to the metadata of the installed agents.
    pub conflicts: Vec<String>,
}

pub(super) fn findings(live: Option<&api::Status>, local: &Local) -> Vec<Finding> {
    let sbd = local.disk_loss.clone().map(|(why, remedy)| {
        let what = "an outage of the only sbd disk would reset this host";
        Finding::new(60, Severity::Warning, what, why, Remedy::Steps(remedy)).interrupting()
    });
    let shutdown = local.shutdown_delay.filter(|it| *it < SHUTDOWN_DELAY).map(|seconds| {
        let what = format!("a reboot of this host waits only {seconds} s for its resources to move");
        let why = format!(
            "another file overrides InhibitDelayMaxSec of {LOGIND_DROP_IN}, or logind has not read it yet"
        );
        let remedy = Remedy::Steps("systemd-analyze cat-config systemd/logind.conf".to_owned());
        Finding::new(61, Severity::Warning, what, why, remedy)
    });
    [live.and_then(mixed_versions), sbd, shutdown].into_iter().flatten().collect()
}

fn mixed_versions(status: &api::Status) -> Option<Finding> {
    let versions = Vec::from_iter(BTreeSet::from_iter(status.members.iter().flat_map(|it| &it.feature_set)));
    let what = format!("the nodes have different versions: feature sets {versions:?}");
    let why = "the cluster uses only the features of the oldest one, and a restarted old node may be refused";
    let remedy = Remedy::Steps("upgrade the older nodes (docs/install/upgrade.md)".to_owned());
    (versions.len() > 1).then(|| Finding::new(14, Severity::Warning, what, why, remedy).interrupting())
}
