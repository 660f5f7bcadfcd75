//! Crashes of many services in one run. One run for each would take a time that grows with the square of their number.
//!
//! Services share a run if nothing depends on two of them. Planning is suspended until all monitors have reported, so a few plans
//! recover them all. A crash whose result may be due to its neighbours is repeated alone.

use std::collections::{BTreeMap, BTreeSet};

use cib::options::PlacementStrategy;
use scheduler::model::{Model, ResourceId};
use scheduler::state;
use xml::Document;

use super::input::{self, elements};
use super::service::{Catalog, OnFail, Part};
use super::staging::{self, UNLIMITED};
use super::watch::Watch;
use super::{Failure, Outage, Outcome, Rehearsal, SLICE, Verdict};

/// Up to so many primitives, each crashes in a run of its own.
const SMALL: usize = 150;

/// For each service, those that directly depend on it.
pub(super) fn dependents(model: &Model<'_>, document: &Document, catalog: &Catalog) -> Vec<BTreeSet<usize>> {
    let indices: BTreeMap<&str, usize> = catalog.services.iter().map(|(id, _)| &**id).zip(0..).collect();
    let service = |id: ResourceId| indices.get(&*model.resources[model.root_of(id)].id).copied();
    let named = |name: &str| -> Vec<usize> {
        let tag = model.tags.iter().chain(&model.templates).filter(|tag| *tag.id == *name);
        let names = tag.flat_map(|tag| &tag.members).map(|it| &**it).chain([name]);
        names.filter_map(|it| service(state::find_resource(model, it)?)).collect()
    };
    let mut found = vec![BTreeSet::new(); catalog.services.len()];
    for (tag, first, then) in [("rsc_order", "first", "then"), ("rsc_colocation", "with-rsc", "rsc")] {
        for constraint in elements(document, tag) {
            let in_sets =
                || document.descendants(constraint).filter(|it| document.name(*it) == "resource_ref");
            let side = |name| -> Vec<usize> {
                let members = in_sets().filter_map(|it| document.attribute(it, "id"));
                members.chain(document.attribute(constraint, name)).flat_map(named).collect()
            };
            let dependents = side(then);
            side(first).into_iter().for_each(|first| found[first].extend(&dependents));
        }
    }
    for (id, node) in model.nodes.iter() {
        if let Some(launcher) = state::launcher_of_node(model, id).and_then(service) {
            found[launcher].extend(node.running.iter().copied().filter_map(service));
        }
    }
    found
}

impl Rehearsal {
    /// Whether crashes should share runs.
    #[must_use]
    pub fn is_large(&self) -> bool {
        self.size() > SMALL
    }

    /// [`Rehearsal::failures`] in groups for [`Rehearsal::suffer_each`].
    #[must_use]
    pub fn batches(&self) -> Vec<Vec<Failure>> {
        let (mut alone, mut shared) = (Vec::new(), Vec::<(BTreeSet<usize>, Vec<Failure>)>::new());
        for failure in self.failures() {
            let is_local = |part: &&Part| part.monitor().is_none_or(|it| it.on_fail != OnFail::ClearNode);
            let Some(reach) = self.crashed(&failure).filter(is_local).map(|part| self.reach(part)) else {
                alone.push(vec![failure]);
                continue;
            };
            match shared.iter_mut().find(|(taken, _)| taken.is_disjoint(&reach)) {
                Some((taken, batch)) => {
                    taken.extend(reach);
                    batch.push(failure);
                }
                None => shared.push((reach, vec![failure])),
            }
        }
        alone.into_iter().chain(shared.into_iter().map(|(_, batch)| batch)).collect()
    }

