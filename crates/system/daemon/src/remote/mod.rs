//! Connections between cluster nodes and remote hosts, for both ends: TCP, TLS, bytes in and out.
//!
//! What is said over them is the node's business (`cluster::remote`). A remote host that does not take what it is sent,
//! or sends without end, holds up nobody else.

pub(crate) mod certificates;
mod gnutls;
mod shared_key;
mod stream;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use cluster::Input;
use cluster::remote::{LinkEnd, LinkEvent, LinkId, LinkOrder, Records};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

pub(crate) use stream::{Credentials, Stream};

/// Time for an attempt to connect (rule 4.71.2).
const ATTEMPT: Duration = Duration::from_secs(10);

/// Most bytes that may wait for a remote host that does not take them.
const MOST_WAITING: usize = 64 << 20;

/// Largest piece that is read at once: that of a TLS record.
const PIECE: usize = 16 << 10;

/// The cluster node is the client, the remote host the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Client,
    Server,
}

/// All links of this node.
pub(crate) struct Links {
    open: BTreeMap<LinkId, Link>,
    results: mpsc::Sender<Input>,
}

struct Link {
    records: mpsc::UnboundedSender<Records>,
    waiting: Arc<AtomicUsize>,
    task: tokio::task::AbortHandle,
}

impl Links {
    pub(crate) fn new(results: mpsc::Sender<Input>) -> Links {
        Links { open: BTreeMap::new(), results }
    }

    /// Does what the node wants; never waits.
    pub(crate) fn order(&mut self, id: LinkId, order: LinkOrder) {
        match order {
            LinkOrder::Open { host, port } => self.add(id, connect(host, port)),
            LinkOrder::Send(records) => {
                let Some(link) = self.open.get(&id) else { return };
                let waiting = link.waiting.fetch_add(records.len(), Ordering::Relaxed) + records.len();
                if waiting > MOST_WAITING {
                    self.give_up(id);
                    return;
                }
                // one that has ended has told so
                let _ = link.records.send(records);
            }
            // what waits is still sent: the queue ends with its sender
            LinkOrder::Close => drop(self.open.remove(&id)),
        }
    }

    /// Serves the stream that `opening` gives.
    pub(crate) fn add(
        &mut self,
        id: LinkId,
        opening: impl Future<Output = Result<Stream, LinkEnd>> + Send + 'static,
    ) {
        self.open.retain(|_, link| !link.task.is_finished());
        let (records, queue) = mpsc::unbounded_channel();
        let waiting = Arc::new(AtomicUsize::new(0));
        let task =
            tokio::spawn(serve(id, opening, queue, waiting.clone(), self.results.clone())).abort_handle();
        self.open.insert(id, Link { records, waiting, task });
    }

    fn give_up(&mut self, id: LinkId) {
        if let Some(link) = self.open.remove(&id) {
            link.task.abort();
            let end = LinkEnd::Lost("it does not take what it is sent".to_owned());
            let results = self.results.clone();
            tokio::spawn(async move { tell(&results, id, LinkEvent::Closed(end)).await });
        }
    }
}

async fn tell(results: &mpsc::Sender<Input>, link: LinkId, event: LinkEvent) {
    // at the end of the daemon nobody wants to know
    let _ = results.send(Input::Remote { link, event }).await;
}

/// Connects, and hands on what comes and what is to be sent, until either side ends it.
async fn serve(
    id: LinkId,
    opening: impl Future<Output = Result<Stream, LinkEnd>>,
    mut queue: mpsc::UnboundedReceiver<Records>,
    waiting: Arc<AtomicUsize>,
    results: mpsc::Sender<Input>,
) {
    let opened = tokio::select! {
        opened = opening => opened,
        // nothing is sent before it is open. A late handshake would throw out the node that has connected since
        _ = queue.recv() => return,
    };
    let session = match opened {
        Ok(session) => session,
        Err(end) => return tell(&results, id, LinkEvent::Closed(end)).await,
    };
    tell(&results, id, LinkEvent::Open).await;
    let sending = async {
        while let Some(records) = queue.recv().await {
            // a record must not hold bytes of two messages, nor header and content (rule 4.92.4)
            session.send(&records.header).await?;
            session.send(&records.payload).await?;
            waiting.fetch_sub(records.len(), Ordering::Relaxed);
        }
        Ok(())
    };
    let receiving = async {
        loop {
            let bytes = session.receive().await?;
            if bytes.is_empty() {
                return Err(LinkEnd::Lost("the peer closed the connection".to_owned()));
            }
            tell(&results, id, LinkEvent::Received(bytes)).await;
        }
    };
    let end = tokio::select! {
        end = sending => end,
        end = receiving => end,
    };
    // the node knows of what it ended itself
    if let Err(end) = end {
        tell(&results, id, LinkEvent::Closed(end)).await;
    }
}

async fn connect(host: String, port: Option<u16>) -> Result<Stream, LinkEnd> {
    let port = port.map_or_else(default_port, Ok).map_err(LinkEnd::Refused)?;
    let credentials = Credentials::of_host(Side::Client)?;
    let attempt = async {
        let socket =
            TcpStream::connect((&*host, port)).await.map_err(|error| LinkEnd::Lost(error.to_string()))?;
        credentials.authenticate(socket).await
    };
    let named = |reason: &str| format!("{host} port {port}: {reason}");
    match tokio::time::timeout(ATTEMPT, attempt).await {
        Ok(Ok(stream)) => Ok(stream),
        Ok(Err(LinkEnd::Lost(reason))) => Err(LinkEnd::Lost(named(&reason))),
        Ok(Err(end)) => Err(LinkEnd::Refused(named(end.reason()))),
        Err(_) => Err(LinkEnd::Lost(named(&format!("no answer within {} s", ATTEMPT.as_secs())))),
    }
}

/// A setting of this host that is not empty.
pub(crate) fn setting(name: &str) -> Option<String> {
    crate::host_setting(name).filter(|value| !value.is_empty())
}

/// The port of remote hosts where nothing else names one (rule 4.72.1).
pub(crate) fn default_port() -> Result<u16, String> {
    let Some(text) = setting("remote_port") else { return Ok(cluster::remote::host::PORT) };
    let port = text.parse().ok().filter(|port| *port > 0);
    port.ok_or_else(|| format!("PCMK_remote_port={text} is not a port: use a number from 1 to 65535"))
}
