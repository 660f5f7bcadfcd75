//! One daemon's gate: trust (K7), evidence (K4), and the verdict on an order (K2, K5).

mod round;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ends::Ends;
use crate::record::{Presence, Record, Revoked, Standing, State};
use crate::table::{Fencing, Table};
use crate::{Action, Closed, Gap, Host, Order, Outcome, Policy, Role, Waiver};
pub use round::{Inventory, Summary};

/// Begins with no knowledge.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Gate {
    /// Those of the current round that are not closed; empty during a join round.
    members: BTreeSet<u32>,
    trusted: BTreeSet<u32>,
    /// Members that have confirmed that the round is whole.
    confirmed: BTreeSet<u32>,
    /// See [`Gate::pending`].
    pending: BTreeSet<u32>,
    table: Table,
    /// During a round, only those that its members have not borne out.
    #[serde(default)]
    ends: Ends,
    /// See [`Inventory::number`].
    #[serde(default)]
    number: u64,
}

/// What a daemon that has survived its fencing knows of its host, and of the guests there.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remains(BTreeMap<Host, Record>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    Admitted,
    /// K5: it takes effect on another host than the executor's, so all members must first acknowledge the order.
    AfterAcknowledgement,
    Refused(Vec<(Host, Gap)>),
}

impl Gate {
    /// The nodes that are in the membership without a daemon, and were never members. They can order nothing, so the round is
    /// whole without them; but they have no proofs.
    #[must_use]
    pub fn pending(&self) -> &BTreeSet<u32> {
        &self.pending
    }

    /// Whether the host was fenced or has left.
    #[must_use]
    pub fn is_closed(&self, host: &Host) -> bool {
        self.table.hosts.get(host).is_some_and(|it| it.standing == Standing::Closed)
    }

    /// A member is connected to this remote host, which may have been closed before.
    pub fn reopen(&mut self, host: &Host) {
        self.table.record(host).standing = Standing::Open;
    }

    /// K9: what the member `own` may save now. `is_saved` chooses among the remote hosts.
    #[must_use]
    pub fn closed(&self, own: u32, is_saved: impl Fn(&Host) -> bool) -> Option<Closed> {
        (self.is_trusted(own) && self.members.contains(&own)).then(|| Closed::of(&self.table, is_saved))
    }

    #[must_use]
    pub fn members(&self) -> &BTreeSet<u32> {
        &self.members
    }

    #[must_use]
    pub fn is_trusted(&self, member: u32) -> bool {
        self.trusted.contains(&member)
    }

    /// The cluster nodes that are neither members, closed nor pending. A round without any is *whole*.
    pub fn unfenced(&self, policy: &impl Policy) -> impl Iterator<Item = &Host> {
        let is_unfenced = move |(host, record): &(&Host, &Record)| {
            let needed = if record.standing == Standing::Unseen { Waiver::Unknown } else { Waiver::All };
            self.is_absent_node(host)
                && record.standing != Standing::Closed
                && !matches!(host, Host::Node(id) if self.pending.contains(id))
                && policy.waiver(None, host) < needed
        };
        self.table.hosts.iter().filter(is_unfenced).map(|(host, _)| host)
    }

    fn is_absent_node(&self, host: &Host) -> bool {
        matches!(host, Host::Node(id) if !self.members.contains(id))
    }

    /// K7: whether each member is to confirm the round now, provided that it has quorum.
    #[must_use]
    pub fn needs_confirmation(&self, policy: &impl Policy) -> bool {
        !self.members.is_subset(&self.trusted) && self.unfenced(policy).next().is_none()
    }

    /// K7: a member found the round whole and quorate when it had `count` members.
    pub fn confirm(&mut self, member: u32, count: usize) {
        self.confirmed.extend((count == self.members.len()).then_some(member));
        if self.members.is_subset(&self.confirmed) {
            self.trusted.append(&mut self.confirmed);
        }
    }

