//! What the agent's continuous checks have found on a member. Each flaw is one word of the [`Report`](crate::Report).

use crate::report::named;
use crate::risks::{decode, encode};

/// The longest detail, in characters.
const MAX_DETAIL: usize = 240;

named! {
    /// The comments say what the detail of a [`Flaw`] is.
    FlawKind {
        /// Why the server would not start with its configuration files.
        Files = "files",
        /// None: `allow_alter_system` is off.
        AlterSystem = "alter-system",
        /// Why the agent's lines are not back in `pg_hba.conf`.
        Rules = "rules",
        /// Why the role has not been restored.
        Role = "role",
        /// The other member, a space, and the error of the login to it.
        Login = "login",
        /// The value of `synchronous_commit`.
        WeakCommits = "weak-commits",
        /// The roles and databases that have a weak `synchronous_commit` of their own.
        WeakRoles = "weak-roles",
        /// None: `fsync` is off.
        Fsync = "fsync",
        /// The member under whose name two servers stream.
        Twin = "twin",
        /// None: somebody has changed `synchronous_standby_names`, and the standbys have not caught up since.
        Released = "released",
        /// The settings of `ALTER SYSTEM` that differ from the primary's, in a database that does not mirror them.
        Unmirrored = "unmirrored",
        /// Those that wait for a restart of the primary.
        Pending = "pending",
        /// Those that were changed only on this standby.
        Local = "local",
        /// Those of the primary with which this standby would not work.
        Rejected = "rejected",
        /// What a running promotion waits for.
        Awaits = "awaits",
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flaw {
    pub kind: FlawKind,
    pub detail: String,
}

impl FlawKind {
    /// The member may be unable to vote, or to be promoted.
    pub fn hinders_votes(self) -> bool {
        use FlawKind::*;
        matches!(self, Files | AlterSystem | Rules | Role | Login)
    }

    /// An acknowledged commit may be on one copy only.
    pub fn weakens_commits(self) -> bool {
        use FlawKind::*;
        matches!(self, WeakCommits | WeakRoles | Fsync | Twin | Released)
    }
}

impl Flaw {
    pub fn new(kind: FlawKind, detail: impl std::fmt::Display) -> Flaw {
        let detail = detail.to_string();
        let words =
            detail.split(|it: char| it.is_whitespace() || it.is_control()).filter(|it| !it.is_empty());
        Flaw { kind, detail: Vec::from_iter(words).join(" ").chars().take(MAX_DETAIL).collect() }
    }

    /// The member to which a login fails.
    pub fn other_member(&self) -> Option<&str> {
        self.detail.split(' ').next().filter(|_| self.kind == FlawKind::Login)
    }

    /// A sentence about the member.
    pub fn text(&self) -> String {
        let detail = &self.detail;
        let loses = "so a failover can lose commits";
        match self.kind {
            FlawKind::Files => format!("PostgreSQL's configuration does not load: {detail}"),
            FlawKind::AlterSystem => {
                "allow_alter_system is off, so this member cannot vote or follow a new primary".to_owned()
            }
            FlawKind::Rules => format!("pg_hba.conf lacks the lines for the role systole: {detail}"),
            FlawKind::Role => format!("the role systole was changed, and is not restored: {detail}"),
            FlawKind::Login => {
                let (member, error) = detail.split_once(' ').unwrap_or((detail, ""));
                format!("the agent cannot log in to {member}: {error}")
            }
            FlawKind::WeakCommits => format!("synchronous_commit is {detail}, {loses}"),
            FlawKind::WeakRoles => format!("synchronous_commit is not on for {detail}, {loses} there"),
            FlawKind::Fsync => format!("fsync is off, {loses}"),
            FlawKind::Twin => format!("two servers acknowledge commits under the name {detail}, {loses}"),
            FlawKind::Released => format!(
                "synchronous_standby_names was changed by hand, and the standbys have not caught up since, {loses}"
            ),
            FlawKind::Unmirrored => format!("ALTER SYSTEM has other values than on the primary for {detail}"),
            FlawKind::Pending => {
                format!("the standbys get the new {detail} only when the primary has restarted with it")
            }
            FlawKind::Local => {
                format!("ALTER SYSTEM has changed {detail} on this standby, but not on the primary")
            }
            FlawKind::Rejected => {
                format!("this standby does not work with the primary's {detail}, and keeps its own")
            }
            FlawKind::Awaits => format!("the promotion waits for {detail}"),
        }
    }

    /// What an administrator can do about it. `id` is the database's resource.
    pub fn remedy(&self, id: &str, node: &str) -> String {
        let (detail, sync) = (&self.detail, format!("'systole service sync {id}'"));
        let turn_on = |name: &str| {
            format!(
                "set {name} = on in the configuration files or with ALTER SYSTEM, and reload PostgreSQL on {node}"
            )
        };
        match self.kind {
            FlawKind::Files => {
                format!("correct that on {node}; {sync} then copies the files and reloads all members")
            }
            FlawKind::AlterSystem => format!("set allow_alter_system = on on {node}, and run {sync} there"),
            FlawKind::Rules => format!(
                "put the lines that 'systole-postgresql hba' prints on {node} first in that file, and reload PostgreSQL"
            ),
            FlawKind::Role => format!(
                "end any maintenance, and let the owner of the data log in on {node} without a password, as with \
                 \"local postgres postgres peer\" in pg_hba.conf; the agent tries again"
            ),
            FlawKind::Login => format!(
                "open the database's port from {node} to {0}, and reload PostgreSQL on {0}. If the password is refused, run \
                 'systole database rotate-password --name {id}'",
                self.other_member().unwrap_or_default()
            ),
            FlawKind::WeakCommits => turn_on("synchronous_commit"),
            FlawKind::Fsync => turn_on("fsync"),
            FlawKind::WeakRoles => {
                "run ALTER ROLE or ALTER DATABASE with RESET synchronous_commit".to_owned()
            }
            FlawKind::Twin => format!(
                "stop the server that is not the member {detail}, and delete its standby.signal; pg_stat_replication on {node} shows both"
            ),
            FlawKind::Released => {
                format!("bring the standbys back, and keep {node} running until they stream")
            }
            FlawKind::Unmirrored => {
                format!(
                    "'systole database mirror-settings --name {id}' makes the standbys follow the primary's"
                )
            }
            FlawKind::Pending => {
                format!("switch over and back to {node}, which restarts it; then roll the cluster")
            }
            FlawKind::Local => format!(
                "to have it on all members, switch over to {node}; otherwise undo it there with ALTER SYSTEM"
            ),
            FlawKind::Rejected => format!(
                "see the server's log on {node}. Correct the value on the primary, or repair {node} and run the same ALTER SYSTEM there"
            ),
            FlawKind::Awaits => {
                "'systole database status' and the servers' logs show what holds them up".to_owned()
            }
        }
    }

    pub fn word(&self) -> String {
        format!("{},{}", self.kind.name(), encode(&self.detail))
    }

    /// `None` for a kind of a later release.
    pub fn parse(word: &str) -> Option<Flaw> {
        let (kind, detail) = word.split_once(',')?;
        Some(Flaw::new(FlawKind::parse(kind)?, decode(detail)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Report, State};

    #[test]
    fn a_flaw_is_one_word_that_release_0_6_0_skips() {
        for kind in FlawKind::ALL {
            let flaws = vec![Flaw::new(*kind, "a: b\nproblem=x votes, 1%ü"), Flaw::new(*kind, "")];
            let report = Report { flaws, ..Report::new(State::Streaming) };
            let text = report.to_string();
            // that release ends the words at a colon, and ignores those with an unknown name
            let known = Vec::from_iter(text.split(' ').filter(|it| !it.starts_with("flaw=")));
            assert!(!text.contains(':') && known == ["streaming", "votes"], "{text}");
            assert_eq!(Report::parse(&text), Some(report));
        }
        assert_eq!(Report::parse("streaming votes flaw=later,x flaw="), Some(Report::new(State::Streaming)));
    }
}
