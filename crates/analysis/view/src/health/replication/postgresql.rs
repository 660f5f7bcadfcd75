//! The reader for `ocf:systole:postgresql`. [`Database`] interprets what that agent publishes.

use cib::value::Role;
use postgresql_types::{PRIMARY_SCORE, STANDBY_SCORE, State};
use scheduler::model::{Model, NodeId, ResourceId};

use super::{Condition, Kind, Member, Replication};
pub use crate::health::database::is_refusal;
use crate::health::database::{self, Database};
use crate::why::run::Run;

pub(super) fn read(run: &Run<'_>, instances: &[ResourceId]) -> Option<Replication> {
    let database = Database::of_instances(run, instances)?;
    Some(Replication {
        id: database.id.clone(),
        kind: Kind::Database,
        members: database.members.iter().map(|it| member(&database, it)).collect(),
        needed: database.majority(),
        frozen: database.blocked(),
        is_primary_reported: database.commits().is_some(),
        against_failover: Vec::from_iter(database.against_failover()),
        ..Replication::default()
    })
}

fn member(database: &Database, own: &database::Member) -> Member {
    let report = own.report.as_ref().filter(|_| own.role.is_some());
    let in_sync = if own.is_primary() { Some(true) } else { database.is_in_sync(own) };
    let unfit = database.unfit(&own.node);
    let condition = match report.map(|it| it.state) {
        _ if own.role.is_none() => Condition::Absent,
        None => Condition::Unknown,
        Some(_) if in_sync == Some(true) => Condition::Current,
        Some(State::Waiting | State::Unusable | State::Stopped) => Condition::Behind,
        Some(_) => Condition::CatchingUp,
    };
    Member {
        node: own.node.clone(),
        role: own.role,
        condition,
        state: own.state(),
        text: if own.is_primary() { "the primary" } else { own.state_in_words() }.to_owned(),
        in_sync,
        lag: own.lag(),
        progress: report.and_then(|it| it.progress),
        problem: own.problem().and_then(|_| unfit.clone()),
        unfit,
        explains_failure: own.role.is_none() && own.problem().is_some(),
        has_refused: own.has_refused,
        score_of_role: Some(if own.is_primary() { PRIMARY_SCORE } else { STANDBY_SCORE }),
    }
}

/// The rule by which an agent refuses a promotion, for forecasts whose simulated agents promote any instance.
#[derive(Clone, Debug, PartialEq)]
pub struct Takeover(Database);

impl Takeover {
    /// `None` for an agent without such a rule. `role_on` gives the role of the instance that works on a node.
    pub fn of(model: &Model, leaf: ResourceId, role_on: impl Fn(NodeId) -> Option<Role>) -> Option<Takeover> {
        Database::of(model, leaf, role_on).map(Takeover)
    }

    /// Why nothing would be promoted, or no write be confirmed, with only the nodes for which `is_left` holds.
    pub fn obstacle_with(&self, is_left: impl Fn(&String) -> bool) -> Option<String> {
        self.0.obstacle_with(|it| is_left(&it.node))
    }
}
