//! `pcs booth ticket standby`, `unstandby` and `cleanup`: the state of tickets in this site's CIB.

use super::{Files, file};
use crate::words::Result;
use crate::{Context, live};

impl Context<'_> {
    pub(crate) fn set_ticket_standby(&self, ticket: &str, is_standby: bool) -> Result<()> {
        if !self.tickets(None)?.iter().any(|it| it == ticket) {
            return Err(format!("Unable to find ticket '{ticket}' in CIB").into());
        }
        let (state, option) = if is_standby { ("standby", "--standby") } else { ("active", "--activate") };
        eprintln!("Changing state of ticket '{ticket}' to {state}");
        crm_ticket(&["--ticket", ticket, option])
    }

    pub(crate) fn clean_up_tickets(&self, named: Option<&str>) -> Result<()> {
        let tickets = match named {
            Some(ticket) => vec![ticket.to_owned()],
            None => {
                let files = Files::of(self.options)?;
                let text = files.read()?;
                self.tickets(Some(&files.name))?
                    .into_iter()
                    .filter(|it| !file::has_ticket(&text, it))
                    .collect()
            }
        };
        for ticket in &tickets {
            // the loss policy would apply to resources that still run, and it may be 'fence'
            self.set_ticket_standby(ticket, true)?;
            let mut session = self.session()?;
            if session.is_live() {
                eprintln!("Waiting for the cluster to stop the ticket's resources...");
                live::wait_until_settled(&mut session, None)?;
            }
            eprintln!("Cleaning up ticket '{ticket}' from CIB");
            crm_ticket(&["--ticket", ticket, "--cleanup", "--force"])?;
        }
        Ok(())
    }

    /// All tickets that have a state, or those of one Booth instance.
    fn tickets(&self, instance: Option<&str>) -> Result<Vec<String>> {
        let cib = self.session()?.cib()?;
        let section = cib.element(cib.root()).child("status").and_then(|it| it.child("tickets"));
        let states = section.into_iter().flat_map(xml::Element::children);
        let states = states.filter(|it| instance.is_none() || it.attr("booth-cfg-name") == instance);
        Ok(states.filter_map(|it| it.attr("id")).map(str::to_owned).collect())
    }
}

fn crm_ticket(arguments: &[&str]) -> Result<()> {
    let ended = commands::own::ask("crm_ticket", arguments);
    if ended.code == 0 { Ok(()) } else { Err(ended.stderr.trim_end().into()) }
}
