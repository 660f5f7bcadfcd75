//! What wishes are carried out on: the cluster, or a copy of it.

use api::{CibChange, CibChanged, CibOperation, CibQuery, Operation};
use cib::patchset::{Options, Patchset};
use client::Client;
use commands::Problem;
use commands::trial::Copy;
use view::simulation::Injections;
use xml::Document;

pub trait Target {
    fn document(&mut self) -> Result<Document, Problem>;
    fn change(&mut self, change: &CibChange) -> Result<CibChanged, Problem>;
    fn operate(&mut self, operation: &Operation) -> Result<(), Problem>;
    fn set_running(&mut self, node: &str, on: bool) -> Result<(), Problem>;

    /// Whether others may change it meanwhile.
    fn is_shared(&self) -> bool {
        false
    }

    /// Sends the difference of two documents as one change, and gives its warnings. `expect`: see [`CibChange::expect`].
    fn patch(
        &mut self,
        before: &Document,
        after: &Document,
        expect: Option<api::Version>,
    ) -> Result<Vec<String>, Problem> {
        let Some(patch) = Patchset::compare(before, after, Options::default()) else { return Ok(Vec::new()) };
        let xml = Some(patch.to_document().to_string());
        let change = CibChange {
            xml,
            expect,
            client: super::CLIENT.to_owned(),
            ..CibChange::new(CibOperation::Patch)
        };
        Ok(self.change(&change)?.warnings)
    }
}

impl Target for Copy {
    fn set_running(&mut self, node: &str, on: bool) -> Result<(), Problem> {
        let shutdown = (!on).then(|| commands::clock::now().timestamp().to_string());
        self.trial.set_transient(node, "shutdown", shutdown.as_deref());
        if on {
            self.trial.add_unknown("what the probes find on the node, and what starts if it restores quorum");
            let up = Injections { up: vec![node.to_owned()], ..Injections::default() };
            self.trial.inject(&up).map_err(super::refusal)?;
        }
        Ok(())
    }

    fn document(&mut self) -> Result<Document, Problem> {
        Ok(self.trial.document().clone())
    }

    fn change(&mut self, change: &CibChange) -> Result<CibChanged, Problem> {
        self.change_cib(change)
    }

    fn operate(&mut self, operation: &Operation) -> Result<(), Problem> {
        Copy::operate(self, operation).map(drop)
    }
}

impl Target for Client {
    fn set_running(&mut self, node: &str, on: bool) -> Result<(), Problem> {
        Ok(self.set_node_running(node, on).map(drop)?)
    }

    fn is_shared(&self) -> bool {
        true
    }

    fn document(&mut self) -> Result<Document, Problem> {
        commands::files::parse(self.cib(&CibQuery::default())?)
    }

    fn change(&mut self, change: &CibChange) -> Result<CibChanged, Problem> {
        Ok(self.change_cib(change)?)
    }

    fn operate(&mut self, operation: &Operation) -> Result<(), Problem> {
        Ok(Client::operate(self, operation).map(drop)?)
    }
}
