//! Answers the requests of tools and agents on a remote host by asking the cluster (rule 4.74).
//!
//! A cluster node of this release takes them as they are. For any other they become calls of Pacemaker's servers.

use std::sync::Arc;
use std::time::Duration;

use cluster::remote::calls::{self, Call};
use cluster::remote::native;
use cluster::remote::tools::Server;
use cluster::{CibQuery, Client, Refusal, RefusalCode, Reply, Request};
use tokio::sync::oneshot;
use xml::Document;

use super::sessions::{Cluster, Connection, Disconnected, Session};
use crate::journal::Journal;

/// How long the DC has to answer: during an election there is none.
const PING: Duration = Duration::from_secs(2);

/// Pause between two looks at something that gives no signal.
const POLL: Duration = Duration::from_millis(500);

enum Failure {
    Disconnected,
    Refused(Refusal),
}

impl From<Disconnected> for Failure {
    fn from(_: Disconnected) -> Failure {
        Failure::Disconnected
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Failure {
        Failure::Refused(refusal)
    }
}

fn refused(code: RefusalCode, message: impl Into<String>) -> Failure {
    Failure::Refused(Refusal { code, message: message.into() })
}

fn unreadable() -> Failure {
    refused(RefusalCode::Failed, "the cluster's response is unreadable")
}

/// Answers one request. Without a connection `reply` is dropped, which the API reports as "not connected".
pub(super) async fn answer(
    cluster: Cluster,
    client: Client,
    request: Request,
    mut reply: oneshot::Sender<Reply>,
) {
    let answer = tokio::select! {
        answer = ask(&cluster, &client, &request) => answer,
        () = reply.closed() => return,
    };
    let _ = match answer {
        Ok(answer) => reply.send(answer),
        Err(Failure::Refused(refusal)) => reply.send(Reply::Refused(refusal)),
        Err(Failure::Disconnected) => return,
    };
}

/// A request that is safe to repeat follows the connection when that moves, so agents do not notice the move.
async fn ask(cluster: &Cluster, client: &Client, request: &Request) -> Result<Reply, Failure> {
    loop {
        let relay = Relay { connection: cluster.connection()?, client };
        let provider = relay.connection.provider;
        if !request.is_repeatable() {
            return relay.ask(request).await;
        }
        tokio::select! {
            biased;
            () = cluster.replaced(provider) => {}
            answer = relay.ask(request) => return answer,
        }
    }
}

/// Adds a journal entry for each change of the CIB while somebody follows the journal, so that `crm_mon` redraws.
pub(super) async fn watch(cluster: Cluster, journal: Arc<Journal>) {
    let client = &Client::of_cluster();
    loop {
        journal.followed().await;
        if let Ok(connection) = cluster.connection() {
            let relay = Relay { connection, client };
            let follow = async {
                let (mut session, _) = relay.begin(calls::watch()).await?;
                loop {
                    journal.cib_changed();
                    session.event().await?;
                }
            };
            let _: Result<(), Failure> = tokio::select! {
                end = follow => end,
                () = journal.unfollowed() => Ok(()),
                () = cluster.replaced(relay.connection.provider) => Ok(()),
            };
        }
        tokio::time::sleep(POLL).await;
    }
}

struct Relay<'a> {
    connection: Arc<Connection>,
    client: &'a Client,
}

