//! Connections: how many, how long they may take to speak, and what is said to a browser that forgot the `s` of https.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::{Extension, Router};
use host::limits::Crowd;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

/// Connections at a time, of all browsers together. One address has a share of them.
const CONNECTIONS: usize = 512;

/// Requests at a time on one HTTP/2 connection.
const STREAMS: u32 = 128;

/// How long a connection may take to say what it wants.
const GREETING: Duration = Duration::from_secs(10);

/// First byte of a TLS connection.
const HANDSHAKE: u8 = 22;

/// Where a request comes from.
#[derive(Debug, Clone, Copy)]
pub struct Sender(pub IpAddr);

/// Serves until the runtime ends; with an acceptor over TLS only.
pub async fn serve(listener: TcpListener, acceptor: Option<TlsAcceptor>, router: Router) {
    let (places, crowd) = (Arc::new(Semaphore::new(CONNECTIONS)), Crowd::default());
    loop {
        let Ok(place) = places.clone().acquire_owned().await else { return };
        let (stream, from) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        // a link of this host alone is not shared with others
        let share = if acceptor.is_some() { crowd.enter(from.ip()).map(Some) } else { Some(None) };
        let Some(share) = share else { continue };
        let (router, acceptor) = (router.clone().layer(Extension(Sender(from.ip()))), acceptor.clone());
        tokio::spawn(async move {
            let _held = (place, share);
            match acceptor {
                None => answer(stream, false, router).await,
                Some(acceptor) => secure(stream, &acceptor, router).await,
            }
        });
    }
}

async fn secure(mut stream: TcpStream, acceptor: &TlsAcceptor, router: Router) {
    let mut first = [0];
    match timeout(GREETING, stream.peek(&mut first)).await {
        Ok(Ok(1)) if first[0] != HANDSHAKE => drop(timeout(GREETING, redirect(&mut stream)).await),
        Ok(Ok(1)) => {
            if let Ok(Ok(stream)) = timeout(GREETING, acceptor.accept(stream)).await {
                let is_http2 = stream.get_ref().1.alpn_protocol() == Some(b"h2");
                answer(stream, is_http2, router).await;
            }
        }
        _ => {}
    }
}

/// Which HTTP it is has been agreed on: whoever then says nothing is not waited for.
async fn answer(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    is_http2: bool,
    router: Router,
) {
    let builder = Builder::new(TokioExecutor::new());
    let mut builder = if is_http2 { builder.http2_only() } else { builder.http1_only() };
    builder.http1().timer(TokioTimer::new()).header_read_timeout(GREETING);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(STREAMS)
        .keep_alive_interval(Duration::from_secs(30));
    if let Err(error) = builder.serve_connection(TokioIo::new(stream), TowerToHyperService::new(router)).await
    {
        tracing::debug!(error, "a connection was closed");
    }
}

/// Sends a browser that speaks plain HTTP to the same page over TLS.
async fn redirect(stream: &mut TcpStream) -> std::io::Result<()> {
    let mut head = vec![0; 4096];
    let mut length = 0;
    while length < head.len() && !head[..length].windows(4).any(|end| end == b"\r\n\r\n") {
        match stream.read(&mut head[length..]).await? {
            0 => break,
            more => length += more,
        }
    }
    let own = stream.local_addr()?;
    let answer = match place(&String::from_utf8_lossy(&head[..length]), own) {
        Some(place) => format!("HTTP/1.1 301 Moved Permanently\r\nLocation: {place}\r\n"),
        None => "HTTP/1.1 400 Bad Request\r\n".to_owned(),
    };
    stream.write_all(format!("{answer}Content-Length: 0\r\nConnection: close\r\n\r\n").as_bytes()).await
}

/// The address of the asked page over TLS.
fn place(head: &str, own: SocketAddr) -> Option<String> {
    let mut lines = head.split("\r\n");
    let path = lines.next()?.split(' ').nth(1).filter(|path| path.starts_with('/'))?;
    let hosts =
        lines.filter_map(|line| line.split_once(':')).filter(|(name, _)| name.eq_ignore_ascii_case("host"));
    let host = hosts.map(|(_, value)| value.trim().to_owned()).next().unwrap_or_else(|| own.to_string());
    let is_plain = |text: &str| text.bytes().all(|byte| byte.is_ascii_graphic());
    (is_plain(&host) && is_plain(path)).then(|| format!("https://{host}{path}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forgotten_s_leads_to_the_same_page() {
        let own = SocketAddr::from(([192, 0, 2, 1], 7630));
        let place = |head: &str| place(head, own);
        let head = "GET /?a HTTP/1.1\r\nHost: node1:7630\r\n\r\n";
        assert_eq!(place(head).as_deref(), Some("https://node1:7630/?a"));
        assert_eq!(place("GET / HTTP/1.0\r\n\r\n").as_deref(), Some("https://192.0.2.1:7630/"));
        assert_eq!(
            (place("nonsense"), place("GET http://x/ HTTP/1.1\r\n\r\n"), place("")),
            (None, None, None)
        );
    }
}
