//! The syntax of a service check (`docs/configure/service-checks.md`).

use std::fmt;
use std::net::{IpAddr, Ipv6Addr};
use std::str::FromStr;

/// Where root puts the scripts.
pub const SCRIPTS: &str = "/etc/systole/service-checks.d";

/// Bytes.
const MAX_LENGTH: usize = 1000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Check {
    Http(Url),
    /// Without a host, any address of the node will do.
    Tcp {
        host: Option<Host>,
        port: u16,
    },
    /// A file in [`SCRIPTS`].
    Script(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Url {
    pub tls: bool,
    pub host: Host,
    port: Option<u16>,
    /// With the query.
    pub path: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Host {
    Localhost,
    Address(IpAddr),
    Name(String),
}

impl Check {
    /// The TCP port that it connects to.
    pub fn port(&self) -> Option<u16> {
        match self {
            Check::Http(url) => Some(url.port()),
            Check::Tcp { port, .. } => Some(*port),
            Check::Script(_) => None,
        }
    }

    pub fn host_mut(&mut self) -> Option<&mut Host> {
        match self {
            Check::Http(url) => Some(&mut url.host),
            Check::Tcp { host, .. } => host.as_mut(),
            Check::Script(_) => None,
        }
    }
}

impl Url {
    pub fn port(&self) -> u16 {
        self.port.unwrap_or(if self.tls { 443 } else { 80 })
    }

    /// The value of the header `Host`.
    pub fn authority(&self) -> String {
        self.port.map_or_else(|| self.host.to_string(), |port| format!("{}:{port}", self.host))
    }

    /// `text` follows the scheme.
    fn parse(text: &str, tls: bool) -> Result<Url, String> {
        let (authority, path) = text.split_at(text.find(['/', '?']).unwrap_or(text.len()));
        if authority.contains('@') {
            return Err("a check's URL cannot have a user or password: use a script".to_owned());
        }
        if let Some(bad) = path.chars().find(|it| !it.is_ascii_graphic() || "#\"<>`\\^{|}".contains(*it)) {
            return Err(format!("{bad:?} must be percent-encoded in a check's URL"));
        }
        let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
            Some((host, port)) => (host, Some(parse_port(port)?)),
            None => (authority, None),
        };
        let path = format!("/{}", path.strip_prefix('/').unwrap_or(path));
        Ok(Url { tls, host: parse_host(host)?, port, path })
    }
}

/// Whether it is a file name without a path, arguments or characters that are special to a shell.
pub fn is_plain_name(name: &str) -> bool {
    name.len() <= 100
        && name.starts_with(|it: char| it.is_ascii_alphanumeric())
        && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"._-".contains(&it))
}

fn parse_port(text: &str) -> Result<u16, String> {
    text.parse().ok().filter(|it| *it > 0).ok_or_else(|| format!("{text:?} is not a port from 1 to 65535"))
}

fn parse_host(text: &str) -> Result<Host, String> {
    let bracketed = text.strip_prefix('[').and_then(|it| it.strip_suffix(']')?.parse::<Ipv6Addr>().ok());
    match bracketed.map(IpAddr::V6).or_else(|| text.parse().ok().map(IpAddr::V4)) {
        Some(address) => Ok(Host::Address(address)),
        None if text.eq_ignore_ascii_case("localhost") => Ok(Host::Localhost),
        None if is_plain_name(text) && text.contains(char::is_alphabetic) => Ok(Host::Name(text.to_owned())),
        None => Err(format!("{text:?} is not a host name, an IPv4 address, or an IPv6 address in brackets")),
    }
}

fn parse_tcp(text: &str) -> Result<Check, String> {
    let (host, port) = text.rsplit_once(':').map_or((None, text), |(host, port)| (Some(host), port));
    Ok(Check::Tcp { host: host.map(parse_host).transpose()?, port: parse_port(port)? })
}

impl FromStr for Check {
    type Err = String;

    fn from_str(text: &str) -> Result<Check, String> {
        let (scheme, rest) = text.split_once(':').unwrap_or(("", text));
        let check = match (&*scheme.to_ascii_lowercase(), rest.strip_prefix("//")) {
            (scheme @ ("http" | "https"), Some(rest)) => Check::Http(Url::parse(rest, scheme == "https")?),
            ("tcp", place) => parse_tcp(place.unwrap_or(rest))?,
            ("", _) if !rest.is_empty() && rest.bytes().all(|it| it.is_ascii_digit()) => parse_tcp(rest)?,
            ("" | "script", _) if is_plain_name(rest) => Check::Script(rest.to_owned()),
            _ => {
                return Err(format!(
                    "a check is an HTTP or HTTPS URL, tcp:[HOST:]PORT, or the name of a script in {SCRIPTS}, without a path or arguments"
                ));
            }
        };
        match check.to_string().len() {
            ..=MAX_LENGTH => Ok(check),
            _ => Err(format!("a check may have at most {MAX_LENGTH} characters")),
        }
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Host::Localhost => f.write_str("localhost"),
            Host::Address(IpAddr::V6(address)) => write!(f, "[{address}]"),
            Host::Address(address) => address.fmt(f),
            Host::Name(name) => f.write_str(name),
        }
    }
}

impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Check::Http(url) => {
                write!(f, "{}://{}{}", if url.tls { "https" } else { "http" }, url.authority(), url.path)
            }
            Check::Tcp { host: Some(host), port } => write!(f, "tcp:{host}:{port}"),
            Check::Tcp { host: None, port } => write!(f, "tcp:{port}"),
            Check::Script(name) => write!(f, "script:{name}"),
        }
    }
}
