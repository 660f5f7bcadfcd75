//! What all members keep alike.
//!
//! [`Store`] owns the replica of the CIB with the operation history, the transient attributes, the history of changes, the
//! state of the CIB's file, and whether anything has happened since the cluster was idle. It takes edits and results, and
//! says what has changed.

pub mod attributes;
pub mod changes;
mod cib_file;
mod clients;
mod divergence;
mod edits;
mod forgetting;
pub mod history;
mod idle;
pub mod limits;
mod node_attributes;
mod nodes;
mod operations;
mod remotes;
pub mod replica;
mod round;
mod saved_nodes;
pub mod states;

use std::cell::OnceCell;

use scheduler::limits::Limits;
use serde::{Deserialize, Serialize};

use crate::attributes::Attributes;
use crate::history::History;
use crate::members::Membership;
use crate::planner::contain_panic;
use crate::replica::{Replica, Version};
use crate::{Changes, CibWriteError, Edit, Now, Output, Severity};
use cib_file::CibFile;
pub(crate) use edits::{delete, modify, modify_scope, modify_status, set_property};
pub(crate) use forgetting::Histories;
use idle::Idle;
use node_attributes::NodeAttributes;
pub(crate) use operations::Taken;
pub(crate) use round::without_quorum;
pub(crate) use saved_nodes::SavedNode;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Store {
    replica: Replica,
    attributes: NodeAttributes,
    changes: Changes,
    /// They have changed in this step.
    has_unsaved_changes: bool,
    cib_file: CibFile,
    /// Read from the configuration when they are first needed.
    #[serde(skip)]
    limits: OnceCell<Limits>,
    idle: Idle,
    /// What there is to say about the start.
    notices: Vec<String>,
    /// Why the stored CIB must be left alone, if so.
    unusable: Option<String>,
}

/// The result of a write that may have changed the configuration.
#[must_use = "the later parts have to be given a new configuration at once"]
pub struct Written {
    pub has_new_configuration: bool,
}

impl Store {
    /// From what was on disk. `notices`: what the driver has to say about that.
    pub fn new(cib: Option<&str>, changes: Changes, mut notices: Vec<String>) -> Store {
        let (replica, mut problems) = Replica::load(cib);
        notices.append(&mut problems);
        Store {
            replica,
            attributes: NodeAttributes::default(),
            changes,
            has_unsaved_changes: false,
            cib_file: CibFile::default(),
            limits: OnceCell::new(),
            idle: Idle::default(),
            notices,
            unusable: cib.and_then(Replica::unknown_schema),
        }
    }

    pub fn take_notices(&mut self) -> Vec<String> {
        std::mem::take(&mut self.notices)
    }

    pub fn take_unusable(&mut self) -> Option<String> {
        self.unusable.take()
    }

    pub fn replica(&self) -> &Replica {
        &self.replica
    }

    pub fn history(&self) -> &History {
        self.replica.history()
    }

    pub fn attributes(&self) -> &Attributes {
        self.attributes.table()
    }

    pub fn changes(&self) -> &Changes {
        &self.changes
    }

    pub fn has_resources(&self) -> bool {
        !self.replica.configured().configuration.resources.is_empty()
    }

    /// What the configuration allows, as the scheduler reads it.
    pub fn limits(&self, now: Now) -> &Limits {
        self.limits.get_or_init(|| read_limits(self.replica.configured(), now))
    }

    /// Has the limits read again if a rule with a date has changed them.
    pub fn expire_limits(&mut self, now: Now) {
        if self.limits.get().and_then(|it| it.valid_until).is_some_and(|until| until <= now.epoch()) {
            self.limits.take();
        }
    }

    /// Whether the last plan was carried out and nothing has happened since.
    pub fn is_idle(&self) -> bool {
        self.idle.is_idle()
    }

    pub fn clear_idle(&mut self) {
        self.idle.clear();
    }

    pub fn idle_mut(&mut self) -> &mut Idle {
        &mut self.idle
    }

    /// Applies changes of the status that follow from commands. They cannot be refused but by a bug.
    pub fn write_status(&mut self, changes: &[Edit], membership: &Membership) {
        let written = self.write_own(changes, 0, membership);
        debug_assert!(!written.has_new_configuration, "not a change of the status: {changes:?}");
    }

    /// The same for changes that concern the configuration as well. `at`: epoch seconds, from the command.
    pub fn write_own(&mut self, changes: &[Edit], at: i64, membership: &Membership) -> Written {
        let before = self.replica.version();
        if !changes.is_empty() {
            let outcome = self.replica.apply(changes, membership.dc_name().unwrap_or_default(), at);
            debug_assert!(outcome.is_ok(), "own change refused: {outcome:?}: {changes:?}");
        }
        self.after_change(before, membership)
    }

    /// Consequences of any change of the replica. `before`: the version before it.
    fn after_change(&mut self, before: Version, membership: &Membership) -> Written {
        let after = self.replica.version();
        if after != before {
            self.idle.clear();
        }
        let has_new_configuration = (before.admin_epoch, before.epoch) != (after.admin_epoch, after.epoch);
        if has_new_configuration {
            self.cib_file.outdate();
            self.limits.take();
            self.note_change_without_quorum(before, membership);
        }
        Written { has_new_configuration }
    }

    /// Asks for the configuration to be made durable if it has changed and no write is under way.
    pub fn begin_file_write(&mut self, now: Now) -> Option<Output> {
        let serial = self.cib_file.begin_write(now.monotonic)?;
        let (text, digest) = self.replica.file_text();
        Some(Output::WriteCib { serial, text, digest })
    }

    /// Returns what there is to report.
    pub fn end_file_write(
        &mut self,
        serial: u64,
        error: Option<CibWriteError>,
        now: Now,
    ) -> Option<(Severity, String)> {
        self.cib_file.written(serial, error, now.monotonic)
    }

    /// Why the file is older than what the cluster has.
    pub fn file_problem(&self) -> Option<&str> {
        self.cib_file.problem()
    }

    /// Asks for the history of changes to be stored, if it has changed.
    pub fn take_unsaved_changes(&mut self) -> Option<Output> {
        std::mem::take(&mut self.has_unsaved_changes).then(|| Output::KeepChanges(self.changes.clone()))
    }

    /// `writes_attributes`: this node is the DC, which has dampened attributes written.
    pub fn next_deadline(&self, writes_attributes: bool) -> Option<u64> {
        let attributes = self.attributes.next_deadline().filter(|_| writes_attributes);
        self.cib_file.next_deadline().into_iter().chain(attributes).min()
    }

    pub fn check(&self, membership: &Membership) {
        self.cib_file.check();
        self.attributes.check();
        self.idle.check();
        self.history().check();
        let are_members =
            self.history().operations().all(|(_, it)| membership.members().contains(it.executor));
        assert!(!membership.is_joined() || are_members, "operations under way are carried out by members");
    }
}

/// If the scheduler crashes on this configuration, it makes no plan either. The gate still has to know the nodes.
fn read_limits(cib: &cib::Cib, now: Now) -> Limits {
    let read = |cib: &cib::Cib| contain_panic(|| Limits::read(cib, now.local().into()));
    let without_resources = |_| {
        let mut cib = cib.clone();
        let configuration = std::sync::Arc::make_mut(&mut cib.configuration);
        (configuration.resources, configuration.constraints) = Default::default();
        read(&cib)
    };
    read(cib).or_else(without_resources).unwrap_or_default()
}