impl Relay<'_> {
    async fn ask(&self, request: &Request) -> Result<Reply, Failure> {
        if request.right() == cluster::rights::Right::Root {
            return Err(refused(
                RefusalCode::Denied,
                "a remote node may not do this: run it on a cluster node",
            ));
        }
        if !self.connection.provider.is_native {
            return self.translate(request).await;
        }
        let mut session = self.connection.open(Server::Native);
        let answer = session.ask(&self.client.program, native::encode(&(self.client, request))).await?;
        native::decode(&answer).ok_or_else(unreadable)
    }

    async fn translate(&self, request: &Request) -> Result<Reply, Failure> {
        match request {
            Request::Query(query) => {
                Ok(Reply::Xml(calls::found(query, &self.call(calls::query(query)).await?)))
            }
            Request::Change(change) if !change.dry_run => self.perform([calls::change(change)?]).await,
            Request::UpdateAttribute(update) => {
                self.perform([calls::update(update, self.node_name().await?)]).await
            }
            Request::QueryAttribute { name: Some(name), node } | Request::QueryWithUnset { name, node } => {
                let answer = self.call(calls::query_attribute(name, node.as_deref())).await?;
                Ok(Reply::Attributes(calls::values(
                    name,
                    &answer,
                    matches!(request, Request::QueryWithUnset { .. }),
                )))
            }
            Request::Cleanup { resource, node, operation, interval, only_failed } => {
                let cib = self.call(calls::query(&CibQuery::default())).await?;
                let (cib, operation) = (calls::content(&cib).ok_or_else(unreadable)?, operation.as_deref());
                let mut all = Vec::new();
                for one in calls::histories(cib, resource.as_deref(), node.as_deref()) {
                    all.push(calls::clear_failures(Some(one.resource), Some(one.node), operation, *interval));
                    all.extend((!only_failed || one.has_failed(operation)).then(|| one.delete()));
                }
                self.perform(all).await
            }
            Request::Fence(request) => self.perform([calls::fence(request)]).await,
            Request::ConfirmFenced { target } => self.perform([calls::confirm_fenced(target)]).await,
            Request::Status => {
                let (name, membership, history, is_idle) = tokio::join!(
                    self.node_name(),
                    self.call(calls::membership()),
                    self.call(calls::fence_history()),
                    self.is_idle()
                );
                let mut status = calls::status(name?.clone(), &membership?, history.ok().as_ref());
                status.settled = is_idle;
                Ok(Reply::Status(Box::new(status)))
            }
            Request::Ping { node, .. } => self.perform([calls::ping_node(node)]).await,
            Request::WaitSettled => {
                while !self.is_idle().await {
                    tokio::time::sleep(POLL).await;
                }
                Ok(Reply::Done)
            }
            _ => Err(refused(
                RefusalCode::Failed,
                "on a remote node this needs a cluster that runs the same release of Systole: run it on a cluster node",
            )),
        }
    }

    async fn node_name(&self) -> Result<&String, Failure> {
        let ask = async || {
            let answer = self.call(calls::node_info()).await?;
            calls::content(&answer)
                .and_then(|node| node.attr("uname"))
                .map(str::to_owned)
                .ok_or_else(unreadable)
        };
        self.connection.node_name.get_or_try_init(ask).await
    }

    async fn is_idle(&self) -> bool {
        let Ok(Ok(answer)) = tokio::time::timeout(PING, self.call(calls::ping())).await else { return false };
        calls::content(&answer).and_then(|state| state.attr("crmd_state")) == Some("S_IDLE")
    }

    async fn perform(&self, all: impl Into<Vec<Call>>) -> Result<Reply, Failure> {
        for call in all.into() {
            self.call(call).await?;
        }
        Ok(Reply::Done)
    }

    async fn call(&self, call: Call) -> Result<Document, Failure> {
        let server = call.server;
        let (mut session, response) = self.begin(call).await?;
        // its response only acknowledges (rule 4.97.5)
        let text = if server == Server::Controller { session.event().await? } else { response };
        let answer = Document::parse(&text).map_err(|_| unreadable())?;
        calls::check(&answer)?;
        Ok(answer)
    }

    /// Sends a call in a new session; returns the response.
    async fn begin(&self, call: Call) -> Result<(Session, String), Failure> {
        let (mut session, program) = (self.connection.open(call.server), &self.client.program);
        if let Some(registration) = calls::registration(call.server, program) {
            session.ask(program, registration).await?;
        }
        let response = session.ask(program, call.message).await?;
        Ok((session, response))
    }
}
