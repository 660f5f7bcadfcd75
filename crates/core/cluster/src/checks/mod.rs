//! The exchange of host checks (`docs/internals/checks.md`).
//!
//! [`Checks`] owns the hosts' reports, the latest orders and second copies, and the requests of the checkers that wait for
//! those. It stores and forwards the reports without reading them, so they never reach the scheduler.

mod messages;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::context::Context;
use crate::event::{Subject, Topic};
use crate::members::Members;
use crate::planner::Planned;
use crate::request::refused;
use crate::{
    Body, Client, Feature, Incarnation, NodeName, Outbox, Output, RefusalCode, Reply, RequestId, Severity,
};
pub use messages::*;

/// Begins the name of the private attribute of a node where a start has failed its service check.
pub const FAILED_CHECK_PREFIX: &str = "systole-check-failed-";

/// So many orders, second copies and cleanups are kept for checkers that are busy.
const KEPT: usize = 32;

/// Characters.
const MAX_EVIDENCE: usize = 3000;

const OLD_RELEASE: &str = "some nodes run a release before 0.4.0";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Checks {
    reports: BTreeMap<NodeName, Received>,
    key: Option<String>,
    orders: Vec<Order>,
    copies: Vec<SecondCopy>,
    #[serde(default)]
    cleanups: Vec<Cleanup>,
    /// The resources with too many copies in the DC's last plan.
    doubled: BTreeSet<String>,
    /// The members of the last round.
    members: BTreeMap<NodeName, Incarnation>,
    /// Its `configuration` is that of the last time that the checkers were woken.
    stamp: Stamp,
    has_news: bool,
    /// One request for each host.
    waiting: BTreeMap<NodeName, (RequestId, Option<Stamp>)>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Received {
    report: Report,
    at: u64,
    clock_offset: i64,
}

fn push_recent<T>(all: &mut Vec<T>, new: T) {
    all.push(new);
    all.drain(..all.len().saturating_sub(KEPT));
}

fn send_order(
    request: RequestId,
    action: Action,
    subjects: Vec<String>,
    validations: Vec<ValidationCall>,
    cx: &mut Context,
) -> Reply {
    // unique also if two nodes are asked at once
    let id =
        cx.now.epoch_ms.unsigned_abs() * 1000 + (u64::from(cx.config().id.0) + request.0 % 1000 * 37) % 1000;
    cx.send(Body::Checks(CheckMessage::Order(Order { id, action, subjects, validations })));
    Reply::Checks(CheckReply::Ordered(id))
}

impl Checks {
    /// A host that has left or restarted may have changed meanwhile, so its report is dropped.
    pub fn begin_term(&mut self, members: &Members) {
        let run = |id| Some((members.name(id).into(), members.run(id)?.clone()));
        let members = members.ids().filter_map(run).collect();
        let before = std::mem::replace(&mut self.members, members);
        self.reports.retain(|node, _| before.get(node) == self.members.get(node));
        if self.members.iter().any(|(node, run)| before.get(node) != Some(run)) {
            self.stamp.joins += 1;
        }
        self.has_news = true;
    }

    fn note_news(&mut self) {
        self.stamp.messages += 1;
        self.has_news = true;
    }

    fn store(&mut self, node: NodeName, received: Received) {
        let is_older = self.key.as_ref().is_none_or(|key| received.report.key < *key);
        if is_older && self.members.contains_key(&node) {
            self.key = Some(received.report.key.clone());
            self.note_news();
        }
        self.reports.retain(|_, it| received.at.saturating_sub(it.at) < LIFETIME);
        self.reports.insert(node, received);
    }

    fn list(&self, now: u64) -> Vec<Listed> {
        let mut numbers = BTreeMap::new();
        let current = self.reports.iter().filter(|(_, it)| now.saturating_sub(it.at) < LIFETIME);
        let listed = current.map(|(node, Received { report, clock_offset, .. })| {
            let digests = report.digests.iter().filter(|_| self.key.as_ref() == Some(&report.key));
            let versions = digests.map(|digest| {
                let next = u32::try_from(numbers.len()).unwrap_or(u32::MAX);
                *numbers.entry(digest).or_insert(next)
            });
            let (node, text, clock_offset) = (node.clone(), report.text.clone(), *clock_offset);
            Listed { node, text, versions: versions.collect(), clock_offset }
        });
        listed.collect()
    }

    /// Answers the checkers that have not seen the present state.
    fn wake(&mut self, configuration: (u32, u32), out: &mut Outbox) {
        if !std::mem::take(&mut self.has_news) && self.stamp.configuration == configuration {
            return;
        }
        self.stamp.configuration = configuration;
        for (node, (id, seen)) in std::mem::take(&mut self.waiting) {
            if seen == Some(self.stamp) {
                self.waiting.insert(node, (id, seen));
                continue;
            }
            let copies =
                self.copies.iter().filter(|it| it.nodes.iter().any(|name| node == *name)).cloned().collect();
            let mut orders = self.orders.clone();
            orders.iter_mut().for_each(|it| it.validations.retain(|it| it.node == node));
            let is_meant = |it: &&Cleanup| it.node.as_ref().is_none_or(|name| node == *name);
            let cleanups = self.cleanups.iter().filter(is_meant).cloned().collect();
            let due = Due { stamp: self.stamp, node, key: self.key.clone(), orders, copies, cleanups };
            out.push(Output::Reply { id, reply: Reply::Checks(CheckReply::Due(due)) });
        }
    }

    pub fn check(&self) {
        assert!(self.orders.len().max(self.copies.len()) <= KEPT, "old orders and second copies are dropped");
    }

    pub fn on_request(&mut self, id: RequestId, client: &Client, request: CheckRequest, cx: &mut Context) {
        // only daemons wait and report, and a remote one asks as the user of its node's name
        let host = client
            .user
            .as_deref()
            .filter(|_| client.restricted)
            .map_or_else(|| cx.config().name.clone(), NodeName::from);
        let unavailable = |reason: &str| Reply::Checks(CheckReply::Unavailable(reason.to_owned()));
        let reply = match request {
            CheckRequest::Await { seen } => {
                self.has_news = true;
                let replaced = self.waiting.insert(host, (id, seen));
                return cx.output.extend(replaced.map(|(id, _)| Output::Reply { id, reply: Reply::Done }));
            }
            CheckRequest::Evidence(text) => {
                let message = CheckMessage::Evidence(format!(
                    "on {host}, {}",
                    String::from_iter(text.chars().take(MAX_EVIDENCE))
                ));
                match cx.is_joined() && cx.has(Feature::HostChecks) {
                    true => cx.send(Body::Checks(message)),
                    false => self.on_message(message, cx),
                }
                Reply::Done
            }
            _ if !cx.is_joined() => unavailable("this node has not joined the cluster"),
            _ if !cx.has(Feature::HostChecks) => unavailable(OLD_RELEASE),
            CheckRequest::List if !cx.replica().reads_all(client) => {
                unavailable("reading them needs permission to read all of /cib")
            }
            CheckRequest::List => Reply::Checks(CheckReply::Reports(self.list(cx.now.monotonic))),
            CheckRequest::Report(report)
                if report.text.len() + report.digests.iter().map(String::len).sum::<usize>() > MAX_REPORT =>
            {
                refused(RefusalCode::Invalid, format!("the report is longer than {MAX_REPORT} bytes"))
            }
            CheckRequest::Report(report) => {
                cx.send(Body::Checks(CheckMessage::Report { node: host, at: cx.now.epoch(), report }));
                Reply::Done
            }
            CheckRequest::Order { action: Action::Service, .. } if !cx.has(Feature::ServiceChecks) => {
                unavailable("some nodes run a release before 0.5.0")
            }
            CheckRequest::Order { action, subjects } => send_order(id, action, subjects, Vec::new(), cx),
            CheckRequest::Validate(_) if !cx.has(Feature::Validations) => {
                unavailable("some nodes run a release before 0.6.0")
            }
            CheckRequest::Validate(calls)
                if calls.iter().map(|it| it.call.len()).sum::<usize>() > MAX_REPORT =>
            {
                unavailable("the change is too large")
            }
            CheckRequest::Validate(calls) => send_order(id, Action::Passive, Vec::new(), calls, cx),
        };
        cx.reply(id, reply);
    }

    pub fn on_message(&mut self, message: CheckMessage, cx: &mut Context) {
        match message {
            CheckMessage::Report { node, at, report } => {
                // the time of a remote node's report is that of the member that has forwarded it
                let clock_offset = if self.members.contains_key(&node) { at - cx.now.epoch() } else { 0 };
                self.store(node, Received { report, at: cx.now.monotonic, clock_offset });
            }
            CheckMessage::Order(order) => {
                push_recent(&mut self.orders, order);
                self.note_news();
            }
            CheckMessage::Evidence(text) => {
                cx.notice_about(Topic::Evidence, Subject::default(), Severity::Info, text);
            }
            CheckMessage::SecondCopy(copy) => {
                let text = format!("{copy}: check its data, and what has started it");
                let SecondCopy { resource, nodes, promoted, .. } = copy.clone();
                let subject = Subject { nodes, resource: Some(resource), promoted, silent_ms: None };
                cx.notice_about(Topic::SecondCopy, subject, Severity::Error, text);
                push_recent(&mut self.copies, copy);
                self.note_news();
            }
        }
    }

    /// The hosts keep their own record of failures, which a cleanup concerns too.
    pub fn note_cleanup(&mut self, resource: Option<&str>, node: Option<&str>, cx: &Context) {
        let primitives =
            |id| cx.replica().executor_ids(id).iter().map(|it| cib::base_name(it).to_owned()).collect();
        let cleanup = Cleanup {
            resources: resource.map(primitives),
            node: node.map(str::to_owned),
            at_ms: cx.now.epoch_ms,
        };
        push_recent(&mut self.cleanups, cleanup);
        self.note_news();
    }

    /// Reports the copies that the DC's previous plan did not have.
    pub fn report_extra_copies(&mut self, planned: &Planned, cx: &mut Context) {
        let doubled = planned.extra_copies.iter().map(|it| it.resource.clone()).collect();
        let known = std::mem::replace(&mut self.doubled, doubled);
        for it in planned.extra_copies.iter().filter(|it| !known.contains(&it.resource)) {
            let (resource, nodes) = (it.resource.clone(), it.nodes.clone());
            let message = CheckMessage::SecondCopy(SecondCopy {
                resource,
                nodes,
                promoted: it.promoted,
                at: cx.now.epoch(),
            });
            match cx.has(Feature::HostChecks) {
                true => cx.send(Body::Checks(message)),
                false => self.on_message(message, cx),
            }
        }
    }

    /// The end of each step.
    pub fn wake_checkers(&mut self, cx: &mut Context) {
        if !self.waiting.is_empty() && cx.is_joined() && cx.has(Feature::HostChecks) {
            let version = cx.replica().version();
            self.wake((version.admin_epoch, version.epoch), cx.output.outbox());
        }
    }
}
