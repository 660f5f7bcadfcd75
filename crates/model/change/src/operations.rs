//! Adding, changing and removing the operations of a primitive.

mod check;

use xml::NodeId;

pub(crate) use self::check::Check;
use crate::catalog::AgentMetadata;
use crate::ids::{Layout, check_new_id};
use crate::note::IdKind;
use crate::sets::Place;
use crate::{Configuration, Finding, Note, Pair, Refusal, Review, value_of};

/// The depth of a monitor. It is given as an option, and stored as a parameter of the operation.
const LEVEL: &str = "OCF_CHECK_LEVEL";

/// The options that an operation may have.
pub const OPTIONS: [&str; 12] = [
    LEVEL,
    "description",
    "enabled",
    "id",
    "interval",
    "interval-origin",
    "name",
    "on-fail",
    "record-pending",
    "role",
    "start-delay",
    "timeout",
];

pub const ROLES: [&str; 6] = ["Master", "Promoted", "Slave", "Started", "Stopped", "Unpromoted"];

/// Actions of the metadata that are never configured as operations.
pub const NEVER_CONFIGURED: [&str; 3] = ["meta-data", "validate-all", "status"];

/// A role in the newer words.
pub fn modern_role(role: &str) -> &str {
    match role {
        "Master" => "Promoted",
        "Slave" => "Unpromoted",
        other => other,
    }
}

/// An action with its options, such as `interval`, `timeout` and `id`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation {
    pub name: String,
    pub values: Vec<Pair>,
}

impl Operation {
    pub fn named(name: &str) -> Operation {
        Operation { name: name.to_owned(), values: Vec::new() }
    }

    /// The operations of a primitive or template.
    pub fn all_of(configuration: &Configuration, owner: NodeId) -> Vec<Operation> {
        elements(configuration, owner).into_iter().map(|it| Operation::read(configuration, it)).collect()
    }

    /// Reads an `op` element.
    pub fn read(configuration: &Configuration, element: NodeId) -> Operation {
        let attributes = configuration.document.attributes(element).filter(|(name, _)| *name != "name");
        let level = configuration.parameter(element, LEVEL).map(|level| (LEVEL.to_owned(), level));
        let values =
            attributes.map(|(name, value)| (name.to_owned(), value.to_owned())).chain(level).collect();
        Operation { name: configuration.attribute(element, "name").to_owned(), values }
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        value_of(&self.values, name)
    }

    pub fn set(&mut self, name: &str, value: &str) {
        self.values.retain(|(known, _)| known != name);
        self.values.push((name.to_owned(), value.to_owned()));
    }

    /// Whether these are all of its options, apart from its id and depth.
    pub fn has_exactly(&self, options: &[Pair]) -> bool {
        let mut own = self.values.iter().filter(|(name, _)| name != "id" && name != LEVEL);
        own.all(|it| options.contains(it)) && options.iter().all(|it| self.values.contains(it))
    }

    pub(crate) fn interval(&self) -> &str {
        self.get("interval").unwrap_or("0s")
    }

    fn interval_ms(&self) -> u64 {
        cib::value::parse_interval(self.interval()).unwrap_or(0)
    }

    fn role(&self) -> Option<&str> {
        self.get("role").filter(|role| !role.is_empty()).map(modern_role)
    }

    /// The cluster tells operations apart only by action and interval.
    pub(crate) fn collides_with(&self, other: &Operation) -> bool {
        self.name == other.name && self.interval_ms() == other.interval_ms()
    }

    pub(crate) fn replaces(&self, other: &Operation) -> bool {
        self.name == other.name && self.role() == other.role()
    }

    /// One operation of a kind is enough: a second monitor is for another role or depth.
    fn is_similar(&self, other: &Operation) -> bool {
        let [own, others] = [self, other].map(|it| (it.role().unwrap_or("Started"), it.get(LEVEL)));
        self.name == other.name && (self.name != "monitor" || own == others)
    }

