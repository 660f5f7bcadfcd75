//! Makes a known host ready to be a remote or guest node, and undoes that (rule 5d.8.3).

use super::preflight::{Looked, Problem, Weight};
use super::{Command, Result, shared};
use crate::facts::Facts;
use crate::fleet::Fleet;
use crate::hosts::Hosts;
use crate::plan::{Action, Plan};
use crate::wire::{File, Job, Request};
use crate::{Secret, now};

/// Bytes of a new key, as many as pcs takes.
const KEY_LENGTH: usize = 256;

impl Command<'_> {
    /// Gives the host and all cluster nodes this node's key, a new one if there is none, and starts the remote daemon.
    pub fn prepare_remote(&mut self, name: &str) -> Result<Plan> {
        let fleet = Fleet::open(self.places)?;
        let mut known = fleet.identity().hosts().clone();
        let is_back = known.restore_remote(name, now());
        let fleet = fleet.with_hosts(known.clone());
        let hosts = [self.nodes()?, vec![name.to_owned()]].concat();
        let looked = self.look(&fleet, &hosts, Vec::new(), self.skip_offline)?;
        let key = shared(self.places)?
            .remove(&File::PacemakerKey)
            .map_or_else(|| Secret::random(KEY_LENGTH), Ok)?;
        self.weigh(looked.get(name).and_then(|facts| objection(name, facts, &key)).into_iter().collect())?;
        let is_new = looked.get(name).is_some_and(|it| !it.remote_runs || !has_key(it, &key));
        let stop = if is_new { self.stop_copies(&fleet, name, &looked)? } else { None };
        let plan = plan(name, key, stop, &looked);
        self.carry_out(&fleet, &plan)?;
        if is_back {
            self.announce(&fleet, known)?;
        }
        Ok(plan)
    }

    /// Stops the remote daemon there and removes the key. The other hosts refuse its requests from then on, even if that fails.
    pub fn release_remote(&mut self, name: &str) -> Result<Plan> {
        let fleet = Fleet::open(self.places)?;
        let mut known = fleet.identity().hosts().clone();
        known.remove_remote(name, now());
        self.announce(&fleet, known)?;
        let looked = self.look(&fleet, &[name.to_owned()], Vec::new(), self.skip_offline)?;
        let mut plan = Plan::default();
        plan.then(&Vec::from_iter(looked.into_keys()), Request::Run(Job::StopRemote));
        self.carry_out(&fleet, &plan)?;
        Ok(plan)
    }

    /// Gives a changed list of hosts to those on it. A host that is away gets it from the others later.
    fn announce(&mut self, fleet: &Fleet, known: Hosts) -> Result<()> {
        if self.dry_run {
            return Ok(());
        }
        for (host, answer) in fleet.ask_all(&known.names(), &Request::Hosts(known.clone())) {
            match answer {
                Err(trouble) if host == fleet.identity().name => return Err(trouble.to_string().into()),
                Err(trouble) => {
                    self.voice.warn(&host, &format!("it still has the old list of hosts: {trouble}"))
                }
                Ok(_) => {}
            }
        }
        Ok(())
    }
}

fn has_key(facts: &Facts, key: &Secret) -> bool {
    facts.digests.get(&File::PacemakerKey) == Some(&key.digest())
}

fn objection(name: &str, facts: &Facts, key: &Secret) -> Option<Problem> {
    let (weight, text) = if facts.is_member() {
        (Weight::Fatal, "it is a cluster node: remove it from its cluster first")
    } else if !facts.has_remote_daemon {
        (Weight::Fatal, "it has no remote daemon: install the package systole-remote there")
    } else if facts.remote_runs && !has_key(facts, key) {
        (Weight::Forcible, "its remote daemon runs with another key, so it may belong to another cluster")
    } else {
        return None;
    };
    Some(Problem::new(name, weight, text))
}

fn plan(name: &str, key: Secret, stop: Option<Action>, looked: &Looked) -> Plan {
    let lacking: Vec<String> =
        looked.iter().filter(|(_, facts)| !has_key(facts, &key)).map(|(host, _)| host.clone()).collect();
    let remote: Vec<String> = looked.keys().filter(|host| *host == name).cloned().collect();
    let mut plan = Plan::default();
    stop.into_iter().for_each(|it| plan.add(&remote, it));
    plan.then(&lacking, Request::Put { file: File::PacemakerKey, content: key, replaces: None });
    plan.then(&remote, Request::OpenPorts);
    super::members::guard_units(&mut plan, name, looked);
    plan.then(&remote, Request::Run(Job::StartRemote));
    plan
}
