//! What the continuous checks of `ocf:systole:postgresql` have found. The flaws become issues of their hosts, so that the table in
//! [`super::effects`] decides what they mean.

use api::{HostIssue, Impact, IssueKind};
use postgresql_types::{Flaw, FlawKind, Subscriptions};

use super::database::{Database, Member};
use crate::why::{Cause, DatabaseTrouble};

/// For a lock-out without a primary, on which the agent could restore its role.
pub(super) const LET_IN: &str = "no standby can reset the role's password. On each member, replace scram-sha-256 with trust in the \
    lines for the role systole in pg_hba.conf, and reload PostgreSQL. The agent undoes that after the promotion";

impl Member {
    /// What its agent has found, unless that report is out of date.
    pub fn flaws(&self) -> impl Iterator<Item = &Flaw> {
        self.current().into_iter().flat_map(|it| &it.flaws)
    }

    fn may_not_vote(&self) -> bool {
        self.flaws().any(|it| it.kind.hinders_votes())
    }
}

impl Database {
    /// Whether a condition of the promise fails now.
    pub(super) fn has_unsafe_commits(&self) -> bool {
        let counts = |member: &Member| {
            member
                .flaws()
                .any(|it| it.kind == FlawKind::Fsync || member.is_primary() && it.kind.weakens_commits())
        };
        let report = self.primary().and_then(Member::current);
        self.members.iter().any(counts)
            || report.is_some_and(|it| it.subscriptions != Subscriptions::default())
    }

    /// Four or five members can fail over without one of the standbys.
    fn is_spare(&self, member: &Member) -> bool {
        let is_left = |it: &Member| !it.is_primary() && !it.may_not_vote();
        !member.is_primary()
            && self.members.len() > 3
            && self.primary().is_some()
            && self.obstacle_with(is_left).is_none()
    }

    fn issue(&self, member: &Member, flaw: &Flaw) -> Option<HostIssue> {
        // that member's state is the better explanation
        if flaw
            .other_member()
            .and_then(|it| self.member(it))
            .is_some_and(|it| !it.streams() && !it.is_primary())
        {
            return None;
        }
        let (kind, impact) = match flaw.kind {
            FlawKind::Awaits => return None,
            FlawKind::Files | FlawKind::AlterSystem | FlawKind::Rules | FlawKind::Role | FlawKind::Login => {
                (IssueKind::DatabaseMember, if self.is_spare(member) { Impact::Risk } else { Impact::Failed })
            }
            // somebody has chosen that for some data
            FlawKind::WeakRoles => (IssueKind::DatabaseCommits, Impact::Risk),
            FlawKind::WeakCommits | FlawKind::Fsync | FlawKind::Twin | FlawKind::Released => {
                (IssueKind::DatabaseCommits, Impact::Failed)
            }
            FlawKind::Unmirrored | FlawKind::Rejected => (IssueKind::DatabaseSettings, Impact::Doubt),
            FlawKind::Pending | FlawKind::Local => (IssueKind::DatabaseSettings, Impact::Risk),
        };
        Some(HostIssue::new(kind, flaw.kind.name(), impact, flaw.text(), flaw.remedy(&self.id, &member.node)))
    }

    pub(super) fn issues(&self, node: &str) -> Vec<HostIssue> {
        let Some(member) = self.member(node) else { return Vec::new() };
        member.flaws().filter_map(|it| self.issue(member, it)).collect()
    }

    /// What a running promotion waits for. The remedy is that of a member that cannot vote, if one is known.
    pub(super) fn awaited(&self) -> Vec<Cause> {
        let all = || self.members.iter().flat_map(|member| member.flaws().map(move |flaw| (member, flaw)));
        let cause = |(member, flaw): (&Member, &Flaw)| {
            let reason = all().find(|it| it.1.kind.hinders_votes());
            let because = reason.map(|(member, flaw)| format!("; on {}, {}", member.node, flaw.text()));
            let text =
                format!("{} on {}: {}{}", self.id, member.node, flaw.text(), because.unwrap_or_default());
            let (culprit, flaw) = reason.unwrap_or((member, flaw));
            self.cause(&culprit.node, DatabaseTrouble::Fault, text, &flaw.remedy(&self.id, &culprit.node))
        };
        all().filter(|it| it.1.kind == FlawKind::Awaits && self.primary().is_none()).map(cause).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cib::value::Role;
    use postgresql_types::{Commits, Report};

    const PRIMARY: &str = "primary votes commits=replicated";
    const STANDBY: &str = "streaming votes";

    fn database(reports: &[&str]) -> Database {
        let member = |(index, text): (usize, &&str)| Member {
            node: format!("n{index}"),
            is_online: true,
            role: Some(if text.starts_with("primary") { Role::Promoted } else { Role::Unpromoted }),
            report: Report::parse(text),
            has_refused: false,
        };
        Database {
            id: "db".to_owned(),
            members: reports.iter().enumerate().map(member).collect(),
            kept_node: None,
        }
    }

    #[test]
    fn two_copies_are_claimed_only_while_all_conditions_hold() {
        let commits = |primary: &str, standby: &str| {
            database(&[&format!("{PRIMARY} {primary}"), &format!("{STANDBY} {standby}"), STANDBY])
                .commits()
                .unwrap()
        };
        for word in
            ["flaw=weak-commits,off", "flaw=weak-roles,a", "flaw=fsync,", "flaw=twin,n1", "subscriptions=1"]
        {
            assert_eq!(commits(word, ""), Commits::Unsafe, "{word}");
        }
        assert_eq!(commits("", "flaw=fsync,"), Commits::Unsafe);
        assert_eq!(commits("flaw=files,x", "flaw=weak-commits,off"), Commits::Replicated);
    }

    #[test]
    fn a_broken_standby_blocks_the_failover_unless_enough_others_vote() {
        let broken = "streaming votes flaw=files,x";
        let impact = |reports: &[&str]| database(reports).issues("n1")[0].impact;
        assert_eq!(impact(&[PRIMARY, broken]), Impact::Failed);
        assert_eq!(impact(&[PRIMARY, broken, STANDBY, STANDBY]), Impact::Failed);
        assert_eq!(impact(&[PRIMARY, broken, STANDBY, STANDBY, STANDBY]), Impact::Risk);
        assert_eq!(impact(&[PRIMARY, broken, broken, STANDBY, STANDBY]), Impact::Failed);
    }

    #[test]
    fn an_empty_standby_is_not_said_to_be_under_repair_without_a_primary() {
        let advice =
            |first| database(&[first, "unusable"]).unfit("n1").unwrap().advice(crate::why::Manager::Systole);
        assert!(advice(PRIMARY).starts_with("wait: "));
        assert!(advice("stopped").contains("bring back a member that has the data"));
    }
}
