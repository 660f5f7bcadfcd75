//! Intervals of time.

use serde::{Deserialize, Serialize};

/// Both ends belong to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Span {
    pub from: u64,
    /// [`Span::OPEN`] while it lasts.
    pub until: u64,
}

impl Span {
    pub const OPEN: u64 = u64::MAX;

    #[must_use]
    pub fn new(from: u64, until: u64) -> Span {
        Span { from, until }
    }

    #[must_use]
    pub fn since(from: u64) -> Span {
        Span { from, until: Span::OPEN }
    }

    #[must_use]
    pub fn is_open(self) -> bool {
        self.until == Span::OPEN
    }

    #[must_use]
    pub fn length(self) -> u64 {
        self.until.saturating_sub(self.from)
    }

    #[must_use]
    pub fn contains(self, time: u64) -> bool {
        (self.from..=self.until).contains(&time)
    }

    #[must_use]
    pub fn overlaps(self, other: Span) -> bool {
        self.from <= other.until && other.from <= self.until
    }

    /// The part that is also in the other one, if it has any length.
    #[must_use]
    pub fn within(self, other: Span) -> Option<Span> {
        Some(Span::new(self.from.max(other.from), self.until.min(other.until))).filter(|it| it.length() > 0)
    }

    pub(crate) fn widened(self, margin: u64) -> Span {
        Span::new(self.from.saturating_sub(margin), self.until.saturating_add(margin))
    }

    /// In order, with those that overlap joined.
    pub(crate) fn merged(spans: impl IntoIterator<Item = Span>) -> Vec<Span> {
        let mut all = Vec::from_iter(spans);
        all.sort();
        all.dedup_by(|next, last| {
            let is_joined = next.from <= last.until;
            if is_joined {
                last.until = last.until.max(next.until);
            }
            is_joined
        });
        all
    }

    /// The parts of it that none of the others covers.
    #[must_use]
    pub fn without(self, others: impl IntoIterator<Item = Span>) -> Vec<Span> {
        let (mut gaps, mut from) = (Vec::new(), self.from);
        for covered in Span::merged(others) {
            gaps.extend(Span::new(from, covered.from).within(self));
            from = from.max(covered.until);
        }
        gaps.extend(Span::since(from).within(self));
        gaps
    }
}
