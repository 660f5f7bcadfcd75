//! Converts the history to and from the CIB's status section, as XML attributes and as the scheduler's types.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use cib::live::{Attributes, HistoryChange, HistoryElement};
use cib::status::{self, HistoryText};
use scheduler::state::WATCHED;

use super::{Digests, Entry, History, InFlight, ResourceHistory};
use crate::membership::AnyNode;
use crate::operation::{AgentName, ExecutionStatus, ExitCode};
use crate::text::printable;

impl Entry {
    fn magic(&self) -> String {
        format!("{}:{};{}", self.status.number(), self.exit_code, self.transition_key)
    }

    fn attributes<'a>(&'a self, slot: Cow<'a, str>) -> Attributes<'a> {
        let number = |number: i64| Cow::Owned(number.to_string());
        let unsigned = |number: u64| Cow::Owned(number.to_string());
        let mut all = Vec::with_capacity(21);
        all.extend([
            ("id", printable(slot)),
            ("operation_key", printable(self.key.as_str())),
            ("operation", printable(self.operation.as_str())),
            ("crm-debug-origin", Cow::Borrowed("executor")),
            ("crm_feature_set", printable(&self.feature_set)),
            ("transition-key", printable(&self.transition_key)),
            ("transition-magic", printable(self.magic())),
            ("exit-reason", printable(&self.exit_reason)),
            ("on_node", printable(&self.on_node)),
            ("call-id", number(self.call_id)),
            ("rc-code", number(self.exit_code.0.into())),
            ("op-status", number(self.status.number().into())),
            ("interval", unsigned(self.interval)),
            ("last-rc-change", number(self.last_change)),
            ("exec-time", unsigned(self.executed)),
            ("queue-time", unsigned(self.queued)),
            ("op-digest", printable(&self.digests.all)),
        ]);
        if let Some((names, digest)) = &self.digests.restart {
            all.extend([("op-force-restart", printable(names)), ("op-restart-digest", printable(digest))]);
        }
        if let Some((names, digest)) = &self.digests.secure {
            all.extend([("op-secure-params", printable(names)), ("op-secure-digest", printable(digest))]);
        }
        if let Some((source, target)) = &self.migration {
            all.extend([
                ("migrate_source", printable(source.as_str())),
                ("migrate_target", printable(target.as_str())),
            ]);
        }
        all
    }

    /// The entry that the CIB shows: the reverse of [`Entry::typed`].
    fn read(shown: &status::HistoryEntry) -> Option<Entry> {
        let text = |which| shown.text(which).unwrap_or_default().to_owned();
        let pair = |first, second| Some((shown.text(first)?.to_owned(), shown.text(second)?.to_owned()));
        let time = |value: Option<i64>| value.and_then(|value| u64::try_from(value).ok()).unwrap_or(0);
        Some(Entry {
            key: shown.operation_key()?.into(),
            operation: shown.operation()?.into(),
            feature_set: text(HistoryText::FeatureSet),
            transition_key: text(HistoryText::TransitionKey),
            exit_reason: text(HistoryText::ExitReason),
            on_node: text(HistoryText::OnNode),
            call_id: shown.call_id?,
            exit_code: ExitCode(i32::try_from(shown.rc_code?).ok()?),
            status: ExecutionStatus::from_number(shown.op_status?)?,
            expected: ExitCode(shown.expected_rc()),
            interval: u64::from(shown.interval),
            last_change: shown.last_rc_change.unwrap_or(0),
            executed: time(shown.exec_time),
            queued: time(shown.queue_time),
            digests: Digests {
                all: text(HistoryText::OpDigest),
                restart: pair(HistoryText::OpForceRestart, HistoryText::OpRestartDigest),
                secure: pair(HistoryText::OpSecureParams, HistoryText::OpSecureDigest),
            },
            migration: pair(HistoryText::MigrateSource, HistoryText::MigrateTarget)
                .map(|(source, target)| (source.into(), target.into())),
        })
    }

    /// As the scheduler reads it.
    #[must_use]
    pub fn typed(&self, slot: &str) -> status::HistoryEntry {
        let magic = self.magic();
        let mut texts = vec![
            (HistoryText::Id, slot),
            (HistoryText::OperationKey, self.key.as_str()),
            (HistoryText::Operation, self.operation.as_str()),
            (HistoryText::DebugOrigin, "executor"),
            (HistoryText::FeatureSet, &*self.feature_set),
            (HistoryText::TransitionKey, &*self.transition_key),
            (HistoryText::TransitionMagic, &*magic),
            (HistoryText::ExitReason, &*self.exit_reason),
            (HistoryText::OnNode, &*self.on_node),
            (HistoryText::OpDigest, &*self.digests.all),
        ];
        if let Some((names, digest)) = &self.digests.restart {
            texts
                .extend([(HistoryText::OpForceRestart, &**names), (HistoryText::OpRestartDigest, &**digest)]);
        }
        if let Some((names, digest)) = &self.digests.secure {
            texts.extend([(HistoryText::OpSecureParams, &**names), (HistoryText::OpSecureDigest, &**digest)]);
        }
        if let Some((source, target)) = &self.migration {
            texts.extend([(HistoryText::MigrateSource, &**source), (HistoryText::MigrateTarget, &**target)]);
        }
        let mut entry = status::HistoryEntry::new(texts);
        entry.call_id = Some(self.call_id);
        entry.rc_code = Some(i64::from(self.exit_code.0));
        entry.op_status = Some(i64::from(self.status.number()));
        entry.interval = u32::try_from(self.interval).unwrap_or(u32::MAX);
        entry.last_rc_change = Some(self.last_change);
        entry.exec_time = Some(i64::try_from(self.executed).unwrap_or(i64::MAX));
        entry.queue_time = Some(i64::try_from(self.queued).unwrap_or(i64::MAX));
        entry
    }
}

