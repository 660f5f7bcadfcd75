//! Replicated PostgreSQL servers, according to what `ocf:systole:postgresql` publishes on each node.

use cib::nvpair::{self, Values};
use cib::rule::RuleInput;
use cib::status::HistoryEntry;
use cib::value::Role;
use postgresql_rule::majority;
use postgresql_types::{Commits, PROVIDER, Problem, REFUSED, Report, State as Stage, Subscriptions, TYPE};
use scheduler::model::{Id, Model, NodeId, ResourceId};
use scheduler::state::{definition, find_node};
use serde_json::{Value, json};

use super::Finding;
use super::service::{Service, State};
use super::subjects::Subjects;
use crate::why::run::Run;
use crate::why::search::here;
use crate::why::{Cause, DatabaseTrouble};

const CHECK_NETWORK: &str = "check the network and pg_hba.conf between the members";

#[derive(Clone, Debug, PartialEq)]
pub struct Database {
    /// Of the primitive.
    pub id: String,
    pub members: Vec<Member>,
    /// The node that a removal is to keep, once that has begun.
    pub kept_node: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Member {
    pub node: String,
    pub is_online: bool,
    /// Of its instance, if that runs.
    pub role: Option<Role>,
    /// `None` if the agent has published nothing, or maintenance has stopped it.
    pub report: Option<Report>,
    /// The last failure on record is a promotion that the agent has refused.
    pub has_refused: bool,
}

/// A promotion that the agent has refused, to keep all commits. The node's report says why, for as long as that holds.
pub fn is_refusal(entry: &HistoryEntry) -> bool {
    entry.operation() == Some("promote") && entry.exit_reason().is_some_and(|it| it.starts_with(REFUSED))
}

impl Member {
    pub fn is_primary(&self) -> bool {
        self.role == Some(Role::Promoted)
    }

    /// Of a running instance.
    pub(super) fn current(&self) -> Option<&Report> {
        self.report.as_ref().filter(|_| self.role.is_some())
    }

    pub fn streams(&self) -> bool {
        self.current().is_some_and(|it| it.state == Stage::Streaming) && !self.is_primary()
    }

    fn is_unknown(&self) -> bool {
        self.role.is_some() && self.report.is_none()
    }

    fn votes(&self) -> bool {
        self.current().is_some_and(|it| it.votes)
    }

    /// `offline`, `unknown`, or the agent's word.
    pub fn state(&self) -> &'static str {
        match (self.role, &self.report) {
            _ if !self.is_online => "offline",
            (None, _) => Stage::Stopped.name(),
            (Some(_), report) => report.as_ref().map_or("unknown", |it| it.state.name()),
        }
    }

    /// In bytes, as coarse as [`Report::lag`].
    pub fn lag(&self) -> Option<u64> {
        self.current()
            .filter(|it| matches!(it.state, Stage::Streaming | Stage::CatchingUp))
            .map(|it| it.lag << 20)
    }

    /// In a few words, such as `copying, 40 %`.
    pub fn describe(&self) -> String {
        let report = self.current();
        let progress = report.and_then(|it| it.progress).map(|it| format!(", {it} %"));
        let lag = report
            .filter(|it| it.lag > 0)
            .map(|it| format!(", over {} behind", postgresql_types::size(it.lag << 20)));
        format!("{}{}", self.state_in_words(), progress.or(lag).unwrap_or_default())
    }

    pub(super) fn state_in_words(&self) -> &'static str {
        match self.state() {
            "unusable" => "without usable data",
            "waiting" => "not streaming",
            "catching-up" => "catching up",
            other => other,
        }
    }

    /// What the agent reports, and the remedy.
    pub fn problem(&self) -> Option<(Problem, &str, String)> {
        let (problem, text) = self.report.as_ref()?.problem.as_ref()?;
        Some((*problem, text, problem.remedy(&self.node)))
    }
}

impl Database {
    /// `None` for another agent. `role_on` gives the role of the instance that works on a node.
    pub fn of(model: &Model, leaf: ResourceId, role_on: impl Fn(NodeId) -> Option<Role>) -> Option<Database> {
        let resource = &model.resources[leaf];
        resource.agent().filter(|it| it.provider.as_deref() == Some(PROVIDER) && &*it.kind == TYPE)?;
        let (mut values, id) = (Values::new(), resource.configured_id.to_string());
        nvpair::unpack(
            &definition(model, leaf).parameters,
            &RuleInput::at(model.state.clock),
            None,
            &mut values,
        );
        let attribute = postgresql_types::attribute(&id);
        let member = |name: String| {
            let node = find_node(model, &name).filter(|it| model.nodes[*it].online);
            let is_monitored = |node: &NodeId| !resource.maintenance && !model.nodes[*node].maintenance;
            let value = node.filter(is_monitored).and_then(|it| model.nodes[it].attributes.get(&*attribute));
            let mut failures = model.state.failed.iter().filter(|it| Some(it.node) == node);
            Member {
                is_online: node.is_some(),
                role: node.and_then(&role_on),
                report: value.and_then(|it| Report::parse(it)),
                has_refused: failures
                    .rfind(|it| *model.resources[it.resource].configured_id == *id)
                    .is_some_and(|it| is_refusal(it.entry)),
                node: name,
            }
        };
        let members =
            postgresql_types::Database::split(values.get("members")?).into_iter().map(member).collect();
        let kept_node = resource.meta.get(postgresql_types::KEEPS).map(|it| it.to_string());
        Some(Database { id, members, kept_node })
    }

