//! A run as text: what hosts and people did, between the events of the nodes.

use super::World;

impl World {
    /// Adds a line to the timeline.
    pub fn note(&mut self, who: &str, what: &str) {
        self.notes.push((self.time, who.to_owned(), what.to_owned(), self.events.len()));
    }

    /// The whole timeline as text.
    #[must_use]
    pub fn timeline_text(&self) -> String {
        let mut notes = self.notes.iter().peekable();
        let mut lines = Vec::with_capacity(self.events.len());
        for (index, (time, id, event)) in self.events.iter().enumerate() {
            while let Some((time, who, what, _)) = notes.next_if(|(.., events)| *events <= index) {
                lines.push(line(*time, who, what));
            }
            let why = event.why.as_ref().map(|why| format!(" because {why}")).unwrap_or_default();
            lines.push(line(*time, &format!("node{id}"), &format!("{:?}{why}", event.kind)));
        }
        lines.extend(notes.map(|(time, who, what, _)| line(*time, who, what)));
        lines.join("\n")
    }
}

/// A line of the timeline.
fn line(time: u64, who: &str, what: &str) -> String {
    format!("{:>9.3} {who:<6} {what}", time as f64 / 1000.0)
}
