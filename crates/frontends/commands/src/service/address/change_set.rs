//! Adding and removing addresses while the service keeps running.
//!
//! A group restarts all members after one that starts or stops. So an address starts and stops as the last member, and only
//! stands before the servers while it runs.

use std::net::IpAddr;

use change::client_link::{self, Follows};
use change::groups::Beside;
use change::services::{Kind, Part, Service, ids};
use change::{Change, Configuration};
use client::Client;

use super::{Address, Asks, check_plain, checks_of, gone, ip_of, pair};
use crate::service::{refusal, waits};
use crate::steps::{Step, Steps};
use crate::watch::{Snapshot, Watch};
use crate::{Problem, exit};

/// The meta attribute of an address during its first start. With it, a failed start does not move the group. It also shows
/// a repeated command which address was left there.
const ON_TRIAL: [(&str, &str); 1] = [("critical", "false")];

/// The resource of an address.
struct Member {
    id: String,
    ip: IpAddr,
}

/// The addresses that a service gains and loses.
pub struct AddressChanges {
    service: Service,
    group: String,
    added: Vec<Member>,
    /// What creates those of them that are not resources yet, and their group if the service has none.
    creation: Vec<Change>,
    removed: Vec<Member>,
    /// The node on which all of the service runs.
    node: Option<String>,
    pub warnings: Vec<String>,
}

fn apply(configuration: &mut Configuration, change: &Change) -> Result<(), Problem> {
    Ok(change::apply(configuration, change, false).map(drop)?)
}

fn meta_change(id: &str, values: impl IntoIterator<Item = change::Pair>) -> Change {
    Change::SetMeta { resource: id.to_owned(), values: values.into_iter().collect() }
}

fn ids_of(members: &[Member]) -> Vec<String> {
    members.iter().map(|it| it.id.clone()).collect()
}

/// The start of a sentence: `a is`, or `a, b are`.
fn subject(names: &[String]) -> String {
    format!("{} {}", names.join(", "), if names.len() == 1 { "is" } else { "are" })
}

fn ips_of(members: &[Member]) -> Vec<String> {
    members.iter().map(|it| it.ip.to_string()).collect()
}

impl AddressChanges {
    /// # Errors
    /// An address to add is not free, or one to remove is not the service's own.
    pub fn plan(
        client: &mut Client,
        now: &Snapshot,
        service: &Service,
        add: &[Address],
        remove: &[Address],
    ) -> Result<AddressChanges, Problem> {
        let configuration = &now.configuration;
        check_plain(configuration, service)?;
        let has_group = service.part(&service.top).is_none();
        let mut changes = AddressChanges {
            service: service.clone(),
            group: if has_group { service.top.clone() } else { ids::group(&service.name) },
            added: Vec::new(),
            creation: Vec::new(),
            removed: Vec::new(),
            node: None,
            warnings: Vec::new(),
        };
        remove.iter().try_for_each(|it| changes.plan_removal(configuration, it.ip))?;
        if changes.removed.len() == service.serving_ids().len() {
            let name = &service.name;
            return Err(refusal(format!(
                "{name} has nothing but this address: 'systole service remove {name}' removes it"
            )));
        }
        if !has_group && !add.is_empty() {
            changes.plan_group(configuration)?;
        }
        add.iter().try_for_each(|it| changes.plan_addition(client, configuration, *it))?;
        let staying = Vec::from_iter(changes.staying().map(|it| it.id.clone()));
        let states = Vec::from_iter(now.survey.services.iter().filter(|it| staying.contains(&it.service.id)));
        if states.iter().any(|it| it.service.is_unmonitored || it.running.iter().any(|copy| !copy.managed)) {
            return Err(refusal(format!(
                "{} is in maintenance or unmanaged, so no address would start or stop",
                service.name
            )));
        }
        if states.iter().all(|it| it.service.is_up()) {
            changes.node = waits::hosts(now, &staying).pop();
        }
        Ok(changes)
    }

    fn part_with(&self, ip: IpAddr) -> Option<&Part> {
        self.service.addresses().find(|it| ip_of(it) == Some(ip))
    }

    /// The members that are neither added nor removed.
    fn staying(&self) -> impl Iterator<Item = &Part> {
        let is_changed = |part: &Part| self.added.iter().chain(&self.removed).any(|it| it.id == part.id);
        self.service.parts.iter().filter(move |it| it.kind != Kind::Gateway && !is_changed(it))
    }

