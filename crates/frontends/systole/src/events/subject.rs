//! Selects the events that are about certain nodes and resources.

use api::Event;
use commands::Session;

/// The fields that name the nodes which an event is about, and likewise its resources.
const NODES: [&str; 6] = ["node", "through", "target", "executor", "came", "lost"];
const RESOURCES: [&str; 2] = ["resource", "devices"];

/// The node attributes that belong to a resource begin with one of these.
const ATTRIBUTES: [&str; 3] = ["fail-count-", "last-failure-", "master-"];

pub(super) struct Subjects {
    nodes: Vec<String>,
    resources: Vec<String>,
    /// The latest plan, until one of its actions is selected.
    plan: Option<Event>,
}

impl Subjects {
    /// An empty list stands for all.
    pub fn new(nodes: &[String], resources: &[String]) -> Subjects {
        Subjects { nodes: nodes.to_vec(), resources: with_members(resources), plan: None }
    }

    /// What is to be shown for the next event.
    pub fn select(&mut self, event: Event) -> Vec<Event> {
        if self.has_node(&event) && self.has_resource(&event) {
            let plan =
                self.plan.take_if(|plan| plan.fields.get("transition") == event.fields.get("transition"));
            return plan.into_iter().chain([event]).collect();
        }
        if event.fields.contains_key("summary") {
            self.plan = Some(event);
        }
        Vec::new()
    }

    fn has_node(&self, event: &Event) -> bool {
        let recorder = (event.kind == "daemon").then_some(&*event.node);
        let mut names = names(event, &NODES).chain(recorder);
        self.nodes.is_empty() || names.any(|name| self.nodes.iter().any(|it| it.eq_ignore_ascii_case(name)))
    }

    fn has_resource(&self, event: &Event) -> bool {
        let attribute = event.fields.get("name").and_then(|it| it.split('#').next());
        let owner = ATTRIBUTES.iter().find_map(|prefix| attribute?.strip_prefix(prefix));
        let is_wanted = |name: &str| self.resources.iter().any(|it| it == name || it == cib::base_name(name));
        self.resources.is_empty() || names(event, &RESOURCES).chain(owner).any(is_wanted)
    }
}

/// The names in these fields. A notice has nothing but its text, so each of its words counts.
fn names<'e>(event: &'e Event, fields: &'e [&str]) -> impl Iterator<Item = &'e str> {
    let values = |names: &'e [&str]| names.iter().filter_map(|name| event.fields.get(*name));
    let texts = values(&["text", "request"]).chain(event.fields.is_empty().then_some(&event.message));
    let words = texts.flat_map(|text| text.split(|it: char| !it.is_alphanumeric() && !"-_.".contains(it)));
    values(fields).flat_map(|list| list.lines()).chain(words.map(|word| word.trim_end_matches('.')))
}

/// Events name the primitives of a group or clone. A resource that has been deleted stands for itself.
fn with_members(ids: &[String]) -> Vec<String> {
    let cib = ids.first().and_then(|_| Session::open(None).ok()?.cib().ok());
    let Some(cib) = cib.map(change::Configuration::new) else { return ids.to_vec() };
    let members = ids.iter().filter_map(|id| cib.resource(id)).flat_map(|it| cib.primitives(it));
    members.map(|it| cib.id(it).to_owned()).chain(ids.iter().cloned()).collect()
}