    pub(super) fn of_instances(run: &Run<'_>, instances: &[ResourceId]) -> Option<Database> {
        let role_on = |node| {
            instances.iter().filter_map(|it| run.working[it.index()]).find(|it| it.0 == node).map(|it| it.1)
        };
        Database::of(&run.model, *instances.first()?, role_on)
    }

    pub fn member(&self, node: &str) -> Option<&Member> {
        self.members.iter().find(|it| it.node == node)
    }

    pub fn primary(&self) -> Option<&Member> {
        self.members.iter().find(|it| it.is_primary())
    }

    pub fn standbys(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|it| !it.is_primary())
    }

    /// How many members have each commit, and have to vote. A pair has its own rule.
    pub fn majority(&self) -> usize {
        majority(self.members.len())
    }

    /// `None` without a primary, or without its report.
    pub fn commits(&self) -> Option<Commits> {
        let said = self.primary()?.report.as_ref()?.commits?;
        // the primary notices a lost standby later than the cluster does
        let running = self.members.iter().filter(|it| it.role.is_some()).count();
        Some(match said {
            Commits::Replicated if running < self.majority() => Commits::Blocked,
            Commits::Replicated if self.has_unsafe_commits() => Commits::Unsafe,
            said => said,
        })
    }

    /// Whether this standby is as redundant as it can be.
    pub fn is_in_sync(&self, member: &Member) -> Option<bool> {
        let is_heir = self.members.len() > 2 || member.report.as_ref()?.stands_alone;
        (!member.is_unknown()).then(|| member.streams() && is_heir)
    }

    /// Why nothing would be promoted, or no commit be acknowledged, with only the members for which `is_left` holds.
    pub fn obstacle_with(&self, is_left: impl Fn(&Member) -> bool) -> Option<String> {
        let (primary, is_pair) = (self.primary()?, self.members.len() == 2);
        let has_one_copy = self.commits() == Some(Commits::OneCopy);
        let counts = |it: &&Member| is_left(it) && (it.is_primary() || it.votes() || it.is_unknown());
        let (left, needed) = (self.members.iter().filter(counts).count(), self.majority());
        // an heir that has stopped streaming still has all commits, because they wait for it
        let is_fit = |it: &Member| it.votes() && (!is_pair || it.current().is_some_and(|it| it.stands_alone));
        let unfit = self.standbys().filter(|it| !is_fit(it) && !it.is_unknown());
        let unfit = Vec::from_iter(unfit.map(|it| match it.streams() {
            true if !it.votes() => format!("{} refuses the agent's login", it.node),
            true => format!("{} is not yet confirmed to have all commits", it.node),
            false => format!("{} is {}", it.node, it.describe()),
        }));
        let because = if unfit.is_empty() { String::new() } else { format!(": {}", unfit.join("; ")) };
        if (is_pair || has_one_copy) && is_left(primary) {
            None
        } else if has_one_copy || is_pair && (left == 0 || !unfit.is_empty()) {
            Some(format!("only {} is known to have all commits of {}{because}", primary.node, self.id))
        } else {
            (!is_pair && left < needed)
                .then(|| format!("{} needs {needed} of its {} copies{because}", self.id, self.members.len()))
        }
    }

    pub(super) fn cause(&self, node: &str, trouble: DatabaseTrouble, text: String, fix: &str) -> Cause {
        Cause::Database {
            resource: self.id.clone(),
            node: node.to_owned(),
            trouble,
            text,
            fix: fix.to_owned(),
        }
    }

    /// What speaks against a failover from the primary, or leaves it open.
    pub fn against_failover(&self) -> Option<Cause> {
        let unfit = self.standbys().find(|it| self.is_in_sync(it) != Some(true)).or(self.primary())?;
        let Some(text) = self.obstacle_with(|it| !it.is_primary()) else {
            let unknown = self.members.iter().find(|it| it.is_unknown())?;
            let text = format!("the agent of {} does not report on {}", self.id, unknown.node);
            return Some(self.cause(
                &unknown.node,
                DatabaseTrouble::Unknown,
                text,
                "wait for its monitor, or end the maintenance",
            ));
        };
        Some(self.cause(&unfit.node, DatabaseTrouble::NoTakeover, text, &self.remedy(unfit)))
    }

    fn remedy(&self, member: &Member) -> String {
        match (member.problem(), member.role) {
            (Some((.., remedy)), _) => remedy,
            (None, None) => format!("bring {} back into service", member.node),
            // the agent has found no primary, and nothing to repair
            (None, Some(_)) if member.state() == Stage::Waiting.name() => {
                format!("if this lasts, {CHECK_NETWORK}")
            }
            (None, Some(_)) if self.primary().is_none() && member.state() == Stage::Unusable.name() => {
                "it can only be copied from a primary: bring back a member that has the data".to_owned()
            }
            (None, Some(_)) => {
                "wait: the agent repairs it, and 'systole database status' shows the progress".to_owned()
            }
        }
    }

    /// The problem that a member reports.
    fn reported(&self, member: &Member) -> Option<Cause> {
        let (problem, text, remedy) = member.problem()?;
        let (id, node) = (&self.id, &member.node);
        let (trouble, text) = match problem {
            Problem::NoMajority | Problem::Behind | Problem::OtherMembers | Problem::OtherPrimary
                if self.primary().is_some() =>
            {
                let text = format!("{id} on {node} cannot reach the primary");
                return Some(self.cause(node, DatabaseTrouble::Fault, text, CHECK_NETWORK));
            }
            Problem::NoMajority => {
                (DatabaseTrouble::NoMajority, format!("the promotion of {id} on {node} waits: {text}"))
            }
            Problem::Behind | Problem::OtherMembers | Problem::OtherPrimary => {
                (DatabaseTrouble::Fault, format!("the promotion of {id} on {node} waits: {text}"))
            }
            Problem::LockedOut if self.primary().is_none() => {
                let text = format!("{id} on {node}: {text}");
                return Some(self.cause(node, DatabaseTrouble::Fault, text, super::database_flaws::LET_IN));
            }
            _ => (DatabaseTrouble::Fault, format!("{id} on {node}: {text}")),
        };
        Some(self.cause(node, trouble, text, &remedy))
    }

    /// Why the agent gives this member no promotion score.
    pub(crate) fn unfit(&self, node: &str) -> Option<Cause> {
        let member = self.member(node).filter(|it| it.report.is_some())?;
        let text = format!("{} on {node} is {}", self.id, member.describe());
        self.reported(member)
            .or_else(|| Some(self.cause(node, DatabaseTrouble::Repair, text, &self.remedy(member))))
    }

    pub(super) fn blocked(&self) -> Option<Cause> {
        let primary = self.primary().filter(|_| self.commits() == Some(Commits::Blocked))?;
        let absent = Vec::from_iter(self.standbys().filter(|it| !it.streams()));
        let states = String::from_iter(absent.iter().map(|it| format!("; {} is {}", it.node, it.describe())));
        let text = format!("commits of {} wait for a standby{states}", self.id);
        let (node, fix) = match absent.first() {
            Some(member) => (&member.node, self.remedy(member)),
            None => (&primary.node, "check the network between the members".to_owned()),
        };
        Some(self.cause(node, DatabaseTrouble::Blocked, text, &fix))
    }

    /// Without quorum, the cluster stops the copies that are left, and their agents say nothing more.
    fn outnumbered(&self) -> Option<Cause> {
        let (left, absent): (Vec<_>, Vec<_>) = self.members.iter().partition(|it| it.is_online);
        let first = left
            .first()
            .filter(|_| left.len() < self.majority() && left.iter().all(|it| it.role.is_none()))?;
        let absent = Vec::from_iter(absent.iter().map(|it| &*it.node)).join(" and ");
        let text = format!(
            "{} needs {} of its {} copies, and lacks {absent}",
            self.id,
            self.majority(),
            self.members.len()
        );
        let has_to_vote = self.members.len() > 2;
        has_to_vote.then(|| {
            self.cause(
                &first.node,
                DatabaseTrouble::NoMajority,
                text,
                &Problem::NoMajority.remedy(&first.node),
            )
        })
    }

    /// The members that cannot archive their WAL, the primary first.
    pub fn stuck_archivers(&self) -> Vec<Cause> {
        let of_member = |member: &Member| {
            let archiver = member.current()?.archiver.as_ref()?;
            let node = &member.node;
            let text = format!("{} on {node} cannot archive its WAL: {}", self.id, archiver.text());
            Some(self.cause(node, DatabaseTrouble::Archiver, text, &archiver.remedy(node)))
        };
        self.primary().into_iter().chain(self.standbys()).filter_map(of_member).collect()
    }

    fn storage_risks(&self) -> Vec<Cause> {
        let all = self.members.iter().filter_map(|it| Some((&it.node, it.current()?)));
        let all = all.flat_map(|(node, report)| report.storage.iter().map(move |risk| (node, risk)));
        Vec::from_iter(all.map(|(node, risk)| {
            let text = format!("{} on {node}: {}", self.id, risk.text());
            self.cause(node, DatabaseTrouble::Storage, text, &risk.remedy(node))
        }))
    }

    fn unsafe_subscriptions(&self) -> Vec<Cause> {
        let Some((primary, report)) = self.primary().and_then(|it| Some((it, it.current()?))) else {
            return Vec::new();
        };
        let cause = |what: String, fix: &str| {
            let text = format!("a failover of {} can lose rows of {what}", self.id);
            self.cause(&primary.node, DatabaseTrouble::Subscription, text, fix)
        };
        let Subscriptions { named, unnamed } = &report.subscriptions;
        let others = (*unnamed > 0).then(|| {
            let fix =
                "set synchronous_commit = on for each that pg_subscription shows with another subsynccommit";
            cause(format!("further subscriptions ({unnamed})"), fix)
        });
        let named = named
            .iter()
            .map(|it| cause(format!("the subscription {} in {}", it.name, it.database), &it.remedy()));
        named.chain(others).collect()
    }

    fn unfinished_removal(&self) -> Option<Cause> {
        let (id, node) = (&self.id, self.kept_node.as_ref()?);
        let fix = format!(
            "finish it with 'systole database remove --name {id} --keep {node}'. If it has not retired a copy yet, 'systole undo' \
             can revert it"
        );
        Some(self.cause(
            node,
            DatabaseTrouble::Removal,
            format!("the removal of {id} has not finished"),
            &fix,
        ))
    }

    /// What endangers its data although it works.
    pub fn data_risks(&self) -> Vec<Cause> {
        [
            self.stuck_archivers(),
            self.storage_risks(),
            self.consumer_risks(),
            self.unsafe_subscriptions(),
            Vec::from_iter(self.unfinished_removal()),
        ]
        .concat()
    }

    pub fn json(&self) -> Value {
        let member = |it: &Member| {
            let report = it.current();
            json!({
                "node": it.node,
                "role": it.role.map(|role| if role == Role::Promoted { "primary" } else { "standby" }),
                "state": it.state(),
                "votes": it.votes(),
                "lag_at_least_bytes": it.lag(),
                "progress": report.and_then(|it| it.progress),
                "problem": it.problem().map(|(kind, text, remedy)| json!({ "kind": kind.name(), "text": text, "remedy": remedy })),
            })
        };
        json!({
            "primary": self.primary().map(|it| &it.node),
            "commits": self.commits().map(Commits::name),
            "members": Vec::from_iter(self.members.iter().map(member)),
        })
    }
}

