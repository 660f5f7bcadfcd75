//! A node's run as lines of JSON, from which it can be repeated: a header, the node's whole state, then the inputs of each step.
//!
//! The state is that of one release's data structures, so a recording is replayed by the release that wrote it. It holds the
//! CIB, passwords included.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::interface::{Input, Outbox};
use crate::node::Node;
use crate::time::Now;

const FORMAT: u32 = 1;

const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// The first line, which every release can read.
#[derive(Serialize, Deserialize)]
struct Header {
    systole_recording: u32,
    release: String,
}

/// One step.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Step<'a> {
    pub now: Now,
    /// How many events the node had had before: a replay that counts otherwise has gone astray.
    events: u64,
    pub inputs: Cow<'a, [Input]>,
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

/// Appends the line of the step that the node is about to take.
pub fn write_step(node: &Node, now: Now, inputs: &[Input], lines: &mut Vec<u8>) {
    write_line(&Step { now, events: node.event_count(), inputs: Cow::Borrowed(inputs) }, lines);
}

fn write_line(value: &impl Serialize, lines: &mut Vec<u8>) {
    // a line that is cut short is reported by the replay; it is no reason to end a node
    let written = serde_json::to_writer(&mut *lines, value);
    debug_assert!(written.is_ok(), "every key of a map is a text or a number: {written:?}");
    lines.push(b'\n');
}

/// A node that repeats a recording.
#[derive(Clone, Debug)]
pub struct Replay {
    node: Node,
}

impl Replay {
    /// Begins with the first two lines of a recording.
    pub fn begin(header: &[u8], state: &[u8]) -> Result<Replay, String> {
        let header: Header = serde_json::from_slice(header).map_err(|_| "this is no recording of Systole")?;
        if (header.systole_recording, header.release.as_str()) != (FORMAT, RELEASE) {
            return Err(format!("it was written by Systole {}: replay it with that release", header.release));
        }
        let node = serde_json::from_slice(state)
            .map_err(|error| format!("the node's state cannot be read: {error}"))?;
        Ok(Replay { node })
    }

    /// Reads the line of the next step.
    pub fn read(&self, line: &[u8]) -> Result<Step<'static>, String> {
        let step: Step<'_> =
            serde_json::from_slice(line).map_err(|error| format!("a step cannot be read: {error}"))?;
        match step.events == self.node.event_count() {
            true => Ok(step),
            false => Err(
                "the replay differs from what the node did: steps are missing, or another build wrote them"
                    .to_owned(),
            ),
        }
    }

    /// Takes a step, and returns what the node decided.
    pub fn take(&mut self, step: Step<'_>) -> Outbox {
        let mut outbox = Outbox::new();
        self.node.step_all(step.now, step.inputs.into_owned(), &mut outbox);
        outbox
    }

    #[must_use]
    pub fn node(&self) -> &Node {
        &self.node
    }
}
