//! Certificates that were issued for this one host, and their keys.

use std::path::{Path, PathBuf};

use base64::Engine;

use super::{Files, Role, policy};
use crate::config::{self, MAX_BYTES};

/// They are neither compared nor copied, unless a user has added them. `nodes` has the short names of all nodes.
pub(super) fn exempt(files: &mut Files, own: &str, nodes: &[String], added: &[String]) {
    let certificates = Vec::from_iter(
        files.entries.iter().filter(|it| it.1.role == Role::Certificate).map(|it| it.0.clone()),
    );
    let is_personal = |path: &&PathBuf| {
        let der =
            config::read(path, MAX_BYTES).ok().and_then(|it| first_certificate(&it)).unwrap_or_default();
        names(&der, own) && nodes.iter().all(|it| it == own || !names(&der, it))
    };
    let personal = Vec::from_iter(certificates.iter().filter(is_personal));
    for path in certificates.iter().filter(|it| !policy::is_covered(it, added)) {
        let is_named = nodes.iter().any(|it| path.file_stem().is_some_and(|stem| *stem == **it));
        if is_named || personal.iter().any(|it| belongs_to(path, it)) {
            files.entries.entry(path.clone()).and_modify(|it| it.role = Role::Other);
        }
    }
}

fn belongs_to(path: &Path, certificate: &Path) -> bool {
    let is_key = ["key", "privkey"].iter().any(|it| policy::name(path).starts_with(it));
    path.file_stem() == certificate.file_stem()
        && (path.parent() == certificate.parent() || path.parent().is_some_and(policy::is_container))
        || is_key && path.parent() == certificate.parent()
}

fn first_certificate(pem: &[u8]) -> Option<Vec<u8>> {
    let text = String::from_utf8_lossy(pem);
    let body = text.split_once("-----BEGIN CERTIFICATE-----")?.1.split_once("-----END")?.0;
    base64::engine::general_purpose::STANDARD.decode(String::from_iter(body.split_whitespace())).ok()
}

/// Whether one of its strings is the host's name, with or without a domain. In DER, a string follows its tag and its length.
fn names(der: &[u8], host: &str) -> bool {
    const TAGS: [u8; 3] = [0x0c, 0x13, 0x82];
    der.windows(2).enumerate().filter(|(_, it)| TAGS.contains(&it[0])).any(|(at, head)| {
        let rest =
            der.get(at + 2..at + 2 + usize::from(head[1])).and_then(|it| it.strip_prefix(host.as_bytes()));
        !host.is_empty() && rest.is_some_and(|it| it.is_empty() || it.starts_with(b"."))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_names_a_host_only_with_a_whole_label() {
        assert!(names(b"\x30\x0c\x05node1\x30", "node1") && names(b"\x82\x09node1.lan", "node1"));
        assert!(!names(b"\x0c\x06node10", "node1") && !names(b"\x82\x09www.node1", "node1"));
    }
}
