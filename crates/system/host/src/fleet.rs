//! Asking hosts: all at once, each by its key, and this one without a connection.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use rustls::CertificateError;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::hosts::{Host, Hosts};
use crate::identity::Identity;
use crate::tls::{self, Authority};
use crate::wire::{self, Answer, Reason, Refusal, Reply, Request};
use crate::{Places, certificates, operations};

/// How long a host may take to take a connection.
const CONNECT: Duration = Duration::from_secs(5);

/// How long a busy host may take for the TLS handshake.
const HANDSHAKE: Duration = Duration::from_secs(20);

static REQUEST_TIMEOUT: OnceLock<Duration> = OnceLock::new();

/// Replaces the time limits of all requests that this process makes (rule 6.1.3).
pub fn set_request_timeout(limit: Duration) {
    REQUEST_TIMEOUT.get_or_init(|| limit);
}

const FIREWALLD: &str =
    "with firewalld, run 'firewall-cmd --reload; firewall-cmd --add-service=systole-host' there";

fn proxy_note() -> &'static str {
    let is_set =
        ["https_proxy", "HTTPS_PROXY", "all_proxy"].iter().any(|name| std::env::var_os(name).is_some());
    if is_set { " (hosts connect directly, not through the proxy of your environment)" } else { "" }
}

/// Why a host did not do what it was asked for.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Trouble {
    #[error("no answer from {0}: the host is off, or a firewall blocks TCP port {1}{proxy}; {FIREWALLD}", proxy = proxy_note())]
    Silent(String, u16),
    #[error(
        "nothing is listening on TCP port {1} of {0}: 'systemctl start systole-host' there starts the host service"
    )]
    NoService(String, u16),
    #[error("the name {0} cannot be resolved here: add it to DNS or /etc/hosts")]
    NoAddress(String),
    #[error("its certificate is {0} by the clock of this host: compare 'date' on both")]
    Clock(&'static str),
    #[error("an unexpected host answers on {0}: it was reinstalled, or belongs to another cluster now")]
    Stranger(String),
    #[error("{}", .0.text)]
    Refused(Refusal),
    #[error("the connection was lost: {0}")]
    Broken(String),
    #[error("it is not one of the known hosts")]
    Unknown,
}

impl Trouble {
    /// It cannot be reached at present, and may be left out where that is allowed.
    pub fn is_offline(&self) -> bool {
        matches!(
            self,
            Trouble::Silent(..) | Trouble::NoService(..) | Trouble::NoAddress(_) | Trouble::Broken(_)
        )
    }

    /// It has nothing to do with these hosts any more.
    pub fn is_stranger(&self) -> bool {
        let unknown = |refusal: &Refusal| matches!(refusal.reason, Reason::Unknown | Reason::Removed);
        matches!(self, Trouble::Stranger(_) | Trouble::Unknown)
            || matches!(self, Trouble::Refused(refusal) if unknown(refusal))
    }
}

/// Answers by hosts.
pub type Answers = BTreeMap<String, Result<Answer, Trouble>>;

/// The hosts that this one knows.
#[derive(Debug, Clone)]
pub struct Fleet {
    places: Places,
    identity: Arc<Identity>,
    /// This host's requests go to its host service too, and are not performed in this process.
    asks_own_service: bool,
}

impl Fleet {
    pub fn open(places: &Places) -> io::Result<Fleet> {
        Ok(Fleet {
            places: places.clone(),
            identity: Arc::new(Identity::load(places)?),
            asks_own_service: false,
        })
    }

    /// For requests that need the state or the environment of the host service.
    pub(crate) fn through_services(self) -> Fleet {
        Fleet { asks_own_service: true, ..self }
    }

    /// The same with other known hosts, which are not stored.
    pub(crate) fn with_hosts(mut self, hosts: Hosts) -> Fleet {
        Arc::make_mut(&mut self.identity).trust.hosts = hosts;
        self
    }

    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// The known host that is this node.
    pub fn host_of(&self, node: &str) -> Option<String> {
        self.identity.hosts().find(node).map(str::to_owned)
    }