    fn plan_removal(&mut self, configuration: &Configuration, ip: IpAddr) -> Result<(), Problem> {
        let name = &self.service.name;
        let id = self.part_with(ip).map(|it| it.id.clone()).ok_or_else(|| {
            let own =
                Vec::from_iter(self.service.addresses().filter_map(|it| it.value.as_deref())).join(", ");
            let own = if own.is_empty() { "none" } else { &own };
            Problem::new(exit::NO_SUCH, format!("{ip} is not an address of {name}, which has {own}"))
        })?;
        let constraints =
            configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
        let names_it = |it: xml::NodeId| {
            ["id", "rsc", "with-rsc", "first", "then"]
                .iter()
                .any(|end| configuration.attribute(it, end) == id)
        };
        let mut relations = constraints.into_iter().filter(|it| configuration.name(*it) != "rsc_location");
        if let Some(relation) = relations.find(|it| configuration.document.descendants(*it).any(names_it)) {
            return Err(refusal(format!(
                "the constraint {} names {id}, the resource of {ip}, and would be deleted with it: let it name {} instead",
                configuration.id(relation),
                self.group
            )));
        }
        for (unit, check, asks) in checks_of(configuration, &self.service, ip) {
            let advice = format!(
                "Until you set another with 'systole service check {unit} CHECK', a hang of {unit} is not noticed"
            );
            self.warnings.push(match asks {
                Asks::Address => format!("the check {check} cannot run without {ip}. {advice}"),
                Asks::Name(host) => {
                    format!("the check {check} asks {host}, which resolves to {ip}. {advice}")
                }
                Asks::Maybe => format!("if the check {check} of {unit} asks {ip}, change that script first"),
            });
        }
        self.removed.push(Member { id, ip });
        Ok(())
    }

    /// The settings move to the new group, so that they hold for the address too.
    fn plan_group(&mut self, configuration: &Configuration) -> Result<(), Problem> {
        let (group, id) = (&self.group, &self.service.top);
        if configuration.defines(group) {
            return Err(refusal(format!("{id} needs a group for its address, but the id {group} is in use")));
        }
        let resource = configuration.resource(id).ok_or_else(|| gone(id))?;
        let names = wizards::SERVICE_SETTINGS.iter().map(|(name, _)| *name).chain(["target-role"]);
        let settings =
            Vec::from_iter(names.filter_map(|name| Some(pair(name, configuration.meta(resource, name)?))));
        self.creation.extend([
            Change::AddGroup { id: group.clone(), members: vec![id.clone()] },
            meta_change(id, settings.iter().map(|(name, _)| pair(name, ""))),
            meta_change(group, settings),
        ]);
        Ok(())
    }

    fn plan_addition(
        &mut self,
        client: &mut Client,
        configuration: &Configuration,
        address: Address,
    ) -> Result<(), Problem> {
        let ip = address.ip;
        if let Some(id) = self.part_with(ip).map(|it| it.id.clone()) {
            let meta = |name: &str| configuration.meta(configuration.resource(&id)?, name);
            let is_on_trial = ON_TRIAL.iter().all(|(name, value)| meta(name).as_deref() == Some(value));
            if is_on_trial && ids::name_of_address(&id).is_some() {
                self.added.push(Member { id, ip });
            }
            return Ok(());
        }
        let prefix = address.check_free(client, configuration)?;
        let is_free = |id: &String| !configuration.defines(id) && self.added.iter().all(|it| it.id != *id);
        let base = ids::name_of_group(&self.group).unwrap_or(&self.service.name);
        let id = (1..=usize::MAX).map(|number| ids::address(base, number)).find(is_free).unwrap_or_default();
        self.creation.extend([
            wizards::service_address(&id, ip, Some(prefix)),
            meta_change(&id, ON_TRIAL.map(|(name, value)| pair(name, value))),
            Change::Group { id: self.group.clone(), members: vec![id.clone()], beside: None },
        ]);
        match client_link::can_follow(configuration) {
            true => {
                self.creation.push(Change::AddNetworkRule { address: id.clone(), follows: Follows::Link })
            }
            false => {
                self.warnings.push(format!("with symmetric-cluster=false, {ip} does not follow its link"))
            }
        }
        self.added.push(Member { id, ip });
        Ok(())
    }

