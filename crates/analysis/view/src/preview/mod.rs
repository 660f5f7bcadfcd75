//! What comes of a change before it is made: a copy of the CIB on which commands work, and on which the cluster's own
//! plans are carried out on paper until nothing is left to do. Every preview is made here, whoever asks for it.
//!
//! Nothing here decides anything: the plans are the scheduler's, and the paper is that of [`crate::simulation`].

mod bound;
mod caveats;
mod course;
mod edit;
mod fencing;
mod hosts;
mod json;
mod measured;
mod outage;
mod place;
mod quorum;
mod remote;
#[cfg(test)]
mod tests;
mod text;
mod tie_breaker;

pub use caveats::NO_WATCHDOG;
pub use course::{Moment, Step, Task};
pub use fencing::{Equipment, Fencing, Request as FenceRequest};
pub use json::json;
pub use text::{change, duration, service, text, upper_bound};

use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::difference::{Difference, differences};
use cib::iso8601::Clock;
use scheduler::model::PlanOptions;
use scheduler::state;
use serde::{Deserialize, Serialize};
use xml::Document;

use crate::simulation::Injections;
use crate::why::{Facts, Shortcoming, shortcomings};

use caveats::Comparison;
use course::Course;
use fencing::Fencer;
use measured::Measured;
use place::{Places, Role};

/// How long operations took before, by the status: milliseconds by `RESOURCE:OPERATION`.
pub fn measured(document: &Document) -> BTreeMap<String, u64> {
    Measured::of(document).by_name()
}

/// A copy of the CIB on which a command is tried.
#[derive(Clone, Debug)]
pub struct Trial {
    original: Document,
    document: Document,
    now: Clock,
    measured: Measured,
    course: Course,
}

/// A trial as it is handed from one process to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Saved {
    original: String,
    document: String,
    course: Course,
}

/// What a change comes to.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Preview {
    /// Of the configuration that the preview began with: `admin_epoch.epoch`.
    pub version: String,
    /// How the configuration would be another one.
    pub differences: Vec<Difference>,
    /// The configuration would be another one, if only by ids or order.
    pub configuration: bool,
    /// Resources to which something happens, by id.
    pub services: Vec<Service>,
    pub fenced: Vec<Fencing>,
    pub loses_quorum: bool,
    /// Consequences that no step shows, such as a node that cannot be fenced.
    pub warnings: Vec<String>,
    /// What the preview cannot know.
    pub unknown: Vec<String>,
    /// Nodes that leave the cluster.
    pub leaving: Vec<String>,
    /// What is not as wished afterwards because of the change.
    pub down: Vec<Shortcoming>,
    /// Ids of those that only lack an instance or replica: the service is up.
    pub degraded: BTreeSet<String>,
    /// What would not be as wished anyway.
    pub still_down: Vec<String>,
    /// All that is done, in an order in which it can be.
    pub steps: Vec<Step>,
    /// The plans did not come to an end: more may follow.
    pub endless: bool,
}

/// How the entry of [`Preview::unknown`] about new resources ends.
pub const UNCONFIRMED_AGENT: &str = "no node has confirmed yet that the agent is installed and works";

/// What happens to one resource.
#[derive(Clone, Debug, PartialEq)]
pub struct Service {
    pub resource: String,
    /// It fences nodes, and nobody misses it.
    pub is_fence_device: bool,
    /// A container, address or connection of a bundle that is still active afterwards.
    pub is_replica_helper: bool,
    /// Nodes and roles.
    pub before: BTreeMap<String, Role>,
    pub after: BTreeMap<String, Role>,
    /// How long nobody can use it between these two.
    pub interruption: Option<Moment>,
    /// It goes from node to node while it runs.
    pub live: bool,
    /// It would happen without the change as well.
    pub anyway: bool,
    pub reason: Option<String>,
}

impl Trial {
    /// Begins with this CIB; `now` is in the local zone.
    pub fn new(document: Document, now: Clock) -> Trial {
        let measured = Measured::of(&document);
        Trial { original: document.clone(), course: Course::new(&document), document, now, measured }
    }

    /// Adds what only the running cluster knows.
    pub fn set_live(&mut self, votes: ::quorum::Votes, equipment: Equipment) {
        (self.course.quorum.votes, self.course.equipment) = (votes, equipment);
    }

    /// Adds the reports of the hosts.
    pub fn set_checks(&mut self, checks: api::Checks) {
        self.course.checks = checks;
    }

    /// Adds to [`Preview::unknown`].
    pub fn add_unknown(&mut self, what: &str) {
        self.course.unknowns.insert(what.to_owned());
    }

    /// Adds to [`Preview::warnings`].
    pub fn add_warnings(&mut self, warnings: Vec<String>) {
        self.course.warnings.extend(warnings.iter().map(|it| crate::plain::plain(it).into_owned()));
    }

