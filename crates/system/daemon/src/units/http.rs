//! The request of an HTTP check. It accepts what common clients accept.

use change::service_check::Url;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use tokio::io::{AsyncRead, AsyncWrite};

use super::client::{Failure, rejected, unusable};

/// A server that has sent so many bytes of a page is not hung.
const MAX_BODY: usize = 64 << 10;

/// Content that never ends.
const STREAMS: [&str; 2] = ["text/event-stream", "multipart/x-mixed-replace"];

/// The caller limits the time.
pub(super) async fn get(stream: impl AsyncRead + AsyncWrite + Unpin, url: &Url) -> Result<(), Failure> {
    let request = hyper::Request::get(&url.path)
        .header("host", url.authority())
        .header("user-agent", "systole-check")
        .header("accept", "*/*")
        .header("connection", "close");
    let request = request.body(String::new()).map_err(unusable)?;
    let (mut sender, connection) = hyper::client::conn::http1::Builder::new()
        .allow_obsolete_multiline_headers_in_responses(true)
        .allow_spaces_after_header_name_in_responses(true)
        .ignore_invalid_headers_in_responses(true)
        .max_headers(1000)
        .handshake(hyper_util::rt::TokioIo::new(stream))
        .await
        .map_err(rejected)?;
    let answer = async { read(sender.send_request(request).await.map_err(rejected)?).await };
    tokio::select! {
        result = answer => result,
        // its errors reach the answer too
        never = async { drop(connection.await); std::future::pending().await } => never,
    }
}

async fn read(response: hyper::Response<Incoming>) -> Result<(), Failure> {
    let (head, mut body) = response.into_parts();
    if !head.status.is_success() && !head.status.is_redirection() {
        return Err(rejected(format!("HTTP {}", head.status)));
    }
    let kind = head.headers.get("content-type").and_then(|it| it.to_str().ok()).unwrap_or_default();
    let has_length = ["content-length", "transfer-encoding"].iter().any(|it| head.headers.contains_key(*it));
    let mut left = if STREAMS.iter().any(|it| kind.starts_with(it)) { 0 } else { MAX_BODY };
    while left > 0 {
        match body.frame().await {
            Some(Ok(frame)) => left = left.saturating_sub(frame.data_ref().map_or(0, |it| it.len())),
            Some(Err(_)) if has_length => return Err(rejected("the response is incomplete")),
            // many servers close a TLS connection without announcing it
            Some(Err(_)) | None => break,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use change::service_check::Check;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    /// Whether the check passes; `None` if it still waits after the response.
    async fn passes(response: &str, closes: bool, patience: Duration) -> Option<bool> {
        let Ok(Check::Http(url)) = "http://localhost/".parse() else { unreachable!() };
        let (client, mut server) = tokio::io::duplex(1 << 20);
        let serve = async {
            server.read_exact(&mut [0; 3]).await.unwrap();
            server.write_all(format!("HTTP/1.1 {response}").as_bytes()).await.unwrap();
            if closes {
                server.shutdown().await.unwrap();
            }
        };
        tokio::join!(serve, tokio::time::timeout(patience, get(client, &url))).1.ok().map(|it| it.is_ok())
    }

    #[tokio::test]
    async fn unusual_responses_pass_and_incomplete_ones_fail() {
        for (response, closes, expected) in [
            ("200 OK\r\nX-A: one\r\n two\r\nContent-Length: 2\r\n\r\nok", false, true),
            ("200 OK\r\nContent-Length : 2\r\n\r\nok", false, true),
            ("200\nX A: b\n\nok", true, true),
            ("204 No Content\r\n\r\n", false, true),
            ("200 OK\r\nContent-Type: text/event-stream\r\n\r\n", false, true),
            (&format!("200 OK\r\n\r\n{}", "x".repeat(MAX_BODY)), false, true),
            ("200 OK\r\nContent-Length: 9\r\n\r\nok", true, false),
            ("503 Busy\r\n\r\n", false, false),
            ("2", true, false),
        ] {
            assert_eq!(
                passes(response, closes, Duration::from_secs(60)).await,
                Some(expected),
                "{response:.80}"
            );
        }
    }

    #[tokio::test]
    async fn a_server_that_hangs_after_its_headers_does_not_pass() {
        for rest in ["\r\n", "Content-Length: 9\r\n\r\nok", "Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n"] {
            assert_eq!(
                passes(&format!("200 OK\r\n{rest}"), false, Duration::from_millis(200)).await,
                None,
                "{rest}"
            );
        }
    }
}
