//! A daemon of the release after this one, as far as others can tell: it speaks a level more, and its messages have
//! fields that this release does not know.

use cluster::Levels;
use serde_json::{Value, json};

/// The levels that it speaks.
pub const LEVELS: Levels = Levels { oldest: Levels::OWN.newest, newest: Levels::OWN.newest + 1 };

/// Each kind of structure that may get more fields is told by one that it has; maps of names and values have none of
/// these.
const MARKS: [&str; 8] =
    ["view", "incarnation", "transition_key", "executor", "agent", "summary", "owner", "call_id"];

/// The same message as the next release writes it.
#[must_use]
pub fn written(message: &[u8]) -> Vec<u8> {
    let start = message.iter().position(|byte| *byte == b'{').unwrap_or(message.len());
    let (header, content) = message.split_at(start);
    let Ok(mut content) = serde_json::from_slice::<Value>(content) else { return message.to_vec() };
    add_fields(&mut content);
    [header, content.to_string().as_bytes()].concat()
}

fn add_fields(value: &mut Value) {
    match value {
        Value::Array(all) => all.iter_mut().for_each(add_fields),
        Value::Object(fields) => {
            fields.values_mut().for_each(add_fields);
            if MARKS.iter().any(|mark| fields.contains_key(*mark)) {
                fields.insert("a_later_field".to_owned(), json!({ "of": ["the", "next", "release"] }));
            }
        }
        _ => {}
    }
}
