//! Dense ids into the arenas of a [`super::Model`], and the arena itself.

use std::marker::PhantomData;
use std::ops::{Index, IndexMut};

/// A dense index that belongs to one kind of thing.
pub trait Id: Copy + Eq + Ord + std::fmt::Debug {
    /// The id of the element at `index`.
    fn from_index(index: usize) -> Self;
    /// The position in the arena.
    fn index(self) -> usize;
}

macro_rules! id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub struct $name(u32);

        impl Id for $name {
            fn from_index(index: usize) -> Self {
                $name(u32::try_from(index).expect("an arena holds fewer than 2^32 elements"))
            }
            fn index(self) -> usize {
                self.0 as usize
            }
        }
    };
}

id!(
    /// A cluster, remote, guest or bundle node.
    NodeId
);
id!(
    /// A primitive, group, clone, bundle, or an instance of one.
    ResourceId
);
id!(
    /// An action; its number in the run (1-based, rule 3.1) is [`ActionId::number`].
    ActionId
);
impl ActionId {
    /// The action's number in the run and in the graph.
    pub fn number(self) -> u32 {
        self.0.saturating_add(1)
    }
    /// The action that has this number.
    pub fn from_number(number: u32) -> Option<ActionId> {
        number.checked_sub(1).map(ActionId)
    }
}

id!(
    /// A colocation, configured or implicit.
    ColocationId
);
id!(
    /// A location constraint as recorded for application (one per resource).
    LocationId
);
id!(
    /// A ticket.
    TicketId
);

/// A vector that is indexed by one kind of id and only ever grows.
#[derive(Clone, Debug)]
pub struct Arena<I, T> {
    items: Vec<T>,
    kind: PhantomData<I>,
}

impl<I, T> Default for Arena<I, T> {
    fn default() -> Self {
        Arena { items: Vec::new(), kind: PhantomData }
    }
}

impl<I: Id, T> Arena<I, T> {
    /// Adds `item` and returns its id.
    pub fn push(&mut self, item: T) -> I {
        let id = I::from_index(self.items.len());
        self.items.push(item);
        id
    }
    /// The id that the next `push` will return.
    pub fn next_id(&self) -> I {
        I::from_index(self.items.len())
    }
    pub fn len(&self) -> usize {
        self.items.len()
    }
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }
    /// All ids, in order of creation.
    pub fn ids(&self) -> impl DoubleEndedIterator<Item = I> + ExactSizeIterator + use<I, T> {
        (0..self.items.len()).map(I::from_index)
    }
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (I, &T)> {
        self.items.iter().enumerate().map(|(index, item)| (I::from_index(index), item))
    }
    pub fn values(&self) -> std::slice::Iter<'_, T> {
        self.items.iter()
    }
    pub fn values_mut(&mut self) -> std::slice::IterMut<'_, T> {
        self.items.iter_mut()
    }
}

impl<I: Id, T> Index<I> for Arena<I, T> {
    type Output = T;
    fn index(&self, id: I) -> &T {
        &self.items[id.index()]
    }
}

impl<I: Id, T> IndexMut<I> for Arena<I, T> {
    fn index_mut(&mut self, id: I) -> &mut T {
        &mut self.items[id.index()]
    }
}
