//! Which resources make one service, and what it is called (`docs/concepts.md`).
//!
//! Each outermost resource is a service, with two exceptions: the addresses that follow a replicated database belong to that
//! database, and the ping of a gateway belongs to the service whose address follows it. Agents, constraints and `service-part-of`
//! decide that, so a renamed resource stays in its service. The [ids] that the commands choose are only a fallback.
//!
//! An address of a database can be in the group of another service. It is then a part of that group, because it starts and stops with
//! it, but it remains one of the [addresses](Service::addresses) of the database alone.

use std::collections::{BTreeMap, BTreeSet};

use cib::config::{self, Constraint, Resource, ResourceKind};
use cib::nvpair::Block;
use cib::value::ScoreText;

use crate::Configuration;
use crate::client_link::{self, Follows, GATEWAY_PREFIX};
use crate::unit_settings::PART_OF;

/// The agents of floating addresses, each with the parameter that has its address.
const ADDRESS_AGENTS: [(&str, &str); 8] = [
    ("IPaddr", "ip"),
    ("IPaddr2", "ip"),
    ("IPv6addr", "ipv6addr"),
    ("address", "ip"),
    ("aws-vpc-move-ip", "ip"),
    ("awseip", "elastic_ip"),
    ("awsvip", "secondary_private_ip"),
    ("gcp-vpc-move-route", "ip"),
];

/// The parameter that has the address, if this is the type of an agent for floating addresses.
pub fn address_parameter(agent: &str) -> Option<&'static str> {
    ADDRESS_AGENTS.iter().find(|(kind, _)| *kind == agent).map(|(_, parameter)| *parameter)
}

/// The ids that `systole service` and `systole database` give to the resources of a service. Numbers begin with 1.
pub mod ids {
    fn numbered(name: &str, part: &str, number: usize) -> String {
        if number == 1 { format!("{name}-{part}") } else { format!("{name}-{part}{number}") }
    }

    pub fn group(name: &str) -> String {
        format!("{name}-group")
    }

    pub fn clone(name: &str) -> String {
        format!("{name}-clone")
    }

    pub fn address(name: &str, number: usize) -> String {
        numbered(name, "address", number)
    }

    pub fn socket(name: &str, number: usize) -> String {
        numbered(name, "socket", number)
    }

    /// The name that an id of [`group`] was made from.
    pub fn name_of_group(id: &str) -> Option<&str> {
        id.strip_suffix("-group")
    }

    /// The name that an id of [`address`] was made from.
    pub fn name_of_address(id: &str) -> Option<&str> {
        id.trim_end_matches(char::is_numeric).strip_suffix("-address")
    }

    /// The name that an id of [`socket`] was made from.
    pub fn name_of_socket(id: &str) -> Option<&str> {
        id.trim_end_matches(char::is_numeric).strip_suffix("-socket")
    }
}

/// What a primitive does for its service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A systemd unit that is not a socket or a mount, any agent without another kind, or a bundle without a primitive.
    Server,
    /// The agent of `systole database add`.
    Database,
    Socket,
    Address,
    /// A file system, a volume group or a mount unit.
    Storage,
    /// The ping of `systole service add --gateway`. It serves no client, and runs on all nodes.
    Gateway,
}

/// A primitive of a service, or a bundle without one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    pub id: String,
    /// The outermost group, clone or bundle; else its own id.
    pub top: String,
    pub kind: Kind,
    /// The type of its agent, which for a systemd unit is the unit's name.
    pub agent: String,
    /// The IP address of an address, the pinged hosts of a gateway, or the mount point or volume group of storage.
    pub value: Option<String>,
    /// The member that this socket or further unit was added with, and is removed with.
    pub owner: Option<String>,
    /// The database that this address belongs to, although it is in the group of another service.
    pub database: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service {
    /// Always the id of a resource, so every command accepts it.
    pub name: String,
    /// The group, clone, bundle or primitive that has its servers.
    pub top: String,
    /// Those of [`Service::top`] in the order of their start, and then the others.
    pub parts: Vec<Part>,
    /// The addresses of this database that are parts of other services.
    pub grouped_addresses: Vec<Part>,
}

impl Service {
    pub fn part(&self, id: &str) -> Option<&Part> {
        self.parts.iter().find(|it| it.id == id)
    }

