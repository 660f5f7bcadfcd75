//! Keeps the temporary constraints of moves out of the history. The command that begins a move is an entry; the removal of
//! its constraint, which the DC does, is none.

use std::collections::BTreeSet;

use xml::Document;

use super::Made;

/// The configuration before and after a change, without temporary constraints.
pub(super) struct Lasting {
    pub before: Document,
    pub after: Document,
    begins_move: bool,
}

impl Lasting {
    /// `None` if no move is in progress.
    pub fn of(made: &Made<'_>) -> Option<Lasting> {
        let (old, new) = (ids(made.before), ids(made.after));
        (!old.is_empty() || !new.is_empty()).then(|| Lasting {
            before: without_moves(made.before),
            after: without_moves(made.after),
            begins_move: !new.is_subset(&old),
        })
    }

    /// Whether more has happened than the end of moves. The root's attributes change with every write.
    pub fn is_change(&self) -> bool {
        let [old, new] = [&self.before, &self.after].map(|cib| cib.child(cib.root(), "configuration"));
        self.begins_move || !old.zip(new).is_some_and(|(old, new)| self.before.same(old, &self.after, new))
    }
}

fn ids(cib: &Document) -> BTreeSet<&str> {
    cib::temporary::constraints(cib).into_iter().filter_map(|it| cib.attribute(it, "id")).collect()
}

fn without_moves(cib: &Document) -> Document {
    let mut copy = cib.clone();
    cib::temporary::constraints(&copy).into_iter().for_each(|it| copy.remove(it));
    copy
}
