//! The runs of `service sync` that have failed outside a terminal, as in a renewal hook. Nobody has seen their error, so the
//! host checks report them until a later sync has succeeded.

use std::path::Path;

use api::{HostIssue, Impact, IssueKind};
use change::Configuration;
use serde::{Deserialize, Serialize};

/// A list of [`Failure`] in the state directory of the host service. The number is the version of its format.
pub const FILE: &str = "sync-failures-1.json";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Failure {
    /// `None` for the scripts.
    pub service: Option<String>,
    pub only_certificates: bool,
}

impl Failure {
    /// It does not have the error, which may quote a file.
    fn issue(&self) -> HostIssue {
        let name = self.service.as_deref().unwrap_or("--scripts");
        let option = if self.only_certificates { " --certificates" } else { "" };
        let text = format!("'systole service sync {name}{option}' has failed in a hook or script");
        HostIssue::new(
            IssueKind::Sync,
            name,
            Impact::Risk,
            text,
            "run it at a terminal on that host to see why",
        )
    }
}

/// This host's failures, without those of removed services.
pub(crate) fn issues(document: &xml::Document) -> Vec<HostIssue> {
    let content = std::fs::read(Path::new(super::record::DIRECTORY).join(FILE)).unwrap_or_default();
    let failures: Vec<Failure> = serde_json::from_slice(&content).unwrap_or_default();
    let exists = |name: &str| super::service::resources(&Configuration::new(document.clone()), name).is_ok();
    failures.iter().filter(|it| it.service.as_deref().is_none_or(exists)).map(Failure::issue).collect()
}
