//! Nodes that come to a cluster and leave it.

use change::corosync;

use super::preflight::{Looked, Problem, Weight};
use super::setup::After;
use crate::Secret;
use crate::plan::{Action, Plan};
use crate::self_fencing::SelfFencing;
use crate::wire::{File, Job, Request, Shared};

/// A host that is to become a node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Newcomer {
    pub name: String,
    pub addresses: Vec<String>,
    /// A node of the cluster, by name or address, if that is not the cluster of this host.
    pub via: Option<String>,
    /// Its watchdog and disks, where they differ from those of the other nodes.
    pub devices: SelfFencing,
}

/// The configuration with the new node; as it is if an earlier attempt has added it already.
pub fn with(mut whole: corosync::Section, newcomer: &Newcomer) -> Result<corosync::Section, String> {
    whole.require_node_list()?;
    let members = whole.members();
    let known = members.iter().find(|member| member.name == newcomer.name);
    if known.is_some_and(|member| member.addresses == newcomer.addresses) {
        return Ok(whole);
    }
    whole.add_member(&newcomer.name, &newcomer.addresses)?;
    Ok(whole)
}

/// What is still to be done on the new host and on the others (rule 6.6.1). Nothing starts before everybody knows the
/// new node: the membership would break for a minute otherwise.
pub fn add(
    newcomer: &Newcomer,
    conf: &str,
    shared: &Shared,
    inherited: Vec<Action>,
    looked: &Looked,
    after: &After,
) -> Plan {
    let mut plan = Plan::default();
    let new = [newcomer.name.clone()];
    let content = Secret::from(conf);
    let lacks = |host: &str, file: File, content: &Secret| {
        looked.get(host).is_none_or(|facts| facts.digests.get(&file) != Some(&content.digest()))
    };
    let is_new = lacks(&newcomer.name, File::CorosyncConf, &content);
    let facts = looked.get(&newcomer.name);
    if is_new
        && facts.is_some_and(|facts| facts.cluster.is_some() || facts.corosync_runs || facts.manager_runs)
    {
        plan.then(&new, Request::Leave { alone: false });
    }
    plan.then(&new, Request::OpenPorts);
    for (file, key) in shared.iter().filter(|(file, _)| **file != File::CorosyncConf) {
        if is_new || lacks(&newcomer.name, *file, key) {
            plan.then(&new, Request::Put { file: *file, content: key.clone(), replaces: None });
        }
    }
    inherited.into_iter().for_each(|action| plan.add(&new, action));
    guard_units(&mut plan, &newcomer.name, looked);
    let others: Vec<String> = looked.keys().filter(|host| **host != newcomer.name).cloned().collect();
    spread(&mut plan, &others, &content, looked);
    if is_new {
        plan.then(&new, Request::Put { file: File::CorosyncConf, content, replaces: None });
    }
    plan.then(&new, Request::Run(if after.enable { Job::Enable } else { Job::Disable }));
    if after.start {
        plan.then(&new, Request::Run(Job::Start));
    }
    // not earlier: a node that is in the CIB before it has joined would be fenced
    let saved = if after.start { with_saved(&newcomer.name, looked) } else { Vec::new() };
    if let Some(seconds) = after.wait.or(After::ONLINE.wait.filter(|_| !saved.is_empty())) {
        let seen = others.iter().filter(|host| looked[*host].manager_runs).cloned().collect();
        plan.add(&new, Action::AwaitOnline { seconds, seen });
    }
    plan.then(&saved, Request::RestoreNode { node: newcomer.name.clone() });
    plan
}

/// Gives a new host the guards of the cluster, as a running node knows them if there is one.
pub(super) fn guard_units(plan: &mut Plan, new: &str, looked: &Looked) {
    let others = looked.iter().filter(|(host, facts)| *host != new && facts.guarded_units.is_some());
    let units =
        others.max_by_key(|(_, facts)| facts.manager_runs).and_then(|(_, it)| it.guarded_units.clone());
    let is_able = looked.get(new).is_some_and(|it| it.guarded_units.is_some());
    if let Some(units) = units.filter(|it| is_able && !it.is_empty()) {
        plan.then(&[new.to_owned()], Request::GuardUnits(units));
    }
}

/// The running hosts that have attributes of this node from a backup.
pub(super) fn with_saved(node: &String, looked: &Looked) -> Vec<String> {
    let having = looked.iter().filter(|(_, facts)| facts.manager_runs && facts.saved_nodes.contains(node));
    having.map(|(host, _)| host.clone()).collect()
}

/// Gives hosts the configuration that they do not have, and has one that runs load it for all.
fn spread(plan: &mut Plan, hosts: &[String], conf: &Secret, looked: &Looked) {
    write(plan, hosts, File::CorosyncConf, conf, looked);
    // also when all have the file: an earlier attempt may have ended just before this
    reload(plan, hosts, looked);
}

/// Writes a file on those of the hosts that have another.
pub fn write(plan: &mut Plan, hosts: &[String], file: File, content: &Secret, looked: &Looked) {
    let digest = content.digest();
    let behind = hosts.iter().filter(|host| looked[*host].digests.get(&file) != Some(&digest));
    plan.then(
        &behind.cloned().collect::<Vec<_>>(),
        Request::Put { file, content: content.clone(), replaces: None },
    );
}

