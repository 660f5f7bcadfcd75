//! One life of a node. A fencing counts only for the incarnation at which it was aimed.

use std::fmt;

use serde::{Deserialize, Serialize};

const UUID_LENGTH: usize = 36;

/// Written as `ORIGIN[-CONNECTION][+TIME.CALL]`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "String")]
pub struct Incarnation {
    /// The UUID of a daemon, or the name of a join round whose members disagreed about the node.
    origin: String,
    /// For a remote node: the number of that daemon's connection to it.
    connection: Option<u64>,
    /// Epoch seconds and call id of a later operation that showed the node to be alive.
    renewal: Option<(i64, i64)>,
}

impl Incarnation {
    /// The incarnation of a remote node that begins with this daemon's connection of that number.
    #[must_use]
    pub fn connection(&self, number: u64) -> Incarnation {
        Incarnation { origin: self.origin.clone(), connection: Some(number), renewal: None }
    }

    #[must_use]
    pub fn is_connection_of(&self, daemon: &Incarnation) -> bool {
        self.connection.is_some() && self.origin == daemon.origin
    }

    /// A later incarnation of the same node, known only through this operation.
    #[must_use]
    pub fn renewed(self, time: i64, call: i64) -> Incarnation {
        Incarnation { renewal: Some((time, call)), ..self }
    }

    /// `None` for a bare origin, and for any text that would not be written back unchanged.
    fn with_suffixes(text: &str) -> Option<Incarnation> {
        let (base, renewal) = match text.split_once('+') {
            Some((base, renewal)) => {
                let (time, call) = renewal.split_once('.')?;
                (base, Some((time.parse().ok()?, call.parse().ok()?)))
            }
            None => (text, None),
        };
        let (origin, connection) = match base.rsplit_once('-') {
            Some((uuid, number)) if uuid.len() == UUID_LENGTH => (uuid, Some(number.parse().ok()?)),
            _ => renewal.map(|_| (base, None))?,
        };
        let parsed = Incarnation { origin: origin.to_owned(), connection, renewal };
        (parsed.to_string() == text).then_some(parsed)
    }
}

impl From<String> for Incarnation {
    fn from(text: String) -> Incarnation {
        Incarnation::with_suffixes(&text).unwrap_or(Incarnation { origin: text, ..Incarnation::default() })
    }
}

impl From<&str> for Incarnation {
    fn from(text: &str) -> Incarnation {
        text.to_owned().into()
    }
}

impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.origin)?;
        if let Some(number) = self.connection {
            write!(f, "-{number}")?;
        }
        self.renewal.map_or(Ok(()), |(time, call)| write!(f, "+{time}.{call}"))
    }
}

impl Serialize for Incarnation {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UUID: &str = "00000000-0000-4000-8000-123456789012";

    #[test]
    fn every_form_is_read_as_it_was_made() {
        let daemon = Incarnation::from(UUID);
        assert!(!daemon.is_connection_of(&daemon), "the last group of a UUID may be a number");
        for base in [daemon.connection(3), daemon.clone(), "17.2".into(), Incarnation::default()] {
            for made in [base.clone(), base.renewed(5, 6).renewed(1700, -1)] {
                assert_eq!(Incarnation::from(made.to_string()), made);
            }
        }
        assert!(Incarnation::from(format!("{UUID}-3+1700.4")).is_connection_of(&daemon));
    }

    #[test]
    fn any_text_is_written_back_unchanged() {
        let parts = ["", UUID, "-", "+", ".", "07", "1", "é"];
        for number in 0..parts.len().pow(5) {
            let text: String = (0..5).map(|at| parts[number / parts.len().pow(at) % parts.len()]).collect();
            assert_eq!(Incarnation::from(text.as_str()).to_string(), text);
        }
    }
}
