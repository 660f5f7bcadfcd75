//! Taking services out of the cluster, by `service remove` or by undoing their addition.

use change::Configuration;
use change::unit_settings::GUARD;

use super::{parts, primitives, refusal};
use crate::outlook::Outlook;
use crate::watch::Watch;
use crate::{Problem, copies, service_guard};

const ROLE: &str = "target-role";

/// The service and its sockets, and its address unless other members of the group remain.
pub fn resources_of(configuration: &Configuration, service: xml::NodeId) -> Vec<String> {
    let id = configuration.id(service);
    let mut own = [parts(configuration, id, "socket"), vec![service]].concat();
    let address = parts(configuration, id, "address");
    if configuration
        .container(service)
        .is_some_and(|it| configuration.primitives(it).len() == own.len() + address.len())
    {
        own.extend(address);
    }
    own.into_iter().map(|it| configuration.id(it).to_owned()).collect()
}

/// What an edit removes.
pub struct Removal {
    /// The primitives, each with its own target role.
    resources: Vec<(String, String)>,
    units: Vec<String>,
    /// One of the units is guarded, as those of `service add` are.
    pub has_guard: bool,
}

impl Removal {
    /// Tries the edit on a copy.
    pub fn of<T>(
        before: &Configuration,
        edit: impl Fn(&mut Configuration) -> Result<T, Problem>,
    ) -> Result<Removal, Problem> {
        let mut after = before.clone();
        edit(&mut after)?;
        let remaining = std::collections::BTreeSet::from_iter(primitives(&after).map(|it| after.id(it)));
        let gone = Vec::from_iter(primitives(before).filter(|it| !remaining.contains(before.id(*it))));
        Ok(Removal {
            resources: gone
                .iter()
                .map(|it| (before.id(*it).to_owned(), before.meta(*it, ROLE).unwrap_or_default()))
                .collect(),
            units: gone
                .iter()
                .map(|it| before.agent(*it))
                .filter(|it| it.class == "systemd")
                .map(|it| it.kind)
                .collect(),
            has_guard: gone.iter().any(|it| cib::value::is_true(before.meta(*it, GUARD).as_deref())),
        })
    }

    pub fn ids(&self) -> Vec<&str> {
        self.resources.iter().map(|it| &*it.0).collect()
    }

    /// Stops the resources, and then makes the edit, as one entry of the history. Once removed, they would be stopped in any
    /// order and with the default timeout, after which their node is fenced.
    pub fn carry_out<T>(
        &self,
        watch: &mut Watch<'_>,
        client_name: &str,
        edit: impl Fn(&mut Configuration) -> Result<T, Problem>,
    ) -> Result<T, Problem> {
        watch.session.client()?.combine_writes();
        let before = watch.session.edit(client_name, |it: &mut Configuration| {
            let before = it.clone();
            self.disable(it).map(|()| before)
        })?;
        let stopped = watch.poll(|session| {
            let outlook = Outlook::of(&session.cib()?)?;
            match self.ids().into_iter().rfind(|id| !outlook.active_on(id).is_empty()) {
                Some(id) if outlook.unsettled().is_empty() => Err(cannot_stop(id)),
                active => Ok(active.map(|id| format!("the stop of {id}"))),
            }
        });
        stopped.map_err(|it| {
            it.followed_by("It stays configured and disabled; 'systole service remove' finishes the removal.")
        })?;
        watch.session.edit(client_name, |it: &mut Configuration| {
            self.restore_roles(it, &before);
            edit(it)
        })
    }

    fn disable(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        for id in self.ids() {
            let Some(resource) = configuration.resource(id) else { continue };
            configuration.set_meta(resource, &[(ROLE.to_owned(), "Stopped".to_owned())]);
            // otherwise the members behind it would stop too
            if let Some(group) =
                configuration.container(resource).filter(|it| configuration.name(*it) == "group")
                && configuration
                    .primitives(group)
                    .iter()
                    .any(|it| !self.ids().contains(&configuration.id(*it)))
            {
                configuration.document.move_to(resource, group, None);
            }
        }
        let outlook = Outlook::of(&configuration.document)?;
        let stays = |id: &&str| {
            !outlook.active_on(id).is_empty()
                && outlook.unsettled().iter().all(|it| it.resource.as_deref() != Some(id))
        };
        self.ids()
            .into_iter()
            .rfind(stays)
            .map_or(Ok(()), |id| Err(cannot_stop(id).followed_by("Nothing was changed.")))
    }

    /// An undo needs the resources as they were added.
    fn restore_roles(&self, configuration: &mut Configuration, before: &Configuration) {
        for (id, role) in &self.resources {
            let Some(resource) = configuration.resource(id) else { continue };
            configuration.set_meta(resource, &[(ROLE.to_owned(), role.clone())]);
            if let Some(set) = configuration
                .child(resource, "meta_attributes")
                .filter(|it| !before.defines(configuration.id(*it)))
            {
                configuration.document.remove(set);
            }
        }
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
        let guards = self.has_guard.then(|| service_guard::kept_guards(watch, &self.units));
        let guards = guards.map(|it| {
            it.unwrap_or_else(|problem| vec![format!("It is unknown whether guards remain: {problem}")])
        });
        [general].into_iter().chain(guards.into_iter().flatten()).collect()
    }
}

fn cannot_stop(id: &str) -> Problem {
    refusal(format!(
        "the cluster cannot stop {id} now, for example because of maintenance: see 'systole why {id}'"
    ))
}
