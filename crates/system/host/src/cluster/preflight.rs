//! What speaks against a change, found before anything is changed. Pure: it judges what the hosts said of themselves.

use std::collections::BTreeMap;

use crate::facts::Facts;

/// Facts by hosts.
pub type Looked = BTreeMap<String, Facts>;

/// Milliseconds by which clocks may differ: beyond the first it is told, beyond the second refused.
const CLOCK_WARNING: i64 = 1_000;
const CLOCK_LIMIT: i64 = 60_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    Warning,
    /// Refused, unless the user insists.
    Forcible,
    Fatal,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub host: String,
    pub weight: Weight,
    pub text: String,
}

impl Problem {
    pub fn new(host: &str, weight: Weight, text: impl Into<String>) -> Problem {
        Problem { host: host.to_owned(), weight, text: text.into() }
    }
}

/// Problems that hold for every host that is to be a node.
pub fn of_hosts(looked: &Looked) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (host, facts) in looked {
        if !facts.missing.is_empty() {
            let text =
                format!("not installed there: {}; install the package corosync", facts.missing.join(", "));
            problems.push(Problem::new(host, Weight::Fatal, text));
        }
        if facts.has_pacemaker {
            let text = "Pacemaker is installed there, and cannot share a cluster with Systole: install the package systole";
            problems.push(Problem::new(host, Weight::Fatal, text));
        }
        if let Some(folder) = facts.full.first() {
            problems.push(Problem::new(
                host,
                Weight::Fatal,
                format!("the disk with {folder} is full: free some space"),
            ));
        }
        if let Some(file) = &facts.unlabelled {
            let text = format!(
                "SELinux is enforcing, and may block resource agents: run 'semanage fcontext -a -t \
                 cluster_exec_t {file} && restorecon {file}' there"
            );
            problems.push(Problem::new(host, Weight::Warning, text));
        }
        let off = facts.clock_offset;
        if off > CLOCK_WARNING {
            let weight = if off > CLOCK_LIMIT { Weight::Forcible } else { Weight::Warning };
            let text = format!(
                "its clock differs by {} s from this host's: 'timedatectl set-ntp true' on both keeps them synchronized",
                off / 1000
            );
            problems.push(Problem::new(host, weight, text));
        }
    }
    let releases: Vec<&str> = looked.values().map(|facts| facts.release.as_str()).collect();
    for (host, facts) in looked.iter().filter(|(_, facts)| facts.release != releases[0]) {
        let text = format!("it has Systole {}, others have {}", facts.release, releases[0]);
        problems.push(Problem::new(host, Weight::Warning, text));
    }
    problems
}

/// Addresses must be those of their hosts, and mean the same everywhere (rule 6.3.3). `members`: nodes with theirs.
pub fn of_addresses(looked: &Looked, members: &[(String, Vec<String>)]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (name, address) in members.iter().flat_map(|(name, all)| all.iter().map(move |one| (name, one))) {
        let Some(own) = looked.get(name).and_then(|facts| facts.addresses.get(address)) else { continue };
        let wrong = match own.addresses.first() {
            None => Some(format!("'{address}' cannot be resolved there: add it to DNS or /etc/hosts")),
            Some(first) if first.is_loopback() => Some(format!(
                "'{address}' is {first} there, which other hosts cannot reach: remove that line from /etc/hosts, \
                 or name the real address"
            )),
            Some(first) if !own.is_own => Some(format!("it has no address {first} ('{address}')")),
            Some(_) => None,
        };
        if let Some(text) = wrong {
            problems.push(Problem::new(name, Weight::Fatal, text));
            continue;
        }
        for (other, facts) in looked.iter().filter(|(other, _)| *other != name) {
            let Some(seen) = facts.addresses.get(address) else { continue };
            if !seen.addresses.iter().any(|one| own.addresses.contains(one)) {
                let list: Vec<String> = seen.addresses.iter().map(ToString::to_string).collect();
                let list = if list.is_empty() { "not known".to_owned() } else { list.join(", ") };
                let text = format!("'{address}' is {list} there, and {} on {name}", own.addresses[0]);
                problems.push(Problem::new(other, Weight::Fatal, text));
            }
        }
    }
    problems
}

/// Corosync does not start on a new node that cannot resolve the addresses of the others.
pub fn of_names(host: &str, facts: &Facts, addresses: &[String]) -> Vec<Problem> {
    let is_unknown = |name: &&String| facts.addresses.get(*name).is_some_and(|it| it.addresses.is_empty());
    let text =
        |name| format!("'{name}' from corosync.conf cannot be resolved there: add it to DNS or /etc/hosts");
    addresses.iter().filter(is_unknown).map(|name| Problem::new(host, Weight::Fatal, text(name))).collect()
}

