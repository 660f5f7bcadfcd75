//! What the hosts report about a unit, its sockets and its wrappers.

use std::collections::BTreeSet;

use api::{UnitDetails, UnitOnHost, UnitRequest};
use client::Client;
use wizards::UnitNeeds;

use super::hosts::{Copies, ask, by_text};
use super::short;
use crate::Problem;

/// One unit on all hosts.
#[derive(Default)]
pub(super) struct Unit {
    /// Without `.service`.
    pub name: String,
    pub hosts: Vec<UnitOnHost>,
}

impl Unit {
    fn new(asked: &str, hosts: Vec<UnitOnHost>) -> Unit {
        Unit { name: short(hosts.first().map_or(asked, |it| &it.name)).to_owned(), hosts }
    }

    fn details(&self) -> impl Iterator<Item = &UnitDetails> {
        self.hosts.iter().filter_map(|it| it.details.as_deref())
    }

    /// What any host has in this list.
    pub fn all(&self, list: fn(&UnitDetails) -> &[String]) -> BTreeSet<String> {
        self.details().flat_map(list).cloned().collect()
    }

    /// Without `.service`. A unit that something else needs on any host is left out.
    pub fn pulled_in(&self) -> Vec<String> {
        let all = self.all(|it| &it.pulled_in).into_iter();
        all.filter(|name| self.details().all(|it| it.pulled_in.contains(name)))
            .map(|it| short(&it).to_owned())
            .collect()
    }

    pub fn nodes(&self, is_meant: impl Fn(&UnitOnHost) -> bool) -> Vec<String> {
        self.hosts.iter().filter(|it| is_meant(it)).map(|it| it.node.clone()).collect()
    }

    pub fn copies(&self, is_meant: impl Fn(&UnitOnHost) -> bool) -> Option<Copies> {
        Some(Copies { unit: self.name.clone(), nodes: self.nodes(is_meant) })
            .filter(|it| !it.nodes.is_empty())
    }
}

#[derive(Default)]
pub(super) struct Survey {
    /// Why no host was asked.
    pub unavailable: Option<String>,
    /// The prefix length of the address's network.
    pub prefix: Option<u8>,
    pub service: Unit,
    pub sockets: Vec<Unit>,
    pub wrappers: Vec<Unit>,
    /// Of a timer.
    pub job: Option<Unit>,
}

impl Survey {
    /// With `resolve`, a wrapper or socket stands for its only service.
    pub fn take(
        client: Option<&mut Client>,
        request: &UnitRequest,
        resolve: bool,
    ) -> Result<Survey, Problem> {
        let Some(client) = client else {
            let unavailable = Some("this is a saved configuration".to_owned());
            return Ok(Survey {
                unavailable,
                service: Unit::new(&request.unit, Vec::new()),
                ..Survey::default()
            });
        };
        let report = ask(client, request)?;
        let mut inspect = |unit: &String| {
            let request = UnitRequest { unit: unit.clone(), address: None, ..request.clone() };
            ask(client, &request).map(|it| Unit::new(unit, it.hosts))
        };
        let prefix = report.hosts.iter().find_map(|it| it.prefix);
        let mut service = Unit::new(&request.unit, report.hosts);
        let (mut sockets, mut wrappers) = (BTreeSet::new(), BTreeSet::new());
        if let [instance] = &Vec::from_iter(service.all(|it| &it.instances))[..]
            && resolve
            && !service.name.ends_with(".target")
        {
            let list = if service.name.ends_with(".socket") { &mut sockets } else { &mut wrappers };
            list.extend(service.hosts.first().map(|it| it.name.clone()));
            service = inspect(instance)?;
        }
        sockets.extend(service.all(|it| &it.sockets));
        wrappers.extend(service.all(|it| &it.wrappers));
        let job = service.details().find_map(|it| it.job.clone());
        Ok(Survey {
            job: job.as_ref().map(&mut inspect).transpose()?,
            unavailable: report.unavailable,
            prefix,
            sockets: sockets.iter().map(&mut inspect).collect::<Result<_, _>>()?,
            wrappers: wrappers.iter().map(&mut inspect).collect::<Result<_, _>>()?,
            service,
        })
    }

