//! What the primary does about its standbys: when commits wait for them, and which member of a pair may go on without the other.

use crate::{Mark, Marks, Rule, Safeguard, majority};

/// Whether commits wait for standbys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    Synchronous,
    Asynchronous,
    /// A change may not have reached all server processes.
    Unknown,
}

/// What the primary knows.
#[derive(Clone, Debug)]
pub struct Leader {
    pub members: usize,
    /// The members are recorded in the database.
    pub is_recorded: bool,
    pub marks: Marks,
    pub mode: Mode,
    /// How many members stream from it.
    pub streaming: usize,
    /// Only for a pair.
    pub partner: Partner,
}

/// The standby of a pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partner {
    Silent,
    /// The cluster shows that its server has ended: it is stopped, fenced or under repair.
    Stopped,
    /// It answers, but does not stream.
    Detached {
        has_mark: bool,
    },
    /// `is_level`: it has all that was written before replication became synchronous, and the cluster shows it as streaming.
    Streaming {
        is_heir: bool,
        is_level: bool,
    },
}

/// The primary's next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Duty {
    TurnSynchronous,
    TurnAsynchronous,
    RecordMembers,
    Set(Mark),
    Drop(Mark),
    NameHeir,
    RevokeHeir,
}

impl Rule {
    /// `None` if there is nothing to do now.
    pub fn duty(self, leader: &Leader) -> Option<Duty> {
        let is_synchronous = leader.mode == Mode::Synchronous;
        let synchronous = (!is_synchronous).then_some(Duty::TurnSynchronous);
        let is_founder = leader.marks.has(Mark::Founder);
        match (leader.is_recorded, is_founder) {
            (false, true) if leader.streaming + 1 < majority(leader.members) => {
                (leader.mode != Mode::Asynchronous).then_some(Duty::TurnAsynchronous)
            }
            (false, _) => {
                synchronous.filter(|_| self.has(Safeguard::SyncBeforeMembers)).or(Some(Duty::RecordMembers))
            }
            (true, true) => Some(Duty::Drop(Mark::Founder)),
            (true, false) if leader.members == 2 => self.duty_in_pair(leader, synchronous),
            (true, false) => synchronous,
        }
    }

    fn duty_in_pair(self, leader: &Leader, synchronous: Option<Duty>) -> Option<Duty> {
        let is_alone = leader.marks.has(Mark::Alone);
        let go_alone = match is_alone {
            true => (leader.mode != Mode::Asynchronous).then_some(Duty::TurnAsynchronous),
            false => Some(Duty::Set(Mark::Alone)),
        };
        match leader.partner {
            Partner::Silent if !is_alone && self.has(Safeguard::HeirRevoked) => synchronous,
            Partner::Detached { has_mark: true } => Some(Duty::RevokeHeir),
            Partner::Silent | Partner::Stopped | Partner::Detached { .. } => go_alone,
            Partner::Streaming { .. } if synchronous.is_some() => synchronous,
            Partner::Streaming { is_level: false, .. } if self.has(Safeguard::HeirCaughtUp) => None,
            Partner::Streaming { .. } if is_alone && self.has(Safeguard::OneMark) => {
                Some(Duty::Drop(Mark::Alone))
            }
            Partner::Streaming { is_heir, .. } => (!is_heir).then_some(Duty::NameHeir),
        }
    }
}
