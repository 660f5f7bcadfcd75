//! Sessions with the cluster's servers through its connection (rule 4.96). Tasks hold [`Session`]s; the driver routes
//! their messages with [`Sessions`].

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::remote::proxy::{self, Proxy};
use cluster::remote::server::{Effect, Provider, Server};
use cluster::remote::{LinkId, tools};
use tokio::sync::{OnceCell, mpsc, watch};

/// Most unread messages of a session. Only notifications of changes can be more, and those may be dropped.
const MOST_UNREAD: usize = 16;

/// There is no connection to the cluster, or it closed the session.
#[derive(Debug)]
pub(super) struct Disconnected;

/// What a task asks of the driver.
pub(super) enum Order {
    Open { link: LinkId, session: String, server: tools::Server, inbox: mpsc::Sender<Proxy> },
    Send(proxy::Request),
    Close(String),
}

/// The way to the cluster, whichever node is connected.
#[derive(Clone)]
pub(super) struct Cluster {
    orders: mpsc::UnboundedSender<Order>,
    connection: watch::Sender<Option<Arc<Connection>>>,
}

/// The connection of one cluster node.
pub(super) struct Connection {
    pub provider: Provider,
    /// What that cluster calls this host.
    pub node_name: OnceCell<String>,
    orders: mpsc::UnboundedSender<Order>,
}

/// Closed when it is dropped.
pub(super) struct Session {
    id: String,
    requests: u32,
    inbox: mpsc::Receiver<Proxy>,
    /// An event that came before the response.
    early: Option<String>,
    orders: mpsc::UnboundedSender<Order>,
}

#[derive(Default)]
pub(super) struct Sessions(BTreeMap<String, (LinkId, mpsc::Sender<Proxy>)>);

impl Cluster {
    pub(super) fn new() -> (Cluster, mpsc::UnboundedReceiver<Order>) {
        let (orders, receiver) = mpsc::unbounded_channel();
        (Cluster { orders, connection: watch::Sender::new(None) }, receiver)
    }

    pub(super) fn set_provider(&self, provider: Option<Provider>) {
        if self.connection().ok().map(|connection| connection.provider) != provider {
            let (node_name, orders) = (OnceCell::new(), self.orders.clone());
            self.connection
                .send_replace(provider.map(|provider| Arc::new(Connection { provider, node_name, orders })));
        }
    }

    pub(super) fn connection(&self) -> Result<Arc<Connection>, Disconnected> {
        self.connection.borrow().clone().ok_or(Disconnected)
    }

    /// Waits until the current connection is another one than this, or none.
    pub(super) async fn replaced(&self, old: Provider) {
        let mut current = self.connection.subscribe();
        let _ = current.wait_for(|now| now.as_ref().is_none_or(|now| now.provider != old)).await;
    }
}

impl Connection {
    pub(super) fn open(&self, server: tools::Server) -> Session {
        let (id, (sender, inbox)) = (crate::setup::uuid(), mpsc::channel(MOST_UNREAD));
        // without a driver the inbox is closed
        let _ = self.orders.send(Order::Open {
            link: self.provider.link,
            session: id.clone(),
            server,
            inbox: sender,
        });
        Session { id, requests: 0, inbox, early: None, orders: self.orders.clone() }
    }
}

impl Session {
    /// Sends a message and waits for its response.
    pub(super) async fn ask(&mut self, program: &str, message: String) -> Result<String, Disconnected> {
        self.requests += 1;
        let request = proxy::Request::blocking(&self.id, self.requests, program, message);
        self.orders.send(Order::Send(request)).map_err(|_| Disconnected)?;
        loop {
            match self.inbox.recv().await {
                Some(Proxy::Response { message, .. }) => return Ok(message),
                Some(Proxy::Event { message, .. }) => self.early = Some(message),
                _ => return Err(Disconnected),
            }
        }
    }

    pub(super) async fn event(&mut self) -> Result<String, Disconnected> {
        if let Some(message) = self.early.take() {
            return Ok(message);
        }
        match self.inbox.recv().await {
            Some(Proxy::Event { message, .. }) => Ok(message),
            _ => Err(Disconnected),
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        let _ = self.orders.send(Order::Close(std::mem::take(&mut self.id)));
    }
}

impl Sessions {
    pub(super) fn obey(&mut self, order: Order, executor: &mut Server, out: &mut Vec<Effect>) {
        match order {
            Order::Open { link, session, server, inbox } => {
                if executor.provider().is_some_and(|provider| provider.link == link) {
                    self.0.insert(session.clone(), (link, inbox));
                    executor.forward(link, Proxy::New { session, server: server.name().to_owned() }, out);
                }
            }
            Order::Send(request) => {
                if let Some((link, _)) = self.0.get(&request.session) {
                    executor.forward(*link, Proxy::Request(request), out);
                }
            }
            Order::Close(session) => {
                if let Some((link, _)) = self.0.remove(&session) {
                    executor.forward(link, Proxy::Destroy { session }, out);
                }
            }
        }
    }

    /// Hands a message of the cluster to its session.
    pub(super) fn deliver(&mut self, proxy: Proxy) {
        match &proxy {
            Proxy::Response { session, .. } | Proxy::Event { session, .. } => {
                if let Some((_, inbox)) = self.0.get(session) {
                    let _ = inbox.try_send(proxy);
                }
            }
            Proxy::Destroy { session } => drop(self.0.remove(session)),
            _ => {}
        }
    }

    /// Ends the sessions of a link that is gone (rule 4.96.6).
    pub(super) fn cut(&mut self, gone: LinkId) {
        self.0.retain(|_, (link, _)| *link != gone);
    }
}
