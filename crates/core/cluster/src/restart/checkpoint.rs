//! What a daemon leaves for its successor within one boot: the history and the transient attributes of its own node, the
//! tickets, the status of remote nodes, and the hosts that were fenced or have left (rules 4.38.6, 4.38.12).
//!
//! The next release reads this too, so only add fields, with defaults.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::attributes::{Attribute, Attributes};
use crate::history::ResourceHistory;
use crate::planner::Unmanaged;
use crate::remote::host::is_connection;
use crate::replica::Replica;
use crate::store::SavedNode;
use crate::{AttributeUpdate, NodeId};

/// Milliseconds without a daemon after which only failures and a standby are restored (rule 4.38.7).
pub const LONGEST_GAP: u64 = 60_000;

pub(crate) type Parameters = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    pub(crate) resources: BTreeMap<String, Resource>,
    attributes: BTreeMap<String, Value>,
    #[serde(default)]
    pub(crate) shared: Shared,
}

/// What all members know alike. It holds only while the membership of hosts stays the same.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Shared {
    /// See [`crate::View::ring`].
    pub ring: u64,
    pub closed: Option<interlock::Closed>,
    #[serde(rename = "tickets")]
    pub status: Option<SavedStatus>,
    /// What was in maintenance, if `closed` has proofs that its end revokes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmanaged: Option<Unmanaged>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedStatus {
    /// The attributes of each `ticket_state`, by id.
    #[serde(rename = "states")]
    pub(crate) tickets: BTreeMap<String, Vec<(String, String)>>,
    /// By id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) nodes: BTreeMap<String, SavedNode>,
    /// Any of these daemons may have heard of a later change.
    pub(crate) members: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Resource {
    pub history: ResourceHistory,
    /// Those with which it was started.
    pub parameters: Option<Parameters>,
}

impl Resource {
    pub fn is_guest_connection(&self, name: &str) -> bool {
        is_connection(&self.history.agent) && self.history.container.is_some() && self.history.is_active(name)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Value {
    value: String,
    private: bool,
    /// Milliseconds.
    dampening: u64,
    set_id: Option<String>,
    utilization: bool,
}

impl Value {
    pub fn of(attribute: &Attribute, value: &str) -> Value {
        let Attribute { private, dampening, utilization, .. } = *attribute;
        Value { value: value.to_owned(), private, dampening, set_id: attribute.set_id.clone(), utilization }
    }
}

/// The attributes as the table of a node that knows no other.
pub(crate) fn attribute_table(values: &BTreeMap<String, Value>, node: &str) -> Attributes {
    let mut table = Attributes::default();
    for (name, it) in values {
        let update = AttributeUpdate {
            private: it.private,
            dampening: Some(it.dampening),
            set_id: it.set_id.clone(),
            utilization: it.utilization,
            ..AttributeUpdate::set(node, name, &it.value)
        };
        table.update(&update, node);
    }
    table
}

/// The difference between two checkpoints. `None` removes an item.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    resources: BTreeMap<String, Option<Resource>>,
    attributes: BTreeMap<String, Option<Value>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) shared: Option<Shared>,
    /// The transition keys of operations whose records are no longer needed once this is stored.
    #[serde(skip)]
    pub finished: Vec<String>,
}

impl Update {
    /// To be applied to a checkpoint when a daemon takes it. That one takes part in a join round before it has its own.
    #[must_use]
    pub fn on_taking() -> Update {
        Update { shared: Some(Shared::default()), ..Update::default() }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.resources.is_empty()
            && self.attributes.is_empty()
            && self.finished.is_empty()
            && self.shared.is_none()
    }

    /// Whether it has to be stored before the step's messages are sent.
    #[must_use]
    pub fn is_urgent(&self) -> bool {
        self.shared.is_some()
    }

    /// Adds a later update.
    pub fn extend(&mut self, later: Update) {
        self.resources.extend(later.resources);
        self.attributes.extend(later.attributes);
        self.finished.extend(later.finished);
        self.shared = later.shared.or(self.shared.take());
    }
}

/// The node attribute with a member's feature set.
pub(crate) const FEATURE_SET_ATTRIBUTE: &str = "#feature-set";

/// Each daemon sets its own values of these.
pub(crate) fn is_of_one_daemon(attribute: &str) -> bool {
    ["shutdown", FEATURE_SET_ATTRIBUTE, scheduler::WITHOUT_QUORUM].contains(&attribute)
        || crate::attributes::PROBLEMS.contains(&attribute)
}

fn apply<T: Clone>(all: &mut BTreeMap<String, T>, changes: &BTreeMap<String, Option<T>>) {
    for (name, change) in changes {
        match change {
            Some(item) => all.insert(name.clone(), item.clone()),
            None => all.remove(name),
        };
    }
}

impl Checkpoint {
    pub fn apply(&mut self, update: &Update) {
        apply(&mut self.resources, &update.resources);
        apply(&mut self.attributes, &update.attributes);
        update.shared.iter().for_each(|shared| self.shared.clone_from(shared));
    }

