//! The console's copy of a node's journal: the stored events once, then only what is new.

use std::sync::Arc;

use api::{Event, EventQuery, Severity};
use client::Client;
use commands::Problem;
use view::events::Data;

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
        if self.run != run || new.iter().any(|it| Data::of(it) == Data::EventsReceived) {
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
            events.retain(|event| !Data::of(event).is_routine());
            events.drain(..events.len().saturating_sub(MAX_EVENTS * 3 / 4));
        }
    }
}

fn after(client: Client, sequence: u64) -> Result<Vec<Event>, Problem> {
    let events = client.events(&EventQuery { after: Some(sequence), no_follow: true })?;
    Ok(events.collect::<Result<_, _>>()?)
}
