//! Live migrations in history: three entries on two nodes tell where the resource is (rule 1.14).

use super::entry::{Event, rc, status};
use super::index::Moves;
use super::{Replay, mark_failed, order};
use crate::model::book;
use crate::model::{Difference, Model, Name, NodeId, ResourceId, Task};
use crate::state::running;
use cib::status::{HistoryEntry, ResourceHistory};
use cib::value::Role;
use std::rc::Rc;

/// Source and target of a migration, by name and, where known, as nodes.
struct Ends {
    source: Name,
    target: Name,
    source_node: Option<NodeId>,
    target_node: Option<NodeId>,
}

impl Ends {
    /// Rule 1.14.1: both are required.
    fn of(model: &Model, entry: &HistoryEntry) -> Option<Ends> {
        let (source, target) = (entry.migrate_source()?, entry.migrate_target()?);
        Some(Ends {
            source: source.into(),
            target: target.into(),
            source_node: crate::state::find_node(model, source),
            target_node: crate::state::find_node(model, target),
        })
    }
}

/// Which end of a migration is asked about.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Source,
    Target,
}

impl<'a> Replay<'a> {
    /// What the history of the resource on the node of this name says of moves.
    fn moves(&self, model: &mut Model<'a>, node: &Name) -> Rc<Moves<'a>> {
        let it = &model.resources[self.resource];
        let id =
            if model.applies(Difference::CloneMigration) { it.printable_id().clone() } else { it.id.clone() };
        super::index::moves(model, node, &id)
    }

    /// The `migrate_from` entry on the target, whatever its result.
    fn from(&self, model: &mut Model<'a>, ends: &Ends) -> Option<&'a HistoryEntry> {
        self.moves(model, &ends.target).from(&ends.source)
    }

    /// The `migrate_to` entry on the source, whatever its result.
    fn to(&self, model: &mut Model<'a>, ends: &Ends) -> Option<&'a HistoryEntry> {
        self.moves(model, &ends.source).to(&ends.target)
    }

    /// Nothing is known about the resource on the node.
    fn is_unknown(&self, model: &mut Model<'a>, node: &Name) -> bool {
        !self.moves(model, node).is_known()
    }

    /// Whether the history of that end activates another instance of this anonymous clone. A node cannot have two.
    fn has_own_instance(&self, model: &mut Model<'a>, end: &Name) -> bool {
        model.applies(Difference::CloneMigration)
            && !model.resources[self.resource].unique
            && !self.moves(model, end).is_stopped()
    }

    /// Something moved, started or stopped the resource on the node after `reference`.
    fn has_changed(&self, model: &mut Model<'a>, node: &Name, reference: &HistoryEntry) -> bool {
        self.moves(model, node).has_changed(reference)
    }

    /// A promotion replaces the entry of the start that has recovered the resource on this node (rule 1.14.10).
    fn was_promoted_after(&self, model: &Model<'a>, reference: &HistoryEntry) -> bool {
        let name = model.resources[self.resource].printable_id();
        let own = super::history(model, self.node).iter().filter(|it| *it.id == **name);
        let is_later =
            |it: &HistoryEntry| it.operation() == Some("promote") && order::is_newer(it, reference);
        model.applies(Difference::MigrationSource) && own.flat_map(|it| it.entries.iter()).any(is_later)
    }

    /// A monitor found the resource not running on the node after `reference`.
    fn is_gone(&self, model: &mut Model<'a>, node: &Name, reference: &HistoryEntry) -> bool {
        self.moves(model, node).monitor.entry().is_some_and(|monitor| {
            has_result(monitor, rc::NOT_RUNNING) && order::is_newer(monitor, reference)
        })
    }

    /// Whether the state on that end is newer than the migration (rule 1.14.2).
    fn has_newer_state(
        &self,
        model: &mut Model<'a>,
        ends: &Ends,
        end: End,
        to: Option<&'a HistoryEntry>,
        from: Option<&'a HistoryEntry>,
    ) -> bool {
        let node = if end == End::Source { &ends.source } else { &ends.target };
        let reference = match (to, from) {
            (Some(to), Some(from)) if from.migrate_source() == Some(&**node) => Some(to),
            (_, Some(from)) => Some(from),
            (to, None) => to,
        };
        reference.is_some_and(|it| self.has_changed(model, node, it) || self.is_gone(model, node, it))
    }

    /// Rule 1.14.3: a `migrate_to` succeeded.
    pub(super) fn migrated_to(&self, model: &mut Model<'a>, event: &Event<'a>) {
        let Some(ends) = Ends::of(model, event.entry) else { return };
        let to = event.entry;
        let source_changed = self.has_changed(model, &ends.source, to);
        let from = self.from(model, &ends);
        if from.is_some() && source_changed {
            return;
        }
        let target_changed = self.has_newer_state(model, &ends, End::Target, Some(to), from);
        if source_changed && target_changed {
            return;
        }
        if from.is_some_and(|from| has_result(from, rc::OK)) {
            self.set_role(model, Role::Stopped);
            self.add_dangling(model, ends.source_node);
            super::outcome::fence_if_left_behind(model, self.resource, self.node);
            return;
        }
        self.set_role(model, Role::Started);
        if !target_changed {
            self.suspect_target(model, &ends);
        }
        let online = |model: &Model, node: Option<NodeId>| node.filter(|node| model.nodes[*node].online);
        let online_target = online(model, ends.target_node);
        let active_target =
            online_target.filter(|_| !target_changed && !self.has_own_instance(model, &ends.target));
        if from.is_some_and(|from| from.op_status != Some(status::PENDING)) {
            match active_target {
                Some(target) => running::mark_active(model, self.resource, target, true),
                None => self.abandon_migration(model),
            }
            return;
        }
        if online_target.is_some() && self.is_unknown(model, &ends.target) {
            return;
        }
        if let Some(target) = active_target {
            running::mark_active(model, self.resource, target, false);
            // a source that was started again has a copy of its own
            let is_restarted = source_changed
                && model.applies(Difference::MigrationSource)
                && self.moves(model, &ends.source).was_started_after(to);
            if let Some(source) = online(model, ends.source_node).filter(|_| !is_restarted) {
                model.resources[self.resource].partial_migration_source = Some(source);
                model.resources[self.resource].partial_migration_target = Some(target);
            }
        } else if !source_changed {
            self.abandon_migration(model);
            self.doubt_this_end(model, ends.target_node);
        }
    }

    /// The resource may be on another end that is out of sight: without quorum it is not started again (rule 1.14.10).
    fn doubt_this_end(&self, model: &mut Model, other: Option<NodeId>) {
        if model.applies(Difference::MigrationUnreachable)
            && other.is_some_and(|node| !model.nodes[node].online)
        {
            model.resources[self.resource].guessed_on.push(self.node);
        }
    }

    /// A remote or guest node can be offline and not be fenced: the resource counts as active on such a target
    /// (rule 1.14.10). One that was fenced or connected again has no history.
    fn suspect_target(&self, model: &mut Model<'a>, ends: &Ends) {
        let is_away = |node: &NodeId| model.nodes[*node].is_pacemaker_remote() && !model.nodes[*node].online;
        let Some(target) = ends.target_node.filter(is_away) else { return };
        if model.applies(Difference::MigrationUnreachable)
            && !self.is_unknown(model, &ends.target)
            && !self.has_own_instance(model, &ends.target)
        {
            super::outcome::fence_if_lost(model, self.resource, target);
            running::mark_active(model, self.resource, target, true);
        }
    }

    /// The resource must be recovered without migration.
    fn abandon_migration(&self, model: &mut Model) {
        mark_failed(model, self.resource, true);
        model.resources[self.resource].allow_migrate = false;
    }

    /// Remembers that something may be left of the resource on the source.
    fn add_dangling(&self, model: &mut Model, node: Option<NodeId>) {
        if let Some(node) = node {
            model.resources[self.resource].dangling_migration_sources.insert(0, node);
        }
    }

    /// Rule 1.14.4.
    pub(super) fn migrate_to_failed(&self, model: &mut Model<'a>, event: &Event<'a>) {
        let Some(ends) = Ends::of(model, event.entry) else { return };
        self.set_role(model, Role::Started);
        let to = event.entry;
        let from = self.from(model, &ends).filter(|from| has_result(from, rc::OK));
        let target_known = !self.is_unknown(model, &ends.target)
            && !self.has_own_instance(model, &ends.target)
            && !self.has_newer_state(model, &ends, End::Target, Some(to), from);
        if let Some(target) = ends.target_node.filter(|node| target_known && model.nodes[*node].online) {
            running::mark_active(model, self.resource, target, false);
        }
        if target_known {
            self.suspect_target(model, &ends);
        }
        if !self.has_changed(model, &ends.source, to) && !self.was_promoted_after(model, to) {
            if !target_known {
                self.add_dangling(model, ends.source_node);
            }
            self.doubt_this_end(model, ends.target_node);
        }
    }

    /// Rule 1.14.5.
    pub(super) fn migrate_from_failed(&self, model: &mut Model<'a>, event: &Event<'a>) {
        let Some(ends) = Ends::of(model, event.entry) else { return };
        if ends.target_node != Some(self.node) {
            return;
        }
        self.set_role(model, Role::Started);
        self.doubt_this_end(model, ends.source_node);
        let from = event.entry;
        let to = self.to(model, &ends).filter(|to| has_result(to, rc::OK));
        // the source has done something else since, whatever two clocks say of that (rule 1.14.10)
        let is_past = model.applies(Difference::MigrationSource) && to.is_none();
        let source_known = !is_past
            && !self.has_own_instance(model, &ends.source)
            && !self.is_unknown(model, &ends.source)
            && !self.has_newer_state(model, &ends, End::Source, to, Some(from));
        if source_known {
            if let Some(source) = ends.source_node.filter(|node| model.nodes[*node].online) {
                running::mark_active(model, self.resource, source, true);
            }
        }
    }

    /// Rule 1.14.8 step 2: the source is lost while it was sending, so the target may have received.
    pub(super) fn stop_on_target(&self, model: &mut Model, event: &Event) {
        let target = event.entry.migrate_target().and_then(|name| crate::state::find_node(model, name));
        if let Some(target) = target {
            book::request(model, self.resource, Task::Stop, 0, Some(target), false);
        }
    }
}

/// Whether a history tells of a migration with a remote or guest node of which it is not yet known whether it is online
/// (rule 1.14.10). What launches a guest cannot wait for that.
pub(super) fn has_unread_end(model: &Model, history: &ResourceHistory) -> bool {
    let is_unread =
        |node: NodeId| model.nodes[node].is_pacemaker_remote() && !model.state.processed.contains_key(&node);
    let mut ends = history.entries.iter().filter_map(|entry| Ends::of(model, entry));
    let launches = |resource: ResourceId| !model.resources[resource].launched.is_empty();
    ends.any(|ends| ends.source_node.into_iter().chain(ends.target_node).any(is_unread))
        && !crate::state::find_resource(model, &history.id).is_some_and(launches)
}

fn has_result(entry: &HistoryEntry, result: i64) -> bool {
    entry.op_status == Some(status::DONE) && entry.rc_code == Some(result)
}
