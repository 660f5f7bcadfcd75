//! Taking services out of the cluster, with a [stop before the edit](view::removal) that removes them.

use std::cell::RefCell;

use change::Configuration;
use change::services::{Kind, Service, Services, ids};
use view::removal::{self, Progress, cannot_stop};

use super::refusal;
use crate::steps::Steps;
use crate::watch::Watch;
use crate::{Problem, clock, copies, service_guard};

/// The service with its sockets and further units, and its addresses and gateway unless something else needs them.
pub fn resources_of(configuration: &Configuration, service: xml::NodeId) -> Vec<String> {
    let id = configuration.id(service);
    let services = Services::of(configuration);
    let Some(service) = services.find(id) else { return vec![id.to_owned()] };
    let mut all = service.removed_with(id);
    let is_lent = |address: &str| {
        // the address that was added with it goes with it
        address != id
            && ids::name_of_address(address) != Some(id)
            && serves_another(configuration, &services, service, address)
    };
    let kept =
        Vec::from_iter(service.addresses().map(|it| &*it.id).filter(|it| all.contains(it) && is_lent(it)));
    if !kept.is_empty() {
        all.retain(|it| !kept.contains(it) && service.part(it).is_none_or(|it| it.kind != Kind::Gateway));
    }
    all.into_iter().map(str::to_owned).collect()
}

/// Whether an address in this service is named after a resource of another service, or is colocated with one.
fn serves_another(configuration: &Configuration, services: &Services, own: &Service, address: &str) -> bool {
    let is_other = |id: &str| services.find(id).is_some_and(|it| it.top != own.top);
    let is_shared = |colocation: xml::Element<'_>| {
        let ids = colocation.descendants().filter(|it| it.name() == "resource_ref").map(|it| it.attr("id"));
        let ids = Vec::from_iter(ids.chain([colocation.attr("rsc"), colocation.attr("with-rsc")]).flatten());
        let is_apart = colocation.attr("score").is_some_and(|it| it.starts_with('-'));
        !is_apart && ids.contains(&address) && ids.into_iter().any(is_other)
    };
    let all = configuration.document.root_element().descendants();
    ids::name_of_address(address).is_some_and(is_other)
        || all.filter(|it| it.name() == "rsc_colocation").any(is_shared)
}

/// What an edit removes.
pub struct Removal {
    resources: removal::Removal,
    units: Vec<String>,
    /// See [`removal::Removal::needs_stop`].
    pub needs_stop: bool,
}

impl Removal {
    /// Tries the edit on a copy.
    pub fn of<T>(
        before: &Configuration,
        edit: impl Fn(&mut Configuration) -> Result<T, Problem>,
    ) -> Result<Removal, Problem> {
        let mut after = before.clone();
        edit(&mut after)?;
        super::database::check_kept(before, &after)?;
        super::disk::check_kept(before, &after)?;
        let resources = removal::Removal::between(before, &after);
        let agents = resources.ids.iter().filter_map(|id| before.resource(id)).map(|it| before.agent(it));
        Ok(Removal {
            units: agents.filter(|it| it.class == "systemd").map(|it| it.kind).collect(),
            needs_stop: resources.needs_stop(before, &after, clock::now().into()),
            resources,
        })
    }

    pub fn ids(&self) -> &[String] {
        &self.resources.ids
    }

    /// Whether one of the units is guarded, as those of `service add` are.
    pub fn has_guard(&self) -> bool {
        self.resources.has_guard
    }

    /// Stops the resources, and then makes the edit, as one entry of the history.
    pub fn carry_out<T>(
        &self,
        watch: &mut Watch<'_>,
        client_name: &str,
        edit: impl Fn(&mut Configuration) -> Result<T, Problem>,
    ) -> Result<T, Problem> {
        let names = self.ids().join(", ");
        let disabled = RefCell::new(None);
        let result = RefCell::new(None);
        let mut steps = Steps::new(format!("Removing {names}:"));
        steps.then(format!("Disabling {names}"), |watch| {
            let changed = watch.session.edit(client_name, |it: &mut Configuration| {
                let changed = self.resources.disable(it, clock::now().into());
                changed.map_err(|id| refusal(cannot_stop(&id)).followed_by("Nothing was changed."))
            })?;
            disabled.replace(Some(changed));
            Ok(())
        });
        let command = if self.units.is_empty() { "resource delete" } else { "service remove" };
        steps.on_failure(format!(
            "It stays configured and disabled; 'systole {command}' finishes the removal."
        ));
        steps.then("Waiting for the stop", |watch| self.await_stop(watch));
        steps.then(format!("Removing {names} from the configuration"), |watch| {
            let edited = watch.session.edit(client_name, |it: &mut Configuration| {
                disabled.borrow().iter().for_each(|changed| changed.restore(it));
                edit(it)
            })?;
            result.replace(Some(edited));
            Ok(())
        });
        steps.carry_out(watch)?;
        Ok(result.into_inner().expect("the last step has stored its result"))
    }

    fn await_stop(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        watch.poll(|session| match self.resources.progress(&session.cib()?, clock::now().into()) {
            Progress::Done => Ok(None),
            Progress::Stopping(id) => Ok(Some(format!("the stop of {id}"))),
            Progress::Stuck(id) => Err(refusal(cannot_stop(&id))),
        })
    }

    /// What stays on the hosts, a sentence each. Call it after the edit.
    pub fn leftovers(&self, watch: &mut Watch<'_>) -> Vec<String> {
        if self.units.is_empty() || copies::are_used() {
            return Vec::new();
        }
        let words = Vec::from_iter(self.units.iter().map(|it| api::shell_word(it))).join(" ");
        let general = format!(
            "The hosts keep the unit files and the data, and what was disabled at boot stays disabled. To run it without the \
             cluster, on one host: systemctl enable --now {words}"
        );
        let guards = self.has_guard().then(|| service_guard::kept_guards(watch, &self.units));
        let guards = guards.map(|it| {
            it.unwrap_or_else(|problem| vec![format!("It is unknown whether guards remain: {problem}")])
        });
        [general].into_iter().chain(guards.into_iter().flatten()).collect()
    }
}