/// A reload reaches only the membership of the node that asks for it, so one node of each asks: nodes that have just been
/// started, or have an old key, are by themselves.
pub fn reload(plan: &mut Plan, hosts: &[String], looked: &Looked) {
    let mut reached: Vec<&String> = Vec::new();
    for host in hosts.iter().filter(|host| looked[*host].corosync_runs) {
        if !reached.contains(&host) {
            plan.then(std::slice::from_ref(host), Request::Run(Job::Reload));
            reached.extend(looked[host].node.iter().flat_map(|node| &node.online));
        }
    }
}

/// What speaks against the removal of a node.
pub fn against_removal(name: &str, conf: &corosync::Section, looked: &Looked) -> Vec<Problem> {
    let mut problems = Vec::new();
    let tie_breaker =
        conf.quorum_device().and_then(|device| device.section("net")?.get("tie_breaker")?.parse().ok());
    if conf.members().iter().any(|member| member.name == name && Some(member.id) == tie_breaker) {
        let text = "it is the quorum device's tie breaker: run 'pcs quorum device update model tie_breaker=lowest' first";
        problems.push(Problem::new(name, Weight::Fatal, text));
    }
    let node = looked.get(name).and_then(|facts| facts.node.as_ref());
    if node.is_some_and(|node| node.loses_quorum_without(&[name.to_owned()])) {
        problems.push(Problem::new(name, Weight::Forcible, "removing it will cause a loss of the quorum"));
    }
    problems
}

/// What is to be done when a node goes (rule 6.6.2). `conf` is without it; `looked` has all hosts that answer.
/// `name` is that of its host, and `node` that in the CIB.
pub fn remove(name: &str, node: &str, conf: &str, looked: &Looked, clean_up: bool) -> Plan {
    let mut plan = Plan::default();
    if looked.contains_key(name) {
        plan.then(&[name.to_owned()], Request::Leave { alone: true });
    }
    let others: Vec<String> = looked.keys().filter(|host| *host != name).cloned().collect();
    spread(&mut plan, &others, &Secret::from(conf), looked);
    if let Some(running) = others.iter().find(|host| looked[*host].manager_runs) {
        plan.then(std::slice::from_ref(running), Request::Forget { node: node.to_owned(), clean_up });
    }
    plan
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::facts::{Facts, NodeState};

    const CONF: &str = "nodelist {\n    node {\n        ring0_addr: 10.0.0.1\n        name: a\n        nodeid: 1\n    }\n}\n";

    fn with(conf: &str, newcomer: &Newcomer) -> Result<String, String> {
        Ok(super::with(corosync::parse(conf)?, newcomer)?.to_string())
    }

    fn steps(plan: &Plan) -> Vec<String> {
        plan.steps.iter().map(ToString::to_string).collect()
    }

    fn looked(conf: &str) -> Looked {
        let digests = BTreeMap::from([(File::CorosyncConf, Secret::from(conf).digest())]);
        let member = Facts { corosync_runs: true, manager_runs: true, digests, ..Facts::default() };
        Looked::from([("a".to_owned(), member), ("b".to_owned(), Facts::default())])
    }

    #[test]
    fn all_know_the_new_node_before_it_starts() {
        let newcomer =
            Newcomer { name: "b".to_owned(), addresses: vec!["10.0.0.2".to_owned()], ..Newcomer::default() };
        let conf = with(CONF, &newcomer).unwrap();
        assert_eq!(with(&conf, &newcomer).unwrap(), conf);
        let shared = Shared::from([(File::CorosyncKey, Secret::from("k"))]);
        let after = After { start: true, ..After::default() };
        let written = [
            "b: open the cluster's ports in the firewall",
            "b: write corosync authkey",
            "a: write corosync.conf",
            "a: reload Corosync's configuration",
            "b: write corosync.conf",
            "b: do not start the cluster at boot",
            "b: start the cluster",
        ];
        assert_eq!(steps(&add(&newcomer, &conf, &shared, Vec::new(), &looked(CONF), &after)), written);
        let again = steps(&add(&newcomer, &conf, &shared, Vec::new(), &looked(&conf), &after));
        assert!(!again.contains(&written[2].to_owned()) && again.contains(&written[3].to_owned()));
    }

    #[test]
    fn each_membership_is_reloaded_once() {
        let hosts = ["a", "b", "c"].map(str::to_owned);
        let sees = |online: &[String]| Facts {
            corosync_runs: true,
            node: Some(NodeState { online: online.to_vec(), ..NodeState::default() }),
            ..Facts::default()
        };
        let looked = hosts.iter().cloned().zip([&hosts[..2], &hosts[..2], &hosts[2..]].map(sees)).collect();
        let mut plan = Plan::default();
        reload(&mut plan, &hosts, &looked);
        assert_eq!(plan.steps.iter().map(|step| step.hosts.join(" ")).collect::<Vec<_>>(), ["a", "c"]);
    }

    #[test]
    fn a_node_that_goes_is_taken_out_of_all_others() {
        let newcomer =
            Newcomer { name: "b".to_owned(), addresses: vec!["10.0.0.2".to_owned()], ..Newcomer::default() };
        let both = with(CONF, &newcomer).unwrap();
        assert_eq!(
            steps(&remove("b", "b", CONF, &looked(&both), false)),
            [
                "b: stop the cluster and move its files aside",
                "a: write corosync.conf",
                "a: reload Corosync's configuration",
                "a: remove node b",
            ]
        );
    }
}
