//! Making a systemd unit a service of the cluster, for `systole service add` and the console's wizard (`docs/guides/service.md`).

use api::{UnitAction, UnitOnHost, UnitReport, UnitRequest};
use change::moves::{Way, Wish};
use change::{Change, Configuration, Pair};
use client::Client;
use wizards::{Answers, SERVICE};

use crate::watch::Watch;
use crate::{Problem, exit};

/// What is still to be done. A second run finds nothing.
#[derive(Debug, Default)]
pub struct Plan {
    /// The id of the unit's resource.
    pub id: String,
    unit: String,
    /// Why the hosts were not checked.
    pub unchecked: Option<String>,
    pub warnings: Vec<String>,
    /// The node whose copy keeps running.
    pub running_on: Option<String>,
    /// Where it is to start, if it was asked for.
    node: Option<String>,
    disable_on: Vec<String>,
    stop_on: Vec<String>,
    address: Vec<Change>,
    service: Vec<Change>,
}

fn refusal(text: impl Into<String>) -> Problem {
    Problem::new(exit::ERROR, text)
}

/// The answers of [`SERVICE`].
fn answers(given: &[Pair]) -> Result<Answers, Problem> {
    let text = |all: Vec<wizards::Mistake>| Vec::from_iter(all.iter().map(ToString::to_string)).join("; ");
    SERVICE.answers(given).map_err(|all| Problem::new(exit::USAGE, text(all)))
}

fn short(unit: &str) -> &str {
    unit.trim_end_matches(".service")
}

/// Checks the configuration and, with a client, the hosts.
///
/// # Errors
/// All that stands in the way.
pub fn plan(
    client: Option<&mut Client>,
    configuration: &Configuration,
    given: &[Pair],
) -> Result<Plan, Problem> {
    let (mut given, wanted) = (given.to_vec(), answers(given)?);
    let node = wanted.has("node").then(|| wanted.get("node").to_owned());
    if let Some(node) = node.as_ref().filter(|it| !configuration.has_node(it)) {
        return Err(Problem::new(exit::NO_SUCH, format!("there is no node '{node}'")));
    }
    let address = wanted.has("ip").then(|| wanted.get("ip").to_owned());
    let owner = address.as_ref().and_then(|it| owner_of(configuration, it));
    let request = UnitRequest {
        unit: wanted.get("unit").to_owned(),
        action: UnitAction::Inspect,
        nodes: configuration.all_node_names(),
        address: address.clone().filter(|_| owner.is_none()),
    };
    let without = |reason: &str| UnitReport { unavailable: Some(reason.to_owned()), hosts: Vec::new() };
    let report = match client {
        Some(client) => client.ask_units(&request)?,
        None => without("this is a saved configuration"),
    };
    check(&report.hosts, &request)?;
    let unit = short(report.hosts.first().map_or(&request.unit, |it| &it.name)).to_owned();
    given.push(("unit".to_owned(), unit.clone()));
    if let Some(prefix) = report.hosts.iter().find_map(|it| it.prefix).filter(|_| !wanted.has("cidr_netmask"))
    {
        given.push(("cidr_netmask".to_owned(), prefix.to_string()));
    }
    let nodes = |is_meant: fn(&UnitOnHost) -> bool| {
        Vec::from_iter(report.hosts.iter().filter(|it| is_meant(it)).map(|it| it.node.clone()))
    };
    let mut plan = Plan {
        id: wanted.get("id").to_owned(),
        warnings: warnings(&report, &request),
        unchecked: report.unavailable.clone(),
        disable_on: nodes(|it| it.enabled),
        unit,
        ..Plan::default()
    };
    if let Some(existing) = resource_of(configuration, &[&plan.unit, short(&request.unit)]) {
        plan.id = configuration.id(existing).to_owned();
        let is_beside =
            |it| configuration.container(it).is_some_and(|it| Some(it) == configuration.container(existing));
        return match address.filter(|_| !owner.is_some_and(is_beside)) {
            None => Ok(plan),
            Some(address) => Err(refusal(format!(
                "{} is the resource {} already, without the address {address}: 'systole resource' changes it",
                plan.unit, plan.id
            ))),
        };
    }
    (plan.address, plan.service) = wizards::service_parts(&answers(&given)?);
    match owner.map(|it| configuration.id(it)) {
        // left by a run that was interrupted
        Some(id) if id == format!("{}-address", plan.id) => plan.address.clear(),
        Some(id) => return Err(refusal(format!("{} is the address of the resource {id}", wanted.get("ip")))),
        None => {}
    }
    plan.check_ids(configuration)?;
    plan.place(nodes(|it| it.active), node)?;
    Ok(plan)
}

