//! Taking services out of the cluster, with a [stop before the edit](view::removal) that removes them.

use std::cell::RefCell;

use change::Configuration;
use view::removal::{self, Progress, cannot_stop};

use super::refusal;
use crate::steps::Steps;
use crate::watch::Watch;
use crate::{Problem, clock, copies, service_guard};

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
