//! The state from which all failures are tried, and what is wrong or uncertain before any of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use change::services::Services;
use cib::Cib;
use cib::iso8601::Clock;
use cib::rule::RuleInput;
use cluster::fencing::devices::Devices;
use scheduler::model::{Model, PlanOptions};
use view::checkup::{self, Harm};
use view::health;
use view::preview::Trial;
use view::why::{Cause, Facts};
use xml::Document;

use super::attributes::{self, AgentValues};
use super::monitors::LongMonitors;
use super::service::{Catalog, Place};
use super::watch::Watch;
use super::{Base, Conditions, PATIENCE, Rehearsal, Verdict, agents, assumptions, batch, input, staging};

/// The cluster before any failure.
#[derive(Clone, Debug, Default)]
pub struct Start {
    /// The names for the ids of outermost resources in the other fields.
    pub named: Services,
    /// Services that do not run, on purpose or not, with the reasons.
    pub not_running: BTreeMap<String, String>,
    /// Those of them that should.
    pub down: BTreeSet<String>,
    /// Services that are down now, and that the simulation takes as started.
    pub starting: BTreeSet<String>,
    /// Services of which something runs.
    pub running: BTreeSet<String>,
    /// Mistakes in the configuration that damage data without any failure.
    pub damage: Vec<String>,
    /// Why the results may not hold for the real cluster.
    pub doubts: Vec<String>,
    pub assumptions: Vec<String>,
}

impl Start {
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        match (
            self.down.is_empty() && self.damage.is_empty(),
            self.starting.is_empty() && self.doubts.is_empty(),
        ) {
            (false, _) => Verdict::Fails,
            (true, false) => Verdict::Unknown,
            (true, true) => Verdict::Survives,
        }
    }

    /// Whether a part of the service with this name is down.
    #[must_use]
    pub fn is_down(&self, name: &str) -> bool {
        self.down.iter().any(|id| self.named.name(id) == name)
    }

    /// Whether a part of the service with this name runs, and none is down.
    #[must_use]
    pub fn runs(&self, name: &str) -> bool {
        let mut ids = self.named.find(name).into_iter().flat_map(|it| &it.parts).map(|it| &it.top);
        ids.any(|id| self.named.name(id) == name && self.running.contains(id)) && !self.is_down(name)
    }

    /// The overall verdict. Results from an uncertain state prove nothing either way.
    pub fn verdict_with(&self, results: impl Iterator<Item = Verdict>) -> Verdict {
        results.filter(|_| self.doubts.is_empty()).fold(self.verdict(), Verdict::max)
    }

    fn note_services(&mut self, present: Option<&Cib>, settled: &Cib, now: Clock) {
        let services = |cib| health::services(cib, now, &Facts::default());
        let all = services(settled);
        let is_in_maintenance =
            |it: &health::Service| it.obstacles.iter().any(|it| it.cause.is_maintenance());
        if all.iter().all(|it| !it.is_up()) && all.iter().any(is_in_maintenance) {
            self.doubts.push(
                "no service is running, and none starts during the maintenance, so nothing was tested"
                    .to_owned(),
            );
        }
        for it in all {
            if it.is_up() {
                self.running.insert(it.top);
            } else if it.should_run() && !waits_for_ticket(&it) && self.down.insert(it.top.clone()) {
                self.not_running.insert(it.top.clone(), it.reason());
            } else {
                self.not_running.entry(it.top.clone()).or_insert_with(|| it.reason());
            }
        }
        self.not_running.retain(|id, _| self.down.contains(id) || !self.running.contains(id));
        let late = present.into_iter().flat_map(services).filter(|it| it.is_down());
        self.starting = late.map(|it| it.top).filter(|id| !self.not_running.contains_key(id)).collect();
    }

    /// Simulated agents have no disks, so they would start without their storage.
    fn note_storage(&mut self, settled: &Cib, now: Clock) {
        for advice in checkup::storage_hazards(settled, now) {
            match advice.harm {
                Some(Harm::Data(_)) => self.damage.push(advice.what),
                _ => self.doubts.push(format!("{} (see 'systole doctor')", advice.what)),
            }
        }
    }

    /// Without a status, a service may only be down for lack of what agents and ticket managers would set.
    fn excuse_missing_status(&mut self, model: &Model<'_>, document: &Document) {
        let mut missing = attributes::in_rules(document);
        missing.retain(|name| !model.nodes.values().any(|node| node.attributes.contains_key(&**name)));
        missing.extend(model.tickets.values().map(|ticket| format!("ticket {}", ticket.id)));
        if !missing.is_empty() {
            self.down.clear();
            let missing = Vec::from_iter(missing).join(", ");
            self.doubts.push(format!("the CIB has no status, and so no value for {missing}"));
        }
    }
}

