//! The patches of Pacemaker 3's `crm_diff` (rule 5c.7.7). They are longer than those of [`super::diff`], and may leave a
//! comment in another place than the target has it.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::remaining::Remaining;
use super::{AttributeChange, AttributeOrder, Change, apply, keys, normalize, path_of, places, structure};
use crate::document::{Document, NodeId, NodeKind};

/// The changes that Pacemaker 3 lists; [`normalize`] them before they are applied. Where they would get an element or its
/// text wrong, as with siblings that no path tells apart, the result is that of [`super::diff`].
pub fn diff(source: &Document, target: &Document, order: AttributeOrder) -> Vec<Change> {
    let mut comparison = Comparison { source, target, order, deletions: Vec::new() };
    let rest = comparison.element(source.root(), target.root());
    let mut changes = comparison.deletions;
    changes.extend(rest);
    let mut result = source.clone();
    apply(&mut result, &normalize(source, &changes));
    let wrong =
        super::diff(&without_comments(result), &without_comments(target.clone()), AttributeOrder::Ignored);
    if wrong.is_empty() { changes } else { super::diff(source, target, order) }
}

fn without_comments(mut doc: Document) -> Document {
    let comments: Vec<NodeId> =
        doc.subtree(doc.root()).filter(|node| doc.kind(*node) == NodeKind::Comment).collect();
    comments.into_iter().for_each(|comment| doc.remove(comment));
    doc
}

/// The old and the new list of children or attributes, without the items that are accounted for.
struct Lists {
    old: Remaining,
    new: Remaining,
}

impl Lists {
    fn of(old: usize, new: usize) -> Lists {
        Lists { old: Remaining::of(old), new: Remaining::of(new) }
    }

    /// Whether the item with these indexes counts as moved. If so, it leaves the list in which it comes later.
    fn take_if_moved(&mut self, old: usize, new: usize) -> bool {
        match self.old.position(old).cmp(&self.new.position(new)) {
            Ordering::Equal => return false,
            Ordering::Greater => self.old.remove(old),
            Ordering::Less => self.new.remove(new),
        }
        true
    }
}

struct Comparison<'a> {
    source: &'a Document,
    target: &'a Document,
    order: AttributeOrder,
    /// In the order of the source.
    deletions: Vec<Change>,
}

impl Comparison<'_> {
    /// The changes other than deletions, in the order of the target.
    fn element(&mut self, old: NodeId, new: NodeId) -> Vec<Change> {
        let (source, target) = (self.source, self.target);
        if source.same(old, target, new) {
            return Vec::new();
        }
        let (old_children, new_children) = (structure(source, old), structure(target, new));
        let mut lists = Lists::of(old_children.len(), new_children.len());
        let mut kept = self.pair(&old_children, &new_children, &mut lists.old);
        let mut changes = Vec::from_iter(self.attributes(old, new));
        for (position, child) in new_children.into_iter().enumerate() {
            let Some((index, inside)) = kept.remove(&position) else {
                lists.new.remove(position);
                changes.push(Change::Create {
                    path: path_of(target, new),
                    position,
                    subtree: target.extract(child),
                });
                continue;
            };
            changes.extend(inside);
            if lists.take_if_moved(index, position) {
                changes.push(Change::Move { path: path_of(target, child), position });
            }
        }
        changes
    }

    /// By the index of a new child: that of the old one, and the changes inside it. The other old children are deleted. A
    /// comment is kept only with the same text at the same index.
    fn pair(
        &mut self,
        old: &[NodeId],
        new: &[NodeId],
        remaining: &mut Remaining,
    ) -> BTreeMap<usize, (usize, Vec<Change>)> {
        let new_keys = keys(self.target, new);
        let mut free: BTreeMap<_, _> =
            places(&new_keys).into_iter().map(|(key, all)| (key, all.into_iter())).collect();
        let mut kept = BTreeMap::new();
        for (index, key) in keys(self.source, old).into_iter().enumerate() {
            let is_comment = self.source.kind(old[index]) == NodeKind::Comment;
            let partner = if is_comment {
                (new_keys.get(index) == Some(&key)).then_some(index)
            } else {
                free.get_mut(&key).and_then(Iterator::next)
            };
            if let Some(partner) = partner {
                kept.insert(partner, (index, self.element(old[index], new[partner])));
            } else {
                let position = is_comment.then(|| remaining.position(index));
                self.deletions.push(Change::Delete { path: path_of(self.source, old[index]), position });
                remaining.remove(index);
            }
        }
        kept
    }

    fn attributes(&self, old: NodeId, new: NodeId) -> Option<Change> {
        let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
        let result: Vec<(String, String)> = self.target.attributes(new).map(owned).collect();
        let indexes: BTreeMap<&str, usize> = result.iter().map(|(name, _)| name.as_str()).zip(0..).collect();
        let mut lists = Lists::of(self.source.attributes(old).len(), result.len());
        let (mut is_set, mut unset) = (vec![true; result.len()], Vec::new());
        for (index, (name, value)) in self.source.attributes(old).enumerate() {
            match indexes.get(name) {
                Some(&at) if result[at].1 == value => {
                    is_set[at] = self.order == AttributeOrder::Matters && lists.take_if_moved(index, at);
                }
                Some(_) => {}
                None => unset.push(AttributeChange::Unset { name: name.to_owned() }),
            }
        }
        let set = result.iter().cloned().zip(is_set).filter(|(_, is_set)| *is_set);
        let changes: Vec<_> =
            set.map(|((name, value), _)| AttributeChange::Set { name, value }).chain(unset).collect();
        let element = self.target.name(new).to_owned();
        (!changes.is_empty()).then(|| Change::Modify {
            path: path_of(self.target, new),
            changes,
            element,
            result,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patched(source: &str, target: &str) -> (Vec<Change>, bool) {
        let [mut source, target] = [source, target].map(|text| Document::parse(text).unwrap());
        let changes = diff(&source, &target, AttributeOrder::Matters);
        let normal = normalize(&source, &changes);
        assert_eq!(apply(&mut source, &normal), []);
        (changes, source == target)
    }

    #[test]
    fn a_comment_at_another_index_is_deleted_and_created() {
        let (changes, is_exact) = patched("<r><e/><!--a--></r>", "<r><!--a--></r>");
        assert!(matches!(
            changes[1..],
            [Change::Delete { position: Some(0), .. }, Change::Create { position: 0, .. }]
        ));
        assert!(is_exact);
    }

    #[test]
    fn text_and_siblings_without_ids_come_out_right() {
        assert!(patched("<r><e>1</e></r>", "<r><e>2</e></r>").1);
        assert!(patched("<r><e x='1'/><e x='2'/></r>", "<r><e x='1'/><e x='3'/></r>").1);
    }
}
