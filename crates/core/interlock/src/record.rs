//! What is known of one host.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{Action, Host, Outcome, Role};

/// What is known of one role of a resource on a host. Where members disagree, the greater value holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum State {
    /// Proven: it is not there, and not on its way there.
    Absent,
    Unknown,
    /// It has migrated away and is not stopped yet. That is enough only for the second half of the migration.
    Sent,
    /// It was started or found.
    Claimed,
}

/// The states of both roles: active, then promoted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Presence(State, State);

impl Presence {
    pub const ABSENT: Presence = Presence(State::Absent, State::Absent);
    pub const UNKNOWN: Presence = Presence(State::Unknown, State::Unknown);

    pub fn of(self, role: Role) -> State {
        match role {
            Role::Active => self.0,
            Role::Promoted => self.1,
        }
    }

    pub fn claim(self, role: Role) -> Presence {
        Presence(State::Claimed, if role == Role::Promoted { State::Claimed } else { self.1 })
    }

    pub fn without_proofs(self) -> Presence {
        let lose = |state| if state <= State::Unknown { State::Unknown } else { State::Claimed };
        Presence(lose(self.0), lose(self.1))
    }

    /// Somebody else may have given the resource this role.
    pub fn revoke(self, role: Role) -> Presence {
        match role {
            _ if self == Presence::ABSENT => Presence::UNKNOWN,
            Role::Active => self,
            Role::Promoted => Presence(self.0, self.1.max(State::Unknown)),
        }
    }

    /// What two members know together.
    pub fn weakest(self, other: Presence) -> Presence {
        Presence(self.0.max(other.0), self.1.max(other.1))
    }

    /// Takes from `other` only what is unknown here.
    pub fn or(self, other: Presence) -> Presence {
        let or = |own, other| if own == State::Unknown { other } else { own };
        Presence(or(self.0, other.0), or(self.1, other.1))
    }

    /// K4: what an operation proves, provided that nothing could arrive while it was pending.
    pub fn after(self, action: &Action, outcome: Outcome) -> Presence {
        match (action, outcome) {
            (Action::Stop | Action::Probe, Outcome::Succeeded) => Presence::ABSENT,
            (Action::Probe, Outcome::NotInstalled) if self.0 == State::Unknown => Presence::ABSENT,
            (Action::Probe, Outcome::Found(Role::Active)) | (Action::Demote, Outcome::Succeeded) => {
                Presence(self.0, State::Absent)
            }
            (Action::MigrateTo(_), Outcome::Succeeded) => Presence(State::Sent, self.1),
            _ => self,
        }
    }
}

/// Whether a host's daemon may still act. Where members disagree, the greater value holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Standing {
    /// It was fenced, has left cleanly, or was added to a running cluster and has not joined yet.
    Closed,
    /// It has not been a member since the cluster started.
    Unseen,
    Open,
}

/// An operation whose result will count. A later start on its host cancels that.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Pending {
    pub id: String,
    pub executor: u32,
    pub action: Action,
    /// No migration could lead to the host when it was ordered.
    pub is_conclusive: bool,
    /// What holds again if the executor refuses it.
    pub before: Option<Presence>,
}

/// K12: a proof that is missing only because of a maintenance, or of a restart of the host's daemon.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Revoked {
    /// The lowest role whose proof was revoked.
    pub role: Role,
    /// Where the resource ran then, and in which role.
    pub homes: Vec<(Host, Role)>,
    /// A probe has failed since.
    pub has_failed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Record {
    pub standing: Standing,
    /// Of the resources that are not listed, including those that will be created.
    others: Presence,
    listed: BTreeMap<String, Presence>,
    /// By resource, oldest first.
    pub pending: BTreeMap<String, Vec<Pending>>,
    /// What was claimed when the host was cut off from its storage, and has not been probed or stopped since.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub survivors: BTreeSet<String>,
    /// The kernel's boot id when the host was last a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boot: Option<String>,
    /// An administrator has confirmed that it stays off. That proves a resource absent once no migration can lead there.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_off: bool,
    /// It was fenced from its storage, so its daemon may still act.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cut_off: bool,
    /// It has left cleanly, so it may return behind a split and fence the others from the storage.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_left: bool,
    /// The last known number of the rounds with quorum that the node has stored, or 0.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub number: u64,
    /// By resource.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub revoked: BTreeMap<String, Revoked>,
    /// K12: the resources that have kept their proofs although their last probes failed. It only serves a warning.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unprobed: BTreeSet<String>,
    /// K10: an administrator has confirmed its end, and no member has seen it since.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_confirmed: bool,
}

pub(crate) fn is_zero(number: &u64) -> bool {
    *number == 0
}

impl Record {
    pub fn new(standing: Standing, others: Presence) -> Record {
        Record {
            standing,
            others,
            listed: BTreeMap::new(),
            pending: BTreeMap::new(),
            survivors: BTreeSet::new(),
            boot: None,
            is_off: false,
            is_cut_off: false,
            has_left: false,
            number: 0,
            revoked: BTreeMap::new(),
            unprobed: BTreeSet::new(),
            is_confirmed: false,
        }
    }

