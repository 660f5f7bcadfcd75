//! Warns of values that somebody else has changed, and that `apply` changes again.

use api::{Change, DifferenceKind};
use cib::difference::{Difference, What};

use super::own_state::is_apply;

/// A value counts if another command wrote it after the last `apply`. An `apply` that changed nothing is not in the history, so
/// a value that the file sets back to what it was counts too.
pub fn warnings(changes: &[Difference], history: &[Change]) -> Vec<String> {
    let last_apply = history.iter().rposition(is_apply);
    let warning = |new: &Difference| {
        let setting = if let What::Setting { name, .. } = &new.what { Some(name) } else { None };
        let is_same = |old: &&api::Difference| {
            (&old.kind, &old.id, old.setting.as_ref()) == (&new.kind, &new.id, setting)
        };
        let writes = history
            .iter()
            .enumerate()
            .filter_map(|(at, change)| Some((at, change, change.differences.iter().find(is_same)?)));
        let foreign = Vec::from_iter(writes.rev().take_while(|(_, change, _)| !is_apply(change)));
        let (at, change, _) = *foreign.first()?;
        // changes since the last `apply` that cancel each other
        let first = foreign.iter().rev().find(|(at, ..)| last_apply.is_some_and(|apply| *at > apply));
        let is_as_applied = first.is_some_and(|(.., old)| match &new.what {
            What::Setting { before, .. } => old.before == *before,
            What::Added => old.what == DifferenceKind::Added,
            What::Removed => old.what == DifferenceKind::Removed,
        });
        let reverts = foreign.iter().any(|(.., old)| match &new.what {
            What::Setting { after, .. } => old.before == *after,
            What::Added => old.what == DifferenceKind::Removed,
            What::Removed => false,
        });
        let who = change.agent.as_deref().or(change.user.as_deref()).unwrap_or("somebody");
        (!is_as_applied && (reverts || last_apply.is_some_and(|apply| at > apply))).then(|| {
            let text = format!(
                "{new}: this overwrites change {} by {who} with {} on {}",
                change.number, change.program, change.node
            );
            format!(
                "{}, which the file does not have ('systole history' shows it)",
                view::plain::plain(&text)
            )
        })
    };
    changes.iter().filter_map(warning).collect()
}
