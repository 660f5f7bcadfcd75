//! Changes of what all nodes have alike: Corosync's configuration and key.

use change::corosync::{self, Section};

use super::preflight::{self, Looked, Problem, Weight};
use super::turn::Turn;
use super::{Command, Failure, Result, corosync2, members, names, qdevice, setup, shared, text};
use crate::fleet::Fleet;
use crate::plan::Plan;
use crate::wire::{File, Job, Request, Shared};
use crate::{Secret, facts, node_names, program, secrets};

pub type Edit<'e> = &'e dyn Fn(&mut Section) -> std::result::Result<(), String>;

/// A change of `corosync.conf` that is checked and not yet written.
pub(super) struct Change {
    pub fleet: Fleet,
    /// Never empty.
    pub looked: Looked,
    pub old: Section,
    pub new: Section,
    turn: Turn,
}

impl Change {
    pub fn hosts(&self) -> Vec<String> {
        self.looked.keys().cloned().collect()
    }

    /// This host gets the file last: until then a repeated command starts from the same old one.
    fn write(&self, plan: &mut Plan) {
        let content = Secret::from(self.new.to_string());
        let (own, others): (Vec<String>, Vec<String>) =
            self.hosts().into_iter().partition(|host| *host == self.fleet.identity().name);
        members::write(plan, &others, File::CorosyncConf, &content, &self.looked);
        members::write(plan, &own, File::CorosyncConf, &content, &self.looked);
    }

    /// Writes the file, and reloads it.
    pub fn spread(&self, plan: &mut Plan) {
        self.write(plan);
        let running: Vec<String> =
            self.hosts().into_iter().filter(|host| self.looked[host].corosync_runs).collect();
        members::reload(plan, &running, &self.looked);
        plan.then(&running, Request::CheckLoaded);
    }

    /// Running nodes that this one reaches only over links that are being removed.
    fn cut_off(&self) -> Vec<Problem> {
        let links = self.new.links();
        if links.len() >= self.old.links().len() {
            return Vec::new();
        }
        let Ok(states) = program::output(&["corosync-cmapctl", "-m", "stats", "stats.knet."]) else {
            return Vec::new();
        };
        let is_reached = |id: u32, links: &[usize]| {
            links.iter().any(|link| states.contains(&format!("node{id}.link{link}.connected (u8) = 1")))
        };
        let others =
            self.new.members().into_iter().filter(|member| member.name != self.fleet.identity().name);
        let lost = others
            .filter(|member| is_reached(member.id, &self.old.links()) && !is_reached(member.id, &links));
        lost.map(|member| {
            Problem::new(&member.name, Weight::Forcible, "none of the remaining links to it is up")
        })
        .collect()
    }
}

