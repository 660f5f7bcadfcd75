//! How soon the loss of a host would be noticed, and how long the last one took (rules 4.64.9, 4.64.10).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Op;
use crate::ring::{RingTimes, seconds};
use crate::silences::Silences;

/// One node's knowledge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailoverStatus {
    pub times: RingTimes,
    /// One for each member.
    pub forecasts: Vec<Forecast>,
    pub silences: Silences,
    /// The last loss of each host since this daemon started.
    pub losses: Vec<Loss>,
}

/// What would happen if a host lost power.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Forecast {
    pub node: String,
    /// Milliseconds until the ring without it.
    pub noticed_after: u64,
    pub reason: String,
    /// For how many milliseconds it has been silent, if it is.
    pub silent_for: Option<u64>,
}

/// The steps of a fail-over, in milliseconds since the last packet of the lost host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    pub node: String,
    /// Epoch seconds of that packet.
    pub at: i64,
    pub silent: u64,
    /// When its devices answered "off", if that was the proof.
    pub answered: Option<u64>,
    pub ring: u64,
    /// The end of the first join round without it.
    pub joined: Option<u64>,
    /// The first request to fence it.
    pub requested: Option<u64>,
    pub fenced: Option<u64>,
    pub devices: Vec<String>,
    /// What ran there, and when it was started or promoted elsewhere.
    pub resources: BTreeMap<String, Option<u64>>,
}

impl Loss {
    /// Where the time went, until `running` if that is known.
    #[must_use]
    pub fn timeline(&self, running: Option<u64>) -> String {
        let devices = if self.devices.is_empty() { "a human".to_owned() } else { self.devices.join("+") };
        let fence = match self.answered {
            Some(_) => "fence (already off)".to_owned(),
            None => format!("fence (by {devices})"),
        };
        let steps = [
            ("silence".to_owned(), Some(self.silent)),
            (format!("status check ({devices}: off)"), self.answered),
            ("ring".to_owned(), Some(self.ring)),
            ("join round".to_owned(), self.joined),
            ("fencing decision".to_owned(), self.requested),
            (fence, self.fenced),
            (Op::Start.to_string(), running),
        ];
        let (mut total, mut parts) = (0, Vec::new());
        for (step, end) in steps {
            let Some(end) = end else { continue };
            parts.push(format!("{step} {}", seconds(end.saturating_sub(total))));
            total = total.max(end);
        }
        format!("{}: {}", seconds(total), parts.join(", "))
    }
}
