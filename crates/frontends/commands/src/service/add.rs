//! Making a systemd unit a service of the cluster, for `systole service add` and the console's wizard.

mod files;
mod steps;

use std::net::IpAddr;
use std::path::Path;

use api::{UnitAction, UnitOnHost, UnitRequest};
use change::moves::{Way, Wish};
use change::service_check::Check;
use change::services::{Services, ids};
use change::unit_settings::{CHECK, UnitSettings};
use change::{Change, Configuration, Pair};
use client::Client;
use wizards::{Answers, SERVICE};

use self::files::Comparison;
use super::gateway::Gateway;
use super::hosts::Copies;
use super::members::Members;
use super::survey::Survey;
use super::{Address, first_address, primitives, refusal, short, sockets_of};
use crate::outlook::Outlook;
use crate::watch::Watch;
use crate::{Problem, exit, service_guard};

/// What is still to be done. A second run finds nothing.
#[derive(Debug, Default)]
pub struct Plan {
    /// The id of the unit's resource.
    pub id: String,
    unit: String,
    /// It is a resource already.
    exists: bool,
    /// Why the hosts were not checked.
    pub unchecked: Option<String>,
    pub warnings: Vec<String>,
    /// The units that it pulls in, and that could join its group. A warning names each.
    pub offers: Vec<String>,
    /// The node whose copy keeps running.
    pub running_on: Option<String>,
    /// Where it is to start, if it was asked for.
    node: Option<String>,
    /// `node` is that of the command, because the unit runs nowhere and its files differ between the hosts.
    starts_here: bool,
    files: Option<Comparison>,
    /// The unit has data that does not move with it. A warning names it.
    pub leaves_data: bool,
    /// A check that the service does not have yet.
    check: Option<Check>,
    /// The check is tried where this unit runs, so not on a copy of the service that lacks it.
    absent_member: Option<String>,
    /// A check or a unit is new, so the scope of the service's check is set.
    widens_check: bool,
    /// All addresses that were asked for.
    ips: Vec<IpAddr>,
    force: bool,
    disable: Vec<Copies>,
    stop: Vec<Copies>,
    keep: Vec<Copies>,
    address: Vec<Change>,
    /// A run that was interrupted has added the address.
    resumes_address: bool,
    service: Vec<Change>,
    gateway: Option<Gateway>,
}

/// The answers of [`SERVICE`].
fn answers(given: &[Pair]) -> Result<Answers, Problem> {
    let text = |all: Vec<wizards::Mistake>| Vec::from_iter(all.iter().map(ToString::to_string)).join("; ");
    SERVICE.answers(given).map_err(|all| Problem::new(exit::USAGE, text(all)))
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
    plan_with_members(client, configuration, given, &[], &[])
}

