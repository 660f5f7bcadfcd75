//! The addresses on which a configuration file tells its service to listen. A start fails if the host lacks one, although the
//! service's own test may accept the file, as HAProxy's does.

use std::net::IpAddr;
use std::path::Path;

use api::{HostIssue, Impact, IssueKind};

use crate::host::Host;

/// The settings of common servers for which a missing address is fatal.
const SETTINGS: [&str; 10] = [
    "bind",
    "bind-address",
    "bind_address",
    "http_port",
    "inet_interfaces",
    "interface",
    "listen",
    "listen_address",
    "listener",
    "server.bind",
];

/// The options with which a server binds an address that the host lacks.
const FREE_BINDING: [&str; 2] = ["freebind", "transparent"];

/// The ways to read one word. There are two if an IPv6 address without brackets may end in a port.
type Readings = Vec<IpAddr>;

/// An issue for each address in the file that is neither this host's nor the cluster's.
pub(super) fn issues(host: &Host, path: &Path, text: &str) -> Vec<HostIssue> {
    let is_missing = |address: &IpAddr| host.lacks_address(*address) && !allows_any(*address);
    let missing = in_text(text).into_iter().filter(|readings| readings.iter().all(is_missing));
    let issue = |address: IpAddr| {
        let text = format!(
            "{} listens on {address}, which belongs to neither this host nor the cluster",
            path.display()
        );
        let fix = "correct that line, or give the service that address";
        HostIssue::new(IssueKind::ListenAddress, &address.to_string(), Impact::Doubt, text, fix)
    };
    missing.filter_map(|readings| readings.last().copied()).map(issue).collect()
}

/// Whether a file with this text makes its service fail without that address.
pub(super) fn needs(text: &str, address: IpAddr) -> bool {
    in_text(text).iter().any(|it| it.contains(&address)) && !allows_any(address)
}

fn allows_any(address: IpAddr) -> bool {
    let family = if address.is_ipv4() { "ipv4" } else { "ipv6" };
    std::fs::read_to_string(format!("/proc/sys/net/{family}/ip_nonlocal_bind"))
        .is_ok_and(|it| it.trim() != "0")
}

fn in_text(text: &str) -> Vec<Readings> {
    let mut found = Vec::new();
    for statement in super::names::statements(text) {
        let mut words = super::names::words(statement);
        let setting = words.next().unwrap_or_default().trim_end_matches(':');
        let is_free = |text: &str| FREE_BINDING.iter().any(|it| text.contains(it));
        if is_free(setting) && words.clone().any(|it| it == "yes") {
            return Vec::new();
        }
        if SETTINGS.iter().any(|it| setting.eq_ignore_ascii_case(it)) && !is_free(statement) {
            found.extend(words.map(readings).filter(|it| !it.is_empty() && it.iter().all(is_of_interface)));
        }
    }
    found
}

/// For example `10.0.0.1:80`, `[fd00::1]:80`, HAProxy's `ipv6@fd00::1:80`, or Unbound's `10.0.0.1@53`.
fn readings(word: &str) -> Readings {
    let mut found = Vec::new();
    for part in word.split('@') {
        let bracketed = part.strip_prefix('[').and_then(|it| it.split_once(']'));
        let without_port = bracketed.or_else(|| part.rsplit_once(':')).map(|(address, _)| address);
        found.extend(
            [Some(part), without_port].into_iter().flatten().filter_map(|it| it.parse::<IpAddr>().ok()),
        );
    }
    found
}

fn is_of_interface(address: &IpAddr) -> bool {
    let is_local =
        matches!(address, IpAddr::V6(it) if it.is_unicast_link_local() || it.to_ipv4_mapped().is_some());
    !(address.is_unspecified() || address.is_loopback() || address.is_multicast() || is_local)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> String {
        let readings = |all: &Readings| Vec::from_iter(all.iter().map(IpAddr::to_string)).join("|");
        Vec::from_iter(in_text(text).iter().map(readings)).join(" ")
    }

    #[test]
    fn addresses_are_found_in_the_usual_syntaxes() {
        for (text, expected) in [
            ("frontend a\r\n  bind 10.0.0.1:80,ipv4@10.0.0.2:443 ssl crt /a.pem\r\n", "10.0.0.1 10.0.0.2"),
            ("server { listen [fd00::1]:80; root /a; }", "fd00::1"),
            ("\u{feff}Listen 10.0.0.1:443 https", "10.0.0.1"),
            ("  interface: 10.0.0.1@53", "10.0.0.1"),
            ("bind-address = \"10.0.0.1\" # 10.0.0.2", "10.0.0.1"),
            ("bind fd00::1:80", "fd00::1:80|fd00::1"),
        ] {
            assert_eq!(found(text), expected, "{text}");
        }
    }

    #[test]
    fn addresses_that_any_host_can_bind_and_those_of_other_servers_are_left_out() {
        for text in [
            "bind *:80\nbind :::80 v4v6\nbind 0.0.0.0:1\nlisten [::]:80;\nbind ::1:80\nlisten 127.0.0.2:9000",
            "# bind 10.0.0.1:80\nserver a 10.0.0.1:80\nlisten stats",
            "bind 127.0.0.1 -10.0.0.1",
            "bind 10.0.0.1:80 transparent",
            "interface: 10.0.0.1\nip-freebind: yes",
        ] {
            assert_eq!(found(text), "", "{text}");
        }
    }

    proptest::proptest! {
        #![proptest_config(proptest::prelude::ProptestConfig {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            ..Default::default()
        })]

        #[test]
        fn any_text_can_be_read(text in r#"(bind |root /|::|1|[\[\]:@.é\n;#"{ ]){0,20}"#) {
            assert!(in_text(&text).iter().all(|it| !it.is_empty()));
            assert!(super::super::document_root::in_text(&text).iter().all(|it| it.is_absolute()));
        }
    }
}
