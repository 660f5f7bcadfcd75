//! One daemon's use of its gate: which of its jobs begin, and when (K2, K5, K7, K8).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{Action, Gap, Gate, Host, Order, Outcome, Policy, Role, Summary, Verdict};

/// `J` is what the executor needs to begin an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Admission<J> {
    gate: Gate,
    /// With how many members this daemon last confirmed the current round.
    confirmed: Option<usize>,
    /// In their order.
    waiting: Vec<Waiting<J>>,
    /// K8: the roles that this daemon may restart on its own host while absent nodes are not fenced.
    held: BTreeMap<String, Role>,
}

/// K5. Corosync does not report whether the others have received a message, and a member that missed the order would keep a
/// proof that is no longer true.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Waiting<J> {
    id: String,
    resource: String,
    host: Host,
    question: u64,
    acknowledged: BTreeSet<u32>,
    job: J,
}

/// What the executor does with an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    Begin,
    /// [`Admission::queue`] it, and ask all members for an acknowledgement.
    Wait,
    Refuse,
}

impl<J> Default for Admission<J> {
    fn default() -> Self {
        Admission { gate: Gate::default(), confirmed: None, waiting: Vec::new(), held: BTreeMap::new() }
    }
}

impl<J> Admission<J> {
    #[must_use]
    pub fn gate(&self) -> &Gate {
        &self.gate
    }

    /// For results, departures, and the gate of a new round.
    pub fn gate_mut(&mut self) -> &mut Gate {
        &mut self.gate
    }

    /// See [`Gate::end_round`]. Also returns the jobs that were waiting: they never begin.
    pub fn end_round(
        &mut self,
        own: u32,
        is_leaving: bool,
        number: u64,
        policy: &impl Policy,
    ) -> (Summary, Vec<J>) {
        let waiting = std::mem::take(&mut self.waiting);
        waiting.iter().for_each(|it| self.gate.finished(&it.id, &it.resource, &it.host, Outcome::NotRun));
        let roles = self.gate.settled_roles(own);
        if !self.gate.is_trusted(own) || is_leaving {
            self.held.clear();
        } else if self.gate.unfenced(policy).next().is_none() {
            let is_within_limit = |(resource, role): &(String, Role)| {
                let actions = [(Action::Start, Role::Active), (Action::Promote, Role::Promoted)];
                actions.into_iter().filter(|(_, needed)| needed <= role).all(|(action, _)| {
                    let order = Order { id: "", resource, host: Host::Node(own), executor: own, action };
                    self.gate.judge(&order, policy) == Verdict::Admitted
                })
            };
            self.held = roles.into_iter().filter(is_within_limit).collect();
        } else {
            let held = std::mem::take(&mut self.held).into_iter();
            self.held =
                held.filter_map(|(it, role)| roles.get(&it).map(|now| (it, role.min(*now)))).collect();
        }
        self.confirmed = None;
        (self.gate.end_round(own, is_leaving, number), waiting.into_iter().map(|it| it.job).collect())
    }

    /// K7: the number of members with which this daemon is to confirm the round now. `has_quorum`: of so many members.
    pub fn confirmation_due(
        &mut self,
        has_quorum: impl Fn(usize) -> bool,
        policy: &impl Policy,
    ) -> Option<usize> {
        let count = self.gate.members().len();
        let is_due = self.gate.needs_confirmation(policy) && has_quorum(count);
        (is_due && self.confirmed.replace(count) != Some(count)).then_some(count)
    }

    /// Whether this daemon has confirmed the round, and another one has yet to.
    #[must_use]
    pub fn awaits_confirmations(&self) -> bool {
        let members = self.gate.members();
        self.confirmed == Some(members.len()) && !members.iter().all(|id| self.gate.is_trusted(*id))
    }

    /// Every member calls this for every order. Returns the missing proofs too. `is_enforced`: they refuse the order.
    pub fn admit(
        &mut self,
        own: u32,
        order: &Order<'_>,
        is_enforced: bool,
        policy: &impl Policy,
    ) -> (Decision, Vec<(Host, Gap)>) {
        let verdict = if order.executor == own { self.judge(order, policy) } else { Verdict::Admitted };
        self.gate.ordered(order, policy);
        let is_migration = matches!(order.action, Action::MigrateTo(_));
        if let Some(role) = order.action.claims().filter(|_| is_migration || order.host != Host::Node(own)) {
            policy.counted_with(order.resource, role).into_iter().for_each(|it| _ = self.held.remove(it));
        }
        // even without enforcement all members must know of a migration, or nobody would probe its target
        let acknowledged = if is_enforced || is_migration { Decision::Wait } else { Decision::Begin };
        match verdict {
            Verdict::Admitted => (Decision::Begin, Vec::new()),
            Verdict::AfterAcknowledgement => (acknowledged, Vec::new()),
            Verdict::Refused(gaps) => (if is_enforced { Decision::Refuse } else { acknowledged }, gaps),
        }
    }