    /// The update that turns an empty checkpoint into this one.
    #[must_use]
    pub fn whole(&self) -> Update {
        Update {
            resources: self.resources.iter().map(|(name, it)| (name.clone(), Some(it.clone()))).collect(),
            attributes: self.attributes.iter().map(|(name, it)| (name.clone(), Some(it.clone()))).collect(),
            shared: Some(self.shared.clone()).filter(|it| *it != Shared::default()),
            finished: Vec::new(),
        }
    }

    /// What has to change so that it has these histories. Both maps are sorted, so one pass is enough.
    pub(crate) fn history_difference(
        &self,
        histories: &BTreeMap<String, ResourceHistory>,
        parameters: impl Fn(&str) -> Option<Parameters>,
    ) -> Update {
        let (mut update, mut saved) = (Update::default(), self.resources.iter().peekable());
        for (name, history) in histories {
            while let Some((removed, _)) = saved.next_if(|it| it.0 < name) {
                update.resources.insert(removed.clone(), None);
            }
            if saved.next_if(|it| it.0 == name).is_none_or(|it| it.1.history != *history) {
                let resource = Resource { history: history.clone(), parameters: parameters(name) };
                update.resources.insert(name.clone(), Some(resource));
            }
        }
        update.resources.extend(saved.map(|(removed, _)| (removed.clone(), None)));
        update
    }

    /// What has to change so that it has the attributes of `node`.
    pub(crate) fn attribute_difference(&self, attributes: &Attributes, node: &str) -> Update {
        let mut update = Update::default();
        for (name, it, value) in attributes.of_node(node).filter(|(name, ..)| !is_of_one_daemon(name)) {
            if self
                .attributes
                .get(name)
                .is_none_or(|saved| saved.value != value || saved.dampening != it.dampening)
            {
                update.attributes.insert(name.to_owned(), Some(Value::of(it, value)));
            }
        }
        let removed = self.attributes.keys().filter(|name| attributes.get(name, node).is_none());
        update.attributes.extend(removed.map(|name| (name.clone(), None)));
        update
    }

    /// Keeps only what neither a probe nor a monitor would find out again.
    pub(crate) fn keep_lasting(&mut self) {
        self.shared = Shared::default();
        self.resources.retain(|name, it| it.history.needs_recovery(name));
        self.attributes.retain(|name, _| {
            name == "standby"
                || ["fail-count-", "last-failure-"].iter().any(|prefix| name.starts_with(prefix))
        });
    }

    /// The attributes as the table of a node that knows no other.
    #[must_use]
    pub fn attributes(&self, node: &str) -> Attributes {
        attribute_table(&self.attributes, node)
    }

    /// The checkpoint of an idle daemon of a release that keeps none. `cib`: with its status. `values`: the names and values of
    /// the node's attributes, private ones included.
    pub fn of_status(cib: &str, node: NodeId, values: &[(String, String)]) -> Result<Checkpoint, String> {
        let mut replica = Replica::load(None).0;
        replica.adopt(cib)?;
        let (id, mut checkpoint) = (node.to_string(), Checkpoint::default());
        let typed = replica.with_histories_of(&|it| it == id);
        for shown in typed.status.node(&id).into_iter().flat_map(|state| &state.history) {
            let resource = ResourceHistory::read(shown).map(|history| Resource { history, parameters: None });
            checkpoint.resources.extend(resource.map(|it| (shown.id.to_string(), it)));
        }
        // see `Restart::forget_unknown_guests`
        let guests = checkpoint.resources.iter().filter(|(name, it)| it.is_guest_connection(name));
        let launchers = Vec::from_iter(guests.filter_map(|(_, it)| it.history.container.clone()));
        checkpoint.resources.retain(|name, _| !launchers.contains(name));
        let document = xml::Document::parse(cib).map_err(|error| error.to_string())?;
        let status = document.root_element().child("status");
        let mut public = Vec::new();
        for state in status.into_iter().flat_map(|status| status.children_named("node_state")) {
            for set in state.child("transient_attributes").into_iter().flat_map(xml::Element::children) {
                let pairs =
                    set.children_named("nvpair").filter_map(|it| it.attr("name").zip(it.attr("value")));
                for (name, value) in pairs {
                    public.push(name);
                    if state.attr("id") == Some(&id) {
                        let set_id =
                            set.attr("id").filter(|it| *it != format!("status-{id}")).map(str::to_owned);
                        let utilization = set.name() == "utilization";
                        let value =
                            Value { value: value.to_owned(), set_id, utilization, ..Value::default() };
                        checkpoint.attributes.insert(name.to_owned(), value);
                    }
                }
            }
        }
        // a first value that still waits for its dampening looks private, and would never be written
        let is_private = |name: &str| {
            !public.contains(&name) && !scheduler::knows_attribute(name) && !replica.mentions(name)
        };
        for (name, value) in values.iter().filter(|(name, _)| is_private(name)) {
            let value = Value { value: value.clone(), private: true, ..Value::default() };
            checkpoint.attributes.insert(name.clone(), value);
        }
        checkpoint.attributes.retain(|name, _| !is_of_one_daemon(name));
        Ok(checkpoint)
    }
}
