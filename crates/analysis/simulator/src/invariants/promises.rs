//! What groups, clones and constraints guarantee in a configuration whose options have their default values.

use cib::Cib;
use cib::config::{Constraint, Resource, ResourceKind};
use cib::value::{ScoreText, is_true};

use super::copies::{is_service, pairs, primitives};
use super::{Order, Watch, group_runs_once, promoted_once, runs_everywhere};
use crate::world::World;

/// All names are those of primitives.
#[derive(Clone, Debug, Default)]
pub struct Promises {
    /// Services that are active once, those of one entry on one host.
    together: Vec<Vec<String>>,
    /// Services with an instance on each node.
    everywhere: Vec<String>,
    /// Those of them with one promoted instance.
    promotable: Vec<String>,
    orders: Vec<Order>,
    no_quorum_policy: String,
}

/// The services of a resource in their start order. Bundles and unique clones are not checked.
fn members(resource: &Resource) -> Vec<String> {
    match &resource.kind {
        ResourceKind::Primitive(it) if is_service(it.class.as_deref(), it.agent_type.as_deref()) => {
            vec![resource.id.to_string()]
        }
        ResourceKind::Group(all) => all.iter().flat_map(members).collect(),
        ResourceKind::Clone(Some(inner)) if !is_set(resource, "globally-unique") => members(inner),
        _ => Vec::new(),
    }
}

fn is_set(resource: &Resource, option: &str) -> bool {
    pairs(&resource.meta).any(|(name, value)| name == option && is_true(Some(value)))
}

/// Whether a resource is unmanaged, or it or a node is in maintenance.
pub(super) fn is_partly_managed(cib: &Cib) -> bool {
    let resources = primitives(&cib.configuration).into_iter().flat_map(|(_, lineage)| lineage);
    let nodes = cib.configuration.nodes.iter().map(|node| &node.instance_attributes);
    let mut all = resources.map(|it| &it.meta).chain(nodes).flat_map(|blocks| pairs(blocks));
    all.any(|(name, value)| {
        matches!((name, is_true(Some(value))), ("is-managed", false) | ("maintenance", true))
    })
}

impl Promises {
    #[must_use]
    pub fn of(cib: &Cib) -> Promises {
        let configuration = &cib.configuration;
        let policy = pairs(&configuration.cluster_properties).find(|(name, _)| *name == "no-quorum-policy");
        let no_quorum_policy = policy.map_or("stop", |(_, value)| value).to_owned();
        let mut promises = Promises { no_quorum_policy, ..Promises::default() };
        configuration.resources.iter().for_each(|resource| promises.add_resource(resource));
        let services = |id: Option<&str>| {
            configuration.resources.iter().find(|it| Some(&*it.id) == id).map(members).unwrap_or_default()
        };
        let colocations = configuration.constraints.iter().filter_map(|constraint| match constraint {
            Constraint::Colocation(it) if it.score == Some(ScoreText::read("INFINITY")) => {
                Some((it.with_rsc.as_deref(), it.rsc.as_deref()))
            }
            _ => None,
        });
        let colocations: Vec<_> = colocations.collect();
        for (with, rsc) in &colocations {
            promises.colocate(&services(*with), &services(*rsc));
        }
        for constraint in &configuration.constraints {
            if let Constraint::Order(order) = constraint
                && matches!(order.kind.as_deref(), None | Some("Mandatory"))
                && let ends = (order.first.as_deref(), order.then.as_deref())
                && let (Some(first), Some(then)) =
                    (services(ends.0).pop(), services(ends.1).into_iter().next())
            {
                let promoted = order.first_action.as_deref() == Some("promote");
                promises.orders.push(Order { first, then, promoted, together: colocations.contains(&ends) });
            }
        }
        promises
    }

    fn add_resource(&mut self, resource: &Resource) {
        let members = members(resource);
        self.orders.extend(members.windows(2).map(|pair| Order {
            first: pair[0].clone(),
            then: pair[1].clone(),
            promoted: false,
            together: true,
        }));
        if is_set(resource, "promotable") {
            self.promotable.extend(members.iter().cloned());
        }
        match resource.kind {
            ResourceKind::Clone(_) => self.everywhere.extend(members),
            _ => self.together.push(members),
        }
    }

    fn colocate(&mut self, one: &[String], other: &[String]) {
        let is_single = |services: &[String]| self.together.iter().any(|it| it == services);
        if is_single(one) && is_single(other) {
            self.together.push([one, other].concat());
        }
    }

    /// Has every start and stop checked from now on.
    pub fn watch(&self, watch: &mut Watch) {
        watch.is_on = true;
        watch.exclusive = self.together.concat();
        watch.orders.clone_from(&self.orders);
        watch.needs_quorum = matches!(&*self.no_quorum_policy, "stop" | "demote");
        watch.freezes = self.no_quorum_policy == "freeze";
    }

    /// Follows a change of the configuration: no ordering holds for resources that the cluster leaves alone.
    pub fn follow(watch: &mut Watch, document: &xml::Document) {
        if !watch.orders.is_empty() && is_partly_managed(&Cib::without_status(document)) {
            watch.orders.clear();
        }
    }

    /// Everything runs where it should. For an idle cluster in which nothing keeps a service from a node.
    pub fn are_kept(&self, world: &World) -> Result<(), String> {
        self.together.iter().try_for_each(|services| {
            group_runs_once(world, &services.iter().map(String::as_str).collect::<Vec<_>>())
        })?;
        self.everywhere.iter().try_for_each(|service| runs_everywhere(world, service))?;
        self.promotable.iter().try_for_each(|service| promoted_once(world, service))
    }
}
