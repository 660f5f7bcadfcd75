//! The URL of a webhook or a proxy. Its path and its login are secrets, so no error quotes them.

use base64::Engine;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use rustls::pki_types::ServerName;

/// What people paste, but a request must not have.
const UNSAFE: &AsciiSet = &CONTROLS.add(b'<').add(b'>').add(b'`').add(b'"');

/// A shorter part of a secret is hidden only where it is a whole word.
const DISTINCTIVE: usize = 4;

pub(super) struct Url {
    pub tls: bool,
    /// `USER:PASSWORD`, percent-encoded.
    login: Option<String>,
    /// With the port, if that was given.
    authority: String,
    /// In lower case.
    pub host: String,
    /// With the query.
    pub path: String,
}

impl Url {
    /// `owner` is `webhook` or `proxy`.
    pub fn parse(text: &str, owner: &str) -> Result<Url, String> {
        let (scheme, rest) = text.split_once("://").unwrap_or_default();
        let tls = scheme.eq_ignore_ascii_case("https");
        if !tls && !scheme.eq_ignore_ascii_case("http") {
            return Err(format!("a {owner}'s URL begins with https:// or http://"));
        }
        if text.len() > 2000 || !text.bytes().all(|it| it.is_ascii_graphic()) {
            return Err(format!(
                "a {owner}'s URL has at most 2000 characters; percent-encode spaces and other special ones"
            ));
        }
        let (rest, fragment) = rest.split_once('#').unwrap_or((rest, ""));
        // a part of the password would become the host
        if fragment.contains('@') && !rest.trim_end_matches('/').contains('/') {
            return Err(format!("write a '#' in the {owner}'s password as %23"));
        }
        let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let (login, authority) =
            authority.rsplit_once('@').map_or((None, authority), |(login, it)| (Some(login.to_owned()), it));
        let host = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
            Some((host, port)) if port.parse::<u16>().is_ok_and(|it| it > 0) => host,
            Some(_) => return Err(format!("the port in the {owner}'s URL is not a number from 1 to 65535")),
            None => authority,
        };
        let host = host.trim_start_matches('[').trim_end_matches(']').to_ascii_lowercase();
        let path = format!("/{}", path.strip_prefix('/').unwrap_or(path));
        let url = Url { tls, login, authority: authority.to_owned(), host, path };
        match ServerName::try_from(&*url.host).is_ok() && url.uri().parse::<ureq::http::Uri>().is_ok() {
            true => Ok(url),
            false => Err(format!("the {owner}'s URL has no valid host")),
        }
    }

    fn scheme(&self) -> &'static str {
        if self.tls { "https" } else { "http" }
    }

    /// The part that is no secret.
    pub fn origin(&self) -> String {
        format!("{}://{}", self.scheme(), self.authority)
    }

    /// Without the login.
    pub fn uri(&self) -> String {
        format!("{}{}", self.origin(), utf8_percent_encode(&self.path, UNSAFE))
    }

    fn credentials(&self) -> Option<String> {
        let login = Vec::from_iter(percent_decode_str(self.login.as_ref()?));
        Some(base64::engine::general_purpose::STANDARD.encode(login))
    }

    pub fn authorization(&self) -> Option<String> {
        self.credentials().map(|it| format!("Basic {it}"))
    }

    pub fn as_proxy(&self) -> Result<ureq::Proxy, String> {
        const SPECIAL: &AsciiSet = &percent_encoding::NON_ALPHANUMERIC.remove(b'%');
        let encoded = |login: &String| {
            let parts = login.splitn(2, ':').map(|it| utf8_percent_encode(it, SPECIAL).to_string());
            Vec::from_iter(parts).join(":") + "@"
        };
        let login = self.login.as_ref().map(encoded).unwrap_or_default();
        let proxy = ureq::Proxy::new(&format!("{}://{login}{}", self.scheme(), self.authority));
        proxy.ok().filter(|_| self.path == "/").ok_or_else(|| {
            "give the proxy as http://[USER:PASSWORD@]HOST:PORT, and percent-encode special characters"
                .to_owned()
        })
    }

    /// Hides the words of its secrets in a server's answer, which may quote the request in any encoding.
    pub fn hide_in(&self, text: &str) -> String {
        let (path, query) = self.path.split_once('?').unwrap_or((&self.path, ""));
        let values =
            query.split('&').map(|it| it.split_once('=').filter(|it| it.0.len() < 16).map_or(it, |it| it.1));
        let credentials = self.credentials();
        let parts = values.chain([path]).chain(self.login.as_deref()).chain(credentials.as_deref());
        let parts = Vec::from_iter(parts.map(|it| percent_decode_str(it).decode_utf8_lossy()));
        let is_gap = |it: char| !it.is_alphanumeric();
        let secrets =
            Vec::from_iter(parts.iter().flat_map(|it| it.split(is_gap)).filter(|it| !it.is_empty()));
        String::from_iter(text.split_inclusive(is_gap).flat_map(|piece| {
            let word = piece.trim_end_matches(is_gap);
            let is_secret =
                secrets.iter().any(|it| word == *it || it.len() >= DISTINCTIVE && word.contains(it));
            [if is_secret { "***" } else { word }, &piece[word.len()..]]
        }))
    }
}
