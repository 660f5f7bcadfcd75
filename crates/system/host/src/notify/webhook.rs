//! Posts a message as JSON. No error names any part of the URL.

use std::io::{self, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{CertificateError, ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use super::Message;

/// For a connection, and for the answer.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The trusted authorities on Debian, RHEL and SUSE.
const BUNDLES: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"];

pub(super) struct Url {
    tls: bool,
    /// `USER:PASSWORD`.
    login: Option<Vec<u8>>,
    /// With the port, if that was given.
    authority: String,
    host: String,
    port: u16,
    path: String,
}

fn unescaped(text: &str) -> Vec<u8> {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        match part.get(..2).and_then(|it| u8::from_str_radix(it, 16).ok()) {
            Some(byte) => bytes.extend([byte].iter().chain(&part.as_bytes()[2..])),
            None => bytes.extend(b"%".iter().chain(part.as_bytes())),
        }
    }
    bytes
}

impl Url {
    pub fn parse(text: &str) -> Result<Url, String> {
        let (scheme, rest) = text.split_once("://").unwrap_or_default();
        let tls = scheme.eq_ignore_ascii_case("https");
        if !tls && !scheme.eq_ignore_ascii_case("http") {
            return Err("a webhook's URL begins with https:// or http://".to_owned());
        }
        if text.len() > 2000 || !text.bytes().all(|it| it.is_ascii_graphic()) {
            return Err(
                "a webhook's URL has at most 2000 characters; percent-encode spaces and other special ones"
                    .to_owned(),
            );
        }
        let rest = rest.split('#').next().unwrap_or(rest);
        let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let (login, authority) =
            authority.rsplit_once('@').map_or((None, authority), |(login, it)| (Some(unescaped(login)), it));
        let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
            Some((host, port)) => (
                host,
                port.parse()
                    .ok()
                    .filter(|it| *it > 0)
                    .ok_or("the URL's port is not a number from 1 to 65535")?,
            ),
            None => (authority, if tls { 443 } else { 80 }),
        };
        let host = host.trim_start_matches('[').trim_end_matches(']').to_owned();
        ServerName::try_from(&*host).map_err(|_| "the URL has no valid host")?;
        Ok(Url {
            tls,
            login,
            authority: authority.to_owned(),
            host,
            port,
            path: format!("/{}", path.strip_prefix('/').unwrap_or(path)),
        })
    }

    pub fn shown(&self) -> String {
        format!("{}://{}/...", if self.tls { "https" } else { "http" }, self.authority)
    }

    fn request(&self, body: &str) -> String {
        let encoded = |it| base64::engine::general_purpose::STANDARD.encode(it);
        let login = self
            .login
            .as_ref()
            .map(|it| format!("Authorization: Basic {}\r\n", encoded(it)))
            .unwrap_or_default();
        format!(
            "POST {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: systole\r\n{login}Content-Type: application/json\r\nContent-Length: {}\r\n\
             Connection: close\r\n\r\n{body}",
            self.path,
            self.authority,
            body.len()
        )
    }
}

fn body(message: &Message) -> String {
    let Message { id, cluster, node, entries, .. } = message;
    let event = entries.first().map(|it| &it.event);
    serde_json::json!({
        "text": message.text(), "title": message.subject(), "event": event, "id": id, "time": message.time(), "cluster": cluster,
        "node": node, "services": entries,
    })
    .to_string()
}

fn authorities() -> RootCertStore {
    let mut store = RootCertStore::empty();
    let bundle = BUNDLES.iter().find_map(|it| std::fs::read(it).ok()).unwrap_or_default();
    store.add_parsable_certificates(CertificateDer::pem_slice_iter(&bundle).flatten());
    store
}

pub(super) fn send(url: &str, message: &Message) -> io::Result<()> {
    post(&Url::parse(url).map_err(io::Error::other)?, &body(message), authorities)
}

fn post(url: &Url, body: &str, authorities: impl FnOnce() -> RootCertStore) -> io::Result<()> {
    let addresses = (&*url.host, url.port)
        .to_socket_addrs()
        .map_err(|_| io::Error::other("its host name cannot be resolved"))?;
    let mut stream = Err(io::Error::other("its host has no address"));
    for address in addresses.take(3) {
        stream = stream.or_else(|_| TcpStream::connect_timeout(&address, TIMEOUT));
    }
    let stream = Limited { stream: stream.map_err(explained)?, deadline: Instant::now() + TIMEOUT };
    if !url.tls {
        return converse(stream, &url.request(body));
    }
    let authorities = authorities();
    if authorities.is_empty() {
        return Err(io::Error::other(
            "this host trusts no certificate authority; install the package ca-certificates",
        ));
    }
    let builder =
        ClientConfig::builder_with_provider(crate::tls::provider()).with_safe_default_protocol_versions();
    let config = builder.map_err(io::Error::other)?.with_root_certificates(authorities).with_no_client_auth();
    let name = ServerName::try_from(url.host.clone()).map_err(io::Error::other)?;
    let connection = ClientConnection::new(Arc::new(config), name).map_err(io::Error::other)?;
    converse(StreamOwned::new(connection, stream), &url.request(body))
}

