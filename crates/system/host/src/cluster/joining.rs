//! The commands that add a node to a cluster and remove one.

use change::corosync::Section;

use super::members::{self, Newcomer};
use super::preflight::{self, Looked, Problem, Weight};
use super::setup::After;
use super::{Command, Failure, Result, address, forget, names, qdevice};
use crate::fleet::{self, Fleet, Trouble};
use crate::identity::{Identity, host_name};
use crate::invitation::Invitation;
use crate::plan::{Action, Plan};
use crate::wire::{Answer, File, Request, Shared};
use crate::{Secret, node_names, now};

impl Command<'_> {
    /// Makes this host a node of the cluster that the invitation is from.
    pub fn join(&mut self, invitation: &Invitation, addresses: &[String], after: &After) -> Result<Plan> {
        let identity = Identity::load(self.places)?;
        let name = host_name();
        let place = format!("{}:{}", invitation.address, invitation.port);
        let told = |trouble: Trouble| match trouble {
            Trouble::Stranger(_) => Failure::Other(format!(
                "the host that answers at {place} is not the one that issued this invitation: check the address, and that the invitation is from this cluster"
            )),
            other => Failure::Other(format!("{place}: {other}")),
        };
        let met = fleet::look(&invitation.address, invitation.port).map_err(told)?;
        let addresses = match addresses {
            [] => vec![met.own_address.to_string()],
            given => address::own_for_links(given)?,
        };
        let address = addresses[0].clone();
        let newcomer = Newcomer {
            name: name.clone(),
            addresses,
            via: Some(invitation.address.clone()),
            ..Newcomer::default()
        };
        if identity.fingerprint() != invitation.fingerprint || !self.is_accepted()? {
            self.judge_self(&name)?;
            let host = identity.entry(&address, crate::PORT);
            let stop = Vec::from_iter(self.stop_own_copies(invitation, &name, &host.key)?);
            if self.dry_run {
                return Ok(members::add(&newcomer, "", &Shared::new(), stop, &Looked::new(), after));
            }
            let request = Request::Enter { secret: invitation.secret.clone(), name: name.clone(), host };
            let contact =
                fleet::first_contact(&invitation.address, invitation.port, &invitation.fingerprint, &request);
            let Answer::Trust(trust) = contact.map_err(told)? else {
                return Err(Failure::Other(format!("{place} sent an unexpected response")));
            };
            Identity::change(self.places, |identity| identity.adopt(trust, &name))?;
        }
        self.add(&newcomer, after)
    }

    /// Whether one of the known hosts still knows this one: an earlier attempt may have come so far.
    fn is_accepted(&self) -> Result<bool> {
        let fleet = Fleet::open(self.places)?;
        let answers = fleet.ask_all(&fleet.identity().others(), &Request::Check { addresses: Vec::new() });
        Ok(answers.values().any(std::result::Result::is_ok))
    }

    /// What this host must fulfil before the invitation is used.
    fn judge_self(&mut self, name: &str) -> Result<()> {
        let facts = crate::facts::gather(self.places, &[]);
        let mut problems = preflight::of_hosts(&Looked::from([(name.to_owned(), facts.clone())]));
        problems.extend(preflight::of_membership(name, &facts, ""));
        self.weigh(problems)
    }

    /// Adds a known host to the cluster of the others.
    pub fn add(&mut self, newcomer: &Newcomer, after: &After) -> Result<Plan> {
        let fleet = Fleet::open(self.places)?;
        let keeper = self.find_keeper(&fleet, &newcomer.name, newcomer.via.as_deref())?;
        let turn = self.take_turn(&fleet, &keeper, &newcomer.name)?;
        let (old, shared) = self.fetch_conf(&fleet, &keeper)?;
        let others = old.members().into_iter().filter(|it| it.name != newcomer.name);
        let mut whole = members::with(old, newcomer)?;
        let hosts = names(&whole);
        let others: Vec<String> = others.flat_map(|it| it.addresses).collect();
        let looked =
            self.look(&fleet, &hosts, [&newcomer.addresses[..], &others].concat(), self.skip_offline)?;
        let Some(facts) = looked.get(&newcomer.name) else {
            return Err(Failure::Other(format!(
                "{} does not answer, and it is the one to be added",
                newcomer.name
            )));
        };
        let mut problems = preflight::of_hosts(&looked);
        problems.extend(preflight::of_names(&newcomer.name, facts, &others));
        if !after.start && !members::with_saved(&newcomer.name, &looked).is_empty() {
            let text = "it gets its attributes from the restored backup only if it is added with --start";
            problems.push(Problem::new(&newcomer.name, Weight::Warning, text));
        }
        problems
            .extend(preflight::of_addresses(&looked, &[(newcomer.name.clone(), newcomer.addresses.clone())]));
        problems.extend(super::corosync2::problems(&looked, &whole));
        self.fit_tie_breaker(&mut whole, &looked);
        let conf = whole.to_string();
        let mut inherited = inherited(&fleet, &keeper, newcomer, &whole, &looked, &mut problems);
        let uuid = whole.cluster_uuid().map(str::to_owned);
        if uuid.is_none() || facts.cluster.as_ref().and_then(|cluster| cluster.uuid.clone()) != uuid {
            problems.extend(preflight::of_membership(&newcomer.name, facts, &Secret::from(&conf).digest()));
        }
        self.weigh(problems)?;
        // when the command is repeated on a running node, its services are the cluster's own
        if !facts.manager_runs
            || facts.digests.get(&File::CorosyncConf) != Some(&Secret::from(&conf).digest())
        {
            inherited.extend(self.stop_copies(&fleet, &newcomer.name, &looked)?);
        }
        let mut plan = members::add(newcomer, &conf, &shared, inherited, &looked, after);
        turn.renew_in(&mut plan);
        self.carry_out(&fleet, &plan)?;
        drop(turn);
        Ok(plan)
    }

    /// Takes a node out of the cluster, and its host out of the known ones.
    pub fn remove(&mut self, name: &str) -> Result<Plan> {
        self.remove_node(name, false)
    }

    /// The same, and deletes the fence device, fencing levels and preferences that only served the node.
    pub fn remove_and_clean_up(&mut self, name: &str) -> Result<Plan> {
        self.remove_node(name, true)
    }

    fn remove_node(&mut self, name: &str, clean_up: bool) -> Result<Plan> {
        let name = &*node_names::meant_by(self.places, name);
        if crate::facts::nodes(self.places) == [name] {
            return Err(Failure::Other(format!(
                "{name} is the last node: 'pcs cluster destroy' removes the cluster"
            )));
        }
        let fleet = Fleet::open(self.places)?;
        let keeper = self.find_keeper(&fleet, name, None)?;
        let turn = self.take_turn(&fleet, &keeper, &fleet.identity().name)?;
        let (mut whole, _) = self.fetch_conf(&fleet, &keeper)?;
        let hosts = names(&whole);
        whole.require_node_list()?;
        let member = whole.members().into_iter().find(|it| it.name == name);
        let node =
            member.map_or_else(|| name.to_owned(), |it| node_names::in_cluster(self.places, &whole, &it));
        if !hosts.iter().any(|host| host == name) && fleet.identity().hosts().get(name).is_none() {
            return Err(Failure::Other(format!("there is no node '{name}' in the cluster")));
        }
        let others: Vec<String> = hosts.iter().filter(|host| *host != name).cloned().collect();
        let mut looked = self.look(&fleet, &others, Vec::new(), self.skip_offline)?;
        match fleet.ask(name, &Request::Check { addresses: Vec::new() }) {
            Ok(Answer::Facts(facts)) => drop(looked.insert(name.to_owned(), *facts)),
            Err(trouble) if trouble.is_stranger() => {}
            Err(trouble) => self.weigh(vec![Problem::new(
                name,
                Weight::Forcible,
                format!("{trouble}. If it is removed now, it must not run again: switch it off, and clean it up when it is back"),
            )])?,
            Ok(_) => {}
        }
        self.weigh(members::against_removal(name, &whole, &looked))?;
        whole.remove_member(name);
        self.fit_tie_breaker(&mut whole, &looked);
        let mut plan = members::remove(name, &node, &whole.to_string(), &looked, clean_up);
        turn.renew_in(&mut plan);
        self.carry_out(&fleet, &plan)?;
        drop(turn);
        if self.dry_run {
            return Ok(plan);
        }
        if name == fleet.identity().name {
            // this host has a new identity by now, and signs off with the old one
            let mut hosts = fleet.identity().hosts().clone();
            hosts.remove(name, now());
            fleet.ask_all(&fleet.identity().others(), &Request::Hosts(hosts));
        } else {
            forget(self.places, name)?;
        }
        Ok(plan)
    }
}