    fn judge(&self, order: &Order<'_>, policy: &impl Policy) -> Verdict {
        match self.gate.judge(order, policy) {
            // the others confirm the round before they acknowledge the order
            Verdict::Refused(gaps)
                if self.confirmed.is_some() && matches!(gaps[..], [(_, Gap::Untrusted)]) =>
            {
                Verdict::AfterAcknowledgement
            }
            Verdict::Refused(_) if self.restarts_in_place(order, policy) => Verdict::Admitted,
            verdict => verdict,
        }
    }

    /// K8: the absent nodes have to fence this one before they start anything.
    fn restarts_in_place(&self, order: &Order<'_>, policy: &impl Policy) -> bool {
        let role = order.action.claims().filter(|_| matches!(order.action, Action::Start | Action::Promote));
        role.is_some_and(|role| {
            order.host == Host::Node(order.executor)
                && self.held.get(order.resource).is_some_and(|held| role <= *held)
                && self.gate.unfenced(policy).next().is_some()
                && self.gate.has_room(order, role, policy)
        })
    }

    /// Whether later operations of the resource on that host have to queue behind a waiting one.
    #[must_use]
    pub fn is_waiting(&self, resource: &str, host: &Host) -> bool {
        self.waiting.iter().any(|it| it.host == *host && it.resource == resource)
    }

    /// Keeps a job until all members have answered this question, or a later one.
    pub fn queue(&mut self, id: &str, resource: &str, host: Host, question: u64, job: J) {
        let (id, resource) = (id.to_owned(), resource.to_owned());
        self.waiting.push(Waiting { id, resource, host, question, acknowledged: BTreeSet::new(), job });
    }

    /// The question that the newest job waits for.
    #[must_use]
    pub fn last_question(&self) -> Option<u64> {
        self.waiting.last().map(|it| it.question)
    }

    pub fn acknowledge(&mut self, member: u32, question: u64) {
        let answered = self.waiting.iter_mut().filter(|it| it.question <= question);
        answered.for_each(|it| _ = it.acknowledged.insert(member));
    }

    /// The jobs that all members have acknowledged, each with whether it may begin.
    pub fn take_acknowledged(&mut self, own: u32, is_enforced: bool, policy: &impl Policy) -> Vec<(J, bool)> {
        let (members, is_trusted) = (self.gate.members(), self.gate.is_trusted(own));
        let ready = self.waiting.extract_if(.., |it| members.is_subset(&it.acknowledged));
        ready
            .map(|it| (it.job, is_trusted || !is_enforced || !policy.requires_fencing(&it.resource)))
            .collect()
    }

    /// K4: no device has acted for it yet. Returns the waiting jobs of the target, which never begin: the fencing would count for
    /// them too, though they could begin after it.
    pub fn fencing_ordered(&mut self, id: &str, owner: u32, target: &Host, policy: &impl Policy) -> Vec<J> {
        self.gate.fencing_ordered(id, owner, target, policy);
        self.waiting.extract_if(.., |it| it.host == *target).map(|it| it.job).collect()
    }

    /// A guest is empty while its launcher is proven absent everywhere. Returns its waiting jobs then, as after a fencing.
    pub fn check_guest(&mut self, guest: &Host, launcher: &str, policy: &impl Policy) -> Vec<J> {
        let is_empty = self.gate.check_guest(guest, launcher, policy);
        self.waiting.extract_if(.., |it| is_empty && it.host == *guest).map(|it| it.job).collect()
    }

    /// K11: a member has got its storage back. Without a majority of the `nodes`, the other side may have fenced it, and counts
    /// on that. `has_quorum`: these members can act all the same, so a node that has left can too.
    pub fn note_unfencing(&mut self, member: u32, nodes: usize, has_quorum: bool) {
        self.gate.overtake_fencings(|it| *it == Host::Node(member));
        if self.gate.members().len() * 2 <= nodes {
            self.held.clear();
            self.gate.reopen_cut_off(has_quorum);
        }
    }

    /// Somebody else may have given the resource this role, or a lower one, on these hosts.
    pub fn revoke(&mut self, resource: &str, hosts: &[&Host], role: Role) {
        self.held.remove(resource);
        self.gate.revoke(resource, hosts, role);
    }
}
