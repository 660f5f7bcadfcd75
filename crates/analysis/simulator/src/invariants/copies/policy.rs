//! Limits and waiving settings, read from the configuration without the scheduler's help.
//!
//! Partitions and pending actions may follow an older configuration, so the most permissive value stays in force until the
//! cluster is idle.

use std::collections::{BTreeMap, BTreeSet};

use cib::config::{Configuration, Constraint, Primitive, Resource, ResourceKind};
use cib::nvpair::Block;
use cib::options::NoQuorumPolicy;
use cib::rule::RuleInput;
use cib::value::parse_boolean;
use cib::{Cib, base_name};
use cluster::Now;

use super::Role;

#[derive(Clone, Debug, Default)]
pub(crate) struct Policy {
    /// By the ID of the primitive.
    resources: BTreeMap<String, ResourcePolicy>,
    /// Those of them that no configuration has any more.
    deleted: BTreeSet<String>,
    /// How the names of a bundle's containers and addresses begin, and its primitive.
    bundles: BTreeMap<String, String>,
    pub fencing_off: bool,
    pub startup_fencing_off: bool,
    pub quorum_ignored: bool,
    pub probes_off: bool,
    /// Remote nodes that no fence device covers.
    pub without_device: BTreeSet<String>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ResourcePolicy {
    copies: usize,
    promoted: usize,
    is_unique: bool,
    pub needs_no_fencing: bool,
    /// One for each configuration.
    discoveries: BTreeSet<Discovery>,
}

/// The hosts of a resource's `resource-discovery` constraints. `None` is a rule, which may match any host.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Discovery {
    never: BTreeSet<Option<String>>,
    exclusive: BTreeSet<Option<String>>,
}

/// All names and values of these blocks.
pub(crate) fn pairs(blocks: &[Block]) -> impl Iterator<Item = (&str, &str)> {
    blocks.iter().flat_map(|block| &block.pairs).map(|pair| (&*pair.name, &*pair.value))
}

fn value<'a>(blocks: &'a [Block], name: &str) -> Option<&'a str> {
    pairs(blocks).find(|(known, _)| *known == name).map(|(_, value)| value)
}

/// Each primitive with its lineage: its own resource first, the outermost last.
pub(crate) fn primitives(configuration: &Configuration) -> Vec<(&Primitive, Vec<&Resource>)> {
    let mut open: Vec<Vec<&Resource>> = configuration.resources.iter().map(|top| vec![top]).collect();
    let mut found = Vec::new();
    while let Some(lineage) = open.pop() {
        let below = |child| [&[child], &lineage[..]].concat();
        match &lineage[0].kind {
            ResourceKind::Primitive(primitive) => found.push((primitive, lineage)),
            ResourceKind::Group(members) => open.extend(members.iter().map(below)),
            ResourceKind::Clone(inner) => open.extend(inner.as_deref().map(below)),
            ResourceKind::Bundle(bundle) => open.extend(bundle.primitive.as_ref().map(below)),
        }
    }
    found
}

/// False for fence devices and remote connections, which have no process on a host.
pub(crate) fn is_service(class: Option<&str>, agent: Option<&str>) -> bool {
    class != Some("stonith") && agent != Some("remote")
}

impl Policy {
    /// Adds what this configuration permits.
    pub fn add(&mut self, cib: &Cib, now: Now) {
        let options = cib.cluster_options(&RuleInput::at(now.local())).options;
        self.fencing_off |= !options.fencing_enabled;
        self.startup_fencing_off |= !options.startup_fencing;
        self.quorum_ignored |= options.no_quorum_policy == NoQuorumPolicy::Ignore;
        self.probes_off |= !options.enable_startup_probes;
        let all = primitives(&cib.configuration);
        let devices = || all.iter().filter(|(primitive, _)| primitive.class.as_deref() == Some("stonith"));
        for (primitive, lineage) in &all {
            let id = lineage[0].id.to_string();
            if primitive.agent_type.as_deref() == Some("remote")
                && !devices().any(|(_, it)| covers(it[0], &id))
            {
                self.without_device.insert(id.clone());
            }
            let bundles = lineage.iter().filter(|it| matches!(it.kind, ResourceKind::Bundle(_)));
            self.bundles.extend(bundles.map(|it| (format!("{}-", it.id), id.clone())));
            self.resources.entry(id).or_default().add(lineage, &cib.configuration);
        }
    }

