//! Starting, stopping and restarting all of a service, through the `target-role` of its resources.
//!
//! The ping of a gateway keeps running, so that the next start knows which nodes reach the gateway.

use std::collections::BTreeSet;

use change::Configuration;
use change::moves::{Way, Wish};
use change::services::{Service, Services};
use postgresql_types::KEEPS;
use view::status::monitor::primitives;

use super::{refusal, set_meta, waits};
use crate::Problem;
use crate::outlook::Outlook;
use crate::steps::{Step, Steps};
use crate::watch::{Snapshot, Watch};

const ROLE: &str = "target-role";
const STOPPED: &str = "Stopped";

/// The id of a resource with its `target-role`. An empty role stands for none.
type Role = (String, String);

/// A service that the cluster is free to start and stop.
pub struct Switch {
    name: String,
    /// Its outermost resources.
    tops: Vec<String>,
    /// Its primitives.
    parts: Vec<String>,
    /// The present roles of those, and of the groups in between.
    roles: Vec<Role>,
    /// Resources are stopped unless they have a role of their own.
    is_stopped_by_default: bool,
    /// The node of a group or primitive that is up.
    home: Option<String>,
    /// The primitives of all services that are up.
    up: Vec<String>,
    is_active: bool,
}

fn is_stopped(role: &str) -> bool {
    role.eq_ignore_ascii_case(STOPPED)
}

impl Switch {
    /// # Errors
    /// A change of its role would take effect only later, or would disturb the removal of a database or the copy of a disk.
    pub fn of(now: &Snapshot, service: &Service) -> Result<Switch, Problem> {
        let configuration = &now.configuration;
        let name = service.name.clone();
        let tops = Vec::from_iter(service.tops().into_iter().map(str::to_owned));
        let parts = service.serving_ids();
        let mut resources = configuration.resources();
        resources.retain(|it| {
            let outermost = std::iter::successors(Some(*it), |it| configuration.container(*it)).last();
            outermost.is_some_and(|it| tops.iter().any(|top| top == configuration.id(it)))
        });
        if let Some(node) = resources.iter().find_map(|it| configuration.meta(*it, KEEPS)) {
            return Err(refusal(format!(
                "the removal of {name} is unfinished: 'systole database remove --name {name} --keep {node}' finishes it"
            )));
        }
        if let Some(mark) =
            change::disks::Mark::all(&now.cib.configuration).find(|it| it.service == name && it.stops)
        {
            return Err(refusal(format!("{name} stays stopped until '{}' has finished", mark.command())));
        }
        let outlook = Outlook::current(&configuration.document)?;
        let is_own = |id: &str| id == service.top || parts.iter().any(|it| it == cib::base_name(id));
        let instances = primitives(&outlook.status);
        if let Some(it) = instances.iter().find(|it| !it.common.managed && is_own(&it.common.id)) {
            return Err(refusal(format!(
                "the cluster does not start or stop {} now, because it is in maintenance, unmanaged or blocked by a failed \
                 stop: 'systole why {name}' shows which",
                cib::base_name(&it.common.id)
            )));
        }
        let role = |it: xml::NodeId| configuration.meta(it, ROLE).unwrap_or_default();
        let is_single = configuration
            .resource(&service.top)
            .is_some_and(|it| matches!(configuration.name(it), "primitive" | "group"));
        let hosts = waits::hosts(now, &parts);
        let up = now.survey.services.iter().filter(|it| it.service.is_up());
        Ok(Switch {
            roles: resources.iter().map(|it| (configuration.id(*it).to_owned(), role(*it))).collect(),
            is_stopped_by_default: configuration
                .section("rsc_defaults")
                .is_some_and(|it| is_stopped(&role(it))),
            home: hosts.first().filter(|_| is_single && hosts.len() == 1).cloned(),
            up: up.map(|it| it.service.id.clone()).collect(),
            is_active: tops.iter().any(|it| !outlook.active_on(it).is_empty()),
            name,
            tops,
            parts,
        })
    }

    /// The changes that stop it. A member's own `Started` would outweigh the `Stopped` of its group.
    fn stopping(&self) -> Vec<Role> {
        let changed = self.roles.iter().filter(|(_, role)| !is_stopped(role)).filter_map(|(id, role)| {
            match self.tops.contains(id) {
                true => Some((id.clone(), STOPPED.to_owned())),
                false => (!role.is_empty()).then(|| (id.clone(), String::new())),
            }
        });
        changed.collect()
    }

