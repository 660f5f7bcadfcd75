//! Interned element and attribute names: a document has millions of names but few different ones.

use std::collections::BTreeMap;

/// Index of a name in its document's table. Text and comment nodes use the two reserved values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct NameId(pub(crate) u32);

#[derive(Clone, Debug)]
pub(crate) struct Names {
    names: Vec<Box<str>>,
    // ordered, not hashed: hostile names cannot make it slow
    ids: BTreeMap<Box<str>, u32>,
    /// The first name of each [`slot`], which spares most searches in `ids`.
    first: [u32; SLOTS],
}

const SLOTS: usize = 512;
const FREE: u32 = u32::MAX;

impl Default for Names {
    fn default() -> Names {
        Names { names: Vec::new(), ids: BTreeMap::new(), first: [FREE; SLOTS] }
    }
}

impl Names {
    pub(crate) fn get(&self, id: NameId) -> &str {
        self.names.get(id.0 as usize).map_or("", |name| name)
    }

    pub(crate) fn find(&self, name: &str) -> Option<NameId> {
        match self.first[slot(name)] {
            FREE => None,
            first if self.get(NameId(first)) == name => Some(NameId(first)),
            _ => self.ids.get(name).copied().map(NameId),
        }
    }

    pub(crate) fn intern(&mut self, name: &str) -> NameId {
        if let Some(id) = self.find(name) {
            return id;
        }
        let id = self.names.len() as u32;
        self.names.push(name.into());
        self.ids.insert(name.into(), id);
        let first = &mut self.first[slot(name)];
        *first = id.min(*first);
        NameId(id)
    }
}

fn slot(name: &str) -> usize {
    let bytes = name.as_bytes();
    let byte = |at: usize| usize::from(bytes.get(at).copied().unwrap_or(0));
    let (first, middle, last) = (byte(0), byte(bytes.len() / 2), byte(bytes.len().wrapping_sub(1)));
    ((first * 7) ^ (last * 31) ^ (middle * 101) ^ bytes.len()) % SLOTS
}