/// What a new node takes over from `member` beside the shared files: secret parameters, self-fencing, and the quorum
/// device's certificate.
fn inherited(
    fleet: &Fleet,
    member: &str,
    newcomer: &Newcomer,
    conf: &Section,
    looked: &Looked,
    problems: &mut Vec<Problem>,
) -> Vec<Action> {
    let mut actions = Vec::new();
    let mut refuse = |host: &str, text: String| problems.push(Problem::new(host, Weight::Fatal, text));
    match fleet.ask(member, &Request::FetchSecrets) {
        Ok(Answer::Secrets(secrets)) if !secrets.is_empty() => {
            actions.push(Action::Ask(Request::PutSecrets(secrets)))
        }
        Ok(_) => {}
        Err(trouble) => refuse(member, trouble.to_string()),
    }
    let own = &newcomer.devices;
    match looked.get(member).and_then(|facts| facts.self_fencing.as_ref()) {
        Some(theirs) if theirs.disks.is_empty() && !own.disks.is_empty() => {
            refuse(&newcomer.name, "the cluster uses sbd without disks: omit 'device'".to_owned());
        }
        Some(theirs) => {
            let settings = theirs.with_devices(own);
            if let Err(trouble) = fleet.ask(&newcomer.name, &settings.request(true)) {
                refuse(
                    &newcomer.name,
                    format!("the nodes of this cluster fence themselves, and this host cannot: {trouble}"),
                );
            }
            actions.push(Action::Ask(settings.request(false)));
        }
        None if own.watchdog.is_some() || !own.disks.is_empty() => {
            refuse(&newcomer.name, "the cluster does not use sbd: omit 'watchdog' and 'device'".to_owned());
        }
        None => {}
    }
    if conf.quorum_device().is_some() {
        problems.extend(qdevice::missing_clients(looked));
        let from =
            looked.iter().find(|(host, facts)| **host != newcomer.name && facts.has_device_certificate);
        actions.extend(from.map(|(from, _)| Action::CopyCertificate { from: from.clone() }));
    }
    actions
}
