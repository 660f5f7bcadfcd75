//! A transition, with the configuration that its DC had. That is read without the scheduler's help.

use cib::config::{Constraint, ResourceKind, ResourceSet};
use cib::options::ClusterOptions;
use cib::rule::RuleInput;
use cib::{Cib, base_name};
use cluster::Now;

use super::presence::Daemon;
use crate::invariants::copies::primitives;
use crate::world::World;

#[derive(Debug)]
pub(super) struct Transition {
    pub dc: Daemon,
    pub number: u64,
    /// `World::happened` at its beginning.
    pub since: usize,
    pub now: Now,
    pub cib: Cib,
    pub options: ClusterOptions,
    /// For each primitive its own ID, and those of the resources around it.
    lineages: Vec<Vec<String>>,
}

impl PartialEq for Transition {
    fn eq(&self, other: &Transition) -> bool {
        (self.dc, self.number) == (other.dc, other.number)
    }
}

pub(super) fn options(cib: &Cib, now: Now) -> ClusterOptions {
    cib.cluster_options(&RuleInput::at(now.local())).options
}

/// The members that follow each other in a sequential set, and those of neighbouring sets.
fn neighbours(sets: &[ResourceSet]) -> Vec<(&str, &str)> {
    let is_sequential =
        |set: &&ResourceSet| set.sequential.as_deref().and_then(cib::value::parse_boolean) != Some(false);
    let within = sets.iter().filter(is_sequential).flat_map(|set| set.members.windows(2));
    let mut pairs: Vec<(&str, &str)> = within.map(|pair| (&*pair[0], &*pair[1])).collect();
    for pair in sets.windows(2) {
        for one in &pair[0].members {
            pairs.extend(pair[1].members.iter().map(|other| (&**one, &**other)));
        }
    }
    pairs
}

impl Transition {
    pub fn new(world: &World, dc: Daemon, number: u64, cib: Cib) -> Transition {
        let now = world.now(world.hosts[&dc.id].clock);
        let lineages = primitives(&cib.configuration).into_iter();
        let lineages = lineages.map(|(_, all)| all.iter().map(|it| it.id.to_string()).collect()).collect();
        Transition { dc, number, since: world.happened, now, options: options(&cib, now), cib, lineages }
    }

    /// The IDs of a primitive or an instance and of the resources around it, the outermost last.
    pub fn lineage(&self, resource: &str) -> &[String] {
        self.lineages.iter().find(|it| it[0] == base_name(resource)).map_or(&[], Vec::as_slice)
    }

    /// The top-level resource around a resource of any kind.
    pub fn top_of<'a>(&'a self, resource: &'a str) -> &'a str {
        let id = base_name(resource);
        if let Some(top) =
            self.lineages.iter().find(|it| it.iter().any(|one| one == id)).and_then(|it| it.last())
        {
            return top;
        }
        // containers and addresses are named after their bundle
        let mut tops = self.cib.configuration.resources.iter();
        let is_part = |top: &str| id.strip_prefix(top).is_some_and(|rest| rest.starts_with('-'));
        tops.find(|it| matches!(it.kind, ResourceKind::Bundle(_)) && is_part(&it.id)).map_or(id, |it| &it.id)
    }

    /// The pairs of top-level resources with an order or a colocation between them.
    pub fn relations(&self) -> impl Iterator<Item = [&str; 2]> {
        let pairs = self.cib.configuration.constraints.iter().flat_map(|constraint| {
            let (one, other, sets) = match constraint {
                Constraint::Order(it) => (&it.first, &it.then, &it.sets),
                Constraint::Colocation(it) => (&it.rsc, &it.with_rsc, &it.sets),
                _ => return Vec::new(),
            };
            one.as_deref().zip(other.as_deref()).into_iter().chain(neighbours(sets)).collect()
        });
        pairs.map(|(one, other)| [self.top_of(one), self.top_of(other)])
    }
}