    /// K2, before the order has changed the table.
    #[must_use]
    pub fn judge(&self, order: &Order<'_>, policy: &impl Policy) -> Verdict {
        let Some(role) = order.action.claims() else { return Verdict::Admitted };
        let Some(limit) = policy.limit(order.resource, role) else { return Verdict::Admitted };
        let is_source = |host: &Host, state| {
            state == State::Sent && matches!(&order.action, Action::MigrateFrom(source) if source == host)
        };
        let mut others = Vec::new();
        for resource in policy.counted_with(order.resource, role) {
            for (host, state) in self.unproven(resource, role, policy) {
                let is_waived = || state == State::Unknown && self.is_restart_despite(order, host, policy);
                if resource != order.resource
                    || *host != order.host && !is_source(host, state) && !is_waived()
                {
                    others.push((
                        host.clone(),
                        if state == State::Unknown { Gap::Unknown } else { Gap::Claimed },
                    ));
                }
            }
        }
        let former = self.table.hosts.values().filter(|_| role == Role::Promoted).flat_map(Record::claimed);
        let former = former.filter(|it| policy.is_former_name(order.resource, it));
        let former = BTreeSet::from_iter(former).into_iter();
        let claims = former
            .flat_map(|it| self.unproven(it, role, policy))
            .filter(|(_, state)| *state > State::Unknown);
        others.extend(claims.map(|(host, _)| (host.clone(), Gap::Claimed)));
        let mut gaps = if others.len() < limit { BTreeMap::new() } else { BTreeMap::from_iter(others) };
        if policy.requires_fencing(order.resource) {
            gaps.extend(self.unfenced(policy).map(|host| (host.clone(), Gap::NotFenced)));
            if gaps.is_empty() && !self.is_trusted(order.executor) {
                gaps.insert(Host::Node(order.executor), Gap::Untrusted);
            }
        }
        let target = if let Action::MigrateTo(target) = &order.action { target } else { &order.host };
        if self.is_absent_node(target) {
            gaps.insert(target.clone(), Gap::NotMember);
        }
        if !gaps.is_empty() {
            Verdict::Refused(gaps.into_iter().collect())
        } else if order.host.is_remote() || *target != order.host {
            Verdict::AfterAcknowledgement
        } else {
            Verdict::Admitted
        }
    }

    /// The order restarts the resource where it ran before a maintenance, and this host is out of reach since. Without
    /// [`Gate::keep_proof`], as below protocol level 6, a failed probe counts too.
    fn is_restart_despite(&self, order: &Order<'_>, host: &Host, policy: &impl Policy) -> bool {
        let role = order.action.claims().filter(|_| matches!(order.action, Action::Start | Action::Promote));
        let revoked = self.table.hosts.get(host).and_then(|it| it.revoked.get(order.resource));
        role.zip(revoked).is_some_and(|(role, it)| {
            role >= it.role
                && it.homes.iter().any(|(home, held)| *home == order.host && role <= *held)
                && (it.has_failed || policy.is_out_of_reach(host))
        })
    }

    /// The hosts that have left or are out of reach, each with a resource of which nothing is known there.
    pub fn unknown_on_absent(&self, policy: &impl Policy) -> impl Iterator<Item = (&Host, &str)> {
        let is_meant = move |(host, it): &(&Host, &Record)| {
            it.standing == Standing::Closed || policy.is_out_of_reach(host)
        };
        let hosts = self.table.hosts.iter().filter(is_meant);
        hosts.flat_map(|(host, record)| record.unknown().map(move |it| (host, it)))
    }

    /// The hosts on which the resource may have this role.
    fn unproven(
        &self,
        resource: &str,
        role: Role,
        policy: &impl Policy,
    ) -> impl Iterator<Item = (&Host, State)> {
        let states =
            self.table.hosts.iter().map(move |it| (it.0, self.table.state(resource, role, it, policy)));
        states.filter(move |(host, state)| lacks_proof(*state, resource, host, policy))
    }

    /// Whether the order stays within the limit if only started and found copies count.
    pub(crate) fn has_room(&self, order: &Order<'_>, role: Role, policy: &impl Policy) -> bool {
        let claims = policy.counted_with(order.resource, role).into_iter().map(|resource| {
            let is_other = |host: &Host| resource != order.resource || *host != order.host;
            self.unproven(resource, role, policy)
                .filter(|(host, it)| *it > State::Unknown && is_other(host))
                .count()
        });
        policy.limit(order.resource, role).is_none_or(|limit| claims.sum::<usize>() < limit)
    }