    /// Those that become resources. Sockets come first, so that they cannot start the service again after its stop.
    pub fn units(&self) -> impl Iterator<Item = &Unit> {
        self.sockets.iter().chain([&self.service])
    }

    pub fn runs_on(&self, node: &String) -> bool {
        self.units().all(|it| it.nodes(|it| it.active).contains(node))
    }

    pub fn needs(&self) -> UnitNeeds {
        let longest = |of: fn(&UnitDetails) -> u64| self.service.details().map(of).max().unwrap_or(0);
        UnitNeeds {
            start_timeout_s: longest(|it| it.start_timeout_s),
            stop_timeout_s: longest(|it| it.stop_timeout_s),
            sockets: self.sockets.iter().map(|it| it.name.clone()).collect(),
            has_members: false,
        }
    }

    /// Why the cluster cannot control the units.
    pub fn faults(&self, has_check: bool) -> Vec<String> {
        let of_host = |host: &UnitOnHost| {
            let it = host.details.as_ref().filter(|it| !(it.needs_check && has_check))?;
            let is_target = host.name.ends_with(".target") && !it.instances.is_empty();
            let parts = if is_target { format!(" ({})", it.instances.join(", ")) } else { String::new() };
            Some(format!("{} {}{parts}", short(&host.name), it.fault.as_ref()?))
        };
        self.units().flat_map(|it| by_text(&it.hosts, of_host)).collect()
    }

    /// `group` has the surveys of all units that are added together.
    pub fn warnings(&self, nodes: &[String], has_check: bool, group: &[&Survey]) -> Vec<String> {
        let Unit { name, hosts } = &self.service;
        let is_unknown =
            |node: &&String| self.unavailable.is_none() && hosts.iter().all(|it| it.node != **node);
        let unknown = nodes.iter().filter(is_unknown).map(|node| {
            format!("{node} is not a known host, and was not checked: stop and disable {name} there")
        });
        let is_handled = |other: &str| {
            group.iter().flat_map(|it| it.units().chain(&it.wrappers)).any(|it| it.name == short(other))
        };
        // a condition may be about the service's storage, which only the active node has
        let has_mount = group.iter().any(|it| it.service.name.ends_with(".mount"));
        let of_host = |host: &UnitOnHost| {
            let Some(details) = &host.details else {
                return vec![format!(
                    "the host service is too old to report the type, timeouts, sockets and data of {name}"
                )];
            };
            let starters = details.starters.iter().filter(|it| !details.guarded && !is_handled(it));
            let starters =
                starters.map(|it| format!("{it} also starts {name}, which only the unit's guard prevents"));
            let is_blind = details.needs_check && details.fault.is_none() && !has_check;
            let blind = is_blind
                .then(|| format!("{name} has no main process, so only a check (--check) can notice a crash"));
            // a running copy shows best where the service lives
            let risk =
                details.stop_risk.as_ref().filter(|_| host.active || hosts.iter().all(|it| !it.active));
            let repeats = details.persistent.then(|| {
                format!("{name} has Persistent=true, and each host has its own record of runs, so a move can repeat a run")
            });
            let is_old = details.job.is_none() && name.ends_with(".timer");
            let is_old =
                is_old.then(|| format!("the stop of {name} covers its job only from release 0.6.0 on"));
            let is_skipped = details.false_condition.as_ref().filter(|_| !details.guarded && !has_mount).map(
                |condition| {
                    format!("{name} cannot start now, because its start condition is false ({condition})")
                },
            );
            starters
                .chain(is_skipped)
                .chain(repeats)
                .chain(is_old)
                .chain(blind)
                .chain(risk.map(|it| format!("{name} {it}")))
                .collect()
        };
        unknown.chain(by_text(hosts, of_host)).collect()
    }
}