impl Rehearsal {
    /// The cluster of a whole CIB, once it has done what it is about to do.
    ///
    /// # Errors
    /// No cluster would run with this CIB.
    pub fn begin(cib: &str, conditions: Conditions) -> Result<(Rehearsal, Start), String> {
        let (document, now) = (input::parse(cib)?, Clock::from(conditions.now));
        let (present, _) = Cib::from_document(&document);
        let (has_status, measured) = (input::has_status(&document), view::preview::measured(&document));
        let document = settle(document, &present, has_status, now)?;
        let (settled, _) = Cib::from_document(&document);
        let mut model = scheduler::state::build(&settled, now, PlanOptions::default());
        let mut start = Start { named: Services::of_typed(&settled.configuration), ..Start::default() };
        start.note_services(has_status.then_some(&present), &settled, now);
        start.note_storage(&settled, now);
        if !has_status {
            start.excuse_missing_status(&model, &document);
        }
        let (mut world, configuration) = staging::stage(document, &mut model, &conditions)?;
        let devices = Devices::read(&present, &RuleInput::at(conditions.now)).devices.into_iter();
        world.wiring.devices = devices.filter(|it| !it.is_watchdog()).map(|it| (it.id.clone(), it)).collect();
        let base = Base::of(&mut model, &configuration, conditions);
        agents::configure(&mut world, &base, &model, measured);
        world.losses_noticed_after = base.conditions.noticed_after;
        let lives = attributes::first_lives(&world);
        let mut cluster = Rehearsal {
            world,
            base: Arc::new(base),
            lives,
            cut: Default::default(),
            unplugged: super::carrier::unplugged(&model),
            lost: Default::default(),
            watchdogs: Default::default(),
            is_shortened: false,
        };
        let mut watch = Watch::of_all(&cluster);
        cluster.settle(&mut watch, PATIENCE);
        start.doubts.extend(cluster.deviation());
        start.doubts.extend(cluster.world.wiring.devices.keys().filter_map(|id| device_doubt(&model, id)));
        let origin = has_status
            .then(|| Catalog::of(&mut scheduler::state::build(&present, now, PlanOptions::default())));
        start.assumptions = assumptions::all(&cluster, origin.as_ref());
        Ok((cluster, start))
    }

    /// How the simulated cluster differs from the real one.
    fn deviation(&self) -> Option<String> {
        let (places, nowhere) = (self.base.catalog.places(&self.world, |_| true), Place::default());
        let differs =
            self.base.catalog.parts.iter().find(|(id, it)| it.place != *places.get(*id).unwrap_or(&nowhere));
        let what = self
            .world
            .violations
            .first()
            .cloned()
            .or_else(|| Some(format!("{} is placed differently", differs?.0)))?;
        Some(format!("the simulator could not reproduce the present state: {what}"))
    }
}

/// At a standby site, the services of the other site are not meant to run.
fn waits_for_ticket(service: &health::Service) -> bool {
    let causes = || service.obstacles.iter().map(|it| &it.cause);
    causes().any(|it| matches!(it, Cause::Ticket { .. })) && !causes().any(Cause::is_fault)
}

fn device_doubt(model: &Model<'_>, id: &str) -> Option<String> {
    let is_active = model.resources.values().any(|it| *it.configured_id == *id && !it.active_on.is_empty());
    let has_failed = model
        .nodes
        .values()
        .flat_map(|node| node.attributes.keys())
        .any(|name| attributes::is_fail_count(name, id));
    (model.options.fencing_enabled && has_failed && !is_active).then(|| {
        format!("fence device {id} has failed and is stopped; the results assume that it can still fence")
    })
}

/// The CIB after the cluster's pending plans.
fn settle(mut document: Document, cib: &Cib, has_status: bool, now: Clock) -> Result<Document, String> {
    let options = cib.cluster_options(&RuleInput::at(now.now)).options;
    if options.fencing_watchdog_timeout > 0 && !options.have_watchdog {
        if has_status {
            return Err(view::preview::NO_WATCHDOG.to_owned());
        }
        input::set_options(&mut document, "assumed-options", &[("have-watchdog", "true")]);
    }
    if !has_status {
        input::start_all(&mut document);
    }
    input::assume_scores(&mut document, now);
    input::fix_delays(&mut document);
    let mut trial = Trial::new(document, now);
    trial.settle();
    Ok(trial.document().clone())
}

impl Base {
    fn of(model: &mut Model<'_>, configuration: &Document, conditions: Conditions) -> Base {
        let mut catalog = Catalog::of(model);
        for id in health::bound(model.cib, conditions.now.into()) {
            catalog.parts.entry(id).and_modify(|it| it.is_bound = true);
        }
        if catalog.parts.values().any(|it| it.takeover.is_some()) {
            catalog.find_dependents(
                &scheduler::plan(model.cib, conditions.now.into(), PlanOptions::default()).model,
            );
        }
        let long_monitors = LongMonitors::of(configuration);
        let connections = model.nodes.values().filter_map(|node| node.connection);
        let monitors = connections.flat_map(|id| scheduler::state::operations(model, id).iter());
        let time_to_fail = |it: &cib::config::Operation| {
            long_monitors.simulated(it.interval)
                + it.attributes.get("timeout").and_then(cib::value::parse_interval).unwrap_or(0)
        };
        let offline = model.nodes.values().filter(|node| !node.online && !node.is_guest());
        Base {
            patience: PATIENCE + monitors.map(time_to_fail).max().unwrap_or(0),
            offline: offline.map(|node| node.name.to_string()).collect(),
            dependents: batch::dependents(model, configuration, &catalog),
            values: AgentValues::of(model, configuration),
            links: super::carrier::ClientLinks::of(model, configuration, &catalog),
            properties: batch::properties(configuration),
            options: model.options.clone(),
            catalog,
            long_monitors,
            conditions,
        }
    }
}
