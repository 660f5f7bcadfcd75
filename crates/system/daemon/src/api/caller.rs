//! Who asks, and the only way to what is asked for: no route gets at the node, its journal or its agents but as
//! somebody, whose rights the node looks at (`cluster::rights`).

use std::sync::Arc;
use std::time::Duration;

use api::{
    AGENT_HEADER, COMMAND_HEADER, INVOCATION_HEADER, LOGIN_HEADER, Problem, SESSION_HEADER, USER_HEADER,
    plain,
};
use axum::extract::FromRequestParts;
use axum::http::header::USER_AGENT;
use axum::http::request::Parts;
use cluster::{Client, Reply, Request};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::peer::Peer;
use super::sessions::Sessions;
use super::{Context, Failure};

/// Longest name of a program that is taken, in bytes.
const MAX_PROGRAM: usize = 64;

/// Longest command that is remembered, in bytes.
const MAX_COMMAND: usize = 4 << 10;

/// Connections of root at a time that follow the journal: they stay, and must leave others for the agents. Other users
/// have their bound for all of theirs.
const ROOTS_FOLLOWERS: usize = 256;

/// What the routes are given to share. Only a caller opens it.
#[derive(Clone)]
pub(super) struct Locked {
    context: Context,
    followers: Arc<Semaphore>,
    pub(super) sessions: Sessions,
}

impl Locked {
    pub(super) fn new(context: Context) -> Locked {
        Locked {
            context,
            followers: Arc::new(Semaphore::new(ROOTS_FOLLOWERS)),
            sessions: Sessions::default(),
        }
    }
}

/// Somebody who may use the interface.
#[derive(Clone)]
pub(super) struct Caller {
    pub client: Client,
    pub context: Context,
    /// Places for those who follow the journal, if it is root's connection.
    followers: Option<Arc<Semaphore>>,
}

impl FromRequestParts<Locked> for Caller {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, locked: &Locked) -> Result<Self, Failure> {
        let nobody = || Problem::new("permission-denied", 4, "cannot identify the caller");
        let peer = parts.extensions.get::<Peer>().cloned().ok_or_else(nobody)?;
        let header = |name| parts.headers.get(name).and_then(|value| value.to_str().ok());
        let peer = match parts.headers.get(SESSION_HEADER) {
            // one that is no text is nobody's
            Some(key) => locked.sessions.user_of(key.to_str().unwrap_or_default())?.on(&peer),
            None => peer,
        };
        peer.check()?;
        let agent = header(USER_AGENT.as_str()).and_then(|agent| agent.split(['/', ' ']).next());
        let program = agent.filter(|name| !name.is_empty() && name.len() <= MAX_PROGRAM).unwrap_or("api");
        let followers = peer.is_privileged().then(|| locked.followers.clone());
        let mut client = peer.on_behalf_of(header(USER_HEADER)).await.client(program.to_owned());
        let told = |name, most| header(name).map(plain).filter(|text| !text.is_empty() && text.len() <= most);
        client.command = told(COMMAND_HEADER, MAX_COMMAND).map(|it| cib::mask::Mask::default().text(&it));
        client.invocation = told(INVOCATION_HEADER, MAX_PROGRAM);
        // others could blame somebody
        client.login = told(LOGIN_HEADER, MAX_PROGRAM).filter(|_| !client.restricted);
        client.agent = told(AGENT_HEADER, MAX_COMMAND).filter(|_| !client.restricted);
        Ok(Caller { client, context: locked.context.clone(), followers })
    }
}

impl Caller {
    /// The same under the name that a program gives itself in its request, if it does.
    pub(super) fn using(mut self, program: &str) -> Caller {
        if !program.is_empty() {
            self.client.program = program.to_owned();
        }
        self
    }

    /// A place for following the journal, to be held as long; nothing if none is needed.
    pub(super) fn place_to_follow(&self) -> Result<Option<OwnedSemaphorePermit>, Failure> {
        let Some(followers) = self.followers.clone() else { return Ok(None) };
        let busy = || Problem::new("busy", 75, "root has too many event streams open: close some");
        Ok(Some(followers.try_acquire_owned().map_err(|_| busy())?))
    }

    /// Asks the node.
    pub(super) async fn ask(&self, request: Request, limit: Option<Duration>) -> Result<Reply, Failure> {
        self.context.ask(self.client.clone(), request, limit).await
    }
}
