//! Taking services out of the cluster, with a [stop before the edit](view::removal) that removes them.

use std::cell::RefCell;

use change::Configuration;
use change::client_link::{self, NetworkRule};
use change::services::{Kind, Services, ids};
use cib::client_link::LINK_PREFIX;
use view::removal::{self, Progress, cannot_stop};

use super::refusal;
use crate::steps::Steps;
use crate::watch::Watch;
use crate::{Problem, clock, copies, service_guard};

/// The service with what was added with it. Its addresses go only if they all were, and its gateway only if nothing else follows it.
pub fn resources_of(configuration: &Configuration, service: xml::NodeId) -> Vec<String> {
    let id = configuration.id(service);
    let typed = cib::Cib::without_status(&configuration.document).configuration;
    let (services, rules) = (Services::of_typed(&typed), client_link::rules(&typed));
    let Some(service) = services.find(id) else { return vec![id.to_owned()] };
    let kind = |part: &str| service.part(part).filter(|_| part != id).map(|it| it.kind);
    let mut all = service.removed_with(id);
    // the last member of a group takes the addresses that were added with the first
    let founder = ids::name_of_group(&service.top).filter(|it| !configuration.defines(it));
    let is_own =
        |address: &str| added_with(&rules, address).is_some_and(|it| it == id || Some(it) == founder);
    if all.iter().any(|it| kind(it) == Some(Kind::Address) && !is_own(it)) {
        all.retain(|it| !matches!(kind(it), Some(Kind::Address | Kind::Gateway)));
    }
    let is_of_other = |rule: &&NetworkRule| {
        let resource = configuration.by_id(&rule.constraint).map(|it| configuration.attribute(it, "rsc"));
        resource.and_then(|it| services.find(it)).is_none_or(|it| it.top != service.top)
    };
    let followed = Vec::from_iter(rules.iter().filter(is_of_other).map(|it| &it.attribute));
    let attribute = |ping: &str| configuration.parameter(configuration.resource(ping)?, "name");
    all.retain(|it| {
        kind(it) != Some(Kind::Gateway) || attribute(it).is_none_or(|it| !followed.contains(&&it))
    });
    all.into_iter().map(str::to_owned).collect()
}

/// The service for which a command has added this address. After a rename, the attribute of its link still has the old id.
fn added_with<'a>(rules: &'a [NetworkRule], address: &'a str) -> Option<&'a str> {
    let rules = rules.iter().filter(|it| it.address == address);
    let old_ids = rules.filter_map(|it| it.attribute.strip_prefix(LINK_PREFIX));
    old_ids.chain([address]).find_map(ids::name_of_address)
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