    /// The roles that are claimed on a node, without those that a pending operation may end.
    pub(crate) fn settled_roles(&self, node: u32) -> BTreeMap<String, Role> {
        let Some(record) = self.table.hosts.get(&Host::Node(node)) else { return BTreeMap::new() };
        let is_settled = |resource: &&str| {
            let mut pending = record.pending.get(*resource).into_iter().flatten();
            pending.all(|it| matches!(it.action, Action::Start | Action::Promote))
        };
        let role = |resource: &str| {
            let is_claimed = |role: &Role| record.get(resource).of(*role) == State::Claimed;
            Some((resource.to_owned(), [Role::Promoted, Role::Active].into_iter().find(is_claimed)?))
        };
        record.claimed().filter(is_settled).filter_map(role).collect()
    }

    /// K3. Every member calls this for every order, whatever the verdict: only the executor's result can restore a proof.
    pub(crate) fn ordered(&mut self, order: &Order<'_>, policy: &impl Policy) {
        let counts = self.can_prove(order.executor, &order.host, policy);
        self.table.order(order, counts, policy);
    }

    /// K4: another partition may be using a remote host.
    #[must_use]
    pub fn can_prove(&self, member: u32, host: &Host, policy: &impl Policy) -> bool {
        self.members.contains(&member)
            && (!host.is_remote() || self.is_trusted(member) || self.unfenced(policy).next().is_none())
    }

    /// K4: the result of the order `id`, or of a recurring monitor.
    pub fn finished(&mut self, id: &str, resource: &str, host: &Host, outcome: Outcome) {
        self.table.result(id, resource, host, outcome);
    }

    /// K12, after [`Gate::finished`]: an additional probe that has failed takes no proof away.
    pub fn keep_proof(&mut self, resource: &str, host: &Host) {
        self.table.hosts.get_mut(host).into_iter().for_each(|it| it.keep_proof(resource));
    }

    /// K12, after a join round: the last daemon of this host had a proof, so the next probe is an additional one.
    pub fn inherit_proof(&mut self, resource: &str, host: &Host, policy: &impl Policy) {
        let may_arrive = self.table.may_arrive(resource, host, policy);
        let record = self.table.record(host);
        if record.get(resource) == Presence::UNKNOWN && !may_arrive {
            let revoked = Revoked { role: Role::Active, homes: Vec::new(), has_failed: false };
            record.revoked.insert(resource.to_owned(), revoked);
        }
    }

    /// The hosts and resources whose proofs were kept although a probe has failed.
    pub fn unprobed(&self) -> impl Iterator<Item = (&Host, &str)> {
        self.table.hosts.iter().flat_map(|(host, it)| it.unprobed.iter().map(move |it| (host, it.as_str())))
    }

    /// K4: a fencing is ordered, and no device has acted for it yet.
    pub(crate) fn fencing_ordered(&mut self, id: &str, owner: u32, target: &Host, policy: &impl Policy) {
        if self.can_prove(owner, target, policy) {
            self.table.fencings.insert(id.to_owned(), self.table.fencing(owner, target, policy));
        }
    }

    /// The same for a fencing that switches power, and that `own` has ordered since its round ended. Only a trusted daemon can
    /// count on it, because the target starts nothing afterwards without that daemon's confirmation.
    pub fn fencing_ordered_between_rounds(
        &mut self,
        id: &str,
        own: u32,
        target: &Host,
        policy: &impl Policy,
    ) {
        if self.is_trusted(own) && !target.is_remote() {
            self.table.fencings.insert(id.to_owned(), self.table.fencing(own, target, policy));
        }
    }

    fn fencings_with_id(&mut self, id: &str) -> impl Iterator<Item = &mut Fencing> {
        let all = self.table.fencings.iter_mut().chain(self.ends.fencings());
        all.filter(move |(known, _)| *known == id).map(|(_, it)| it)
    }