fn converse(mut stream: impl Read + Write, request: &str) -> io::Result<()> {
    let mut head = [0; 12];
    let sent = stream.write_all(request.as_bytes()).and_then(|()| stream.flush());
    sent.and_then(|()| stream.read_exact(&mut head)).map_err(explained)?;
    // a server may take a connection that is closed early for a failure
    let _ = stream.read(&mut [0; 16384]);
    let status = str::from_utf8(&head[9..])
        .ok()
        .and_then(|it| it.parse::<u16>().ok())
        .filter(|_| head.starts_with(b"HTTP/"));
    match status {
        Some(200..300) => Ok(()),
        Some(status @ 300..400) => Err(io::Error::other(format!(
            "it answers with a redirection (HTTP {status}), which is not followed"
        ))),
        Some(status) => Err(io::Error::other(format!("it answers with HTTP {status}"))),
        None => Err(io::Error::other("its answer is not HTTP")),
    }
}

fn explained(error: io::Error) -> io::Error {
    use rustls::Error::InvalidCertificate;
    io::Error::other(match (error.get_ref().and_then(|it| it.downcast_ref()), error.kind()) {
        (Some(InvalidCertificate(CertificateError::UnknownIssuer)), _) => {
            "its certificate is not from an authority that this host trusts".to_owned()
        }
        (
            Some(InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )),
            _,
        ) => "its certificate is for another name".to_owned(),
        (Some(InvalidCertificate(_)), _) => {
            "its certificate has expired, is self-signed, or is invalid in another way".to_owned()
        }
        (Some(_), _) => "the TLS handshake has failed".to_owned(),
        (None, io::ErrorKind::TimedOut | io::ErrorKind::WouldBlock) => {
            format!("no answer within {} s", TIMEOUT.as_secs())
        }
        (None, io::ErrorKind::UnexpectedEof) => "it has closed the connection without an answer".to_owned(),
        (None, kind) => kind.to_string(),
    })
}

/// A connection with one deadline for all of its reads and writes.
struct Limited {
    stream: TcpStream,
    deadline: Instant,
}

impl Limited {
    fn left(&self) -> io::Result<Option<Duration>> {
        let left = self.deadline.saturating_duration_since(Instant::now());
        if left.is_zero() { Err(io::ErrorKind::TimedOut.into()) } else { Ok(Some(left)) }
    }
}

impl Read for Limited {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.stream.set_read_timeout(self.left()?)?;
        self.stream.read(buffer)
    }
}

impl Write for Limited {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        self.stream.set_write_timeout(self.left()?)?;
        self.stream.write(buffer)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.stream.flush()
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use rustls::pki_types::PrivatePkcs8KeyDer;

    use super::*;

    /// Posts to a TLS server on loopback that has a certificate for `name`. Gives the error, and what the server has read.
    fn exchange(name: &str, is_trusted: bool, status: u16) -> (String, String) {
        let [own, other] =
            [name, "other"].map(|it| rcgen::generate_simple_self_signed([it.to_owned()]).unwrap());
        let mut store = RootCertStore::empty();
        store.add(if is_trusted { &own } else { &other }.cert.der().clone()).unwrap();
        let builder = rustls::ServerConfig::builder_with_provider(crate::tls::provider())
            .with_safe_default_protocol_versions()
            .unwrap();
        let key = PrivatePkcs8KeyDer::from(own.signing_key.serialize_der()).into();
        let config =
            builder.with_no_client_auth().with_single_cert(vec![own.cert.der().clone()], key).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url =
            Url::parse(&format!("https://me:p%40ss@{}/secret", listener.local_addr().unwrap())).unwrap();
        let server = std::thread::spawn(move || {
            let mut stream = StreamOwned::new(
                rustls::ServerConnection::new(Arc::new(config)).unwrap(),
                listener.accept().unwrap().0,
            );
            let mut request = [0; 1000];
            let length = stream.read(&mut request).unwrap_or(0);
            let _ = stream.write_all(format!("HTTP/1.1 {status} X\r\n\r\n").as_bytes());
            String::from_utf8_lossy(&request[..length]).into_owned()
        });
        (
            post(&url, "{}", || store).err().map(|it| it.to_string()).unwrap_or_default(),
            server.join().unwrap(),
        )
    }

    #[test]
    fn the_url_goes_only_to_a_server_with_a_valid_certificate() {
        let (error, request) = exchange("127.0.0.1", true, 204);
        assert!(
            error.is_empty()
                && request.starts_with("POST /secret HTTP/1.1")
                && request.contains("Basic bWU6cEBzcw=="),
            "{error} {request}"
        );
        assert_eq!(exchange("127.0.0.1", true, 500).0, "it answers with HTTP 500");
        for (name, is_trusted) in [("127.0.0.1", false), ("example.com", true)] {
            let (error, request) = exchange(name, is_trusted, 200);
            assert!(
                error.starts_with("its certificate") && !error.contains("127") && request.is_empty(),
                "{error}"
            );
        }
    }
}
