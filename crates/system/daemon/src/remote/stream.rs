//! An authenticated stream between a cluster node and a remote host, with the shared key or with certificates.
//!
//! Keys and certificates are read for each connection, so new ones need no restart.

use std::io;
use std::sync::Arc;

use cluster::remote::LinkEnd;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream};

use super::certificates::Certificates;
use super::gnutls::Gnutls;
use super::shared_key::Session;
use super::{PIECE, Side, setting};

/// Where the key is, unless this host's settings name another file (rule 4.72.2).
const KEY: &str = "/etc/pacemaker/authkey";

/// What one side authenticates with.
pub(crate) struct Credentials(Kind);

enum Kind {
    SharedKey { library: &'static Gnutls, key: Vec<u8>, side: Side },
    Client(TlsConnector),
    Server(TlsAcceptor),
}

pub(crate) enum Stream {
    SharedKey(Session),
    Certificates(Mutex<ReadHalf<TlsStream<TcpStream>>>, Mutex<WriteHalf<TlsStream<TcpStream>>>),
}

impl Credentials {
    /// Reads what this host's settings name.
    pub(crate) fn of_host(side: Side) -> Result<Credentials, LinkEnd> {
        let kind = match (Certificates::of_host().map_err(LinkEnd::Refused)?, side) {
            (Some(own), Side::Client) => own.client().map(|config| Kind::Client(Arc::new(config).into())),
            (Some(own), Side::Server) => own.server().map(|config| Kind::Server(Arc::new(config).into())),
            (None, side) => {
                let library = Gnutls::open().map_err(LinkEnd::NotInstalled)?;
                key().map(|key| Kind::SharedKey { library, key, side })
            }
        };
        kind.map(Credentials).map_err(LinkEnd::Refused)
    }

    /// Does the TLS handshake. The caller limits its time.
    pub(crate) async fn authenticate(self, socket: TcpStream) -> Result<Stream, LinkEnd> {
        socket.set_nodelay(true).map_err(end)?;
        let stream: TlsStream<TcpStream> = match self.0 {
            Kind::SharedKey { library, key, side } => {
                let policy = setting("tls_priorities").unwrap_or_else(default_priorities);
                let session = Session::new(library, side, socket, key, &format!("{policy}:+DHE-PSK:+PSK"))
                    .map_err(|error| {
                        LinkEnd::Refused(format!("cannot set up TLS with the policy {policy}: {error}"))
                    })?;
                session.authenticate(&key_file()).await?;
                return Ok(Stream::SharedKey(session));
            }
            Kind::Client(connector) => {
                let name = socket.peer_addr().map_err(end)?.ip().into();
                connector.connect(name, socket).await.map_err(end)?.into()
            }
            Kind::Server(acceptor) => acceptor.accept(socket).await.map_err(end)?.into(),
        };
        let (reader, writer) = tokio::io::split(stream);
        Ok(Stream::Certificates(Mutex::new(reader), Mutex::new(writer)))
    }
}

impl Stream {
    /// Sends these bytes in records that hold nothing else.
    pub(super) async fn send(&self, bytes: &[u8]) -> Result<(), LinkEnd> {
        match self {
            Stream::SharedKey(session) => session.send(bytes).await.map_err(LinkEnd::Lost),
            Stream::Certificates(_, writer) => {
                let mut writer = writer.lock().await;
                writer.write_all(bytes).await.map_err(end)?;
                writer.flush().await.map_err(end)
            }
        }
    }

    /// The next bytes; none at the end of the stream.
    pub(super) async fn receive(&self) -> Result<Vec<u8>, LinkEnd> {
        match self {
            Stream::SharedKey(session) => session.receive().await.map_err(LinkEnd::Lost),
            Stream::Certificates(reader, _) => {
                let mut piece = Vec::with_capacity(PIECE);
                match reader.lock().await.read_buf(&mut piece).await {
                    Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => Err(end(error)),
                    _ => Ok(piece),
                }
            }
        }
    }
}

/// An error of the network may pass; one of TLS does not.
fn end(error: io::Error) -> LinkEnd {
    match error.kind() {
        io::ErrorKind::InvalidData => LinkEnd::Refused(format!(
            "TLS with certificates failed ({error}): both hosts need a valid certificate from the authority in PCMK_ca_file"
        )),
        _ => LinkEnd::Lost(error.to_string()),
    }
}

fn key_file() -> String {
    setting("authkey_location").unwrap_or_else(|| KEY.to_owned())
}

/// The system-wide crypto policy on distributions that have one, as in their builds of Pacemaker.
fn default_priorities() -> String {
    let has_policy = std::path::Path::new("/etc/crypto-policies/back-ends/gnutls.config").exists()
        && std::path::Path::new("/etc/redhat-release").exists();
    if has_policy { "@SYSTEM" } else { "NORMAL" }.to_owned()
}

/// The whole content of the file, a final newline included (rule 4.91.2).
fn key() -> Result<Vec<u8>, String> {
    let path = key_file();
    match std::fs::read(&path) {
        Ok(key) if key.is_empty() => Err(format!("the key in {path} is empty")),
        Ok(key) => Ok(key),
        Err(error) => Err(format!(
            "cannot read the key for remote nodes, {path}: {error}. Put the same file on all cluster nodes and remote hosts"
        )),
    }
}