impl AgentName {
    /// The agent of a resource whose history the CIB shows.
    #[must_use]
    pub fn read(shown: &status::ResourceHistory) -> Option<AgentName> {
        Some(AgentName {
            class: shown.class.as_ref()?.to_string(),
            provider: shown.provider.as_ref().map(ToString::to_string),
            agent_type: shown.agent_type.as_ref()?.to_string(),
        })
    }
}

impl ResourceHistory {
    /// The history of a resource that the CIB shows, if it says anything. Pending operations count as interrupted.
    #[must_use]
    pub fn read(shown: &status::ResourceHistory) -> Option<ResourceHistory> {
        let entries = shown
            .entries
            .iter()
            .filter_map(|entry| Some((entry.id()?.to_owned(), Arc::new(Entry::read(entry)?))));
        let (pending, entries): (BTreeMap<_, _>, _) =
            entries.partition(|(_, entry)| entry.status == ExecutionStatus::Pending);
        let mut history = ResourceHistory {
            agent: AgentName::read(shown)?,
            container: shown.container.as_ref().map(ToString::to_string),
            shutdown_lock: shown.shutdown_lock,
            entries,
            watched: None,
            is_restored: false,
        };
        pending.values().for_each(|entry| history.record_interrupted(&shown.id, entry));
        (pending.is_empty() || !history.entries.is_empty()).then_some(history)
    }

    /// As a document shows it, confirmed entries only.
    pub(crate) fn element<'a>(&'a self, resource: &'a str) -> HistoryElement<'a> {
        let attributes = resource_attributes(resource, &self.agent, Some(self));
        HistoryElement { attributes, entries: entries(resource, Some(self), &[]) }
    }

    /// As the scheduler reads it, confirmed entries only.
    #[must_use]
    pub fn typed(&self, resource: &str) -> status::ResourceHistory {
        status::ResourceHistory {
            id: resource.into(),
            class: Some(self.agent.class.as_str().into()),
            provider: self.agent.provider.as_deref().map(Into::into),
            agent_type: Some(self.agent.agent_type.as_str().into()),
            container: self.container.as_deref().map(Into::into),
            shutdown_lock: self.shutdown_lock.filter(|lock| *lock != 0),
            other_attributes: self.watched.iter().map(|it| (WATCHED.into(), it.as_str().into())).collect(),
            entries: self.entries.iter().map(|(slot, entry)| entry.typed(slot)).collect(),
            line: 0,
        }
    }
}

impl History {
    /// Whether the CIB has anything to show of a resource on a node.
    #[must_use]
    pub fn shows(&self, node: &AnyNode, resource: &str) -> bool {
        self.resource(node, resource).is_some()
            || self.pending(node, resource).any(|(_, operation)| operation.recorded)
    }

    /// What the CIB has to show of a resource on a node: what is confirmed, with what is pending on top of it.
    #[must_use]
    pub fn change<'a>(&'a self, node: &AnyNode, resource: &'a str) -> HistoryChange<'a> {
        let (confirmed, pending) = (self.resource(node, resource), self.recorded_pending(node, resource));
        let agent = confirmed.map(|history| &history.agent).or(pending.first().map(|one| &one.agent));
        let element = agent.map(|agent| HistoryElement {
            attributes: resource_attributes(resource, agent, confirmed),
            entries: entries(resource, confirmed, &pending),
        });
        HistoryChange { node: Cow::Owned(node.to_string()), resource: printable(resource), element }
    }

    fn recorded_pending(&self, node: &AnyNode, resource: &str) -> Vec<&InFlight> {
        self.pending(node, resource).map(|(_, operation)| operation).filter(|one| one.recorded).collect()
    }
}

/// The attributes of an `lrm_resource` (rule 4.29.1).
fn resource_attributes<'a>(
    resource: &'a str,
    agent: &'a AgentName,
    confirmed: Option<&'a ResourceHistory>,
) -> Attributes<'a> {
    let mut all = vec![("id", printable(resource)), ("class", printable(&agent.class))];
    all.extend(agent.provider.as_deref().map(|provider| ("provider", printable(provider))));
    all.push(("type", printable(&agent.agent_type)));
    let container = confirmed.and_then(|history| history.container.as_deref());
    all.extend(container.map(|container| ("container", printable(container))));
    let lock = confirmed.and_then(|history| history.shutdown_lock);
    all.extend(lock.map(|lock| ("shutdown-lock", Cow::Owned(lock.to_string()))));
    all.extend(confirmed.and_then(|history| Some((WATCHED, printable(history.watched.as_deref()?)))));
    all
}

/// The attributes of each `lrm_rsc_op`, by slot.
fn entries<'a>(
    resource: &str,
    confirmed: Option<&'a ResourceHistory>,
    pending: &[&'a InFlight],
) -> Vec<Attributes<'a>> {
    let confirmed = confirmed.into_iter().flat_map(|history| &history.entries);
    let mut slots: BTreeMap<Cow<'a, str>, &'a Entry> =
        confirmed.map(|(slot, entry)| (Cow::Borrowed(slot.as_str()), &**entry)).collect();
    for operation in pending {
        let of = operation.entry.slots(resource).into_iter();
        slots.extend(of.map(|slot| (Cow::Owned(slot), &operation.entry)));
    }
    slots.into_iter().map(|(slot, entry)| entry.attributes(slot)).collect()
}
