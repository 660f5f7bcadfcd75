//! What the configuration says about one operation (rule 3.5): meta-attributes, requirements, parameters.

use crate::model::{Attributes, Model, Name, NodeId, Requires, ResourceId, Task};
use crate::state;
use cib::config::Operation;
use cib::iso8601::DateTime;
use cib::value;
use std::rc::Rc;

/// What all actions of one operation have in common.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub key: Name,
    pub meta: Rc<Attributes>,
    /// Index of the operation's configuration, if it has one.
    pub operation: Option<usize>,
    pub requires: Requires,
}

/// Meta-attributes of an operation, and whose they were first.
pub(crate) struct SharedMeta {
    resource: ResourceId,
    operation: Option<usize>,
    meta: Rc<Attributes>,
}

/// The settings of `RESOURCE_TASK_INTERVAL`; `interval` is in milliseconds.
pub(crate) fn of(
    model: &mut Model<'_>,
    resource: ResourceId,
    task: &Task,
    interval: u32,
    node: Option<NodeId>,
) -> Rc<Settings> {
    if let Some(parameter_timeout) = device_timeout(model, resource, task, interval, node) {
        let mut settings = evaluate(model, resource, task, interval);
        Rc::make_mut(&mut settings.meta).insert("timeout".into(), parameter_timeout);
        return Rc::new(settings);
    }
    let index = (resource, task.clone(), interval);
    if let Some(known) = model.book.settings.get(&index) {
        return known.clone();
    }
    let settings = Rc::new(evaluate(model, resource, task, interval));
    model.book.settings.insert(index, settings.clone());
    settings
}

/// Settings of a notification: the `op` is the one named `notify` (rule 3.5.1).
pub(crate) fn of_notification(model: &mut Model<'_>, resource: ResourceId, key: &str) -> Rc<Settings> {
    let of_notify = of(model, resource, &Task::Notify, 0, None);
    Rc::new(Settings { key: key.into(), ..(*of_notify).clone() })
}

fn evaluate(model: &mut Model<'_>, resource: ResourceId, task: &Task, interval: u32) -> Settings {
    let name = task.name();
    let operation = state::operation(model, resource, name, interval);
    let mut meta = configured_meta(model, resource, operation, task, interval);
    apply_on_fail(model, resource, task, interval, &mut meta);
    apply_start_delay(model, interval, &mut meta);
    Settings {
        key: format!("{}_{name}_{interval}", model.resources[resource].id).into(),
        meta,
        operation,
        requires: requires(model, resource, task),
    }
}

/// The meta-attributes with the timeout in milliseconds. Resources in a row that say the same of an operation share them.
fn configured_meta(
    model: &mut Model<'_>,
    resource: ResourceId,
    operation: Option<usize>,
    task: &Task,
    interval: u32,
) -> Rc<Attributes> {
    let is_probe = *task == Task::Monitor && interval == 0;
    let can_share = !is_probe && model.cib.configuration.op_defaults.iter().all(|block| block.rule.is_none());
    let index = (task.clone(), interval);
    if let Some(last) = model.book.last_meta.get(&index).filter(|_| can_share) {
        let configured =
            |resource, operation: Option<usize>| state::operations(model, resource).get(operation?);
        if say_the_same(configured(last.resource, last.operation), configured(resource, operation)) {
            return last.meta.clone();
        }
    }
    let mut meta = state::operation_meta(model, resource, operation, task.name(), interval);
    let timeout = value::operation_timeout(meta.get("timeout").map(|it| &**it));
    meta.insert("timeout".into(), timeout.to_string().into());
    let meta = Rc::new(meta);
    model.book.last_meta.insert(index, SharedMeta { resource, operation, meta: meta.clone() });
    meta
}

fn say_the_same(one: Option<&Operation>, other: Option<&Operation>) -> bool {
    fn said(operation: &Operation) -> impl Iterator<Item = (&str, &str)> {
        operation.attributes.iter().filter(|(name, _)| *name != "id")
    }
    match (one, other) {
        (Some(one), Some(other)) => one.meta.is_empty() && other.meta.is_empty() && said(one).eq(said(other)),
        (one, other) => one.is_none() && other.is_none(),
    }
}

/// Rule 3.5.3.
fn requires(model: &Model<'_>, resource: ResourceId, task: &Task) -> Requires {
    match task {
        Task::Start | Task::Promote => model.resources[resource].requires,
        _ => Requires::Nothing,
    }
}

/// Fence devices may say how long their start and probe take (rule 3.5.4).
fn device_timeout(
    model: &mut Model<'_>,
    resource: ResourceId,
    task: &Task,
    interval: u32,
    node: Option<NodeId>,
) -> Option<Name> {
    if !model.resources[resource].is_fence_device || interval > 0 {
        return None;
    }
    if !matches!(task, Task::Start | Task::Monitor) {
        return None;
    }
    let text = state::parameters(model, resource, node).get("pcmk_monitor_timeout").cloned()?;
    Some(value::operation_timeout(Some(&text)).to_string().into())
}

/// Rule 3.5.6.
fn apply_on_fail(
    model: &Model<'_>,
    resource: ResourceId,
    task: &Task,
    interval: u32,
    meta: &mut Rc<Attributes>,
) {
    let text = |name: &str| meta.get(name).map(|it| &**it);
    let corrected =
        state::corrected_on_fail(model, resource, task.name(), interval, text("on-fail"), text("role"));
    if corrected == text("on-fail") {
        return;
    }
    match corrected.map(Name::from) {
        Some(text) => Rc::make_mut(meta).insert("on-fail".into(), text),
        None => Rc::make_mut(meta).shift_remove("on-fail"),
    };
}

/// Rule 3.5.5: `start-delay`, or what `interval-origin` makes of it, in milliseconds.
fn apply_start_delay(model: &Model<'_>, interval: u32, meta: &mut Rc<Attributes>) {
    if let Some(text) = meta.get("start-delay") {
        let delay = value::start_delay(Some(text));
        Rc::make_mut(meta).insert("start-delay".into(), delay.to_string().into());
        return;
    }
    let Some(origin) = meta.get("interval-origin").filter(|_| interval > 0) else { return };
    let Ok(origin) = DateTime::parse(origin, &model.state.clock.surroundings) else { return };
    let interval = i64::from(interval) / 1000;
    if interval == 0 {
        return;
    }
    let since = (model.now - origin.timestamp()) % interval;
    let delay = if since <= 0 { -since } else { interval - since };
    Rc::make_mut(meta).insert("start-delay".into(), (delay * 1000).to_string().into());
}

/// The operation's own parameters on `node` (rule 3.5.10).
pub(crate) fn parameters(
    model: &mut Model<'_>,
    resource: ResourceId,
    operation: usize,
    node: Option<NodeId>,
) -> Rc<Attributes> {
    let configured = state::operations(model, resource).get(operation);
    if configured.is_none_or(|it| it.instance_attributes.is_empty()) {
        return model.book.no_parameters.clone();
    }
    Rc::new(state::operation_parameters(model, resource, operation, node))
}