    pub fn parts_of(&self, kind: Kind) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(move |it| it.kind == kind)
    }

    /// The addresses that belong to it, and that a command may therefore change for it.
    pub fn addresses(&self) -> impl Iterator<Item = &Part> {
        self.parts_of(Kind::Address).filter(|it| it.database.is_none()).chain(&self.grouped_addresses)
    }

    pub fn is_database(&self) -> bool {
        self.part(&self.name).is_some_and(|it| it.kind == Kind::Database)
    }

    /// The servers that were not added as further units of another one. Most services have exactly one.
    pub fn main_parts(&self) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(|it| matches!(it.kind, Kind::Server | Kind::Database) && it.owner.is_none())
    }

    /// The sockets and further units that were added with the member `id`, in the order of their start.
    pub fn added_with<'s>(&'s self, id: &str) -> Vec<&'s Part> {
        self.parts.iter().filter(|it| it.owner.as_deref() == Some(id)).collect()
    }

    /// The outermost resources that serve clients, beginning with [`Service::top`].
    pub fn tops(&self) -> Vec<&str> {
        let mut all =
            Vec::from_iter(self.parts.iter().filter(|it| it.kind != Kind::Gateway).map(|it| &*it.top));
        all.dedup();
        all
    }

    /// The ids of the parts that serve clients, which are all but the ping of a gateway.
    pub fn serving_ids(&self) -> Vec<String> {
        self.parts.iter().filter(|it| it.kind != Kind::Gateway).map(|it| it.id.clone()).collect()
    }

    /// Whether this id means all of the service: its name, its outermost resource, or its only server.
    pub fn is_called(&self, id: &str) -> bool {
        id == self.name || id == self.top || self.main_parts().map(|it| &*it.id).eq([id])
    }

    /// The parts whose files and units a command means by the id of a resource. The id of a group, clone or bundle means all
    /// that is in it, the name of the service its servers and all that was added with them, and any other member only its own.
    pub fn meant_by(&self, id: &str) -> Vec<&Part> {
        let is_meant = |it: &&Part| match self.part(id) {
            None if self.parts.iter().any(|other| other.top == id) => it.top == id,
            None => it.top == self.top,
            Some(_) if id == self.name && (it.kind == Kind::Server || it.owner.is_some()) => true,
            Some(_) => it.id == id || it.owner.as_deref() == Some(id),
        };
        self.parts.iter().filter(is_meant).collect()
    }
}

/// All services of a configuration. Fence devices and the connections to remote nodes are not services.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Services {
    all: Vec<Service>,
    /// By the id of each primitive, group, clone and bundle.
    positions: BTreeMap<String, usize>,
}

impl Services {
    pub fn of(configuration: &Configuration) -> Services {
        Services::of_typed(&cib::Cib::without_status(&configuration.document).configuration)
    }

    pub fn of_typed(configuration: &config::Configuration) -> Services {
        let mut blocks =
            Vec::from_iter(configuration.resources.iter().map(|it| Outermost::read(configuration, it)));
        blocks.retain(|it| !it.parts.is_empty());
        let joins = joins(configuration, &blocks);
        let mut services = Services::default();
        let (joining, founding): (Vec<_>, Vec<_>) =
            blocks.into_iter().partition(|it| joins.contains_key(&it.id));
        for mut block in founding {
            // a ping that no service follows is a service like any other
            block
                .parts
                .iter_mut()
                .filter(|it| it.kind == Kind::Gateway)
                .for_each(|it| it.kind = Kind::Server);
            let name = block.name();
            block.find_owners(&name);
            services.all.push(Service {
                name,
                top: block.id.clone(),
                parts: Vec::new(),
                grouped_addresses: Vec::new(),
            });
            services.add(services.all.len() - 1, block);
        }
        // a gateway may belong to an address that joins a database
        let (gateways, addresses): (Vec<_>, Vec<_>) =
            joining.into_iter().partition(|it| it.has_only(Kind::Gateway));
        for block in addresses.into_iter().chain(gateways) {
            services.add(services.positions[&joins[&block.id]], block);
        }
        services.find_grouped_addresses(configuration);
        services
    }

    fn find_grouped_addresses(&mut self, configuration: &config::Configuration) {
        let followed = BTreeMap::from_iter(with_primary(configuration));
        let mut found = Vec::new();
        for service in self.iter().filter(|it| !it.is_database()) {
            for address in service.parts_of(Kind::Address) {
                let name = ids::name_of_address(&address.id);
                // a service may follow the primary with an address of its own, so a colocation alone counts only if the database has none
                let is_own = name.is_some_and(|it| service.part(it).is_some());
                let database = |id: &str| self.find(id).filter(|it| it.is_database());
                let primary = followed.get(&*address.id).and_then(|it| database(it));
                let unserved = primary.filter(|it| !is_own && it.addresses().next().is_none());
                let owner = name.and_then(database).or(unserved);
                found.extend(owner.map(|it| (address.id.clone(), it.name.clone())));
            }
        }
        for (id, database) in found {
            let parts = &mut self.all[self.positions[&id]].parts;
            let Some(address) = parts.iter_mut().find(|it| it.id == id) else { continue };
            address.database = Some(database.clone());
            let address = address.clone();
            self.all[self.positions[&database]].grouped_addresses.push(address);
        }
    }

