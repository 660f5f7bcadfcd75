//! A node's run as lines of JSON, from which it can be repeated: a header, the node's whole state, then the inputs of each step.
//!
//! The state is that of one release's data structures, so a recording is replayed by the release that wrote it. Every later
//! release reads its header and the times of its steps. It holds the CIB, passwords included.

use serde::{Deserialize, Serialize};

use crate::interface::{Input, Outbox};
use crate::message::{Body, Message};
use crate::node::Node;
use crate::time::Now;

/// In format 2, the node's own results have `ended_ms`. It would not recognise older ones as its own when they are delivered.
const FORMAT: u32 = 2;

const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// The first line, which every release can read.
#[derive(Serialize, Deserialize)]
struct Header {
    systole_recording: u32,
    release: String,
}

/// The release that wrote a recording with this first line, unless this one can replay it.
pub fn other_release(header: &[u8]) -> Result<Option<String>, String> {
    let header: Header = parse(header).map_err(|_| "not a Systole recording")?;
    Ok(((header.systole_recording, header.release.as_str()) != (FORMAT, RELEASE)).then_some(header.release))
}

/// Epoch milliseconds of a step, whichever release wrote its line.
pub fn time_of_step(line: &[u8]) -> Result<i64, String> {
    #[derive(Deserialize)]
    struct Timed {
        now: Time,
    }
    #[derive(Deserialize)]
    struct Time {
        epoch_ms: i64,
    }
    read_step(line).map(|step: Timed| step.now.epoch_ms)
}

/// From text, as messages are read: a second kind of input would double the code that deserializes.
fn parse<T: serde::de::DeserializeOwned>(line: &[u8]) -> Result<T, serde_json::Error> {
    serde_json::from_str(str::from_utf8(line).map_err(serde::de::Error::custom)?)
}

fn read_step<T: serde::de::DeserializeOwned>(line: &[u8]) -> Result<T, String> {
    parse(line).map_err(|error| format!("a step cannot be read: {error}"))
}

/// One step.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Step {
    pub now: Now,
    /// How many events the node had had before: a replay that counts otherwise has gone astray.
    events: u64,
    pub inputs: Vec<Input>,
}

/// The first two lines of a recording. Nothing while the node carries out a plan, which is no part of its written state.
#[must_use]
pub fn beginning(node: &Node) -> Option<Vec<u8>> {
    if node.is_running_plan() {
        return None;
    }
    let mut lines = Vec::new();
    write_line(&Header { systole_recording: FORMAT, release: RELEASE.to_owned() }, &mut lines);
    write_line(node, &mut lines);
    Some(lines)
}

/// Appends the line of the [`Step`] that the node is about to take. `payloads`: the bytes from which its messages were read, in
/// their order. They are most of a recording, and are copied rather than written anew.
pub fn write_step(node: &Node, now: Now, inputs: &[Input], payloads: &[Vec<u8>], lines: &mut Vec<u8>) {
    let mut payloads = payloads.iter();
    lines.extend(b"{\"now\":");
    write(&now, lines);
    lines.extend(b",\"events\":");
    write(&node.event_count(), lines);
    lines.extend(b",\"inputs\":[");
    for (index, input) in inputs.iter().enumerate() {
        lines.extend((index > 0).then_some(b','));
        match input {
            Input::Message(message) => write_message(message, payloads.next(), lines),
            other => write(other, lines),
        }
    }
    lines.extend(b"]}\n");
}

fn write_message(message: &Message, payload: Option<&Vec<u8>>, lines: &mut Vec<u8>) {
    lines.extend(b"{\"Message\":");
    let fields = payload.and_then(|payload| Message::content(payload)?.strip_prefix(b"{"));
    // another release may write what this one cannot read, or several lines
    match fields.filter(|fields| !matches!(message.body, Body::Unknown { .. }) && !fields.contains(&b'\n')) {
        Some(fields) => {
            lines.extend(b"{\"protocol\":");
            write(&message.protocol, lines);
            lines.extend(b",\"had_quorum\":");
            write(&message.had_quorum, lines);
            lines.push(b',');
            lines.extend(fields);
        }
        None => write(message, lines),
    }
    lines.push(b'}');
}

fn write_line(value: &impl Serialize, lines: &mut Vec<u8>) {
    write(value, lines);
    lines.push(b'\n');
}

fn write(value: &impl Serialize, lines: &mut Vec<u8>) {
    // a line that is cut short is reported by the replay; it is no reason to end a node
    let written = serde_json::to_writer(&mut *lines, value);
    debug_assert!(written.is_ok(), "every key of a map is a text or a number: {written:?}");
}

/// A node that repeats a recording.
#[derive(Clone, Debug)]
pub struct Replay {
    node: Node,
}

impl Replay {
    /// Begins with the first two lines of a recording.
    pub fn begin(header: &[u8], state: &[u8]) -> Result<Replay, String> {
        if let Some(release) = other_release(header)? {
            return Err(format!(
                "it was written by Systole {release}: replay it with that release, or list its inputs with --inputs"
            ));
        }
        let node = parse(state).map_err(|error| format!("the node's state cannot be read: {error}"))?;
        Ok(Replay { node })
    }

    /// Reads the line of the next step.
    pub fn read(&self, line: &[u8]) -> Result<Step, String> {
        let step: Step = read_step(line)?;
        match step.events == self.node.event_count() {
            true => Ok(step),
            false => Err(
                "the replay differs from what the node did: steps are missing, or another build wrote them"
                    .to_owned(),
            ),
        }
    }

    /// Takes a step, and returns what the node decided.
    pub fn take(&mut self, step: Step) -> Outbox {
        let mut outbox = Outbox::new();
        self.node.step_all(step.now, step.inputs, &mut outbox);
        outbox
    }

    #[must_use]
    pub fn node(&self) -> &Node {
        &self.node
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::{NodeId, ViewId};
    use crate::{Config, PROTOCOL, Restored, SchedulerPlanner};

    #[test]
    fn a_step_is_read_as_it_was_taken_whatever_its_messages_looked_like() {
        let config = Config::plain(1, "a", &[(1, "a")]);
        let node = Node::new(config, Restored::default(), Box::new(SchedulerPlanner));
        let body = Body::Rejoin { reason: "two\nlines".to_owned() };
        let (from, view) = (NodeId(2), ViewId(5));
        let own = Message { protocol: PROTOCOL, had_quorum: true, from, view, round: 0, body }.encode();
        let header = &own[..own.len() - Message::content(&own).unwrap().len()];
        let with_body = |body: &str| {
            [header, format!(r#"{{"from":2,"view":5,"round":0,"body":{body}}}"#).as_bytes()].concat()
        };
        let payloads =
            [with_body(r#"{"News":1}"#), with_body("{\"Rejoin\":\n{\"reason\":\"\"}}"), own.clone()];
        let inputs: Vec<Input> =
            payloads.iter().map(|bytes| Input::Message(Message::decode(bytes).unwrap())).collect();
        let mut line = Vec::new();
        write_step(&node, Now::default(), &inputs, &payloads, &mut line);
        assert_eq!(line.iter().position(|byte| *byte == b'\n'), Some(line.len() - 1));
        let step = Step { now: Now::default(), events: node.event_count(), inputs };
        let read = Replay { node }.read(&line).unwrap();
        assert_eq!(serde_json::to_value(read).unwrap(), serde_json::to_value(step).unwrap());
    }
}