    pub fn ask(&self, host: &str, request: &Request) -> Result<Answer, Trouble> {
        self.ask_all(&[host.to_owned()], request).remove(host).unwrap_or(Err(Trouble::Unknown))
    }

    /// The content with which a host answers.
    pub fn content(&self, host: &str, request: &Request) -> Result<crate::Secret, Trouble> {
        match self.ask(host, request)? {
            Answer::Content(content) => Ok(content),
            _ => Err(Trouble::Broken(format!("unexpected answer to: {request}"))),
        }
    }

    /// Asks all of them at once, and waits for all.
    pub fn ask_all(&self, hosts: &[String], request: &Request) -> Answers {
        self.ask_each(hosts.iter().map(|host| (host.clone(), request.clone())).collect())
    }

    pub(crate) fn ask_each(&self, requests: Vec<(String, Request)>) -> Answers {
        let broken = |error: io::Error| Trouble::Broken(error.to_string());
        let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => runtime,
            Err(error) => {
                let trouble = broken(error);
                return requests.into_iter().map(|(host, _)| (host, Err(trouble.clone()))).collect();
            }
        };
        runtime.block_on(async {
            let mut running = JoinSet::new();
            for (host, request) in requests {
                let fleet = self.clone();
                running.spawn(async move {
                    let answer = fleet.one(&host, request).await;
                    (host, answer)
                });
            }
            running.join_all().await.into_iter().collect()
        })
    }

    async fn one(&self, host: &str, request: Request) -> Result<Answer, Trouble> {
        if host == self.identity.name && !self.asks_own_service {
            let places = self.places.clone();
            let done = tokio::task::spawn_blocking(move || operations::perform(&places, request)).await;
            return done.map_err(|error| Trouble::Broken(error.to_string()))?.map_err(Trouble::Refused);
        }
        let known = self.identity.hosts().get(host).ok_or(Trouble::Unknown)?;
        let authority = Authority::expecting(Some(self.identity.fingerprint()));
        converse(known, Some(&self.identity), authority, &request).await
    }
}

/// Compares the list of hosts with all others; who cannot be reached hears it later. Gives the hosts that say that this
/// one was removed.
pub fn spread(places: &Places) -> io::Result<Vec<String>> {
    let fleet = Fleet::open(places)?;
    let request = Request::Hosts(fleet.identity.hosts().clone());
    let mut removed_by = Vec::new();
    for (host, answer) in fleet.ask_all(&fleet.identity.others(), &request) {
        match answer {
            Ok(Answer::Hosts(hosts)) => drop(Identity::change(places, |identity| identity.merge(&hosts))?),
            Err(Trouble::Refused(refusal)) if refusal.reason == Reason::Removed => removed_by.push(host),
            _ => {}
        }
    }
    Ok(removed_by)
}

/// A host that was met for the first time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Met {
    /// Who it belongs to, for a person to compare.
    pub fingerprint: String,
    pub address: IpAddr,
    /// The address of this host that leads there.
    pub own_address: IpAddr,
}

/// Asks a host that does not know this one yet. It must belong to the authority with this fingerprint.
pub fn first_contact(
    address: &str,
    port: u16,
    fingerprint: &str,
    request: &Request,
) -> Result<Answer, Trouble> {
    let authority = Authority::expecting(Some(fingerprint.to_owned()));
    let host = unknown(address, port);
    block(converse(&host, None, authority, request))
}

/// Sees who answers there, and says nothing.
pub fn look(address: &str, port: u16) -> Result<Met, Trouble> {
    let authority = Authority::expecting(None);
    let host = unknown(address, port);
    let stream = block(connect(&host, None, authority.clone()))?;
    let stream = stream.get_ref().0;
    let broken = |error: io::Error| Trouble::Broken(error.to_string());
    Ok(Met {
        fingerprint: authority.seen().unwrap_or_default(),
        address: stream.peer_addr().map_err(broken)?.ip().to_canonical(),
        own_address: stream.local_addr().map_err(broken)?.ip().to_canonical(),
    })
}