fn primitives(configuration: &Configuration) -> impl Iterator<Item = xml::NodeId> {
    configuration.resources().into_iter().filter(|it| configuration.name(*it) == "primitive")
}

fn resource_of(configuration: &Configuration, names: &[&str]) -> Option<xml::NodeId> {
    primitives(configuration).find(|it| {
        let agent = configuration.agent(*it);
        matches!(&*agent.class, "systemd" | "service" | "lsb") && names.contains(&short(&agent.kind))
    })
}

fn owner_of(configuration: &Configuration, address: &str) -> Option<xml::NodeId> {
    let parse = |text: &str| text.parse::<std::net::IpAddr>().ok();
    let has = |it, name| configuration.parameter(it, name).is_some_and(|it| parse(&it) == parse(address));
    let is_address = |it: &xml::NodeId| configuration.agent(*it).kind.starts_with("IP");
    primitives(configuration).filter(is_address).find(|it| has(*it, "ip") || has(*it, "ipv6addr"))
}

fn check(hosts: &[UnitOnHost], request: &UnitRequest) -> Result<(), Problem> {
    let (unit, address) = (&request.unit, request.address.as_deref().unwrap_or_default());
    let of_unit = |it: &UnitOnHost| match &*it.load {
        _ if it.error.is_some() => it.error.clone(),
        "loaded" => None,
        "not-found" => {
            Some(format!("the unit {unit} is not installed: install it, and run 'systemctl daemon-reload'"))
        }
        "masked" => Some(format!(
            "the unit {unit} is masked: run 'systemctl unmask {unit}'",
            unit = api::shell_word(unit)
        )),
        state => Some(format!(
            "the unit {unit} cannot be loaded ({state}): 'systemctl status {unit}' shows why",
            unit = api::shell_word(unit)
        )),
    };
    let of_address = |it: &UnitOnHost| match (&it.address_owner, it.prefix) {
        _ if address.is_empty() || it.error.is_some() => None,
        (Some(owner), _) => Some(format!("{address} is in use by {owner}: choose a free address")),
        (None, None) => Some(format!(
            "no interface is in the network of {address}: choose an address in the hosts' network"
        )),
        (None, Some(_)) => None,
    };
    let mut found: Vec<(Vec<&str>, String)> = Vec::new();
    for (node, text) in hosts
        .iter()
        .flat_map(|it| of_unit(it).into_iter().chain(of_address(it)).map(|text| (&*it.node, text)))
    {
        match found.iter_mut().find(|it| it.1 == text) {
            Some(same) => same.0.push(node),
            None => found.push((vec![node], text)),
        }
    }
    let lines = Vec::from_iter(found.iter().map(|(nodes, text)| format!("on {}: {text}", nodes.join(", "))));
    if lines.is_empty() { Ok(()) } else { Err(refusal(lines.join("\n"))) }
}

fn warnings(report: &UnitReport, request: &UnitRequest) -> Vec<String> {
    let is_unknown =
        |node: &&String| report.unavailable.is_none() && report.hosts.iter().all(|it| it.node != **node);
    let unknown = request.nodes.iter().filter(is_unknown).map(|node| {
        format!("{node} is not a known host, and was not checked: stop and disable {} there", request.unit)
    });
    let triggers = report.hosts.iter().flat_map(|host| {
        host.triggers.iter().map(|it| {
            format!(
                "on {}, {it} can start it too: run 'systemctl disable --now {it}'",
                host.node,
                it = api::shell_word(it)
            )
        })
    });
    unknown.chain(triggers).collect()
}

impl Plan {
    fn check_ids(&self, configuration: &Configuration) -> Result<(), Problem> {
        let parts = ["-address", "-group"].map(|it| format!("{}{it}", self.id));
        let mut new = parts.iter().filter(|_| !self.address.is_empty()).chain([&self.id]);
        match new.find(|id| configuration.defines(id)) {
            Some(id) => Err(refusal(format!("the id {id} is in use: choose another name for the service"))),
            None => Ok(()),
        }
    }

    /// Only an administrator knows which of several copies has the right data.
    fn place(&mut self, mut running: Vec<String>, node: Option<String>) -> Result<(), Problem> {
        if node.is_none() && running.len() > 1 {
            return Err(refusal(format!(
                "{} is running on {}: name the node whose copy is to keep running (--node), or stop the others",
                self.unit,
                running.join(", ")
            )));
        }
        self.node = node.or_else(|| running.first().cloned());
        self.running_on = self.node.clone().filter(|it| running.contains(it));
        running.retain(|it| Some(it) != self.node.as_ref());
        self.stop_on = running;
        Ok(())
    }

