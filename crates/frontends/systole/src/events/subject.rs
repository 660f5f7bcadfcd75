//! Selects the events that are about certain nodes and resources.

use api::Event;
use commands::Session;
use view::events::{Data, Mentions};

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
            let plan = self.plan.take_if(|plan| Data::of(plan).transition() == Data::of(&event).transition());
            return plan.into_iter().chain([event]).collect();
        }
        if matches!(Data::of(&event), Data::Planned(_)) {
            self.plan = Some(event);
        }
        Vec::new()
    }

    fn has_node(&self, event: &Event) -> bool {
        let recorder = (event.kind == "daemon").then_some(&*event.node);
        let Mentions { nodes, text, .. } = Mentions::of(event);
        let mut names = words(text).chain(nodes).chain(recorder);
        self.nodes.is_empty() || names.any(|name| self.nodes.iter().any(|it| it.eq_ignore_ascii_case(name)))
    }

    fn has_resource(&self, event: &Event) -> bool {
        let Mentions { resources, text, .. } = Mentions::of(event);
        let attribute = match Data::of(event) {
            Data::Attribute { name, .. } => name.split('#').next(),
            _ => None,
        };
        let owner = ATTRIBUTES.iter().find_map(|prefix| attribute?.strip_prefix(prefix));
        let is_wanted = |name: &str| self.resources.iter().any(|it| it == name || it == cib::base_name(name));
        self.resources.is_empty() || words(text).chain(resources).chain(owner).any(is_wanted)
    }
}

/// A notice may have nothing but its text, so each of its words counts as a name.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric() && !"-_.".contains(it)).map(|word| word.trim_end_matches('.'))
}

/// Events name the primitives of a group or clone. A resource that has been deleted stands for itself.
fn with_members(ids: &[String]) -> Vec<String> {
    let cib = ids.first().and_then(|_| Session::open(None).ok()?.cib().ok());
    let Some(cib) = cib.map(change::Configuration::new) else { return ids.to_vec() };
    let members = ids.iter().filter_map(|id| cib.resource(id)).flat_map(|it| cib.primitives(it));
    members.map(|it| cib.id(it).to_owned()).chain(ids.iter().cloned()).collect()
}