/// The same for a service with further units and further addresses, which join its group.
pub fn plan_with_members(
    mut client: Option<&mut Client>,
    configuration: &Configuration,
    given: &[Pair],
    others: &[String],
    further: &[Address],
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
        address: address.filter(|_| owner.is_none()),
    };
    let check = wanted.has("check").then(|| wanted.get("check").parse::<Check>()).transpose();
    let check = check.map_err(|text| Problem::new(exit::USAGE, text))?;
    let survey = Survey::take(
        client.as_deref_mut(),
        &request,
        resource_of(configuration, &[short(&request.unit)]).is_none(),
    )?;
    let names = Vec::from_iter([&survey.service].into_iter().chain(&survey.wrappers).map(|it| &*it.name));
    let existing = resource_of(configuration, &[&names[..], &[short(&request.unit)]].concat());
    let members = Members::take(client.as_deref_mut(), configuration, &request, &survey, existing, others)?;
    let group = Vec::from_iter([&survey].into_iter().chain(members.all()));
    let old_check = existing.and_then(|it| configuration.meta(it, CHECK));
    let has_check = check.is_some() || old_check.is_some();
    let mut plan = Plan {
        id: existing.map_or(wanted.get("id"), |it| configuration.id(it)).to_owned(),
        unit: survey.service.name.clone(),
        exists: existing.is_some(),
        warnings: survey.warnings(&request.nodes, has_check, &group),
        offers: members.offers(&survey, configuration),
        unchecked: survey.unavailable.clone(),
        check: check.filter(|it| Some(it.to_string()) != old_check),
        ips: wanted.get("ip").parse().into_iter().chain(further.iter().map(|it| it.ip)).collect(),
        force: wanted.is_yes("force"),
        disable: group
            .iter()
            .flat_map(|it| it.wrappers.iter().chain(it.units()))
            .filter_map(|it| it.copies(|it| it.enabled))
            .collect(),
        ..Plan::default()
    };
    plan.widens_check = plan.check.is_some() || members.has_service();
    let running = survey.service.nodes(|it| it.active);
    plan.absent_member = node.as_ref().or(running.first()).and_then(|it| members.absent_from(it));
    let of_members = Vec::from_iter(members.all().flat_map(|it| it.faults(false)));
    let faults = [survey.faults(has_check), of_members.clone()].concat();
    if !faults.is_empty() && (existing.is_none() || !of_members.is_empty()) && !plan.force {
        return Err(refusal(format!("{}\n--force adds it anyway.", faults.join("\n"))));
    }
    plan.warnings.extend(faults);
    plan.warnings.extend(members.all().flat_map(|it| it.warnings(&request.nodes, false, &group)));
    plan.warnings.extend(members.warnings(&survey, configuration, existing));
    plan.warnings.extend(plan.offers.iter().map(|it| {
        let issue = view::health::hosts::pulled_in(&plan.unit, it);
        format!("{}: {}", issue.text, issue.fix)
    }));
    if wanted.has("gateway") {
        plan.watch_gateway(configuration, existing.is_some(), wanted.get("gateway"))?;
    }
    if let Some(existing) = existing {
        if let Some((chosen, actual)) = node.as_ref().zip(running.first())
            && !running.contains(chosen)
            && !members.is_empty()
        {
            return Err(refusal(format!(
                "{0} runs on {actual}, so its new units would run there too, and not on {chosen}: first run \
                 'systole service move {0} {chosen}', or omit --node",
                plan.id
            )));
        }
        plan.include(configuration, existing, &survey, &members, has_check)?;
        plan.resume_takeover(configuration, &survey, &members);
        return plan.update(configuration, existing);
    }
    given.push(("unit".to_owned(), plan.unit.clone()));
    given.extend(plan.check.iter().map(|it| ("check".to_owned(), it.to_string())));
    let prefix = survey.prefix.filter(|_| !wanted.has("cidr_netmask"));
    given.extend(prefix.map(|it| ("cidr_netmask".to_owned(), it.to_string())));
    let needs = wizards::UnitNeeds { has_members: !members.is_empty(), ..survey.needs() };
    (plan.address, plan.service) = wizards::service_parts(&answers(&given)?, &needs);
    let first = if survey.sockets.is_empty() { plan.id.clone() } else { ids::socket(&plan.id, 1) };
    plan.service.extend(members.changes(&survey, &plan.id, &first, &ids::group(&plan.id), has_check)?);
    match owner {
        Some(it) if configuration.id(it) == ids::address(&plan.id, 1) => {
            plan.address.clear();
            plan.resumes_address = true;
        }
        Some(it) => return Err(taken_address(configuration, it, &wanted)),
        None => {}
    }
    if let Some(client) = client.as_deref_mut() {
        plan.add_addresses(client, configuration, further)?;
    }
    if !plan.address.is_empty() && !change::client_link::can_follow(configuration) {
        plan.address.retain(|it| !matches!(it, Change::AddNetworkRule { .. }));
        plan.warnings.push("with symmetric-cluster=false, the address does not follow its link".to_owned());
    }
    plan.check_ids(configuration, &survey)?;
    plan.place(&survey, &members, node)?;
    if let Some(client) = client.filter(|_| survey.unavailable.is_none()) {
        plan.compare_files(client, &group, &request.nodes)?;
    }
    let mounts = Vec::from_iter(group.iter().filter_map(|it| platform::unit::mount_point(&it.service.name)));
    let searched = Vec::from_iter(plan.files.iter().flat_map(|it| it.local_data.clone()));
    let data = std::collections::BTreeSet::from_iter(
        group.iter().flat_map(|it| it.service.all(|it| &it.local_data)).chain(searched),
    );
    for directory in data.iter().filter(|it| mounts.iter().all(|mount| !Path::new(it).starts_with(mount))) {
        plan.note_data(configuration, directory);
    }
    Ok(plan)
}

