//! Reading the fields of an event. Their names are in `docs/reference/events.md`.

use api::Event;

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

    fn has_timed_out(&self) -> bool {
        self.field("status").to_ascii_lowercase().starts_with("timed")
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

/// An event with these fields.
pub fn event(time_ms: u64, what: &str, message: &str, fields: &[(&str, &str)]) -> Event {
    let pairs = fields.iter().copied().chain([("what", what)]).filter(|(_, value)| !value.is_empty());
    Event {
        sequence: 0,
        time_ms,
        node: String::new(),
        severity: api::Severity::Info,
        kind: what.to_owned(),
        message: message.to_owned(),
        fields: pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
    }
}

/// For tests: events from lines such as `1500 operation_done resource=web node=node1`.
pub fn from_text(text: &str) -> Vec<Event> {
    let of_line = |line: &str| {
        let mut words = line.split_whitespace();
        let (time, what) = words.next().zip(words.next())?;
        let fields = Vec::from_iter(words.filter_map(|word| word.split_once('=')));
        Some(Event { node: "node1".to_owned(), ..event(time.parse().ok()?, what, what, &fields) })
    };
    text.lines().filter_map(of_line).collect()
}
