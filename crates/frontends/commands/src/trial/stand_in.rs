//! The copy of the cluster: what requests come to there is what the nodes would make of them.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use api::{AttributeChange, CibChange, CibChanged, CibQuery, Done, Operation};
use change::{Change, Configuration};
use cib::document::CibDocument;
use cib::origin::Origins;
use client::Client;
use view::preview::{FenceRequest, Saved, Trial};
use view::simulation::{Injections, TicketChange};

use crate::{Problem, cib_file, clock, exit};

/// A copy of the cluster, and whether anybody has asked for a change.
pub struct Copy {
    pub trial: Trial,
    pub is_changed: bool,
    /// The history of the real cluster.
    pub origins: Origins,
}

/// Stands in for the cluster.
pub struct StandIn(pub Arc<Mutex<Copy>>);

type Outcome<T> = Result<T, Problem>;

impl Copy {
    pub fn new(trial: Trial) -> Copy {
        Copy { trial, is_changed: false, origins: Origins::default() }
    }

    /// # Errors
    /// What is wrong with the file that another process has left.
    pub fn load(path: &Path) -> Outcome<Copy> {
        let unreadable =
            |error: String| Problem::new(exit::ERROR, format!("the copy cannot be read: {error}"));
        let text = std::fs::read_to_string(path).map_err(|error| unreadable(error.to_string()))?;
        let (saved, is_changed): (Saved, bool) =
            serde_json::from_str(&text).map_err(|error| unreadable(error.to_string()))?;
        let trial = Trial::resume(saved, clock::now().into()).map_err(unreadable)?;
        Ok(Copy { is_changed, ..Copy::new(trial) })
    }

    /// What cannot be written is missed by whoever loads it.
    pub fn save(&self, path: &Path) {
        if let Ok(text) = serde_json::to_string(&(self.trial.save(), self.is_changed)) {
            let _ = std::fs::write(path, text);
        }
    }

    /// # Errors
    /// What speaks against the change.
    pub fn change_cib(&mut self, change: &CibChange) -> Outcome<CibChanged> {
        let mut document = self.cib()?;
        let outcome = cib_file::apply(&mut document, change, &self.origins)?;
        if !change.dry_run {
            self.trial.replace(document.into_document());
            self.trial.add_warnings(outcome.guards.into_warnings());
        }
        Ok(outcome.changed)
    }

    fn cib(&self) -> Outcome<CibDocument> {
        CibDocument::from_document(self.trial.document().clone())
            .map_err(|refusal| Problem::refused(refusal.code, refusal.to_string()))
    }

    fn configure(&mut self, change: &Change) -> Outcome<Done> {
        let mut configuration = Configuration::new(self.trial.document().clone());
        change::apply(&mut configuration, change, true)?;
        self.trial.replace(configuration.document);
        Ok(Done::default())
    }

    fn node_attribute(&mut self, node: &str, name: &str, value: Option<&str>) -> Outcome<Done> {
        let values = vec![(name.to_owned(), value.unwrap_or_default().to_owned())];
        self.configure(&Change::SetNodeAttributes { node: node.to_owned(), values })
    }

    fn inject(&mut self, injections: &Injections) -> Outcome<Done> {
        self.trial.inject(injections).map_err(|text| Problem::new(exit::ERROR, text))?;
        Ok(Done::default())
    }

    fn change_attribute(&mut self, change: &AttributeChange) -> Outcome<Done> {
        if change.pattern || change.utilization || change.refresh || change.only_dampening {
            return Err(cannot("this change of attributes"));
        }
        let node = here(change.node.as_deref())?;
        if let Some(masked) = change.value.as_deref().filter(|it| api::is_masked(it)) {
            let mut edited = self.trial.document().clone();
            view::simulation::set_transient(&mut edited, &node, &change.name, masked);
            return cib_file::unmask(self.trial.document(), &mut edited).map(|()| Done::default());
        }
        self.trial.set_transient(&node, &change.name, change.value.as_deref());
        Ok(Done::default())
    }