    /// Forgets what earlier configurations permitted. A deleted resource may still run, and keeps its limits.
    pub(super) fn replace(&mut self, cibs: &[Cib], now: Now) {
        let earlier = std::mem::take(self).resources;
        cibs.iter().for_each(|cib| self.add(cib, now));
        for (id, policy) in earlier {
            self.deleted.extend((!self.resources.contains_key(&id)).then(|| id.clone()));
            self.resources.entry(id).or_insert(policy);
        }
    }

    pub(super) fn is_deleted(&self, resource: &str) -> bool {
        self.deleted.contains(base_name(resource))
    }

    pub(super) fn is_probed(&self, resource: &str, host: &str) -> bool {
        let host = Some(host.to_owned());
        let skips = |it: &Discovery| {
            it.never.contains(&None)
                || it.never.contains(&host)
                || !it.exclusive.is_empty() && !it.exclusive.contains(&host)
        };
        let of_bundle = || self.of(self.bundles.iter().find(|(prefix, _)| resource.starts_with(*prefix))?.1);
        !self.probes_off
            && !self.of(resource).or_else(of_bundle).is_some_and(|it| it.discoveries.iter().any(skips))
    }

    pub(super) fn of(&self, resource: &str) -> Option<&ResourcePolicy> {
        self.resources.get(base_name(resource))
    }

    /// The name under which a copy is counted: each instance of a unique clone runs once, but they share `promoted-max`.
    pub(super) fn counter<'a>(&self, resource: &'a str, role: Role) -> &'a str {
        let is_unique = role == Role::Started && self.of(resource).is_some_and(|it| it.is_unique);
        if is_unique { resource } else { base_name(resource) }
    }

    /// The containers and addresses of bundles are not in the configuration; each runs once.
    pub(super) fn limit(&self, resource: &str, role: Role) -> usize {
        self.of(resource).map_or(1, |it| if role == Role::Started { it.copies } else { it.promoted })
    }
}

fn covers(device: &Resource, host: &str) -> bool {
    let lists = ["pcmk_host_list", "pcmk_host_map"].map(|name| value(&device.instance_attributes, name));
    let mut names = lists.iter().flatten().flat_map(|list| list.split([' ', ',', ';', ':']));
    lists == [None, None] || names.any(|name| name == host)
}

impl ResourcePolicy {
    fn add(&mut self, lineage: &[&Resource], configuration: &Configuration) {
        let meta = |name: &str| {
            let own = lineage.iter().find_map(|resource| value(&resource.meta, name));
            own.or_else(|| value(&configuration.rsc_defaults, name))
        };
        let number = |name: &str| meta(name).and_then(|text| text.parse::<usize>().ok());
        let (copies, promoted) = match lineage.last().map(|top| &top.kind) {
            Some(ResourceKind::Clone(_)) => {
                let is_unique = meta("globally-unique")
                    .and_then(parse_boolean)
                    .unwrap_or(number("clone-node-max") > Some(1));
                self.is_unique |= is_unique;
                let copies = if is_unique { 1 } else { number("clone-max").unwrap_or(usize::MAX) };
                (copies, number("promoted-max").or(number("master-max")).unwrap_or(1))
            }
            Some(ResourceKind::Bundle(bundle)) => bundle
                .container
                .as_ref()
                .map_or((1, 1), |it| (it.replicas as usize, it.promoted_max as usize)),
            _ => (1, 1),
        };
        self.copies = self.copies.max(copies);
        self.promoted = self.promoted.max(promoted);
        self.needs_no_fencing |= matches!(meta("requires"), Some("quorum" | "nothing"));
        let mut discovery = Discovery::default();
        for constraint in &configuration.constraints {
            let Constraint::Location(location) = constraint else { continue };
            if location.rsc.as_ref().is_none_or(|id| lineage.iter().any(|it| it.id == *id)) {
                let host = location.node.as_ref().map(ToString::to_string);
                match location.resource_discovery.as_deref() {
                    Some("never") => discovery.never.insert(host),
                    Some("exclusive") => discovery.exclusive.insert(host),
                    _ => false,
                };
            }
        }
        self.discoveries.insert(discovery);
    }
}