    /// The changes that start it, also the members that were disabled singly.
    fn starting(&self) -> Vec<Role> {
        let changed = self.roles.iter().filter_map(|(id, role)| {
            match self.is_stopped_by_default && self.tops.contains(id) {
                true => (role.is_empty() || is_stopped(role)).then(|| (id.clone(), "Started".to_owned())),
                false => is_stopped(role).then(|| (id.clone(), String::new())),
            }
        });
        changed.collect()
    }

    fn stop_step(&self) -> Step<'_> {
        Step::new(format!("Stopping {}", self.name), |watch| {
            set_roles(watch, &self.stopping(), None)?;
            waits::until_stopped(watch, &self.tops)
        })
    }

    /// Stops it, and waits for that.
    pub fn stop(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        let mut steps = Steps::new(format!("Stopping {}:", self.name));
        steps.on_failure(format!("To let it run again: systole service start {}", self.name));
        steps.push(self.stop_step());
        steps.carry_out(watch)
    }

    /// Starts it, and waits for that. Gives its nodes.
    pub fn start(&self, watch: &mut Watch<'_>) -> Result<Vec<String>, Problem> {
        let mut hosts = Vec::new();
        let mut steps = Steps::new(format!("Starting {}:", self.name));
        steps.then(format!("Starting {}", self.name), |watch| {
            set_roles(watch, &self.starting(), None)?;
            hosts = waits::until_up(watch, &self.name, &self.parts)?;
            match hosts.is_empty() && !crate::copies::are_used() {
                true => {
                    Err(refusal(format!("{0} is still disabled: 'systole why {0}' shows why", self.name)))
                }
                false => Ok(()),
            }
        });
        steps.carry_out(watch)?;
        Ok(hosts)
    }

    /// Stops it, and starts it on the same node with the roles that it had. A service that is not active is only started, which
    /// also finishes a restart that was interrupted. Gives its nodes.
    pub fn restart(&self, watch: &mut Watch<'_>) -> Result<Vec<String>, Problem> {
        let is_stopping = self.roles.iter().any(|(id, role)| *id == self.tops[0] && is_stopped(role));
        if is_stopping {
            waits::until_stopped(watch, &self.tops[..1])?;
        }
        if is_stopping || !self.is_active {
            return self.start(watch);
        }
        let changed = self.stopping();
        let former = Vec::from_iter(
            self.roles.iter().filter(|(id, _)| changed.iter().any(|(other, _)| other == id)).cloned(),
        );
        let home = self.home.clone().map(|node| Wish {
            way: Way::Prefer,
            resource: self.tops[0].clone(),
            node,
            promoted: false,
            until: None,
        });
        let mut hosts = Vec::new();
        let mut steps = Steps::new(format!("Restarting {}:", self.name));
        steps.push(self.stop_step().with_undo(|watch| set_roles(watch, &former, None)));
        steps.push(
            Step::new(format!("Starting {}", self.name), |watch| set_roles(watch, &former, home.as_ref()))
                .commits(),
        );
        steps.then("Waiting for the start", |watch| {
            hosts = waits::until_up(watch, &self.name, &self.parts)?;
            waits::until_up(watch, &format!("{} has restarted, but another service", self.name), &self.up)
                .map(drop)
        });
        steps.carry_out(watch)?;
        Ok(hosts)
    }

    /// Its members that are disabled singly.
    pub fn disabled_parts(&self, now: &Snapshot) -> Vec<String> {
        let role = |id: &str| now.configuration.meta(now.configuration.resource(id)?, ROLE);
        self.parts.iter().filter(|id| role(id).is_some_and(|it| is_stopped(&it))).cloned().collect()
    }

    /// The names of the other services that were up before, and are not now.
    pub fn others_down(&self, now: &Snapshot) -> Vec<String> {
        let services = Services::of_typed(&now.cib.configuration);
        let down =
            now.survey.services.iter().filter(|it| !it.service.is_up() && self.up.contains(&it.service.id));
        let names = down.map(|it| services.name(&it.service.id)).filter(|it| *it != self.name);
        Vec::from_iter(BTreeSet::from_iter(names.map(str::to_owned)))
    }
}

/// `home` is a preference that lasts until the cluster is idle.
fn set_roles(watch: &mut Watch<'_>, roles: &[Role], home: Option<&Wish>) -> Result<(), Problem> {
    if roles.is_empty() {
        return Ok(());
    }
    watch.session.edit("systole", |configuration: &mut Configuration| {
        for (id, role) in roles {
            set_meta(configuration, id, vec![(ROLE.to_owned(), role.clone())])?;
        }
        if let Some(wish) = home {
            wish.write_temporary(configuration);
        }
        Ok(())
    })
}
