//! The book of a plan: which actions there are, how they relate, which nodes are to be fenced. Every stage writes here what
//! it finds out, from the reading of the status on; what becomes of it is decided by later stages.
//!
//! Every action takes a number when it is created, also those that nobody will ever see; numbers order the graph. So stages
//! create actions in the order that chapter 3 says, and nothing depends on the iteration order of a map. [`request`] is the
//! only way to an action of a resource: it returns the one that exists or makes it.

mod actions;
pub(crate) mod digest;
mod fail_count;
mod fencing;
mod migration;
pub(crate) mod postponed;
mod relations;
mod runnable;
mod settings;
mod unfencing;

use std::rc::Rc;

pub use digest::{all_configured as configured_digests, expected as expected_digests};

use super::{ActionId, Attributes, Index, Name, NodeId, Properties, ResourceId, Task};

pub use actions::{
    Actions, find, find_all, of_task, pseudo, pseudo_of_resource, request, request_because, require,
};
pub(crate) use actions::{note_task, ownerless, request_cancel, request_new, request_notification};
pub use fail_count::{
    clear_fail_count, clear_shutdown_lock, fail_count_is_being_cleared, order_after_fencing,
};
pub use fencing::{fence, fence_node};
pub use postponed::parameters_changed_since_failure;
pub use relations::{order, relate};
pub(crate) use relations::{relate_because, side_resource};
pub(crate) use runnable::NOT_RUNNING;
pub use runnable::adapt_to_no_node;

/// What actions and relations are found by.
#[derive(Default)]
pub struct Book<'a> {
    /// The probes that the interlock has asked for, each with the `timeout` of its resource's stop.
    pub(crate) requested_probes: Vec<(ActionId, Option<Name>)>,
    /// The actions that are unrunnable because the interlock has refused them.
    pub(crate) refused: Vec<ActionId>,
    /// Settings by operation; they do not depend on the node but for fence devices.
    settings: Index<(ResourceId, Task, u32), Rc<settings::Settings>>,
    /// The meta-attributes that were evaluated last, by task and interval.
    last_meta: Index<(Task, u32), settings::SharedMeta>,
    /// Actions of resources, oldest first.
    by_purpose: Index<actions::Purpose, actions::Actions>,
    /// Actions without a resource, by lower-case key.
    by_key: Index<Name, ActionId>,
    /// Shared by all actions whose operation has no parameters of its own.
    no_parameters: Rc<Attributes>,
    /// Comparisons of recorded operations with the configuration (rule 3.15.5).
    digests: Index<(NodeId, ResourceId, Task, u32), Rc<digest::Digests>>,
    pub(crate) postponed: Vec<postponed::Postponed<'a>>,
    /// All properties of the entries between two actions, so that a duplicate is found without a search
    /// through thousands of followers (rule 3.20.3).
    between: Index<(ActionId, ActionId), Properties>,
    /// What this plan does otherwise than an earlier one that was not sound.
    pub(crate) amendments: crate::mend::Amendments,
}

/// The `timeout` that a stop of the resource would have.
pub(crate) fn stop_timeout(model: &mut super::Model<'_>, resource: ResourceId) -> Option<Name> {
    settings::of(model, resource, &Task::Stop, 0, None).meta.get("timeout").cloned()
}

impl Book<'_> {
    /// Makes room for the start, stop and monitor of so many resources: growing a large index costs as much as filling it.
    pub(crate) fn reserve(&mut self, resources: usize) {
        self.settings.reserve(3 * resources);
        self.by_purpose.reserve(3 * resources);
        self.digests.reserve(2 * resources);
    }
}
