//! Gives the tasks of a disk to hosts.

use std::collections::BTreeMap;

use commands::steps::Step;
use commands::steps::hosts::{Job, Outcome, ask};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, plain};
use host::disk::{Answer, Inspection, Query, Record, State, Task};

use super::refusal;

/// By node, in the given order.
type Answers = Vec<(String, Result<Answer, String>)>;

fn answers(watch: &mut Watch<'_>, nodes: &[String], service: &str, task: Task) -> Result<Answers, Problem> {
    let replies = ask(watch.session.client()?, nodes, Job::Disk { service: service.to_owned(), task })?;
    let answer = |outcome| match outcome {
        Outcome::Disk(answer) => Ok(answer),
        Outcome::Files(_) => Err("it has sent an unexpected response".to_owned()),
    };
    Ok(replies.into_iter().map(|it| (it.node, it.outcome.and_then(answer))).collect())
}

pub fn one(watch: &mut Watch<'_>, node: &str, service: &str, task: Task) -> Result<Answer, Problem> {
    let answer = answers(watch, &[node.to_owned()], service, task)?.pop().map(|(_, answer)| answer);
    answer.unwrap_or_else(|| Err("it has not answered".to_owned())).map_err(|text| failure(node, &text))
}

fn failure(node: &str, text: &str) -> Problem {
    refusal(format!("on {node}: {}", plain(text)))
}

/// One host after the other, because an exclusive open of a shared disk on one host can make it look busy on the next. It prints
/// what the hosts have to say.
pub fn perform(watch: &mut Watch<'_>, nodes: &[String], service: &str, task: &Task) -> Result<(), Problem> {
    for node in nodes {
        if let Answer::Done(Some(note)) = one(watch, node, service, task.clone())? {
            println!("  {node}: {}", plain(&note));
        }
    }
    Ok(())
}

/// The step in which these nodes do the tasks. All of them do one task before any does the next.
pub fn step<'a>(nodes: &[String], service: &'a str, text: &str, tasks: Vec<Task>) -> Step<'a> {
    let nodes = nodes.to_vec();
    Step::new(format!("{}: {text}", nodes.join(", ")), move |watch| {
        tasks.iter().try_for_each(|task| perform(watch, &nodes, service, task))
    })
}

pub fn inspect(watch: &mut Watch<'_>, node: &str, query: Query) -> Result<Inspection, Problem> {
    let service = query.service.clone();
    match one(watch, node, &service, Task::Inspect(Box::new(query)))? {
        Answer::Inspection(found) => Ok(*found),
        _ => Err(failure(node, "it has sent an unexpected response")),
    }
}

pub fn state(watch: &mut Watch<'_>, node: &str, service: &str) -> Result<State, Problem> {
    match one(watch, node, service, Task::Describe)? {
        Answer::State(state) => Ok(*state),
        _ => Err(failure(node, "it has sent an unexpected response")),
    }
}

/// What all nodes of the cluster say about the disk of a service.
pub struct States {
    pub answered: BTreeMap<String, State>,
    /// With the reason.
    pub silent: BTreeMap<String, String>,
}

impl States {
    pub fn ask(watch: &mut Watch<'_>, now: &Snapshot, service: &str) -> Result<States, Problem> {
        let mut nodes = now.configuration.node_names();
        nodes.extend(now.live.members.iter().map(|it| it.name.clone()));
        nodes.sort();
        nodes.dedup();
        let mut states = States { answered: BTreeMap::new(), silent: BTreeMap::new() };
        for (node, answer) in answers(watch, &nodes, service, Task::Describe)? {
            match answer {
                Ok(Answer::State(state)) => drop(states.answered.insert(node, *state)),
                other => drop(states.silent.insert(node, other.err().unwrap_or_default())),
            }
        }
        Ok(states)
    }

    pub fn record(&self, node: &str) -> Option<&Record> {
        self.answered.get(node)?.record.as_ref()
    }

    pub fn mounted(&self) -> Option<(&String, &State)> {
        self.answered.iter().find(|(_, state)| state.is_mounted)
    }

    /// Fails unless these nodes have answered.
    pub fn require(&self, nodes: &[String]) -> Result<(), Problem> {
        match nodes.iter().find(|it| !self.answered.contains_key(*it)) {
            Some(node) => {
                Err(failure(node, self.silent.get(node).map_or("it is not a cluster node", String::as_str)))
            }
            None => Ok(()),
        }
    }
}
