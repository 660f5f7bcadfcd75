//! The steps by which the cluster takes the units over.

use api::UnitAction;
use change::services::ids;
use change::{Change, Configuration};

use super::Plan;
use crate::Problem;
use crate::outlook::Outlook;
use crate::service::hosts::{Copies, perform};
use crate::service::refusal;
use crate::steps::{Step, Steps};
use crate::watch::Watch;

impl Plan {
    /// What happens on the hosts, a line each.
    pub fn host_steps(&self) -> Vec<String> {
        let all = [
            (&self.disable, UnitAction::Disable),
            (&self.stop, UnitAction::Stop),
            (&self.keep, UnitAction::Keep),
        ];
        let lines = all.into_iter().flat_map(|(copies, action)| copies.iter().map(move |it| it.text(action)));
        lines.chain(self.check_text()).collect()
    }

    fn check_text(&self) -> Option<String> {
        self.check.as_ref().map(|check| format!("{} is checked with {check}", self.unit))
    }

    /// They do not wait for the service. After an error, the configuration and the boot sequence are as before.
    pub fn steps<'a>(&'a self, client_name: &'a str) -> Steps<'a> {
        let mut steps = Steps::new(format!("Adding {}:", self.id));
        steps.on_failure("The configuration and the boot sequence are as before.");
        if let Some(gateway) = &self.gateway {
            let start = Step::new(gateway.text(), move |watch| gateway.start(watch, client_name, self.force));
            steps.push(start.with_undo(move |watch| remove(watch, client_name, &gateway.removal())));
        }
        // a group restarts a member whose predecessor starts, so the address has to be up before the unit joins it
        let staged_on = self.running_on.as_ref().filter(|_| !self.address.is_empty() || self.resumes_address);
        if let Some(node) = staged_on {
            steps.push(self.start_address(node, client_name));
        }
        for copies in &self.disable {
            let step = copies.step(UnitAction::Disable);
            steps.push(
                step.with_undo(move |watch| perform(watch.session.client()?, UnitAction::Enable, copies)),
            );
        }
        self.stop.iter().for_each(|copies| steps.push(copies.step(UnitAction::Stop)));
        if self.changes_configuration() {
            let address = if staged_on.is_some() { &[][..] } else { &self.address[..] };
            let verb = if self.exists { "changed in" } else { "added to" };
            let edit = Step::new(format!("{} is {verb} the configuration", self.id), move |watch| {
                watch
                    .session
                    .edit(client_name, |it| self.apply(it, address.iter().chain(self.last_changes())))
            });
            steps.push(edit.commits());
            steps.on_failure("Run this command again to continue.");
        }
        // without the drop-in, systemd would restart the unit unseen, and stop it before the cluster at a shutdown
        for copies in &self.keep {
            steps.then(copies.text(UnitAction::Keep), move |watch| self.keep_running(watch, copies));
        }
        // a repeat could not see where the service has run
        let is_restarted_on = |node: &&String| self.stop.iter().any(|it| it.nodes.contains(*node));
        if let Some(node) = self.node.as_ref().filter(is_restarted_on) {
            steps.note(&format!("  If this command is interrupted, repeat it with --node {node}"));
        }
        self.check_text().iter().for_each(|text| steps.note(&format!("  {text}")));
        if self.interrupts() || self.leaves_data || self.starts_here {
            steps.ask_first();
        }
        steps
    }

    fn start_address<'a>(&'a self, node: &'a str, client_name: &'a str) -> Step<'a> {
        let subject = if self.ips.len() > 1 { "the addresses are" } else { "the address is" };
        let text = format!("{subject} started on {node}, where {} runs", self.unit);
        let step = Step::new(text, move |watch| {
            watch.session.edit(client_name, |it| self.apply(it, self.address.iter()))?;
            self.await_address(watch, node)
        });
        if self.resumes_address {
            return step;
        }
        let removal = Change::DeleteResources { resources: vec![ids::group(&self.id)] };
        step.with_undo(move |watch| remove(watch, client_name, &removal))
    }

    fn await_address(&self, watch: &mut Watch<'_>, node: &str) -> Result<(), Problem> {
        let all = Vec::from_iter((1..=self.ips.len()).map(|number| ids::address(&self.id, number)));
        let now = watch.idle()?;
        let mut addresses =
            now.survey.services.iter().map(|it| &it.service).filter(|it| all.contains(&it.id));
        match addresses.find(|it| it.hosts != [node]) {
            None => Ok(()),
            Some(it) => Err(refusal(format!(
                "the address did not start on {node}, where {} runs ({}): 'systole events' shows why",
                self.unit,
                if it.is_up() { format!("it went to {}", it.hosts.join(", ")) } else { it.reason() }
            ))),
        }
    }

    fn keep_running(&self, watch: &mut Watch<'_>, copies: &Copies) -> Result<(), Problem> {
        let mut copies = copies.clone();
        if self.exists {
            // the drop-in would hide a copy that the cluster has not taken over from the host's checks
            let configuration = watch.idle()?.configuration;
            let outlook = Outlook::current(&configuration.document)?;
            let resource = super::resource_of(&configuration, &[&copies.unit]);
            let active = resource.map(|it| outlook.active_on(configuration.id(it))).unwrap_or_default();
            copies.nodes.retain(|node| active.contains(node));
        }
        if let Err(problem) = perform(watch.session.client()?, UnitAction::Keep, &copies) {
            (watch.say)(&format!("Warning: {problem}. Run 'systole resource restart {}' once.", self.id));
        }
        Ok(())
    }
}

fn remove(watch: &mut Watch<'_>, client_name: &str, removal: &Change) -> Result<(), Problem> {
    watch.session.edit(client_name, |it: &mut Configuration| {
        // the step may have failed before it added the resource
        let _ = change::apply(it, removal, true);
        Ok(())
    })
}
