//! The output of `--json`.

use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use view::incidents::Incident;

#[derive(Serialize)]
struct Answer<'a> {
    #[serde(flatten)]
    rest: &'a Value,
    incidents: OneByOne<'a>,
}

/// A tree of values for all incidents of a large log would take hundreds of megabytes.
struct OneByOne<'a>(&'a [Incident]);

impl Serialize for OneByOne<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|it| json!(it)))
    }
}

/// `rest`: an object with the other fields.
pub fn text(incidents: &[Incident], rest: &Value) -> serde_json::Result<String> {
    serde_json::to_string_pretty(&Answer { rest, incidents: OneByOne(incidents) })
}
