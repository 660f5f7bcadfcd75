//! Agents change node attributes and the CIB while they work, and assume that nothing is decided on that until they are done
//! (rule 4.33.1). The writer is not known for certain, so each resource with a pending operation on the sending member counts as one.

use std::collections::{BTreeMap, BTreeSet};

use cib::base_name;
use serde::{Deserialize, Serialize};
use xml::{Document, Element};

use super::Dc;
use super::trigger::Trigger;
use crate::context::Context;
use crate::dc::Coordinator;
use crate::{Client, NodeId, Scope};

/// By writer, the resources that read its attributes. Every member keeps this, for its clients and for a new DC.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Writers(BTreeMap<String, Scope>);

impl Writers {
    pub fn add(&mut self, writer: &str, readers: &Scope) {
        self.0.entry(writer.to_owned()).or_default().add(readers);
    }

    pub fn all(&self) -> &BTreeMap<String, Scope> {
        &self.0
    }

    pub fn retain(&mut self, is_busy: impl Fn(&str) -> bool) {
        self.0.retain(|writer, _| is_busy(writer));
    }
}

impl Dc {
    /// A client on `sender` has changed an attribute. As in Pacemaker, writing it to the CIB aborts the writer's transition.
    pub fn note_writers(
        &mut self,
        (attribute, node): (&str, &str),
        sender: NodeId,
        is_written: bool,
        cx: &Context,
    ) {
        if cx.store.attributes().is_private(attribute) == Some(true) {
            return;
        }
        let writers = busy_on(sender, cx);
        if let Some(owner) = cx.replica().owner_of(attribute) {
            if is_written && writers.contains(owner) {
                self.loops.note_change(attribute, node, &[owner.to_owned()].into());
            }
            return;
        }
        let readers = cx.replica().readers_of(attribute);
        // attributes such as `standby` come from administrators, and must not wait for an unrelated action
        if readers != Scope::NONE && !scheduler::NODE_ATTRIBUTES.contains(&attribute) {
            writers.iter().for_each(|writer| self.writers.add(writer, &readers));
        }
        if is_written {
            self.loops.note_change(attribute, node, &writers);
            self.abort(&Scope::Resources(writers));
        }
    }

    /// The same for a change of the CIB. `before`: the configuration before it. What an agent changes, other than an attribute
    /// in `nodes`, may concern any resource.
    pub fn note_writers_of_change(
        &mut self,
        before: &Document,
        sender: NodeId,
        client: &Client,
        cx: &Context,
    ) {
        let writers = busy_on(sender, cx);
        if writers.is_empty() {
            return;
        }
        let after = cx.replica().configuration();
        let changed = &permanent_values(before) ^ &permanent_values(&after);
        changed.iter().for_each(|(node, name, _)| self.note_writers((name, node), sender, false, cx));
        if changed.is_empty() && client.agent.is_some() {
            writers.iter().for_each(|writer| self.writers.add(writer, &Scope::All));
        }
    }

    pub fn forget_idle_writers(&mut self, cx: &Context) {
        if !self.writers.all().is_empty() {
            let mut busy = self.coordinator.as_ref().map_or_else(BTreeSet::new, Coordinator::busy_resources);
            busy.extend(cx.history().busy_operations().map(|(key, _)| base_name(&key.resource)));
            self.writers.retain(|writer| busy.contains(writer));
        }
    }

    /// These node attributes were written into the CIB.
    pub fn on_attributes_written(&mut self, names: &[String], cx: &mut Context) {
        self.trigger(Trigger::AttributesWritten, None, cx);
        if let Some(dc) = &mut self.coordinator {
            dc.note_attributes(names);
            names.iter().for_each(|name| dc.abort(&cx.replica().readers_of(name)));
        }
    }
}

/// The resources with a pending operation that this member carries out.
fn busy_on(member: NodeId, cx: &Context) -> BTreeSet<String> {
    let pending = cx.history().busy_operations().filter(|(_, operation)| operation.executor == member);
    pending.map(|(key, _)| base_name(&key.resource).to_owned()).collect()
}

/// Node, name and value of each attribute in `nodes`.
fn permanent_values(configuration: &Document) -> BTreeSet<(&str, &str, &str)> {
    let section = configuration.root_element().child("configuration").and_then(|it| it.child("nodes"));
    let nodes = section.into_iter().flat_map(Element::children);
    let pairs = nodes.flat_map(|node| node.descendants().map(move |pair| (node, pair)));
    pairs
        .filter_map(|(node, pair)| Some((node.attr("id")?, pair.attr("name")?, pair.attr("value")?)))
        .collect()
}