    /// With an interval, and the present name of its role.
    pub(crate) fn completed(mut self, layout: Layout) -> Operation {
        if self.get("interval").is_none() {
            self.set("interval", if layout == Layout::Pcs && self.name == "monitor" { "60s" } else { "0s" });
        }
        for (_, role) in self.values.iter_mut().filter(|(name, _)| name == "role") {
            *role = modern_role(role).to_owned();
        }
        if layout == Layout::Crm {
            self.values.sort_by_key(|(name, _)| name != "interval");
        }
        self
    }

    /// Appends the element to a primitive's operations, without any check.
    pub fn write(mut self, configuration: &mut Configuration, owner: NodeId, layout: Layout) -> NodeId {
        let infix = if layout == Layout::Pcs { "-interval" } else { "" };
        let usual = format!("{}-{}{infix}-{}", configuration.id(owner), self.name, self.interval());
        let id = self.get("id").map_or_else(|| configuration.free_id(&usual), str::to_owned);
        if layout == Layout::Pcs {
            self.values.sort();
        }
        self.set("id", &id);
        let (level, options): (Vec<_>, Vec<_>) = self.values.into_iter().partition(|(name, _)| name == LEVEL);
        let list = configuration.child_or_new(owner, "operations");
        let element = configuration.append(list, "op", &[("name", &self.name)]);
        options.iter().for_each(|(name, value)| configuration.document.set_attribute(element, name, value));
        configuration.put_values(element, "instance_attributes", Place::Last, &level);
        element
    }
}

/// The `op` elements of a primitive or template.
pub fn elements(configuration: &Configuration, owner: NodeId) -> Vec<NodeId> {
    configuration.child(owner, "operations").map(|list| configuration.children(list)).unwrap_or_default()
}

/// Removes an operation. The crm shell also removes a list that becomes empty; pcs keeps it.
pub fn remove(configuration: &mut Configuration, operation: NodeId, layout: Layout) {
    let list = configuration.document.parent(operation);
    configuration.document.remove(operation);
    if let Some(empty) = list.filter(|it| layout == Layout::Crm && configuration.children(*it).is_empty()) {
        configuration.document.remove(empty);
    }
}

/// Which of the operations that its agent advises a new primitive gets (rule 5d.2.4).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Defaults {
    #[default]
    None,
    Monitors,
    All,
}

impl Defaults {
    /// Adds those whose action is not listed yet, and at least one monitor.
    pub(crate) fn add(self, all: &mut Vec<Operation>, metadata: Option<&AgentMetadata>, review: &mut Review) {
        if self == Defaults::None {
            return;
        }
        let mut actions: Vec<_> = metadata.iter().flat_map(|it| &it.actions).collect();
        actions.retain(|it| {
            all.iter().all(|given| given.name != it.name) && !NEVER_CONFIGURED.contains(&&*it.name)
        });
        for action in actions.into_iter().filter(|it| self == Defaults::All || it.name == "monitor") {
            let mut new = Operation::named(&action.name);
            for (name, value) in &action.attributes {
                match name.as_str() {
                    "depth" if value != "0" => new.set(LEVEL, value),
                    "interval" | "timeout" | "start-delay" | "role" => new.set(name, value),
                    _ => {}
                }
            }
            let mut new = new.completed(Layout::Pcs);
            let from = new.interval().to_owned();
            while new.interval_ms() != 0 && all.iter().any(|it| it.collides_with(&new)) {
                new.set("interval", &(new.interval_ms() / 1000 + 1).to_string());
            }
            if new.interval() != from {
                review.tell(Note::IntervalChanged {
                    action: new.name.clone(),
                    from,
                    to: new.interval().into(),
                });
            }
            all.push(new);
        }
        if all.iter().all(|it| it.name != "monitor") {
            all.push(Operation::named("monitor").completed(Layout::Pcs));
        }
        all.sort_by(|left, right| left.name.cmp(&right.name));
    }
}

