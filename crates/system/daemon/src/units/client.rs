//! Runs a service check once. It connects only to addresses that this host has at that moment.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::time::Duration;

use agents::process::{self, Control, End, Environment, Spec};
use change::service_check::{Check, Host, SCRIPTS, Url};
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;

use super::{http, tls};
use crate::masking::Masker;

const LOOPBACK: [IpAddr; 2] = [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)];

/// Characters of a script's last line that are reported.
const MAX_QUOTED: usize = 200;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, thiserror::Error)]
pub(super) enum Failure {
    #[error("{0}")]
    Rejected(String),
    #[error("{0}")]
    Unanswered(String),
    /// The check could not run, so nothing is known about the service.
    #[error("{0}")]
    Unusable(String),
}

pub(super) fn rejected(error: impl ToString) -> Failure {
    Failure::Rejected(error.to_string())
}

pub(super) fn unusable(error: impl ToString) -> Failure {
    Failure::Unusable(error.to_string())
}

fn unanswered(timeout: Duration) -> Failure {
    Failure::Unanswered(format!("no answer within {} s", timeout.as_secs_f32()))
}

pub(super) async fn ask(masker: &Masker, check: &str, unit: &str, timeout: Duration) -> Result<(), Failure> {
    let answer = match check.parse().map_err(Failure::Unusable)? {
        Check::Script(name) => return run(masker, script(name, timeout).await?, unit, timeout).await,
        Check::Tcp { host, port } => {
            let addresses = addresses(host, timeout).await?;
            tokio::time::timeout(timeout, async { connect(&addresses, port).await.map(drop) }).await
        }
        Check::Http(url) => {
            let addresses = addresses(Some(url.host.clone()), timeout).await?;
            tokio::time::timeout(timeout, fetch(&addresses, &url)).await
        }
    };
    answer.map_err(|_| unanswered(timeout))?
}

/// The addresses that a check tries in turn, and its port. `None` for a script.
pub(super) async fn target(check: &str, timeout: Duration) -> Option<(Vec<IpAddr>, u16)> {
    let mut check: Check = check.parse().ok()?;
    let port = check.port()?;
    Some((addresses(check.host_mut().cloned(), timeout).await.ok()?, port))
}

/// All that can be known without a running service.
pub(super) async fn is_installed(check: &str, timeout: Duration) -> Result<(), Failure> {
    match check.parse().map_err(Failure::Unusable)? {
        Check::Script(name) => script(name, timeout).await.map(drop),
        _ => Ok(()),
    }
}

/// A disk or a name server that hangs is not the service's fault.
async fn look_up<T: Send + 'static>(
    subject: &str,
    timeout: Duration,
    call: impl FnOnce() -> Result<T, Failure> + Send + 'static,
) -> Result<T, Failure> {
    let found = tokio::time::timeout(timeout, agents::worker::run(call)).await;
    found.map_err(|_| unusable(format!("the lookup of {subject} has timed out")))?
}

async fn script(name: String, timeout: Duration) -> Result<PathBuf, Failure> {
    look_up("the script", timeout, move || {
        platform::script::find(Path::new(SCRIPTS), &name).map_err(unusable)
    })
    .await
}

async fn addresses(host: Option<Host>, timeout: Duration) -> Result<Vec<IpAddr>, Failure> {
    let local = move || {
        let own = checks::own_addresses();
        let Some(host) = host else { return Ok([&LOOPBACK[..], &own].concat()) };
        let mut all = match &host {
            Host::Localhost => LOOPBACK.to_vec(),
            Host::Address(address) => vec![*address],
            Host::Name(name) => {
                let found = (&**name, 0).to_socket_addrs().map_err(|it| unusable(format!("{name}: {it}")))?;
                found.map(|it| it.ip()).collect()
            }
        };
        all.retain(|it| it.is_loopback() || own.contains(it));
        if all.is_empty() { Err(unusable(format!("{host} is not an address of this node"))) } else { Ok(all) }
    };
    look_up("the address", timeout, local).await
}

/// Other errors than a refusal are this host's own, such as a lack of file descriptors or of IPv6.
async fn connect(addresses: &[IpAddr], port: u16) -> Result<TcpStream, Failure> {
    let mut failure = None;
    for address in addresses {
        match TcpStream::connect((*address, port)).await {
            Ok(stream) => return Ok(stream),
            Err(error)
                if matches!(error.kind(), ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset) =>
            {
                failure = Some(rejected(error.kind()));
            }
            Err(error) => failure = failure.or(Some(unusable(error))),
        }
    }
    Err(failure.unwrap_or_else(|| unusable("there is no address")))
}

async fn fetch(addresses: &[IpAddr], url: &Url) -> Result<(), Failure> {
    let stream = connect(addresses, url.port()).await?;
    match url.tls {
        true => http::get(tls::connect(stream, &url.host).await.map_err(tls::failure)?, url).await,
        false => http::get(stream, url).await,
    }
}

async fn run(masker: &Masker, program: PathBuf, unit: &str, timeout: Duration) -> Result<(), Failure> {
    let mut environment = Environment::default();
    environment.set("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    environment.set("HOME", "/root");
    environment.set("SYSTOLE_UNIT", unit);
    let spec = Spec {
        program,
        arguments: Vec::new(),
        environment,
        input: None,
        timeout,
        spare_group: false,
        identity: None,
    };
    let ended = process::execute(&spec, Control::default()).await;
    let output = String::from_utf8_lossy(if ended.stderr.is_empty() { &ended.stdout } else { &ended.stderr });
    let output =
        if matches!(ended.end, End::Exited(1..)) { masker.text(&output).await } else { String::new() };
    let last = output.trim().lines().last().map(|it| String::from_iter(it.chars().take(MAX_QUOTED)));
    let said = last.map(|it| format!(": {}", view::plain::plain(&it))).unwrap_or_default();
    match ended.end {
        End::Exited(0) => Ok(()),
        // a shell's codes for a program that cannot be executed, or is missing
        End::Exited(code @ (126 | 127)) => Err(unusable(format!("exit code {code}{said}"))),
        End::Exited(code) => Err(rejected(format!("exit code {code}{said}"))),
        End::TimedOut => Err(unanswered(timeout)),
        End::NotStarted(error) => Err(unusable(format!("{}: {error}", spec.program.display()))),
        End::Signalled(_) | End::Cancelled | End::Unknown => Err(unusable("the script was killed")),
    }
}
