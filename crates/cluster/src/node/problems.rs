//! Problems of one node that `status` shows on all. Each is a private attribute of that node.

use serde::{Deserialize, Serialize};

use super::Node;
use crate::protocol::Feature;
use crate::{AttributeUpdate, Body, Outbox};

const WRITE: &str = "#cib-write-problem";
const PLAN: &str = "#scheduler-problem";

/// Those that last as long as their cause.
pub(crate) const ATTRIBUTES: [&str; 2] = [WRITE, PLAN];

/// It stays until an administrator deletes it, or the node stops.
pub(super) const DISCARDED: &str = "discarded-configuration";

/// What the other nodes were told, in the order of [`ATTRIBUTES`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Announced([bool; 2]);

impl Node {
    fn own_problems(&self) -> [Option<&str>; 2] {
        [self.cib_file.problem(), self.dc.as_ref().and_then(|dc| dc.problem())]
    }

    /// Tells the other nodes when a problem begins, and when it ends.
    pub(super) fn announce_problems(&mut self, out: &mut Outbox) {
        let problems = self.own_problems();
        let present = problems.map(|it| it.is_some());
        if present == self.announced.0 || !self.is_joined() || !self.has(Feature::ProblemAttributes) {
            return;
        }
        let changed = ATTRIBUTES
            .into_iter()
            .zip(problems)
            .zip(self.announced.0)
            .filter(|((_, text), was)| text.is_some() != *was);
        let updates = changed.map(|((name, text), _)| self.problem_update(name, text)).collect();
        self.announced.0 = present;
        self.send(Body::Attributes { updates }, out);
    }

    pub(super) fn problem_update(&self, name: &str, text: Option<&str>) -> AttributeUpdate {
        let update = match text {
            Some(text) => AttributeUpdate::set(&self.config.name, name, text),
            None => AttributeUpdate::delete(&self.config.name, name),
        };
        AttributeUpdate { private: true, ..update }
    }

    /// Those of all members, a sentence each.
    pub(super) fn problems_of_nodes(&self) -> Vec<String> {
        let mut all: Vec<String> = self.own_problems().into_iter().flatten().map(str::to_owned).collect();
        for node in self.members.all().map(|it| it.name()) {
            let names = ATTRIBUTES.into_iter().filter(|_| self.config.name != *node).chain([DISCARDED]);
            all.extend(
                names.filter_map(|name| {
                    Some(format!("on {node}, {}", self.attributes.table().get(name, node)?))
                }),
            );
        }
        all
    }
}
