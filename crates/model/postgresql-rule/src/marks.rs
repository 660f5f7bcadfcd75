//! What a server remembers about votes. A mark is a physical replication slot that reserves no WAL: it is durable, can be set on a
//! standby, and no backup or rewind carries it to another host.

use std::fmt;

const PREFIX: &str = "systole_";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    /// It has voted for a promotion to this timeline.
    Promise(u32),
    /// The agent has promoted it to this timeline.
    Leads(u32),
    /// The standby of a pair has all commits. The number is the start time of its server.
    Heir(u64),
    /// The primary of a pair commits without its standby.
    Alone,
    /// The original server, until the members are recorded.
    Founder,
    /// The primary has yet to archive the WAL that its predecessor may have left.
    Backlog,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Marks(pub Vec<Mark>);

impl Mark {
    /// `None` for a slot of somebody else.
    pub fn of_slot(name: &str) -> Option<Mark> {
        let name = name.strip_prefix(PREFIX)?;
        Some(match name.split_once('_').unwrap_or((name, "")) {
            ("promise", number) => Mark::Promise(number.parse().ok()?),
            ("leads", number) => Mark::Leads(number.parse().ok()?),
            ("heir", number) => Mark::Heir(number.parse().ok()?),
            ("alone", "") => Mark::Alone,
            ("founder", "") => Mark::Founder,
            ("backlog", "") => Mark::Backlog,
            _ => return None,
        })
    }

    /// Whether it lets one member of a pair be promoted without the other.
    pub fn is_of_pair(self) -> bool {
        matches!(self, Mark::Heir(_) | Mark::Alone)
    }

    /// Whether a server on this timeline no longer needs it.
    pub fn is_outdated(self, timeline: u32) -> bool {
        match self {
            Mark::Promise(promised) => promised <= timeline,
            Mark::Leads(led) => led < timeline,
            _ => false,
        }
    }
}

/// The name of the slot.
impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mark::Promise(timeline) => write!(f, "{PREFIX}promise_{timeline}"),
            Mark::Leads(timeline) => write!(f, "{PREFIX}leads_{timeline}"),
            Mark::Heir(started) => write!(f, "{PREFIX}heir_{started}"),
            Mark::Alone => write!(f, "{PREFIX}alone"),
            Mark::Founder => write!(f, "{PREFIX}founder"),
            Mark::Backlog => write!(f, "{PREFIX}backlog"),
        }
    }
}

impl Marks {
    pub fn of_slots<'n>(names: impl IntoIterator<Item = &'n str>) -> Marks {
        Marks(names.into_iter().filter_map(Mark::of_slot).collect())
    }

    pub fn has(&self, mark: Mark) -> bool {
        self.0.contains(&mark)
    }

    /// The highest promised timeline, or 0.
    pub fn promise(&self) -> u32 {
        self.0
            .iter()
            .map(|it| if let Mark::Promise(timeline) = it { *timeline } else { 0 })
            .max()
            .unwrap_or(0)
    }

    pub fn matching(&self, is_meant: impl Fn(Mark) -> bool) -> Vec<Mark> {
        self.0.iter().copied().filter(|it| is_meant(*it)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_slots_are_marks() {
        let all = [
            Mark::Promise(7),
            Mark::Leads(6),
            Mark::Heir(1 << 50),
            Mark::Alone,
            Mark::Founder,
            Mark::Backlog,
        ];
        assert_eq!(all.map(|it| Mark::of_slot(&it.to_string())), all.map(Some));
        assert_eq!(Marks::of_slots(["barman", "systole_", "systole_promise_x", "systole_alone_1", ""]).0, []);
    }
}
