//! A resource must run with the provider of its storage, and start after it.

use std::collections::BTreeSet;

use cib::config::Constraint;
use scheduler::model::{Model, ResourceKind};

use super::Part;
use super::origins::{self, Link, Origin};
use super::parting::{Parting, Planner};
use crate::checkup::{Advice, Harm, Remedy, Topic};
use crate::health::abridged;

pub(super) fn advice(model: &Model<'_>, parts: &[Part], planner: &mut Planner<'_, '_>) -> Vec<Advice> {
    let links = origins::links(parts);
    let mut check = Check { model, parts, planner, in_use: origins::in_use(parts, &links) };
    let mut found: Vec<Advice> = Vec::new();
    for advice in links.iter().filter_map(|link| check.link(link)) {
        // the members of a group get one finding, since one constraint fixes all of them
        let is_same = |it: &&mut Advice| matches!(it.fix, Remedy::Follow { .. }) && it.fix == advice.fix;
        match (found.iter_mut().find(is_same).map(|it| &mut it.harm), &advice.harm) {
            (Some(Some(Harm::Failover(known))), Some(Harm::Failover(more))) => known.extend_from_slice(more),
            (Some(_), None) => {}
            _ => found.push(advice),
        }
    }
    found
}

struct Check<'a, 'm, 'p, 'c> {
    model: &'a Model<'m>,
    parts: &'a [Part],
    planner: &'a mut Planner<'p, 'c>,
    in_use: BTreeSet<usize>,
}

impl Check<'_, '_, '_, '_> {
    fn link(&mut self, link: &Link<'_>) -> Option<Advice> {
        match &link.origin {
            Origin::Named(all) => self.with_provider(link, self.closest(link, all)?),
            Origin::Drbd(all) => self.on_drbd(link, all),
            Origin::Possible(all) => self.on_unknown_device(link, all),
        }
    }

    /// The provider to which the user is tied best.
    fn closest(&self, link: &Link<'_>, all: &[usize]) -> Option<usize> {
        let user = &self.parts[link.user];
        all.iter().copied().rev().max_by_key(|index| {
            let other = &self.parts[*index];
            (user.reach.is_after(&other.reach), user.reach.is_with(&other.reach), user.can_meet(other))
        })
    }

    /// The constraints show which DRBD resource is meant, but not whether that one has the device.
    fn on_drbd(&mut self, link: &Link<'_>, all: &[usize]) -> Option<Advice> {
        let (parts, closest) = (self.parts, self.closest(link, all)?);
        let user = &parts[link.user];
        let is_tied = user.reach.is_after(&parts[closest].reach) || user.reach.is_with(&parts[closest].reach);
        let unused = Vec::from_iter(all.iter().copied().filter(|it| !self.in_use.contains(it)));
        match (all, &unused[..]) {
            _ if all.iter().all(|it| user.follows(&parts[*it])) => None,
            _ if is_tied => self.with_provider(link, closest).or_else(|| {
                let fix = "name the device as /dev/drbd/by-res/RESOURCE/VOLUME; that restarts the resource";
                (all.len() > 1).then(|| {
                    self.unknown(link, format!("which DRBD resource provides {}", link.need.name), fix)
                })
            }),
            (_, [only]) | ([only], _) => self.with_provider(link, *only),
            _ => {
                let (name, root) = (&user.name, self.root(user));
                let what = format!(
                    "{name} needs {}, but is not ordered after the promotion of any DRBD resource",
                    link.need.name
                );
                let fix = format!(
                    "colocate {root} with the promoted role of its DRBD clone, and order it after that promotion"
                );
                let advice = Advice::new(Topic::MountBeforePromotion, what, Remedy::Steps(fix)).of(name);
                Some(Advice {
                    harm: (user.hosts.len() > 1).then(|| Harm::Failover(vec![name.clone()])),
                    ..advice
                })
            }
        }
    }

    /// A provider without any other user is the probable origin. An order after it confirms that, and so does a
    /// colocation with the promoted role of DRBD.
    fn on_unknown_device(&mut self, link: &Link<'_>, all: &[usize]) -> Option<Advice> {
        let (parts, user) = (self.parts, &self.parts[link.user]);
        if all.iter().any(|it| user.follows(&parts[*it])) {
            return None;
        }
        let unused = Vec::from_iter(all.iter().copied().filter(|it| !self.in_use.contains(it)));
        let closest = self.closest(link, &unused)?;
        let provider = &parts[closest];
        if user.reach.is_after(&provider.reach)
            || provider.usage.when_promoted && user.reach.is_with(&provider.reach)
        {
            return self.with_provider(link, closest);
        }
        let names = abridged(unused.iter().map(|it| parts[*it].name.clone()), " or ");
        let fix =
            format!("if it does, colocate {} with that resource, and order it after it", self.root(user));
        Some(self.unknown(link, format!("whether {names} provides {}", link.need.name), &fix))
    }

