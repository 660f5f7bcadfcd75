//! A node that is read from a recording decides exactly as the one that wrote it, and that state stays small.

use std::collections::BTreeMap;

use cluster::recording::{self, Replay};
use cluster::{Input, Node, NodeId, Now, Outbox, Output};

/// After so many steps a recording begins anew.
const STEPS: usize = 40;

/// The whole state of a node of a drawn cluster never takes more bytes.
const LARGEST_STATE: usize = 2 << 20;

/// A replay beside each run of each daemon, with the steps that it has taken.
#[derive(Clone, Debug, Default)]
pub struct Replays(BTreeMap<(NodeId, u32), (Replay, usize)>);

impl Replays {
    /// Lets the node and its replay take a step. The error is how they differ.
    pub fn step(
        &mut self,
        run: (NodeId, u32),
        node: &mut Node,
        now: Now,
        inputs: Vec<Input>,
        outbox: &mut Outbox,
    ) -> Result<(), String> {
        if self.0.get(&run).is_none_or(|(_, steps)| *steps >= STEPS)
            && let Some(lines) = recording::beginning(node)
        {
            if lines.len() > LARGEST_STATE {
                return Err(format!("the state of node{} has grown to {} bytes", run.0, lines.len()));
            }
            let (header, state) = lines.split_at(lines.iter().position(|byte| *byte == b'\n').unwrap_or(0));
            self.0.insert(run, (Replay::begin(header, state)?, 0));
        }
        let mut line = Vec::new();
        let payload = |input: &Input| match input {
            Input::Message(message) => Some(message.encode()),
            _ => None,
        };
        let payloads: Vec<Vec<u8>> = inputs.iter().filter_map(payload).collect();
        recording::write_step(node, now, &inputs, &payloads, &mut line);
        node.step_all(now, inputs, outbox);
        let (replay, steps) = self.0.get_mut(&run).ok_or("a new node cannot be recorded")?;
        *steps += 1;
        let again: Vec<Output> = replay.take(replay.read(&line)?);
        if again == *outbox {
            Ok(())
        } else {
            Err(format!("node{} did {outbox:?}, its replay {again:?}", run.0))
        }
    }
}