    pub fn without_pending(&self) -> Record {
        Record { pending: BTreeMap::new(), ..self.clone() }
    }

    pub fn empty() -> Record {
        Record::new(Standing::Closed, Presence::ABSENT)
    }

    pub fn get(&self, resource: &str) -> Presence {
        self.listed.get(resource).copied().unwrap_or(self.others)
    }

    pub fn update(&mut self, resource: &str, change: impl FnOnce(Presence) -> Presence) {
        let before = self.get(resource);
        let presence = change(before);
        if presence == self.others {
            self.listed.remove(resource);
        } else {
            self.listed.insert(resource.to_owned(), presence);
        }
        if presence != before {
            self.revoked.remove(resource);
        }
    }

    /// `homes`: see [`Revoked::homes`].
    pub fn revoke(&mut self, resource: &str, role: Role, homes: &[(Host, Role)]) {
        let before = self.get(resource);
        self.update(resource, |it| it.revoke(role));
        let is_revoked = |role: &Role| self.get(resource).of(*role) != before.of(*role);
        if let Some(role) = [Role::Active, Role::Promoted].into_iter().find(is_revoked) {
            self.revoked
                .insert(resource.to_owned(), Revoked { role, homes: homes.to_vec(), has_failed: false });
        }
    }

    /// K12: the revoked proof holds again if a probe has failed since.
    pub fn keep_proof(&mut self, resource: &str) {
        let Some(role) = self.revoked.get(resource).filter(|it| it.has_failed).map(|it| it.role) else {
            return;
        };
        if self.get(resource).of(role) == State::Unknown {
            self.update(resource, |it| {
                if role == Role::Active { Presence::ABSENT } else { Presence(it.0, State::Absent) }
            });
            self.unprobed.insert(resource.to_owned());
        }
    }

    pub fn lose_proof(&mut self, resource: &str) {
        self.update(resource, Presence::without_proofs);
        self.revoked.remove(resource);
    }

    /// Drops the entry of a deleted resource, unless that may still run.
    pub fn forget(&mut self, resource: &str) {
        self.unprobed.remove(resource);
        if self.get(resource) == Presence::ABSENT {
            self.listed.remove(resource);
        }
    }

    /// Every resource but these is proven absent.
    pub fn clear_except<'a>(&mut self, kept: impl IntoIterator<Item = &'a str>) {
        self.listed = kept.into_iter().map(|resource| (resource.to_owned(), self.get(resource))).collect();
        self.others = Presence::ABSENT;
        self.listed.retain(|_, presence| *presence != Presence::ABSENT);
        self.revoked.retain(|resource, _| self.listed.contains_key(resource));
    }

    pub fn listed(&self) -> Vec<String> {
        self.listed.keys().cloned().collect()
    }

    pub fn claimed(&self) -> impl Iterator<Item = &str> {
        self.listed.iter().filter(|(_, it)| it.0 > State::Unknown).map(|(resource, _)| resource.as_str())
    }

    /// The listed resources of which nothing is known.
    pub fn unknown(&self) -> impl Iterator<Item = &str> {
        self.listed.iter().filter(|(_, it)| it.0 == State::Unknown).map(|(resource, _)| resource.as_str())
    }

    pub fn lose_proofs(&mut self) {
        self.others = Presence::UNKNOWN;
        self.revoked.clear();
        self.listed.retain(|_, presence| {
            *presence = presence.without_proofs();
            *presence != Presence::UNKNOWN
        });
    }

    /// Combines two members' records of one host, resource by resource.
    pub fn merge(&mut self, other: &Record, combine: impl Fn(Presence, Presence) -> Presence) {
        let others = combine(self.others, other.others);
        let resources = self.listed.keys().chain(other.listed.keys());
        let combined = resources.map(|name| (name.clone(), combine(self.get(name), other.get(name))));
        self.listed = combined.filter(|(_, presence)| *presence != others).collect();
        self.others = others;
        self.standing = self.standing.max(other.standing);
        self.boot.take_if(|boot| Some(&*boot) != other.boot.as_ref());
        self.is_off &= other.is_off;
        self.is_confirmed &= other.is_confirmed;
        self.is_cut_off |= other.is_cut_off;
        self.has_left |= other.has_left;
        self.number = self.number.max(other.number);
        self.revoked.retain(|resource, it| other.revoked.get(resource) == Some(it));
        self.survivors.extend(other.survivors.iter().cloned());
        for (resource, pending) in &other.pending {
            self.pending.entry(resource.clone()).or_default().extend_from_slice(pending);
        }
    }

    pub fn take_pending(&mut self, resource: &str, id: &str) -> Option<Pending> {
        let all = self.pending.get_mut(resource)?;
        let found = all.remove(all.iter().position(|pending| pending.id == id)?);
        if all.is_empty() {
            self.pending.remove(resource);
        }
        Some(found)
    }

    pub fn keep_pending(&mut self, is_kept: impl Fn(&Pending) -> bool) {
        self.pending.retain(|_, all| {
            all.retain(&is_kept);
            !all.is_empty()
        });
    }
}
