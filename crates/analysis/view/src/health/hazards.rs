//! The critical findings of `doctor` that would defeat a failover, as obstacles of the services.

use std::collections::BTreeMap;

use super::Finding;
use super::subjects::Subjects;
use crate::checkup::{Advice, Harm, hazards};
use crate::why::run::Run;
use crate::why::{Cause, Remedy};

#[derive(Debug, Default)]
pub(super) struct Hazards {
    /// By the index in [`Subjects`].
    services: BTreeMap<usize, Vec<Cause>>,
    /// By the node's name in lower case.
    hosts: BTreeMap<String, Vec<Cause>>,
    /// Those that are a problem without any failure.
    pub damage: Vec<Finding>,
}

impl Hazards {
    pub fn of(run: &mut Run<'_>, subjects: &Subjects) -> Hazards {
        let mut found = Hazards::default();
        for advice in hazards::all(&mut run.model, subjects, run.now) {
            let cause = cause(&advice);
            match advice.harm {
                Some(Harm::Fencing(nodes)) => {
                    for node in nodes {
                        found.hosts.entry(node.to_ascii_lowercase()).or_default().push(cause.clone());
                    }
                }
                Some(Harm::Failover(resources)) => found.block(subjects, &resources, &cause),
                Some(Harm::Data(resources)) => {
                    found.block(subjects, &resources, &cause);
                    found.damage.push(Finding { cause, resources });
                }
                None => {}
            }
        }
        found
    }

    /// What keeps every service from leaving this host.
    pub fn of_host(&self, name: &str) -> Vec<Cause> {
        self.hosts.get(&name.to_ascii_lowercase()).cloned().unwrap_or_default()
    }

    pub fn of_service(&self, index: usize) -> Vec<Cause> {
        self.services.get(&index).cloned().unwrap_or_default()
    }

    fn block(&mut self, subjects: &Subjects, resources: &[String], cause: &Cause) {
        let named = resources.iter().filter_map(|id| subjects.all.iter().position(|it| it.id == *id));
        for index in subjects.with_dependents(named) {
            self.services.entry(index).or_default().push(cause.clone());
        }
    }
}

/// Only `doctor` tries a fix on a copy, so only `doctor` prints its command.
fn cause(advice: &Advice) -> Cause {
    let fix = match &advice.fix {
        Remedy::Steps(steps) => steps.clone(),
        _ => "run 'systole doctor', which tests the fix and prints its command".to_owned(),
    };
    Cause::Misconfigured {
        finding: advice.topic.number(),
        is_damaging: matches!(advice.harm, Some(Harm::Data(_))),
        text: advice.what.clone(),
        fix,
    }
}