/// A host that is in a cluster is not taken into another one by accident. `ours`: digest of the configuration that an
/// earlier attempt has written there.
pub fn of_membership(host: &str, facts: &Facts, ours: &str) -> Option<Problem> {
    let is_ours = facts.digests.get(&crate::wire::File::CorosyncConf).is_some_and(|digest| digest == ours);
    let cluster = facts.cluster.as_ref().filter(|cluster| !cluster.is_example && !is_ours)?;
    let runs = if facts.manager_runs { "running" } else { "stopped" };
    let resources = if cluster.has_resources { ", with resources" } else { "" };
    let text = format!(
        "The host seems to be in a cluster already: '{}' of {} ({runs}{resources})",
        cluster.name,
        cluster.nodes.join(", ")
    );
    Some(Problem::new(host, Weight::Forcible, text))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{Cluster, Resolved};

    fn knows(entries: &[(&str, &str, bool)]) -> Facts {
        let resolved = |address: &str, is_own| Resolved { addresses: vec![address.parse().unwrap()], is_own };
        let entries =
            entries.iter().map(|(name, address, is_own)| ((*name).to_owned(), resolved(address, *is_own)));
        Facts { addresses: entries.collect(), ..Facts::default() }
    }

    fn members() -> Vec<(String, Vec<String>)> {
        ["a", "b"].map(|name| (name.to_owned(), vec![name.to_owned()])).into()
    }

    #[test]
    fn rule_6_3_3_loopback_and_foreign_addresses_are_refused() {
        let a = knows(&[("a", "10.0.0.1", true), ("b", "10.0.0.2", false)]);
        let fine = knows(&[("a", "10.0.0.1", false), ("b", "10.0.0.2", true)]);
        let told = |b: Facts| {
            let looked = Looked::from([("a".to_owned(), a.clone()), ("b".to_owned(), b)]);
            of_addresses(&looked, &members()).into_iter().map(|problem| problem.text).collect::<Vec<_>>()
        };
        assert!(told(fine).is_empty());
        let local = told(knows(&[("a", "10.0.0.1", false), ("b", "127.0.1.1", true)]));
        assert!(local.len() == 1 && local[0].contains("'b' is 127.0.1.1 there"), "{local:?}");
        let other = told(knows(&[("a", "10.9.9.9", false), ("b", "10.0.0.2", true)]));
        assert_eq!(other, ["'a' is 10.9.9.9 there, and 10.0.0.1 on a"]);
        let gone = told(knows(&[("a", "10.0.0.1", false), ("b", "10.0.0.2", false)]));
        assert_eq!(gone, ["it has no address 10.0.0.2 ('b')"]);
    }

    #[test]
    fn each_layer_is_named() {
        let (full, unlabelled) = (vec!["/etc".to_owned()], Some("/usr/bin/systole".to_owned()));
        let facts = Facts { has_pacemaker: true, full, unlabelled, ..Facts::default() };
        let problems = of_hosts(&Looked::from([("a".to_owned(), facts)]));
        for (word, weight) in
            [("Pacemaker", Weight::Fatal), ("/etc is full", Weight::Fatal), ("semanage", Weight::Warning)]
        {
            assert!(problems.iter().any(|it| it.text.contains(word) && it.weight == weight), "{word}");
        }
    }

    #[test]
    fn clocks_are_compared() {
        let at =
            |clock| Looked::from([("a".to_owned(), Facts { clock, ..Facts::default() }.received(0, 20_000))]);
        let weight = |clock| of_hosts(&at(clock)).first().map(|problem| problem.weight);
        assert_eq!([-900, 10, 19_000, 20_900].map(weight), [None; 4], "a slow answer is no difference");
        assert_eq!(weight(-5_000), Some(Weight::Warning));
        assert_eq!(weight(90_000), Some(Weight::Forcible));
    }

    #[test]
    fn only_a_real_cluster_of_somebody_else_counts() {
        let mut facts = Facts::default();
        assert_eq!(of_membership("a", &facts, "x"), None);
        facts.cluster = Some(Cluster { name: "c".to_owned(), is_example: true, ..Cluster::default() });
        assert_eq!(of_membership("a", &facts, "x"), None);
        facts.cluster = Some(Cluster { name: "c".to_owned(), ..Cluster::default() });
        assert!(of_membership("a", &facts, "x").is_some());
        facts.digests.insert(crate::wire::File::CorosyncConf, "x".to_owned());
        assert_eq!(of_membership("a", &facts, "x"), None);
    }
}