pub(crate) fn add(
    configuration: &mut Configuration,
    resource: &str,
    new: &Operation,
    replace: bool,
    review: &mut Review,
) -> Result<(), Refusal> {
    let owner = configuration.resource_of_kind(resource, &["primitive"], review)?;
    let mut new = new.clone().completed(Layout::Pcs);
    let mut others = Operation::all_of(configuration, owner);
    let index = others.iter().position(|old| replace && new.replaces(old));
    let replaced = index.map(|index| others.remove(index));
    let colliding: Vec<_> =
        others.iter().filter(|it| it.collides_with(&new)).chain([&new]).cloned().collect();
    review.report(resource, Check::default().together(&colliding));
    review.passed()?;
    others.retain(|it| !replace && it.is_similar(&new));
    if !others.is_empty() {
        let others = others.iter().filter_map(|it| it.get("id")).map(str::to_owned).collect();
        review.report(resource, [Finding::SimilarOperation { action: new.name.clone(), others }]);
        review.passed()?;
    }
    if let Some(id) = new.get("id").filter(|id| replaced.is_none_or(|old| old.get("id") != Some(id))) {
        check_new_id(configuration, id, IdKind::Operation, review)?;
    }

    if let Some(index) = index {
        configuration.document.remove(elements(configuration, owner)[index]);
    }
    let level = new.values.extract_if(.., |(name, _)| name == LEVEL).last();
    let element = new.write(configuration, owner, Layout::Pcs);
    if let Some((_, level)) = level {
        // pcs gives other ids here than in a new resource
        let id = configuration.id(element);
        let [set, pair] =
            [format!("params-{id}"), format!("{id}-{LEVEL}-{level}")].map(|it| configuration.free_id(&it));
        let set = configuration.append(element, "instance_attributes", &[("id", &set)]);
        configuration.append(set, "nvpair", &[("id", &pair), ("name", LEVEL), ("value", &level)]);
    }
    let list = configuration.child_or_new(owner, "operations");
    configuration.document.move_to(element, list, index);
    Ok(())
}

pub(crate) fn edit(
    configuration: &mut Configuration,
    resource: &str,
    set: &[Operation],
    remove: &[String],
    review: &mut Review,
) -> Result<(), Refusal> {
    let owner = configuration.resource_of_kind(resource, &["primitive"], review)?;
    let (removed, kept): (Vec<_>, Vec<_>) = elements(configuration, owner)
        .into_iter()
        .partition(|it| remove.iter().any(|id| id == configuration.id(*it)));
    let mut find = |id: &str| {
        let found = kept.iter().copied().find(|it| configuration.id(*it) == id);
        found.ok_or_else(|| review.refuse(Note::NoSuchId { id: id.to_owned() }))
    };
    let targets: Vec<_> =
        set.iter().map(|it| it.get("id").map(&mut find).transpose()).collect::<Result<_, _>>()?;

    // the list stays for now: it may get new operations
    removed.into_iter().for_each(|it| self::remove(configuration, it, Layout::Pcs));
    for (operation, target) in set.iter().zip(targets) {
        let Some(element) = target else {
            operation.clone().completed(Layout::Crm).write(configuration, owner, Layout::Crm);
            continue;
        };
        configuration.document.set_attribute(element, "name", &operation.name);
        for (name, value) in &operation.values {
            match (name.as_str(), value.as_str()) {
                ("interval", "") => configuration.document.set_attribute(element, name, "0s"),
                (_, "") => _ = configuration.document.remove_attribute(element, name),
                _ => configuration.document.set_attribute(element, name, value),
            }
        }
    }
    let list = configuration.child_or_new(owner, "operations");
    if configuration.children(list).is_empty() && configuration.attribute(list, "id-ref").is_empty() {
        configuration.document.remove(list);
    }
    Ok(())
}