/// Whether the host that answers at this address has this key.
pub(crate) fn has_key(identity: &Identity, host: &Host) -> bool {
    block(connect(host, Some(identity), Authority::expecting(Some(identity.fingerprint())))).is_ok()
}

fn unknown(address: &str, port: u16) -> Host {
    Host {
        changed: 0,
        removed: false,
        address: address.to_owned(),
        port,
        key: String::new(),
        was_remote: false,
    }
}

fn block<T>(work: impl Future<Output = Result<T, Trouble>>) -> Result<T, Trouble> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Trouble::Broken(error.to_string()))?.block_on(work)
}

type Stream = tokio_rustls::client::TlsStream<TcpStream>;

async fn converse(
    host: &Host,
    identity: Option<&Identity>,
    authority: Arc<Authority>,
    request: &Request,
) -> Result<Answer, Trouble> {
    request.check_guard().map_err(Trouble::Refused)?;
    let mut stream = connect(host, identity, authority).await?;
    let broken = |error: io::Error| match error.kind() {
        io::ErrorKind::UnexpectedEof => Trouble::Broken("the host closed it without a response".to_owned()),
        _ => Trouble::Broken(error.to_string()),
    };
    wire::send(&mut stream, request).await.map_err(broken)?;
    let given = REQUEST_TIMEOUT.get().filter(|_| !matches!(request, Request::AwaitOnline { .. }));
    let limit = given.copied().unwrap_or_else(|| request.patience());
    let reply = timeout(limit, wire::receive::<Reply>(&mut stream, request.largest_answer())).await;
    let reply = reply
        .map_err(|_| Trouble::Broken(format!("no answer within {} s to: {request}", limit.as_secs())))?;
    reply.map_err(broken)?.map_err(Trouble::Refused)
}

async fn connect(
    host: &Host,
    identity: Option<&Identity>,
    authority: Arc<Authority>,
) -> Result<Stream, Trouble> {
    let place = (host.address.as_str(), host.port);
    let silent = || Trouble::Silent(host.address.clone(), host.port);
    let stream = timeout(CONNECT, TcpStream::connect(place)).await.map_err(|_| silent())?;
    let stream = stream.map_err(|error| match error.kind() {
        io::ErrorKind::ConnectionRefused => Trouble::NoService(host.address.clone(), host.port),
        _ if error.raw_os_error().is_none() => Trouble::NoAddress(host.address.clone()),
        _ => silent(),
    })?;
    // small messages in turns: Nagle's algorithm would add 40 ms to each
    let _ = stream.set_nodelay(true);
    let config = tls::client(identity, authority).map_err(|error| Trouble::Broken(error.to_string()))?;
    // names do not matter: the key is compared below
    let name = ServerName::IpAddress(IpAddr::from([127, 0, 0, 1]).into());
    let stream = timeout(HANDSHAKE, TlsConnector::from(Arc::new(config)).connect(name, stream)).await;
    let stream = stream.map_err(|_| silent())?.map_err(|error| distrust(host, &error))?;
    let shown = stream.get_ref().1.peer_certificates().and_then(|chain| certificates::pin(chain.first()?));
    if !host.key.is_empty() && shown.as_ref() != Some(&host.key) {
        return Err(Trouble::Stranger(host.address.clone()));
    }
    Ok(stream)
}

/// What a failed handshake means.
fn distrust(host: &Host, error: &io::Error) -> Trouble {
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    match inner {
        Some(rustls::Error::InvalidCertificate(CertificateError::Expired)) => Trouble::Clock("expired"),
        Some(rustls::Error::InvalidCertificate(CertificateError::NotValidYet)) => {
            Trouble::Clock("not valid yet")
        }
        Some(rustls::Error::InvalidCertificate(_)) => Trouble::Stranger(host.address.clone()),
        _ => Trouble::Broken(error.to_string()),
    }
}