    /// Goes on with what another process left.
    ///
    /// # Errors
    /// What is wrong with the XML.
    pub fn resume(saved: Saved, now: Clock) -> Result<Trial, String> {
        let parse = |text: String| Document::parse_owned(text).map_err(|error| error.to_string());
        let original = parse(saved.original)?;
        let measured = Measured::of(&original);
        Ok(Trial { original, document: parse(saved.document)?, now, measured, course: saved.course })
    }

    /// Adds how long an operation took, unless that is known: the status keeps only the later of a start and a stop.
    pub fn add_measured(&mut self, resource: &str, operation: &str, milliseconds: u64) {
        self.measured.add(cib::base_name(resource), operation, milliseconds);
    }

    pub fn save(&self) -> Saved {
        Saved {
            original: self.original.to_string(),
            document: self.document.to_string(),
            course: self.course.clone(),
        }
    }

    /// The CIB as it is by now.
    pub fn document(&self) -> &Document {
        &self.document
    }

    /// The resources that have moved by live migration so far.
    pub fn migrated(&self) -> BTreeSet<&str> {
        let arrivals = self.course.steps.iter().filter(|step| step.task == Task::MigrateFrom);
        arrivals.filter_map(|step| step.resource.as_deref()).collect()
    }

    /// Lets something happen to nodes, tickets or operations.
    ///
    /// # Errors
    /// Operations that no resource has.
    pub fn inject(&mut self, injections: &Injections) -> Result<(), String> {
        for node in &injections.down {
            self.course.lose(node);
        }
        let injections = self.lose_remote_nodes(injections.clone());
        crate::simulation::inject(&mut self.document, &injections, self.now)?;
        self.course.quorum.update(&mut self.document);
        Ok(())
    }

    /// A node is fenced by hand, or for a test of its devices.
    ///
    /// # Errors
    /// No device can fence it.
    pub fn fence(&mut self, request: FenceRequest<'_>, is_test: bool) -> Result<(), String> {
        let cib = typed(&self.document);
        let model = state::build(&cib, self.now, PlanOptions::default());
        let fencer = Fencer::of(&model, self.now, &self.course.equipment);
        self.course.fence(if is_test { fencer.for_test() } else { fencer }.forecast(request)?);
        self.inject(&Injections { down: vec![request.node.to_owned()], ..Injections::default() })
    }

    /// Time passes: the cluster does all that it has to, and ends moves as the DC does.
    pub fn settle(&mut self) {
        self.course.go_on(&mut self.document, self.now, &self.measured);
        self.update_scores();
        let ended = cib::temporary::constraints(&self.document);
        if !ended.is_empty() {
            ended.into_iter().for_each(|constraint| self.document.remove(constraint));
            self.course.go_on(&mut self.document, self.now, &self.measured);
        }
    }

    /// An agent may give the highest score to whichever copy is the primary, so a switchover is not followed by a move back.
    fn update_scores(&mut self) {
        if !self.course.steps.iter().any(|it| it.task == Task::Promote) {
            return;
        }
        let survey = crate::health::copies::survey(&typed(&self.document), self.now, &Facts::default());
        let replicated = survey.services.iter().filter_map(|it| it.service.replication.as_ref());
        for data in replicated.filter(|it| it.members.iter().any(|it| it.is_primary())) {
            for step in self.course.of(&data.id).filter(|it| matches!(it.task, Task::Promote | Task::Demote))
            {
                if let Some(score) = data.member(&step.node).and_then(|it| it.score_of_role) {
                    let name = format!("master-{}", data.id);
                    crate::simulation::set_transient(
                        &mut self.document,
                        &step.node,
                        &name,
                        &score.to_string(),
                    );
                }
            }
        }
    }

    /// Lets the cluster settle, and tells all that has happened since the beginning.
    pub fn finish(mut self) -> Preview {
        self.settle();
        let (idle, rest) = self.without_change();
        let cibs = [&self.original, &self.document].map(typed);
        let models = cibs.each_ref().map(|cib| state::build(cib, self.now, PlanOptions::default()));
        let comparison =
            Comparison { before: &models[0], after: &models[1], course: &self.course, now: self.now };
        let [before, after] = models.each_ref().map(Places::of);
        let services = self.services(&before, &after, &idle);
        let down_anyway = ids(&short(&typed(&rest), self.now));
        let (still_down, mut down): (Vec<Shortcoming>, Vec<Shortcoming>) =
            short(&cibs[1], self.now).into_iter().partition(|it| down_anyway.contains(&it.id));
        // instances of a clone mostly share their trouble
        let mut told = Vec::new();
        down.retain(|it| {
            let what = (it.name.clone(), it.obstacles.clone());
            let is_new = !told.contains(&what);
            told.push(what);
            is_new
        });
        Preview {
            version: version(&self.original),
            differences: differences(&self.original, &self.document),
            configuration: !same_configuration(&self.original, &self.document),
            fenced: self.course.fencings.clone(),
            loses_quorum: self.course.quorum.is_lost(),
            warnings: [
                comparison.warnings(),
                hosts::warnings(&cibs, self.now, &self.course.checks, &self.course.steps),
            ]
            .concat(),
            unknown: comparison.unknowns(),
            degraded: down
                .iter()
                .filter(|it| is_degraded(it, &before, &after))
                .map(|it| it.id.clone())
                .collect(),
            leaving: [self.course.leaving(), comparison.refusing()].concat(),
            still_down: ids(&still_down).into_iter().collect(),
            endless: self.course.endless,
            services,
            down,
            steps: self.course.steps.clone(),
        }
    }