fn taken_address(configuration: &Configuration, owner: xml::NodeId, wanted: &Answers) -> Problem {
    let (address, id, other) = (wanted.get("ip"), wanted.get("id"), configuration.id(owner));
    let services = Services::of(configuration);
    let is_of_database =
        services.iter().any(|it| it.is_database() && it.addresses().any(|it| it.id == other));
    let mut option = String::new();
    // in a group, a failure of the service would move the primary, and its stop would cut off the database's clients
    let commands = if is_of_database {
        // on another node, a service that binds the address would fail before it has its constraints
        let holder = Outlook::current(&configuration.document).ok().and_then(|it| it.active_on(other).pop());
        option = holder.map(|it| format!(" and with '--node {it}'")).unwrap_or_default();
        format!(
            "'pcs constraint colocation add {id} with {other} INFINITY influence=false' and \
             'pcs constraint order {other} then {id}'"
        )
    } else {
        let group = configuration
            .container(owner)
            .map_or_else(|| format!("{} {other}", ids::group(other)), |it| configuration.id(it).to_owned());
        format!("'systole resource group add {group} {id}'")
    };
    refusal(format!(
        "{address} is the address of the resource {other}: to share it, add the service without an address{option}, and run {commands}"
    ))
}

pub(super) fn resource_of(configuration: &Configuration, names: &[&str]) -> Option<xml::NodeId> {
    primitives(configuration).find(|it| {
        let agent = configuration.agent(*it);
        matches!(&*agent.class, "systemd" | "service" | "lsb") && names.contains(&short(&agent.kind))
    })
}

pub(super) fn owner_of(configuration: &Configuration, address: &str) -> Option<xml::NodeId> {
    let parse = |text: &str| text.parse::<IpAddr>().ok();
    let has = |it, name| configuration.parameter(it, name).is_some_and(|it| parse(&it) == parse(address));
    let is_address = |it: &xml::NodeId| configuration.agent(*it).kind.starts_with("IP");
    primitives(configuration).filter(is_address).find(|it| has(*it, "ip") || has(*it, "ipv6addr"))
}

impl Plan {
    /// They follow the first address in the group. A run that was interrupted may have added them already.
    fn add_addresses(
        &mut self,
        client: &mut Client,
        configuration: &Configuration,
        further: &[Address],
    ) -> Result<(), Problem> {
        for (number, address) in (2..).zip(further) {
            let id = ids::address(&self.id, number);
            if owner_of(configuration, &address.ip.to_string()).is_some_and(|it| configuration.id(it) == id) {
                continue;
            }
            let prefix = address.check_free(client, configuration)?;
            self.address.extend([
                wizards::service_address(&id, address.ip, Some(prefix)),
                Change::Group { id: ids::group(&self.id), members: vec![id.clone()], beside: None },
                Change::AddNetworkRule { address: id, follows: change::client_link::Follows::Link },
            ]);
        }
        Ok(())
    }

    fn watch_gateway(
        &mut self,
        configuration: &Configuration,
        exists: bool,
        host: &str,
    ) -> Result<(), Problem> {
        let address = match exists {
            true => first_address(configuration, &self.id),
            false => self.ips.first().map(|_| ids::address(&self.id, 1)),
        };
        let missing = || {
            Problem::new(exit::USAGE, "a gateway can only be watched for a service with an address (--ip)")
        };
        self.gateway = Gateway::plan(configuration, &address.ok_or_else(missing)?, host)?;
        Ok(())
    }

    /// Further units join a service that is a resource already. Their copies on the service's node keep running.
    fn include(
        &mut self,
        configuration: &Configuration,
        existing: xml::NodeId,
        survey: &Survey,
        members: &Members,
        has_check: bool,
    ) -> Result<(), Problem> {
        if members.is_empty() {
            return Ok(());
        }
        let container = configuration.container(existing).map(|it| configuration.id(it).to_owned());
        let group = container.clone().unwrap_or_else(|| ids::group(&self.id));
        if container.is_none() {
            let join = Change::Group { id: group.clone(), members: vec![self.id.clone()], beside: None };
            self.service.extend([join, wizards::service_settings(&group)]);
        }
        let first = sockets_of(configuration, &self.id).first().map_or(&*self.id, |it| configuration.id(*it));
        let changes = members.changes(survey, &self.id, first, &group, has_check)?;
        self.service.extend(changes);
        self.check_new_ids(configuration, container.is_none())?;
        self.service.extend(members.mounts_first(configuration, existing, &group));
        let node = survey.service.nodes(|it| it.active).into_iter().next();
        self.sort_copies(&Vec::from_iter(members.all().rev()), node.as_ref());
        let runs = |node: &String| members.before.iter().all(|it| it.runs_on(node));
        self.running_on = node.filter(runs);
        Ok(())
    }

