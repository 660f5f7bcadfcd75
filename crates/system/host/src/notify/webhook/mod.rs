//! Posts a message to a webhook. No error names a secret part of its URL or of its proxy's.

mod format;
#[cfg(test)]
mod tests;
mod tls;
mod trust;
mod url;

use std::io::{self, Read};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{ConnectProxyConnector, Connector, TcpConnector};

pub use self::format::Format;
use self::tls::Tls;
use self::url::Url;
use super::Message;
use super::delivery::Failure;
use crate::Secret;

/// For the connection, and for the whole request.
const CONNECT: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(20);

/// So many bytes of a refusal are read, and so many characters are shown.
const MAX_ANSWER: usize = 8192;
const MAX_QUOTE: usize = 200;

/// It begins the stored form of a webhook with options. Release 0.6.0 keeps and passes on such a receiver, but finds no URL in it.
/// So it leaves the delivery to a newer node, and does not bypass the proxy.
const MARK: &str = "webhook-2 ";

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    url: String,
    pub format: Format,
    proxy: Option<String>,
}

impl Webhook {
    /// With the format that its host suggests, and no proxy.
    pub fn new(url: &str) -> Result<Webhook, String> {
        Ok(Webhook { url: url.to_owned(), format: Format::of(&Url::parse(url, "webhook")?), proxy: None })
    }

    /// An empty text removes the proxy.
    pub fn set_proxy(&mut self, text: &str) -> Result<(), String> {
        let url = if text.contains("://") { text.to_owned() } else { format!("http://{text}") };
        if !text.is_empty() {
            Url::parse(&url, "proxy")?.as_proxy()?;
        }
        self.proxy = (!text.is_empty()).then_some(url);
        Ok(())
    }

    pub fn has_url_of(&self, other: &Webhook) -> bool {
        self.url == other.url
    }

    /// Only the scheme and the host.
    pub fn shown(&self) -> String {
        Url::parse(&self.url, "webhook").map(|it| it.origin() + "/...").unwrap_or_default()
    }

    pub fn shown_proxy(&self) -> Option<String> {
        Some(Url::parse(self.proxy.as_ref()?, "proxy").ok()?.origin())
    }

    /// Without options, it is the URL, as in release 0.6.0.
    pub fn stored(&self) -> Secret {
        match self {
            Webhook { url, format: Format::Json, proxy: None } => url.into(),
            _ => format!("{MARK}{}", serde_json::json!(self)).into(),
        }
    }

    /// `None` if a later release has stored it in another form.
    pub(super) fn from_stored(stored: &Secret) -> Option<Webhook> {
        let text = str::from_utf8(stored.bytes()).ok()?;
        match text.strip_prefix(MARK) {
            Some(fields) => serde_json::from_str(fields).ok(),
            None => Some(Webhook { format: Format::Json, ..Webhook::new(text).ok()? }),
        }
    }

    pub(super) fn send(&self, message: &Message) -> Result<(), Failure> {
        self.post(message, Tls(Box::new(trust::of_host)))
    }

    fn post(&self, message: &Message, tls: Tls) -> Result<(), Failure> {
        let url = Url::parse(&self.url, "webhook")?;
        let proxy = self.proxy.as_ref().map(|it| Url::parse(it, "proxy")).transpose()?;
        let config = ureq::Agent::config_builder()
            // `None` also overrides the environment
            .proxy(proxy.as_ref().map(Url::as_proxy).transpose()?)
            .max_redirects(0)
            .http_status_as_error(false)
            .timeout_connect(Some(CONNECT))
            .timeout_global(Some(TIMEOUT))
            .user_agent("systole");
        let connector = ().chain(ConnectProxyConnector::default()).chain(TcpConnector::default()).chain(tls);
        let agent = ureq::Agent::with_parts(config.build(), connector, DefaultResolver::default());
        let mut request = agent.post(url.uri()).content_type("application/json");
        if let Some(login) = url.authorization() {
            request = request.header("Authorization", login);
        }
        let route =
            proxy.as_ref().map(|it| format!("through the proxy {}: ", it.origin())).unwrap_or_default();
        let response = request.send(self.format.body(message).to_string());
        let response = response.map_err(|it| format!("{route}{}", explained(&it)))?;
        let (status, mut answer) = (response.status().as_u16(), Vec::new());
        // also after a success, since a server may take a connection that is closed early for a failure
        let is_whole = response.into_body().into_reader().take(MAX_ANSWER as u64).read_to_end(&mut answer);
        let quote =
            quote(&answer, is_whole.is_ok_and(|it| it < MAX_ANSWER), [&url].into_iter().chain(&proxy));
        let text = match status {
            200..300 => return Ok(()),
            300..400 => {
                format!("{route}it answers with a redirection (HTTP {status}), which is not followed")
            }
            _ if quote.is_empty() => format!("{route}it answers with HTTP {status}"),
            _ => format!("{route}it answers with HTTP {status}: {quote}"),
        };
        Err(Failure { text, is_refusal: status < 500 && !matches!(status, 407 | 408 | 429) })
    }
}

/// One line of a receiver's error, or the title of its page.
fn quote<'u>(answer: &[u8], is_whole: bool, urls: impl Iterator<Item = &'u Url>) -> String {
    let text = String::from_utf8_lossy(answer);
    // the end may be the beginning of a secret
    let text = if is_whole { &text } else { text.trim_end_matches(char::is_alphanumeric) };
    let title = text.split_once("<title>").and_then(|it| it.1.split_once('<'));
    let text = urls.fold(title.map_or(text, |it| it.0).to_owned(), |text, url| url.hide_in(&text));
    let words = text.split(|it: char| it.is_whitespace() || it.is_control()).filter(|it| !it.is_empty());
    Vec::from_iter(words).join(" ").chars().take(MAX_QUOTE).collect()
}

/// The texts of ureq's own errors can quote the URL.
fn explained(error: &ureq::Error) -> String {
    use ureq::Error::*;
    let unresolved = "the host name cannot be resolved";
    match error {
        Io(error) => match error.get_ref().and_then(|it| it.downcast_ref()) {
            Some(tls) => trust::explained(tls).to_owned(),
            None if error.kind() == io::ErrorKind::UnexpectedEof => {
                "it has closed the connection without an answer".to_owned()
            }
            // the standard library has no kind for this
            None if error.to_string().starts_with("failed to lookup") => unresolved.to_owned(),
            None => error.kind().to_string(),
        },
        Timeout(ureq::Timeout::Connect) => format!("no connection within {} s", CONNECT.as_secs()),
        Timeout(_) => format!("no answer within {} s", TIMEOUT.as_secs()),
        HostNotFound => unresolved.to_owned(),
        ConnectProxyFailed(text) => match text.rsplit_once('/').map(|it| it.1) {
            Some("407") => "the proxy needs a valid user and password (HTTP 407)".to_owned(),
            Some(status) => format!("the proxy has not connected to the receiver (HTTP {status})"),
            None => "the proxy has closed the connection without an answer".to_owned(),
        },
        Tls(text) => (*text).to_owned(),
        Protocol(_) | LargeResponseHeader(..) => "its answer is not HTTP".to_owned(),
        _ => "the connection has failed".to_owned(),
    }
}
