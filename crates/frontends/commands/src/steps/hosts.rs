//! Has hosts do a [`Job`]. The daemon checks the permission, and the host service carries the job there.

use client::Client;
use host::jobs::Order;
pub use host::jobs::{Job, Outcome, Reply};

use crate::{Problem, exit};

/// Gives a reply for each node, in their order.
///
/// # Errors
/// No host was asked: the user lacks the permission, or the job would change hosts in a dry run.
pub fn ask(client: &mut Client, nodes: &[String], job: Job) -> Result<Vec<Reply>, Problem> {
    let failed = |text: String| Problem::new(exit::ERROR, text);
    if !job.only_reads() {
        host::guard::check(&job).map_err(|error| failed(error.to_string()))?;
    }
    let answer = client.ask_hosts(&serde_json::json!(Order { nodes: nodes.to_vec(), job }))?;
    serde_json::from_value(answer)
        .map_err(|error| failed(format!("the daemon's answer cannot be read: {error}")))
}