    /// The steps that are missing; none if the service has the addresses that were asked for.
    pub fn steps(&self) -> Steps<'_> {
        let name = &self.service.name;
        let mut steps = Steps::new(format!("Changing the addresses of {name}:"));
        steps.on_failure("Run this command again to continue.");
        if !self.added.is_empty() {
            self.add_additions(&mut steps);
        }
        if !self.removed.is_empty() {
            let stop = format!("{} stopped", subject(&ips_of(&self.removed)));
            steps.then(stop, |watch| {
                watch.session.edit("systole", |it| self.disable_removed(it))?;
                waits::until_stopped(watch, &ids_of(&self.removed))
            });
            let removal = Change::DeleteResources { resources: self.deleted_ids() };
            let text = format!("{} removed from the configuration", subject(&self.deleted_ids()));
            steps.then(text, move |watch| watch.session.edit("systole", |it| apply(it, &removal)));
            steps.ask_first();
        }
        if let Some(node) = self.node.as_ref().filter(|_| !steps.is_empty()) {
            steps.note(&format!(
                "{name} keeps running on {node}. If its own files list its addresses, change them too."
            ));
        }
        steps
    }

    fn add_additions<'a>(&'a self, steps: &mut Steps<'a>) {
        let (name, addresses) = (&self.service.name, subject(&ips_of(&self.added)));
        let create = |configuration: &mut Configuration| {
            self.creation.iter().try_for_each(|it| apply(configuration, it))
        };
        let Some(node) = &self.node else {
            return steps.then(format!("{addresses} added to {name}"), move |watch| {
                watch.session.edit("systole", |it| create(it).and_then(|()| self.put_before_servers(it)))
            });
        };
        let start = Step::new(format!("{addresses} started on {node}"), move |watch| {
            watch.session.edit("systole", create)?;
            waits::until_up(watch, "the new address", &ids_of(&self.added)).map(drop)
        });
        steps.push(start.with_undo(|watch| self.withdraw(watch)));
        let text = format!("{} put before the servers in {}", subject(&ids_of(&self.added)), self.group);
        steps.push(
            Step::new(text, |watch| watch.session.edit("systole", |it| self.put_before_servers(it)))
                .commits(),
        );
    }

    fn withdraw(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        watch.session.edit("systole", |configuration: &mut Configuration| {
            let mut resources = ids_of(&self.added);
            resources.retain(|id| configuration.resource(id).is_some());
            apply(configuration, &Change::DeleteResources { resources })
        })
    }

    /// The new addresses follow the last of the other ones. Without another address, they come first.
    fn put_before_servers(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let is_old =
            |part: &&Part| part.kind != Kind::Gateway && self.added.iter().all(|it| it.id != part.id);
        // an address that is to be removed may stand at the end already
        let last_address = self.staying().filter(|it| it.kind == Kind::Address).last();
        let beside = match last_address {
            Some(it) => Some(Beside { member: it.id.clone(), before: false }),
            None => self
                .service
                .parts
                .iter()
                .find(is_old)
                .map(|it| Beside { member: it.id.clone(), before: true }),
        };
        apply(
            configuration,
            &Change::Group { id: self.group.clone(), members: ids_of(&self.added), beside },
        )?;
        let values = ON_TRIAL.map(|(name, _)| pair(name, ""));
        self.added.iter().try_for_each(|it| crate::service::set_meta(configuration, &it.id, values.to_vec()))
    }

    /// The id of an address that the service has afterwards.
    fn remaining_address(&self) -> Option<&str> {
        let staying = self.staying().filter(|it| it.kind == Kind::Address).map(|it| &*it.id);
        staying.chain(self.added.iter().map(|it| &*it.id)).next()
    }

    /// The ping of a gateway goes with the last address.
    fn deleted_ids(&self) -> Vec<String> {
        let pings = self.service.parts_of(Kind::Gateway).filter(|_| self.remaining_address().is_none());
        ids_of(&self.removed).into_iter().chain(pings.map(|it| it.id.clone())).collect()
    }

    /// The service keeps their gateway and their other location constraints; only the rules for their links go with them.
    fn disable_removed(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let ids = ids_of(&self.removed);
        let rules = client_link::rules(&cib::Cib::without_status(&configuration.document).configuration);
        let constraints =
            configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
        for constraint in constraints {
            let follows =
                rules.iter().find(|it| it.constraint == configuration.id(constraint)).map(|it| it.follows);
            let heir = match follows {
                Some(Follows::Link) => None,
                Some(Follows::Gateway) => self.remaining_address(),
                None => Some(&*self.group),
            };
            if let Some(heir) =
                heir.filter(|_| ids.iter().any(|id| id == configuration.attribute(constraint, "rsc")))
            {
                configuration.document.set_attribute(constraint, "rsc", heir);
            }
        }
        let members = change::groups::members(configuration, &self.group, &mut change::Review::new(false))?;
        let last =
            members.into_iter().rfind(|it| !ids.contains(it)).ok_or_else(|| gone(&self.service.name))?;
        let beside = Some(Beside { member: last, before: false });
        apply(configuration, &Change::Group { id: self.group.clone(), members: ids.clone(), beside })?;
        apply(configuration, &Change::SetEnabled { resources: ids, enabled: false })
    }
}