/// A database whose commits wait is down, and so is its address. One with a member that needs attention is degraded.
pub(super) fn note(run: &Run<'_>, services: &mut [Service]) {
    let mut blocked = Vec::new();
    for (index, service) in services.iter_mut().enumerate().filter(|it| it.1.should_run()) {
        let Some(database) = &service.database else { continue };
        let reported =
            Vec::from_iter(database.members.iter().filter_map(|it| database.reported(it)).map(here));
        blocked.extend(database.blocked().map(|it| (index, it)));
        if service.state == State::Up && !reported.is_empty() {
            service.state = State::Degraded;
        }
        service.obstacles.retain(|it| !reported.contains(it));
        service.obstacles.extend(reported.into_iter().chain(database.outnumbered().map(here)));
        service.obstacles.extend(database.awaited().into_iter().map(here));
    }
    if blocked.is_empty() {
        return;
    }
    let subjects = Subjects::of(&run.model);
    for (index, cause) in blocked {
        for dependent in subjects.with_dependents([index]) {
            if let Some(service) = services.get_mut(dependent).filter(|it| it.is_up()) {
                service.state = State::Down;
                service.obstacles.push(here(cause.clone()));
            }
        }
    }
}

/// The repairs that the agent is making, and what endangers the data.
pub(super) fn risks(services: &[Service]) -> Vec<Finding> {
    let mut all = Vec::new();
    for (service, database) in services.iter().filter_map(|it| Some((it, it.database.as_ref()?))) {
        let is_repaired = |it: &&Member| {
            service.is_up() && it.current().is_some_and(|it| it.problem.is_none()) && !it.streams()
        };
        let repairs = database.standbys().filter(is_repaired).filter_map(|it| database.unfit(&it.node));
        let causes = repairs.chain(database.data_risks());
        all.extend(causes.map(|cause| Finding { cause, resources: vec![database.id.clone()] }));
    }
    all
}