    /// To be called before [`Gate::fencing_finished`] if it is an administrator's word that the host is off and stays off.
    pub fn note_confirmation(&mut self, id: &str) {
        self.fencings_with_id(id).for_each(|it| it.stays_off = true);
    }

    /// K10, after [`Gate::fencing_finished`] for a confirmation: the end of this node needs no witnesses.
    pub fn keep_confirmation(&mut self, host: &Host) {
        let closed = self.table.hosts.get_mut(host).filter(|it| it.standing == Standing::Closed);
        closed.into_iter().for_each(|it| it.is_confirmed = !host.is_remote());
    }

    /// To be called before [`Gate::fencing_finished`] if the fencing has left the host running.
    pub fn note_survivors(&mut self, id: &str, host: &Host) {
        self.fencings_with_id(id).for_each(|it| it.keeps_running = true);
        let record = self.table.record(host);
        record.survivors.append(&mut record.claimed().map(str::to_owned).collect());
    }

    /// The resources that may have outlived the storage fencing of their hosts. They are harmless until the host returns.
    pub fn survivors(&self) -> impl Iterator<Item = (&Host, &str)> {
        let hosts = self.table.hosts.iter();
        hosts.flat_map(|(host, record)| record.survivors.iter().map(move |it| (host, it.as_str())))
    }

    /// K11: the pending fencings of these hosts do not count if they only cut off storage.
    pub(crate) fn overtake_fencings(&mut self, is_meant: impl Fn(&Host) -> bool) {
        let all = self.table.fencings.iter_mut().chain(self.ends.fencings());
        all.for_each(|(_, it)| it.is_overtaken |= is_meant(&it.target));
    }

    /// K11: the absent nodes that were only cut off from their storage have to be fenced anew. `with_left`: so have those that
    /// have left.
    pub(crate) fn reopen_cut_off(&mut self, with_left: bool) {
        let is_meant = |it: &Record| it.is_cut_off || with_left && it.has_left;
        self.overtake_fencings(|it| !it.is_remote());
        self.ends.forget(is_meant);
        for (_, record) in self.table.hosts.iter_mut().filter(|(host, it)| is_meant(it) && !host.is_remote())
        {
            (record.standing, record.is_cut_off, record.has_left) = (Standing::Open, false, false);
            record.lose_proofs();
        }
    }

    pub fn fencing_finished(&mut self, id: &str, succeeded: bool) {
        self.ends.finish_fencing(id, succeeded);
        if let Some(fencing) = self.table.fencings.remove(id).filter(|it| succeeded && it.counts()) {
            self.table.fenced(&fencing);
            self.remove_member(&fencing.target);
        }
    }

    /// For the member `own`, which has heard that it was fenced. `guests`: each with its launcher.
    #[must_use]
    pub fn remains(&self, own: u32, guests: &[(Host, &str)]) -> Remains {
        let unknown = || Record::new(Standing::Open, Presence::UNKNOWN);
        let record =
            |host: Host| (host.clone(), self.table.hosts.get(&host).cloned().unwrap_or_else(unknown));
        let mut all = BTreeMap::from([record(Host::Node(own))]);
        while let Some((guest, _)) = guests.iter().find(|(guest, launcher)| {
            !all.contains_key(guest) && all.values().any(|it| it.get(launcher) != Presence::ABSENT)
        }) {
            all.extend([record(guest.clone())]);
        }
        all.values_mut().for_each(|it| it.pending.clear());
        Remains(all)
    }

    /// K4: a fencing was false, and has proved nothing. The daemon there has ended, so [`Gate::left`] may follow.
    pub fn cancel_fencing(&mut self, remains: &Remains) {
        for (host, known) in &remains.0 {
            let record = self.table.record(host);
            record.merge(known, Presence::weakest);
            record.standing = Standing::Open;
        }
    }

    /// Returns whether the guest is empty.
    pub(crate) fn check_guest(&mut self, guest: &Host, launcher: &str, policy: &impl Policy) -> bool {
        let is_off = self.unproven(launcher, Role::Active, policy).all(|(host, _)| host == guest);
        let member = self.members.first().filter(|_| is_off && self.unfenced(policy).next().is_none());
        member.inspect(|member| self.table.fenced(&self.table.fencing(**member, guest, policy))).is_some()
    }

