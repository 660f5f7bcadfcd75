//! Hosts with Corosync 2, which has no knet, and cannot form a membership with Corosync 3 (rule 6.3.7).

use std::net::Ipv6Addr;

use change::corosync::{Crypto, Section, Setup, Transport};

use super::preflight::{Looked, Problem, Weight};
use crate::Secret;
use crate::facts::Facts;
use crate::wire::File;

pub(crate) const KEY_NEEDS_STOP: &str = "Corosync is running, and before version 3.1 it reads its key only when it starts: \
    run 'pcs cluster stop --all' first";

/// Hosts that would go on with the old key if their file were replaced now. The first node to restart could not join them.
pub(super) fn against_key(looked: &Looked, key: &Secret) -> Vec<Problem> {
    // hosts of earlier releases do not report the whole version
    let is_old = looked.values().any(Facts::keeps_old_key);
    let has_other =
        |facts: &Facts| facts.digests.get(&File::CorosyncKey).is_some_and(|it| *it != key.digest());
    let running = looked.iter().filter(|(_, facts)| is_old && facts.corosync_runs && has_other(facts));
    running.map(|(host, _)| Problem::new(host, Weight::Fatal, KEY_NEEDS_STOP)).collect()
}

/// Rewrites a setup in the terms of Corosync 2: encrypted, and on `udpu` in place of knet.
///
/// # Errors
/// It has settings that cannot be written for Corosync 2.
pub(super) fn fit(setup: &mut Setup) -> Result<(), String> {
    // it only makes knet's links come up sooner
    setup.links.iter_mut().for_each(|link| link.retain(|(name, _)| name != "ping_interval"));
    let unsupported = [
        ("several links", setup.members.iter().any(|(_, addresses)| addresses.len() > 1)),
        ("link options", setup.links.iter().any(|link| !link.is_empty())),
        ("compression", !setup.compression.is_empty()),
        (
            "options of knet",
            setup.transport_options.iter().any(|(name, _)| name != "ip_version" && name != "netmtu"),
        ),
    ];
    if let Some((what, _)) = unsupported.into_iter().find(|(_, is_set)| *is_set) {
        return Err(format!(
            "it has Corosync 2, for which Systole cannot set up {what}: omit that, or write corosync.conf yourself"
        ));
    }
    setup.links.clear();
    if setup.transport == Transport::Knet {
        setup.transport = Transport::Udpu;
    }
    let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    // the defaults come first, and what was given replaces them
    let mut defaults = vec![pair("crypto_cipher", "aes256"), pair("crypto_hash", "sha256")];
    if setup.members.iter().flat_map(|(_, addresses)| addresses).any(|it| it.parse::<Ipv6Addr>().is_ok()) {
        defaults.push(pair("ip_version", "ipv6"));
    }
    if let Crypto::Given(options) = std::mem::take(&mut setup.crypto) {
        setup.totem.extend(options.iter().map(|(name, value)| pair(&format!("crypto_{name}"), value)));
    }
    defaults.retain(|(name, _)| setup.totem.iter().all(|(given, _)| given != name));
    setup.totem.extend(defaults);
    Ok(())
}

/// Hosts with Corosync 2 that cannot be in a cluster with this file, or with the other hosts.
pub(super) fn problems(looked: &Looked, conf: &Section) -> Vec<Problem> {
    let newer = looked.iter().find(|(_, facts)| facts.corosync_major.is_some_and(|major| major > 2));
    let text = match newer {
        Some((host, _)) => format!("it has Corosync 2, and {host} a later one: they cannot form a cluster"),
        None if conf.values("totem.transport").contains(&"knet") => {
            "it has Corosync 2, which lacks the cluster's transport knet".to_owned()
        }
        None => return Vec::new(),
    };
    let old = looked.iter().filter(|(_, facts)| facts.corosync_major == Some(2));
    old.map(|(host, _)| Problem::new(host, Weight::Fatal, &text)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn setup(addresses: &[&str]) -> Setup {
        let members = vec![("a".to_owned(), addresses.iter().map(|it| (*it).to_owned()).collect())];
        let links = vec![vec![("ping_interval".to_owned(), "200".to_owned())]];
        Setup { name: "c".to_owned(), members, links, ..Setup::default() }
    }

    #[test]
    fn rule_6_3_7_the_file_has_nothing_of_knet_and_stays_encrypted() {
        let crypto = Crypto::Given(vec![("hash".to_owned(), "sha512".to_owned())]);
        let mut setup = Setup { crypto, ..setup(&["fd00::1"]) };
        fit(&mut setup).unwrap();
        let text = setup.configuration().to_string();
        for line in ["transport: udpu", "crypto_cipher: aes256", "crypto_hash: sha512", "ip_version: ipv6"] {
            assert!(text.contains(line), "{text}");
        }
        assert!(!text.contains("knet") && !text.contains("interface"), "{text}");
    }

    #[test]
    fn the_key_is_not_replaced_under_a_corosync_that_cannot_reload_it() {
        let is_refused = |major, corosync_minor, corosync_runs, key: &str| {
            let digests = [(File::CorosyncKey, Secret::from("old").digest())].into();
            let facts = Facts {
                corosync_major: Some(major),
                corosync_minor,
                corosync_runs,
                digests,
                ..Facts::default()
            };
            !against_key(&[("a".to_owned(), facts)].into(), &Secret::from(key)).is_empty()
        };
        assert!(is_refused(2, None, true, "new") && is_refused(3, Some(0), true, "new"));
        assert!(!is_refused(3, Some(1), true, "new") && !is_refused(3, None, true, "new"));
        assert!(!is_refused(2, Some(4), false, "new") && !is_refused(2, Some(4), true, "old"));
    }

    #[test]
    fn rule_6_3_7_what_corosync_2_cannot_do_is_refused() {
        assert!(fit(&mut setup(&["10.0.0.1", "10.0.1.1"])).unwrap_err().contains("several links"));
        let refused = |majors: &[u32], setup: &Setup| {
            let host = |major: &u32| {
                (format!("v{major}"), Facts { corosync_major: Some(*major), ..Facts::default() })
            };
            let found = problems(&majors.iter().map(host).collect(), &setup.configuration());
            found.into_iter().map(|it| it.host).collect::<Vec<_>>()
        };
        let knet = setup(&["10.0.0.1"]);
        let udpu = Setup { transport: Transport::Udpu, ..knet.clone() };
        assert!(refused(&[3], &knet).is_empty() && refused(&[2], &udpu).is_empty());
        assert_eq!([refused(&[2], &knet), refused(&[2, 3], &udpu)], [["v2"], ["v2"]]);
    }
}
