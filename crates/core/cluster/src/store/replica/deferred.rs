//! The CIB's document, whose status may be behind the history until somebody reads it. Most results are replaced before that.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;

use cib::{CibDocument, Version};

use crate::AnyNode;
use crate::history::History;

/// Exactly one of the two cells has the document.
#[derive(Clone, Debug)]
pub(super) struct Deferred {
    current: OnceCell<CibDocument>,
    stale: RefCell<Option<Stale>>,
}

#[derive(Clone, Debug)]
struct Stale {
    document: CibDocument,
    /// The histories (node, resource) that it does not show yet, with their places in the order in which they fell behind.
    behind: BTreeMap<(AnyNode, String), usize>,
}

const ONE_CELL: &str = "one of the cells has the document";

impl Deferred {
    pub fn new(document: CibDocument) -> Deferred {
        Deferred { current: document.into(), stale: RefCell::new(None) }
    }

    /// Writes what fell behind first, in the order in which it did. So the document becomes the same whenever, and however
    /// often, it is read.
    pub fn get(&self, history: &History) -> &CibDocument {
        self.current.get_or_init(|| {
            let Stale { mut document, behind } = self.stale.take().expect(ONE_CELL);
            let mut behind = Vec::from_iter(&behind);
            behind.sort_by_key(|(_, place)| **place);
            let changes = behind.iter().map(|((node, resource), _)| history.change(node, resource));
            document.write_histories_late(&Vec::from_iter(changes));
            document
        })
    }

    pub fn get_mut(&mut self, history: &History) -> &mut CibDocument {
        self.get(history);
        self.current.get_mut().expect(ONE_CELL)
    }

    /// That needs no history to be written.
    pub fn version(&self) -> Version {
        let stale = || self.stale.borrow().as_ref().expect(ONE_CELL).document.version();
        self.current.get().map_or_else(stale, CibDocument::version)
    }

    /// Raises the version now, and notes these histories as behind.
    pub fn defer<'a>(&mut self, of: impl Iterator<Item = (&'a AnyNode, &'a str)>) {
        let current = || Stale { document: self.current.take().expect(ONE_CELL), behind: BTreeMap::new() };
        let Stale { document, behind } = self.stale.get_mut().get_or_insert_with(current);
        for (node, resource) in of {
            let place = behind.len();
            behind.entry((node.clone(), resource.to_owned())).or_insert(place);
        }
        document.step();
    }
}