    fn add(&mut self, position: usize, block: Outermost) {
        self.positions.extend(block.ids.into_iter().map(|id| (id, position)));
        self.all[position].parts.extend(block.parts);
    }

    /// In the order of the configuration.
    pub fn iter(&self) -> impl Iterator<Item = &Service> {
        self.all.iter()
    }

    /// The service that a primitive, group, clone or bundle belongs to.
    pub fn find(&self, id: &str) -> Option<&Service> {
        self.positions.get(id).map(|at| &self.all[*at])
    }

    /// The service that runs a unit or an agent of this name.
    pub fn of_unit(&self, unit: &str) -> Option<&Service> {
        let unit = unit.trim_end_matches(".service");
        self.iter().find(|it| it.parts.iter().any(|part| part.agent.trim_end_matches(".service") == unit))
    }

    /// The error for a name that [`Services::find`] does not know. The name must be safe to print.
    pub fn unknown(&self, name: &str) -> String {
        match self.of_unit(name) {
            Some(service) => format!("there is no service '{name}': it runs in the service {}", service.name),
            None => format!("there is no service '{name}': 'systole service list' shows all"),
        }
    }

    /// Whether this is the ping of a service's gateway, or the clone around it.
    pub fn is_gateway(&self, id: &str) -> bool {
        self.find(id).is_some_and(|it| it.parts_of(Kind::Gateway).any(|it| it.id == id || it.top == id))
    }

    /// The name under which the state of a resource is reported: that of its service. The ping of a gateway keeps its id, because
    /// the service is up without it.
    pub fn name<'a>(&'a self, id: &'a str) -> &'a str {
        self.find(id).filter(|_| !self.is_gateway(id)).map_or(id, |it| &it.name)
    }
}

/// An outermost resource.
struct Outermost {
    id: String,
    is_clone: bool,
    /// Of itself and of all resources in it.
    ids: Vec<String>,
    parts: Vec<Part>,
    /// The node attribute that a gateway's ping sets.
    gateway_attribute: Option<String>,
}

/// The first value, without regard to rules.
fn value(blocks: &[Block], name: &str) -> Option<String> {
    let mut pairs = blocks.iter().flat_map(|it| &it.pairs);
    pairs.find(|it| *it.name == *name).map(|it| it.value.to_string())
}

impl Outermost {
    fn read(configuration: &config::Configuration, resource: &Resource) -> Outermost {
        let mut block = Outermost {
            id: resource.id.to_string(),
            is_clone: matches!(resource.kind, ResourceKind::Clone(_)),
            ids: Vec::new(),
            parts: Vec::new(),
            gateway_attribute: None,
        };
        block.collect(configuration, resource);
        block
    }

    fn collect(&mut self, configuration: &config::Configuration, resource: &Resource) {
        let (id, top) = (resource.id.to_string(), self.id.clone());
        let mut part = Part {
            id,
            top,
            kind: Kind::Server,
            agent: String::new(),
            value: None,
            owner: None,
            database: None,
        };
        let members = match &resource.kind {
            ResourceKind::Group(members) => &members[..],
            ResourceKind::Clone(member) => member.as_deref().map(std::slice::from_ref).unwrap_or_default(),
            ResourceKind::Bundle(bundle) => {
                self.parts.extend(bundle.primitive.is_none().then_some(part));
                bundle.primitive.as_slice()
            }
            ResourceKind::Primitive(own) => {
                let template = own.template.as_ref().and_then(|it| configuration.template(it));
                let agent = template.unwrap_or(resource).identity();
                let parameter = |name: &str| {
                    value(&resource.instance_attributes, name)
                        .or_else(|| value(&template?.instance_attributes, name))
                };
                let (class, kind) = (agent.class.unwrap_or_default(), agent.agent_type.unwrap_or_default());
                let attribute = parameter("name").filter(|it| it.starts_with(GATEWAY_PREFIX));
                (part.kind, part.value) = match (class, agent.provider, kind) {
                    ("stonith", ..) | (_, Some("pacemaker"), "remote") => return,
                    (_, Some("systole"), "postgresql") => (Kind::Database, None),
                    ("systemd", ..) if kind.ends_with(".socket") => (Kind::Socket, None),
                    ("systemd", ..) if kind.ends_with(".mount") => (Kind::Storage, None),
                    ("ocf", _, "Filesystem") => (Kind::Storage, parameter("directory")),
                    ("ocf", _, "LVM-activate") => (Kind::Storage, parameter("vgname")),
                    ("ocf", _, "LVM") => (Kind::Storage, parameter("volgrpname")),
                    ("ocf", _, "ping") if attribute.is_some() => {
                        self.gateway_attribute = attribute;
                        (Kind::Gateway, parameter("host_list"))
                    }
                    _ => match address_parameter(kind).filter(|_| class == "ocf") {
                        Some(name) => (Kind::Address, parameter(name)),
                        None => (Kind::Server, None),
                    },
                };
                part.agent = kind.to_owned();
                part.owner = value(&resource.meta, PART_OF);
                self.parts.push(part);
                &[]
            }
        };
        self.ids.push(resource.id.to_string());
        members.iter().for_each(|it| self.collect(configuration, it));
    }