    /// # Errors
    /// Nothing on the copy can show what would come of it.
    pub fn operate(&mut self, operation: &Operation) -> Outcome<Done> {
        match operation {
            Operation::Cleanup { resource, node, .. } | Operation::Refresh { resource, node } => {
                self.trial.forget_failures(resource.as_deref(), node.as_deref());
                self.trial.add_unknown(
                    "what the probes find; the cluster corrects any state that it did not expect",
                );
                Ok(Done::default())
            }
            Operation::Fail { resource, node } => {
                let operations = vec![format!("{resource}_asyncmon_0@{node}=1")];
                self.inject(&Injections { operations, ..Injections::default() })
            }
            Operation::Standby { node, on, until_restart: true } => {
                self.trial.set_transient(&here(node.as_deref())?, "standby", on.then_some("on"));
                Ok(Done::default())
            }
            Operation::Standby { node, on, .. } => {
                self.node_attribute(&here(node.as_deref())?, "standby", on.then_some("on"))
            }
            Operation::Maintenance { node: Some(node), on } => {
                self.node_attribute(node, "maintenance", on.then_some("true"))
            }
            Operation::Maintenance { node: None, on } => {
                let values = vec![("maintenance-mode".to_owned(), on.to_string())];
                self.configure(&Change::SetProperties { values })
            }
            Operation::Shutdown { .. } => {
                let now = clock::now().timestamp().to_string();
                self.trial.set_transient(&here(None)?, "shutdown", Some(&now));
                Ok(Done::default())
            }
            Operation::Fence { node, action, timeout_ms, delay_ms, client, .. } if action != "on" => {
                let timeout = timeout_ms.unwrap_or(cluster_types::fencing::REQUEST_TIMEOUT);
                let request = FenceRequest { node, operation: action, timeout, delay: *delay_ms };
                self.trial
                    .fence(request, client == cluster_types::fencing::distrust::TEST_CLIENT)
                    .map_err(|text| Problem::new(exit::ERROR, text))?;
                Ok(Done::default())
            }
            Operation::ConfirmFenced { node } => {
                self.inject(&Injections { down: vec![node.clone()], ..Injections::default() })
            }
            Operation::Ticket { ticket, granted, standby } => {
                let granted = granted.map(|it| if it { TicketChange::Grant } else { TicketChange::Revoke });
                let standby =
                    standby.map(|it| if it { TicketChange::Standby } else { TicketChange::Activate });
                let tickets = granted.into_iter().chain(standby).map(|change| (change, ticket.clone()));
                self.inject(&Injections { tickets: tickets.collect(), ..Injections::default() })
            }
            Operation::WaitSettled => {
                self.trial.settle();
                Ok(Done::default())
            }
            Operation::RemoveNode { node } => {
                self.trial.remove_node(node);
                Ok(Done::default())
            }
            Operation::Fence { .. }
            | Operation::ForgetFencing { .. }
            | Operation::RegisterFenceDevice(_)
            | Operation::DeregisterFenceDevice { .. }
            | Operation::RegisterFenceLevel { .. }
            | Operation::DeregisterFenceLevel { .. } => Err(cannot("this")),
        }
    }
}

fn cannot(what: &str) -> Problem {
    Problem::new(exit::ERROR, format!("{what} does not support --dry-run; nothing was done"))
}

/// The node that is named, else the one that answers.
fn here(node: Option<&str>) -> Outcome<String> {
    match node {
        Some(node) => Ok(node.to_owned()),
        None => Ok(Client::connect(Client::default_socket())?.status()?.node),
    }
}

impl StandIn {
    fn copy(&self) -> MutexGuard<'_, Copy> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn change<T>(&mut self, make: impl FnOnce(&mut Copy) -> Outcome<T>) -> client::Result<T> {
        let mut copy = self.copy();
        let made = make(&mut copy).map_err(refused)?;
        copy.is_changed = true;
        Ok(made)
    }
}

fn refused(problem: Problem) -> client::Error {
    client::Error::Refused(match problem.cause {
        crate::Cause::Refused(code) => {
            api::Problem { exit_code: problem.code, ..code.to_api(&problem.message) }
        }
        _ => api::Problem::new("refused", problem.code, problem.message),
    })
}

impl client::StandIn for StandIn {
    fn cib(&mut self, query: &CibQuery) -> client::Result<String> {
        cib_file::query(self.copy().trial.document().to_string(), query).map_err(refused)
    }

    fn change_cib(&mut self, change: &CibChange) -> client::Result<CibChanged> {
        self.change(|copy| copy.change_cib(change))
    }

    fn change_attribute(&mut self, change: &AttributeChange) -> client::Result<Done> {
        self.change(|copy| copy.change_attribute(change))
    }

    fn operate(&mut self, operation: &Operation) -> client::Result<Done> {
        self.change(|copy| copy.operate(operation))
    }

    fn settle(&mut self) {
        self.copy().trial.settle();
    }
}