    /// What would happen if nothing were changed, and the CIB after that: the cluster may be in the middle of something.
    fn without_change(&self) -> (Course, Document) {
        let (mut course, mut document) = (self.course.restart(), self.original.clone());
        course.go_on(&mut document, self.now, &self.measured);
        (course, document)
    }

    fn services(&self, before: &Places, after: &Places, idle: &Course) -> Vec<Service> {
        let acted = self.course.steps.iter().filter_map(|step| step.resource.as_deref());
        let changed = before.names().chain(after.names()).filter(|id| before.at(id) != after.at(id));
        let all: BTreeSet<&str> = acted.chain(changed).collect();
        let service = |id: &str| {
            let (was, is) = (before.at(id), after.at(id));
            let steps: Vec<&Step> = self.course.of(id).collect();
            Service {
                resource: id.to_owned(),
                is_fence_device: before.is_fence_device(id) || after.is_fence_device(id),
                is_replica_helper: after.is_replica_helper(id),
                interruption: outage::longest(&was, &self.course.steps, id),
                live: steps.iter().any(|step| step.task == Task::MigrateFrom),
                anyway: !steps.is_empty() && idle.does_the_same(&steps, id),
                reason: self.course.reasons.get(id).cloned(),
                before: was,
                after: is,
            }
        };
        // one that was being started already is as good as there
        let is_felt = |it: &Service| {
            it.before != it.after || self.course.of(&it.resource).any(|step| step.task != Task::Start)
        };
        all.into_iter().map(service).filter(is_felt).collect()
    }
}

impl Preview {
    /// Whether nothing at all would be noticed, by whoever looks at the cluster or its configuration.
    pub fn is_empty(&self) -> bool {
        !self.configuration && self.is_quiet()
    }

    /// Whether no resource and no node would notice.
    pub fn is_quiet(&self) -> bool {
        self.services.is_empty() && self.fenced.is_empty() && self.leaving.is_empty()
    }

    /// Whether somebody who uses a service would notice.
    pub fn interrupts(&self) -> bool {
        let ends = |it: &Service| !it.before.is_empty() && it.after.is_empty();
        !self.fenced.is_empty()
            || self.loses_quorum
            || self.leaving.len() > 1
            || self
                .services
                .iter()
                .any(|it| !it.is_fence_device && !it.anyway && (it.interruption.is_some() || ends(it)))
    }
}

/// The version of a configuration, whatever its status is.
pub fn version(document: &Document) -> String {
    let number = |name| document.attribute(document.root(), name).unwrap_or("0");
    format!("{}.{}", number("admin_epoch"), number("epoch"))
}

fn ids(short: &[Shortcoming]) -> BTreeSet<String> {
    short.iter().map(|it| it.id.clone()).collect()
}

fn short(cib: &Cib, now: Clock) -> Vec<Shortcoming> {
    shortcomings(cib, now, &Facts::default())
}

fn is_degraded(it: &Shortcoming, before: &Places, after: &Places) -> bool {
    let id = cib::base_name(&it.id);
    let [was, is] = [before, after].map(|places| places.at(id).into_values().max());
    after.is_replica_helper(id) || id != it.id && is.is_some() && is >= was
}

fn typed(document: &Document) -> Cib {
    Cib::from_document(&newest(document)).0
}

/// The document as the scheduler takes it: of the newest schema, and with a status.
fn newest(document: &Document) -> Document {
    let mut document = document.clone();
    let root = document.root();
    if document.child(root, "status").is_none() {
        document.append_element(root, "status");
    }
    // one that cannot be upgraded shows nothing, which the command itself has told
    let _ = cib::upgrade::upgrade(&mut document);
    document
}

fn same_configuration(one: &Document, other: &Document) -> bool {
    let of = |document: &Document| document.child(document.root(), "configuration");
    match (of(one), of(other)) {
        (Some(old), Some(new)) => one.same(old, other, new),
        (old, new) => old.is_none() && new.is_none(),
    }
}