impl Command<'_> {
    /// Changes `corosync.conf` on all nodes; `stopped`: only a cluster that runs nowhere takes the change.
    pub fn reconfigure(&mut self, stopped: bool, edit: Edit) -> Result<Plan> {
        let change = self.prepare(edit)?;
        if stopped {
            self.require_stopped(&change.looked)?;
        }
        let mut plan = Plan::default();
        change.spread(&mut plan);
        self.commit(change, plan)
    }

    /// The same without a reload: the change takes effect at the next start of the cluster.
    pub fn reconfigure_later(&mut self, edit: Edit) -> Result<Plan> {
        let (change, mut plan) = (self.prepare(edit)?, Plan::default());
        change.write(&mut plan);
        self.commit(change, plan)
    }

    /// Renames the cluster; `stopped` as in [`Command::reconfigure`].
    pub fn rename(&mut self, name: &str, stopped: bool) -> Result<Plan> {
        corosync::check_value(name)?;
        let edit = |conf: &mut Section| {
            if conf.quorum_device().is_some() {
                return Err(
                    "the quorum device's certificate has the old name: remove the device first".to_owned()
                );
            }
            conf.section_mut("totem").set("cluster_name", name);
            Ok(())
        };
        let (change, mut plan) = (self.prepare(&edit)?, Plan::default());
        if stopped {
            self.require_stopped(&change.looked)?;
        }
        change.write(&mut plan);
        let running = change.hosts().into_iter().find(|host| change.looked[host].manager_runs);
        plan.then(
            &running.map_or_else(|| change.hosts(), |host| vec![host]),
            Request::NameCluster(name.to_owned()),
        );
        self.commit(change, plan)
    }

    /// Renames a node of a stopped cluster, and its host among the known ones.
    pub fn rename_node(&mut self, old: &str, new: &str) -> Result<Plan> {
        crate::operations::trust::check_name(new).map_err(|refusal| refusal.text)?;
        let plan = self.reconfigure(true, &|conf| conf.rename_member(old, new))?;
        if !self.dry_run {
            let fleet = Fleet::open(self.places)?;
            let mut hosts = fleet.identity().hosts().clone();
            hosts.rename(old, new, crate::now());
            // a host that is away hears of it from the others later
            fleet.ask_all(&fleet.identity().hosts().names(), &Request::Hosts(hosts));
        }
        Ok(plan)
    }

    pub(super) fn prepare(&mut self, edit: Edit) -> Result<Change> {
        let fleet = Fleet::open(self.places)?;
        let (own, nodes) = (text(&shared(self.places)?), self.nodes()?);
        let mut old = corosync::parse(&own)?;
        node_names::complete(self.places, &mut old);
        let mut new = old.clone();
        edit(&mut new)?;
        let members: Vec<(String, Vec<String>)> =
            new.members().into_iter().map(|member| (member.name, member.addresses)).collect();
        let known: Vec<String> = old.members().into_iter().flat_map(|member| member.addresses).collect();
        let added = members.iter().flat_map(|(_, all)| all).filter(|address| !known.contains(address));
        let looked = self.look(&fleet, &nodes, added.cloned().collect(), self.skip_offline)?;
        let keeper = looked.keys().next().ok_or_else(|| "no node of the cluster answers".to_owned())?;
        let turn = self.take_turn(&fleet, keeper, &fleet.identity().name)?;
        if text(&shared(self.places)?) != own {
            return Err(Failure::Other(
                "another command has just changed corosync.conf: try again".to_owned(),
            ));
        }
        let change = Change { fleet, looked, old, new, turn };
        self.weigh([preflight::of_addresses(&change.looked, &members), change.cut_off()].concat())?;
        Ok(change)
    }

    pub(super) fn commit(&mut self, change: Change, mut plan: Plan) -> Result<Plan> {
        change.turn.renew_in(&mut plan);
        self.carry_out(&change.fleet, &plan)?;
        Ok(plan)
    }

    /// The nodes of this host's cluster.
    pub fn nodes(&self) -> Result<Vec<String>> {
        let nodes = facts::nodes(self.places);
        if !nodes.is_empty() {
            return Ok(nodes);
        }
        let lacks_list = self.places.read_corosync_conf().is_ok_and(|conf| !conf.has_node_list());
        Err(if lacks_list { node_names::UNKNOWN } else { "this host is not in a cluster" }.to_owned().into())
    }

    pub(super) fn require_stopped(&mut self, looked: &Looked) -> Result<()> {
        let running = looked.iter().filter(|(_, facts)| facts.corosync_runs);
        let text = "corosync is running, and this change needs a stopped cluster: run 'pcs cluster stop --all' first";
        self.weigh(running.map(|(host, _)| Problem::new(host, Weight::Fatal, text)).collect())
    }

    /// Sets `auto_tie_breaker` where nodes fence themselves without disks and could split evenly (rule 6.6.1).
    pub(super) fn fit_tie_breaker(&mut self, conf: &mut Section, looked: &Looked) {
        let diskless = looked.iter().find(|(_, facts)| {
            facts.is_member() && facts.self_fencing.as_ref().is_some_and(|it| it.disks.is_empty())
        });
        if let Some((host, _)) = diskless.filter(|_| conf.needs_tie_breaker()) {
            conf.set_tie_breaker();
            let text = "watchdog fencing with an even number of nodes needs auto_tie_breaker; it takes effect when the cluster is restarted";
            self.voice.warn(host, text);
        }
    }

    /// Gives nodes that were away this host's `corosync.conf`, keys, secret parameters and quorum device certificate.
    pub fn synchronize(&mut self) -> Result<Plan> {
        let change = self.prepare(&|_| Ok(()))?;
        let (hosts, mut plan) = (change.hosts(), qdevice::copy_certificate(&change.looked));
        let uncertified = plan.steps.first().map(|step| step.hosts.clone()).unwrap_or_default();
        for (file, content) in shared(self.places)?.iter().rev() {
            if *file == File::CorosyncKey {
                self.weigh(corosync2::against_key(&change.looked, content))?;
            }
            members::write(&mut plan, &hosts, *file, content, &change.looked);
        }
        let secrets = secrets::read(self.places)?;
        if !secrets.is_empty() {
            plan.then(&hosts, Request::PutSecrets(secrets));
        }
        members::reload(&mut plan, &hosts, &change.looked);
        if change.new.quorum_device().is_some() {
            plan.then(&uncertified, Request::Run(Job::StartDevice));
        }
        self.commit(change, plan)
    }

    /// Puts saved files back on all nodes that they name.
    pub fn put_back(&mut self, shared: &Shared, cib: Secret) -> Result<Plan> {
        let fleet = Fleet::open(self.places)?;
        let mut conf = corosync::parse(&text(shared))?;
        node_names::complete_from(self.places, &mut conf, &String::from_utf8_lossy(cib.bytes()));
        let hosts = names(&conf);
        if hosts.is_empty() {
            return Err(Failure::Other("no nodes found in the backup".to_owned()));
        }
        let looked = self.look(&fleet, &hosts, Vec::new(), false)?;
        self.require_stopped(&looked)?;
        let mut plan = Plan::default();
        plan.then(&hosts, Request::PutCib(cib));
        shared
            .iter()
            .rev()
            .for_each(|(file, content)| members::write(&mut plan, &hosts, *file, content, &looked));
        self.carry_out(&fleet, &plan)?;
        Ok(plan)
    }

    /// Gives all nodes another key for Corosync's traffic.
    pub fn replace_key(&mut self, key: Option<Secret>) -> Result<Plan> {
        let fleet = Fleet::open(self.places)?;
        let looked = self.look(&fleet, &self.nodes()?, Vec::new(), self.skip_offline)?;
        let hosts: Vec<String> = looked.keys().cloned().collect();
        let content = key.map_or_else(|| Secret::random(setup::KEY), Ok)?;
        self.weigh(corosync2::against_key(&looked, &content))?;
        let mut plan = Plan::default();
        plan.then(&hosts, Request::Put { file: File::CorosyncKey, content, replaces: None });
        members::reload(&mut plan, &hosts, &looked);
        self.carry_out(&fleet, &plan)?;
        Ok(plan)
    }
}
