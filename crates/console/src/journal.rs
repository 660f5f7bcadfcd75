//! The console's copy of a node's journal: the stored events once, then only what is new.

use std::sync::Arc;

use api::{Event, EventQuery, Severity};
use client::Client;
use commands::Problem;

/// Oldest first.
pub type Events = Arc<Vec<Arc<Event>>>;

/// Events that are kept. Routine ones are dropped first.
const MAX_EVENTS: usize = 20_000;

#[derive(Default)]
pub struct Journal {
    /// Node and process whose sequence numbers these are.
    run: (String, u32),
    last: u64,
    events: Events,
}

impl Journal {
    /// Fetches what has happened since the last call.
    pub fn update(
        &mut self,
        connect: impl Fn() -> Result<Client, Problem>,
        live: &api::Status,
    ) -> Result<Events, Problem> {
        let run = (live.node.clone(), live.pid);
        let has_news = self.run == run && self.last < live.last_event;
        let mut new = if has_news { after(connect()?, self.last)? } else { Vec::new() };
        let mut last = new.last().map_or(self.last, |event| event.sequence);
        if self.run != run || new.iter().any(|it| it.is("events_received")) {
            (new, last) = connect()?.past_events()?;
            *self = Journal { run, ..Journal::default() };
        }
        self.last = last.max(live.last_event);
        if !new.is_empty() {
            self.extend(new);
        }
        Ok(self.events.clone())
    }

    fn extend(&mut self, new: Vec<Event>) {
        let events = Arc::make_mut(&mut self.events);
        let wanted = new.into_iter().filter(|it| it.severity > Severity::Debug || it.kind == "plan-input");
        events.extend(wanted.map(Arc::new));
        if events.len() > MAX_EVENTS {
            events.retain(|event| !event.is_routine());
            events.drain(..events.len().saturating_sub(MAX_EVENTS * 3 / 4));
        }
    }
}

fn after(client: Client, sequence: u64) -> Result<Vec<Event>, Problem> {
    let events = client.events(&EventQuery { after: Some(sequence), no_follow: true })?;
    Ok(events.collect::<Result<_, _>>()?)
}

/// Access to the data of an event; the names are those of `cluster::EventKind`.
pub trait Fields {
    /// Empty if the event has no such field.
    fn field(&self, name: &str) -> &str;

    fn number(&self, name: &str) -> u64 {
        self.field(name).parse().unwrap_or(0)
    }

    fn what(&self) -> &str {
        self.field("what")
    }

    /// Without the number of an instance.
    fn resource(&self) -> &str {
        cib::base_name(self.field("resource"))
    }

    fn has_failed(&self) -> bool {
        self.field("failed") == "true" || self.field("state") == "failed"
    }

    /// A monitor that went well, or a node attribute.
    fn is_routine(&self) -> bool {
        let is_monitor = [self.field("operation"), self.field("action")].contains(&"monitor");
        is_monitor && !self.has_failed() || self.what() == "attribute_changed"
    }
}

impl Fields for Event {
    fn field(&self, name: &str) -> &str {
        self.fields.get(name).map_or("", String::as_str)
    }
}

/// Events from lines such as `1500 operation_done resource=web node=node1`.
#[cfg(test)]
pub fn from_text(text: &str) -> Vec<Arc<Event>> {
    let event = |line: &str| {
        let words: Vec<&str> = line.split_whitespace().collect();
        let pairs = words[2..].iter().filter_map(|word| word.split_once('=')).chain([("what", words[1])]);
        Arc::new(Event {
            sequence: 0,
            time_ms: words[0].parse().unwrap(),
            node: "node1".to_owned(),
            severity: Severity::Info,
            kind: words[1].to_owned(),
            message: words[1].to_owned(),
            fields: pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        })
    };
    text.lines().map(event).collect()
}
