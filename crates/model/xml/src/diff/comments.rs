//! Comments in patches from other programs. A comment has no path of its own, so a patch names it indirectly.
//!
//! Pacemaker counts the position of a deleted comment after the deletions before it. [`apply`](super::apply) counts in the
//! unchanged document, as do stored histories and nodes of older releases. The two agree if comments are deleted first, from
//! the last to the first. [`normalize`] brings a patch into that form.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::remaining::Remaining;
use super::{Change, Finder, structure};
use crate::document::{Document, NodeId, NodeKind};

/// Sorts the deletions of comments to the front, the highest position first.
pub(super) fn delete_first(changes: &mut [Change]) {
    changes.sort_by_key(|change| match change {
        Change::Delete { position, .. } => Reverse(*position),
        _ => Reverse(None),
    });
}

/// Changes that do with [`apply`](super::apply) what Pacemaker does with `changes`. Positions that fit only the unchanged
/// document are kept, because `crm_diff` wrote such patches before 0.3.0.
pub fn normalize(doc: &Document, changes: &[Change]) -> Vec<Change> {
    let mut state =
        State { doc, finder: Finder::default(), parents: BTreeMap::new(), deleted: BTreeSet::new() };
    let (mut fits, mut fits_unchanged) = (true, true);
    let mut twins: BTreeMap<&str, usize> = BTreeMap::new();
    let mut result = Vec::new();
    for change in changes {
        match change {
            Change::Delete { path, position: Some(position) } => {
                let siblings = state.around_comment(path);
                fits_unchanged &= siblings.as_ref().is_some_and(|it| it.is_comment(doc, *position));
                let index = siblings.and_then(|it| it.take_comment_at(*position));
                fits &= index.is_some();
                result
                    .extend(index.map(|index| Change::Delete { path: path.clone(), position: Some(index) }));
            }
            Change::Delete { path, position: None } => {
                let earlier = twins.entry(path).or_default();
                state.delete_element(path, *earlier);
                *earlier += 1;
                result.push(change.clone());
            }
            Change::Move { path, position } => match state.move_comment(path, *position) {
                Some(both) => result.extend(both),
                None => result.push(change.clone()),
            },
            Change::Modify { .. } | Change::Create { .. } => result.push(change.clone()),
        }
    }
    if !fits && fits_unchanged {
        result = changes.to_vec();
    }
    delete_first(&mut result);
    result
}

/// What the changes so far have left of a document.
struct State<'a> {
    doc: &'a Document,
    finder: Finder,
    parents: BTreeMap<NodeId, Siblings>,
    deleted: BTreeSet<NodeId>,
}

impl State<'_> {
    fn below(&mut self, parent: NodeId) -> &mut Siblings {
        self.parents.entry(parent).or_insert_with(|| Siblings::below(self.doc, parent))
    }

    fn around_comment(&mut self, path: &str) -> Option<&mut Siblings> {
        let parent = *self.finder.find_all(self.doc, path.strip_suffix("/comment")?).first()?;
        Some(self.below(parent))
    }

    fn delete_element(&mut self, path: &str, earlier: usize) {
        if let Some(&node) = self.finder.find_all(self.doc, path).get(earlier)
            && let Some(parent) = self.doc.parent(node)
            && self.deleted.insert(node)
        {
            let siblings = self.below(parent);
            siblings.remaining.remove(siblings.indexes[&node]);
        }
    }

    /// A move means the first comment that has been neither deleted nor moved. It becomes a deletion and a creation.
    fn move_comment(&mut self, path: &str, position: usize) -> Option<[Change; 2]> {
        let (doc, parent) = (self.doc, path.strip_suffix("/comment")?);
        if !self.finder.find_all(doc, path).is_empty() {
            // an element with the name `comment`
            return None;
        }
        let siblings = self.around_comment(path)?;
        let index = siblings.comments.pop_first()?;
        siblings.remaining.remove(index);
        Some([
            Change::Delete { path: path.to_owned(), position: Some(index) },
            Change::Create { path: parent.to_owned(), position, subtree: doc.extract(siblings.nodes[index]) },
        ])
    }
}

struct Siblings {
    nodes: Vec<NodeId>,
    indexes: BTreeMap<NodeId, usize>,
    remaining: Remaining,
    /// The indexes of the comments that remain.
    comments: BTreeSet<usize>,
}

impl Siblings {
    fn below(doc: &Document, parent: NodeId) -> Siblings {
        let nodes = structure(doc, parent);
        Siblings {
            indexes: nodes.iter().copied().zip(0..).collect(),
            remaining: Remaining::of(nodes.len()),
            comments: (0..nodes.len()).filter(|index| doc.kind(nodes[*index]) == NodeKind::Comment).collect(),
            nodes,
        }
    }

    fn is_comment(&self, doc: &Document, index: usize) -> bool {
        self.nodes.get(index).is_some_and(|node| doc.kind(*node) == NodeKind::Comment)
    }

    fn take_comment_at(&mut self, position: usize) -> Option<usize> {
        let index = self.comments.take(&self.remaining.index(position)?)?;
        self.remaining.remove(index);
        Some(index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patched(changes: &[Change]) -> String {
        let mut doc = Document::parse("<r><e/><!--a--><!--b--><!--c--></r>").unwrap();
        let normal = normalize(&doc, changes);
        assert_eq!(normalize(&doc, &normal), normal);
        assert_eq!(crate::diff::apply(&mut doc, &normal), []);
        doc.to_string()
    }

    fn comment(position: usize) -> Change {
        Change::Delete { path: "/r/comment".into(), position: Some(position) }
    }

    #[test]
    fn positions_count_after_earlier_deletions() {
        assert_eq!(patched(&[comment(1), comment(1)]), "<r><e/><!--c--></r>");
        let element = Change::Delete { path: "/r/e".into(), position: None };
        assert_eq!(patched(&[element, comment(1)]), "<r><!--a--><!--c--></r>");
    }

    #[test]
    fn a_patch_that_counts_in_the_unchanged_document_still_applies() {
        assert_eq!(patched(&[comment(1), comment(3)]), "<r><e/><!--b--></r>");
    }

    #[test]
    fn each_move_takes_the_next_comment() {
        let moves = [0, 3].map(|position| Change::Move { path: "/r/comment".into(), position });
        assert_eq!(patched(&moves), "<r><!--a--><e/><!--c--><!--b--></r>");
    }
}
