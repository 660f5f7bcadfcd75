//! Plays the clients that people do not type: Pacemaker's tools on remote hosts, and each host's checker.

use cluster::checks::{Action, CheckReply, CheckRequest, Report};
use cluster::remote::proxy::Request as Said;
use cluster::remote::{Proxy, native};
use cluster::{Client, Reply, Request};

use super::Player;
use crate::scenario::line::CheckerStep;

/// The trace has so many characters of an answer.
const MOST_SHOWN: usize = 200;

impl Player {
    /// A new session with a server of the cluster, in which a tool sends one message.
    pub(super) fn run_tool(&mut self, host: &str, server: &str, message: String) -> Result<(), String> {
        let provider = self.world.remotes.get(host).and_then(|it| it.provider());
        let link =
            provider.ok_or_else(|| format!("no cluster node is connected to {host} at this moment"))?;
        self.sessions += 1;
        let session = format!("{server}-{}", self.sessions);
        let request = Proxy::Request(Said::blocking(&session, 1, "tool", message));
        for proxy in [Proxy::New { session, server: server.to_owned() }, request] {
            self.world.step_remote(host, |daemon, _, out| daemon.forward(link, proxy, out));
        }
        Ok(())
    }

    /// A request of a daemon or a tool of this release.
    pub(super) fn ask_from(&mut self, host: &str, request: Request) -> Result<(), String> {
        if self.is_remote(host) {
            return self.run_tool(host, native::SERVER, native::encode(&(Client::default(), request)));
        }
        self.must_run(host)?;
        self.asked.push(self.world.request(host, request));
        Ok(())
    }

    pub(super) fn run_checker(&mut self, host: &str, step: CheckerStep) -> Result<(), String> {
        let text = format!("checks of {host}");
        let request = match step {
            CheckerStep::Waits => CheckRequest::Await { seen: self.stamps.get(host).copied() },
            CheckerStep::Reports => {
                CheckRequest::Report(Report { key: "key".to_owned(), text, digests: vec![host.to_owned()] })
            }
            CheckerStep::Explains => CheckRequest::Evidence(text),
            CheckerStep::Orders => CheckRequest::Order { action: Action::Passive, subjects: Vec::new() },
            CheckerStep::Lists => CheckRequest::List,
        };
        self.ask_from(host, Request::Checks(request))
    }

    /// Adds to the trace what the tools on remote hosts were told.
    pub(super) fn trace_tools(&mut self) {
        let hosts = self.world.remotes.iter_mut();
        let answers = hosts.flat_map(|(host, it)| it.tool_answers.drain(..).map(|it| (host.clone(), it)));
        let mut lines = Vec::new();
        for (host, answer) in Vec::from_iter(answers) {
            let (session, text) = match answer {
                Proxy::Event { session, message } if message.contains("cib_diff_notify") => {
                    (session, "the CIB has changed".to_owned())
                }
                Proxy::Response { session, message, .. } | Proxy::Event { session, message } => {
                    let shown = || message.split_whitespace().collect::<Vec<_>>().join(" ");
                    let reply = native::decode(&message).and_then(|reply| self.describe(&reply));
                    (session, reply.unwrap_or_else(|| shown().chars().take(MOST_SHOWN).collect()))
                }
                Proxy::Destroy { session } => (session, "closed".to_owned()),
                _ => continue,
            };
            let line = format!("{session} on {host}: {text}");
            lines.extend((!lines.contains(&line)).then_some(line));
        }
        lines.iter().for_each(|line| self.say(self.world.time, line));
    }

    /// `None` for a reply that says nothing to a checker, or of the status.
    pub(super) fn describe(&mut self, reply: &Reply) -> Option<String> {
        Some(match reply {
            Reply::Checks(CheckReply::Due(due)) => {
                self.stamps.insert(due.node.to_string(), due.stamp);
                let (orders, copies) = (due.orders.len(), due.copies.len());
                format!("the checker of {} is woken: {orders} orders, {copies} second copies", due.node)
            }
            Reply::Checks(CheckReply::Reports(all)) => {
                format!("reports: {}", Vec::from_iter(all.iter().map(|it| it.text.as_str())).join(", "))
            }
            Reply::Checks(CheckReply::Unavailable(reason)) => format!("no reports: {reason}"),
            Reply::Checks(CheckReply::Ordered(_)) => "the checks are ordered".to_owned(),
            Reply::Status(status) => format!("{} has {} monitors", status.name, status.recurring),
            _ => return None,
        })
    }
}