    /// A run that was interrupted after its edit has left running copies without the cluster's drop-in.
    fn resume_takeover(&mut self, configuration: &Configuration, survey: &Survey, members: &Members) {
        let outlook = Outlook::current(&configuration.document).ok();
        for unit in [survey].into_iter().chain(&members.joined).flat_map(Survey::units) {
            let Some(resource) = resource_of(configuration, &[&unit.name]) else { continue };
            let is_guarded = UnitSettings::of(configuration, resource).is_some_and(|it| it.is_guarded());
            let active =
                outlook.as_ref().map(|it| it.active_on(configuration.id(resource))).unwrap_or_default();
            // the probes may not have finished
            let may_be_kept =
                |node: &String| active.contains(node) || active.is_empty() && self.service.is_empty();
            let lacks_drop_in = |it: &UnitOnHost| it.details.as_ref().is_some_and(|it| it.lacks_drop_in);
            let copies = unit.copies(|it| is_guarded && lacks_drop_in(it) && may_be_kept(&it.node));
            self.keep.extend(copies);
        }
    }

    /// Compares the other hosts with the one on which the service will run. If that is open, the files decide it: they were most
    /// likely edited where the command runs.
    fn compare_files(
        &mut self,
        client: &mut Client,
        group: &[&Survey],
        nodes: &[String],
    ) -> Result<(), Problem> {
        if nodes.len() < 2 {
            return Ok(());
        }
        let reference = match &self.node {
            Some(node) => node.clone(),
            None => client.status()?.node,
        };
        let units = group.iter().flat_map(|it| it.units()).map(|it| it.name.clone()).collect();
        let files = Comparison::take(client, units, nodes, &reference);
        self.starts_here = self.node.is_none() && files.differs();
        if self.starts_here {
            self.node = Some(reference);
        }
        self.files = Some(files);
        Ok(())
    }

    /// For a unit that is a resource already, only the check, the gateway and the boot sequence change.
    fn update(mut self, configuration: &Configuration, existing: xml::NodeId) -> Result<Plan, Problem> {
        let (id, unit, agent) = (&self.id, &self.unit, configuration.agent(existing));
        let is_beside =
            |it| configuration.container(it).is_some_and(|it| Some(it) == configuration.container(existing));
        let is_missing = |ip: &&IpAddr| !owner_of(configuration, &ip.to_string()).is_some_and(is_beside);
        if let Some(address) = self.ips.iter().find(is_missing) {
            return Err(refusal(format!(
                "{unit} is the resource {id} already, without the address {address}: 'systole service address {id} --add {address}' \
                 adds it"
            )));
        }
        if let Some(check) = &self.check {
            if agent.class != "systemd" {
                return Err(refusal(format!(
                    "a check needs the class systemd, but {id} has the class {}",
                    agent.class
                )));
            }
            let values = vec![(CHECK.to_owned(), check.to_string())];
            self.service.push(Change::SetMeta { resource: id.clone(), values });
        }
        // nothing would start a socket that is not a resource
        let is_new = |unit: &str| {
            self.service.iter().any(|it| matches!(it, Change::AddPrimitive(it) if it.agent.kind == unit))
        };
        self.disable.retain(|it| {
            !it.unit.ends_with(".socket")
                || is_new(&it.unit)
                || resource_of(configuration, &[&it.unit]).is_some()
        });
        Ok(self)
    }

    fn note_data(&mut self, configuration: &Configuration, directory: &str) {
        let (id, unit) = (&self.id, &self.unit);
        let mounts = |it: &xml::NodeId| {
            configuration.agent(*it).kind == "Filesystem"
                && configuration
                    .parameter(*it, "directory")
                    .is_some_and(|it| Path::new(directory).starts_with(it))
        };
        let issue = view::health::hosts::local_data(unit, directory);
        self.leaves_data = true;
        self.warnings.push(match primitives(configuration).find(mounts).map(|it| configuration.id(it)) {
            Some(mount) => format!(
                "{unit} keeps data in {directory}, which the resource {mount} mounts: put {id} after it in one group, with \
                 'systole resource group add'"
            ),
            None => format!("{}: {}. If that is intended: systole verify {id} --accept {}", issue.text, issue.fix, issue.key()),
        });
    }

    fn check_ids(&self, configuration: &Configuration, survey: &Survey) -> Result<(), Problem> {
        if let Some(socket) = survey.sockets.iter().find_map(|it| resource_of(configuration, &[&it.name])) {
            let id = configuration.id(socket);
            return Err(refusal(format!(
                "a socket of {} is the resource {id} already: remove that first",
                self.unit
            )));
        }
        let has_group = self.service.iter().any(|it| matches!(it, Change::Group { .. }));
        self.check_new_ids(configuration, if self.ips.is_empty() { has_group } else { !self.resumes_address })
    }

