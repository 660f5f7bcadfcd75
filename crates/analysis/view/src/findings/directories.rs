//! The cluster's own directories on a host, which usually share a file system and fail together.

use api::{HostIssue, IssueKind};

use super::Finding;
use crate::why::Cause;

/// The node and the issue of a finding about such a directory.
pub(super) fn parts(finding: &Finding) -> Option<(&String, &HostIssue)> {
    let Some(Cause::Host { node, issue }) = &finding.cause else { return None };
    [IssueKind::CorosyncDirectory, IssueKind::RuntimeDirectory, IssueKind::StateDirectory]
        .contains(&issue.known_kind()?)
        .then_some((node, issue))
}

/// The worst issue among those of the same host that have the same fix as this finding.
pub(super) fn worst<'a>(all: &'a [(String, HostIssue)], finding: &Finding) -> Option<&'a HostIssue> {
    let (node, own) = parts(finding)?;
    let alike = all.iter().filter(|it| it.0 == *node && it.1.fix == own.fix).map(|it| &it.1);
    alike.min_by_key(|it| std::cmp::Reverse(it.impact))
}
