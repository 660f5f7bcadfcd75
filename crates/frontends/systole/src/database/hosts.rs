//! Has the agent do a job on some hosts. The daemon checks the permission, and the host service carries the job there.

use commands::steps::Step;
use commands::{Problem, Session};
use postgresql_types::jobs::{Job, Order, Outcome, Reply};

use super::refusal;

pub fn ask(session: &mut Session, nodes: &[String], job: Job) -> Result<Vec<Reply>, Problem> {
    let order = serde_json::json!(Order { nodes: nodes.to_vec(), job });
    let answer = session.client()?.ask_database(&order)?;
    serde_json::from_value(answer)
        .map_err(|error| refusal(format!("the daemon's answer cannot be read: {error}")))
}

/// The error has a line for each host on which the job has failed.
pub fn all(session: &mut Session, nodes: &[String], job: Job) -> Result<Vec<(String, Outcome)>, Problem> {
    let replies = ask(session, nodes, job)?;
    let errors = replies
        .iter()
        .filter_map(|it| Some(format!("on {}: {}", it.node, commands::plain(it.outcome.as_ref().err()?))));
    match Vec::from_iter(errors) {
        errors if errors.is_empty() => {
            Ok(replies.into_iter().filter_map(|it| Some((it.node, it.outcome.ok()?))).collect())
        }
        errors => Err(refusal(errors.join("\n"))),
    }
}

/// The step in which these nodes do the job. It prints what the hosts have to say about it.
pub fn step<'a>(nodes: &[String], text: &str, job: Job) -> Step<'a> {
    let nodes = nodes.to_vec();
    Step::new(format!("{}: {text}", nodes.join(", ")), move |watch| perform(watch.session, &nodes, job))
}

pub fn perform(session: &mut Session, nodes: &[String], job: Job) -> Result<(), Problem> {
    for (node, outcome) in all(session, nodes, job)? {
        if let Outcome::Done(lines) = outcome {
            lines.iter().for_each(|line| println!("  {node}: {}", commands::plain(line)));
        }
    }
    Ok(())
}
