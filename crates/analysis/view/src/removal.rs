//! Stopping resources before an edit removes them. Once removed, they would be stopped in any order and with the default timeout,
//! after which their node is fenced.
//!
//! The caller writes [`Removal::disable`], waits until [`Removal::progress`] is done, and then writes [`Disabled::restore`]
//! together with its edit.

use std::collections::{BTreeMap, BTreeSet};

use change::Configuration;
use change::unit_settings::GUARD;
use cib::Cib;
use cib::iso8601::Clock;
use cib::patchset::{Options, Patchset};
use scheduler::model::PlanOptions;
use xml::{Document, NodeId};

use crate::status::{Status, monitor};

/// What an edit removes.
#[derive(Clone)]
pub struct Removal {
    /// The primitives.
    pub ids: Vec<String>,
    /// One of them is a guarded unit, as those of `service add` are.
    pub has_guard: bool,
    /// The removed constraints by which a remaining resource depends on another.
    dependencies: Vec<String>,
}

/// How far the stops are. The variants name a resource that is still active.
pub enum Progress {
    Done,
    Stopping(String),
    /// The cluster has nothing left to do.
    Stuck(String),
}

/// What [`Removal::disable`] has changed: the patches forward and backward.
#[derive(Clone)]
pub struct Disabled(Option<(Patchset, Patchset)>);

impl Removal {
    pub fn between(before: &Configuration, after: &Configuration) -> Removal {
        let remaining = BTreeSet::from_iter(after.resources().into_iter().map(|it| after.id(it)));
        let mut gone = before.resources();
        gone.retain(|it| before.name(*it) == "primitive" && !remaining.contains(before.id(*it)));
        let kept = constraints(after);
        let mut dependencies = constraints(before);
        dependencies.retain(|id, it| {
            let dependent = match before.name(*it) {
                "rsc_order" => before.document.attribute(*it, "then"),
                "rsc_colocation" => before.document.attribute(*it, "rsc"),
                _ => None,
            };
            !kept.contains_key(id) && dependent.is_some_and(|it| remaining.contains(it))
        });
        Removal {
            ids: gone.iter().map(|it| before.id(*it).to_owned()).collect(),
            has_guard: gone.iter().any(|it| cib::value::is_true(before.meta(*it, GUARD).as_deref())),
            dependencies: dependencies.into_keys().collect(),
        }
    }

    /// Whether the cluster can stop the resources now, and one is guarded or would have less time after the edit.
    pub fn needs_stop(&self, before: &Configuration, after: &Configuration, clock: Clock) -> bool {
        if self.ids.is_empty() {
            return false;
        }
        let mut disabled = before.clone();
        if self.disable(&mut disabled, clock).is_err() {
            return false;
        }
        let [own, default] = [&disabled, after].map(|it| Forecast::of(&it.document, clock).timeouts);
        default
            .iter()
            .filter(|(key, _)| self.ids.contains(&key.0))
            .any(|(key, timeout)| self.has_guard || own.get(key) > Some(timeout))
    }

    /// Disables the resources, so that the remaining ones keep running.
    ///
    /// # Errors
    /// The id of one that the cluster would not stop, as in maintenance.
    pub fn disable(&self, configuration: &mut Configuration, clock: Clock) -> Result<Disabled, String> {
        let before = configuration.document.clone();
        for id in &self.ids {
            let Some(resource) = configuration.resource(id) else { continue };
            configuration.set_meta(resource, &[("target-role".to_owned(), "Stopped".to_owned())]);
            let remains = |member: &NodeId| self.ids.iter().all(|id| id != configuration.id(*member));
            // otherwise the members behind it would stop too
            if let Some(group) =
                configuration.container(resource).filter(|it| configuration.name(*it) == "group")
                && configuration.primitives(group).iter().any(remains)
            {
                configuration.document.move_to(resource, group, None);
            }
        }
        let constraints = constraints(configuration);
        self.dependencies
            .iter()
            .filter_map(|id| constraints.get(id))
            .for_each(|it| configuration.document.remove(*it));
        let after = &configuration.document;
        let forecast = Forecast::of(after, clock);
        let patch = |from, to| Patchset::compare(from, to, Options::default());
        match self.ids.iter().rfind(|id| forecast.active.contains(*id) && !forecast.busy.contains(*id)) {
            Some(id) => Err(id.clone()),
            None => Ok(Disabled(patch(&before, after).zip(patch(after, &before)))),
        }
    }

    pub fn progress(&self, cib: &Document, clock: Clock) -> Progress {
        let forecast = Forecast::of(cib, clock);
        match self.ids.iter().rfind(|id| forecast.active.contains(*id)).cloned() {
            None => Progress::Done,
            Some(id) if forecast.is_idle => Progress::Stuck(id),
            Some(id) => Progress::Stopping(id),
        }
    }
}

impl Disabled {
    /// An undo needs the resources as they were added. If somebody has changed the same settings meanwhile, nothing is restored,
    /// and the edit decides whether that is a conflict.
    pub fn restore(&self, configuration: &mut Configuration) {
        let mut restored = configuration.clone();
        if let Some((forward, backward)) = &self.0
            && change::undo::undo(&mut restored, forward, backward, None).is_ok()
        {
            *configuration = restored;
        }
    }
}

/// The reason for the error of [`Removal::disable`], and for [`Progress::Stuck`].
pub fn cannot_stop(id: &str) -> String {
    format!("the cluster cannot stop {id} now, for example because of maintenance: see 'systole why {id}'")
}

fn constraints(configuration: &Configuration) -> BTreeMap<String, NodeId> {
    let section = configuration.section("constraints").map(|it| configuration.document.element(it));
    section
        .into_iter()
        .flat_map(|it| it.children())
        .filter_map(|it| Some((it.attr("id")?.to_owned(), it.id())))
        .collect()
}

/// The next transition. Primitives are named without instance numbers.
#[derive(Default)]
struct Forecast {
    active: BTreeSet<String>,
    /// They have an action that is planned or running.
    busy: BTreeSet<String>,
    /// Of the stops and demotions, by primitive and operation, in milliseconds.
    timeouts: BTreeMap<(String, String), Option<u32>>,
    is_idle: bool,
}

impl Forecast {
    fn of(document: &Document, clock: Clock) -> Forecast {
        let (cib, _) = Cib::from_document(document);
        let mut model = scheduler::state::build(&cib, clock, PlanOptions::default());
        let (status, name) = (Status::of(&model), |id: &str| cib::base_name(id).to_owned());
        let pending = monitor::primitives(&status).into_iter().filter(|it| it.pending_task.is_some());
        let mut forecast = Forecast {
            active: model
                .resources
                .values()
                .filter(|it| !it.active_on.is_empty())
                .map(|it| name(&it.id))
                .collect(),
            busy: pending.map(|it| name(&it.common.id)).collect(),
            ..Forecast::default()
        };
        forecast.is_idle = forecast.busy.is_empty();
        for action in
            scheduler::schedule(&mut model).actions().filter(|it| it.work() != transition::Work::Nothing)
        {
            forecast.is_idle = false;
            let Some(primitive) = &action.primitive else { continue };
            forecast.busy.insert(name(&primitive.id));
            let operation = action.operation.to_string();
            if matches!(&*operation, "stop" | "demote") {
                forecast.timeouts.insert((name(&primitive.id), operation), action.timeout());
            }
        }
        forecast
    }
}
