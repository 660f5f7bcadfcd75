//! Problems of one node that `status` shows on all. Each is a private attribute of that node.

use serde::{Deserialize, Serialize};

use super::Status;
use crate::admission::Admission;
use crate::attributes::{DISCARDED, PROBLEMS, problem_update};
use crate::context::Context;
use crate::dc::{Coordinator, Dc};
use crate::fencing::Fencing;
use crate::history::ResourceHistory;
use crate::{AnyNode, Body, Feature, ProblemSubject, Remedy};

/// What the other nodes were told, in the order of [`PROBLEMS`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Announced([bool; 2]);

impl Status {
    /// Tells the other nodes when a problem begins, and when it ends.
    pub fn announce_problems(&mut self, dc: &Dc, cx: &mut Context) {
        let problems = own_problems(dc, cx);
        let present = problems.map(|it| it.is_some());
        if present == self.announced.0 || !cx.is_joined() || !cx.has(Feature::ProblemAttributes) {
            return;
        }
        let changed = PROBLEMS
            .into_iter()
            .zip(problems)
            .zip(self.announced.0)
            .filter(|((_, text), was)| text.is_some() != *was);
        let updates =
            changed.map(|((name, text), _)| problem_update(&cx.config().name, name, text)).collect();
        self.announced.0 = present;
        cx.send(Body::Attributes { updates });
    }
}

fn own_problems<'a>(dc: &'a Dc, cx: &'a Context) -> [Option<&'a str>; 2] {
    [cx.store.file_problem(), dc.coordinator().and_then(Coordinator::problem)]
}

/// Those of all members, a sentence each.
pub(super) fn problems_of_nodes(dc: &Dc, cx: &Context) -> Vec<String> {
    let mut all: Vec<String> = own_problems(dc, cx).into_iter().flatten().map(str::to_owned).collect();
    for node in cx.members().all().map(|it| it.name()) {
        let names = PROBLEMS.into_iter().filter(|_| cx.config().name != *node).chain([DISCARDED]);
        all.extend(
            names.filter_map(|name| Some(format!("on {node}, {}", cx.store.attributes().get(name, node)?))),
        );
    }
    all
}

/// For `status`: what may still run on the targets of false fencings, and what of that runs elsewhere too.
pub(super) fn problems_of_survivors(
    fencing: &Fencing,
    admission: &Admission,
    cx: &Context,
) -> Vec<ProblemSubject> {
    let mut problems = Vec::new();
    for peer in cx.config().peers.iter().filter(|peer| fencing.false_fencing(&peer.name, cx).is_some()) {
        let (node, remaining) = (&peer.name, admission.remaining_services(peer.id, cx));
        let elsewhere = |resource: &str| {
            let is_active = |(_, it): &(&AnyNode, &ResourceHistory)| it.is_active(resource);
            Vec::from_iter(
                cx.history().histories_of(resource).filter(is_active).map(|(it, _)| cx.name_of_any(it)),
            )
        };
        let is_doubled = |resource: &str| {
            let limit = cx.limits().resources.get(resource).and_then(|it| it.copies);
            limit.is_some_and(|limit| elsewhere(resource).len() >= limit)
        };
        let describe = |resource: &String| match is_doubled(resource) {
            true => format!("{resource} (it may run twice: also on {})", elsewhere(resource).join(", ")),
            false => resource.clone(),
        };
        let resources = Vec::from_iter(remaining.iter().map(|it| (*it).to_owned()));
        if !resources.is_empty() {
            let text = format!(
                "{node} kept running after it was reported as fenced, and may still run {}. Start the cluster there, or \
                 switch it off and run '{}'",
                Vec::from_iter(resources.iter().map(describe)).join(", "),
                Remedy::Confirm(node.clone()).command()
            );
            let second_copies = resources.iter().filter(|it| is_doubled(it)).cloned().collect();
            problems.push(ProblemSubject { text, node: node.to_string(), resources, second_copies });
        }
    }
    problems
}
