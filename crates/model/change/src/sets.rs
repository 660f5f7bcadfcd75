//! Sets of names and values in a resource, and where a new one goes.

use cib::maintenance;
use xml::NodeId;

use crate::{Configuration, Pair};

/// Where a new set goes. The schema takes both; whoever compares configurations wants the usual one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    First,
    Last,
}

impl Configuration {
    /// Sets values in the owner's first set with this tag. A set that becomes empty stays, so that what refers to it
    /// keeps doing so; none is made to hold nothing.
    pub fn put_values(&mut self, owner: NodeId, tag: &str, place: Place, values: &[Pair]) {
        self.release(owner, tag, values);
        let set = match self.first_set(owner, tag) {
            Some(set) => set,
            None if values.iter().all(|(_, value)| value.is_empty()) => return,
            None => self.new_set(owner, tag, place),
        };
        self.set_pairs(set, values);
    }

    /// Appends a new set with these values, empty ones included. None is made to hold nothing.
    pub fn add_set(&mut self, owner: NodeId, tag: &str, values: &[Pair]) {
        if !values.is_empty() {
            let set = self.new_set(owner, tag, Place::Last);
            values.iter().for_each(|(name, value)| self.add_pair(set, name, value));
        }
    }

    /// The set that commands edit: the first with this tag that is not reserved for maintenance.
    pub fn first_set(&self, owner: NodeId, tag: &str) -> Option<NodeId> {
        let mut sets = self.document.element(owner).children_named(tag);
        sets.find(|set| !maintenance::is_reserved(*set)).map(|set| set.id())
    }

    /// Keeps a maintenance set from overriding values that are about to be written.
    pub(crate) fn release(&mut self, owner: NodeId, tag: &str, values: &[Pair]) {
        if tag == maintenance::tag(self.document.element(owner)) {
            values.iter().for_each(|(name, _)| maintenance::release(&mut self.document, owner, name));
        }
    }

    fn new_set(&mut self, owner: NodeId, tag: &str, place: Place) -> NodeId {
        let id = self.free_id(&format!("{}-{tag}", self.id(owner)));
        let index = match place {
            Place::First => 0,
            Place::Last => self.children(owner).len(),
        };
        let set = self.document.insert_element(owner, index, tag);
        self.document.set_attribute(set, "id", &id);
        set
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group() -> (Configuration, NodeId) {
        let text = "<cib><configuration><resources><group id='g'><primitive id='a'/></group></resources>\
                    </configuration></cib>";
        let configuration = Configuration::new(xml::Document::parse(text).expect("well-formed"));
        let group = configuration.resource("g").expect("there");
        (configuration, group)
    }

    #[test]
    fn a_new_set_goes_where_it_is_wanted() {
        let values = [("priority".to_owned(), "1".to_owned())];
        for (place, expected) in [
            (Place::First, ["meta_attributes", "primitive"]),
            (Place::Last, ["primitive", "meta_attributes"]),
        ] {
            let (mut configuration, group) = group();
            configuration.put_values(group, "meta_attributes", place, &values);
            let names: Vec<&str> =
                configuration.document.children(group).map(|child| configuration.name(child)).collect();
            assert_eq!(names, expected);
        }
    }

    #[test]
    fn no_set_is_made_to_hold_nothing_and_an_empty_one_stays() {
        let (mut configuration, group) = group();
        let removal = [("priority".to_owned(), String::new())];
        configuration.put_values(group, "meta_attributes", Place::First, &removal);
        assert!(configuration.child(group, "meta_attributes").is_none());
        let value = [("priority".to_owned(), "1".to_owned())];
        configuration.put_values(group, "meta_attributes", Place::First, &value);
        configuration.put_values(group, "meta_attributes", Place::First, &removal);
        assert!(configuration.child(group, "meta_attributes").is_some());
    }
}