    /// What each failure of a batch would do if it were the only one.
    #[must_use]
    pub fn suffer_each(&self, batch: &[Failure]) -> Vec<Outcome> {
        if batch.len() < 2 {
            return batch.iter().map(|failure| self.clone().suffer(failure)).collect();
        }
        let Some(outcomes) = self.clone().crash_together(batch) else {
            return batch.chunks(batch.len().div_ceil(2)).flat_map(|half| self.suffer_each(half)).collect();
        };
        outcomes
            .into_iter()
            .zip(batch)
            .map(|(it, failure)| it.unwrap_or_else(|| self.clone().suffer(failure)))
            .collect()
    }

    /// The services that a crash can interrupt.
    pub(super) fn reach(&self, part: &Part) -> BTreeSet<usize> {
        let (mut found, mut open) = (BTreeSet::from([part.service]), vec![part.service]);
        while let Some(service) = open.pop() {
            open.extend(self.base.dependents[service].iter().filter(|it| found.insert(**it)));
        }
        found
    }

    /// `None` if something happened that no single crash accounts for; likewise for each crash.
    fn crash_together(mut self, batch: &[Failure]) -> Option<Vec<Option<Outcome>>> {
        let base = self.base.clone();
        self.shorten_monitors();
        let part = |it: &Failure| &base.catalog.parts[it.name()];
        let duration = |it: &Failure| self.world.agents.fixed_duration(it.name(), "monitor", "").unwrap_or(0);
        let detections: Vec<u64> = batch.iter().map(|it| part(it).detection_time() + duration(it)).collect();
        let wait =
            batch.iter().map(|it| self.simulated(part(it).detection_time()) + duration(it)).max()? + SLICE;
        let mut watch = Watch::begin(&self);
        let before = watch.places.clone();
        self.delay_plans(2 * wait)?;
        batch.iter().for_each(|failure| self.strike(failure));
        self.world.run(wait);
        watch.look(&self);
        let down_at_once: BTreeSet<usize> = watch.down.keys().copied().collect();
        self.delay_plans(base.options.transition_delay)?;
        self.settle(&mut watch, base.patience);
        if watch.is_endless || !self.world.violations.is_empty() || !self.stopped_hosts().is_empty() {
            return None;
        }
        let mut unclaimed: BTreeMap<usize, Outage> =
            watch.down.keys().copied().zip(self.outages(&watch)).collect();
        let shares_capacity = base.options.placement_strategy != PlacementStrategy::Default;
        let outcome = |(failure, detection): (&Failure, u64)| {
            let (part, mut outcome, mut is_certain) =
                (&base.catalog.parts[failure.name()], Outcome::default(), true);
            for (service, mut outage) in self.reach(part).iter().filter_map(|it| unclaimed.remove_entry(it)) {
                match &mut outage.time {
                    Some(time) => {
                        *time += if down_at_once.contains(&service) { detection } else { 0 };
                        is_certain &=
                            !shares_capacity || outage.nodes == base.catalog.hosts(service, &before);
                    }
                    None => {
                        outcome.verdict = Verdict::Fails;
                        is_certain &= part.monitor().is_none() || !part.is_managed;
                    }
                }
                outcome.outages.push(outage);
            }
            is_certain.then_some(outcome)
        };
        let outcomes = batch.iter().zip(detections).map(outcome).collect();
        unclaimed.is_empty().then_some(outcomes)
    }

    /// Sets `transition-delay`, and lifts the limits that would make recoveries wait for each other.
    fn delay_plans(&mut self, milliseconds: u64) -> Option<()> {
        let contact = self.contact()?.name.clone();
        let mut document = Document::parse(&self.base.properties).ok()?;
        let delay = format!("{milliseconds}ms");
        input::set_options(
            &mut document,
            "batch-options",
            &[&[("transition-delay", &*delay)], &UNLIMITED[..]].concat(),
        );
        staging::replace(&mut self.world, &contact, &document, "crm_config").ok()
    }
}

/// A CIB that has only the cluster options of this one.
pub(super) fn properties(document: &Document) -> String {
    let section = elements(document, "crm_config").into_iter().map(|it| document.extract(it).to_string());
    format!("<cib><configuration>{}</configuration></cib>", String::from_iter(section))
}
