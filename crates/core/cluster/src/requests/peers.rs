//! Requests whose reply depends on other nodes: a ping (rule 5a.12), and the constraint of DRBD's fence handler (rule 5c.9.6).
//!
//! The membership still counts a node for a token timeout after its link has failed, and Corosync delivers a message to its
//! sender even if nobody else gets it. So only an acknowledgement shows that a node is alive and has all earlier messages.
//! These requests use the interlock's, which every release since 0.3.0 sends.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{MOST_WAITING, Requests};
use crate::admission::Admission;
use crate::context::Context;
use crate::members::Condition;
use crate::request::refused;
use crate::{Client, Feature, NodeId, RefusalCode, Reply, Request, RequestId, Severity};

/// The attributes of each location constraint and its descendants, by its id.
pub(crate) type Constraints = BTreeMap<String, Vec<(String, String)>>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Waiting {
    id: RequestId,
    /// The number of the request for acknowledgements, once that is sent in the present round.
    question: Option<u64>,
    purpose: Purpose,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Purpose {
    Ping {
        node: String,
        deadline: u64,
    },
    /// It has no deadline. After a failed write, DRBD 8.4's handler leaves the disk suspended for good, and DRBD 9's finds
    /// the constraint in the local CIB and resumes the writes.
    Guard {
        placed: Constraints,
        reply: Box<Reply>,
        is_reported: bool,
    },
}

/// The location constraints before a request of DRBD's handler is applied; `None` for any other request.
pub(crate) fn constraints_before(client: &Client, request: &Request, cx: &Context) -> Option<Constraints> {
    let is_handler = cib::origin::is_drbd_handler(client.agent.as_deref());
    (is_handler && matches!(request, Request::Change(_))).then(|| constraints(cx))
}

fn constraints(cx: &Context) -> Constraints {
    let cib = cx.replica().configuration();
    let content = |constraint: xml::Element<'_>| {
        let attributes = constraint.descendants().flat_map(xml::Element::attributes);
        attributes.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    };
    let all = cib.root_element().descendants().filter(|it| it.name() == "rsc_location");
    all.filter_map(|it| Some((it.attr("id")?.to_owned(), content(it)))).collect()
}

impl Requests {
    /// Replies when `node` has answered, or after `timeout` milliseconds.
    pub fn ping(&mut self, id: RequestId, node: String, timeout: u64, cx: &mut Context) {
        if cx.config().name == node {
            cx.reply(id, Reply::Done);
        } else if self.waiting.len() >= MOST_WAITING {
            cx.reply(id, refused(RefusalCode::Busy, super::TOO_MANY.to_owned()));
        } else {
            let purpose = Purpose::Ping { node, deadline: cx.now.monotonic.saturating_add(timeout) };
            self.waiting.push(Waiting { id, question: None, purpose });
        }
    }

    /// Sends the reply to a change, or keeps it if the change has added or altered a constraint since `before`.
    pub(super) fn reply_when_shared(
        &mut self,
        id: RequestId,
        reply: Reply,
        before: Option<Constraints>,
        cx: &mut Context,
    ) {
        let Some(before) = before else { return cx.reply(id, reply) };
        let mut placed = constraints(cx);
        placed.retain(|id, content| before.get(id) != Some(content));
        if placed.is_empty() {
            return cx.reply(id, reply);
        }
        let purpose = Purpose::Guard { placed, reply: Box::new(reply), is_reported: false };
        self.waiting.push(Waiting { id, question: None, purpose });
    }

    /// A join round voids the acknowledgements that are on their way.
    pub fn begin_round(&mut self) {
        self.waiting.iter_mut().for_each(|it| it.question = None);
    }

    /// The end of each step: asks the members, and sends the replies that are due.
    pub fn serve_waiting(&mut self, admission: &mut Admission, cx: &mut Context) {
        if cx.is_joined() && cx.has(Feature::Interlock) && self.waiting.iter().any(|it| it.question.is_none())
        {
            let number = admission.ask_members(cx);
            self.waiting.iter_mut().for_each(|it| _ = it.question.get_or_insert(number));
        }
        self.waiting.retain_mut(|waiting| {
            let question = waiting.question;
            let has_answered = |node| question.is_some_and(|it| admission.has_acknowledged(node, it));
            let reply = match &mut waiting.purpose {
                Purpose::Ping { node, deadline } => ping_reply(node, *deadline, has_answered, cx),
                Purpose::Guard { placed, reply, is_reported } => {
                    is_shared(placed, is_reported, has_answered, cx).then(|| guard_reply(placed, reply, cx))
                }
            };
            reply.map(|reply| cx.reply(waiting.id, reply)).is_none()
        });
    }

    pub fn next_deadline(&self) -> Option<u64> {
        let deadline = |it: &Waiting| match it.purpose {
            Purpose::Ping { deadline, .. } => Some(deadline),
            Purpose::Guard { .. } => None,
        };
        self.waiting.iter().filter_map(deadline).min()
    }
}

fn ping_reply(
    node: &str,
    deadline: u64,
    has_answered: impl Fn(NodeId) -> bool,
    cx: &Context,
) -> Option<Reply> {
    if cx.is_joined() {
        let Some(id) = cx.members().id(node) else {
            return Some(refused(RefusalCode::Failed, format!("node {node} is not running")));
        };
        if !cx.has(Feature::Interlock) {
            return Some(refused(RefusalCode::NotFound, "some nodes run a release before 0.3.0".to_owned()));
        }
        if has_answered(id) {
            return Some(Reply::Done);
        }
    }
    (deadline <= cx.now.monotonic)
        .then(|| refused(RefusalCode::TimedOut, format!("node {node} does not answer")))
}

/// Whether each other node has the constraints, or cannot promote anything before it has joined again.
fn is_shared(
    placed: &Constraints,
    is_reported: &mut bool,
    has_answered: impl Fn(NodeId) -> bool,
    cx: &mut Context,
) -> bool {
    if !cx.is_joined() {
        return false;
    }
    let awaits_fencing = |id: &NodeId| match cx.hosts().condition(*id) {
        _ if cx.members().contains(*id) || !cx.options().fencing_enabled => false,
        Condition::Down | Condition::Pending => false,
        Condition::Unseen => cx.options().startup_fencing,
        Condition::Member | Condition::Restarting(_) | Condition::Lost | Condition::BeingFenced => true,
    };
    let absent = cx.config().peers.iter().map(|peer| peer.id).filter(awaits_fencing);
    let absent = Vec::from_iter(absent.map(|id| cx.known_name(id)));
    if absent.is_empty() {
        return !cx.has(Feature::Interlock) || cx.members().ids().all(has_answered);
    }
    if !std::mem::replace(is_reported, true) {
        let text = format!(
            "DRBD's fence-peer handler waits for the fencing or return of {}, which may lack the constraint {}",
            absent.join(", "),
            Vec::from_iter(placed.keys().map(String::as_str)).join(", ")
        );
        cx.notice(Severity::Warning, text);
    }
    false
}

/// The configuration of a returning node may have won the join round.
fn guard_reply(placed: &Constraints, reply: &Reply, cx: &Context) -> Reply {
    let present = constraints(cx);
    match placed.iter().find(|(id, content)| present.get(*id) != Some(content)) {
        Some((id, _)) => refused(
            RefusalCode::Failed,
            format!("the constraint {id} was changed or removed before all nodes had it"),
        ),
        None => reply.clone(),
    }
}