    fn unknown(&self, link: &Link<'_>, question: String, fix: &str) -> Advice {
        let name = &self.parts[link.user].name;
        let what = format!("{name}: it is unknown {question}");
        Advice::new(Topic::UnknownDevice, what, Remedy::Steps(fix.to_owned())).of(name)
    }

    fn with_provider(&mut self, link: &Link<'_>, index: usize) -> Option<Advice> {
        let (user, provider) = (&self.parts[link.user], &self.parts[index]);
        let is_with = user.reach.is_with(&provider.reach) || user.is_bound_with(provider);
        let parting = if is_with { None } else { self.planner.parting(link.user, index) };
        // without an experiment, a clone may well be on every node that matters
        let parting = parting.filter(|it| *it != Parting::Untested || provider.reach.is_single());
        let is_after = user.reach.is_after(&provider.reach);
        let promoted = provider.usage.when_promoted;
        let (topic, lack) = match (parting, is_after) {
            (None, true) => return None,
            (None, false) if promoted => (Topic::MountBeforePromotion, "is not ordered after its promotion"),
            (None, false) => (Topic::BeforeStorage, "is not ordered after it"),
            (Some(_), true) if promoted => {
                (Topic::AwayFromStorage, "is not colocated with its promoted role")
            }
            (Some(_), true) => (Topic::AwayFromStorage, "is not colocated with it"),
            (Some(_), false) if promoted => {
                (Topic::AwayFromStorage, "is neither with its promoted role nor after its promotion")
            }
            (Some(_), false) => (Topic::AwayFromStorage, "is neither with it nor after it"),
        };
        let result = parting.map(|it| self.result(it, user, provider)).unwrap_or_default();
        let what = format!("{} needs {} of {}, but {lack}{result}", user.name, link.need.name, provider.name);
        // a failover starts both at once, unless the provider runs on the other node already
        let races = !is_after && provider.reach.is_single() && provider.hosts.len() > 1;
        let is_harmful = races || matches!(parting, Some(Parting::Now(..) | Parting::AfterLoss(_)));
        let fix = self.fix(user, provider, parting.is_some(), !is_after);
        let harm = is_harmful.then(|| Harm::Failover(vec![user.name.clone()]));
        Some(Advice { harm, ..Advice::new(topic, what, fix).of(&user.name) })
    }

    /// What the scheduler has done, as the end of a sentence.
    fn result(&self, parting: Parting, user: &Part, provider: &Part) -> String {
        let name = |node| &self.model.nodes[node].name;
        match parting {
            Parting::Now(own, other) => {
                let state = if provider.usage.when_promoted { "is promoted on" } else { "on" };
                format!(
                    ": {} is placed on {}, and {} {state} {}",
                    user.name,
                    name(own),
                    provider.name,
                    name(other)
                )
            }
            Parting::AfterLoss(node) => {
                format!(": after the loss of {}, they go to different nodes", name(node))
            }
            Parting::AfterBan | Parting::Untested => String::new(),
        }
    }

    fn fix(&self, user: &Part, provider: &Part, colocate: bool, order: bool) -> Remedy {
        let (own, other) = (self.root(user), self.root(provider));
        let parent = self.model.resources[user.id()].parent.map(|it| &self.model.resources[it]);
        let is_plain =
            |kind: &ResourceKind| matches!(kind, ResourceKind::Group(it) if it.ordered && it.colocated);
        let (user, provider, promoted) = (&user.name, &provider.name, provider.usage.when_promoted);
        match parent.filter(|_| own == other) {
            Some(group) if is_plain(&group.kind) => Remedy::Steps(format!(
                "put {provider} before {user} in the group {}, with 'pcs resource group add'; that can restart them",
                group.configured_id
            )),
            // pcs refuses constraints within a group
            Some(group) => Remedy::Steps(format!(
                "remove ordered=false and collocated=false from the group {}, and put {provider} before {user} in it",
                group.configured_id
            )),
            // pcs refuses a second colocation of the two
            None if colocate && let Some(id) = self.colocation_of(own, other) => {
                let then = if order { format!(", and order {own} after {other}") } else { String::new() };
                let role = if promoted { "the promoted role of " } else { "" };
                Remedy::Steps(format!(
                    "change the colocation {id} to keep {own} with {role}{other}, with the score INFINITY{then}"
                ))
            }
            None => {
                Remedy::Follow { user: own.to_owned(), provider: other.to_owned(), promoted, colocate, order }
            }
        }
    }

    fn colocation_of(&self, dependent: &str, primary: &str) -> Option<&str> {
        self.model.cib.configuration.constraints.iter().find_map(|it| match it {
            Constraint::Colocation(it)
                if it.rsc.as_deref() == Some(dependent) && it.with_rsc.as_deref() == Some(primary) =>
            {
                Some(&*it.id)
            }
            _ => None,
        })
    }

    /// The id for constraints.
    fn root(&self, part: &Part) -> &str {
        &self.model.resources[self.model.root_of(part.id())].configured_id
    }
}