    fn has_only(&self, kind: Kind) -> bool {
        self.parts.iter().all(|it| it.kind == kind)
    }

    fn database(&self) -> Option<&Part> {
        self.parts.first().filter(|it| it.kind == Kind::Database && self.is_clone && self.parts.len() == 1)
    }

    /// A database has the name of its primitive. So has the group `NAME-group` around the member `NAME`, unless it has another
    /// server, which was neither added with `NAME` nor named after it.
    fn name(&self) -> String {
        let is_founder = |name: &&str| {
            let is_helper = |it: &Part| {
                it.kind != Kind::Server
                    || it.owner.as_deref() == Some(*name)
                    || it.id.strip_prefix(*name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
            };
            self.parts.iter().any(|it| it.id == *name) && self.parts.iter().all(is_helper)
        };
        let founder = ids::name_of_group(&self.id).filter(is_founder);
        self.database().map(|it| &*it.id).or(founder).unwrap_or(&self.id).to_owned()
    }

    /// Forgets owners that are not members, and gives each socket its owner.
    fn find_owners(&mut self, name: &str) {
        let members = BTreeSet::from_iter(self.parts.iter().map(|it| it.id.clone()));
        for part in &mut self.parts {
            let is_other_member = |id: &&str| members.contains(*id) && *id != part.id;
            let of_socket = [ids::name_of_socket(&part.id), Some(name)]
                .map(|it| it.filter(|_| part.kind == Kind::Socket));
            let candidates = [part.owner.as_deref()].into_iter().chain(of_socket);
            let owner = candidates.flatten().find(is_other_member).map(str::to_owned);
            part.owner = owner;
        }
    }
}

/// Each resource that has to run with the promoted instance of another one, and that one.
pub fn with_primary(configuration: &config::Configuration) -> impl Iterator<Item = (&str, &str)> {
    configuration.constraints.iter().filter_map(|constraint| {
        let Constraint::Colocation(it) = constraint else { return None };
        let is_with_primary = matches!(it.with_rsc_role.as_deref(), Some("Promoted" | "Master"))
            && matches!(it.score, Some(ScoreText::Number(score)) if score.is_infinite());
        it.rsc.as_deref().zip(it.with_rsc.as_deref()).filter(|_| is_with_primary)
    })
}

/// By the id of an outermost resource that is not a service itself: the id of a resource whose service it joins.
fn joins(configuration: &config::Configuration, blocks: &[Outermost]) -> BTreeMap<String, String> {
    let by_id = BTreeMap::from_iter(blocks.iter().flat_map(|it| it.ids.iter().map(move |id| (&**id, it))));
    let database = |id: &str| by_id.get(id).and_then(|it| it.database());
    let is_address = |it: &&Outermost| it.has_only(Kind::Address) && !it.is_clone;
    let mut joins = BTreeMap::new();
    for (id, clone) in with_primary(configuration) {
        if let Some((address, database)) = by_id.get(id).copied().filter(is_address).zip(database(clone)) {
            joins.entry(address.id.clone()).or_insert_with(|| database.id.clone());
        }
    }
    // an unfinished `database remove` has deleted the constraints
    for address in blocks.iter().filter(is_address) {
        if let Some(database) = ids::name_of_address(&address.id).and_then(database) {
            joins.entry(address.id.clone()).or_insert_with(|| database.id.clone());
        }
    }
    let mut rules = client_link::rules(configuration);
    rules.retain(|it| it.follows == Follows::Gateway);
    let followers = BTreeMap::from_iter(rules.iter().map(|it| (&*it.attribute, &*it.address)));
    for ping in blocks.iter().filter(|it| it.has_only(Kind::Gateway)) {
        let attribute = ping.gateway_attribute.as_deref().unwrap_or_default();
        // an unfinished `service add` has not written the rule yet
        let address = followers.get(attribute).copied().or(attribute.strip_prefix(GATEWAY_PREFIX));
        if let Some(address) =
            address.filter(|id| by_id.get(id).is_some_and(|it| !it.has_only(Kind::Gateway)))
        {
            joins.insert(ping.id.clone(), address.to_owned());
        }
    }
    joins
}
