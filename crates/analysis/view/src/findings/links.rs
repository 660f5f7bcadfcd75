//! A Corosync link that is down. Each end reports it, with the subject `LINK:PEER`.

use std::collections::BTreeSet;

use api::IssueKind;

use super::Finding;
use crate::health::abridged;
use crate::why::Cause;

/// The number of the link, the node that reports it, and its peer.
pub(super) fn parts(finding: &Finding) -> Option<(&str, [&str; 2])> {
    let Some(Cause::Host { node, issue }) = &finding.cause else { return None };
    let (link, peer) = issue.subject.split_once(':').filter(|_| issue.is(IssueKind::Link))?;
    Some((link, [node, peer]))
}

/// One sentence for all reports about a link. It begins with the node that they all have in common, which probably has the fault.
pub(super) fn summary<'f>(findings: impl Iterator<Item = &'f Finding>) -> Option<String> {
    let all = Vec::from_iter(findings.filter_map(parts));
    let link = all.first().filter(|_| all.len() > 1)?.0;
    let nodes = BTreeSet::from_iter(all.iter().flat_map(|it| it.1));
    let common = nodes.iter().find(|node| all.iter().all(|it| it.1.contains(node)));
    let others = abridged(nodes.iter().filter(|it| Some(*it) != common).map(|it| (*it).to_owned()), ", ");
    Some(match common {
        Some(node) => format!("Corosync's link {link} is down between {node} and {others}"),
        None => format!("Corosync's link {link} is down among {others}"),
    })
}
