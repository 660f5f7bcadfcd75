//! `systole host serve`: answers other hosts. Nothing is done for somebody unknown but to look at an invitation or a
//! password, seldom and in small numbers.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use crate::identity::Identity;
use crate::limits::{Crowd, Failures};
use crate::wire::{self, Job, MAX_FIRST_MESSAGE, MAX_MESSAGE, Reason, Refusal, Reply, Request};
use crate::{Places, certificates, facts, fleet, now, operations, tls, units};

/// Connections at a time, and those of them that unknown hosts may have work done for.
const CONNECTIONS: usize = 64;
const STRANGERS: usize = 4;

/// How long a connection may take to say who it is and what it wants.
const GREETING: Duration = Duration::from_secs(20);

/// How long a node may take to send its request, which may have many files.
const TRANSFER: Duration = Duration::from_secs(120);

/// How often certificates are looked at, and lists of hosts compared.
const UPKEEP: Duration = Duration::from_secs(60 * 60);

struct Service {
    places: Places,
    connections: Arc<Semaphore>,
    strangers: Semaphore,
    failures: Mutex<Failures>,
}

/// Logs to standard error, from where systemd takes it; its journal has the times.
pub fn log_to_stderr() {
    let subscriber = tracing_subscriber::fmt().with_writer(io::stderr).without_time().with_ansi(false);
    subscriber.with_max_level(tracing::Level::INFO).with_target(false).init();
}

/// Serves until the process is ended.
///
/// # Errors
/// The port is taken, or the host's keys cannot be read or made.
pub fn run(places: &Places, port: u16) -> io::Result<()> {
    Identity::load(places)?;
    if let Err(error) = crate::roll::continue_after_boot(places) {
        tracing::warn!(%error, "cannot continue the roll that this host was leading");
    }
    let watched = places.clone();
    std::thread::Builder::new().spawn(move || crate::roll::rejoin::watch(&watched))?;
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().max_blocking_threads(16).build()?;
    runtime.block_on(async {
        let listener = listen(port).await?;
        tracing::info!(port, "the host service is listening");
        tokio::spawn(upkeep(places.clone()));
        serve(places, listener).await
    })
}

async fn serve(places: &Places, listener: TcpListener) -> io::Result<()> {
    let service = Arc::new(Service {
        places: places.clone(),
        connections: Arc::new(Semaphore::new(CONNECTIONS)),
        strangers: Semaphore::new(STRANGERS),
        failures: Mutex::default(),
    });
    let crowd = Crowd::default();
    loop {
        let permit = service.connections.clone().acquire_owned().await.map_err(io::Error::other)?;
        let (stream, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                // out of descriptors, say: that passes
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        let Some(place) = crowd.enter(peer.ip()) else {
            tracing::warn!(%peer, "a connection was closed: this address has too many");
            continue;
        };
        let service = service.clone();
        tokio::spawn(async move {
            match service.answer(stream, peer).await {
                // who only looks who is there says nothing
                Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => {
                    tracing::info!(%peer, %error, "a connection ended early");
                }
                _ => {}
            }
            drop((permit, place));
        });
    }
}

/// For both families, where the host has both.
async fn listen(port: u16) -> io::Result<TcpListener> {
    let named = |error: io::Error| io::Error::new(error.kind(), format!("port {port}: {error}"));
    match TcpListener::bind(("::", port)).await {
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => Err(named(error)),
        Err(_) => TcpListener::bind(("0.0.0.0", port)).await.map_err(named),
        bound => bound,
    }
}

async fn upkeep(places: Places) {
    loop {
        let places = places.clone();
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || look_after(&places)).await {
            tracing::warn!(%error, "the certificate or host list may be out of date");
        }
        tokio::time::sleep(UPKEEP).await;
    }
}

/// Renews the certificate in time, and hears what has happened while this host was away. One that was removed meanwhile
/// must not run alone (rule 6.6.3).
fn look_after(places: &Places) -> io::Result<()> {
    Identity::change(places, |identity| if identity.is_stale() { identity.renew() } else { Ok(()) })?;
    let removed_by = fleet::spread(places)?;
    let nodes = facts::nodes(places);
    // only nodes of its own cluster count, and not against a quorum that it shares with others
    let is_needed =
        || facts::gather(places, &[]).node.is_some_and(|node| node.has_quorum && node.online.len() > 1);
    if !removed_by.iter().any(|host| nodes.contains(host)) || is_needed() {
        return Ok(());
    }
    tracing::error!(
        by = removed_by.join(" "),
        "this host was removed from its cluster while it was away: it stays down until it joins again"
    );
    crate::files::replace(&places.removed(), b"", crate::PRIVATE, None)?;
    for job in [Job::Disable, Job::StopManager, Job::StopCorosync] {
        units::run(places, job).map_err(|refusal| io::Error::other(refusal.text))?;
    }
    Ok(())
}