    /// K4: a host leaves cleanly. That proves nothing about the `configured` resources, only about those created later.
    pub fn left<'a>(&mut self, host: &Host, configured: impl IntoIterator<Item = &'a str>) {
        let record = self.table.record(host);
        let mut kept = record.listed();
        kept.extend(configured.into_iter().map(str::to_owned));
        record.clear_except(kept.iter().map(String::as_str));
        (record.standing, record.has_left) = (Standing::Closed, self.number > 0 && !host.is_remote());
        self.remove_member(host);
    }

    fn remove_member(&mut self, host: &Host) {
        self.pending.retain(|id| *host != Host::Node(*id));
        if let Host::Node(id) = host
            && self.members.remove(id)
        {
            self.confirmed.clear();
            for record in self.table.hosts.values_mut() {
                record.keep_pending(|pending| pending.executor != *id);
            }
        }
    }

    pub(crate) fn revoke(&mut self, resource: &str, hosts: &[&Host], role: Role) {
        let home = |(host, record): (&Host, &Record)| {
            let is_claimed = |role: &Role| record.get(resource).of(*role) == State::Claimed;
            Some((host.clone(), [Role::Promoted, Role::Active].into_iter().find(is_claimed)?))
        };
        let homes = Vec::from_iter(self.table.hosts.iter().filter_map(home));
        for host in hosts {
            self.table.record(host).revoke(resource, role, &homes);
        }
    }

    /// Frees the memory of a deleted resource. A claim stays, in case the resource is created again.
    pub fn forget(&mut self, resource: &str, host: &Host) {
        self.table.record(host).forget(resource);
    }

    /// Takes a resource's state on trust, once, from a release without the interlock. `role`: `None` if it is stopped.
    pub fn import(&mut self, resource: &str, host: &Host, role: Option<Role>) {
        let presence = role.map_or(Presence::ABSENT, |role| Presence::ABSENT.claim(role));
        self.table.record(host).update(resource, |_| presence);
        self.table.end_migrations(resource, host);
    }

    /// The hosts on which a probe or fencing that is ordered now would help to prove the role absent: possible sources of
    /// migrations first, and the others once nothing can arrive there. With each host: whether the role is claimed there.
    #[must_use]
    pub fn worth_checking(&self, resource: &str, role: Role, policy: &impl Policy) -> Vec<(&Host, bool)> {
        let hosts = self.table.hosts.keys();
        hosts.filter_map(|host| Some((host, self.worth_checking_on(resource, role, host, policy)?))).collect()
    }

    /// The same for one host.
    #[must_use]
    pub fn worth_checking_on(
        &self,
        resource: &str,
        role: Role,
        host: &Host,
        policy: &impl Policy,
    ) -> Option<bool> {
        let state = self.table.state(resource, role, self.table.hosts.get_key_value(host)?, policy);
        // a source may be empty already: a member that missed its result brings the migration back in a join round
        let helps = self.table.may_send(resource, host, policy)
            || lacks_proof(state, resource, host, policy) && !self.table.may_arrive(resource, host, policy);
        helps.then_some(state > State::Unknown)
    }

    /// The resources that are claimed on a host or may be migrating from it.
    pub fn in_use(&self) -> impl Iterator<Item = (&Host, &str)> {
        let hosts = self.table.hosts.iter();
        hosts
            .flat_map(|(host, record)| record.claimed().map(move |it| (host, it)))
            .chain(self.table.sources())
    }

    /// Whether a migration from this host may still arrive somewhere.
    #[must_use]
    pub fn may_send(&self, resource: &str, host: &Host, policy: &impl Policy) -> bool {
        self.table.may_send(resource, host, policy)
    }
}

fn lacks_proof(state: State, resource: &str, host: &Host, policy: &impl Policy) -> bool {
    match state {
        State::Absent => false,
        State::Unknown => policy.waiver(Some(resource), host) < Waiver::Unknown,
        State::Sent | State::Claimed => policy.waiver(Some(resource), host) < Waiver::All,
    }
}
