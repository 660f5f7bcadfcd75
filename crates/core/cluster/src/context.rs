//! The three parts that all others work with. [`Context`] has no logic of its own: it only saves passing them one by one.

use cib::options::ClusterOptions;
use scheduler::limits::Limits;
use serde::{Deserialize, Serialize};

use crate::alerts::Occasion;
use crate::event::{Subject, Topic};
use crate::history::History;
use crate::members::{Hosts, Members, Membership};
use crate::output::Outputs;
use crate::replica::Replica;
use crate::store::Store;
use crate::{
    AnyNode, Body, Config, Edit, EventId, EventKind, Feature, NodeId, Now, Output, Reply, RequestId,
    Severity, View,
};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Context {
    /// The time of the present step.
    pub now: Now,
    pub membership: Membership,
    pub store: Store,
    pub output: Outputs,
}

impl Context {
    pub fn config(&self) -> &Config {
        self.membership.config()
    }

    pub fn view(&self) -> &View {
        self.membership.view()
    }

    pub fn members(&self) -> &Members {
        self.membership.members()
    }

    pub fn hosts(&self) -> &Hosts {
        self.membership.hosts()
    }

    pub fn has(&self, feature: Feature) -> bool {
        self.membership.has(feature)
    }

    pub fn is_joined(&self) -> bool {
        self.membership.is_joined()
    }

    pub fn is_dc(&self) -> bool {
        self.membership.is_dc()
    }

    pub fn name_of(&self, id: NodeId) -> String {
        self.members().name(id)
    }

    pub fn name_of_any(&self, node: &AnyNode) -> String {
        self.members().name_of_any(node)
    }

    pub fn replica(&self) -> &Replica {
        self.store.replica()
    }

    pub fn history(&self) -> &History {
        self.store.history()
    }

    pub fn options(&self) -> &ClusterOptions {
        self.replica().options(self.now.local())
    }

    pub fn limits(&self) -> &Limits {
        self.store.limits(self.now)
    }

    pub fn any_node(&self, name: &str) -> Option<AnyNode> {
        self.store.any_node(name, &self.membership)
    }

    pub fn known_name(&self, id: NodeId) -> String {
        self.store.known_name(id, &self.membership)
    }

    pub fn write_status(&mut self, changes: &[Edit]) {
        self.store.write_status(changes, &self.membership);
    }

    pub fn send(&mut self, body: Body) {
        self.output.send(body, &self.membership);
    }

    pub fn broadcast(&mut self, body: Body) {
        self.output.broadcast(body, &self.membership);
    }

    pub fn event(&mut self, kind: EventKind, why: Option<String>, causes: Vec<EventId>) -> EventId {
        self.output.event(kind, why, causes, self.now)
    }

    pub fn notice(&mut self, severity: Severity, text: String) -> EventId {
        self.output.notice(severity, text, self.now)
    }

    /// A notice that programs read too.
    pub fn notice_about(
        &mut self,
        topic: Topic,
        subject: Subject,
        severity: Severity,
        text: String,
    ) -> EventId {
        self.event(EventKind::Notice { severity, text, topic: Some(topic), subject }, None, Vec::new())
    }

    pub fn alert(&mut self, occasion: &Occasion<'_>) {
        self.output.alert(occasion, self.now);
    }

    pub fn reply(&mut self, id: RequestId, reply: Reply) {
        self.output.push(Output::Reply { id, reply });
    }

    pub fn end(&mut self, code: i32, reason: &str) {
        self.output.end(code, reason, &mut self.membership, &mut self.store, self.now);
    }
}