impl Service {
    async fn answer(&self, stream: TcpStream, peer: SocketAddr) -> io::Result<()> {
        let identity = Identity::load(&self.places)?;
        stream.set_nodelay(true)?;
        let config = tls::server(&identity).map_err(io::Error::other)?;
        let accept = TlsAcceptor::from(Arc::new(config)).accept(stream);
        let mut stream = timeout(GREETING, accept).await??;
        let key = key_of(&stream);
        let caller = key.as_deref().and_then(|key| identity.hosts().owner(key));
        let (most, limit) = match caller {
            Some(caller) if self.is_listed(&identity, caller) => (wire::MAX_NODE_MESSAGE, TRANSFER),
            Some(_) => (MAX_MESSAGE, GREETING),
            None => (MAX_FIRST_MESSAGE, GREETING),
        };
        let request: Request = timeout(limit, wire::receive(&mut stream, most)).await??;
        let summary = request.summary();
        // it comes every few seconds
        let is_routine =
            matches!(request, Request::Notify(crate::notify::Job::Exchange(_) | crate::notify::Job::Served));
        let reply = match (caller, request) {
            (Some(caller), request) if request.is_for_members() => {
                self.member(&identity, caller, peer.ip(), request).await
            }
            (Some(caller), request) if request.is_for_nodes() && !self.is_node(&identity, caller) => {
                Err(Refusal::new(Reason::Denied, format!("{caller} is not a node of this host's cluster")))
            }
            (Some(_), request) => self.perform(request).await,
            (
                None,
                request @ (Request::Enter { .. }
                | Request::Adopt { .. }
                | Request::ExclusiveUnits { invitation: Some(_), .. }),
            ) => self.stranger(request, peer.ip()).await,
            (None, _) => Err(refuse(&identity, &facts::nodes(&self.places), key.as_deref())),
        };
        let from = caller.map_or_else(|| peer.ip().to_canonical().to_string(), str::to_owned);
        match &reply {
            Ok(_) if is_routine => {}
            Ok(_) => tracing::info!(from, "{summary}"),
            // further lines quote a program, and only the daemon can mask its secrets
            Err(refusal) => {
                tracing::warn!(from, why = refusal.text.lines().next(), "refused or failed: {summary}")
            }
        }
        timeout(GREETING, wire::send(&mut stream, reply)).await??;
        // the other side may have gone already
        let _ = tokio::io::AsyncWriteExt::shutdown(&mut stream).await;
        Ok(())
    }

    /// A remote node has no list of nodes, and takes every known host for one.
    fn is_node(&self, identity: &Identity, caller: &str) -> bool {
        self.is_listed(identity, caller)
            || facts::nodes(&self.places).is_empty() && units::active(&[units::REMOTE])[0]
    }

    /// Whether `corosync.conf` has the caller as a node.
    fn is_listed(&self, identity: &Identity, caller: &str) -> bool {
        let hosts = identity.hosts();
        // a host may be known under both its name and its address
        let owner = |node: &String| hosts.owner(&hosts.get(hosts.find(node)?)?.key);
        facts::nodes(&self.places).iter().any(|node| owner(node) == Some(caller))
    }

    async fn perform(&self, request: Request) -> Reply {
        let places = self.places.clone();
        let done = tokio::task::spawn_blocking(move || operations::perform(&places, request)).await;
        done.unwrap_or_else(|error| Err(Refusal::new(Reason::Failed, error.to_string())))
    }

    async fn member(&self, identity: &Identity, caller: &str, peer: IpAddr, request: Request) -> Reply {
        let (places, identity, caller) = (self.places.clone(), identity.clone(), caller.to_owned());
        let done = tokio::task::spawn_blocking(move || {
            match crate::membership::node_of(&places, &identity, &caller, peer) {
                // notifications have to work while the cluster does not
                Some(node)
                    if matches!(request, Request::Notify(_))
                        || crate::sync::is_live_member(&places, &node)? =>
                {
                    operations::perform(&places, request)
                }
                _ => Err(Refusal::new(
                    Reason::Denied,
                    format!("{caller} is not a member of this host's cluster"),
                )),
            }
        });
        done.await.unwrap_or_else(|error| Err(Refusal::new(Reason::Failed, error.to_string())))
    }

    async fn stranger(&self, request: Request, address: IpAddr) -> Reply {
        let failures = || self.failures.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(seconds) = failures().wait(address, now()) {
            let text = format!("too many wrong invitations or passwords: try again in {seconds} s");
            return Err(Refusal::new(Reason::Denied, text));
        }
        let Ok(_permit) = self.strangers.try_acquire() else {
            return Err(Refusal::new(Reason::Denied, "too many concurrent requests: try again in a moment"));
        };
        let reply = self.perform(request).await;
        if reply.as_ref().is_err_and(|refusal| refusal.reason == Reason::Denied) {
            failures().note(address, now());
        }
        reply
    }
}

fn key_of(stream: &TlsStream<TcpStream>) -> Option<String> {
    certificates::pin(stream.get_ref().1.peer_certificates()?.first()?)
}

/// A host that is no longer trusted may still be a node: it has been removed only if `nodes` goes on without it.
fn refuse(identity: &Identity, nodes: &[String], key: Option<&str>) -> Refusal {
    let former = key.and_then(|key| identity.hosts().former_owner(key));
    match former.is_some_and(|name| !nodes.is_empty() && nodes.iter().all(|node| node != name)) {
        true => {
            Refusal::new(Reason::Removed, format!("this host was removed, according to {}", identity.name))
        }
        false => Refusal::new(Reason::Unknown, format!("{} does not know this host", identity.name)),
    }
}

#[cfg(test)]
mod tests;
