//! Turns the events of `tracing` into log lines.

use std::fmt::Debug;

use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::layer::{Context, Layer};
use view::plain::plain;

use super::line::{Line, Priority};

/// Passes each line to a function.
pub(super) struct Lines<F>(pub F);

impl<S: Subscriber, F: Fn(Line) + 'static> Layer<S> for Lines<F> {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let priority = match *event.metadata().level() {
            Level::ERROR => Priority::Error,
            Level::WARN => Priority::Warning,
            Level::INFO => Priority::Info,
            _ => Priority::Debug,
        };
        let mut line = Line::new(priority, "");
        event.record(&mut line);
        // it stays one line, whatever an attribute's value or an agent says
        line.text = plain(&line.text).into_owned();
        self.0(line);
    }
}

/// Fields follow the message as `name=value`, except those whose name begins with `log.`.
impl Visit for Line {
    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "log.priority" => self.priority = Priority::parse(value).unwrap_or(self.priority),
            "log.program" => self.program = Some(value.to_owned()),
            "log.kind" => self.fields.push(("SYSTOLE_KIND", value.to_owned())),
            "log.resource" => self.fields.push(("SYSTOLE_RESOURCE", value.to_owned())),
            "log.nodes" => self.fields.extend(value.lines().map(|node| ("SYSTOLE_NODE", node.to_owned()))),
            _ => self.record_debug(field, &value),
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        match field.name() {
            "message" => self.text.insert_str(0, &format!("{value:?}")),
            name => self.text.push_str(&format!(" {name}={value:?}")),
        }
    }
}
