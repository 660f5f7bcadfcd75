//! Logs the events of the node with the fields by which the journal can be searched.

use cluster::EventKind;
use tracing::Level;

use super::Priority;

/// What a line is about.
#[derive(Clone, Default)]
pub(super) struct Labels<'a> {
    pub resource: Option<&'a str>,
    pub nodes: Vec<&'a str>,
}

impl<'a> Labels<'a> {
    pub fn node(name: &'a str) -> Labels<'a> {
        Labels { resource: None, nodes: vec![name] }
    }

    pub fn of(event: &'a EventKind) -> Labels<'a> {
        match event {
            EventKind::View { came, lost, .. } => {
                Labels { resource: None, nodes: came.iter().chain(lost).map(String::as_str).collect() }
            }
            EventKind::AttributeChanged { node, .. } | EventKind::ShutdownRequested { node, .. } => {
                Labels::node(node)
            }
            EventKind::ActionStarted { resource, node, .. } => {
                Labels { resource: resource.as_deref(), nodes: Vec::from_iter(node.as_deref()) }
            }
            EventKind::OperationDone { resource, node, .. } => {
                Labels { resource: Some(resource), ..Labels::node(node) }
            }
            EventKind::FenceStarted(record) | EventKind::FenceDone(record) => Labels::node(&record.target),
            EventKind::Interlock(report) => {
                Labels { resource: Some(&report.resource), ..Labels::node(&report.node) }
            }
            EventKind::Notice { subject, .. } => Labels {
                resource: subject.resource.as_deref(),
                nodes: subject.nodes.iter().map(String::as_str).collect(),
            },
            _ => Labels::default(),
        }
    }
}

/// `text` is called only if the line is wanted.
pub(crate) fn log_event(
    priority: Priority,
    kind: &str,
    event: Option<&EventKind>,
    text: impl Fn() -> String,
) {
    let labels = event.map(Labels::of).unwrap_or_default();
    emit(priority, None, kind, &labels, &|| format!("{} kind={kind:?}", text()));
}

pub(super) fn emit(
    priority: Priority,
    program: Option<&str>,
    kind: &str,
    labels: &Labels<'_>,
    text: &dyn Fn() -> String,
) {
    // a level has to be a constant, and the target is what users write in SYSTOLE_LOG
    macro_rules! at {
        ($level:expr) => {
            tracing::event!(
                target: "daemon::journal",
                $level,
                {
                    log.priority = priority.name(),
                    log.program = program,
                    log.kind = kind,
                    log.resource = labels.resource,
                    log.nodes = labels.nodes.join("\n")
                },
                "{}",
                text()
            )
        };
    }
    match priority {
        Priority::Critical | Priority::Error => at!(Level::ERROR),
        Priority::Warning => at!(Level::WARN),
        Priority::Notice | Priority::Info => at!(Level::INFO),
        Priority::Debug => at!(Level::DEBUG),
    }
}
