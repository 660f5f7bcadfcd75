//! Finds the copies of the cluster's services on a host that joins, and plans their stop.

use super::preflight::Looked;
use super::{Command, Failure, Result};
use crate::fleet::{self, Fleet, Trouble};
use crate::invitation::Invitation;
use crate::plan::Action;
use crate::wire::{Answer, Reason, Request};

fn units(answer: std::result::Result<Answer, Trouble>) -> std::result::Result<Vec<String>, Trouble> {
    match answer? {
        Answer::Units(units) => Ok(units),
        _ => Err(Trouble::Broken("it sent an unexpected response".to_owned())),
    }
}

impl Command<'_> {
    /// The step that stops them on the known host `new`.
    pub(super) fn stop_copies(
        &mut self,
        fleet: &Fleet,
        new: &str,
        looked: &Looked,
    ) -> Result<Option<Action>> {
        let members = looked
            .iter()
            .filter(|(host, it)| *host != new && it.cluster.as_ref().is_some_and(|it| it.has_resources));
        let Some((member, facts)) = members.max_by_key(|(_, it)| (it.finds_copies, it.manager_runs)) else {
            return Ok(None);
        };
        if !facts.finds_copies || !looked[new].finds_copies {
            self.warn_of_unknown_copies(new, "a host has a release before 0.6.0");
            return Ok(None);
        }
        let ask =
            |host: &str, request| units(fleet.ask(host, &request)).map_err(|it| format!("{host}: {it}"));
        let exclusive = ask(member, Request::ExclusiveUnits { node: new.to_owned(), invitation: None })?;
        self.confirm_copies(new, ask(new, Request::FindCopies(exclusive))?)
    }

    /// The same for this host, before its invitation is used.
    pub(super) fn stop_own_copies(
        &mut self,
        invitation: &Invitation,
        name: &str,
        key: &str,
    ) -> Result<Option<Action>> {
        let Invitation { secret, fingerprint, address, port } = invitation;
        let request = Request::ExclusiveUnits {
            node: name.to_owned(),
            invitation: Some((secret.clone(), key.to_owned())),
        };
        match units(fleet::first_contact(address, *port, fingerprint, &request)) {
            Ok(exclusive) => return self.confirm_copies(name, crate::operations::copies::find(&exclusive)?),
            Err(trouble) if self.dry_run => {
                self.warn_of_unknown_copies(name, &format!("{address}: {trouble}"))
            }
            // a second attempt would count as another wrong invitation
            Err(Trouble::Refused(it)) if it.reason == Reason::Denied => {
                return Err(format!("{address}:{port}: {}", it.text).into());
            }
            // it is asked again when this host is known
            Err(_) => {}
        }
        Ok(None)
    }

    fn confirm_copies(&mut self, host: &str, copies: Vec<String>) -> Result<Option<Action>> {
        if copies.is_empty() {
            return Ok(None);
        }
        let text = format!(
            "this host runs {}, which the cluster manages. Its copy will be stopped and disabled, and its data is kept",
            copies.join(", ")
        );
        match self.voice.confirm(host, &text) {
            true => Ok(Some(Action::Ask(Request::StopCopies(copies)))),
            false => Err(Failure::Other("not confirmed: nothing was changed".to_owned())),
        }
    }

    fn warn_of_unknown_copies(&mut self, host: &str, reason: &str) {
        let text = format!(
            "it is unknown whether this host runs a service of the cluster ({reason}). Such a copy can replace the cluster's, unless it is stopped first"
        );
        self.voice.warn(host, &text);
    }
}
