//! `pcs host auth` and its old form `pcs cluster auth`: hosts that know each other (rules 5d.8.1 and 6.2).

use std::process::ExitCode;

use host::enrol::{self, Candidate, State};
use host::fleet::Fleet;
use host::login::Login;
use host::wire::Request;
use host::{PORT, Places};

use crate::words::{Options, Result};

/// A host as it is named on the command line.
#[derive(Debug, PartialEq, Eq)]
struct Named<'a> {
    name: &'a str,
    address: Option<String>,
    port: u16,
}

/// `host auth N [addr=A[:PORT]]…`.
pub fn host(options: &Options, words: &[&str]) -> Result<ExitCode> {
    if options.value("token").is_some() {
        return Err(
            "hosts use certificates, not tokens: give a password, or use 'systole host invite'".into()
        );
    }
    let named = read(words)?;
    if named.is_empty() {
        return Err("No host specified".into());
    }
    authorize(options, &named)
}

/// `cluster auth [N…]`: without names the nodes of this host's cluster, by their first addresses.
pub fn cluster(options: &Options, words: &[&str]) -> Result<ExitCode> {
    if !words.is_empty() {
        return host(options, words);
    }
    let conf = super::configuration(options)?;
    let mut members = super::members(&conf)?;
    for member in &mut members {
        member.name = host::node_names::in_cluster(&Places::system(), &conf, member);
    }
    let named: Vec<Named> = (members.iter())
        .map(|member| Named { name: &member.name, address: member.addresses.first().cloned(), port: PORT })
        .collect();
    authorize(options, &named)
}

fn read<'a>(words: &[&'a str]) -> Result<Vec<Named<'a>>> {
    let mut named: Vec<Named> = Vec::new();
    for word in words {
        if named.iter().any(|host| host.name == *word) {
            return Err(format!("host '{word}' is given several times").into());
        }
        match (word.split_once('='), named.last_mut()) {
            (None, _) => named.push(Named { name: word, address: None, port: PORT }),
            (Some(("addr", address)), Some(host)) if host.address.is_none() => {
                let (address, port) = place(address)?;
                (host.address, host.port) = (Some(address), port);
            }
            (Some((name, _)), _) => {
                return Err(format!("'{name}' is not valid here: write <host name> addr=<address>").into());
            }
        }
    }
    Ok(named)
}

/// `A`, `A:PORT`, `[A]:PORT`; an IPv6 address without brackets has no port.
fn place(text: &str) -> Result<(String, u16)> {
    let (address, port) = match text.rsplit_once(':') {
        Some((address, port)) if !address.contains(':') || address.ends_with(']') => (address, Some(port)),
        _ => (text, None),
    };
    let wrong =
        || format!("'{text}' is not a valid address: use A, A:PORT or [A]:PORT with a port from 1 to 65535");
    let port = port.map_or(Ok(PORT), |port| port.parse().ok().filter(|port| *port > 0).ok_or_else(wrong))?;
    let address = address.trim_start_matches('[').trim_end_matches(']');
    if address.is_empty() { Err(wrong().into()) } else { Ok((address.to_owned(), port)) }
}

fn authorize(options: &Options, named: &[Named]) -> Result<ExitCode> {
    let places = Places::system();
    let fleet = super::fleet()?;
    let candidates: Vec<Candidate> =
        named.iter().map(|host| enrol::look(&fleet, host.name, host.address.as_deref(), host.port)).collect();
    let is_confirmed = options.flag("--yes") || options.force;
    let login = Login { user: options.value("username"), password: options.value("password"), is_confirmed };
    let mut failed = false;
    for (candidate, done) in candidates.iter().zip(enrol::admit_all(&places, &candidates, &login)?) {
        match done {
            Ok(()) if candidate.state == State::Known => eprintln!("{}: Already authorized", candidate.name),
            Ok(()) => eprintln!("{}: Authorized", candidate.name),
            Err(trouble) => {
                failed = true;
                eprintln!("Error: {}: Unable to authenticate: {trouble}", candidate.name);
            }
        }
    }
    Ok(if failed { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// `host deauth [N…]`: all others, without names.
pub fn forget(names: &[&str]) -> Result<ExitCode> {
    let places = Places::system();
    let fleet = super::fleet()?;
    let (own, known) = (&fleet.identity().name, fleet.identity().others());
    let names: Vec<String> =
        if names.is_empty() { known.clone() } else { names.iter().map(|name| (*name).to_owned()).collect() };
    if names.contains(own) {
        eprintln!("Warning: '{own}' is this host, which always trusts itself");
    }
    let is_known =
        |name: &String| known.contains(name) || fleet.identity().hosts().former_remote(name).is_some();
    let unknown: Vec<String> =
        names.iter().filter(|name| *name != own && !is_known(name)).map(|name| format!("'{name}'")).collect();
    for name in names.iter().filter(|name| is_known(name)) {
        host::cluster::forget(&places, name)?;
    }
    match unknown.is_empty() {
        true => Ok(ExitCode::SUCCESS),
        false => Err(format!("Following hosts were not found: {}", unknown.join(", ")).into()),
    }
}

/// `pcsd status [N…]`: whether the host services answer; 2 unless all do.
pub fn status(names: &[&str]) -> Result<ExitCode> {
    let fleet: Fleet = super::fleet()?;
    let names: Vec<String> = match names {
        [] => fleet.identity().hosts().names(),
        names => names.iter().map(|name| (*name).to_owned()).collect(),
    };
    Ok(print_states(&fleet, &names))
}

/// A line for each host; the code is 2 unless all answer.
pub fn print_states(fleet: &Fleet, names: &[String]) -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    for (host, answer) in fleet.ask_all(names, &Request::Check { addresses: Vec::new() }) {
        let state = match answer {
            Ok(_) => "Online",
            Err(trouble) if trouble.is_stranger() => "Unable to authenticate",
            Err(_) => "Offline",
        };
        if state != "Online" {
            code = ExitCode::from(2);
        }
        println!("  {host}: {state}");
    }
    code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_have_addresses_and_ports() {
        let named = read(&["a", "addr=10.0.0.1:99", "b", "c", "addr=[fd00::1]:7"]).unwrap();
        let shown: Vec<_> =
            named.iter().map(|host| (host.name, host.address.as_deref(), host.port)).collect();
        assert_eq!(shown, [("a", Some("10.0.0.1"), 99), ("b", None, PORT), ("c", Some("fd00::1"), 7)]);
        assert_eq!(place("fd00::1"), Ok(("fd00::1".to_owned(), PORT)));
        assert!(place("a:0").is_err() && place(":1").is_err());
        assert!(read(&["a", "a"]).is_err() && read(&["addr=x"]).is_err() && read(&["a", "b=c"]).is_err());
    }
}
