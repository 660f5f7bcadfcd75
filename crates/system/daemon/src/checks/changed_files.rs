//! Tests the configuration files that no start on this host has read. The comparison between the hosts cannot find a mistake
//! that was deployed to all of them.

use std::collections::{BTreeMap, BTreeSet};

use api::{HostIssue, Impact, IssueKind};
use checks::{Call, Checked};

use super::calls;
use crate::api::Context;

/// By resource: the fingerprint of the checks at its last test, and the failures.
#[derive(Debug, Default)]
pub(super) struct Tests(BTreeMap<String, (String, Vec<HostIssue>)>);

impl Tests {
    /// Forgets all results but the passes of these resources in their present state, and returns the ids of the others. So a
    /// failed test is repeated in each round: its cause may be outside the files, as with a name that does not resolve.
    pub fn due<'c>(&mut self, unread: impl Iterator<Item = &'c Checked>) -> Vec<String> {
        let unread = BTreeMap::from_iter(unread.filter(|it| it.has_built_in_test).map(|it| (&it.id, it)));
        self.0.retain(|id, (then, _)| unread.get(id).is_some_and(|it| it.fingerprint == *then));
        let has_passed = |id: &String| self.0.get(id).is_some_and(|(_, failures)| failures.is_empty());
        unread.into_keys().filter(|id| !has_passed(id)).cloned().collect()
    }

    /// Only the built-in tests are known to be harmless, so an administrator's own run only on request. A test that cannot
    /// run gives no finding here: `systole verify` reports that. A failure without the service's storage is kept, because it counts
    /// if the test also fails on the active node.
    pub async fn run(&mut self, context: &Context, checked: &Checked, call: &Call) {
        let mut call = Call { programs: BTreeSet::new(), ..call.clone() };
        call.tests.retain(|it| it.is_built_in);
        let mut issues = calls::ask_service(context, &checked.id, &call).await;
        issues.retain(|it| it.is(IssueKind::Test) && matches!(it.impact, Impact::Failed | Impact::Elsewhere));
        self.0.insert(checked.id.clone(), (checked.fingerprint.clone(), issues));
    }

    /// The result of `systole verify` replaces this one.
    pub fn note_verified(&mut self, checked: &Checked) {
        self.0.remove(&checked.id);
    }

    pub fn failures(&self, id: &str) -> impl Iterator<Item = &HostIssue> {
        self.0.get(id).into_iter().flat_map(|(_, failures)| failures)
    }
}