    fn check_new_ids(&self, configuration: &Configuration, has_new_group: bool) -> Result<(), Problem> {
        let group = has_new_group.then(|| ids::group(&self.id));
        let added = self.address.iter().chain(&self.service).filter_map(|it| match it {
            Change::AddPrimitive(it) => Some(&it.id),
            _ => None,
        });
        let mut new = added.chain(&group);
        match new.find(|id| configuration.defines(id)) {
            Some(id) => Err(refusal(format!("the id {id} is in use: choose another name for the service"))),
            None => Ok(()),
        }
    }

    /// Only an administrator knows which of several copies has the right data.
    fn place(&mut self, survey: &Survey, members: &Members, node: Option<String>) -> Result<(), Problem> {
        let running = survey.service.nodes(|it| it.active);
        if node.is_none() && running.len() > 1 {
            return Err(refusal(format!(
                "{} is running on {}: name the node whose copy is to keep running (--node), or stop the others",
                self.unit,
                running.join(", ")
            )));
        }
        self.node = node.or_else(|| running.first().cloned());
        // systemd cannot start a socket while its service runs
        let is_complete = |node: &String| members.before.iter().chain([survey]).all(|it| it.runs_on(node));
        self.running_on = self.node.clone().filter(is_complete);
        let order = Vec::from_iter(members.before.iter().chain([survey]).chain(&members.after).rev());
        self.sort_copies(&order, self.running_on.clone().as_ref());
        Ok(())
    }

    /// The running copies on `node` are kept, and the others are stopped in this order.
    fn sort_copies(&mut self, surveys: &[&Survey], node: Option<&String>) {
        let is_kept = |it: &UnitOnHost| Some(&it.node) == node;
        let with_jobs = surveys.iter().flat_map(|it| it.units().chain(&it.job));
        self.stop = with_jobs.filter_map(|it| it.copies(|it| it.active && !is_kept(it))).collect();
        let units = surveys.iter().flat_map(|it| it.units());
        self.keep = units.filter_map(|it| it.copies(|it| it.active && is_kept(it))).collect();
    }

    /// Whether the running copy of this unit is taken over.
    pub fn keeps(&self, unit: &str) -> bool {
        self.keep.iter().any(|it| it.unit == unit)
    }

    pub fn changes_configuration(&self) -> bool {
        !self.service.is_empty() || self.gateway.is_some()
    }

    /// What the comparison of a new service's files has found, a line each.
    pub fn file_notes(&self) -> Vec<String> {
        self.files.iter().flat_map(|it| it.lines(&self.id, self.starts_here)).collect()
    }

    /// The node on which it has to start, because the files of the others differ.
    pub fn chosen_node(&self) -> Option<&String> {
        self.node.as_ref().filter(|_| self.starts_here)
    }

    /// Tries the check on the running copies, and asks whether all members support guards. Gives further warnings.
    pub fn try_out(&self, watch: &mut Watch<'_>) -> Result<Vec<String>, Problem> {
        match &self.check {
            Some(check) => {
                let unit = self.absent_member.as_ref().unwrap_or(&self.unit);
                service_guard::try_check(watch, unit, check, &self.ips, self.running_on.as_ref(), self.force)
            }
            None if self.changes_configuration() => service_guard::too_old(watch).map(Vec::from_iter),
            None => Ok(Vec::new()),
        }
    }

    /// Whether it stops a copy that runs now.
    fn interrupts(&self) -> bool {
        !self.stop.is_empty()
    }

    /// All changes of the configuration at once.
    pub fn edit(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let ping = self.gateway.iter().flat_map(|it| &it.clone);
        self.apply(configuration, ping.chain(&self.address).chain(self.last_changes()))
    }

    fn last_changes(&self) -> impl Iterator<Item = &Change> {
        self.service.iter().chain(self.gateway.iter().map(|it| &it.rule))
    }

    fn apply<'c>(
        &self,
        configuration: &mut Configuration,
        mut changes: impl Iterator<Item = &'c Change>,
    ) -> Result<(), Problem> {
        changes.try_for_each(|it| change::apply(configuration, it, false).map(drop))?;
        if self.widens_check {
            let mut units = UnitSettings::all(configuration);
            units.retain(|it| it.resource == self.id || it.service() == self.id && it.check.is_some());
            units.iter().for_each(|it| change::check_scope::widen(configuration, &it.resource));
        }
        let top = [ids::group(&self.id), self.id.clone()]
            .into_iter()
            .find(|it| configuration.resource(it).is_some());
        if let Some((resource, node)) = top.zip(self.node.clone()) {
            Wish { way: Way::Prefer, resource, node, promoted: false, until: None }
                .write_temporary(configuration);
        }
        Ok(())
    }
}
