//! Interned element and attribute names: a document has millions of names but few different ones.

use std::collections::BTreeMap;

/// Index of a name in its document's table. Text and comment nodes use the two reserved values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct NameId(pub(crate) u32);

#[derive(Clone, Debug)]
pub(crate) struct Names {
    names: Vec<Box<str>>,
    /// The first name of each [`slot`], which spares most searches. Small, since most documents are a few elements.
    first: [u8; SLOTS],
    /// All other names. Ordered, not hashed: hostile names cannot make it slow.
    others: BTreeMap<Box<str>, u32>,
}

const SLOTS: usize = 512;
const FREE: u8 = u8::MAX;

impl Default for Names {
    fn default() -> Names {
        Names { names: Vec::new(), first: [FREE; SLOTS], others: BTreeMap::new() }
    }
}

impl Names {
    pub(crate) fn all(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(|name| &**name)
    }

    #[inline]
    pub(crate) fn get(&self, id: NameId) -> &str {
        self.names.get(id.0 as usize).map_or("", |name| name)
    }

    pub(crate) fn find(&self, name: &str) -> Option<NameId> {
        match self.first[slot(name)] {
            first if first != FREE && self.get(NameId(first.into())) == name => Some(NameId(first.into())),
            _ => self.others.get(name).copied().map(NameId),
        }
    }

    pub(crate) fn intern(&mut self, name: &str) -> NameId {
        if let Some(id) = self.find(name) {
            return id;
        }
        let id = self.names.len() as u32;
        self.names.push(name.into());
        let first = &mut self.first[slot(name)];
        if *first == FREE && id < FREE.into() {
            *first = id as u8;
        } else {
            self.others.insert(name.into(), id);
        }
        NameId(id)
    }
}

fn slot(name: &str) -> usize {
    let bytes = name.as_bytes();
    let byte = |at: usize| usize::from(bytes.get(at).copied().unwrap_or(0));
    let (first, middle, last) = (byte(0), byte(bytes.len() / 2), byte(bytes.len().wrapping_sub(1)));
    ((first * 7) ^ (last * 31) ^ (middle * 101) ^ bytes.len()) % SLOTS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_found_again_however_many_there_are() {
        let mut names = Names::default();
        let all: Vec<String> = (0..3 * SLOTS).map(|number| format!("{number}-name")).collect();
        let ids: Vec<NameId> = all.iter().map(|name| names.intern(name)).collect();
        for (name, id) in all.iter().zip(ids) {
            assert_eq!((names.find(name), names.get(id)), (Some(id), name.as_str()));
        }
        assert_eq!(names.find("another"), None);
    }
}