    pub fn changes_configuration(&self) -> bool {
        !self.service.is_empty()
    }

    /// What happens on the hosts, a line each.
    pub fn host_steps(&self) -> Vec<String> {
        let line = |nodes: &[String], what: &str| {
            (!nodes.is_empty()).then(|| format!("{} {what} on {}", self.unit, nodes.join(", ")))
        };
        let all = [
            line(&self.disable_on, "is taken out of the boot sequence"),
            line(&self.stop_on, "is stopped"),
            line(self.running_on.as_slice(), "keeps running"),
        ];
        all.into_iter().flatten().collect()
    }

    /// Whether it stops a copy that runs now.
    pub fn interrupts(&self) -> bool {
        !self.stop_on.is_empty()
    }

    /// All changes of the configuration at once.
    pub fn edit(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        self.apply(configuration, self.address.iter().chain(&self.service))
    }

    fn apply<'c>(
        &self,
        configuration: &mut Configuration,
        mut changes: impl Iterator<Item = &'c Change>,
    ) -> Result<(), Problem> {
        changes.try_for_each(|it| change::apply(configuration, it, false).map(drop))?;
        let top = [format!("{}-group", self.id), self.id.clone()]
            .into_iter()
            .find(|it| configuration.resource(it).is_some());
        if let Some((resource, node)) = top.zip(self.node.clone()) {
            Wish { way: Way::Prefer, resource, node, promoted: false, until: None }
                .write_temporary(configuration);
        }
        Ok(())
    }

    /// Does it, without waiting for the service. After an error, the configuration and the boot sequence are as before.
    pub fn carry_out(&self, watch: &mut Watch<'_>, client_name: &str) -> Result<(), Problem> {
        // a group restarts a member whose predecessor starts, so the address has to be up before the unit joins it
        let is_staged = self.running_on.is_some() && !self.address.is_empty();
        let (first, second) =
            if is_staged { (&self.address[..], &[][..]) } else { (&[][..], &self.address[..]) };
        let mut attempt = || {
            if is_staged {
                watch.session.edit(client_name, |it| self.apply(it, first.iter()))?;
                self.await_address(watch)?;
            }
            self.on_hosts(watch, UnitAction::Disable, &self.disable_on)?;
            self.on_hosts(watch, UnitAction::Stop, &self.stop_on)?;
            watch.session.edit(client_name, |it| self.apply(it, second.iter().chain(&self.service)))
        };
        let Err(problem) = attempt() else {
            // without it, systemd would restart the unit unseen, and stop it before the cluster at a shutdown
            if let Err(problem) = self.on_hosts(watch, UnitAction::Keep, self.running_on.as_slice()) {
                (watch.say)(&format!("Warning: {problem}. Run 'systole resource restart {}' once.", self.id));
            }
            return Ok(());
        };
        let group = Change::DeleteResources { resources: vec![format!("{}-group", self.id)] };
        let remove =
            |it: &mut Configuration| Ok::<_, Problem>(is_staged && change::apply(it, &group, true).is_ok());
        let removed = watch.session.edit(client_name, remove).map(drop);
        Err(match removed.and(self.on_hosts(watch, UnitAction::Enable, &self.disable_on)) {
            Ok(()) => problem.followed_by("The configuration and the boot sequence are as before."),
            Err(other) => problem.followed_by(&format!("Not everything could be undone: {other}")),
        })
    }

    fn await_address(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        let (id, now) = (format!("{}-address", self.id), watch.idle()?);
        let address = now.survey.services.iter().map(|it| &it.service).find(|it| it.id == id);
        match address.filter(|it| it.hosts != self.running_on.as_slice()) {
            None => Ok(()),
            Some(it) => Err(refusal(format!(
                "the address did not start on {}, where {} runs ({}): 'systole events' shows why",
                self.running_on.as_deref().unwrap_or_default(),
                self.unit,
                if it.is_up() { format!("it went to {}", it.hosts.join(", ")) } else { it.reason() }
            ))),
        }
    }

    fn on_hosts(&self, watch: &mut Watch<'_>, action: UnitAction, nodes: &[String]) -> Result<(), Problem> {
        if nodes.is_empty() {
            return Ok(());
        }
        let request = UnitRequest { unit: self.unit.clone(), action, nodes: nodes.to_vec(), address: None };
        let report = watch.session.client()?.ask_units(&request)?;
        report.unavailable.map_or_else(|| check(&report.hosts, &request), |reason| Err(refusal(reason)))
    }
}
